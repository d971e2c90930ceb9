//! A depth-first search that begins at the frontier of a breadth-first one.

use super::worker::Worker;
use super::{DepthFirst, Lead};
use crate::collections::distinct::equal;
use crate::identity::SharedSample;
use crate::paths::Path;
use crate::runtime::panics::isolate;
use crate::search::handover::Handover;
use crate::search::round::Round;
use crate::search::stack::Stack;
use crate::search::state::SearchState;
use crate::search::stepper::AnyStepper;

impl<'a> DepthFirst<'a> {
    /// Returns a search that stands in for the rest of a breadth-first one. It gives up once that may have another
    /// result, or will probably be needed anyway.
    pub(crate) fn continuing(stepper: &'a dyn AnyStepper, handover: Handover<'a>) -> Result<Self, String> {
        let threads = handover.search.options.threads;
        Self::continuing_on(threads, stepper, handover)
    }

    /// Returns the beginning of the same search on one thread, whose lead does not depend on timing.
    pub(crate) fn beginning_alone(stepper: &'a dyn AnyStepper, handover: Handover<'a>) -> Result<Self, String> {
        Ok(Self { most_work: handover.search.work() + SEQUENTIAL_WORK, ..Self::continuing_on(1, stepper, handover)? })
    }

    fn continuing_on(threads: usize, stepper: &'a dyn AnyStepper, handover: Handover<'a>) -> Result<Self, String> {
        let Handover { search, partitions, initial_states, frontier, sampled, goals } = handover;
        let mut new = Self {
            roots: (1..=initial_states).collect(),
            inherited: Some(frontier),
            goals,
            ..Self::with(stepper, search, partitions, threads)?
        };
        if let Some(states) = sampled {
            new.share_sample(SharedSample::continuing(new.search.any, new.search.options.memory, &states));
        }
        Ok(new)
    }

    /// Gives the next inherited piece to the first worker, once all stacks are empty. Fails if the states cannot be
    /// computed. The breadth-first search then meets the same limit or fault of the model, and reports it.
    pub(super) fn take_inherited_piece(&mut self) -> Result<(), Lead> {
        let Some(inherited) = &mut self.inherited else { return Ok(()) };
        let Some(piece) = inherited.pieces.pop() else { return Ok(()) };
        let states = piece.len();
        inherited.current = piece.first..piece.first + states as u64;

        self.workers[0].stack = Stack::new(self.stepper);
        let Worker { stack, work, .. } = &mut self.workers[0];
        if self.search.graph.is_some() {
            stack.ids = inherited.current.clone().map(|number| number as u32 + 1).collect();
        }
        let round = Round { order: inherited.order, ..self.search.round() };
        let computed = isolate(|| self.stepper.compute_states(piece, stack.waiting.as_mut(), &round, work));
        let is_complete = computed.is_ok() && work.report.unsteady.is_none() && stack.waiting.len() == states;
        if is_complete { Ok(()) } else { Err(Lead::Inconclusive) }
    }

    /// Returns the lead with a path that begins at an initial state. `origin` is the search that this one continues.
    pub(crate) fn with_whole_path(&self, mut lead: Lead, origin: &SearchState<'_>) -> Lead {
        if let (Lead::Violation { path, .. } | Lead::Panic { path, .. }, Some(inherited)) = (&mut lead, &self.inherited)
        {
            let mut ways = inherited.current.clone().flat_map(|number| Path::to(origin.model(), &origin.log, number));
            let Some(way) = ways.find(|way| path.first().is_some_and(|first| equal(way.last(), first))) else {
                return Lead::Inconclusive;
            };
            path.splice(..1, way.steps().map(|(_, state)| state.clone()));
        }
        lead
    }
}

/// Number of states plus steps in the beginning of a search. Many deep bugs show so soon.
const SEQUENTIAL_WORK: u64 = 1 << 14;
