//! Tests of the command `explore`: its errors, its output, its shutdown, and the page that it writes.

use crate::program::{expect, proofmark};
use proofmark_test_support::{assert_contains, wait_for};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

#[test]
fn what_cannot_be_opened_is_refused_before_anything_listens_or_is_written() {
    let directory = tempfile::tempdir().unwrap();
    let refuses = |arguments: &str, why: &str| {
        assert_contains(&expect(directory.path(), &format!("explore {arguments}"), 2), &[why]);
    };
    refuses("paxo", "did you mean `paxos`?");
    refuses("single-decree-paxos --bound none", "no bound of single-decree-paxos is named `none`");
    refuses("single-decree-paxos --set acceptors=99", "a whole number from 1 to 5");
    refuses("single-decree-paxos --mutant none", "no mutant of single-decree-paxos is named `none`");
    refuses("single-decree-paxos --listen everywhere", "write an address with its port");
    refuses("single-decree-paxos --listen 192.0.2.1:1", "cannot listen on 192.0.2.1:1");
    refuses("single-decree-paxos --at nothing", "no stored counterexample is named `nothing`");
    refuses("single-decree-paxos --export page --open", "cannot be used with");
    refuses("single-decree-paxos --report page", "`explore` does not take --report");
    std::fs::write(directory.path().join("broken.json"), "{\"schema\":1").unwrap();
    refuses("--at broken.json", "broken.json");
    refuses("single-decree-paxos --export broken.json", "broken.json");
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
}

/// A program that serves, ended in any case.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The API of a running explorer.
struct Api {
    url: String,
    bearer: String,
}

impl Api {
    fn get(&self, path: &str) -> Result<Value, ureq::Error> {
        ureq::get(format!("{}{path}", self.url)).header("authorization", &self.bearer).call()?.body_mut().read_json()
    }

    fn post(&self, path: &str, body: &Value) -> Result<Value, ureq::Error> {
        let request = ureq::post(format!("{}{path}", self.url)).header("authorization", &self.bearer);
        request.send_json(body)?.body_mut().read_json()
    }
}

/// Starts the explorer with these arguments.
fn serve(directory: &Path, arguments: &str) -> (Running, Api) {
    let (child, started) = start(explorer(directory, arguments));
    let token = started["token"].as_str().unwrap();
    let page = started["url"].as_str().unwrap().strip_suffix(&format!("#token={token}")).unwrap();
    (child, Api { url: format!("{page}api/v1"), bearer: format!("Bearer {token}") })
}

fn explorer(directory: &Path, arguments: &str) -> Command {
    proofmark(directory, &format!("explore --listen 127.0.0.1:0 --format json {arguments}"))
}

/// Starts the explorer, and returns its process and its first line.
fn start(mut program: Command) -> (Running, Value) {
    let mut child = Running(program.stdout(Stdio::piped()).spawn().unwrap());

    let mut line = String::new();
    BufReader::new(child.0.stdout.take().unwrap()).read_line(&mut line).unwrap();
    (child, serde_json::from_str(&line).unwrap())
}

