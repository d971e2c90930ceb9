//! Chooses the schedules of a scenario.
//!
//! The systematic search is iterative context bounding (Musuvathi and Qadeer, PLDI 2007): it runs the schedules in the
//! order of their preemptions. A spurious wakeup counts as one, and so does an expiry while a thread can run.
//!
//! A preemption before an access is tried only once another thread has been seen to make a conflicting access later.
//! Otherwise it equals the preemption at the thread's next point. The conflict may show only in a schedule that departs
//! later, so each schedule also updates its ancestors.

use super::needs::Needs;
use super::steps::{Chooser, Point, Step};
use crate::explorer::{Extent, Plan, Purpose, Search};
use crate::schedule::{Choice, Decision, Schedule};
use fastrand::Rng;
use std::cell::RefCell;
use std::collections::HashSet;
use std::rc::Rc;
use std::time::Instant;

type Execute<'a> = dyn FnMut(Chooser) -> Execution + 'a;

pub(super) struct Execution {
    pub steps: Vec<Step>,
    /// Number of atomic accesses, including those of the constructor and the final calls.
    pub atomics: u64,
    /// The addresses of the atomics that code without instrumentation has changed.
    pub unseen_writes: HashSet<usize>,
}

impl Execution {
    /// Returns its share of the budget. Long executions count as several, so that a large object reaches its later
    /// scenarios too. Time would be a better measure, but a result must not depend on the machine.
    fn weight(&self) -> usize {
        (self.atomics / ATOMICS_PER_RUN).max(1) as usize
    }
}

pub(super) fn run(plan: &Plan<'_>, deadline: Option<Instant>, execute: &mut Execute<'_>) -> Extent {
    let mut extent = Extent::default();
    if plan.threads == 0 {
        execute(Chooser::Follow(Schedule::default()));
        return extent;
    }
    if let Some(schedule) = plan.schedule {
        // The first executions of a process may have further steps, which initialise statics.
        let mut has_fitted = false;
        for _ in 0..REPLAYS {
            let execution = execute(Chooser::Follow(schedule.clone()));
            has_fitted |= fits(schedule, &execution.steps);
        }
        extent.has_stale_schedule = !has_fitted;
    }
    if plan.purpose == Purpose::Replay {
        return extent;
    }

    let is_late = || deadline.is_some_and(|deadline| Instant::now() >= deadline);
    let budget = budget(plan);
    let mut rng = Rng::with_seed(plan.options.seed);
    let mut random_runs = budget;
    extent.search = Some(Search::Random);
    if plan.calls <= plan.options.max_calls.max(MAX_SYSTEMATIC_CALLS) {
        let mut search = Systematic::new(plan, rng.fork());
        extent.search = Some(search.run(budget, &is_late, execute));
        // These reach beyond the bound.
        random_runs = search.spent.min(budget).div_ceil(EXECUTIONS_PER_RANDOM_RUN);
    }
    for odds in RANDOM_ODDS.into_iter().cycle() {
        if random_runs == 0 || is_late() {
            break;
        }
        random_runs = random_runs.saturating_sub(execute(Chooser::Random { rng: rng.fork(), odds }).weight());
    }
    extent.is_late = is_late();
    extent
}

/// Returns the number of executions that a scenario should get. There are few small scenarios and pins.
fn budget(plan: &Plan<'_>) -> usize {
    let factor = match plan.calls {
        _ if plan.purpose == Purpose::Pin => 25,
        ..=2 => 10,
        3 => 5,
        _ => 1,
    };
    plan.options.runs.saturating_mul(factor)
}

fn fits(schedule: &Schedule, steps: &[Step]) -> bool {
    schedule.decisions.iter().all(|decision| {
        steps
            .iter()
            .any(|step| (step.thread, step.number) == (decision.thread, decision.point) && step.allows(decision.choice))
    })
}

struct Systematic {
    /// The schedules that are yet to run, in two queues for each cost from 0.
    queues: Vec<Queue>,
    max_cost: usize,
    /// Whether the user has asked for the whole bound, however long that takes.
    is_unlimited: bool,
    rng: Rng,
    /// Number of the scenario's threads.
    threads: usize,
    /// The sum of the weights of the executions.
    spent: usize,
}

struct Queue {
    cost: usize,
    is_in_lock: bool,
    candidates: Vec<Candidate>,
}

/// A schedule that has run.
struct Node {
    origin: Option<Candidate>,
    /// The departures after the last decision that still lack a conflict.
    offers: RefCell<Vec<Offer>>,
}

/// A schedule that adds one decision to that of its parent.
struct Candidate {
    parent: Rc<Node>,
    offer: Offer,
}

