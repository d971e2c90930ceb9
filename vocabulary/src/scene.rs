//! Processes, messages and faults of a step, as a diagram draws them.

/// A step as a diagram shows it. Processes are identified by their index in [`Describe::processes`].
///
/// [`Describe::processes`]: crate::Describe::processes
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scene {
    /// The process that takes the step; `None` if it belongs to none.
    pub process: Option<usize>,
    /// The messages that are sent.
    pub sent: Vec<Message>,
    /// The messages that arrive, or that the process reads where messages are kept.
    pub received: Vec<Message>,
    /// The messages that the network loses.
    pub lost: Vec<Message>,
    /// The fault that it is, if it is one.
    pub fault: Option<Fault>,
}

/// A message. It is received where an equal one was sent: whatever tells two messages apart is in the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Message {
    /// The sender.
    pub from: usize,
    /// The receiver; `None` for a broadcast.
    pub to: Option<usize>,
    /// The text, in a few words.
    pub text: String,
}

/// A fault, or the end of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Fault {
    /// A process stops, and loses what is not durable.
    Crash,
    /// A process comes back.
    Restart,
    /// A message is lost.
    Drop,
    /// A message arrives once more.
    Duplicate,
    /// Processes can no longer reach each other.
    Partition,
    /// They can again.
    Heal,
}

/// A part of a property's predicate, and whether it is true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clause {
    /// The condition.
    pub name: String,
    /// Whether the condition is true.
    pub holds: bool,
}

impl Scene {
    /// Returns a step of one process that neither sends nor receives.
    pub fn at(process: usize) -> Self {
        Self { process: Some(process), ..Self::default() }
    }

    /// Marks the step as this fault.
    #[must_use]
    pub fn fault(mut self, fault: Fault) -> Self {
        self.fault = Some(fault);
        self
    }

    /// Adds a message to a process, or to all.
    #[must_use]
    pub fn sends(mut self, to: impl Into<Option<usize>>, text: impl Into<String>) -> Self {
        if let Some(from) = self.process {
            self.sent.push(Message { from, to: to.into(), text: text.into() });
        }
        self
    }

    /// Adds the receipt of a message that was sent to this process only.
    #[must_use]
    pub fn receives(mut self, from: usize, text: impl Into<String>) -> Self {
        self.received.push(Message { from, to: self.process, text: text.into() });
        self
    }

    /// Adds a message to this process that is sent and received in the same step.
    #[must_use]
    pub fn receives_at_once(mut self, from: usize, text: impl Into<String>) -> Self {
        let message = Message { from, to: self.process, text: text.into() };
        self.sent.push(message.clone());
        self.received.push(message);
        self
    }

    /// Adds the receipt of a broadcast.
    #[must_use]
    pub fn hears(mut self, from: usize, text: impl Into<String>) -> Self {
        self.received.push(Message { from, to: None, text: text.into() });
        self
    }

    /// Adds a message that the network loses.
    #[must_use]
    pub fn loses(mut self, message: Message) -> Self {
        self.lost.push(message);
        self
    }
}

impl Clause {
    /// Returns a clause.
    pub fn new(name: impl Into<String>, holds: bool) -> Self {
        Self { name: name.into(), holds }
    }
}
