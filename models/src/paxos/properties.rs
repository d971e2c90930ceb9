//! Properties of multi-decree Paxos, and descriptions of its steps and states.

use super::refinement::ReplicasCommit;
use super::{Action, Disk, Few, Guard, Log, NO_OP, Paxos, Phase, State, Vote, picture, scene};
use proofmark_model_parts::{drawn, guarded, kinds, off_if};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal, Value};

pub(super) const PROMISES_NEVER_DECREASE: &str = "durable promises never decrease";
pub(super) const PROMISED_BALLOTS_STARTED: &str = "acceptors promise only ballots that have started";
pub(super) const ONLY_CHOSEN_LEARNED: &str = "only chosen values are learned";
pub(super) const TRIMMED_IN_CHECKPOINTS: &str = "trimmed slots are in every checkpoint";
pub(super) const NO_TRIMMED_SLOT_KEPT: &str = "no server keeps a trimmed slot";
pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";

pub(super) fn of_states(m: &Paxos) -> Vec<Property<Paxos>> {
    let mut properties: Vec<Property<Paxos>> = vec![
        Property::always("agreement", |m, s| (0..m.slots).all(|slot| agrees(m, s, slot))),
        Property::always("validity", |m, s| (0..m.slots).all(|slot| is_valid(m, s, slot))),
        Property::always(PROMISED_BALLOTS_STARTED, |m, s| m.all_ballots().all(|b| begins_first(m, s, b))),
        Property::always("one value per ballot", |m, s| m.all_ballots().all(|b| proposes_one(m, s, b))),
        Property::always("votes are safe", |m, s| (0..m.servers).all(|a| votes_safely(m, s, a))),
        Property::always(ONLY_CHOSEN_LEARNED, |m, s| (0..m.replicas).all(|r| learns_chosen(m, s, r))),
        Property::always("replicas that applied the same slots have the same contents", |m, s| {
            (0..m.replicas).all(|r| (0..r).all(|other| have_same_contents(s, r, other)))
        }),
    ];
    if m.trimming {
        let everywhere = |m: &Paxos, s: &State| (0..m.servers).all(|a| trims_applied(m, s, a));
        let gone = |m: &Paxos, s: &State| (0..m.servers).all(|a| keeps_no_trimmed(m, s, a));
        properties.push(Property::always(TRIMMED_IN_CHECKPOINTS, everywhere));
        properties.push(Property::always(NO_TRIMMED_SLOT_KEPT, gone));
    }
    if m.reads {
        properties.push(Property::always("reads are linearizable", |_, s: &State| !s.stale));
    }
    properties
        .push(Property::sometimes("a value is chosen", |m, s| (0..m.slots).any(|slot| !m.chosen(s, slot).is_empty())));
    properties.extend(m.what_can_be());
    properties
}

impl Paxos {
    /// Returns the `can` properties that the constants allow.
    fn what_can_be(&self) -> Vec<Property<Self>> {
        let (rivals, again) = (self.proposers > 1 && self.ballots > 1, self.ballots > 1);
        let candidates: [(bool, Property<Self>); 6] = [
            (rivals, Property::sometimes("two proposers duel", proposers_duel)),
            (rivals, Property::sometimes("a second proposer adopts the first one's value", adopts_a_value)),
            (
                again && self.slots > 1 && self.commands > 1,
                Property::sometimes("a gap is filled with a no-op", fills_a_gap),
            ),
            (
                self.servers > self.prepare_quorum,
                Property::sometimes("an acceptor accepts a ballot that it has not promised", accepts_without_promise),
            ),
            (self.trimming, Property::sometimes("every log is trimmed", Self::all_trimmed)),
            (
                self.trimming && again,
                Property::sometimes("an acceptor promises after trimming its log", promised_by_trimmed),
            ),
        ];
        candidates.into_iter().filter(|(possible, _)| *possible).map(|(_, property)| property).collect()
    }

