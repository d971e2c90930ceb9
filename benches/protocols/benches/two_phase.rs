//! The workload of two-phase commit: one coordinator, whose resources and log answer at once.

use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time};
use proofmark_protocols::two_phase::Decision;
use proofmark_protocols::two_phase::resources::{Config, Message, Record, Request, ResourceCoordinator};
use std::hint::black_box;
use std::io;
use std::time::{Duration, Instant};

/// Returns the time in which a new coordinator commits these transactions, `clients` at a time, across two resources.
pub(crate) fn time(clients: usize, transactions: usize) -> Duration {
    let (mut coordinator, mut effects) = ResourceCoordinator::recover(&Config::new(NodeId(0), RESOURCES), &[]);
    run_until_idle(&mut coordinator, &mut effects);

    let start = Instant::now();
    let mut committed = 0;
    for _ in 0..transactions / clients {
        for ticket in 0..clients as u64 {
            coordinator.step_into(Time::default(), Input::Request(Request::new(ticket, RESOURCES)), &mut effects);
        }
        committed += run_until_idle(&mut coordinator, &mut effects);
    }
    let elapsed = start.elapsed();

    assert_eq!(committed, transactions);
    assert_eq!(coordinator.in_doubt().count(), 0);
    elapsed
}

/// Answers all calls, and returns the number of commits.
fn run_until_idle(coordinator: &mut ResourceCoordinator, effects: &mut Effects<ResourceCoordinator>) -> usize {
    use Message::{Commit, Committed, Prepare, Started, Yes};
    let mut committed = 0;
    let mut outputs = Vec::new();
    while effects.outputs() > 0 {
        outputs.extend(effects.drain(&mut NoDisk).expect("this log never fails"));
        for output in outputs.drain(..) {
            let (from, message) = match output {
                Output::Send { to, message: Started } => (to, Started),
                Output::Send { to, message: Prepare { transaction, .. } } => (to, Yes { transaction }),
                Output::Send { to, message: Commit { transaction } } => (to, Committed { transaction }),
                Output::Reply(reply) => {
                    committed += usize::from(reply.decision == Decision::Commit);
                    continue;
                }
                _ => continue,
            };
            coordinator.step_into(Time::default(), Input::Receive { from, message }, effects);
        }
    }
    committed
}

/// A log that drops its records.
struct NoDisk;

impl Log<Record> for NoDisk {
    fn append(&mut self, records: &[Record]) -> io::Result<()> {
        black_box(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

const RESOURCES: [NodeId; 2] = [NodeId(1), NodeId(2)];
