use super::*;
use fastrand::Rng;

fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

/// Decodes bytes in chunks of random lengths, of which some are empty.
fn decode_in_chunks(mut bytes: &[u8], random: &mut Rng) -> Result<String, DecodeError> {
    let mut decoder = Decoder::default();
    let mut text = String::new();
    while !bytes.is_empty() {
        let (chunk, rest) = bytes.split_at(random.usize(..=bytes.len().min(5)));
        decoder.push(chunk, false, &mut text)?;
        bytes = rest;
    }
    decoder.push(&[], true, &mut text).map(|()| text)
}

#[test]
fn a_text_is_the_same_in_every_encoding_and_in_any_chunks() {
    let mut random = Rng::with_seed(1);
    let characters = ['a', 'ü', '試', '🦀', '\u{fffd}', '\r', '\n'];
    for length in (0..300).chain([2 * BUFFER_BYTES]) {
        let text: String = (0..length).map(|_| random.choice(characters).unwrap()).collect();
        let expected = text.replace("\r\n", "\n").replace('\r', "\n");
        let marked = format!("\u{feff}{text}");
        assert_eq!(normalize(&marked), expected);

        for bytes in [text.into(), utf_16(&marked, u16::to_le_bytes), utf_16(&marked, u16::to_be_bytes), marked.into()]
        {
            assert_eq!(decode(&bytes).as_ref(), Ok(&expected));
            assert_eq!(decode_in_chunks(&bytes, &mut random).as_ref(), Ok(&expected));
        }
    }
}

/// The standard library is the oracle: no malformed bytes are accepted, so different values stay different.
#[test]
fn random_bytes_are_accepted_only_if_they_are_valid() {
    let mut random = Rng::with_seed(2);
    for _ in 0..5_000 {
        let length = random.usize(..6);
        let bytes: Vec<u8> = (0..length).map(|_| *random.choice(b"a\xc3\xa9\xef\xbf\xbd\xed\xf0").unwrap()).collect();
        assert_eq!(decode_in_chunks(&bytes, &mut random).ok().as_deref(), str::from_utf8(&bytes).ok());

        let units: Vec<u16> = (0..length).map(|_| random.choice([0x61, 0xd83e, 0xdd80, 0xfffd]).unwrap()).collect();
        let bytes: Vec<u8> = [0xfeff].iter().chain(&units).flat_map(|unit| unit.to_le_bytes()).collect();
        assert_eq!(decode_in_chunks(&bytes, &mut random).ok(), String::from_utf16(&units).ok());
    }
}

#[test]
fn an_error_names_its_line_and_its_cause() {
    let nul = "line 1: a NUL character shows that the file is binary, UTF-32, or UTF-16 without a byte-order mark";
    let cases: [(&[u8], &str); 10] = [
        (b"a\r\nf\xfcr\n\0", "line 2: the text is not UTF-8; save it as UTF-8"),
        (b"\xef\xbb\xbfa\rf\xfcr", "line 2: the text is not UTF-8; save it as UTF-8"),
        (b"a\nf\xc3", "line 2: the text is not UTF-8, or is cut off"),
        (b"\xef\xbb", "line 1: the text is not UTF-8, or is cut off"),
        (b"\xff\xfe\n\0\x00\xd8x\0", "line 2: the text is not UTF-16LE; save it as UTF-8"),
        (b"\xfe\xff\0a\0", "line 1: the text is not UTF-16BE, or is cut off"),
        (b"\xfc\0b\0", nul),
        (b"\xff\xfe\0\0m\0\0\0", nul),
        (b"\0\0\xfe\xff\0\0\0m", nul),
        (b"a\n\0\0\0\0\0\0\0\0b", "line 2: there is a run of NUL characters, as a crash can leave"),
    ];
    for (bytes, start) in cases {
        let error = decode(bytes).unwrap_err().to_string();
        assert!(error.starts_with(start), "{bytes:?}: {error}");
    }
}

#[test]
fn lossy_decoding_reports_each_replacement() {
    let mut text = String::new();
    let mut lines = Vec::new();
    Decoder::default().push_lossy(b"\0\r\xff\n\xef\xbf\xbd\n\xc3", true, &mut text, |error| lines.push(error.line()));
    assert_eq!(text, "\0\n\u{fffd}\n\u{fffd}\n\u{fffd}");
    assert_eq!(lines, [2, 4]);
}
