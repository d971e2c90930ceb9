//! Runs one of Stateright's searches in a second process of this program.

mod model;

use crate::child;
use crate::measurement::{Counts, Outcome};
use anyhow::Result;
use clap::ValueEnum;
use model::TwoPhase;
use proofmark_bench_runner::options::name;
use stateright::{Checker, Model};
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, thread};

const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// The order of a search.
#[derive(Clone, Copy, ValueEnum)]
pub enum Order {
    BreadthFirst,
    DepthFirst,
}

/// Runs [`search`] in a child process.
pub fn measure(participants: u32, order: Order, limit: Duration, directory: &Path) -> Result<Outcome> {
    let mut command = Command::new(env::current_exe()?);
    command.args(["--stateright-search", &participants.to_string(), "--stateright-order", &name(&order)]);
    child::run(&mut command, directory, Some(limit))?.outcome(|line| serde_json::from_str(line).ok())
}

/// Searches on all cores. Prints [`Counts`] as a line of JSON at intervals and at the end.
///
/// # Panics
/// If a property does not hold.
pub fn search(participants: u32, order: Order) -> Result<()> {
    let threads = thread::available_parallelism()?.get();
    let builder = TwoPhase::new(participants).checker().threads(threads);
    match order {
        Order::BreadthFirst => report_until_finished(builder.spawn_bfs()),
        Order::DepthFirst => report_until_finished(builder.spawn_dfs()),
    }
}

fn report_until_finished(mut checker: impl Checker<TwoPhase>) -> Result<()> {
    let workers = checker.handles();
    let (running, finished) = mpsc::channel::<()>();
    let waiter = thread::spawn(move || {
        let _running = running;
        workers.into_iter().try_for_each(thread::JoinHandle::join).expect("no worker panics");
    });
    loop {
        let is_finished = finished.recv_timeout(PROGRESS_INTERVAL) != Err(RecvTimeoutError::Timeout);
        let counts = Counts { generated: checker.state_count() as u64, distinct: checker.unique_state_count() as u64 };
        println!("{}", serde_json::to_string(&counts)?);
        if is_finished {
            break;
        }
    }
    waiter.join().expect("no worker panics");
    checker.assert_properties();
    Ok(())
}
