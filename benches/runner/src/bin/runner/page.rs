//! The results as one HTML page. It has no scripts and loads nothing.

use crate::compare::{Change, Comparison, Verdict};
use crate::groups::{self, Group};
use crate::run::Run;
use crate::text::{NO_BASELINE, figure};
use anyhow::Result;
use askama::Template;
use proofmark_bench_runner::Measurement;
use std::ptr;

#[derive(Template)]
#[template(path = "page.html")]
struct Page<'a> {
    run: &'a Run,
    comparison: String,
    /// The regressions, each with the number of its chart.
    regressions: Vec<(usize, &'a Change<'a>)>,
    sections: Vec<Section<'a>>,
}

/// The charts of one bench.
struct Section<'a> {
    bench: &'a str,
    charts: Vec<Chart<'a>>,
}

struct Chart<'a> {
    number: usize,
    group: Group<'a>,
    bars: Vec<Bar<'a>>,
    dot: Option<Dot>,
}

/// A chart's mark in the overview: our main subject relative to the best peer.
struct Dot {
    /// The position on the logarithmic axis, in percent.
    left: f64,
    is_behind: bool,
    label: String,
}

struct Bar<'a> {
    subject: String,
    is_ours: bool,
    /// The lowest run, the median and the highest run, in percent of the chart's width.
    extent: [f64; 3],
    median: String,
    range: String,
    lead: String,
    /// The word for a change since the baseline, and its evidence.
    change: Option<(&'static str, &'a str)>,
}

pub fn render<'a>(run: &'a Run, comparison: Option<&'a Comparison<'a>>) -> Result<String> {
    let changes = comparison.map_or(&[][..], |comparison| &comparison.changes);
    let (mut sections, mut regressions) = (Vec::<Section<'_>>::new(), Vec::new());
    for (number, group) in groups::of(&run.measurements).into_iter().enumerate() {
        let mut bars = Vec::new();
        for &member in &group.members {
            let change = changes.iter().find(|change| ptr::eq(change.now, member));
            regressions.extend(change.filter(|it| it.verdict == Verdict::Regression).map(|it| (number, it)));
            bars.push(bar(&group, member, change));
        }
        let bench = group.first().bench.as_str();
        let chart = Chart { number, bars, dot: dot(&group), group };
        match sections.iter_mut().find(|section| section.bench == bench) {
            Some(section) => section.charts.push(chart),
            None => sections.push(Section { bench, charts: vec![chart] }),
        }
    }
    let comparison = comparison.map_or_else(|| NO_BASELINE.to_owned(), Comparison::summary);
    Ok(Page { run, comparison, regressions, sections }.render()?)
}

fn bar<'a>(group: &Group<'a>, member: &'a Measurement, change: Option<&'a Change<'a>>) -> Bar<'a> {
    let ours = group.main().filter(|_| !groups::is_ours(member));
    let lead = ours.and_then(|ours| groups::lead(ours, member));
    Bar {
        subject: member.label(),
        is_ours: groups::is_ours(member),
        extent: [member.low, member.median, member.high].map(|value| (value / group.scale() * 1e3).round() / 10.0),
        median: figure(member.median),
        range: format!("{} to {}", figure(member.low), figure(member.high)),
        lead: lead.map_or_default(|lead| format!("{}×", figure(lead))),
        change: change.and_then(|change| match change.verdict {
            Verdict::Regression => Some(("worse", change.evidence.as_str())),
            Verdict::Improvement => Some(("better", change.evidence.as_str())),
            Verdict::Unchanged => None,
        }),
    }
}

fn dot(group: &Group<'_>) -> Option<Dot> {
    let (ours, peer) = group.rivals()?;
    let lead = groups::lead(ours, peer)?;
    let left = (500.0 + 500.0 * groups::axis_position(lead)).round() / 10.0;
    let label = format!("{}: {} times as good as {}", group.title(), figure(lead), peer.subject);
    Some(Dot { left, is_behind: lead < 1.0, label })
}
