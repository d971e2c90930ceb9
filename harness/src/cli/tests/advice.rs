//! Refusals and surviving mutants come with advice.

use super::{Chain, Reports, ends, reports};
use crate::cli::args::with_value;
use crate::cli::check::{refuse_symmetry, survival};
use crate::cli::{Failure, exit};
use proofmark_check::{Options, check};
use proofmark_conform::links::Link;
use proofmark_registry::{ModelEntry, MutantEntry, Registry};
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Describe, Domain, Model, Mutant, Plain, Property,
    Value,
};
use std::sync::Arc;

/// Two counters, alike unless one is the first; a bug lets one of them go beyond its end.
struct Pair {
    alike: bool,
    end: u8,
    most: u8,
}

impl Model for Pair {
    type State = [u8; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[u8; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, _: &[u8; 2], actions: &mut Vec<usize>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, counts: &[u8; 2], counter: usize) -> Option<[u8; 2]> {
        let mut next = *counts;
        next[counter] += 1;
        (next[counter] <= self.end).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("small", |model: &Self, counts: &[u8; 2]| counts.iter().all(|&count| count <= model.most)),
            Property::eventually("moves", |_, counts| *counts != [0, 0]),
        ]
    }
}

impl Describe for Pair {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Count"]
    }

    fn action_kind(&self, _: &usize) -> usize {
        0
    }

    fn action_in_words(&self, counter: &usize) -> String {
        format!("counter {counter} counts")
    }

    fn value(&self, counts: &[u8; 2]) -> Value {
        Value::list(*counts)
    }

    fn canonical(&self, counts: &[u8; 2]) -> Option<[u8; 2]> {
        let mut sorted = *counts;
        sorted.sort_unstable();
        self.alike.then_some(sorted)
    }
}

impl Catalogued for Pair {
    type Bug = ();

    const NAME: &'static str = "pair";
    const ABOUT: &'static str = "Two counters.";
    const MUTANTS: &'static [Mutant<()>] =
        &[Mutant { name: "goes-to-two", bug: (), bound: "one", property: "small", lesson: "two is more than one" }];

    fn constants() -> Vec<Constant> {
        vec![
            Constant { name: "alike", domain: Domain::Boolean, about: "whether neither is the first" },
            Constant { name: "most", domain: Domain::Integer(1, 9), about: "how far they count" },
        ]
    }

    fn bounds() -> Vec<Bound> {
        let rows = [
            BoundRow::new("ci"),
            BoundRow::new("one").set("most=1").skip(&["moves"]),
            BoundRow::new("twins").set("alike=true").skip(&["moves"]),
            BoundRow::new("twins-move").set("alike=true"),
        ];
        Bound::from_rows(&Self::constants(), "alike=false most=2", &rows.map(|row| row.about("a pair")))
    }

    /// The bug is that they count to two, whatever is the most.
    fn new(constants: &Constants, bug: Option<()>) -> Result<Self, ConstantError> {
        let most = u8::try_from(constants.number("most")).expect("a constant below ten");
        if constants.is("alike") && most == 9 {
            return Err(ConstantError::new("counters that are alike count to eight"));
        }
        Ok(Self { alike: constants.is("alike"), end: if bug.is_some() { 2 } else { most }, most })
    }
}

fn registry() -> Registry {
    Registry::new().model::<Pair>().plain("chain", "", || Chain::new(vec![0], 9, Vec::new))
}

fn set(name: &str, value: &str) -> Vec<(String, String)> {
    vec![(name.to_owned(), value.to_owned())]
}

#[test]
fn a_refused_symmetry_names_the_bounds_that_take_it() {
    let registry = registry();
    let refused = |row: &ModelEntry, bound: &str| match refuse_symmetry(row, &row.case(Some(bound), &[], None).unwrap())
    {
        Err(Failure::Usage(text)) => text,
        Err(Failure::Internal(text) | Failure::Lost(text)) => panic!("{text}"),
        Ok(()) => String::new(),
    };
    let pair = registry.find("pair").unwrap();
    assert_eq!(refused(pair, "twins"), "");
    assert_eq!(
        refused(pair, "ci"),
        "--symmetry: pair has no symmetry with these constants; leave the option out, or choose a bound that supports it\n  \
         available: twins"
    );
    assert_eq!(
        refused(pair, "twins-move"),
        "--symmetry is not sound for liveness properties, and pair checks some at `twins-move` (moves); \
         leave the option out, or choose a bound that supports it\n  available: twins\n  \
         to check only the other properties, add: --skip-property moves"
    );
    assert_eq!(
        refused(registry.find("chain").unwrap(), "ci"),
        "--symmetry: chain has no symmetry with these constants; leave the option out, or declare one with \
         `Adapted::symmetric`, `Actors::symmetric` or `Describe::canonical`"
    );
}

