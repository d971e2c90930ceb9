//! Decides one key of the model `kv`.
//!
//! If the result of a `get` can be made from the key's puts and appends in only one way, it tells which operations
//! took effect before it, and in which order. That refutes most wrong histories at once, and guides the search.

use super::decide::{Finite, Key};
use super::explain::SeenAppend;
use super::prefix::{Effort, Prefix};
use super::spec::Action;
use super::{Completion, Refutation, Step, Verdict, explain, precedes, returned};
use crate::{Limits, Sequential, Value};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// Checks the gets, puts and appends of a key.
pub(super) fn check(history: &Prefix, steps: &[Step<Action>], effort: &Effort) -> Verdict {
    with_key(history, steps, effort, &mut |key, spec| key.check_finite(&spec, &Strings { prunes: true, ..spec }))
}

/// Returns a refutation that the gets show, or else lets `decide` decide the operations that an order may need.
pub(super) fn with_key(
    history: &Prefix,
    steps: &[Step<Action>],
    effort: &Effort,
    decide: &mut dyn for<'a> FnMut(&Key<Edit<'a>>, Strings<'a>) -> Verdict,
) -> Verdict {
    let Shown { extended, is_whole } = match Writers::of(history, steps).shown(effort.limits)? {
        Ok(shown) => shown,
        Err(refutation) => return Ok(Some(refutation)),
    };
    let gets = steps.iter().filter(|step| matches!(step.action, Action::Read(_)));
    let mut observed: Vec<_> = gets.map(|step| text(step.action)).chain([&[][..]]).collect();
    observed.sort_unstable();
    observed.dedup();
    let spec = Strings { observed: &observed, prunes: false };
    let edits: Vec<_> = (steps.iter().zip(&extended))
        .map(|(&Step { action, .. }, extended)| match action {
            Action::Read(_) => Edit::Get(spec.locate(text(action))),
            Action::Write(_) => Edit::Put(spec.locate(text(action))),
            _ => Edit::Append(text(action), extended.map(|extended| spec.locate(extended.string))),
        })
        .collect();
    // No order needs an unanswered operation whose text is in no result.
    let is_needed = |&piece: &usize| {
        let Step { index, action } = steps[piece];
        !is_whole || returned(history, index).is_some() || extended[piece].is_some() || text(action).is_empty()
    };
    let steps: Vec<_> = (0..steps.len())
        .filter(is_needed)
        .map(|piece| Step { index: steps[piece].index, action: &edits[piece] })
        .collect();
    decide(&Key::new(history, &steps, effort), spec)
}

/// Returns the operations as those of a register with unique values, each after its index, if each result shows all its
/// pieces. The register holds the last piece of the string, so an append that a get shows is a `cas`.
pub(super) fn as_register(history: &Prefix, steps: &[Step<Action>], limits: &Limits) -> Option<Vec<(usize, Action)>> {
    let writers = Writers::of(history, steps);
    let Shown { extended, is_whole } = writers.shown(limits).ok()?.ok()?;
    if writers.clears || !is_whole {
        return None;
    }

    let value = |piece: Option<usize>| Value::from(piece.map(|piece| i64::from(piece as u32)));
    let mut pieces = Vec::new();
    let mut actions = Vec::with_capacity(steps.len());
    for (piece, &Step { index, action }) in steps.iter().enumerate() {
        let of_register = match (action, extended[piece]) {
            (Action::Read(_), _) => {
                limits.advance(0).ok()?;
                writers.split(index, text(action), &mut pieces);
                Action::Read(value(pieces.last().copied()))
            }
            _ if text(action).is_empty() => continue,
            (Action::Append(_), Some(extended)) => Action::Cas(value(extended.previous), value(Some(piece))),
            _ => Action::Write(value(Some(piece))),
        };
        actions.push((index, of_register));
    }
    Some(actions)
}

fn text(action: &Action) -> &[u8] {
    let (Action::Read(value) | Action::Write(value) | Action::Append(value)) = action else { return &[] };
    value.as_text().unwrap_or_default().as_bytes()
}

