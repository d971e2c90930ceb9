//! Aligns runs of the code with its model.

use super::ExplorerState;
use crate::RequestError;
use crate::view::{AskedRun, HistoryView, RunView};
use base64::prelude::{BASE64_STANDARD, Engine};
use proofmark_check::text::changes;
use proofmark_conform::alignment::AlignmentVerdict;
use proofmark_conform::external_trace::{Source, TraceOptions};
use proofmark_conform::interleave::{HistoryError, HistorySelector};
use proofmark_conform::links::Plan;
use proofmark_input as input;
use proofmark_registry::internal::driver;
use proofmark_registry::{Case, InputError, trace};
use proofmark_vocabulary::Profile;
use std::sync::atomic::{AtomicBool, Ordering};

impl ExplorerState {
    /// Returns the requested run of the code, aligned with its model.
    ///
    /// # Errors
    /// If there is no such system, mutant or divergence, or the trace is damaged.
    pub fn run(&self, request: &AskedRun, cancelled: &AtomicBool) -> Result<RunView, RequestError> {
        let program = &self.program;
        match request {
            AskedRun::Seed { seed: u64::MAX, .. } => {
                Err(RequestError::Wrong(format!("the seed must be less than {}", u64::MAX)))
            }
            AskedRun::Seed { system, seed, set: requested_set, mutant } => {
                let entry = self.registry.find_system(system)?;
                let set = Vec::from_iter(requested_set.clone());
                let plan = Plan { mutant: mutant.as_deref(), set: &set, ..Plan::default() };
                let aligned = entry.links.beside_run(&plan, *seed)?;
                let mut command = vec![format!("{program} conform {system} --link trace-validation --seed {seed}")];
                command.extend(changes(requested_set, mutant.as_deref()));
                let title = format!("run of seed {seed}{}", planted(mutant.as_deref()));
                Ok(RunView::new(entry.name, entry.links.model(), title, Some(command.join(" ")), aligned))
            }
            AskedRun::Trace { text } => {
                let text = uploaded(text)?;
                if let Some(run) = self.unchecked_run("saved failure", &text) {
                    return Ok(run);
                }
                if let Some(case) = trace::case_of(&self.registry, &text)? {
                    return self.external_trace(&case, &text);
                }
                let entry = trace::system_of(&self.registry, &text).map_err(|wrong| wrong.show("the file", &text))?;
                let aligned = entry
                    .links
                    .beside_trace("the file", &text)
                    .map_err(|error| RequestError::Wrong(error.to_string()))?;
                Ok(RunView::new(entry.name, entry.links.model(), "recorded trace".to_owned(), None, aligned))
            }
            AskedRun::Case { system, case, mutant, history } => {
                self.run_case(system, case, mutant.as_deref(), *history, cancelled)
            }
            AskedRun::Counterexample { id } => {
                if let Some(run) = self.unchecked_run(id, &self.stored_text(id)?) {
                    return Ok(run);
                }
                let (saved, _) = self.saved(id)?;
                if saved.kind == driver::KIND {
                    return self.driver_run(id, &saved, cancelled);
                }
                let mut systems = self.registry.systems().iter();
                let Some(entry) = systems.find(|entry| entry.cluster.name == saved.model) else {
                    return Err(RequestError::Wrong(format!(
                        "{id} is a counterexample of the model {}, not of code; open it as a path",
                        saved.model
                    )));
                };
                let aligned = entry.links.beside_kept(&saved)?;
                let title = format!("{id}: {}", saved.property);
                let command = Some(format!("{program} replay {id}"));
                Ok(RunView::new(entry.name, entry.links.model(), title, command, aligned))
            }
        }
    }

    /// Aligns an external program's trace with a model.
    fn external_trace(&self, case: &Case, text: &str) -> Result<RunView, RequestError> {
        let (model, sources) = (case.model, [Source { name: "the file", text }]);
        let followed = trace::follow(&self.registry, case, &Source::inputs(&sources), &TraceOptions::new(MAX_STATES));
        let followed = followed.map_err(|error| RequestError::Wrong(error.to_string()))?;
        let missing =
            || RequestError::Wrong(format!("traces of {model} cannot be shown here; use `{} trace`", self.program));
        let mut title = vec!["recorded trace".to_owned()];
        title.extend(followed.assumed());
        title.extend(followed.skipped.map(|skipped| skipped.to_string()));
        let aligned = followed.beside.ok_or_else(missing)?;
        Ok(RunView::new(model, model, title.join("; "), None, aligned))
    }

