//! A model drives the public API of the write-ahead log, on real files.

mod disk;
mod model;

use disk::FaultyDisk;
use model::{Action, Log, Loss, SEGMENT_BYTES, SIZES};
use proofmark_impl::Planted;
use proofmark_impl::wal::{Bug, Error, Options, Recovered, SnapshotWriter, Wal};
use proofmark_testing::drive;
use proofmark_testing::driver::{Driver, Result, Step};
use proofmark_testing::internal::link::{Link, Verdict};
use std::sync::Arc;
use tempfile::{TempDir, tempdir};

fn driver(planted: Planted<Bug>) -> Driver<Log, Node> {
    drive!(Log)
        .create(move |_| {
            let mut node = Node { wal: None, writer: None, disk: Arc::default(), directory: tempdir()?, planted };
            node.open()?;
            Ok(node)
        })
        .perform(Node::perform)
        .may_choose(|requested, other| matches!((requested, other), (Action::Restart { .. }, Action::Restart { .. })))
        .try_forbidden(|_| [Action::Append { bytes: SIZES[0] }, Action::Sync, Action::BeginSnapshot, Action::OpenTwice])
        .walk_steps(5_000)
}

struct Node {
    /// The log; `None` only during a restart.
    wal: Option<Wal>,
    /// The snapshot in progress, with its data.
    writer: Option<(SnapshotWriter, u8)>,
    disk: Arc<FaultyDisk>,
    directory: TempDir,
    planted: Planted<Bug>,
}

impl Node {
    fn perform(&mut self, action: &Action, step: &mut Step<'_, Log>) -> Result {
        let wal = self.wal.as_mut().expect("the log is open");
        match *action {
            Action::Append { bytes } => wal.append(&payload(step.before().next_frame(), bytes))?,
            Action::Sync => wal.sync()?,
            Action::FailSync(loss) => {
                self.disk.fail_next_sync(loss);
                step.allows(wal.sync(), |result, _| matches!(result, Err(Error::Io { .. })))?;
            }
            Action::BeginSnapshot if step.before().mark.is_some() => {
                step.allows(wal.begin_snapshot().err(), |error, _| matches!(error, Some(Error::SnapshotInProgress)))?;
            }
            Action::BeginSnapshot => self.writer = Some((wal.begin_snapshot()?, step.before().next_frame())),
            Action::WriteSnapshot => self.write_snapshot()?,
            Action::FailSnapshot => {
                self.disk.fail_next_sync(Loss::LastSector);
                step.allows(self.write_snapshot(), |result, _| matches!(result, Err(Error::Io { .. })))?;
            }
            Action::AbandonSnapshot => self.writer = None,
            Action::Restart { .. } => {
                self.wal = None;
                self.writer = None;
                self.disk = Arc::new(self.disk.after_power_loss());
                let Recovered { snapshot, frames, torn_bytes } = self.open()?;

                let frames: Option<Vec<u8>> = frames.iter().map(|frame| number_of(frame)).collect();
                step.returns(snapshot, |model| model.after.snapshot.map(|number| vec![number]))?;
                step.returns(frames.ok_or("a frame is damaged")?, |model| model.after.frames.clone())?;
                step.allows(torn_bytes, |&bytes, model| bytes == 0 || model.before.is_poisoned)?;
            }
            Action::OpenTwice => drop(self.open()?),
        }
        Ok(())
    }

    fn open(&mut self) -> Result<Recovered> {
        let mut options = Options::default();
        options.file_system = self.disk.clone();
        options.segment_bytes = SEGMENT_BYTES as u64;
        options.planted = self.planted;

        let (wal, recovered) = Wal::open(self.directory.path(), options)?;
        self.wal = Some(wal);
        Ok(recovered)
    }

    fn write_snapshot(&mut self) -> Result<(), Error> {
        let (writer, number) = self.writer.take().expect("a snapshot has begun");
        writer.write(&[number])
    }
}

/// Returns a payload without zeros, so that the loss of any sector changes it.
fn payload(number: u8, bytes: usize) -> Vec<u8> {
    vec![!number; bytes]
}

/// Returns the number of a frame, if it is intact.
fn number_of(frame: &[u8]) -> Option<u8> {
    let number = !*frame.first()?;
    SIZES.iter().any(|&bytes| frame == payload(number, bytes)).then_some(number)
}

/// The tour is complete, but it does not take every `Restart`: the log decides how many unsynced frames survive.
#[test]
fn the_log_follows_its_model() {
    let coverage = driver(Planted::none()).run();
    assert_eq!(coverage.transitions, Some(1_455));
}

/// The evidence is a part of the failure's explanation. Of two, the order of the tour decides.
#[test]
fn planted_bugs_diverge() {
    for (bug, evidence) in [
        (Bug::NoSync, &["Restart", "FailSync"][..]),
        (Bug::NoDirectorySync, &["Restart"]),
        (Bug::FailedSyncRetried, &["FailSync"]),
        (Bug::ChecksumIgnored, &["a frame is damaged"]),
        (Bug::TornTailKept, &["Restart"]),
        (Bug::DeletesBeforeSnapshot, &["Missing"]),
    ] {
        let outcome = Link::of(driver(Planted::some(bug))).run(&()).unwrap();
        let Verdict::Diverges(divergence) = outcome.verdict else { panic!("{bug:?} is not found") };
        assert!(evidence.iter().any(|part| divergence.explanation().contains(part)), "{bug:?} {}", divergence.text());
    }
}
