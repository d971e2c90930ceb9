//! The mapping of the code's numbers, logs and messages to the model's.
//!
//! The model has room for five terms and eight entries. In a long run, a step is seen with only some of its entries
//! ([`indexes`](super::indexes)), and with its terms numbered in order. Raft compares terms and indexes, and adds one
//! to them. So the order stays, and so does what is next to each other.

use super::Server;
use super::indexes::Step;
use super::members::Members;
use super::reads::ReadView;
use proofmark_conform::cluster::Envelope;
use proofmark_model_raft::{self as model, Command, Kind};
use proofmark_protocols::raft::{Entry, IndexedMembership, Message, Payload};

/// Terms and indexes as the model's.
#[derive(Clone, Debug)]
pub(crate) struct View {
    members: Members,
    /// The terms that are seen, in order: the first is the model's term 1.
    terms: Vec<u64>,
    /// The indexes that are seen, in order: the first is the model's index 1.
    indexes: Vec<u64>,
    /// The indexes of the last entries that snapshots replace. The model knows what they held, and the code does not.
    replaced: Vec<u64>,
    /// The index at which the log of the server starts after the step.
    pub(crate) start: u64,
    pub(crate) reads: ReadView,
}

/// The greatest term of the model.
pub(crate) const MOST_TERMS: u8 = 5;
/// The greatest number of entries in a log of the model.
const MOST_ENTRIES: u64 = 8;
/// The greatest number of messages in flight in the model.
pub(crate) const MOST_MESSAGES: usize = 5;
/// The greatest number of a request in the model.
pub(crate) const MOST_REQUESTS: u8 = 4;

impl View {
    /// Returns the view in which all is seen as it is.
    pub(crate) fn of_all(members: Members, reads: ReadView) -> Self {
        let (terms, indexes) = ((1..=MOST_TERMS.into()).collect(), (1..=MOST_ENTRIES).collect());
        Self { members, terms, indexes, replaced: Vec::new(), start: 0, reads }
    }

    /// Returns the view of a step, `None` if the model has no room for it. It has whole logs if they fit, or else their
    /// ends, or else only the entries that the step compares. With `cut`, it always has only those.
    pub(crate) fn of(members: &Members, reads: ReadView, step: &Step<'_>, cut: bool) -> Option<Self> {
        let replaced = step.snapshots();
        let (first, compared) = step.compared(&replaced);
        let last = compared.last().copied().unwrap_or_default();
        let ends = [1, first].into_iter().filter(|first| !cut && last < first + MOST_ENTRIES);
        let choices = ends.map(|first| (first..=last).collect()).chain([compared]);
        let mut fitting = choices.filter(|indexes| indexes.len() as u64 <= MOST_ENTRIES);
        let (terms, indexes) = fitting.find_map(|indexes| Some((terms(step, &indexes)?, indexes)))?;
        Some(Self { members: members.clone(), terms, indexes, replaced, start: step.in_memory[1].log().start(), reads })
    }

    pub(crate) fn term(&self, term: u64) -> u8 {
        self.terms.partition_point(|&seen| seen <= term) as u8
    }

    pub(crate) fn index(&self, index: u64) -> u8 {
        self.indexes.partition_point(|&seen| seen <= index) as u8
    }

    /// The number of entries before the first that is seen.
    fn omitted(&self) -> u64 {
        self.indexes.first().map_or(0, |first| first - 1)
    }

    /// The number of a request. Of a long run, some requests share a number.
    pub(crate) fn request(request: u8) -> u8 {
        (request - 1) % MOST_REQUESTS + 1
    }

    /// The log of a server.
    pub(crate) fn log(&self, server: &Server) -> model::Log {
        let (log, start) = (server.log(), server.log().start());
        let seen = self.entries(start, log.after(start));
        let last_replaced = || self.last_replaced(start, log.term(start), log.membership_at(start));
        if start > self.omitted() { seen.put(self.index(start), last_replaced()) } else { seen }
    }

    /// The last entry that a snapshot replaces, with the members there.
    fn last_replaced(&self, index: u64, term: u64, (changed, members): &IndexedMembership) -> model::Entry {
        let is_change = *changed == index;
        let command = if is_change { Command::Configure(self.members.number(members)) } else { Command::Blank };
        model::Entry::new(self.term(term), command)
    }

    /// The number of the members before the entries of a server that are seen.
    pub(crate) fn first_configuration(&self, server: &Server) -> u8 {
        let log = server.log();
        self.members.number(&log.membership_at(log.start().max(self.omitted())).1)
    }

    /// The entries after index `previous`.
    fn entries(&self, previous: u64, entries: &[Entry<u8>]) -> model::Log {
        let entry = |&index: &u64| Some((index, entries.get(index.checked_sub(previous + 1)? as usize)?));
        self.indexes.iter().filter_map(entry).fold(model::Log::default(), |log, (index, entry)| {
            let command = match &entry.payload {
                Payload::Membership(members) => Command::Configure(self.members.number(members)),
                Payload::Command(request) if !self.replaced.contains(&index) => {
                    Command::Request(Self::request(*request))
                }
                _ => Command::Blank,
            };
            log.put(self.index(index), model::Entry::new(self.term(entry.term), command))
        })
    }

