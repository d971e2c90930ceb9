//! Computes the states of a piece from their paths, and expands them.

use super::messages::Witnessed;
use super::paths::{Family, PathPiece};
use crate::control::Options;
use crate::identity::{Key, Sample, Selected};
use crate::model::{AnyModel, Claims, Findings, Order, Stored, Unsteady, repeat_step};
use crate::paths::{Panicked, Question, Roots, take};
use crate::runtime::panics::isolate;
use crate::search::{AnyStepper, Child, Expander, Piece, PieceReport, Round, States, Stepper, Stop, print_and_offer};
use proofmark_base::lock;
use proofmark_vocabulary::{Describe, Model};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Makes a number of rebuilders.
pub(super) type MakeRebuilders<'a> = dyn Fn(Order, usize) -> Vec<Rebuilder> + 'a;

/// An expander for pieces of paths. It must get them in the order of the search.
pub(super) struct Rebuilder {
    common: Arc<Common>,
    trail: Box<dyn AnyTrail>,
    pub(super) expander: Expander,
}

/// The inputs of a round.
pub(super) struct Task<'a> {
    pub(super) options: &'a Options,
    pub(super) key: Key<'a>,
    /// Rounds are long, so each piece is merged into the sample at once.
    pub(super) sample: &'a Mutex<Sample>,
    pub(super) findings: &'a Findings,
    pub(super) stop: Stop<'a>,
    /// Whether successors are generated.
    pub(super) has_steps: bool,
    pub(super) kept: &'a Kept,
}

/// States of earlier pieces by the number of their first. Parents among them need not be computed again.
pub(super) type Kept = BTreeMap<u64, Box<dyn States>>;

/// The part that all rebuilders of a search share.
struct Common {
    roots: Roots,
    claims: usize,
}

/// A [`Trail`] with its type erased. This is the part that is compiled for each model.
trait AnyTrail: Send {
    /// Computes the parents of a piece.
    fn piece(&mut self, common: &Common, paths: &PathPiece, kept: &Kept) -> Result<Piece, Unsteady>;

    fn stepper(&self) -> Box<dyn AnyStepper + '_>;
}

/// The states along the path of the last family, so that the next one computes only the steps that differ.
struct Trail<D: Describe> {
    model: Arc<D>,
    /// All trails of a search share the claims, since refinements count their steps.
    claims: Arc<Claims<D>>,
    family: Family,
    /// Each state with the length of its path in bytes.
    states: Vec<(usize, D::State)>,
    actions: Vec<D::Action>,
}

pub(super) fn rebuilders<D: Describe>(
    (model, order): (&Arc<D>, Order),
    selected: &dyn Fn(&str) -> bool,
    count: usize,
) -> Vec<Rebuilder> {
    let claims = Arc::new(Claims::new(model.as_ref(), selected));
    let trail = || -> Box<dyn AnyTrail> {
        let (model, claims) = (Arc::clone(model), Arc::clone(&claims));
        Box::new(Trail { model, claims, family: Family::default(), states: Vec::new(), actions: Vec::new() })
    };
    Rebuilder::all((AnyModel::new(Arc::clone(model)), order), claims.len(), count, &trail)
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

impl Rebuilder {
    fn all(
        (model, order): (AnyModel, Order),
        claims: usize,
        count: usize,
        trail: &dyn Fn() -> Box<dyn AnyTrail>,
    ) -> Vec<Self> {
        let common = Arc::new(Common { roots: Roots::new(model, order), claims });
        let make = |_| {
            let trail = trail();
            let expander = Expander::new(trail.stepper().as_ref(), common.report(), RECENT);
            Self { common: Arc::clone(&common), trail, expander }
        };
        (0..count).map(make).collect()
    }

    /// Judges the states of a piece, and generates their successors if the task says so.
    pub(super) fn expand(&mut self, paths: &PathPiece, task: &Task<'_>) -> PieceReport {
        let sample = || lock(task.sample);
        let round =
            Round::new(self.common.roots.order, task.key, sample().rate(), task.options, task.findings, task.stop);
        let (piece, unsteady, panic) = match isolate(|| self.trail.piece(&self.common, paths, task.kept)) {
            Ok(Ok(piece)) => (Some(piece), None, None),
            Ok(Err(unsteady)) => (None, Some(unsteady), None),
            Err(panic) => (None, None, Some(panic)),
        };
        let stepper = self.trail.stepper();
        self.expander.load(piece.unwrap_or_else(|| Piece::new(0, stepper.empty_states(), Vec::new())));
        if task.has_steps {
            self.expander.expand(stepper.as_ref(), &round);
            self.expander.work.report.collision = sample().merge(self.expander.work.selected.take());
        } else {
            self.expander.judge_states(stepper.as_ref(), &round);
        }
        let mut report = std::mem::replace(&mut self.expander.work.report, self.common.report());
        // A parent that was computed in another order of actions is another state, so its children prove nothing.
        report.unsteady = unsteady.or(report.unsteady.map(|unsteady| Unsteady::new(unsteady.difference)));
        if let Some(panic) = panic {
            report.panicked = Some(Panicked { number: paths.first, state: None, question: Question::State, panic });
        }
        report
    }

    pub(super) fn model(&self) -> &AnyModel {
        &self.common.roots.model
    }

    /// Adds the initial states to the sample. The coordinator reports their collisions and panics.
    pub(super) fn sample_initial(&self, task: &Task<'_>) {
        let mut sample = lock(task.sample);
        let round =
            Round::new(self.common.roots.order, task.key, sample.rate(), task.options, task.findings, task.stop);
        let (model, mut selected) = (&self.common.roots.model, Selected::new(round.rate));
        let _ = isolate(|| {
            for state in self.common.roots.all().iter().filter(|state| model.within_boundary(state)) {
                print_and_offer(model, &round, state, Some(&mut selected));
            }
            sample.merge(selected)
        });
    }

    /// Returns the steps that refinements have explained, in all rebuilders that were made together.
    pub(super) fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        self.trail.stepper().witnessed()
    }
}