    /// Whether the command is chosen for some slot.
    pub(super) fn is_chosen(&self, s: &State, command: usize) -> bool {
        (0..self.slots).any(|slot| self.chosen(s, slot).contains(command))
    }

    /// Returns whether a quorum has sent promises for exactly ballot `b`.
    pub(super) fn has_quorum(&self, s: &State, b: u8) -> bool {
        self.promised(s, b).len() >= self.prepare_quorum
    }

    /// Returns the acceptors that have promised ballot `b`.
    pub(super) fn promised(&self, s: &State, b: u8) -> Few {
        (0..self.servers).filter(|&a| s.promises[usize::from(b)][a].promised() == Some(b)).collect()
    }

    fn all_trimmed(&self, s: &State) -> bool {
        s.disk[..self.servers].iter().all(|record| record.floor > 0)
    }
}

pub(super) fn agrees(m: &Paxos, s: &State, slot: usize) -> bool {
    m.chosen(s, slot).len() <= 1
}

/// A chosen value was proposed for the slot, and is a no-op or was submitted by a client.
pub(super) fn is_valid(m: &Paxos, s: &State, slot: usize) -> bool {
    let proposed = |v| m.all_ballots().any(|b| m.is_proposed(s, b, slot, v));
    let valid = |v: usize| proposed(v as u8) && (v == usize::from(NO_OP) || s.submitted.contains(v));
    m.chosen(s, slot).iter().all(valid)
}

pub(super) fn begins_first(m: &Paxos, s: &State, b: u8) -> bool {
    s.prepares.contains(b.into()) || m.promised(s, b).is_empty()
}

pub(super) fn proposes_one(m: &Paxos, s: &State, b: u8) -> bool {
    (0..m.slots).all(|slot| m.all_values().filter(|&v| m.is_proposed(s, b, slot, v)).count() <= 1)
}

/// Each vote of the acceptor is safe at its ballot: no other value is or can be chosen in a lower ballot.
pub(super) fn votes_safely(m: &Paxos, s: &State, a: usize) -> bool {
    let safe = |b, slot, v| (0..b).all(|c| m.all_values().all(|w| w == v || !choosable(m, s, c, slot, w)));
    let voted = |b, slot, v| m.is_accepted(s, a, b, slot, v);
    m.all_places()
        .filter(|(b, _)| *b > 0)
        .all(|(b, slot)| m.all_values().all(|v| !voted(b, slot, v) || safe(b, slot, v)))
}

/// Whether enough acceptors have accepted the value, or may still. A promise that is not synced is not binding yet,
/// and an acceptor that has lost its disk accepts nothing more.
fn choosable(m: &Paxos, s: &State, b: u8, slot: usize, v: u8) -> bool {
    let open = |a: usize| {
        !s.lost.contains(a)
            && s.disk[a].promised() <= Some(b)
            && !m.all_values().any(|w| m.is_accepted(s, a, b, slot, w))
    };
    (0..m.servers).filter(|&a| m.is_accepted(s, a, b, slot, v) || open(a)).count() >= m.accept_quorum
}

pub(super) fn learns_chosen(m: &Paxos, s: &State, r: usize) -> bool {
    let learned = s.replicas[r].learned;
    (0..m.slots).all(|slot| learned.get(slot).is_none_or(|v| m.chosen(s, slot).contains(v.into())))
}

/// Two replicas that have applied the same number of slots have the same contents.
pub(super) fn have_same_contents(s: &State, r: usize, other: usize) -> bool {
    s.replicas[r].applied != s.replicas[other].applied || s.machines[r].contents == s.machines[other].contents
}

/// Returns the contents that result from a prefix of the chosen log, if one value is chosen for each of its slots.
fn result(m: &Paxos, s: &State, slots: usize) -> Option<Log> {
    let only = |chosen: Few| chosen.iter().next().filter(|_| chosen.len() == 1);
    (0..slots).try_fold(Log::default(), |contents, slot| only(m.chosen(s, slot)).map(|v| contents.after(v as u8)))
}

