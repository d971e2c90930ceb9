//! Generates fault plans.
//!
//! Real failures need a few related faults. Of those with partitions, 88 % need one isolated node, 29 % a partial
//! partition, and 83 % at most three further events, in the right order (Alquraan et al., OSDI 2018). Of the bugs in
//! the recovery from crashes, 87 % need at most three crashes and one restart (Gao et al., FSE 2018). So most faults
//! belong to short episodes, and the others are drawn independently.

mod aim;
mod coverage;
mod deck;
mod disks;
mod episode;
mod paced;
mod rounds;
mod shape;
mod strike;
#[cfg(test)]
mod tests;
mod unstructured;

pub use aim::Aim;
pub use coverage::Coverage;
pub use strike::Window;

use crate::kind::Group;
use crate::plan::LONGEST_MS;
use crate::{Fault, FaultKind, Plan, Rng, Traffic, odds};
use deck::Deck;

/// A generator of fault plans.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Nemesis {
    /// Names of the servers.
    pub servers: Vec<String>,
    /// Names of the clients, which only network faults and [`FaultKind::PauseClient`] affect.
    pub clients: Vec<String>,
    /// The kinds to choose from. The default is [`FaultKind::DEFAULT`].
    pub kinds: Vec<FaultKind>,
    /// The longest timeout of the program. Most faults last from 1/32 of it to 4 times as long. The default is 1 s.
    pub timeout_ms: u64,
    /// The length of the phase with faults. The default is 10 s.
    pub duration_ms: u64,
    /// The user's own faults, each with its name and the servers that it can affect. Only [`rounds`](Self::rounds)
    /// use them, if the kinds include [`FaultKind::Command`].
    pub commands: Vec<(String, Vec<String>)>,
    /// The further things that the test can do with its faults.
    pub abilities: Abilities,
}

/// The further things that a test can do with its faults. By default it can do none.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts of a test are independent")]
pub struct Abilities {
    /// Whether it can find the leader.
    pub knows_leader: bool,
    /// Whether a fault can wait for a step of a server.
    pub sees_steps: bool,
    /// Whether it runs real processes. A crash can then wait for a sync or a rename, and any fault until the system
    /// completes updates. Such a test makes so few runs that independent faults would hardly ever lose the answers to
    /// its clients.
    pub runs_processes: bool,
    /// Whether its clients hold locks and wait for them.
    pub has_locks: bool,
    /// The time within which a majority must complete an update, if it checks that.
    pub progress_ms: Option<u64>,
    /// Names of the commands that other faults may overlap.
    pub overlapping_commands: Vec<String>,
    /// Whether its disks support a plan's `reordering`, `free_bytes` and `failing_call`.
    pub has_disk_model: bool,
    /// Whether it has observers that can back off.
    pub has_observers: bool,
}

impl Nemesis {
    /// Returns a generator for these hosts.
    pub fn new(servers: &[impl ToString], clients: &[impl ToString]) -> Self {
        Self {
            servers: servers.iter().map(ToString::to_string).collect(),
            clients: clients.iter().map(ToString::to_string).collect(),
            kinds: FaultKind::DEFAULT.to_vec(),
            timeout_ms: 1_000,
            duration_ms: 10_000,
            commands: Vec::new(),
            abilities: Abilities::default(),
        }
    }

    /// Returns the plan of a seed, with its faults in the order of their starts.
    ///
    /// Three seeds in four get episodes, each of two to four faults with related victims and times. Consecutive seeds
    /// get episodes of different shapes. The faults of the fourth seed are independent of each other.
    pub fn plan(&self, seed: u64) -> Plan {
        let mut rng = Rng::of(seed, &[PLAN]);
        let nemesis = self.bounded();
        let deck = Deck::new(&nemesis);
        let faults = if seed % UNSTRUCTURED == UNSTRUCTURED - 1 || deck.is_empty() {
            nemesis.unstructured(seed).faults
        } else {
            let mut faults = nemesis.episodes(&deck, seed - seed / UNSTRUCTURED, &mut rng);
            faults.extend(nemesis.background(&mut rng));
            faults
        };
        nemesis.finish(seed, self.duration_ms, faults, &mut rng)
    }

    /// Returns a copy whose timeout is not 0, and so short that four of them fit into a plan.
    fn bounded(&self) -> Self {
        Self { timeout_ms: self.timeout_ms.clamp(1, LONGEST_MS / 4), ..self.clone() }
    }

