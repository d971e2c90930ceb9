//! Decides one key of the model `kv`.
//!
//! If the result of a `get` can be made from the key's puts and appends in only one way, it tells which operations
//! took effect before it, and in which order. That refutes most wrong histories at once, and guides the search.

use super::decide::{Finite, Key};
use super::spec::Action;
use super::{Step, Verdict, explain, returned};
use crate::{Anomaly, Limits, RecordedHistory, Sequential};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// Checks the gets, puts and appends of a key.
pub(super) fn check(history: &RecordedHistory, steps: &[Step<Action>], limits: &Limits) -> Verdict {
    let gets = || steps.iter().filter(|step| matches!(step.1, Action::Read(_)));
    let mut observed: Vec<_> = gets().map(|step| text(step.1)).chain([&[][..]]).collect();
    observed.sort_unstable();
    observed.dedup();
    let (spec, writers) = (Strings { observed: &observed, prunes: false }, Writers::of(history, steps));
    // For each append that a get saw, the string that it extended.
    let (mut extended, mut pieces) = (vec![None; steps.len()], Vec::new());
    for (count, &(get, action)) in gets().enumerate() {
        if count % 256 == 255 {
            limits.advance(256)?;
        }
        let seen = text(action);
        let is_whole = writers.split(seen, &mut pieces);
        if let Some(anomaly) = writers.contradiction(get, &pieces, is_whole) {
            return Ok(Some(anomaly));
        }
        let mut length = 0;
        for &piece in &pieces {
            extended[piece].get_or_insert(&seen[..length]);
            length += text(steps[piece].1).len();
        }
    }
    let edits: Vec<_> = (steps.iter().zip(extended))
        .map(|(&(_, action), extended)| match action {
            Action::Read(_) => Edit::Get(spec.locate(text(action))),
            Action::Write(_) => Edit::Put(spec.locate(text(action))),
            _ => Edit::Append(text(action), extended.map(|extended| spec.locate(extended))),
        })
        .collect();
    let steps: Vec<_> = steps.iter().map(|step| step.0).zip(&edits).collect();
    Key::new(history, &steps, limits).check_finite(&spec, &Strings { prunes: true, ..spec })
}

fn text(action: &Action) -> &[u8] {
    let (Action::Read(value) | Action::Write(value) | Action::Append(value)) = action else { return &[] };
    value.as_text().unwrap_or_default().as_bytes()
}

/// The puts and appends of a key. A *piece* is the index of one among the steps.
struct Writers<'a> {
    history: &'a RecordedHistory,
    steps: &'a [Step<'a, Action>],
    /// The pieces whose text is not empty, in ascending order.
    visible: Vec<usize>,
    /// The piece with each text that is not empty, or `None` if there are several.
    by_text: HashMap<&'a [u8], Option<usize>, FixedState>,
    /// The lengths of these texts, in ascending order.
    lengths: Vec<usize>,
    /// Whether a put writes the empty string.
    clears: bool,
}

