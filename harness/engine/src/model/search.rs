//! Runs the searches of tests.

use crate::report::verdict;
use proofmark_base::failure_file::is_valid_name;
use proofmark_base::lock;
use proofmark_check::internal::DEADLOCK;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::source_location::Place;
use proofmark_check::verdict::{CheckRequest, Judgement};
use proofmark_check::{Options, Outcome, Traversal, panics};
use proofmark_vocabulary::Constants;
use std::fmt::Display;
use std::panic::resume_unwind;
use std::sync::Mutex;

/// The check of one model. Its type is erased, so that an edit of the model compiles little code again.
pub(crate) struct ModelCheck<'a> {
    pub(crate) name: &'a str,
    /// The source file that states the properties.
    pub(crate) file: &'static str,
    pub(crate) search: &'a Search<'a, Outcome>,
}

/// A search, which fails if the options do not fit the model.
pub type Search<'a, T> = dyn Fn(&Options) -> Result<T, String> + 'a;

impl ModelCheck<'_> {
    /// Searches the model, and returns the verdict.
    pub(crate) fn judge(&self, options: &Options, expected: &[String]) -> Result<Judgement, String> {
        let options = Options { tolerated: expected.to_vec(), ..options.clone() };
        let outcome = (self.search)(&options)?;
        refuse_unknown_properties(expected, &outcome)?;

        let stated = |name: &str, kind: &str| Some(Place::of(self.file, name, kind)).filter(|at| at.line.is_some());
        Ok(Judgement::new(request(self.name, &options), outcome, &stated))
    }
}

/// Returns the request under which a test saves its counterexamples.
pub fn request(name: &str, options: &Options) -> CheckRequest {
    CheckRequest {
        model: name_in_files(name).to_owned(),
        // A registry gives this bound to a model that has none, and can so replay the counterexample.
        bound: "ci".to_owned(),
        constants: Constants::default(),
        mutant: None,
        expected: options.tolerated.clone(),
        engine: options.engine,
        threads: options.threads,
        symmetry: options.symmetry,
    }
}

/// Returns the name of a model in its files. Rust allows more names of types than a registry does.
pub fn name_in_files(name: &str) -> &str {
    if is_valid_name(name) { name } else { "model" }
}

/// Runs a search [in turn](in_turn) and with a limit on memory, and prints the reservations about its result.
///
/// # Panics
/// If the search fails or panics.
#[track_caller]
pub fn judge(name: &str, mut options: Options, search: &Search<'_, Judgement>) -> Judgement {
    options.is_test = true;
    let judgement = in_turn(name, || {
        MemoryLimit::of(&options).apply_to(&mut options);
        search(&options)
    });
    print_reservations(name, &judgement);
    judgement
}

pub(crate) fn print_reservations(name: &str, judgement: &Judgement) {
    let Judgement { comparison, traversal, .. } = judgement;
    if comparison.has_warning() {
        eprintln!("warning: {name}: {}", comparison.lines().join("\n  "));
    }
    if *traversal != Traversal::DepthFirst
        && let Some(remark) = traversal.remark()
    {
        eprintln!("note: {name}: {remark}");
    }
    let partly_tested = verdict::partly_tested(judgement);
    for clause in verdict::boundary_reservation(judgement).into_iter().chain(partly_tested) {
        eprintln!("note: {name}: {clause}");
    }
}

/// Does work that takes all processors, when no other such work is under way in this process.
///
/// # Panics
/// If the work fails or panics.
#[track_caller]
pub fn in_turn<T, E: Display>(name: &str, work: impl FnOnce() -> Result<T, E>) -> T {
    let turn = lock(&TURN);
    let result = panics::catch(work);
    drop(turn);

    match result {
        Ok(Ok(value)) => value,
        Ok(Err(error)) => panic!("{error}"),
        // The panic hook has printed the message already.
        Err(message) => resume_unwind(Box::new(format!("while checking {name}: {message}"))),
    }
}

fn refuse_unknown_properties(expected: &[String], outcome: &Outcome) -> Result<(), String> {
    let names: Vec<_> = outcome.properties.iter().map(|property| property.name.as_str()).collect();
    match expected.iter().find(|name| !names.contains(&name.as_str())) {
        Some(name) => {
            let advice = advice_on_unknown(name);
            Err(format!("`expect_failure` names {name:?}, but the model's properties are {names:?}{advice}"))
        }
        None => Ok(()),
    }
}

/// Returns a further line for the name of a property that the model lacks, if an option would add it.
pub(super) fn advice_on_unknown(property: &str) -> &'static str {
    if property == DEADLOCK { "\nAdd `Config::forbid_deadlock` to check for deadlocks." } else { "" }
}

/// Held while a search is under way.
static TURN: Mutex<()> = Mutex::new(());
