//! Checks that are started from a page.

use super::ExplorerState;
use crate::loaded::LoadedModel;
use proofmark_check::Options;
use proofmark_registry::store;

impl ExplorerState {
    /// Checks an open case whose check has begun, to its end, on the thread that calls.
    pub fn check(&self, open: &LoadedModel, options: &Options) {
        let checked = proofmark_check::panics::catch(|| open.case.check(options, &open.live));
        let judged = checked.unwrap_or_else(|said| Err(format!("internal error while checking: {said}")));
        if let Ok(judgement) = &judged {
            self.found.lock().extend(store::counterexamples(judgement));
            // Where nothing can be written, those found are still to be opened from here.
            let _ = self.store.keep(judgement);
        }
        open.live.end(&open.case, judged.as_ref().map_err(Clone::clone));
    }

    /// Stops all checks. Their verdicts cover the states explored so far.
    pub fn stop_checks(&self) {
        self.open.lock().iter().for_each(|open| open.live.stop());
    }
}
