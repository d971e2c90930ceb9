//! `check`: models at a bound.

use super::args::{Check, Variant, with_value};
use super::human::Extra;
use super::large::Large;
use super::session::Session;
use super::{CommandResult, Failure, exit, interrupt, simulate, size};
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{Cut, Options, Traversal, Watch};
use proofmark_conform::links::Link;
use proofmark_registry::{Case, InputError, ModelEntry, MutantEntry, Registry};
use proofmark_vocabulary::Bound;

pub(super) fn run(session: &mut Session<'_>, args: &Check) -> CommandResult {
    let registry = session.registry;
    if args.models.is_empty() && !args.all {
        let names: Vec<_> = registry.models().iter().map(|row| row.name).collect();
        return Err(Failure::Usage(format!("name a model, or use --all\n  available: {}", names.join(", "))));
    }
    let rows = rows(registry, &args.models)?;
    if rows.is_empty() {
        return Err(Failure::Usage("--all: this program has no model; add one to its `Registry`".to_owned()));
    }
    let Variant { bound, set, mutant } = &args.variant;
    let mut cases = Vec::new();
    for row in rows {
        let Some(mut case) = session.case(row, bound.as_deref(), set, mutant.as_deref())? else { continue };
        case.select(&args.property, &args.skip_property)?;
        // Liveness is no obstacle where no property is checked.
        if args.symmetry && !(args.explain_size && case.subject.has_symmetry()) {
            refuse_symmetry(row, &case)?;
        }
        if let Some(option) = args.scale.option() {
            refuse_liveness(option, row, &case)?;
        }
        cases.push((row, case));
    }
    if let Some(option) = args.scale.option().filter(|&option| option != "--spill" && cases.len() > 1) {
        return Err(Failure::Usage(format!("{option} is for one model; name only one")));
    }
    session.refuse_unwritable()?;
    if args.explain_size {
        return size::run(session, &cases.iter().map(|(_, case)| case).collect::<Vec<_>>(), args.options());
    }
    session.selection = args.selection();
    session.limits = args.limits();
    session.comparison = args.comparison;

    let options = args.options();
    let accepted = args.gaps.accepted();
    let large = args.scale.option().map(|_| Large::connect(&args.scale, &options)).transpose();
    if large.is_err() && interrupt::by_user() {
        return Ok(exit::INTERRUPTED);
    }
    let mut large = large?;
    if let Some((large, (_, case))) = large.as_mut().filter(|large| large.is_worker()).zip(cases.first()) {
        return large.serve(session, case, &options);
    }
    let (mut code, mut done) = (exit::OK, 0);
    for (row, case) in &cases {
        if interrupt::requested() {
            break;
        }
        if done > 0 && session.is_verbose() {
            session.out.line("");
        }
        done += 1;
        let checked = session.run_check(row, case, Some(&accepted), |watch| match (&mut large, args.walks()) {
            (Some(large), _) => large.check(case, &options, watch),
            (None, Some(walks)) => simulate::check(case, &options, &walks, watch),
            (None, None) => in_memory(case, &options, watch),
        });
        let Some((judgement, mut extra)) = session.attempt(checked) else { continue };
        extra.remarks.extend(case.subject.advice().map(ToOwned::to_owned));
        extra.remarks.extend(size::hint(judgement.ended_by.as_ref()).filter(|_| args.walks().is_none()));
        let planted = mutant.as_deref().map(|mutant| row.mutant(mutant)).transpose()?;
        let survival = planted.and_then(|planted| survival(planted, row.target.1, case, &judgement));
        session.show(&judgement, &extra, survival.as_deref())?;
        if let Some(error) = extra.lost {
            session.attempt::<()>(Err(Failure::Lost(error)));
        }
        code = exit::worse(code, judgement.exit_code());
    }
    if done < cases.len() {
        session.stopped(format!("{} of {} models were not checked", cases.len() - done, cases.len()));
    }
    session.write_reports(None);
    Ok(exit::ended(session.with_failures(code), done == cases.len()))
}

/// Searches in memory, and gives advice if the search is slow or the memory is too small.
fn in_memory(case: &Case, options: &Options, watch: &dyn Watch) -> Result<(Judgement, Extra), String> {
    let judgement = case.check(options, watch)?;
    let mut extra = Extra::default();
    let favours_depth_first = judgement.favours_depth_first;
    if favours_depth_first && judgement.verdict == Verdict::Ok && judgement.seconds >= SLOW_SECONDS {
        extra.remarks.push("--depth-first would probably be faster, and need less memory".to_owned());
    }
    let remark = match judgement.traversal {
        Traversal::DepthFirst if !judgement.complete => Some(
            "an incomplete depth-first search can miss states near the initial ones; the default one cannot".to_owned(),
        ),
        Traversal::BreadthFirstForLiveness => {
            skip_liveness(case).map(|skip| format!("to search depth first for the other properties, add: {skip}"))
        }
        _ => None,
    };
    extra.remarks.extend(remark);
    if matches!(judgement.ended_by, Some(Cut::Memory(_))) {
        let advice = match skip_liveness(case) {
            _ if judgement.comparison.favours_fingerprints => {
                "--fingerprint 64 keeps only their fingerprints, which need far less".to_owned()
            }
            _ if favours_depth_first && of_behaviours(case).is_empty() => {
                "--depth-first needs less, and --spill DIR continues on disk".to_owned()
            }
            _ if of_behaviours(case).is_empty() => "--spill DIR continues on disk".to_owned(),
            Some(skip) => format!("try --simulate, or --spill DIR {skip}"),
            None => "try --simulate".to_owned(),
        };
        extra.remarks.push(format!("the states do not fit into memory; {advice}"));
    }
    Ok((judgement, extra))
}

