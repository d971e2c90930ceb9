//! One round: a new cluster starts, serves clients during faults, and must then recover.

use super::cluster::Cluster;
use super::faults;
use super::lockers::Lockers;
use crate::recording::{Completion, REMOVAL, Recording, violation};
use crate::specification::State;
use crate::tally::Part;
use crate::workload::{self, PROGRESS, Workload};
use crate::{Load, mutants};
use proofmark_check::Watch;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::FoundDivergence;
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::{Client, ClientError, ClientOptions, Request, Response, SnapshotResponse, StatusResponse};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::task::{JoinSet, LocalSet};
use tokio::time::sleep;

/// The state that the clients and the faults share. All run on one thread.
pub(super) struct Round {
    pub(super) cluster: RefCell<Cluster>,
    pub(super) recording: RefCell<Recording>,
    /// The clients that have not finished.
    workloads: RefCell<BTreeMap<usize, Box<dyn Workload>>>,
    faults_are_over: Cell<bool>,
    /// The clients of the lock service, once they run.
    lockers: RefCell<Option<Lockers>>,
    pub(super) started: Instant,
}

/// Runs a round, or the part of it before an interruption.
pub(super) fn run(seed: u64, part: &Part<'_>, watch: &dyn Watch) -> io::Result<Recording> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    LocalSet::new().block_on(&runtime, async {
        let cluster = Cluster::new(part, seed)?;
        let nodes = cluster.first_nodes();
        let initial = State::new(&nodes.founders, workload::limits(seed).quota_bytes);
        let round = Rc::new(Round {
            workloads: RefCell::new((0..).zip(workload::clients(seed, part.load, &nodes, PACE)).collect()),
            cluster: RefCell::new(cluster),
            recording: RefCell::new(Recording { initial, ..Recording::default() }),
            faults_are_over: Cell::new(false),
            lockers: RefCell::default(),
            started: Instant::now(),
        });
        let stall = tokio::select! {
            stall = round.exercise(seed, part) => stall?,
            () = round.supervise(watch) => None,
        };
        let (mut recording, mut cluster) = (round.recording.take(), round.cluster.borrow_mut());
        if let Some(lockers) = round.lockers.take() {
            let failovers = std::mem::take(&mut recording.locks.failovers);
            recording.locks = lockers.finish()?;
            recording.locks.failovers = failovers;
        }
        cluster.collect(&mut recording)?;
        let exit = cluster.reap().map(|(id, status)| {
            let error = recording.log.lines().find(|line| line.starts_with("error: ")).unwrap_or("no message");
            violation(NO_EXIT, format_args!("node {id} has ended ({status}); {error}"))
        });
        recording.failure = exit.or(stall);
        Ok(recording)
    })
}

impl Round {
    /// Returns a new client, which begins at a different node each time.
    pub(super) fn client(&self, timeout: Duration) -> Client {
        let mut options = ClientOptions::default();
        (options.timeout, options.attempt_timeout) = (timeout, ATTEMPT_TIMEOUT);
        let mut cluster = self.cluster.borrow_mut();
        cluster.nodes.rotate_left(1);
        Client::new(cluster.nodes.iter().map(|id| &cluster.addresses[id]), options)
    }

    pub(super) fn note(&self, text: impl Display) {
        self.recording.borrow_mut().note(self.started.elapsed(), text);
    }

    /// Returns when the user interrupts the run, or a node fails.
    async fn supervise(&self, watch: &dyn Watch) {
        while !watch.interrupted() && self.cluster.borrow_mut().reap().is_none() {
            sleep(POLL).await;
        }
    }

    /// Runs the clients and the faults, and returns a lack of progress.
    async fn exercise(
        self: &Rc<Self>,
        seed: u64,
        Part { load, plan, .. }: &Part<'_>,
    ) -> io::Result<Option<FoundDivergence>> {
        self.cluster.borrow_mut().start(None)?;
        let monitor = self.client(Duration::MAX);
        if !in_time(converge(&monitor)).await {
            return Ok(Some(violation(PROGRESS, format_args!("the cluster has not started in {RECOVERY_LIMIT:?}"))));
        }
        self.cluster.borrow_mut().start(Some(monitor.cluster_id().expect("a member has answered")))?;
        let mut clients = JoinSet::new();
        for (&number, workload) in self.workloads.borrow().iter() {
            clients.spawn_local(self.clone().work(number, self.client(workload.timeout().unwrap_or(Duration::MAX))));
        }
        if *load == Load::Locks {
            self.start_lockers(seed, plan.mutant);
        }
        faults::run(self, seed, plan.mutant).await?;
        self.lockers.borrow().iter().for_each(Lockers::end_faults);
        self.faults_are_over.set(true);
        self.note("the faults are over");
        let settle = async {
            clients.join_all().await;
            while self.waiting_lockers() > 0 {
                sleep(POLL).await;
            }
            converge(&monitor).await;
        };
        // A broken cluster may never recover, and only the check of client histories would report that.
        if plan.mutant.is_some() && !plan.links.contains(&Link::ClientHistories) || in_time(settle).await {
            return Ok(None);
        }
        if self.waiting_lockers() > 0 {
            return Ok(Some(workload::starved(self.waiting_lockers(), RECOVERY_LIMIT)));
        }
        let workloads = self.workloads.borrow();
        let unfinished: Vec<_> = workloads.iter().map(|(&number, workload)| (number, &**workload)).collect();
        Ok(Some(workload::stalled(&unfinished, RECOVERY_LIMIT)))
    }

