//! The thread that writes a node's records. In a simulation, it is a task.

use super::host::{self, Background, Host};
use super::storage::{Sizes, write_checkpoint};
use super::wire::encode;
use super::{Bug, Identity, Observer, Options};
use crate::replicated::{Service, Task};
use crate::wal::{self, Wal};
use metrics::{Counter, Histogram, counter, histogram};
use proofmark_core::{Effects, Log, Output};
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task;
use tokio::time::{Instant, sleep, timeout};

/// The driver's end of the disk's thread.
pub(super) struct Disk<S: Service> {
    worker: Worker<S>,
    /// Few reports can wait here, since there is only one job and one checkpoint at a time.
    reports: mpsc::UnboundedReceiver<io::Result<Report<S>>>,
}

/// The owner of the [`Writer`], with its queue of jobs.
enum Worker<S: Service> {
    Thread(SyncSender<Job<S>>, JoinHandle<()>),
    Simulated(mpsc::UnboundedSender<Job<S>>, task::JoinHandle<()>),
}

/// The effects of the steps that share a sync.
pub(super) struct Job<S: Service> {
    pub(super) number: u64,
    pub(super) effects: Effects<S>,
    pub(super) checkpoint: Option<Checkpoint<S>>,
}

/// Records that replace those of a job and all earlier ones.
pub(super) enum Checkpoint<S: Service> {
    /// Another thread makes and writes them after the job.
    Background(Task<Vec<S::Record>>),
    /// They are written instead of the job's records, which have a snapshot that may not fit into a frame. No other
    /// checkpoint may be running.
    Installed(Vec<S::Record>),
}

/// A report of the disk's thread.
pub(super) enum Report<S: Service> {
    /// The job is durable, so its outputs may leave.
    Released(Vec<Output<S>>),
    /// The disk has become full, or has space again.
    Full(bool),
    /// The log has grown enough for a checkpoint.
    CheckpointDue,
    /// The checkpoint is written, or skipped for lack of space.
    CheckpointEnded,
}

impl<S: Service> Disk<S> {
    pub(super) fn start(
        wal: Wal,
        identity: Identity,
        sizes: Sizes,
        options: Options,
        observer: Option<Arc<dyn Observer<S>>>,
    ) -> io::Result<Self> {
        let (sender, reports) = mpsc::unbounded_channel();
        let mut writer = Writer {
            wal,
            identity,
            sizes,
            options,
            observer,
            reports: sender,
            frame: Vec::new(),
            number: 0,
            is_full: false,
            checkpoint: None,
            ask_from: Some(Instant::now()),
            install_from: Instant::now(),
            marked_at: Instant::now(),
            sync_seconds: histogram!("proofmark_wal_sync_seconds"),
            written_bytes: counter!("proofmark_wal_bytes_total"),
        };
        if let Some(host) = host::simulated() {
            let (jobs, queue) = mpsc::unbounded_channel();
            let task = tokio::spawn(async move {
                let result = writer.simulate(queue, host).await;
                writer.finish(result);
            });
            return Ok(Self { worker: Worker::Simulated(jobs, task), reports });
        }
        let ((jobs, queue), span) = (sync_channel(1), tracing::info_span!("disk"));
        let thread = thread::Builder::new().name("disk".to_owned()).spawn(move || {
            let _entered = span.enter();
            let result = writer.run(&queue);
            writer.finish(result);
        })?;
        Ok(Self { worker: Worker::Thread(jobs, thread), reports })
    }

    /// Begins a job. The one before must have been released.
    pub(super) fn write(&self, job: Job<S>) {
        // If the thread has ended, the next report says why.
        match &self.worker {
            Worker::Thread(jobs, _) => drop(jobs.send(job)),
            Worker::Simulated(jobs, _) => drop(jobs.send(job)),
        }
    }

    /// Waits for a report. It is safe to cancel.
    pub(super) async fn report(&mut self) -> io::Result<Report<S>> {
        self.reports.recv().await.unwrap_or_else(|| Err(io::Error::other("the disk's thread has panicked")))
    }

    /// Waits until the files are closed, so that the directory can be opened again.
    pub(super) async fn close(self) {
        drop(self.reports);
        match self.worker {
            Worker::Thread(jobs, thread) => {
                drop(jobs);
                let _ = task::spawn_blocking(|| thread.join()).await;
            }
            Worker::Simulated(jobs, task) => {
                drop(jobs);
                let _ = task.await;
            }
        }
    }
}

