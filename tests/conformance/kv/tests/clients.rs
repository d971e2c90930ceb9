//! Clients of a state machine on a replicated log see one object, whatever fails.

use proofmark_conform::cluster::{Envelope, Event, Setup};
use proofmark_conform::history::{History, Linearizability, Sequential, linearize};
use proofmark_conform::sim::{self, Faults, Options};
use proofmark_core::{NodeId, Wait};
use proofmark_impl::raft::{self, Membership, Message, Raft};
use proofmark_impl::replicated::{
    Config, Operation, Proposal, Response, Server, SessionCommand, SessionOutput, Sessions, StateMachine,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::iter::repeat_n;
use std::ops::ControlFlow;
use std::time::Duration;

/// A register. A write returns the value that it replaces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Register(u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Command {
    Read,
    Write(u64),
}

impl StateMachine for Register {
    type Command = Command;
    type Output = u64;

    fn apply(&mut self, command: &Command) -> u64 {
        match *command {
            Command::Read => self.0,
            Command::Write(value) => std::mem::replace(&mut self.0, value),
        }
    }

    fn query(&self, command: &Command) -> Option<u64> {
        matches!(command, Command::Read).then_some(self.0)
    }
}

const SERVERS: u16 = 3;

/// Returns a state machine on three servers, whose clients ask for these commands. Each goes to the next server.
fn service<M: StateMachine + Default>(commands: Vec<M::Command>) -> Setup<Server<Raft<Proposal<M::Command>>, M>> {
    let ids = || (0..SERVERS).map(NodeId);
    let config = |id| {
        let mut log = raft::Config::new(id, Membership::new(ids(), []));
        let limits = &mut log.limits;
        (limits.message_bytes, limits.window_bytes, limits.window_messages) = (90, 170, 4);
        (limits.keep_entries, limits.snapshot_part_bytes) = (0, 1);
        Config { id, log, snapshot_every: 5 }
    };
    let operations = (0..).zip(commands).map(|(id, command)| Operation { id, command });
    let requests = ids().cycle().zip(operations).collect();
    Setup { configs: ids().map(config).collect(), requests, at_any_time: None, crashes: u32::MAX }
}

impl Sequential for Register {
    type State = Self;
    type Operation = Command;
    type Response = u64;

    fn initial(&self) -> Self {
        Self::default()
    }

    fn after(&self, state: &Self, command: &Command, output: Option<&u64>) -> Option<Self> {
        let mut after = *state;
        let expected = after.apply(command);
        output.is_none_or(|output| *output == expected).then_some(after)
    }
}

fn between(least: u64, most: u64) -> Wait {
    Wait { least: Duration::from_millis(least), most: Duration::from_millis(most) }
}

/// Counts of the answers to clients in the runs of all seeds, and the runs with wrong ones.
#[derive(Default)]
struct Seen {
    answered: usize,
    /// The answers to operations that had one.
    answered_again: usize,
    snapshots: usize,
    /// The runs whose answers are not those of one register.
    wrong: Vec<u64>,
}

/// Simulates clients of a register. Each request has the number of its operation, which may be repeated. `command`
/// returns the command that is sent for an operation, and `value` the value in an answer.
fn simulate<M: StateMachine + Default>(
    requests: &[u64],
    command: fn(u64) -> M::Command,
    value: fn(&M::Output) -> Option<u64>,
) -> Seen {
    let service = service::<M>(requests.iter().copied().map(command).collect());
    let mut seen = Seen::default();
    for seed in 0..200 {
        let options = Options {
            seed,
            faults: Faults::all(),
            latency: between(1, 40),
            requests: 0,
            pause: between(0, 100),
            aftermath: between(0, 2_000),
            most_events: 50_000,
            most_time: Duration::from_secs(30),
        };
        let (mut history, mut operations) = (History::new(), BTreeMap::new());
        sim::simulate(&service, &options, &mut |happening| {
            // A node that stops over a request may have written it.
            let cause = if let Event::Torn { cause, .. } = happening.event { cause } else { happening.event };
            if let Event::Request(_, Operation { id, .. }) = cause {
                let operation = requests[*id as usize];
                operations.entry(operation).or_insert_with(|| history.invoke(of_register(operation)));
            }
            seen.snapshots += usize::from(matches!(
                happening.event,
                Event::Receive(Envelope { message: Message::InstallSnapshot { is_last: true, .. }, .. })
            ));
            for reply in happening.replies {
                if let Response::Done { id, output } = reply
                    && let Some(value) = value(output)
                {
                    let is_first = history.respond(operations[&requests[*id as usize]], value);
                    *if is_first { &mut seen.answered } else { &mut seen.answered_again } += 1;
                }
            }
            ControlFlow::Continue(())
        });
        if !matches!(linearize(&Register::default(), &history, 1_000_000), Linearizability::Linearizable(_)) {
            seen.wrong.push(seed);
        }
    }
    seen
}

/// The command of an operation. Each write has another value.
fn of_register(operation: u64) -> Command {
    if operation.is_multiple_of(3) { Command::Read } else { Command::Write(operation) }
}

#[test]
fn clients_see_one_object() {
    let requests: Vec<_> = (0..180).collect();
    let seen = simulate::<Register>(&requests, of_register, |&value| Some(value));
    assert_eq!((seen.wrong, seen.answered_again), (Vec::new(), 0));
    assert!(seen.answered > 5_000, "{} operations were answered", seen.answered);
    assert!(seen.snapshots > 100, "{} snapshots arrived", seen.snapshots);
}

/// The number of clients that repeat their commands.
const CLIENTS: u64 = 4;

/// Requests of clients that ask all servers for each of their operations, and then again.
fn repeated() -> Vec<u64> {
    let of_client = |operation| repeat_n(operation, SERVERS.into());
    let round = |first| (first..first + CLIENTS).flat_map(of_client);
    (0..15).map(|number| number * CLIENTS).flat_map(|first| round(first).chain(round(first))).collect()
}

#[test]
fn with_sessions_a_repeated_command_takes_effect_once() {
    // The first operations open the sessions, whose identifiers begin with 1.
    let command = |operation: u64| match operation.checked_sub(CLIENTS) {
        None => SessionCommand::Open { most: 100 },
        Some(number) => {
            SessionCommand::Apply { session: operation % CLIENTS + 1, number, command: of_register(operation) }
        }
    };
    let value = |output: &SessionOutput<u64>| if let SessionOutput::Done(value) = output { Some(*value) } else { None };
    let seen = simulate::<Sessions<Register>>(&repeated(), command, value);
    assert!(seen.wrong.is_empty(), "wrong runs: {:?}", seen.wrong);
    assert!(seen.answered > 5_000, "{} operations were answered", seen.answered);
    assert!(seen.answered_again > 1_000, "{} operations were answered again", seen.answered_again);
}

#[test]
fn without_sessions_a_repeated_command_may_take_effect_twice() {
    let seen = simulate::<Register>(&repeated(), of_register, |&value| Some(value));
    assert!(seen.wrong.len() > 100, "{} runs are wrong", seen.wrong.len());
}
