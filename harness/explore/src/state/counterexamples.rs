//! Lists and opens counterexamples, both stored ones and those that the explorer's checks found.

use super::ExplorerState;
use crate::loaded::behaviour;
use crate::view::{CounterexampleView, KeptRow, KeptView, RunView, StartView};
use crate::{RequestError, export};
use proofmark_check::panics;
use proofmark_input::{self as input, Kind};
use proofmark_registry::Case;
use proofmark_registry::internal::unchecked::Unchecked;
use proofmark_registry::internal::{Recheck, Status, driver};
use proofmark_registry::replay::{self, Replay, ReplayedScript, ScriptVerdict};
use proofmark_registry::store::Saved;
use std::collections::BTreeMap;

impl ExplorerState {
    /// Lists the stored counterexamples, without those that cannot be read.
    pub fn stored_counterexamples(&self) -> KeptView {
        let mut rows: BTreeMap<String, KeptRow> = BTreeMap::new();
        for id in self.store.ids() {
            let saved = input::read(&self.store.path(&id)).ok();
            if let Some(mut saved) = saved.and_then(|text| serde_json::from_str::<Saved>(&text).ok()) {
                // A model that panics must not hide the other files.
                if let Ok(property) = panics::catch(|| replay::current_property(&self.registry, &saved).to_owned()) {
                    saved.property = property;
                }
                rows.insert(id.clone(), self.kept_row(id, &saved));
            }
        }
        for (id, saved) in self.found.lock().iter() {
            rows.insert(id.clone(), self.kept_row(id.clone(), saved));
        }
        KeptView { counterexamples: rows.into_values().collect() }
    }

    fn kept_row(&self, id: String, saved: &Saved) -> KeptRow {
        KeptRow {
            id,
            model: saved.model.clone(),
            bound: saved.bound.clone(),
            mutant: saved.mutant.clone(),
            property: saved.property.clone(),
            kind: saved.kind.clone(),
            steps: saved.steps.len().saturating_sub(1),
            code: saved.kind == driver::KIND
                || self.registry.systems().iter().any(|entry| entry.cluster.name == saved.model),
        }
    }

    /// Returns the counterexample with this ID.
    ///
    /// # Errors
    /// If there is no such counterexample, or it does not fit the registry.
    pub fn counterexample(&self, id: &str) -> Result<CounterexampleView, RequestError> {
        let (saved, case) = self.saved(id)?;
        self.show(saved, &case)
    }

    /// Returns the steps in the text of a file, if this program lacks its model, driver or test.
    pub(super) fn unchecked_run(&self, name: &str, text: &str) -> Option<RunView> {
        Some(export::unchecked_run(name, &Unchecked::of(&self.registry, text)?))
    }

    /// Returns the counterexample with this ID, and its model.
    pub(super) fn saved(&self, id: &str) -> Result<(Saved, Case), RequestError> {
        Ok(replay::parse_named(&self.registry, id, &self.stored_text(id)?)?)
    }

    pub(super) fn stored_text(&self, id: &str) -> Result<String, RequestError> {
        let found = self.found.lock().get(id).cloned();
        match found {
            Some(saved) => Ok(serde_json::to_string(&saved).unwrap_or_default()),
            // Only what the store lists is read: an ID is no path.
            None if self.store.ids().iter().any(|known| known == id) => {
                input::read(&self.store.path(id)).map_err(|error| RequestError::Missing(error.to_string()))
            }
            None => Err(RequestError::Missing(format!("no counterexample has the ID `{id}`"))),
        }
    }

    /// The counterexample or script in the text of a file, which errors call `shown`.
    ///
    /// # Errors
    /// If it is neither, does not fit the registry, or is a script with a step that its model does not allow.
    pub fn read_counterexample(&self, shown: &str, text: &str) -> Result<CounterexampleView, RequestError> {
        if Kind::of(text) == Kind::Script {
            return self.show_script(&replay::run_text(&self.registry, shown, text)?);
        }
        let (saved, case) = replay::parse_named(&self.registry, shown, text)?;
        self.show(saved, &case)
    }

