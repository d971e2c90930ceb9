//! Follows `docs/tutorials/ordinary-code.md`.

#[path = "../../../examples/ordinary-code/tests/model/mod.rs"]
mod model;

include!(concat!(env!("OUT_DIR"), "/ordinary_code.rs"));

use std::process::Command;
use std::{env, fs};
use tutorials::{Tutorial, failure};

/// This must stay the only test of this file, since it changes the current directory.
#[test]
fn the_tutorial_shows_the_real_output() {
    let tutorial = Tutorial::read("ordinary-code.md");
    let project = tempfile::tempdir().unwrap();
    env::set_current_dir(&project).unwrap();
    fs::create_dir("tests").unwrap();

    let coverage = correct::run();
    let directory = env::current_dir().unwrap();
    let report = failure(faulty::run).replace(directory.to_str().unwrap(), "...");
    // The rest of the command selects this test, not the tutorial's.
    let command = report.lines().find(|line| line.starts_with("repeat: ")).unwrap();
    let file = report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    assert!(command.contains(file), "{report}");
    let report = report.replace(command, &format!("repeat: PROOFMARK_PIN={file} cargo test ..."));
    // So does the end of the page's name.
    let page = report.lines().find(|line| line.starts_with("page: ")).unwrap();
    let report = report.replace(page, &format!("{}-....html", page.rsplit_once('-').unwrap().0));

    assert_eq!(faulty_with_production_size::run(), coverage);

    let copy = tutorial.blocks("sh\n").pop().unwrap();
    assert!(Command::new("sh").args(["-c", copy]).status().unwrap().success(), "{copy}");
    let pinned = failure(faulty_with_pin::run);
    assert_eq!(pinned.lines().next(), report.lines().next());
    assert!(pinned.ends_with("pinned in: tests/renumbered.json"), "{pinned}");
    assert!(correct_with_pin::run().is_complete);

    tutorial.compare_output(&[&format!("OutboxModel conforms: {coverage}"), &report, &crash_report(&tutorial)]);
}

/// Returns the report of the missing sync, up to its advice. The names of functions after that depend on the build.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn crash_report(_: &Tutorial) -> String {
    let report = failure(unsynced::run);
    let lines: Vec<_> = report.lines().collect();
    let advice = lines.iter().position(|line| line.starts_with("A sync of")).expect(&report);
    lines[..=advice].join("\n")
}

/// Returns the report that the tutorial shows, since this system cannot produce it.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
fn crash_report(tutorial: &Tutorial) -> String {
    println!("not tested: crash points need Linux with glibc");
    tutorial.blocks("text\n").pop().unwrap().trim_end().to_owned()
}
