//! Preallocation of the next segment, off the append path.

use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::time::Duration;
#[cfg(not(feature = "drive"))]
use std::time::Instant;

// This is the same clock, except that a simulation of the driver controls it.
#[cfg(feature = "drive")]
use tokio::time::Instant;

use super::directory::Directory;
use super::segment::Segment;
use super::{Error, mark};

/// The segment that follows the current one.
#[derive(Debug)]
pub(super) struct Spare {
    directory: Arc<Directory>,
    number: u64,
    ready: Option<Segment>,
    /// Result of the background job, while there is one. There is none while a segment is ready.
    job: Option<Receiver<Result<Segment, Error>>>,
    /// Time of the latest attempt, if that failed.
    failed_at: Option<Instant>,
}

impl Spare {
    /// Adopts the spare that recovery found, or tries to create one.
    pub(super) fn new(directory: Arc<Directory>, number: u64, found: Option<Segment>) -> Result<Self, Error> {
        let result = found.map_or_else(|| Segment::create(&directory, number, 0), Ok);
        directory.check_poison()?;
        let mut spare = Self { directory, number, ready: None, job: None, failed_at: None };
        spare.finish(result);
        Ok(spare)
    }

    /// Starts to create the segment in the background.
    pub(super) fn prepare(&mut self) {
        assert!(self.ready.is_none() && self.job.is_none(), "a segment would be created twice");
        let (sender, receiver) = mpsc::sync_channel(1);
        let directory = Arc::clone(&self.directory);
        let number = self.number;
        let job = Box::new(move || {
            let result = mark::advance(&directory, None).and_then(|()| Segment::create(&directory, number, 0));
            // Once the result is received, this thread must no longer keep the directory locked.
            drop(directory);
            let _ = sender.send(result);
        });
        // Without a thread, `take` creates the segment when it is needed.
        self.job = self.directory.file_system.spawn(job).is_ok().then_some(receiver);
    }

    /// Returns whether the segment can be taken without waiting.
    pub(super) fn is_ready(&mut self) -> bool {
        self.poll();
        self.ready.is_some()
    }

    /// Returns whether the latest finished attempt succeeded. Starts another if one is due.
    pub(super) fn has_space(&mut self) -> bool {
        self.poll();
        if self.job.is_none() && self.failed_at.is_some_and(|time| time.elapsed() >= RETRY_INTERVAL) {
            self.prepare();
        }
        self.failed_at.is_none()
    }

    /// Returns the segment, with at least `room` free bytes. Creates it now if it is missing or too small.
    pub(super) fn take(&mut self, room: usize) -> Result<Segment, Error> {
        self.wait();
        let segment = match self.ready.take_if(|segment| segment.room() >= room) {
            Some(segment) => segment,
            // This replaces a smaller spare atomically, so that one remains if there is no space.
            None => Segment::create(&self.directory, self.number, room)?,
        };
        self.ready = None;
        self.failed_at = None;
        self.number += 1;
        Ok(segment)
    }

    fn poll(&mut self) {
        match self.job.as_ref().map(Receiver::try_recv) {
            Some(Ok(result)) => self.finish(result),
            Some(Err(TryRecvError::Disconnected)) => self.job = None,
            Some(Err(TryRecvError::Empty)) | None => {}
        }
    }

    fn wait(&mut self) {
        if let Some(result) = self.job.take().and_then(|job| job.recv().ok()) {
            self.finish(result);
        }
    }

    /// Records the result of an attempt. An error other than lack of space has already poisoned the log.
    fn finish(&mut self, result: Result<Segment, Error>) {
        self.job = None;
        self.failed_at = result.is_err().then(Instant::now);
        self.ready = result.ok();
    }
}

/// Waits for the background job, so that the log can be opened again at once.
impl Drop for Spare {
    fn drop(&mut self) {
        self.wait();
    }
}

const RETRY_INTERVAL: Duration = Duration::from_millis(500);
