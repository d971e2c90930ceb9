//! Draws timelines as SVG, for all tools. A picture needs no script and no network, and is readable without colour.
//!
//! A tool fills a [`Timeline`] with data, and knows nothing of pixels or markup. The [page of a history](crate::page)
//! paints on a canvas instead, since it zooms and filters in the browser. It has the same style sheet, `timeline.css`.

mod canvas;
mod horizontal;
mod load;
mod vertical;

use crate::Outcome;
use askama::Template;
pub use canvas::shortened;
use horizontal::Scale;
use std::ops::Range;

/// Operations, faults and messages on lanes. All of its texts are escaped when it is drawn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timeline {
    pub title: &'static str,
    pub axis: Axis,
    /// The name of each lane.
    pub lanes: Vec<String>,
    /// Later spans cover earlier ones, but the faults of a lane are drawn side by side.
    pub spans: Vec<Span>,
    /// A dashed line across all lanes, and its caption.
    pub violation: Option<(Moment, &'static str)>,
    /// The key below the lanes: texts, each after a sample of a style.
    pub key: Vec<(Style, String)>,
}

/// A position on an [`Axis`]. One that lies outside the axis is drawn at its edge.
pub type Moment = u64;

/// The direction and the unit of time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Axis {
    /// Time runs down, with a row of text for each step. A moment is the number of a step.
    Steps {
        /// The number of the first step.
        first: Moment,
        steps: Vec<Step>,
        arrows: Vec<Arrow>,
    },
    /// Time runs to the right through this number of events, which are spaced so that each label fits.
    Order(usize),
    /// Time runs to the right, to scale. A moment is a number of nanoseconds.
    Time {
        /// The time that is shown. It must not be empty.
        shown: Range<Moment>,
        /// Operations whose latency and rate are plotted above the lanes. The size of the plots is bounded.
        samples: Vec<Sample>,
    },
}

/// A bar on a lane, such as an operation or a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    pub lane: usize,
    pub during: Range<Moment>,
    pub style: Style,
    /// The text above it, if time runs to the right. It is shortened to the room that it has. A fault
    /// gets the room that it needs.
    pub label: String,
    pub tooltip: String,
}

/// A row of text, and a mark on the lane where it happens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// Its time or its number, left of the lanes.
    pub time: String,
    pub lane: Option<usize>,
    pub mark: Mark,
    pub style: Style,
    pub text: String,
}

/// A message from one step to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arrow {
    /// The lanes of the sender and the receiver. A lane that does not exist lies at the right edge.
    pub from: usize,
    pub to: usize,
    /// The steps of its sending, and of its receipt or loss.
    pub during: Range<Moment>,
    pub delivery: Delivery,
    pub tooltip: String,
}

/// An operation in the plots of latency and rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    pub invoked: Moment,
    pub completed: Option<Moment>,
    pub outcome: Outcome,
}

/// The meaning of a span or a step, which decides its colour and shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    Plain,
    /// Something of little interest: grey and hollow.
    Muted,
    /// An operation: filled if it is `ok`, hollow with ✕ after `fail`, and dashed with ? after `info`.
    Operation(Outcome),
    /// An operation or a step that shows the violation: red, thick and bold.
    Involved(Outcome),
    /// The dots and columns of the samples with an outcome: filled, in its colour.
    Samples(Outcome),
    /// The time in which a client holds a lock.
    Holder,
    Fault,
    /// A fault that had no effect: hollow and dashed.
    IdleFault,
}

/// The symbol of a step on its lane: a dot, a cross or a square.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    Step,
    Crash,
    Restart,
}

/// The fate of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    Received,
    /// A dashed arrow, for a further copy.
    Repeated,
    /// A line that ends in a cross.
    Lost,
    /// A short line that ends in a ring.
    InFlight,
}

impl Timeline {
    /// Returns a timeline without lanes.
    pub fn new(title: &'static str, axis: Axis) -> Self {
        Self { title, axis, lanes: Vec::new(), spans: Vec::new(), violation: None, key: Vec::new() }
    }

    /// Adds a lane, and returns its index.
    pub fn add_lane(&mut self, name: String) -> usize {
        self.lanes.push(name);
        self.lanes.len() - 1
    }

    /// Returns the picture for an HTML page. `id` must be unique in the page. Step 7 gets the ID `{id}-7`.
    pub fn inline(&self, id: &str) -> String {
        self.draw(id, false)
    }

    /// Returns the picture as a file of its own. Time must run to the right.
    pub(crate) fn file(&self, id: &str) -> String {
        self.draw(id, true)
    }

    fn draw(&self, id: &str, is_file: bool) -> String {
        let mut picture = match &self.axis {
            Axis::Steps { first, steps, arrows } => vertical::draw(self, *first, steps, arrows, id),
            Axis::Order(events) => horizontal::draw(self, &Scale::fitting(&self.spans, *events), &[]),
            Axis::Time { shown, samples } => horizontal::draw(self, &Scale::Linear(shown.clone()), samples),
        };
        picture.add_key(&self.key);
        picture.svg(self.title, id, is_file)
    }
}

