//! Five recorded nodes on a paused clock. A schedule decides which messages arrive, who campaigns and who crashes.

use super::network::{Fate, Message, Network};
use super::panics;
use proofmark_conform::history::History;
use proofmark_conform::outcome::ConformVerdict;
use proofmark_openraft::{Finding, Operation, Recorder, Registers, Trace, wrong_answer};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::timeout;

/// A cluster of the nodes 1 to 5.
pub(super) struct Cluster<N: Node> {
    sample: Rc<N::Sample>,
    settings: Settings,
    network: Network<N>,
    trace: Trace,
    recorders: BTreeMap<u64, Recorder>,
    history: History<Operation, Vec<u8>>,
    /// The error with which a node refused to restart.
    refusal: Option<String>,
}

/// A node of one version of openraft, on the sample storage.
pub(super) trait Node: Clone + Send + 'static {
    type Sample: 'static;

    /// Whether the removal of one voter goes through a joint configuration.
    const REMOVES_IN_TWO_STEPS: bool;

    /// Returns the sample storage, which calls [`on_write`].
    fn sample() -> Self::Sample;

    /// Starts a node with what its disk has.
    async fn start(
        sample: &Self::Sample,
        id: u64,
        settings: Settings,
        recorder: &Recorder,
        network: &Network<Self>,
    ) -> Result<Self, String>;

    /// Discards what the disk of a node has not synced.
    fn crash(sample: &Self::Sample, id: u64);

    /// Calls the management API, and returns whether the call succeeded.
    async fn call(self, call: Call) -> bool;

    fn status(&self) -> Status;

    async fn write(&self, sample: &Self::Sample, command: Vec<u8>) -> Option<Vec<u8>>;

    async fn read(&self, sample: &Self::Sample, id: u64, query: Vec<u8>) -> Option<Vec<u8>>;
}

/// The differences from openraft's default configuration.
#[derive(Clone, Copy, Default)]
pub(super) struct Settings {
    /// `Config::enable_elect`. Without it, only the schedule starts elections.
    pub(super) has_election_timers: bool,
    /// Whether each node's election timeout is a tick longer than that of the node before it.
    pub(super) staggers_timeouts: bool,
    /// `Config::enable_leader_restore`, which only openraft 0.10 has.
    #[cfg_attr(not(feature = "v0_10"), expect(dead_code))]
    pub(super) restores_leader: bool,
}

/// A call of the management API.
#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    Initialize(&'static [u64]),
    AddLearner(u64),
    /// Changes the voters, and keeps the former ones as learners if `retain` is set.
    ChangeVoters {
        voters: &'static [u64],
        retain: bool,
    },
    Elect,
    Snapshot,
    /// Purges all entries that the snapshot covers.
    Purge,
}

/// Part of a node's metrics.
pub(super) struct Status {
    pub(super) is_leader: bool,
    pub(super) last_index: u64,
}

/// A kind of write to a disk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteKind {
    Truncate,
    Purge,
}

/// The result of a schedule.
#[derive(Debug)]
pub(super) struct Outcome {
    /// The answer to the schedule's last request.
    pub(super) answer: Option<u64>,
    /// The evidence that our checks name: first that of the run, then that of the history.
    pub(super) evidence: Vec<String>,
    /// The first panic, or the error with which a node refused to restart.
    pub(super) failure: Option<String>,
}

impl Outcome {
    /// Asserts what the client saw and what our checks name.
    #[track_caller]
    pub(super) fn assert(&self, answer: Option<u64>, evidence: &[&str]) {
        assert!(self.answer == answer && self.evidence == evidence, "{self:?}");
    }
}

/// Runs a schedule on one thread.
pub(super) fn run<T>(schedule: impl Future<Output = T>) -> T {
    panics::watch();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, schedule)
}

/// Lets this many milliseconds pass.
pub(super) async fn wait(milliseconds: u64) {
    tokio::time::sleep(Duration::from_millis(milliseconds)).await;
}

/// Crashes the node that [`Cluster::crash_after`] has named, if this is the write. The write itself is synced.
pub(super) fn on_write(kind: WriteKind) {
    if let Some((_, recorder)) = CRASH_AFTER.with_borrow_mut(|crash| crash.take_if(|(after, _)| *after == kind)) {
        recorder.crash();
    }
}

impl<N: Node> Cluster<N> {
    /// Starts all nodes at the same instant. Node 1 leads these voters, and has committed the entries 0 and 1.
    pub(super) async fn new(voters: &'static [u64], settings: Settings) -> Self {
        let mut cluster = Self {
            sample: Rc::new(N::sample()),
            settings,
            network: Network::new(),
            trace: Trace::in_memory(),
            recorders: BTreeMap::new(),
            history: History::new(),
            refusal: None,
        };
        for id in 1..=5 {
            cluster.start(id).await;
        }
        assert!(cluster.call(1, Call::Initialize(voters)).await);
        wait(200).await;
        assert!(cluster.status(1).is_leader);
        cluster
    }

    /// Decides the fate of all further messages.
    pub(super) fn route(&self, rule: impl Fn(Message) -> Fate + Send + 'static) {
        self.network.route(rule);
    }

