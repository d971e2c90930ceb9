//! Stores as the simulation sees them: their calls take simulated time, and may end in a crash.
//!
//! A runtime cannot run inside another. So a task of the simulation hands each piece of work on a [`Process`] to
//! [`Hosts::block_on`], which leaves the simulation's runtime to do it.

use super::log_range::{Bounds, LogRange};
use super::process::{Call, Failure, Method, Process, Shared};
use super::run::{Counts, Times};
use crate::recorder::Recorder;
use proofmark_raft_runs::Finding;
use proofmark_raft_runs::sim::{Directory, NODES, Purpose, Rng, Schedule, ignoring_syncs, lock};
use std::collections::BTreeMap;
use std::error::Error;
use std::future::{pending, poll_fn};
use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::{OwnedMappedMutexGuard, OwnedMutexGuard, mpsc, oneshot};
use tokio::time::sleep;

/// The stores of a run.
#[derive(Clone)]
pub(crate) struct Hosts {
    common: Arc<Common>,
    running: Arc<Mutex<BTreeMap<u64, Host>>>,
}

struct Common {
    work: mpsc::UnboundedSender<Work>,
    schedule: Schedule,
    /// The longest suspension of a call, in milliseconds.
    suspension: u64,
    /// The same for building a snapshot, which takes long enough for entries to be applied meanwhile.
    snapshot_suspension: u64,
    tally: Mutex<Tally>,
    shared: Arc<Shared>,
    directories: BTreeMap<u64, Directory>,
}

/// Work that is done outside the simulation's runtime.
pub(super) type Work = Box<dyn FnOnce() + Send>;

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The calls of the stores, and their outcome.
#[derive(Default)]
struct Tally {
    calls: u64,
    counts: Counts,
    failure: Option<Finding>,
}

/// The store of a node, from `open` to the crash.
#[derive(Clone)]
pub(crate) struct Host(Arc<HostState>);

struct HostState {
    id: u64,
    recorder: Recorder,
    common: Arc<Common>,
    /// The process, and the user's `crash`.
    process: Mutex<Option<(Process, Task)>>,
    /// Drops the parts of the store. The tasks of a crashed node never end, so they would keep them.
    parts: Mutex<Vec<Work>>,
    log: Mutex<LogRange>,
    /// Whether `Raft::new` has returned. Until then, calls have no faults.
    is_up: AtomicBool,
    /// Whether it has stopped for a crash, which the cluster carries out at its next step.
    is_doomed: AtomicBool,
}

/// A part of a store, such as its log. Its methods run in the process of the store.
pub(crate) struct Hosted<T> {
    value: Arc<tokio::sync::Mutex<Option<T>>>,
    host: Host,
}

/// The state machine of a store, and its digest after the last call that may have changed it.
pub(crate) struct Digested<T> {
    pub(crate) inner: Hosted<T>,
    pub(crate) digest: String,
    compute_digest: Digester<T>,
}

/// A part of a store during one of its calls.
type Part<T> = OwnedMappedMutexGuard<Option<T>, T>;

type Digester<T> = Arc<dyn Fn(Part<T>) -> Pin<Box<dyn Future<Output = String> + Send>> + Send + Sync>;

impl Hosts {
    pub(super) fn new(schedule: Schedule, times: Times) -> (Self, mpsc::UnboundedReceiver<Work>) {
        let create = |id| match Directory::new(&schedule) {
            Ok(directory) => (id, directory),
            Err(error) => panic!("the directory of node {id} cannot be created: {error}"),
        };
        let directories = (1..=NODES).map(create).collect();
        let (work, receiver) = mpsc::unbounded_channel();
        let common = Arc::new(Common {
            work,
            suspension: 1 + schedule.rng(Purpose::Settings, &[]).below(times.disk_delay() / 2),
            snapshot_suspension: times.heartbeat,
            schedule,
            tally: Mutex::default(),
            shared: Shared::new(LONGEST_CALL),
            directories,
        });
        (Self { common, running: Arc::default() }, receiver)
    }

