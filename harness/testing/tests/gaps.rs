//! A promise that was not checked fails the test, unless the test accepts that gap by name.

use crate::graph::Graph;
use proofmark_engine::internal::gaps::KINDS;
use proofmark_test_support::reports::{failure, failure_starts};
#[cfg(feature = "crash-points")]
use proofmark_testing::crash_points::internal as crash_points;
use proofmark_testing::{Config, check, checker};
use std::collections::BTreeSet;

/// Returns a server that refuses a request or serves it. The state is a clock, until the request is served in 1.
fn server(successors: fn(u32) -> Vec<u32>) -> Graph {
    let graph = Graph { boundary: 20, ..Graph::new(successors) };
    graph.eventually("served", |_, &state| state == 1).always("fine", |_, _| true)
}

/// This one may refuse for ever, so some behaviours leave the boundary without an answer.
fn livelock() -> Graph {
    server(|state| if state == 1 { vec![] } else { vec![1, state + 2] })
}

#[test]
fn a_livelock_that_the_boundary_hides_is_incomplete() {
    let message =
        failure_starts(|| check!(livelock()), "Graph is incomplete: the model's boundary leaves `served` only partly");
    assert!(message.contains(r#"add `.accept(["partly-tested:served"])`"#), "{message}");

    failure(|| check!(livelock(), Config::new().accept(["partly-tested:fine"])));
    check!(livelock(), Config::new().accept(["partly-tested:served"]));
}

#[test]
fn a_server_that_refuses_only_twice_passes() {
    check!(server(|state| match state {
        0 | 2 => vec![1, state + 2],
        4 => vec![1],
        _ => vec![],
    }));
}

#[test]
fn a_question_has_only_the_gaps_of_its_own_property() {
    let checker = checker!(livelock());
    checker.assert_no_discovery("fine");
    assert!(failure(|| checker.assert_no_discovery("served")).contains("partly-tested:served"));
    assert!(failure(|| checker.assert_properties()).contains("partly-tested:served"));
}

#[test]
fn a_violation_cannot_be_accepted() {
    let stuck = server(|state| if state == 0 { vec![1, 2] } else { vec![] });
    let config = Config::new().accept(KINDS.iter().map(|kind| kind.name)).accept(["served"]);
    assert!(failure(|| check!(stuck, config)).starts_with("Graph violates `served`"));
}

#[test]
fn the_manual_lists_each_kind_with_its_tools_and_its_verdict() {
    let (_, section) = include_str!("../../../docs/reference/verdicts.md").split_once("\n## Gaps\n").unwrap();
    let rows = section.lines().take_while(|line| !line.starts_with("## ")).filter(|line| line.starts_with("| `"));
    let rows: Vec<Vec<_>> =
        rows.map(|row| row.split('|').map(|cell| cell.trim_matches([' ', '`', '*'])).collect()).collect();
    for (tool, kinds) in [
        ("drive!", KINDS),
        ("Nodes", proofmark_testing::nodes::internal::KINDS),
        ("Threads", proofmark_testing::threads::internal::KINDS),
        #[cfg(feature = "crash-points")]
        ("crash points", &[crash_points::KINDS, crash_points::SHARED_KINDS].concat()[..]),
        #[cfg(feature = "sim")]
        ("Simulation", proofmark_testing::sim::internal::KINDS),
    ] {
        let of_tool = rows.iter().filter(|cells| cells[2].contains(tool));
        let listed: BTreeSet<_> = of_tool.map(|cells| (cells[1].split(':').next().unwrap(), cells[3])).collect();
        assert_eq!(listed, kinds.iter().map(|kind| (kind.name, kind.verdict.name())).collect(), "{tool}");
    }
}
