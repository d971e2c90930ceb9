//! Writes answers in the JSON form of protocol buffers: 64-bit numbers are strings, bytes are in Base64, and a field
//! with its default value is left out.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use proofmark_impl::kv::KeyValue;
use serde::Serialize;

/// An object that is being written.
pub(super) struct Json(Vec<u8>);

/// The `header` of an answer. Within a transaction, only the revision is set.
#[derive(Clone, Copy, Default)]
pub(super) struct Header {
    pub(super) cluster_id: u64,
    pub(super) member_id: u64,
    pub(super) revision: u64,
    pub(super) raft_term: u64,
}

impl Json {
    /// Returns a whole answer.
    pub(super) fn message(fields: impl FnOnce(&mut Self)) -> Vec<u8> {
        let mut json = Self(Vec::with_capacity(512));
        json.braces(fields);
        json.0
    }

    /// Returns a message of a stream, which is a line with one field.
    pub(super) fn line(name: &str, fields: impl FnOnce(&mut Self)) -> Vec<u8> {
        let mut line = Self::message(|json| _ = json.object(name, fields));
        line.push(b'\n');
        line
    }

    pub(super) fn header(&mut self, header: Header) -> &mut Self {
        self.object("header", |json| {
            json.unsigned("cluster_id", header.cluster_id).unsigned("member_id", header.member_id);
            json.unsigned("revision", header.revision).unsigned("raft_term", header.raft_term);
        })
    }

    /// Writes the fields of a key.
    pub(super) fn key_value(&mut self, kv: &KeyValue) {
        self.bytes("key", &kv.key).unsigned("create_revision", kv.create_revision);
        self.unsigned("mod_revision", kv.mod_revision).unsigned("version", kv.version);
        self.bytes("value", &kv.value).signed("lease", kv.lease.cast_signed());
    }

    pub(super) fn object(&mut self, name: &str, fields: impl FnOnce(&mut Self)) -> &mut Self {
        self.name(name).braces(fields);
        self
    }

    /// Writes a list of objects.
    pub(super) fn objects<T>(
        &mut self,
        name: &str,
        items: impl IntoIterator<Item = T>,
        mut fields: impl FnMut(&mut Self, T),
    ) -> &mut Self {
        self.list(name, items, |json, item| json.braces(|json| fields(json, item)))
    }

    pub(super) fn texts(&mut self, name: &str, items: impl IntoIterator<Item = impl AsRef<str>>) -> &mut Self {
        self.list(name, items, |json, item| json.value(item.as_ref()))
    }

    pub(super) fn byte_strings(&mut self, name: &str, items: &[impl AsRef<[u8]>]) -> &mut Self {
        self.list(name, items, |json, item| json.base64(item.as_ref()))
    }

    pub(super) fn text(&mut self, name: &str, text: &str) -> &mut Self {
        self.field(name, !text.is_empty(), |json| json.value(text))
    }

    pub(super) fn bytes(&mut self, name: &str, bytes: &[u8]) -> &mut Self {
        self.field(name, !bytes.is_empty(), |json| json.base64(bytes))
    }

    pub(super) fn flag(&mut self, name: &str, is_set: bool) -> &mut Self {
        self.field(name, is_set, |json| json.value(true))
    }

    pub(super) fn number(&mut self, name: &str, number: u16) -> &mut Self {
        self.field(name, number != 0, |json| json.value(number))
    }

    pub(super) fn unsigned(&mut self, name: &str, number: u64) -> &mut Self {
        self.field(name, number != 0, |json| json.quoted(|json| json.value(number)))
    }

    pub(super) fn signed(&mut self, name: &str, number: i64) -> &mut Self {
        self.field(name, number != 0, |json| json.quoted(|json| json.value(number)))
    }

    fn list<T>(
        &mut self,
        name: &str,
        items: impl IntoIterator<Item = T>,
        mut write: impl FnMut(&mut Self, T),
    ) -> &mut Self {
        let mut items = items.into_iter().peekable();
        self.field(name, items.peek().is_some(), |json| {
            for (index, item) in items.enumerate() {
                json.0.push(if index == 0 { b'[' } else { b',' });
                write(json, item);
            }
            json.0.push(b']');
        })
    }

    fn field(&mut self, name: &str, is_set: bool, write: impl FnOnce(&mut Self)) -> &mut Self {
        if is_set {
            write(self.name(name));
        }
        self
    }

    fn name(&mut self, name: &str) -> &mut Self {
        if self.0.last() != Some(&b'{') {
            self.0.push(b',');
        }
        self.quoted(|json| json.0.extend_from_slice(name.as_bytes()));
        self.0.push(b':');
        self
    }

    fn braces(&mut self, fields: impl FnOnce(&mut Self)) {
        self.0.push(b'{');
        fields(self);
        self.0.push(b'}');
    }

    fn quoted(&mut self, write: impl FnOnce(&mut Self)) {
        self.0.push(b'"');
        write(self);
        self.0.push(b'"');
    }

    fn value(&mut self, value: impl Serialize) {
        serde_json::to_writer(&mut self.0, &value).expect("a vector takes any number or text");
    }

    fn base64(&mut self, bytes: &[u8]) {
        self.quoted(|Self(buffer)| {
            let start = buffer.len();
            buffer.resize(start + bytes.len().div_ceil(3) * 4, 0);
            STANDARD.encode_slice(bytes, &mut buffer[start..]).expect("the buffer has the exact size");
        });
    }
}

impl Header {
    /// Returns the header of an operation within a transaction.
    pub(super) fn inner(revision: u64) -> Self {
        Self { revision, ..Self::default() }
    }
}
