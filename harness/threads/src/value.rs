//! The arguments of operations.

use crate::explorer::{Cell, Explorer, hide};
use crate::lock;
use std::fmt;
use std::panic::Location;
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
    id: u64,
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

/// Panics if a value of the finished execution was not dropped.
pub(crate) fn check_for_leaks() {
    if let Some(slot) = lock(&VALUES).slots.iter().find(|slot| !slot.is_dropped) {
        panic!("{LEAKED}{}", slot.number);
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
            panic!("{OVERLAP}({place}), another {verb} it");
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

/// Start of the message about a leaked value.
pub(crate) const LEAKED: &str = "the object never drops the value ";
/// Start of the message about overlapping accesses.
pub(crate) const OVERLAP: &str = "while one thread writes a value ";

/// Only unsafe code can share a value wrongly, so these tests forge a second reference from its ID.
#[cfg(all(test, feature = "shuttle"))]
mod tests {
    use super::*;
    use crate::Threads;
    use shuttle::sync::RwLock;
    use std::mem::ManuallyDrop;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    fn write(value: &Value, call: &Call) -> usize {
        ManuallyDrop::new(Value { id: value.id }).replace(call.number())
    }

    fn assert_race<T>(test: Threads<T>, expected: &str) {
        let panic = catch_unwind(AssertUnwindSafe(|| test.assert_ok())).expect_err("the test passes");
        let message = panic.downcast::<String>().unwrap();
        assert!(message.contains("has a data race") && message.contains(expected), "{message}");
    }

    #[test]
    fn shuttle_finds_a_writer_that_excludes_nobody() {
        let test = || {
            Threads::shuttle(|| RwLock::new(Value::new(0)))
                .operation("read", |value, _| value.read().unwrap().get())
                .operation("write", |value, call| write(&value.read().unwrap(), call))
        };
        assert_race(test().pin("; write | write;"), "another writes it");
        assert_race(test().pin("; write | read;"), "another reads it");
    }

    #[test]
    fn a_lock_of_std_around_one_write_hides_no_race_of_another() {
        let test = Threads::shuttle(|| (Mutex::new(Value::new(0)), Value::new(0)))
            .operation("locked", |values, call| values.0.lock().unwrap().replace(call.number()))
            .operation("unlocked", |values, call| write(&values.1, call));
        let test = test.accept(["unchecked-write"]).runs(20);
        assert_race(test.pin("; locked | locked;").pin("; unlocked | unlocked;"), "another writes it");
    }

    #[test]
    #[should_panic(expected = "dropped twice")]
    fn shuttle_finds_overlapping_assignments() {
        let id = |value| ManuallyDrop::<Value>::new(value).id;
        let test = Threads::shuttle(move || Mutex::new(id(Value::new(0))))
            .operation("assign", move |cell, call| {
                let old = Value { id: *lock(cell) };
                drop(old);
                *lock(cell) = id(call.value());
            })
            .operation("free", |cell, _| drop(Value { id: *lock(cell) }));
        test.pin("; assign | assign; free").max_calls(0).random_scenarios(0, 0).assert_ok();
    }

    #[test]
    fn real_threads_find_a_writer_that_excludes_nobody() {
        // If a busy machine hides the race in the pin, over a hundred scenarios follow.
        let test = Threads::real(|| Value::new(0)).operation("write", |value, call| write(value, call));
        assert_race(test.pin("; write | write;"), "another writes it");
    }
}
