use super::*;
use crate::source::CHUNK;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::Cursor;

fn lines_of(input: &Input<'_>) -> Result<Vec<String>, FileError> {
    let (mut lines, mut all) = (input.lines()?, Vec::new());
    while let Some((number, line)) = lines.next_line()? {
        all.push(line.to_owned());
        assert_eq!(number, all.len());
    }
    Ok(all)
}

fn piped(bytes: Vec<u8>) -> Result<Vec<String>, FileError> {
    lines_of(&Input::pipe("pipe", Cursor::new(bytes)).unwrap())
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn a_chunk_may_end_within_a_character_or_a_line_ending() {
    for shift in 0..16 {
        for (length, unit) in [(CHUNK, None), (CHUNK / 2, Some(u16::to_le_bytes as fn(u16) -> [u8; 2]))] {
            let long = "a".repeat(length - shift) + "🦀ü";
            let text = format!("\u{feff}{long}\r\n\rlast");
            let bytes = unit.map_or_else(|| text.clone().into(), |unit| text.encode_utf16().flat_map(unit).collect());
            assert_eq!(piped(bytes).unwrap(), [long.as_str(), "", "last"], "{shift}");
        }
    }
}

#[test]
fn an_error_behind_the_first_chunk_has_its_line() {
    let refused = piped(["line\r\n".repeat(CHUNK).as_bytes(), b"f\xfcr"].concat()).unwrap_err().to_string();
    assert!(refused.contains(&format!("line {}: the text is not UTF-8", CHUNK + 1)), "{refused}");
}

#[test]
fn the_members_of_a_gzip_file_are_one_text() {
    let members = [gzip(b"one\ntw"), gzip(b""), gzip(b"o\r\nthree\n")].concat();
    assert_eq!(crate::decode(members.clone()).unwrap(), "one\ntwo\nthree\n");
    assert_eq!(piped(members).unwrap(), ["one", "two", "three"]);
}

#[test]
fn gzip_that_is_cut_or_damaged_is_refused() {
    let (first, second) = (gzip(b"one\n"), gzip(b"two\nthree\n"));
    let whole = [first.as_slice(), &second].concat();
    for length in (2..whole.len()).filter(|&length| length != first.len()) {
        let refused = piped(whole[..length].to_vec()).unwrap_err().to_string();
        assert_eq!(refused, "cannot read pipe: the gzip data is cut off before its end", "{length}");
    }
    let mut wrong_checksum = first.clone();
    wrong_checksum[first.len() - 5] ^= 1;
    for damaged in [wrong_checksum, [first.as_slice(), b"a line that is not compressed\n"].concat()] {
        let refused = piped(damaged).unwrap_err().to_string();
        assert!(refused.contains("the gzip data is damaged"), "{refused}");
    }
}

#[test]
fn chunks_of_bytes_are_decompressed_but_not_decoded() {
    let bytes_of = |file: Vec<u8>| {
        let chunks = crate::Chunks::new("pipe", Cursor::new(file))?.into_bytes();
        chunks.collect::<Result<Vec<_>, _>>().map(|chunks| chunks.concat())
    };
    let binary = b"caf\xe9 \0\r\n".repeat(CHUNK / 3);
    assert_eq!(bytes_of(gzip(&binary)).unwrap(), binary);
    assert!(bytes_of(gzip(&binary)[..20].to_vec()).unwrap_err().to_string().contains("cut off"));
}

#[test]
fn readers_of_a_pipe_are_independent() {
    let expected: Vec<_> = (0..CHUNK).map(|number| number.to_string()).collect();
    let input = Input::pipe("pipe", Cursor::new(expected.join("\n"))).unwrap();
    let mut first = input.lines().unwrap();
    assert_eq!(first.next_line().unwrap(), Some((1, "0")));
    assert_eq!(lines_of(&input).unwrap(), expected);
    for line in &expected[1..] {
        assert_eq!(first.next_line().unwrap().unwrap().1, line);
    }
    assert_eq!(first.next_line().unwrap(), None);
}

#[test]
fn lines_that_are_appended_after_opening_are_not_read() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"one\n").unwrap();
    let input = Input::open(file.path()).unwrap();
    file.write_all(b"two\n").unwrap();
    assert_eq!(lines_of(&input).unwrap(), ["one"]);
}

#[test]
fn endless_input_without_lines_is_refused() {
    for (byte, cause) in [(0, "line 1: a NUL character"), (b'a', "line 1 is longer than the limit of 64 MiB")] {
        let refused = lines_of(&Input::pipe("pipe", io::repeat(byte)).unwrap()).unwrap_err().to_string();
        assert!(refused.contains(cause), "{refused}");
    }
}

#[test]
fn every_reader_refuses_too_many_values() {
    let text = format!("{{}}\n[{}0]\n", r#"{"":0},"#.repeat(2_500_000));
    let input = Input::text("file", &text);
    let mut lines = input.lines().unwrap();
    assert_eq!(lines.next_line().unwrap(), Some((1, "{}")));
    let error = lines.next_line().unwrap_err().to_string();
    assert!(error.contains("cannot read file: line 2 has too many values"), "{error}");
    assert!(crate::decode(text.clone().into_bytes()).unwrap_err().starts_with("it has too many values"));
}
