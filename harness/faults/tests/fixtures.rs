//! The tests in the folder `system`, and the plans and campaigns that several files run on them.

use proofmark_faults::internal::{Campaign, Event, Executor};
use proofmark_faults::{Error, Plan, Run, Test, Verdict};
use serde_json::{Value as Json, json};
use std::convert::Infallible;
use std::fs;
use std::path::{Path, PathBuf};

/// Returns the path of a file in `system`.
pub(crate) fn system(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system").join(file)
}

/// Reads a test as if its file were in `system`.
pub(crate) fn parse(text: &str, variables: &[(&str, &str)]) -> Result<Test, Error> {
    let variables: Vec<_> = variables.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
    Test::parse(text, &system("set.toml"), &variables)
}

/// Returns the test of `set.toml` with these variables, and with some texts replaced.
pub(crate) fn set(variables: &[(&str, &str)], changes: &[(&str, &str)]) -> Test {
    let text = changes.iter().fold(SET.to_owned(), |text, (old, new)| {
        assert!(text.contains(old), "{old}");
        text.replacen(old, new, 1)
    });
    parse(&text, variables).unwrap()
}

/// Returns a test of one program that gets the requests of a linearizable set on its standard input. `nodes` and
/// `faults` are further lines of those tables. Its timeouts let a plan wait for updates however slow the machine is.
pub(crate) fn embedded(nodes: &str, faults: &str, accepted: &[&str]) -> Test {
    let file = format!(
        "client.timeout = '60s'
        workload = {{ name = 'set', linearizable = true }}
        [nodes]
        count = 1
        requests = 'stdin'
        {nodes}
        [faults]
        timeout = '20s'
        quiet = '0s'
        {faults}"
    );
    let mut test = parse(&file, &[]).unwrap();
    test.accept(accepted.iter().copied());
    test
}

/// Returns a plan with a list of faults in JSON.
pub(crate) fn plan_of(seed: u64, duration_ms: u64, faults: &Json) -> Plan {
    let plan = json!({"version": 7, "seed": seed, "duration_ms": duration_ms, "faults": faults});
    Plan::from_json(&plan.to_string()).unwrap()
}

/// Runs a campaign, and returns the phrases for its events.
pub(crate) fn events(
    campaign: &Campaign<'_>,
    executor: &dyn Executor,
    phrase: fn(Event) -> Option<String>,
) -> Vec<String> {
    let mut phrases = Vec::new();
    let Ok(_) = campaign.run(executor, |event| {
        phrases.extend(phrase(event));
        Ok::<_, Infallible>(())
    });
    phrases
}

/// Returns the saved log of a host.
pub(crate) fn log(run: &Run, host: &str) -> String {
    let parent = tempfile::tempdir().unwrap();
    fs::read_to_string(run.save(parent.path(), "run").unwrap().join(format!("logs/{host}.log"))).unwrap()
}

/// Runs a plan, and doubles its times while the run is vacuous, since stalled clients may miss a short fault. The run
/// of a plan that lasts a minute is returned with any verdict.
pub(crate) fn run_stretching(test: &Test, mut plan: Plan) -> Run {
    loop {
        let run = test.run(&plan, &()).unwrap();
        if run.report.verdict() != Verdict::Vacuous || plan.duration_ms >= 60_000 {
            return run;
        }

        plan.duration_ms *= 2;
        for fault in &mut plan.faults {
            fault.start_ms *= 2;
            fault.end_ms *= 2;
        }
    }
}

/// Calls `run` with longer limits of `progress` until it has found a stall, and returns the last run. A stall counts only
/// if the clients have kept asking, which they may fail to do within a short limit.
pub(crate) fn run_until_stalled(run: impl Fn(&str) -> Run, has_stalled: impl Fn(&Run) -> bool) -> Run {
    ["1s", "4s", "16s"].into_iter().map(&run).find(has_stalled).unwrap_or_else(|| run("60s"))
}

pub(crate) const SET: &str = include_str!("system/set.toml");
/// The changes that give the set three nodes, of which only the first has clients.
pub(crate) const THREE: [(&str, &str); 2] =
    [("count = 1", "count = 3"), (r#""client", "{address}""#, r#""client", "{n1.address}""#)];
