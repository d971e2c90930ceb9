//! A recorded trace against a model.

use crate::gaps::has_gap;
use crate::{TIMEOUT, add_idle_client, sleep};
use proofmark_sim::fs::File;
use proofmark_sim::vocabulary::{Model, Plain};
use proofmark_sim::{FaultKind, Recorder, Simulation, Verdict};
use std::io;
use tokio::io::AsyncWriteExt;

/// A generator of IDs, each of which is greater than the one before.
struct Ids;

#[derive(Clone, Debug, PartialEq)]
struct Issue(u64);

impl Model for Ids {
    type State = u64;
    type Action = Issue;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, last: &u64, actions: &mut Vec<Issue>) {
        actions.extend((last + 1..last + 20).map(Issue));
    }

    fn next_state(&self, _: &u64, Issue(id): Issue) -> Option<u64> {
        Some(id)
    }
}

/// Issues IDs. The length of a file is the last one.
async fn issue(recorder: &Recorder, syncs: bool) -> io::Result<()> {
    let mut file = File::options().create(true).append(true).open("ids").await?;
    File::open(".").await?.sync_all().await?;
    loop {
        file.write_u8(0).await?;
        if syncs {
            file.sync_all().await?;
        }
        recorder.event("a").action(format!("Issue({})", file.metadata().await?.len())).record();
        sleep(20).await;
    }
}

fn simulation(main: impl AsyncFn(&Recorder) -> io::Result<()> + Copy + Send + Sync + 'static) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let recorder = cluster.trace("ids", Plain(Ids));
        cluster.server("a", async move || main(&recorder).await);
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT).seeds(5).faults([FaultKind::Crash, FaultKind::Kill])
}

#[test]
fn a_trace_that_the_model_does_not_allow_is_shrunk_and_saved() {
    assert_eq!(simulation(async |recorder| issue(recorder, true).await).run().verdict(), Verdict::Ok);
    let report = simulation(async |recorder| issue(recorder, false).await).run();
    let text = report.to_string();
    assert_eq!((report.rule(), report.plan().unwrap().faults.len()), (Some("trace"), 1), "{text}");
    assert!(text.contains("The model ids does not allow `") && text.contains("a restarts"), "{text}");
    assert!(text.ends_with(r#"a records {"node":"a","action":"Issue(1)"}"#), "{text}");

    let directory = tempfile::tempdir().unwrap();
    report.save(directory.path().join("run.json")).unwrap();
    let read = |name| std::fs::read_to_string(directory.path().join(name)).unwrap();
    assert_eq!(read("run.trace.jsonl").matches("Issue(1)").count(), 2);
    assert!(read("run.trace.html").contains("Issue(1)"));
}

#[test]
fn a_trace_that_cannot_be_checked_is_neither_ok_nor_a_violation() {
    let empty = simulation(async |_| crate::forever().await).run();
    let start = "incomplete: the run of seed 0\n  The trace is undecided. The program has recorded nothing.";
    assert!(empty.to_string().starts_with(start), "{empty}");
    let misspelt = simulation(async |recorder| {
        recorder.event("a").set("lust", 1).record();
        crate::forever().await
    });
    let report = misspelt.run();
    assert!(report.verdict() == Verdict::Incomplete && report.to_string().contains("lust"), "{report}");
}

/// `.ci/newest` runs this with a feature of `serde_json` that passes on fractions as objects.
#[test]
fn a_fraction_in_a_trace_is_refused() {
    let fractional = simulation(async |recorder| {
        recorder.event("a").action("Issue(1)").sent(0.5).record();
        crate::forever().await
    });
    let report = fractional.run();
    assert!(report.verdict() == Verdict::Incomplete && report.to_string().contains("a whole number"), "{report}");
}

/// A store that may acknowledge only after a flush. The state is whether it has flushed.
struct Store;

#[derive(Clone, Debug, PartialEq)]
enum Step {
    Flush,
    Acknowledge,
}

impl Model for Store {
    type State = bool;
    type Action = Step;

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, has_flushed: &bool, actions: &mut Vec<Step>) {
        actions.push(if *has_flushed { Step::Acknowledge } else { Step::Flush });
    }

    fn next_state(&self, _: &bool, _: Step) -> Option<bool> {
        Some(true)
    }
}

#[test]
fn a_missing_flush_is_a_gap_or_fails_the_run() {
    let store = |assumes: bool, flushes: bool| {
        let simulation = crate::simulate(move |cluster| {
            let recorder = if assumes {
                cluster.trace("store", Plain(Store))
            } else {
                cluster.trace_without_assumed_steps("store", Plain(Store))
            };
            cluster.server("a", async move || {
                if flushes && proofmark_sim::now().is_zero() {
                    recorder.event("a").action("Flush").record();
                }
                recorder.event("a").action("Acknowledge").record();
                crate::forever().await
            });
            add_idle_client(cluster);
        });
        simulation.timeout(TIMEOUT).seeds(2).faults([FaultKind::Crash])
    };
    has_gap(store(true, false), Verdict::Incomplete, "assumed-step:Flush");
    assert_eq!(store(true, true).run().verdict(), Verdict::Ok);
    assert_eq!(store(false, false).run().rule(), Some("trace"));
}
