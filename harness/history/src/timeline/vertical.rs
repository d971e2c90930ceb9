//! The layout in which time runs down: a column for each lane, and a row of text for each step.

use super::canvas::{Canvas, LINE, MARGIN, Picture, rectangle, room_for, width_of};
use super::{Arrow, Delivery, Mark, Moment, Step, Timeline};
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
    for span in timeline.spans.iter().filter(|it| it.during.end >= first && it.during.start < grid.shown.end) {
        let thickness = if span.style.is_fault() { NARROWEST_COLUMN - 24 } else { span.style.thickness() };
        let top = grid.y(span.during.start);
        let length = grid.y(span.during.end).saturating_sub(top) + 12;
        let outline = rectangle(grid.x(span.lane) - thickness / 2, top.saturating_sub(6), thickness, length);
        body.path(span.style.class(), &outline, &span.tooltip);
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
// Outlines around the current point of a path.
const CIRCLE: &str = "m-3 0a3 3 0 1 0 6 0a3 3 0 1 0 -6 0";
const SQUARE: &str = "m-4 -4h8v8h-8z";
const CROSS: &str = "m-5 -5l10 10m0 -10l-10 10";
