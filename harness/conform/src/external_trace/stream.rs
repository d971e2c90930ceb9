//! Reads the events of a trace of any size in causal order, in bounded memory.
//!
//! A first pass, [`Stream::scan`], validates every line and counts the events of each node. [`Stream::events`] then
//! reads the inputs again. It returns the first event in the files whose message has been sent, so the order of the
//! files is kept wherever it is causal. Two things would grow with the trace, and are bounded:
//!
//! - **Events that wait behind a blocked one.** Each file has one reader. When the waiting events exceed the window,
//!   the node with most of them drops them and gets a reader of its own, which starts behind its blocked event.
//! - **Messages that were sent.** Only the latest are remembered. If every node is blocked, the inputs are read once
//!   more to find out whether one waits for a forgotten message.

use super::line::{Format, Line};
use super::order::{Merge, Queued, fingerprint};
use super::{FileError, Input, Place};
use proofmark_input::Lines;
use std::collections::BTreeMap;
use std::fmt;

/// A trace whose lines were validated, and whose events can be read any number of times.
pub struct Stream<'a, F: Format> {
    format: F,
    inputs: &'a [Input<'a>],
    /// The index of each node in `totals`.
    nodes: BTreeMap<F::Node, usize>,
    totals: Vec<NodeTotal>,
    /// Number of the last line with an event, for each input.
    last_lines: Vec<usize>,
    /// Whether every input has at most one node, and every node one input. The order of the inputs then means nothing.
    has_input_per_node: bool,
    /// Number of messages that are sent.
    messages: usize,
    skipped: Option<Skipped>,
    limits: Limits,
}

struct NodeTotal {
    first_input: usize,
    events: usize,
}

/// The bounds on memory. `docs/reference/traces.md` states those that can end a check.
#[derive(Clone, Copy, Debug)]
struct Limits {
    /// Bytes of lines that wait behind blocked events before a node gets a reader of its own.
    window: usize,
    /// Bytes of lines that may wait if further readers do not help.
    largest_window: usize,
    /// Number of nodes that can get a reader of their own.
    readers: usize,
    /// Number of different messages that are remembered at least.
    messages: usize,
    /// Number of times that the inputs are searched for forgotten messages.
    searches: usize,
}

const LIMITS: Limits =
    Limits { window: 1 << 20, largest_window: 64 << 20, readers: 256, messages: 400_000, searches: 4 };

/// The lines of a trace that are neither events nor blank.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Skipped {
    /// Number of lines.
    pub lines: usize,
    /// File and line of the first one.
    pub first: String,
}

/// An event at its turn.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ordered<E> {
    /// Its place in the inputs.
    pub place: Place,
    /// The event.
    pub event: E,
    /// Whether the message that it receives was sent.
    pub causality: Causality,
}

/// Whether an event comes after the sending of the message that it receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Causality {
    /// It does, or it receives nothing.
    Holds,
    /// No event that can come before it sends the message. It comes as late as possible.
    NeverSent,
    /// A limit was reached, which the text states. The result is *incomplete* at this event, and no more follow.
    Unknown(String),
}

