//! Chooses the schedules of a scenario.
//!
//! The systematic search is iterative context bounding (Musuvathi and Qadeer, PLDI 2007): it runs the schedules in the
//! order of their preemptions. An expiry, a spurious wakeup and a failed weak exchange each count as one.
//!
//! A preemption before an access is tried only once another thread has been seen to make a conflicting access later.
//! Otherwise it equals the preemption at the thread's next point. The conflict may show only in a schedule that departs
//! later, so each schedule also updates its ancestors.

use super::steps::{Access, Chooser, Point, Step, ThreadSet};
use crate::explorer::Plan;
use crate::protocol::{Extent, Purpose, Search};
use crate::schedule::{Choice, Decision, Schedule};
use fastrand::Rng;
use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;

/// Runs one execution, and returns its steps.
type Execute<'a> = dyn FnMut(Chooser) -> Vec<Step> + 'a;

pub(super) fn run(plan: &Plan<'_>, execute: &mut Execute<'_>) -> Extent {
    let mut extent = Extent::default();
    if plan.threads == 0 {
        execute(Chooser::Follow(Schedule::default()));
        return extent;
    }
    if let Some(schedule) = plan.schedule {
        // The first executions of a process may have further steps, which initialise statics.
        let fitting = (0..REPLAYS).filter(|_| fits(schedule, &execute(Chooser::Follow(schedule.clone())))).count();
        extent.has_stale_schedule = fitting == 0;
    }
    if plan.purpose == Purpose::Replay {
        return extent;
    }

    let budget = budget(plan);
    let mut rng = Rng::with_seed(plan.options.seed);
    let mut random_runs = budget;
    extent.search = Some(Search::Random);
    if plan.calls <= plan.options.max_calls.max(MAX_SYSTEMATIC_CALLS) {
        let mut search = Systematic::new(plan, rng.fork());
        extent.search = Some(search.run(budget, execute));
        // These reach beyond the bound.
        random_runs = search.executions.min(budget).div_ceil(EXECUTIONS_PER_RANDOM_RUN);
    }
    for odds in RANDOM_ODDS.into_iter().cycle().take(random_runs) {
        execute(Chooser::Random { rng: rng.fork(), odds });
    }
    extent
}

