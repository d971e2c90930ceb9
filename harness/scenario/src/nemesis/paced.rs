//! Generates plans for real processes, in which events set the pace.
//!
//! Only a fault that the system must detect has to last for timeouts. The calm between faults ends when the servers
//! are ready and have completed some updates. The generator cannot know how long that takes. So a plan begins with a
//! part that has every kind of fault, and goes on with more faults than will fit before its deadline.

mod sequences;
#[cfg(test)]
mod tests;

use super::deck::Deck;
use super::disks::log_uniform;
use super::rounds::{OVERLAPPING, Place};
use super::shape::LONG;
use super::{Nemesis, end_of};
use crate::kind::Group;
use crate::plan::LONGEST_MS;
use crate::{Fault, FaultKind, Plan, Rng, odds};

/// A plan that is being drawn.
struct Draft<'a> {
    nemesis: &'a Nemesis,
    deck: Deck,
    rng: Rng,
    /// The enabled kinds that restart a server and leave its data and its version as they are.
    restarts: Vec<FaultKind>,
    faults: Vec<Fault>,
    /// The time from which the next fault counts.
    now_ms: u64,
    /// An estimate of the real time that the faults take on a fast system.
    least_ms: u64,
}

impl Nemesis {
    /// Returns a plan for a test of processes. It takes about `duration_ms` of real time, or else up to a round.
    pub fn paced(&self, seed: u64, duration_ms: Option<u64>) -> Plan {
        let nemesis = Self { duration_ms: duration_ms.unwrap_or(LONGEST_MS), ..self.bounded() };
        let round = nemesis.round(seed);
        if round.faults.iter().all(|fault| fault.kind.lasts_whole_run()) {
            return if duration_ms.is_some() { nemesis.rounds(seed) } else { round };
        }

        let mut draft = Draft::new(&nemesis, seed);
        let turn = if draft.is_single_program() { seed % SINGLE_RUN_DIVISORS.len() as u64 } else { 0 };
        // The sequence that is under way at the deadline takes further time.
        let usual_ms = round.duration_ms * 3 / 4 / SINGLE_RUN_DIVISORS[turn as usize];
        let deadline_ms = duration_ms.unwrap_or(usual_ms).max(1);

        let required = draft.begin(seed);
        let mut series = 1;
        while draft.least_ms < deadline_ms && draft.now_ms < LONGEST_MS {
            draft.extend(Place { seed, series });
            series += 1;
        }

        let Draft { mut faults, mut rng, now_ms, .. } = draft;
        set_deadlines(&mut faults[required..], deadline_ms);
        let mut plan = nemesis.finish_rounds(seed, (now_ms + 1).min(LONGEST_MS), faults, &mut rng);
        for fault in plan.faults.iter_mut().filter(|it| !it.step.is_empty() && it.kind != FaultKind::PauseClient) {
            fault.pace.step_within = fault.pace.start_after.max(MIN_UPDATES_FOR_STEP);
        }
        plan
    }
}

impl<'a> Draft<'a> {
    fn new(nemesis: &'a Nemesis, seed: u64) -> Self {
        let mut restarts = nemesis.kinds_of(Group::Restart);
        restarts.retain(|kind| !matches!(kind, FaultKind::Corruption | FaultKind::Upgrade));
        let rng = Rng::of(seed, &[PACED]);
        Self { nemesis, deck: Deck::new(nemesis), rng, restarts, faults: Vec::new(), now_ms: 0, least_ms: 0 }
    }

