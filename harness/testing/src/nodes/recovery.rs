//! The end of a run: without faults, the nodes must reach the goals of their specifications.
//!
//! All clocks run together, and each message arrives before the next timer fires. No protocol can ask for more, so a
//! failure here is not one of timing.

use crate::nodes::Fault;
use crate::nodes::checker::{Checked, Failure, FailureKind, GoalChoices};
use crate::nodes::event::{Event, RANDOM_LIMIT};
use crate::nodes::links::members;
use crate::nodes::world::World;
use fastrand::Rng;
use std::ops::Range;

/// Number of longest timeouts within which the nodes must reach the goals, or come closer to them.
const PATIENCE: u64 = 200;
/// Number of longest timeouts without that, from which a node returns if it may no longer stay down. An earlier look
/// would often bring one back because of a passing state, such as an election.
const RECALL_TIMEOUTS: u64 = 10;
/// Number of longest timeouts for which a goal that must last is watched.
const STABLE_TIMEOUTS: u64 = 2;

/// Repairs all faults, and requires the goals.
pub(crate) fn recover(world: &mut World<'_>) -> Checked {
    world.cluster.story.end_faults();
    world.take(Event::Resume)?;
    for node in 0..world.cluster.size() {
        world.take(Event::Restart(node))?;
    }
    repair_links(world)?;

    match require_goals(world) {
        // A node could not return when it was needed, so the run has left the contract.
        Err(failure) if failure.kind == FailureKind::Liveness && missed_node(world).is_some() => Ok(()),
        result => result,
    }
}

fn repair_links(world: &mut World<'_>) -> Checked {
    for link in members(world.broken) {
        let (a, b) = world.links.ends(link);
        world.take(Event::Connect(a, b))?;
    }
    for link in members(world.links.delayed) {
        world.links.delay(link, 0);
    }
    deliver_all(world)
}

fn missed_node(world: &World<'_>) -> Option<usize> {
    (0..world.cluster.size()).find(|&node| world.is_missed(node))
}

fn require_goals(world: &mut World<'_>) -> Checked {
    let must_last = world.checkers.iter().any(|checker| checker.must_goal_last());
    let stable_timeouts = if must_last { STABLE_TIMEOUTS } else { 0 };
    // The seed survives shrinking, and is in a pin.
    let mut rng = Rng::with_seed(!world.seed);
    let requesters = world.cluster.requesters();
    let choices = GoalChoices { random: rng.u64(..RANDOM_LIMIT), coordinator: Some(rng.usize(requesters.clone())) };
    reach_and_keep_goals(world, requesters, choices, stable_timeouts)?;

    if world.test.log.must_catch_up_when_idle() {
        catch_up_without_requests(world)?;
    }

    // Messages that multiply must not pass just because the goals were reached first. They end as a flood.
    let mut limit = LARGE_BACKLOG;
    while world.links.in_flight > limit {
        limit = world.links.in_flight * 5 / 4;
        deliver_all(world)?;
    }
    Ok(())
}

/// Sets new goals, and makes requests at these nodes until all are reached.
pub(crate) fn reach_goals(world: &mut World<'_>, requesters: Range<usize>) -> Checked {
    reach_and_keep_goals(world, requesters, GoalChoices::default(), 0)
}

fn reach_and_keep_goals(
    world: &mut World<'_>,
    requesters: Range<usize>,
    choices: GoalChoices,
    stable_timeouts: u64,
) -> Checked {
    for checker in &mut world.checkers {
        checker.set_goal(choices);
    }

    let timeout = world.test.longest_timeout;
    let start = world.time;
    let max_inputs = world.counts.inputs + MAX_INPUTS;
    let patience = PATIENCE * timeout;
    let mut next_retry = start;
    let mut stall = Stall::new(world);
    loop {
        let stalled = stall.duration(world);
        // A request at the last moment would be blamed for not having ended.
        let is_retry_due = world.time >= next_retry && stalled < patience / 10 * 9;
        if is_retry_due {
            // The pauses grow, since a request may restart a timer that has to expire.
            next_retry = world.time + timeout / 2 + (world.time - start).min(patience) / 8;
        }
        make_requests(world, requesters.clone(), is_retry_due)?;

        if let Some(failure) = world.checkers.iter().find_map(|checker| checker.missed_goal()) {
            return Err(failure);
        }
        let result = check_goals(world).and_then(|()| keep_goals(world, stable_timeouts * timeout));
        let Err(mut failure) = result else { return Ok(()) };
        if failure.kind != FailureKind::Liveness {
            return Err(failure);
        }
        if stall.recall_node(world)? {
            continue;
        }
        let is_late = stall.duration(world) >= patience;
        if is_late || world.counts.inputs > max_inputs {
            if world.test.code.timer.is_some() {
                let time = world.test.time_text((world.time - start).min(patience));
                failure.detail = format!("{} within {time} without faults", failure.detail);
            }
            if !is_late {
                return Err(too_busy(&failure));
            }
            return Err(failure);
        }

        world.take(Event::Wait)?;
        deliver_all(world)?;
    }
}

