//! The code of the primary and the backup.

use proofmark_harness::node::{Core, Effects, Input, NodeId, Time, Wait};
use proofmark_harness::serde::{Deserialize, Serialize};
use std::time::Duration;

pub const PRIMARY: NodeId = NodeId(0);
pub const BACKUP: NodeId = NodeId(1);
const TIMEOUT: Wait = Wait::of(Duration::from_millis(100));

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    id: NodeId,
    pub version: u64,
    pub value: u64,
    pub committed: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(crate = "proofmark_harness::serde")]
pub enum Message {
    Update { version: u64, value: u64 },
    Ack { version: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(crate = "proofmark_harness::serde")]
pub enum Request {
    Write { value: u64 },
    Read { id: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(crate = "proofmark_harness::serde")]
pub enum Reply {
    Written { value: u64 },
    Value { id: u64, value: u64 },
}

impl Core for Replica {
    type Config = NodeId;
    type Message = Message;
    type Record = (u64, u64); // a version and its value
    type Request = Request;
    type Reply = Reply;
    type Timer = (); // there is only one

    fn recover(&id: &NodeId, records: &[(u64, u64)]) -> (Self, Effects<Self>) {
        let (version, value) = records.last().copied().unwrap_or_default();
        let mut effects = Effects::none();
        if id == PRIMARY && version > 0 {
            effects = effects.arm((), TIMEOUT);
        }
        (Self { id, version, value, committed: 0 }, effects)
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        match (self.id, input) {
            (PRIMARY, Input::Request(Request::Write { value })) => {
                self.store(self.version + 1, value).then(self.replicate())
            }
            (PRIMARY, Input::Fired(())) => self.replicate(),
            (PRIMARY, Input::Receive { message: Message::Ack { version }, .. }) if version == self.version => {
                self.committed = version;
                Effects::none().disarm(()).reply(Reply::Written { value: self.value })
            }
            (BACKUP, Input::Receive { from, message: Message::Update { version, value } }) => {
                let stored = if version > self.version { self.store(version, value) } else { Effects::none() };
                stored.send(from, Message::Ack { version })
            }
            (BACKUP, Input::Request(Request::Read { id })) => {
                Effects::none().reply(Reply::Value { id, value: self.value })
            }
            _ => Effects::none(),
        }
    }

    /// Keeps only the last record. A disk that grows without limit would make the search endless.
    fn compact(records: &mut Vec<(u64, u64)>) {
        records.drain(..records.len().saturating_sub(1));
    }
}

impl Replica {
    fn store(&mut self, version: u64, value: u64) -> Effects<Self> {
        (self.version, self.value) = (version, value);
        Effects::none().write((version, value))
    }

    fn replicate(&self) -> Effects<Self> {
        let update = Message::Update { version: self.version, value: self.value };
        Effects::none().send(BACKUP, update).arm((), TIMEOUT)
    }
}
