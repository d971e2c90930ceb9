use super::*;
use crate::{Input, LARGEST};

#[test]
fn only_the_structure_counts() {
    let plain = estimate(r#"{"a":"","b":[1,2]}"#);
    assert_eq!(plain, OBJECT_BYTES + 5 * VALUE_BYTES);
    assert_eq!(estimate(r#"{"a":"{[,\"{,\\","b":[1,2]}"#), plain);
    assert_eq!(estimate(r#"a, "log ] line: {"a":"","b":[1,2]}"#), plain);
    assert_eq!(estimate("[\"cut off\\"), 2 * VALUE_BYTES);
}

#[test]
fn the_lines_of_a_trace_do_not_add_up() {
    let line = "{\"a\":[{},{}]}\n";
    assert_eq!(estimate(&format!("{}{{}}", line.repeat(100))), estimate(line));
}

#[test]
fn a_refusal_names_the_limit() {
    assert_eq!(check_estimate(MAX_BYTES, |_| true), Ok(()));
    assert!(check_estimate(MAX_BYTES + 1, |_| true).unwrap_err().ends_with("the limit is 3 GiB"));
    assert!(check_estimate(1 << 30, |_| false).unwrap_err().contains("1024 MiB of memory, and the memory limit"));
    assert!(can_allocate(1 << 20) && !can_allocate(u64::MAX));
}

#[test]
fn a_stored_counterexample_of_the_largest_size_is_within_the_limit() {
    for value in [serde_json::json!({ "a": 0 }), serde_json::json!([0]), serde_json::json!(0)] {
        let file = serde_json::json!({ "steps": [{ "state": vec![value; 10_000] }] });
        let text = serde_json::to_string_pretty(&file).unwrap();
        assert!(estimate(&text) * LARGEST / text.len() as u64 <= MAX_BYTES, "{}", &text[..100]);
    }
}

#[test]
fn every_reader_refuses_too_many_values() {
    let text = format!("{{}}\n[{}0]\n", r#"{"":0},"#.repeat((MAX_BYTES / OBJECT_BYTES) as usize));
    let input = Input::text("file", &text);
    let mut lines = input.lines().unwrap();
    assert_eq!(lines.next_line().unwrap(), Some((1, "{}")));
    let error = lines.next_line().unwrap_err().to_string();
    assert!(error.contains("cannot read file: line 2 has too many values"), "{error}");
    assert!(crate::decode(text.clone().into_bytes()).unwrap_err().starts_with("it has too many values"));
}
