//! Nodes outside the simulation, each with its own trace. They talk over Unix sockets in a temporary directory.

use super::disk::{Contents, Disk};
use super::storage::{Storage, Types};
use proofmark_openraft::v0_9::openraft;

use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::{BasicNode, Config, Raft, RaftNetwork, RaftNetworkFactory, ServerState, SnapshotPolicy};
use proofmark_openraft::{Finding, Recorder, Trace};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{env, fs, thread};
use tokio::runtime::Builder;
use tokio::time::sleep;

#[test]
fn processes_record_to_their_own_files_across_restarts() {
    if let Ok(directory) = env::var(DIRECTORY) {
        return serve(Path::new(&directory));
    }
    let directory = tempfile::tempdir().unwrap();
    let mut cluster = Cluster { directory: directory.path().to_owned(), running: BTreeMap::new() };
    (1..=3).for_each(|id| cluster.start(id));
    eventually(|| cluster.ask::<bool>(1, &Request::Initialize));
    let (leader, _) = cluster.write(3);
    cluster.kill(leader);
    let (_, last) = cluster.write(20);
    cluster.start(leader);
    eventually(|| cluster.ask::<u64>(leader, &Request::Applied).filter(|applied| *applied >= last));
    (1..=3).for_each(|id| cluster.kill(id));
    (1..=3).for_each(|id| cluster.start(id));
    let (leader, _) = cluster.write(3);
    (1..=3).for_each(|id| cluster.kill(id));

    let files = [1, 2, 3].map(|id| cluster.directory.join(format!("{id}/trace.jsonl")));
    for (id, file) in (1..).zip(&files) {
        let text = Trace::from_files([file]).unwrap().text();
        assert!(text.lines().all(|line| serde_json::from_str::<Value>(line).unwrap()["node"] == id), "{text}");
    }
    let trace = Trace::from_files(&files).unwrap();
    assert!(trace.text().contains("InstallSnapshot") && trace.text().matches("\"Start\"").count() >= 6);
    trace.assert_valid(directory.path().join("raft.jsonl"));
    Trace::from_files(files.iter().rev()).unwrap().assert_valid(directory.path().join("raft.jsonl"));

    // The check sees across processes: a node that has lost its disk is noticed.
    fs::remove_file(cluster.directory.join(format!("{leader}/journal"))).unwrap();
    cluster.start(leader);
    eventually(|| cluster.ask::<bool>(leader, &Request::Initialize));
    cluster.kill(leader);
    let finding = Finding::of_trace(&Trace::from_files(&files).unwrap().text());
    assert_eq!(finding.map(|finding| finding.evidence).as_deref(), Some("current_term"));
}

/// A node that has restarted may respond to a request without calling its storage, so its start must be recorded first.
/// If it is the only voter, it commits as leader without storing a vote or sending anything.
#[test]
fn a_restarted_sole_voter_is_recorded_as_started_and_as_leader() {
    let (trace, contents) = (Trace::in_memory(), Contents::default());
    let start = async || {
        let recorder = Recorder::new(&trace, 1);
        let raft = node(1, &recorder, Disk::slow(contents.clone()), PathBuf::new()).await;
        (recorder, raft)
    };
    Builder::new_current_thread().enable_time().start_paused(true).build().unwrap().block_on(async {
        let (recorder, raft) = start().await;
        raft.initialize(BTreeSet::from([1])).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        // The node crashes while it appends, and the entry still reaches the disk.
        let _answer = raft.client_write_ff(7).await.unwrap();
        sleep(Duration::from_millis(10)).await;
        recorder.crash();
        sleep(Duration::from_secs(1)).await;
        let (_recorder, raft) = start().await;
        assert_eq!(trace.text().matches("\"Start\"").count(), 2);
        sleep(Duration::from_secs(1)).await;
        assert_eq!(raft.metrics().borrow().last_applied.map(|id| id.index), Some(2));
    });
    assert_eq!(Finding::of_trace(&trace.text()), None);
}

/// The processes of the nodes. Each has a directory named after it.
struct Cluster {
    directory: PathBuf,
    running: BTreeMap<u64, Child>,
}

impl Cluster {
    /// Starts this test again, as a node.
    fn start(&mut self, id: u64) {
        let mut command = Command::new(env::current_exe().unwrap());
        command.args(["--exact", "stores::processes::processes_record_to_their_own_files_across_restarts"]);
        command.env(DIRECTORY, self.directory.join(id.to_string())).stdin(Stdio::piped()).stdout(Stdio::null());
        self.running.insert(id, command.spawn().unwrap());
    }

    fn kill(&mut self, id: u64) {
        let mut child = self.running.remove(&id).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
    }

    fn ask<T: DeserializeOwned>(&self, id: u64, request: &Request) -> Option<T> {
        call(&self.directory, id, request).ok()
    }

    /// Writes commands. Returns the leader that has taken the last one, and its index.
    fn write(&self, commands: u64) -> (u64, u64) {
        let write = |number| self.running.keys().find_map(|id| Some((*id, self.ask(*id, &Request::Write(number))?)));
        let written: Vec<_> = (0..commands).map(|number| eventually(|| write(number))).collect();
        written[written.len() - 1]
    }
}

