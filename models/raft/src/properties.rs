//! Properties of Raft.

use super::clients::{Answer, answers_truly};
use super::refinement::{CommitsOneLog, ReadsOneRegister};
use super::{
    Action, Change, Command, Entry, Guard, Kind, Message, Raft, Role, Servers, State, enabled, liveness, picture, scene,
};
use proofmark_model_parts::{drawn, worded};
use proofmark_vocabulary::{Describe, Picture, Property, Temporal};

pub(super) const LOG_TERMS_NEVER_DECREASE: &str = "terms never decrease within a log";
pub(super) const MATCH_INDEX_IS_CORRECT: &str = "followers have the entries up to their match index";
pub(super) const DURABLE_TERM_NEVER_DECREASES: &str = "the durable term never decreases";
pub(super) const ONE_VOTE_PER_TERM: &str = "a server sends at most one vote per term";
pub(super) const CANDIDATE_WON_PRE_VOTE: &str = "a candidate has won its pre-vote";
pub(super) const CANDIDATE_IS_VOTER: &str = "a candidate is a current or former voter";
pub(super) const RESPONSES_ARE_CORRECT: &str = "responses to clients are correct";
pub(super) const TRANSFEREE_IS_CAUGHT_UP: &str = "the target of a leadership transfer has the leader's log";
pub(super) const APPENDS_FIT_WINDOW: &str = "appends in flight fit the window";

pub(super) fn of_states(m: &Raft) -> Vec<Property<Raft>> {
    let mut properties: Vec<Property<Raft>> = vec![
        Property::always("election safety", election_safety),
        Property::always("log matching", log_matching),
        Property::always(LOG_TERMS_NEVER_DECREASE, terms_never_fall),
        Property::always("leader completeness", |m, s| m.all().all(|i| leads_completely(s, i))),
        Property::always("state machine safety", |m, s| m.all().all(|i| commits_what_is_committed(s, i))),
        Property::always("no electable server lacks a committed entry", |m, s| {
            m.all().all(|i| lacks_or_loses(m, s, i))
        }),
        Property::always(MATCH_INDEX_IS_CORRECT, |m, s| m.all().all(|i| knows_what_matches(m, s, i))),
        Property::always("AppendEntries describes its sender's log", |m, s| m.all().all(|i| appends_own_log(s, i))),
        Property::sometimes("can elect a leader", someone_led),
    ];
    if m.requests > 0 || m.blank {
        let commits = |_: &Raft, s: &State| s.committed.last_index() > 0;
        properties.push(Property::sometimes("can commit an entry", commits));
        let all_know = |m: &Raft, s: &State| m.can_be_members().iter().all(|i| s.learned.get(i) > 0);
        properties.push(Property::sometimes("all servers know of a committed entry", all_know));
    }
    if m.terms > 1 {
        properties.push(Property::sometimes("a leader steps down", steps_down));
    }
    if m.terms > 1 && m.requests > 1 && !m.async_disk {
        properties.push(Property::sometimes("a conflicting suffix is overwritten", suffix_is_overwritten));
    }
    if m.change != Change::None {
        properties
            .push(Property::always("configuration agrees with the log", |m, s| m.all().all(|i| acts_by_log(m, s, i))));
        properties.push(Property::sometimes("a change of members completes", change_completes));
        if m.compactions > 0 {
            properties.push(Property::always("a snapshot has the configuration of its index", snapshots_configuration));
        }
    }
    if m.configurations[0].learners != Servers::NONE && m.terms > 1 {
        properties.push(Property::sometimes("a learner is promoted", learner_is_promoted));
    }
    if m.change == Change::Joint && m.terms > 2 {
        properties.push(Property::sometimes("a removed server is elected", removed_is_elected));
    }
    if m.answers {
        properties.push(Property::always(RESPONSES_ARE_CORRECT, |m, s| m.all().all(|i| answers_truly(s, i))));
        properties.push(Property::always("a rejected request is never committed", rejected_is_not_committed));
        properties.push(Property::sometimes("a client is told that its request is committed", |m, s| {
            is_told(m, s, Answer::Committed)
        }));
        if m.terms > 1 && (m.requests > 1 || m.blank) {
            properties.push(Property::sometimes("a client is told that its request is rejected", |m, s| {
                is_told(m, s, Answer::Rejected)
            }));
        }
    }
    if m.leases {
        properties.push(Property::always("one valid lease at a time", one_valid_lease));
    }
    if m.reads > 0 {
        properties.push(Property::sometimes("a read is served", read_is_served));
    }
    if m.follower_reads {
        properties.push(Property::sometimes("a follower can serve a read", |m: &Raft, s: &State| {
            let answered = |i| s.role.get(i) == Role::Follower && s.read_index.get(i) > 0;
            m.all().any(|i| answered(i) && m.applied(s, i) >= s.read_index.get(i))
        }));
    }
    if m.compactions > 0 {
        properties.push(Property::sometimes("a snapshot is installed", snapshot_is_installed));
    }
    if m.window > 0 {
        properties.push(Property::always(APPENDS_FIT_WINDOW, in_flight_fits));
    }
    if m.window > 1 && m.requests > 1 {
        properties.push(Property::sometimes("two appends to a follower are in flight", appends_are_pipelined));
    }
    if m.async_disk && m.crashes > 0 && m.requests > 0 {
        let waits = |m: &Raft, s: &State| m.all().any(|i| s.log[i].last_index() > s.disk.log[i].last_index());
        properties.push(Property::sometimes("an entry waits for the disk", waits));
    }
    if m.duplicates > 0 {
        let duplicated = |_: &Raft, s: &State| s.spent.get(super::DUPLICATES) > 0;
        properties.push(Property::sometimes("a message is duplicated", duplicated));
    }
    if m.batch > 1 {
        let batched = |_: &Raft, s: &State| s.network.iter().any(|message| message.count() > 1);
        properties.push(Property::sometimes("an append has several entries", batched));
    }
    if m.check_quorum && !m.pre_vote.is_empty() {
        properties.push(Property::sometimes("a follower of a live leader ignores a pre-vote", pre_vote_is_ignored));
    }
    if m.transfers > 0 {
        properties.push(Property::sometimes("a leadership transfer succeeds", transfer_succeeds));
    }
    properties
}