/// Returns the hint for a mutant that survived: the property and the bound that must kill it.
pub(super) fn survival(mutant: &MutantEntry, link: Link, case: &Case, judgement: &Judgement) -> Option<String> {
    let unnoticed = |verdict| matches!(verdict, PropertyVerdict::Holds | PropertyVerdict::Expected);
    if !judgement.complete || !judgement.properties.iter().all(|property| unnoticed(property.verdict)) {
        return None;
    }
    if mutant.evidence(link).iter().any(|property| case.skipped().contains(property)) {
        return None;
    }
    let MutantEntry { name, bound, .. } = mutant;
    let is_changed = case.bound.constants.iter().any(|(name, value)| judgement.constants.get(*name) != Some(value));
    let place = match (*bound == case.bound.name, is_changed) {
        (true, false) => "at this bound".to_owned(),
        (true, true) => format!("at `{bound}` without --set"),
        (false, _) => format!("at the bound `{bound}`"),
    };
    let killed = match mutant.evidence(link).as_slice() {
        [] => format!("this check need not catch it; {} must", others(mutant)),
        evidence => format!("`{}` must catch it {place}", evidence.join("` or `")),
    };
    let beyond = if case.bound.expected.is_empty() { "no property fails" } else { "only expected failures occurred" };
    Some(format!("{name} survives here: {beyond}; {killed}"))
}

/// The links that must notice a mutant of code, where the exploration of its clusters must miss it.
fn others(mutant: &MutantEntry) -> String {
    let mut links: Vec<_> = mutant.expected.iter().map(|(link, _)| link.name()).collect();
    links.dedup();
    if links.is_empty() { "no link".to_owned() } else { links.join(" or ") }
}

/// The rows of those names, each once; all of them where none is named.
pub(super) fn rows<'a>(registry: &'a Registry, names: &[String]) -> Result<Vec<&'a ModelEntry>, InputError> {
    if names.is_empty() {
        return Ok(registry.models().iter().collect());
    }
    let mut rows: Vec<&ModelEntry> = Vec::new();
    for name in names {
        let row = registry.find(name)?;
        if rows.iter().all(|known| known.name != row.name) {
            rows.push(row);
        }
    }
    Ok(rows)
}

/// Refuses `--symmetry` where it cannot be had, with the bounds that take it.
pub(super) fn refuse_symmetry(row: &ModelEntry, case: &Case) -> Result<(), Failure> {
    let behaviours = of_behaviours(case);
    let (why, remedy) = if !case.subject.has_symmetry() {
        // A plain model has one bound, so no other constants could help.
        if row.bounds.len() == 1 {
            return Err(Failure::Usage(format!(
                "--symmetry: {} has no symmetry with these constants; leave the option out, or declare one with \
                 `Adapted::symmetric`, `Actors::symmetric` or `Describe::canonical`",
                case.model
            )));
        }
        (format!("--symmetry: {} has no symmetry with these constants", case.model), None)
    } else if !behaviours.is_empty() {
        let why = format!(
            "--symmetry is not sound for liveness properties, and {} checks some at `{}` ({})",
            case.model,
            case.bound.name,
            behaviours.join(", ")
        );
        (why, skip_liveness(case))
    } else {
        return Ok(());
    };
    Err(refusal(row, &why, remedy, Case::takes_symmetry))
}

/// Refuses an option for large state spaces at a bound with liveness properties.
fn refuse_liveness(option: &str, row: &ModelEntry, case: &Case) -> Result<(), Failure> {
    let behaviours = of_behaviours(case);
    if behaviours.is_empty() {
        return Ok(());
    }
    let why = format!(
        "{option} cannot check liveness properties, and {} has some at `{}` ({})",
        case.model,
        case.bound.name,
        behaviours.join(", ")
    );
    Err(refusal(row, &why, skip_liveness(case), |case| of_behaviours(case).is_empty()))
}

/// Returns the options that skip all liveness properties; `None` if no property would remain.
fn skip_liveness(case: &Case) -> Option<String> {
    let skip = |name| with_value("--skip-property", name);
    let options: Vec<_> = of_behaviours(case).into_iter().map(skip).collect();
    (options.len() < case.claims().len()).then(|| options.join(" "))
}

/// Returns the error for an option that a bound does not support, with the bounds that do. `skip` has the options that
/// leave out the properties that are in the way.
fn refusal(row: &ModelEntry, why: &str, skip: Option<String>, supports: fn(&Case) -> bool) -> Failure {
    // A bound that cannot be made says so when it is chosen.
    let takes_it = |bound: &&Bound| row.case(Some(bound.name), &[], None).is_ok_and(|case| supports(&case));
    let bounds: Vec<_> = row.bounds.iter().filter(takes_it).map(|bound| bound.name).collect();
    let refusal = match bounds.as_slice() {
        [] if row.bounds.len() == 1 => format!("{why}; leave the option out"),
        [] => format!("{why}; leave the option out: no bound supports it"),
        bounds => format!(
            "{why}; leave the option out, or choose a bound that supports it\n  available: {}",
            bounds.join(", ")
        ),
    };
    let remedy = skip.map(|options| format!("\n  to check only the other properties, add: {options}"));
    Failure::Usage(refusal + &remedy.unwrap_or_default())
}

/// The liveness properties that a case checks.
fn of_behaviours(case: &Case) -> Vec<&'static str> {
    case.claims().iter().filter(|claim| claim.needs_graph).map(|claim| claim.name).collect()
}

/// Time of a search from which a faster one is worth a hint.
const SLOW_SECONDS: f64 = 5.0;