    /// Returns a message as the model's, `None` if the model does not see it.
    pub(crate) fn message(&self, envelope: &Envelope<Message<u8>>) -> Option<model::Message> {
        let Envelope { from, to, message } = envelope;
        let new = |kind| model::Message::new(kind, from.index(), to.index(), self.term(term(message)));
        let answer =
            |stamp| new(Kind::AppendResponse).context(self.reads.round(stamp)).live(self.reads.is_live(*to, stamp));
        Some(match message {
            Message::Durable { .. } | Message::NextPart { .. } => return None,
            Message::PreVote { last, last_term, .. } => {
                new(Kind::PreVote).entry(self.index(*last), self.term(*last_term))
            }
            Message::PreVoteResponse { granted, .. } => new(Kind::PreVoteResponse).saying(*granted),
            Message::RequestVote { last, last_term, transfer, .. } => {
                new(Kind::RequestVote).entry(self.index(*last), self.term(*last_term)).saying(*transfer)
            }
            Message::RequestVoteResponse { granted, .. } => new(Kind::RequestVoteResponse).saying(*granted),
            Message::AppendEntries { previous, previous_term, entries, commit, stamp, .. } => new(Kind::AppendEntries)
                .entry(self.index(*previous), self.term(*previous_term))
                .entries(self.entries(*previous, entries), self.index(*previous) + 1, entries.len() as u8)
                .hinting(self.index(*commit))
                .context(self.reads.round(stamp)),
            Message::Match { index, stamp, .. } => answer(stamp).entry(self.index(*index), 0).saying(true),
            Message::Mismatch { index, hint, hint_term, stamp, .. } => {
                answer(stamp).entry(self.index(*index), self.term(*hint_term)).hinting(self.index(*hint))
            }
            Message::InstallSnapshot { index, last_term, members, .. } => {
                let last = self.last_replaced(*index, *last_term, members);
                let index = self.index(*index);
                let log = model::Log::default().put(index, last);
                let snapshot = new(Kind::InstallSnapshot).entry(index, last.term()).entries(log, index, 1);
                snapshot.context(self.members.number(&members.1))
            }
            Message::ReadIndex { .. } => new(Kind::ReadIndex).context(self.reads.number(envelope)?),
            Message::ReadIndexResponse { index, .. } => {
                new(Kind::ReadIndexResponse).entry(self.index(*index), 0).context(self.reads.number(envelope)?)
            }
            Message::TimeoutNow { .. } => new(Kind::TimeoutNow),
        })
    }
}

/// Returns the terms that are seen with these indexes, `None` if the model has no room for them.
fn terms(step: &Step<'_>, indexes: &[u64]) -> Option<Vec<u64>> {
    let mut terms = Vec::with_capacity(64);
    step.messages.iter().for_each(|message| add_terms(message, &mut terms));
    for server in step.servers() {
        terms.push(server.term());
        terms.extend(indexes.iter().map(|&index| server.log().term(index)));
    }
    let latest = terms.iter().copied().max().unwrap_or_default();
    if latest < MOST_TERMS.into() {
        return Some((1..=MOST_TERMS.into()).collect());
    }
    // A candidate of the next term differs from one of a later term.
    terms.extend(step.in_memory.iter().map(|server| latest.min(server.term() + 1)));
    terms.retain(|&term| term > 0);
    terms.sort_unstable();
    terms.dedup();
    (terms.len() <= MOST_TERMS.into()).then_some(terms)
}

/// The term of a message's sender.
fn term(message: &Message<u8>) -> u64 {
    match message {
        Message::Durable { term, .. }
        | Message::PreVote { term, .. }
        | Message::PreVoteResponse { term, .. }
        | Message::RequestVote { term, .. }
        | Message::RequestVoteResponse { term, .. }
        | Message::AppendEntries { term, .. }
        | Message::Match { term, .. }
        | Message::Mismatch { term, .. }
        | Message::InstallSnapshot { term, .. }
        | Message::ReadIndex { term, .. }
        | Message::ReadIndexResponse { term, .. }
        | Message::TimeoutNow { term } => *term,
        Message::NextPart { .. } => 0,
    }
}

/// Adds all terms in a message.
fn add_terms(message: &Message<u8>, terms: &mut Vec<u64>) {
    terms.push(term(message));
    match message {
        Message::PreVote { last_term, .. }
        | Message::RequestVote { last_term, .. }
        | Message::InstallSnapshot { last_term, .. } => terms.push(*last_term),
        Message::AppendEntries { previous_term, entries, .. } => {
            terms.extend(entries.iter().map(|entry| entry.term).chain([*previous_term]));
        }
        Message::Mismatch { hint_term, .. } => terms.push(*hint_term),
        _ => {}
    }
}