/// A lease read has been answered, or the answer to another read is enabled. The state after `ServeRead` would not do:
/// a server that drops its read reaches it too.
fn read_is_served(m: &Raft, s: &State) -> bool {
    if m.leases {
        return s.spent.get(super::READS) > 0;
    }
    m.all().any(|i| s.reading.get(i) > 0 && m.refusal(s, &Action::ServeRead(i)).is_none())
}

/// A request for a pre-vote is in flight that its receiver would grant, had it not just heard from a leader.
fn pre_vote_is_ignored(m: &Raft, s: &State) -> bool {
    s.network.iter().filter(|message| message.kind() == Kind::PreVote).any(|request| {
        let i = request.to();
        let would_grant = request.term() > s.current_term.get(i) && m.is_up_to_date(s, request);
        would_grant && s.role.get(i) == Role::Follower && m.has_recent_leader(s, i)
    })
}

/// A candidate that `TimeoutNow` has started can become leader.
fn transfer_succeeds(m: &Raft, s: &State) -> bool {
    s.ordered.iter().any(|i| m.refusal(s, &Action::BecomeLeader(i)).is_none())
}

/// A leader has sent entries that follow those of an unacknowledged append.
fn appends_are_pipelined(_: &Raft, s: &State) -> bool {
    s.network.iter().any(|message| {
        let progress = s.progress[message.from()];
        let has_entries = message.kind() == Kind::AppendEntries && message.count() > 0;
        has_entries && progress.in_flight(message.to()) > message.count()
    })
}

fn someone_led(m: &Raft, s: &State) -> bool {
    (1..=m.terms).any(|term| !s.leaders.get(term.into()).is_empty())
}

/// At most one leader is ever elected in a term, even counting leaders that never overlap.
fn election_safety(m: &Raft, s: &State) -> bool {
    (0..=m.terms).all(|term| s.leaders.get(term.into()).len() <= 1)
}

