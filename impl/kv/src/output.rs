//! Results on standard output.

use crate::Result;
use base64::prelude::{BASE64_STANDARD, Engine};
use proofmark_impl::kv::KeyValue;
use serde_json::{Value, json};
use std::io::{self, Write};

#[derive(Clone, Copy, Default, clap::ValueEnum)]
pub(crate) enum Format {
    /// Text, with control characters escaped
    #[default]
    Human,
    /// One JSON object per line
    Json,
}

impl Format {
    /// Prints a result in one of its two forms.
    pub(crate) fn print(self, text: &str, json: &Value) -> Result {
        Ok(match self {
            Self::Human => writeln!(io::stdout(), "{text}"),
            Self::Json => writeln!(io::stdout(), "{json}"),
        }?)
    }
}

/// Returns a key and its value, with a tab between them.
pub(crate) fn pair(kv: &KeyValue) -> String {
    format!("{}\t{}", escape(&kv.key), escape(&kv.value))
}

pub(crate) fn json_of(kv: &KeyValue) -> Value {
    let mut json = json!({
        "create_revision": kv.create_revision,
        "mod_revision": kv.mod_revision,
        "version": kv.version,
        "lease": kv.lease,
    });
    for (name, bytes) in [("key", &kv.key), ("value", &kv.value)] {
        set_bytes(&mut json, name, bytes);
    }
    json
}

/// Sets a field to a text. Other bytes go into the field `NAME_base64`.
pub(crate) fn set_bytes(json: &mut Value, name: &str, bytes: &[u8]) {
    match str::from_utf8(bytes) {
        Ok(text) => json[name] = text.into(),
        Err(_) => json[format!("{name}_base64")] = BASE64_STANDARD.encode(bytes).into(),
    }
}

/// Returns bytes as one line of text that cannot control a terminal.
pub(crate) fn escape(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            if letter.is_control() || letter == '\\' {
                text.extend(letter.escape_default());
            } else {
                text.push(letter);
            }
        }
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

/// Returns ", revision 7". An answer from several shards has revision 0, which is left out.
pub(crate) fn with_revision(revision: u64) -> String {
    if revision == 0 { String::new() } else { format!(", revision {revision}") }
}

/// Returns "1 key" or "2 keys".
pub(crate) fn keys(count: u64) -> String {
    format!("{count} key{}", if count == 1 { "" } else { "s" })
}