/// A replica answers the client of a command with the contents that result from it, and a read with its contents.
fn replies_with_result(m: &Paxos, before: &State, action: &Action, after: &State) -> bool {
    let (replica, s) = match *action {
        Action::Apply(r, _) => (r, after),
        Action::ServeRead(p) => (p, before),
        _ => return true,
    };
    result(m, s, s.replicas[replica].applied.into()) == Some(s.machines[replica].contents)
}

pub(super) fn trims_applied(m: &Paxos, s: &State, a: usize) -> bool {
    s.replicas[..m.replicas].iter().all(|replica| replica.checkpoint >= s.memory[a].floor)
}

pub(super) fn keeps_no_trimmed(_: &Paxos, s: &State, a: usize) -> bool {
    let (record, learned) = (&s.memory[a], &s.replicas[a].learned);
    (0..record.floor.into()).all(|slot| record.votes[slot] == Vote::default() && learned.get(slot).is_none())
}

/// Each of two proposers has a quorum's promises, and nothing is chosen.
fn proposers_duel(m: &Paxos, s: &State) -> bool {
    let nothing = (0..m.slots).all(|slot| m.chosen(s, slot).is_empty());
    let with_quorum: Few = m.all_ballots().filter(|&b| m.has_quorum(s, b)).map(|b| m.owner(b)).collect();
    nothing && with_quorum.len() >= 2
}

/// A ballot proposes a command for a slot for which a promise reports it from another proposer's ballot.
fn adopts_a_value(m: &Paxos, s: &State) -> bool {
    let reported = |b, slot: usize, v| {
        m.promised(s, b).iter().any(|a| {
            let vote = s.promises[usize::from(b)][a].votes[slot];
            vote.get().is_some_and(|(earlier, value)| value == v && m.owner(earlier) != m.owner(b))
        })
    };
    let adopted = |b, slot, v| m.is_proposed(s, b, slot, v) && reported(b, slot, v);
    m.all_places().any(|(b, slot)| m.all_commands().any(|v| adopted(b, slot, v)))
}

fn fills_a_gap(m: &Paxos, s: &State) -> bool {
    (0..m.slots).any(|slot| m.chosen(s, slot).contains(NO_OP.into()))
}

fn accepts_without_promise(m: &Paxos, s: &State) -> bool {
    let accepted = |a, b| (0..m.slots).any(|slot| m.all_values().any(|v| m.is_accepted(s, a, b, slot, v)));
    m.all_ballots().any(|b| (0..m.servers).any(|a| accepted(a, b) && !m.promised(s, b).contains(a)))
}

fn promised_by_trimmed(_: &Paxos, s: &State) -> bool {
    s.promises.iter().flatten().any(|promise| promise.promised().is_some() && promise.floor > 0)
}

fn promises_never_fall(m: &Paxos, before: &State, _: &Action, after: &State) -> bool {
    (0..m.servers).all(|a| after.lost.contains(a) || before.disk[a].promised() <= after.disk[a].promised())
}

fn promises_counted(m: &Paxos, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::BecomeLeader(b, quorum) => {
            let promised = m.promised(before, b);
            quorum.len() >= m.prepare_quorum && quorum.iter().all(|a| promised.contains(a))
        }
        _ => true,
    }
}

fn chosen_is_stable(m: &Paxos, before: &State, _: &Action, after: &State) -> bool {
    let stays_chosen = |b, slot, v| !m.is_chosen_in(before, b, slot, v) || m.is_chosen_in(after, b, slot, v);
    before.accepted == after.accepted
        || m.all_places().all(|(b, slot)| m.all_values().all(|v| stays_chosen(b, slot, v)))
}

