//! `verify`: everything, and at the end what was verified and what it means.

use super::args::{ProfileArg, Verify, defaults};
use super::conform::Planned;
use super::mutants::Shown;
use super::output::{BAD, DOUBT, GOOD, STRONG};
use super::session::Session;
use super::{Ended, Failure, conform, exit, human, interrupt, mutants, panics};
use proofmark_check::Compared;
use proofmark_check::judgement::{PropertyVerdict, Verdict, violation_code};
use proofmark_conform::links::{Link, Plan};
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_registry::corpus::{self, CORPUS, Pinned};
use proofmark_registry::{Case, InputError, Row};
use proofmark_report::words::{self, count, duration, judged, plural};
use proofmark_vocabulary::Profile;
use serde_json::json;
use std::fmt::Write as _;
use std::path::Path;
use textwrap::{WordSeparator, WordSplitter};

pub(super) fn run(session: &mut Session<'_>, asked: Verify) -> Ended {
    if let Some(time) = asked.timeout {
        interrupt::limit(time);
    }
    session.exact = asked.exact;
    let profile = match asked.profile {
        ProfileArg::Ci => Profile::Ci,
        ProfileArg::Deep => Profile::Deep,
    };
    let registry = session.registry;
    let mut cases = Vec::new();
    for row in registry.rows() {
        for bound in row.bounds.iter().filter(|bound| bound.profile <= profile) {
            cases.extend(session.case(row, Some(bound.name), &[], None)?.map(|case| (row, case)));
        }
    }
    let seeds = if profile == Profile::Ci { CI_SEEDS } else { DEEP_SEEDS };
    let plan = || Plan { seeds: 0..seeds, shrink: true, ..Plan::default() };
    let systems = registry.systems().iter().map(|system| Planned::new(system, profile, &Link::OF_CODE, plan()));
    let systems = systems.collect::<Result<Vec<_>, InputError>>()?;
    let planted = mutants::Plan::new(registry, &[], mutants::Effort::Check)?;
    session.refuse_unwritable()?;

    let (mut code, checked) = check(session, &cases)?;
    let (of_code, conformed) = conform::conform(session, &systems, conform::Shown::Brief);
    code = exit::worse(code, of_code);
    let (of_mutants, killed) = mutants::plant(session, &planted, &defaults(), Shown::Odd)?;
    code = exit::worse(code, of_mutants);
    let (of_corpus, pinned) = corpus(session)?;
    code = exit::worse(code, of_corpus);
    let all = checked == cases.len() && conformed && killed;
    if !all {
        session.stopped(format!(
            "{} of {} bounds, {} links and {} mutants were not checked",
            cases.len() - checked,
            cases.len(),
            if conformed { "no" } else { "some" },
            if killed { "no" } else { "some" },
        ));
    }
    let code = exit::ended(session.with_failures(code), all);
    if !session.json() {
        summary(session, planted.planted(), pinned, code);
    }
    session.write_reports(Some(Path::new(DEFAULT_REPORT)));
    let code = session.ended(code);
    if !session.json() {
        let style = match code {
            exit::OK => GOOD,
            exit::INCOMPLETE | exit::INTERRUPTED | exit::VACUOUS => DOUBT,
            _ => BAD,
        };
        let word = if code == exit::OK { "ok".to_owned() } else { format!("exit code {code}") };
        session.out.line(format_args!("{style}{word}{style:#}: {}", exit::meaning(code)));
    }
    Ok(code)
}

/// Checks the models; gives the exit code of them all, and how many were tried.
fn check(session: &mut Session<'_>, cases: &[(&Row, Case)]) -> Result<(u8, usize), Failure> {
    let width =
        cases.iter().map(|(_, case)| case.model.len() + " at ".len() + case.bound.name.len()).max().unwrap_or(0);
    let (mut code, mut tried) = (exit::OK, 0);
    for (row, case) in cases {
        if interrupt::requested() {
            break;
        }
        tried += 1;
        let checked = session.check(row, case, &defaults());
        let Some((judgement, extra)) = session.attempt(checked) else { continue };
        code = exit::worse(code, judgement.exit_code());
        if session.json() {
            session.show(&judgement, &extra, None)?;
        } else if !session.everywhere.quiet {
            human::brief(&mut session.out, &session.program, &judgement, width, Some(case));
        } else if judgement.verdict != Verdict::Ok {
            human::quiet(&mut session.out, &judgement);
        }
    }
    Ok((code, tried))
}

/// Returns in how many searches all states were compared with `==`, and in how many a sample.
fn compared(searches: &[Compared]) -> String {
    let kinds = [(Compared::All, "all"), (Compared::Sample, "a sample"), (Compared::None, "none")];
    let parts = kinds.into_iter().filter_map(|(kind, words)| {
        let number = searches.iter().filter(|&&search| search == kind).count();
        (number > 0).then(|| format!("{words} in {}", plural(number, "search", "searches")))
    });
    let parts: Vec<_> = parts.collect();
    format!("states compared with ==: {}", if parts.is_empty() { "none".to_owned() } else { parts.join(", ") })
}

