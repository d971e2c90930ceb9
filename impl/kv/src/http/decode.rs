//! Reads requests in the JSON form of protocol buffers. There `null` stands for the default value of any field.

use super::MESSAGE_BYTES;
use super::error::{Error, Result, TOO_LARGE};
use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use http_body_util::BodyExt;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::{Body, Buf, Bytes};
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{self, DeserializeOwned, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};
use std::fmt;
use std::marker::PhantomData;

/// The body of a request.
pub(super) struct Input {
    body: UnsyncBoxBody<Bytes, BodyError>,
    /// The bytes that have arrived, but are not in `message` yet.
    unread: Bytes,
    /// The start of the next message of a stream.
    message: Vec<u8>,
    scanner: Scanner,
}

pub(super) type BodyError = Box<dyn std::error::Error + Send + Sync>;

/// Finds the end of a JSON object that arrives in parts.
#[derive(Default)]
struct Scanner {
    depth: usize,
    in_string: bool,
    is_escaped: bool,
}

/// An `int64`, as a number or a string.
#[derive(Clone, Copy, Default)]
pub(super) struct Int(pub(super) i64);

/// A `bytes`, in Base64 or as a list of numbers.
#[derive(Default)]
pub(super) struct Blob(pub(super) Bytes);

#[derive(Clone, Copy, Default)]
pub(super) struct Flag(pub(super) bool);

pub(super) struct List<T>(pub(super) Vec<T>);

/// A nested message. Unlike a derived struct, it cannot be given as a list of its fields.
pub(super) struct Object<T>(pub(super) Option<T>);

/// A value of an enum, by name or by number.
#[derive(Clone, Copy)]
pub(super) struct Enum<T>(pub(super) T);

pub(super) trait Variants: Copy + 'static {
    /// The names and values, in the order of their numbers.
    const ALL: &[(&str, Self)];
}

/// A message without fields.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Empty {}

impl Input {
    pub(super) fn new(body: impl Body<Data = Bytes, Error: Into<BodyError>> + Send + 'static) -> Self {
        let body = body.map_err(Into::into).boxed_unsync();
        Self { body, unread: Bytes::new(), message: Vec::new(), scanner: Scanner::default() }
    }

    /// Reads the whole body as one message.
    pub(super) async fn only<T: DeserializeOwned + Default>(mut self) -> Result<T> {
        check_size(self.body.size_hint().lower() as usize)?;
        let first = self.part().await?.unwrap_or_default();
        let Some(second) = self.part().await? else { return parse(&first) };
        let mut all = [first, second].concat();
        while let Some(part) = self.part().await? {
            check_size(all.len() + part.len())?;
            all.extend_from_slice(&part);
        }
        parse(&all)
    }

    /// Reads the next message of a stream. It is safe to cancel.
    pub(super) async fn next<T: DeserializeOwned + Default>(&mut self) -> Result<Option<T>> {
        loop {
            if self.message.is_empty() {
                self.unread.advance(self.unread.len() - self.unread.trim_ascii_start().len());
            }
            let end = self.scanner.find_end(&self.unread);
            let part = self.unread.split_to(end.unwrap_or(self.unread.len()));
            check_size(self.message.len() + part.len())?;
            self.message.extend_from_slice(&part);
            if end.is_none() {
                match self.part().await? {
                    Some(part) => {
                        self.unread = part;
                        continue;
                    }
                    None if self.message.is_empty() => return Ok(None),
                    None => {}
                }
            }
            return parse(&std::mem::take(&mut self.message)).map(Some);
        }
    }

    async fn part(&mut self) -> Result<Option<Bytes>> {
        if self.body.is_end_stream() {
            return Ok(None);
        }
        let frame = self.body.frame().await.transpose();
        let frame = frame.map_err(|error| Error::invalid(format!("cannot read the body: {error}")))?;
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}

impl Scanner {
    /// Returns the number of bytes that complete the object. If there is no object, that is the first byte.
    fn find_end(&mut self, bytes: &[u8]) -> Option<usize> {
        let last = bytes.iter().position(|byte| {
            match byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' if self.in_string => self.is_escaped = true,
                b'"' if self.depth > 0 => self.in_string = !self.in_string,
                b'{' if !self.in_string => self.depth += 1,
                b'}' if !self.in_string => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
            self.depth == 0
        });
        last.map(|last| last + 1)
    }
}

/// Parses a message. As in etcd, an empty text is a message with default values.
fn parse<T: DeserializeOwned + Default>(text: &[u8]) -> Result<T> {
    check_size(text.len())?;
    if text.trim_ascii_start().is_empty() {
        return Ok(T::default());
    }
    match serde_json::from_slice(text) {
        Ok(Object(message)) => Ok(message.unwrap_or_default()),
        Err(error) => {
            // Another encoding fails at the first bytes.
            let is_at_start = error.is_syntax() && error.line() == 1 && error.column() <= 2;
            let advice = if is_at_start { "; send JSON in UTF-8, without a byte order mark" } else { "" };
            // The message may quote a name or a value of any length.
            Err(Error::invalid(format!("{:.500}{advice}", error.to_string())))
        }
    }
}

fn check_size(bytes: usize) -> Result {
    if bytes > MESSAGE_BYTES {
        return Err(TOO_LARGE.because(format_args!("a message can have {MESSAGE_BYTES} bytes of JSON")));
    }
    Ok(())
}

impl Blob {
    /// Decodes Base64 as Go does: line breaks are skipped, and the unused bits at the end may have any value.
    fn decode(text: &str) -> std::result::Result<Self, base64::DecodeError> {
        const ENGINE: GeneralPurpose =
            GeneralPurpose::new(&STANDARD, GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true));
        let bytes = ENGINE.decode(text).or_else(|_| ENGINE.decode(text.replace(['\r', '\n'], "")))?;
        Ok(Self(bytes.into_boxed_slice().into()))
    }
}

