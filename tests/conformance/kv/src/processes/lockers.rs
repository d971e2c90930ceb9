//! Real clients of the lock service, and real fences. Each client has a thread, so that a pause stops its renewals too.

use crate::locks::history::{CRASHED, History, PAUSED, RECOVERED, REFUSED, Value};
use crate::locks::{ABSENCE, CLIENTS, LOCKS, Mishap, Mix, Turn};
use proofmark_conform::sim::SimRng;
use proofmark_impl::Planted;
use proofmark_impl::locks::client::{Client, Error, Guard, Mode, Options, Status};
use proofmark_impl::locks::fence::{Fence, FenceError};
use proofmark_impl::locks::service::Bug;
use std::io;
use std::panic::resume_unwind;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The clients of a round. Dropping this stops them.
pub(super) struct Lockers {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<io::Result<()>>>,
}

struct Shared {
    endpoints: Vec<String>,
    /// The directory of the fences.
    directory: PathBuf,
    planted: Planted<Bug>,
    started: Instant,
    history: Mutex<History>,
    faults_are_over: AtomicBool,
    must_stop: AtomicBool,
}

struct Locker {
    number: usize,
    rng: SimRng,
    mix: Mix,
    /// The lease of its current session.
    lease: Duration,
    /// The locks that it must still get after the faults.
    last_turns: Vec<&'static str>,
    shared: Arc<Shared>,
}

impl Lockers {
    pub(super) fn start(
        seed: u64,
        endpoints: Vec<String>,
        directory: PathBuf,
        planted: Planted<Bug>,
        started: Instant,
    ) -> Self {
        let (history, faults_are_over, must_stop) = Default::default();
        let shared = Arc::new(Shared { endpoints, directory, planted, started, history, faults_are_over, must_stop });
        let spawn = |number| {
            let rng = SimRng::of(seed, &format!("locker {number}"));
            let (mix, lease) = (Mix::draw(seed, true), Duration::ZERO);
            let locker = Locker { number, rng, mix, lease, last_turns: LOCKS.to_vec(), shared: shared.clone() };
            std::thread::spawn(move || locker.run())
        };
        Self { threads: (0..CLIENTS).map(spawn).collect(), shared }
    }

    pub(super) fn end_faults(&self) {
        self.shared.faults_are_over.store(true, Ordering::Relaxed);
    }

    pub(super) fn unfinished(&self) -> usize {
        self.threads.iter().filter(|thread| !thread.is_finished()).count()
    }

    /// Stops the clients, and returns what they have seen.
    pub(super) fn finish(mut self) -> io::Result<History> {
        self.shared.must_stop.store(true, Ordering::Relaxed);
        for thread in std::mem::take(&mut self.threads) {
            thread.join().unwrap_or_else(|panic| resume_unwind(panic))?;
        }
        Ok(std::mem::take(&mut self.shared.history()))
    }
}

impl Drop for Lockers {
    fn drop(&mut self) {
        self.shared.must_stop.store(true, Ordering::Relaxed);
    }
}

impl Shared {
    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Locker {
    /// Runs one session after another. Each has its own runtime, whose end is a crash for its tasks.
    fn run(mut self) -> io::Result<()> {
        let shared = self.shared.clone();
        while !self.last_turns.is_empty() && !shared.must_stop.load(Ordering::Relaxed) {
            let stopped = async {
                while !shared.must_stop.load(Ordering::Relaxed) {
                    sleep(POLL).await;
                }
            };
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                tokio::select! {
                    result = self.session() => result,
                    () = stopped => Ok(()),
                }
            })?;
        }
        Ok(())
    }

    async fn session(&mut self) -> io::Result<()> {
        let mut options = Options::default();
        self.lease = self.mix.lease(&mut self.rng);
        (options.lease, options.grace) = (self.lease, self.mix.grace(&mut self.rng));
        options.planted = self.shared.planted;
        let Ok(client) = Client::connect(&self.shared.endpoints, options).await else { return Ok(()) };
        let recoveries = count_recoveries(&client, self.shared.clone());
        tokio::select! {
            result = self.take_turns(&client) => result,
            () = recoveries => Ok(()),
        }
    }

    async fn take_turns(&mut self, client: &Client) -> io::Result<()> {
        while let Some(&last) = self.last_turns.last() {
            let is_last = self.shared.faults_are_over.load(Ordering::Relaxed);
            let turn = if is_last { Turn::last(last) } else { self.mix.turn(&mut self.rng) };
            sleep(turn.think).await;
            let requested = self.shared.started.elapsed();
            match client.lock_with(turn.lock, turn.options).await {
                Ok(guard) => {
                    if !self.hold(guard, turn, requested).await? {
                        break;
                    }
                    self.last_turns.pop_if(|_| is_last);
                }
                Err(Error::Taken) => self.shared.history().count(REFUSED),
                Err(Error::SessionLost) => break,
                Err(Error::Cluster(_)) => {}
                Err(error) => return Err(io::Error::other(error)),
            }
        }
        Ok(())
    }

    /// Uses a lock, and returns whether the session goes on.
    async fn hold(&self, mut guard: Guard, turn: Turn, requested: Duration) -> io::Result<bool> {
        let (shared, sequencer) = (&self.shared, guard.sequencer());
        let times = [requested, shared.started.elapsed()];
        let index = shared.history().grant(self.number, turn, times, sequencer, guard.data());
        for number in (1..=turn.writes).filter(|_| turn.options.mode == Mode::Exclusive) {
            shared.history().holdings[index].asked = number;
            if guard.set_data(Value { sequencer, number }.encode()).await.is_ok() {
                shared.history().holdings[index].wrote = number;
            }
        }
        sleep(turn.hold).await;
        let look = |guard: &Guard| {
            let now = shared.started.elapsed();
            (guard.status() == Status::Held).then(|| shared.history().holdings[index].last_held = Some(now)).is_some()
        };
        while !look(&guard) {
            if guard.recovered().await.is_err() {
                return Ok(false);
            }
        }
        match turn.mishap {
            Some(Mishap::Crash) => {
                shared.history().count(CRASHED);
                return Ok(false);
            }
            Some(Mishap::Pause | Mishap::Isolation) => {
                shared.history().count(PAUSED);
                std::thread::sleep(self.lease + ABSENCE);
                look(&guard);
            }
            None | Some(Mishap::Close) => {}
        }
        match Fence::new(shared.directory.join(format!("{}.fence", turn.lock))).enter_or_create(sequencer) {
            Ok(_inside) => shared.history().write(index, true),
            Err(FenceError::Stale(_)) => shared.history().write(index, false),
            Err(error) => return Err(io::Error::other(error)),
        }
        shared.history().holdings[index].has_released = true;
        // Half of the guards are only dropped.
        Ok(sequencer.is_multiple_of(2) || guard.release().await != Err(Error::SessionLost))
    }
}

async fn count_recoveries(client: &Client, shared: Arc<Shared>) {
    loop {
        let before = client.status();
        sleep(POLL).await;
        if before == Status::Jeopardy && client.status() == Status::Held {
            shared.history().count(RECOVERED);
        }
    }
}

const POLL: Duration = Duration::from_millis(10);
