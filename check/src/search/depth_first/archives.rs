//! The [archives](crate::search::archive) of a depth-first search that may turn out to be small.

use super::{DepthFirst, Lead};
use crate::identity::{MAX_BYTES, Print, budget_within};
use crate::model::AnyState;
use crate::search::archive::Archive;
use crate::search::failure::Failed;
use crate::search::stack::Stack;

impl DepthFirst<'_> {
    /// Gives each worker an archive. `inherited` has all states so far.
    pub(super) fn open_archives(&mut self, inherited: Vec<(Print, AnyState)>) {
        self.inherited_sample = inherited;
        for worker in &mut self.workers {
            worker.archive = Some(Archive::new(self.stepper.empty_states()));
        }
    }

    /// Returns whether there are archives, and the search has become too large for them.
    pub(super) fn are_archives_full(&self) -> bool {
        // An offered stack has states that are yet to be compared. A worker takes it in the next round.
        if self.workers[0].archive.is_none() || self.exchange.has_offer() {
            return false;
        }
        // Several threads may keep the same state.
        let budget = budget_within(MAX_BYTES * self.workers.len(), self.search.options.memory);
        let archives = self.workers.iter().filter_map(|worker| worker.archive.as_ref());
        self.search.distinct > self.max_archived || archives.map(Archive::bytes).sum::<usize>() > budget
    }

    /// Continues with a sample, which begins with the inherited one and some states of the archives and stacks.
    pub(super) fn replace_archives_with_sample(&mut self) -> Result<Option<Lead>, Failed> {
        let Some(archive) = self.merge_archives()? else { return Ok(None) };
        let inherited = std::mem::take(&mut self.inherited_sample);
        self.continue_sample(&inherited);

        if let Some(mut sampler) = self.workers[0].work.sampler.take() {
            let on_stacks = self.workers.iter().flat_map(|worker| worker.stack.fingerprinted());
            for (print, state) in archive.states().chain(on_stacks) {
                sampler.set_depth(0);
                sampler.offer(print, state);
            }
            self.workers[0].work.sampler = Some(sampler);
        }
        Ok(archive.comparisons.is_equality_partial.then_some(Lead::Inconclusive))
    }

    /// Makes the comparisons that remain when no state waits.
    pub(super) fn finish_archives(&mut self) -> Result<Option<Lead>, Failed> {
        for worker in &mut self.workers {
            worker.replace_stack(Stack::new(self.stepper));
        }
        let Some(archive) = self.merge_archives()? else { return Ok(None) };
        self.search.sample.mark_complete();
        Ok(archive.comparisons.is_equality_partial.then_some(Lead::Inconclusive))
    }

    /// Takes the workers' archives, and compares their states with each other, the inherited ones and the stacks.
    fn merge_archives(&mut self) -> Result<Option<Archive>, Failed> {
        let mut archives = self.workers.iter_mut().filter_map(|worker| worker.archive.take());
        let Some(mut all) = archives.next() else { return Ok(None) };
        for other in archives {
            all.merge(other);
        }
        for (print, state) in &self.inherited_sample {
            all.compare(*print, state);
        }
        for (print, state) in self.workers.iter().flat_map(|worker| worker.stack.fingerprinted()) {
            if all.has(print) {
                all.compare(print, &AnyState::copy_of(state));
            }
        }
        match all.comparisons.collision.take() {
            Some(collision) => Err(Failed::Collided(collision)),
            None => Ok(Some(all)),
        }
    }
}
