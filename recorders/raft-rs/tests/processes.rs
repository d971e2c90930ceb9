//! Nodes in separate processes, each with its own trace file.

use crate::stores::journal::InFile;
use crate::stores::table::TableStore;
use proofmark_conform::outcome::ConformVerdict;
use proofmark_raft_rs::parts::SimRng;
use proofmark_raft_rs::sample::Sample;
use proofmark_raft_rs::{Recorder, Simulation, Store, StoreResult, Trace};
use protobuf::Message as _;
use raft::eraftpb::{HardState, Message, Snapshot};
use raft::{Config, Storage};
use serde::{Deserialize, Serialize};
use slog::{Discard, Logger, o};
use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::{env, fs};
use tempfile::TempDir;

/// A line from the test to a node.
#[derive(Serialize, Deserialize)]
enum Input {
    Tick,
    Propose,
    Message(Vec<u8>),
}

/// A line from a node to the test.
#[derive(Serialize, Deserialize)]
enum Output {
    Message(Vec<u8>),
    /// The node has handled its input, and has this commit index.
    Done(u64),
}

/// The program of a node. It talks to the others through its standard input and output.
fn serve(id: u64, directory: &Path) -> StoreResult {
    let mut store = TableStore::open(InFile::open(&directory.join(format!("{id}.store")))?, None, None)?;
    if store.last_index()? == 0 {
        let mut snapshot = Snapshot::default();
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term, metadata.mut_conf_state().voters) = (1, 1, vec![1, 2, 3]);
        store.install_snapshot(&snapshot)?;
        store.set_hard_state(&HardState { term: 1, commit: 1, ..HardState::default() })?;
    }
    let trace = Trace::append_to(trace_file(directory, id))?;
    let config = Config { id, election_tick: 5, heartbeat_tick: 1, ..Config::default() };
    let mut node = Recorder::new(&config, store, &Logger::root(Discard, o!()), &trace)?;
    let record = node.trace();
    let say = |output| -> StoreResult { Ok(writeln!(io::stdout(), "{}", serde_json::to_string(&output)?)?) };
    let send = |messages: Vec<Message>| {
        messages.iter().try_for_each(|message| {
            record.sent(message);
            say(Output::Message(message.write_to_bytes()?))
        })
    };
    say(Output::Done(node.raft.raft_log.committed))?;
    for line in io::stdin().lines() {
        // The library refuses some proposals and messages.
        match serde_json::from_str(&line?)? {
            Input::Tick => _ = node.tick(),
            Input::Propose => _ = node.propose(vec![], vec![1]),
            Input::Message(bytes) => _ = node.step(Message::parse_from_bytes(&bytes)?),
        }
        while node.has_ready() {
            let mut ready = node.ready();
            send(ready.take_messages())?;
            if !ready.entries().is_empty() {
                node.mut_store().append(ready.entries())?;
            }
            ready.hs().map(|hard_state| node.mut_store().set_hard_state(hard_state)).transpose()?;
            // Only the process crashes, so the page cache is as good as the disk.
            record.synced(ready.number());
            send(ready.take_persisted_messages())?;
            send(node.advance(ready).take_messages())?;
            node.advance_apply();
        }
        say(Output::Done(node.raft.raft_log.committed))?;
    }
    Ok(())
}

/// A running node. It is killed when it is dropped.
struct Process {
    child: Child,
    output: BufReader<ChildStdout>,
    committed: u64,
}

