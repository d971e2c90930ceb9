//! Stories: behaviours that are worth watching. Scripts are replayed, and the others are searched for on demand.

use super::drivers::Cancelled;
use super::{ExplorerState, options};
use crate::view::stepping::{StartPageRow, StartPageView, StoriesView, StoryRow, StoryView};
use crate::view::{AskedCase, CounterexampleView, Goal};
use crate::{Budget, RequestError};
use proofmark_check::Options;
use proofmark_check::panics::catch;
use proofmark_registry::internal::{Story, all_stories, stories};
use proofmark_registry::{Case, ModelEntry, MutantEntry, store};
use proofmark_vocabulary::{Bound, Profile};
use std::collections::BTreeMap;
use std::time::Instant;

/// The source of a story.
enum Source<'a> {
    Script(&'a Story),
    /// A property that a bound expects to fail.
    Failure(&'a Bound, &'static str),
    Mutant(&'a MutantEntry),
    /// A `can` property of the first bound.
    Can(&'static str),
}

impl ExplorerState {
    /// Lists the models, each with its first story. The order of the scripts says which models matter most.
    pub(crate) fn start_page(&self) -> StartPageView {
        let scripts = all_stories(&self.registry);
        let scripted: Vec<_> = scripts.iter().map(|story| story.model().unwrap_or_default()).collect();
        let first_script = |entry: &ModelEntry| scripted.iter().position(|&model| model == entry.name);

        let mut entries: Vec<_> = self.registry.models_and_clusters().collect();
        entries.sort_by_key(|entry| first_script(entry).unwrap_or(usize::MAX));

        let rows = entries.into_iter().map(|entry| {
            let cluster = entry.target.0 != entry.name;
            let story = match first_script(entry) {
                Some(index) => Some(Source::Script(&scripts[index]).row()),
                None if cluster => None,
                // A model that cannot be built reports its error when it is opened.
                None => catch(|| self.sources(entry).ok()?.first().map(Source::row)).unwrap_or_default(),
            };
            let stepping = entry.stepping().into_iter().collect();
            StartPageRow { name: entry.name, about: entry.about, cluster, stepping, story }
        });
        StartPageView { is_default: self.opens_start_page, models: rows.collect() }
    }

    /// Lists the stories of a model.
    pub(crate) fn stories(&self, model: &str) -> Result<StoriesView, RequestError> {
        let entry = self.registry.find(model)?;
        let stories = self.sources(entry)?.iter().map(Source::row).collect();
        Ok(StoriesView { stepping: entry.stepping().into_iter().collect(), stories })
    }

    /// Returns a story as a path.
    pub(crate) fn story(&self, model: &str, id: &str, budget: &Budget) -> Result<StoryView, RequestError> {
        let entry = self.registry.find(model)?;
        let Some(source) = self.sources(entry)?.into_iter().find(|source| source.row().id == id) else {
            return Err(RequestError::Missing(format!("{model} has no story `{id}`")));
        };

        let mut captions = BTreeMap::new();
        let behaviour = match source {
            Source::Script(story) => {
                let behaviour = self.read_counterexample(story.title, &story.script)?;
                let actions: Vec<_> = behaviour.path.steps.iter().map(|step| step.action.as_str()).collect();
                captions = story.captions(&actions);
                behaviour
            }
            Source::Failure(bound, property) => {
                self.find_violation(entry.case(Some(bound.name), &[], None)?, &[property], budget)?
            }
            Source::Mutant(mutant) => {
                let case = entry.case(None, &[], Some(mutant.name))?;
                self.find_violation(case, &mutant.evidence(entry.target.1), budget)?
            }
            Source::Can(property) => self.find_example(model, property, budget)?,
        };
        Ok(StoryView { behaviour, captions })
    }

    /// Returns the sources of a model's stories. Deep bounds are left out, since nobody would wait for their searches.
    fn sources<'a>(&'a self, entry: &'a ModelEntry) -> Result<Vec<Source<'a>>, RequestError> {
        let mut sources: Vec<_> = stories(&self.registry, entry.name).into_iter().map(Source::Script).collect();

        for bound in entry.bounds.iter().filter(|bound| bound.profile == Profile::Ci && !bound.expected.is_empty()) {
            let case = entry.case(Some(bound.name), &[], None)?;
            sources.extend(violable(&case, bound.expected).map(|property| Source::Failure(bound, property)));
        }

        for mutant in &entry.mutants {
            let evidence = mutant.evidence(entry.target.1);
            if !evidence.is_empty()
                && let Ok(case) = entry.case(None, &[], Some(mutant.name))
                && case.bound.profile == Profile::Ci
                && violable(&case, &evidence).next().is_some()
            {
                sources.push(Source::Mutant(mutant));
            }
        }

        let first = entry.case(None, &[], None)?;
        for claim in first.claims() {
            if claim.kind == "can" && !first.bound.expected.contains(&claim.name) {
                sources.push(Source::Can(claim.name));
            }
        }
        Ok(sources)
    }

    /// Checks only these properties, and returns the first counterexample.
    fn find_violation(
        &self,
        mut case: Case,
        properties: &[&str],
        budget: &Budget,
    ) -> Result<CounterexampleView, RequestError> {
        let selected: Vec<_> = violable(&case, properties).map(ToOwned::to_owned).collect();
        case.select(&selected, &[])?;
        // A search would go on after a failure that the bound expects.
        case.bound.expected = &[];

        let timeout = Some(budget.until.saturating_duration_since(Instant::now()));
        let options = Options { timeout, fail_fast: true, ..options() };
        let judgement = case.check(&options, &Cancelled(&budget.cancelled)).map_err(RequestError::Wrong)?;
        let Some((_, saved)) = store::counterexamples(&judgement).next() else {
            let command = format!("{} check {}", self.program, super::words(&case));
            return Err(RequestError::Missing(format!("a short search found no counterexample; run `{command}`")));
        };
        self.show(saved, &case)
    }

    /// Returns a path to the goal of a `can` property, which is the shortest from its initial state.
    fn find_example(&self, model: &str, property: &str, budget: &Budget) -> Result<CounterexampleView, RequestError> {
        let open = self.open(&AskedCase { model: model.to_owned(), ..AskedCase::default() })?;
        let goal = Goal::Claim { claim: property.to_owned(), predicate: "state".to_owned(), holds: true };

        for initial in &open.view.initial {
            let found = open.shortest_path(initial, &goal, budget)?;
            if let Some(path) = found.path {
                return Ok(CounterexampleView {
                    case: open.view.clone(),
                    property: String::new(),
                    kind: String::new(),
                    path,
                    back_to: None,
                    explanation: None,
                    verdict: "allowed",
                    words: format!("the last state satisfies `{property}`"),
                });
            }
            if !found.exhaustive {
                let command = &open.view.commands.check;
                return Err(RequestError::Missing(format!(
                    "a short search did not reach `{property}`; run `{command}`"
                )));
            }
        }
        Err(RequestError::Missing(format!("no reachable state satisfies `{property}`")))
    }
}

impl Source<'_> {
    fn row(&self) -> StoryRow {
        let row = |kind, name: &str, title: &str, about: &str| StoryRow {
            id: format!("{kind}:{name}"),
            kind,
            title: title.to_owned(),
            about: about.to_owned(),
        };
        match self {
            Source::Script(story) => row("script", story.title, story.title, &story.about()),
            Source::Failure(bound, property) => {
                let title = format!("{}: “{}” fails", bound.name, property);
                row("failure", &format!("{}:{property}", bound.name), &title, bound.about)
            }
            Source::Mutant(mutant) => row("mutant", mutant.name, mutant.name, mutant.lesson),
            Source::Can(property) => row("can", property, property, ""),
        }
    }
}

/// Returns those of the properties that the case checks, and that a behaviour can violate.
fn violable(case: &Case, properties: &[&str]) -> impl Iterator<Item = &'static str> {
    let claims = case.claims().into_iter();
    claims.filter(|claim| claim.kind != "can" && properties.contains(&claim.name)).map(|claim| claim.name)
}