/// A replica applies slots in order, and returns to its checkpoint only in a crash. It trims only applied slots.
fn applied_in_order(m: &Paxos, before: &State, action: &Action, after: &State) -> bool {
    (0..m.replicas).all(|r| {
        let (old, new) = (&before.replicas[r], &after.replicas[r]);
        let in_order = match *action {
            Action::Apply(replica, slot) if replica == r => {
                usize::from(old.applied) == slot && new.applied == old.applied + 1
            }
            Action::Crash(server) if server == r => new.applied == old.checkpoint,
            Action::LoseDisk(server) if server == r => new.applied == 0,
            _ => new.applied == old.applied,
        };
        in_order && (after.memory[r].floor == before.memory[r].floor || after.memory[r].floor <= old.applied)
    })
}

/// A crashed server keeps its disk, and restarts from it.
fn down_does_nothing(m: &Paxos, before: &State, action: &Action, after: &State) -> bool {
    let restarts = |server| *action == Action::Restart(server);
    let same = |server: usize| {
        before.memory[server] == after.memory[server]
            && before.disk[server] == after.disk[server]
            && before.proposers[server] == after.proposers[server]
            && before.replicas[server] == after.replicas[server]
            && before.machines[server] == after.machines[server]
            && before.arrived[server] == after.arrived[server]
    };
    (0..m.servers).all(|server| match (before.down.contains(server), restarts(server)) {
        (true, false) => same(server) && m.actor(action) != Some(server),
        (false, true) => false,
        _ => true,
    })
}

/// The liveness properties.
impl Paxos {
    /// Returns whether one proposer has no rival: crashes have ended, no disk is lost, and the proposer of the last
    /// ballot is still in that ballot. The number of ballots is finite, so there always is a last one.
    fn is_lone(&self, s: &State) -> bool {
        s.crashed == self.crashes
            && s.lost.is_empty()
            && self.last_ballot(s).is_some_and(|b| {
                let proposer = s.proposers[self.owner(b)];
                proposer.phase != Phase::Idle && proposer.ballot == b
            })
    }

    /// Returns the greatest ballot that has begun.
    fn last_ballot(&self, s: &State) -> Option<u8> {
        self.all_ballots().filter(|&b| s.prepares.contains(b.into())).max()
    }

    /// Returns whether the proposer of the last ballot is down and can be replaced: crashes have ended, both quorums
    /// are available, and another proposer has a later ballot and a command to propose.
    fn needs_failover(&self, s: &State) -> bool {
        let Some(last) = self.last_ballot(s) else { return false };
        let failed = s.down.union(s.lost);
        s.down.contains(self.owner(last))
            && s.crashed == self.crashes
            && self.tolerates(failed.len())
            && self.all_ballots().any(|b| b > last && !failed.contains(self.owner(b)))
            && !s.submitted.is_empty()
    }

    /// Returns whether both quorums remain without this number of servers.
    fn tolerates(&self, failures: usize) -> bool {
        self.servers >= self.prepare_quorum.max(self.accept_quorum) + failures
    }

    /// Returns whether the last ballot has a leader, a command is chosen, and the running replicas have applied all
    /// chosen slots.
    fn has_failed_over(&self, s: &State) -> bool {
        let is_up_to_date =
            |r: usize| (s.replicas[r].applied.into()..self.slots).all(|slot| self.chosen(s, slot).is_empty());
        self.last_ballot(s).is_some_and(|b| self.leads(s, b))
            && s.submitted.iter().any(|c| self.is_chosen(s, c))
            && (0..self.replicas).all(|r| s.down.contains(r) || is_up_to_date(r))
    }

    /// Some replica has not applied what another one knows, or has trimmed.
    pub(super) fn lags(&self, s: &State, r: usize) -> bool {
        let slot = usize::from(s.replicas[r].applied);
        let knows = |other: usize| {
            let server = &s.replicas[other];
            usize::from(server.applied) > slot
                && (server.learned.get(slot).is_some() || usize::from(s.memory[other].floor) > slot)
        };
        (0..self.replicas).any(knows)
    }

