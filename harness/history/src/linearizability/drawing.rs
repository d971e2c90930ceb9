//! Draws a history as SVG, with a lane for each client and a bar for each operation.

use super::{History, Linearizability, Obstacle, OperationId};
use askama::Template;
use std::collections::BTreeMap;
use std::fmt::{Debug, Write as _};

/// A drawing of a history and its verdict.
///
/// A bar extends from an operation's invocation to its response; a pending operation has an open end. Numbers show the
/// order that was found, or else the longest valid one. Operations that cannot come next are red, hatched and crossed,
/// so they are recognisable without colour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drawing {
    width: usize,
    height: usize,
    verdict: &'static str,
    in_words: String,
    lanes: Vec<Lane>,
    bars: Vec<Bar>,
    /// The x coordinate of the unexplained response, and whether its caption fits to the left of it.
    overdue: Option<(usize, bool)>,
    legend: Vec<Entry>,
    /// Full text of the labels that were truncated.
    in_full: Vec<Row>,
    /// The y coordinate of the bottom of the lanes.
    floor: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lane {
    name: String,
    top: usize,
    height: usize,
    is_shaded: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Bar {
    x: usize,
    y: usize,
    width: usize,
    is_open: bool,
    mark: Mark,
    asked: String,
    answered: String,
    /// Whether a label was truncated.
    is_cut: bool,
    /// Full description, for screen readers and tooltips.
    in_words: String,
}

/// Role of an operation in the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    /// Position in the order, from 1.
    Ordered(usize),
    /// The operation cannot come next.
    Refused,
    /// The operation could come next, but leads to a dead end.
    Fruitless,
    /// The operation is not in the order: it was invoked after the failure, or never took effect.
    Unmarked,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    x: usize,
    y: usize,
    mark: Mark,
    text: &'static str,
}

/// A line of text under the picture; only the first of an operation has its mark.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Row {
    y: usize,
    mark: Option<Mark>,
    text: String,
}

/// Content of an operation's bar, before layout.
struct Label {
    mark: Mark,
    client: Option<usize>,
    from: usize,
    /// Time of the response; `None` if the operation is pending.
    to: Option<usize>,
    asked: String,
    answered: String,
}

impl Drawing {
    /// Draws a history, with the `Debug` text of operations and responses. A picture of thousands of operations is
    /// unreadable, so [minimise](super::minimise) a violation first.
    pub fn of<O: Debug, R: Debug>(history: &History<O, R>, judged: &Linearizability) -> Self {
        let (verdict, order) = match judged {
            Linearizability::Linearizable(_) => ("Linearizable: this order explains every response", "the order"),
            Linearizability::NotLinearizable { .. } => {
                ("Not linearizable: no order explains every response", "the longest order found")
            }
            Linearizability::Unknown => ("Unknown: the search reached its limit", "the order"),
        };
        let labels = labels(history, judged);
        let (lanes, rows) = lanes(&labels);
        let left =
            lanes.iter().map(|lane| text_width(&lane.name)).max().filter(|&width| width > 0).map_or(0, |w| w + 16);
        let most = (LABELS / labels.len().max(1)).clamp(20, 44);
        let marks = marks(&labels, history.events, left + MARGIN + 12, most);
        let width = (marks.last().copied().unwrap_or_default() + MARGIN).max(MIN_WIDTH);
        let bars: Vec<_> = labels.iter().zip(&rows).map(|(label, &y)| Bar::new(label, y, &marks, width)).collect();
        let floor = lanes.last().map_or(TOP, |lane| lane.top + lane.height);
        let overdue = match judged {
            Linearizability::NotLinearizable { stuck } => {
                labels[stuck.overdue.0].to.map(|at| (marks[at], marks[at] > text_width(NOT_EXPLAINED) + 100))
            }
            _ => None,
        };
        let (legend, under) = legend(&labels, order, floor + 56, width);
        let in_full = in_full(labels.iter().zip(&bars).filter(|(_, bar)| bar.is_cut), under, width);
        let height = in_full.last().map_or(under, |row| row.y) + MARGIN;
        Self { width, height, verdict, in_words: in_words(&labels), lanes, bars, overdue, legend, in_full, floor }
    }

