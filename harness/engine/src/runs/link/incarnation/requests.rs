//! Finds the requests of an incarnation: given ones, random ones, and those with which recovered code goes on.
//!
//! Most incarnations only compare a recovery, or repeat given actions. So their graph stays lazy until they choose among
//! the listed actions.

use super::Runner;
use crate::runs::link::generator::{self, Generator, Wanted};
use crate::runs::link::graph::{ActionId, Listings, StateId, Status};
use crate::runs::link::kinds::kind_name;
use crate::runs::link::plan::is_same;
use crate::runs::link::recovery::Window;
use crate::runs::link::stepper::Stepper;
use fastrand::Rng;
use proofmark_check::{AnyAction, AnyState};

impl Runner<'_> {
    /// Returns the request for a given action, if that can be made.
    pub(super) fn find_request(&mut self, action: &AnyAction) -> Option<ActionId> {
        let offered = generator::origin(action).and_then(|origin| {
            self.offer_generated(|generator, state| generator::find(generator, state, Wanted::Action(action), origin))
        });

        let Stepper { graph, candidates, .. } = &mut self.run;
        if offered.is_none() && graph.is_lazy() {
            let mut listings = Listings::default();
            graph.list(&candidates.states(), &mut listings);
            let &listed = listings.requestable.iter().find(|&&listed| is_same(graph.action(listed), action))?;
            graph.offer_listed(&listings, listed);
        }
        self.requests().into_iter().find(|&request| is_same(self.run.graph.action(request), action))
    }

    /// Returns a random request. It draws the kind first, so a kind with many arguments is not favoured.
    pub(super) fn draw_by_kind(&mut self, rng: &mut Rng) -> Option<ActionId> {
        let mut requests = self.all_requests();
        let graph = &self.run.graph;
        let mut kinds: Vec<_> = requests.iter().map(|&request| graph.kind(request)).collect();
        kinds.sort_unstable();
        kinds.dedup();

        let kind = rng.choice(kinds)?;
        requests.retain(|&request| graph.kind(request) == kind);
        rng.choice(requests)
    }

    /// Returns a generated action that can be requested.
    pub(super) fn draw_generated(&mut self, rng: &mut Rng) -> Option<ActionId> {
        for _ in 0..MAX_DRAWS {
            let offered = self.offer_generated(|generator, state| generator::draw(generator, state, rng.u64(..)));
            if offered.is_some_and(|action| self.requests().contains(&action)) {
                return offered;
            }
        }
        None
    }

    /// Returns the requests other than restarts, each with the states that a crash after it would lead to.
    pub(super) fn choices(&mut self, rng: &mut Rng) -> Vec<(ActionId, Window)> {
        self.end_laziness();
        for _ in 0..GENERATED_CHOICES {
            self.offer_generated(|generator, state| generator::draw(generator, state, rng.u64(..)));
        }

        let states = self.states();
        let mut choices = Vec::new();
        for request in self.requests() {
            let graph = &mut self.run.graph;
            if !self.recovery.is_restart(graph.action(request)) {
                let next = |&state: &StateId| graph.edge_of(state, request).map_or(state, |edge| edge.to);
                let after: Vec<_> = states.iter().map(next).collect();
                choices.push((request, self.recovery.window(graph, after)));
            }
        }
        choices
    }

    /// Adds an action of the link's generator to those that may be requested next, if there is one, and returns it.
    fn offer_generated(
        &mut self,
        generate: impl FnOnce(&dyn Generator, &AnyState) -> Option<AnyAction>,
    ) -> Option<ActionId> {
        let Stepper { graph, candidates, .. } = &mut self.run;
        let generator = graph.roles.generator.as_ref()?;
        let action = generate(&**generator, graph.state(candidates.all[0].state))?;
        let kind = kind_name(&graph.model, &action);
        Some(graph.offer_generated(&candidates.states(), action, &kind))
    }

    /// Returns all actions that can be requested.
    pub(super) fn all_requests(&mut self) -> Vec<ActionId> {
        self.end_laziness();
        self.requests()
    }

    fn end_laziness(&mut self) {
        self.run.graph.end_laziness(&self.run.candidates.states());
    }

    /// Returns the actions that can be requested. A lazy graph lacks the ordinary ones, except its last offer.
    fn requests(&mut self) -> Vec<ActionId> {
        let mut requests = Vec::new();
        let Stepper { graph, candidates, findings, .. } = &mut self.run;
        if self.is_stopped {
            return requests;
        }

        candidates.requests(graph, &mut requests);
        if findings.follows_error {
            // A refusal could not be told from a further error.
            let is_forbidden =
                |state, request| graph.edge_of(state, request).is_some_and(|edge| edge.status == Status::Forbidden);
            requests.retain(|&request| candidates.all.iter().all(|candidate| !is_forbidden(candidate.state, request)));
        }
        requests
    }
}

/// Number of generated actions among which recovered code chooses a step, besides the listed ones.
const GENERATED_CHOICES: usize = 8;
/// Number of generated actions that cannot be requested, after which a walk ends.
const MAX_DRAWS: usize = 64;