    /// Adds the first faults, and returns the number of those that no deadline may cut off.
    fn begin(&mut self, seed: u64) -> usize {
        let place = Place { seed, series: 0 };
        if self.is_single_program() {
            self.cycles_of_each_kind();
            self.cycles(MIN_SINGLE_CYCLES);
            // These kinds must also last so long that clients time out, and repeat their requests.
            let mut kinds = self.nemesis.kinds.clone();
            kinds.retain(|kind| kind.is_of_network() || matches!(kind, FaultKind::Pause | FaultKind::PauseClient));
            self.turns(place, kinds);
            return self.faults.len();
        }
        if self.nemesis.duration_ms < WHOLE_RUN * self.nemesis.timeout_ms {
            self.round(place, self.nemesis.duration_ms, true);
            return self.faults.len();
        }

        if let Some(updates) = self.backlog_of(place) {
            // The cycles and the backlog take the time of the episodes.
            self.cycles(CLUSTER_CYCLES / 2);
            self.turns(place, self.nemesis.kinds.clone());
            self.flurry();
            self.backlog(updates);
        } else if seed.is_multiple_of(2) {
            self.flurry();
            self.staggered_return();
            self.round(place, LONGEST_MS, false);
        } else {
            self.cycles(1);
            self.round(place, LONGEST_MS, true);
            self.flurry();
        }
        self.faults.len()
    }

    /// Adds faults for a run that has time left.
    fn extend(&mut self, place: Place) {
        if self.faults.len() >= MAX_PACED_FAULTS {
            let end_ms = self.nemesis.add_round(&mut self.faults, &self.deck, place, self.now_ms, &mut self.rng);
            self.least_ms += end_ms - self.now_ms;
            self.now_ms = end_ms;
        } else if self.is_single_program() {
            self.cycles(SINGLE_CYCLES);
            let shape = self.deck.deal(place.seed, place.series);
            let episode = self.nemesis.episode(&self.deck, shape, self.nemesis.timeout_ms, &mut self.rng);
            self.add_timed(episode);
        } else {
            let has_duration = self.nemesis.duration_ms < LONGEST_MS;
            if has_duration && let Some(updates) = self.backlog_of(place) {
                self.backlog(updates);
            }
            self.staggered_return();
            self.cycles(CLUSTER_CYCLES);
            self.flurry();
            self.round(place, LONGEST_MS, true);
        }
    }

    /// Returns whether the test is mainly one of recovery, since it has no peer and no lease that could time out.
    fn is_single_program(&self) -> bool {
        let Nemesis { servers, abilities, kinds, .. } = self.nemesis;
        let needs_round = kinds.iter().any(|kind| matches!(kind, FaultKind::Command | FaultKind::Upgrade));
        servers.len() == 1 && !abilities.has_locks && !needs_round && !self.restarts.is_empty()
    }

    /// Returns the number of updates that a server misses in a round, if that has a backlog.
    fn backlog_of(&self, Place { seed, series }: Place) -> Option<u64> {
        let number = seed.wrapping_add(series);
        let is_possible = self.nemesis.servers.len() > 1 && !self.nemesis.abilities.has_locks;
        let is_due = is_possible && !self.outages().is_empty() && number % BACKLOG_PERIOD == BACKLOG_PERIOD - 1;
        is_due.then(|| BACKLOGS[(number / BACKLOG_PERIOD % BACKLOGS.len() as u64) as usize])
    }

    /// Adds a round with the episodes that fit into a time.
    fn round(&mut self, place: Place, duration_ms: u64, has_independent_faults: bool) {
        let nemesis = Nemesis { duration_ms, ..self.nemesis.clone() };
        let mut faults = Vec::new();
        let end_ms = nemesis.add_round(&mut faults, &self.deck, place, 0, &mut self.rng);
        faults.retain(|fault| has_independent_faults || fault.start_ms < end_ms - OVERLAPPING * nemesis.timeout_ms);
        self.add_timed(Plan::new(0, duration_ms, faults).ending_at(duration_ms).faults);
    }

    /// Adds the part of a round in which each of these kinds occurs alone.
    fn turns(&mut self, place: Place, kinds: Vec<FaultKind>) {
        let nemesis = Nemesis { kinds, ..self.nemesis.clone() };
        let mut faults = Vec::new();
        let end_ms = nemesis.add_round(&mut faults, &Deck::default(), place, 0, &mut self.rng);
        faults.retain(|fault| fault.start_ms < end_ms - OVERLAPPING * nemesis.timeout_ms);
        self.add_timed(faults);
    }

