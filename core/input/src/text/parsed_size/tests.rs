use super::*;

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
    // The largest file that `proofmark-input` reads.
    const LARGEST: u64 = 64 << 20;
    for value in [serde_json::json!({ "a": 0 }), serde_json::json!([0]), serde_json::json!(0)] {
        let file = serde_json::json!({ "steps": [{ "state": vec![value; 10_000] }] });
        let text = serde_json::to_string_pretty(&file).unwrap();
        assert!(estimate(&text) * LARGEST / text.len() as u64 <= MAX_BYTES, "{}", &text[..100]);
    }
}
