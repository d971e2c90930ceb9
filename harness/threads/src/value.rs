//! The arguments of operations.

use crate::explorer::{Cell, Explorer, hide};
use crate::failure::{Failure, Kind};
use proofmark_base::lock;
use std::fmt;
use std::panic::{Location, panic_any};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

/// One call of an operation in a scenario.
#[derive(Debug)]
pub struct Call {
    pub(crate) name: Arc<str>,
    pub(crate) role: String,
    pub(crate) handle: usize,
    pub(crate) number: usize,
    /// Whether the number was read, in which case reports show it.
    pub(crate) has_argument: AtomicBool,
}

impl Call {
    /// Returns the name of the operation.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name of the role, which is empty in a test without roles.
    pub fn role(&self) -> &str {
        &self.role
    }

    /// Returns the index of the handle among those of its role.
    pub fn handle(&self) -> usize {
        self.handle
    }

    /// Returns a number from 1 that no other call of the scenario has.
    pub fn number(&self) -> usize {
        let _hidden = hide();
        self.has_argument.store(true, Ordering::Relaxed);
        self.number
    }

    /// Returns a new [`Value`] with the [`number`](Self::number) of this call.
    #[track_caller]
    pub fn value(&self) -> Value {
        Value::new(self.number())
    }
}

/// A number that checks how the object treats it. Its `Debug` text is that of the number.
///
/// The test fails if a value is leaked, dropped twice, used after its drop or read from uninitialised memory. Under
/// loom, creating, replacing and dropping it are writes to an `UnsafeCell`, and other uses are reads. So handing it to
/// another thread without `Release` and `Acquire` is a data race, even if the object keeps it where loom does not look.
/// Otherwise, other threads can run in the middle of [`replace`](Self::replace), and any use of the value by them is a
/// data race. Under the scheduler and shuttle, they can also run in the middle of its drop. Under the scheduler and on
/// real threads, they can run just before a read.
pub struct Value {
    /// A value owns no memory, so that a wrong copy of it can be reported.
    pub(crate) id: u64,
}

impl Value {
    /// Returns a new value, such as the first content of a lock.
    ///
    /// # Panics
    /// Outside the closures of a running test.
    #[track_caller]
    pub fn new(number: usize) -> Self {
        let _hidden = hide();
        let mut values = lock(&VALUES);
        let explorer = values.explorer.expect("a `Value` can be made only in the closures of `Threads`");
        let cell = if values.ignores_races { None } else { explorer.runner.cell() };
        if let Some(cell) = &cell {
            cell.write();
        }
        let id = values.first_id + values.slots.len() as u64;
        values.slots.push(Slot { number, cell, is_dropped: false, is_used: false, unfinished_write: None });
        Self { id }
    }

    /// Reads the number.
    #[track_caller]
    pub fn get(&self) -> usize {
        let _hidden = hide();
        pause_before_read(self.id);
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, Access::Read);
        if let Some(cell) = &slot.cell {
            cell.read();
        }
        slot.number
    }

    /// Writes a number, and returns the old one. Use it under a lock, since merely moving a value is no access.
    #[track_caller]
    pub fn replace(&mut self, number: usize) -> usize {
        let _hidden = hide();
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, Access::Write);
        if let Some(cell) = &slot.cell {
            cell.write();
        }
        let old = std::mem::replace(&mut slot.number, number);
        pause_in_write(values, self.id, Location::caller());
        old
    }
}

impl Clone for Value {
    #[track_caller]
    fn clone(&self) -> Self {
        Self::new(self.get())
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(formatter)
    }
}

impl Drop for Value {
    fn drop(&mut self) {
        let _hidden = hide();
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, Access::Drop);
        slot.is_dropped = true;
        if let Some(cell) = &slot.cell {
            IS_IN_DROP.store(true, Ordering::Relaxed);
            cell.write();
            IS_IN_DROP.store(false, Ordering::Relaxed);
        }
        // An assignment drops the old value before it writes the new one. Real threads can overlap there without help.
        if values.explorer.is_some_and(|explorer| explorer.capabilities.takes_turns()) {
            pause_in_write(values, self.id, &"its drop");
        }
    }
}

/// Gives a writer time to enter after this reader. loom and shuttle can already switch threads there.
fn pause_before_read(id: u64) {
    let values = lock(&VALUES);
    if values.pauses_writes
        && let Some(explorer) = values.explorer
        && !explorer.capabilities.shares_thread()
    {
        drop(values);
        explorer.runner.pause(id, false);
    }
}

