//! Describes an execution: the accesses around each switch of threads, with their values and places.

use super::state::MAIN;
use crate::explorer::frames::{self, Frame};
use crate::explorer::tracer::{Note, Trace};
use crate::timeline::Site;
use proofmark_check::text::{duration, plural};
use proofmark_hooks::AtomicKind;
use std::backtrace::Backtrace;
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

pub(super) struct Recorder {
    now: Box<dyn Fn() -> usize + Send>,
    entries: Vec<Entry>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Event {
    Atomic {
        address: usize,
        kind: AtomicKind,
        old: u64,
        new: u64,
    },
    Value {
        address: usize,
        is_write: bool,
    },
    Waits {
        address: usize,
    },
    Wakes {
        address: usize,
        woken: usize,
    },
    WakesSpuriously {
        address: usize,
    },
    FailsSpuriously,
    Sleeps(Duration),
    Expires,
    Spawns,
    Joins,
    Spins,
    Panics,
    /// A future is not ready.
    Pending,
    WakesTask,
    /// The thread is preempted. The next event is no event of its own, but says what the thread was about to do.
    Pauses,
    Intends {
        address: usize,
        kind: AtomicKind,
    },
    IntendsWake {
        address: usize,
    },
    Continues,
}

struct Entry {
    thread: usize,
    /// Time of the next invocation or response.
    time: usize,
    event: Event,
    /// The access before which a thread has paused.
    intent: Option<Event>,
    stack: Backtrace,
}

impl Recorder {
    pub(super) fn new(now: Box<dyn Fn() -> usize + Send>) -> Self {
        Self { now, entries: Vec::new() }
    }

    pub(super) fn record(&mut self, thread: usize, event: Event) {
        if let Some(last @ Entry { event: Event::Pauses, intent: None, .. }) = self.entries.last_mut() {
            last.intent = Some(event);
        } else if self.entries.len() < MAX_ENTRIES {
            // Another thread records an expiry, so its stack would mislead.
            let stack = if event == Event::Expires { Backtrace::disabled() } else { Backtrace::force_capture() };
            self.entries.push(Entry { thread, time: (self.now)(), event, intent: None, stack });
        }
    }

    pub(super) fn into_trace(self) -> Trace {
        let shared = shared_addresses(&self.entries);
        let is_relevant = |entry: &&Entry| match entry.event {
            Event::Atomic { address, .. } | Event::Value { address, .. } => shared.contains(&address),
            Event::Wakes { woken, .. } => woken > 0,
            _ => true,
        };
        let entries: Vec<_> = self.entries.iter().filter(is_relevant).collect();

        let mut writer = Writer::default();
        let mut stretches = entries.chunk_by(|one, next| (one.thread, one.time) == (next.thread, next.time));
        for stretch in stretches.by_ref().take(MAX_STRETCHES) {
            writer.add_stretch(stretch);
        }
        if let Some([entry, ..]) = stretches.next() {
            writer.add_note(entry, "… (later accesses are left out)");
        }
        writer.trace
    }
}

/// Returns the addresses that one thread changes or waits for, and that another uses.
fn shared_addresses(entries: &[Entry]) -> BTreeSet<usize> {
    let mut first_users = HashMap::new();
    let mut common = BTreeSet::new();
    let mut changed = BTreeSet::new();
    for entry in entries {
        let (address, is_change) = match entry.intent.unwrap_or(entry.event) {
            Event::Atomic { address, old, new, .. } => (address, old != new),
            Event::Value { address, is_write } => (address, is_write),
            Event::Waits { address } | Event::Wakes { address, .. } => (address, true),
            Event::Intends { address, kind } => (address, kind != AtomicKind::Load),
            _ => continue,
        };
        if *first_users.entry(address).or_insert(entry.thread) != entry.thread {
            common.insert(address);
        }
        if is_change {
            changed.insert(address);
        }
    }
    &common & &changed
}

#[derive(Default)]
struct Writer {
    trace: Trace,
    /// The addresses of atomics, in the order in which they are first shown.
    atomics: Vec<usize>,
    pointers: Vec<u64>,
}

impl Writer {
    /// Adds the start and the end of what a thread does between two switches or calls.
    fn add_stretch(&mut self, stretch: &[&Entry]) {
        let omitted = stretch.len().saturating_sub(FIRST_SHOWN + LAST_SHOWN);
        for (index, entry) in stretch.iter().enumerate() {
            if omitted < 2 || !(FIRST_SHOWN..FIRST_SHOWN + omitted).contains(&index) {
                self.add_entry(entry);
            } else if index == FIRST_SHOWN {
                self.add_note(entry, &format!("… {omitted} more"));
            }
        }
    }

