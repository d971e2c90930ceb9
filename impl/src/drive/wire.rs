//! Frames on a connection: a length of 4 bytes, big-endian, and a value in postcard's format.

use super::Tls;
use super::host::{self, Stream};
use crate::replicated::Schema;
use bytes::BytesMut;
use proofmark_protocols::internal::cause;
use serde::Serialize;
use serde::de::DeserializeOwned;
use socket2::{SockRef, TcpKeepalive};
use std::io::{self, ErrorKind};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio_util::codec::{Decoder, LengthDelimitedCodec};

/// Both halves of a connection.
pub(super) struct Wire {
    pub(super) reader: Reader,
    pub(super) writer: Writer,
    /// The expiry of the node's certificate, for the side that has connected.
    pub(super) expiry: Option<SystemTime>,
    /// The node's schema, for the side that has connected. The store has none, nor has a release without schemas.
    pub(super) schema: Option<Box<Schema>>,
}

pub(super) struct Reader {
    stream: ReadHalf<Box<dyn Stream>>,
    buffer: BytesMut,
    codec: LengthDelimitedCodec,
}

pub(super) struct Writer {
    stream: WriteHalf<Box<dyn Stream>>,
    buffer: Vec<u8>,
    /// Whether the other side has reported progress since a write last took too long. That write then gets more time.
    pub(super) has_progress: Arc<AtomicBool>,
}

impl Wire {
    pub(super) fn new(stream: Box<dyn Stream>) -> Self {
        let (read, write) = tokio::io::split(stream);
        // The length stays in the buffer until its frame is complete, so that a truncated frame is always noticed.
        let codec = LengthDelimitedCodec::builder().num_skip(0).length_adjustment(4).new_codec();
        Self {
            reader: Reader { stream: read, buffer: BytesMut::new(), codec },
            writer: Writer { stream: write, buffer: Vec::new(), has_progress: Arc::default() },
            expiry: None,
            schema: None,
        }
    }

    pub(super) async fn connect(address: &str, tls: Option<&Tls>) -> io::Result<Self> {
        let stream = host::connect(address).await?;
        let Some(tls) = tls else { return Ok(Self::new(stream)) };
        let (stream, certificate) = tls.connect(address, stream).await?;
        Ok(Self { expiry: certificate.expiry(), ..Self::new(stream) })
    }
}

impl Reader {
    /// Returns the next value, or `None` if the other side has closed the connection between two frames. A frame of
    /// more than `limit` bytes is refused before memory is reserved for it.
    pub(super) async fn read<T: DeserializeOwned>(&mut self, limit: usize) -> io::Result<Option<T>> {
        self.read_frame(limit).await?.map(|frame| decode(&frame)).transpose()
    }

    pub(super) async fn read_frame(&mut self, limit: usize) -> io::Result<Option<BytesMut>> {
        loop {
            if let Some(frame) = self.take_frame(limit)? {
                return Ok(Some(frame));
            }
            if !self.fill().await? {
                return Ok(None);
            }
        }
    }

    /// Returns the next frame, if all of it has arrived.
    pub(super) fn take_frame(&mut self, limit: usize) -> io::Result<Option<BytesMut>> {
        self.codec.set_max_frame_length(limit);
        match self.codec.decode(&mut self.buffer) {
            Ok(frame) => Ok(frame.map(|mut frame| frame.split_off(4))),
            // TLS records begin with their type (alert or handshake) and their version.
            Err(_) if matches!(self.buffer[..], [21 | 22, 3, ..]) => {
                Err(invalid("the other side uses TLS, and this side does not"))
            }
            Err(_) if self.buffer.starts_with(b"HTTP") => {
                Err(invalid("this is an HTTP port; use the node's address in --peers instead"))
            }
            Err(_) if self.has_http_request() => Err(invalid(HTTP_REQUEST)),
            Err(_) => Err(invalid(format!("oversized frame: the limit is {limit} bytes"))),
        }
    }