/// Returns the number of executions that a scenario should get. There are few small scenarios and pins.
fn budget(plan: &Plan<'_>) -> usize {
    let factor = match plan.calls {
        _ if plan.purpose == Purpose::Pin => 25,
        ..=2 => 25,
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
    /// The schedules that are yet to run, by their costs. The last index is the bound.
    queues: Vec<Vec<Candidate>>,
    /// Whether the user has asked for the whole bound, however long that takes.
    is_unlimited: bool,
    rng: Rng,
    executions: usize,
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
}

impl Systematic {
    fn new(plan: &Plan<'_>, rng: Rng) -> Self {
        let max_cost = PREEMPTION * usize::from(plan.options.preemptions);
        let queues = (0..=max_cost).map(|_| Vec::new()).collect();
        Self { queues, is_unlimited: plan.options.has_explicit_preemptions, rng, executions: 0 }
    }

    fn run(&mut self, budget: usize, execute: &mut Execute<'_>) -> Search {
        let mut restarts = 0;
        let mut is_repeatable = true;
        self.visit(None, execute);
        while let Some(cost) = self.queues.iter().position(|queue| !queue.is_empty()) {
            let limit = if cost <= PREEMPTION { budget.saturating_mul(FIRST_BOUND_FACTOR) } else { budget };
            if self.executions >= limit && !(self.is_unlimited && is_repeatable) {
                return match cost.checked_sub(1) {
                    _ if !is_repeatable => Search::Unrepeatable,
                    Some(finished) => Search::Systematic { preemptions: finished / PREEMPTION },
                    None => Search::Random,
                };
            }

            // If the limit cuts this queue short, the part that has run is a uniform sample.
            let index = self.rng.usize(..self.queues[cost].len());
            let candidate = self.queues[cost].swap_remove(index);
            if self.visit(Some(candidate), execute) {
                continue;
            }
            // The first execution that takes some path may initialise a static, which later ones need not.
            if restarts < MAX_RESTARTS {
                restarts += 1;
                self.queues.iter_mut().for_each(Vec::clear);
                self.visit(None, execute);
            } else {
                is_repeatable = false;
            }
        }

        if is_repeatable {
            Search::Systematic { preemptions: self.max_cost() / PREEMPTION }
        } else {
            Search::Unrepeatable
        }
    }

    /// Runs a schedule, and queues those that follow from it. Returns whether it began with the steps of its parent.
    fn visit(&mut self, origin: Option<Candidate>, execute: &mut Execute<'_>) -> bool {
        let node = Rc::new(Node { origin, offers: RefCell::default() });
        let mut decisions: Vec<_> = node.lineage().map(|candidate| candidate.offer.decision).collect();
        decisions.reverse();
        let depth = decisions.len();
        let steps = execute(Chooser::Follow(Schedule { decisions }));
        self.executions += 1;

        let fingerprints = fingerprints(&steps);
        let last = node.origin.as_ref().map(|origin| origin.offer);
        if last.is_some_and(|last| fingerprints.get(last.step) != Some(&last.fingerprint)) {
            return false;
        }

        let needs = Needs::of(&steps);
        for index in last.map_or(0, |last| last.step + 1)..steps.len() {
            let step = &steps[index];
            for (choice, added) in self.departures(step, needs[index], depth) {
                let cost = last.map_or(0, |last| last.cost) + added;
                if cost <= self.max_cost() {
                    let decision = Decision { thread: step.thread, point: step.number, choice };
                    let offer = Offer { decision, step: index, fingerprint: fingerprints[index], cost };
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
        let minor = MINOR.min(self.max_cost());
        let switch = match step.point {
            Point::Block if depth < MAX_FREE_DEPTH => Some(0),
            Point::Block | Point::Call => Some(BETWEEN_CALLS),
            Point::Before { is_first: false, .. } => Some(PREEMPTION),
            Point::After(_) if needs.precedes_wait => Some(PREEMPTION),
            Point::Before { is_first: true, .. } | Point::After(Access { is_write: true, .. }) => Some(minor),
            Point::After(_) | Point::WeakExchange | Point::Wait(_) | Point::Silent => None,
        };
        let Step { ready, timed, .. } = *step;
        let switches = switch.into_iter().flat_map(move |cost| {
            let expiries = timed.iter().map(move |thread| (Choice::Run(thread), cost.max(PREEMPTION)));
            ready.iter().map(move |thread| (Choice::Run(thread), cost)).chain(expiries)
        });
        let spurious = step.allows(Choice::Spurious).then_some((Choice::Spurious, PREEMPTION));
        switches.chain(spurious)
    }

    /// Queues the offers of a node that an execution has shown to be needed. It shares this many steps with the node.
    fn release(&mut self, node: &Rc<Node>, needs: &[Needs], shared: usize) {
        node.offers.borrow_mut().retain(|&offer| {
            let is_needed = offer.step < shared && needs[offer.step].switch;
            if is_needed {
                self.queues[offer.cost].push(Candidate { parent: Rc::clone(node), offer });
            }
            !is_needed
        });
    }

    fn max_cost(&self) -> usize {
        self.queues.len() - 1
    }
}

impl Node {
    /// Returns the candidates that have led to this schedule, the last one first.
    fn lineage(&self) -> impl Iterator<Item = &Candidate> {
        std::iter::successors(self.origin.as_ref(), |candidate| candidate.parent.origin.as_ref())
    }
}

/// The facts about a step that follow from later ones.
#[derive(Clone, Copy, Default)]
struct Needs {
    /// Whether a departure at this step may change the result.
    switch: bool,
    /// Whether the thread next waits for a futex. std's code before such a wait is not instrumented, and may be what
    /// a notification races with.
    precedes_wait: bool,
}

/// The threads that access an address.
#[derive(Clone, Copy, Default)]
struct Users {
    all: ThreadSet,
    writers: ThreadSet,
}

impl Needs {
    fn of(steps: &[Step]) -> Vec<Self> {
        let mut needs = vec![Self::default(); steps.len()];
        let mut later: HashMap<usize, Users> = HashMap::new();
        let mut about_to_wait = ThreadSet::default();
        for (step, needs) in steps.iter().zip(&mut needs).rev() {
            let conflicts = |access: Access| {
                let users = later.get(&access.address).copied().unwrap_or_default();
                !if access.is_write { users.all } else { users.writers }.without(step.thread).is_empty()
            };
            needs.precedes_wait = about_to_wait.contains(step.thread);
            needs.switch = match step.point {
                Point::Before { access, .. } => conflicts(access),
                Point::After(access) => needs.precedes_wait || conflicts(access),
                Point::Call | Point::WeakExchange | Point::Wait(_) | Point::Block | Point::Silent => true,
            };

            about_to_wait = about_to_wait.without(step.thread);
            let access = match step.point {
                Point::After(access) => access,
                Point::Wait(address) => {
                    about_to_wait = about_to_wait.with(step.thread);
                    Access { address, is_write: true }
                }
                _ => continue,
            };
            let users = later.entry(access.address).or_default();
            users.all = users.all.with(step.thread);
            if access.is_write {
                users.writers = users.writers.with(step.thread);
            }
        }
        needs
    }
}

/// Returns a hash of each prefix of the steps. It omits addresses, which differ between executions.
fn fingerprints(steps: &[Step]) -> Vec<u64> {
    let mut hash = 0_u64;
    let extend = |step: &Step| {
        let kind = match step.point {
            Point::Call => 1,
            Point::Before { access, .. } => 2 + u64::from(access.is_write),
            Point::After(_) => 4,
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
/// The cost of a switch right after a write, or before the first access of a call. It matters only to memory that is
/// not atomic, as in a queue that publishes a slot before it fills it. So it is not combined with another preemption.
const MINOR: usize = 3;
/// Number of decisions after which a switch at a blocked thread has a cost, since threads may wake each other for ever.
const MAX_FREE_DEPTH: usize = 12;

const MAX_SYSTEMATIC_CALLS: usize = 6;
/// The schedules with one preemption may exceed the budget by this factor.
const FIRST_BOUND_FACTOR: usize = 10;
const EXECUTIONS_PER_RANDOM_RUN: usize = 8;
const RANDOM_ODDS: [u32; 4] = [8, 3, 20, 50];
const REPLAYS: usize = 3;
const MAX_RESTARTS: usize = 3;
const FNV_PRIME: u64 = 0x100_0000_01b3;
