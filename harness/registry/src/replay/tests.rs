mod corrected;

use super::*;
use crate::store::{Saved, Store, counterexamples};
use crate::{InputError, Registry};
use proofmark_check::Options;
use proofmark_vocabulary::{Constant, Constants, Domain, Model, Property, Value};
use proptest::prelude::*;
use std::path::Path as FilePath;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// A hand of a clock that a bug keeps from going beyond `stuck`: a plain Stateright model.
#[derive(Clone)]
struct Clock {
    hours: usize,
    stuck: usize,
}

impl Model for Clock {
    type State = usize;
    type Action = &'static str;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, _: &usize, actions: &mut Vec<&'static str>) {
        actions.extend(["tick", "turn back"]);
    }

    fn next_state(&self, hour: &usize, action: &'static str) -> Option<usize> {
        match action {
            "tick" if *hour < self.stuck => Some((hour + 1) % self.hours),
            "turn back" if *hour == 2 => Some(1),
            _ => None,
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("below three", |_, hour| *hour < 3),
            Property::eventually("reaches three", |_, hour| *hour == 3),
            Property::eventually("reaches four", |_, hour| *hour == 4),
            Property::sometimes("moves", |_, hour| *hour > 0),
        ]
    }
}

fn registry() -> Registry {
    let stuck = Constant { name: "stuck", domain: Domain::Integer(0, 12), about: "where the hand sticks" };
    let clock = |constants: &Constants| Clock { hours: 12, stuck: constants.number("stuck") };
    Registry::new().plain_with("clock", "a clock", vec![(stuck, Value::Integer(5))], clock)
}

