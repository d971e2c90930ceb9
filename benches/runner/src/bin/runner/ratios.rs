//! Our figures relative to those of the best other tool, as one SVG image with a bar for each case.

use crate::groups::{self, Group};
use crate::text::figure;
use anyhow::{Result, ensure};
use askama::Template;
use proofmark_bench_runner::Measurement;

#[derive(Template)]
#[template(path = "ratios.svg")]
struct Image<'a> {
    bars: Vec<Bar<'a>>,
}

struct Bar<'a> {
    title: String,
    ours: &'a str,
    peer: &'a str,
    /// The length in pixels, which is negative if the peer is better.
    length: f64,
    ratio: String,
}

pub fn render(measurements: &[Measurement]) -> Result<String> {
    let bars: Vec<_> = groups::of(measurements).iter().filter_map(bar).collect();
    ensure!(!bars.is_empty(), "--svg needs a figure of another tool, or a rate at several numbers of threads");
    Ok(Image { bars }.render()?)
}

fn bar<'a>(group: &Group<'a>) -> Option<Bar<'a>> {
    let (ours, peer) = group.rivals()?;
    let lead = groups::lead(ours, peer)?;
    let length = (HALF_AXIS * groups::axis_position(lead)).round();
    Some(Bar { title: group.title(), ours: &ours.subject, peer: &peer.subject, length, ratio: figure(lead) })
}

/// The number of pixels between the middle of the template's axis and its ends.
const HALF_AXIS: f64 = 160.0;