struct Writer<S: Service> {
    wal: Wal,
    identity: Identity,
    sizes: Sizes,
    options: Options,
    observer: Option<Arc<dyn Observer<S>>>,
    reports: mpsc::UnboundedSender<io::Result<Report<S>>>,
    /// The encoded records of the current job, until the log has taken them.
    frame: Vec<u8>,
    /// The number of the current job.
    number: u64,
    is_full: bool,
    /// The thread that writes a checkpoint, and returns its size and that of the frames that it replaces.
    checkpoint: Option<Background<Result<Sizes, wal::Error>>>,
    /// The time from which it may ask for a checkpoint; `None` while one is requested or running.
    ask_from: Option<Instant>,
    /// The time from which an installed snapshot that did not fit is tried again.
    install_from: Instant,
    /// The time at which the log's mark was last moved.
    marked_at: Instant,
    sync_seconds: Histogram,
    written_bytes: Counter,
}

impl<S: Service> Writer<S> {
    fn run(&mut self, jobs: &Receiver<Job<S>>) -> io::Result<()> {
        loop {
            self.maintain()?;
            let job = match jobs.recv_timeout(POLL) {
                Ok(job) => job,
                Err(RecvTimeoutError::Timeout) => continue,
                Err(RecvTimeoutError::Disconnected) => return Ok(()),
            };
            while !self.try_append(&job)? {
                thread::sleep(POLL);
            }
            self.release(job)?;
        }
    }

    /// Takes the same steps as [`Self::run`], but waits in simulated time.
    async fn simulate(&mut self, mut jobs: mpsc::UnboundedReceiver<Job<S>>, host: &dyn Host) -> io::Result<()> {
        loop {
            self.maintain()?;
            let job = match timeout(POLL, jobs.recv()).await {
                Ok(Some(job)) => job,
                Err(_) => continue,
                Ok(None) => return Ok(()),
            };
            while !self.try_append(&job)? {
                sleep(POLL).await;
            }
            sleep(host.sync_time()).await;
            self.release(job)?;
        }
    }

    /// Waits for the checkpoint, and reports the first error.
    fn finish(&mut self, result: io::Result<()>) {
        if let Err(error) = result.and(self.end_checkpoint()) {
            let _ = self.reports.send(Err(error));
        }
    }

    /// Moves the log's mark. Reports a change of the free space, a checkpoint that has ended, and one that is due.
    fn maintain(&mut self) -> io::Result<()> {
        if self.marked_at.elapsed() >= MARK_INTERVAL {
            self.marked_at = Instant::now();
            self.wal.advance_mark().map_err(io::Error::other)?;
        }
        let is_full = !self.wal.has_reserve();
        if is_full {
            // A log that has failed in the background has no reserve either. This returns its error.
            self.wal.sync().map_err(io::Error::other)?;
        }
        self.set_full(is_full);
        if self.checkpoint.as_ref().is_some_and(Background::is_finished) {
            self.end_checkpoint()?;
        }
        // A large state is written less often, so that checkpoints at most double the writes.
        let due = self.sizes.checkpoint.max(if is_full { 0 } else { self.options.checkpoint_bytes });
        if self.sizes.frames >= due && self.ask_from.take_if(|from| *from <= Instant::now()).is_some() {
            self.report(Report::CheckpointDue);
        }
        Ok(())
    }

    /// Appends the records of a job as one frame, so that a crash keeps all records of a step or none. Returns false if
    /// the disk is full.
    fn try_append(&mut self, job: &Job<S>) -> io::Result<bool> {
        self.number = job.number;
        if let Some(Checkpoint::Installed(records)) = &job.checkpoint {
            return self.try_install(records);
        }
        if job.effects.writes() == 0 {
            return Ok(true);
        }
        if self.frame.is_empty() {
            mutate!(self.options, LateSync => self.sync_up_to(self.number - 1)?);
            encode(&job.effects.records(), &mut self.frame);
        }
        if let Err(error) = self.wal.append(&self.frame) {
            return self.wait_for_space(error);
        }
        self.sizes.frames += self.frame.len() as u64;
        self.written_bytes.increment(self.frame.len() as u64);
        self.frame.clear();
        self.frame.shrink_to(1 << 20);
        Ok(true)
    }