/// The puts and appends of a key. A *piece* is the index of one among the steps.
struct Writers<'a> {
    history: &'a Prefix<'a>,
    steps: &'a [Step<'a, Action>],
    /// The pieces whose text is not empty, in ascending order.
    visible: Vec<usize>,
    /// The pieces with each text that is not empty.
    by_text: HashMap<&'a [u8], SameText, FixedState>,
    /// The lengths of these texts, in ascending order.
    lengths: Vec<usize>,
    /// Whether a put writes the empty string.
    clears: bool,
}

/// The pieces that have one text.
struct SameText {
    first: usize,
    /// The position at which the second is invoked, if there is one.
    second_invoked: Option<usize>,
}

/// A get whose whole result consists of known pieces.
struct WholeResult {
    get: usize,
    last_piece: Option<usize>,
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
    fn of(history: &'a Prefix<'a>, steps: &'a [Step<'a, Action>]) -> Self {
        let mut by_text = HashMap::with_capacity_and_hasher(steps.len(), FixedState::default());
        let mut clears = false;
        let mut visible = Vec::new();
        for (piece, &Step { index, action }) in steps.iter().enumerate() {
            if matches!(action, Action::Read(_)) {
                continue;
            }
            if text(action).is_empty() {
                clears |= matches!(action, Action::Write(_));
            } else {
                visible.push(piece);
                let same = by_text.entry(text(action)).or_insert(SameText { first: piece, second_invoked: None });
                if same.first != piece {
                    same.second_invoked.get_or_insert(history.operations()[index].invoked());
                }
            }
        }
        let mut lengths: Vec<_> = by_text.keys().map(|text| text.len()).collect();
        lengths.sort_unstable();
        lengths.dedup();
        Self { history, steps, visible, by_text, lengths, clears }
    }

    /// Returns the string that each piece extended, as far as gets show it, or a refutation that they show.
    fn shown(&self, limits: &Limits) -> Result<Result<Shown<'a>, Refutation>, String> {
        let mut are_whole = true;
        let mut extended = vec![None; self.steps.len()];
        let mut pieces = Vec::new();
        let mut results = Vec::new();
        for (count, &Step { index: get, action }) in
            self.steps.iter().filter(|step| matches!(step.action, Action::Read(_))).enumerate()
        {
            if count % 256 == 255 {
                limits.advance(256)?;
            }
            let is_whole = self.split(get, text(action), &mut pieces);
            if let Some(refutation) = self.contradiction(get, &pieces, is_whole) {
                return Ok(Err(refutation));
            }
            let mut previous = None;
            let mut length = 0;
            for &piece in &pieces {
                let known = extended[piece].get_or_insert(Extended { string: &text(action)[..length], previous, get });
                if known.previous != previous {
                    return Ok(Err(explain::moved(self.history, [known.get, get], self.steps[piece].index)));
                }
                if returned(self.history, get) < returned(self.history, known.get) {
                    known.get = get;
                }
                previous = Some(piece);
                length += text(self.steps[piece].action).len();
            }
            are_whole &= is_whole;
            if is_whole {
                results.push(WholeResult { get, last_piece: previous });
            }
        }
        Ok(self.conflict(&extended, &results).map_or(Ok(Shown { extended, is_whole: are_whole }), Err))
    }

    /// Returns a refutation if two appends extend the same string, or a get returned a string that had been extended.
    fn conflict(&self, extended: &[Option<Extended>], results: &[WholeResult]) -> Option<Refutation> {
        // The key has the string that ends with a piece only once. It can have the empty one again if a put clears it.
        let slot = |last: Option<usize>| last.or((!self.clears).then_some(self.steps.len()));
        // The append that extended each such string, and the get that shows this.
        let mut next = vec![None; self.steps.len() + 1];
        for (piece, extended) in extended.iter().enumerate().filter(|&(piece, _)| !self.is_put(piece)) {
            if let Some(Extended { previous, get, .. }) = *extended
                && let Some(slot) = slot(previous)
            {
                let seen = SeenAppend { append: self.steps[piece].index, get };
                if let Some(other) = next[slot].replace(seen) {
                    return Some(explain::forked(self.history, other, seen));
                }
            }
        }
        results.iter().find_map(|&WholeResult { get, last_piece }| {
            let SeenAppend { append, get: witness } = next[slot(last_piece)?]?;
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
            let Some(&SameText { first: piece, second_invoked }) = matches.next() else { return false };
            let is_ambiguous =
                matches.next().is_some() || second_invoked.is_some() && second_invoked < returned(self.history, get);
            if is_ambiguous || !pieces.is_empty() && self.is_put(piece) {
                return false;
            }
            pieces.push(piece);
            // Some piece then occurs twice, which is enough to refute the result.
            if pieces.len() > self.steps.len() {
                return false;
            }
            rest = &rest[text(self.steps[piece].action).len()..];
        }
        true
    }

    fn is_put(&self, piece: usize) -> bool {
        matches!(self.steps[piece].action, Action::Write(_))
    }

    /// Returns a refutation if the pieces of a get contradict real time.
    fn contradiction(&self, get: usize, pieces: &[usize], is_whole: bool) -> Option<Refutation> {
        let history = self.history;
        let invoked = |index: usize| history.operations()[index].invoked();
        let indices = || pieces.iter().map(|&piece| self.steps[piece].index);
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
        let first =
            if is_initial { None } else { Some(indices().filter_map(|index| Completion::of(history, index)).min()?) };
        let since = first.map_or(0, |first| first.position);
        let start = self.visible.partition_point(|&piece| invoked(self.steps[piece].index) < since);
        let mut sorted = pieces.to_vec();
        sorted.sort_unstable();
        let later = self.visible[start..].iter().map(|&piece| (self.steps[piece].index, piece));
        let mut between = later.take_while(|&(index, _)| index < get);
        let missing =
            between.find(|&(index, piece)| precedes(history, index, get) && sorted.binary_search(&piece).is_err());
        missing.map(|(index, _)| explain::missing(history, get, index, first.map(|first| first.index)))
    }
}

