//! Names the condition that keeps an action from the list of a state's actions.
//!
//! A search uses only the list, in `actions.rs`. The condition is worked out when the explorer asks why an action is
//! disabled, so it costs the search nothing. `unmet` therefore repeats the conditions of the list; the test below
//! compares the two.

use super::{
    Action, Bug, CHANGES, COMPACTIONS, CRASHES, Change, DUPLICATES, Guard, Message, ProgressState, READS, REQUESTS,
    Raft, Role, State, TRANSFERS,
};
use proofmark_model_parts::{conditions, mutate};

conditions! {
    /// The constants allow the action.
    SWITCHED_ON = "switched-on",
    /// The server is up.
    SERVER_UP = "server-up",
    /// The server has crashed and not restarted.
    SERVER_DOWN = "server-down",
    /// The server is a follower.
    IS_FOLLOWER = "is-follower",
    /// The server is a pre-candidate.
    IS_PRE_CANDIDATE = "is-pre-candidate",
    /// The server is a candidate.
    IS_CANDIDATE = "is-candidate",
    /// The server is a candidate or a pre-candidate.
    IS_CAMPAIGNING = "is-campaigning",
    /// The server is not the leader.
    NOT_LEADER = "not-leader",
    /// The server's term is below the greatest one of the model.
    BELOW_TERM_LIMIT = "below-term-limit",
    /// The other server is a voter of the configuration that this one uses.
    OTHER_IS_VOTER = "other-is-voter",
    /// The other server is a member of the configuration that the leader uses.
    OTHER_IS_MEMBER = "other-is-member",
    /// The candidate has not counted the other server's vote yet.
    VOTE_MISSING = "vote-missing",
    /// The server has heard from a leader, and the minimum election timeout has not passed since.
    HEARS_LEADER = "hears-leader",
    /// The partition has not cut the link between the two servers.
    LINK_UP = "link-up",
    /// The network is not partitioned yet.
    NOT_PARTITIONED = "not-partitioned",
    /// Fewer messages are in flight than the model allows.
    ROOM_IN_NETWORK = "room-in-network",
    /// The message is in flight.
    IN_FLIGHT = "in-flight",
    /// The message is sent: the state that it promises is durable at its sender.
    SENDER_SYNCED = "sender-synced",
    /// The server has written something that its disk does not have yet.
    UNSYNCED_WRITE = "unsynced-write",
    /// The log has room for another entry.
    ROOM_IN_LOG = "room-in-log",
    /// The leader's log still has the entry that the follower needs next.
    NEXT_ENTRY_KEPT = "next-entry-kept",
    /// A snapshot has replaced the entry that the follower needs next.
    NEXT_ENTRY_COMPACTED = "next-entry-compacted",
    /// No snapshot has replaced the entry yet.
    NOT_COMPACTED = "not-compacted",
    /// Clients have requests left.
    REQUESTS_LEFT = "requests-left",
    /// Servers may crash once more.
    CRASHES_LEFT = "crashes-left",
    /// The network may duplicate a message once more.
    DUPLICATES_LEFT = "duplicates-left",
    /// A log may be compacted once more.
    COMPACTIONS_LEFT = "compactions-left",
    /// Another membership change may begin.
    CHANGES_LEFT = "changes-left",
    /// Another leadership transfer may begin.
    TRANSFERS_LEFT = "transfers-left",
    /// Clients have reads left.
    READS_LEFT = "reads-left",
    /// The leader uses another configuration.
    NOT_IN_FORCE = "not-in-force",
    /// The configurations differ by one voter at most.
    ONE_VOTER_APART = "one-voter-apart",
    /// The leader uses a joint configuration.
    IS_JOINT = "is-joint",
    /// A membership change that is committed, or with `at-apply` applied, has removed the leader from the voters.
    IS_REMOVED = "is-removed",
    /// The leader is transferring its leadership to the server.
    TRANSFERRING = "transferring",
    /// No leadership transfer is under way.
    NOT_TRANSFERRING = "not-transferring",
    /// The server has taken a read and not answered it.
    READ_PENDING = "read-pending",
    /// The server has no read to answer.
    NO_READ_PENDING = "no-read-pending",
    /// The leader confirms a read of its own client.
    READ_OF_CLIENT = "read-of-client",
    /// The leader confirms a read of a follower.
    READ_OF_FOLLOWER = "read-of-follower",
    /// The follower has heard from the other server as the leader of its term.
    OTHER_LEADS = "other-leads",
    /// The leader waits for a heartbeat response before it sends the follower anything.
    AWAITS_HEARTBEAT = "awaits-heartbeat",
    /// The leader's progress state for the follower is *Replicate*.
    IS_REPLICATING = "is-replicating",
    /// The leader's progress state for the follower is *Snapshot*.
    SNAPSHOT_PENDING = "snapshot-pending",
    /// The leader has a lease from the other server, or an answer in flight extends one.
    LEASE_FROM_OTHER = "lease-from-other",
}