    /// Returns the fairness of recovery: crashed servers restart, and writes are synced.
    fn recovers(&self) -> Vec<Fairness<Self>> {
        let mut fairness = Vec::new();
        for server in 0..self.servers {
            if self.crashes > 0 {
                let restarts = move |action: &Action| *action == Action::Restart(server);
                fairness.push(Fairness::weak(format!("Restart({server})"), restarts));
            }
            if self.disk == Disk::Asynchronous {
                let syncs = move |action: &Action| *action == Action::Sync(server);
                fairness.push(Fairness::weak(format!("Sync({server})"), syncs));
            }
        }
        fairness
    }

    /// Returns the fairness of delivery: each proposer's requests reach a quorum, and responses and commands reach it.
    /// The two phases may reach different quorums: prepares reach the first acceptors, and accepts reach the last
    /// ones.
    fn delivers(&self) -> Vec<Fairness<Self>> {
        let mut fairness = self.recovers();
        for b in self.all_ballots() {
            let leads = move |action: &Action| matches!(*action, Action::BecomeLeader(c, _) if c == b);
            let proposes = move |action: &Action| match *action {
                Action::Adopt(c, ..) | Action::FillGap(c, _) | Action::Propose(c, ..) => c == b,
                _ => false,
            };
            fairness.push(Fairness::weak(format!("BecomeLeader({b})"), leads));
            fairness.push(Fairness::weak(format!("Propose({b})"), proposes));
            for a in 0..self.prepare_quorum {
                let promises = move |action: &Action| *action == Action::Promise(a, b);
                fairness.push(Fairness::weak(format!("Promise({a}, {b})"), promises));
            }
            for a in self.servers - self.accept_quorum..self.servers {
                let accepts = move |action: &Action| matches!(*action, Action::Accept(d, c, ..) if (d, c) == (a, b));
                fairness.push(Fairness::weak(format!("Accept({a}, {b})"), accepts));
            }
        }
        for (p, c) in (0..self.proposers).flat_map(|p| self.all_commands().map(move |c| (p, c))) {
            let forwards = move |action: &Action| *action == Action::Forward(c, p);
            fairness.push(Fairness::weak(format!("Forward({c}, {p})"), forwards));
        }
        fairness
    }

    /// Returns the fairness of replicas: they catch up and apply. All messages from acceptors may be lost.
    fn catches_up(&self) -> Vec<Fairness<Self>> {
        let mut fairness = self.recovers();
        for r in 0..self.replicas {
            let applies = move |action: &Action| matches!(*action, Action::Apply(replica, _) if replica == r);
            let asks = move |action: &Action| matches!(*action, Action::CatchUp(replica, ..) if replica == r);
            fairness.push(Fairness::weak(format!("Apply({r})"), applies));
            fairness.push(Fairness::weak(format!("CatchUp({r})"), asks));
        }
        fairness
    }

    /// Returns the fairness of a failover: running servers take their steps, and no server has to restart. `Prepare`
    /// stands for the timeout of a proposer. None of these steps can repeat for ever, so one class per kind suffices.
    fn survivors_act() -> Vec<Fairness<Self>> {
        vec![
            Fairness::weak("Prepare", |action| matches!(action, Action::Prepare(_))),
            Fairness::weak("Promise", |action| matches!(action, Action::Promise(..))),
            Fairness::weak("BecomeLeader", |action| matches!(action, Action::BecomeLeader(..))),
            Fairness::weak("Forward", |action| matches!(action, Action::Forward(..))),
            Fairness::weak("Propose", |action| {
                matches!(action, Action::Adopt(..) | Action::FillGap(..) | Action::Propose(..))
            }),
            Fairness::weak("Accept", |action| matches!(action, Action::Accept(..))),
            Fairness::weak("Sync", |action| matches!(action, Action::Sync(_))),
            Fairness::weak("Learn", |action| matches!(action, Action::Learn(..))),
            Fairness::weak("Apply", |action| matches!(action, Action::Apply(..))),
        ]
    }

