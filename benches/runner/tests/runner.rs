//! The runner as a program: on saved runs, and with a script in the place of cargo.

use proofmark_bench_runner::{Measurement, json};
use std::fs;
use std::process::Command;
use tempfile::TempDir;

struct Bench(TempDir);

struct Output {
    code: i32,
    out: String,
    err: String,
}

impl Bench {
    fn new() -> Self {
        Self(TempDir::new().unwrap())
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    /// Runs with no other programs on the `PATH` than those of the test.
    fn run(&self, arguments: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_proofmark-bench-runner"));
        command.current_dir(&self.0).env("PATH", self.0.path()).env("CARGO", self.0.path().join("cargo"));
        let output = command.args(["--output", "runs"]).args(arguments.split_whitespace()).output().unwrap();
        let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        Output { code: output.status.code().unwrap(), out, err }
    }

    fn compare(&self, before: &str, now: &str) -> Output {
        self.write("before.jsonl", before);
        self.write("now.jsonl", now);
        self.run("--from now.jsonl --baseline before.jsonl")
    }
}

/// Returns the lines of a group. Each subject has the values of its runs.
fn lines(metric: &str, subjects: &[(&str, &[f64])]) -> String {
    let line = |(subject, runs): &(&str, &[f64])| {
        json!(Measurement::of("b", subject, json!({ "threads": 2 }), metric, runs.to_vec())).to_string() + "\n"
    };
    subjects.iter().map(line).collect()
}

fn saved(machine: &str, metric: &str, subjects: &[(&str, &[f64])]) -> String {
    let header = json!({ "version": 1, "started": "2026-01-01T00:00:00Z", "commit": "abc", "machine": machine });
    format!("{header}\n{}", lines(metric, subjects))
}

#[test]
fn tables_have_ratios_and_keep_repeated_measurements_apart() {
    let bench = Bench::new();
    let rates = lines("states/s", &[("proofmark", &[3e7, 4e7, 4e7]), ("peer", &[1e7])]);
    let times = |ours, peer| lines("seconds", &[("proofmark", &[ours]), ("peer", &[peer])]);
    bench.write("run.jsonl", &(rates + &times(0.5, 1.0) + &times(3.0, 1.5)));
    assert_eq!(
        bench.run("--from run.jsonl").out,
        "b (threads = 2), states/s: more is better
  proofmark  ##############################      40.0 M  30.0 M to 40.0 M
  peer       ########                            10.0 M  10.0 M to 10.0 M  proofmark / it = 4.00
b (threads = 2), seconds: less is better
  proofmark  ###############                      0.500  0.500 to 0.500
  peer       ##############################        1.00  1.00 to 1.00  it / proofmark = 2.00
b (threads = 2), seconds: less is better
  proofmark  ##############################        3.00  3.00 to 3.00
  peer       ###############                       1.50  1.50 to 1.50  it / proofmark = 0.500
"
    );
}

#[test]
fn a_regression_is_a_clearly_worse_ratio_to_the_best_common_peer() {
    let bench = Bench::new();
    let before = [("proofmark", &[99.0, 101.0][..]), ("slow", &[1.0]), ("fast", &[50.0]), ("gone", &[90.0])];
    let cases: [(&str, &[f64], f64, i32); 7] = [
        ("states/s", &[79.0, 81.0], 50.0, 32),
        ("states/s", &[93.0, 95.0], 50.0, 0),
        ("states/s", &[70.0, 80.0, 100.0], 50.0, 0),
        ("states/s", &[49.0, 51.0], 25.0, 0),
        ("states/s", &[99.0, 101.0], 75.0, 32),
        ("states/s", &[200.0], 50.0, 0),
        ("seconds", &[200.0], 50.0, 32),
    ];
    for (metric, ours, fast, code) in cases {
        let now = saved("m", metric, &[("proofmark", ours), ("slow", &[1.0]), ("fast", &[fast]), ("new", &[500.0])]);
        let output = bench.compare(&saved("m", metric, &before), &now);
        assert_eq!(output.code, code, "{metric}, {ours:?}, {fast}: {}", output.err);
        assert_eq!(bench.read("runs/now.html").contains("Regressions"), code == 32);
    }
}

#[test]
fn figures_without_a_peer_are_compared_only_on_the_same_machine() {
    let bench = Bench::new();
    let run = |machine, value| saved(machine, "mistakes", &[("proofmark", &[value]), ("peer", &[0.0])]);
    assert_eq!(bench.compare(&run("m", 0.0), &run("m", 0.0)).code, 0);
    let worse = bench.compare(&run("m", 0.0), &run("m", 2.0));
    assert_eq!(worse.code, 32);
    assert!(worse.err.contains("Regression in b (threads = 2), mistakes: proofmark: from 0 to 2.00"), "{}", worse.err);
    let elsewhere = bench.compare(&run("laptop", 0.0), &run("m", 2.0));
    assert_eq!(elsewhere.code, 2);
    assert!(elsewhere.err.contains("Compared 0 of our 1") && elsewhere.err.contains("another machine (laptop)"));
}

#[test]
fn a_stopped_peer_is_no_yardstick_and_being_stopped_is_a_regression() {
    let bench = Bench::new();
    let run = |ours, peer| saved("m", "seconds", &[(ours, &[1.0]), ("peer, stopped", &[peer])]);
    assert_eq!(bench.compare(&run("proofmark", 120.0), &run("proofmark", 10.0)).code, 0);
    assert_eq!(bench.compare(&run("proofmark", 120.0), &run("proofmark, stopped early", 120.0)).code, 32);

    // Those runs have the older format, with the note in the subject.
    let stopped =
        Measurement::of("b", "proofmark", json!({ "threads": 2 }), "seconds", vec![1.0]).stopped(Some("stopped"));
    let now = saved("m", "seconds", &[]) + &json!(stopped).to_string();
    let output = bench.compare(&run("proofmark", 120.0), &now);
    assert!(output.code == 32 && output.out.contains("proofmark, stopped "), "{}", output.out);
}

#[test]
fn saved_runs_may_have_other_line_endings_and_errors_name_the_line() {
    let bench = Bench::new();
    let run = saved("m", "seconds", &[("proofmark", &[1.0])]);
    assert_eq!(bench.compare(&format!("\u{feff}{}", run.replace('\n', "\r\n\r\n")), &run).code, 0);
    for (baseline, cause) in [
        (format!("{run}{{"), "before.jsonl, line 3: not JSON"),
        (run.replace("\"version\":1", "\"version\":2"), "version 2"),
        (run.replace("\"low\":1.0", "\"low\":3.0"), "low <= median"),
        (String::new(), "no measurements"),
    ] {
        let output = bench.compare(&baseline, &run);
        assert!(output.code == 2 && output.err.contains(cause), "{}", output.err);
    }
}

#[test]
fn the_page_escapes_names() {
    let bench = Bench::new();
    bench.write("run.jsonl", &lines("seconds", &[("proofmark", &[1.0]), ("Mutex<HashMap>", &[4.0])]));
    assert_eq!(bench.run("--from run.jsonl").code, 0);
    let page = bench.read("runs/run.html");
    assert!(page.contains("Mutex&#60;HashMap&#62;") && !page.contains("<HashMap"));
    assert!(page.contains("class=\"dot\" style=\"left: 75%\"") && page.contains("width: 25%"), "{page}");
}

#[test]
fn a_run_is_exported_as_markdown_and_as_a_chart_of_its_rates() {
    let bench = Bench::new();
    let two_threads = lines("cycles/s", &[("proofmark", &[10.0]), ("Mutex<HashMap>", &[1.0])]);
    bench.write("run.jsonl", &two_threads);
    assert_eq!(bench.run("--from run.jsonl --markdown run.md").code, 0);
    assert!(bench.read("run.md").contains(r"| Mutex\<HashMap> | 1.00 | 1.00 to 1.00 | proofmark / it = 10.0 |"));

    bench.write("run.jsonl", &(two_threads.replace("\"threads\":2", "\"threads\":8") + &two_threads));
    assert_eq!(bench.run("--from run.jsonl --svg run.svg").code, 0);
    let image = bench.read("run.svg");
    assert!(image.contains("points=\"0,100 300,100 \"") && image.contains("Mutex&#60;HashMap&#62;"), "{image}");
}

#[test]
fn a_run_with_one_number_of_threads_is_drawn_as_ratios_to_the_best_peer() {
    let bench = Bench::new();
    bench.write("run.jsonl", &lines("seconds", &[("proofmark", &[4.0])]));
    let output = bench.run("--from run.jsonl --svg run.svg");
    assert!(output.code == 0 && output.err.contains("needs a figure of another tool"), "{}", output.err);

    let loss = lines("seconds", &[("proofmark", &[4.0]), ("slow", &[8.0]), ("Mutex<HashMap>", &[1.0])]);
    let win = lines("cycles/s", &[("proofmark", &[100.0]), ("slow", &[1.0])]);
    bench.write("run.jsonl", &(loss + &win));
    assert_eq!(bench.run("--from run.jsonl --svg run.svg").code, 0);
    let image = bench.read("run.svg");
    for part in [r#""behind" d="M0 11h-80v"#, "against Mutex&#60;HashMap&#62;", r#""ahead" d="M0 11h160v"#, ">100<"] {
        assert!(image.contains(part), "{part} is not in {image}");
    }
}

#[test]
fn the_chart_shows_the_default_search_of_a_test() {
    let bench = Bench::new();
    let rates = lines("states/s", &[("proofmark", &[1.0]), ("proofmark, as a test", &[8.0]), ("peer", &[2.0])]);
    bench.write("run.jsonl", &rates);
    assert_eq!(bench.run("--from run.jsonl --svg run.svg").code, 0);
    let image = bench.read("run.svg");
    assert!(image.contains("proofmark, as a test against peer") && image.contains(">4.00<"), "{image}");
}

/// This is one test, because a script cannot start while a process that another thread has forked holds it open.
#[cfg(unix)]
#[test]
fn suites_are_chosen_skipped_saved_and_compared() {
    use std::os::unix::fs::PermissionsExt;

    let bench = Bench::new();
    let script = r#"#!/bin/sh
        verb=$1; shift 3; echo "$verb $*" >>calls
        [ "$verb" = run ] || { echo '{"executable":"/built"}'; exit; }
        case "$*" in *"-- log"*) exit 1;; *check/none*) exit 2;; esac
        while read -r line; do echo "$line"; done <lines"#;
    bench.write("cargo", script);
    fs::set_permissions(bench.0.path().join("cargo"), fs::Permissions::from_mode(0o755)).unwrap();
    let measuring = |ours| bench.write("lines", &lines("states/s", &[("proofmark", &[ours]), ("peer", &[1.0])]));
    let run = |arguments| {
        bench.write("calls", "");
        (bench.run(arguments), bench.read("calls"))
    };

    measuring(4.0);
    let (output, calls) = run("--json lock-table/uni kv --runs 2 --participants 3 --large");
    let (build, suite) = calls.split_once('\n').unwrap();
    let package = "--profile release -p proofmark-bench-protocols --no-default-features --features lock-table";
    assert!(build.starts_with(&format!("build {package} --bin held-locks --bin busy ")), "{calls}");
    assert_eq!(suite, format!("run {package} --bin lock-table -- lock-table/uni --runs 2 --large\n"));
    assert_eq!((output.code, output.out.lines().count()), (0, 2), "{}", output.err);
    assert!(output.err.contains("Not measured in kv: cannot run etcd") && output.err.contains("no saved run"));

    measuring(2.0);
    let (output, _) = run("ring");
    assert!(output.code == 0 && output.err.contains("from 4.00 to 2.00 times as good as peer"), "{}", output.err);

    let (output, calls) = run("kv -- --only proofmark");
    assert_eq!(output.code, 0);
    assert!(calls.ends_with("--features kv --bin store -- kv --only proofmark --server /built\n"), "{calls}");

    let (output, calls) = run("log ring");
    assert!(output.code == 70 && calls.contains("--bin ring") && output.err.contains("incomplete: log"));

    for (arguments, code, count) in
        [("kv", 20, 0), ("check/none", 2, 2), ("ring nothing", 2, 0), ("-- --x", 2, 0), ("--baseline absent", 2, 0)]
    {
        let (output, calls) = run(arguments);
        assert_eq!((output.code, calls.lines().count()), (code, count), "{arguments}: {}", output.err);
    }
}