/// A condition of an action: whether it holds, and its name.
type Condition = (bool, &'static str);
const IS_LEADER: &str = Guard::IsLeader.name();

impl Raft {
    /// Returns the first condition that keeps the action from the list. If there is none, only a guard can refuse it.
    pub(super) fn unmet(&self, s: &State, action: Action) -> Option<&'static str> {
        let conditions = match action {
            Action::Receive(message, again) => {
                let budget = s.spent.get(DUPLICATES) < self.duplicates;
                let repeats = [(!again || budget, DUPLICATES_LEFT), (!again || self.has_room(s), ROOM_IN_NETWORK)];
                [&is_in_flight(s, message)[..], &[is_up(s, message.to())], &repeats].concat()
            }
            Action::Lose(message) => is_in_flight(s, message).to_vec(),
            Action::Partition => vec![(self.bridge, SWITCHED_ON), (!self.is_cut(s), NOT_PARTITIONED)],
            Action::Restart(i) => vec![(s.role.get(i) == Role::Down, SERVER_DOWN)],
            Action::Crash(i) => vec![is_up(s, i), (s.spent.get(CRASHES) < self.crashes, CRASHES_LEFT)],
            Action::Sync(i) => {
                vec![(self.async_disk, SWITCHED_ON), is_up(s, i), (!self.is_synced(s, i), UNSYNCED_WRITE)]
            }
            _ => self.conditions_of_server(s, action),
        };
        conditions.into_iter().find(|(holds, _)| !holds).map(|(_, name)| name)
    }

    /// Conditions of the actions that do not need a leader.
    fn conditions_of_server(&self, s: &State, action: Action) -> Vec<Condition> {
        let has_role = |i, role, name| (s.role.get(i) == role, name);
        let below_limit = |i| (s.current_term.get(i) < self.terms, BELOW_TERM_LIMIT);
        let (i, conditions) = match action {
            Action::Timeout(i) => {
                let no_leader = (s.role.get(i) != Role::Leader, NOT_LEADER);
                (i, vec![(self.candidates.contains(i), SWITCHED_ON), no_leader, below_limit(i)])
            }
            Action::BecomeCandidate(i) => (i, vec![has_role(i, Role::PreCandidate, IS_PRE_CANDIDATE), below_limit(i)]),
            Action::BecomeLeader(i) => (i, vec![has_role(i, Role::Candidate, IS_CANDIDATE)]),
            Action::RequestVote(i, j) => {
                let campaigns = matches!(s.role.get(i), Role::PreCandidate | Role::Candidate);
                let asked = (self.voters(s, i).contains(j), OTHER_IS_VOTER);
                let missing = (!s.votes.get(i).contains(j), VOTE_MISSING);
                let sends = [self.is_linked(s, i, j), (self.has_room(s), ROOM_IN_NETWORK)];
                (i, [&[(campaigns, IS_CAMPAIGNING), asked, missing][..], &sends].concat())
            }
            Action::Expire(i) => (i, vec![(s.fresh.contains(i), HEARS_LEADER)]),
            Action::ClientRequest(i) => {
                let budget = (s.spent.get(REQUESTS) < self.requests, REQUESTS_LEFT);
                (i, vec![budget, (s.log[i].has_room(), ROOM_IN_LOG)])
            }
            Action::Apply(i) => {
                let is_there = s.applied.get(i) < s.log[i].last_index();
                (i, vec![(self.apply_lag, SWITCHED_ON), (is_there, Guard::Committed.name())])
            }
            Action::Compact(i, index) => {
                let log = s.log[i];
                let is_there = (index <= log.last_index(), Guard::Applied.name());
                let budget = (s.spent.get(COMPACTIONS) < self.compactions, COMPACTIONS_LEFT);
                (i, vec![budget, (index > log.snapshot_index().max(1), NOT_COMPACTED), is_there])
            }
            Action::ServeRead(i) => (i, self.conditions_of_answer(s, i)),
            Action::ForwardReadIndex(j, i) => {
                let idle = s.reading.get(j) == 0 && s.read_index.get(j) == 0;
                let leads = s.leader.get(j).map(usize::from) == Some(i);
                let asks = [(self.follower_reads, SWITCHED_ON), has_role(j, Role::Follower, IS_FOLLOWER)];
                let budget = (s.spent.get(READS) < self.reads, READS_LEFT);
                let sends = [(leads, OTHER_LEADS), self.is_linked(s, j, i), (self.has_room(s), ROOM_IN_NETWORK)];
                (j, [&asks[..], &[(idle, NO_READ_PENDING), budget], &sends].concat())
            }
            _ => return self.conditions_of_leader(s, action),
        };
        [vec![is_up(s, i)], conditions].concat()
    }

    /// Conditions of a leader's actions.
    fn conditions_of_leader(&self, s: &State, action: Action) -> Vec<Condition> {
        let room = (self.has_room(s), ROOM_IN_NETWORK);
        let room_in_log = |i: usize| (s.log[i].has_room(), ROOM_IN_LOG);
        let changes = (self.change != Change::None, SWITCHED_ON);
        let (i, conditions) = match action {
            Action::Replicate(i, j) | Action::InstallSnapshot(i, j) => (i, self.conditions_of_append(s, i, j, action)),
            Action::AdvanceCommit(i) => (i, Vec::new()),
            Action::CheckQuorum(i) => (i, vec![(self.check_quorum, SWITCHED_ON)]),
            Action::ChangeConfiguration(i, target) => {
                let budget = (s.spent.get(CHANGES) < self.changes, CHANGES_LEFT);
                let is_other = (target != s.configuration.get(i), NOT_IN_FORCE);
                let is_near = (self.targets(s, i).any(|other| other == target), ONE_VOTER_APART);
                (i, vec![changes, budget, is_other, is_near, room_in_log(i)])
            }
            Action::LeaveJoint(i) => (i, vec![changes, (self.in_force(s, i).is_joint(), IS_JOINT), room_in_log(i)]),
            Action::StepDown(i) => (i, vec![(self.is_removed(s, i), IS_REMOVED)]),
            Action::Transfer(i, j) => {
                let idle = (s.transferee.get(i).is_none(), NOT_TRANSFERRING);
                let votes = (self.voters(s, i).without(i).contains(j), OTHER_IS_VOTER);
                (i, vec![(s.spent.get(TRANSFERS) < self.transfers, TRANSFERS_LEFT), idle, votes])
            }
            Action::TimeoutNow(i, j) => {
                let transfers = (s.transferee.get(i).map(usize::from) == Some(j), TRANSFERRING);
                (i, vec![transfers, self.is_linked(s, i, j), room])
            }
            Action::ExpireLease(i, j) => {
                (i, vec![(self.leases, SWITCHED_ON), (Self::has_lease_from(s, i, j), LEASE_FROM_OTHER)])
            }
            Action::AbortTransfer(i) => (i, vec![(s.transferee.get(i).is_some(), TRANSFERRING)]),
            Action::ReadIndex(i) | Action::LeaseRead(i) => {
                let by_lease = matches!(action, Action::LeaseRead(_));
                let is_on = self.leases == by_lease && !self.follower_reads;
                (i, vec![(is_on, SWITCHED_ON), (s.spent.get(READS) < self.reads, READS_LEFT)])
            }
            Action::AnswerReadIndex(i) => {
                let asks = s.read_for.get(i).map(usize::from);
                let link = (asks.is_none_or(|j| self.linked(s, i).contains(j)), LINK_UP);
                (i, vec![(asks.is_some(), READ_OF_FOLLOWER), link, room])
            }
            Action::HeartbeatResponse(i, j) | Action::ReportUnreachable(i, j) | Action::ReportSnapshot(i, j, _) => {
                (i, self.conditions_of_report(s, i, j, action))
            }
            _ => return Vec::new(),
        };
        [vec![is_up(s, i), (s.role.get(i) == Role::Leader, IS_LEADER)], conditions].concat()
    }

    /// Conditions for sending a follower entries or a snapshot.
    fn conditions_of_append(&self, s: &State, i: usize, j: usize, action: Action) -> Vec<Condition> {
        let is_member = (self.in_force(s, i).members().without(i).contains(j), OTHER_IS_MEMBER);
        let needs_snapshot = self.needs_snapshot(s, i, j);
        let next = match action {
            Action::InstallSnapshot(..) => (needs_snapshot, NEXT_ENTRY_COMPACTED),
            _ => (!needs_snapshot, NEXT_ENTRY_KEPT),
        };

        let mut conditions = vec![is_member, next, self.is_linked(s, i, j), (self.has_room(s), ROOM_IN_NETWORK)];
        mutate!(self, RetiresEarly => conditions.insert(1, (self.voters(s, i).contains(i), Guard::IsVoter.name())));
        conditions
    }

    /// Conditions for a heartbeat response or a report of the transport, which need a window.
    fn conditions_of_report(&self, s: &State, i: usize, j: usize, action: Action) -> Vec<Condition> {
        let (progress, is_member) = (s.progress[i], self.in_force(s, i).members().without(i).contains(j));
        let told = match action {
            Action::ReportUnreachable(..) => (progress.state(j) == ProgressState::Replicate, IS_REPLICATING),
            Action::ReportSnapshot(..) => (progress.state(j) == ProgressState::Snapshot, SNAPSHOT_PENDING),
            _ => (progress.waits_for_heartbeat(j), AWAITS_HEARTBEAT),
        };
        vec![(self.window > 0, SWITCHED_ON), (is_member, OTHER_IS_MEMBER), self.is_linked(s, i, j), told]
    }

    /// Conditions for answering a read. A follower needs the index that its leader has confirmed.
    fn conditions_of_answer(&self, s: &State, i: usize) -> Vec<Condition> {
        let role = s.role.get(i);
        let rest = if self.follower_reads && role == Role::Follower {
            [(true, IS_FOLLOWER), (s.read_index.get(i) > 0, Guard::ReadConfirmed.name())]
        } else {
            [(role == Role::Leader, IS_LEADER), (s.read_for.get(i).is_none(), READ_OF_CLIENT)]
        };
        [&[(s.reading.get(i) > 0, READ_PENDING)][..], &rest].concat()
    }

    fn has_room(&self, s: &State) -> bool {
        s.network.len() < self.messages
    }

    fn is_linked(&self, s: &State, i: usize, j: usize) -> Condition {
        (self.linked(s, i).contains(j), LINK_UP)
    }
}

