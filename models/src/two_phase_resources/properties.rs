//! The properties. Each invariant is stated for one resource.

use super::{Action, Kind, Message, Phase, State, TwoPhaseResources};
use proofmark_model_parts::each;
use proofmark_vocabulary::{Clause, Describe, Fairness, Property, Temporal};

pub(super) fn of_states() -> Vec<Property<TwoPhaseResources>> {
    vec![
        Property::always(AGREEMENT, |m, s| all(m, s, agrees)),
        Property::always(COMMIT_VALIDITY, |m, s| all(m, s, has_voted_for_commits)),
        Property::always(ANNOUNCED_COMMIT_IS_DURABLE, |m, s| all(m, s, announced_commits_are_durable)),
        Property::always(NO_ABORT_IF_COMMIT_POSSIBLE, |m, s| all(m, s, no_abort_if_commit_possible)),
        Property::always(NO_ID_USED_TWICE, |m, s| all(m, s, has_only_earlier_ids)),
        Property::sometimes("can commit", |_, s: &State| s.phases.values().any(|&phase| phase == Phase::Committed)),
        Property::sometimes("can abort by vote", can_abort_by_vote),
        Property::sometimes(CAN_LEAVE_AN_ORPHAN, can_leave_an_orphan),
    ]
}

pub(super) fn of_behaviours(m: &TwoPhaseResources) -> Vec<Temporal<TwoPhaseResources>> {
    // Each of these can change the state only finitely often, so one class serves all transactions and resources.
    let fair_kinds =
        ["Abort", "Sync", "Resolve", "Recommit", "Acknowledge", "CommitPrepared", "RollbackPrepared", "List"];
    let fairness = fair_kinds.map(|kind| {
        let m = m.clone();
        Fairness::weak(kind, move |action| m.action_kinds()[m.action_kind(action)] == kind)
    });
    vec![
        Temporal::step("AC2 stability", stability),
        Temporal::eventually_always(TERMINATION, |m, s| all(m, s, is_finished), fairness.into()),
    ]
}

pub(super) fn clauses(m: &TwoPhaseResources, claim: &str, s: &State) -> Vec<Clause> {
    let (text, holds): (_, OfResource) = match claim {
        AGREEMENT => ("has committed no transaction that another resource has aborted", agrees),
        COMMIT_VALIDITY => ("has voted yes in each of its transactions that commits", has_voted_for_commits),
        ANNOUNCED_COMMIT_IS_DURABLE => {
            ("is named in the durable record of each announced commit that it awaits", announced_commits_are_durable)
        }
        NO_ABORT_IF_COMMIT_POSSIBLE => {
            ("was sent no abort of a prepared transaction that can commit", no_abort_if_commit_possible)
        }
        NO_ID_USED_TWICE => ("was asked to prepare only IDs below the coordinator's next one", has_only_earlier_ids),
        TERMINATION => ("has nothing prepared whose outcome is known, and is not awaited", is_finished),
        _ => return Vec::new(),
    };
    each(m.resources, |resource| (format!("resource {resource} {text}"), holds(s, resource)))
}

type OfResource = fn(&State, usize) -> bool;

fn all(m: &TwoPhaseResources, s: &State, holds: OfResource) -> bool {
    (0..m.resources).all(|resource| holds(s, resource))
}

fn agrees(s: &State, resource: usize) -> bool {
    let mut aborted = s.phases.iter().chain(&s.undone).filter(|(_, phase)| **phase == Phase::Aborted);
    aborted.all(|(&(_, id), _)| !s.has_had(resource, id, Phase::Committed))
}

fn has_voted_for_commits(s: &State, resource: usize) -> bool {
    let applied = s.phases.iter().filter(|(_, phase)| **phase == Phase::Committed).map(|((_, id), _)| id);
    let mut commits = s.committed.keys().chain(applied);
    commits.all(|&id| !s.has(Kind::Prepare, resource, id) || s.has(Kind::Yes, resource, id))
}

/// Once a commit is sent to any resource, the durable log has it for as long as this resource is prepared.
fn announced_commits_are_durable(s: &State, resource: usize) -> bool {
    let is_announced = |id| s.messages.iter().any(|message| message.0 == Kind::Commit && message.2 == id);
    s.prepared(resource).all(|id| !is_announced(id) || s.is_commit_logged(resource, id))
}

fn no_abort_if_commit_possible(s: &State, resource: usize) -> bool {
    let can_commit =
        |id| s.undecided.contains_key(&id) || s.committed.contains_key(&id) || s.has(Kind::Commit, resource, id);
    s.prepared(resource).all(|id| !s.has(Kind::Abort, resource, id) || !can_commit(id))
}

fn has_only_earlier_ids(s: &State, resource: usize) -> bool {
    s.messages.iter().all(|&Message(kind, to, id)| kind != Kind::Prepare || to != resource || id < s.next)
}

fn is_finished(s: &State, resource: usize) -> bool {
    s.prepared(resource).all(|id| s.written.history.is_unknown(id))
        && s.undecided.values().all(|votes| !votes.asked.contains(resource))
        && s.committed.values().all(|awaited| !awaited.contains(resource))
}

fn can_abort_by_vote(_: &TwoPhaseResources, s: &State) -> bool {
    s.messages.iter().any(|&Message(kind, resource, id)| kind == Kind::No && s.has(Kind::Abort, resource, id))
}

/// A resource has prepared a transaction of which the coordinator knows nothing, and no abort is on its way.
fn can_leave_an_orphan(m: &TwoPhaseResources, s: &State) -> bool {
    let is_known = |id| s.undecided.contains_key(&id) || s.committed.contains_key(&id);
    (0..m.resources).any(|resource| s.prepared(resource).any(|id| !is_known(id) && !s.has(Kind::Abort, resource, id)))
}

/// A resource's outcome never changes, unless the resource loses it. Agreement then requires the same outcome again.
fn stability(_: &TwoPhaseResources, before: &State, action: &Action, after: &State) -> bool {
    let mut finished = before.phases.iter().filter(|(_, phase)| phase.is_final());
    finished.all(|(&(resource, id), &phase)| {
        after.phase(resource, id) == phase || *action == Action::Reappear(resource, id)
    })
}

pub(super) const AGREEMENT: &str = "AC1 agreement";
pub(super) const COMMIT_VALIDITY: &str = "AC3 commit validity";
pub(super) const TERMINATION: &str = "AC5 termination";
pub(super) const ANNOUNCED_COMMIT_IS_DURABLE: &str = "an announced commit is durable until it is carried out";
pub(super) const NO_ABORT_IF_COMMIT_POSSIBLE: &str = "no abort is sent for a prepared transaction that can commit";
pub(super) const NO_ID_USED_TWICE: &str = "no ID is used twice";
const CAN_LEAVE_AN_ORPHAN: &str = "can leave a prepared transaction that the coordinator does not know";