fn eventually<T>(attempt: impl Fn() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(result) = attempt() {
            return result;
        }
        assert!(begun.elapsed() < Duration::from_mins(1), "the cluster does not respond");
        thread::sleep(Duration::from_millis(20));
    }
}

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    Snapshot(InstallSnapshotRequest<Types>),
    Initialize,
    Write(u64),
    Applied,
}

/// Runs the node of a directory until the test closes its input.
fn serve(directory: &Path) {
    let id: u64 = directory.file_name().unwrap().to_str().unwrap().parse().unwrap();
    fs::create_dir_all(directory).unwrap();
    let recorder = Recorder::separate(&Trace::append_to(directory.join("trace.jsonl")).unwrap(), id);
    let runtime = Builder::new_current_thread().enable_time().build().unwrap();
    let disk = Disk::in_directory(directory, |_| true).unwrap();
    let raft = runtime.block_on(node(id, &recorder, disk, directory.parent().unwrap().to_owned()));
    fs::remove_file(directory.join("socket")).ok();
    let (listener, handle) = (UnixListener::bind(directory.join("socket")).unwrap(), runtime.handle().clone());
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let Ok(request) = serde_json::from_reader(io::BufReader::new(&stream)) else { continue };
            let (raft, recorder) = (raft.clone(), recorder.clone());
            handle
                .spawn(async move { stream.write_all(respond(raft, &recorder, request).await.to_string().as_bytes()) });
        }
    });
    runtime.block_on(async { tokio::task::spawn_blocking(|| io::stdin().read(&mut [0]).ok()).await.unwrap() });
    runtime.shutdown_background();
}

async fn respond(raft: Raft<Types>, recorder: &Recorder, request: Request) -> Value {
    let server = recorder.server(raft.clone());
    let metrics = raft.metrics().borrow().clone();
    match request {
        Request::Append(rpc) => json!(server.append_entries(rpc).await.ok()),
        Request::Vote(rpc) => json!(server.vote(rpc).await.ok()),
        Request::Snapshot(rpc) => json!(server.install_snapshot(rpc).await.ok()),
        Request::Initialize => json!(raft.initialize(BTreeSet::from([1, 2, 3])).await.is_ok()),
        Request::Write(number) if metrics.state == ServerState::Leader => {
            json!(raft.client_write(number).await.ok().map(|written| written.log_id.index))
        }
        Request::Write(_) => Value::Null,
        Request::Applied => json!(metrics.last_applied.map(|id| id.index)),
    }
}

async fn node(id: u64, recorder: &Recorder, disk: Disk, cluster: PathBuf) -> Raft<Types> {
    let config = Config {
        heartbeat_interval: 200,
        election_timeout_min: 400,
        election_timeout_max: 800,
        install_snapshot_timeout: 2_000,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(8),
        snapshot_max_chunk_size: 4,
        max_in_snapshot_log_to_keep: 0,
        ..Config::default()
    };
    let storage = Storage::new(disk, None);
    #[cfg(feature = "storage-v2")]
    let (log, machine) = (recorder.log(storage.clone()), recorder.state_machine(storage, Storage::state));
    #[cfg(not(feature = "storage-v2"))]
    let (log, machine) = openraft::storage::Adaptor::new(recorder.storage(storage, Storage::state));
    Raft::new(id, Arc::new(config), recorder.network(Socket(cluster, 0)), log, machine).await.unwrap()
}

fn call<T: DeserializeOwned>(cluster: &Path, id: u64, request: &Request) -> io::Result<T> {
    let mut stream = UnixStream::connect(cluster.join(format!("{id}/socket")))?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    stream.write_all(&serde_json::to_vec(request)?)?;
    stream.shutdown(Shutdown::Write)?;
    Ok(serde_json::from_reader(io::BufReader::new(stream))?)
}

/// The directory of the cluster, and the node to call.
struct Socket(PathBuf, u64);

type Failed<E> = RPCError<u64, BasicNode, RaftError<u64, E>>;

impl Socket {
    async fn call<T: DeserializeOwned + Send + 'static>(&self, request: Request) -> Result<T, NetworkError> {
        let (cluster, id) = (self.0.clone(), self.1);
        let response = tokio::task::spawn_blocking(move || call(&cluster, id, &request)).await.unwrap();
        if response.is_err() {
            // openraft repeats a failed call at once.
            sleep(Duration::from_millis(20)).await;
        }
        response.map_err(|error| NetworkError::new(&error))
    }
}

impl RaftNetworkFactory<Types> for Socket {
    type Network = Self;

    async fn new_client(&mut self, id: u64, _: &BasicNode) -> Self {
        Self(self.0.clone(), id)
    }
}

impl RaftNetwork<Types> for Socket {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed<openraft::error::Infallible>> {
        Ok(self.call(Request::Append(rpc)).await?)
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failed<InstallSnapshotError>> {
        Ok(self.call(Request::Snapshot(rpc)).await?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, Failed<openraft::error::Infallible>> {
        Ok(self.call(Request::Vote(rpc)).await?)
    }
}

/// The variable that makes the test a node, with its directory.
const DIRECTORY: &str = "PROOFMARK_TEST_NODE";