#[derive(Clone, Copy)]
struct Offer {
    decision: Decision,
    /// The index of the step at which the decision is made.
    step: usize,
    /// A hash of the steps up to that one. It tells whether the code has repeated itself.
    fingerprint: u64,
    /// The cost of the whole schedule.
    cost: usize,
    /// Whether any decision of the schedule seems to interrupt the holder of a lock.
    is_in_lock: bool,
}

impl Systematic {
    fn new(plan: &Plan<'_>, rng: Rng) -> Self {
        let max_cost = PREEMPTION * usize::from(plan.options.preemptions);
        let pair = |cost| [false, true].map(|is_in_lock| Queue { cost, is_in_lock, candidates: Vec::new() });
        let queues = (0..=max_cost).flat_map(pair).collect();
        Self { queues, max_cost, is_unlimited: plan.options.stated.preemptions, rng, threads: plan.threads, spent: 0 }
    }

    fn run(&mut self, budget: usize, is_late: &dyn Fn() -> bool, execute: &mut Execute<'_>) -> Search {
        let mut restarts = 0;
        let mut is_repeatable = true;
        // The schedules with at most one preemption have a larger budget of their own.
        let mut first_bound = budget.saturating_mul(FIRST_BOUND_FACTOR);
        let mut rest = budget;
        self.visit(None, execute);
        while let Some(cost) = self.lowest_cost() {
            let left = if cost <= PREEMPTION { &mut first_bound } else { &mut rest };
            if is_late() || (*left == 0 && !(self.is_unlimited && is_repeatable)) {
                break;
            }

            let spent = self.spent;
            let candidate = self.take_candidate(cost);
            let has_repeated = self.visit(Some(candidate), execute);
            *left = left.saturating_sub(self.spent - spent);
            if has_repeated {
                continue;
            }
            // The first execution that takes some path may initialise a static, which later ones need not.
            if restarts < MAX_RESTARTS {
                restarts += 1;
                self.queues.iter_mut().for_each(|queue| queue.candidates.clear());
                self.visit(None, execute);
            } else {
                is_repeatable = false;
            }
        }

        match self.lowest_cost() {
            _ if !is_repeatable => Search::Unrepeatable,
            Some(0) => Search::Random,
            Some(unfinished) => Search::Systematic { preemptions: (unfinished - 1) / PREEMPTION },
            None => Search::Systematic { preemptions: self.max_cost / PREEMPTION },
        }
    }

    fn lowest_cost(&self) -> Option<usize> {
        self.queues.iter().find(|queue| !queue.candidates.is_empty()).map(|queue| queue.cost)
    }

    /// Takes a candidate of the lowest cost. If the budget may end first, it draws from all queues instead, and prefers
    /// cheap schedules that interrupt no lock.
    fn take_candidate(&mut self, lowest_cost: usize) -> Candidate {
        let is_sample = lowest_cost > PREEMPTION && !self.is_unlimited;
        let weight = |queue: &Queue| match queue {
            _ if queue.candidates.is_empty() => 0,
            _ if !is_sample => usize::from(queue.cost == lowest_cost),
            Queue { is_in_lock: true, .. } => 1,
            _ if queue.cost == lowest_cost => 6,
            _ => 3,
        };
        let mut draw = self.rng.usize(..self.queues.iter().map(weight).sum::<usize>());
        for queue in &mut self.queues {
            if draw < weight(queue) {
                let index = self.rng.usize(..queue.candidates.len());
                return queue.candidates.swap_remove(index);
            }
            draw -= weight(queue);
        }
        unreachable!("the draw is less than the sum of the weights")
    }

    /// Runs a schedule, and queues those that follow from it. Returns whether it began with the steps of its parent.
    fn visit(&mut self, origin: Option<Candidate>, execute: &mut Execute<'_>) -> bool {
        let node = Rc::new(Node { origin, offers: RefCell::default() });
        let mut decisions: Vec<_> = node.lineage().map(|candidate| candidate.offer.decision).collect();
        decisions.reverse();
        let depth = decisions.len();
        let execution = execute(Chooser::Follow(Schedule { decisions }));
        self.spent += execution.weight();
        let steps = execution.steps;

        let fingerprints = fingerprints(&steps);
        let last = node.origin.as_ref().map(|origin| origin.offer);
        if last.is_some_and(|last| fingerprints.get(last.step) != Some(&last.fingerprint)) {
            return false;
        }

        let needs = Needs::of(&steps, &execution.unseen_writes);
        for index in last.map_or(0, |last| last.step + 1)..steps.len() {
            let step = &steps[index];
            for (choice, added) in self.departures(step, needs[index], depth) {
                let cost = last.map_or(0, |last| last.cost) + added;
                if cost <= self.max_cost {
                    let decision = Decision { thread: step.thread, point: step.number, choice };
                    let is_in_lock = last.is_some_and(|last| last.is_in_lock) || (added > 0 && needs[index].is_in_lock);
                    let offer = Offer { decision, step: index, fingerprint: fingerprints[index], cost, is_in_lock };
                    node.offers.borrow_mut().push(offer);
                }
            }
        }

        self.release(&node, &needs, steps.len());
        for candidate in node.lineage() {
            self.release(&candidate.parent, &needs, candidate.offer.step + 1);
        }
        true
    }

