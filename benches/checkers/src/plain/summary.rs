//! The speed of a test relative to Stateright's faster search, over all models.

use super::SUITE;
use super::run::Subject;
use proofmark_bench_runner::{Better, Measurement, json};

/// The median wall time of one checker on one model.
pub struct Timing<'a> {
    pub bench: &'a str,
    pub subject: Subject,
    pub threads: usize,
    pub seconds: f64,
}

/// Compares each kind of test with Stateright on one thread, which is its default, and on as many threads as the test.
/// Each comparison has the geometric mean with the range of the models, followed by the models on which the test loses.
pub fn summarise(timings: &[Timing<'_>], threads: &[usize]) -> Vec<Measurement> {
    let mut summary = Vec::new();
    for subject in [Subject::Test, Subject::Fingerprints] {
        for &ours in threads {
            for &theirs in threads.iter().filter(|&&theirs| theirs == 1 || theirs == ours) {
                let speeds = relative_speeds(timings, subject, ours, theirs);
                let params = json!({ "our threads": ours, "Stateright's threads": theirs });
                let metric = format!("speed relative to Stateright, {}", identity(subject));
                let of = |bench: &str, values| {
                    Measurement::of(bench, subject.name(), params.clone(), &metric, values).better(Better::Higher)
                };

                let all: Vec<_> = speeds.iter().map(|&(_, speed)| speed).collect();
                if !all.is_empty() {
                    let median = geometric_mean(&all);
                    summary.push(Measurement { median, ..of(&format!("{SUITE}/geometric-mean"), all) });
                }
                let lost = speeds.into_iter().filter(|&(_, speed)| speed < 1.0);
                summary.extend(lost.map(|(bench, speed)| of(bench, vec![speed])));
            }
        }
    }
    summary
}

fn identity(subject: Subject) -> &'static str {
    if subject == Subject::Test { "with default settings" } else { "by fingerprints" }
}

/// Returns each model that both checkers have searched with these numbers of threads, and the ratio of their speeds.
fn relative_speeds<'a>(timings: &[Timing<'a>], subject: Subject, ours: usize, theirs: usize) -> Vec<(&'a str, f64)> {
    let peers = timings.iter().filter(|peer| matches!(peer.subject, Subject::Bfs | Subject::Dfs));
    let peers = peers.filter(|peer| peer.threads == theirs);
    let relative = |own: &Timing<'a>| {
        let fastest = peers.clone().filter(|peer| peer.bench == own.bench).map(|peer| peer.seconds).reduce(f64::min)?;
        Some((own.bench, fastest / own.seconds))
    };
    timings.iter().filter(|own| own.subject == subject && own.threads == ours).filter_map(relative).collect()
}

fn geometric_mean(values: &[f64]) -> f64 {
    (values.iter().map(|value| value.ln()).sum::<f64>() / values.len() as f64).exp()
}

#[test]
fn the_summary_has_the_mean_against_the_faster_search_and_the_lost_models() {
    let timings = [
        ("won", Subject::Test, 2, 1.0),
        ("won", Subject::Dfs, 1, 8.0),
        ("won", Subject::Bfs, 1, 9.0),
        ("lost", Subject::Test, 2, 2.0),
        ("lost", Subject::Dfs, 1, 3.0),
        ("lost", Subject::Bfs, 1, 1.0),
    ];
    let timings = timings.map(|(bench, subject, threads, seconds)| Timing { bench, subject, threads, seconds });

    let [mean, lost] = &summarise(&timings, &[1, 2])[..] else { panic!("one comparison has both checkers") };
    assert!((mean.median - 2.0).abs() < 1e-9, "{mean:?}");
    assert_eq!((mean.low, mean.high), (0.5, 8.0));
    assert_eq!((lost.bench.as_str(), lost.median), ("lost", 0.5));
}
