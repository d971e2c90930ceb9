//! Mutants: plants bugs on purpose and judges whether they are detected.

use crate::{Case, InputError, ModelEntry, MutantEntry, SystemEntry};
use proofmark_check::verdict::{PropertyVerdict, Verdict};
use proofmark_check::{Cut, Finding, Options, Outcome, Watch, panics};
use proofmark_conform::interleave::{self, Runner};
use proofmark_conform::links::{GuardMutation, Link, Plan};
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_vocabulary::Profile;
use serde::Serialize;
use std::time::Instant;

/// Result of one mutant for one link. Serialised, it is a line of `mutants --format json`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MutantResult {
    /// The model or system in which the bug was planted.
    pub target: String,
    /// The mutant's name.
    pub mutant: String,
    /// The change to a guard of the system's model, if that is the planted bug.
    #[serde(skip)]
    pub guard: Option<GuardMutation>,
    /// The link that had to notice it; `model` is a mutated model's own check.
    pub link: Link,
    /// The evidence by which the link must report the bug: a property, a field of the model's state, or an action.
    /// Empty if the link must miss it.
    pub property: String,
    /// Description of the bug.
    pub lesson: String,
    /// Bound, seeds or paths that were searched.
    pub bound: String,
    /// The result.
    pub verdict: MutantVerdict,
    /// Whether the result is the expected one.
    pub foreseen: bool,
    /// The property that failed. With `wrong-evidence`, it is not the expected one.
    pub by: Option<String>,
    /// Number of events of the smallest counterexample found.
    pub events: Option<usize>,
    /// Number of seeds up to the first kill, for each repetition that killed the mutant.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seeds: Vec<u64>,
    /// Number of the interleaving that showed the bug.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interleavings: Option<u64>,
    /// Duration in seconds.
    pub seconds: f64,
}

/// Verdict on a mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum MutantVerdict {
    /// The property that must fail failed.
    Killed,
    /// A property failed, but not the expected one.
    WrongEvidence,
    /// No property failed.
    Survived,
    /// The search was cut before anything failed.
    Incomplete,
}

impl MutantResult {
    /// Returns the result of a link without its details. The verdict is foreseen if it is *killed* and the mutant names
    /// evidence for the link, or *survived* and it names none.
    fn new((target, link): (&str, Link), mutant: &MutantEntry, bound: String, verdict: MutantVerdict) -> Self {
        let evidence = mutant.evidence(link);
        Self {
            target: target.to_owned(),
            mutant: mutant.name.to_owned(),
            guard: None,
            link,
            property: evidence.join(" or "),
            lesson: mutant.lesson.to_owned(),
            bound,
            verdict,
            foreseen: verdict == if evidence.is_empty() { MutantVerdict::Survived } else { MutantVerdict::Killed },
            by: None,
            events: None,
            seeds: Vec::new(),
            interleavings: None,
            seconds: 0.0,
        }
    }
}

/// Returns the model with the planted bug, at the mutant's bound.
///
/// # Errors
/// If the bound or the property does not exist, or the property fails there even without the mutant.
pub fn case(entry: &ModelEntry, mutant: &MutantEntry) -> Result<Case, InputError> {
    let case = entry.case(Some(mutant.bound), &[], Some(mutant.name))?;
    let MutantEntry { name, bound, .. } = mutant;
    for property in mutant.evidence(entry.target.1) {
        if case.bound.expected.contains(&property) {
            return Err(InputError::new(format!(
                "{}: the mutant `{name}` must be killed by `{property}`, which fails at `{bound}` without the mutant too",
                entry.name
            )));
        }
        let claims = case.claims();
        if claims.iter().all(|claim| claim.name != property) {
            let what = format!("property of {} at `{bound}`", entry.name);
            let unknown = InputError::unknown(&what, property, claims.iter().map(|claim| claim.name));
            return Err(InputError::new(format!("mutant `{name}`: {unknown}")));
        }
    }
    Ok(case)
}