    /// Waits for more bytes, once all complete frames are taken. Returns false if the other side has closed the
    /// connection between two frames.
    pub(super) async fn fill(&mut self) -> io::Result<bool> {
        self.buffer.reserve(READ_BYTES);
        match self.stream.read_buf(&mut self.buffer).await {
            Ok(1..) => Ok(true),
            // TLS reports an end without its closing message like this.
            Err(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error),
            _ if self.buffer.is_empty() => Ok(false),
            _ => Err(invalid("truncated frame")),
        }
    }

    pub(super) fn has_unread_bytes(&self) -> bool {
        !self.buffer.is_empty()
    }

    /// Returns whether the unread bytes begin with a method of HTTP. As a length, each of them exceeds all limits.
    pub(super) fn has_http_request(&self) -> bool {
        [b"GET ", b"POST", b"PUT ", b"HEAD"].iter().any(|method| self.buffer.starts_with(*method))
    }
}

impl Writer {
    /// Tells an HTTP client that it has the wrong port.
    pub(super) async fn refuse_http(&mut self) -> io::Result<()> {
        let length = HTTP_REQUEST.len() + 1;
        let head = format!("HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n");
        self.buffer.extend_from_slice(format!("{head}{HTTP_REQUEST}\n").as_bytes());
        self.flush().await
    }

    pub(super) async fn write(&mut self, value: &(impl Serialize + Sync)) -> io::Result<()> {
        self.push(value);
        self.flush().await
    }

    /// Sends the values of a queue until it is closed. Those that wait together share a system call.
    pub(super) async fn forward<T: Serialize>(&mut self, queue: &mut mpsc::Receiver<T>) -> io::Result<()> {
        while let Some(mut last) = queue.recv().await {
            self.push(&last);
            while self.buffer.len() < WRITE_BYTES
                && let Ok(next) = queue.try_recv()
            {
                last = next;
                self.push(&last);
            }
            self.flush().await?;
            // Only the last value can be large. It counts against its limits until it is sent.
            drop(last);
        }
        Ok(())
    }

    fn push(&mut self, value: &impl Serialize) {
        let start = self.buffer.len();
        self.buffer.extend_from_slice(&[0; 4]);
        encode(value, &mut self.buffer);
        // No reader accepts the greatest length.
        let length = u32::try_from(self.buffer.len() - start - 4).unwrap_or(u32::MAX);
        self.buffer[start..start + 4].copy_from_slice(&length.to_be_bytes());
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.write_buffer().await?;
        self.buffer.clear();
        self.buffer.shrink_to(2 * WRITE_BYTES);
        Ok(())
    }

    async fn write_buffer(&mut self) -> io::Result<()> {
        let mut write = pin!(async {
            self.stream.write_all(&self.buffer).await?;
            self.stream.flush().await
        });
        loop {
            if let Ok(result) = tokio::time::timeout(TIMEOUT, &mut write).await {
                return result;
            }
            if !self.has_progress.swap(false, Ordering::Relaxed) {
                return Err(io::Error::new(ErrorKind::TimedOut, "the other side does not read"));
            }
        }
    }
}

/// Makes a connection send at once, and fail when the other machine is silent.
pub(super) fn configure(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(TIMEOUT))?;
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(TIMEOUT).with_interval(TIMEOUT))
}

/// Fails with `problem` if `work` takes too long.
pub(super) async fn in_time<T>(problem: &str, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    tokio::time::timeout(TIMEOUT, work).await.map_err(|_| io::Error::new(ErrorKind::TimedOut, problem))?
}

/// Appends a value to a buffer.
pub(super) fn encode(value: &impl Serialize, buffer: &mut Vec<u8>) {
    postcard::to_extend(value, buffer).expect("postcard can write records, messages and answers");
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Ok(value),
        Ok(_) => Err(invalid("malformed frame: bytes follow its value")),
        Err(error) => Err(invalid(format!("malformed frame: {}", cause(&error)))),
    }
}

/// Returns an error for a violation of the protocol.
pub(super) fn invalid(problem: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, problem.into())
}

const HTTP_REQUEST: &str = "this port does not speak HTTP; use the address in --http or --metrics instead";
const READ_BYTES: usize = 16 << 10;
const WRITE_BYTES: usize = 64 << 10;
const TIMEOUT: Duration = Duration::from_secs(5);