/// If two logs have an entry with the same index and term, they are identical up to that index.
fn log_matching(m: &Raft, s: &State) -> bool {
    m.all().all(|i| (0..i).all(|j| logs_match(s, i, j)))
}

pub(super) fn logs_match(s: &State, i: usize, j: usize) -> bool {
    let (mine, theirs) = (s.log[i], s.log[j]);
    let same_term = |&index: &u8| mine.get(index).is_some() && mine.term(index) == theirs.term(index);
    let shorter = mine.last_index().min(theirs.last_index());
    let last = || (1..=shorter).rev().find(same_term);
    mine.agrees_up_to(theirs, shorter) || last().is_none_or(|last| mine.agrees_up_to(theirs, last))
}

/// No entry of an earlier leader follows one of a later leader.
fn terms_never_fall(m: &Raft, s: &State) -> bool {
    m.all().all(|i| s.log[i].iter().map(|(_, entry)| entry.term()).is_sorted())
}

/// Compares with the committed log, since the server's own may be compacted.
pub(super) fn snapshots_configuration(m: &Raft, s: &State) -> bool {
    m.all().all(|i| {
        let latest = s.committed.configuration(0, s.log[i].snapshot_index());
        s.snapshot_configuration.get(i) == latest.map_or(0, |(_, number)| number)
    })
}

/// Entries committed in a term are in the log of every leader of a later term. This is the term of the commit; for the
/// entry's own term it is false.
pub(super) fn leads_completely(s: &State, i: usize) -> bool {
    let later = |index: u8| s.current_term.get(i) > s.committed_in.get(index.into());
    s.role.get(i) != Role::Leader
        || s.committed.iter().all(|(index, entry)| !later(index) || Raft::has(s, i, index, entry.bits()))
}

/// No two servers have committed different entries at one index: each has those that were committed first.
pub(super) fn commits_what_is_committed(s: &State, i: usize) -> bool {
    let commit = s.commit_index.get(i);
    let snapshot = s.log[i].snapshot_index();
    snapshot <= commit
        && commit <= s.committed.last_index()
        && s.log[i].last_index() >= commit
        && s.log[i].agrees_up_to(s.committed, commit)
}

/// A server that could be elected now has all committed entries.
pub(super) fn lacks_or_loses(m: &Raft, s: &State, i: usize) -> bool {
    s.log[i].has_all(s.committed) || !m.is_electable(s, i, Servers::below(m.servers))
}

/// The durable log of each server that is still in the leader's term matches the leader's up to `matchIndex`.
pub(super) fn knows_what_matches(m: &Raft, s: &State, i: usize) -> bool {
    s.role.get(i) != Role::Leader
        || m.all().all(|j| {
            let matched = s.progress[i].matched(j);
            let durable = m.durable_log(s, j);
            matched == 0
                || m.durable_term(s, j) != s.current_term.get(i)
                || durable.last_index() >= matched
                    && s.log[i].last_index() >= matched
                    && durable.agrees_up_to(s.log[i], matched)
        })
}

/// The appends in flight of this term's leader match its log: their entries, previous entry and commit index.
pub(super) fn appends_own_log(s: &State, i: usize) -> bool {
    let log = s.log[i];
    let is_own = |message: &Message| {
        message.kind() == Kind::AppendEntries && message.from() == i && message.term() == s.current_term.get(i)
    };
    let is_there = |index| index >= log.first_index();
    s.role.get(i) != Role::Leader
        || s.network.iter().filter(is_own).all(|message| {
            let is_named = message.index() == 0 || message.log_term() > 0;
            let before = is_named && (!is_there(message.index()) || log.term(message.index()) == message.log_term());
            let same = message.appended().all(|(index, entry)| !is_there(index) || log.get(index) == Some(entry));
            before && same && message.leader_commit() <= s.commit_index.get(i)
        })
}

/// A former leader follows in a later term, and no crash is the reason.
fn steps_down(m: &Raft, s: &State) -> bool {
    s.spent.get(super::CRASHES) == 0
        && m.all().any(|i| {
            let led = |term: u8| s.leaders.get(term.into()).contains(i);
            s.role.get(i) == Role::Follower && (1..s.current_term.get(i)).any(led)
        })
}

