//! A durable counter with planted bugs, from the search to the pinned plan.

use crate::TIMEOUT;
use crate::passes;
use proofmark_base::output::{END, START};
use proofmark_sim::fs::{self, File};
use proofmark_sim::history::{Limits, RecordedHistory};
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{FaultKind, Plan, Reply, Simulation, Verdict, Workload, workload};
use std::path::Path;
use std::process::Command;
use std::{env, io};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bug {
    NoDirectorySync,
    NoFlush,
    IgnoresFullDisk,
    ReadsOnce,
    ExpectsNoReset,
    RetriesAdd,
}

async fn serve(bug: Option<Bug>) -> io::Result<()> {
    let mut count = 0;
    if fs::try_exists("/count").await? {
        // A killed process may have left the entry unsynced.
        File::open("/").await?.sync_all().await?;
        count = File::open("/count").await?.read_i64().await?;
    }
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    let (sender, mut requests) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let sender = sender.clone();
            tokio::spawn(async move {
                let error = answer(stream, &sender, bug).await.unwrap_err();
                assert!(bug != Some(Bug::ExpectsNoReset) || error.kind() != io::ErrorKind::ConnectionReset);
            });
        }
    });
    while let Some((amount, reply)) = requests.recv().await {
        count += amount;
        match store(count, bug).await {
            Err(error) if bug == Some(Bug::IgnoresFullDisk) && error.kind() == io::ErrorKind::StorageFull => {}
            result => result?,
        }
        _ = reply.send(count);
    }
    Ok(())
}

async fn store(count: i64, bug: Option<Bug>) -> io::Result<()> {
    let mut file = File::create("/new").await?;
    file.write_i64(count).await?;
    if bug != Some(Bug::NoFlush) {
        file.flush().await?;
    }
    file.sync_all().await?;
    fs::rename("/new", "/count").await?;
    if bug == Some(Bug::NoDirectorySync) { Ok(()) } else { File::open("/").await?.sync_all().await }
}

type Requests = mpsc::UnboundedSender<(i64, oneshot::Sender<i64>)>;

async fn answer(stream: TcpStream, requests: &Requests, bug: Option<Bug>) -> io::Result<()> {
    let (mut read, mut write) = stream.into_split();
    loop {
        let mut bytes = [0; 8];
        let length = if bug == Some(Bug::ReadsOnce) {
            read.read(&mut bytes).await?
        } else {
            read.read_exact(&mut bytes).await?
        };
        let (reply, count) = oneshot::channel();
        if length == 0 || requests.send((i64::from_be_bytes(bytes) % 1_000, reply)).is_err() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        write.write_i64(count.await.map_err(io::Error::other)?).await?;
    }
}

fn simulation(bug: Option<Bug>) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("counter", async move || {
            if env::var_os(PLANT).is_some() {
                println!("a run of seed {}", proofmark_sim::plan().seed);
            }
            serve(bug).await
        });
        let connect = async |_| Ok(TcpStream::connect("counter:1").await?);
        cluster.clients(3, workload::counter(), connect, async move |stream, request| {
            let add = async |stream: &mut TcpStream| {
                stream.write_i64(request.value.as_int().unwrap_or(0)).await?;
                stream.read_i64().await
            };
            let mut result = add(stream).await;
            if result.is_err() && bug == Some(Bug::RetriesAdd) {
                *stream = TcpStream::connect("counter:1").await?;
                result = add(stream).await;
            }
            Ok(Reply::ok(result?))
        });
    });
    simulation.timeout(TIMEOUT)
}

#[test]
fn the_correct_counter_survives_every_kind_of_fault() {
    let report = passes(&simulation(None).seeds(if env::var_os("PROOFMARK_DEEP").is_some() { 10_000 } else { 100 }));
    let idle: Vec<_> = FaultKind::DEFAULT.iter().filter(|&&kind| report.fired(kind) == 0).collect();
    assert_eq!(idle, [&FaultKind::Loss]);
    assert!(report.to_string().contains("never fired: datagram loss, datagram duplication, graceful stop\n"));
    assert_eq!(report.to_string().contains("`tokio_unstable` is not set"), !cfg!(tokio_unstable));
}

