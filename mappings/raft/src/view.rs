//! How numbers, logs and messages of the code are those of the model.
//!
//! The model has room for five terms and eight entries. In a long run, a step is seen without the entries before those
//! that it touches, and with its terms numbered in order. Raft compares terms and indexes, and adds one to them. So the
//! order stays, and so does what is next to each other.

use super::Server;
use super::members::Members;
use proofmark_conform::cluster::Envelope;
use proofmark_impl::raft::{Entry, IndexedMembership, Log, Message, Payload, Role};
use proofmark_model_raft::{self as model, Command, Kind};
use std::collections::BTreeSet;

/// Terms and indexes as the model's.
#[derive(Clone, Debug)]
pub(crate) struct View {
    members: Members,
    /// The terms of a step, in order: the first is the model's term 1. Empty if terms are seen as they are.
    terms: Vec<u64>,
    /// The number of entries at the start of each log that are not seen.
    omitted: u64,
    /// The indexes of the last entries that snapshots replace. The model knows what they held, and the code does not.
    replaced: Vec<u64>,
    /// The latest round of reads of the server before the step.
    round: u64,
}

/// The greatest term of the model.
pub(crate) const MOST_TERMS: u8 = 5;
/// The greatest number of entries in a log of the model.
const MOST_ENTRIES: u64 = 8;
/// The greatest number of messages in flight in the model.
pub(crate) const MOST_MESSAGES: usize = 5;
/// The number of reads that the model has counted before any step. The next one is its last.
pub(crate) const READS_BEFORE: u8 = 2;
/// The greatest number of a request in the model.
pub(crate) const MOST_REQUESTS: u8 = 4;

impl View {
    /// Returns the view in which all is seen as it is.
    pub(crate) fn of_all(members: Members) -> Self {
        Self { members, terms: Vec::new(), omitted: 0, replaced: Vec::new(), round: 0 }
    }

    /// Returns the view of a step by a server, as it is in memory and on disk before and after the step, and by these
    /// messages. `None` if the model has no room for it.
    pub(crate) fn of<'a>(
        members: &Members,
        in_memory: &[Server],
        on_disk: &[Server],
        messages: &(impl Iterator<Item = &'a Message<u8>> + Clone),
    ) -> Option<Self> {
        let fits = |number: u64, most: u64| number <= most;
        let round = in_memory[0].reads().latest();
        let servers: Vec<_> = in_memory.iter().chain(on_disk).collect();
        // The model compares a log with what is on disk of it.
        let parting = in_memory.iter().zip(on_disk).map(|(memory, disk)| parting(memory.log(), disk.log()));
        let touched = servers.iter().flat_map(|server| indexes_of(server)).chain(messages.clone().flat_map(indexes));
        let touched = touched.chain(parting);
        let starts: BTreeSet<_> =
            servers.iter().map(|server| server.log().start()).chain(messages.clone().filter_map(snapshot)).collect();
        let touched = touched.clone().chain(before_snapshots(&starts, touched.min().unwrap_or_default()));
        let last = touched.clone().max().unwrap_or_default();
        let replaced: Vec<_> = starts.into_iter().collect();
        // A planted bug can lower a server's term below those of its log.
        let in_logs = servers.iter().flat_map(|server| terms_in(server.log(), 0));
        let latest =
            || messages.clone().flat_map(terms_of).chain(servers.iter().map(|server| server.term())).chain(in_logs);
        if fits(last, MOST_ENTRIES) && latest().all(|term| fits(term, MOST_TERMS.into())) {
            return Some(Self { replaced, round, ..Self::of_all(members.clone()) });
        }
        // The entry before the first that is touched is compared too. Index 0 stands for no entry.
        let omitted = touched.min().unwrap_or_default().saturating_sub(1);
        let mut terms: BTreeSet<u64> = messages.clone().flat_map(terms_of).collect();
        for server in &servers {
            terms.insert(server.term());
            terms.extend(terms_in(server.log(), omitted));
        }
        // A candidate of the next term differs from one of a later term.
        let next: Vec<_> =
            servers.iter().map(|server| server.term() + 1).filter(|next| terms.last() > Some(next)).collect();
        terms.extend(next);
        terms.remove(&0);
        let has_room = fits(last - omitted, MOST_ENTRIES) && fits(terms.len() as u64, MOST_TERMS.into());
        let terms = terms.into_iter().collect();
        has_room.then(|| Self { members: members.clone(), terms, omitted, replaced, round })
    }