    /// The picture as a file of its own.
    pub fn svg(&self) -> String {
        self.render("history", true)
    }

    /// Returns the picture for embedding in an HTML page. `name` must be unique in the page.
    pub fn inline(&self, name: &str) -> String {
        self.render(name, false)
    }

    fn top(&self) -> usize {
        self.lanes.first().map_or(TOP, |lane| lane.top)
    }

    fn render(&self, name: &str, alone: bool) -> String {
        Picture { drawing: self, name, alone, not_explained: NOT_EXPLAINED }
            .render()
            .expect("every part of the picture is text or a number")
    }
}

#[derive(Template)]
#[template(path = "drawing.svg")]
struct Picture<'a> {
    drawing: &'a Drawing,
    name: &'a str,
    /// Whether the picture is a file of its own.
    alone: bool,
    not_explained: &'static str,
}

impl Bar {
    fn new(label: &Label, y: usize, marks: &[usize], right: usize) -> Self {
        let x = marks[label.from];
        let end = label.to.map_or(right, |to| marks[to]);
        let answered = if label.to.is_some() { format!("→ {}", label.answered) } else { label.answered.clone() };
        let room = (end - x).saturating_sub(BADGE + 8) * 10 / CHARACTER;
        Self {
            x,
            y,
            width: end - x,
            is_open: label.to.is_none(),
            mark: label.mark,
            is_cut: label.asked.chars().count().max(answered.chars().count()) > room,
            asked: short(&label.asked, room),
            answered: short(&answered, room),
            in_words: format!("{}; {}", label.in_words(), label.mark.in_words()),
        }
    }

    fn middle(&self) -> usize {
        self.y + BAR / 2
    }

    fn text_at(&self) -> usize {
        self.x + if self.mark == Mark::Unmarked { 8 } else { BADGE }
    }

    fn outline(&self) -> String {
        let Self { x, y, width, .. } = self;
        let (right, bottom) = (x + width, y + BAR);
        if self.is_open {
            return format!(
                "M{right} {y}H{}Q{x} {y} {x} {}V{}Q{x} {bottom} {} {bottom}H{right}",
                x + 4,
                y + 4,
                bottom - 4,
                x + 4
            );
        }
        format!(
            "M{} {y}H{}Q{right} {y} {right} {}V{}Q{right} {bottom} {} {bottom}H{}Q{x} {bottom} {x} {}V{}Q{x} {y} {} {y}Z",
            x + 4,
            right - 4,
            y + 4,
            bottom - 4,
            right - 4,
            x + 4,
            bottom - 4,
            y + 4,
            x + 4
        )
    }

    /// Returns the hatching of the bar as separate lines. An SVG pattern would need an ID that is unique in the page.
    fn hatch(&self) -> String {
        let Self { x, y, width, .. } = *self;
        let lines = (HATCH..width + BAR).step_by(HATCH).map(|at| {
            let (from_x, from_y) = (x + at.saturating_sub(BAR), y + at.min(BAR));
            let (to_x, to_y) = (x + at.min(width), y + at.saturating_sub(width));
            format!("M{from_x} {from_y}L{to_x} {to_y}")
        });
        lines.collect()
    }
}

impl Mark {
    fn in_words(self) -> String {
        match self {
            Mark::Ordered(place) => format!("number {place} in the order"),
            Mark::Refused => "cannot come next".to_owned(),
            Mark::Fruitless => "could come next, but is a dead end".to_owned(),
            Mark::Unmarked => "not in the order".to_owned(),
        }
    }

    fn symbol(self) -> String {
        match self {
            Mark::Ordered(place) => place.to_string(),
            Mark::Refused => "✕".to_owned(),
            Mark::Fruitless => "?".to_owned(),
            Mark::Unmarked => String::new(),
        }
    }