    /// Aligns a history of a case's threads with the model.
    fn run_case(
        &self,
        system: &str,
        case: &str,
        mutant: Option<&str>,
        history: Option<u64>,
        cancelled: &AtomicBool,
    ) -> Result<RunView, RequestError> {
        let entry = self.registry.find_system(system)?;
        let cases = entry.cases();
        let Some(interleavings) = entry.interleavings else {
            return Err(RequestError::Wrong(format!("{system} has no concurrent code, so it has no cases")));
        };
        let Some(known) = cases.iter().find(|known| known.name == case) else {
            let what = format!("case of {system}");
            return Err(InputError::unknown(&what, case, cases.iter().map(|known| known.name)).into());
        };
        mutant.map(|mutant| entry.cluster.mutant(mutant)).transpose()?;
        let Some(runner) = &self.runner else {
            return Err(RequestError::wrong("this explorer cannot run cases: they need the program's command line"));
        };
        let wanted = match history {
            Some(0) => return Err(RequestError::wrong("histories are numbered from 1")),
            history => history.map_or(HistorySelector::Wrong, HistorySelector::Number),
        };
        let is_cancelled = || cancelled.load(Ordering::Relaxed);
        let recorded = runner.history(entry.name, known, mutant, wanted, &is_cancelled).map_err(|none| match none {
            HistoryError::None(why) => RequestError::Wrong(why),
            HistoryError::Lost(why) => RequestError::Broken(why),
        })?;
        let mut aligned = interleavings.beside(case, &recorded.history).map_err(RequestError::Broken)?;
        if aligned.events.is_empty() {
            let else_wrong = recorded.wrong.map_or_default(|wrong| format!("; it fails: {wrong}"));
            return Err(RequestError::Wrong(format!(
                "{case} records no calls, so it has no history to show{else_wrong}"
            )));
        }
        aligned.verdict = match (aligned.verdict, recorded.wrong, recorded.cut) {
            (AlignmentVerdict::Diverges(at, why), Some(wrong), _) => {
                AlignmentVerdict::Diverges(at, format!("{why}; also, {wrong}"))
            }
            (AlignmentVerdict::Wrong(why), Some(wrong), _) => AlignmentVerdict::Wrong(format!("{wrong}; also, {why}")),
            (_, Some(wrong), _) => AlignmentVerdict::Wrong(wrong),
            (AlignmentVerdict::Explained | AlignmentVerdict::Ordered, None, Some(cut)) => {
                AlignmentVerdict::Undecided(None, cut)
            }
            (verdict, ..) => verdict,
        };
        let which = match recorded.number {
            Some(number) => format!(", history {number}"),
            None => ", up to the failure".to_owned(),
        };
        let title = format!("{case}{}{which}", planted(mutant));
        // `conform` runs what every profile has.
        let command = (known.profile == Profile::Ci).then(|| {
            let mut words = vec![format!("{} conform {system} --link interleavings", self.program)];
            words.extend(changes::<&str, &str>([], mutant));
            words.join(" ")
        });
        let shown = RunView::new(entry.name, entry.links.model(), title, command, aligned);
        let history = Some(HistoryView { number: recorded.number, met: recorded.met });
        Ok(RunView { history, ..shown })
    }
}

/// The planted bug, for a title.
fn planted(mutant: Option<&str>) -> String {
    mutant.map_or_default(|mutant| format!(" with {mutant} planted"))
}

/// Returns the text of a file in a request. The page sends its bytes as a data URL.
fn uploaded(text: &str) -> Result<String, RequestError> {
    let bytes = match text.strip_prefix("data:application/octet-stream;base64,") {
        Some(encoded) => BASE64_STANDARD.decode(encoded).map_err(|error| error.to_string()),
        None => Ok(text.into()),
    };
    bytes.and_then(input::decode).map_err(|why| RequestError::Wrong(format!("cannot read the file: {why}")))
}

/// Number of states that are searched for steps that a trace lacks.
const MAX_STATES: usize = 100_000;
