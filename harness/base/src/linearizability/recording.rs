//! Records histories of real threads.

use super::{Answer, History, OperationId};
use crate::lock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

/// A history that real threads record concurrently.
///
/// Each thread has a [`Client`] with its own buffer. The clients share one counter, from which an invocation takes a
/// number before the call, and a response after it. So the recorded interval contains the operation, and an operation
/// that precedes another in the history had finished before the other began.
///
/// The counter also synchronises the threads (acquire and release), which defines *before* here. That can hide bugs
/// that occur only between unsynchronised threads, so check memory orderings with a tool such as loom.
///
/// ```
/// use proofmark_base::linearizability::{Linearizability, Recording, Sequential, linearize};
/// use std::sync::Mutex;
/// use std::thread;
///
/// /// The sequential specification: a number that is read or written.
/// struct Register;
///
/// #[derive(Clone, Copy, Debug)]
/// enum Access {
///     Read,
///     Write(u32),
/// }
///
/// impl Sequential for Register {
///     type State = u32;
///     type Operation = Access;
///     /// The previous value.
///     type Response = u32;
///
///     fn initial(&self) -> u32 {
///         0
///     }
///
///     fn after(&self, state: &u32, access: &Access, seen: Option<&u32>) -> Option<u32> {
///         let after = if let Access::Write(value) = access { *value } else { *state };
///         seen.is_none_or(|seen| seen == state).then_some(after)
///     }
/// }
///
/// let register = Mutex::new(0);
/// let recording = Recording::new();
/// thread::scope(|scope| {
///     for thread in 0..4 {
///         let mut client = recording.client();
///         let register = &register;
///         scope.spawn(move || {
///             for value in 0..100 {
///                 let access = if value % 2 == 0 { Access::Read } else { Access::Write(1000 * thread + value) };
///                 client.call(access, || {
///                     let mut held = register.lock().unwrap();
///                     let before = *held;
///                     if let Access::Write(value) = access {
///                         *held = value;
///                     }
///                     before
///                 });
///             }
///         });
///     }
/// });
/// let history = recording.finish();
/// assert_eq!(history.len(), 400);
/// assert!(matches!(linearize(&Register, &history, 100_000), Linearizability::Linearizable(_)));
/// ```
#[derive(Debug)]
pub struct Recording<O, R> {
    clock: Arc<AtomicUsize>,
    buffers: Mutex<Vec<Shared<O, R>>>,
}

/// Records the invocations and responses of one thread, until the recording is finished.
#[derive(Debug)]
pub struct Client<O, R> {
    clock: Arc<AtomicUsize>,
    buffer: Shared<O, R>,
}

/// A client's buffer, which the recording empties in the end.
type Shared<O, R> = Arc<Mutex<Buffer<O, R>>>;

/// The calls of one client, in order.
#[derive(Debug)]
struct Buffer<O, R> {
    calls: Vec<Call<O, R>>,
    is_closed: bool,
}

#[derive(Debug)]
struct Call<O, R> {
    operation: O,
    invoked: usize,
    answer: Option<Answer<R>>,
}

/// The invocation or the response of a call.
enum Event<O, R> {
    Invoked { client: usize, operation: O },
    Answered { client: usize, call: usize, response: R },
}

impl<O, R> Recording<O, R> {
    /// Returns an empty recording.
    pub fn new() -> Self {
        Self { clock: Arc::default(), buffers: Mutex::default() }
    }

    /// Adds a client. Clients are numbered from 0.
    pub fn client(&self) -> Client<O, R> {
        let buffer = Arc::new(Mutex::new(Buffer { calls: Vec::new(), is_closed: false }));
        lock(&self.buffers).push(Arc::clone(&buffer));
        Client { clock: Arc::clone(&self.clock), buffer }
    }

    /// Ends the recording, and returns the history. A call without a response so far is pending, whether its thread is
    /// blocked, has panicked or is still running. Later events are not recorded.
    pub fn finish(self) -> History<O, R> {
        // A client takes a number only while it holds the lock of its buffer. So each event before `end` is in its
        // buffer once that can be locked. Later events are dropped from all buffers.
        let end = self.clock.fetch_add(1, Ordering::AcqRel);
        let buffers = self.buffers.into_inner().unwrap_or_else(PoisonError::into_inner);
        let mut events = Vec::new();
        for (client, buffer) in buffers.iter().enumerate() {
            let mut buffer = lock(buffer);
            buffer.is_closed = true;
            for (call, Call { operation, invoked, answer }) in std::mem::take(&mut buffer.calls).into_iter().enumerate()
            {
                events.push((invoked, Event::Invoked { client, operation }));
                if let Some(Answer { response, at }) = answer {
                    events.push((at, Event::Answered { client, call, response }));
                }
            }
        }
        events.retain(|&(at, _)| at < end);
        events.sort_unstable_by_key(|&(at, _)| at);
        build_history(buffers.len(), events)
    }
}

/// Returns the history of events that are sorted by time.
fn build_history<O, R>(clients: usize, events: Vec<(usize, Event<O, R>)>) -> History<O, R> {
    let mut history = History::new();
    let mut calls: Vec<Vec<OperationId>> = vec![Vec::new(); clients];
    for (_, event) in events {
        match event {
            // A client's calls are in its order, so this is the next one.
            Event::Invoked { client, operation } => calls[client].push(history.invoke_by(client, operation)),
            Event::Answered { client, call, response } => {
                history.respond(calls[client][call], response);
            }
        }
    }
    history
}

impl<O, R> Default for Recording<O, R> {
    fn default() -> Self {
        Self::new()
    }
}

impl<O, R> Client<O, R> {
    /// Makes a call, and records its invocation and its response. A call that panics or never returns stays pending.
    pub fn call(&mut self, operation: O, call: impl FnOnce() -> R) -> R
    where
        R: Clone,
    {
        self.invoke(operation);
        let response = call();
        self.respond(response.clone());
        response
    }

    /// Records an invocation. An earlier call that was not answered, such as one that has timed out, stays pending.
    pub fn invoke(&mut self, operation: O) {
        let mut buffer = lock(&self.buffer);
        if !buffer.is_closed {
            let invoked = self.clock.fetch_add(1, Ordering::AcqRel);
            buffer.calls.push(Call { operation, invoked, answer: None });
        }
    }

    /// Records the response to the last invocation. Returns false, and records nothing, for a second response or one
    /// without an invocation.
    pub fn respond(&mut self, response: R) -> bool {
        let mut buffer = lock(&self.buffer);
        match buffer.calls.last_mut() {
            Some(call) if call.answer.is_none() => {
                call.answer = Some(Answer { response, at: self.clock.fetch_add(1, Ordering::AcqRel) });
                true
            }
            _ => false,
        }
    }
}