    fn ink(self) -> &'static str {
        match self {
            Mark::Ordered(_) => "#245c87",
            Mark::Refused => "#a3271f",
            Mark::Fruitless => "#7d5200",
            Mark::Unmarked => "#6b737d",
        }
    }

    fn wash(self) -> &'static str {
        match self {
            Mark::Ordered(_) => "#eaf1f8",
            Mark::Refused => "#fdf1ef",
            Mark::Fruitless => "#f9f0dc",
            Mark::Unmarked => "#ffffff",
        }
    }

    fn is_refused(self) -> bool {
        self == Mark::Refused
    }

    fn is_fruitless(self) -> bool {
        self == Mark::Fruitless
    }
}

impl Label {
    fn client_prefix(&self) -> String {
        self.client.map_or_else(String::new, |client| format!("client {client}: "))
    }

    fn in_words(&self) -> String {
        let response = if self.to.is_some() { "response " } else { "" };
        format!("{}{}, {response}{}", self.client_prefix(), self.asked, self.answered)
    }
}

fn labels<O: Debug, R: Debug>(history: &History<O, R>, judged: &Linearizability) -> Vec<Label> {
    let (order, next): (&[OperationId], &[(OperationId, Obstacle)]) = match judged {
        Linearizability::Linearizable(order) => (order, &[]),
        Linearizability::NotLinearizable { stuck } => (&stuck.prefix, &stuck.next),
        Linearizability::Unknown => (&[], &[]),
    };
    let mut marks = vec![Mark::Unmarked; history.len()];
    for (place, id) in (1..).zip(order) {
        marks[id.0] = Mark::Ordered(place);
    }
    for (id, obstacle) in next {
        marks[id.0] = if *obstacle == Obstacle::Refused { Mark::Refused } else { Mark::Fruitless };
    }
    let labels = history.operations.iter().zip(marks).map(|(label, mark)| Label {
        mark,
        client: label.client,
        from: label.invoked,
        to: label.answer.as_ref().map(|answer| answer.at),
        asked: format!("{:?}", label.input),
        answered: label.response().map_or_else(|| "no response".to_owned(), |response| format!("{response:?}")),
    });
    labels.collect()
}

/// Returns the lanes from top to bottom, and the y coordinate of each bar. Overlapping operations of a client are
/// stacked. Operations without a client share as few rows as possible.
fn lanes(labels: &[Label]) -> (Vec<Lane>, Vec<usize>) {
    let mut rows_of: BTreeMap<Option<usize>, Vec<Option<usize>>> = BTreeMap::new();
    let mut row = Vec::new();
    for label in labels {
        let rows = rows_of.entry(label.client).or_default();
        let free = rows.iter().position(|ends| ends.is_some_and(|end| end < label.from)).unwrap_or(rows.len());
        if free == rows.len() {
            rows.push(None);
        }
        rows[free] = label.to;
        row.push(free);
    }
    let (mut lanes, mut tops, mut top) = (Vec::new(), BTreeMap::new(), TOP);
    for (at, (&client, rows)) in rows_of.iter().enumerate() {
        let height = rows.len() * ROW + GAP;
        let name = client.map_or_else(String::new, |client| format!("client {client}"));
        lanes.push(Lane { name, top, height, is_shaded: at % 2 == 0 });
        tops.insert(client, top);
        top += height;
    }
    let y = labels.iter().zip(row).map(|(label, row)| tops[&label.client] + GAP + row * ROW);
    (lanes, y.collect())
}

/// Returns the x coordinate of each invocation and response, and of the right edge. They are spaced so that each label
/// fits into its bar.
fn marks(labels: &[Label], events: usize, left: usize, most: usize) -> Vec<usize> {
    let mut gaps = vec![MIN_GAP; events];
    let last = events.saturating_sub(1);
    let mut by_length: Vec<_> = labels.iter().map(|label| (label.from, label.to.unwrap_or(last + 1), label)).collect();
    by_length.sort_by_key(|&(from, to, _)| to - from);
    for (from, to, label) in by_length {
        let longest = label.asked.chars().count().max(label.answered.chars().count() + 2).min(most);
        let needed = BADGE + width_of_chars(longest) + 10;
        let covered = &mut gaps[from..to];
        let missing = needed.saturating_sub(covered.iter().sum());
        let each = missing.div_ceil(covered.len().max(1));
        for gap in covered {
            *gap += each;
        }
    }
    let ends = gaps.iter().scan(left, |x, gap| {
        *x += gap;
        Some(*x)
    });
    std::iter::once(left).chain(ends).collect()
}