    /// The round of a read: the latest before the step, the next one, or any other.
    pub(crate) fn round(&self, round: u64) -> u8 {
        match round {
            0 => 0,
            _ if round == self.round + 1 => READS_BEFORE + 1,
            _ if round == self.round => READS_BEFORE,
            _ => READS_BEFORE - 1,
        }
    }

    pub(crate) fn term(&self, term: u64) -> u8 {
        match self.terms.binary_search(&term) {
            Ok(place) => place as u8 + 1,
            Err(_) => term as u8,
        }
    }

    pub(crate) fn index(&self, index: u64) -> u8 {
        index.saturating_sub(self.omitted) as u8
    }

    /// The number of a request. Of a long run, some requests share a number.
    pub(crate) fn request(request: u8) -> u8 {
        (request - 1) % MOST_REQUESTS + 1
    }

    /// The log of a server.
    pub(crate) fn log(&self, server: &Server) -> model::Log {
        let (log, start) = (server.log(), server.log().start());
        let previous = start.max(self.omitted);
        let seen = self.entries(previous, log.after(previous));
        let last_replaced = || self.last_replaced(start, log.term(start), log.membership_at(start));
        if start > self.omitted { seen.put(self.index(start), last_replaced()) } else { seen }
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
        self.members.number(&log.membership_at(log.start().max(self.omitted)).1)
    }

