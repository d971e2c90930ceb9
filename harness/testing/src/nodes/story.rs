//! The description of a run. Only a run that is to be reported formats it.

use crate::nodes::event::MessageId;
use proofmark_check::text::{all_of, plural};
use proofmark_engine::internal::page::value_of;
use proofmark_vocabulary::{Fault, Message, Scene, Value};
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write as _};
use std::time::Duration;

pub(crate) struct Story {
    is_told: bool,
    /// Whether the timers are deadlines, and not ticks.
    has_deadlines: bool,
    /// The start of the run, and then its events.
    entries: Vec<Entry>,
    /// For each node, the number of its timers since the last event.
    timers: BTreeMap<usize, usize>,
    /// The time since the last event, for all nodes and for single ones.
    elapsed: BTreeMap<Option<usize>, Duration>,
    /// The messages that have neither arrived nor been lost, each with the index of the entry that has sent it.
    senders: BTreeMap<MessageId, usize>,
    contents: BTreeMap<Message, Value>,
    recovery: Option<usize>,
}

/// The finished description.
#[derive(Clone, Default)]
pub(crate) struct Told {
    /// The start of the run, and then its events.
    pub(crate) entries: Vec<Entry>,
    /// The index of the first entry after the faults, if the run got that far.
    pub(crate) recovery: Option<usize>,
    /// Number of messages that have neither arrived nor been lost by an event. No scene has them.
    pub(crate) undelivered: usize,
    /// The fields of each message in the scenes.
    pub(crate) contents: BTreeMap<Message, Value>,
}

/// An event, or several timers in a row.
#[derive(Clone, Default)]
pub(crate) struct Entry {
    pub(crate) text: String,
    /// The observations after it.
    pub(crate) results: Vec<String>,
    pub(crate) scene: Scene,
}

impl Story {
    pub(crate) fn new(is_told: bool, has_deadlines: bool) -> Self {
        Self {
            is_told,
            has_deadlines,
            entries: if is_told { vec![Entry::default()] } else { Vec::new() },
            timers: BTreeMap::new(),
            elapsed: BTreeMap::new(),
            senders: BTreeMap::new(),
            contents: BTreeMap::new(),
            recovery: None,
        }
    }

    /// Adds an event of a node. Its text follows the node's name.
    pub(crate) fn event(&mut self, node: usize, predicate: impl FnOnce() -> String) {
        if self.is_told {
            self.add(format!("node {node} {}", predicate()), Scene { process: Some(node), ..Scene::default() });
        }
    }

    /// Adds a fault or its end, of one node or of the network.
    pub(crate) fn fault(&mut self, fault: Fault, node: Option<usize>, text: impl FnOnce() -> String) {
        if self.is_told {
            self.add(text(), Scene { process: node, fault: Some(fault), ..Scene::default() });
        }
    }

    /// Notes that the last event has sent a message.
    pub(crate) fn send(&mut self, id: MessageId) {
        if self.is_told {
            self.senders.insert(id, self.entries.len() - usize::from(!self.has_pending()));
        }
    }

    pub(crate) fn receive(&mut self, id: MessageId, content: &dyn Debug, is_copy: bool) {
        if self.is_told {
            let message = self.draw(id, content);
            let object = if is_copy { " a copy" } else { "" };
            let text = format!("node {} receives{object} from {}: {}", id.to, id.from, message.text);
            let fault = if is_copy { Some(Fault::Duplicate) } else { None };
            self.add(text, Scene { process: Some(id.to), received: vec![message], fault, ..Scene::default() });
        }
    }

    pub(crate) fn lose(&mut self, id: MessageId, content: &dyn Debug) {
        if self.is_told {
            let message = self.draw(id, content);
            let text = format!("a message from {} to {} is lost: {}", id.from, id.to, message.text);
            self.add(text, Scene { lost: vec![message], fault: Some(Fault::Drop), ..Scene::default() });
        }
    }

    pub(crate) fn result(&mut self, text: impl FnOnce() -> String) {
        if self.is_told {
            self.end_timers();
            self.entries.last_mut().expect("the start is an entry").results.push(text());
        }
    }

    /// Counts a tick or a deadline. Consecutive ones share an entry.
    pub(crate) fn timer(&mut self, node: usize) {
        if self.is_told {
            *self.timers.entry(node).or_default() += 1;
        }
    }

    /// Adds time that passes for one node, or else for all.
    pub(crate) fn elapse(&mut self, node: Option<usize>, nanos: u64) {
        if self.is_told && self.has_deadlines && nanos > 0 {
            *self.elapsed.entry(node).or_default() += Duration::from_nanos(nanos);
        }
    }

    pub(crate) fn end_faults(&mut self) {
        self.end_timers();
        self.recovery = Some(self.entries.len());
    }

    pub(crate) fn take(&mut self) -> Told {
        self.end_timers();
        Told {
            entries: std::mem::take(&mut self.entries),
            recovery: self.recovery,
            undelivered: self.senders.len(),
            contents: std::mem::take(&mut self.contents),
        }
    }

    fn add(&mut self, text: String, scene: Scene) {
        self.end_timers();
        self.entries.push(Entry { text, scene, ..Entry::default() });
    }

    /// Returns a message that arrives or is lost, and adds it to the scene that has sent it.
    fn draw(&mut self, id: MessageId, content: &dyn Debug) -> Message {
        self.end_timers();
        let mut prefix = Prefix::default();
        let is_whole = write!(prefix, "{content:?}").is_ok();
        let text = if is_whole { prefix.0 } else { prefix.0 + "…" };
        let message = Message { from: id.from, to: Some(id.to), text };
        self.contents.entry(message.clone()).or_insert_with(|| {
            if is_whole { value_of(&format!("{content:#?}")) } else { Value::Text(message.text.clone()) }
        });
        if let Some(sender) = self.senders.remove(&id) {
            self.entries[sender].scene.sent.push(message.clone());
        }
        message
    }

    fn has_pending(&self) -> bool {
        !self.timers.is_empty() || !self.elapsed.is_empty()
    }

    fn end_timers(&mut self) {
        if !self.has_pending() {
            return;
        }

        let clause = |(node, &count): (&usize, &usize)| match (self.has_deadlines, count) {
            (true, _) => format!("node {node} reaches {}", plural(count, "deadline", "deadlines")),
            (false, 1) => format!("node {node} ticks"),
            (false, _) => format!("node {node} ticks {count} times"),
        };
        let elapsed = self.elapsed.iter().map(|(node, time)| match node {
            Some(node) => format!("{time:.1?} pass for node {node}"),
            None => format!("{time:.1?} pass"),
        });
        let clauses: Vec<_> = elapsed.chain(self.timers.iter().map(clause)).collect();

        let mut entry = Entry { text: all_of(&clauses), ..Entry::default() };
        if self.timers.len() == 1 {
            entry.scene.process = self.timers.keys().next().copied();
        }
        self.entries.push(entry);
        self.timers.clear();
        self.elapsed.clear();
    }
}

/// The start of a text. It ends the formatting of a longer one, so that a large message costs no more than a small one.
#[derive(Default)]
struct Prefix(String);

impl fmt::Write for Prefix {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.floor_char_boundary(MAX_MESSAGE_BYTES - self.0.len());
        self.0.push_str(&text[..end]);
        if end == text.len() { Ok(()) } else { Err(fmt::Error) }
    }
}

const MAX_MESSAGE_BYTES: usize = 4_000;