/// Returns the legend for the marks that occur, and the y coordinate below it.
fn legend(labels: &[Label], order: &'static str, top: usize, width: usize) -> (Vec<Entry>, usize) {
    let known = [
        (Mark::Ordered(1), order),
        (Mark::Refused, "cannot come next"),
        (Mark::Fruitless, "could come next, but is a dead end"),
        (Mark::Unmarked, "not in the order"),
    ];
    let alike = |one: Mark, other: Mark| std::mem::discriminant(&one) == std::mem::discriminant(&other);
    let (mut x, mut y) = (MARGIN, top);
    let mut entries = Vec::new();
    for (mark, text) in known.into_iter().filter(|&(mark, _)| labels.iter().any(|label| alike(label.mark, mark))) {
        let needed = 28 + text_width(text) + 24;
        if x > MARGIN && x + needed > width {
            (x, y) = (MARGIN, y + 24);
        }
        entries.push(Entry { x, y, mark, text });
        x += needed;
    }
    (entries, y + 12)
}

/// Returns the full text of truncated labels, wrapped to the width of the picture.
fn in_full<'a>(cut: impl Iterator<Item = (&'a Label, &'a Bar)>, top: usize, width: usize) -> Vec<Row> {
    let columns = (width - 2 * MARGIN - 28) * 10 / CHARACTER;
    let mut rows = Vec::new();
    let mut y = top + 14;
    for (label, _) in cut {
        for (at, line) in wrapped(&label.in_words(), columns).into_iter().enumerate() {
            y += if at == 0 { 24 } else { 16 };
            rows.push(Row { y, mark: (at == 0).then_some(label.mark), text: line });
        }
    }
    rows
}

/// Wraps a text at this number of columns, at spaces if possible.
fn wrapped(text: &str, columns: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    let mut used = 0;
    for word in text.split_inclusive(' ') {
        for part in word.chars().collect::<Vec<_>>().chunks(columns.max(1)) {
            if used + part.len() > columns && used > 0 {
                lines.push(String::new());
                used = 0;
            }
            used += part.len();
            lines.last_mut().into_iter().for_each(|line| line.extend(part));
        }
    }
    lines
}

fn in_words(labels: &[Label]) -> String {
    let mut text = String::new();
    let mut ordered: Vec<_> = labels.iter().collect();
    ordered.sort_by_key(|label| if let Mark::Ordered(place) = label.mark { place } else { usize::MAX });
    for label in ordered {
        let _ = write!(text, "{}; {}. ", label.in_words(), label.mark.in_words());
    }
    text.trim_end().to_owned()
}

fn short(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        return text.to_owned();
    }
    text.chars().take(most - 1).chain(['…']).collect()
}

fn text_width(text: &str) -> usize {
    width_of_chars(text.chars().count())
}

fn width_of_chars(characters: usize) -> usize {
    (characters * CHARACTER).div_ceil(10)
}

/// The width of a character of a fixed-width font at 12 pixels, in tenths of a pixel.
const CHARACTER: usize = 73;
const NOT_EXPLAINED: &str = "no order of the operations explains this response";
const TOP: usize = 56;
const MARGIN: usize = 20;
const MIN_WIDTH: usize = 560;
/// Height of a bar, height of its row including the space below, and the space above the first row.
const BAR: usize = 42;
const ROW: usize = 52;
const GAP: usize = 10;
/// The room in front of a text for its mark.
const BADGE: usize = 30;
const HATCH: usize = 9;
/// Minimum distance between two events.
const MIN_GAP: usize = 22;
/// Approximate number of label characters that fit into a picture.
const LABELS: usize = 260;
