//! A run that measures the cost of a decision, and the time to replace a leader.

use crate::nodes::checker::{Checked, FailureKind, GoalChoices};
use crate::nodes::event::Event;
use crate::nodes::recovery::{deliver_all, make_requests, reach_goals};
use crate::nodes::world::World;

#[derive(Clone, Copy, Default)]
pub(crate) struct Measures {
    pub(crate) messages: u64,
    pub(crate) decisions: u64,
    pub(crate) failover: Option<Failover>,
}

/// The time from the crash of a leader to the next decision.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Failover {
    Nanos(u64),
    Never,
}

pub(crate) fn run(world: &mut World<'_>, measures: &mut Measures) -> Checked {
    match measure(world, measures) {
        // Only the recovery judges goals, since a trace could not repeat these.
        Err(failure) if failure.kind == FailureKind::Liveness => Ok(()),
        result => result,
    }
}

fn measure(world: &mut World<'_>, measures: &mut Measures) -> Checked {
    deliver_all(world)?;
    reach_goals(world, world.cluster.requesters())?;
    let first_messages = world.counts.messages;
    let first_decisions = world.cluster.decisions;

    for _ in 0..GOALS {
        let requesters = match world.cluster.leaders.last() {
            Some(&leader) if world.test.clients == 0 && world.test.has_log() => leader..leader + 1,
            _ => world.cluster.requesters(),
        };
        reach_goals(world, requesters)?;
    }
    // A protocol for a single value has only its first decision.
    if world.cluster.decisions == first_decisions {
        *measures = Measures { messages: first_messages, decisions: first_decisions as u64, failover: None };
        return Ok(());
    }
    measures.messages = world.counts.messages - first_messages;
    measures.decisions = (world.cluster.decisions - first_decisions) as u64;
    measure_failover(world, measures)
}

fn measure_failover(world: &mut World<'_>, measures: &mut Measures) -> Checked {
    let Some(&leader) = world.cluster.leaders.last() else { return Ok(()) };
    // One of two nodes is no majority.
    if world.cluster.servers < 3 {
        return Ok(());
    }
    // The contract may allow either of these, or none.
    world.take(Event::Crash { node: leader, random: 0 })?;
    world.take(Event::Stop(leader))?;
    if world.cluster.is_running(leader) {
        return Ok(());
    }

    for checker in &mut world.checkers {
        checker.set_goal(GoalChoices::default());
    }
    let start = world.time;
    let decisions = world.cluster.decisions;
    measures.failover = Some(Failover::Never);
    while world.time - start < MAX_TIMEOUTS * world.test.longest_timeout {
        deliver_all(world)?;
        // In some protocols, only a request leads to an election.
        let is_overdue = world.time - start > 5 * world.test.longest_timeout;
        make_requests(world, world.cluster.requesters(), is_overdue || !world.cluster.leaders.is_empty())?;
        if world.cluster.decisions > decisions {
            measures.failover = Some(Failover::Nanos(world.time - start));
            break;
        }
        world.take(Event::Wait)?;
    }
    Ok(())
}

/// Number of goals over which messages are counted.
const GOALS: usize = 10;
/// Number of longest timeouts after which a leader counts as irreplaceable.
pub(crate) const MAX_TIMEOUTS: u64 = 20;
