//! Scenarios, and their text in pins.

use crate::schedule::Schedule;
use crate::test::{Body, Test};
use serde::{Deserialize, Serialize};

/// Calls before, in and after some threads. All calls of a thread use one handle, which no other thread uses.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Scenario {
    pub before: Vec<Step>,
    /// No thread is empty.
    pub threads: Vec<Vec<Step>>,
    pub after: Vec<Step>,
    /// The interleaving that the scheduler runs first.
    pub schedule: Option<Schedule>,
}

/// A planned call.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Step {
    pub operation: usize,
    /// Index of the handle among those of the operation's role.
    pub handle: usize,
    pub mode: Mode,
}

/// The way in which a thread polls a future.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mode {
    /// Runs the call to its end. Other operations than futures have only this mode.
    Complete,
    /// Drops the future after one poll.
    Cancel,
    /// Polls the future with a waker that does nothing, and then awaits it, as if it had moved to another task.
    Repoll,
}

/// The reason why a pin cannot run.
pub(crate) enum PinError {
    Invalid(String),
    /// The scenario names a call that the test does not have.
    Stale(String),
}

impl PinError {
    pub(crate) fn invalid(reason: &str) -> Self {
        Self::Invalid(reason.to_owned())
    }
}

impl Scenario {
    /// Returns all steps. A call is identified by its index in this order.
    pub(crate) fn steps(&self) -> impl Iterator<Item = &Step> {
        self.before.iter().chain(self.threads.iter().flatten()).chain(&self.after)
    }

    /// Returns the scenario with only the calls that have these indices.
    pub(crate) fn only(&self, calls: &[usize]) -> Self {
        let mut is_kept = (0..).map(|call| calls.contains(&call));
        let mut smaller = self.clone();
        for steps in [&mut smaller.before].into_iter().chain(&mut smaller.threads).chain([&mut smaller.after]) {
            steps.retain(|_| is_kept.next() == Some(true));
        }
        smaller.threads.retain(|steps| !steps.is_empty());
        smaller
    }

    /// Returns the number of handles of a role.
    pub(crate) fn handles(&self, test: &Test, role: usize) -> usize {
        self.steps().filter(|step| step.role(test) == role).map(|step| step.handle + 1).max().unwrap_or(1)
    }

    pub(crate) fn text(&self, test: &Test) -> String {
        let list = |steps: &Vec<Step>| steps.iter().map(|step| step.text(test)).collect::<Vec<_>>().join(", ");
        let threads: Vec<_> = self.threads.iter().map(list).collect();
        let calls = format!("{}; {}; {}", list(&self.before), threads.join(" | "), list(&self.after));
        match &self.schedule {
            Some(schedule) if !schedule.decisions.is_empty() => format!("{}; {}", calls.trim(), schedule.text()),
            _ => calls.trim().to_owned(),
        }
    }

    pub(crate) fn parse(pin: &str, test: &Test) -> Result<Self, PinError> {
        let list = |pin: &str| -> Result<Vec<Step>, PinError> {
            pin.split(',').map(str::trim).filter(|step| !step.is_empty()).map(|step| Step::parse(step, test)).collect()
        };
        let mut parts: Vec<_> = pin.split(';').collect();
        let mut schedule = None;
        if let [_, _, _, text] = parts[..] {
            schedule = Schedule::parse(text).filter(|schedule| !schedule.decisions.is_empty());
            if schedule.is_none() {
                return Err(PinError::invalid(
                    "it must have the form `BEFORE; THREAD | THREAD; AFTER`, which only a schedule such as `; 1.7>2` \
                     may follow",
                ));
            }
            parts.pop();
        }
        let [before, threads, after] = parts[..] else {
            return Err(PinError::invalid("it must have the form `BEFORE; THREAD | THREAD; AFTER`"));
        };
        let mut threads = threads.split('|').map(list).collect::<Result<Vec<_>, _>>()?;
        if threads.len() > 1 && threads.iter().any(Vec::is_empty) {
            return Err(PinError::invalid("one of its threads has no calls; remove the `|` beside it"));
        }
        threads.retain(|steps| !steps.is_empty());
        if threads.len() > test.options.max_threads {
            return Err(PinError::invalid("it has more threads than `max_threads`"));
        }

        let mut taken = Vec::new();
        for (thread, steps) in threads.iter_mut().enumerate() {
            if !test.has_roles() {
                for step in &mut *steps {
                    step.handle = thread;
                }
            }
            let owner = steps[0].owner(test);
            if taken.contains(&owner) || steps.iter().any(|step| step.owner(test) != owner) {
                return Err(PinError::invalid("each thread must use one handle of its own"));
            }
            taken.push(owner);
        }

        Ok(Self { before: list(before)?, threads, after: list(after)?, schedule })
    }
}

impl Step {
    /// Returns the steps of a handle: each operation of its role, in each mode.
    pub(crate) fn all(test: &Test, role: usize, handle: usize) -> Vec<Self> {
        let mut steps = Vec::new();
        for (index, operation) in test.operations.iter().enumerate().filter(|(_, operation)| operation.role == role) {
            let modes: &[Mode] = match operation.body {
                Body::Future { is_cancellable: true, .. } => &[Mode::Complete, Mode::Cancel, Mode::Repoll],
                Body::Future { .. } => &[Mode::Complete, Mode::Repoll],
                _ => &[Mode::Complete],
            };
            steps.extend(modes.iter().map(|&mode| Self { operation: index, handle, mode }));
        }
        steps
    }

    pub(crate) fn role(self, test: &Test) -> usize {
        test.operations[self.operation].role
    }

    /// Returns the role and the index of the handle.
    pub(crate) fn owner(self, test: &Test) -> (usize, usize) {
        (self.role(test), self.handle)
    }

    pub(crate) fn text(self, test: &Test) -> String {
        let name = &test.operations[self.operation].name;
        let role = &test.roles[self.role(test)];
        let mode = match self.mode {
            Mode::Complete => "",
            Mode::Cancel => ":cancel",
            Mode::Repoll => ":repoll",
        };
        if test.has_roles() { format!("{}#{}.{name}{mode}", role.name, self.handle) } else { format!("{name}{mode}") }
    }

    fn parse(pin: &str, test: &Test) -> Result<Self, PinError> {
        let mut known = Vec::new();
        for (index, role) in test.roles.iter().enumerate() {
            let handles = if test.has_roles() { role.max_threads.min(test.options.max_threads) } else { 1 };
            known.extend((0..handles).flat_map(|handle| Self::all(test, index, handle)));
        }
        known.iter().copied().find(|step| step.text(test) == pin).ok_or_else(|| {
            let names: Vec<_> = known.iter().map(|step| step.text(test)).collect();
            PinError::Stale(format!("`{pin}` is none of the calls {}", names.join(", ")))
        })
    }
}
