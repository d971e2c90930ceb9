//! Passes the events of a Multi-Paxos node to a judge, which compares them with the model `multi-paxos`.

use proofmark_core::NodeId;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Entry, Node};
use proofmark_impl::paxos::{Message, Paxos};
use proofmark_impl::replicated::SessionCommand;
use proofmark_mapping_paxos::running::{Judge, Observed, numbered};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::{Arc, Mutex, PoisonError};

pub(crate) type PaxosNode = Node<Paxos<Entry>>;

/// Records one node from its start to its crash.
pub(crate) struct Recorder {
    id: NodeId,
    /// Takes each line, without a line break.
    sink: Arc<dyn Fn(String) + Send + Sync>,
    running: Mutex<Option<Running>>,
}

struct Running {
    judge: Judge,
    /// The input of the next step, if it is a message of another node.
    received: Option<(NodeId, Message<u8>)>,
}

impl Recorder {
    pub(crate) fn new(id: NodeId, sink: impl Fn(String) + Send + Sync + 'static) -> Self {
        Self { id, sink: Arc::new(sink), running: Mutex::default() }
    }

    fn with(&self, tell: impl FnOnce(&mut Running)) {
        tell(self.running.lock().unwrap_or_else(PoisonError::into_inner).as_mut().expect("the node has started"));
    }
}

impl Observer<PaxosNode> for Recorder {
    fn started(&self, node: &PaxosNode) {
        let judge = Judge::new(node.log().config(), &Observed::new(node.log(), 0, number), self.sink.clone());
        judge.applied(hash(node.store()));
        *self.running.lock().unwrap_or_else(PoisonError::into_inner) = Some(Running { judge, received: None });
    }

    /// A message to itself tells the node of a sync, which the model reads from its disk.
    fn receiving(&self, from: NodeId, message: &Message<Entry>) {
        if from != self.id {
            self.with(|running| running.received = numbered(message, number).map(|message| (from, message)));
        }
    }

    /// A node applies slots as soon as it knows them to be chosen.
    fn stepped(&self, node: &PaxosNode) {
        self.with(|Running { judge, received }| {
            let known = judge.chosen();
            judge.stepped(received.take(), &Observed::new(node.log(), known, number));
            if judge.chosen() > known {
                judge.applied(hash(node.store()));
            }
        });
    }

    fn writing(&self, write: u64) {
        self.with(|running| running.judge.writing(write));
    }

    fn synced(&self, write: u64) {
        self.with(|running| running.judge.synced(write));
    }

    fn sending(&self, to: NodeId, message: &Message<Entry>) {
        if let Some(message) = numbered(message, number) {
            self.with(|running| running.judge.sending(to, message));
        }
    }
}

/// A client's request can be large, and its session and its number there identify it.
fn number(entry: &Entry) -> u64 {
    match entry.command() {
        SessionCommand::Apply { session, number, .. } => 37 * session + number,
        command => hash(command),
    }
}

fn hash(value: &impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

#[cfg(test)]
mod tests {
    use proofmark_mapping_paxos::running::{RECOVERY, REPLICAS, check};

    fn violated(lines: &[&str]) -> Option<String> {
        check(&lines.join("\n")).unwrap().divergence.map(|divergence| divergence.evidence)
    }

    #[test]
    fn a_node_recovers_its_last_synced_write_or_a_later_one() {
        let state = |round| format!(r#"{{"promised":[{round},0],"chosen":0,"accepted":0,"votes":[]}}"#);
        let write = |number| format!(r#"{{"node":0,"write":[{number},{}]}}"#, state(number));
        let restart = |round| {
            let start = format!(r#"{{"node":0,"start":{}}}"#, state(round));
            violated(&[&write(1), &write(2), r#"{"node":0,"sync":2}"#, &write(3), &start])
        };
        assert_eq!([1, 2, 3, 4].map(restart), [Some(RECOVERY.to_owned()), None, None, Some(RECOVERY.to_owned())]);
    }

    #[test]
    fn stores_are_compared_only_at_the_same_slot() {
        let after_first = |line| violated(&[r#"{"node":0,"applied":[5,70]}"#, line]);
        assert_eq!(after_first(r#"{"node":1,"applied":[5,70]}"#), None);
        assert_eq!(after_first(r#"{"node":1,"applied":[6,71]}"#), None);
        assert_eq!(after_first(r#"{"node":1,"applied":[5,71]}"#).unwrap(), REPLICAS);
    }
}