fn kept(set: &[(&str, &str)]) -> Vec<Saved> {
    let set: Vec<_> = set.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let case = registry().find("clock").unwrap().case(None, &set, None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    let found: Vec<_> = counterexamples(&judgement).map(|(_, saved)| saved).collect();
    // An ID tells one counterexample from another, on every run.
    let again = case.check(&Options { threads: 1, ..Options::default() }, &()).unwrap();
    assert!(counterexamples(&judgement).eq(counterexamples(&again)));
    found
}

fn replayed(saved: &Saved, set: &[(String, String)]) -> Replay {
    registry().find("clock").unwrap().case(None, set, None).unwrap().subject.replay(saved)
}

#[test]
fn what_the_engine_finds_is_reproduced() {
    let found = kept(&[]);
    let properties: Vec<_> = found.iter().map(|saved| saved.property.as_str()).collect();
    assert_eq!(properties, ["below three", "reaches three", "reaches four"]);
    for saved in found {
        assert_eq!(replayed(&saved, &[]), Replay::Reproduced(None), "{saved:?}");
    }
    // Here the behaviour ends instead of going round.
    let ends = kept(&[("stuck", "1")]);
    assert_eq!(replayed(&ends[0], &[("stuck".into(), "1".into())]), Replay::Reproduced(None));
}

#[test]
fn a_changed_model_is_told_at_the_step_that_no_longer_fits() {
    let saved = kept(&[]).remove(0);
    let enabled = vec!["\"turn back\"".to_owned()];
    let departure = Departure::NotEnabled { guard: None, enabled };
    assert_eq!(replayed(&saved, &[("stuck".into(), "2".into())]), Replay::Changed { step: 3, departure });

    let mut elsewhere = saved.clone();
    elsewhere.steps[1].state = Value::from("7");
    assert!(matches!(
        replayed(&elsewhere, &[]),
        Replay::Changed { step: 1, departure: Departure::WrongState(changes) } if changes.len() == 1
    ));
    let mut shorter = saved.clone();
    shorter.steps.pop();
    assert!(matches!(replayed(&shorter, &[]), Replay::Harmless(_)));
    let mut open = saved;
    open.back_to = Some(0);
    assert_eq!(replayed(&open, &[]), Replay::Changed { step: 3, departure: Departure::NotClosed });
}

#[test]
fn a_kept_file_is_read_back() {
    let directory = tempfile::tempdir().unwrap();
    let case = registry().find("clock").unwrap().case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    let store = Store::within(directory.path());
    store.keep(&judgement).unwrap();

    let expected: Vec<_> = counterexamples(&judgement).collect();
    let mut ids: Vec<_> = expected.iter().map(|(id, _)| id.clone()).collect();
    ids.sort();
    assert_eq!(store.ids(), ids);
    for (id, saved) in expected {
        assert_eq!(load(&registry(), &store.path(&id)).map(|(read, _)| read), Ok(saved));
    }
    assert!(load(&registry(), FilePath::new("/nowhere/at/all")).is_err());
    assert!(load(&registry(), directory.path()).is_err());
}

/// Returns the error for a script with this text, or an empty string if it is accepted.
fn refused(text: &str) -> String {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("x.behaviour");
    std::fs::write(&path, text).unwrap();
    run(&registry(), &path).err().map_or_default(|error| error.to_string())
}

/// Returns the verdict on a script with this text.
fn ended(text: &str) -> ScriptVerdict {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("x.behaviour");
    std::fs::write(&path, text).unwrap();
    run(&registry(), &path).unwrap().played.ending
}

/// A script with a loop must declare every property that the loop violates.
#[test]
fn what_is_violated_for_ever_is_told_and_once() {
    let for_ever = "model: clock\nset: stuck=2\n\n\"tick\"\n\"tick\"\nfor ever:\n\"turn back\"\n\"tick\"\n";
    let told = |text: &str| match ended(text) {
        ScriptVerdict::Violated(found) => found.into_iter().map(|found| found.property).collect::<Vec<_>>(),
        other => panic!("{text}: {other:?}"),
    };
    let untold = |text: &str| match ended(text) {
        ScriptVerdict::Unexpected(found) => found.property,
        other => panic!("{text}: {other:?}"),
    };
    let both = ["violated: reaches three\n", "violated: reaches four\n"].concat();
    assert_eq!(told(&format!("{for_ever}{both}")), ["reaches three", "reaches four"]);
    assert_eq!(untold(&format!("{for_ever}violated: reaches three\n")), "reaches four");
    assert_eq!(untold(for_ever), "reaches three");
}

/// A malformed expectation is not taken for an action. The error shows the correct form.
#[test]
fn an_expectation_without_a_part_is_refused_with_its_form() {
    for (line, form) in [
        ("refused by quorum", "refused by GUARD: ACTION"),
        ("refused by quorum:", "refused by GUARD: ACTION"),
        ("refused by: \"tick\"", "refused by GUARD: ACTION"),
        ("not enabled \"tick\"", "not enabled: ACTION"),
        ("not enabled:", "not enabled: ACTION"),
        ("violated", "violated: PROPERTY"),
        ("violated:", "violated: PROPERTY"),
        ("violated below three", "violated: PROPERTY"),
        ("for ever", "for ever:"),
        ("for ever: \"tick\"", "for ever:"),
    ] {
        let said = refused(&format!("model: clock\n\"tick\"\n{line}\n"));
        assert!(said.contains(&format!("write `{form}`")), "{line}: {said}");
        assert!(said.contains("x.behaviour:3:1") && !said.contains("enabled there"), "{line}: {said}");
    }
    // A longer word is none of them, and is looked for among the actions; what has its form is read.
    assert!(refused("model: clock\nviolatedly\n").contains("enabled actions"));
    let full = "model: clock\n\"tick\"\n\"tick\"\n\"tick\"\nviolated: below three\n";
    assert_eq!(refused(full), "");
}

/// A script has at most one loop, and may start with a byte order mark.
#[test]
fn a_script_goes_round_once_and_may_begin_with_a_mark() {
    let said = refused("model: clock\nfor ever:\n\"tick\"\nfor ever:\n");
    assert!(said.contains("duplicate `for ever:`") && said.contains("x.behaviour:4:1"), "{said}");
    assert_eq!(refused("\u{feff}model: clock\n\"tick\"\n"), "");
    assert!(refused("model: clock\n\u{feff}\"tick\"\n").contains("a byte-order mark follows the start"));
}

/// The error for an invalid value or for inconsistent constants names the cause.
#[test]
fn what_a_script_sets_wrongly_is_labelled_with_what_is_wrong() {
    let said = refused("model: clock\nset: stuck=13\n\"tick\"\n");
    assert!(said.contains("clock: `stuck` cannot be `13`: it is a whole number from 0 to 12"), "{said}");
    assert!(said.contains("^^ stuck: where the hand sticks"), "{said}");
    let unfit = InputError::new("clock: a hand that sticks at 2 needs three hours");
    let wrong = proofmark_input::excerpt::Wrong::from_input_error(&unfit, 0..1);
    assert_eq!(wrong.what, "invalid constants");
    assert_eq!(wrong.label, "clock: a hand that sticks at 2 needs three hours");
}

/// A walk whose states and actions do not look like what they are.
#[derive(Clone)]
struct Blurred;

#[derive(Clone, PartialEq, Hash)]
struct Place(u64);

impl std::fmt::Debug for Place {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "somewhere")
    }
}

