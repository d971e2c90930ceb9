//! The events of a run. Two runs of one plan must have equal events.

use bytes::Bytes;
use proofmark_history::{Outcome, Value};
use proofmark_scenario::Request;
use std::path::Path;
use std::sync::Arc;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Event {
    pub(crate) time_ms: u64,
    /// The index of the host, or `None` for an event of the nemesis.
    pub(crate) host: Option<usize>,
    pub(crate) kind: EventKind,
}

/// Faults are indices in the plan, operations in the history, and `send` in the events.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum EventKind {
    FaultStarts(usize),
    FaultEnds(usize),
    /// A server restarts or stops.
    Server(Status),
    /// A fault has an effect on a host, or the run enters a phase.
    Status(&'static str),
    Exit(String),
    Send {
        to: usize,
        ports: [u16; 2],
        message: Message,
    },
    Receive {
        send: usize,
    },
    Lose {
        send: usize,
    },
    Disk {
        action: &'static str,
        path: FileName,
    },
    /// A failed sync discards the writes to this file that it covers.
    Discard(FileName),
    /// A crash undoes changes of a file, or of the names in a directory.
    Loss {
        phrase: Phrase,
        is_name: bool,
    },
    Invoke {
        operation: usize,
        request: Request,
    },
    Complete {
        operation: usize,
        outcome: Outcome,
        result: Result<Value, String>,
    },
    Note(String),
    /// A step that the program has named.
    Step(&'static str),
    /// A line of the program's trace.
    #[cfg_attr(not(feature = "trace"), expect(dead_code, reason = "only a recorder creates it"))]
    Record(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    Syn,
    Data(Bytes),
    Fin,
    Rst,
    Datagram(Bytes),
}

/// The state of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Running,
    /// The process has been asked to stop, and still runs.
    Stopping,
    /// The host is up without the process, so it refuses connections and keeps its unsynced writes.
    Killed,
    /// Like `Killed`, until the disk works again.
    Exited,
    Crashed,
}

/// A path. All are equal, since two runs may have different temporary directories and files.
#[derive(Debug, Eq)]
pub(crate) struct FileName(pub(crate) Arc<Path>);

/// A text with paths. All are equal, like those.
#[derive(Debug, Eq)]
pub(crate) struct Phrase(pub(crate) String);

impl From<Arc<Path>> for FileName {
    fn from(path: Arc<Path>) -> Self {
        Self(path)
    }
}

impl PartialEq for FileName {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl PartialEq for Phrase {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
