//! The refinement mapping from sharding to ownership, which hides messages, roles and views.

use super::{Action, Phase, Sharding, State};
use proofmark_model_parts::Few;
use proofmark_model_problems::ownership::{self, Ownership};
use proofmark_vocabulary::Refinement;

/// A node that serves an arc serves its keys. A key's writes are those that all its serving nodes have or, if there is
/// none, those of the donor.
pub(super) struct ServesKeys(Sharding, Ownership);

impl ServesKeys {
    pub(super) fn new(m: &Sharding) -> Self {
        Self(m.clone(), Ownership::of(m.nodes, m.keys, m.writes))
    }
}

impl Sharding {
    /// Returns the nodes whose data of an arc count: those that serve it, or else the last one that did.
    pub(super) fn holders(&self, s: &State, arc: usize) -> Few {
        let serving: Few = (0..self.nodes).filter(|&node| s.roles[node][arc].serves()).collect();
        if !serving.is_empty() {
            return serving;
        }
        let gives = |&node: &usize| matches!(s.roles[node][arc].phase, Phase::Frozen | Phase::Switched);
        (0..self.nodes).filter(gives).max_by_key(|&node| s.roles[node][arc].view).into_iter().collect()
    }

    /// Returns whether the nodes whose data count have the write.
    pub(super) fn keeps(&self, s: &State, write: usize) -> bool {
        let key = write % self.keys;
        let holders = self.holders(s, self.arc_of(key));
        !holders.is_empty() && holders.iter().all(|node| s.data[node][key].contains(write))
    }
}

impl Refinement for ServesKeys {
    type Concrete = State;
    type Event = Action;
    type Spec = Ownership;

    fn spec(&self) -> &Ownership {
        &self.1
    }

    fn abstraction(&self, s: &State) -> ownership::State {
        let m = &self.0;
        let mut abstracted =
            ownership::State { acknowledged: s.acknowledged.iter().collect(), ..ownership::State::default() };
        for key in 0..m.keys {
            let serves = |&node: &usize| s.roles[node][m.arc_of(key)].serves();
            abstracted.serving[key] = (0..m.nodes).filter(serves).collect();
        }
        abstracted.written = (0..m.writes).filter(|&write| m.keeps(s, write)).collect();
        abstracted
    }

    fn reads_same(&self, before: &State, after: &State) -> bool {
        before.roles == after.roles && before.data == after.data && before.acknowledged == after.acknowledged
    }

    fn witness(&self, before: &State, event: &Action, after: &State) -> Vec<ownership::Action> {
        let m = &self.0;
        match *event {
            // A write that was already acknowledged, or is not durable yet, gets no acknowledgement.
            Action::Serve(node, _, write) if before.acknowledged == after.acknowledged => {
                vec![ownership::Action::Write(node, write)]
            }
            Action::Serve(node, _, write) => {
                vec![ownership::Action::Write(node, write), ownership::Action::Acknowledge(write)]
            }
            Action::Freeze(node, arc) => m.keys_of(arc).map(|key| ownership::Action::Yield(node, key)).collect(),
            // A donor that aborts before the freeze still serves the keys, so `Take` changes nothing.
            Action::Install(node, _, arc) | Action::Abort(node, arc) => {
                m.keys_of(arc).map(|key| ownership::Action::Take(node, key)).collect()
            }
            // Unsynced writes are lost. A frozen donor that crashes serves the arc again.
            Action::Crash(node) => {
                let lost = |&write: &usize| m.keeps(before, write) && !m.keeps(after, write);
                let lost = (0..m.writes).filter(lost).map(ownership::Action::Lose);
                let serves = |&key: &usize| after.roles[node][m.arc_of(key)].serves();
                let takes = (0..m.keys).filter(serves).map(|key| ownership::Action::Take(node, key));
                lost.chain(takes).collect()
            }
            _ => vec![],
        }
    }
}
