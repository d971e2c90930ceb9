//! The arguments of operations.

use crate::explorer::{Cell, Explorer};
use crate::lock;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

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
        let mut values = lock(&VALUES);
        let cell = values.explorer.expect("a `Value` can be made only in the closures of `Threads`").cell();
        if let Some(cell) = &cell {
            cell.write();
        }
        let id = values.first_id + values.slots.len() as u64;
        values.slots.push(Slot { number, cell, is_dropped: false });
        Self { id }
    }

    /// Reads the number.
    #[track_caller]
    pub fn get(&self) -> usize {
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, "read after its drop");
        if let Some(cell) = &slot.cell {
            cell.read();
        }
        slot.number
    }

    /// Writes a number, and returns the old one. Use it under a lock, since merely moving a value is no access.
    #[track_caller]
    pub fn replace(&mut self, number: usize) -> usize {
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, "written after its drop");
        if let Some(cell) = &slot.cell {
            cell.write();
        }
        std::mem::replace(&mut slot.number, number)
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
        let mut values = lock(&VALUES);
        let slot = values.live_slot(self.id, "dropped twice");
        slot.is_dropped = true;
        if let Some(cell) = &slot.cell {
            cell.write();
        }
    }
}

/// Forgets the values of the previous execution.
pub(crate) fn reset(explorer: &'static dyn Explorer) {
    let mut values = lock(&VALUES);
    values.explorer = Some(explorer);
    values.first_id += values.slots.len() as u64;
    values.slots.clear();
}

/// Panics if a value of the finished execution was not dropped.
pub(crate) fn check_for_leaks() {
    if let Some(slot) = lock(&VALUES).slots.iter().find(|slot| !slot.is_dropped) {
        panic!("{LEAKED}{}", slot.number);
    }
}

/// The values of the current execution. A process runs only one at a time.
struct Values {
    explorer: Option<&'static dyn Explorer>,
    first_id: u64,
    slots: Vec<Slot>,
}

struct Slot {
    number: usize,
    cell: Option<Box<dyn Cell>>,
    is_dropped: bool,
}

impl Values {
    #[track_caller]
    fn live_slot(&mut self, id: u64, misuse: &str) -> &mut Slot {
        let slot = self.slots.get_mut(id.wrapping_sub(self.first_id) as usize);
        let slot = slot.expect("the object has produced a value that nobody wrote");
        assert!(!slot.is_dropped, "the value {} is {misuse}", slot.number);
        slot
    }
}

/// The first ID is one that uninitialised memory is unlikely to hold.
static VALUES: Mutex<Values> =
    Mutex::new(Values { explorer: None, first_id: 0x243f_6a88_85a3_08d3, slots: Vec::new() });

/// Start of the message about a leaked value.
pub(crate) const LEAKED: &str = "the object never drops the value ";