    /// The entries after index `previous`.
    fn entries(&self, previous: u64, entries: &[Entry<u8>]) -> model::Log {
        (previous + 1..).zip(entries).fold(model::Log::default(), |log, (index, entry)| {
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

    pub(crate) fn message(&self, Envelope { from, to, message }: &Envelope<Message<u8>>) -> model::Message {
        let new = |kind| model::Message::new(kind, from.index(), to.index(), self.term(term(message)));
        match message {
            Message::Durable { .. } => unreachable!("a message to the server itself is never in flight"),
            Message::PreVote { last, last_term, .. } => {
                new(Kind::PreVote).entry(self.index(*last), self.term(*last_term))
            }
            Message::PreVoteResponse { granted, .. } => new(Kind::PreVoteResponse).saying(*granted),
            Message::RequestVote { last, last_term, transfer, .. } => {
                new(Kind::RequestVote).entry(self.index(*last), self.term(*last_term)).saying(*transfer)
            }
            Message::RequestVoteResponse { granted, .. } => new(Kind::RequestVoteResponse).saying(*granted),
            Message::AppendEntries { previous, previous_term, entries, commit, round, .. } => new(Kind::AppendEntries)
                .entry(self.index(*previous), self.term(*previous_term))
                .entries(self.entries(*previous, entries), self.index(*previous) + 1, entries.len() as u8)
                .hinting(self.index(*commit))
                .context(self.round(*round)),
            Message::Match { index, round, .. } => {
                new(Kind::AppendResponse).entry(self.index(*index), 0).saying(true).context(self.round(*round))
            }
            Message::Mismatch { index, hint, hint_term, round, .. } => new(Kind::AppendResponse)
                .entry(self.index(*index), self.term(*hint_term))
                .hinting(self.index(*hint))
                .context(self.round(*round)),
            Message::InstallSnapshot { index, last_term, members, .. } => {
                let last = self.last_replaced(*index, *last_term, members);
                let index = self.index(*index);
                let log = model::Log::default().put(index, last);
                let snapshot = new(Kind::InstallSnapshot).entry(index, last.term()).entries(log, index, 1);
                snapshot.context(self.members.number(&members.1))
            }
            Message::NextPart { .. }
            | Message::ReadIndex { .. }
            | Message::ReadIndexResponse { .. }
            | Message::Lease { .. }
            | Message::LeaseResponse { .. } => unreachable!("the model has no such message"),
            Message::TimeoutNow { .. } => new(Kind::TimeoutNow),
        }
    }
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
        | Message::Lease { term, .. }
        | Message::LeaseResponse { term, .. }
        | Message::TimeoutNow { term } => *term,
        Message::NextPart { .. } | Message::ReadIndex { .. } | Message::ReadIndexResponse { .. } => 0,
    }
}

/// All terms in a message.
fn terms_of(message: &Message<u8>) -> Vec<u64> {
    let others = match message {
        Message::PreVote { last_term, .. }
        | Message::RequestVote { last_term, .. }
        | Message::InstallSnapshot { last_term, .. } => vec![*last_term],
        Message::AppendEntries { previous_term, entries, .. } => {
            entries.iter().map(|entry| entry.term).chain([*previous_term]).collect()
        }
        Message::Mismatch { hint_term, .. } => vec![*hint_term],
        _ => Vec::new(),
    };
    others.into_iter().chain([term(message)]).collect()
}

/// The indexes of entries that a message is about. An index after which entries follow counts even if it is 0.
fn indexes(message: &Message<u8>) -> Vec<u64> {
    let entry = |index: &u64| *index > 0;
    match message {
        Message::PreVote { last, .. } | Message::RequestVote { last, .. } => vec![*last],
        Message::AppendEntries { previous, entries, commit, .. } => {
            let last = *previous + entries.len() as u64;
            [*previous, last].into_iter().chain([*commit].into_iter().filter(entry)).collect()
        }
        Message::Match { index, .. } | Message::InstallSnapshot { index, .. } => vec![*index],
        Message::Mismatch { index, hint, .. } => [*index, *hint].into_iter().filter(entry).collect(),
        _ => Vec::new(),
    }
}

/// The indexes that must be seen so that in a log of the model no snapshot ends with the first entry. `lowest` is the
/// lowest index that is touched.
fn before_snapshots(starts: &BTreeSet<u64>, lowest: u64) -> Vec<u64> {
    let (mut lowest, mut before) = (lowest, Vec::new());
    for &start in starts.iter().rev().filter(|&&start| start > 0) {
        let changes = starts.len() > 1 && before.is_empty();
        if changes || lowest <= start {
            before.push(start - 1);
            lowest = lowest.min(start - 1);
        }
    }
    before
}

/// The index of the last entry that a leader's snapshot replaces.
fn snapshot(message: &Message<u8>) -> Option<u64> {
    if let Message::InstallSnapshot { index, .. } = message { Some(*index) } else { None }
}

/// The terms of the entries after an index, and that of the last one that a snapshot has replaced.
fn terms_in(log: &Log<u8>, previous: u64) -> impl Iterator<Item = u64> {
    let start = Some(log.start()).filter(|&start| start > previous).map(|start| log.term(start));
    start.into_iter().chain(log.after(previous).iter().map(|entry| entry.term))
}

/// The index of the last entry that two logs have in common.
fn parting(one: &Log<u8>, other: &Log<u8>) -> u64 {
    let start = one.start().max(other.start());
    if one.term(start) != other.term(start) {
        return one.last().min(other.last()).min(start);
    }
    let same = one.after(start).iter().zip(other.after(start)).take_while(|(one, other)| one == other);
    start + same.count() as u64
}

/// The indexes that a server compares.
fn indexes_of(server: &Server) -> Vec<u64> {
    let mut indexes = vec![server.log().last()];
    // What a snapshot has replaced is committed.
    indexes.extend(Some(server.commit()).filter(|&commit| commit > server.log().start()));
    // A server asks whether its latest members are committed.
    indexes.extend(Some(server.log().membership().0).filter(|&changed| changed > server.commit()));
    if let Role::Leader(progress) = server.role() {
        for known in progress.values() {
            indexes.push(known.next - 1);
            indexes.extend(Some(known.matched).filter(|&matched| matched > 0));
        }
    }
    indexes
}
