//! Draws the actions of a state at random, with a preference for kinds that were rarely taken.

use crate::model::{AnyAction, AnyModel};
use fastrand::Rng;
use proofmark_vocabulary::Describe;
use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

/// Number of steps of each kind of action.
#[derive(Clone, Default)]
pub(super) struct Taken(BTreeMap<usize, u64>);

impl Taken {
    /// Returns the number of steps of a kind.
    pub(super) fn get(&self, kind: usize) -> u64 {
        self.0.get(&kind).copied().unwrap_or(0)
    }

    /// Counts steps of a kind.
    pub(super) fn add(&mut self, kind: usize, steps: u64) {
        *self.0.entry(kind).or_default() += steps;
    }

    /// Adds the counts of `other`.
    pub(super) fn merge(&mut self, other: &Self) {
        for (&kind, &steps) in &other.0 {
            self.add(kind, steps);
        }
    }
}

/// The actions of a state that have not been drawn yet, grouped by kind.
pub(super) struct Choices(Vec<Group>);

struct Group {
    kind: usize,
    /// Number of steps of this kind so far; `None` if all actions are equally likely.
    taken: Option<f64>,
    actions: Vec<AnyAction>,
}

impl Choices {
    /// Groups the actions. `taken` returns the number of steps of a kind so far, or `None` for a uniform choice.
    pub(super) fn new(model: &AnyModel, actions: Vec<AnyAction>, taken: impl Fn(usize) -> Option<f64>) -> Self {
        let has_kinds = !model.action_kinds().is_empty();
        let mut groups: Vec<Group> = Vec::new();
        for action in actions {
            let kind = if has_kinds { model.action_kind(&action) } else { variant(&action) };
            match groups.iter_mut().rfind(|group| group.kind == kind) {
                Some(group) => group.actions.push(action),
                None => groups.push(Group { kind, taken: taken(kind), actions: vec![action] }),
            }
        }
        Self(groups)
    }

    /// Removes a random action and returns it with its kind.
    pub(super) fn draw(&mut self, rng: &mut Rng) -> Option<(usize, AnyAction)> {
        let last = self.0.len().checked_sub(1)?;
        let mut rest = rng.f64() * self.0.iter().map(Group::weight).sum::<f64>();
        let is_drawn = |group: &Group| {
            rest -= group.weight();
            rest < 0.0
        };
        let at = self.0.iter().position(is_drawn).unwrap_or(last);
        let Group { kind, actions, .. } = &mut self.0[at];
        let drawn = (*kind, actions.swap_remove(rng.usize(..actions.len())));
        if actions.is_empty() {
            self.0.swap_remove(at);
        }
        Some(drawn)
    }
}

impl Group {
    fn weight(&self) -> f64 {
        self.taken.map_or(self.actions.len() as f64, |taken| 1.0 / (taken + 1.0))
    }
}

/// Returns a kind for an action of a model that names none: a hash of the name that its `Debug` text starts with. All
/// actions without a name, such as numbers and tuples, are of one kind.
fn variant(action: &AnyAction) -> usize {
    let mut name = NameHash(None);
    // The error only ends the formatting after the name.
    let _ = write!(name, "{action:?}");
    name.0.unwrap_or(0) % MAX_VARIANTS
}

/// Bound on the number of kinds, since a hand-written `Debug` can make up any number of names.
const MAX_VARIANTS: usize = 65_521;

/// Hash of the identifier at the start of a text; `None` before its first letter.
struct NameHash(Option<usize>);

impl fmt::Write for NameHash {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.chars() {
            if !(letter.is_alphabetic() || letter == '_' || letter.is_numeric() && self.0.is_some()) {
                return Err(fmt::Error);
            }
            self.0 = Some(self.0.unwrap_or(0).wrapping_mul(131).wrapping_add(letter as usize));
        }
        Ok(())
    }
}
