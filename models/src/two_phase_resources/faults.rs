//! Faults of the environment after which a missing commit record does not prove an abort.

use super::{Action, Bug, Id, Kind, Log, Message, Phase, State, TwoPhaseResources};
use proofmark_model_parts::mutate;

impl TwoPhaseResources {
    /// Lists the faults that the constants allow in this state.
    pub(super) fn faults(&self, s: &State, actions: &mut Vec<Action>) {
        use Action::{AnswerForAnother, BackUp, Reappear, Restore};

        if self.reappear && s.undone.is_empty() {
            let finished = s.phases.iter().filter(|(_, phase)| phase.is_final());
            actions.extend(finished.map(|(&(resource, id), _)| Reappear(resource, id)));
        }
        if self.wrong_server {
            let commits = s.messages.iter().filter(|message| message.0 == Kind::Commit);
            actions.extend(commits.map(|&Message(_, resource, id)| AnswerForAnother(resource, id)));
        }
        if self.restore && !s.is_restored {
            match s.backup {
                Some(_) => actions.push(Restore),
                // A backup of an empty directory would become another log, with IDs of its own.
                None if s.durable.incarnation > 0 => actions.push(BackUp),
                None => {}
            }
        }
    }

    /// A resource loses the end of a transaction, which is prepared again. A standby that takes over can do that.
    pub(super) fn reappear(s: &State, resource: usize, id: Id) -> State {
        let mut after = State { has_fault: true, ..s.clone() };
        after.undone.insert((resource, id), s.phase(resource, id));
        after.phases.insert((resource, id), Phase::Prepared);
        after
    }

    /// A commit reaches another server, which acknowledges it since it does not have the transaction.
    pub(super) fn answer_for_another(s: &State, resource: usize, id: Id) -> State {
        let mut after = State { has_fault: true, ..s.clone() };
        after.messages.insert(Message(Kind::Committed, resource, id));
        after
    }

    /// The operator copies the durable log, while the coordinator runs on.
    pub(super) fn back_up(s: &State) -> State {
        State { backup: Some(s.durable.clone()), ..s.clone() }
    }

    /// The coordinator is lost with its log, and starts from the backup.
    ///
    /// The code draws a random name for each incarnation. So here, too, the next one differs from all before it.
    pub(super) fn restore(&self, s: &State) -> State {
        let mut durable = Log { incarnation: s.next.0, is_copy: true, ..s.backup.clone().unwrap_or_default() };
        mutate!(self, CopyUnnoticed => durable.is_copy = false);

        Self::recover(&State { durable, backup: None, is_restored: true, has_fault: true, ..s.clone() })
    }
}