/// The first request is in no log or message any more, nor in a snapshot, which has only committed entries.
fn suffix_is_overwritten(m: &Raft, s: &State) -> bool {
    let first = |entry: Entry| entry.command() == Command::Request(1);
    let in_logs = m.all().any(|i| s.log[i].iter().any(|(_, entry)| first(entry)));
    let in_flight = s.network.iter().any(|message| message.appended().any(|(_, entry)| first(entry)));
    let is_committed = s.committed.iter().any(|(_, entry)| first(entry));
    s.spent.get(super::REQUESTS) > 0 && !in_logs && !in_flight && !is_committed
}

/// A configuration that is neither the initial one nor joint is committed.
fn change_completes(m: &Raft, s: &State) -> bool {
    let latest = s.committed.configuration(0, s.committed.last_index());
    latest.is_some_and(|(_, number)| number > 0 && !m.configuration(number).is_joint())
}

/// A server that began as a learner is a voter and leads.
fn learner_is_promoted(m: &Raft, s: &State) -> bool {
    let learned = m.configurations[0].learners;
    m.all().any(|i| learned.contains(i) && m.voters(s, i).contains(i) && s.role.get(i) == Role::Leader)
}

/// A server leads that an earlier leader's change has removed.
fn removed_is_elected(m: &Raft, s: &State) -> bool {
    m.all().any(|i| {
        let (log, term) = (s.log[i], s.current_term.get(i));
        let latest = log.configuration(log.snapshot_index(), log.last_index());
        let is_earlier = latest.is_some_and(|(index, _)| log.term(index) < term);
        s.role.get(i) == Role::Leader && is_earlier && !m.voters(s, i).contains(i)
    })
}

pub(super) fn rejected_is_not_committed(m: &Raft, s: &State) -> bool {
    let mut rejected = m.all().map(|i| s.proposals.get(i)).filter(|proposal| proposal.answer == Answer::Rejected);
    rejected.all(|proposal| s.committed.iter().all(|(_, entry)| entry.command() != Command::Request(proposal.request)))
}

fn is_told(m: &Raft, s: &State, answer: Answer) -> bool {
    m.all().any(|i| s.proposals.get(i).answer == answer)
}

/// More logs start with a snapshot than there were compactions, so one has received its snapshot.
fn snapshot_is_installed(m: &Raft, s: &State) -> bool {
    let without = m.all().filter(|&i| s.log[i].snapshot_index() > 0).count();
    without > usize::from(s.spent.get(super::COMPACTIONS))
}

/// If a commit index advances by counting replicas, the entries are on the disks of a quorum.
fn commit_is_durable(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    let Action::AdvanceCommit(i) = *action else { return true };
    let commit = after.commit_index.get(i);
    let has = |j: &usize| {
        let durable = m.durable_log(before, *j);
        durable.last_index() >= commit && durable.agrees_up_to(after.log[i], commit)
    };
    m.configuration(m.configuration_by_log(before, i)).is_quorum(m.all().filter(has).collect())
}

/// Each election and commit has a quorum of the configuration in the log: two majorities, if that is joint.
fn joint_quorums(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    let by_log = |i| m.configuration(m.configuration_by_log(before, i));
    match *action {
        Action::BecomeLeader(i) => by_log(i).is_quorum(before.votes.get(i)),
        Action::AdvanceCommit(i) => {
            let commit = after.commit_index.get(i);
            let has =
                |j: &usize| if *j == i { m.synced_to(before, i) } else { before.progress[i].matched(*j) } >= commit;
            by_log(i).is_quorum(m.all().filter(has).collect())
        }
        _ => true,
    }
}

/// A leader appends a configuration only if the previous one is committed (or applied, if that is when it takes
/// effect). It must also have committed an entry of its own term, except to leave a joint configuration.
fn one_pending_change(m: &Raft, before: &State, action: &Action, _: &State) -> bool {
    let (i, leaves) = match *action {
        Action::ChangeConfiguration(i, _) => (i, false),
        Action::LeaveJoint(i) => (i, true),
        _ => return true,
    };
    let commit = before.commit_index.get(i);
    let settled = if m.at_apply { m.applied(before, i) } else { commit };
    let nothing_pending = before.log[i].configuration(settled, before.log[i].last_index()).is_none();
    nothing_pending && (leaves || before.log[i].term(commit) == before.current_term.get(i))
}