/// Gives each range the first track on which it overlaps no other, and returns these tracks and their number.
fn assign_tracks(ranges: &[Range<usize>]) -> (Vec<usize>, usize) {
    let mut order: Vec<_> = (0..ranges.len()).collect();
    order.sort_by_key(|&index| ranges[index].start);
    let mut tracks = vec![0; ranges.len()];
    let mut ends = Vec::new();
    for index in order {
        let track = ends.iter().position(|&end| end <= ranges[index].start).unwrap_or(ends.len());
        ends.resize(ends.len().max(track + 1), 0);
        ends[track] = ranges[index].end;
        tracks[index] = track;
    }
    (tracks, ends.len())
}

/// Returns the page of a run: its report, whose first line is the title, and then `sections`, which must be HTML.
///
/// # Panics
/// Never: the template formats only text.
pub fn run_page(report: &str, is_violated: bool, sections: &str) -> String {
    #[derive(Template)]
    #[template(path = "run.html")]
    struct Page<'a> {
        title: &'a str,
        report: &'a str,
        is_violated: bool,
        sections: &'a str,
    }
    let (title, report) = report.split_once('\n').unwrap_or((report, ""));
    Page { title, report, is_violated, sections }.render().expect("every part of the page is text")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the picture of faults on one lane. They overlap, are adjacent or short, or lie at the right edge.
    fn crowded(axis: Axis) -> String {
        let mut timeline = Timeline::new("", axis);
        let lane = timeline.add_lane("partition".to_owned());
        for (number, during) in [0..50, 0..50, 10..11, 11..11, 12..90, 99..100, 100..100].into_iter().enumerate() {
            let label = format!("the fault number {number}");
            timeline.spans.push(Span { lane, during, style: Style::Fault, tooltip: label.clone(), label });
        }
        timeline.inline("")
    }

    /// Returns the first `N` numbers of each line that starts with a text.
    fn numbers<const N: usize>(picture: &str, start: &str) -> Vec<[usize; N]> {
        let lines = picture.lines().filter_map(|line| line.strip_prefix(start));
        let of_line = |line: &str| {
            let mut numbers = line.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse().ok());
            std::array::from_fn(|_| numbers.next().unwrap())
        };
        lines.map(of_line).collect()
    }

    /// Takes rectangles as their left, top, width and height.
    fn assert_disjoint(rectangles: &[[usize; 4]]) {
        for (index, a) in rectangles.iter().enumerate() {
            for b in &rectangles[..index] {
                let is_apart = |axis: usize| a[axis] + a[axis + 2] <= b[axis] || b[axis] + b[axis + 2] <= a[axis];
                assert!(is_apart(0) || is_apart(1), "{a:?} overlaps {b:?}");
            }
        }
    }

    #[test]
    fn each_fault_has_its_whole_label_and_covers_no_other() {
        let picture = crowded(Axis::Time { shown: 0..100, samples: Vec::new() });
        assert!((0..7).all(|number| picture.contains(&format!(">the fault number {number}</text>"))), "{picture}");
        let width = canvas::width_of("the fault number 0");
        let labels = numbers(&picture, r#"<text class="fault""#).into_iter().map(|[x, y]| [x, y - 10, width, 12]);
        let rectangles: Vec<_> = labels.chain(numbers(&picture, r#"<path class="fault""#)).collect();
        assert_eq!(rectangles.len(), 14);
        assert_disjoint(&rectangles);
        let [picture_width, _] = numbers(&picture, "  aria-label")[0];
        assert!(rectangles.iter().all(|[x, _, width, _]| x + width <= picture_width));
    }

    #[test]
    fn faults_are_side_by_side_if_time_runs_down() {
        let step = Step { time: String::new(), lane: None, mark: Mark::Step, style: Style::Plain, text: String::new() };
        let picture = crowded(Axis::Steps { first: 5, steps: vec![step; 100], arrows: Vec::new() });
        let bars = numbers(&picture, r#"<path class="fault""#);
        assert_eq!(bars.len(), 7);
        assert_disjoint(&bars);
    }

    #[test]
    fn every_text_stays_text_on_every_axis() {
        let hostile = || "\"></svg><script>&\0".repeat(20);
        let step = Step { time: hostile(), lane: Some(0), mark: Mark::Step, style: Style::Plain, text: hostile() };
        let arrow = Arrow { from: 0, to: 9, during: 0..9, delivery: Delivery::Received, tooltip: hostile() };
        let span = Span { lane: 0, during: 0..Moment::MAX, style: Style::Fault, label: hostile(), tooltip: hostile() };
        for axis in [
            Axis::Steps { first: 1, steps: vec![step], arrows: vec![arrow] },
            Axis::Order(1),
            Axis::Time { shown: 5..6, samples: vec![Sample { invoked: 9, completed: Some(0), outcome: Outcome::Ok }] },
        ] {
            let mut timeline = Timeline::new("", axis);
            timeline.add_lane(hostile());
            timeline.spans.push(span.clone());
            timeline.key.push((Style::Fault, hostile()));
            let page = run_page(&hostile(), true, &timeline.inline(&hostile()));
            assert!(!page.contains("<script") && !page.contains("\"></svg>") && !page.contains("NaN"), "{page}");
            assert!(page.contains("<title>&#34;&#62;&#60;/svg&#62;&#60;script&#62;&#38;\u{fffd}"), "{page}");
        }
    }
}
