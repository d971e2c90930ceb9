use super::*;

#[test]
fn ordinary_sizes_keep_their_meaning() {
    for (text, bytes) in [
        ("512M", 512_000_000),
        ("512m", 512_000_000),
        ("128.0 MiB", 128 << 20),
        (" 4gib\n", 4 << 30),
        ("134217728", 128 << 20),
        ("4097", 4_097),
        ("2000B", 2_000),
        ("1kB", 1_000),
    ] {
        assert_eq!(parse_size(text, 4_096), Ok(bytes), "{text}");
    }
}

#[test]
fn misleading_sizes_are_refused_with_the_cause() {
    for (text, cause) in [
        ("0", "can hold nothing"),
        ("0GiB", "can hold nothing"),
        ("0.5B", "can hold nothing"),
        ("512", "only 512 bytes; add the unit, such as 512MiB"),
        ("+4096", "only 4096 bytes"),
        ("512B", "at least 1kB"),
        ("0.5k", "at least 1kB"),
        ("1,5G", "a number with a unit"),
        ("1.5", "a number with a unit"),
        ("-1", "a number with a unit"),
    ] {
        let error = parse_size(text, 4_096).unwrap_err().to_string();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

/// Tries all texts of up to five parts.
#[test]
fn an_accepted_size_means_what_it_means_to_the_library() {
    let parts = ["", "0", "7", "18446744073709551615", ".", " ", "M", "m", "s", "µ", "é"];
    for number in 0..parts.len().pow(5) {
        let text: String = (0..5).map(|place| parts[number / parts.len().pow(place) % parts.len()]).collect();
        if let Ok(bytes) = parse_size(&text, 0) {
            assert_eq!(text.trim().parse(), Ok(ByteSize(bytes)), "{text}");
            assert!(bytes >= SMALLEST, "{text}");
        }
    }
}