/// A server uses the configuration that its log prescribes.
pub(super) fn acts_by_log(m: &Raft, s: &State, i: usize) -> bool {
    s.configuration.get(i) == m.configuration_by_log(s, i)
}

/// Entries are applied one by one, each once in a server's life, or by a snapshot; and none before it is committed.
fn applied_in_order(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    m.all().all(|i| {
        let (old, new) = (before.applied.get(i), after.applied.get(i));
        let as_it_may = match *action {
            Action::Apply(j) if j == i => new == old + 1,
            Action::Crash(j) if j == i => new == after.log[i].snapshot_index(),
            Action::Receive(message, _) if message.kind() == Kind::InstallSnapshot && message.to() == i => new >= old,
            _ => new == old,
        };
        as_it_may && new <= after.commit_index.get(i)
    })
}

/// No two servers have a lease at once.
fn one_valid_lease(m: &Raft, s: &State) -> bool {
    m.all().filter(|&i| holds_lease(m, s, i)).count() <= 1
}

/// Whether a leader may answer reads at once.
pub(super) fn holds_lease(m: &Raft, s: &State, i: usize) -> bool {
    m.has_lease(s, i) && !s.yielded.contains(i)
}

/// etcd raft's `Inflights.Add` panics where this is not so. Everything in flight is in the leader's log.
pub(super) fn in_flight_fits(m: &Raft, s: &State) -> bool {
    let mut leaders = m.all().filter(|&i| s.role.get(i) == Role::Leader);
    leaders.all(|i| {
        let (last, progress) = (s.log[i].last_index(), s.progress[i]);
        m.all().filter(|&j| progress.has(j)).all(|j| {
            progress.in_flight(j) <= m.window && progress.matched(j) < progress.next(j) && progress.next(j) <= last + 1
        })
    })
}

/// A leader sends nothing more while a probe or snapshot is unanswered, or the follower's window is full.
fn paused_are_sent_nothing(_: &Raft, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::Replicate(i, j) | Action::InstallSnapshot(i, j) => !before.progress[i].is_paused(j),
        _ => true,
    }
}

/// A read shows all that was committed when it began; one by a lease begins when it is answered.
fn reads_are_linearizable(m: &Raft, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::ServeRead(i) => m.shown(before, i) >= before.read_floor.get(i),
        Action::LeaseRead(i) => m.applied(before, i) >= before.committed.last_index(),
        _ => true,
    }
}

/// The target of a leadership transfer has the leader's whole log.
fn transferee_is_caught_up(_: &Raft, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::TimeoutNow(i, j) => before.log[j].common(before.log[i]) == before.log[i].last_index(),
        _ => true,
    }
}

/// Each server whose vote a new leader has counted is a voter that voted for it, or has moved to a later term.
fn votes_are_of_voters(m: &Raft, before: &State, action: &Action, _: &State) -> bool {
    let Action::BecomeLeader(i) = *action else { return true };
    let term = before.current_term.get(i);
    let voted = |j: usize| {
        let later = before.current_term.get(j) > term || m.durable_term(before, j) > term;
        later || before.current_term.get(j) == term && before.voted_for.get(j) == Some(i as u8)
    };
    let voters = m.configuration(m.configuration_by_log(before, i)).all_voters();
    before.votes.get(i).iter().all(|j| voters.contains(j) && voted(j))
}

/// A server that is not a voter, such as a learner, does not campaign, unless it has just been removed.
fn stands_as_voter(m: &Raft, before: &State, _: &Action, after: &State) -> bool {
    let stands = |s: &State, i| matches!(s.role.get(i), Role::PreCandidate | Role::Candidate);
    let begins = |i: &usize| stands(after, *i) && !stands(before, *i);
    before.role == after.role || m.all().filter(begins).all(|i| m.is_or_was_voter(before, i))
}

