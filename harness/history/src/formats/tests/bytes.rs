//! Tests files that are not plain UTF-8, have no operations, or exceed a limit.

use super::*;

const HEADER: &str = "process,f,value,call,return\n";

/// Returns the number of operations and the reason why the history is incomplete, or the error.
fn read(reader: impl Read) -> Result<(usize, Option<String>), String> {
    let (history, reason) = RecordedHistory::read(reader, &Limits::default()).map_err(|error| error.to_string())?;
    Ok((history.operations().len(), reason))
}

fn assert_refused(reader: impl Read, start: &str) {
    let error = read(reader).unwrap_err();
    assert!(error.starts_with(start) && error.len() < 300, "{start}: {error}");
}

#[test]
fn only_the_lines_of_a_log_without_an_event_may_have_any_bytes() {
    let mut random = fastrand::Rng::with_seed(1);
    let mut log = b"WARN caf\xe9 closed\n".to_vec();
    // The log is longer than what is read ahead to recognise its format.
    for _ in 0..600 {
        log.extend("INFO - 0 :invoke :write \"é\"\nINFO ".as_bytes());
        log.extend(std::iter::repeat_with(|| random.u8(..)).filter(|byte| !b"\r\n".contains(byte)).take(200));
        log.extend(b"\xf0\x9f\r\nINFO - 0 :ok :write nil\n");
    }
    for size in [1, 7, usize::MAX] {
        assert_eq!(read(Pieces { rest: &[&log, b"WARN \xc3".as_slice()].concat(), size }), Ok((600, None)));
        for event in [b"0 :invoke :write \"\xe9\"\n".as_slice(), b"caf\xe9 0 :invoke :write 1\nWARN \xff\n"] {
            let start = "line 1802: the text is not UTF-8; save it as UTF-8";
            assert_refused(Pieces { rest: &[&log, event].concat(), size }, start);
        }
    }
}

#[test]
fn other_formats_must_be_utf_8_throughout() {
    for (start, row) in [("\n", "{:type :invoke} {:type :ok}\n"), (HEADER, "0,write,1,2,3\n")] {
        for rows in [1, 20_000] {
            let bytes = [start.as_bytes(), row.repeat(rows).as_bytes(), b"; caf\xe9\n"].concat();
            assert_refused(&bytes[..], &format!("line {}: the text is not UTF-8", rows + 2));
        }
    }
}

#[test]
fn nul_is_allowed_only_within_quotes() {
    for (text, line) in [
        ("{:type :invoke :value @ :error \"bad header: \0\"}", 1),
        ("INFO \0\0\n0\t:invoke\t:write\t@\n", 2),
        ("process,f,value,call,return\n0,write,@,1,2\n", 2),
    ] {
        let history = RecordedHistory::parse(&text.replace('@', "\"a\0\"")).unwrap();
        assert_eq!(history.operations()[0].input().as_text(), Some("a\0"));
        assert_refused(text.replace('@', "1\0").as_bytes(), &format!("line {line}: there is a NUL character outside"));
    }
    assert_refused(b"{:type :invoke}\n\0\0".as_slice(), "line 2: there is a NUL character outside");
}

#[test]
fn a_hole_that_a_crash_has_left_is_refused() {
    let log = |nuls: usize| format!("0 :invoke :write 1\nINFO \0\0 {}\0\n", "\0".repeat(nuls - 1));
    for size in [1, 100, usize::MAX] {
        assert_eq!(read(Pieces { rest: log(511).as_bytes(), size }), Ok((1, None)));
        assert_refused(Pieces { rest: log(512).as_bytes(), size }, "line 2: there is a long run of NUL");
    }
}

#[test]
fn utf_16_is_read_only_with_a_byte_order_mark() {
    for text in [EDN, JSON, LOG, CSV, &format!("試験の結果\n{CSV}")] {
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let marked: Vec<_> = format!("\u{feff}{text}").encode_utf16().flat_map(unit).collect();
            assert_eq!(read(Pieces { rest: &marked, size: 3 }).unwrap(), read(text.as_bytes()).unwrap());

            let error = read(&marked[2..]).unwrap_err();
            let causes = ["UTF-16 without a byte-order mark", "the text is not UTF-8"];
            assert!(causes.iter().any(|cause| error.contains(cause)) && error.ends_with("as UTF-8"), "{error}");
        }
    }
    assert_refused(io::repeat(0), "line 1: a NUL character shows that the file is binary");
}