    /// Runs the simulation to its end, or until a store fails. Then it crashes all stores.
    pub(super) fn block_on<T>(
        &self,
        runtime: &Runtime,
        mut work: mpsc::UnboundedReceiver<Work>,
        simulation: impl Future<Output = T>,
    ) -> Option<T> {
        let mut simulation = pin!(simulation);
        let mut result = None;
        while result.is_none() && self.failure().is_none() {
            let next = poll_fn(|context| match simulation.as_mut().poll(context) {
                Poll::Ready(result) => Poll::Ready(Ok(result)),
                Poll::Pending => work.poll_recv(context).map(Err),
            });
            match runtime.block_on(next) {
                Ok(end) => result = Some(end),
                Err(work) => work.expect("`self` has a sender")(),
            }
        }
        let running = std::mem::take(&mut *lock(&self.running));
        for host in running.values() {
            ignoring_syncs(|| host.kill());
        }
        result
    }

    /// Starts the process of a node. `crash` runs when it has been killed.
    pub(crate) async fn start(
        &self,
        id: u64,
        recorder: &Recorder,
        crash: impl Future<Output = ()> + Send + 'static,
    ) -> Host {
        let host = Host(Arc::new(HostState {
            id,
            recorder: recorder.clone(),
            common: Arc::clone(&self.common),
            process: Mutex::default(),
            parts: Mutex::default(),
            log: Mutex::default(),
            is_up: false.into(),
            is_doomed: false.into(),
        }));
        lock(&self.running).insert(id, host.clone());
        let crash: Task = Box::pin(crash);
        host.outside(|host| *lock(&host.0.process) = host.new_process().map(|process| (process, crash))).await;
        host
    }

    pub(crate) async fn crash(&self, id: u64) {
        let host = lock(&self.running).remove(&id);
        if let Some(host) = host {
            let was_in_call = host.outside(|host| ignoring_syncs(|| host.kill())).await;
            host.tally().counts.crashes_in_calls += u64::from(was_in_call);
            let keeps_unsynced = self.common.schedule.rng(Purpose::Survivors, &[id]).one_in(3);
            if let Err(error) = self.common.directories[&id].crash(keeps_unsynced) {
                host.fail("open", &format!("the simulation cannot rebuild its directory: {error}"));
            }
        }
    }

    pub(crate) fn get(&self, id: u64) -> Option<Host> {
        lock(&self.running).get(&id).cloned()
    }

    /// Returns the nodes that wait for their crash.
    pub(super) fn doomed(&self) -> Vec<u64> {
        lock(&self.running).iter().filter(|(_, host)| host.0.is_doomed.load(Relaxed)).map(|(id, _)| *id).collect()
    }

    pub(super) fn failure(&self) -> Option<Finding> {
        lock(&self.common.tally).failure.clone()
    }

    /// Adds the counts of the stores to those of the cluster.
    pub(super) fn counts(&self, cluster: Option<Counts>) -> Counts {
        let Counts { crashes_in_calls, snapshots, .. } = lock(&self.common.tally).counts;
        Counts { crashes_in_calls, snapshots, ..cluster.unwrap_or_default() }
    }
}

impl Host {
    /// Opens the store in the directory of the node. If that fails, the run ends.
    pub(crate) async fn open<T: Send + 'static, F: Future<Output = Result<T, Box<dyn Error>>> + Send + 'static>(
        &self,
        open: impl FnOnce(Self, PathBuf) -> F + Send + 'static,
    ) -> T {
        let (host, directory) = (self.clone(), self.0.common.directories[&self.0.id].path().to_owned());
        let opened = self.call(Method::Open, async move {
            let opened = open(host.clone(), directory).await;
            opened.map_err(|why| host.fail("open", &format!("the store cannot be opened: {why}"))).ok()
        });
        match opened.await {
            Some(opened) => opened,
            None => pending().await,
        }
    }