    /// Returns the choices at a step, each with its cost.
    fn departures(&self, step: &Step, needs: Needs, depth: usize) -> impl Iterator<Item = (Choice, usize)> + use<> {
        let minor = MINOR.min(self.max_cost);
        let switch = match step.point {
            Point::Block if depth < MAX_FREE_DEPTH => Some(0),
            Point::Block | Point::Call => Some(BETWEEN_CALLS),
            Point::Before { is_first: false, .. } => Some(PREEMPTION),
            Point::After { .. } if needs.precedes_wait => Some(PREEMPTION),
            Point::Before { is_first: true, .. } | Point::After { .. } => Some(minor),
            Point::WeakExchange | Point::Wait(_) | Point::Silent => None,
        };
        // A timeout that races with a wakeup needs two preemptions besides, so a call may give up at once for free.
        let may_give_up = needs.is_timed_wait && step.thread <= self.threads && depth < MAX_FREE_EXPIRY_DEPTH;
        let Step { thread: current, ready, timed, .. } = *step;
        let switches = switch.into_iter().flat_map(move |cost| {
            let expiry = move |thread| if may_give_up && thread == current { 0 } else { cost.max(PREEMPTION) };
            let expiries = timed.iter().map(move |thread| (Choice::Run(thread), expiry(thread)));
            ready.iter().map(move |thread| (Choice::Run(thread), cost)).chain(expiries)
        });
        let spurious = match step.point {
            Point::Wait(_) => Some((Choice::Spurious, PREEMPTION)),
            Point::WeakExchange => Some((Choice::Spurious, minor)),
            _ => None,
        };
        switches.chain(spurious)
    }

    /// Queues the offers of a node that an execution has shown to be needed. It shares this many steps with the node.
    fn release(&mut self, node: &Rc<Node>, needs: &[Needs], shared: usize) {
        node.offers.borrow_mut().retain(|&offer| {
            let is_needed = offer.step < shared && needs[offer.step].switch;
            if is_needed {
                let queue = &mut self.queues[2 * offer.cost + usize::from(offer.is_in_lock)];
                queue.candidates.push(Candidate { parent: Rc::clone(node), offer });
            }
            !is_needed
        });
    }
}

impl Node {
    /// Returns the candidates that have led to this schedule, the last one first.
    fn lineage(&self) -> impl Iterator<Item = &Candidate> {
        std::iter::successors(self.origin.as_ref(), |candidate| candidate.parent.origin.as_ref())
    }
}

/// Returns a hash of each prefix of the steps. It omits addresses, which differ between executions.
fn fingerprints(steps: &[Step]) -> Vec<u64> {
    let mut hash = 0_u64;
    let extend = |step: &Step| {
        let kind = match step.point {
            Point::Call => 1,
            Point::Before { access, .. } => 2 + u64::from(access.is_write),
            Point::After { .. } => 4,
            Point::WeakExchange => 5,
            Point::Wait(_) => 6,
            Point::Block => 7,
            Point::Silent => 8,
        };
        hash = (hash ^ ((step.thread as u64) << 8 | kind)).wrapping_mul(FNV_PRIME);
        hash
    };
    steps.iter().map(extend).collect()
}

/// The cost of a switch between two calls of a thread. It is the cheapest preemption, so all orders of whole calls are
/// tried before any call is interrupted twice.
const BETWEEN_CALLS: usize = 1;
const PREEMPTION: usize = 2;
/// The cost of a departure that rarely needs a second one: a failed weak exchange, and a switch right after an access or
/// before the first one of a call. Such a switch matters only to memory that is not atomic, as in a queue that
/// publishes a slot before it fills it.
const MINOR: usize = 3;
/// Number of decisions after which a switch at a blocked thread has a cost, since threads may wake each other for ever.
const MAX_FREE_DEPTH: usize = 12;
/// The same for an expiry, since a call may wait again and again.
const MAX_FREE_EXPIRY_DEPTH: usize = 3;

const MAX_SYSTEMATIC_CALLS: usize = 6;
/// The schedules with one preemption may exceed the budget by this factor.
const FIRST_BOUND_FACTOR: usize = 10;
const ATOMICS_PER_RUN: u64 = 150;
const EXECUTIONS_PER_RANDOM_RUN: usize = 8;
const RANDOM_ODDS: [u32; 4] = [8, 3, 20, 50];
const REPLAYS: usize = 3;
const MAX_RESTARTS: usize = 3;
const FNV_PRIME: u64 = 0x100_0000_01b3;