/// A server that campaigns after a pre-vote has the pre-votes of a quorum.
fn stands_when_electable(m: &Raft, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::BecomeCandidate(i) => m.is_quorum(before, i, before.votes.get(i)),
        _ => true,
    }
}

/// When a server grants a vote, no other vote of it in that term is counted or in flight.
fn votes_once(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    let Action::Receive(request, _) = *action else { return true };
    let (i, term) = (request.to(), request.term());
    let is_vote = |message: &Message| {
        message.kind() == Kind::RequestVoteResponse
            && message.vote_granted()
            && message.from() == i
            && message.term() == term
    };
    let given = || after.network.iter().any(|message| is_vote(&message) && message.to() == request.from());
    if request.kind() != Kind::RequestVote || !given() {
        return true;
    }
    let stands = |j| before.role.get(j) == Role::Candidate && before.current_term.get(j) == term;
    let counted =
        |j| stands(j) && before.votes.get(j).contains(i) || j == i && before.leaders.get(term.into()).contains(j);
    let others = m.all().filter(|&j| j != request.from());
    let on_its_way = before.network.iter().any(|message| is_vote(&message) && message.to() != request.from());
    !on_its_way && !others.into_iter().any(counted)
}

fn leader_appends_only(m: &Raft, before: &State, _: &Action, after: &State) -> bool {
    if before.log == after.log {
        return true;
    }
    let leads = |s: &State, i| s.role.get(i) == Role::Leader;
    let both = m.all().filter(|&i| before.log[i] != after.log[i] && leads(before, i) && leads(after, i));
    both.into_iter().all(|i| {
        let last = before.log[i].last_index();
        after.log[i].last_index() >= last && after.log[i].agrees_up_to(before.log[i], last)
    })
}

fn durable_term_never_falls(m: &Raft, before: &State, _: &Action, after: &State) -> bool {
    let unchanged = before.current_term == after.current_term && before.disk.current_term == after.disk.current_term;
    unchanged || m.all().all(|i| m.durable_term(before, i) <= m.durable_term(after, i))
}

/// Only a crash lowers the commit index, which is volatile state in Figure 2.
fn commit_never_falls(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    let crashes = |i| *action == Action::Crash(i);
    let unchanged = before.commit_index == after.commit_index;
    unchanged || m.all().all(|i| before.commit_index.get(i) <= after.commit_index.get(i) || crashes(i))
}

/// A leader forgets the progress of a server that is no longer a member.
fn match_never_falls(m: &Raft, before: &State, _: &Action, after: &State) -> bool {
    if before.progress == after.progress {
        return true;
    }
    let led = |s: &State, i| (s.role.get(i) == Role::Leader).then(|| s.current_term.get(i));
    let changed = m.all().filter(|&i| before.progress[i] != after.progress[i]);
    let mut leaders = changed.filter(|&i| led(before, i).is_some() && led(before, i) == led(after, i));
    let falls = |i: usize, j| after.progress[i].matched(j) < before.progress[i].matched(j);
    leaders.all(|i| m.all().all(|j| !after.progress[i].has(j) || !falls(i, j)))
}

/// Only a crash removes committed entries, and only those that are not yet on this server's disk.
fn committed_stays(m: &Raft, before: &State, action: &Action, after: &State) -> bool {
    if before.log == after.log {
        return true;
    }
    let crashes = |i| *action == Action::Crash(i);
    m.all().filter(|&i| before.log[i] != after.log[i] && !crashes(i)).all(|i| {
        let commit = before.commit_index.get(i);
        after.log[i].last_index() >= commit && after.log[i].agrees_up_to(before.log[i], commit)
    })
}

/// A leader counts replicas only for entries of its own term, which commit the earlier ones.
fn commits_own_term(_: &Raft, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::AdvanceCommit(i) => after.log[i].term(after.commit_index.get(i)) == before.current_term.get(i),
        _ => true,
    }
}

fn pre_vote_changes_nothing(_: &Raft, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::Receive(message, _) if message.kind() == Kind::PreVote => {
            before.current_term == after.current_term && before.voted_for == after.voted_for
        }
        _ => true,
    }
}

