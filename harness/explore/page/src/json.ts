/**
 * JSON whose whole numbers are exact. The server writes all 64 bits of a state's integers; `JSON.parse` keeps 53 of them.
 * In the page, an integer that a `number` would round is `{"#bigint": "…"}`, as in ITF.
 */

/** A string, so that no digits in it are taken for a number, or a number. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

export function readJson<T>(text: string): T {
  // Fewer digits always fit.
  if (!/\d{16}/.test(text)) return JSON.parse(text) as T;
  const exact = text.replace(TOKEN, (token) =>
    /^-?\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token)) ? `{"#bigint":"${token}"}` : token,
  );
  return JSON.parse(exact) as T;
}

/** Writes what `readJson` has read: integers as numbers again. A quote within a string is escaped, so none is met there. */
export function writeJson(value: unknown, indent = 0): string {
  return JSON.stringify(value, null, indent).replace(/\{\s*"#bigint":\s*"(-?\d+)"\s*\}/g, "$1");
}