/// Searches a case of [`case`] until the verdict on the mutant is known. Returns `None` if the user stopped the search.
///
/// # Errors
/// If the options do not fit the model.
pub fn judge(
    entry: &ModelEntry,
    mutant: &MutantEntry,
    case: &Case,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Option<MutantResult>, String> {
    let started = Instant::now();
    let evidence = mutant.evidence(entry.target.1);
    let options = &Options { symmetry: entry.target.1 == Link::Refinement && case.takes_symmetry(), ..options.clone() };
    // Only the property that must fail is judged at first: its failure ends the search.
    let alone = Options { fail_fast: true, ..options.clone() };
    let outcome = (!evidence.is_empty()).then(|| search(case, &evidence, &alone, watch)).transpose()?;
    let failed = outcome.iter().flat_map(|outcome| &outcome.properties).find_map(|property| match &property.finding {
        Finding::Violated(found) => Some((property.name.clone(), Some(found.steps.len() - 1))),
        Finding::Unmet => Some((property.name.clone(), None)),
        Finding::Holds | Finding::Unknown => None,
    });
    let cut = outcome.and_then(|outcome| outcome.cut);
    let (verdict, by, events) = match failed {
        Some((by, events)) => (MutantVerdict::Killed, Some(by), events),
        None if cut == Some(Cut::Interrupted) => return Ok(None),
        None if cut.is_some() => (MutantVerdict::Incomplete, None, None),
        None => match search_all_properties(case, options, watch)? {
            Some((verdict, by)) => (verdict, by, None),
            None => return Ok(None),
        },
    };
    let result = MutantResult::new(entry.target, mutant, case.bound.name.to_owned(), verdict);
    Ok(Some(MutantResult { by, events, seconds: started.elapsed().as_secs_f64(), ..result }))
}

/// Searches for a failure of the evidence.
///
/// Symmetry reduction finds a violation sooner, and its trace is one of the model. But a planted bug may break the
/// symmetry. The trace then need not be a shortest one, and any other result needs a search with the given options.
fn search(case: &Case, evidence: &[&str], options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
    let options = &Options { identity: case.options(options).identity, ..options.clone() };
    let selected = |name: &str| evidence.contains(&name);
    let mut claims = case.claims().into_iter().filter(|claim| selected(claim.name));
    let is_safety = claims.all(|claim| !claim.needs_graph && claim.kind != "can");
    let reduced = || case.subject.check(&selected, &Options { symmetry: true, ..options.clone() }, watch);
    // The reduction may refuse a model, or panic in a state that only the bug reaches.
    if is_safety
        && !options.symmetry
        && let Ok(Ok(reduced)) = panics::catch(reduced)
        && reduced.properties.iter().any(|property| property.counterexample().is_some())
    {
        return Ok(reduced);
    }
    case.subject.check(&selected, options, watch)
}

/// Judges a mutant of a system's code by its links that use simulated runs or model-driven tests. Returns `None` if the
/// user stopped them.
///
/// Links that check simulated runs are repeated with different seeds. The number of seeds up to the first kill measures
/// their strength. The verdict is that of the first repetition.
///
/// # Errors
/// If the mutant is unknown.
pub fn judge_by_links(
    system: &SystemEntry,
    mutant: &MutantEntry,
    repetitions: u64,
    watch: &dyn Watch,
) -> Result<Option<Vec<MutantResult>>, InputError> {
    judge_by_some_links(&system.links.offered(), system, mutant, repetitions, true, watch)
}

/// Judges a mutant as [`judge_by_links`] does, but only by these links. Without `shrink`, which takes longer than
/// finding the counterexamples, their length is not known.
///
/// # Errors
/// If the mutant is unknown.
pub fn judge_by_some_links(
    links: &[Link],
    system: &SystemEntry,
    mutant: &MutantEntry,
    repetitions: u64,
    shrink: bool,
    watch: &dyn Watch,
) -> Result<Option<Vec<MutantResult>>, InputError> {
    let plan = |repetition: u64| Plan {
        mutant: Some(mutant.name),
        seeds: repetition * SEED_STRIDE..repetition * SEED_STRIDE + SEEDS,
        shrink: shrink && repetition == 0,
        ..Plan::default()
    };
    let by_runs = || judge_by_runs(links, system, mutant, repetitions, &plan, watch);
    // One thread drives the paths of the model.
    let by_paths = || {
        if links.contains(&Link::ModelDrivenTests) { system.links.drive(&plan(0), watch).map(Some) } else { Ok(None) }
    };
    let (by_runs, by_paths) = rayon::join(by_runs, by_paths);
    let mut results = by_runs?;
    if let Some((driven, _)) = by_paths? {
        results.push(of_link(mutant, &driven, "the model's paths".to_owned()));
        results.sort_by_key(|result| result.link);
    }
    Ok((!watch.interrupted()).then_some(results))
}

/// Judges a mutant by the links that judge simulated runs.
fn judge_by_runs<'a>(
    links: &[Link],
    system: &SystemEntry,
    mutant: &MutantEntry,
    repetitions: u64,
    plan: &impl Fn(u64) -> Plan<'a>,
    watch: &dyn Watch,
) -> Result<Vec<MutantResult>, InputError> {
    let mut links: Vec<_> =
        links.iter().copied().filter(|link| matches!(link, Link::TraceValidation | Link::ClientHistories)).collect();
    let mut results: Vec<MutantResult> = Vec::new();
    for repetition in 0..repetitions {
        if links.is_empty() {
            break;
        }
        for (found, _) in system.links.simulate(&plan(repetition), &links, watch)? {
            if repetition == 0 {
                results.push(of_link(mutant, &found, format!("{SEEDS} seeds")));
            }
            let kill = found.divergence.as_ref().and_then(|divergence| divergence.seed);
            let result = results.iter_mut().find(|result| result.link == found.link);
            if let Some((result, seed)) = result.zip(kill) {
                result.seeds.push(seed - repetition * SEED_STRIDE + 1);
            }
        }
        // A link that misses the bug is not asked again.
        links.retain(|link| results.iter().any(|result| result.link == *link && !result.seeds.is_empty()));
    }
    Ok(results)
}

