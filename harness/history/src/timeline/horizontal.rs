//! The layout in which time runs to the right: a row for each lane, and a label above each span. A lane
//! gets further rows for faults that would cover each other.

use super::canvas::{Canvas, LINE, MARGIN, Picture, rectangle, room_for, width_of};
use super::{Moment, Sample, Span, Timeline, assign_tracks, load};
use std::ops::Range;

/// The distance of each moment from the start of the axis.
pub(super) enum Scale {
    /// The offset of each event, and that of the end.
    Table(Vec<usize>),
    Linear(Range<Moment>),
}

/// The spans of a lane.
struct Lane<'a> {
    faults: Vec<PlacedFault<'a>>,
    others: Vec<&'a Span>,
    height: usize,
}

struct PlacedFault<'a> {
    span: &'a Span,
    /// The distance of its row from the top of the lane.
    offset: usize,
    /// The left and the right end of its label.
    label: Range<usize>,
}

pub(super) fn draw(timeline: &Timeline, scale: &Scale, samples: &[Sample]) -> Picture {
    let names = room_for(&timeline.lanes).max(if samples.is_empty() { 0 } else { load::NAMES });
    let left = names + 2 * MARGIN;
    let x = |moment| left + scale.offset(moment);
    let right = x(Moment::MAX).max(NARROWEST);
    let top = LINE * if timeline.violation.is_some() { 3 } else { 2 };
    let first_lane = top + if samples.is_empty() { 0 } else { load::HEIGHT };
    let lanes: Vec<_> = (0..timeline.lanes.len()).map(|lane| Lane::of(timeline, lane, x, left..right)).collect();
    let bottom = first_lane + lanes.iter().map(|lane| lane.height).sum::<usize>();
    let bar = |span: &Span, y, height| {
        let start = x(span.during.start);
        rectangle(start, y, x(span.during.end).saturating_sub(start).max(3), height)
    };

    let mut body = Canvas::default();
    body.text("heading", MARGIN, LINE, timeline.title);
    for span in timeline.spans.iter().filter(|span| span.style.is_fault()) {
        body.path("shade", &bar(span, top, bottom - top), &span.tooltip);
    }
    for (moment, text) in scale.ticks() {
        body.path("grid", &format!("M{} {top}V{}", x(moment), bottom + 4), "");
        body.text("muted middle", x(moment), bottom + 14, &text);
    }
    if !samples.is_empty() {
        load::draw(&mut body, samples, scale, left, top);
    }
    let mut y = first_lane;
    for (lane, name) in lanes.into_iter().zip(&timeline.lanes) {
        body.path("lane", &format!("M{MARGIN} {}H{right}", y + lane.height), "");
        body.text_within("muted", MARGIN, y + LANE / 2, name, names);
        let faults = lane.faults.iter().map(|fault| (fault.span, y + fault.offset));
        for (span, y) in faults.chain(lane.others.iter().map(|&span| (span, y))) {
            let thickness = span.style.thickness();
            body.path(span.style.class(), &bar(span, y + 27 - thickness / 2, thickness), &span.tooltip);
        }
        for PlacedFault { span, offset, label } in lane.faults.iter().filter(|fault| !fault.label.is_empty()) {
            body.text_within(span.style.class(), label.start, y + offset + 11, &span.label, label.len());
        }
        draw_labels(&mut body, lane.others, x, left..right, y + 11);
        y += lane.height;
    }
    if let Some((moment, caption)) = timeline.violation {
        body.path("violation", &format!("M{} {}V{}", x(moment), top - 10, bottom + 4), caption);
        let start = x(moment).saturating_sub(width_of(caption) / 2).min(right.saturating_sub(width_of(caption)));
        body.text("involved", start.max(MARGIN), top - LINE, caption);
    }
    Picture { width: right + 2 * MARGIN, height: bottom + 2 * LINE, header: None, body }
}

