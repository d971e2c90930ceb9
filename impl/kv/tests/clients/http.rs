//! A client of HTTP/1.1 that can leave a request unanswered, and read a stream one message at a time.

use base64::prelude::{BASE64_STANDARD, Engine};
use proofmark_test_support::PATIENCE;
use serde_json::Value;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};

/// A request on a connection of its own. Dropping it closes the connection.
pub(crate) struct Call(BufReader<TcpStream>);

/// A response whose headers have been read. It iterates over the chunks of the body.
pub(crate) struct Response {
    pub(crate) status: u16,
    call: Call,
    /// The number of unread bytes, unless the body is chunked.
    length: Option<usize>,
}

impl Call {
    pub(crate) fn send(port: u16, method: &str, path: &str, body: &str) -> io::Result<Self> {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        stream.set_read_timeout(Some(PATIENCE))?;
        let headers = format!("Host: 127.0.0.1:{port}\r\nContent-Length: {}", body.len());
        stream.write_all(format!("{method} {path} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes())?;
        Ok(Self(BufReader::new(stream)))
    }

    pub(crate) fn response(mut self) -> io::Result<Response> {
        let status = self.line()?.split(' ').nth(1).unwrap().parse().unwrap();
        let mut length = None;
        while let Some((name, value)) = self.line()?.split_once(':') {
            if name.eq_ignore_ascii_case("content-length") {
                length = Some(value.trim().parse().unwrap());
            }
        }
        Ok(Response { status, call: self, length })
    }

    fn line(&mut self) -> io::Result<String> {
        let mut line = String::new();
        if self.0.read_line(&mut line)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(line.trim_end().to_owned())
    }
}

impl Response {
    /// Reads the whole body, and returns its JSON messages. A body that is no JSON is returned as a string.
    pub(crate) fn messages(self) -> io::Result<Vec<Value>> {
        let body = self.collect::<io::Result<String>>()?;
        let messages = serde_json::Deserializer::from_str(&body).into_iter().collect::<Result<_, _>>();
        Ok(messages.unwrap_or_else(|_| vec![body.into()]))
    }

    /// Reads the next message of a stream, which is one line.
    pub(crate) fn message(&mut self) -> Option<Value> {
        let mut line = String::new();
        while !line.ends_with('\n') {
            line += &self.next()?.unwrap();
        }
        Some(serde_json::from_str(&line).unwrap())
    }

    fn chunk(&mut self) -> io::Result<String> {
        let length = match self.length {
            Some(length) => length,
            None => usize::from_str_radix(&self.call.line()?, 16).unwrap(),
        };
        let mut bytes = vec![0; length];
        self.call.0.read_exact(&mut bytes)?;
        match &mut self.length {
            Some(length) => *length = 0,
            // etcd sends trailers after the last chunk.
            None => while !self.call.line()?.is_empty() {},
        }
        Ok(String::from_utf8(bytes).unwrap())
    }
}

impl Iterator for Response {
    type Item = io::Result<String>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.chunk()).filter(|chunk| !chunk.as_ref().is_ok_and(String::is_empty))
    }
}

/// Returns the answer to a request, if it succeeds.
pub(crate) fn post(port: u16, path: &str, body: &Value) -> Option<Value> {
    let response = Call::send(port, "POST", path, &body.to_string()).and_then(Call::response).ok()?;
    Some(response).filter(|response| response.status == 200)?.messages().ok()?.pop()
}

pub(crate) fn base64(bytes: impl AsRef<[u8]>) -> Value {
    BASE64_STANDARD.encode(bytes).into()
}

/// Reads a 64-bit field. It is a string, and is omitted if it is 0.
pub(crate) fn number(field: &Value) -> i64 {
    field.as_str().map_or(0, |digits| digits.parse().unwrap())
}

/// Replaces the values that differ between any two clusters. Whether a field is present can still be compared.
pub(crate) fn mask_identity(value: &mut Value) {
    mask(value, &["cluster_id", "member_id", "raft_term"]);
}

/// Replaces the values of some fields, at any depth.
pub(crate) fn mask(value: &mut Value, names: &[&str]) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| mask(item, names)),
        Value::Object(fields) => {
            for (name, field) in fields {
                if names.contains(&name.as_str()) {
                    *field = if field.is_string() { "*".into() } else { Value::Null };
                }
                mask(field, names);
            }
        }
        _ => {}
    }
}