impl<T> Default for List<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Default for Object<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: Variants> Default for Enum<T> {
    fn default() -> Self {
        Self(T::ALL[0].1)
    }
}

/// The visitor that reads a `T`.
struct Reader<T>(PhantomData<T>);

type Read<T, E> = std::result::Result<T, E>;

impl<'de> Deserialize<'de> for Flag {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        Ok(Self(Option::deserialize(deserializer)?.unwrap_or_default()))
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        Ok(Self(Option::deserialize(deserializer)?.unwrap_or_default()))
    }
}

impl<'de> Deserialize<'de> for Int {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        deserializer.deserialize_any(Reader::<Self>(PhantomData))
    }
}

impl Visitor<'_> for Reader<Int> {
    type Value = Int;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a signed 64-bit integer")
    }

    fn visit_unit<E>(self) -> Read<Int, E> {
        Ok(Int(0))
    }

    fn visit_i64<E>(self, number: i64) -> Read<Int, E> {
        Ok(Int(number))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Read<Int, E> {
        number.try_into().map(Int).map_err(|_| E::invalid_value(Unexpected::Unsigned(number), &self))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Read<Int, E> {
        serde_json::from_str(text).map(Int).map_err(|_| E::invalid_value(Unexpected::Str(text), &self))
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        deserializer.deserialize_any(Reader::<Self>(PhantomData))
    }
}

impl<'de> Visitor<'de> for Reader<Blob> {
    type Value = Blob;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("bytes in Base64")
    }

    fn visit_unit<E>(self) -> Read<Blob, E> {
        Ok(Blob::default())
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Read<Blob, E> {
        Blob::decode(text).map_err(|_| E::custom("illegal base64 data (use the standard alphabet, with padding)"))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, numbers: A) -> Read<Blob, A::Error> {
        Ok(Blob(Box::<[u8]>::deserialize(SeqAccessDeserializer::new(numbers))?.into()))
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        deserializer.deserialize_any(Reader::<Self>(PhantomData))
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for Reader<Object<T>> {
    type Value = Object<T>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_unit<E>(self) -> Read<Object<T>, E> {
        Ok(Object(None))
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Read<Object<T>, A::Error> {
        Ok(Object(Some(T::deserialize(MapAccessDeserializer::new(fields))?)))
    }
}

impl<'de, T: Variants> Deserialize<'de> for Enum<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Read<Self, D::Error> {
        deserializer.deserialize_any(Reader::<Self>(PhantomData))
    }
}

impl<T: Variants> Visitor<'_> for Reader<Enum<T>> {
    type Value = Enum<T>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        T::ALL.iter().try_for_each(|(name, _)| write!(f, "{name}, "))?;
        write!(f, "or a number below {}", T::ALL.len())
    }

    fn visit_unit<E>(self) -> Read<Enum<T>, E> {
        Ok(Enum::default())
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Read<Enum<T>, E> {
        let variant = usize::try_from(number).ok().and_then(|index| T::ALL.get(index));
        variant.map(|&(_, value)| Enum(value)).ok_or_else(|| E::invalid_value(Unexpected::Unsigned(number), &self))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Read<Enum<T>, E> {
        let variant = T::ALL.iter().find(|(name, _)| *name == text);
        variant.map(|&(_, value)| Enum(value)).ok_or_else(|| E::invalid_value(Unexpected::Str(text), &self))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::body::Body as Chunks;
    use crate::http::keys::Txn;
    use crate::http::watch::Message;
    use hyper::body::Frame;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::Index;
    use proptest::test_runner::Config;
    use serde_json::{Value, json};
    use std::convert::Infallible;
    use std::pin::Pin;
    use std::task::{Context, Poll, Waker};

    /// A body that arrives in parts of one size.
    struct Parts(Bytes, usize);

    impl Body for Parts {
        type Data = Bytes;
        type Error = Infallible;

        fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context) -> Poll<Option<Read<Frame<Bytes>, Infallible>>> {
            let size = self.1.min(self.0.len());
            Poll::Ready((size > 0).then(|| Ok(Frame::data(self.0.split_to(size)))))
        }
    }

    fn input(text: impl Into<Bytes>, part: usize) -> Input {
        Input::new(Parts(text.into(), part))
    }

    fn now<T>(work: impl Future<Output = T>) -> T {
        let Poll::Ready(result) = std::pin::pin!(work).poll(&mut Context::from_waker(Waker::noop())) else {
            panic!("the body is complete")
        };
        result
    }

    /// Replaces some bytes of a text by pieces of JSON.
    fn damaged(text: &'static str) -> impl Strategy<Value = Vec<u8>> {
        let piece = prop_oneof![
            r#"[\[\]{}":,\\ 0-9-]{0,2}|null|-1|1e999|"-9223372036854775808""#.prop_map(String::into_bytes),
            any::<u8>().prop_map(|byte| vec![byte]),
        ];
        vec((any::<Index>(), 0..4_usize, piece), 1..3).prop_map(move |edits| {
            let mut text = text.as_bytes().to_vec();
            for (place, length, piece) in edits {
                let start = place.index(text.len());
                text.splice(start..text.len().min(start + length), piece);
            }
            text
        })
    }

    proptest! {
        #![proptest_config(Config::with_cases(1_000))]

        #[test]
        fn a_stream_has_the_same_messages_wherever_it_is_cut(
            texts in vec(r#"[{}"\\ aé\n]{0,6}"#, 0..4),
            separator in "[ \r\n]{0,2}",
            part in 1..40_usize,
        ) {
            let messages: Vec<_> = texts.iter().map(|text| json!({"outer": {text: [text]}})).collect();
            let mut input = input(messages.iter().map(|message| message.to_string() + &separator).collect::<String>(), part);
            let read: Vec<Value> = std::iter::from_fn(|| now(input.next()).unwrap()).collect();
            assert_eq!(read, messages);
        }

        #[test]
        fn a_damaged_transaction_is_refused_unless_it_is_json(text in damaged(TXN), part in 1..400_usize) {
            let is_json = serde_json::from_slice::<de::IgnoredAny>(&text).is_ok();
            match now(input(text, part).only::<Txn>()).and_then(|txn| txn.transaction()) {
                Ok(_) => assert!(is_json),
                Err(error) => assert_eq!(error.status(), 400),
            }
        }

        #[test]
        fn a_damaged_stream_ends(text in damaged(WATCH), part in 1..40_usize) {
            let mut input = input(text, part);
            assert!(std::iter::from_fn(|| now(input.next::<Message>()).ok()?).take(6).count() < 6);
        }
    }

    #[test]
    fn the_texts_that_are_damaged_are_valid() {
        assert!(parse::<Txn>(TXN.as_bytes()).unwrap().transaction().is_ok());
        let mut input = input(WATCH, 7);
        assert_eq!(std::iter::from_fn(|| now(input.next::<Message>()).unwrap()).count(), 3);
    }

    #[test]
    fn input_beyond_the_limits_or_in_another_encoding_is_refused_with_its_cause() {
        let error = |text: Vec<u8>| {
            let whole = now(Input::new(Chunks::from(text.clone())).only::<Txn>()).err().unwrap();
            assert_eq!(now(input(text.clone(), 1 << 20).only::<Txn>()).err(), Some(whole.clone()));
            assert_eq!(now(input(text, 1 << 20).next::<Txn>()).err(), Some(whole.clone()));
            format!("{whole:?}")
        };
        assert!(error(b"\xef\xbb\xbf{}".to_vec()).contains("byte order mark"));
        assert!(error(b"{\0}\0".to_vec()).contains("send JSON in UTF-8"));
        assert!(error(vec![b'{'; MESSAGE_BYTES + 1]).contains("request is too large"));
        assert!(error(r#"{"success": [{"request_txn": "#.repeat(1_000).into()).contains("recursion limit"));
    }

    const TXN: &str = r#"{"compare": [{"key": "YQ==", "rangeEnd": [0], "target": 2, "result": "LESS", "mod_revision": 77}],
        "success": [{"request_put": {"key": "YQ==", "lease": "-12", "prev_kv": true}}, {"request_txn": {"failure": [
        {"request_delete_range": {"key": "Yg==", "range_end": "Yw=="}}]}}],
        "failure": [{"request_range": {"key": "Y\nQ==", "limit": 10, "max_mod_revision": 55, "sort_order": null}}]}"#;
    const WATCH: &str = r#"{"create_request": {"key": "YQ==", "filters": ["NOPUT", 1], "start_revision": "12"}}
        {"progress_request": {}}{"cancel_request": {"watch_id": 3}}"#;
}
