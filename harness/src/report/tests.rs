//! Golden samples of each format. `SNAPSHOTS=overwrite cargo test -p proofmark-harness --lib` rewrites them. Read the
//! difference before you commit it.

mod sample;

use super::{Conclusion, Report, format, github, html, junit};
use proofmark_check::verdict::PropertyVerdict;
use proofmark_check::{Cut, Step};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{Conformance, FoundDivergence};
use proofmark_vocabulary::Divergence;
use sample::{interrupted, mixed, nothing, partly_judged, sound};
use snapbox::{assert_data_eq, file};

#[test]
fn the_page_of_a_sound_run() {
    assert_data_eq!(without_styles(&html::page(&sound())), file!["samples/sound.html"].raw());
}

#[test]
fn the_page_of_a_run_with_everything_that_can_go_wrong() {
    assert_data_eq!(without_styles(&html::page(&mixed())), file!["samples/mixed.html"].raw());
}

#[test]
fn the_index_of_a_run_with_several_models() {
    let (_, index) = &html::pages(&mixed())[0];
    assert_data_eq!(without_styles(index), file!["samples/index.html"].raw());
}

/// Removes the style sheets, which each sample would only repeat.
fn without_styles(page: &str) -> String {
    assert!(page.contains(include_str!("../../templates/page.css")));
    page.split("<style>").map(|part| part.split_once("</style>\n").map_or(part, |(_, rest)| rest)).collect()
}

#[test]
fn the_index_links_to_pages_that_have_every_result() {
    let report = mixed();
    let pages = html::pages(&report);
    let ((_, index), parts) = pages.split_first().unwrap();
    assert!(parts.len() > 1);
    for (file, page) in parts {
        assert!(index.contains(&format!("href=\"{file}\"")) && page.contains("href=\"index.html\""), "{file}");
    }
    let whole = html::page(&report);
    for result in
        ["<section class=\"check\"", "<section class=\"divergence\"", "<td class=\"lesson\"", "<tr role=\"row\""]
    {
        let in_parts: usize = parts.iter().map(|(_, page)| page.matches(result).count()).sum();
        assert_eq!(in_parts, whole.matches(result).count(), "{result}");
    }
}

#[test]
fn the_page_of_a_system_names_its_open_gaps() {
    let mut report = mixed();
    report.gaps.insert(("lock-service".into(), Link::TraceValidation), "a gap is open".into());
    let pages = html::pages(&report);
    assert!(pages[1..].iter().any(|(_, page)| page.contains("gap is open")));
}

#[test]
fn a_command_names_the_suite_and_repeats_a_guided_run() {
    let mut report = nothing();
    report.suites.insert("kv.simulator on paxos".into(), "kv.simulator".into());
    let command = |system, divergence| {
        let found = Conformance::new(system, Link::TraceValidation, 7, 0);
        report.link_command(&Conformance { divergence: Some(divergence), ..found }).unwrap()
    };
    let of_seed = command("kv.simulator on paxos", FoundDivergence { seed: Some(3), ..FoundDivergence::default() });
    assert_eq!(of_seed, "proofmark conform kv.simulator --link trace-validation --seed 3");
    let guided = command("raft", FoundDivergence { is_guided: true, ..FoundDivergence::default() });
    assert_eq!(guided, "proofmark conform raft --link trace-validation --guided --seeds 7");
}

#[test]
fn the_name_of_a_mutant_does_not_make_it_a_guard() {
    let report = sound();
    let mut mutant = report.mutants_of_links(false).next().unwrap().clone();
    mutant.mutant = "loosened-quorum".into();
    assert!(report.mutant_command(&mutant).ends_with("--mutant loosened-quorum"));
}

#[test]
fn the_reason_of_an_incomplete_check_is_a_clause() {
    let mut check = sound().checks.remove(0);
    for (cut, ended_by, doubt) in [
        ("interrupted", Some(Cut::Interrupted), "the search was interrupted"),
        ("9 random walks are not exhaustive", Some(Cut::States(9)), "9 random walks are not exhaustive"),
        ("a process was lost", None, "a process was lost"),
    ] {
        check.judgement.cut = Some(cut.into());
        check.judgement.ended_by = ended_by;
        assert_eq!(check.doubt().as_deref(), Some(doubt));
    }
}

