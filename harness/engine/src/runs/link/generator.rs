//! Generated actions, and how to get one again.
//!
//! Actions cannot be read from a file, since they have only a `Debug` text. So each generated action carries its
//! [`Origin`], which repeats it as long as the state and the strategy stay the same. If they do not, a search steers
//! the strategy to the same text. Either way, a run requests only what the strategy can generate in the current state.

mod text;

pub(super) use proofmark_check::counterexample_file::Origin;
pub(super) use proofmark_check::internal::origin_of as origin;

use fastrand::Rng;
use proofmark_check::internal::debug_line;
use proofmark_check::{AnyAction, AnyState};
use std::fmt::Debug;

/// A source of actions, such as a strategy of proptest.
pub trait Generator: Send + Sync {
    /// Draws an action for a state, or gives up. The same arguments give the same tree.
    fn draw(&self, state: &AnyState, seed: u64) -> Option<Box<dyn Tree>>;

    /// Returns a source of the same actions. It is cheaper for the many draws of a walk, and cannot shrink them.
    fn source(&self) -> Box<dyn Source + '_>;
}

/// The draws of one walk. A state and a seed give the same action as in [`Generator::draw`].
pub trait Source {
    /// Sets the state of the next draws. It is called before the first.
    fn set_state(&mut self, state: &AnyState);

    /// Draws an action, or gives up. Most are rejected by their text, so it returns only that.
    fn draw(&mut self, seed: u64) -> Option<&dyn Debug>;

    /// Removes the action that the last draw has found, and returns it with its origin.
    fn take_action(&mut self) -> AnyAction;
}

/// An action and its simpler forms, like a `ValueTree` of proptest.
pub trait Tree {
    /// Returns the current action, which gets this origin.
    fn current(&self, origin: Origin) -> AnyAction;

    /// Moves to a simpler action, and returns false if there is none.
    fn simplify(&mut self) -> bool;

    /// Takes a part of the last simplification back, and returns false if that is not possible.
    fn complicate(&mut self) -> bool;
}

/// A tree with the origin of its current action.
pub(super) struct Shrinking {
    tree: Box<dyn Tree>,
    origin: Origin,
}

/// An action that is to be generated again.
#[derive(Clone, Copy)]
pub(super) enum Wanted<'a> {
    /// One of an earlier run. It can be done without, so the search is short.
    Action(&'a AnyAction),
    /// The text of a saved one.
    Text(&'a str),
}

impl Shrinking {
    /// Returns the tree at an origin.
    pub(super) fn resume(generator: &dyn Generator, state: &AnyState, origin: &Origin) -> Option<Self> {
        let mut shrinking = Self { tree: generator.draw(state, origin.seed)?, origin: Origin::of_seed(origin.seed) };
        for &simplifies in &origin.moves {
            if !shrinking.advance(simplifies) {
                return None;
            }
        }
        Some(shrinking)
    }

    /// Simplifies or complicates the action, and returns false if that is not possible.
    pub(super) fn advance(&mut self, simplifies: bool) -> bool {
        self.origin.moves.push(simplifies);
        if simplifies { self.tree.simplify() } else { self.tree.complicate() }
    }

    pub(super) fn current(&self) -> AnyAction {
        self.tree.current(self.origin.clone())
    }
}

pub(super) fn draw(generator: &dyn Generator, state: &AnyState, seed: u64) -> Option<AnyAction> {
    Some(generator.draw(state, seed)?.current(Origin::of_seed(seed)))
}

/// Returns the origin of each request of a run, or nothing if they are listed.
pub(super) fn origins(requests: &[AnyAction]) -> Vec<Origin> {
    if requests.first().and_then(origin).is_none() {
        return Vec::new();
    }
    requests.iter().map(|request| origin(request).cloned().unwrap_or_default()).collect()
}

/// Guesses whether shrinking may turn one action into the other. Each action covers itself.
pub(super) fn covers(large: &AnyAction, small: &AnyAction) -> bool {
    large == small || text::covers(&text::tokens(&format!("{large:?}")), &text::tokens(&format!("{small:?}")))
}

/// Generates an action in a state: from its origin, or else by a search.
///
/// The search draws until an action *covers* the wanted one, and then shrinks it as if only such actions failed a test.
pub(super) fn find(
    generator: &dyn Generator,
    state: &AnyState,
    wanted: Wanted<'_>,
    origin: &Origin,
) -> Option<AnyAction> {
    let is_wanted = |action: &AnyAction| match wanted {
        Wanted::Action(wanted) => action == wanted || debug_line(action) == debug_line(wanted),
        Wanted::Text(text) => debug_line(action) == text,
    };
    if let Some(action) = Shrinking::resume(generator, state, origin).map(|at_origin| at_origin.current())
        && is_wanted(&action)
    {
        return Some(action);
    }

    let (wanted_text, mut budget) = match wanted {
        Wanted::Action(action) => (format!("{action:?}"), SHORT_SEARCH),
        Wanted::Text(text) => (text.to_owned(), LONG_SEARCH),
    };
    let wanted_tokens = text::tokens(&wanted_text);
    let mut rng = Rng::with_seed(origin.seed);
    let mut seed = origin.seed;
    while budget > 0 {
        let mut shrinking = Shrinking::resume(generator, state, &Origin::of_seed(seed))?;
        while budget > 0 {
            budget -= 1;
            let action = shrinking.current();
            let text = format!("{action:?}");
            let tokens = text::tokens(&text);
            if tokens == wanted_tokens && is_wanted(&action) {
                return Some(action);
            }
            let covers = text::covers(&tokens, &wanted_tokens);
            if (!covers && shrinking.origin.moves.is_empty()) || !shrinking.advance(covers) {
                break;
            }
        }
        seed = rng.u64(..);
    }
    None
}

/// Numbers of actions that a search looks at.
const SHORT_SEARCH: usize = 128;
const LONG_SEARCH: usize = 20_000;