/// What was verified, and at which bounds.
fn summary(session: &mut Session<'_>, planted: usize, pinned: usize, code: u8) {
    let mut models: Vec<(String, Vec<String>)> = Vec::new();
    let (mut states, mut holds, mut expected, mut other) = (0, 0, 0, 0);
    for judgement in session.checks().iter().map(|check| &check.judgement) {
        states += judgement.distinct;
        for property in &judgement.properties {
            match property.verdict {
                PropertyVerdict::Holds => holds += 1,
                PropertyVerdict::Expected => expected += 1,
                _ => other += 1,
            }
        }
        let bound = match judgement.verdict {
            Verdict::Ok => judgement.bound.clone(),
            Verdict::Vacuous => format!("{} (vacuous)", judgement.bound),
            Verdict::Incomplete => format!("{} (incomplete)", judgement.bound),
            Verdict::Violated => format!("{} (violated)", judgement.bound),
        };
        match models.last_mut() {
            Some((model, bounds)) if *model == judgement.model => bounds.push(bound),
            _ => models.push((judgement.model.clone(), vec![bound])),
        }
    }
    let (killed, tried) = (mutants::killed(session.mutants()), mutants::tried(session.mutants()));
    let conformances = session.conformances().to_vec();
    let bounds = session.checks().len();
    let seconds = duration(session.seconds());
    let done = if code == exit::OK { "verified" } else { "checked" };
    let program = session.program.clone();
    let compared = compared(&session.compared);
    let out = &mut session.out;
    out.line("");
    out.line(format_args!(
        "{STRONG}{done}{STRONG:#}: {} at {}, {} distinct states, in {seconds}",
        plural(models.len(), "model", "models"),
        plural(bounds, "bound", "bounds"),
        count(states),
    ));
    let width = models.iter().map(|(model, _)| model.len()).max().unwrap_or(0);
    let indent = " ".repeat(width + 4);
    for (model, bounds) in &models {
        let first = format!("  {model:width$}  ");
        let lines = textwrap::Options::new(WIDTH)
            .word_separator(WordSeparator::AsciiSpace)
            .word_splitter(WordSplitter::NoHyphenation)
            .initial_indent(&first)
            .subsequent_indent(&indent);
        out.line(textwrap::fill(&bounds.join(", "), lines));
    }
    let mut told = format!("properties: {} hold", count(holds));
    if expected > 0 {
        let _ = write!(told, ", {expected} fail as expected (`{program} replay ID` shows one)");
    }
    if other > 0 {
        let _ = write!(told, ", {other} neither");
    }
    out.line(told);
    out.line(compared);
    for Conformance { system, link, verdict, steps, .. } in &conformances {
        if *verdict == ConformVerdict::Ok {
            out.line(format_args!(
                "code: {system} conforms to its model: {}, {}",
                words::link(*link),
                judged(*link, *steps)
            ));
        }
    }
    let missing =
        if tried < planted { format!("; {} not planted", count((planted - tried) as u64)) } else { String::new() };
    out.line(format_args!("mutants: {killed} killed of {} planted{missing}", tried.min(planted)));
    if pinned > 0 {
        out.line(format_args!("corpus: {}", plural(pinned, "pinned counterexample", "pinned counterexamples")));
    }
}

/// Replays what is pinned; tells how much that is.
fn corpus(session: &mut Session<'_>) -> Result<(u8, usize), Failure> {
    let files = corpus::files(Path::new(CORPUS));
    let mut code = exit::OK;
    for file in &files {
        let judged = panics::catch(|| corpus::judge(session.registry, file))
            .map_err(|panicked| Failure::Internal(format!("while replaying {}: {panicked}", file.display())))
            .and_then(|judged| judged.map_err(|error| Failure::Usage(error.to_string())));
        let Some(judged) = session.attempt(judged) else { continue };
        let (found, told) = match judged {
            Pinned::Holds => continue,
            Pinned::Fails { property, kind, why } => {
                let why = why.map_or_else(String::new, |why| format!(": {why}"));
                (violation_code(&kind), format!("{property} fails again{why}"))
            }
            Pinned::Blind(why) => (exit::SURVIVED, format!("its planted bug is no longer caught: {why}")),
        };
        code = exit::worse(code, found);
        if session.json() {
            session.json_line(&json!({ "pinned": file.display().to_string(), "failure": told }))?;
        } else {
            session.out.line(format_args!("{BAD}pinned{BAD:#}      {}: {told}", file.display()));
        }
    }
    Ok((code, files.len()))
}

/// How wide the list of bounds is, in columns: as wide as the rest of what is told.
const WIDTH: usize = 100;
/// How many runs of the simulator are judged on every run.
const CI_SEEDS: u64 = 300;
/// And with `--profile deep`.
const DEEP_SEEDS: u64 = 10_000;

/// Where the report goes when no directory is named.
pub(super) const DEFAULT_REPORT: &str = ".proofmark/report";
