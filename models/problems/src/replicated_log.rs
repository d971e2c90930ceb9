//! The replicated log: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 3.2, State Machine Safety
//! (Figure 3.2): servers commit the same values in the same order. Lamport, *Paxos Made Simple* (2001), section 3, asks
//! the same of a sequence of instances of consensus.
//!
//! A server's committed log is a history variable: it only grows, even if the server forgets it in a crash and
//! learns it again. Left out: how values are proposed and learned, which depends on the algorithm. The length is a
//! budget: a log that has reached it grows no more.

use proofmark_model_parts::declare::number;
use proofmark_model_parts::{each_two, guarded, guards, kinds};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant, Property,
    Scene, Temporal, Value,
};
use std::fmt;

const LOGS_ARE_PREFIXES: &str = "of any two committed logs, one is a prefix of the other";
const CAN_COMMIT_FULL_LOG: &str = "every server can commit a full log";
const APPEND_ONLY: &str = "committed logs are append-only";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct ReplicatedLog {
    /// Number of servers.
    pub servers: usize,
    /// Number of values that can be committed.
    pub values: u8,
    /// Maximum length of the log.
    pub length: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct State {
    /// All entries that each server has ever committed, in order.
    pub committed: [Prefix; MOST_SERVERS],
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A server appends the value to its committed log.
    Commit(usize, u8),
}

guards! {
    ReplicatedLog, Never:
    /// No server has committed a different value at that index.
    SameValue = "same-value",
}

impl ReplicatedLog {
    /// Creates the specification, without a planted bug.
    pub const fn of(servers: usize, values: u8, length: usize) -> Self {
        Self { servers, values, length, bug: None }
    }

    fn commit(&self, s: &State, server: usize, value: u8) -> Result<State, Guard> {
        let own = s.committed[server];
        let same = |other: &Prefix| other.get(own.len()).is_none_or(|theirs| theirs == value);
        self.require(s.committed[..self.servers].iter().all(same), Guard::SameValue)?;
        let mut after = *s;
        after.committed[server] = match self.bug {
            Some(Bug::ReplacesTheLast) if !own.is_empty() => own.replaced(own.len() - 1, value),
            _ => own.with(value),
        };
        Ok(after)
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Commit(server, value) => self.commit(s, server, value),
        }
    }
}

/// A short sequence of values, each a number below 255, in one word.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Prefix {
    /// One byte for each index, starting at the lowest: the value plus 1, or 0 beyond the end.
    places: u64,
}

impl Prefix {
    /// Creates a sequence from the lowest `len` bytes of a word.
    ///
    /// # Panics
    /// If a value is 255, or `len` exceeds [`MOST_VALUES`].
    #[inline]
    pub fn of_bytes(bytes: u64, len: usize) -> Self {
        let places = if len == 0 { 0 } else { u64::MAX >> (u64::BITS - len as u32 * u8::BITS) };
        let (values, ones) = (bytes & places, u64::from_le_bytes([1; MOST_VALUES]));
        // Detects a byte of 255, as a zero byte of the complement. Without one, adding 1 to each byte causes no carry.
        let full = (!values).wrapping_sub(ones) & values & ones << 7;
        assert!(full == 0, "a value is below 255");
        Self { places: values + (ones & places) }
    }

    /// Returns the number of values.
    #[inline]
    pub const fn len(&self) -> usize {
        self.places.bit_width().div_ceil(u8::BITS) as usize
    }

    /// Returns whether the sequence is empty.
    #[inline]
    pub const fn is_empty(&self) -> bool {
        self.places == 0
    }

    /// Returns the value at an index, counted from 0.
    #[inline]
    pub fn get(&self, at: usize) -> Option<u8> {
        self.places.to_le_bytes().get(at)?.checked_sub(1)
    }

    /// The values, in order.
    pub fn iter(&self) -> impl Iterator<Item = u8> {
        self.places.to_le_bytes().into_iter().map_while(|place| place.checked_sub(1))
    }

    /// The sequence with one more value.
    ///
    /// # Panics
    /// When it is full, or the value is 255.
    #[inline]
    #[must_use]
    pub fn with(self, value: u8) -> Self {
        self.replaced(self.len(), value)
    }

    /// Returns whether this is a prefix of `other`, or equal to it.
    #[inline]
    pub const fn is_prefix_of(&self, other: &Self) -> bool {
        (self.places ^ other.places).trailing_zeros() >= self.len() as u32 * u8::BITS
    }

    #[inline]
    fn replaced(self, at: usize, value: u8) -> Self {
        assert!(at < MOST_VALUES && value < u8::MAX, "a value is below 255, and its place below {MOST_VALUES}");
        let shift = at as u32 * u8::BITS;
        Self { places: self.places & !(0xff << shift) | u64::from(value + 1) << shift }
    }
}

impl FromIterator<u8> for Prefix {
    fn from_iter<I: IntoIterator<Item = u8>>(values: I) -> Self {
        values.into_iter().fold(Self::default(), Self::with)
    }
}

