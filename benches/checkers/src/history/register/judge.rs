//! The check of one history by one checker, in a child process.

use super::{Line, Message};
use anyhow::{Result, anyhow};
use proofmark_bench_runner::print_line;
use proofmark_check::memory;
use proofmark_history::{History, Linearizability, OperationId, Sequential, linearize};
use serde::{Deserialize, Serialize};
use stateright::semantics::register::{self, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};
use std::time::{Duration, Instant};
use std::{io, process, thread};
use todc_utils::linearizability::WGLChecker;
use todc_utils::linearizability::history::{Action, History as TodcHistory};
use todc_utils::specifications::register::{RegisterOperation, RegisterSpecification};

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Checker {
    Proofmark,
    /// Wing and Gong's search with Lowe's cache.
    #[value(name = "todc-utils 0.1")]
    Todc,
    /// Stateright's tester, which remembers no configurations.
    #[value(name = "stateright 0.31")]
    Stateright,
}

/// The measurements of one process that has checked a history.
#[derive(Serialize, Deserialize)]
pub struct Judged {
    /// The verdict, unless the checker was stopped.
    pub linearizable: Option<bool>,
    /// The time from the history in the checker's own form to the verdict.
    pub seconds: f64,
    pub peak_memory_bytes: u64,
}

impl Checker {
    /// Checks the history on standard input, and prints the measurements.
    pub fn judge_standard_input(self) -> Result<()> {
        let lines: Vec<Line> = serde_json::from_reader(io::stdin().lock())?;
        let start = Instant::now();
        thread::spawn(move || exit_at_limit(start));
        // Stateright's search recurses once for each operation.
        let judge = thread::Builder::new().stack_size(1 << 30).spawn(move || self.judge(&lines))?;
        print_line(&judge.join().map_err(|_| anyhow!("the checker has panicked"))?);
        Ok(())
    }

    fn judge(self, lines: &[Line]) -> Judged {
        match self {
            Self::Proofmark => {
                let history = our_history(lines);
                Judged::measure(|| match linearize(&Register, &history, u64::MAX) {
                    Linearizability::Linearizable(_) => true,
                    Linearizability::NotLinearizable { .. } => false,
                    Linearizability::Unknown => unreachable!("the budget is unlimited"),
                })
            }
            Self::Todc => {
                let history = TodcHistory::from_actions(todc_actions(lines));
                Judged::measure(|| WGLChecker::<RegisterSpecification<u32>>::is_linearizable(history))
            }
            Self::Stateright => {
                let tester = stateright_tester(lines);
                Judged::measure(|| tester.is_consistent())
            }
        }
    }
}

impl Judged {
    fn measure(check: impl FnOnce() -> bool) -> Self {
        let start = Instant::now();
        Self::since(start, Some(check()))
    }

    fn since(start: Instant, linearizable: Option<bool>) -> Self {
        Self { linearizable, seconds: start.elapsed().as_secs_f64(), peak_memory_bytes: memory::high_water() }
    }
}

/// Ends the process without a verdict when it reaches the limit of time or memory.
fn exit_at_limit(start: Instant) {
    while start.elapsed() < TIME_LIMIT && memory::resident() < MEMORY_LIMIT {
        thread::sleep(Duration::from_millis(20));
    }
    print_line(&Judged::since(start, None));
    process::exit(0);
}

/// A register that holds 0 at first.
struct Register;

impl Sequential for Register {
    type State = u32;
    type Operation = Message;
    type Response = Message;

    fn initial(&self) -> u32 {
        0
    }

    fn after(&self, state: &u32, asked: &Message, answered: Option<&Message>) -> Option<u32> {
        match (asked, answered) {
            (Message::Write(value), _) => Some(*value),
            (_, Some(Message::Value(seen))) => (seen == state).then_some(*state),
            _ => Some(*state),
        }
    }

    fn only_reads(&self, asked: &Message, _: Option<&Message>) -> bool {
        matches!(asked, Message::Read)
    }
}

fn our_history(lines: &[Line]) -> History<Message, Message> {
    let mut history = History::new();
    let mut asked: Vec<Option<OperationId>> = Vec::new();
    for &Line { client, message } in lines {
        asked.resize(asked.len().max(client + 1), None);
        match message {
            Message::Read | Message::Write(_) => asked[client] = Some(history.invoke_by(client, message)),
            Message::Value(_) | Message::Written => drop(asked[client].map(|id| history.respond(id, message))),
        }
    }
    history
}

/// Converts a history for todc-utils. It has no pending operations, so they are answered at the end, as in its example.
fn todc_actions(lines: &[Line]) -> Vec<(usize, Action<RegisterOperation<u32>>)> {
    use Action::{Call, Response};
    use RegisterOperation::{Read, Write};
    let mut asked: Vec<Option<u32>> = Vec::new();
    let mut actions = Vec::new();
    for &Line { client, message } in lines {
        asked.resize(asked.len().max(client + 1), None);
        actions.push(match message {
            Message::Read => (client, Call(Read(None))),
            Message::Value(value) => (client, Response(Read(Some(value)))),
            Message::Write(value) => {
                asked[client] = Some(value);
                (client, Call(Write(value)))
            }
            Message::Written => (client, Response(Write(asked[client].take().expect("it was asked")))),
        });
    }
    let unanswered = asked.into_iter().enumerate().filter_map(|(client, value)| Some((client, value?)));
    actions.extend(unanswered.map(|(client, value)| (client, Response(Write(value)))));
    actions
}

fn stateright_tester(lines: &[Line]) -> LinearizabilityTester<usize, register::Register<u32>> {
    let mut tester = LinearizabilityTester::new(register::Register(0));
    for &Line { client, message } in lines {
        let known = match message {
            Message::Read => tester.on_invoke(client, RegisterOp::Read),
            Message::Write(value) => tester.on_invoke(client, RegisterOp::Write(value)),
            Message::Value(value) => tester.on_return(client, RegisterRet::ReadOk(value)),
            Message::Written => tester.on_return(client, RegisterRet::WriteOk),
        };
        known.expect("a client waits for its answer");
    }
    tester
}

const TIME_LIMIT: Duration = Duration::from_mins(2);
/// Memory limit of a checker, in bytes.
const MEMORY_LIMIT: u64 = 6 << 30;
