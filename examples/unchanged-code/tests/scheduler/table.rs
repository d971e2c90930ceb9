//! The table of an interleaving.

use crate::{assert_contains, counter, fails, only};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

#[test]
fn the_table_shows_each_access_in_its_column_with_values_and_lines() {
    let report = fails(only("; add | add;", counter(add_seven)), &["is not linearizable"]);
    let rows: Vec<Vec<_>> = report
        .lines()
        .filter_map(|line| line.trim().strip_prefix('|')?.strip_suffix('|'))
        .map(|row| row.split('|').map(str::trim).collect())
        .collect();
    assert_eq!(rows[0], ["thread 1", "thread 2"], "{report}");

    // The threads are alike, so either may be the one that pauses.
    let paused = usize::from(rows[1][0].is_empty());
    let load = format!("load a1: 0 (table.rs:{})", FIRST_LINE + 2);
    let store = |old| format!("store a1: {old} → 7 (table.rs:{})", FIRST_LINE + 3);
    let expected = [
        (paused, "add starts"),
        (paused, &load),
        (paused, "pauses before store a1 at [1]"),
        (1 - paused, "add starts"),
        (1 - paused, &load),
        (1 - paused, &store(0)),
        (1 - paused, "add → 0"),
        (paused, &store(7)),
        (paused, "add → 0"),
    ];
    let cells = rows[1..].iter().flat_map(|row| row.iter().copied().enumerate());
    let cells: Vec<_> = cells.filter(|(_, text)| !text.is_empty()).collect();
    assert_eq!(cells, expected, "{report}");

    let place = report.lines().find(|line| line.trim().starts_with("[1]")).expect(&report);
    assert_contains(place, &["add_seven", &format!("table.rs:{}", FIRST_LINE + 3)]);
}

#[test]
#[cfg(debug_assertions)] // Optimised code has other points of choice, and so another pin.
fn the_tutorial_shows_the_real_report() {
    let test = proofmark_testing::threads::Threads::scheduled(unchanged_code::Interner::default)
        .operation("intern a", |interner, _| interner.intern("a"))
        .operation("intern b", |interner, _| interner.intern("b"));
    let report = fails(test.max_calls(2).random_scenarios(0, 0), &[]);

    let tutorial = include_str!("../../../../docs/tutorials/threads.md");
    let (_, shown) = tutorial.split_once("\ninterner is ").unwrap();
    let (shown, _) = shown.split_once("\n…").unwrap();
    let lines: Vec<_> = shown.lines().filter(|line| !line.contains("called by tutorial::")).collect();
    assert_contains(&report, &lines);
}

const FIRST_LINE: u32 = line!();
fn add_seven(counter: &AtomicUsize) -> usize {
    let old = counter.load(SeqCst);
    counter.store(old + 7, SeqCst);
    old
}