/// Lets other threads run, if this execution pauses in writes.
fn pause_in_write(mut values: MutexGuard<'_, Values>, id: u64, place: Place) {
    if values.pauses_writes
        && let Some(explorer) = values.explorer
        && !values.unpaused.iter().any(|unpaused| *unpaused == place.to_string())
    {
        values.slot(id).unfinished_write = Some(place);
        drop(values);
        explorer.runner.pause(id, true);
        lock(&VALUES).slot(id).unfinished_write = None;
    }
}

/// Forgets the values of the previous execution.
pub(crate) fn reset(explorer: &'static Explorer) {
    let mut values = lock(&VALUES);
    values.explorer = Some(explorer);
    values.first_id += values.slots.len() as u64;
    values.slots.clear();
    values.pauses_writes = false;
}

/// Sets whether other threads get to run in the middle of each write.
pub(crate) fn pause_writes(pauses: bool) {
    lock(&VALUES).pauses_writes = pauses;
}

/// Sets the places at which writes do not pause in this process.
pub(crate) fn never_pause_at(places: &[String]) {
    lock(&VALUES).unpaused = places.to_vec();
}

/// Hides all later values of this process from the explorer's detection of races.
pub(crate) fn ignore_races() {
    lock(&VALUES).ignores_races = true;
}

/// Returns whether the explorer is checking the drop of a value.
pub(crate) fn is_in_drop() -> bool {
    IS_IN_DROP.load(Ordering::Relaxed)
}

/// Returns the place of a write in which a thread has paused.
pub(crate) fn unfinished_write() -> Option<String> {
    VALUES.try_lock().ok()?.slots.iter().find_map(|slot| slot.unfinished_write).map(ToString::to_string)
}

/// Runs code. Also returns whether it has used a value that lives both before and after it.
pub(crate) fn watch<R>(code: impl FnOnce() -> R) -> (R, bool) {
    let mut values = lock(&VALUES);
    let older = values.slots.len();
    for slot in &mut values.slots {
        slot.is_used = false;
    }
    drop(values);

    let result = code();
    (result, lock(&VALUES).slots[..older].iter().any(|slot| slot.is_used && !slot.is_dropped))
}

/// Panics with a [`Failure`] if a value of the finished execution was not dropped.
pub(crate) fn check_for_leaks() {
    if let Some(slot) = lock(&VALUES).slots.iter().find(|slot| !slot.is_dropped) {
        let advice = "If it defers drops, as with epochs, pass `call.number()` instead of `call.value()`.";
        panic_any(Failure::new(Kind::Leak, format!("the object never drops the value {}\n{advice}", slot.number)));
    }
}

/// The values of the current execution. A process runs only one at a time.
struct Values {
    explorer: Option<&'static Explorer>,
    first_id: u64,
    slots: Vec<Slot>,
    pauses_writes: bool,
    unpaused: Vec<String>,
    ignores_races: bool,
}

struct Slot {
    number: usize,
    cell: Option<Box<dyn Cell>>,
    is_dropped: bool,
    /// Whether the value was accessed since the latest [`watch`] began.
    is_used: bool,
    unfinished_write: Option<Place>,
}

/// The place of a write in the user's code, or words for it.
type Place = &'static (dyn fmt::Display + Sync);

#[derive(Clone, Copy)]
enum Access {
    Read,
    Write,
    Drop,
}

impl Values {
    #[track_caller]
    fn slot(&mut self, id: u64) -> &mut Slot {
        let slot = self.slots.get_mut(id.wrapping_sub(self.first_id) as usize);
        slot.expect("the object has produced a value that nobody wrote")
    }

    #[track_caller]
    fn live_slot(&mut self, id: u64, access: Access) -> &mut Slot {
        let (verb, misuse) = match access {
            Access::Read => ("reads", "read after its drop"),
            Access::Write => ("writes", "written after its drop"),
            Access::Drop => ("drops", "dropped twice"),
        };
        let slot = self.slot(id);
        assert!(!slot.is_dropped, "the value {} is {misuse}", slot.number);
        if let Some(place) = slot.unfinished_write {
            let text = format!("while one thread writes a value ({place}), another {verb} it ({})", Location::caller());
            panic_any(Failure::new(Kind::Race, text));
        }
        slot.is_used = true;
        slot
    }
}

/// The first ID is one that uninitialised memory is unlikely to hold.
static VALUES: Mutex<Values> = Mutex::new(Values {
    explorer: None,
    first_id: 0x243f_6a88_85a3_08d3,
    slots: Vec::new(),
    pauses_writes: false,
    unpaused: Vec::new(),
    ignores_races: false,
});
/// The panic hook reads this while `VALUES` is locked.
static IS_IN_DROP: AtomicBool = AtomicBool::new(false);