    /// Takes charge of a part of the store, and drops it at the crash.
    pub(crate) fn adopt<T: Send + 'static>(&self, value: T) -> Hosted<T> {
        let value = Arc::new(tokio::sync::Mutex::new(Some(value)));
        let weak = Arc::downgrade(&value);
        // Only calls lock it, and they are dropped first.
        let drop_part = move || drop(weak.upgrade().and_then(|value| value.try_lock().ok()?.take()));
        lock(&self.0.parts).push(Box::new(drop_part));
        Hosted { value, host: self.clone() }
    }

    /// Lets the calls have faults from now on.
    pub(crate) fn mark_up(&self) {
        self.0.is_up.store(true, Relaxed);
    }

    pub(crate) fn recorder(&self) -> &Recorder {
        &self.0.recorder
    }

    pub(crate) fn log(&self) -> MutexGuard<'_, LogRange> {
        lock(&self.0.log)
    }

    /// Ends the run unless a read of the log has returned the entries that it must.
    pub(crate) fn check_read(&self, asked: Bounds, is_limited: bool, found: impl Iterator<Item = u64>) {
        let mistake = self.log().mistake(asked, is_limited, &found.collect::<Vec<_>>());
        if let Some(mistake) = mistake {
            self.fail("log-read", &mistake);
        }
    }

    /// Runs a future in the process of the store. It never returns if the node crashes first.
    pub(crate) async fn call<R: Send + 'static>(
        &self,
        method: Method,
        future: impl Future<Output = R> + Send + 'static,
    ) -> R {
        let result = Arc::new(Mutex::new(None));
        let written = Arc::clone(&result);
        let future = async move {
            let value = future.await;
            *lock(&written) = Some(value);
        };
        self.run(method, Box::pin(future)).await;
        lock(&result).take().expect("the call has ended")
    }

    async fn run(&self, method: Method, future: Task) {
        let Common { schedule, suspension, snapshot_suspension, .. } = &*self.0.common;
        let longest = if method == Method::BuildSnapshot { *snapshot_suspension } else { *suspension };
        let mut rng = schedule.rng(Purpose::Call, &[self.0.id, method as u64]);
        let suspensions = suspensions(method, &mut rng);
        let number = self.tally().count_call(method);
        self.pause(schedule.disk_delay_ms(self.0.id), 0).await;
        let mut call = Some(Call { number, method, future });
        for done in 0.. {
            let call = call.take();
            let steps = (done < suspensions && self.has_faults()).then(|| steps(&mut rng));
            match self.outside(move |host| host.advance(method, number, call, steps)).await {
                Some(true) => break,
                Some(false) => self.pause(1 + rng.below(longest), crashes_in(method)).await,
                None => pending().await,
            }
        }
        // The log still has the entries that the snapshot replaces.
        self.pause(schedule.disk_delay_ms(self.0.id), if method == Method::InstallSnapshot { 50 } else { 0 }).await;
    }

    /// Runs a call for some steps. Returns whether it has ended, or `None` if it never will.
    fn advance(&self, method: Method, number: u64, call: Option<Call>, steps: Option<u64>) -> Option<bool> {
        let mut process = lock(&self.0.process);
        let (process, _) = process.as_mut().filter(|_| !self.0.is_doomed.load(Relaxed))?;
        let ran = match call {
            Some(call) => process.begin(call, steps),
            None => process.resume(number, steps),
        };
        ran.map_err(|failure| self.fail_in(method.name(), &failure)).ok()
    }

    /// Lets simulated time pass. While the plan allows it, stops for a crash instead in `crashes` of a thousand cases.
    async fn pause(&self, delay_ms: u64, crashes: u64) {
        if !self.has_faults() {
            return;
        }
        if crashes > 0 && self.0.common.schedule.crashes_in_call(self.0.id, crashes) {
            self.0.is_doomed.store(true, Relaxed);
            pending::<()>().await;
        }
        if delay_ms > 0 {
            sleep(Duration::from_millis(delay_ms)).await;
        }
    }

    async fn outside<R: Send + 'static>(&self, work: impl FnOnce(&Self) -> R + Send + 'static) -> R {
        let (host, (sender, receiver)) = (self.clone(), oneshot::channel());
        // Either channel is closed only when the run has ended.
        self.0.common.work.send(Box::new(move || _ = sender.send(work(&host)))).ok();
        match receiver.await {
            Ok(result) => result,
            Err(_) => pending().await,
        }
    }

    /// Kills the process and runs the user's `crash` in another. Returns whether a call was under way.
    fn kill(&self) -> bool {
        let Some((process, crash)) = lock(&self.0.process).take() else { return false };
        let (was_in_call, parts) = (process.is_in_call(), std::mem::take(&mut *lock(&self.0.parts)));
        if let Err(failure) = process.kill(|| parts.into_iter().for_each(|drop_part| drop_part())) {
            self.fail_in("dropping the store", &failure);
        }
        if let Some(mut process) = self.new_process() {
            let crashed = process.begin(Call { number: 0, method: Method::Crash, future: crash }, None);
            if let Err(failure) = crashed.and(process.kill(|| ())) {
                self.fail_in(Method::Crash.name(), &failure);
            }
        }
        was_in_call
    }

    fn new_process(&self) -> Option<Process> {
        let process = Process::new(&self.0.common.shared);
        process.map_err(|error| self.fail("open", &format!("no runtime can be built for the store: {error}"))).ok()
    }

    fn fail_in(&self, call: &str, failure: &Failure) {
        match failure {
            Failure::Panic(message) => self.fail("panic", &format!("{call} panics: {message}")),
            Failure::Hang(limit) => {
                let causes = "it is deadlocked, or a task of `spawn_blocking` never ends and should be a thread";
                self.fail("liveness", &format!("{call} does not return within {limit:?} of real time: {causes}"));
            }
        }
    }

    fn fail(&self, evidence: &str, why: &str) {
        let explanation = format!("node {}: {why}", self.0.id);
        self.tally().failure.get_or_insert(Finding { evidence: evidence.to_owned(), explanation });
    }

    fn has_faults(&self) -> bool {
        self.0.is_up.load(Relaxed) && self.0.common.schedule.is_faulty()
    }

    fn tally(&self) -> MutexGuard<'_, Tally> {
        lock(&self.0.common.tally)
    }
}

