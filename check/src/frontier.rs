//! The frontier: states that were found and are to be expanded.

use super::order::{Order, Unsteady};
use proofmark_vocabulary::Describe;
use std::ops::ControlFlow;

/// Consecutive states of one level, in the order of the search.
///
/// A found state is kept as the action by which its parent reached it, and made again when it is expanded: in
/// a large space fewer parents have a new child than there are new children, and states are what fills the
/// memory. Its fingerprint is kept too, since a model may list its actions in another order when it is asked again.
pub(super) struct Piece<S> {
    /// The number of the first state.
    pub(super) first: u64,
    parents: Vec<S>,
    children: Vec<Child>,
}

/// A found state: its short fingerprint, its parent's place in the piece and the index of the action that leads there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Child {
    pub(super) print: u32,
    pub(super) parent: u32,
    pub(super) action: u32,
}

/// An initial state has no parent: it is its own, by no action.
const ITSELF: u32 = u32::MAX;

/// How many states make a full piece: enough to be worth a task, few enough that what becomes of them stays in
/// cache.
pub(super) const FULL: usize = 256;

impl<S> Default for Piece<S> {
    fn default() -> Self {
        Self::starting_at(0)
    }
}

impl<S> Piece<S> {
    /// An empty piece whose first state will have that number.
    pub(super) fn starting_at(first: u64) -> Self {
        Self { first, parents: Vec::new(), children: Vec::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.children.len()
    }

    pub(super) fn is_full(&self) -> bool {
        self.children.len() >= FULL
    }

    /// Makes room for as many of the families of these sizes as fill the piece: states are large, and a list that
    /// grows moves them.
    pub(super) fn reserve(&mut self, families: impl Iterator<Item = usize>) {
        let (mut parents, mut children) = (0, 0);
        for family in families {
            if children >= FULL {
                break;
            }
            (parents, children) = (parents + 1, children + family);
        }
        self.parents.reserve_exact(parents);
        self.children.reserve_exact(children);
    }

    pub(super) fn push_initial(&mut self, state: S, print: u32) {
        self.children.push(Child { print, parent: self.parents.len() as u32, action: ITSELF });
        self.parents.push(state);
    }

    /// Adds the children that `parent` reaches, in the order of their actions. Their `parent` is set here.
    pub(super) fn push_family(&mut self, parent: S, family: impl Iterator<Item = Child>) {
        let place = self.parents.len() as u32;
        self.children.extend(family.map(|child| Child { parent: place, ..child }));
        self.parents.push(parent);
    }

    /// The number and the fingerprint of the last state.
    pub(super) fn last(&self) -> Option<(u64, u32)> {
        Some((self.first + self.children.len() as u64 - 1, self.children.last()?.print))
    }

    /// Takes in the piece that follows, unless the two are too many for one; returns it then.
    pub(super) fn join(&mut self, mut next: Self) -> Option<Self> {
        if self.len() + next.len() > FULL {
            return Some(next);
        }
        let shift = self.parents.len() as u32;
        self.parents.append(&mut next.parents);
        let shifted = |child: Child| Child { parent: child.parent + shift, ..child };
        self.children.extend(next.children.into_iter().map(shifted));
        None
    }

    /// Makes the states again, in order, each with the action that leads there, if one does, until `take` has had
    /// enough. `print` computes a fingerprint. `actions` is room to list actions in. The piece is left empty, to be
    /// filled again.
    ///
    /// # Errors
    /// When the model leads to another state than before.
    pub(super) fn unfold<D: Describe<State = S>>(
        &mut self,
        (model, order): (&D, Order),
        print: impl Fn(&S) -> u32,
        actions: &mut Vec<D::Action>,
        mut take: impl FnMut(Option<&D::Action>, S) -> ControlFlow<()>,
    ) -> Result<(), Unsteady> {
        let mut children = self.children.drain(..).peekable();
        for (place, parent) in self.parents.drain(..).enumerate() {
            if children.next_if(|child| child.action == ITSELF).is_some() {
                if take(None, parent).is_break() {
                    return Ok(());
                }
                continue;
            }
            order.list(model, &parent, actions);
            let differs = |child: Child, difference, led: Option<(D::Action, Option<u32>)>| {
                asked_again((model, order), &parent, &print, child.print, difference, led)
            };
            for (index, action) in actions.drain(..).enumerate() {
                let is_next = |child: &Child| child.parent as usize == place && child.action as usize == index;
                if let Some(child) = children.next_if(is_next) {
                    let Some(state) = model.next_state(&parent, action.clone()) else {
                        return Err(differs(child, "an action is no longer enabled", Some((action, None))));
                    };
                    let found = print(&state);
                    if found != child.print {
                        return Err(differs(child, "an action leads to another state", Some((action, Some(found)))));
                    }
                    if take(Some(&action), state).is_break() {
                        return Ok(());
                    }
                }
            }
            if let Some(child) = children.next_if(|child| child.parent as usize == place) {
                return Err(differs(child, "an action is missing", None));
            }
        }
        Ok(())
    }
}

/// Tells a model that lists its actions in another order, which can be searched, from one that answers at random.
///
/// No action led from `parent` to the `expected` fingerprint where it should have. `led` is the action that was there
/// instead, with the fingerprint of the state that it led to.
#[cold]
fn asked_again<D: Describe>(
    (model, order): (&D, Order),
    parent: &D::State,
    print: impl Fn(&D::State) -> u32,
    expected: u32,
    difference: &str,
    led: Option<(D::Action, Option<u32>)>,
) -> Unsteady {
    let reach = |action| model.next_state(parent, action).map(|state| print(&state));
    let is_constant = led.is_none_or(|(action, found)| reach(action) == found);
    let mut actions = Vec::new();
    order.list(model, parent, &mut actions);
    let is_reordered = actions.into_iter().any(|action| reach(action) == Some(expected));
    Unsteady { difference: difference.to_owned(), may_be_order: is_constant && is_reordered }
}
