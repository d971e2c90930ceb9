//! Decides one key of the model `kv`.
//!
//! If the result of a `get` can be made from the key's puts and appends in only one way, it tells which operations
//! took effect before it, and in which order. That refutes most wrong histories at once, and guides the search.

use super::decide::{Finite, Key};
use super::spec::Action;
use super::{Step, Verdict, explain, precedes, returned};
use crate::{Anomaly, Limits, RecordedHistory, Sequential};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// Checks the gets, puts and appends of a key.
pub(super) fn check(history: &RecordedHistory, steps: &[Step<Action>], limits: &Limits) -> Verdict {
    with_key(history, steps, limits, &mut |key, spec| key.check_finite(&spec, &Strings { prunes: true, ..spec }))
}

/// Returns an anomaly that the gets show, or else lets `decide` decide the operations that an order may need.
pub(super) fn with_key(
    history: &RecordedHistory,
    steps: &[Step<Action>],
    limits: &Limits,
    decide: &mut dyn for<'a> FnMut(&Key<Edit<'a>>, Strings<'a>) -> Verdict,
) -> Verdict {
    let Shown { extended, is_whole } = match Writers::of(history, steps).shown(limits)? {
        Ok(shown) => shown,
        Err(anomaly) => return Ok(Some(anomaly)),
    };
    let gets = steps.iter().filter(|step| matches!(step.1, Action::Read(_)));
    let mut observed: Vec<_> = gets.map(|step| text(step.1)).chain([&[][..]]).collect();
    observed.sort_unstable();
    observed.dedup();
    let spec = Strings { observed: &observed, prunes: false };
    let edits: Vec<_> = (steps.iter().zip(&extended))
        .map(|(&(_, action), extended)| match action {
            Action::Read(_) => Edit::Get(spec.locate(text(action))),
            Action::Write(_) => Edit::Put(spec.locate(text(action))),
            _ => Edit::Append(text(action), extended.map(|extended| spec.locate(extended.string))),
        })
        .collect();
    // No order needs an unanswered operation whose text is in no result.
    let is_needed = |&piece: &usize| {
        let (index, action) = steps[piece];
        !is_whole || returned(history, index).is_some() || extended[piece].is_some() || text(action).is_empty()
    };
    let steps: Vec<_> = (0..steps.len()).filter(is_needed).map(|piece| (steps[piece].0, &edits[piece])).collect();
    decide(&Key::new(history, &steps, limits), spec)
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
    /// The first piece with each text that is not empty, and the position at which the second is invoked.
    by_text: HashMap<&'a [u8], (usize, Option<usize>), FixedState>,
    /// The lengths of these texts, in ascending order.
    lengths: Vec<usize>,
    /// Whether a put writes the empty string.
    clears: bool,
}

/// The pieces that the results of gets show.
struct Shown<'a> {
    extended: Vec<Option<Extended<'a>>>,
    /// Whether these pieces make all of each result.
    is_whole: bool,
}

/// The string that precedes a piece in the result of a get.
#[derive(Clone, Copy)]
struct Extended<'a> {
    string: &'a [u8],
    /// Its last piece.
    previous: Option<usize>,
    /// The get that completed first among those that show it, as an index in the history.
    get: usize,
}

impl<'a> Writers<'a> {
    fn of(history: &'a RecordedHistory, steps: &'a [Step<'a, Action>]) -> Self {
        let mut by_text = HashMap::with_capacity_and_hasher(steps.len(), FixedState::default());
        let (mut clears, mut visible) = (false, Vec::new());
        for (piece, &(index, action)) in steps.iter().enumerate().filter(|(_, step)| !matches!(step.1, Action::Read(_)))
        {
            if text(action).is_empty() {
                clears |= matches!(action, Action::Write(_));
            } else {
                visible.push(piece);
                let (first, second) = by_text.entry(text(action)).or_insert((piece, None));
                if *first != piece {
                    second.get_or_insert(history.operations()[index].invoked());
                }
            }
        }
        let mut lengths: Vec<_> = by_text.keys().map(|text| text.len()).collect();
        lengths.sort_unstable();
        lengths.dedup();
        Self { history, steps, visible, by_text, lengths, clears }
    }

    /// Returns the string that each piece extended, as far as gets show it, or an anomaly that they show.
    fn shown(&self, limits: &Limits) -> Result<Result<Shown<'a>, Anomaly>, String> {
        let mut are_whole = true;
        let (mut extended, mut pieces, mut ends) = (vec![None; self.steps.len()], Vec::new(), Vec::new());
        for (count, &(get, action)) in self.steps.iter().filter(|step| matches!(step.1, Action::Read(_))).enumerate() {
            if count % 256 == 255 {
                limits.advance(256)?;
            }
            let is_whole = self.split(get, text(action), &mut pieces);
            if let Some(anomaly) = self.contradiction(get, &pieces, is_whole) {
                return Ok(Err(anomaly));
            }
            let (mut previous, mut length) = (None, 0);
            for &piece in &pieces {
                let known = extended[piece].get_or_insert(Extended { string: &text(action)[..length], previous, get });
                if known.previous != previous {
                    return Ok(Err(explain::moved(self.history, [known.get, get], self.steps[piece].0)));
                }
                if returned(self.history, get) < returned(self.history, known.get) {
                    known.get = get;
                }
                (previous, length) = (Some(piece), length + text(self.steps[piece].1).len());
            }
            are_whole &= is_whole;
            ends.extend(is_whole.then_some((get, previous)));
        }
        Ok(self.conflict(&extended, &ends).map_or(Ok(Shown { extended, is_whole: are_whole }), Err))
    }

