//! Checks that are started from a page.

use super::ExplorerState;
use crate::loaded::LoadedModel;
use proofmark_check::Options;
use proofmark_check::verdict::Judgement;
use proofmark_registry::store;
use std::sync::PoisonError;

impl ExplorerState {
    /// Checks an open case whose check has begun, to its end, on the thread that calls.
    pub fn check(&self, open: &LoadedModel, options: &Options) {
        let checked = proofmark_check::panics::catch(|| open.case.check(options, &open.live));
        let judged = match checked {
            Ok(judged) => judged,
            Err(said) => Err(format!("internal error while checking: {said}")),
        };
        if let Ok(judgement) = &judged {
            self.keep(judgement);
        }
        open.live.end(&open.case, judged.as_ref().map_err(Clone::clone));
    }

    fn keep(&self, judgement: &Judgement) {
        let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        found.extend(store::counterexamples(judgement));
        // Where nothing can be written, those found are still to be opened from here.
        let _ = self.store.keep(judgement);
    }

    /// Stops all checks. Their verdicts cover the states explored so far.
    pub fn stop_checks(&self) {
        self.open.lock().unwrap_or_else(PoisonError::into_inner).iter().for_each(|open| open.live.stop());
    }
}
