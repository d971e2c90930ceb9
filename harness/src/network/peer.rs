//! A connection to another process, which counts bytes and hides its failure from timely.
//!
//! Timely answers a broken connection with panics in all its threads, which name no process. So a [`Peer`] records the
//! failure, discards further writes, and blocks further reads until the worker is gone.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use timely::communication::allocator::zero_copy::stream::Stream;

/// The state of all connections of a process.
#[derive(Default)]
pub(crate) struct Connections {
    state: Mutex<State>,
    pub(crate) changed: Condvar,
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) bytes_sent: u64,
    /// The processes from which nothing more will arrive, each with the cause, in the order in which they ended.
    pub(crate) ended: Vec<(usize, String)>,
    /// The number of connections on which everything was sent.
    pub(crate) flushed: usize,
    pub(crate) is_worker_gone: bool,
}

/// The connection to the process of this rank.
pub(crate) struct Peer {
    pub(crate) stream: TcpStream,
    pub(crate) rank: usize,
    pub(crate) all: Arc<Connections>,
    /// The last byte that was read, which is passed on by itself. After the mark that ends a stream, timely waits for
    /// the end of the connection, and only then delivers the messages that came with the mark.
    pub(crate) held: Option<u8>,
}

impl Connections {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state());
        self.changed.notify_all();
    }
}

impl Read for Peer {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if let Some(byte) = self.held.take() {
            buffer[0] = byte;
            return Ok(1);
        }
        let cause = match self.stream.read(buffer) {
            Ok(0) => "its connection was closed".to_owned(),
            Ok(1) => return Ok(1),
            Ok(bytes) => {
                self.held = Some(buffer[bytes - 1]);
                return Ok(bytes - 1);
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => return self.read(buffer),
            Err(error) => error.to_string(),
        };
        self.all.change(|state| state.ended.push((self.rank, cause)));
        drop(self.all.changed.wait_while(self.all.state(), |state| !state.is_worker_gone));
        // Ends timely's thread without a message.
        std::panic::resume_unwind(Box::new(()))
    }
}

impl Write for Peer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.stream.write_all(bytes).is_ok() {
            self.all.state().bytes_sent += bytes.len() as u64;
        } else {
            // The reader then reports the failure.
            let _ = self.stream.shutdown(Shutdown::Both);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Stream for Peer {
    fn try_clone(&self) -> io::Result<Self> {
        Ok(Self { stream: self.stream.try_clone()?, rank: self.rank, all: Arc::clone(&self.all), held: None })
    }

    fn set_nonblocking(&self, nonblocking: bool) -> io::Result<()> {
        self.stream.set_nonblocking(nonblocking)
    }

    /// Timely calls it after its last write, when the peer may be gone already.
    fn shutdown(&self, how: Shutdown) -> io::Result<()> {
        let _ = self.stream.shutdown(how);
        self.all.change(|state| state.flushed += 1);
        Ok(())
    }
}
