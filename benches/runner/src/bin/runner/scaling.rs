//! Rates against the number of threads, as one SVG image. It has a panel for each case, and a line for each subject.

use crate::groups::{self, Group};
use crate::text::figure;
use anyhow::Result;
use askama::Template;
use proofmark_bench_runner::Measurement;
use std::collections::BTreeMap;

#[derive(Template)]
#[template(path = "scaling.svg")]
struct Image {
    panels: Vec<Panel>,
}

/// A chart with logarithmic axes. Positions are in percent of an axis.
struct Panel {
    title: String,
    threads: Vec<Tick>,
    rates: Vec<Tick>,
    lines: Vec<Line>,
}

struct Tick {
    position: f64,
    label: String,
}

struct Line {
    subject: String,
    is_ours: bool,
    points: Vec<[f64; 2]>,
}

/// Returns `None` if no rate was measured with several numbers of threads.
pub fn render(measurements: &[Measurement]) -> Option<Result<String>> {
    let mut cases: BTreeMap<String, BTreeMap<u64, Group<'_>>> = BTreeMap::new();
    for group in groups::of(measurements) {
        let Measurement { bench, params, metric, .. } = group.first();
        let has_rates = metric.ends_with("/s") && group.members.iter().all(|member| member.median > 0.0);
        if let Some(threads) = params["threads"].as_u64().filter(|_| has_rates) {
            let title = format!("{bench}, {metric} {}", group.params_without("threads"));
            cases.entry(title).or_default().insert(threads, group);
        }
    }
    cases.retain(|_, by_threads| by_threads.len() > 1);
    if cases.is_empty() {
        return None;
    }
    let panels = cases.into_iter().map(|(title, by_threads)| panel(title, &by_threads)).collect();
    Some(Image { panels }.render().map_err(Into::into))
}

fn panel(title: String, by_threads: &BTreeMap<u64, Group<'_>>) -> Panel {
    let counts: Vec<_> = by_threads.keys().map(|&count| count as f64).collect();
    let medians = || by_threads.values().flat_map(|group| &group.members).map(|member| member.median);
    // The axis of rates runs between powers of ten.
    let lowest = 10_f64.powf(medians().fold(f64::MAX, f64::min).log10().floor());
    let highest = 10_f64.powf(medians().fold(0.0, f64::max).log10().floor() + 1.0);
    let decades =
        std::iter::successors(Some(lowest), |rate| Some(rate * 10.0)).take_while(|&rate| rate < 2.0 * highest);
    let x = |count| position(count, counts[0], counts[counts.len() - 1]);
    let y = |rate| 100.0 - position(rate, lowest, highest);

    let mut lines: Vec<Line> = Vec::new();
    for (&count, group) in counts.iter().zip(by_threads.values()) {
        for &member in &group.members {
            let point = [x(count), y(member.median)];
            if let Some(line) = lines.iter_mut().find(|line| line.subject == member.label()) {
                line.points.push(point);
            } else {
                lines.push(Line { subject: member.label(), is_ours: groups::is_ours(member), points: vec![point] });
            }
        }
    }
    let threads = counts.iter().map(|&count| Tick { position: x(count), label: count.to_string() }).collect();
    let rates = decades.map(|rate| Tick { position: y(rate), label: figure(rate) }).collect();
    Panel { title, threads, rates, lines }
}

/// Returns the position of a value on a logarithmic axis, in whole percent.
fn position(value: f64, first: f64, last: f64) -> f64 {
    (100.0 * (value / first).ln() / (last / first).ln()).round()
}
