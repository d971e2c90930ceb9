use super::*;

const TEXT: &str = "model: uhr\n\nStunde für Stunde\n";

fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

#[test]
fn text_is_the_same_in_whatever_form_an_editor_saves_it() {
    let marked = format!("\u{feff}{TEXT}");
    for (form, bytes) in [
        ("UTF-8", TEXT.as_bytes().to_vec()),
        ("UTF-8 with a mark", marked.as_bytes().to_vec()),
        ("CR LF", TEXT.replace('\n', "\r\n").into_bytes()),
        ("CR", TEXT.replace('\n', "\r").into_bytes()),
        ("UTF-16, little-endian", utf_16(&marked, u16::to_le_bytes)),
        ("UTF-16, big-endian", utf_16(&marked, u16::to_be_bytes)),
        ("UTF-16 with CR LF", utf_16(&marked.replace('\n', "\r\n"), u16::to_le_bytes)),
    ] {
        assert_eq!(decode(bytes).as_deref(), Ok(TEXT), "{form}");
    }
}

#[test]
fn another_encoding_or_compression_is_refused_with_its_cause() {
    for (bytes, cause) in [
        (b"model: uhr\nStunde f\xfcr Stunde\n".to_vec(), "line 2: the text is not UTF-8; save it as UTF-8"),
        (utf_16(TEXT, u16::to_le_bytes), "line 1: a NUL character shows that the file is binary, UTF-32, or UTF-16"),
        (b"a\nf\xc3".to_vec(), "line 2: the text is not UTF-8, or is cut off"),
        (b"\x28\xb5\x2f\xfd\0".to_vec(), "it is compressed with zstd; decompress it first"),
        (b"\xfd7zXZ\0".to_vec(), "it is compressed with xz; decompress it first"),
        (b"BZh91AY".to_vec(), "it is compressed with bzip2; decompress it first"),
    ] {
        let refused = decode(bytes).unwrap_err();
        assert!(refused.starts_with(cause), "{refused}");
    }
}

#[test]
fn a_text_is_told_by_how_it_begins() {
    for (text, kind) in [
        ("model: uhr", Kind::Script),
        ("", Kind::Script),
        ("[1]", Kind::Script),
        ("{\"trace\":1,\"system\":\"s\"}\n{\"node\":0}", Kind::Trace),
        ("\n{ \"system\": \"s\", \"trace\": 1 }\n", Kind::Trace),
        ("{\"trace\":1,\"sys", Kind::Trace),
        ("{\"tag\":\"trace\"}\n{\"tag\":\"trace\"}", Kind::Trace),
        ("{\"#meta\":{},\n\"vars\":[],\"states\":[]}", Kind::Itf),
        ("{ \"#meta\": {", Kind::Itf),
        ("{\"schema\":1,\n\"model\":\"uhr\"}\n\n", Kind::Counterexample),
        ("{\"schema\":1,", Kind::Counterexample),
    ] {
        assert_eq!(Kind::of(text), kind, "{text}");
    }
}

/// A sparse file has its size and no content, so this ends at once only if nothing is read.
#[test]
fn a_file_beyond_the_limit_is_refused_unread() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("large.json");
    let file = File::create(&path).unwrap();
    file.set_len(LARGEST + 1).unwrap();
    let refused = read(&path).unwrap_err().to_string();
    assert!(refused.ends_with("large.json: it is larger than the limit of 64 MiB"), "{refused}");
    file.set_len(1 << 40).unwrap();
    assert_eq!(read(&path).unwrap_err().to_string(), refused);
    let refused = read(directory.path()).unwrap_err().to_string();
    assert!(refused.ends_with("it is a directory"), "{refused}");
}

#[cfg(unix)]
#[test]
fn what_has_no_end_is_read_up_to_the_limit() {
    let refused = read(Path::new("/dev/zero")).unwrap_err().to_string();
    assert_eq!(refused, "cannot read /dev/zero: it is larger than the limit of 64 MiB");
    assert_eq!(read(Path::new("/dev/null")).unwrap(), "");
}

/// The limit is that of the parser, and the error names it.
#[test]
fn json_may_be_nested_as_deeply_as_the_limit_says() {
    let nested = |levels: usize| "[".repeat(levels) + &"]".repeat(levels);
    let parsed = |levels| serde_json::from_str::<serde_json::Value>(&nested(levels));
    assert!(parsed(DEEPEST).is_ok());
    let refused = crate::excerpt::describe(&parsed(DEEPEST + 1).unwrap_err());
    assert_eq!(refused, "this is nested deeper than the limit of 127 levels");
}