impl<'a, F: Format> Stream<'a, F> {
    /// Reads all inputs once, and passes each event to `visit` in the order of the files.
    ///
    /// # Errors
    /// If an input cannot be read, a line is damaged, or no line is an event; or with the reason that `visit` returns.
    pub fn scan(
        format: F,
        inputs: &'a [Input<'a>],
        mut visit: impl FnMut(Place, F::Event) -> Result<(), String>,
    ) -> Result<Self, FileError> {
        let mut stream = Self {
            format,
            inputs,
            nodes: BTreeMap::new(),
            totals: Vec::new(),
            last_lines: vec![0; inputs.len()],
            has_input_per_node: true,
            messages: 0,
            skipped: None,
            limits: LIMITS,
        };
        for file in 0..inputs.len() {
            let (mut reader, skipped_before) = (Reader::at(Place { file, line: 1 }), stream.skipped_lines());
            while let Some((place, _, line)) = reader.next_in_file(&stream.format, inputs)? {
                match line {
                    Line::Event(event) => {
                        stream.count_event(place, &event);
                        let refuse = |why| FileError::new(format!("{}: {why}", place.in_inputs(inputs)));
                        visit(place, event).map_err(refuse)?;
                    }
                    Line::Header => {}
                    Line::Other => {
                        let first = || Skipped { lines: 0, first: place.in_inputs(inputs) };
                        stream.skipped.get_or_insert_with(first).lines += 1;
                    }
                }
            }
            // An empty file is a node that has recorded nothing yet. A file of other lines is the wrong file.
            if stream.last_lines[file] == 0 && stream.skipped_lines() > skipped_before {
                let name = inputs[file].name();
                return Err(FileError::new(format!("{name} has no events: {}", F::EXPECTED)));
            }
        }
        if stream.totals.is_empty() {
            return Err(FileError::new("the trace has no events".to_owned()));
        }
        Ok(stream)
    }

    /// Returns the number of events.
    pub fn count(&self) -> usize {
        self.totals.iter().map(|total| total.events).sum()
    }

    /// Returns the nodes that have recorded events, in ascending order.
    pub fn nodes(&self) -> impl Iterator<Item = &F::Node> {
        self.nodes.keys()
    }

    /// Returns the lines that were skipped, if there are any.
    pub fn skipped(&self) -> Option<Skipped> {
        self.skipped.clone()
    }

    /// Returns the events from the start, in an order in which each message is sent before it is received. The events
    /// of a node keep their order.
    pub fn events(&self) -> Events<'_, F> {
        let mut readers: Vec<_> = (0..self.inputs.len()).map(|file| Reader::at(Place { file, line: 1 })).collect();
        self.totals.iter().for_each(|total| readers[total.first_input].starved += 1);
        let nodes = self.totals.iter().map(|total| Progress { reader: total.first_input, unread: total.events });
        Events {
            stream: self,
            readers,
            nodes: nodes.collect(),
            merge: Merge::new(self.totals.len(), self.limits.messages),
            window: self.limits.window,
            searches: 0,
            is_in_doubt: false,
            has_ended: false,
        }
    }

    fn skipped_lines(&self) -> usize {
        self.skipped.as_ref().map_or(0, |skipped| skipped.lines)
    }

    fn count_event(&mut self, place: Place, event: &F::Event) {
        let node = self.nodes.get(F::node(event)).copied().unwrap_or_else(|| {
            self.has_input_per_node &= self.last_lines[place.file] == 0;
            self.nodes.insert(F::node(event).clone(), self.totals.len());
            self.totals.push(NodeTotal { first_input: place.file, events: 0 });
            self.totals.len() - 1
        });
        self.totals[node].events += 1;
        self.has_input_per_node &= self.totals[node].first_input == place.file;
        self.last_lines[place.file] = place.line;
        self.messages += F::sent(event).len();
    }

    /// Returns the rank of a line. Lines rank in the order of the files, unless each node has its own and there are
    /// more messages than are remembered. Then the files advance in proportion, so that no receiver falls far behind.
    fn rank(&self, place: Place) -> Rank {
        if !self.has_input_per_node || self.messages <= self.limits.messages {
            return (0, place);
        }
        let last = self.last_lines.get(place.file).map_or(1, |&last| last.max(1));
        (((place.line as u128) << 32) / last as u128, place)
    }
}

type Rank = (u128, Place);

/// The events of a [`Stream`] in causal order. An error means that an input has changed or failed since it was scanned.
pub struct Events<'a, F: Format> {
    stream: &'a Stream<'a, F>,
    readers: Vec<Reader<'a>>,
    nodes: Vec<Progress>,
    merge: Merge<Rank, F::Event>,
    window: usize,
    searches: usize,
    is_in_doubt: bool,
    has_ended: bool,
}

/// The reader that serves a node, and the number of the node's events that are still to be read.
struct Progress {
    reader: usize,
    unread: usize,
}