/// Returns the values of an attribute, given with the text before them.
fn values<'a>(page: &'a str, start: &str) -> Vec<&'a str> {
    page.split(start).skip(1).map(|rest| rest.split_once('"').unwrap().0).collect()
}

#[test]
fn the_index_links_each_counterexample_and_its_page_embeds_the_picture() {
    let mut report = mixed();
    let of_checks = report.properties().filter_map(|(_, property)| Some(property.counterexample.as_ref()?.id.clone()));
    let of_links = report.conformances.iter().filter_map(|found| Some(found.divergence.as_ref()?.id.clone()));
    let ids: Vec<_> = of_checks.chain(of_links).collect();
    report.pages = ids.iter().filter(|id| !id.is_empty()).map(|id| (id.clone(), String::new())).collect();
    let pages = html::pages(&report);
    let ((_, index), parts) = pages.split_first().unwrap();

    let mut linked = 0;
    for (file, page) in parts {
        for anchor in values(index, &format!("href=\"{file}#")) {
            assert_eq!(page.matches(&format!(" id=\"{anchor}\"")).count(), 1, "{file}#{anchor}");
            linked += 1;
        }
    }
    assert_eq!(linked, ids.len());

    for file in report.pages.keys().map(|id| html::file(id)) {
        assert!(index.contains(&format!("href=\"{file}\"")), "{file}");
        assert!(parts.iter().any(|(_, page)| page.contains(&format!("data=\"{file}#picture\""))), "{file}");
    }
}

#[test]
fn failures_come_first_and_only_they_are_unfolded() {
    let mut report = sound();
    report.checks = vec![report.checks[0].clone(); 20];
    report.checks[2].judgement.distinct += 1;
    let page = html::page(&report);
    assert_eq!(values(&page, "<section class=\"check\" id=\"")[..3], ["check-3", "check-1", "check-2"]);
    assert_eq!(page.matches("<details class=\"bound\" open>").count(), 1);
    let (_, folded) = page.split_once("<details>\n<summary>Bounds that pass: 19").unwrap();
    assert_eq!(folded.matches("<section class=\"check\"").count(), 19);
    assert_eq!(page.matches("<details").count(), page.matches("</details>").count());

    let mut report = sound();
    report.mutants.last_mut().unwrap().foreseen = false;
    let page = html::page(&report);
    assert_eq!(values(&page, "<h2 id=\""), ["overview", "counterexamples", "mutants", "models", "code", "how"]);
}

#[test]
fn the_index_stays_small_and_names_cannot_leave_its_directory() {
    let mut report = sound();
    let check = report.checks[0].clone();
    for name in ["../A b", "../a/b"] {
        let mut check = check.clone();
        check.judgement.model = name.into();
        report.checks.extend(vec![check; 150]);
    }
    let pages = html::pages(&report);
    assert!(pages[0].1.len() < 30_000, "{}", pages[0].1.len());
    let files: Vec<_> = pages.iter().map(|(file, _)| file).filter(|file| file.contains("a-b")).collect();
    assert!(files.len() == 2 && files[0] == "model----a-b.html" && files[0] != files[1], "{files:?}");
}

#[test]
fn a_page_has_the_reservations_about_the_run_and_about_its_subject() {
    let pages_of = |mut report: Report| {
        report.left_out.push("7 larger bounds".to_owned());
        report.add_reservation_about("two-phase-commit", "a doubt about <commits>".to_owned());
        html::pages(&report)
    };

    let pages = pages_of(sound());
    assert!(pages.len() > 2);
    for (file, page) in pages {
        assert!(page.contains("7 larger bounds") && !page.contains("All checks passed"), "{file}");
        let is_concerned = file == "index.html" || file == "system-two-phase-commit.html";
        assert_eq!(page.contains("doubt about &#60;commits"), is_concerned, "{file}");
    }

    let (_, failed) = &pages_of(mixed())[0];
    assert!(failed.contains("violated</h1>") && failed.contains("7 larger bounds"));
}