/// The string of a key. It is `None` unless an observed string begins with it: whatever is appended then, no get is
/// allowed before the next put.
type Text = Option<ObservedPrefix>;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct ObservedPrefix {
    /// The index of the first observed string that begins with it.
    first: u32,
    length: u32,
}

impl ObservedPrefix {
    fn new(first: usize, length: usize) -> Self {
        Self { first: first as u32, length: length as u32 }
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Edit<'a> {
    Get(Text),
    Put(Text),
    /// The suffix, and the string that it extended if a get shows that.
    Append(&'a [u8], Option<Text>),
}

#[derive(Clone, Copy)]
pub(super) struct Strings<'a> {
    /// The empty string and the results of gets, sorted.
    observed: &'a [&'a [u8]],
    /// Whether an append is refused in any other state than the one that a get shows.
    prunes: bool,
}

impl Strings<'_> {
    fn locate(&self, text: &[u8]) -> Text {
        let at = self.observed.partition_point(|seen| *seen < text);
        self.observed.get(at)?.starts_with(text).then_some(ObservedPrefix::new(at, text.len()))
    }

    fn append(&self, state: Text, suffix: &[u8]) -> Text {
        let (first, length) = state.map(|prefix| (prefix.first as usize, prefix.length as usize))?;
        if self.observed[first][length..].starts_with(suffix) {
            return Some(ObservedPrefix::new(first, length + suffix.len()));
        }
        let extends = |seen: &[u8]| seen.starts_with(&self.observed[first][..length]);
        let at = first + self.observed[first..].partition_point(|seen| extends(seen) && seen[length..] < *suffix);
        let is_observed = self.observed.get(at).is_some_and(|seen| extends(seen) && seen[length..].starts_with(suffix));
        is_observed.then_some(ObservedPrefix::new(at, length + suffix.len()))
    }
}

impl<'a> Sequential for Strings<'a> {
    type State = Text;
    type Operation = Edit<'a>;
    type Response = ();

    fn initial(&self) -> Text {
        Some(ObservedPrefix::new(0, 0))
    }

    fn after(&self, state: &Text, edit: &Edit, _: Option<&()>) -> Option<Text> {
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
    fn written(edit: &Self::Operation) -> Option<&Text> {
        if let Edit::Put(written) = edit { Some(written) } else { None }
    }

    fn needed(edit: &Self::Operation) -> Option<&Text> {
        if let Edit::Get(seen) = edit { Some(seen) } else { None }
    }
}