/// Lets time pass until all members have the whole log.
fn catch_up_without_requests(world: &mut World<'_>) -> Checked {
    let Some(index) = world.checkers.iter_mut().position(|checker| checker.set_idle_goal()) else { return Ok(()) };
    let patience = PATIENCE * world.test.longest_timeout;
    let max_inputs = world.counts.inputs + MAX_INPUTS;

    let mut stall = Stall::new(world);
    while let Err(mut failure) = world.checkers[index].check_goal(&mut world.cluster) {
        if failure.kind != FailureKind::Liveness {
            return Err(failure);
        }
        if stall.recall_node(world)? {
            continue;
        }
        let is_late = stall.duration(world) >= patience;
        if is_late || world.counts.inputs > max_inputs {
            if !is_late {
                return Err(too_busy(&failure));
            }
            failure.detail.push_str(" after the last request");
            failure.is_lag_when_idle = true;
            return Err(failure);
        }

        world.take(Event::Wait)?;
        deliver_all(world)?;
    }
    Ok(())
}

#[expect(clippy::unnecessary_box_returns, reason = "the box keeps the result of each step small")]
fn too_busy(missed: &Failure) -> Box<Failure> {
    let detail = format!("{}, and the nodes take too many steps for the test to wait longer", missed.detail);
    Failure::new(FailureKind::Incomplete, "flood", detail)
}

/// Measures the time for which the nodes have come no closer to their goals.
struct Stall {
    progress: usize,
    since: u64,
}

impl Stall {
    fn new(world: &World<'_>) -> Self {
        Self { progress: world.checkers.iter().map(|checker| checker.progress()).sum(), since: world.time }
    }

    fn duration(&mut self, world: &World<'_>) -> u64 {
        let now = Self::new(world);
        if now.progress != self.progress {
            *self = now;
        }
        world.time - self.since
    }

    /// Restarts a node that the others may be waiting for, and gives them their time anew. Returns whether it has.
    fn recall_node(&mut self, world: &mut World<'_>) -> Result<bool, Box<Failure>> {
        if self.duration(world) < RECALL_TIMEOUTS * world.test.longest_timeout || !world.allows(Fault::Restart) {
            return Ok(false);
        }
        let Some(node) = missed_node(world) else { return Ok(false) };
        world.take(Event::Recall(node))?;
        repair_links(world)?;
        *self = Self::new(world);
        Ok(true)
    }
}

/// Makes the requests that the goals need, one at a time.
pub(crate) fn make_requests(world: &mut World<'_>, requesters: Range<usize>, is_retry_due: bool) -> Checked {
    for specification in 0..world.checkers.len() {
        for node in requesters.clone() {
            // A first request may call for a second, as an acquisition does for a release.
            for is_due in [is_retry_due, false] {
                if !world.checkers[specification].needs_request(&world.cluster, node, is_due) {
                    break;
                }
                let random = world.checkers[specification].random_for_goal();
                world.take(Event::Request { node, specification, random })?;
                deliver_all(world)?;
            }
        }
    }
    Ok(())
}

/// Delivers messages until there are none. It gives up after a while, since some protocols never fall silent.
pub(crate) fn deliver_all(world: &mut World<'_>) -> Checked {
    let size = world.cluster.size();
    for _ in 0..4 * world.links.in_flight + 20 * size * size {
        let Some(id) = world.links.oldest(world.links.ready & !world.unreachable) else { break };
        world.take(Event::Deliver(id))?;
    }
    Ok(())
}

fn check_goals(world: &mut World<'_>) -> Checked {
    world.checkers.iter_mut().try_for_each(|checker| checker.check_goal(&mut world.cluster))
}

/// Lets time pass without requests, and requires the goals that must last.
fn keep_goals(world: &mut World<'_>, nanos: u64) -> Checked {
    let end = world.time + nanos;
    let max_inputs = world.counts.inputs + MAX_INPUTS;
    while world.time < end {
        if world.counts.inputs > max_inputs {
            let detail =
                "the nodes take too many steps for the test to see whether an `eventually` stays true".to_owned();
            return Err(Failure::new(FailureKind::Incomplete, "flood", detail));
        }
        world.take(Event::Wait)?;
        deliver_all(world)?;
        for checker in world.checkers.iter_mut().filter(|checker| checker.must_goal_last()) {
            checker.check_goal(&mut world.cluster)?;
        }
    }
    Ok(())
}

/// Number of messages in flight from which a run does not end while they multiply.
const LARGE_BACKLOG: usize = 1_000;
/// The most inputs for one goal.
const MAX_INPUTS: u64 = 2_000_000;