#[test]
fn a_divergence_starts_with_the_broken_rule() {
    let state = "[says |-> Vote: yes]";
    let refused =
        |guard| Divergence::NotEnabled { kind: "Go".into(), action: "1 goes".into(), guard, at: state.into() };
    for (divergence, reason) in [
        (refused(Some("ready")), "the guard ready is false, so the specification does not allow \"1 goes\""),
        (refused(None), "the specification does not allow \"1 goes\""),
        (Divergence::NotInitial { found: state.into() }, "the specification does not allow this initial state"),
    ] {
        assert_eq!(format::reason_and_state(&divergence.to_string()), (reason.to_owned(), Some(state)));
    }
    let differs = format::explanation(&Divergence::WrongState { changes: Vec::new() }.to_string());
    assert_eq!(differs, "the next state differs from the specification's:");
}

#[test]
fn the_xml() {
    assert_data_eq!(junit::xml(&mixed()), file!["samples/mixed.xml"].raw());
}

#[test]
fn the_annotations() {
    assert_eq!(github::annotations(&sound()), "");
    assert_data_eq!(github::annotations(&mixed()), file!["samples/annotations.txt"].raw());
}

#[test]
fn the_summary_of_a_job() {
    assert_data_eq!(github::summary(&mixed()), file!["samples/summary.md"].raw());
}

/// A page without pictures loads nothing, from the network or from other files, and runs no scripts.
#[test]
fn the_page_stands_alone() {
    for page in [html::page(&sound()), html::page(&mixed()), html::page(&nothing())] {
        for forbidden in
            ["http:", "https:", "src=", "url(", "@import", "<link", "<script", "<iframe", "<object", "srcset", "//cdn"]
        {
            assert!(!page.contains(forbidden), "the page contains {forbidden}");
        }
        for reference in page.split("href=\"").skip(1) {
            let target = reference.split('"').next().unwrap_or_default();
            let id = target.strip_prefix('#').unwrap_or_else(|| panic!("{target} is not on the page"));
            assert_eq!(page.matches(&format!(" id=\"{id}\"")).count(), 1, "#{id} is not on the page exactly once");
        }
    }
}

#[test]
fn what_a_model_says_of_itself_cannot_become_markup() {
    let mut report = sound();
    report.checks[0].about = "<script>alert(1)</script>".into();
    report.checks[0].judgement.properties[0].name = "a < b & \"c\"".into();
    let page = html::page(&report);

    assert!(!page.contains("<script") && !page.contains("a < b"));
    assert!(page.contains("a &#60; b &#38; &#34;c&#34;"));
    assert!(junit::xml(&report).contains("a &lt; b &amp; &quot;c&quot;"));
}

/// The order is that of [`Report::conclusion`].
#[test]
fn the_worst_decides() {
    let mut report = mixed();
    let conclusions = [
        Conclusion::Violated,
        Conclusion::Diverged,
        Conclusion::Survived,
        Conclusion::Incomplete,
        Conclusion::Vacuous,
        Conclusion::Ok,
    ];
    for conclusion in conclusions {
        assert_eq!(report.conclusion(), conclusion);
        report.checks.retain(|check| sample::conclusion_of(check) != conclusion);
        report.conformances.retain(|found| sample::conclusion_of_link(found) != conclusion);
        if conclusion == Conclusion::Survived {
            report.mutants.retain(|mutant| mutant.foreseen);
        }
    }
    assert_eq!(nothing().conclusion(), Conclusion::Nothing);
    assert!(html::page(&nothing()).contains("<h1>Nothing was checked</h1>"));
}

/// A check that was not run or not completed makes every format incomplete.
#[test]
fn what_was_left_out_is_told_everywhere() {
    for (report, told) in [
        (interrupted(), "1 of 4 bounds and 2 of 3 mutants were not checked"),
        (partly_judged(), "the stateright engine does not check “AC1 agreement”"),
    ] {
        assert_eq!(report.conclusion(), Conclusion::Incomplete);
        let page = html::page(&report);
        assert!(page.contains("<h1>Incomplete") && page.contains(told), "{page}");
        assert!(junit::xml(&report).contains("type=\"incomplete\""));
        assert!(github::annotations(&report).contains(told));
        assert!(github::summary(&report).contains("Incomplete") && github::summary(&report).contains(told));
    }
}

