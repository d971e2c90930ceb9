//! Checks what the clients of the lock service have seen. All times are by one clock, which the clients do not use.

use super::Turn;
use crate::history::LINEARIZABLE;
use crate::recording::{Counts, Recording, violation};
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_impl::locks::client::Mode;
use std::fmt;
use std::time::Duration;

/// The observations of all clients.
#[derive(Default)]
pub(crate) struct History {
    pub(crate) holdings: Vec<Holding>,
    /// The holdings whose writes a fence has admitted, in that order.
    pub(crate) writes: Vec<usize>,
    /// The times at which a leader was killed.
    pub(crate) failovers: Vec<Duration>,
    counts: Counts,
}

/// A grant, and what its client did with it.
#[derive(Clone, Debug)]
pub(crate) struct Holding {
    client: usize,
    turn: Turn,
    pub(crate) sequencer: u64,
    requested: Duration,
    /// The first time at which the client knew that it was in the queue.
    pub(crate) queued: Option<Duration>,
    /// A time after the client has learned of the grant.
    granted: Duration,
    /// A time before its guard has last reported *held*.
    pub(crate) last_held: Option<Duration>,
    /// Whether it has begun to release the lock.
    pub(crate) has_released: bool,
    /// The data that came with the grant, or `None` if it is damaged.
    read: Option<Value>,
    /// The numbers of the last write that it has asked for, and of the last one that was confirmed.
    pub(crate) asked: u64,
    pub(crate) wrote: u64,
}

/// The data of a lock, which names its write. Values are ordered as they were written, and the default is no data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Value {
    pub(crate) sequencer: u64,
    /// The number among the writes of that holder, from 1.
    pub(crate) number: u64,
}

impl Value {
    /// Returns the bytes. Their length varies up to the limit of the service.
    pub(crate) fn encode(self) -> Vec<u8> {
        let name = [self.sequencer, self.number].map(u64::to_le_bytes).concat();
        let length = LENGTHS[(self.sequencer.wrapping_add(self.number) % LENGTHS.len() as u64) as usize];
        name.into_iter().cycle().take(length).collect()
    }

    fn decode(data: &[u8]) -> Option<Self> {
        let &[sequencer, number, ..] = data.as_chunks().0 else { return data.is_empty().then(Self::default) };
        let value = Self { sequencer: u64::from_le_bytes(sequencer), number: u64::from_le_bytes(number) };
        (value.encode() == data).then_some(value)
    }
}

impl History {
    /// Adds a holding, and returns its index.
    pub(crate) fn grant(
        &mut self,
        client: usize,
        turn: Turn,
        times: [Duration; 2],
        sequencer: u64,
        data: &[u8],
    ) -> usize {
        let ([requested, granted], read) = (times, Value::decode(data));
        let (queued, last_held) = (None, None);
        let holding = Holding {
            client,
            turn,
            sequencer,
            requested,
            queued,
            granted,
            last_held,
            has_released: false,
            read,
            asked: 0,
            wrote: 0,
        };
        self.holdings.push(holding);
        self.holdings.len() - 1
    }

    pub(crate) fn count(&mut self, kind: &'static str) {
        *self.counts.entry(kind).or_default() += 1;
    }

    /// Notes the verdict of a fence.
    pub(crate) fn write(&mut self, holding: usize, is_admitted: bool) {
        if is_admitted { self.writes.push(holding) } else { self.count(FENCED_OFF) }
    }

    fn first_violation(&self) -> Option<FoundDivergence> {
        let mut pairs = self.pairs().filter(|(earlier, later)| earlier.sequencer <= later.sequencer);
        let wrong = pairs.find_map(|(earlier, later)| Some((judge(earlier, later)?, earlier, later)));
        let wrong = wrong.or_else(|| self.crossed_writes()).or_else(|| {
            let mut pairs = self.pairs();
            let passed = pairs.find(|(first, second)| {
                first.queued.is_some_and(|queued| queued < second.requested) && second.sequencer < first.sequencer
            });
            passed.map(|(first, second)| (FAIR, first, second))
        });
        let wrong = wrong.map(|(property, one, other)| violation(property, format_args!("{one}; {other}")));
        wrong.or_else(|| self.holdings.iter().find(|holding| !self.has_written(holding)).map(|of| violation(DATA, of)))
    }

