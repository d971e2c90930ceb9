//! The difference between a node's clocks and the real ones.

use proofmark_scenario::{Fault, FaultKind};
use std::collections::BTreeMap;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};
use std::{fs, io};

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
    /// The reason why a timerfd has not followed a jump. Docker, for one, forbids `pidfd_getfd`.
    pub(super) timer_error: Option<String>,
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

    pub(super) fn begin(&mut self, fault: &Fault) -> io::Result<()> {
        match fault.kind {
            FaultKind::ClockJump => self.jump(amount(fault), amount(fault))?,
            FaultKind::WallClockJump => self.jump(0, amount(fault))?,
            FaultKind::ClockDrift => {
                self.drifts += 1;
                self.drifted_until.get_or_insert_with(Instant::now);
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn end(&mut self, fault: &Fault) -> io::Result<()> {
        match fault.kind {
            FaultKind::WallClockJump => self.jump(0, -amount(fault))?,
            FaultKind::ClockDrift => {
                self.drifts -= 1;
                self.drifted_until.take_if(|_| self.drifts == 0);
            }
            _ => {}
        }
        Ok(())
    }

    /// Moves clocks that run fast by a small step, if one is due.
    pub(super) fn drift(&mut self) -> io::Result<()> {
        let now = Instant::now();
        if let Some(since) = self.drifted_until.take_if(|since| *since + DRIFT_INTERVAL <= now) {
            self.drifted_until = Some(now);
            let step = ((now - since).as_nanos() / 100) as i64;
            self.shift(step, step)?;
        }
        Ok(())
    }

    /// Adds or replaces the reader of a process that is stopped. A process without a vDSO has none.
    pub(super) fn set_reader(&mut self, process: i32, reader: Option<Reader>) -> io::Result<()> {
        self.remove_reader(process);
        let Some(reader) = reader else { return Ok(()) };
        let result = self.tell(&reader);
        self.readers.insert(process, reader);
        result
    }

    pub(super) fn remove_reader(&mut self, process: i32) {
        self.readers.remove(&process);
    }

    fn jump(&mut self, monotonic: i64, wall: i64) -> io::Result<()> {
        self.shift(monotonic, wall)?;
        #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
        if let Err(error) = super::tracer::move_timers(self.readers.keys().copied(), wall) {
            self.timer_error = Some(error.to_string());
        }
        Ok(())
    }

    fn shift(&mut self, monotonic: i64, wall: i64) -> io::Result<()> {
        self.offsets.monotonic += monotonic;
        self.offsets.wall += wall;
        self.is_second_slot = !self.is_second_slot;

        let mut result = Ok(());
        for reader in self.readers.values() {
            result = result.and(self.tell(reader));
        }
        result
    }

    /// Fills the slot that a process does not use, and then selects it.
    fn tell(&self, Reader { memory, slots, selector }: &Reader) -> io::Result<()> {
        let bytes = [self.offsets.monotonic.to_ne_bytes(), self.offsets.wall.to_ne_bytes()].concat();
        let distance = if self.is_second_slot { bytes.len() as u8 } else { 0 };
        let filled = memory.write_all_at(&bytes, slots + u64::from(distance));
        match filled.and_then(|()| memory.write_all_at(&[distance], *selector)) {
            // Linux writes nothing to a process that has ended, or that runs another program by now.
            Err(error) if error.kind() == io::ErrorKind::WriteZero => Ok(()),
            result => {
                result.map_err(|error| io::Error::other(format!("the clock of a process cannot be set: {error}")))
            }
        }
    }
}

fn amount(fault: &Fault) -> i64 {
    let amount = fault.amount_ms.cast_signed() * 1_000_000;
    if fault.backward { -amount } else { amount }
}

const DRIFT_INTERVAL: Duration = Duration::from_millis(20);

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::machine::Machine;
    use proofmark_base::lock;
    use proofmark_scenario::disk::{Durability, Settings};
    use proofmark_scenario::{Plan, Rng};
    use std::io::Read;
    use std::process::{Command, Stdio};

    #[test]
    fn a_jump_that_cannot_be_written_is_reported_and_has_no_effect() {
        let plan = Plan::from_json(r#"{"version":3,"seed":1,"duration_ms":1,"faults":[]}"#).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let settings = Settings { durability: Durability::Strict, atomic_sectors: true };
        let machine = Machine::new(&plan, directory.path().into(), settings, Vec::new(), Rng::of(1, &[]));
        let memory = fs::File::open("/dev/null").unwrap();
        lock(&machine.state).clock.readers.insert(0, Reader { memory, slots: 0, selector: 0 });

        machine.begin(0, &Fault::new(FaultKind::ClockJump, 0, 0));
        assert!(!machine.end(0).unwrap().had_effect);
        assert!(machine.remarks().unfollowed.unwrap().contains("cannot be set"));
    }

    #[test]
    fn a_process_that_has_ended_is_no_failure() {
        if !proofmark_test_support::has_ptrace() {
            return;
        }
        let mut child = Command::new("yes").stdout(Stdio::piped()).spawn().unwrap();
        // Until it runs its program, a child shares the memory of this process.
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let memory = fs::File::options().write(true).open(format!("/proc/{}/mem", child.id()));
        child.kill().unwrap();
        child.wait().unwrap();
        Clock::default().tell(&Reader { memory: memory.unwrap(), slots: 0, selector: 0 }).unwrap();
    }
}