#[test]
fn a_command_repeats_its_row() {
    let report = mixed();
    let commands: Vec<_> = report.checks.iter().map(|check| report.command(check)).collect();

    assert_eq!(
        commands[1],
        "proofmark check two-phase-commit --bound textbook --set participants=9 --threads 2 --timeout 60s"
    );
    assert!(commands.iter().any(|command| command.contains("--engine stateright")));
    assert!(commands.iter().any(|command| command.contains("--mutant commit-on-majority")));
}

/// A link has a command only if the report knows its input.
#[test]
fn a_command_repeats_its_link() {
    let report = mixed();
    let commands: Vec<_> = report.conformances.iter().map(|found| report.link_command(found)).collect();

    assert_eq!(commands[0].as_deref(), Some("proofmark conform two-phase-commit --link refinement"));
    assert_eq!(commands[1].as_deref(), Some("proofmark conform two-phase-commit --link trace-validation --seed 12"));
    assert_eq!(
        commands.last().unwrap().as_deref(),
        Some("proofmark conform two-phase-commit --link refinement --mutant vote-before-sync")
    );
    let one_seed = Conformance { runs: 1, divergence: None, ..report.conformances[1].clone() };
    assert_eq!(report.link_command(&one_seed), None);
}

/// A mutant passes if its result is the expected one, even if a link misses it.
#[test]
fn what_was_foreseen_of_a_mutant_decides() {
    let xml = junit::xml(&sound());
    assert!(xml.contains("mutants of two-phase-commit, link L3") && !xml.contains("<failure"), "{xml}");
    assert_eq!(sound().conclusion(), Conclusion::Ok);

    let mut report = sound();
    report.mutants.iter_mut().for_each(|mutant| mutant.foreseen = false);
    assert_eq!(report.conclusion(), Conclusion::Survived);
    assert_eq!(github::annotations(&report).matches("::error ").count(), report.mutants.len());
    assert_eq!(junit::xml(&report).matches("<failure").count(), report.mutants.len());
}

#[test]
fn the_record_is_compared_only_with_what_was_recorded() {
    let mut check = sound().checks.remove(0);
    assert!(check.other_recorded_counts().is_none());
    check.judgement.distinct += 1;
    assert!(check.other_recorded_counts().is_some());
    check.judgement.complete = false;
    assert!(check.other_recorded_counts().is_none(), "a search that was cut has other counts");
    check.judgement.complete = true;
    check.judgement.constants.insert("participants".into(), 9_i64.into());
    assert!(check.other_recorded_counts().is_none(), "other constants have other counts");
}

#[test]
fn a_summary_is_appended_and_an_error_names_its_path() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("summary.md");
    std::fs::write(&path, "An earlier step.\n\n").unwrap();
    github::append_summary(&path, &sound()).unwrap();
    assert!(std::fs::read_to_string(&path).unwrap().starts_with("An earlier step.\n\n## "));

    let missing = directory.path().join("missing").join("summary.md");
    let error = github::append_summary(&missing, &sound()).unwrap_err();
    assert!(error.to_string().contains("missing"), "{error}");
}

/// The runner shows the first ten errors of a step, so these must be the worst.
#[test]
fn the_worst_errors_are_annotated_first() {
    let annotations = github::annotations(&mixed());
    let titles: Vec<_> =
        annotations.lines().filter_map(|line| line.split("title=").nth(1)?.split("%3A").next()).collect();
    let order = ["violated", "diverges", "survived", "wrong evidence", "incomplete", "vacuous"];
    let rank = |title: &str| order.iter().position(|word| *word == title).map(|rank| if rank == 3 { 2 } else { rank });
    let ranks: Vec<_> = titles.iter().filter_map(|title| rank(title)).collect();
    assert!(ranks.len() > 10 && ranks.is_sorted(), "{titles:?}");
    let safety = annotations.find("AC1 agreement (always)").unwrap();
    assert!(safety < annotations.find("decides (eventually)").unwrap(), "safety comes before liveness");

    let errors = annotations.lines().filter(|line| line.starts_with("::error ")).count();
    let told = format!("::warning title={errors} errors::GitHub shows the 10 worst as annotations.");
    let last = annotations.lines().last().unwrap();
    assert!(last.starts_with(&told) && last.ends_with(&format!("the other {}.", errors - 10)), "{last}");
}

