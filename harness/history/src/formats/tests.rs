mod bytes;

use super::{Events, Format, Scratch, Source};
use crate::{Limits, Operation, RecordedHistory, Value};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use std::io::{self, Read};

const EDN: &str = "[#jepsen.history.Op{:process 0, :type :invoke, :f :cas, :value [1 \"é\"]} ; a comment
{:process :nemesis, :type :info, :f :start, :value #{:n1}}
{:process 0, :type :ok, :f :cas, :value [1 \"é\"]}]";

const JSON: &str = r#"{"process":0,"type":"invoke","f":"cas","value":[1,"é"]}
{"process":"nemesis","type":"info","f":"start"}
{"Process":0,"Type":"OK","F":":cas","Value":[1,"é"]}"#;

const LOG: &str = "INFO x - 0\t:invoke\t:cas\t[1 \"é\"]\r\n:nemesis :info :start cut {\r0 :ok :cas [1 \"é\"]\n\n";

const CSV: &str = "process,f,value,call,return,type\n0,read,,30,,\n1,cas,\"[1,2]\",20,25,fail\n0,write,007,10,20,ok\n";

const TIMED_JSON: &str = r#"{"process":0,"f":"write","value":"007","call":0.5,"return":1}
{"process":1,"f":"cas","value":[1,2],"call":1.0,"return":2,"type":"fail"}
{"process":0,"f":"read","call":3,"return":null}"#;

#[test]
fn all_formats_give_the_same_history() {
    for text in [EDN, JSON, LOG] {
        let history = RecordedHistory::parse(text).unwrap();
        assert_eq!((history.operations().len(), history.faults().len()), (1, 1));
        assert_eq!(format!("{}: {}", history.label(0), history.operations()[0]), "line 3: cas [1 \"é\"]");
    }
}

#[test]
fn damaged_text_is_refused() {
    for (end, _) in EDN.char_indices().skip(1) {
        assert!(RecordedHistory::parse(&EDN[..end]).is_err(), "{end}");
    }
    let error = |text: &str| RecordedHistory::parse(text).unwrap_err().to_string();
    assert!(error(&"[".repeat(100_000)).contains("nested deeper"));
    assert_eq!(error("\n{:process 1 :type :ok}"), "line 2: process 1 completes an operation without invoking it");
}

#[test]
fn converted_values_equal_parsed_ones() {
    assert_eq!("nil".parse(), Ok(Value::from(())));
    assert_eq!("[1 2]".parse(), Ok(Value::from(vec![1_i64, 2])));
    assert_eq!(r#"["a b"]"#.parse(), Ok(Value::from(vec!["a b".to_owned()])));
}

#[test]
fn discarded_values_are_skipped() {
    assert_eq!("#_0 [1 #_ #_ 2 [3] 4 #_{:a #_b c}]".parse(), Ok(Value::list([1, 4])));
    assert!("[1 #_]".parse::<Value>().is_err());
    assert_eq!(summary(&format!("#_[] {} #_1", EDN.replace("; a comment", "#_{:type :ok}"))), summary(EDN));
    assert!(RecordedHistory::parse(&"#_".repeat(100_000)).unwrap_err().to_string().contains("nested deeper"));
}

/// Returns each operation with its outcome and the positions of its events.
fn summary(text: &str) -> Vec<String> {
    let history = RecordedHistory::parse(text).unwrap();
    let describe = |it: &Operation| format!("{it} {} {} {:?}", it.outcome().name(), it.invoked(), it.completed());
    history.operations().iter().map(describe).collect()
}

#[test]
fn operations_with_times_are_ordered_and_overlap_at_equal_times() {
    let expected = ["write 007 ok 0 Some(2)", "cas [1 2] fail 1 Some(3)", "read info 4 None"];
    let expected = expected.map(|line| line.replace("007", "\"007\""));
    let spreadsheet = "\u{feff}# Run 7; nightly\r\n\r\nProcess;F;Value;CALL;Return;Type;Host\r\n;;;;;;\r\n\
        b; CAS ;[1 2];2;2.5;Fail;x\r\n\r\na;write;007;-1.5;2;;x\r\na;read;;3;;;x";
    for text in [CSV, &CSV.replace(',', "\t"), spreadsheet, TIMED_JSON] {
        assert_eq!(summary(text), expected, "{text}");
    }
    let history = RecordedHistory::parse(spreadsheet).unwrap();
    assert_eq!(history.label(0), "line 7");
    assert_eq!(history.processes(), ["a", "b"].map(Value::from));
    assert_eq!(history.operations().iter().map(Operation::process).collect::<Vec<_>>(), [0, 1, 0]);
    let nanoseconds = "process,f,value,call,return\n0,b,,1700000000000000002,\n1,a,,0,1700000000000000001";
    assert_eq!(summary(nanoseconds), ["a ok 0 Some(1)", "b info 2 None"]);
}

#[test]
fn wrong_rows_are_refused_with_their_line() {
    for (row, cause) in [
        ("0,read,1,5,4,", "returns before"),
        ("0,read,1,noon,4,", "must be a number"),
        ("0,read,1,5,,ok", "needs `return`"),
        ("0,read,1,5,6,done", "`type` must be"),
        (",read,1,5,6,", "no `process`"),
        ("0,read,1,5", "has 4 cells"),
        ("0,read,\"1,5,6,", "quoted cell"),
    ] {
        let error = RecordedHistory::parse(&format!("{CSV}{row}")).unwrap_err().to_string();
        assert!(error.starts_with("line 5: ") && error.contains(cause), "{error}");
    }
    assert!(RecordedHistory::parse(&CSV.replace("value", "result")).is_err());
    assert!(RecordedHistory::parse(&TIMED_JSON.replace("value", "input")).is_err());
}

#[test]
fn only_a_last_line_of_events_may_be_cut_off() {
    let read = |text: &str| RecordedHistory::read(text.as_bytes(), &Limits::default());
    for text in [EDN, JSON] {
        for (end, _) in text.char_indices().filter(|&(end, _)| end > text.rfind('{').unwrap()) {
            let (history, reason) = read(&text[..end]).unwrap();
            assert!(history.operations().len() == 1 && reason.is_some(), "{end}");
        }
    }
    assert!(read(&EDN.replacen("]}", "", 1)).is_err());
    assert!(read(&TIMED_JSON[..TIMED_JSON.len() - 1]).is_err());
}

#[test]
fn values_that_would_be_lost_or_rounded_are_refused() {
    for (text, cause) in [
        (JSON.replace("value", "input"), "`input` and `output`"),
        (JSON.replace("Value", "output"), "`input` and `output`"),
        (JSON.replace("[1,", "[18446744073709551617,"), "as a string"),
        (JSON.replace("[1,", "[-9223372036854775809,"), "as a string"),
        (CSV.replace("30", "9223372036854775808"), "below 2^63"),
    ] {
        assert!(RecordedHistory::parse(&text).unwrap_err().to_string().contains(cause), "{text}");
    }
}

#[test]
fn only_unquoted_cells_are_trimmed() {
    for (cell, expected) in [(" a ", "a"), ("\" a \"", " a "), ("\"a \"  ", "a ")] {
        for text in [CSV.replace("007", cell), format!("process,f,call,return,value\n0,write,1,2,{cell}")] {
            assert_eq!(RecordedHistory::parse(&text).unwrap().operations()[0].input().as_text(), Some(expected));
        }
    }
}

#[test]
fn a_value_is_the_same_in_a_cell_and_in_a_collection() {
    let lists = ["1.50", "007", "-3", "1e-05", "18446744073709551615", "1b9d-6bcd"].map(|it| (it, format!("[{it}]")));
    for (cell, list) in lists.into_iter().chain([("0.25", "[0.25,null]".to_owned())]) {
        let text = format!("process;f;value;call;return\n0;add;{cell};1;2\n0;read;{list};3;4");
        let history = RecordedHistory::parse(&text).unwrap();
        let [add, read] = history.operations() else { panic!("{text}") };
        assert_eq!(read.output().items().unwrap().next().as_ref(), Some(add.input()), "{cell}");
    }
}

#[test]
fn a_log_that_ends_within_a_completion_is_cut_off() {
    let is_cut_off = |end: &str| {
        let log = format!("0 :invoke :read nil\n{end}");
        RecordedHistory::read(log.as_bytes(), &Limits::default()).unwrap().1.is_some()
    };
    assert_eq!(["0 :o", "Done\n", "0 :ok :read 1\nDone"].map(is_cut_off), [true, false, false]);
    let notes =
        |end: &str| RecordedHistory::parse(&format!("0 :invoke :read nil\n0 :ok :read {end}")).unwrap().notes().len();
    assert_eq!(["10", "-", "10\n", "[10]"].map(notes), [1, 1, 0, 0]);
    let error = RecordedHistory::read(b"0 :invoke :acquire\n".as_slice(), &Limits::default()).unwrap_err();
    assert!(error.to_string().starts_with("line 1: the event has no value"), "{error}");
}

#[test]
fn a_log_may_have_any_prefix() {
    for prefix in ["INFO jepsen.util: ", "[main] a - b - ", "[12:00:01]\u{a0}é\t"] {
        let log = format!("{prefix}0  :invoke :write :ok\n{prefix}{{:type :ok :f :read}}\n{prefix}0 :ok :write :ok");
        assert_eq!(summary(&log), ["write ok ok 0 Some(1)"], "{prefix}");
    }
}

#[test]
fn no_word_of_a_logged_value_is_dropped() {
    let log = "INFO - result :ok 3\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\tfoo bar\tslow reply\n";
    assert_eq!(summary(log), ["read \"foo bar\" ok 0 Some(1)"]);
    let error = RecordedHistory::parse(&log.replace('\t', " ")).unwrap_err().to_string();
    assert!(error.starts_with("line 3: text follows the value"), "{error}");
}

#[test]
fn an_operation_shows_the_value_that_is_checked() {
    for (function, input, output, shown) in
        [("read", "1", "nil", "read nil"), ("cas", "[1 2]", "true", "cas [1 2]"), ("acquire", "nil", "nil", "acquire")]
    {
        let log = format!("0 :invoke :{function} {input}\n0 :ok :{function} {output}");
        assert_eq!(RecordedHistory::parse(&log).unwrap().operations()[0].to_string(), shown);
    }
}

#[test]
fn times_that_order_too_little_get_a_note() {
    let notes =
        |rows: &str| RecordedHistory::parse(&format!("process,value,call,return\n{rows}")).unwrap().notes().concat();
    assert!(notes("0,1,1,2\n0,1,2,9\n0,1,3,4\n0,1,5,6").contains("process: 2, from line 4 on"));
    assert!(notes("0,1,1,\n1,1,1,").contains("the field `return`"));
    assert_eq!(notes("0,1,1,2\n1,1,2,\n0,1,3,4\n1,1,3,4"), "");
}

#[test]
fn independent_keys_are_combined_with_recorded_ones() {
    let history = RecordedHistory::parse("{:process 0 :type :invoke :f :write :key 1 :value [2 3]}").unwrap();
    assert_eq!(*history.split_keys().unwrap().operations()[0].key(), Value::list([1, 2]));
}

#[test]
fn functions_are_renamed_at_once() {
    let history =
        RecordedHistory::parse("0 :invoke :a 1\n1 :invoke :B 1\n2 :invoke :c 1\n:nemesis :info :d\n").unwrap();
    let renamed = history.rename_functions(&[("A", "B"), ("b", "a"), ("a", "x"), ("d", "e")]);
    assert_eq!(renamed.operations().iter().map(Operation::function).collect::<Vec<_>>(), ["b", "a", "c"]);
    assert_eq!(renamed.faults()[0].function, "d");
    assert_eq!(renamed.notes(), ["No operation has the function `d`, so none was renamed to `e`."]);
}

/// A reader that returns at most `size` bytes at a time.
struct Pieces<'a> {
    rest: &'a [u8],
    size: usize,
}

impl Read for Pieces<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        (&mut self.rest).take(self.size as u64).read(buffer)
    }
}

/// Returns all that is known of a history, or the error. Nothing is read ahead to recognise the format.
fn read_in_pieces(text: &str, size: usize) -> Result<String, String> {
    let limits = Limits::default();
    let mut reader = Pieces { rest: text.as_bytes(), size };
    let mut events = Events::new(&limits, None);
    match events.read_as(Format::of(text), &mut Source::new(&mut reader, &limits)) {
        Ok(()) => Ok(format!("{:?}", events.finish().unwrap())),
        Err(end) => Err(events.error(end).to_string()),
    }
}

#[test]
fn a_stream_may_be_split_anywhere() {
    let escapes = r#"[#_ 12 #a #b {"type" :invoke :value ["\u00e9\ud83d\ude00" #'a/b \( #{1} [1 #_[2] 3] 12345 ##Inf]} #_{:a 1}]"#;
    let numbers = r#"[{"type":"invoke","value":[-1.5e-3,true,null,{"a":[1,[2],3]},"\ud83d\ude00"],"x":1.5e3}]"#;
    for text in [EDN, JSON, LOG, CSV, TIMED_JSON, escapes, numbers] {
        let whole = format!("{:?}", RecordedHistory::parse(text).unwrap());
        for size in 1..=text.len() {
            assert_eq!(read_in_pieces(text, size).as_ref(), Ok(&whole), "{size}: {text}");
        }
    }
}

#[test]
fn a_list_on_one_line_is_read_until_a_limit_is_reached() {
    /// Repeats its text for ever, and stops the reading after some time.
    struct Endless<'a>(&'a Limits);
    impl Read for Endless<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            if self.0.steps() >= 10_000 {
                self.0.stop("Enough.");
                return Err(io::ErrorKind::Interrupted.into());
            }
            b"{:type :invoke :f :read} {:type :ok}".as_slice().read(buffer)
        }
    }
    let limits = Limits::default();
    let (history, reason) = RecordedHistory::read(b"[".chain(Endless(&limits)), &limits).unwrap();
    assert!(history.operations().len() >= 5_000 && reason.as_deref() == Some("Enough."));
}