    fn add_entry(&mut self, entry: &Entry) {
        let text = match entry.intent {
            Some(Event::Continues) => "pauses".to_owned(),
            Some(Event::Value { is_write: true, .. }) => "pauses while it writes a value".to_owned(),
            Some(intent) => format!("pauses before {}", self.describe(intent)),
            None => self.describe(entry.event),
        };
        let stack = entry.stack.to_string();
        let frames = frames::parse(&stack);
        let Some(place) = Place::find(&frames) else { return self.add_note(entry, &text) };

        if matches!(entry.event, Event::Pauses | Event::Waits { .. } | Event::Spins | Event::Joins | Event::Panics) {
            let place = place.long();
            let number = number_of(&mut self.trace.places, place) + 1;
            self.add_note(entry, &format!("{text} at [{number}]"));
        } else {
            self.add_note(entry, &format!("{text} ({})", place.short()));
        }
    }

    fn add_note(&mut self, entry: &Entry, text: &str) {
        let thread = entry.thread.checked_sub(MAIN + 1);
        self.trace.notes.push(Note { thread, time: entry.time, text: text.to_owned() });
    }

    fn describe(&mut self, event: Event) -> String {
        match event {
            Event::Atomic { address, kind, old, new } => {
                let access = format!("{} {}", method(kind), self.name(address));
                match kind {
                    AtomicKind::Load => format!("{access}: {}", self.value(old)),
                    AtomicKind::FailedExchange => format!("{access} fails: {}", self.value(old)),
                    _ => format!("{access}: {} → {}", self.value(old), self.value(new)),
                }
            }
            Event::Intends { address, kind } => format!("{} {}", method(kind), self.name(address)),
            Event::IntendsWake { address } => format!("it wakes the waiters of {}", self.name(address)),
            Event::Value { is_write: true, .. } => "write of a value".to_owned(),
            Event::Value { is_write: false, .. } => "read of a value".to_owned(),
            Event::Waits { address } => format!("waits for {}", self.name(address)),
            Event::Wakes { address, woken } => {
                format!("wakes {} of {}", plural(woken, "waiter", "waiters"), self.name(address))
            }
            Event::WakesSpuriously { address } => format!("wakes spuriously from {}", self.name(address)),
            Event::FailsSpuriously => "`compare_exchange_weak` fails spuriously".to_owned(),
            Event::Sleeps(time) => format!("sleeps for {}", duration(time.as_secs_f64())),
            Event::Expires => "its timer expires".to_owned(),
            Event::Spawns => "starts a thread".to_owned(),
            Event::Joins => "joins a thread".to_owned(),
            Event::Spins => "spins".to_owned(),
            Event::Panics => "panics".to_owned(),
            Event::Pending => "is pending".to_owned(),
            Event::WakesTask => "wakes a future".to_owned(),
            Event::Pauses | Event::Continues => "pauses".to_owned(),
        }
    }

    /// Returns a name such as `a1`. Addresses differ between runs.
    fn name(&mut self, address: usize) -> String {
        format!("a{}", number_of(&mut self.atomics, address) + 1)
    }