    /// Fills the duration with episodes. `number` counts the plans that have episodes.
    fn episodes(&self, deck: &Deck, number: u64, rng: &mut Rng) -> Vec<Fault> {
        let timeout_ms = self.timeout_ms;
        // The system needs some time to start.
        let mut now_ms = (timeout_ms / 2 + rng.below(timeout_ms * 3 / 2)).min(self.duration_ms / 4);
        let mut faults = Vec::new();
        for position in 0..MOST_EPISODES {
            let episode = self.episode(deck, deck.deal(number, position), now_ms, rng);
            let end_ms = end_of(&episode).max(now_ms);
            faults.extend(episode);
            let calm_ms = 1 + timeout_ms / 4 + rng.below(timeout_ms);
            now_ms = end_ms.saturating_add(calm_ms).max(self.duration_ms / MOST_EPISODES * (position + 1));
            if now_ms >= self.duration_ms {
                break;
            }
        }
        faults
    }

    /// Draws faults that take no server out, and so leave an episode its effect. They widen the windows of races.
    fn background(&self, rng: &mut Rng) -> Vec<Fault> {
        let mut kinds = self.kinds_of(Group::Disturbance);
        kinds.retain(|_| rng.chance(odds::BACKGROUND_KIND));
        kinds.extend(self.kinds.iter().filter(|kind| kind.lasts_whole_run() && rng.chance(odds::LASTING_KIND)));
        self.independent_faults(&kinds, rng)
    }

    /// Cuts the faults off at the end of the plan, sorts them, and draws the clients' traffic.
    fn finish(&self, seed: u64, duration_ms: u64, mut faults: Vec<Fault>, rng: &mut Rng) -> Plan {
        faults.retain(|fault| fault.start_ms < duration_ms || fault.kind.lasts_whole_run());
        for fault in &mut faults {
            fault.end_ms = fault.end_ms.min(duration_ms);
            self.refine(fault, rng);
        }
        faults.sort_by_key(|fault| (fault.start_ms, !fault.kind.lasts_whole_run()));
        let mut plan = Plan::new(seed, duration_ms, faults);
        // Each client of a process may have one server, and only one of those may accept writes.
        let writers = if self.abilities.runs_processes { self.servers.len() } else { 0 };
        plan.traffic = Traffic::draw(&plan, &self.clients, writers, self.timeout_ms, rng);
        if self.abilities.has_observers && rng.chance(odds::BACKOFF) {
            plan.traffic.backoff_until_ms = duration_ms;
        }
        if self.abilities.has_disk_model {
            self.refine_disks(&mut plan);
        }
        plan
    }

    /// Draws the properties that only one kind has.
    fn refine(&self, fault: &mut Fault, rng: &mut Rng) {
        match fault.kind {
            FaultKind::Crash
                if self.abilities.runs_processes && fault.step.is_empty() && rng.chance(odds::CRASH_AT_MOMENT) =>
            {
                rng.choose(odds::MOMENTS).step().clone_into(&mut fault.step);
            }
            // A wall clock can be wrong by far more than any timeout.
            FaultKind::WallClockJump => {
                let least_ms = (self.timeout_ms << rng.below(8)) / 4;
                fault.amount_ms = (least_ms + rng.below(least_ms)).clamp(1, LONGEST_MS);
                fault.backward = rng.chance(odds::BACKWARD_JUMP);
            }
            _ => {}
        }
    }

    /// Returns the enabled kinds of a group, except those that last for the whole run.
    fn kinds_of(&self, group: Group) -> Vec<FaultKind> {
        self.kinds.iter().copied().filter(|kind| kind.traits().group == group && !kind.lasts_whole_run()).collect()
    }

    fn servers_except(&self, excluded: &[String]) -> Vec<String> {
        self.servers.iter().filter(|name| !excluded.contains(name)).cloned().collect()
    }
}

fn one_of(hosts: &[String], rng: &mut Rng) -> Option<Vec<String>> {
    rng.pick(hosts).map(|host| vec![host.clone()])
}

fn end_of(faults: &[Fault]) -> u64 {
    faults.iter().map(|fault| fault.end_ms).max().unwrap_or(0)
}

/// One of this number of plans has no episodes.
const UNSTRUCTURED: u64 = 4;
/// The episodes of a longer plan lie further apart.
const MOST_EPISODES: u64 = 16;
/// The key of the random stream.
const PLAN: u64 = u64::MAX - 3;