/// Judges a mutant by the system's test cases for concurrent code, up to the first that detects it. Returns `None`
/// if there are no cases, or the user stopped them.
///
/// # Errors
/// If no child process can be started.
pub fn judge_by_cases(
    system: &SystemEntry,
    mutant: &MutantEntry,
    runner: &Runner,
    watch: &dyn Watch,
) -> Result<Option<MutantResult>, String> {
    let Some(interleavings) = system.interleavings else { return Ok(None) };
    let cases = interleave::cases(interleavings, Profile::Ci, Some(mutant.name));
    let started = Instant::now();
    let cases = runner.run(system.name, &cases, Some(mutant.name), watch)?.results;
    let kill = cases.iter().find(|case| case.verdict == ConformVerdict::Diverged);
    let interleavings = kill.map(|case| case.interleavings).filter(|known| *known > 0);
    let place = kill.map_or_else(|| "all cases".to_owned(), |case| format!("the case {}", case.case));
    let found = Conformance::of_cases(system.name, Some(mutant.name), cases, started.elapsed().as_secs_f64());
    let result = MutantResult { interleavings, events: None, ..of_link(mutant, &found, place) };
    Ok((!watch.interrupted()).then_some(result))
}

/// Returns the link that detects such guards.
pub fn detecting_link(wrong: GuardMutation) -> Link {
    match wrong {
        GuardMutation::Loosened => Link::ModelDrivenTests,
        GuardMutation::Tightened => Link::TraceValidation,
    }
}