    fn of_behaviours(&self) -> Vec<Temporal<Self>> {
        let begun = |m: &Self, s: &State| m.is_lone(s) && !s.submitted.is_empty();
        let any_chosen = |m: &Self, s: &State| (0..m.slots).any(|slot| !m.chosen(s, slot).is_empty());
        let all_chosen = |m: &Self, s: &State| s.submitted.iter().all(|c| m.is_chosen(s, c));
        let lags = |m: &Self, s: &State| s.crashed == m.crashes && (0..m.replicas).any(|r| m.lags(s, r));
        let level = |m: &Self, s: &State| !(0..m.replicas).any(|r| m.lags(s, r));
        let mut claims = vec![Temporal::leads_to(LONE_PROPOSER_SUCCEEDS, begun, any_chosen, self.delivers())];
        // Two ballots may put a no-op between any two commands, and a log without room chooses no more.
        if self.slots >= self.commands + (self.ballots - 1) * (self.commands - 1) {
            claims.push(Temporal::leads_to(SUBMITTED, begun, all_chosen, self.delivers()));
        }
        if self.replicas > 1 {
            claims.push(Temporal::leads_to(REPLICA_CATCHES_UP, lags, level, self.catches_up()));
        }
        if self.crashes > 0 && self.proposers > 1 && self.ballots > 1 && self.tolerates(1) {
            let fairness = Self::survivors_act();
            claims.push(Temporal::leads_to(FAILOVER, Self::needs_failover, Self::has_failed_over, fairness));
        }
        // If the leader of the last ballot crashes, no later leader can fill its gaps.
        if self.crashes == 0 {
            let applied = |m: &Self, s: &State| (0..m.slots).all(|slot| applied_if_chosen(m, s, slot));
            claims.push(Temporal::always_can(APPLICABLE, applied, None));
        }
        claims
    }

    /// Returns the server that takes the action.
    pub(super) fn actor(&self, action: &Action) -> Option<usize> {
        match *action {
            Action::Prepare(b)
            | Action::BecomeLeader(b, _)
            | Action::Adopt(b, ..)
            | Action::FillGap(b, _)
            | Action::Propose(b, ..) => Some(self.owner(b)),
            Action::Promise(server, _)
            | Action::Accept(server, ..)
            | Action::Sync(server)
            | Action::Learn(server, ..)
            | Action::CatchUp(server, ..)
            | Action::Apply(server, _)
            | Action::Checkpoint(server)
            | Action::Trim(server)
            | Action::BeginRead(server)
            | Action::Confirm(server)
            | Action::ServeRead(server)
            | Action::Crash(server)
            | Action::Restart(server)
            | Action::LoseDisk(server) => Some(server),
            Action::Forward(_, p) => Some(p),
            Action::Submit(_) => None,
        }
    }
}

pub(super) fn applied_if_chosen(m: &Paxos, s: &State, slot: usize) -> bool {
    m.chosen(s, slot).is_empty() || s.replicas[..m.replicas].iter().all(|replica| usize::from(replica.applied) > slot)
}

const LONE_PROPOSER_SUCCEEDS: &str = "a lone proposer gets a value chosen";
pub(super) const SUBMITTED: &str = "a lone proposer gets all submitted values chosen";
const REPLICA_CATCHES_UP: &str = "a lagging replica catches up";
pub(super) const FAILOVER: &str = "progress resumes after the leader crashes for good";
/// Name of the property that no permanent gap keeps a chosen value from being applied.
pub(super) const APPLICABLE: &str = "every chosen value can be applied";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[LONE_PROPOSER_SUCCEEDS, SUBMITTED, REPLICA_CATCHES_UP, FAILOVER, APPLICABLE];

