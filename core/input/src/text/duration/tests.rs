use super::*;

#[test]
fn ordinary_durations_keep_their_meaning() {
    for (text, milliseconds) in [
        ("0", 0),
        ("0s", 0),
        ("250ms", 250),
        ("1.5s", 1_500),
        ("5m", 300_000),
        ("5 min", 300_000),
        (" 1h 30m\r\n", 5_400_000),
        ("1h30m", 5_400_000),
        ("1000µs", 1),
        ("1month", 2_630_016_000),
        ("1000y", 31_557_600_000_000),
    ] {
        assert_eq!(parse_duration(text), Ok(Duration::from_millis(milliseconds)), "{text}");
    }
    assert_eq!(parse_duration("0.000001ms"), Ok(Duration::from_nanos(1)));
}

#[test]
fn misleading_durations_are_refused_with_the_cause() {
    for (text, cause) in [
        ("5M", "would mean months; write 5m for minutes, or 5months"),
        ("5 M", "write 5m"),
        ("1h30M", "write 30m"),
        ("0.5M 10s", "write 0.5m"),
        ("1 30m", "`1 30` contains a space"),
        ("30", "time unit needed"),
        ("1m30", "time unit needed"),
        ("5MS", "unknown time unit \"MS\""),
        ("1h 1,5s", "invalid character at 4"),
        ("", "empty"),
        ("0", "more than 0"),
        ("0ms", "more than 0"),
        ("500000000000y", "a million years"),
        // humantime panics on this one.
        ("18446744073709551615s 1000000000ns", "a million years"),
    ] {
        let error = parse_positive_duration(text).unwrap_err();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

/// Tries all texts of up to five parts.
#[test]
fn an_accepted_duration_means_what_it_means_to_the_library() {
    let parts = ["", "0", "7", "18446744073709551615", ".", " ", "M", "m", "s", "µ", "é"];
    for number in 0..parts.len().pow(5) {
        let text: String = (0..5).map(|place| parts[number / parts.len().pow(place) % parts.len()]).collect();
        if let Ok(time) = parse_duration(&text) {
            assert_eq!(humantime::parse_duration(text.trim()), Ok(time), "{text}");
            assert!(!text.contains('M') && std::time::Instant::now().checked_add(time).is_some(), "{text}");
        }
    }
}
