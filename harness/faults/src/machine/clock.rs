//! The difference between a node's clocks and the real ones.

use proofmark_scenario::{Fault, FaultKind};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

/// Invariant: the offset of the monotonic clocks never falls, and each reader has the current offsets.
#[derive(Default)]
pub(super) struct Clock {
    offsets: Offsets,
    /// The number of active drifts. They do not add up.
    drifts: usize,
    /// The time until which the offsets include the active drift.
    drifted_until: Option<Instant>,
    /// The processes of the node, by their IDs.
    readers: BTreeMap<i32, Reader>,
    /// Whether the readers use their second slot.
    is_second_slot: bool,
}

/// The amounts by which a node's clocks are ahead, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Offsets {
    pub(super) monotonic: i64,
    pub(super) wall: i64,
}

/// The memory of a process, with the addresses from which it reads the offsets. `proofmark_ptrace::clock` has their
/// form.
pub(super) struct Reader {
    pub(super) memory: fs::File,
    pub(super) slots: u64,
    pub(super) selector: u64,
}

impl Clock {
    pub(super) fn offsets(&self) -> Offsets {
        self.offsets
    }

    pub(super) fn begin(&mut self, fault: &Fault) {
        match fault.kind {
            FaultKind::ClockJump => self.shift(amount(fault), amount(fault)),
            FaultKind::WallClockJump => self.shift(0, amount(fault)),
            FaultKind::ClockDrift => {
                self.drifts += 1;
                self.drifted_until.get_or_insert_with(Instant::now);
            }
            _ => {}
        }
    }

    pub(super) fn end(&mut self, fault: &Fault) {
        match fault.kind {
            FaultKind::WallClockJump => self.shift(0, -amount(fault)),
            FaultKind::ClockDrift => {
                self.drifts -= 1;
                self.drifted_until.take_if(|_| self.drifts == 0);
            }
            _ => {}
        }
    }

    /// Moves clocks that run fast by a small step, if one is due.
    pub(super) fn drift(&mut self) {
        let now = Instant::now();
        if let Some(since) = self.drifted_until.take_if(|since| *since + DRIFT_INTERVAL <= now) {
            self.drifted_until = Some(now);
            let step = ((now - since).as_nanos() / 100) as i64;
            self.shift(step, step);
        }
    }

    /// Adds, replaces or removes the reader of a process that is stopped or gone.
    pub(super) fn set_reader(&mut self, process: i32, reader: Option<Reader>) {
        self.readers.remove(&process);
        if let Some(reader) = reader {
            self.tell(&reader);
            self.readers.insert(process, reader);
        }
    }

    fn shift(&mut self, monotonic: i64, wall: i64) {
        self.offsets.monotonic += monotonic;
        self.offsets.wall += wall;
        self.is_second_slot = !self.is_second_slot;
        self.readers.values().for_each(|reader| self.tell(reader));
    }

    /// Fills the slot that a process does not use, and then selects it. This fails only if the process has ended.
    fn tell(&self, Reader { memory, slots, selector }: &Reader) {
        let bytes = [self.offsets.monotonic.to_ne_bytes(), self.offsets.wall.to_ne_bytes()].concat();
        let distance = if self.is_second_slot { bytes.len() as u8 } else { 0 };
        _ = memory.write_all_at(&bytes, slots + u64::from(distance));
        _ = memory.write_all_at(&[distance], *selector);
    }
}

fn amount(fault: &Fault) -> i64 {
    let amount = fault.amount_ms.cast_signed() * 1_000_000;
    if fault.backward { -amount } else { amount }
}

const DRIFT_INTERVAL: Duration = Duration::from_millis(20);