    /// Returns an anomaly if two appends extend the same string, or a get returned a string that had been extended.
    /// `ends` has the gets that consist of known pieces, each with its last one.
    fn conflict(&self, extended: &[Option<Extended>], ends: &[(usize, Option<usize>)]) -> Option<Anomaly> {
        // The key has the string that ends with a piece only once. It can have the empty one again if a put clears it.
        let slot = |last: Option<usize>| last.or((!self.clears).then_some(self.steps.len()));
        // The append that extended each such string, and the get that shows this.
        let mut next = vec![None; self.steps.len() + 1];
        for (piece, extended) in extended.iter().enumerate().filter(|&(piece, _)| !self.is_put(piece)) {
            if let Some(Extended { previous, get, .. }) = *extended
                && let Some(slot) = slot(previous)
                && let Some(other) = next[slot].replace((self.steps[piece].0, get))
            {
                return Some(explain::forked(self.history, [other, (self.steps[piece].0, get)]));
            }
        }
        ends.iter().find_map(|&(get, last)| {
            let (append, witness) = next[slot(last)?]?;
            let is_stale = precedes(self.history, append, get) || precedes(self.history, witness, get);
            is_stale.then(|| explain::shortened(self.history, get, witness, append))
        })
    }

    /// Sets `pieces` to those with which the result of a get must begin, and returns whether they make all of it.
    fn split(&self, get: usize, mut rest: &[u8], pieces: &mut Vec<usize>) -> bool {
        pieces.clear();
        while !rest.is_empty() {
            let texts = self.lengths.iter().map_while(|&length| rest.get(..length));
            let mut matches = texts.filter_map(|text| self.by_text.get(text));
            let (Some(&(piece, second)), None) = (matches.next(), matches.next()) else { return false };
            if second.is_some() && second < returned(self.history, get) || !pieces.is_empty() && self.is_put(piece) {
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
        let indices = || pieces.iter().map(|&piece| self.steps[piece].0);
        let mut latest = None;
        for index in indices().chain([get]) {
            if let Some(latest) = latest.filter(|&latest| precedes(history, index, latest)) {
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
        let missing =
            between.find(|&(index, piece)| precedes(history, index, get) && sorted.binary_search(&piece).is_err());
        missing.map(|(index, _)| explain::missing(history, get, index, first))
    }
}

/// A string, as the index of the first observed string that begins with it, and its length. All other strings are
/// `None`: whatever is appended to them, no get is allowed before the next put.
type Prefix = Option<(u32, u32)>;

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Edit<'a> {
    Get(Prefix),
    Put(Prefix),
    /// The suffix, and the string that it extended if a get shows that.
    Append(&'a [u8], Option<Prefix>),
}

#[derive(Clone, Copy)]
pub(super) struct Strings<'a> {
    /// The empty string and the results of gets, sorted.
    observed: &'a [&'a [u8]],
    /// Whether an append is refused in any other state than the one that a get shows.
    prunes: bool,
}

impl Strings<'_> {
    fn locate(&self, text: &[u8]) -> Prefix {
        let at = self.observed.partition_point(|seen| *seen < text);
        self.observed.get(at)?.starts_with(text).then_some((at as u32, text.len() as u32))
    }

    fn append(&self, state: Prefix, suffix: &[u8]) -> Prefix {
        let (first, length) = state.map(|(first, length)| (first as usize, length as usize))?;
        if self.observed[first][length..].starts_with(suffix) {
            return Some((first as u32, (length + suffix.len()) as u32));
        }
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