impl Model for Blurred {
    type State = Place;
    type Action = u64;

    fn init_states(&self) -> Vec<Place> {
        vec![Place(0), Place(100)]
    }

    fn actions(&self, _: &Place, actions: &mut Vec<u64>) {
        actions.extend([1, 2]);
    }

    fn next_state(&self, place: &Place, by: u64) -> Option<Place> {
        (place.0 % 100 < 90).then(|| Place(place.0 + by))
    }

    fn format_action(&self, _: &u64) -> String {
        "a step".into()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("never 106", |_, place: &Place| place.0 != 106),
            Property::always("never 180", |_, place: &Place| place.0 != 180),
            Property::eventually("some 3", |_, place: &Place| place.0 == 3),
        ]
    }
}

/// A step that may stand for several is followed on all of them: some behaviour that looks so still fails.
#[test]
fn what_looks_alike_is_followed_on_all_branches() {
    let registry = Registry::new().plain("blurred", "", || Blurred);
    let case = registry.find("blurred").unwrap().case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    let found: Vec<_> = counterexamples(&judgement).map(|(_, saved)| saved).collect();
    assert_eq!(found.len(), 3);
    assert_eq!(found[1].steps.len(), 41);
    for saved in &found[..2] {
        assert_eq!(case.subject.replay(saved), Replay::Reproduced(None), "{}", saved.property);
    }
    // By which way it came there matters, and there are too many ways to follow.
    assert!(matches!(case.subject.replay(&found[2]), Replay::Undecided(_)), "{:?}", case.subject.replay(&found[2]));
    // 106 is reached by three steps at the least, and no two look alike enough to pass for three.
    let short = Saved { steps: found[0].steps[..3].to_vec(), ..found[0].clone() };
    assert!(matches!(case.subject.replay(&short), Replay::Harmless(_)));
}

#[test]
fn two_models_of_one_name_are_refused() {
    let clock = || Clock { hours: 12, stuck: 5 };
    let twice = Registry::new().plain("clock", "", clock).plain("clock", "", clock);
    assert!(twice.validate().unwrap_err().to_string().contains("two models are named `clock`"));
    assert!(Registry::new().plain("../clock", "", clock).validate().is_err());
    assert!(registry().validate().is_ok());
}

/// The error for an unfinished script lists the enabled actions, so its author need not know their wording.
#[test]
fn an_unfinished_script_is_told_what_is_enabled() {
    let said = refused("model: clock\n\n# nothing yet\n");
    assert!(said.contains("the script has no steps") && said.ends_with("enabled actions:\n    \"tick\""), "{said}");
    // The clock has no mutants; one that has is in the transcripts.
    assert_eq!(refused("model: clock\n\"tick\"\n"), "");
}

/// A state that counts how often any is cloned.
#[derive(Debug, PartialEq, Hash)]
struct Counted(u64);

static CLONED: AtomicU64 = AtomicU64::new(0);

impl Clone for Counted {
    fn clone(&self) -> Self {
        CLONED.fetch_add(1, Ordering::Relaxed);
        Self(self.0)
    }
}