/// Returns a run with counterexamples beyond GitHub's limits.
fn large(checks: usize, steps: usize) -> Report {
    let mut report = mixed();
    let check = report.checks[2].clone();
    report.checks = vec![check; checks];
    for (number, check) in report.checks.iter_mut().enumerate() {
        let kept = check.judgement.properties[0].counterexample.as_mut().unwrap();
        kept.id = format!("large-{number}");
        let step = kept.behaviour.steps[1].clone();
        kept.behaviour.steps.extend((0..steps).map(|at| Step { action: Some(format!("𝔘 <{at}>")), ..step.clone() }));
    }
    report
}

#[test]
fn a_long_annotation_keeps_the_command_that_replays_it() {
    for line in github::annotations(&large(3, 1_000)).lines().filter(|line| line.contains("::AC1 agreement (always)")) {
        let message = line.splitn(3, "::").last().unwrap().replace("%0A", "\n").replace("%25", "%");
        let length = message.encode_utf16().count();
        assert!((3_500..=4_096).contains(&length), "{length}");
        assert!(message.starts_with("AC1 agreement (always) is violated.\n"), "{message}");
        assert!(
            message.contains(" lines omitted ")
                && message.contains("\nReproduce: proofmark check two-phase-commit --bound textbook ")
                && message.contains("\nReplay: proofmark replay large-")
        );
    }
}

/// GitHub drops the summary of a step, which several commands may share, if it is larger than 1 MiB.
#[test]
fn the_summaries_of_a_step_stay_below_the_limit() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("summary.md");
    std::fs::write(&path, "No line end").unwrap();
    for report in [large(40, 2_000), large(5_000, 0), large(3, 10), sound()] {
        github::append_summary(&path, &report).unwrap();
        let written = std::fs::read_to_string(&path).unwrap();
        assert!(written.len() <= 1 << 20, "{}", written.len());
        for (begin, end) in [("<details>", "</details>"), ("<summary>", "</summary>"), ("<pre>", "</pre>")] {
            assert_eq!(written.matches(begin).count(), written.matches(end).count(), "{begin}");
        }
    }
    let written = std::fs::read_to_string(&path).unwrap();
    assert!(written.starts_with("No line end\n\n## ❌"), "{}", &written[..100]);
    assert!(written.contains("proofmark replay large-0</pre>"));
    assert!(written.contains(" more counterexamples omitted: GitHub’s limit is 1 MiB."));

    let summary = github::summary(&large(5_000, 0));
    assert!(summary.len() < 1 << 20 && summary.contains(" more lines omitted"), "{}", summary.len());
    assert!(summary.contains("proofmark replay large-0</pre>"), "lists leave room for counterexamples");
}

/// GitLab shows the content of `failure`, but not its attributes.
#[test]
fn every_failure_has_its_reason_in_its_content() {
    for report in [mixed(), interrupted(), partly_judged()] {
        let xml = junit::xml(&report);
        assert!(xml.contains("<failure "));
        for failure in xml.split("<failure ").skip(1) {
            let (attributes, rest) = failure.split_once('>').unwrap();
            let message = attributes.split("message=\"").nth(1).and_then(|rest| rest.split('"').next()).unwrap();
            assert!(rest.starts_with(message), "{message}: {rest}");
        }
    }
}

/// The characters of XML 1.0 are tab, LF, CR, and all from U+0020 but surrogates, U+FFFE and U+FFFF.
#[test]
fn characters_that_xml_forbids_are_written_out() {
    let mut report = sound();
    let property = &mut report.checks[0].judgement.properties[0];
    property.verdict = PropertyVerdict::Violated;
    property.name = "a\0b\u{1b}]0;c\u{ffff}d\u{85}e\tf".into();
    let xml = junit::xml(&report);
    assert!(xml.contains("a\\u{0}b\\u{1b}]0;c\\u{ffff}d\\u{85}e    f"), "{xml}");
    let allowed = |c: char| matches!(c, '\n' | ' '..='\u{fffd}' | '\u{10000}'..);
    assert!(xml.chars().all(allowed));
}