impl Process {
    /// Runs this test again, as a node.
    fn start(id: u64, directory: &Path) -> Self {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["--exact", "--quiet", "--nocapture", "processes::nodes_are_recorded_across_kills_and_restarts"]);
        command.env(NODE, id.to_string()).current_dir(directory).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut process = Self { output: BufReader::new(child.stdout.take().unwrap()), child, committed: 0 };
        assert!(process.collect(&mut Vec::new()), "node {id} does not start");
        process
    }

    fn give(&mut self, input: &Input) {
        let line = serde_json::to_string(input).unwrap() + "\n";
        self.child.stdin.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
    }

    /// Reads the messages that the node sends for one input. Returns false if the process ends first.
    fn collect(&mut self, network: &mut Vec<Vec<u8>>) -> bool {
        // The other lines are those of the test harness.
        for output in (&mut self.output).lines().filter_map(|line| serde_json::from_str(&line.unwrap()).ok()) {
            match output {
                Output::Message(bytes) => network.push(bytes),
                Output::Done(committed) => {
                    self.committed = committed;
                    return true;
                }
            }
        }
        false
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.child.kill().and_then(|()| self.child.wait()).ok();
    }
}

fn trace_file(directory: &Path, id: u64) -> PathBuf {
    directory.join(format!("{id}.jsonl"))
}

#[test]
fn nodes_are_recorded_across_kills_and_restarts() {
    if let Ok(id) = env::var(NODE) {
        return serve(id.parse().unwrap(), Path::new(".")).unwrap();
    }
    let directory = TempDir::new().unwrap();
    let mut nodes = [1, 2, 3].map(|id| Process::start(id, directory.path()));
    let (mut dice, mut network, mut kills) = (SimRng::of(0, "processes"), Vec::<Vec<u8>>::new(), 0);
    for step in 1.. {
        let (at, input) = match dice.index(network.len()).map(|at| network.remove(at)) {
            Some(bytes) => (Message::parse_from_bytes(&bytes).unwrap().to - 1, Input::Message(bytes)),
            None => (dice.below(3), if dice.per_mille(200) { Input::Propose } else { Input::Tick }),
        };
        let node = &mut nodes[at as usize];
        node.give(&input);
        if step % 150 == 0 {
            // The node is killed while it handles the input, or shortly before or after.
            node.child.kill().unwrap();
            node.collect(&mut network);
            node.child.wait().unwrap();
            *node = Process::start(at + 1, directory.path());
            kills += 1;
        } else {
            assert!(node.collect(&mut network), "node {} has stopped", at + 1);
        }
        if kills >= 12 && nodes.iter().all(|node| node.committed > 20) {
            break;
        }
        assert!(step < 50_000, "the nodes commit too little");
    }
    drop(nodes);

    let files = [1, 2, 3].map(|id| trace_file(directory.path(), id));
    let texts = files.clone().map(|file| fs::read_to_string(file).unwrap());
    assert_eq!(texts.concat().matches("\"Start\"").count(), 3 + kills);
    let found = Trace::from_files(&files).unwrap().check().unwrap();
    assert_eq!(found.verdict, ConformVerdict::Ok, "{:?}", found.divergence);

    // A node that restarts with an empty store has forgotten its term and its log.
    fs::remove_file(directory.path().join("2.store")).unwrap();
    drop(Process::start(2, directory.path()));
    let evidence = Trace::from_files(&files).unwrap().check().unwrap().divergence.unwrap().evidence;
    assert!(["voted_for", "current_term"].contains(&evidence.as_str()), "{evidence}");
}

/// Only messages order the events of different files, so the check follows them in another order than they happened.
#[test]
fn simulated_runs_conform_with_one_file_for_each_node() {
    let directory = TempDir::new().unwrap();
    for seed in 0..crate::seeds(10) {
        let trace = Simulation::new().run(&Sample, seed).trace;
        let mut files = [1, 2, 3, 4, 5].map(|id| {
            let (file, start) = (trace_file(directory.path(), id), format!("{{\"node\":{id},"));
            let lines: String = trace.split_inclusive('\n').filter(|line| line.starts_with(&start)).collect();
            fs::write(&file, lines).unwrap();
            file
        });
        files.rotate_left(seed as usize % 5);
        let found = Trace::from_files(&files).unwrap().check().unwrap();
        assert_eq!(found.verdict, ConformVerdict::Ok, "seed {seed}: {:?}", found.divergence);
    }
}

/// The environment variable that makes the test run as the node with that ID.
const NODE: &str = "PROOFMARK_TEST_NODE";