#[test]
fn half_of_a_surrogate_pair_is_no_value() {
    for (before, after) in [("\n{:type :invoke :value \"", "\"}"), ("\n0 :invoke :write \"", "\"\n")] {
        let units = [0xfeff].into_iter().chain(before.encode_utf16()).chain([0xd800]).chain(after.encode_utf16());
        let bytes: Vec<_> = units.flat_map(u16::to_le_bytes).collect();
        assert_refused(&bytes[..], "line 2: the text is not UTF-16LE");
    }
}

#[test]
fn a_log_without_operations_is_reported_as_that() {
    for log in [
        "2026-01-05 09:00:00,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: starting\n",
        "Compiling\n[WARN] a node did not start",
        ":nemesis :info :start nil\n",
    ] {
        assert_eq!(read(log.as_bytes()), Ok((0, Some("The log has no operations.".to_owned()))), "{log}");
    }
    assert_refused(b"a shopping list\n".as_slice(), "line 1: this is not EDN");
}

#[test]
fn an_endless_line_is_refused() {
    for (start, line) in [("", 1), (HEADER, 2), ("0 :invoke :read nil\n0 :ok :read ", 2)] {
        let refusal = format!("line {line}: it is longer than the limit of 64 MiB");
        assert_refused(start.as_bytes().chain(io::repeat(b'a')), &refusal);
    }
}

#[test]
fn columns_and_names_are_limited() {
    let wide = |cells: usize| format!("{HEADER}{}1", ",".repeat(cells - 1));
    assert_refused(wide(4096).as_bytes(), "line 2: the row has 4096 cells");
    assert_refused(wide(4097).as_bytes(), "line 2: the row has more than the limit of 4096 columns");
    let long = "a".repeat((1 << 20) + 1);
    for field in ["process", "f", "key", "time"] {
        assert_refused(format!("{{:type :invoke :{field} [{long}]}}").as_bytes(), "line 1: the process, function");
    }
    assert_eq!(read(format!("{{:type :invoke :value {long}}}").as_bytes()), Ok((1, None)));
}

#[test]
fn the_elements_of_each_event_are_limited() {
    let formats = [
        ("\n", "{:type :invoke :process P :value @}\n"),
        ("\n", "{\"type\":\"invoke\",\"process\":P,\"value\":@}\n"),
        ("\n", "P :invoke :write @\n"),
        ("process;f;value;call;return\n", "P;write;@;1;2\n"),
    ];
    for (start, event) in formats {
        let file = |value: String| {
            let events = ["0", "1"].map(|process| event.replace('P', process).replace('@', &value));
            format!("{start}{}", events.concat())
        };
        let list = |element, count| format!("[{}]", vec![element; count].join(","));
        let refusal = "line 2: the event exceeds the limit of 8 million elements, or 32 million in lists of integers";
        for (element, most) in [("1", 400), ("[]", 100), ("true", 100)] {
            assert_eq!(error_at_weight(400, &file(list(element, most))), None, "{event}");
            assert_eq!(error_at_weight(400, &file(list(element, most + 1))).as_deref(), Some(refusal), "{event}");
        }
        let mixed = list("1", 200).replace(']', ",true]");
        assert_eq!(error_at_weight(400, &file(mixed)).as_deref(), Some(refusal), "{event}");
    }
}

/// Returns the error for a text, with a lower limit on the weight of an event.
fn error_at_weight(heaviest: usize, text: &str) -> Option<String> {
    let limits = Limits::default();
    let mut reader = Pieces { rest: text.as_bytes(), size: 50 };
    let mut source = Source::new(&mut reader, &limits);
    source.scratch.heaviest = heaviest;
    let mut events = Events::new(&limits, None);
    let end = events.read_as(Format::of(text), &mut source).err()?;
    Some(events.error(end).to_string())
}

#[test]
fn a_brief_value_has_its_first_80_characters() {
    let brief = |length| Value::map([("k", "é".repeat(length).as_str())]).brief();
    assert_eq!(brief(74), format!("{{k \"{}\"}}", "é".repeat(74)));
    assert_eq!(brief(1000), format!("{{k \"{}…", "é".repeat(76)));
}