impl Describe for Paxos {
    kinds! {
        Action:
        Prepare, Promise, BecomeLeader, Adopt, FillGap, Propose, Accept, Sync, Learn, CatchUp, Apply, Checkpoint, Trim,
        Submit, Forward, BeginRead, Confirm, ServeRead, Crash, Restart, LoseDisk,
    }

    fn switched_off(&self) -> Vec<&'static str> {
        let (alone, few) = (self.ballots == 1, self.slots == 1 || self.commands == 1);
        off_if(&[
            (alone, &["Adopt"]),
            (alone || few, &["FillGap"]),
            (self.disk == Disk::Synchronous, &["Sync"]),
            (self.replicas == 1, &["CatchUp"]),
            (!self.trimming, &["Checkpoint", "Trim"]),
            (!self.forwarding, &["Submit", "Forward"]),
            (!self.reads, &["BeginRead", "Confirm", "ServeRead"]),
            (self.crashes == 0, &["Crash", "Restart"]),
            (!self.disk_loss, &["LoseDisk"]),
        ])
    }

    fn action_in_words(&self, action: &Action) -> String {
        let value = scene::value;
        match *action {
            Action::Prepare(b) => format!("server {} begins ballot {b} and asks for promises", self.owner(b)),
            Action::Promise(a, b) => format!("server {a} promises ballot {b} for all slots"),
            Action::BecomeLeader(b, quorum) => {
                format!("server {} leads ballot {b} by the promises of {quorum:?}", self.owner(b))
            }
            Action::Adopt(b, slot, v) => {
                format!("the leader of ballot {b} proposes again {} for slot {slot}", value(v))
            }
            Action::FillGap(b, slot) => format!("the leader of ballot {b} fills slot {slot} with a no-op"),
            Action::Propose(b, slot, c) => format!("the leader of ballot {b} proposes {} for slot {slot}", value(c)),
            Action::Accept(a, b, slot, v) => {
                format!("server {a} accepts {} for slot {slot} in ballot {b}", value(v))
            }
            Action::Sync(a) => format!("server {a} syncs its disk and says what is durable"),
            Action::Learn(r, slot, v) => format!("server {r} learns that {} is chosen for slot {slot}", value(v)),
            Action::CatchUp(r, other, slot) => format!("server {r} asks server {other} for slot {slot}"),
            Action::Apply(r, slot) => format!("server {r} applies slot {slot}"),
            Action::Checkpoint(r) => format!("server {r} writes a checkpoint of all that it has applied"),
            Action::Trim(a) => format!("server {a} trims its log by a slot"),
            Action::Submit(c) => format!("a client submits {}", value(c)),
            Action::Forward(c, p) => format!("{} is sent on to server {p}", value(c)),
            Action::BeginRead(p) => format!("a client asks server {p} to read"),
            Action::Confirm(a) => format!("server {a} confirms the leader that was asked to read"),
            Action::ServeRead(p) => format!("server {p} answers the read"),
            Action::Crash(server) => format!("server {server} crashes"),
            Action::Restart(server) => format!("server {server} restarts from its disk"),
            Action::LoseDisk(server) => format!("server {server} crashes and its disk is lost"),
        }
    }

    fn value(&self, s: &State) -> Value {
        scene::state(self, s)
    }

    guarded!();
    drawn!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step(PROMISES_NEVER_DECREASE, promises_never_fall),
            Temporal::step("promises counted are for this ballot, from distinct acceptors", promises_counted),
            Temporal::step("a chosen value never changes", chosen_is_stable),
            Temporal::step("applied in order", applied_in_order),
            Temporal::step("a reply is the result of the chosen log", replies_with_result),
        ];
        if self.crashes > 0 {
            claims.push(Temporal::step(CRASHED_TAKES_NO_STEPS, down_does_nothing));
        }
        claims.push(Temporal::refinement("refines replicated-log", ReplicasCommit::of(self)));
        claims.extend(self.of_behaviours());
        claims
    }
}
