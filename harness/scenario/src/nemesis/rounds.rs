//! Generates plans for runs that are too slow to be repeated with hundreds of seeds.

use super::deck::Deck;
use super::{end_of, one_of};
use crate::kind::{Group, Target};
use crate::{Fault, FaultKind, Nemesis, Plan, Rng, odds};
use std::collections::BTreeSet;

impl Nemesis {
    /// Returns a plan of the seed that has every kind of fault and every command.
    ///
    /// A round begins with four episodes, whose shapes differ from those of the seeds next to this one. Each kind and
    /// command that they lack then occurs alone, for 1.5 to 2.25 timeouts; only the mild kinds share their turn. So
    /// does each kind that takes a server out and has begun no episode, and a bridge if the test checks progress. Five
    /// timeouts of independent faults follow, which include no commands. Rounds repeat until the duration is used up.
    /// If it is too short for the first round, that has fewer episodes, and in the end shorter faults.
    pub fn rounds(&self, seed: u64) -> Plan {
        let mut rng = Rng::of(seed, &[ROUNDS]);
        let nemesis = self.bounded();
        let deck = Deck::new(&nemesis);
        let mut faults = Vec::new();
        let (mut now_ms, mut series) = (0, 0);
        while now_ms < self.duration_ms {
            now_ms = nemesis.add_round(&mut faults, &deck, Place { seed, series }, now_ms, &mut rng);
            series += 1;
        }
        self.finish_rounds(seed, self.duration_ms, faults, &mut rng)
    }

    /// Returns one of the [`rounds`](Self::rounds) with all its episodes. The duration is only an upper bound.
    pub fn round(&self, seed: u64) -> Plan {
        let mut rng = Rng::of(seed, &[ROUNDS]);
        let mut faults = Vec::new();
        let nemesis = self.bounded();
        let end_ms = nemesis.add_round(&mut faults, &Deck::new(&nemesis), Place { seed, series: 0 }, 0, &mut rng);
        self.finish_rounds(seed, end_ms.min(self.duration_ms), faults, &mut rng)
    }

    /// Returns the length of one of the [`rounds`](Self::rounds) in milliseconds, if it has no episodes.
    pub fn round_ms(&self) -> u64 {
        self.timeout_ms.saturating_mul(timeouts_alone(&self.turns(&[])) + 1 + OVERLAPPING)
    }

    /// Adds the faults of a round, and returns its end.
    pub(super) fn add_round(
        &self,
        faults: &mut Vec<Fault>,
        deck: &Deck,
        place: Place,
        start_ms: u64,
        rng: &mut Rng,
    ) -> u64 {
        let timeout_ms = self.timeout_ms;
        let mut episodes = Vec::new();
        let mut now_ms = start_ms;
        for position in (0..EPISODES).filter(|_| !deck.is_empty()) {
            let shape = deck.deal(place.seed.wrapping_mul(EPISODES).wrapping_add(position), place.series);
            let episode = self.episode(deck, shape, now_ms + timeout_ms + rng.below(timeout_ms / 2), rng);
            let end_ms = end_of(&episode).max(now_ms);
            episodes.push(episode);
            // The first round must leave time for the other kinds.
            let left_ms = if start_ms == 0 { timeouts_alone(&self.turns(&episodes)) * timeout_ms } else { 0 };
            if end_ms + left_ms <= self.duration_ms {
                now_ms = end_ms;
            } else {
                episodes.pop();
            }
        }
        let mut turns = self.turns(&episodes);
        let mut round = episodes.concat();
        rng.shuffle(&mut turns);
        let alone_ms = timeout_ms.min(self.duration_ms / timeouts_alone(&turns).max(1)).max(1);
        for turn in turns {
            now_ms += timeouts_of(&turn) * alone_ms;
            for choice in turn {
                round.extend(self.alone(&choice, now_ms, alone_ms, rng));
            }
        }
        // The system gets a timeout to recover from the last of them.
        now_ms += timeout_ms;
        let overlapping = Self { duration_ms: timeout_ms * OVERLAPPING, ..self.clone() };
        for fault in overlapping.unstructured(rng.next_u64()).faults {
            round.push(Fault { start_ms: fault.start_ms + now_ms, end_ms: fault.end_ms + now_ms, ..fault });
        }
        faults.extend(round.into_iter().filter(|fault| !fault.kind.lasts_whole_run()));
        now_ms + overlapping.duration_ms
    }

    pub(super) fn finish_rounds(&self, seed: u64, duration_ms: u64, mut faults: Vec<Fault>, rng: &mut Rng) -> Plan {
        if self.abilities.has_locks {
            // The others hit the holder of the lock.
            for pause in faults.iter_mut().filter(|fault| fault.kind == FaultKind::PauseClient).skip(1).step_by(2) {
                "acquire".clone_into(&mut pause.step);
            }
        }
        let permanent: BTreeSet<_> = self.kinds.iter().filter(|kind| kind.lasts_whole_run()).collect();
        faults.extend(permanent.into_iter().map(|&kind| Fault::new(kind, 0, 0)));
        self.bounded().finish(seed, duration_ms, faults, rng)
    }

