import { expect, test } from "@playwright/test";
import { readJson, writeJson } from "./json";
import { equal, inline } from "./value";
import type { Value } from "./api";

test("integers beyond 2^53 are exact, and others are numbers", () => {
  const text = '{"a":[9007199254740991,9007199254740992,9007199254740993,-9223372036854775808],"b":-7,"c":0}';
  const read = readJson<{ a: Value[]; b: number }>(text);
  expect(read.a[0]).toBe(Number.MAX_SAFE_INTEGER);
  expect(read.a.slice(1).map((value) => inline(value))).toEqual([
    "9007199254740992",
    "9007199254740993",
    "-9223372036854775808",
  ]);
  expect(equal(read.a[1], read.a[2])).toBe(false);
  expect(read.b).toBe(-7);
  expect(writeJson(read)).toBe(text);
  expect(writeJson({ big: read.a[2] }, 2)).toBe('{\n  "big": 9007199254740993\n}');
  expect(readJson("18446744073709551615")).toEqual({ "#bigint": "18446744073709551615" });
});

test("digits in texts, fractions and exponents are left alone", () => {
  const text = JSON.stringify({
    "9007199254740993": 'a "9007199254740993", \\',
    after: "\\",
    seconds: 0.12345678901234567,
    large: 1e21,
    quoted: '{"#bigint":"1"}',
  });
  expect(readJson(text)).toEqual(JSON.parse(text));
  expect(writeJson(readJson(text))).toBe(text);
});
