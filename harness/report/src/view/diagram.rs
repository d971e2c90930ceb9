//! A counterexample as a space-time diagram: a lane for each process, a row for each state, an arrow for each message.

use super::PageView;
use super::behaviour::StepView;
use crate::html::{Diagram, Diagrams};
use proofmark_vocabulary::{Fault, Message, Scene};
use std::collections::BTreeMap;

/// A diagram, in pixels.
pub(crate) struct DiagramView {
    pub(crate) width: usize,
    pub(crate) height: usize,
    pub(crate) shapes: Vec<Shape>,
    pub(crate) labels: Vec<Label>,
}

/// An SVG path.
pub(crate) struct Shape {
    pub(crate) class: &'static str,
    pub(crate) path: String,
    /// Tooltip.
    pub(crate) title: String,
}

/// The name of a lane, or the action of a row.
pub(crate) struct Label {
    pub(crate) class: &'static str,
    pub(crate) x: usize,
    pub(crate) y: usize,
    pub(crate) text: String,
}

/// A message from the row of its sending to the row of its receipt or loss.
struct Arrow<'a> {
    message: &'a Message,
    rows: (usize, usize),
    /// `received`, `again` for a further copy, `lost` or `in-flight`.
    class: &'static str,
}

impl PageView {
    /// Adds its diagram to each counterexample that has one.
    pub(crate) fn with_diagrams(mut self, diagrams: &Diagrams) -> Self {
        let checks = self.models.iter_mut().flat_map(|model| &mut model.checks);
        for behaviour in checks.flat_map(|check| &mut check.behaviours) {
            behaviour.diagram = diagrams.get(&behaviour.id).map(|diagram| DiagramView::new(diagram, &behaviour.steps));
        }
        self
    }
}

impl DiagramView {
    fn new(Diagram { processes, initial_messages, scenes }: &Diagram, steps: &[StepView]) -> Self {
        let (mut shapes, mut labels) = (Vec::new(), Vec::new());
        let (left, height) = (processes.len() * LANE + 8, y(scenes.len()) + ROW);
        for (lane, name) in processes.iter().enumerate() {
            let path = format!("M{} {}V{}", x(lane), y(0) - 8, height - 8);
            shapes.push(Shape { class: "lane", path, title: name.clone() });
            labels.push(Label { class: "name", x: x(lane), y: 16, text: shortened(name, LANE / LETTER) });
        }
        shapes.extend(arrows(initial_messages, scenes).iter().map(|arrow| arrow.shape(processes.len())));
        for (row, step) in steps.iter().enumerate() {
            let text = format!(
                "{row}. {}{}",
                shortened(&step.words, WORDS),
                if step.loops { " (loop starts here)" } else { "" }
            );
            labels.push(Label { class: "action", x: left, y: y(row) + 4, text });
        }
        for ((row, scene), step) in (1..).zip(scenes).zip(steps.iter().skip(1)) {
            let Some(lane) = scene.process else { continue };
            let (class, outline) = match scene.fault {
                Some(Fault::Crash) => ("crash", CROSS),
                Some(Fault::Restart) => ("step", SQUARE),
                _ => ("step", DOT),
            };
            shapes.push(Shape { class, path: format!("M{} {}{outline}", x(lane), y(row)), title: step.words.clone() });
        }
        let letters = labels.iter().map(|label| label.text.chars().count()).max().unwrap_or(0);
        Self { width: left + letters * LETTER, height, shapes, labels }
    }
}

/// Pairs each receipt and loss with the earliest unpaired sending of an equal message, or else with the latest one. Row 0
/// sends the initial messages, and those that no step sends.
fn arrows<'a>(initial: &'a [Message], scenes: &'a [Scene]) -> Vec<Arrow<'a>> {
    // The rows in which a message was sent, and the number of them that are paired.
    let mut sendings: BTreeMap<&Message, (Vec<usize>, usize)> = BTreeMap::new();
    for message in initial {
        sendings.entry(message).or_default().0.push(0);
    }
    let mut arrows = Vec::new();
    for (row, scene) in (1..).zip(scenes) {
        let received = scene.received.iter().map(|message| (message, "received"));
        for (message, class) in received.chain(scene.lost.iter().map(|message| (message, "lost"))) {
            let (rows, paired) = sendings.entry(message).or_insert_with(|| (vec![0], 0));
            let class = if *paired == rows.len() && class == "received" { "again" } else { class };
            *paired = rows.len().min(*paired + 1);
            arrows.push(Arrow { message, rows: (rows[*paired - 1], row), class });
        }
        for message in &scene.sent {
            sendings.entry(message).or_default().0.push(row);
        }
    }
    for (message, (rows, paired)) in sendings {
        arrows.extend(rows[paired..].iter().map(|&row| Arrow { message, rows: (row, row), class: "in-flight" }));
    }
    arrows
}

