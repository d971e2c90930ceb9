//! Applies a crash of a plan to a disk, and reports what it has lost.

use crate::kernel::event::{EventKind, Phrase};
use crate::kernel::fs::call::Device;
use crate::kernel::fs::disk::Loss;
use proofmark_scenario::FaultKind;
use std::collections::BTreeMap;

impl Device<'_> {
    pub(crate) fn lose_power(&mut self) {
        let torn = self.faults.lasting_fault(FaultKind::TornWrite).map(|fault| fault.index);
        let rng = torn.map(|_| self.rng());

        let disk = &mut self.state.disk;
        disk.drop_all_mirrors();
        disk.advance(self.now_ms);
        let states = disk.crash_states();
        let state = match rng {
            None => states.all_lost(),
            Some(mut rng) if self.faults.plan.reordering => states.random(&mut |end| rng.below(end)),
            Some(mut rng) => disk.draw_without_reordering(&states, &mut rng),
        };
        let losses = disk.losses(&states, &state);
        disk.crash(&states, &state);

        if !losses.is_empty() {
            self.faults.note_occasion(&[FaultKind::TornWrite], self.host, self.now_ms);
        }
        if let Some(index) = torn
            && !self.faults.injections[index].has_fired
            && states.outcome(&state) != states.outcome(&states.all_lost())
        {
            self.faults.injections[index].fire();
        }
        if let Some(crashes) = &mut self.sync_crashes {
            crashes.note_crash(self.host);
        }
        self.record_losses(losses);
    }

    /// Records an event for each file and directory that has lost changes.
    fn record_losses(&mut self, losses: Vec<Loss>) {
        let mut by_inode = BTreeMap::<_, Vec<_>>::new();
        for loss in losses {
            by_inode.entry(loss.number).or_default().push(loss);
        }
        for losses in by_inode.into_values() {
            let first = &losses[0];
            let phrase = match &losses[1..] {
                [] => first.phrase.clone(),
                [second] => format!("{} and {}", first.phrase, second.phrase),
                later => format!("{} and {} later changes of {}", first.phrase, later.len(), first.path.display()),
            };
            self.record(EventKind::Loss { phrase: Phrase(phrase), is_name: first.is_name });
        }
    }
}