impl fmt::Debug for Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// Maximum number of servers.
pub const MOST_SERVERS: usize = 5;
/// Maximum length of a log.
pub const MOST_VALUES: usize = 8;

impl Model for ReplicatedLog {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        let has_room = |server: &usize| s.committed[*server].len() < self.length;
        let any = |server| (0..self.values).map(move |value| Action::Commit(server, value));
        actions.extend((0..self.servers).filter(has_room).flat_map(any));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties: Vec<Property<Self>> = vec![
            Property::always(LOGS_ARE_PREFIXES, prefixes),
            Property::sometimes(CAN_COMMIT_FULL_LOG, all_committed),
        ];
        if self.servers > 1 {
            properties.push(Property::sometimes("one server is ahead", one_is_ahead));
        }
        properties
    }
}

fn prefixes(m: &ReplicatedLog, s: &State) -> bool {
    (0..m.servers).all(|i| (0..i).all(|j| agree(s, i, j)))
}

fn agree(s: &State, i: usize, j: usize) -> bool {
    s.committed[i].is_prefix_of(&s.committed[j]) || s.committed[j].is_prefix_of(&s.committed[i])
}

fn all_committed(m: &ReplicatedLog, s: &State) -> bool {
    s.committed[..m.servers].iter().all(|own| own.len() == m.length)
}

fn one_is_ahead(m: &ReplicatedLog, s: &State) -> bool {
    (1..m.servers).any(|i| s.committed[i].len() != s.committed[0].len())
}

fn only_grows(m: &ReplicatedLog, before: &State, _: &Action, after: &State) -> bool {
    (0..m.servers).all(|i| before.committed[i].is_prefix_of(&after.committed[i]))
}

impl Describe for ReplicatedLog {
    kinds! { Action: Commit }

    fn action_in_words(&self, Action::Commit(server, value): &Action) -> String {
        format!("server {server} commits value {value} next")
    }

    fn processes(&self) -> Vec<String> {
        (0..self.servers).map(|server| format!("server {server}")).collect()
    }

    fn scene(&self, _: &State, Action::Commit(server, _): &Action, _: &State) -> Scene {
        Scene::at(*server)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        match claim {
            LOGS_ARE_PREFIXES => each_two(self.servers, |i, j| {
                (format!("of the committed logs of servers {i} and {j}, one is a prefix of the other"), agree(s, i, j))
            }),
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        let of_each = s.committed[..self.servers].iter().map(|own| Value::list(own.iter()));
        Value::record([("committed", Value::list(of_each))])
    }

    guarded!();

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![Temporal::step(APPEND_ONLY, only_grows)]
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A new value replaces the last committed one.
    ReplacesTheLast,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for ReplicatedLog {
    type Bug = Bug;

    const NAME: &'static str = "replicated-log";
    const ABOUT: &'static str = "The replicated log (Ongaro, thesis, section 3.2): servers commit the same values in \
                                 the same order, each as far as it has come.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("replaces-the-last", Bug::ReplacesTheLast)
            .killed_by(APPEND_ONLY)
            .lesson("a committed value must never be replaced"),
        Mutant::new("drop-same-value", Bug::Drop(Guard::SameValue))
            .killed_by(LOGS_ARE_PREFIXES)
            .lesson("all servers must commit the same value at an index"),
        Mutant::new("never-commits", Bug::Never(Guard::SameValue))
            .killed_by(CAN_COMMIT_FULL_LOG)
            .lesson("empty logs agree, so safety alone is not enough"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("servers", 1, 5, "how many servers there are"),
            number("values", 1, 9, "how many values there are to commit"),
            number("length", 1, 8, "how long the log may become"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let values = u8::try_from(constants.number("values")).unwrap_or(u8::MAX - 1);
        Ok(Self { servers: constants.number("servers"), values, length: constants.number("length"), bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<ReplicatedLog>()
}

const DEFAULTS: &str = "servers=3 values=2 length=2";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 193, distinct: 91, depth: 7 })
        .about("two values, and a log of two entries"),
    BoundRow::new("five")
        .set("servers=5 length=3")
        .counts(Counts { generated: 27_321, distinct: 7_155, depth: 16 })
        .about("five servers, and a log of three entries"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_prefix_is_a_short_list() {
        let one: Prefix = [3_u8, 0, 253].into_iter().collect();
        assert_eq!((one.len(), one.get(0), one.get(2), one.get(3)), (3, Some(3), Some(253), None));
        assert!(Prefix::default().is_prefix_of(&one) && one.is_prefix_of(&one));
        assert!(!one.with(1).is_prefix_of(&one) && one.is_prefix_of(&one.with(1)));
        assert!(!one.with(1).is_prefix_of(&one.with(2)));
        assert_eq!(format!("{one:?}"), "[3, 0, 253]");
        assert_eq!((Prefix::of_bytes(0x01fd_0003, 3), Prefix::of_bytes(7, 0)), (one, Prefix::default()));
        assert_eq!(Prefix::of_bytes(0xfe, 8), (1..8).fold(Prefix::default().with(254), |all, _| all.with(0)));
    }
}
