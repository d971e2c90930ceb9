//! The transcripts of the README and of the guides are what the program prints. Durations and memory differ from run to
//! run: a page shows those of one run, and any other will do.

use crate::scope;
use proofmark::registry;
use proofmark_harness::registry::{ModelEntry, Registry};
use proofmark_harness::report::count;
use proofmark_vocabulary::{Bound, Counts, Profile};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn the_transcripts_of_the_readme_are_real() {
    transcripts_are_real(&page("README.md"));
}

/// Returns the bounds of models that `verify` checks, with their recorded counts.
fn recorded(registry: &Registry) -> Vec<(&ModelEntry, &Bound, Counts)> {
    let bounds = registry.models().iter().flat_map(|row| row.bounds.iter().map(move |bound| (row, bound)));
    let bounds = bounds.filter(|(_, bound)| bound.profile == Profile::Ci);
    bounds.map(|(row, bound)| (row, bound, bound.counts.expect("every bound has recorded counts"))).collect()
}

#[test]
fn the_readme_has_the_recorded_counts() {
    let registry = registry();
    let recorded = recorded(&registry);
    let models = recorded.iter().map(|(row, ..)| row.name).collect::<BTreeSet<_>>().len();
    let states = count(recorded.iter().map(|(.., counts)| counts.distinct).sum());
    let of_guards = registry.systems().iter().map(|system| 2 * system.links.guards().len());
    let mutants: usize = registry.models_and_clusters().map(|row| row.mutants.len()).chain(of_guards).sum();
    let summary = format!("{models} models at {} bounds ({states} states) and kills {mutants} mutants", recorded.len());
    assert!(page("README.md").replace('\n', " ").contains(&summary), "{summary}");
}

#[test]
fn the_transcripts_of_the_guide_to_locks_are_real() {
    if ["naive-lock", "lease-lock", "lock-service"].into_iter().any(scope::includes) {
        // This section runs all mutants of the lock service, as `verify` does.
        let page = page("models/src/locks/service/TUTORIAL.md");
        let (without_mutants, _) = page.split_once("## 7. Test the check").expect("the guide has this section");
        if scope::is_deep() {
            return transcripts_are_real(&page);
        }
        proofmark_test_support::skip("the transcript of the mutants repeats `verify`; `.ci/deep tests` runs it");
        transcripts_are_real(without_mutants);
    }
}

#[test]
fn the_transcripts_of_the_guide_to_large_state_spaces_are_real() {
    transcripts_are_real(&page("docs/how-to/large.md"));
}

#[test]
fn the_transcripts_of_the_concepts_are_real() {
    if ["consensus", "two-phase-commit"].into_iter().any(scope::includes) {
        for path in ["docs/concepts/models.md", "docs/concepts/links.md"] {
            transcripts_are_real(&page(path));
        }
    }
}

#[test]
fn the_transcripts_of_the_tutorial_on_histories_are_real() {
    let page = page("docs/tutorials/check-history.md");
    let samples = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/tutorials/histories")).unwrap();
    let samples: Vec<_> = samples.map(|entry| entry.unwrap().path()).filter(|path| path.is_file()).collect();
    for sample in &samples {
        assert!(page.contains(&fs::read_to_string(sample).unwrap()), "{}", sample.display());
    }
    transcripts_are_real_with(&page, &samples);
}

fn page(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}

fn transcripts_are_real(page: &str) {
    transcripts_are_real_with(page, &[]);
}

/// Runs the commands of a page in a directory that has copies of `files`.
fn transcripts_are_real_with(page: &str, files: &[PathBuf]) {
    let directory = tempfile::tempdir().unwrap();
    let timeless = directory.path().join("page.md");
    let lines = page.lines().map(|line| without_measurements(line) + "\n");
    fs::write(&timeless, lines.collect::<String>()).unwrap();
    // The commands run here, and leave behind what they leave behind.
    fs::create_dir(directory.path().join("page.in")).unwrap();
    for file in files {
        fs::copy(file, directory.path().join("page.in").join(file.file_name().unwrap())).unwrap();
    }

    trycmd::TestCases::new().case(timeless).run();
}

/// The line with `[..]`, which matches anything, in the place of each measurement.
fn without_measurements(line: &str) -> String {
    const UNITS: [&str; 6] = ["ms", "s", "min", "h", "MiB", "GiB"];
    if line.trim_start().starts_with('$') {
        return line.to_owned();
    }
    let mut words: Vec<&str> = line.split(' ').collect();
    for at in 1..words.len() {
        let unit = words[at].trim_end_matches([',', ';']);
        if UNITS.contains(&unit) && words[at - 1].parse::<f64>().is_ok() {
            words[at - 1] = "[..]";
            // What follows the unit stays: a comma, or the end of the line.
            words[at] = &words[at][unit.len()..];
            if at >= 2 && words[at - 2] == "under" {
                words[at - 2] = "";
            }
        }
    }
    let mut line = words.join(" ");
    // They run outside the checkout, where the sources are not there to be searched for the line.
    if let Some((place, _)) = line.split_once(".rs:").filter(|(place, _)| place.contains("stated in: ")) {
        line = format!("{place}.rs");
    }
    for (untidy, tidy) in [("[..] ,", "[..],"), ("[..] ;", "[..];"), ("  [..]", " [..]"), ("[..] [..]", "[..]")] {
        line = line.replace(untidy, tidy);
    }
    line.trim_end().to_owned()
}

#[test]
fn measurements_and_nothing_else_are_left_open() {
    for (line, timeless) in [
        ("3 states, depth 2, under 1 ms", "3 states, depth 2, [..]"),
        ("185,369 states, depth 25, 1.77 s", "185,369 states, depth 25, [..]"),
        ("depth 11, 2 ms, 6.6 MiB", "depth 11, [..], [..]"),
        ("in 2 min 3 s", "in [..]"),
        ("  killed  drop-guard  by agreement  at ci, 5 ms", "  killed  drop-guard  by agreement  at ci, [..]"),
        ("  stated in: models/src/paxos.rs:12", "  stated in: models/src/paxos.rs"),
        ("mutants: 54 killed of 54 planted", "mutants: 54 killed of 54 planted"),
        ("$ proofmark check paxos --timeout 5 s", "$ proofmark check paxos --timeout 5 s"),
    ] {
        assert_eq!(without_measurements(line), timeless);
    }
}