/// Judges a wrong guard of a system's model by some of these links: refinement, trace validation and model-driven
/// testing.
///
/// A tightened model allows less than the code does, and trace validation must notice. A loosened one allows more: the
/// model's own properties must notice (`noticed` says that one does), or else model-driven testing, which finds what
/// the code never does.
///
/// # Errors
/// If the system cannot be built.
pub fn judge_guard(
    links: &[Link],
    system: &SystemEntry,
    guard: (usize, &'static str),
    wrong: GuardMutation,
    noticed: bool,
    watch: &dyn Watch,
) -> Result<Option<Vec<MutantResult>>, InputError> {
    let plan = Plan { guard: Some((guard.0, wrong)), seeds: 0..SEEDS, ..Plan::default() };
    let judge = |link: &Link| match link {
        Link::Refinement => system.links.explore(&plan, watch),
        Link::ModelDrivenTests => system.links.drive(&plan, watch).map(|(found, _)| found),
        link => system.links.simulate(&plan, &[*link], watch).map(|mut found| found.swap_remove(0).0),
    };
    let found = links.iter().map(judge).collect::<Result<Vec<_>, _>>()?;
    if watch.interrupted() {
        return Ok(None);
    }
    let (word, lesson) = match wrong {
        GuardMutation::Loosened => ("loosened", "the checks detect a model that allows too much"),
        GuardMutation::Tightened => ("tightened", "the checks detect a model that allows too little"),
    };
    let required = (wrong == GuardMutation::Tightened || !noticed).then_some(detecting_link(wrong));
    let expected = required.map(|link| (link, "any divergence")).into_iter().collect();
    let mutant = MutantEntry { name: word, bound: "all of `ci`", expected, lesson };
    let result = |found: Conformance| {
        let mut result = of_link(&mutant, &found, mutant.bound.to_owned());
        // Any link may kill it, with any evidence.
        if result.by.is_some() {
            (result.verdict, result.foreseen) = (MutantVerdict::Killed, true);
        }
        MutantResult { mutant: format!("{word}-{}", guard.1), guard: Some(wrong), ..result }
    };
    Ok(Some(found.into_iter().map(result).collect()))
}

pub(crate) fn of_link(mutant: &MutantEntry, found: &Conformance, place: String) -> MutantResult {
    let evidence = mutant.evidence(found.link);
    let by = found.divergence.as_ref().map(|divergence| divergence.evidence.clone());
    let verdict = match &by {
        Some(by) if evidence.contains(&by.as_str()) => MutantVerdict::Killed,
        Some(_) => MutantVerdict::WrongEvidence,
        None if found.verdict == ConformVerdict::Incomplete => MutantVerdict::Incomplete,
        None => MutantVerdict::Survived,
    };
    let events = found.divergence.as_ref().map(|divergence| divergence.events);
    let result = MutantResult::new((&found.system, found.link), mutant, place, verdict);
    MutantResult { by, events, seconds: found.seconds, ..result }
}

/// Maximum number of seeds in a repetition.
pub(crate) const SEEDS: u64 = 200;
/// Distance between the first seeds of consecutive repetitions.
const SEED_STRIDE: u64 = 1_000_000;

/// Whether anything else notices a mutant whose own property does not.
fn search_all_properties(
    case: &Case,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Option<(MutantVerdict, Option<String>)>, String> {
    let judgement = case.check(options, watch)?;
    let failed = judgement.properties.iter().find(|property| property.verdict == PropertyVerdict::Violated);
    Ok(match judgement.verdict {
        Verdict::Violated => Some((MutantVerdict::WrongEvidence, failed.map(|property| property.name.clone()))),
        Verdict::Vacuous => Some((MutantVerdict::WrongEvidence, judgement.vacuities.first().cloned())),
        Verdict::Incomplete if judgement.interrupted => None,
        Verdict::Incomplete => Some((MutantVerdict::Incomplete, None)),
        Verdict::Ok => Some((MutantVerdict::Survived, None)),
    })
}