impl<D: Describe> AnyTrail for Trail<D> {
    fn piece(&mut self, common: &Common, paths: &PathPiece, kept: &Kept) -> Result<Piece, Unsteady> {
        let (mut parents, mut children) = (Vec::<Stored<D::State>>::new(), Vec::with_capacity(paths.len));
        let mut families = paths.families();
        while families.read(&mut self.family) {
            while self.states.last().is_some_and(|(length, _)| *length > self.family.shared) {
                self.states.pop();
            }
            if self.family.path.is_empty() {
                for child in &self.family.children {
                    children.push(Child::initial(child.print, parents.len()));
                    parents.push_copy(common.roots.get(child.action as usize)?);
                }
                continue;
            }
            let known = piece_of(kept, self.family.parent).and_then(|(states, index)| states.typed().get(index));
            children.extend(self.family.children.iter().map(|&child| Child { parent: parents.len() as u32, ..child }));
            parents.push(known.cloned().map_or_else(|| self.parent(common).map(Stored::Own), Ok)?);
        }
        Ok(Piece::new(paths.first, Box::new(parents), children))
    }

    fn stepper(&self) -> Box<dyn AnyStepper + '_> {
        Box::new(Stepper { model: self.model.as_ref(), claims: &self.claims, classes: None })
    }
}

/// Returns the last kept piece that begins at or before a state, and the index that the state would have there.
fn piece_of(kept: &Kept, number: u64) -> Option<(&dyn States, usize)> {
    kept.range(..=number).next_back().map(|(first, states)| (states.as_ref(), (number - first) as usize))
}

impl<D: Describe> Trail<D> {
    /// Follows the rest of the current path.
    fn parent(&mut self, common: &Common) -> Result<D::State, Unsteady> {
        let path = &self.family.path;
        loop {
            let last = self.states.last();
            if let Some((_, state)) = last.filter(|(length, _)| *length == path.len()) {
                return Ok(state.clone());
            }
            let mut rest = &path[last.map_or(0, |(length, _)| *length)..];
            let index = take(&mut rest) as usize;
            let next = match last {
                None => common.roots.get(index)?.get::<D::State>().clone(),
                Some((_, state)) => {
                    self.actions.clear();
                    common.roots.order.list(self.model.as_ref(), state, &mut self.actions);
                    repeat_step(self.model.as_ref(), state, &self.actions, index)?
                }
            };
            self.states.push((path.len() - rest.len(), next));
        }
    }
}

impl Common {
    fn report(&self) -> PieceReport {
        PieceReport::new(self.claims, self.roots.model.action_kinds().len())
    }
}

/// Number of fingerprints that an expander remembers and does not send again. More save traffic and cost time.
const RECENT: usize = 1 << 12;