/// A model that goes on for ever.
struct Endless;

impl Model for Endless {
    type State = Counted;
    type Action = &'static str;

    fn init_states(&self) -> Vec<Counted> {
        vec![Counted(0)]
    }

    fn actions(&self, _: &Counted, actions: &mut Vec<&'static str>) {
        actions.push("on");
    }

    fn next_state(&self, at: &Counted, _: &'static str) -> Option<Counted> {
        Some(Counted(at.0 + 1))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |_, at: &Counted| at.0 < 1 << 40)]
    }
}

/// The work per step does not depend on the number of earlier steps.
#[test]
fn the_work_grows_with_the_steps_and_no_faster() {
    let registry = Registry::new().plain("endless", "", || Endless);
    let steps = 5_000;
    let text = format!("model: endless\n{}", "\"on\"\n".repeat(steps));
    let played = run_text(&registry, "x", &text).unwrap().played;
    assert_eq!((played.steps.len(), played.ending), (steps + 1, ScriptVerdict::Allowed));
    let cloned = CLONED.load(Ordering::Relaxed) as usize;
    assert!(cloned < 10 * steps, "{cloned} states were cloned for {steps} steps");
}

/// A text of each kind that is stepped: kept counterexamples, the same in ITF, and scripts.
fn samples() -> Vec<String> {
    let found = kept(&[]);
    let itf = found.iter().map(|saved| serde_json::to_string_pretty(&crate::itf::trace(saved)).unwrap());
    let json = found.iter().map(|saved| serde_json::to_string_pretty(saved).unwrap());
    let scripts = [
        "model: clock\nset: stuck=2\n\n\"tick\"\n\"tick\"\nfor ever:\n\"turn ...\n\"tick\"\nviolated: reaches three\n",
        "# a comment\nmodel: clock\nbound: ci\n\n\"tick\"\n\"tick\"\n\"tick\"\nviolated: below three\n",
    ];
    itf.chain(json).chain(scripts.map(ToOwned::to_owned)).collect()
}

/// Reads and steps a text as `replay` does; an error is its text.
fn stepped(bytes: &[u8]) -> Result<(), String> {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("damaged");
    std::fs::write(&path, bytes).unwrap();
    let text = proofmark_input::read(&path).map_err(|error| error.to_string())?;
    let done = match proofmark_input::Kind::of(&text) {
        proofmark_input::Kind::Script => run(&registry(), &path).map(drop),
        _ => load(&registry(), &path).map(|(saved, case)| drop(case.subject.replay(&saved))),
    };
    done.map_err(|error| error.to_string())
}

#[test]
fn every_sample_is_sound() {
    for text in samples() {
        assert_eq!(stepped(text.as_bytes()), Ok(()), "{text}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    /// Any file is quickly either replayed or rejected, with the location and the cause.
    #[test]
    fn a_damaged_file_is_refused_with_its_place(
        which in any::<prop::sample::Index>(),
        damage in prop::collection::vec((any::<prop::sample::Index>(), 0..6_u8, any::<u8>()), 1..6),
    ) {
        thread_local! {
            static SAMPLES: Vec<String> = samples();
        }
        let mut text = SAMPLES.with(|samples| samples[which.index(samples.len())].clone()).into_bytes();
        for (place, how, byte) in damage {
            let at = place.index(text.len() + 1);
            match how {
                0 if at < text.len() => text[at] = byte,
                1 if at < text.len() => drop(text.remove(at)),
                2 => text.insert(at, b"0123456789,:[]{}\"n\xc3"[usize::from(byte) % 19]),
                3 => drop(text.splice(at..at, b"[".repeat(usize::from(byte)))),
                4 => text.extend_from_within(at..),
                _ => text.truncate(at),
            }
        }
        let started = Instant::now();
        if let Err(error) = stepped(&text) {
            prop_assert!(error.contains("damaged:"), "{}", error);
        }
        prop_assert!(started.elapsed() < Duration::from_secs(10));
    }
}