#[test]
fn each_bug_shrinks_to_the_faults_that_it_needs() {
    use FaultKind::{Crash, FailingDisk, FullDisk, GracefulStop, Kill, Reset, ShortWrite};
    for (bug, excluded, rule, needed) in [
        (Bug::NoDirectorySync, &[Kill, FullDisk, FailingDisk][..], "counter-out-of-range", &[Crash][..]),
        (Bug::IgnoresFullDisk, &[Crash, FailingDisk], "counter-out-of-range", &[Kill, FullDisk]),
        (Bug::NoFlush, &[Crash, FailingDisk], "exit", &[Kill, FullDisk]),
        (Bug::ReadsOnce, &[], "counter-out-of-range", &[ShortWrite]),
        (Bug::ExpectsNoReset, &[], "panic", &[Reset]),
        (Bug::RetriesAdd, &[Crash, Kill, FullDisk, FailingDisk], "counter-out-of-range", &[Reset]),
    ] {
        // The server does not listen for signals, so a graceful stop could stand in for a kill.
        let simulation = simulation(Some(bug)).without([GracefulStop]).without(excluded.iter().copied()).seeds(500);
        let report = simulation.run();
        assert_eq!(report.rule(), Some(rule), "{bug:?}: {report}");
        let mut kinds: Vec<_> = report.plan().unwrap().faults.iter().map(|fault| fault.kind).collect();
        kinds.sort();
        kinds.dedup();
        assert_eq!(kinds, needed, "{bug:?}: {report}");
    }
}

#[test]
fn a_saved_failure_can_be_replayed_and_pinned() {
    let (directory, faulty) = (tempfile::tempdir().unwrap(), simulation(Some(Bug::ReadsOnce)));
    let (report, file) = (faulty.run(), directory.path().join("failure.json"));
    assert_eq!(faulty.run().to_string(), report.to_string());
    report.save(&file).unwrap();
    let json = std::fs::read_to_string(&file).unwrap();
    assert_eq!(faulty.replay(&Plan::from_json(&json).unwrap()).unwrap().rule(), report.rule());
    assert_eq!(faulty.seeds(0).pin_file(&file).run().rule(), report.rule());
    assert_eq!(simulation(None).seeds(0).pin(&json).pin_seeds(10).run().verdict(), Verdict::Ok);
    let lines = std::fs::read(file.with_extension("history.jsonl")).unwrap();
    let (history, _) = RecordedHistory::read(&lines[..], &Limits::default()).unwrap();
    let checked = workload::counter().check(&history, &Limits::default()).unwrap();
    assert_eq!(Some(checked.anomalies[0].name.as_str()), report.rule());

    let page = std::fs::read_to_string(file.with_extension("html")).unwrap();
    for part in
        ["<h1>violated: counter-out-of-range", ">client-2<", "receives SYN", "<title>short write", "\"involved\""]
    {
        assert!(page.contains(part), "{part}");
    }
    assert!(page.contains("failure.history.html") && file.with_extension("history.html").exists());
}

/// The next test runs this one with a bug.
#[test]
fn as_a_user_would() {
    let excluded = env::var_os(EXCLUDE).map(|_| FaultKind::ShortWrite);
    let simulation = simulation(env::var_os(PLANT).map(|_| Bug::ReadsOnce));
    simulation.faults([FaultKind::ShortWrite, FaultKind::Kill]).without(excluded).seeds(10).assert_ok();
}

#[test]
fn a_failed_test_prints_the_command_that_repeats_it() {
    let directory = tempfile::tempdir().unwrap();
    let run = |variable: &str, value: &str| in_child(directory.path(), &[(PLANT, "1"), (variable, value)]).unwrap_err();
    let first = run("PROOFMARK_SEEDS", "100");
    let file = first.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    let command = first.lines().find_map(|line| line.strip_prefix("repeat: PROOFMARK_PIN=")).unwrap();
    assert!(command.contains(file) && command.contains(" RUSTFLAGS='--cfg tokio_unstable' cargo test -p mine "));
    assert!(command.ends_with(" -- --exact counter::as_a_user_would"), "{first}");

    let headline = first.lines().find(|line| line.starts_with("violated: ")).unwrap();
    assert!(run("PROOFMARK_PIN", file).contains(headline));
    assert!(run("PROOFMARK_PLAN", file).contains(headline));
    let fixed = in_child(directory.path(), &[("PROOFMARK_PIN", file)]).unwrap();
    assert!(fixed.contains("note: the test ran only PROOFMARK_PIN"), "{fixed}");
    assert_eq!(std::fs::read_to_string(directory.path().join(".proofmark/sim/.gitignore")).unwrap(), "*\n");

    for (variable, value) in [("PROOFMARK_SEED", "0"), ("PROOFMARK_PLAN", file)] {
        let output = in_child(directory.path(), &[(variable, value)]).unwrap();
        assert!(output.contains("note: the test ran only the ") && output.contains(variable), "{output}");
    }

    // cargo-nextest selects no test alone, so the plan may be that of another.
    let narrower = [(PLANT, "1"), (EXCLUDE, "1"), ("PROOFMARK_PIN", file), ("PROOFMARK_SEEDS", "2"), ("NEXTEST", "1")];
    in_child(directory.path(), &narrower).unwrap();

    let (marked, rest) = first.split_once(START).unwrap().1.split_once(END).unwrap();
    assert_eq!(marked.trim(), format!("a run of seed {}", headline.rsplit(' ').next().unwrap()));
    assert!(!rest.contains("\na run of seed"), "{rest}");

    std::fs::write(file, b"{\0}\0").unwrap();
    assert!(run("PROOFMARK_PLAN", file).contains("save it as UTF-8"));
    assert!(run("PROOFMARK_PIN", file).contains("cannot use PROOFMARK_PIN"));
    assert!(run("PROOFMARK_SEEDS", "100").contains(&file.replace(".json", "-2.json")));
    assert!(run("PROOFMARK_SEED", headline.rsplit(' ').next().unwrap()).contains(headline));
    assert!(run("PROOFMARK_SEEDS", "0").contains("PROOFMARK_SEEDS is 0"));
    assert!(run("PROOFMARK_SEED", "seven").contains("PROOFMARK_SEED is `seven`"));
    assert!(run("PROOFMARK_PLAN", "missing.json").contains("cannot replay missing.json"));
}