#[test]
fn a_stream_must_be_utf_8() {
    for bytes in [b"[\n\xff]".as_slice(), b"[\n\xc3"] {
        let error = RecordedHistory::read(bytes, &Limits::default()).unwrap_err();
        assert!(error.to_string().starts_with("line 2: the text is not UTF-8"), "{error}");
    }
}

fn with_times(call: &str, returned: &str) -> Result<RecordedHistory, String> {
    let text = format!("process;f;value;call;return\n0;read;1;{call};{returned}");
    RecordedHistory::parse(&text).map_err(|error| error.to_string())
}

#[test]
fn dates_may_have_the_forms_of_common_programs() {
    for date in [
        "2026-01-31T13:02:03.25Z",
        "2026-01-31t14:02:03.250+01:00",
        "2026-01-31 08:02:03.25-05",
        "2026-01-31 18:32:03.250000+05:30",
        "2026-01-31 13:02:03.25 UTC",
        "2026-01-31 14:02:03.25 +0100 CET",
        "2026-01-31 16:02:03.25 +0300 +03 m=+0.000012345",
        "2026-01-31 13:02:03,250",
        "2026/01/31 13:02:03.25",
        "31.01.2026 13:02:03,25",
        "31/01/2026 13:02:03.25",
        "1/31/2026 1:02:03.25 PM",
        "1/31/2026, 1:02:03.25\u{202f}pm",
    ] {
        let time = with_times(date, date).map(|history| history.operations()[0].completion().time());
        assert_eq!(time, Ok(Some(1_769_864_523_250_000_000)), "{date}");
    }
    assert_eq!(with_times("1/2/2026 9:00:00", "1/2/2026 10:00:00").unwrap().notes().len(), 1);
    assert!(with_times("2016-12-31T23:59:60.5Z", "2017-01-01T00:00:00.1Z").is_ok());
}

