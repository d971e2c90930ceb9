//! The histories of a register that are measured.

use super::{Line, Message};
use proofmark_history::{Event, Recording};
use std::sync::Mutex;
use std::thread;

#[derive(Clone, Copy, clap::ValueEnum)]
pub enum Case {
    /// All clients always have an operation pending. Each write has a new value.
    #[value(name = "history/register")]
    Overlapping,
    /// No two operations overlap, which is the easiest case for every checker.
    #[value(name = "history/register-in-turn")]
    InTurn,
    /// Like the first, but the last read returns an overwritten value.
    #[value(name = "history/register-violated")]
    Violated,
    /// Like the first, but some writes are never answered.
    #[value(name = "history/register-pending")]
    Pending,
    /// A recording of real threads.
    #[value(name = "history/register-threads")]
    Threads,
}

impl Case {
    /// Generates the history, with `each` operations of each client.
    pub(super) fn generate(self, clients: usize, each: usize) -> Vec<Line> {
        use Message::{Read, Value, Write, Written};
        match self {
            Self::Threads => threaded(clients, each),
            Self::Overlapping => seeded(clients, each, clients, 0),
            Self::InTurn => seeded(clients, each, 1, 0),
            Self::Pending => seeded(clients, each, clients, PENDING),
            Self::Violated => {
                let mut lines = seeded(clients, each, clients, 0);
                let stale_read = [Write(UNUSED), Written, Write(UNUSED + 1), Written, Read, Value(UNUSED)];
                lines.extend(stale_read.map(|message| Line { client: 0, message }));
                lines
            }
        }
    }
}

/// Generates a linearizable history in which `at_once` clients have operations under way. `pending` writes never get a
/// response, and their clients stop.
fn seeded(clients: usize, each: usize, at_once: usize, pending: usize) -> Vec<Line> {
    enum Doing {
        Asked(Message),
        Done(Message),
    }
    // Marsaglia's xorshift: any choice would do, as long as it is the same every time.
    let mut random = 0x2545_F491_4F6C_DD1D_u64;
    let mut below = |bound: usize| {
        random ^= random << 13;
        random ^= random >> 7;
        random ^= random << 17;
        usize::try_from(random % bound as u64).expect("it is below a bound")
    };
    let mut lines = Vec::new();
    let mut register = 0;
    let mut left = vec![each; clients];
    let mut doing: Vec<Option<Doing>> = (0..clients).map(|_| None).collect();
    let mut lost = 0;
    loop {
        let is_full = doing.iter().flatten().count() == at_once;
        let can_go_on = |client: &usize| if is_full { doing[*client].is_some() } else { left[*client] > 0 };
        let ready: Vec<_> = (0..clients).filter(can_go_on).collect();
        if ready.is_empty() {
            return lines;
        }
        let client = ready[below(ready.len())];
        doing[client] = match doing[client].take() {
            None => {
                let write = u32::try_from(lines.len()).expect("it is small");
                let asked = if below(2) == 0 { Message::Read } else { Message::Write(write) };
                lines.push(Line { client, message: asked });
                if lost < pending && below(clients * each / pending / 2) == 0 {
                    lines.push(Line { client: clients + lost, message: Message::Write(write) });
                    lost += 1;
                    // Every second one takes effect.
                    register = if lost % 2 == 0 { write } else { register };
                }
                Some(Doing::Asked(asked))
            }
            Some(Doing::Asked(Message::Write(value))) => {
                register = value;
                Some(Doing::Done(Message::Written))
            }
            Some(Doing::Asked(_)) => Some(Doing::Done(Message::Value(register))),
            Some(Doing::Done(message)) => {
                lines.push(Line { client, message });
                left[client] -= 1;
                None
            }
        };
    }
}

/// Records threads that share a register behind a mutex.
fn threaded(clients: usize, each: usize) -> Vec<Line> {
    let register = &Mutex::new(0);
    let recording = Recording::new();
    thread::scope(|scope| {
        for thread in 0..clients {
            let mut client = recording.client();
            scope.spawn(move || {
                for turn in 0..each {
                    let write = u32::try_from(thread * each + turn).expect("it is small");
                    let asked = if turn % 2 == 0 { Message::Write(write) } else { Message::Read };
                    client.call(asked, || {
                        // This makes calls overlap even on few processors.
                        thread::yield_now();
                        let mut held = register.lock().expect("no thread panics");
                        match asked {
                            Message::Write(value) => {
                                *held = value;
                                Message::Written
                            }
                            _ => Message::Value(*held),
                        }
                    });
                }
            });
        }
    });
    let history = recording.finish();
    let events = history.events().into_iter().map(|event| match event {
        Event::Invoked(id) => (history.client(id), history.operation(id)),
        Event::Answered(id) => (history.client(id), history.response(id)),
    });
    events.filter_map(|(client, message)| Some(Line { client: client?, message: *message? })).collect()
}

/// A value that is larger than all that a seeded history has.
const UNUSED: u32 = 1_000_000;
/// Number of writes that never get a response.
const PENDING: usize = 20;