#[test]
fn a_variable_shortens_only_a_test_that_is_selected_alone() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("calm.json"), crate::plan(1, &[]).to_json()).unwrap();
    let calm = [("PROOFMARK_PLAN", "calm.json"), ("PROOFMARK_SEED", "0"), ("PROOFMARK_SEEDS", "1")];
    for variable in calm {
        let alone = in_child(directory.path(), &[variable]).unwrap();
        let note = alone.lines().find(|line| line.starts_with("note: "));
        assert!(note.is_some_and(|note| note.contains(variable.0)), "{alone}");

        let among_others = with_filter(&["--nocapture"], directory.path(), &[variable]).unwrap();
        let runs = among_others.split_once("runs: ").and_then(|(_, rest)| rest.split(',').next()?.parse::<u64>().ok());
        assert!(runs >= Some(10) && !among_others.contains("PROOFMARK"), "{among_others}");
        with_filter(&[], directory.path(), &[(PLANT, "1"), variable]).unwrap_err();
    }
    let more = with_filter(&["--nocapture"], directory.path(), &[("PROOFMARK_SEEDS", "100")]).unwrap();
    assert!(more.contains("runs: 100,"), "{more}");

    // A command that cannot name the test still repeats its failure first.
    let failure = with_filter(&[], directory.path(), &[(PLANT, "1"), ("PROOFMARK_SEED", "5000")]).unwrap_err();
    let headline = failure.lines().find(|line| line.starts_with("violated: ")).unwrap();
    let seed = headline.rsplit(' ').next().unwrap();
    let plan = failure.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    assert!(seed.parse::<u64>().unwrap() >= 5_000, "{headline}");
    for variable in [("PROOFMARK_PLAN", plan), ("PROOFMARK_SEED", seed)] {
        let output = with_filter(&[], directory.path(), &[(PLANT, "1"), variable]).unwrap_err();
        assert!(output.contains(&format!("in the run of seed {seed}\n")), "{output}");
    }
    with_filter(&[], directory.path(), &[(PLANT, "1"), (EXCLUDE, "1"), ("PROOFMARK_PLAN", plan)]).unwrap();
}

#[test]
fn the_time_limit_and_the_pin_of_another_test_do_not_pass_for_a_whole_search() {
    let directory = tempfile::tempdir().unwrap();
    let limited = in_child(directory.path(), &[("PROOFMARK_TIME_LIMIT", "0.001ms")]).unwrap_err();
    assert!(limited.contains("incomplete: the search reached its `time_limit`"), "{limited}");

    let of_cluster = crate::plan(1, &[("crash", 1, 2, r#""hosts":["stranger"]"#)]).to_json();
    for pin in [&of_cluster, r#"{"schema":1}"#] {
        std::fs::write(directory.path().join("pin.json"), pin).unwrap();
        let output = in_child(directory.path(), &[("PROOFMARK_PIN", "pin.json"), ("PROOFMARK_SEEDS", "3")]).unwrap();
        assert!(output.contains("is not used, so the whole check runs"), "{output}");
    }
}

/// Runs `as_a_user_would` alone with these variables, and returns its output as an error if it fails.
fn in_child(directory: &Path, variables: &[(&str, &str)]) -> Result<String, String> {
    with_filter(&["--exact"], directory, variables)
}

fn with_filter(options: &[&str], directory: &Path, variables: &[(&str, &str)]) -> Result<String, String> {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(options).arg("counter::as_a_user_would").current_dir(directory);
    test.env_clear().envs([("RUSTFLAGS", "--cfg tokio_unstable"), ("CARGO_PKG_NAME", "mine")]);
    let output = test.envs(variables.iter().copied()).output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

const PLANT: &str = "PLANT_A_BUG";
const EXCLUDE: &str = "EXCLUDE_SHORT_WRITES";
