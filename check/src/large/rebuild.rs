//! Computes the states of a piece from their paths, and expands them. Only this file is compiled for each model.

use super::messages::Witnessed;
use super::paths::{Family, PathPiece};
use crate::Options;
use crate::claims::{Claims, Findings};
use crate::crash::{Panicked, Question};
use crate::expander::{Expander, Round, Stop};
use crate::frontier::Piece;
use crate::order::{Order, Unsteady};
use crate::panics::isolate;
use crate::report::Report;
use crate::trace_log::take;
use crate::visited::Batch;
use proofmark_vocabulary::Describe;
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Makes a number of expanders.
pub(super) type MakeExpanders<'a> = dyn Fn(Order, usize) -> Vec<Box<dyn Expand>> + 'a;

/// An expander with the type of its model erased. It must get its pieces in the order of the search.
pub(super) trait Expand: Send {
    /// Judges the states of a piece, and generates their successors if the task says so.
    fn expand(&mut self, piece: &PathPiece, task: &Task<'_>) -> Report;

    /// Returns the successors of the last piece that a partition owns.
    fn batch(&self, partition: usize) -> &Batch;

    /// Takes the states of the last piece.
    fn take_states(&mut self) -> States;

    /// Returns the steps that refinements have explained, in all expanders that were made together.
    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>>;
}

/// The states of a piece, as a vector of the model's type.
pub(super) type States = Box<dyn Any + Send + Sync>;

/// The inputs of a round.
pub(super) struct Task<'a> {
    pub(super) options: &'a Options,
    pub(super) findings: &'a Findings,
    pub(super) stop: Stop<'a>,
    /// Whether successors are generated.
    pub(super) has_steps: bool,
    /// States of earlier pieces by the number of their first. Parents among them need not be computed again.
    pub(super) kept: &'a BTreeMap<u64, States>,
}

struct Shared<D: Describe> {
    model: Arc<D>,
    order: Order,
    claims: Claims<D>,
    initial: OnceLock<Vec<D::State>>,
}

struct Rebuilder<D: Describe> {
    shared: Arc<Shared<D>>,
    expander: Expander<D>,
    trail: Trail<D>,
}

/// The states along the path of the last family, so that the next one computes only the steps that differ.
struct Trail<D: Describe> {
    family: Family,
    /// Each state with the length of its path in bytes.
    states: Vec<(usize, D::State)>,
    actions: Vec<D::Action>,
}

pub(super) fn expanders<D: Describe>(
    (model, order): (&Arc<D>, Order),
    selected: &dyn Fn(&str) -> bool,
    count: usize,
) -> Vec<Box<dyn Expand>> {
    let claims = Claims::new(model.as_ref(), selected);
    let shared = Arc::new(Shared { model: Arc::clone(model), order, claims, initial: OnceLock::new() });
    let make = |_| -> Box<dyn Expand> {
        Box::new(Rebuilder {
            expander: Expander::new(model.as_ref(), &shared.claims, RECENT),
            trail: Trail { family: Family::default(), states: Vec::new(), actions: Vec::new() },
            shared: Arc::clone(&shared),
        })
    };
    (0..count).map(make).collect()
}

/// Adds the counts of refinements in one process or run to those of others.
pub(super) fn add_witnessed<K: ToString>(
    sum: &mut Witnessed,
    more: impl IntoIterator<Item: IntoIterator<Item = (K, u64)>>,
) {
    for (claim, counts) in more.into_iter().enumerate() {
        sum.resize(sum.len().max(claim + 1), BTreeMap::new());
        for (kind, count) in counts {
            *sum[claim].entry(kind.to_string()).or_default() += count;
        }
    }
}

impl<D: Describe> Expand for Rebuilder<D> {
    fn expand(&mut self, paths: &PathPiece, task: &Task<'_>) -> Report {
        let Shared { model, order, claims, .. } = &*self.shared;
        let round = Round::new((model.as_ref(), *order), (claims, task.findings), None, task.options);
        let (piece, unsteady, panic) = match isolate(|| self.trail.piece(&self.shared, paths, task.kept)) {
            Ok(Ok(piece)) => (piece, None, None),
            Ok(Err(unsteady)) => (Piece::default(), Some(unsteady), None),
            Err(panic) => (Piece::default(), None, Some(panic)),
        };
        self.expander.load(piece);
        if task.has_steps {
            self.expander.expand(&round, &task.stop);
        } else {
            self.expander.judge_states(&round, &task.stop);
        }
        let mut report =
            std::mem::replace(&mut self.expander.report, Report::new(claims.len(), model.action_kinds().len()));
        // A parent that was computed in another order of actions is another state, so its children prove nothing.
        report.unsteady = unsteady.or(report.unsteady.map(|unsteady| Unsteady::new(unsteady.difference)));
        if let Some(panic) = panic {
            report.panicked = Some(Panicked { number: paths.first, state: None, question: Question::State, panic });
        }
        report
    }

    fn batch(&self, partition: usize) -> &Batch {
        self.expander.batch(partition)
    }

    fn take_states(&mut self) -> States {
        Box::new(self.expander.take_states())
    }

    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        self.shared.claims.witnessed()
    }
}

impl<D: Describe> Trail<D> {
    fn piece(
        &mut self,
        shared: &Shared<D>,
        paths: &PathPiece,
        kept: &BTreeMap<u64, States>,
    ) -> Result<Piece<D::State>, Unsteady> {
        let mut piece = Piece::starting_at(paths.first);
        let mut families = paths.families();
        while families.read(&mut self.family) {
            while self.states.last().is_some_and(|(length, _)| *length > self.family.shared) {
                self.states.pop();
            }
            if self.family.path.is_empty() {
                for child in &self.family.children {
                    piece.push_initial(shared.initial(child.action as usize)?, child.print);
                }
                continue;
            }
            let number = self.family.parent;
            let known = kept.range(..=number).next_back().and_then(|(first, states)| {
                states.downcast_ref::<Vec<D::State>>()?.get((number - first) as usize).cloned()
            });
            let parent = known.map_or_else(|| self.parent(shared), Ok)?;
            piece.push_family(parent, self.family.children.iter().copied());
        }
        Ok(piece)
    }

    /// Follows the rest of the current path.
    fn parent(&mut self, shared: &Shared<D>) -> Result<D::State, Unsteady> {
        let path = &self.family.path;
        loop {
            let last = self.states.last();
            if let Some((_, state)) = last.filter(|(length, _)| *length == path.len()) {
                return Ok(state.clone());
            }
            let mut rest = &path[last.map_or(0, |(length, _)| *length)..];
            let index = take(&mut rest) as usize;
            let next = match last {
                None => shared.initial(index)?,
                Some((_, state)) => {
                    self.actions.clear();
                    shared.order.list(shared.model.as_ref(), state, &mut self.actions);
                    let action = self.actions.get(index).ok_or_else(|| Unsteady::new("an action is missing"))?;
                    let next = shared.model.next_state(state, action.clone());
                    next.ok_or_else(|| Unsteady::new("an action is no longer enabled"))?
                }
            };
            self.states.push((path.len() - rest.len(), next));
        }
    }
}

impl<D: Describe> Shared<D> {
    fn initial(&self, index: usize) -> Result<D::State, Unsteady> {
        let states = self.initial.get_or_init(|| self.order.initial(self.model.as_ref()));
        states.get(index).cloned().ok_or_else(|| Unsteady::new("an initial state is missing"))
    }
}

/// Number of fingerprints that an expander remembers and does not send again. More save traffic and cost time.
const RECENT: usize = 1 << 12;