    /// Writes a checkpoint on this thread. Returns false if the disk is full.
    fn try_install(&mut self, records: &[S::Record]) -> io::Result<bool> {
        mutate!(self.options, SnapshotNotWritten => return Ok(true));
        let start = Instant::now();
        if start < self.install_from && !self.reports.is_closed() {
            return Ok(false);
        }
        match self.wal.begin_snapshot().and_then(|file| write_checkpoint(file, &self.identity, records)) {
            Ok(checkpoint) => self.count_checkpoint(Sizes { checkpoint, frames: self.sizes.frames }),
            Err(error) => {
                // An attempt reads the whole snapshot and fills the disk, so it gets a tenth of the time.
                self.install_from = Instant::now() + (9 * start.elapsed()).min(LONGEST_RETRY);
                return self.wait_for_space(error);
            }
        }
        Ok(true)
    }

    /// Returns false if a write has failed for lack of space and will be tried again, and otherwise its error.
    fn wait_for_space(&mut self, error: wal::Error) -> io::Result<bool> {
        if !error.is_full() || self.reports.is_closed() {
            return Err(io::Error::other(error));
        }
        self.set_full(true);
        Ok(false)
    }

    /// Syncs a job that was appended, and returns its outputs to the driver.
    fn release(&mut self, Job { number, effects, checkpoint }: Job<S>) -> io::Result<()> {
        let _span = tracing::debug_span!("write", number, records = effects.writes()).entered();
        let outputs = effects.release(self)?;
        self.report(Report::Released(outputs));
        if let Some(Checkpoint::Background(task)) = checkpoint { self.begin_checkpoint(task) } else { Ok(()) }
    }

    fn begin_checkpoint(&mut self, task: Task<Vec<S::Record>>) -> io::Result<()> {
        let (file, identity, frames) = (self.wal.begin_snapshot(), self.identity.clone(), self.sizes.frames);
        let planted = self.options.planted;
        let write = move || {
            let (file, mut records) = (file?, task());
            mutate!(in planted, CheckpointWithoutVote => records.remove(0));
            write_checkpoint(file, &identity, &records).map(|checkpoint| Sizes { checkpoint, frames })
        };
        self.ask_from = None;
        self.checkpoint = Some(Background::spawn("checkpoint", Box::new(write))?);
        Ok(())
    }

    fn end_checkpoint(&mut self) -> io::Result<()> {
        let Some(thread) = self.checkpoint.take() else { return Ok(()) };
        match thread.join().map_err(|_| io::Error::other("the checkpoint's thread has panicked"))? {
            Ok(sizes) => self.count_checkpoint(sizes),
            Err(error) if error.is_full() => {
                tracing::warn!("postponed a checkpoint: {error}");
                self.ask_from = Some(Instant::now() + RETRY);
            }
            Err(error) => return Err(io::Error::other(error)),
        }
        self.report(Report::CheckpointEnded);
        Ok(())
    }

    /// Takes the size of a checkpoint that is durable, and that of the frames that it replaces.
    fn count_checkpoint(&mut self, Sizes { checkpoint, frames }: Sizes) {
        tracing::debug!(bytes = checkpoint, "wrote a checkpoint");
        counter!("proofmark_checkpoints_total").increment(1);
        self.sizes = Sizes { checkpoint, frames: self.sizes.frames - frames };
        self.ask_from = Some(Instant::now());
    }

    fn set_full(&mut self, is_full: bool) {
        if std::mem::replace(&mut self.is_full, is_full) != is_full {
            self.report(Report::Full(is_full));
        }
    }

    fn report(&self, report: Report<S>) {
        // A driver that has stopped needs no reports.
        let _ = self.reports.send(Ok(report));
    }

    fn sync_up_to(&mut self, number: u64) -> io::Result<()> {
        let start = Instant::now();
        self.wal.sync().map_err(io::Error::other)?;
        self.sync_seconds.record(start.elapsed());
        if let Some(observer) = &self.observer {
            observer.synced(number);
        }
        Ok(())
    }
}

impl<S: Service> Log<S::Record> for Writer<S> {
    /// [`Self::try_append`] has appended the records already. This method could not wait for space in a simulation.
    fn append(&mut self, _: &[S::Record]) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        mutate!(self.options, LateSync => return Ok(()));
        self.sync_up_to(self.number)
    }
}

/// The time between two looks at the free space and the checkpoint.
const POLL: Duration = Duration::from_millis(100);
/// The time between two moves of the log's mark. After a crash, a restore of files that are younger can go unnoticed.
const MARK_INTERVAL: Duration = Duration::from_secs(1);
/// The time after which a checkpoint that did not fit is tried again.
const RETRY: Duration = Duration::from_secs(3);
/// The longest time after which an installed snapshot that did not fit is tried again.
const LONGEST_RETRY: Duration = Duration::from_secs(30);
