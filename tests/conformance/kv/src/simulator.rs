//! A cluster in simulated time. A seed determines the whole run.
//!
//! The fault plan, its shrinker and the random numbers come from `proofmark_scenario`. The scheduler of
//! `proofmark_conform` is not used, because it has no clients that react to answers, and its nodes never restart from
//! checkpoints. Nor is `proofmark_sim`, since the shipped program cannot contain tokio's `test-util`.

mod clients;
mod faults;
mod hosts;
mod lockers;
mod random;
mod settings;
mod sharded;
mod shrink;
mod tuning;
mod unsharded;
mod world;

pub(crate) use sharded::{AGREEMENT, CHECKPOINTS, FEW_MOVES, ISOLATION};

use crate::history::LAST_VOTER;
use crate::recording::{PAUSE, POWER_LOSS, REMOVAL, Recording};
use crate::tally::{self, Checked, Part, Tally};
use crate::trace::Recorder;
use crate::{Load, locks, mutants, paxos_trace};
use proofmark_check::Watch;
use proofmark_check::internal::panic_text;
use proofmark_conform::internal::{Plan, Suite};
use proofmark_conform::links::{Link, judge_seeds};
use proofmark_conform::outcome::Conformance;
use proofmark_conform::sim::Fault;
use proofmark_impl::kv::{Entry, Node, Protocol};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::Raft;
use proofmark_input::names::InputError;
use proofmark_row::MutantEntry;
use sharded::Sharded;
use std::ops::ControlFlow;
use std::panic::{catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use unsharded::Unsharded;
use world::NewRecorder;

pub(crate) struct Simulator(pub(crate) Load);

impl Suite for Simulator {
    fn name(&self) -> &'static str {
        match self.0 {
            Load::Store => "kv.simulator",
            Load::Locks => "lock-cluster.simulator",
            Load::Shards => "shards.simulator",
        }
    }

    fn about(&self) -> &'static str {
        "The nodes of the store with a simulated network, clock and disk. A seed determines the run."
    }

    fn links(&self) -> &'static [Link] {
        if self.0 == Load::Shards { &[Link::ClientHistories] } else { &[Link::TraceValidation, Link::ClientHistories] }
    }

    fn mutants(&self) -> Vec<MutantEntry> {
        match self.0 {
            Load::Store => {
                let of_node = mutants::rows(mutants::OF_STORE, SEEDS);
                of_node.into_iter().chain(mutants::rows(mutants::OF_PAXOS, SEEDS)).collect()
            }
            Load::Locks => {
                let of_node = mutants::rows(mutants::OF_LOCK_HOST, SEEDS);
                of_node.into_iter().chain(mutants::rows(mutants::OF_LOCKS, SEEDS)).collect()
            }
            Load::Shards => mutants::rows(mutants::OF_SHARDS, SEEDS),
        }
    }

    fn run(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String> {
        let mut results = Vec::new();
        for part in Part::all(self.name(), self.0, plan) {
            results.extend(run_part(&part, watch)?);
        }
        Ok(results)
    }
}