    /// Returns all pairs of different holdings of one lock, in both orders.
    fn pairs(&self) -> impl Iterator<Item = (&Holding, &Holding)> {
        let all = self.holdings.iter().flat_map(|one| self.holdings.iter().map(move |other| (one, other)));
        all.filter(|(one, other)| one.turn.lock == other.turn.lock && !std::ptr::eq(*one, *other))
    }

    fn crossed_writes(&self) -> Option<(&'static str, &Holding, &Holding)> {
        self.writes.iter().enumerate().find_map(|(at, &index)| {
            let late = &self.holdings[index];
            let mut earlier =
                self.writes[..at].iter().filter(|&&other| other != index).map(|&other| &self.holdings[other]);
            let newer = earlier.find(|other| other.conflicts_with(late) && other.sequencer >= late.sequencer)?;
            Some((FENCED, newer, late))
        })
    }

    /// Returns whether an earlier holder has asked to write the data that a holding has read.
    fn has_written(&self, reader: &Holding) -> bool {
        let Some(Value { sequencer, number }) = reader.read else { return false };
        let is_writer = |writer: &Holding| {
            writer.turn.lock == reader.turn.lock && writer.sequencer == sequencer && number <= writer.asked
        };
        sequencer == 0 || sequencer < reader.sequencer && self.holdings.iter().any(is_writer)
    }

    fn coverage(&self) -> Counts {
        let spans = |from, to| self.failovers.iter().any(|failover| (from..to).contains(failover));
        let count = |holds: &dyn Fn(&Holding) -> bool| self.holdings.iter().filter(|of| holds(of)).count() as u64;
        let mut counts = self.counts.clone();
        counts.extend([
            (GRANT_IN_FAILOVER, count(&|of| spans(of.requested, of.granted))),
            (SHARED, self.pairs().filter(|(one, other)| one.sequencer == other.sequencer).count() as u64 / 2),
            (DELAYED, count(&|of| !of.has_released && !of.turn.options.lock_delay.is_zero())),
            (DATA_READ, count(&|of| of.read.is_some_and(|read| read.number > 0))),
            (LATER_WRITE_READ, count(&|of| of.read.is_some_and(|read| read.number > 1))),
        ]);
        counts
    }
}

impl Holding {
    fn conflicts_with(&self, other: &Self) -> bool {
        let are_shared = self.turn.options.mode == Mode::Shared && other.turn.options.mode == Mode::Shared;
        self.turn.lock == other.turn.lock && !are_shared
    }
}

/// Checks a recording. A violation of safety takes precedence over a lack of progress.
pub(crate) fn check(recording: &Recording) -> Conformance {
    let history = &recording.locks;
    // The other clients change the members, and send requests that must be refused.
    let mut found = crate::history::check(recording, None);
    found.steps = (history.holdings.len() + history.writes.len()) as u64;
    let is_refusal_wrong = found.divergence.as_ref().is_some_and(|wrong| wrong.property == LINEARIZABLE);
    if let Some(wrong) = history.first_violation().filter(|_| !is_refusal_wrong) {
        found.divergence = Some(FoundDivergence { events: found.steps as usize, ..wrong });
        found.verdict = ConformVerdict::Violated;
    }
    found.witnessed.retain(|kind, _| KINDS.contains(kind));
    found.witnessed.extend(history.coverage());
    found
}

/// Returns the property that two holdings of a lock violate, if any. The first has no greater sequencer.
fn judge(earlier: &Holding, later: &Holding) -> Option<&'static str> {
    let is_later = earlier.sequencer < later.sequencer;
    let held_after = |margin| earlier.last_held.is_some_and(|held| held + margin > later.granted);
    // Readers with different sequencers are not compatible either: a writer may have come between them.
    let overlaps = if is_later { held_after(Duration::ZERO) } else { earlier.conflicts_with(later) };
    let written = Value { sequencer: earlier.sequencer, number: earlier.wrote };
    if overlaps {
        Some(EXCLUSION)
    } else if is_later && !earlier.has_released && held_after(earlier.turn.options.lock_delay) {
        Some(DELAY)
    } else if is_later && earlier.wrote > 0 && later.read < Some(written) {
        Some(DATA)
    } else {
        None
    }
}

