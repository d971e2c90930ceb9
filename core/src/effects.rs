//! Effects of a step: records to write, and outputs.

use crate::{Core, Log, NodeId, Symmetric};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::io;
use std::time::Duration;

/// Effects of one step: records to write, and outputs that may leave once these are durable.
///
/// Only [`Self::release`] and [`Self::drain`] return these outputs, so no driver can forget to sync. Those that need
/// not wait for the records are returned by [`Self::take_early`], or else with the others.
#[must_use = "effects that are not released are records and messages lost"]
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Effects<C: Core> {
    writes: Vec<C::Record>,
    outputs: Vec<Output<C>>,
    /// Messages and answers that need not wait for the records.
    early: Vec<Output<C>>,
}

/// An output of a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output<C: Core> {
    /// A message to another node.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: C::Message,
    },
    /// An answer to a client.
    Reply(C::Reply),
    /// Waits, after which the timer fires once. A timer that is armed already is armed anew.
    Arm {
        /// The timer.
        timer: C::Timer,
        /// The time until it fires.
        wait: Wait,
    },
    /// The timer does not fire any more.
    Disarm(C::Timer),
}

/// A range for the duration of a timer. The driver draws from it, so that nodes need no randomness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Wait {
    /// The shortest duration.
    pub least: Duration,
    /// The longest duration.
    pub most: Duration,
}

impl Wait {
    /// Returns a range with only this duration.
    pub const fn of(duration: Duration) -> Self {
        Self { least: duration, most: duration }
    }
}

impl<C: Core> Effects<C> {
    /// Returns effects without records and outputs.
    pub fn none() -> Self {
        Self { writes: Vec::new(), outputs: Vec::new(), early: Vec::new() }
    }

    // Calls that are not inlined copy each message once more, which costs as much as allocating it.

    /// Adds a record, which is durable before any output of these effects is seen.
    #[inline]
    pub fn write(mut self, record: C::Record) -> Self {
        self.push_record(record);
        self
    }

    /// Adds a message. A message to the node itself tells it that the records are durable.
    #[inline]
    pub fn send(self, to: NodeId, message: C::Message) -> Self {
        self.output(Output::Send { to, message })
    }

    /// Adds a message that may leave before the records are durable, because it promises nothing about them.
    #[inline]
    pub fn send_early(mut self, to: NodeId, message: C::Message) -> Self {
        self.push_early(to, message);
        self
    }

    /// Adds an answer to a client.
    #[inline]
    pub fn reply(self, reply: C::Reply) -> Self {
        self.output(Output::Reply(reply))
    }

    /// Arms a timer.
    #[inline]
    pub fn arm(self, timer: C::Timer, wait: Wait) -> Self {
        self.output(Output::Arm { timer, wait })
    }

    /// Disarms a timer.
    #[inline]
    pub fn disarm(self, timer: C::Timer) -> Self {
        self.output(Output::Disarm(timer))
    }

    /// Adds an output in place.
    #[inline]
    pub fn push(&mut self, output: Output<C>) {
        self.outputs.push(output);
    }

    /// Adds a message in place, like [`Self::send_early`].
    #[inline]
    pub fn push_early(&mut self, to: NodeId, message: C::Message) {
        self.early.push(Output::Send { to, message });
    }

    /// Adds an answer to a client that may leave before the records are durable, because it does not depend on them.
    #[inline]
    pub fn push_early_reply(&mut self, reply: C::Reply) {
        self.early.push(Output::Reply(reply));
    }

    /// Adds a record in place, like [`Self::write`].
    #[inline]
    pub fn push_record(&mut self, record: C::Record) {
        self.writes.push(record);
    }

    /// Adds a record after the first `position` records.
    ///
    /// # Panics
    /// If there are fewer records.
    pub fn insert_record(&mut self, position: usize, record: C::Record) {
        self.writes.insert(position, record);
    }

    /// Puts a later step's effects behind these, so that both share one sync.
    #[inline]
    pub fn then(mut self, later: Self) -> Self {
        self.writes.extend(later.writes);
        self.early.extend(later.early);
        self.outputs.extend(later.outputs);
        self
    }

    /// Removes and returns the outputs that need not wait for the records: early ones, and timers, which a node
    /// needs while its disk is slow. A driver carries them out while the log syncs.
    pub fn take_early(&mut self) -> Vec<Output<C>> {
        let is_timer = |output: &mut Output<C>| matches!(output, Output::Arm { .. } | Output::Disarm(_));
        self.early.extend(self.outputs.extract_if(.., is_timer));
        std::mem::take(&mut self.early)
    }

    /// Returns the number of records to write.
    pub fn writes(&self) -> usize {
        self.writes.len()
    }

    /// Returns the records to write.
    pub fn records(&self) -> &[C::Record] {
        &self.writes
    }

    /// Returns the number of outputs.
    pub fn outputs(&self) -> usize {
        self.early.len() + self.outputs.len()
    }

    /// Makes the records durable and only then hands over the outputs.
    ///
    /// # Errors
    /// If the log fails. That is a crash: the outputs are gone, what is on disk is unknown, and the node must
    /// [`Core::recover`] from its log.
    #[inline]
    pub fn release(mut self, log: &mut impl Log<C::Record>) -> io::Result<Vec<Output<C>>> {
        self.sync(log)?;
        if self.early.is_empty() {
            return Ok(self.outputs);
        }
        self.early.append(&mut self.outputs);
        Ok(self.early)
    }

    /// Releases the effects, and keeps their memory for later steps ([`Core::step_into`]).
    ///
    /// # Errors
    /// As for [`Self::release`].
    #[inline]
    pub fn drain<L: Log<C::Record>>(
        &mut self,
        log: &mut L,
    ) -> io::Result<impl Iterator<Item = Output<C>> + use<'_, C, L>> {
        self.sync(log)?;
        Ok(self.early.drain(..).chain(self.outputs.drain(..)))
    }

    /// Moves the records to the log. If that fails, the outputs are dropped, so that no second attempt returns them.
    #[inline]
    fn sync(&mut self, log: &mut impl Log<C::Record>) -> io::Result<()> {
        if !self.writes.is_empty() {
            log.append_owned(&mut self.writes).and_then(|()| log.sync()).inspect_err(|_| *self = Self::none())?;
            self.writes.clear();
        }
        Ok(())
    }

    #[inline]
    fn output(mut self, output: Output<C>) -> Self {
        self.push(output);
        self
    }
}

impl<C: Core> Default for Effects<C> {
    fn default() -> Self {
        Self::none()
    }
}

impl<C: Symmetric> Effects<C> {
    /// Returns the effects as they would be if node `i` were named `names[i]`.
    pub fn renamed(&self, names: &[NodeId]) -> Self {
        let renamed = |output: &Output<C>| match output {
            Output::Send { to, message } => {
                Output::Send { to: names[to.index()], message: C::renamed_message(message, names) }
            }
            Output::Reply(reply) => Output::Reply(C::renamed_reply(reply, names)),
            Output::Arm { .. } | Output::Disarm(_) => output.clone(),
        };
        Self {
            writes: self.writes.iter().map(|record| C::renamed_record(record, names)).collect(),
            outputs: self.outputs.iter().map(renamed).collect(),
            early: self.early.iter().map(renamed).collect(),
        }
    }
}

/// The records, and how many outputs there are: to show them would be a way to see them.
impl<C: Core> fmt::Debug for Effects<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Effects")
            .field("writes", &self.writes)
            .field("outputs", &self.outputs())
            .finish_non_exhaustive()
    }
}