fn run_part(part: &Part<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String> {
    let Part { protocol, plan, .. } = part;
    let first_failure = AtomicU64::new(u64::MAX);
    let simulate = |seed| {
        // Only the least seed that fails is reported, and a wrong history can take long to check.
        if seed > first_failure.load(Ordering::Relaxed) {
            return Ok(None);
        }
        let recording = catch_unwind(|| run(&faults::plan(seed, part.load), part)).unwrap_or_else(|panic| {
            resume_unwind(Box::new(format!("seed {seed} on {protocol}: {}", panic_text(&*panic).unwrap_or_default())))
        });
        let checked = Checked::new(seed, recording, part).map_err(InputError::new)?;
        if checked.results.iter().any(tally::is_failure) {
            first_failure.fetch_min(seed, Ordering::Relaxed);
        }
        Ok(Some(checked))
    };
    let of_load = match part.load {
        Load::Store => &OF_STORE[..],
        Load::Locks => &[LAST_VOTER],
        Load::Shards => &[&OF_SHARDS[..], &sharded::EVENTS].concat(),
    };
    let mut tally = Tally::new(part, &FAULTS, &[&[PAUSE, POWER_LOSS, REMOVAL], of_load].concat());
    let (seeds, mut done) = (plan.seeds.end - plan.seeds.start, 0);
    let take = |runs: Vec<Option<Checked>>| {
        for run in runs.into_iter().flatten() {
            done += 1;
            tally.add(run);
            if tally.has_failed() {
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(tally.steps())
    };
    judge_seeds(&plan.seeds, watch, simulate, take).map_err(|error| error.to_string())?;
    let mut results = tally.finish(done < seeds, seeds > 1);
    // `mutants` keeps no recordings, and shows only the seed and the evidence.
    if plan.keeps_recordings {
        for result in &mut results {
            shrink::shrink(result, part, watch);
        }
    }
    Ok(results)
}

fn run(faults: &proofmark_scenario::Plan, Part { protocol, load, plan, .. }: &Part<'_>) -> Recording {
    if *load == Load::Shards {
        return Sharded::world(faults, mutants::planted(mutants::OF_SHARDS, plan.mutant)).run();
    }
    let of_node = if *load == Load::Store { mutants::OF_STORE } else { mutants::OF_LOCK_HOST };
    let planted = (mutants::planted(of_node, plan.mutant), mutants::planted(mutants::OF_LOCKS, plan.mutant));
    let needs_trace = plan.keeps_recordings || plan.links.contains(&Link::TraceValidation);
    match protocol {
        Protocol::Raft => {
            let new: NewRecorder<Node<Raft<Entry>>> = match load {
                Load::Store | Load::Shards => {
                    |id, trace| Box::new(Recorder::new(id, move |line| drop(trace.send(line))))
                }
                Load::Locks => |_, trace| Box::new(locks::trace::Recorder::new(move |line| drop(trace.send(line)))),
            };
            Unsharded::world(faults, *load, planted, needs_trace.then_some(new)).run()
        }
        Protocol::Paxos => {
            let new: NewRecorder<Node<Paxos<Entry>>> = match load {
                Load::Store | Load::Shards => {
                    |id, trace| Box::new(paxos_trace::Recorder::new(id, move |line| drop(trace.send(line))))
                }
                Load::Locks => |_, trace| Box::new(locks::trace::Recorder::new(move |line| drop(trace.send(line)))),
            };
            let mut world = Unsharded::world(faults, *load, planted, needs_trace.then_some(new));
            for host in &mut world.hosts {
                host.config.server.log.planted = mutants::planted(mutants::OF_PAXOS, plan.mutant);
            }
            world.run()
        }
    }
}

const SEEDS: &str = "all seeds";
/// The events that must occur with the clients of the store.
const OF_STORE: [&str; 6] = [
    LAST_VOTER,
    hosts::RECOVERED_CHECKPOINT,
    clients::LONG_DOWNLOAD,
    hosts::OVERTAKEN_CHECKPOINT,
    hosts::INSTALLED_SNAPSHOT,
    clients::URLS,
];
/// The same for the sharded store, besides those of its transactions and moves.
const OF_SHARDS: [&str; 6] = [
    clients::LONG_DOWNLOAD,
    clients::ENDED_SESSION,
    hosts::RECOVERED_CHECKPOINT,
    hosts::OVERTAKEN_CHECKPOINT,
    hosts::DECODED_SNAPSHOT,
    faults::LOSS,
];
const FAULTS: [Fault; 7] = [
    Fault::Loss,
    Fault::Duplication,
    Fault::Delay,
    Fault::Partition,
    Fault::OneWayPartition,
    Fault::Crash,
    Fault::TornWrite,
];
