//! Planted bugs enter production code only through `mutate!`, on lines that a reader can skip. Other code may only ask
//! whether there is none, before it checks invariants or the messages that would break them.

use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn bugs_are_planted_only_by_the_macro() {
    for directory in ["../src", "../protocols/src"] {
        check_sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(directory));
    }
}

fn check_sources(root: &Path) {
    let (mut sites, mut problems) = (0, Vec::new());
    for path in sources(root) {
        // These define the macro, list the bugs, or test them.
        let exempt = ["planted.rs", "bug.rs", "wal/testing.rs", "shards/node/tests.rs", "node/tests/contention.rs"];
        if exempt.iter().any(|name| path.ends_with(name)) {
            continue;
        }
        for (number, line) in (1..).zip(fs::read_to_string(&path).unwrap().lines()) {
            sites += usize::from(line.contains("mutate!"));
            problems.extend(problem(line).map(|problem| format!("{}:{number}: {problem}", path.display())));
        }
    }
    assert_eq!(problems, Vec::<String>::new());
    assert!(sites > 0, "no planted bug was found in {}", root.display());
}

#[test]
fn other_ways_to_plant_a_bug_are_noticed() {
    assert_eq!(problem("    mutate!(self.config, VotesAgain => can_vote = true);"), None);
    assert_eq!(problem("    if cfg!(debug_assertions) && self.config.planted.is_none() {"), None);
    assert_eq!(problem("    /// See [`Bug::VotesAgain`]."), None);
    assert_eq!(problem("    let can_vote = is_free || self.has(Bug::VotesAgain);"), Some(USE_THE_MACRO));
    assert_eq!(problem("    self.config.planted.is(bug)"), Some(USE_THE_MACRO));
    assert_eq!(problem("    mutate!(self.config, VotesAgain => {"), Some(ONE_LINE));
    assert_eq!(problem("    vote(); mutate!(self.config, VotesAgain => vote());"), Some(ONE_LINE));
}

fn problem(line: &str) -> Option<&'static str> {
    let line = line.trim();
    if line.starts_with("//") {
        None
    } else if line.contains("Bug::") || line.contains("planted.is(") {
        Some(USE_THE_MACRO)
    } else if line.contains("mutate!") && !(line.starts_with("mutate!(") && line.ends_with(");")) {
        Some(ONE_LINE)
    } else {
        None
    }
}

fn sources(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.flat_map(|path| if path.is_dir() { sources(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}

const USE_THE_MACRO: &str = "state the correct rule, and plant the bug with `mutate!` on the next line";
const ONE_LINE: &str = "give `mutate!` one line of its own; move longer code into a function";