    /// Delivers only the messages that pass this filter from now on.
    pub(super) fn deliver(&self, filter: impl Fn(Message) -> bool + Send + 'static) {
        self.route(move |message| if filter(message) { Fate::Delivered } else { Fate::Unreachable });
    }

    pub(super) fn status(&self, id: u64) -> Status {
        self.node(id).status()
    }

    pub(super) async fn call(&self, id: u64, call: Call) -> bool {
        timeout(PATIENCE, self.node(id).call(call)).await.unwrap_or(false)
    }

    /// Makes a call without waiting for its result.
    pub(super) fn begin_call(&self, id: u64, call: Call) {
        spawn_local(self.node(id).call(call));
    }

    /// Lets a node campaign, and returns whether it has won.
    pub(super) async fn elect(&self, id: u64) -> bool {
        assert!(self.call(id, Call::Elect).await);
        wait(50).await;
        self.status(id).is_leader
    }

    /// Lets a node build a snapshot and purge its log. A leader purges only after pending requests have failed.
    pub(super) async fn compact(&self, id: u64) {
        assert!(self.call(id, Call::Snapshot).await);
        wait(10).await;
        assert!(self.call(id, Call::Purge).await);
        wait(1500).await;
    }

    /// Writes a register, and returns its previous value if the write is acknowledged.
    pub(super) async fn write(&mut self, id: u64, register: u8, value: u64) -> Option<u64> {
        let command = Registers::write(register, value);
        let operation = self.history.invoke(Operation::Command(command.clone()));
        let answer = timeout(PATIENCE, self.network.node(id)?.write(&self.sample, command)).await.ok()??;
        self.history.respond(operation, answer.clone());
        Some(number(answer))
    }

    /// Starts a write to [`SCRATCH`]. Its client never learns the result.
    pub(super) fn begin_write(&mut self, id: u64) {
        let command = Registers::write(SCRATCH, 1);
        self.history.invoke(Operation::Command(command.clone()));
        let (node, sample) = (self.node(id), Rc::clone(&self.sample));
        spawn_local(async move { node.write(&sample, command).await });
    }

    /// Reads a register after `ensure_linearizable`.
    pub(super) async fn read(&mut self, id: u64, register: u8) -> Option<u64> {
        let operation = self.history.invoke(Operation::Query(vec![register]));
        let answer = timeout(PATIENCE, self.network.node(id)?.read(&self.sample, id, vec![register])).await.ok()??;
        self.history.respond(operation, answer.clone());
        Some(number(answer))
    }

    pub(super) fn crash(&self, id: u64) {
        self.recorders[&id].crash();
        self.network.remove(id);
        N::crash(&self.sample, id);
    }

    /// Crashes a node right after the next write of this kind. No other node may make such a write first.
    pub(super) fn crash_after(&self, id: u64, kind: WriteKind) {
        CRASH_AFTER.set(Some((kind, self.recorders[&id].clone())));
    }

    /// Crashes a node, unless it has crashed already, and starts it again.
    pub(super) async fn restart(&mut self, id: u64) {
        assert!(CRASH_AFTER.take().is_none(), "the write after which a node should crash has not happened");
        self.crash(id);
        self.start(id).await;
    }

    /// Checks the run. Its last request, which has this answer, is one that a correct cluster answers.
    pub(super) fn outcome(self, answer: Option<u64>) -> Outcome {
        let failure = panics::first().or(self.refusal);
        let of_run = Finding::of_run(&self.trace.text(), failure.as_deref(), answer.is_some(), "3 seconds");
        assert!(of_run.is_some() || self.trace.check().unwrap().verdict == ConformVerdict::Ok);
        let findings = of_run.into_iter().chain(wrong_answer(Registers::default(), &self.history));
        let evidence = findings.inspect(|found| println!("{found:?}")).map(|found| found.evidence).collect();
        Outcome { answer, evidence, failure }
    }

    async fn start(&mut self, id: u64) {
        let recorder = Recorder::new(&self.trace, id);
        match N::start(&self.sample, id, self.settings, &recorder, &self.network).await {
            Ok(node) => self.network.insert(id, node),
            Err(error) => self.refusal = Some(error),
        }
        self.recorders.insert(id, recorder);
    }

    fn node(&self, id: u64) -> N {
        self.network.node(id).expect("the node runs")
    }
}

impl Settings {
    /// Returns the range of a node's election timeout in milliseconds. A tick takes 75.
    pub(super) const fn election_timeout(self, id: u64) -> [u64; 2] {
        if self.staggers_timeouts { [100 + 75 * id, 101 + 75 * id] } else { [150, 300] }
    }
}

fn number(answer: Vec<u8>) -> u64 {
    u64::from_le_bytes(answer.try_into().unwrap())
}

thread_local! {
    /// The sample's hook is a plain function, so it finds the planned crash here.
    static CRASH_AFTER: RefCell<Option<(WriteKind, Recorder)>> = const { RefCell::new(None) };
}

/// The register of unacknowledged writes. Nobody reads it, so these writes cannot explain a wrong answer.
const SCRATCH: u8 = 3;

/// The time for which a client waits.
const PATIENCE: Duration = Duration::from_secs(3);
