//! Runs the mutants of a protocol. One counts as killed only if a search with default settings reports a rule that its
//! row names. Write the row before the first run, and do not adapt it to the result.

use proofmark_impl::Planted;
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_testing::nodes::Nodes;
use std::fmt::Debug;
use std::panic::{self, AssertUnwindSafe};

/// All bugs of a protocol, whose tests have the type `T`.
pub(super) struct Mutants<B: 'static, T: 'static> {
    /// The source of the enum. Some are `non_exhaustive`, so a `match` could not show that all bugs are listed.
    pub(super) source: &'static str,
    pub(super) eligible: &'static [Row<B, T>],
    /// The bugs that break none of the specifications, each with the reason.
    pub(super) excluded: &'static [(B, &'static str)],
    /// The eligible bugs that are not killed. Any change of the search moves a few, so a difference is only printed.
    pub(super) survivors: &'static [B],
    /// The bugs that must be killed. Only these run without `PROOFMARK_DEEP`, since shrinking takes seconds.
    pub(super) quick: &'static [B],
}

/// A bug, its test, and the rules of which it must break one.
pub(super) type Row<B, T> = (B, fn(Planted<B>) -> T, &'static [&'static str]);

impl<B: Copy + Debug + PartialEq, N, S> Mutants<B, Nodes<N, S>> {
    /// Requires that the quick mutants are killed, and with `PROOFMARK_DEEP` at least 80 % of all eligible ones.
    pub(super) fn assert_killed(&self) {
        self.assert_complete();

        let mut missed = Vec::new();
        for &(bug, test, rules) in self.eligible {
            if (is_deep() || self.quick.contains(&bug)) && !is_killed(bug, test(Planted::some(bug)), rules) {
                missed.push(bug);
            }
        }
        assert!(!missed.iter().any(|bug| self.quick.contains(bug)), "the search misses {missed:?}");

        if is_deep() {
            println!("Not killed: {missed:?}\nListed as survivors: {:?}", self.survivors);
            assert!(5 * missed.len() <= self.eligible.len(), "the search misses more than 20 %: {missed:?}");
        } else {
            leave_to_deep(&[format!("{} mutants", self.eligible.len() - self.quick.len())]);
        }
    }

    fn assert_complete(&self) {
        let body = self.source.lines().skip_while(|line| *line != "pub enum Bug {").take_while(|line| *line != "}");
        let mut declared: Vec<_> =
            body.filter(|line| !line.contains("//")).filter_map(|line| line.trim().strip_suffix(',')).collect();
        declared.sort_unstable();

        let bugs = self.eligible.iter().map(|(bug, ..)| bug).chain(self.excluded.iter().map(|(bug, _)| bug));
        let mut listed: Vec<_> = bugs.map(|bug| format!("{bug:?}")).collect();
        listed.sort_unstable();
        assert_eq!(listed, declared, "each bug must be either eligible or excluded");
    }
}

fn is_killed<N, S>(bug: impl Debug, test: Nodes<N, S>, rules: &[&str]) -> bool {
    let Err(panic) = panic::catch_unwind(AssertUnwindSafe(|| test.assert_ok())) else {
        println!("{bug:?} survives.");
        return false;
    };
    let report = panic.downcast_ref::<String>().expect("a report is text");
    let headline = report.lines().next().unwrap_or_default();
    let steps = report.lines().find(|line| line.starts_with("It was found")).unwrap_or_default();

    let is_named = rules.iter().any(|rule| headline.starts_with(&format!("The nodes violate `{rule}`")));
    let verdict = if is_named { "is killed" } else { "fails in a way that its row does not name" };
    println!("{bug:?} {verdict}. {steps} {headline}");
    is_named
}