    /// Returns a number, or a name such as `p1` for what looks like a pointer, followed by its tag.
    fn value(&mut self, value: u64) -> String {
        if value < MIN_HEXADECIMAL {
            return value.to_string();
        }
        if value.wrapping_neg() < MIN_HEXADECIMAL {
            return format!("-{}", value.wrapping_neg());
        }
        if !POINTERS.contains(&value) {
            return format!("{value:#x}");
        }
        let number = number_of(&mut self.pointers, value & !TAG) + 1;
        if value & TAG == 0 { format!("p{number}") } else { format!("p{number}+{}", value & TAG) }
    }
}

/// Returns the index of an item, which is appended if it is new.
fn number_of<T: PartialEq>(items: &mut Vec<T>, item: T) -> usize {
    items.iter().position(|other| *other == item).unwrap_or_else(|| {
        items.push(item);
        items.len() - 1
    })
}

fn method(kind: AtomicKind) -> &'static str {
    match kind {
        AtomicKind::Load => "load",
        AtomicKind::Store => "store",
        AtomicKind::Swap => "swap",
        AtomicKind::Add => "fetch_add",
        AtomicKind::Sub => "fetch_sub",
        AtomicKind::And => "fetch_and",
        AtomicKind::Or => "fetch_or",
        AtomicKind::Xor => "fetch_xor",
        AtomicKind::Nand => "fetch_nand",
        AtomicKind::Exchange | AtomicKind::FailedExchange => "compare_exchange",
    }
}

/// The innermost frame of the tested code, with its neighbours.
struct Place<'a> {
    callee: Option<&'a Frame>,
    frame: &'a Frame,
    caller: Option<&'a Frame>,
}

impl<'a> Place<'a> {
    /// Finds the tested code in a backtrace. That is the user's own code below the closure of the operation, or else the
    /// package that the closure calls. A wrapper such as `lock_api` is passed over for the package that implements its
    /// traits.
    fn find(frames: &'a [Frame]) -> Option<Self> {
        let is_foreign = |index: &usize| !frames[*index].is_std();
        let first = frames.iter().position(|frame| !frame.is_ours() && !frame.is_std())?;
        let end = (first..frames.len()).find(|&index| frames[index].is_ours()).unwrap_or(frames.len());
        let mut candidates: Vec<_> = (first..end).filter(is_foreign).collect();
        let mut closure = None;
        while let Some(index) = candidates.pop_if(|index| frames[*index].is_local() && frames[*index].is_closure()) {
            closure = Some(index);
        }

        let candidate_frames = || candidates.iter().map(|&index| &frames[index]);
        let package = candidate_frames().next_back().map(|entry| {
            let implementation = candidate_frames().rfind(|frame| frame.implements_trait_of(entry.crate_name()));
            implementation.unwrap_or(entry).package()
        });
        let local = candidates.iter().find(|&&index| frames[index].is_local());
        let tested = local.or_else(|| candidates.iter().find(|&&index| Some(frames[index].package()) == package));
        let index = tested.copied().or(closure)?;
        Some(Self {
            callee: frames[..index].last().filter(|frame| !frame.is_ours() && !frame.function.starts_with("__tsan")),
            frame: &frames[index],
            caller: (index + 1..end).find(is_foreign).map(|index| &frames[index]),
        })
    }

    fn short(&self) -> String {
        self.frame.file_and_line().unwrap_or_else(|| self.frame.name().to_owned())
    }

    fn long(&self) -> Site {
        let inner = self.callee.map_or_default(|callee| format!("`{}` in ", callee.name()));
        let outer = self.caller.map_or_default(|caller| format!("\n      called by {}", caller.describe()));
        Site { text: format!("{inner}{}{outer}", self.frame.describe()), line: self.frame.line() }
    }
}

const MAX_ENTRIES: usize = 5_000;
const MAX_STRETCHES: usize = 24;
const FIRST_SHOWN: usize = 3;
const LAST_SHOWN: usize = 4;
const MIN_HEXADECIMAL: u64 = 1 << 16;
/// Linux maps position-independent programs, heaps and stacks here.
const POINTERS: std::ops::Range<u64> = 0x5500_0000_0000..0x1_0000_0000_0000;
const TAG: u64 = 7;
