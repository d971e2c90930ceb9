//! A failed run as the page of its test.

use super::divergence::Divergence;
use super::transcript::{Failure, Rule, TranscriptStep};
use crate::report::page::{Compared, Page, Scene, Section, Step, Value};
use proofmark_check::internal::OMITTED_STATE;

impl Divergence {
    /// Describes the run for its page.
    pub(super) fn page(&self, name: &str) -> Page {
        let Failure { headline, message, place, allowed, more_allowed, backtrace, .. } = &self.failure;
        let start = proofmark_check::Step { action: None, kind: None, state: self.transcript.initial.clone() };
        let sent = self.transcript.initial_messages.clone();
        let mut steps = vec![Step { scene: Scene { sent, ..Scene::default() }, ..Step::from(&start) }];
        for step in &self.transcript.steps {
            add_request(&mut steps, step);
        }

        let mut sections = Vec::new();
        let last = steps.last_mut().expect("a run has its start");
        if self.failure.rule == Rule::Agreement {
            sections.extend(self.mark_differences(&mut last.compared));
        }
        if allowed.len() + more_allowed > 1 {
            let text = self.details().trim_start_matches('\n').to_owned();
            sections.push(Section { title: "The states that the model allows".to_owned(), text });
        }
        if let Some(text) = backtrace {
            sections.push(Section { title: "The backtrace of the code".to_owned(), text: text.clone() });
        }

        Page {
            tool: "drive!",
            title: name.to_owned(),
            rule: headline.clone(),
            explanation: message.clone().unwrap_or_default(),
            stated: place.clone(),
            lanes: self.transcript.processes.clone(),
            steps,
            sections,
            notes: self.needs.iter().chain(&self.remarks).cloned().collect(),
            ..Page::default()
        }
    }

    /// Replaces the comparison that has failed, which is the last, by the fields in which it differs. Returns the code's
    /// whole value, if those are only parts of it.
    fn mark_differences(&self, compared: &mut Vec<Compared>) -> Option<Section> {
        let whole = compared.pop();
        let differences = &self.failure.allowed.first()?.differences;
        let or_absent = |value: &Option<Value>| value.clone().unwrap_or_else(|| "absent".into());
        compared.extend(differences.iter().take(MAX_DIFFERENCES).map(|change| Compared {
            name: change.path.clone(),
            code: or_absent(&change.before),
            expected: vec![or_absent(&change.after)],
        }));

        let whole = whole?;
        if differences.iter().all(|change| change.path == whole.name) {
            return None;
        }
        Some(Section { title: format!("The code's whole `{}`", whole.name), text: whole.code.to_string() })
    }
}

/// Adds the model's steps for a request. The last one gets the values that were compared.
fn add_request(steps: &mut Vec<Step>, request: &TranscriptStep) {
    for (taken, scene) in request.moves.iter().zip(&request.scenes) {
        let mut step = Step { scene: scene.clone(), ..Step::from(taken) };
        step.state.take_if(|state| matches!(state, Value::Text(text) if text == OMITTED_STATE));
        steps.push(step);
    }
    if request.moves.is_empty()
        && let Some(action) = &request.request
    {
        steps.push(Step { action: action.clone(), ..Step::default() });
    }

    let compared = request.observed.iter().map(|(name, value)| Compared {
        name: name.clone(),
        code: Value::Text(value.clone()),
        expected: Vec::new(),
    });
    steps.last_mut().expect("a run has its start").compared.extend(compared);
}

/// Number of the differing fields that a page lists. A section has the code's whole value.
const MAX_DIFFERENCES: usize = 100;