#[test]
fn times_that_cannot_be_compared_are_refused() {
    for (call, returned, cause) in [
        ("5", "2026-01-31 12:00:00", "are numbers"),
        ("2026-01-31 12:00:00", "2026-01-31 12:00:01Z", "without a time zone"),
        ("2026-01-31 12:00:00 CET", "", "a time zone must be"),
        ("2026-01-31 12:00:00 GMT+1", "", "a time zone must be"),
        ("31/01/2026 23:59:59", "01/02/2026 00:00:00", "ambiguous"),
        ("2026-01-31 12:00", "", "must be a number"),
        ("2026-02-30 12:00:00", "", "must be a number"),
        ("1/2/26 12:00:00", "", "must be a number"),
        ("1700000000.000000002", "1700000000.000000001", "returns before"),
        ("-1e-3", "-0.002", "returns before"),
    ] {
        assert!(with_times(call, returned).unwrap_err().contains(cause), "{call}");
    }
}

fn values() -> impl Strategy<Value = serde_json::Value> {
    use serde_json::Value as Json;
    let leaf = prop_oneof![Just(Json::Null), any::<i64>().prop_map(Json::from), ".{0,4}".prop_map(Json::from)];
    leaf.prop_recursive(3, 20, 5, |inner| vec(inner, 0..5).prop_map(Json::from))
}

