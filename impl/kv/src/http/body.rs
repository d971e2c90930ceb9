//! The bodies of answers, whole or streamed, and the memory that they may take until their clients have read them.

use super::error::Result;
use hyper::body::{Bytes, Frame, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinHandle;

/// The body of an answer. Each message of a stream is one chunk, since some clients parse chunks.
pub(super) struct Body {
    first: Option<Bytes>,
    rest: Option<(mpsc::UnboundedReceiver<Result<Bytes>>, Task)>,
}

/// A task that ends when this is dropped.
pub(super) struct Task(JoinHandle<()>);

/// The memory for all large answers of a gateway.
#[derive(Clone)]
pub(super) struct Memory(Arc<Semaphore>);

/// The writing end of a stream.
#[derive(Clone)]
pub(super) struct Output {
    messages: mpsc::UnboundedSender<Result<Bytes>>,
    /// The room of this stream, which takes many small messages or a single large one.
    own: Arc<Semaphore>,
    shared: Memory,
}

/// Memory that is reserved for an answer.
pub(super) struct Room {
    pub(super) bytes: usize,
    _permits: [Option<OwnedSemaphorePermit>; 2],
}

/// An answer that keeps its room until the connection has written it.
struct Unsent {
    text: Vec<u8>,
    _room: Room,
}

pub(super) fn json_response(status: StatusCode, body: Body) -> Response<Body> {
    response(status, "application/json", body)
}

pub(super) fn text_response(status: StatusCode, text: &'static str) -> Response<Body> {
    response(status, "text/plain; charset=utf-8", Bytes::from_static(text.as_bytes()).into())
}

fn response(status: StatusCode, content_type: &'static str, body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

impl Memory {
    pub(super) fn new() -> Self {
        Self(Arc::new(Semaphore::new(SHARED_BYTES)))
    }

    /// Returns room for a whole answer, unless slow readers have too much of it.
    pub(super) fn try_reserve(&self, bytes: usize) -> Option<Room> {
        let permit = if bytes > OWN_BYTES { Some(try_take(&self.0, bytes.min(SHARED_BYTES))?) } else { None };
        Some(Room { bytes, _permits: [None, permit] })
    }

    /// Answers with the messages that a task writes. The task ends when the client goes away.
    ///
    /// As in etcd, the status line waits for the first message, so that it can report an error.
    pub(super) async fn stream<F>(&self, write: impl FnOnce(Output) -> F) -> Response<Body>
    where
        F: Future<Output = Result> + Send + 'static,
    {
        let (messages, mut receiver) = mpsc::unbounded_channel();
        let output = Output { messages, own: Arc::new(Semaphore::new(OWN_BYTES)), shared: self.clone() };
        let writer = write(output.clone());
        let task = Task::spawn(async move { output.end_on_error(writer.await) });
        match receiver.recv().await.transpose() {
            Ok(first) => json_response(StatusCode::OK, Body { first, rest: Some((receiver, task)) }),
            Err(error) => json_response(error.status(), error.line().into()),
        }
    }
}

impl Output {
    /// Sends lines once there is room for them.
    pub(super) async fn send(&self, lines: Vec<u8>) {
        let room = self.reserve(lines.len()).await;
        self.send_in(room, lines);
    }

    pub(super) fn send_in(&self, room: Room, lines: Vec<u8>) {
        let lines = room.fill(lines);
        for line in lines.split_inclusive(|&byte| byte == b'\n') {
            let _ = self.messages.send(Ok(lines.slice_ref(line)));
        }
    }

    pub(super) fn end_on_error(&self, result: Result) {
        if let Err(error) = result {
            let _ = self.messages.send(Err(error));
        }
    }

    pub(super) fn try_reserve(&self, bytes: usize) -> Option<Room> {
        let own = try_take(&self.own, bytes.min(OWN_BYTES))?;
        let Room { _permits: [_, shared], .. } = self.shared.try_reserve(bytes)?;
        Some(Room { bytes, _permits: [Some(own), shared] })
    }

    pub(super) async fn reserve(&self, bytes: usize) -> Room {
        let own = take(&self.own, bytes.min(OWN_BYTES)).await;
        let shared = if bytes > OWN_BYTES { Some(take(&self.shared.0, bytes.min(SHARED_BYTES)).await) } else { None };
        Room { bytes, _permits: [Some(own), shared] }
    }
}

fn try_take(memory: &Arc<Semaphore>, bytes: usize) -> Option<OwnedSemaphorePermit> {
    memory.clone().try_acquire_many_owned(bytes as u32).ok()
}

async fn take(memory: &Arc<Semaphore>, bytes: usize) -> OwnedSemaphorePermit {
    memory.clone().acquire_many_owned(bytes as u32).await.expect("the semaphore is never closed")
}

impl Room {
    pub(super) fn fill(self, mut text: Vec<u8>) -> Bytes {
        if text.len() > OWN_BYTES {
            text.shrink_to_fit();
        }
        Bytes::from_owner(Unsent { text, _room: self })
    }
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

impl Task {
    pub(super) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> Self {
        Self(tokio::spawn(work))
    }

    pub(super) async fn join(&mut self) {
        let _ = (&mut self.0).await;
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl From<Bytes> for Body {
    fn from(bytes: Bytes) -> Self {
        Self { first: Some(bytes), rest: None }
    }
}

impl From<Vec<u8>> for Body {
    fn from(bytes: Vec<u8>) -> Self {
        Bytes::from(bytes).into()
    }
}

impl hyper::body::Body for Body {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<std::result::Result<Frame<Bytes>, Infallible>>> {
        let next = match (self.first.take(), &mut self.rest) {
            (None, Some((messages, _))) => std::task::ready!(messages.poll_recv(context)),
            (first, _) => first.map(Ok),
        };
        let chunk = next.map(|message| {
            message.unwrap_or_else(|error| {
                self.rest = None;
                error.line().into()
            })
        });
        Poll::Ready(chunk.map(|chunk| Ok(Frame::data(chunk))))
    }

    fn is_end_stream(&self) -> bool {
        self.first.is_none() && self.rest.is_none()
    }

    fn size_hint(&self) -> SizeHint {
        match self.rest {
            None => SizeHint::with_exact(self.first.as_ref().map_or(0, Bytes::len) as u64),
            Some(_) => SizeHint::default(),
        }
    }
}

/// The unsent bytes that each connection may have on its own.
const OWN_BYTES: usize = 64 << 10;
/// The unsent bytes of all larger answers.
const SHARED_BYTES: usize = 256 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use http_body_util::BodyExt;
    use tokio::sync::oneshot;

    #[tokio::test]
    async fn a_message_keeps_its_room_until_it_is_written_and_holds_up_only_large_ones_of_others() {
        let (memory, (sender, output)) = (Memory::new(), oneshot::channel());
        let write = async |output: Output| {
            output.send([vec![b'x'; OWN_BYTES], b"\ny\n".to_vec()].concat()).await;
            sender.send(output).map_err(|_| unreachable!())
        };
        let (mut body, output) = (memory.stream(write).await.into_body(), output.await.unwrap());
        let _others = memory.try_reserve(SHARED_BYTES - 2 * OWN_BYTES).unwrap();
        for length in [OWN_BYTES + 1, 2] {
            let chunk = body.frame().await.unwrap().unwrap().into_data().unwrap();
            assert_eq!(chunk.len(), length);
            assert!(output.try_reserve(1).is_none() && memory.try_reserve(OWN_BYTES + 1).is_none());
            assert!(memory.try_reserve(OWN_BYTES).is_some());
        }
        assert!(output.try_reserve(2 * OWN_BYTES).is_some());
    }
}
