//! Judges records that are written by hand.

use super::Report;
use crate::record::{Death, HostLog, InjectedFault, LeftOut, Record};
use proofmark_base::Verdict;
use proofmark_base::gaps::{Accepted, Spelling};
use proofmark_history::{Anomaly, CheckResult, HistoryBuilder, Limits, Outcome, Place, Validity, Value};
use proofmark_scenario::run::{Failure, Rule};
use proofmark_scenario::{Fault, FaultKind, Workload, workload};
use std::time::Duration;

fn fault(kind: FaultKind, start_ms: u64, end_ms: u64, had_effect: bool) -> InjectedFault {
    let mut fault = Fault::new(kind, start_ms, end_ms);
    fault.hosts = vec!["n1".to_owned()];
    InjectedFault::new(fault, Duration::from_millis(start_ms), Duration::from_millis(end_ms), had_effect)
}

/// Returns a run with a kill from 100 to 200 ms. Each operation has a client, a function, a time and an outcome.
fn record(operations: impl IntoIterator<Item = (i64, &'static str, i64, Outcome)>) -> Record {
    let mut history = HistoryBuilder::new();
    for (client, function, ms, outcome) in operations {
        let at = |ms| Place::new(None, Some(ms * 1_000_000));
        let operation = history.invoke(client, function, Value::map([("client", client)]), at(ms));
        history.complete(operation, outcome, Value::NIL, at(ms + 1 + ms % 7 * (ms % 11)));
    }
    Record {
        name: "test.toml".to_owned(),
        workload: "lock".to_owned(),
        seed: 7,
        nodes: ["n1", "n2", "n3"].map(String::from).into(),
        clients: vec![("client-0".to_owned(), Some("n1".to_owned())), ("client-1".to_owned(), None)],
        known_nodes: vec![vec!["n1".to_owned()], ["n1", "n2", "n3"].map(String::from).into()],
        history: history.finish(),
        faults: vec![fault(FaultKind::Kill, 100, 200, true)],
        timeout: Duration::from_secs(1),
        faults_end: Duration::from_millis(200),
        expects_faults: true,
        accepted: Accepted::new(Spelling::Flag),
        ..Record::default()
    }
}

fn no_resets() -> Vec<LeftOut> {
    vec![LeftOut { kinds: vec!["reset".to_owned()], reason: "it is a test".to_owned(), remedy: "" }]
}

/// Returns a run with a read and a write every 77 ms, in which the writes from 100 to 300 ms are lost.
fn healthy() -> Record {
    let write = |ms| (0, "write", ms, if (100..300).contains(&ms) { Outcome::Info } else { Outcome::Ok });
    record((0..40).flat_map(|turn| [write(77 * turn), (1, "read", 77 * turn, Outcome::Ok)]))
}

fn stall(has_worked: bool) -> Failure {
    Failure::new(Rule::Recovery { has_worked }, String::new())
}

fn exit_code(change: impl FnOnce(&mut Record)) -> u8 {
    let mut record = healthy();
    change(&mut record);
    Report::new(record).verdict().exit_code()
}

#[test]
fn the_worst_finding_is_the_verdict() {
    let anomaly = |name| CheckResult::of(vec![Anomaly::new(name).sentence("It is wrong.", &[3])]);
    let death = || vec![Death { node: "n1".to_owned(), at: Duration::ZERO, status: String::new(), was_killed: false }];
    assert_eq!(exit_code(|_| ()), 0);
    assert_eq!(exit_code(|it| it.deaths = death()), 12);
    assert_eq!(exit_code(|it| it.unrecovered = Some(stall(true))), 13);
    assert_eq!(exit_code(|it| it.bypasses_disks = true), 21);
    assert_eq!(exit_code(|it| it.left_out = no_resets()), 20);
    assert_eq!(exit_code(|it| it.truncated = Some(String::new())), 20);
    assert_eq!(exit_code(|it| it.checked = CheckResult::undecided("")), 20);
    assert_eq!(exit_code(|it| (it.is_interrupted, it.unrecovered) = (true, Some(stall(true)))), 130);
    assert_eq!(exit_code(|it| (it.is_interrupted, it.checked) = (true, anomaly("not-linearizable"))), 12);
    assert_eq!(exit_code(|it| (it.is_interrupted, it.checked) = (true, anomaly("lost-element"))), 130);
    assert_eq!(exit_code(|it| it.checked = anomaly("lost-element")), 12);
    for (validity, verdict) in [(Validity::Violated, Verdict::Diverged), (Validity::Undecided, Verdict::Incomplete)] {
        let mut report = Report::new(Record { bypasses_links: true, ..healthy() });
        report.add_trace(validity, "");
        assert_eq!(report.verdict(), verdict);
    }
}

#[test]
fn a_name_accepts_only_its_own_gap() {
    let judge = |names: &[&str]| {
        let mut record = Record { left_out: no_resets(), bypasses_disks: true, ..healthy() };
        record.accepted.extend(names.iter().copied());
        Report::new(record)
    };
    let refused = judge(&["missing-fault:crash"]);
    assert_eq!(refused.verdict(), Verdict::Incomplete);
    assert!(refused.to_string().contains("`--accept missing-fault:reset --accept unused-directory`"), "{refused}");
    assert_eq!(judge(&["missing-fault:reset"]).verdict(), Verdict::Vacuous);

    let accepted = judge(&["missing-fault", "unused-directory"]);
    assert_eq!(accepted.verdict(), Verdict::Ok);
    assert!(accepted.to_string().contains("note: accepted: no node wrote to a file"), "{accepted}");
}

#[test]
fn a_run_is_vacuous_only_if_it_tested_nothing() {
    let idle = |end_ms| fault(FaultKind::Partition, 100, end_ms, false);
    assert_eq!(exit_code(|it| it.faults.push(idle(9_000))), 0);
    assert_eq!(exit_code(|it| it.faults.extend([idle(300), idle(400)])), 0);
    assert_eq!(exit_code(|it| it.faults.extend([idle(2_000), idle(2_000)])), 21);
    assert_eq!(exit_code(|it| it.faults = vec![idle(300)]), 21);
    assert_eq!(exit_code(|it| it.faults.clear()), 21);
    assert_eq!(exit_code(|it| (it.faults, it.expects_faults) = (Vec::new(), false)), 0);
    assert_eq!(exit_code(|it| it.checked = CheckResult::vacuous("")), 21);
    assert_eq!(exit_code(|it| it.bypasses_links = true), 21);
    let down_until = |end_ms: u64| {
        let outcome = |ms| if (100..end_ms.cast_signed()).contains(&ms) { Outcome::Info } else { Outcome::Ok };
        let mut record = record((0..100).map(|turn| (0, "write", 77 * turn, outcome(77 * turn))));
        record.faults.push(fault(FaultKind::Pause, 5_500, 6_000, true));
        Report::new(Record { faults_end: Duration::from_secs(6), ..record })
    };
    assert_eq!([down_until(5_000).verdict(), down_until(6_000).verdict()], [Verdict::Ok, Verdict::Vacuous]);
    let with_acquires = |granted: i64| {
        let acquire = |ms| (0, "acquire", ms, if ms < granted { Outcome::Ok } else { Outcome::Fail });
        record((100..900).flat_map(|ms| [acquire(ms), (1, "read", ms, Outcome::Ok)]))
    };
    assert_eq!(Report::new(with_acquires(101)).verdict(), Verdict::Ok);
    assert!(Report::new(with_acquires(0)).to_string().contains("\n  None of the 800 `acquire` requests succeeded."));
    let never_worked = Record { unrecovered: Some(stall(false)), ..record([(0, "read", 0, Outcome::Info)]) };
    assert_eq!(Report::new(never_worked).verdict(), Verdict::Vacuous);
    assert!(Report::new(record([])).page().contains("vacuous"));
}

#[test]
fn a_fault_in_a_long_outage_keeps_no_promise() {
    use FaultKind::{Kill, Partition, Pause};
    let down_until = |end_ms: i64| {
        let outcome = |ms| if (100..end_ms).contains(&ms) { Outcome::Info } else { Outcome::Ok };
        let mut record = record((0..100).map(|turn| (0, "write", 77 * turn, outcome(77 * turn))));
        record.faults.extend([fault(Partition, 1_500, 1_600, true), fault(Pause, 5_500, 6_000, true)]);
        Report::new(Record { faults_end: Duration::from_secs(6), ..record })
    };
    let kinds = |report: &Report| report.telling_faults().map(|it| it.fault.kind).collect::<Vec<_>>();

    let short = down_until(2_000);
    assert_eq!(kinds(&short), [Kill, Partition, Pause]);
    assert!(!short.to_string().contains("was down"), "{short}");
    let long = down_until(5_000);
    assert_eq!(kinds(&long), [Kill, Pause]);
    assert!(long.to_string().contains("so 1 of the faults hit a system that was down"), "{long}");
}

#[test]
fn the_gaps_of_a_trace_keep_their_lines() {
    let text = |validity, explanation| {
        let mut report = Report::new(healthy());
        report.add_trace(validity, explanation);
        report.to_string()
    };
    assert!(text(Validity::Undecided, "A gap.\nAccept it.").contains("undecided. A gap.\n  Accept it.\n"));
    assert!(text(Validity::Valid, "accepted: a gap").contains("note: accepted: a gap"));
}

#[test]
fn waits_for_a_processor_do_not_count_towards_progress() {
    // There is a fault from 1 to 3 s. Writes fail from its start, and n2 waits for a processor until 2.5 s.
    let judge = |served_ms: i64, delay_ms| {
        let outcome = |ms| if (1_000..served_ms).contains(&ms) { Outcome::Fail } else { Outcome::Ok };
        let mut record = record((0..50).map(|turn| (1, "write", 77 * turn, outcome(77 * turn))));
        record.faults = vec![fault(FaultKind::Kill, 1_000, 3_000, true)];
        record.delays.add(Duration::from_millis(900), "n3", Duration::from_millis(900));
        record.delays.add(Duration::from_millis(2_500), "n2", Duration::from_millis(delay_ms));
        Report::new(Record { progress: Some(Duration::from_secs(1)), faults_end: Duration::from_secs(3), ..record })
    };
    assert_eq!(judge(2_600, 1_500).verdict(), Verdict::Ok);
    assert_eq!(judge(3_000, 500).verdict(), Verdict::NotRecovered);
    let starved = judge(3_000, 1_500);
    assert_eq!(starved.verdict(), Verdict::Incomplete);
    assert!(starved.to_string().contains("n2, waited 1.5 s for a processor"), "{starved}");
}

#[test]
fn progress_is_judged_only_if_a_connected_majority_was_asked() {
    use FaultKind::{Kill, Partition, PauseClient};
    // From 1 to 3 s, there is a fault, and each write of this client fails.
    let judge = |kind, hosts: &[&str], peers: &[&str], client: i64, last_attempt_ms: i64| {
        let write = |ms| (client, "write", ms, if (1_000..3_000).contains(&ms) { Outcome::Fail } else { Outcome::Ok });
        let times = (0..50).map(|turn| 77 * turn).filter(|ms| !(last_attempt_ms..3_000).contains(ms));
        let mut record = record(times.flat_map(|ms| [write(ms), (1, "read", ms, Outcome::Ok)]));
        record.faults = vec![fault(kind, 1_000, 3_000, true)];
        record.faults[0].fault.hosts = hosts.iter().map(|&name| name.to_owned()).collect();
        record.faults[0].fault.peers = peers.iter().map(|&name| name.to_owned()).collect();
        Report::new(Record { progress: Some(Duration::from_secs(1)), faults_end: Duration::from_secs(3), ..record })
    };
    let stalled = judge(Kill, &["n1"], &[], 1, 3_000);
    let expected = "\
violated: progress, in test.toml with the workload lock and the seed 7
  No update succeeded from 1.000 s to 3.000 s, although `progress` allows only 1s.
  Each of n2, n3 was in a connected majority, and clients kept asking.
  All that time, there was a kill of n1.
";
    assert!(stalled.to_string().starts_with(expected), "{stalled}");
    assert_eq!(stalled.verdict().exit_code(), 13);
    assert!(judge(Partition, &["n1"], &["n2"], 1, 3_000).to_string().contains("Each of n1, n2, n3 was"));
    for excused in [
        judge(Kill, &["n1", "n2"], &[], 1, 3_000),
        judge(Partition, &["n1"], &["n2", "n3", "client-1"], 1, 3_000),
        judge(PauseClient, &["client-0"], &[], 1, 3_000),
        // Only n1 has a client that writes.
        judge(Kill, &["n3"], &[], 0, 3_000),
        judge(Kill, &["n1"], &[], 1, 1_600),
    ] {
        assert_eq!(excused.verdict(), Verdict::Ok, "{excused}");
        assert!(excused.to_string().contains("note: Progress was not checked"), "{excused}");
    }
}

#[test]
fn a_client_that_waits_for_an_old_request_and_then_succeeds_at_once_shows_no_stall() {
    let writes = [(700, Outcome::Ok), (1_050, Outcome::Info), (2_800, Outcome::Ok), (2_900, Outcome::Ok)];
    let reads = (0..40).map(|turn| (0, "read", 77 * turn, Outcome::Ok));
    let mut operations: Vec<_> = reads.chain(writes.map(|(ms, outcome)| (1, "write", ms, outcome))).collect();
    operations.sort_by_key(|&(_, _, ms, _)| ms);
    let mut record = record(operations);
    record.faults = vec![fault(FaultKind::Pause, 1_000, 3_000, true)];
    let limit = Some(Duration::from_millis(1_500));
    let report = Report::new(Record { progress: limit, faults_end: Duration::from_secs(3), ..record });
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

#[test]
fn a_loss_is_dated_by_the_first_read_that_shows_it() {
    let mut history = HistoryBuilder::new();
    let empty = Value::list([0; 0]);
    for (ms, function, input, output) in [
        (50, "add", Value::from(1), Value::from(1)),
        (300, "read", Value::NIL, empty.clone()),
        (5_000, "read", Value::NIL, empty),
    ] {
        let at = |ms: i64| Place::new(None, Some(ms * 1_000_000));
        let operation = history.invoke(0, function, input, at(ms));
        history.complete(operation, Outcome::Ok, output, at(ms + 1));
    }
    let mut record = Record { history: history.finish(), ..healthy() };
    record.checked = workload::set().check(&record.history, &Limits::default()).unwrap();
    record.faults.push(fault(FaultKind::Pause, 1_000, 2_000, true));
    let report = Report::new(record);
    assert_eq!((report.rule(), report.json()["findings"][0]["at_ms"].as_u64()), (Some("lost-element"), Some(301)));
    assert!(report.to_string().contains("kill of n1, until") && !report.to_string().contains("pause of"), "{report}");
}

#[test]
fn reads_do_not_count_as_recovery() {
    let json = Report::new(healthy()).json();
    assert_eq!([&json["recovery_ms"], &json["faults"][0]["recovery_ms"]], [309 - 200; 2]);
    assert_eq!([&json["longest_outage_ms"], &json["faults"][0]["outage_ms"]], [309 - 78; 2]);
    assert_eq!(json["functions"]["write"]["info"], 2);
}

#[test]
fn two_holders_are_explained_and_drawn() {
    let operations = [(0, "acquire", 77), (1, "acquire", 154), (1, "hold", 231), (0, "hold", 308), (0, "release", 385)];
    let operations = operations.into_iter().chain([(1, "release", 462)]);
    let mut record = record(operations.map(|(client, function, ms)| (client, function, ms, Outcome::Ok)));
    record.checked = workload::lock().check(&record.history, &Limits::default()).unwrap();
    let mut report = Report::new(record);
    report.set_repeat("again".to_owned());
    let expected = "\
violated: two-holders, in test.toml with the workload lock and the seed 7
  Client 0 acquired the lock at operation 1, and still believed that it held it at operation 4.
  Client 1 acquired the lock at operation 2, and still believed that it held it at operation 3.
  These two periods overlap, so clients 0 and 1 held the lock at the same time.
The main events before it:
    0.077 s  operation 1 of process 0 (client-0 at n1), ok: acquire {client 0}
    0.100 s  kill of n1, until 0.200 s
";
    let (text, page) = (report.to_string(), report.page());
    assert!(text.starts_with(expected) && text.ends_with("tries:\n  again"), "{text}");
    assert_eq!(page.matches(r#"<path class="holder""#).count(), 2);
    assert!(page.contains("<title>for at least 0.076 s</title>") && page.contains("srcdoc="));
}

#[test]
fn text_of_programs_stays_text_and_a_long_run_has_a_small_page() {
    let markup = "</pre><script>\u{1b}[2J\n".to_owned();
    let mut record =
        record((0..100_000).map(|ms| (ms % 5, "write", ms, crate::record::OUTCOMES[usize::from(ms % 3 == 0)])));
    record.errors = (0..100_000).map(|index| (index, format!("{markup}{index}"))).collect();
    record.checked = CheckResult::of(vec![Anomaly::new("stale").sentence(&markup, &[7, 50_000])]);
    let lines = (0..10_000).map(|ms| (Duration::from_millis(10 * ms), format!("{markup}line {ms}."))).collect();
    record.logs = vec![HostLog { host: markup.clone(), lines, omitted: 0, omitted_after: 0 }];
    (record.name, record.faults[0].fault.hosts) = (markup.clone(), vec![markup]);
    let report = Report::new(record);
    let page = report.page();
    assert!(!page.contains("<script") && !report.to_string().contains('\u{1b}'));
    assert!(page.contains("line 5000.") && page.contains("line 5010.") && !page.contains("line 9000."));
    assert!(page.len() < 500_000, "{}", page.len());
}
