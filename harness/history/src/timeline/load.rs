//! Plots the latency and the rate of any number of operations, in a bounded size.

use super::canvas::{Canvas, MARGIN, rectangle};
use super::horizontal::Scale;
use super::{Moment, Sample, Style};
use crate::Outcome;
use std::collections::BTreeSet;

/// Draws a dot for each latency, and below them columns with the rates of the outcomes on top of each other.
pub(super) fn draw(canvas: &mut Canvas, samples: &[Sample], scale: &Scale, left: usize, top: usize) {
    let Scale::Linear(shown) = scale else { return };
    let width = scale.offset(Moment::MAX);
    let fastest = top + 8 + (LATENCIES.len() - 1) * DECADE;
    let zero = top + HEIGHT - 8;
    let column_of = |sample: &Sample| scale.offset(sample.invoked).min(width - 1) / COLUMN;
    let mut totals = vec![0; width / COLUMN];
    for sample in samples {
        totals[column_of(sample)] += 1;
    }
    let most = totals.iter().copied().max().unwrap_or(1);
    let per_second = (most * totals.len()) as f64 * 1e9 / (shown.end - shown.start) as f64;
    let most_per_second = format!("{per_second:.0} per second");
    let latencies = LATENCIES.into_iter().enumerate().map(|(decade, text)| (fastest - decade * DECADE, text));
    for (y, text) in latencies.chain([(zero - RATES, most_per_second.as_str()), (zero, "0")]) {
        canvas.path("grid", &format!("M{left} {y}h{width}"), "");
        canvas.text("muted end", left - MARGIN / 2, y, text);
    }

    let mut stacked = vec![0; totals.len()];
    for outcome in [Outcome::Ok, Outcome::Fail, Outcome::Info] {
        let below = stacked.clone();
        // Dots that would cover each other are drawn once.
        let mut dots = BTreeSet::new();
        for sample in samples.iter().filter(|sample| sample.outcome == outcome) {
            stacked[column_of(sample)] += 1;
            if let Some(completed) = sample.completed {
                let height = height_of(completed.saturating_sub(sample.invoked));
                dots.insert((left + scale.offset(sample.invoked) / DOT * DOT, fastest - height / DOT * DOT));
            }
        }
        let mut outline: String = dots.into_iter().map(|(x, y)| rectangle(x, y - 1, DOT, DOT)).collect();
        for column in (0..totals.len()).filter(|&column| stacked[column] > below[column]) {
            let [low, high] = [below[column], stacked[column]].map(|count| count * RATES / most);
            outline += &rectangle(left + column * COLUMN, zero - high, COLUMN - 1, (high - low).max(1));
        }
        canvas.path(Style::Samples(outcome).class(), &outline, "");
    }
}

/// Returns the height of a latency on the logarithmic axis, which starts at 0.1 ms.
#[expect(clippy::cast_sign_loss, reason = "the height is clamped")]
fn height_of(nanoseconds: u64) -> usize {
    let decades = (nanoseconds as f64 / 1e5).log10().clamp(0.0, (LATENCIES.len() - 1) as f64);
    (decades * DECADE as f64) as usize
}

/// The height of both plots, and the width of the texts left of them.
pub(super) const HEIGHT: usize = LATENCIES.len() * DECADE + RATES + 8;
pub(super) const NAMES: usize = 120;
const LATENCIES: [&str; 6] = ["0.1 ms", "1 ms", "10 ms", "100 ms", "1 s", "latency 10 s"];
/// The height of a factor of ten in latency.
const DECADE: usize = 36;
const DOT: usize = 3;
/// The height of the plot of rates, and the width of each column in it.
const RATES: usize = 80;
const COLUMN: usize = 6;