/// Every account can read the command lines of all processes.
#[cfg(target_os = "linux")]
#[test]
fn the_browser_gets_the_token_through_a_private_file() {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    // This stands in for the browser, and leaves its argument as the target of a link.
    let directory = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("/bin/ln", directory.path().join("ln")).unwrap();
    let browser = directory.path().join("xdg-open");
    fs::write(&browser, "#!/bin/sh\nln -s \"$1\" opened\n").unwrap();
    fs::set_permissions(&browser, fs::Permissions::from_mode(0o755)).unwrap();

    let mut program = explorer(directory.path(), "voting --open");
    program.env("PATH", directory.path());
    let (_child, started) = start(program);
    let opened = wait_for("the browser", || fs::read_link(directory.path().join("opened")).ok());
    let page = directory.path().join(opened);

    assert!(!page.to_str().unwrap().contains(started["token"].as_str().unwrap()));
    assert_eq!(page.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert!(fs::read_to_string(page).unwrap().contains(&format!("url={}", started["url"].as_str().unwrap())));
}

#[cfg(unix)]
#[test]
fn it_serves_until_it_is_told_to_stop_also_during_a_check() {
    use rustix::process::{Pid, Signal, kill_process};
    let directory = tempfile::tempdir().unwrap();
    let (mut child, api) = serve(directory.path(), "single-decree-paxos --bound deep");
    let ask = |path: &str, body: &Value| api.post(path, body).unwrap();
    let opened = ask("/cases", &serde_json::json!({ "model": "single-decree-paxos", "bound": "deep" }));
    let case = opened["case"].as_str().unwrap();
    assert_eq!(ask(&format!("/cases/{case}/check"), &serde_json::json!({}))["state"], "running");
    assert_eq!(ask(&format!("/cases/{case}/check/pause"), &serde_json::json!({}))["state"], "paused");
    kill_process(Pid::from_child(&child.0), Signal::INT).unwrap();
    assert_eq!(wait_for("its end", || child.0.try_wait().unwrap()).code(), Some(0));
}

#[test]
fn the_start_page_is_the_default_unless_a_model_is_chosen() {
    let directory = tempfile::tempdir().unwrap();
    for (choice, is_default) in [("", true), ("voting", false), ("--bound ci", false)] {
        let (_child, api) = serve(directory.path(), choice);
        assert_eq!(api.get("/start-page").unwrap()["is_default"], is_default, "{choice:?}");
    }
}

/// The server needs its own process, because it simulates in rayon's global pool, which other tests occupy for minutes.
#[test]
fn a_simulated_run_that_passes_has_no_file() {
    let directory = tempfile::tempdir().unwrap();
    let (_child, api) = serve(directory.path(), "");

    for seed in [1, u64::MAX] {
        let run = serde_json::json!({ "kind": "seed", "system": "two-phase-commit", "seed": seed });
        let response = api.post("/files?format=json", &run);
        assert!(matches!(response, Err(ureq::Error::StatusCode(400))), "seed {seed}: {response:?}");
    }
}

/// The page holds all that it shows, and no text of a model or a file can become part of it.
#[test]
fn an_exported_page_needs_nothing_else() {
    let directory = tempfile::tempdir().unwrap();
    let said = expect(directory.path(), "check two-phase-commit --mutant commit-on-majority", 12);
    let id =
        said.split("explore --at ").nth(1).and_then(|rest| rest.split(' ').next()).expect("it names one").to_owned();
    let said = expect(directory.path(), &format!("explore --at {id} --export pages"), 0);
    assert_contains(&said, &[&format!("{id}.html")]);
    let page = std::fs::read_to_string(directory.path().join(format!("pages/{id}.html"))).unwrap();
    assert!(page.contains("default-src 'none'") && !page.contains("unsafe-inline"));
    assert_eq!(page.matches("<script").count() - page.matches("\\u003cscript").count(), 2, "the data and the program");
    let data = page.split("id=\"recorded\">").nth(1).and_then(|rest| rest.split("</script>").next()).unwrap();
    let recorded: Value = serde_json::from_str(data).unwrap();
    let states = recorded["path"]["states"].as_array().unwrap();
    assert!(states.len() > 1 && states.iter().all(|id| recorded["states"][id.as_str().unwrap()].is_object()));
    assert_eq!(recorded["counterexample"]["verdict"], "reproduced");

    expect(directory.path(), "explore naive-lock --export pages", 0);
    assert!(directory.path().join("pages/naive-lock.html").exists());
    // A report links a page for every counterexample of its checks.
    let said = expect(directory.path(), "check naive-lock --report report", 0);
    let report = std::fs::read_to_string(directory.path().join("report/index.html")).unwrap();
    let pages: Vec<_> =
        report.split("href=\"counterexample-").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert!(!pages.is_empty(), "{said}");
    assert!(pages.iter().all(|page| directory.path().join(format!("report/counterexample-{page}")).exists()));
}

#[test]
fn a_trace_has_a_page_too() {
    let directory = tempfile::tempdir().unwrap();
    let traces = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/trace.in");
    std::fs::copy(traces.join("named.jsonl"), directory.path().join("own.jsonl")).unwrap();
    let trace =
        |options: &str, code| expect(directory.path(), &format!("trace two-phase-commit own.jsonl {options}"), code);
    assert_contains(&trace("--page page.html", 30), &["page: page.html"]);
    let page = std::fs::read_to_string(directory.path().join("page.html")).unwrap();
    let data = page.split("id=\"recorded\">").nth(1).and_then(|rest| rest.split("</script>").next()).unwrap();
    let shown: Value = serde_json::from_str::<Value>(data).unwrap()["run"].take();
    let diverges_at = shown["diverges_at"].as_u64().unwrap() as usize;
    assert_eq!(shown["events"][diverges_at]["event"], "node bank: rm_state[0] = aborted");
    assert_contains(&trace("--page .", 2), &["--page"]);
    // Neither a trace nor another output is replaced by a page.
    for options in ["--page own.jsonl", "--shrink ./own.jsonl", "--page new --shrink new"] {
        assert_contains(&trace(options, 2), &["name another"]);
    }
    assert!(!directory.path().join("new").exists());
}
