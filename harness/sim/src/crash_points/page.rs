//! Describes a failure for its HTML page.

use super::events::{Event, Operation};
use super::failure::Failure;
use super::host::Recording;
use super::report;
use proofmark_check::text::abridge;
use proofmark_engine::internal::link::{Link, Stage, Symptom};
use proofmark_engine::internal::page::{Fault, Page, Scene, Section, Step, Value};
use proofmark_vocabulary::Describe;

/// Returns the page of a failure with these events and this advice.
pub(super) fn describe(link: &Link, failure: &Failure, events: &[Event], advice: &[String]) -> Page {
    let symptom = failure.symptom();
    let recordings: Vec<_> = failure.recordings().collect();
    let mut steps: Vec<_> = events
        .iter()
        .map(|event| match event {
            Event::Stage { incarnation, stage, name, fails } => {
                let name = name.trim_matches('`');
                let states = states_after(link, recordings[*incarnation], *stage).unwrap_or_default();
                Step {
                    action: match states.len() {
                        0 | 1 => name.to_owned(),
                        count => format!("{name}; the model allows any of {count} states"),
                    },
                    state: if let [only] = &states[..] { Some(only.clone()) } else { None },
                    scene: scene(if *incarnation > 0 && *stage == 0 { Some(Fault::Restart) } else { None }),
                    mark: if *fails { Some("fails".to_owned()) } else { None },
                    ..Step::default()
                }
            }
            // The page shows an indented action as a part of the step before it.
            Event::Operation(Operation { number, text, fault, loss }) => Step {
                action: format!("  call {number}: {text}"),
                mark: fault.clone().or(loss.map(str::to_owned)),
                ..Step::default()
            },
            Event::Crash { sentence, .. } => {
                Step { action: sentence.replace('`', ""), scene: scene(Some(Fault::Crash)), ..Step::default() }
            }
            Event::Remark(text) => Step { action: format!("  {text}"), ..Step::default() },
            Event::ClockJump(text) => Step { action: text.clone(), ..Step::default() },
        })
        .collect();
    steps.push(Step {
        action: symptom.summary.replace('`', ""),
        compared: symptom.compared.iter().cloned().collect(),
        ..Step::default()
    });

    let mut losses = Vec::new();
    for event in events {
        if let Event::Crash { losses: phrases, .. } = event {
            losses.extend_from_slice(phrases);
        }
    }
    let sections = [("The disk loses", &losses[..]), ("Advice", advice)]
        .into_iter()
        .filter(|(_, lines)| !lines.is_empty())
        .map(|(title, lines)| Section { title: title.to_owned(), text: lines.join("\n") });

    // The comparison shows the values that the details of wrong data have.
    let details = if symptom.compared.is_some() { &[] } else { &symptom.details[..] };
    let details: Vec<_> = details.iter().map(|line| abridge(line, Symptom::MAX_CHARACTERS)).collect();
    Page {
        tool: "crash points",
        title: link.name().to_owned(),
        rule: report::headline(failure),
        explanation: details.join("\n"),
        stated: symptom.place.clone(),
        steps,
        sections: sections.collect(),
        ..Page::default()
    }
}

/// Returns the states of which the code must recover one once a stage has ended.
fn states_after(link: &Link, recording: &Recording, stage: usize) -> Option<Vec<Value>> {
    let has_returned = recording.log.stages.get(stage + 1) == Some(&Stage::Agree);
    if !has_returned && stage > 0 {
        return None;
    }
    let states = recording.ended.allowed.get(stage + usize::from(has_returned))?.as_deref()?;
    Some(states.iter().map(|state| link.model().value(state)).collect())
}

fn scene(fault: Option<Fault>) -> Scene {
    Scene { fault, ..Scene::default() }
}