impl Arrow<'_> {
    /// Returns the shaft and its end: a head, a cross for a loss, or a ring for a message in flight.
    fn shape(&self, lanes: usize) -> Shape {
        let Self { message, rows, class } = *self;
        // A message may name an actor that does not exist. It then leads to the right edge.
        let lane = |process| x(process).min(lanes * LANE) as f64;
        let (x0, x1) = (lane(message.from.min(lanes)), lane(message.to.unwrap_or(lanes).min(lanes)));
        let (y0, y1) = (y(rows.0) as f64, y(rows.1) as f64);
        let is_to_itself = message.to == Some(message.from);
        let path = match class {
            "in-flight" => {
                format!("M{x0} {y0}l{:.0} 10{DOT}", if is_to_itself { 12.0 } else { (x1 - x0).signum() * 26.0 })
            }
            "lost" => format!("M{x0} {y0}L{:.0} {y1}{CROSS}", x1 - (x1 - x0).signum() * 20.0),
            _ if is_to_itself => format!("M{x0} {y0}C{0} {y0} {0} {y1} {1} {y1}m7 -4l-7 4l7 4", x0 + 30.0, x0 + 6.0),
            _ => {
                let length = (x1 - x0).hypot(y1 - y0);
                let (dx, dy) = ((x1 - x0) / length, (y1 - y0) / length);
                let point = |back: f64, side: f64| {
                    format!("{:.1} {:.1}", x1 - dx * back - dy * side, y1 - dy * back + dx * side)
                };
                format!("M{x0} {y0}L{0}M{1}L{0}L{2}", point(6.0, 0.0), point(13.0, 3.5), point(13.0, -3.5))
            }
        };
        Shape { class, path, title: message.text.clone() }
    }
}

fn x(lane: usize) -> usize {
    LANE / 2 + lane * LANE
}

fn y(row: usize) -> usize {
    36 + row * ROW
}

fn shortened(text: &str, letters: usize) -> String {
    if text.chars().count() <= letters {
        text.to_owned()
    } else {
        text.chars().take(letters - 1).chain(['…']).collect()
    }
}

// Outlines around the current point of a path.
const DOT: &str = "m-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0 -7 0";
const SQUARE: &str = "m-4 -4h8v8h-8z";
const CROSS: &str = "m-5 -5l10 10m0 -10l-10 10";

// The width of a lane, the height of a row, and a generous width of a letter.
const LANE: usize = 104;
const ROW: usize = 34;
const LETTER: usize = 8;
/// Letters of an action that are shown. The list of steps has them all.
const WORDS: usize = 80;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_receipt_and_loss_is_paired_with_a_sending() {
        let pong = Message { from: 1, to: Some(0), text: "pong".into() };
        let answer = Scene::at(1).receives(0, "ping").sends(0, "pong");
        let scenes =
            [answer.clone(), answer.clone(), answer, Scene::default().loses(pong), Scene::at(0).receives(1, "pong")];
        let arrows: Vec<_> = arrows(&[], &scenes).iter().map(|arrow| (arrow.class, arrow.rows)).collect();
        let pings = [("received", (0, 1)), ("again", (0, 2)), ("again", (0, 3))];
        assert_eq!(arrows, [pings, [("lost", (1, 4)), ("received", (2, 5)), ("in-flight", (3, 3))]].concat());
    }

    #[test]
    fn each_copy_of_an_initial_message_has_an_arrow() {
        let send = Scene::at(0).sends(1, "ping");
        let initial = [send.sent[0].clone(), send.sent[0].clone()];
        let scenes = [send, Scene::at(1).receives(0, "ping")];
        let arrows: Vec<_> = arrows(&initial, &scenes).iter().map(|arrow| (arrow.class, arrow.rows)).collect();
        assert_eq!(arrows, [("received", (0, 2)), ("in-flight", (0, 0)), ("in-flight", (1, 1))]);
    }
}