impl Raft {
    /// Returns the index up to which a read reflects the log at least: its read index, if that is applied.
    pub(super) fn shown(&self, s: &State, i: usize) -> u8 {
        self.applied(s, i).min(s.read_index.get(i))
    }

    /// Whether a server has an entry, or a snapshot in its place.
    pub(super) fn has(s: &State, i: usize, index: u8, entry: u8) -> bool {
        s.log[i].get(index).map_or(index < s.log[i].snapshot_index(), |own| own.bits() == entry)
    }

    /// Whether a quorum among some servers would find a server's log up to date.
    pub(super) fn is_electable(&self, s: &State, i: usize, among: Servers) -> bool {
        let last = |i: usize| (s.log[i].last_term(), s.log[i].last_index());
        let may_campaign = self.may_campaign(s, i) && !self.has_unapplied_change(s, i);
        may_campaign && self.is_quorum(s, i, self.all().filter(|&j| among.contains(j) && last(j) <= last(i)).collect())
    }
}

impl Describe for Raft {
    fn action_kinds(&self) -> &'static [&'static str] {
        scene::KINDS
    }

    fn action_kind(&self, action: &Action) -> usize {
        scene::kind(action)
    }

    worded!();
    drawn!();

    fn guards(&self) -> &'static [&'static str] {
        Guard::NAMES
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        Guard::says(guard).or_else(|| enabled::says(guard))
    }

    /// A condition comes before a guard: a server that is down is no leader either, and it is down first.
    fn refusal(&self, s: &State, action: &Action) -> Option<&'static str> {
        self.unmet(s, *action).or_else(|| self.take(s, *action).err().map(Guard::name))
    }

    fn file(&self) -> Option<&'static str> {
        Some(file!())
    }

    fn note(&self, before: &State, action: &Action) -> Option<String> {
        match *action {
            Action::Receive(message, _) => self.refuses(before, message),
            _ => None,
        }
    }

    fn canonical(&self, s: &State) -> Option<State> {
        self.is_symmetric().then(|| self.representative(s))
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step("a commit is durable", commit_is_durable),
            Temporal::step("each election and commit has a quorum", joint_quorums),
            Temporal::step("leader append-only", leader_appends_only),
            Temporal::step(DURABLE_TERM_NEVER_DECREASES, durable_term_never_falls),
            Temporal::step(ONE_VOTE_PER_TERM, votes_once),
            Temporal::step("votes counted are distinct voters", votes_are_of_voters),
            Temporal::step("the commit index never decreases", commit_never_falls),
            Temporal::step("the match index never decreases", match_never_falls),
            Temporal::step("no server truncates at or below its commit index", committed_stays),
            Temporal::step("old-term entries are never committed by counting", commits_own_term),
            Temporal::refinement("refines replicated-log", CommitsOneLog::new(self)),
        ];
        if !self.pre_vote.is_empty() {
            claims.push(Temporal::step("pre-vote changes neither term nor vote", pre_vote_changes_nothing));
            claims.push(Temporal::step(CANDIDATE_WON_PRE_VOTE, stands_when_electable));
        }
        if self.apply_lag {
            claims.push(Temporal::step("applied in order, once per incarnation", applied_in_order));
        }
        if self.change != Change::None {
            claims.push(Temporal::step("one pending change", one_pending_change));
            claims.push(Temporal::step(CANDIDATE_IS_VOTER, stands_as_voter));
        }
        if self.window > 0 {
            claims.push(Temporal::step("a paused follower is sent nothing", paused_are_sent_nothing));
        }
        if self.reads > 0 {
            claims.push(Temporal::step("reads are linearizable", reads_are_linearizable));
            claims.push(Temporal::refinement("refines register", ReadsOneRegister::new(self)));
        }
        if self.transfers > 0 && self.crashes == 0 && self.compactions == 0 {
            claims.push(Temporal::step(TRANSFEREE_IS_CAUGHT_UP, transferee_is_caught_up));
        }
        claims.extend(liveness::claims(self));
        claims
    }
}