impl<T: Send + 'static> Hosted<T> {
    /// Calls a method of the part in the process of the store.
    pub(crate) async fn call<R: Send + 'static, F: Future<Output = R> + Send + 'static>(
        &self,
        method: Method,
        call: impl FnOnce(Part<T>, Host) -> F + Send + 'static,
    ) -> R {
        let (value, host) = (Arc::clone(&self.value), self.host.clone());
        let call = async move {
            let value = value.try_lock_owned().expect("openraft calls one method of a part at a time");
            call(OwnedMutexGuard::map(value, |value| value.as_mut().expect("no call runs after a crash")), host).await
        };
        self.host.call(method, call).await
    }
}

impl<T: Send + 'static> Digested<T> {
    pub(crate) fn new<S: Send + Sync + 'static, F: Future<Output = String> + Send + 'static>(
        inner: Hosted<T>,
        store: Arc<S>,
        digest: fn(Arc<S>, Part<T>) -> F,
    ) -> Self {
        let compute_digest: Digester<T> = Arc::new(move |machine| Box::pin(digest(Arc::clone(&store), machine)));
        Self { inner, digest: String::new(), compute_digest }
    }

    /// Calls a method, which hands the state machine back, and computes the digest within the same call.
    pub(crate) async fn call<R: Send + 'static, F: Future<Output = (R, Part<T>)> + Send + 'static>(
        &mut self,
        method: Method,
        call: impl FnOnce(Part<T>) -> F + Send + 'static,
    ) -> R {
        let compute_digest = Arc::clone(&self.compute_digest);
        let call = self.inner.call(method, |machine, _| async move {
            let (result, machine) = call(machine).await;
            (result, compute_digest(machine).await)
        });
        let result;
        (result, self.digest) = call.await;
        result
    }
}

impl Tally {
    /// Counts a new call, and returns its number.
    fn count_call(&mut self, method: Method) -> u64 {
        self.calls += 1;
        self.counts.snapshots += u64::from(method == Method::InstallSnapshot);
        self.calls
    }
}

/// Draws how often a call may be suspended.
fn suspensions(method: Method, rng: &mut Rng) -> u64 {
    let is_suspended = match method {
        Method::BuildSnapshot | Method::InstallSnapshot => true,
        Method::SaveVote | Method::SaveCommitted | Method::Append | Method::Purge | Method::Apply => rng.one_in(10),
        // The rules have no step for a part of a truncation, and openraft may cancel a read.
        _ => false,
    };
    if is_suspended { 8 } else { 0 }
}

/// Draws the number of steps until the next suspension. With 0, a call gets as far as its next `await`.
fn steps(rng: &mut Rng) -> u64 {
    match rng.below(8) {
        0 | 1 => 0,
        2 => rng.below(20),
        _ => 1,
    }
}

/// Returns the number of crashes in a thousand suspensions of a call. Rare calls get more.
const fn crashes_in(method: Method) -> u64 {
    match method {
        Method::InstallSnapshot => 150,
        Method::SaveVote | Method::Purge => 30,
        Method::BuildSnapshot => 15,
        _ => 6,
    }
}

/// The real time after which a call counts as hanging.
const LONGEST_CALL: Duration = Duration::from_mins(1);
