//! Disk and clock faults, for nodes that make all kinds of system call.

use nix::libc;
use proofmark_faults::{Plan, Report, Verdict};
use proofmark_scenario::FaultKind;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch};
use std::collections::BTreeMap;
use std::{fs, thread};
use tempfile::TempDir;

/// A run whose nodes are the functions of `calls.py`.
struct Outcome {
    report: Report,
    saved: TempDir,
}

impl Outcome {
    /// Takes faults without their hosts, which are all nodes.
    fn of(nodes: &[&str], faults: &[&str]) -> Self {
        Self::run(STRICT, nodes, faults, 500, &[])
    }

    /// Also takes lines of the table `[faults]`. The run ends with its last fault, so it may be vacuous.
    fn brief(settings: &str, nodes: &[&str], faults: &[&str]) -> Self {
        Self::run(settings, nodes, faults, 0, &[])
    }

    fn run(settings: &str, nodes: &[&str], faults: &[&str], after_faults_ms: u64, accepted: &[&str]) -> Self {
        let file = format!(
            r#"
            [nodes]
            names = {nodes:?}
            files.f = "old"
            start = ["python3", "-S", "calls.py", "{{name}}", "{{dir}}", "{{shared}}"]
            ready = ["test", "-e", "{{shared}}/{{name}}"]
            [client]
            count = 1
            command = ["sh", "-c", "while read -r _; do echo '{{\"type\":\"ok\",\"value\":'$((n += 1))'}}'; done"]
            [workload]
            name = "unique-ids"
            [faults]
            {settings}
            timeout = "20s"
            "#
        );
        let mut test = crate::fixtures::parse(&file, &[]).unwrap();
        test.accept(accepted.iter().copied());
        let with_hosts = |fault: &&str| {
            let hosts = if [TORN_WRITE, DISCARDING_SYNC].contains(fault) { &[] } else { nodes };
            format!(r#"{{{fault},"hosts":{hosts:?}}}"#)
        };
        let faults: Vec<_> = faults.iter().map(with_hosts).collect();
        let mut plan =
            Plan::from_json(&format!(r#"{{"version":7,"seed":1,"duration_ms":1,"faults":[{}]}}"#, faults.join(",")))
                .unwrap();
        plan.reordering = plan.faults.iter().any(|fault| fault.kind == FaultKind::TornWrite);
        plan.duration_ms = plan.faults.iter().map(|fault| fault.end_ms).max().unwrap() + after_faults_ms;
        let (run, saved) = (test.run(&plan, &()).unwrap(), TempDir::new().unwrap());
        run.save_directories(&run.save(saved.path(), "run").unwrap()).unwrap();
        Self { report: run.report, saved }
    }

    /// Returns a text such as `f=old g=new`.
    fn files(&self, node: &str) -> String {
        let entries = fs::read_dir(self.saved.path().join("run/nodes").join(node)).unwrap().map(Result::unwrap);
        let files: BTreeMap<_, _> = entries.map(|it| (it.file_name(), fs::read_to_string(it.path()))).collect();
        let show = |(name, text): (std::ffi::OsString, Result<_, _>)| format!("{}={}", name.display(), text.unwrap());
        files.into_iter().map(show).collect::<Vec<_>>().join(" ")
    }

    /// Returns the rest of each line of a node's log that has this word.
    fn lines(&self, node: &str, word: &str) -> Vec<String> {
        let log = fs::read_to_string(self.saved.path().join(format!("run/logs/{node}.log"))).unwrap();
        log.lines().filter_map(|line| Some(line.split_once(word)?.1.trim().to_owned())).collect()
    }
}

/// Returns a short pause that holds up the plan just before `end_ms`, until the node has logged these words since the
/// last start or end of a fault.
fn await_line(words: &str, end_ms: u64) -> String {
    format!(r#""kind":"pause","start_ms":{},"end_ms":{end_ms},"step":"{words}""#, end_ms - 1)
}

#[test]
fn a_crash_undoes_every_kind_of_change_and_keeps_what_any_kind_of_sync_has_covered() {
    needs_python_and_ptrace!();
    let expected = [
        ("writes", "f=old"),
        ("sizes", "f=old"),
        ("names", "f=old"),
        ("syncs", "f=ned"),
        ("child", "f=old g=new"),
        ("dsync", "f=ned"),
        ("syncfs", "g=new"),
        ("mapped", "f=ned"),
        ("hostile", "f=ned"),
        ("relinked", "g=new"),
        ("unnamed", "f=old g=new"),
    ];
    // The kill leaves the changes unsynced. The crash lasts until the run has enough successes not to be vacuous.
    let faults = [
        r#""kind":"kill","start_ms":0,"end_ms":1"#,
        r#""kind":"crash","start_ms":1,"end_ms":60000,"pace":{"end_after":5}"#,
    ];
    let outcome = Outcome::of(&expected.map(|(node, _)| node), &faults);
    assert_eq!(outcome.report.verdict(), Verdict::Ok, "{}", outcome.report);
    assert_eq!(expected.map(|(node, _)| (node, outcome.files(node))), expected.map(|(node, it)| (node, it.to_owned())));
    let losses = outcome.report.json()["faults"][1]["losses"].to_string();
    assert!(losses.contains(r#""syncs lost the bytes 2..3 of f""#), "{losses}");
    assert!(losses.contains(r#""syncfs lost the removal of g""#), "{losses}");
}

#[test]
fn a_sync_covers_no_more_than_it_promises() {
    needs_python_and_ptrace!();
    let expected = [
        ("dsync_elsewhere", "f=oldnew"),
        ("msync_elsewhere", "f=oldnew"),
        ("msync_private", "f=old"),
        ("syncfs_elsewhere", "f=old"),
        ("rename_from_outside", "f=old"),
    ];
    let outcome = Outcome::brief(STRICT, &expected.map(|(node, _)| node), &[CRASH]);
    for (node, files) in expected {
        assert_eq!(outcome.files(node).replace('\0', ""), files, "{node}");
    }
}

/// The nodes repeat their calls until the crash stops them, since ext4 would commit them after some seconds.
#[test]
fn ext4_keeps_a_rename_only_after_a_commit_and_without_the_unsynced_data() {
    needs_python_and_ptrace!();
    let crash = r#""kind":"crash","start_ms":0,"end_ms":1,"step":"after a sync""#;
    assert_eq!(Outcome::brief("", &["rename_unsynced"], &[crash]).files("rename_unsynced"), "f=\0\0\0");
    for (node, is_lost) in [("rename_and_fdatasync", true), ("rename_and_fsync", false)] {
        let losses = Outcome::brief("", &[node], &[crash]).report.json()["faults"][0]["losses"].to_string();
        assert_eq!(losses.contains("the rename of"), is_lost, "{node}: {losses}");
    }
}

#[test]
fn a_crash_tears_a_sector_only_if_sectors_are_not_atomic() {
    needs_python_and_ptrace!();
    let nodes = ["sector1", "sector2", "sector3", "sector4", "sector5", "sector6"];
    for (setting, tears) in [("", false), ("atomic_sectors = false", true)] {
        let outcome = Outcome::brief(&format!("{STRICT}\n{setting}"), &nodes, &[TORN_WRITE, CRASH]);
        let files = nodes.map(|node| outcome.files(node));
        assert_eq!(files.iter().any(|text| text != "f=old" && text != "f=new"), tears, "{files:?}");
    }
}

#[test]
fn a_full_disk_refuses_only_what_needs_more_space_than_is_free() {
    needs_python_and_ptrace!();
    let full_disk = r#""kind":"full-disk","start_ms":0,"end_ms":2,"free_bytes":10"#;
    let outcome = Outcome::brief(STRICT, &["fills"], &[full_disk, &await_line("attempt freed", 2)]);
    let expected = [
        "create ok",
        "append 10",
        "append ENOSPC",
        "create ENOSPC",
        "hole ENOSPC",
        "reserved 3",
        "overwrite 3",
        "freed 3",
    ];
    assert_eq!(outcome.lines("fills", "attempt"), expected);
}

#[test]
fn one_sync_fails_and_discards_its_data_on_request() {
    needs_python_and_ptrace!();
    let failure = r#""kind":"failing-disk","start_ms":0,"end_ms":1500,"failing_call":2"#;
    let retry: &str = &await_line("the retry has", 1_500);
    for (faults, result) in [(&[failure, retry][..], "kept"), (&[DISCARDING_SYNC, failure, retry], "lost")] {
        let outcome = Outcome::brief(STRICT, &["retries"], faults);
        assert_eq!(outcome.lines("retries", "the retry has"), [result]);
        let losses = outcome.report.json()["faults"][0]["losses"].to_string();
        assert_eq!(losses.contains("lost the bytes 0..3 of f in a failed sync"), result == "lost", "{losses}");
    }
}

#[test]
fn a_write_is_seen_through_any_descriptor() {
    needs_python_and_ptrace!();
    let files = Outcome::brief(STRICT, &["copies"], &[CRASH]).files("copies");
    assert!(files.starts_with("f=old n0= ") && files.ends_with(" n99=") && !files.contains('x'), "{files}");
}

#[test]
fn a_traced_node_gets_its_signals_and_the_report_names_what_evades_the_disk() {
    needs_python_and_ptrace!();
    let faults = [r#""kind":"pause","start_ms":0,"end_ms":1"#, r#""kind":"crash","start_ms":1,"end_ms":2"#];
    let outcome = Outcome::of(&["uring", "signals", "outside", "passes"], &faults);
    assert_eq!(outcome.lines("uring", "result"), ["ENOSYS"]);
    assert_eq!(outcome.lines("signals", "result"), ["received"]);
    let text = outcome.report.to_string();
    assert_eq!(outcome.report.verdict(), Verdict::Incomplete, "{text}");
    assert!(text.contains("has sent a descriptor"), "{text}");
    assert!(text.contains("/data, which is not in its directory") && text.contains("uring got `ENOSYS`"), "{text}");
    assert!(text.contains("--accept refused-io"), "{text}");
}

#[test]
fn only_the_ring_that_libuv_uses_for_epoll_is_no_gap() {
    needs_python_and_ptrace!();
    let outcome = Outcome::brief(STRICT, &["libuv_epoll", "libuv_files", "large_ring"], &[CRASH]);
    assert_eq!(outcome.lines("libuv_epoll", "result"), ["ENOSYS"]);
    let text = outcome.report.to_string();
    let is_refused = |node: &str| text.contains(&format!("{node} got `ENOSYS`"));
    assert_eq!(["libuv_epoll", "libuv_files", "large_ring"].map(is_refused), [false, true, true], "{text}");
}

#[test]
fn a_crash_hits_just_before_or_after_a_sync_or_a_rename() {
    needs_python_and_ptrace!();
    for (step, last_line, renames) in [
        ("before a sync", "renamed", 0),
        ("after a sync", "renamed", 0),
        ("before a rename", "synced", 0),
        ("after a rename", "synced", 1),
    ] {
        let fault = format!(r#""kind":"crash","start_ms":300,"end_ms":301,"step":"{step}""#);
        let outcome = Outcome::brief(STRICT, &["replaces"], &[&fault]);
        let fault = &outcome.report.json()["faults"][0];
        assert_eq!(fault["step"], step);
        let [synced, renamed] = ["synced", "renamed"].map(|word| outcome.lines("replaces", word).len());
        assert_eq!(synced - renamed, usize::from(last_line == "synced"), "{step}");
        let losses = fault["losses"].to_string();
        assert_eq!(losses.matches("the rename of").count(), (renamed + renames).min(256), "{step}: {losses}");
        assert_eq!(losses.contains("the bytes"), step == "before a sync", "{step}: {losses}");
    }
}

#[test]
fn a_disk_fails_fills_up_and_is_slow() {
    needs_python_and_ptrace!();
    let faults = [
        r#""kind":"failing-disk","start_ms":0,"end_ms":1000"#,
        &await_line("write EIO", 400),
        &await_line("sync EIO", 800),
        r#""kind":"full-disk","start_ms":1000,"end_ms":1500"#,
        // The disk stays full until a write has failed.
        r#""kind":"slow-disk","start_ms":1499,"end_ms":2000,"amount_ms":50,"step":"write ENOSPC""#,
    ];
    let outcome = Outcome::brief(STRICT, &["errors"], &faults);
    assert!(outcome.report.to_string().contains("faults: 5, of which 5 had an effect"), "{}", outcome.report);
    for (call, expected) in [("write", &["EIO", "ENOSPC"][..]), ("sync", &["EIO"])] {
        let mut errors = outcome.lines("errors", call);
        errors.dedup();
        assert_eq!(errors, expected);
    }
}

#[test]
fn clocks_jump_for_a_node_and_its_children_and_deadlines_move_with_them() {
    needs_python_and_ptrace!();
    let faults = [
        r#""kind":"clock-drift","start_ms":0,"end_ms":500"#,
        r#""kind":"clock-jump","start_ms":500,"end_ms":500,"amount_ms":3600000"#,
        &await_line("all clocks are ahead", 600),
        r#""kind":"wall-clock-jump","start_ms":700,"end_ms":900,"amount_ms":10800000,"backward":true"#,
        &await_line("the wall clock is behind", 800),
    ];
    let hours = Outcome::of(&["clocks"], &faults).lines("clocks", "hours");
    assert!(["1 1 1 1 1 1", "1 -2 -2 -2 -2 -2"].iter().all(|line| hours.iter().any(|it| it == line)), "{hours:?}");
}

#[test]
fn a_wait_for_an_absolute_time_follows_a_jump_of_the_wall_clock() {
    needs_python_and_ptrace!();
    let wakeups = |node, jump: &str, end_ms: u64| {
        let pause = r#""kind":"pause","start_ms":0,"end_ms":1"#;
        let jump = format!(r#""kind":"wall-clock-jump","start_ms":100,"end_ms":2100,"amount_ms":3600000{jump}"#);
        let ended = await_line("all waits have ended", end_ms);
        let mut lines = Outcome::brief(STRICT, &[node], &[pause, &jump, &ended]).lines(node, "woke");
        lines.sort();
        assert!(lines.remove(0).starts_with("cancel ECANCELED"));
        lines
    };
    let expected = ["futex -1 due", "sleep 0 due", "timer 1 due"];
    // The waits end during a forward jump, and after a backward one.
    assert_eq!(wakeups("deadlines1800", "", 2_100), expected);
    assert_eq!(wakeups("deadlines2", r#","backward":true"#, 2_200), expected);
}

#[test]
fn a_timer_that_cannot_be_moved_is_a_gap() {
    needs_python_and_ptrace!();
    // Only the first node has a timer of the wall clock. The jump waits for answers, however slow the machine is.
    let run = |error, accepted: &[&str]| {
        let jump = r#""kind":"wall-clock-jump","start_ms":60000,"end_ms":120000,"amount_ms":1000,
                      "pace":{"ready":true,"start_after":10,"end_after":50}"#;
        without_pidfd_getfd(error, || Outcome::run(STRICT, &["deadlines1800", "clocks"], &[jump], 0, accepted).report)
    };

    // A container refuses the call with the first error, and SELinux or AppArmor with the second.
    for error in [libc::EPERM, libc::EACCES] {
        let report = run(error, &[]);
        let text = report.to_string();
        assert_eq!(report.verdict(), Verdict::Incomplete, "{text}");
        assert!(text.contains("a timerfd of deadlines1800 has not") && !text.contains("timerfd of clocks"), "{text}");
        assert!(text.contains("If this is intended, add `--accept unmoved-timer`."), "{text}");
    }

    let accepted = run(libc::EPERM, &["unmoved-timer"]);
    assert_eq!(accepted.verdict(), Verdict::Ok, "{accepted}");
    assert!(accepted.to_string().contains("accepted: a timerfd of deadlines1800"), "{accepted}");
}

/// Runs a function on a new thread. There, and in all that it starts, `pidfd_getfd` fails with this error.
fn without_pidfd_getfd(error: i32, run: impl FnOnce() -> Report + Send) -> Report {
    let calls = BTreeMap::from([(libc::SYS_pidfd_getfd, Vec::new())]);
    let refusal = SeccompAction::Errno(error.cast_unsigned());
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, refusal, TargetArch::x86_64).unwrap();
    let filtered = || {
        seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
        run()
    };
    thread::scope(|scope| scope.spawn(filtered).join().unwrap())
}

const STRICT: &str = r#"durability = "strict""#;
const CRASH: &str = r#""kind":"crash","start_ms":0,"end_ms":1"#;
const TORN_WRITE: &str = r#""kind":"torn-write","start_ms":0,"end_ms":0"#;
const DISCARDING_SYNC: &str = r#""kind":"discarding-sync","start_ms":0,"end_ms":0"#;
