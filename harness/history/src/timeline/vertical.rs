//! The layout in which time runs down: a column for each lane, and a row of text for each step.

use super::canvas::{Canvas, LINE, MARGIN, Picture, rectangle, room_for, width_of};
use super::{Arrow, Delivery, Mark, Moment, Span, Step, Timeline, assign_tracks};
use std::ops::Range;

pub(super) fn draw(timeline: &Timeline, first: Moment, steps: &[Step], arrows: &[Arrow], id: &str) -> Picture {
    let left = MARGIN + steps.iter().map(|step| width_of(&step.time)).max().unwrap_or(0);
    let column = (room_for(&timeline.lanes) + 12).max(NARROWEST_COLUMN);
    let right = left + column * timeline.lanes.len();
    let grid = Grid { left, right, column, shown: first..first + steps.len() as Moment };
    let width = right + 2 * MARGIN + steps.iter().map(|step| width_of(&step.text)).max().unwrap_or(0);
    let height = grid.y(Moment::MAX);
    let mut header = Canvas::default();
    let mut body = Canvas::default();
    for (lane, name) in timeline.lanes.iter().enumerate() {
        header.text_within("heading middle", grid.x(lane), LINE / 2 + 2, name, column - 12);
        body.path("lane", &format!("M{} 0V{height}", grid.x(lane)), "");
    }
    for (moment, step) in (first..).zip(steps) {
        let y = grid.y(moment);
        let mut row = Canvas::default();
        row.path("highlight", &rectangle(0, y - LINE / 2, width, LINE), "");
        row.text("muted end", left, y, &step.time);
        row.text("", right + MARGIN, y, &step.text);
        if let Some(lane) = step.lane {
            let (class, outline) = match step.mark {
                Mark::Step => ("step", CIRCLE),
                Mark::Crash => ("crash", CROSS),
                Mark::Restart => ("step", SQUARE),
            };
            row.path(class, &format!("M{} {y}{outline}", grid.x(lane)), "");
        }
        body.group(step.style.class(), &format!("{id}-{moment}"), &row);
    }
    for arrow in arrows {
        grid.draw_arrow(&mut body, arrow);
    }
    let spans = timeline.spans.iter().filter(|it| it.during.end >= first && it.during.start < grid.shown.end);
    let (faults, others): (Vec<_>, Vec<_>) = spans.partition(|span| span.style.is_fault());
    for lane in 0..timeline.lanes.len() {
        let of_lane: Vec<_> = faults.iter().copied().filter(|span| span.lane == lane).collect();
        grid.draw_faults(&mut body, &of_lane);
    }
    for span in others {
        let thickness = span.style.thickness();
        grid.draw_bar(&mut body, span, grid.x(span.lane) - thickness / 2, thickness);
    }
    if let Some((moment, caption)) = timeline.violation {
        body.path("violation", &format!("M0 {}h{width}", grid.y(moment) + LINE / 2), caption);
    }
    Picture { width, height, header: Some(header), body }
}

/// The positions of lanes and steps.
struct Grid {
    left: usize,
    right: usize,
    column: usize,
    shown: Range<Moment>,
}

impl Grid {
    fn x(&self, lane: usize) -> usize {
        (self.left + self.column / 2).saturating_add(lane.saturating_mul(self.column)).min(self.right)
    }

    fn y(&self, step: Moment) -> usize {
        step.min(self.shown.end).checked_sub(self.shown.start).map_or(0, |row| (row as usize + 1) * LINE)
    }

    /// Returns the top and the bottom of a span's bar.
    fn extent(&self, span: &Span) -> Range<usize> {
        let start = self.y(span.during.start);
        start.saturating_sub(6)..self.y(span.during.end).max(start) + 6
    }

    fn draw_bar(&self, canvas: &mut Canvas, span: &Span, left: usize, width: usize) {
        let extent = self.extent(span);
        canvas.path(span.style.class(), &rectangle(left, extent.start, width, extent.len()), &span.tooltip);
    }

    /// Draws the faults of one lane. Those that overlap are side by side, so that each shows its own tooltip.
    fn draw_faults(&self, canvas: &mut Canvas, faults: &[&Span]) {
        let (tracks, count) = assign_tracks(&faults.iter().map(|span| self.extent(span)).collect::<Vec<_>>());
        for (span, track) in faults.iter().zip(tracks) {
            let [from, to] = [track, track + 1].map(|track| track * (FAULTS + BETWEEN_FAULTS) / count);
            let width = (to - from).saturating_sub(BETWEEN_FAULTS).max(1);
            self.draw_bar(canvas, span, self.x(span.lane) - FAULTS / 2 + from, width);
        }
    }

    fn draw_arrow(&self, canvas: &mut Canvas, arrow: &Arrow) {
        let [x0, x1] = [arrow.from, arrow.to].map(|lane| self.x(lane) as f64);
        let [y0, y1] = [arrow.during.start, arrow.during.end].map(|step| self.y(step) as f64);
        let direction = (x1 - x0).signum();
        let is_to_itself = self.x(arrow.from) == self.x(arrow.to);
        let shaft_and_end = match arrow.delivery {
            Delivery::InFlight => format!("l{} 10{CIRCLE}", if is_to_itself { 12.0 } else { direction * 26.0 }),
            Delivery::Lost => format!("L{} {y1}{CROSS}", x1 - direction * 20.0),
            _ if is_to_itself => format!("C{0} {y0} {0} {y1} {1} {y1}m7 -4l-7 4l7 4", x0 + 30.0, x0 + 6.0),
            _ => {
                let (sin, cos) = (y1 - y0).atan2(x1 - x0).sin_cos();
                let point = |back: f64, side: f64| {
                    format!("{:.1} {:.1}", x1 - cos * back - sin * side, y1 - sin * back + cos * side)
                };
                format!("L{0}M{1}L{0}L{2}", point(6.0, 0.0), point(13.0, 3.5), point(13.0, -3.5))
            }
        };
        let class = match arrow.delivery {
            Delivery::Received => "received",
            Delivery::Repeated => "repeated",
            Delivery::Lost => "lost",
            Delivery::InFlight => "in-flight",
        };
        canvas.path(class, &format!("M{x0} {y0}{shaft_and_end}"), &arrow.tooltip);
    }
}

const NARROWEST_COLUMN: usize = 72;
/// The width that the faults of a lane share, and the distance between two of them.
const FAULTS: usize = 48;
const BETWEEN_FAULTS: usize = 2;
// Outlines around the current point of a path.
const CIRCLE: &str = "m-3 0a3 3 0 1 0 6 0a3 3 0 1 0 -6 0";
const SQUARE: &str = "m-4 -4h8v8h-8z";
const CROSS: &str = "m-5 -5l10 10m0 -10l-10 10";