impl<F: Format> Iterator for Events<'_, F> {
    type Item = Result<Ordered<F::Event>, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let next = self.advance().transpose();
        self.has_ended = !matches!(next, Some(Ok(Ordered { causality: Causality::Holds | Causality::NeverSent, .. })));
        next
    }
}

impl<F: Format> Events<'_, F> {
    /// Returns a reason if an event so far may have been delayed only because its message was forgotten. The order is
    /// causal all the same. A check that also relies on the order of the lines must then not report a divergence.
    pub fn doubt(&self) -> Option<String> {
        let messages = self.stream.limits.messages;
        self.is_in_doubt.then(|| {
            format!(
                "no explanation, but an earlier event may have been delayed wrongly: its message was not among the \
                 last {messages} that were sent, and older ones are not remembered"
            )
        })
    }

    fn advance(&mut self) -> Result<Option<Ordered<F::Event>>, FileError> {
        let Limits { largest_window, messages, searches, .. } = self.stream.limits;
        loop {
            let (ready, blocked) = (self.merge.first_ready(), self.merge.first_blocked());
            // A node with an empty queue may have an event that ranks before all ready ones.
            let starved = self.readers.iter().enumerate().filter(|(_, reader)| reader.starved > 0);
            let unread = starved.map(|(index, reader)| (self.stream.rank(reader.next), index)).min();
            if let Some((_, reader)) = unread.filter(|(rank, _)| ready.is_none_or(|(ready, _)| *rank < ready)) {
                if let Some((_, node)) = blocked
                    && self.merge.backlog() > self.window
                    && !self.make_room()
                {
                    let why = format!(
                        "more than {} MiB of events wait for messages that are sent later in the files; sort the lines \
                         by time, or write one file for each node",
                        largest_window >> 20
                    );
                    return Ok(self.take(node, Causality::Unknown(why)));
                }
                self.read(reader)?;
            } else if let Some((rank, node)) = ready {
                let overtakes = blocked.is_some_and(|(blocked, _)| blocked < rank);
                self.is_in_doubt |= overtakes && self.merge.has_forgotten() && !self.stream.has_input_per_node;
                return Ok(self.take(node, Causality::Holds));
            } else if let Some((_, node)) = blocked {
                if self.merge.has_forgotten() && self.searches == searches {
                    let why = format!(
                        "its message is not among the last {messages} that were sent, and older ones are looked up at \
                         most {searches} times"
                    );
                    return Ok(self.take(node, Causality::Unknown(why)));
                }
                if !self.merge.has_forgotten() || !self.finds_forgotten_message()? {
                    return Ok(self.take(node, Causality::NeverSent));
                }
            } else {
                return Ok(None);
            }
        }
    }

    /// Takes the first event of a node.
    fn take(&mut self, node: usize, mut causality: Causality) -> Option<Ordered<F::Event>> {
        let Queued { rank: (_, place), sent, received, event, .. } = self.merge.pop(node)?;
        if causality == Causality::NeverSent && received.is_some_and(|message| sent.contains(&message)) {
            causality = Causality::Holds;
        }
        if self.merge.queue(node).is_empty() && self.nodes[node].unread > 0 {
            self.readers[self.nodes[node].reader].starved += 1;
        }
        Some(Ordered { place, event, causality })
    }

    /// Reads the next line with a reader, and queues its event if the reader serves that node.
    fn read(&mut self, index: usize) -> Result<(), FileError> {
        let (stream, reader) = (self.stream, &mut self.readers[index]);
        let changed = || FileError::new("a file of the trace has changed while it was read".to_owned());
        let file = reader.next.file;
        if reader.next.line > *stream.last_lines.get(file).ok_or_else(changed)? {
            (reader.next, reader.lines) = (Place { file: file + 1, line: 1 }, None);
            return Ok(());
        }
        let (place, bytes, line) = reader.next_in_file(&stream.format, stream.inputs)?.ok_or_else(changed)?;
        let Line::Event(event) = line else { return Ok(()) };
        let node = *stream.nodes.get(F::node(&event)).ok_or_else(changed)?;
        let progress = &mut self.nodes[node];
        if progress.reader != index {
            return Ok(());
        }
        progress.unread = progress.unread.checked_sub(1).ok_or_else(changed)?;
        reader.starved -= usize::from(self.merge.queue(node).is_empty());
        let (sent, received) =
            (F::sent(&event).iter().map(fingerprint).collect(), F::received(&event).map(fingerprint));
        self.merge.push(node, Queued { rank: stream.rank(place), sent, received, bytes, event });
        Ok(())
    }

    /// Gives the node with the largest backlog a reader of its own or, if that gains little, widens the window. Returns
    /// false if the limits allow neither.
    fn make_room(&mut self) -> bool {
        let limits = self.stream.limits;
        let backlog = |node: usize| self.merge.queue(node).iter().skip(1).map(|event| event.bytes).sum::<usize>();
        let (bytes, node) = (0..self.nodes.len()).map(|node| (backlog(node), node)).max().unwrap_or_default();
        if bytes <= limits.window / 64 || self.readers.len() == self.stream.inputs.len() + limits.readers {
            self.window += limits.window;
            return self.window <= limits.largest_window;
        }
        let (_, first_dropped) = self.merge.queue(node)[1].rank;
        self.nodes[node].unread += self.merge.drop_backlog(node);
        self.nodes[node].reader = self.readers.len();
        self.readers.push(Reader::at(first_dropped));
        true
    }

    /// Reads the events that were taken again, and unblocks those that wait for one of their messages. Returns whether
    /// there are any. Every node must be blocked or finished.
    fn finds_forgotten_message(&mut self) -> Result<bool, FileError> {
        self.searches += 1;
        let stream = self.stream;
        for file in 0..stream.inputs.len() {
            let mut reader = Reader::at(Place { file, line: 1 });
            while let Some((place, _, line)) = reader.next_in_file(&stream.format, stream.inputs)? {
                let Line::Event(event) = line else { continue };
                let first = stream.nodes.get(F::node(&event)).and_then(|&node| self.merge.queue(node).front());
                if first.is_some_and(|first| first.rank.1 <= place) {
                    continue;
                }
                for message in F::sent(&event).iter().map(fingerprint) {
                    if self.merge.is_awaited(message) {
                        self.merge.send(message);
                    }
                }
            }
        }
        Ok(self.merge.first_ready().is_some())
    }
}

