//! The measurements of a simulation.

use super::outcome::Outcome;
use proofmark_bench_runner::{Measurement, json};

/// Prints the measurements of one detector at one cluster size.
pub fn print(subject: &str, nodes: u16, seeds: usize, outcome: &Outcome) {
    let print = |metric: &str, values| {
        let params = json!({ "nodes": nodes, "seeds": seeds });
        Measurement::of("detector/simulate", subject, params, metric, values).print();
    };
    let detections = &outcome.detections;
    let delays: [(_, Vec<_>); 3] = [
        ("the first node knows", detections.iter().map(|detection| detection.first).collect()),
        ("all unpaused nodes know", detections.iter().filter_map(|detection| detection.unpaused).collect()),
        ("all nodes know", detections.iter().map(|detection| detection.all).collect()),
    ];
    // A delay is infinite if the run ended first. The other delays alone would flatter the detector.
    for (event, delays) in delays {
        if !delays.is_empty() && delays.iter().all(|delay| delay.is_finite()) {
            print(&format!("seconds until {event}"), delays);
        }
    }
    let missed = detections.iter().filter(|detection| detection.all.is_infinite()).count();
    print("crashes that a node missed", vec![missed as f64]);
    let seconds = outcome.node_time.as_secs_f64();
    for (mistake, count) in MISTAKES.into_iter().zip(outcome.mistakes) {
        print(&format!("{mistake} per node and hour"), vec![count as f64 * 3_600.0 / seconds]);
    }
    print("messages per node and second", vec![outcome.messages as f64 / seconds]);
    print("bytes per node and second", vec![outcome.bytes as f64 / seconds]);
}

/// The names of [`Outcome::mistakes`].
const MISTAKES: [&str; 4] = [
    "suspicions of paused members",
    "suspicions of healthy members",
    "deaths of paused members",
    "deaths of healthy members",
];