    /// Returns the turns of the kinds and commands that these episodes lack.
    fn turns(&self, episodes: &[Vec<Fault>]) -> Vec<Turn<'_>> {
        let mut choices = Vec::new();
        for &kind in self.kinds.iter().filter(|kind| !kind.lasts_whole_run()) {
            let choice = Choice { kind, name: "", hosts: &self.servers, is_bridge: false };
            match kind.traits().target {
                Target::UserDefined => {
                    choices.extend(self.commands.iter().map(|(name, hosts)| Choice { name, hosts, ..choice }));
                }
                Target::Clients => choices.push(Choice { hosts: &self.clients, ..choice }),
                Target::Servers | Target::Links | Target::OneWayLinks => choices.push(choice),
            }
            if kind == FaultKind::Partition && self.hold_ms().is_some() {
                choices.push(Choice { is_bridge: true, ..choice });
            }
        }
        choices.retain(|choice| !episodes.iter().any(|episode| self.has_choice(episode, choice)));
        let (mild, others): (Vec<_>, Vec<_>) = choices.into_iter().partition(|it| match it.kind.traits().group {
            // Most servers stop at the first error of their disk.
            Group::Disturbance => !matches!(it.kind, FaultKind::FailingDisk | FaultKind::FullDisk),
            Group::ClientPause => !self.abilities.has_locks,
            _ => false,
        });
        others.into_iter().map(|choice| vec![choice]).chain([mild]).filter(|turn| !turn.is_empty()).collect()
    }

    /// Returns whether an episode makes a turn needless. A later fault of an episode often meets a system that has no
    /// leader, or hits a server that is out already, so the kinds that take a server out count only as its first.
    fn has_choice(&self, episode: &[Fault], choice: &Choice<'_>) -> bool {
        let is_choice = |fault: &Fault| fault.kind == choice.kind && fault.name == choice.name;
        let first = episode.iter().min_by_key(|fault| fault.start_ms).filter(|fault| is_choice(fault));
        match choice.kind.traits().group {
            Group::Partition if choice.is_bridge => first.is_some_and(|it| it.hosts.len() + it.peers.len() == 2),
            Group::Partition => first.is_some_and(|fault| fault.isolates(&self.servers)),
            Group::Restart | Group::Pause => first.is_some(),
            Group::Disturbance | Group::ClientPause | Group::Command => episode.iter().any(is_choice),
        }
    }

    /// Draws a fault that is over at `end_ms`. The calm before it lets the system recover from the previous one.
    fn alone(&self, choice: &Choice<'_>, end_ms: u64, timeout_ms: u64, rng: &mut Rng) -> Option<Fault> {
        let Choice { kind, name, hosts, is_bridge } = *choice;
        let mut fault = if kind.has_duration() {
            let least_ms = if is_bridge { timeout_ms * 3 } else { timeout_ms * 3 / 2 };
            Fault::new(kind, end_ms - least_ms - rng.below(timeout_ms * 3 / 4), end_ms)
        } else {
            Fault::new(kind, end_ms - 1, end_ms - 1)
        };
        name.clone_into(&mut fault.name);
        fault.hosts = if kind.restarts() { self.victims(rng)? } else { one_of(hosts, rng)? };
        let takes_out = matches!(kind.traits().group, Group::Partition | Group::Restart | Group::Pause);
        fault.when_serving = takes_out && self.abilities.runs_processes;
        if self.abilities.knows_leader
            && (takes_out || kind.traits().target == Target::Servers)
            && rng.chance(odds::LEADER_IN_TURN)
        {
            fault.leader.clone_from(&fault.hosts[0]);
        }
        if kind.has_amount() {
            fault.amount_ms = (timeout_ms / 8 + rng.below(timeout_ms / 2)).max(1);
        }
        if is_bridge {
            fault.peers = one_of(&self.servers_except(&fault.hosts), rng)?;
        } else if kind.is_of_network() {
            // By default a fault covers all links, since the generator does not know which of them are in use.
            let spares_clients = kind == FaultKind::Partition && self.servers.len() > 1;
            let servers = self.servers.iter().filter(|name| !fault.hosts.contains(name));
            let clients = self.clients.iter().filter(|_| !spares_clients || rng.chance(odds::CLIENT_CUT_OFF));
            fault.peers = servers.chain(clients).cloned().collect();
            if kind.traits().target == Target::OneWayLinks && rng.chance(odds::REVERSED_DIRECTION) {
                (fault.hosts, fault.peers) = (fault.peers, fault.hosts);
            }
        }
        (!kind.is_of_network() || !fault.hosts.is_empty() && !fault.peers.is_empty()).then_some(fault)
    }
}

/// The place of a round's shapes in the deck.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub(super) seed: u64,
    pub(super) series: u64,
}

/// The faults that occur together, and apart from all others.
type Turn<'a> = Vec<Choice<'a>>;

/// A kind or a command, with the hosts that it can affect.
#[derive(Clone, Copy)]
struct Choice<'a> {
    kind: FaultKind,
    name: &'a str,
    hosts: &'a [String],
    /// Whether it is a partition between only two servers, which lasts long enough for the check of progress.
    is_bridge: bool,
}

fn timeouts_alone(turns: &[Turn<'_>]) -> u64 {
    turns.iter().map(|turn| timeouts_of(turn)).sum()
}

/// Returns the timeouts that a turn takes together with the calm before it.
fn timeouts_of(turn: &[Choice<'_>]) -> u64 {
    match turn {
        [Choice { is_bridge: true, .. }] => 5,
        _ if turn.iter().any(|choice| choice.kind.has_duration()) => 3,
        _ => 2,
    }
}

/// Number of episodes in a round. With more, a slow system would take too long to get its verdict.
const EPISODES: u64 = 4;
/// The timeouts of a round in which the faults are independent.
pub(super) const OVERLAPPING: u64 = 5;
/// The key of the random stream.
const ROUNDS: u64 = u64::MAX - 2;