impl fmt::Display for Holding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { client, turn: Turn { lock, options, mishap, .. }, sequencer, requested, granted, read, .. } = self;
        write!(f, "client {client} asks for lock {lock} ({:?}) at {requested:.3?}, ", options.mode)?;
        write!(f, "gets sequencer {sequencer} at {granted:.3?} with ")?;
        match read {
            None => f.write_str("damaged data")?,
            Some(Value { number: 0, .. }) => f.write_str("no data")?,
            Some(Value { sequencer, number }) => write!(f, "write {number} of sequencer {sequencer}")?,
        }
        if self.asked > 0 {
            write!(f, ", has {} of {} writes confirmed", self.wrote, self.asked)?;
        }
        if let Some(mishap) = mishap {
            write!(f, ", draws the fault {mishap:?}")?;
        }
        if let Some(held) = self.last_held {
            write!(f, ", still holds it at {held:.3?}")?;
        }
        if self.has_released {
            Ok(())
        } else {
            write!(f, ", and abandons it with a lock-delay of {:?}", options.lock_delay)
        }
    }
}

pub(crate) const EXCLUSION: &str = "conflicting holders follow each other in the order of their sequencers";
pub(crate) const FENCED: &str = "two holders never both write through the fence";
pub(crate) const DELAY: &str = "the lock-delay is kept";
const FAIR: &str = "no request passes an earlier one";
pub(crate) const DATA: &str = "a holder reads the data of the last writer";

pub(crate) const PAUSED: &str = "holder paused beyond its lease";
pub(crate) const CRASHED: &str = "crashed holder";
pub(crate) const REFUSED: &str = "try or timed request that fails";
pub(crate) const RECOVERED: &str = "session that survives jeopardy";
const FENCED_OFF: &str = "write that the fence rejects";
const GRANT_IN_FAILOVER: &str = "failover during a grant";
const SHARED: &str = "readers that share";
const DELAYED: &str = "lock-delay";
const DATA_READ: &str = "data of an earlier holder";
const LATER_WRITE_READ: &str = "data of a holder that wrote several values";

/// The lengths of the data.
const LENGTHS: [usize; 7] = [16, 17, 16, 130, 24, 16, 1_024];

/// The observations without which the check of client histories is vacuous.
pub(crate) const KINDS: &[&str] = &[
    PAUSED,
    CRASHED,
    REFUSED,
    RECOVERED,
    FENCED_OFF,
    GRANT_IN_FAILOVER,
    SHARED,
    DELAYED,
    DATA_READ,
    LATER_WRITE_READ,
    "unknown session",
    "invalid request",
];

#[cfg(test)]
mod tests {
    use super::*;

    /// Two exclusive holders, one after the other. The first writes two values and releases.
    fn violation_with(change: impl FnOnce(&mut History)) -> Option<String> {
        let (mut history, seconds) = (History::default(), Duration::from_secs);
        let written = Value { sequencer: 1, number: 2 }.encode();
        for (client, (requested, data)) in [(0, Vec::new()), (1, written)].into_iter().enumerate() {
            let (sequencer, granted) = (client as u64 + 1, seconds(2 + 2 * requested));
            let index = history.grant(client, Turn::last("a"), [seconds(requested), granted], sequencer, &data);
            let holding = &mut history.holdings[index];
            (holding.last_held, holding.has_released) = (Some(granted + seconds(1)), true);
            (holding.asked, holding.wrote) = (2, 2);
            history.write(index, true);
        }
        change(&mut history);
        history.first_violation().map(|found| found.property)
    }

    #[test]
    fn each_property_rejects_its_violation() {
        type Change = fn(&mut History);
        let cases: [(&str, Change); 9] = [
            (EXCLUSION, |history| history.holdings[0].last_held = Some(Duration::from_secs(5))),
            (EXCLUSION, |history| history.holdings[1].sequencer = 1),
            (FENCED, |history| history.write(0, true)),
            (DELAY, |history| {
                history.holdings[0].has_released = false;
                history.holdings[0].turn.options.lock_delay = Duration::from_secs(2);
            }),
            (FAIR, |history| {
                history.holdings[0].requested = Duration::from_millis(1_500);
                history.holdings[1].queued = Some(Duration::from_millis(1_200));
            }),
            (DATA, |history| history.holdings[1].read = Some(Value::default())),
            (DATA, |history| history.holdings[1].read = Some(Value { sequencer: 1, number: 1 })),
            (DATA, |history| history.holdings[1].read = Value::decode(&[1; 17])),
            (DATA, |history| (history.holdings[0].asked, history.holdings[0].wrote) = (1, 1)),
        ];
        assert_eq!(violation_with(|_| {}), None);
        for (property, change) in cases {
            assert_eq!(violation_with(change).as_deref(), Some(property));
        }
    }
}