fn is_up(s: &State, i: usize) -> Condition {
    (s.role.get(i) != Role::Down, SERVER_UP)
}

/// A message that is held back is not in flight yet.
fn is_in_flight(s: &State, message: Message) -> [Condition; 2] {
    let is_sent = !message.is_held() && s.network.contains(message);
    [(is_sent || !s.network.contains(message.held(true)), SENDER_SYNCED), (is_sent, IN_FLIGHT)]
}

#[cfg(test)]
mod tests {
    use super::super::{locality::walk, mutants::MUTANTS, scene};
    use super::*;
    use proofmark_vocabulary::{Catalogued, Constants, Describe, Model};
    use std::collections::{BTreeMap, BTreeSet};

    /// Number of random walks at a bound, and with a bug, where most conditions are the same.
    const WALKS: [usize; 2] = [150, 20];
    /// In one of so many of their states, every action is asked for.
    const EVERY: usize = 101;

    /// Checks that every disabled action has a reason with a text, and that `unmet` names a condition exactly if the
    /// action is not listed.
    fn tells_why(m: &Raft, walks: usize, refused: &mut BTreeSet<&'static str>) {
        let (mut states, mut known) = (Vec::new(), BTreeMap::new());
        walk(m, walks, &mut 1, |s, actions| {
            states.push(*s);
            known.extend(actions.iter().map(|action| (m.action_in_words(action), *action)));
        });
        let mut listed = Vec::new();
        for s in states.iter().step_by(EVERY) {
            listed.clear();
            m.actions(s, &mut listed);
            for (words, action) in &known {
                let (unmet, refusal) = (m.unmet(s, *action), m.refusal(s, action));
                assert_eq!(listed.contains(action), unmet.is_none(), "{words}: {unmet:?} in {s:?}");
                let is_enabled = unmet.is_none() && m.next_state(s, *action).is_some();
                assert_eq!(is_enabled, refusal.is_none(), "{words}: {refusal:?} in {s:?}");
                assert!(refusal.is_none_or(|name| m.guard_says(name).is_some()), "{refusal:?} says nothing");
                if unmet.is_some() {
                    refused.insert(scene::KINDS[scene::kind(action)]);
                }
            }
        }
    }

    #[test]
    fn every_disabled_action_has_a_reason() {
        let mut refused = BTreeSet::new();
        let of = |bound: &str, bug| {
            let bound = Raft::bounds().into_iter().find(|other| other.name == bound).unwrap();
            Raft::new(&Constants::choose(&Raft::constants(), &bound.constants, []).unwrap(), bug).unwrap()
        };
        for bound in Raft::bounds() {
            tells_why(&of(bound.name, None), WALKS[0], &mut refused);
        }
        for mutant in MUTANTS {
            tells_why(&of(mutant.bound, Some(mutant.bug)), WALKS[1], &mut refused);
        }
        let never: Vec<_> = scene::KINDS.iter().filter(|kind| !refused.contains(*kind)).collect();
        assert!(never.is_empty(), "never refused: {never:?}");
    }
}