#[test]
fn a_selection_is_resolved_or_refused() {
    let registry = registry();
    let select = |bound, only: &[&str], skip: &[&str]| {
        let owned = |names: &[&str]| names.iter().map(ToString::to_string).collect::<Vec<_>>();
        let mut case = registry.find("pair").unwrap().case(Some(bound), &[], None).unwrap();
        case.select(&owned(only), &owned(skip)).map_or_else(|error| error.to_string(), |()| case.skipped().join(", "))
    };
    assert_eq!(select("ci", &["small"], &[]), "moves");
    assert_eq!(select("ci", &["small", "moves"], &["small"]), "small");
    assert_eq!(select("one", &[], &["moves"]), "");
    assert_eq!(select("one", &["moves"], &[]), "pair does not check `moves` at `one`; choose another bound");
    assert_eq!(select("one", &[], &["small"]), "no property of pair at `one` is left to check");
    assert_eq!(
        select("ci", &[], &["smal"]),
        "no property of pair at `ci` with these constants is named `smal`; did you mean `small`?\n  \
         available: small, moves"
    );
    assert_eq!(with_value("--property", "-it's"), r#"--property="-it's""#);
}

#[test]
fn skipped_properties_are_not_checked_and_are_reported() {
    let check = |options: &[&str]| ends(registry(), &[&["check", "pair", "--quiet"], options].concat());
    assert_eq!(check(&["--bound", "twins-move", "--symmetry"]), exit::USAGE);
    assert_eq!(check(&["--bound", "twins-move", "--symmetry", "--skip-property", "moves"]), exit::OK);

    let broken = ["--bound", "ci", "--set", "most=1", "--mutant", "goes-to-two", "--property", "moves"];
    assert_eq!(check(&[&broken[..], &["--simulate", "--walks", "9"]].concat()), exit::INCOMPLETE);
    let Reports { code, junit: xml, page } = reports(registry(), &[&["check", "pair"], &broken[..]].concat());
    assert_eq!(code, exit::OK);
    assert!(xml.contains("<skipped message=\"not checked because of --property moves\""), "{xml}");
    assert!(page.contains("Skipped: “small”.") && !page.contains("All checks passed"));
}

/// The error for a wrong value names only its constant; that for an unknown name lists all constants.
#[test]
fn a_constant_is_refused_with_what_helps() {
    let registry = registry();
    let refused = |model: &str, name: &str, value: &str| {
        registry.find(model).unwrap().case(None, &set(name, value), None).err().unwrap().to_string()
    };
    assert_eq!(
        refused("pair", "most", "10"),
        "pair: `most` cannot be `10`: it is a whole number from 1 to 9\n  most: how far they count"
    );
    assert_eq!(
        refused("pair", "alike", "so-so"),
        "pair: `alike` cannot be `so-so`: it is true or false\n  alike: whether neither is the first"
    );
    assert_eq!(
        refused("pair", "mots", "1"),
        "no constant of pair is named `mots`; did you mean `most`?\n  alike: true or false; whether neither is the first\n  \
         most: a whole number from 1 to 9; how far they count"
    );
    assert_eq!(refused("chain", "n", "1"), "no constant of chain is named `n`\n  there are none");
    let unfit = [set("alike", "true"), set("most", "9")].concat();
    let unfit = registry.find("pair").unwrap().case(None, &unfit, None).err().unwrap().to_string();
    assert_eq!(unfit, "pair: counters that are alike count to eight");
}

/// Returns the hint for the mutant at a bound with changed constants.
fn survives(
    mutant: &MutantEntry,
    link: Link,
    bound: &str,
    set: &[(String, String)],
    options: &Options,
) -> Option<String> {
    let registry = registry();
    let case = registry.find("pair").unwrap().case(Some(bound), set, Some("goes-to-two")).unwrap();
    let judgement = case.check(options, &()).unwrap();
    survival(mutant, link, &case, &judgement)
}

#[test]
fn a_mutant_that_nothing_notices_is_said_to_survive() {
    let registry = registry();
    let mutant = registry.find("pair").unwrap().mutant("goes-to-two").unwrap();
    let message =
        |bound: &str, set: &[(String, String)]| survives(mutant, Link::Model, bound, set, &Options::default());
    let here = "goes-to-two survives here: no property fails; `small` must catch it";
    assert_eq!(message("ci", &[]).unwrap(), format!("{here} at the bound `one`"));
    assert_eq!(message("one", &set("most", "2")).unwrap(), format!("{here} at `one` without --set"));
    // Where it is killed, and where the search was cut, it does not survive.
    assert_eq!(message("one", &[]), None);
    let cut = Options { max_states: Some(2), ..Options::default() };
    assert_eq!(survives(mutant, Link::Model, "ci", &[], &cut), None);
    // A mutant of code that this link must miss.
    let of_runs = MutantEntry { expected: vec![(Link::TraceValidation, "count")], ..mutant.clone() };
    assert_eq!(
        survives(&of_runs, Link::Refinement, "ci", &[], &Options::default()).unwrap(),
        "goes-to-two survives here: no property fails; this check need not catch it; trace validation must"
    );
    assert_eq!(ends(self::registry(), &["check", "pair", "--mutant", "goes-to-two", "--bound", "ci"]), exit::OK);
}

/// The engine has a bit for each class and predicate; only an excess is reported.
#[test]
fn too_many_claims_of_behaviours_are_refused_by_the_limit_alone() {
    fn claims<const NUMBER: usize>() -> Vec<Property<Chain>> {
        let name = |at: usize| -> &'static str { Box::leak(format!("reaches nine {at}").into_boxed_str()) };
        (0..NUMBER).map(|at| Property::eventually(name(at), |_, count| *count == 9)).collect()
    }
    let checked = |claims: fn() -> Vec<Property<Chain>>| {
        check(&Arc::new(Plain(Chain::new(vec![0], 9, claims))), |_| true, &Options::default(), &())
    };
    assert!(checked(claims::<64>).is_ok());
    assert_eq!(
        checked(claims::<65>).unwrap_err(),
        "the liveness properties have 65 state predicates (at most 64): reduce the constants, such as the number of \
         processes, or choose a bound whose `PropertySet` has fewer liveness properties"
    );
}