impl<'a> Writers<'a> {
    fn of(history: &'a RecordedHistory, steps: &'a [Step<'a, Action>]) -> Self {
        let mut by_text = HashMap::with_capacity_and_hasher(steps.len(), FixedState::default());
        let (mut clears, mut visible) = (false, Vec::new());
        for (piece, &(_, action)) in steps.iter().enumerate().filter(|(_, step)| !matches!(step.1, Action::Read(_))) {
            if text(action).is_empty() {
                clears |= matches!(action, Action::Write(_));
            } else {
                visible.push(piece);
                by_text.entry(text(action)).and_modify(|known| *known = None).or_insert(Some(piece));
            }
        }
        let mut lengths: Vec<_> = by_text.keys().map(|text| text.len()).collect();
        lengths.sort_unstable();
        lengths.dedup();
        Self { history, steps, visible, by_text, lengths, clears }
    }

    /// Sets `pieces` to those with which a string must begin, and returns whether they make all of it.
    fn split(&self, mut rest: &[u8], pieces: &mut Vec<usize>) -> bool {
        pieces.clear();
        while !rest.is_empty() {
            let texts = self.lengths.iter().map_while(|&length| rest.get(..length));
            let mut matches = texts.filter_map(|text| self.by_text.get(text));
            let (Some(&Some(piece)), None) = (matches.next(), matches.next()) else { return false };
            if !pieces.is_empty() && self.is_put(piece) {
                return false;
            }
            pieces.push(piece);
            rest = &rest[text(self.steps[piece].1).len()..];
        }
        true
    }

    fn is_put(&self, piece: usize) -> bool {
        matches!(self.steps[piece].1, Action::Write(_))
    }

    /// Returns an anomaly if the pieces of a get contradict real time.
    fn contradiction(&self, get: usize, pieces: &[usize], is_whole: bool) -> Option<Anomaly> {
        let history = self.history;
        let invoked = |index: usize| history.operations()[index].invoked();
        let precedes = |first, second| returned(history, first).is_some_and(|position| position < invoked(second));
        let indices = || pieces.iter().map(|&piece| self.steps[piece].0);
        let mut latest = None;
        for index in indices().chain([get]) {
            if let Some(latest) = latest.filter(|&latest| precedes(index, latest)) {
                return Some(explain::reversed(history, get, latest, index));
            }
            latest = latest.max(Some(index));
        }
        if !is_whole {
            return None;
        }
        // Every put or append that began after a piece completed, and completed before the get began, must be a piece.
        let is_initial = !self.clears && !pieces.first().is_some_and(|&piece| self.is_put(piece));
        let first = indices().filter_map(|index| Some((returned(history, index)?, index))).min();
        let (since, first) = if is_initial { (0, None) } else { first.map(|(at, index)| (at, Some(index)))? };
        let start = self.visible.partition_point(|&piece| invoked(self.steps[piece].0) < since);
        let mut sorted = pieces.to_vec();
        sorted.sort_unstable();
        let later = self.visible[start..].iter().map(|&piece| (self.steps[piece].0, piece));
        let mut between = later.take_while(|&(index, _)| index < get);
        let missing = between.find(|&(index, piece)| precedes(index, get) && sorted.binary_search(&piece).is_err());
        missing.map(|(index, _)| explain::missing(history, get, index, first))
    }
}

/// A string, as the index of the first observed string that begins with it, and its length. All other strings are
/// `None`: whatever is appended to them, no get is allowed before the next put.
type Prefix = Option<(u32, u32)>;

#[derive(Clone, PartialEq, Eq, Hash)]
enum Edit<'a> {
    Get(Prefix),
    Put(Prefix),
    /// The suffix, and the string that it extended if a get shows that.
    Append(&'a [u8], Option<Prefix>),
}

#[derive(Clone, Copy)]
struct Strings<'a> {
    /// The empty string and the results of gets, sorted.
    observed: &'a [&'a [u8]],
    /// Whether an append is refused in any other state than the one that a get shows.
    prunes: bool,
}

impl Strings<'_> {
    fn locate(&self, text: &[u8]) -> Prefix {
        self.append(Some((0, 0)), text)
    }

    fn append(&self, state: Prefix, suffix: &[u8]) -> Prefix {
        let (first, length) = state.map(|(first, length)| (first as usize, length as usize))?;
        let extends = |seen: &[u8]| seen.starts_with(&self.observed[first][..length]);
        let at = first + self.observed[first..].partition_point(|seen| extends(seen) && seen[length..] < *suffix);
        let is_observed = self.observed.get(at).is_some_and(|seen| extends(seen) && seen[length..].starts_with(suffix));
        is_observed.then_some((at as u32, (length + suffix.len()) as u32))
    }
}

impl<'a> Sequential for Strings<'a> {
    type State = Prefix;
    type Operation = Edit<'a>;
    type Response = ();

    fn initial(&self) -> Prefix {
        Some((0, 0))
    }

    fn after(&self, state: &Prefix, edit: &Edit, _: Option<&()>) -> Option<Prefix> {
        match *edit {
            Edit::Get(seen) => (seen == *state).then_some(seen),
            Edit::Put(written) => Some(written),
            Edit::Append(_, Some(extended)) if self.prunes && extended != *state => None,
            Edit::Append(suffix, _) => Some(self.append(*state, suffix)),
        }
    }

    fn only_reads(&self, edit: &Edit, _: Option<&()>) -> bool {
        matches!(edit, Edit::Get(_))
    }
}

impl Finite for Strings<'_> {
    fn written(edit: &Self::Operation) -> Option<&Prefix> {
        if let Edit::Put(written) = edit { Some(written) } else { None }
    }

    fn needed(edit: &Self::Operation) -> Option<&Prefix> {
        if let Edit::Get(seen) = edit { Some(seen) } else { None }
    }
}