    /// Adds faults whose times count from 0, and lets events set their pace where that keeps their purpose.
    fn add_timed(&mut self, mut faults: Vec<Fault>) {
        let timeout_ms = self.nemesis.timeout_ms;
        let length_ms = end_of(&faults) + 1;
        let must_last = self.nemesis.abilities.has_locks || self.nemesis.hold_ms().is_some();
        faults.sort_by_key(|fault| fault.start_ms);

        let mut calm_from_ms = 0;
        let mut faults = faults.into_iter().peekable();
        while let Some(mut fault) = faults.next() {
            let calm_ms = fault.start_ms.checked_sub(calm_from_ms);
            calm_from_ms = calm_from_ms.max(fault.end_ms);
            if calm_ms.is_some_and(|calm_ms| fault.when_serving || calm_ms >= timeout_ms) {
                fault.pace.ready = true;
                if !self.rng.chance(odds::TIMED_CALM) {
                    fault.pace.start_after = self.some_updates();
                }
            } else if calm_ms.is_some() && fault.step.is_empty() {
                fault.pace.ready = self.rng.chance(odds::SEQUEL_WHEN_READY);
            }

            // Updates show that the others have taken over from a stopped leader. One that is cut off may serve itself.
            let stops = fault.kind.restarts() || fault.kind == FaultKind::Pause;
            let is_alone = calm_ms.is_some() && faults.peek().is_none_or(|next| next.start_ms >= fault.end_ms);
            let is_long = fault.end_ms - fault.start_ms >= LONG * timeout_ms;
            let odds = if fault.hosts.contains(&fault.leader) { odds::END_AFTER_TAKEOVER } else { odds::EARLY_END };
            if stops && is_alone && !is_long && !must_last && self.rng.chance(odds) {
                fault.pace.end_after = self.some_updates();
            }

            fault.start_ms += self.now_ms;
            fault.end_ms += self.now_ms;
            self.faults.push(fault);
        }
        self.now_ms += length_ms;
        self.least_ms += length_ms.div_ceil(MAX_SPEEDUP);
    }

    /// Draws a number of updates. With locks each takes long, and in a cluster all clients should get a turn.
    fn some_updates(&mut self) -> u64 {
        if self.nemesis.abilities.has_locks {
            return 1 + log_uniform(2, &mut self.rng);
        }
        let least = if self.nemesis.servers.len() > 1 { self.nemesis.clients.len() as u64 } else { 0 };
        least + log_uniform(5, &mut self.rng)
    }
}

/// Gives a deadline to each fault that starts in a calm, unless it waits for a step of the recovery from the last one.
fn set_deadlines(faults: &mut [Fault], deadline_ms: u64) {
    faults.sort_by_key(|fault| fault.start_ms);
    let mut calm_from_ms = 0;
    for fault in faults {
        if fault.start_ms >= calm_from_ms && fault.step.is_empty() {
            fault.pace.deadline_ms = deadline_ms;
        }
        calm_from_ms = calm_from_ms.max(fault.end_ms);
    }
}

/// The timeouts that a duration must have for more than a round to be required.
const WHOLE_RUN: u64 = 60;
/// Number of cycles between two rounds of a cluster.
const CLUSTER_CYCLES: usize = 6;
/// Number of cycles between two episodes of a single program.
const SINGLE_CYCLES: usize = 64;
/// Number of further cycles that it gets however slowly it starts.
const MIN_SINGLE_CYCLES: usize = 4;
/// Its runs are shortened by these factors in turn, since only a new run tests the first use of its files.
const SINGLE_RUN_DIVISORS: [u64; 4] = [1, 8, 8, 4];
/// One in so many rounds has a backlog.
const BACKLOG_PERIOD: u64 = 4;
/// The sizes of backlogs, in turn. They lie above the round numbers of entries at which systems compact their logs.
const BACKLOGS: [u64; 4] = [6_000, 1_200, 12_000, 300];
const MIN_UPDATES_FOR_STEP: u64 = 8;
/// The factor by which events are assumed to shorten a round at most.
const MAX_SPEEDUP: u64 = 8;
/// A longer plan goes on at the pace of timeouts, which bounds its size.
const MAX_PACED_FAULTS: usize = 10_000;
/// The key of the random stream.
const PACED: u64 = u64::MAX - 32;