impl<'a> Lane<'a> {
    /// Puts each fault into the first row that has room for its bar and its label.
    fn of(timeline: &'a Timeline, lane: usize, x: impl Fn(Moment) -> usize, room: Range<usize>) -> Self {
        let spans = timeline.spans.iter().filter(|span| span.lane == lane);
        let (faults, others): (Vec<_>, Vec<_>) = spans.partition(|span| span.style.is_fault());
        let label = |span: &Span| {
            let width = width_of(&span.label).min(LONGEST_FAULT_LABEL);
            let start = x(span.during.start).min(room.end.saturating_sub(width)).max(room.start);
            start..start + width
        };
        let extent = |span: &&Span| label(span).start..label(span).end.max(x(span.during.end)) + BETWEEN_FAULTS;
        let (rows, count) = assign_tracks(&faults.iter().map(extent).collect::<Vec<_>>());
        let first_row = usize::from(!others.is_empty());
        let place = |(span, row)| PlacedFault { span, offset: (first_row + row) * ROW, label: label(span) };
        let height = LANE + (first_row + count).saturating_sub(1) * ROW;
        Self { faults: faults.into_iter().zip(rows).map(place).collect(), others, height }
    }
}

/// Writes the labels of one row. Each has the room up to the next one, and a single one may move to the left.
fn draw_labels(canvas: &mut Canvas, mut spans: Vec<&Span>, x: impl Fn(Moment) -> usize, room: Range<usize>, y: usize) {
    spans.retain(|span| !span.label.is_empty());
    spans.sort_by_key(|span| span.during.start);
    for (index, span) in spans.iter().enumerate() {
        let label = signed_label(span);
        let end = spans.get(index + 1).map_or(room.end, |next| x(next.during.start) - 6);
        let mut start = x(span.during.start);
        if spans.len() == 1 {
            start = start.min(end.saturating_sub(width_of(&label))).max(room.start);
        }
        if start + width_of(&label).min(SHORTEST_LABEL) <= end {
            canvas.text_within(span.style.class(), start, y, &label, end - start);
        }
    }
}

fn signed_label(span: &Span) -> String {
    format!("{}{}", span.style.sign(), span.label)
}

impl Scale {
    /// Spaces events so that each span is as long as its label.
    pub(super) fn fitting(spans: &[Span], events: usize) -> Self {
        let mut spans: Vec<_> = spans.iter().collect();
        spans.sort_by_key(|span| span.during.start);
        let mut spans = spans.into_iter().peekable();
        let mut offsets = vec![0; events + 1];
        for event in 0..events {
            while let Some(span) = spans.next_if(|span| span.during.start == event as Moment) {
                let end = span.during.end.min(events as Moment) as usize;
                offsets[end] = offsets[end].max(offsets[event] + width_of(&signed_label(span)));
            }
            offsets[event + 1] = offsets[event + 1].max(offsets[event] + SMALLEST_GAP);
        }
        Self::Table(offsets)
    }

    pub(super) fn offset(&self, moment: Moment) -> usize {
        match self {
            Self::Table(offsets) => offsets[moment.min(offsets.len() as Moment - 1) as usize],
            Self::Linear(Range { start, end }) => {
                (u128::from(moment.clamp(*start, *end) - start) * LINEAR_WIDTH / u128::from(end - start)) as usize
            }
        }
    }

    /// Returns the labels of the axis: on a linear one, about ten round times.
    fn ticks(&self) -> Vec<(Moment, String)> {
        let Self::Linear(Range { start, end }) = self else { return vec![(0, "time →".to_owned())] };
        let mut round_steps = (6..18).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
        let step = round_steps.find(|step| step * 10 >= end - start).unwrap_or(Moment::MAX);
        let moments = (start.div_ceil(step)..=end / step).map(|tick| tick * step);
        moments.map(|moment| (moment, format!("{} s", moment as f64 / 1e9))).collect()
    }
}

/// The height of a lane with one row, and that of each further row.
const LANE: usize = 40;
const ROW: usize = 34;
/// The least distance between two faults in a row.
const BETWEEN_FAULTS: usize = 10;
const LONGEST_FAULT_LABEL: usize = 300;
const LINEAR_WIDTH: u128 = 900;
const NARROWEST: usize = 560;
/// The least distance between two events that are not to scale.
const SMALLEST_GAP: usize = 20;
/// The least room in which a shortened label is worth showing.
const SHORTEST_LABEL: usize = 36;