proptest! {
    #![proptest_config(ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(1_000)
    })]

    #[test]
    fn damaged_text_gives_a_history_or_an_error_with_a_line(
        text in select(vec![EDN, JSON, LOG, CSV, TIMED_JSON]),
        edits in vec((any::<Index>(), 0..4usize, "[\\[\\](){}\"\\\\#_:;,.u\n\r\t é\u{feff}0-9-]{0,3}"), 1..4),
        piece in 1..40usize,
    ) {
        let mut characters: Vec<char> = text.chars().collect();
        for (at, removed, inserted) in edits {
            let at = at.index(characters.len());
            characters.splice(at..characters.len().min(at + removed), inserted.chars());
        }
        let text = String::from_iter(characters);
        prop_assert_eq!(read_in_pieces(&text, piece), read_in_pieces(&text, usize::MAX));
        match RecordedHistory::read(text.as_bytes(), &Limits::default()) {
            Ok((history, _)) => {
                let is_ordered = |it: &Operation| it.completed().is_none_or(|completed| it.invoked() < completed);
                prop_assert!(history.operations().iter().all(is_ordered));
            }
            Err(error) => prop_assert!(error.to_string().starts_with("line ")),
        }
    }

    #[test]
    fn json_and_edn_agree(value in values()) {
        let json = value.to_string();
        prop_assert_eq!(super::json::value(&json, &mut Scratch::new()), edn_of(&value).parse().ok(), "{}", json);
    }
}

fn edn_of(value: &serde_json::Value) -> String {
    match value.as_array() {
        Some(items) => format!("({})", items.iter().map(edn_of).collect::<Vec<_>>().join(" ")),
        None if value.is_null() => "nil".to_owned(),
        None => value.to_string(),
    }
}