/// A position in the inputs. The file is opened when the first line is needed.
struct Reader<'a> {
    /// The next line to be read.
    next: Place,
    lines: Option<Lines<'a>>,
    /// Number of the nodes that it serves whose queue is empty although they have more events.
    starved: usize,
}

/// A line with its place and its length.
type PlacedLine<E> = (Place, usize, Line<E>);

impl<'a> Reader<'a> {
    fn at(next: Place) -> Self {
        Self { next, lines: None, starved: 0 }
    }

    /// Returns the next line that is not blank, or `None` at the end of the file.
    fn next_in_file<F: Format>(
        &mut self,
        format: &F,
        inputs: &'a [Input<'a>],
    ) -> Result<Option<PlacedLine<F::Event>>, FileError> {
        let (file, input) = (self.next.file, &inputs[self.next.file]);
        let lines = match &mut self.lines {
            Some(lines) => lines,
            closed => closed.insert(input.lines()?),
        };
        while let Some((line, text)) = lines.next_line()? {
            if line >= self.next.line && !text.trim_start().is_empty() {
                self.next.line = line + 1;
                let read = format.read(text).map_err(|wrong| wrong.show_from(input.name(), line, text))?;
                return Ok(Some((Place { file, line }, text.len(), read)));
            }
        }
        Ok(None)
    }
}

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lines {
            1 => write!(f, "skipped 1 line that is not an event: {}", self.first),
            lines => write!(f, "skipped {lines} lines that are not events, the first at {}", self.first),
        }
    }
}

#[cfg(test)]
mod tests;