    fn start_lockers(&self, seed: u64, mutant: Option<&str>) {
        let (cluster, planted) = (self.cluster.borrow(), mutants::planted(mutants::OF_LOCK_CLIENT, mutant));
        let (endpoints, directory) = (cluster.addresses.values().cloned().collect(), cluster.directory.path().into());
        self.lockers.replace(Some(Lockers::start(seed, endpoints, directory, planted, self.started)));
    }

    fn waiting_lockers(&self) -> usize {
        self.lockers.borrow().as_ref().map_or(0, Lockers::unfinished)
    }

    async fn work(self: Rc<Self>, number: usize, client: Client) {
        let mut last = None;
        while let Some((pause, request)) = self.next_request(number, last) {
            sleep(pause).await;
            let index = self.recording.borrow_mut().invoke(number, request.clone(), self.started.elapsed());
            let completion = match call(&client, request).await {
                Ok(response) => Completion::Answered(self.started.elapsed(), Ok(response)),
                Err(ClientError::Rejected(rejection)) => Completion::Answered(self.started.elapsed(), Err(rejection)),
                Err(ClientError::Unknown(_)) => Completion::Pending,
                Err(ClientError::Refused(Refusal::Invalid(_)) | ClientError::TooLarge(_)) => Completion::Invalid,
                Err(_) => Completion::Failed,
            };
            self.recording.borrow_mut().operations[index].completion = completion;
            last = Some(index);
        }
        let workload = self.workloads.borrow_mut().remove(&number);
        for &id in workload.iter().flat_map(|workload| workload.removed()) {
            self.cluster.borrow_mut().retire(id);
            self.recording.borrow_mut().count(REMOVAL);
            self.note(format_args!("node {id} is removed"));
        }
    }

    fn next_request(&self, number: usize, last: Option<usize>) -> Option<(Duration, Request)> {
        let recording = self.recording.borrow();
        let last = last.map(|index| &recording.operations[index]);
        self.workloads.borrow_mut().get_mut(&number)?.next(last, self.faults_are_over.get())
    }
}

/// Makes a call. The answer to a request for a snapshot is the whole file.
async fn call(client: &Client, request: Request) -> Result<Response, ClientError> {
    if request != Request::Snapshot {
        return client.call(request).await;
    }
    // Faults can interrupt each attempt of the download.
    let file = client.snapshot().await.map_err(|error| ClientError::Unavailable(error.to_string()))?;
    Ok(Response::Snapshot(SnapshotResponse { blob: file.into(), ..SnapshotResponse::default() }))
}

/// Waits until every member has applied all that is committed.
async fn converge(client: &Client) {
    loop {
        if let Ok(view) = client.member_list().await {
            let statuses = client.member_statuses(&view).await;
            let has_caught_up = |status: &StatusResponse| status.log.commit_index >= view.log.commit_index;
            if !statuses.is_empty() && statuses.values().all(|status| status.as_ref().is_ok_and(has_caught_up)) {
                return;
            }
        }
        sleep(POLL).await;
    }
}

/// Returns whether `work` completes within the limit. The limit is counted in short sleeps, so that it grows if the
/// machine is overloaded or suspended.
async fn in_time(work: impl Future<Output = ()>) -> bool {
    let limit = async {
        for _ in 0..RECOVERY_LIMIT.as_millis() / POLL.as_millis() {
            sleep(POLL).await;
        }
    };
    tokio::select! {
        () = work => true,
        () = limit => false,
    }
}

const NO_EXIT: &str = "nodes do not fail by themselves";

const PACE: Duration = Duration::from_millis(8);
pub(super) const POLL: Duration = Duration::from_millis(20);
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(400);
/// The time after the last fault within which a round must settle.
const RECOVERY_LIMIT: Duration = Duration::from_secs(25);
