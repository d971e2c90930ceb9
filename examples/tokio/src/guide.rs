//! The guide shows the code of this project, and the reports that it prints.

use crate::replica::Bug;
use crate::tests::simulation;

const GUIDE: &str = include_str!("../../../docs/how-to/tokio.md");

#[test]
fn the_guide_quotes_the_code() {
    let code = [include_str!("lib.rs"), include_str!("tests.rs")].concat();
    let (steps, _) = GUIDE.split_once("## Check your own rules").unwrap();
    let blocks: Vec<_> = steps.split("```rust,ignore\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    assert_eq!(blocks.len(), 3);
    for block in blocks {
        assert!(code.contains(block), "the project does not have this code:\n{block}");
    }
}

#[test]
fn the_guide_quotes_the_reports() {
    let failure = simulation(Some(Bug::NoSync)).run();
    for report in [&simulation(None).run(), &failure].map(ToString::to_string) {
        let (report, _) = report.split_once("\n  note: ").unwrap_or((&report, ""));
        assert!(GUIDE.contains(report), "the guide does not have this report:\n{report}");
    }
    assert_eq!(failure.plan().unwrap().to_json(), include_str!("lost-write.json"));
}
