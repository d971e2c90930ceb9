//! A counterexample as a space-time diagram: a lane for each process, a row for each state, an arrow for each message.

use super::PageView;
use super::behaviour::StepView;
use crate::report::html::{Diagram, Diagrams};
use proofmark_conform::history::timeline::{Arrow, Axis, Delivery, Mark, Moment, Step, Style, Timeline, shortened};
use proofmark_vocabulary::{Fault, Message, Scene};
use std::collections::BTreeMap;

/// The sendings of equal messages.
#[derive(Default)]
struct Sendings {
    rows: Vec<Moment>,
    /// Number of leading rows that are paired with a receipt or a loss.
    paired: usize,
}

impl PageView {
    /// Adds its diagram to each counterexample that has one.
    pub(crate) fn with_diagrams(mut self, diagrams: &Diagrams) -> Self {
        let checks = self.models.iter_mut().flat_map(|model| &mut model.checks);
        for behaviour in checks.flat_map(|check| &mut check.behaviours) {
            let timeline = diagrams.get(&behaviour.id).map(|diagram| timeline(diagram, &behaviour.steps));
            behaviour.diagram = timeline.map(|timeline| timeline.inline(&format!("{}-diagram", behaviour.anchor)));
        }
        self
    }
}

fn timeline(Diagram { processes, initial_messages, scenes }: &Diagram, steps: &[StepView]) -> Timeline {
    let steps = steps.iter().enumerate().map(|(row, step)| {
        // The initial state has no scene.
        let scene = row.checked_sub(1).and_then(|index| scenes.get(index));
        let (mark, style) = match scene.and_then(|scene| scene.fault) {
            Some(Fault::Crash) => (Mark::Crash, Style::Fault),
            Some(Fault::Restart) => (Mark::Restart, Style::Fault),
            _ => (Mark::Step, Style::Plain),
        };
        let text = shortened(&step.words, LONGEST_ACTION) + if step.loops { " (loop starts here)" } else { "" };
        Step { time: format!("{row}."), lane: scene.and_then(|scene| scene.process), mark, style, text }
    });
    let axis = Axis::Steps { first: 0, steps: steps.collect(), arrows: arrows(initial_messages, scenes) };
    Timeline { lanes: processes.clone(), ..Timeline::new("Diagram of the steps listed below", axis) }
}

/// Pairs each receipt and loss with the earliest unpaired sending of an equal message, or else with the latest one.
/// Row 0 sends the initial messages, and those that no step sends.
fn arrows(initial: &[Message], scenes: &[Scene]) -> Vec<Arrow> {
    let arrow = |message: &Message, during, delivery| {
        let to = message.to.unwrap_or(usize::MAX);
        Arrow { from: message.from, to, during, delivery, tooltip: message.text.clone() }
    };
    let mut sendings: BTreeMap<&Message, Sendings> = BTreeMap::new();
    for message in initial {
        sendings.entry(message).or_default().rows.push(0);
    }
    let mut arrows = Vec::new();
    for (row, scene) in (1..).zip(scenes) {
        let received = scene.received.iter().map(|message| (message, Delivery::Received));
        for (message, mut delivery) in received.chain(scene.lost.iter().map(|message| (message, Delivery::Lost))) {
            let sent = sendings.entry(message).or_insert_with(|| Sendings { rows: vec![0], paired: 0 });
            if sent.paired < sent.rows.len() {
                sent.paired += 1;
            } else if delivery == Delivery::Received {
                delivery = Delivery::Repeated;
            }
            arrows.push(arrow(message, sent.rows[sent.paired - 1]..row, delivery));
        }
        for message in &scene.sent {
            sendings.entry(message).or_default().rows.push(row);
        }
    }
    for (message, Sendings { rows, paired }) in sendings {
        arrows.extend(rows[paired..].iter().map(|&row| arrow(message, row..row, Delivery::InFlight)));
    }
    arrows
}

/// Number of characters of an action that are shown. The list of steps has them all.
const LONGEST_ACTION: usize = 80;

#[cfg(test)]
mod tests {
    use super::*;
    use Delivery::{InFlight, Lost, Received, Repeated};

    #[test]
    fn each_receipt_and_loss_is_paired_with_a_sending() {
        let pong = Message { from: 1, to: Some(0), text: "pong".into() };
        let answer = Scene::at(1).receives(0, "ping").sends(0, "pong");
        let scenes =
            [answer.clone(), answer.clone(), answer, Scene::default().loses(pong), Scene::at(0).receives(1, "pong")];
        let arrows: Vec<_> = arrows(&[], &scenes).into_iter().map(|arrow| (arrow.delivery, arrow.during)).collect();
        let pings = [(Received, 0..1), (Repeated, 0..2), (Repeated, 0..3)];
        assert_eq!(arrows, [pings, [(Lost, 1..4), (Received, 2..5), (InFlight, 3..3)]].concat());
    }

    #[test]
    fn each_copy_of_an_initial_message_has_an_arrow() {
        let send = Scene::at(0).sends(1, "ping");
        let initial = [send.sent[0].clone(), send.sent[0].clone()];
        let scenes = [send, Scene::at(1).receives(0, "ping")];
        let arrows: Vec<_> =
            arrows(&initial, &scenes).into_iter().map(|arrow| (arrow.delivery, arrow.during)).collect();
        assert_eq!(arrows, [(Received, 0..2), (InFlight, 0..0), (InFlight, 1..1)]);
    }
}
