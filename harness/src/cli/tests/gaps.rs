//! Tests of the gaps of `check`, `verify` and `replay`, and of the manual's table of gaps.

use super::{Chain, Reports, ends, reports};
use crate::cli::exit;
use proofmark_conform::gaps;
use proofmark_registry::{ModelEntry, Registry};
use proofmark_vocabulary::{Adapted, Bound, BoundRow, Counts, Model, Property};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Returns a chain whose boundary ends the behaviour from 95 shortly before its goal.
fn cut_short() -> Chain {
    let claims = || vec![Property::eventually("reaches a ten", |_, count: &u8| count.is_multiple_of(10))];
    Chain::new(vec![85, 95], 100, claims)
}

/// A lamp that is off at first.
struct Lamp;

#[derive(Clone, Debug, PartialEq)]
enum Switch {
    On,
    Off,
}

impl Model for Lamp {
    type State = bool;
    type Action = Switch;

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, &is_on: &bool, actions: &mut Vec<Switch>) {
        actions.push(if is_on { Switch::Off } else { Switch::On });
    }

    fn next_state(&self, _: &bool, action: Switch) -> Option<bool> {
        Some(action == Switch::On)
    }
}

#[test]
fn a_partly_tested_property_fails_unless_it_is_accepted() {
    let registry = || Registry::new().plain("chain", "", cut_short);
    for command in ["check", "verify"] {
        for options in [&[][..], &["--accept", "partly-tested:another"]] {
            let Reports { code, junit: xml, .. } = reports(registry(), &[&[command, "chain"], options].concat());
            assert_eq!(code, exit::INCOMPLETE, "{xml}");
            assert!(xml.contains(r#"type="incomplete""#) && xml.contains("partly-tested:reaches a ten"), "{xml}");
        }
        let accepting = [command, "chain", "--accept", "unused", "--accept", "partly-tested:reaches a ten"];
        let Reports { code, junit: xml, .. } = reports(registry(), &accepting);
        assert!(code == exit::OK && !xml.contains("<failure"), "{xml}");
    }
}

#[test]
fn a_model_that_trusts_its_boundary_or_stays_within_it_has_no_gap() {
    let trusting = || Arc::new(Adapted::new(cut_short()).trust_boundary("reaches a ten"));
    let mut row = ModelEntry::new("chain", "", move |_, _| Ok(Box::new(trusting())));
    row.bounds =
        Bound::from_rows(&[], "", &[BoundRow::new("ci").counts(Counts { generated: 16, distinct: 15, depth: 10 })]);
    assert_eq!(ends(Registry::new().model_entry(row), &["check", "chain"]), exit::OK);

    let within = Registry::new().plain("chain", "", || Chain { initial: vec![85], end: 90, ..cut_short() });
    assert_eq!(ends(within, &["check", "chain"]), exit::OK);
}

#[test]
fn the_replay_of_a_trace_fails_on_an_assumed_step_unless_it_is_accepted() {
    let trace = tempfile::NamedTempFile::new().unwrap();
    let lines = [r#"{"trace":3,"model":"lamp"}"#, r#"{"node":0,"action":"Off"}"#];
    std::fs::write(&trace, lines.join("\n")).unwrap();
    let replay = |options: &[&str]| {
        let command = ["replay", "--quiet", trace.path().to_str().unwrap()];
        ends(Registry::new().plain("lamp", "", || Lamp), &[&command, options].concat())
    };
    assert_eq!(replay(&[]), exit::INCOMPLETE);
    assert_eq!(replay(&["--accept", "assumed-step:On"]), exit::OK);
}

#[test]
fn the_manual_lists_the_gaps_of_histories_and_traces() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/verdicts.md");
    let page = std::fs::read_to_string(page).unwrap();
    let section = page.lines().skip_while(|&line| line != "## Gaps").skip(1).take_while(|it| !it.starts_with("## "));
    let rows = section.filter(|line| line.starts_with("| `"));
    let rows: Vec<Vec<_>> =
        rows.map(|row| row.split('|').map(|cell| cell.trim_matches([' ', '`', '*'])).collect()).collect();
    for (tool, kinds) in [("history", gaps::history::KINDS), ("trace", gaps::trace::KINDS)] {
        let of_tool = rows.iter().filter(|cells| cells[2].split(['`', ',', ' ']).any(|word| word == tool));
        let listed: BTreeSet<_> = of_tool.map(|cells| (cells[1].split(':').next().unwrap(), cells[3])).collect();
        assert_eq!(listed, kinds.iter().map(|kind| (kind.name, kind.verdict.name())).collect(), "{tool}");
    }
}