    pub(super) fn show(&self, saved: Saved, case: &Case) -> Result<CounterexampleView, RequestError> {
        if saved.kind == driver::KIND {
            return self.driver_path(saved);
        }
        let Recheck { exact: replayed, status } = Recheck::of(&*case.subject, &saved);
        let (verdict, words) = match &replayed {
            Replay::Reproduced(_) => ("reproduced", format!("`{}` is violated", saved.property)),
            Replay::Harmless(_) if saved.property.is_empty() => {
                ("allowed", "the steps violate no safety property".to_owned())
            }
            Replay::Harmless(why) => ("harmless", format!("no longer fails: {why}")),
            Replay::Undecided(why) => ("undecided", format!("incomplete: {why}")),
            Replay::Changed { step, departure } => (
                "changed",
                format!("model changed at step {step}: {}", replay::departed(&saved, *step, departure).join(" ")),
            ),
        };
        let still_fails = format!("the file's actions still violate `{}`", saved.property);
        let (verdict, words) = match (status, &replayed) {
            (Status::Fails(_), Replay::Changed { .. }) => (verdict, format!("{still_fails}; {words}")),
            (Status::Fails(_), Replay::Harmless(_) | Replay::Undecided(_)) => ("changed", still_fails),
            (Status::Stale(why) | Status::Passes { reservation: Some(why) }, _) => (verdict, format!("{why}; {words}")),
            _ => (verdict, words),
        };
        let explanation = match replayed {
            Replay::Reproduced(Some(why)) => Some(why),
            Replay::Harmless(_) => None,
            _ => saved.explanation.clone(),
        };
        let departure = if verdict == "reproduced" && saved.mutant.is_some() { self.departure(&saved) } else { None };
        let explanation = match (explanation, departure) {
            (Some(why), Some(departure)) => Some(format!("{why}\n{departure}")),
            (why, departure) => why.or(departure),
        };
        self.view(Saved { explanation, ..saved }, verdict, words)
    }

    /// The behaviour of a script: the one with its mutant, unless the model without the mutant departs from the script.
    fn show_script(&self, stepped: &ReplayedScript) -> Result<CounterexampleView, RequestError> {
        let is_sound = matches!(stepped.played.ending, ScriptVerdict::Allowed | ScriptVerdict::Violated(_));
        let (case, played) = if is_sound { stepped.main_run() } else { (&stepped.sound, &stepped.played) };
        let (verdict, words, violated) = match &played.ending {
            ScriptVerdict::Allowed => ("allowed", "the script violates no property".to_owned(), None),
            ScriptVerdict::Violated(found) => ("reproduced", "violated, as the script states".to_owned(), found.last()),
            ScriptVerdict::Unexpected(found) => {
                ("reproduced", "violated, which the script does not state".to_owned(), Some(found))
            }
            ScriptVerdict::Harmless(property, why) => {
                ("harmless", format!("`{property}` is not violated: {why}"), None)
            }
            ScriptVerdict::Undecided(why) => ("undecided", format!("incomplete: {why}"), None),
        };
        let (property, kind) = violated.map_or(("", ""), |found| (&found.property, found.kind));
        let explanation = violated.and_then(|found| found.why.clone());
        let saved = Saved { explanation, ..behaviour(case, (property, kind), played.steps.clone(), played.back_to) };
        self.view(saved, verdict, words)
    }

    pub(super) fn view(
        &self,
        saved: Saved,
        verdict: &'static str,
        words: String,
    ) -> Result<CounterexampleView, RequestError> {
        let open = self.open(&StartView::of(&saved).asked())?;
        Ok(CounterexampleView {
            case: open.view.clone(),
            path: open.retrace(&saved),
            back_to: saved.back_to,
            explanation: saved.explanation,
            verdict,
            words,
            property: saved.property,
            kind: saved.kind,
        })
    }
}
