//! Tests of the selection and the exit codes of `verify`.

use super::{Reports, counter, ends, registry, reports};
use crate::cli::exit;
use proofmark_registry::{ModelEntry, Registry};
use proofmark_vocabulary::{Bound, BoundRow, Counts, Plain};
use std::sync::Arc;

/// Runs `verify`, and returns its exit code and its results as XML.
fn verify(registry: Registry, options: &[&str]) -> (u8, String) {
    let Reports { code, junit, .. } = reports(registry, &[&["verify"], options].concat());
    (code, junit)
}

/// Returns the model `counts`, which has 4 states, with bounds that have these recorded counts.
fn with_bounds(bounds: &[(&'static str, [u64; 3])]) -> Registry {
    let mut row = ModelEntry::new("counts", "", |_, _| Ok(Box::new(Arc::new(Plain(counter())))));
    let bound = |&(name, [generated, distinct, depth]): &(_, [_; 3])| {
        BoundRow::new(name).counts(Counts { generated, distinct, depth })
    };
    row.bounds = Bound::from_rows(&[], "", &bounds.iter().map(bound).collect::<Vec<_>>());
    Registry::new().model_entry(row)
}

#[test]
fn only_the_named_models_are_checked() {
    let (code, results) = verify(registry(), &["counts"]);
    assert!(code == exit::OK && results.contains("counts at ci") && !results.contains("breaks"), "{results}");
    assert_eq!(verify(registry(), &["counts", "breaks"]).0, exit::INTERNAL);
    for wrong in [&["counts", "count"][..], &["counts", "--mutant", "none"]] {
        assert_eq!(verify(registry(), wrong), (exit::USAGE, String::new()), "{wrong:?}");
    }
}

#[test]
fn a_selection_with_nothing_to_check_is_refused() {
    let only_deep = || with_bounds(&[("deep", [4, 4, 4])]);
    for (registry, options) in [(Registry::new(), &[][..]), (only_deep(), &[]), (only_deep(), &["counts"])] {
        assert_eq!(verify(registry, options).0, exit::USAGE, "{options:?}");
    }
    assert_eq!(verify(only_deep(), &["--profile", "deep"]).0, exit::OK);
    for command in [&["check", "--all"][..], &["conform", "--all"], &["mutants"]] {
        assert_eq!(ends(Registry::new(), command), exit::USAGE, "{command:?}");
    }
}

#[test]
fn a_changed_count_fails_only_if_that_is_asked_for() {
    assert_eq!(verify(with_bounds(&[("ci", [4, 4, 4])]), &["--check-counts"]).0, exit::OK);
    for counts in [[5, 4, 4], [4, 5, 4], [4, 4, 5]] {
        assert_eq!(verify(with_bounds(&[("ci", counts)]), &[]).0, exit::OK);
        let (code, results) = verify(with_bounds(&[("ci", counts)]), &["--check-counts"]);
        assert!(code == exit::OTHER_COUNTS && results.contains("counts could not be confirmed"), "{code}: {results}");
    }
}

#[test]
fn the_profile_quick_has_the_first_bound_and_the_small_ones() {
    let large = [9_000_000, 4, 4];
    let bounds = [("first", large), ("large", large), ("small", [4, 4, 4]), ("deep", [4, 4, 4])];
    let (_, results) = verify(with_bounds(&bounds), &["--profile", "quick"]);
    let checked = bounds.map(|(name, _)| results.contains(&format!("counts at {name}")));
    assert_eq!(checked, [true, false, true, false], "{results}");
}

#[test]
fn a_named_corpus_must_have_counterexamples() {
    let empty = tempfile::tempdir().unwrap();
    for corpus in [empty.path(), &empty.path().join("missing")] {
        assert_eq!(verify(registry(), &["counts", "--corpus", corpus.to_str().unwrap()]).0, exit::USAGE);
    }
}

#[test]
fn the_reports_name_the_checks_that_were_left_out() {
    for (profile, is_partial) in [("quick", true), ("ci", false)] {
        let registry = with_bounds(&[("first", [4, 4, 4]), ("large", [9_000_000, 4, 4])]);
        let Reports { code, junit: xml, page } = reports(registry, &["verify", "--profile", profile]);
        assert_eq!(code, exit::OK);
        assert_eq!(page.contains("Left out of this run: 1 larger bound."), is_partial);
        assert_eq!(page.contains("All checks passed"), !is_partial);
        assert_eq!(xml.contains("<skipped message=\"left out: 1 larger bound\""), is_partial, "{xml}");
    }
}
