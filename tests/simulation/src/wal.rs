//! Tests the write-ahead log at every crash point, with the file system and the thread that it has in production.

mod model;

use model::{Action, Log, NUMBERS};
use proofmark_impl::Planted;
use proofmark_impl::wal::{Bug, Options, Recovered, SnapshotWriter, Wal};
use proofmark_scenario::saved;
use proofmark_sim::FaultKind;
use proofmark_sim::crash_points::{CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::{Result, States};
use std::fs;
use std::path::Path;

#[test]
fn a_new_log_survives_crashes() {
    test(NEW, Planted::none(), steps()).assert_ok();
}

#[test]
fn a_log_in_reused_segments_survives_crashes() {
    test(Log { is_used: true, ..NEW }, Planted::none(), steps()).skip_creation().assert_ok();
}

#[test]
fn frames_of_several_pages_survive_failed_syncs() {
    failed_syncs(Planted::none()).assert_ok();
}

/// `CorruptionTruncated` is left out: it shows only if synced data is damaged.
#[test]
fn crashes_kill_their_mutants() {
    for (bug, evidence) in [
        (Bug::NoSync, ["after a crash", "A sync of /wal/0"]),
        (Bug::NoDirectorySync, ["the creation of", "A sync of /wal after"]),
        (Bug::ChecksumIgnored, ["after a crash", "a frame is damaged"]),
        (Bug::TornTailKept, ["after a crash", "a synced log has a torn tail"]),
        (Bug::DeletesBeforeSnapshot, ["Missing", "remove /wal/0"]),
        (Bug::SnapshotRenamedBeforeSync, ["Corrupt", "A sync of /wal/snapshot.wal"]),
        (Bug::OldSnapshotFreedEarly, ["Corrupt", "truncate /wal/snapshot.wal"]),
    ] {
        assert_killed(bug, |planted| test(NEW, planted, QUICK_STEPS), &evidence);
    }
}

#[test]
fn failed_syncs_kill_their_mutants() {
    assert_killed(Bug::RecoveryTrustsCache, failed_syncs, &["after a failed call and 2 crashes"]);
    assert_killed(Bug::FailedSyncRetried, failed_syncs, &["after a failed call and a crash", "discards the data"]);
}

#[track_caller]
fn assert_killed(bug: Bug, test: fn(Planted<Bug>) -> CrashTest<Log, Node>, evidence: &[&str]) {
    crate::assert_reports(bug, |planted| _ = test(planted).max_failures(1).assert_ok(), evidence);
}

/// A later write to the same page restores what a failed sync has discarded, so this test needs long frames.
fn failed_syncs(planted: Planted<Bug>) -> CrashTest<Log, Node> {
    test(LONG_FRAMES, planted, QUICK_STEPS).without([FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk])
}

/// Returns the size of the sample. It grows with the seeds of the other tests, so that one number sets the time of all.
fn steps() -> u64 {
    let seeds = saved::number("PROOFMARK_SEEDS").unwrap().unwrap_or(0);
    seeds.saturating_mul(2).clamp(QUICK_STEPS, DEEP_STEPS)
}

fn test(log: Log, planted: Planted<Bug>, steps: u64) -> CrashTest<Log, Node> {
    let is_restart = |action: &Action| matches!(action, Action::Restart { .. });
    let create = if log.is_used { Node::used } else { Node::open };
    drive!(log)
        .create(move |_| create(planted))
        .perform(move |node, action, _| node.perform(*action, planted))
        .agree(Node::agree)
        .exclude(is_restart)
        .sample(steps)
        // The model rolls and compacts the log by itself, so the long walk would only take time.
        .walk_steps(0)
        .reopen(move || Node::open(planted))
        .restart(is_restart)
        .atomic_sectors(true)
        .all_faults()
}

#[derive(Default)]
struct Node {
    /// The log; `None` if `Reopen` has failed.
    wal: Option<Wal>,
    /// The snapshot in progress, with its data.
    writer: Option<(SnapshotWriter, u8)>,
    /// The result of the recovery, until it is compared. The log cannot be read at other times.
    recovered: Option<Recovered>,
    next_frame: u8,
}

impl Node {
    fn open(planted: Planted<Bug>) -> Result<Self> {
        let mut options = Options::default();
        options.segment_bytes = SEGMENT_BYTES as u64;
        options.planted = planted;

        let (wal, recovered) = Wal::open(Path::new("/wal"), options)?;
        let first_frame = recovered.snapshot.as_ref().map_or(0, |data| data[0]);
        let next_frame = (first_frame + recovered.frames.len() as u8) % NUMBERS;
        Ok(Self { wal: Some(wal), writer: None, recovered: Some(recovered), next_frame })
    }

    /// Creates a log, and fills and compacts it until it has only reused segments.
    fn used(planted: Planted<Bug>) -> Result<Self> {
        let mut node = Self { recovered: None, ..Self::open(planted)? };
        for _ in 0..3 {
            for _ in 0..NUMBERS {
                node.perform(Action::Append { bytes: SIZES[1] }, planted)?;
            }
            node.perform(Action::BeginSnapshot, planted)?;
            node.perform(Action::WriteSnapshot, planted)?;
        }

        for entry in fs::read_dir("/wal")? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "wal") && !path.ends_with("origin.wal") {
                assert_ne!(path.metadata()?.len(), SEGMENT_BYTES as u64, "{} has no sector table", path.display());
            }
        }
        Ok(node)
    }

    fn perform(&mut self, action: Action, planted: Planted<Bug>) -> Result {
        let wal = self.wal.as_mut().ok_or("the log is closed")?;
        match action {
            Action::Append { bytes } => {
                wal.append(&payload(self.next_frame, bytes))?;
                self.next_frame = (self.next_frame + 1) % NUMBERS;
            }
            Action::Sync => wal.sync()?,
            Action::BeginSnapshot => {
                self.writer = None;
                self.writer = Some((wal.begin_snapshot()?, self.next_frame));
            }
            Action::WriteSnapshot => {
                let (writer, number) = self.writer.take().ok_or("no snapshot has begun")?;
                writer.write(&[number])?;
            }
            Action::Reopen => {
                wal.sync()?;
                // This unlocks the directory.
                *self = Self::default();
                *self = Self::open(planted)?;
                if self.recovered.as_ref().is_some_and(|recovered| recovered.torn_bytes > 0) {
                    return Err("a synced log has a torn tail".into());
                }
            }
            Action::Restart { .. } => unreachable!("the action is excluded"),
        }
        Ok(())
    }

    fn agree(&mut self, model: &mut States<'_, Log>) -> Result {
        let Some(Recovered { snapshot, frames, .. }) = self.recovered.take() else { return Ok(()) };
        let frames: Option<Vec<u8>> = frames.iter().map(|frame| number_of(frame)).collect();
        let contents = (snapshot, frames.ok_or("a frame is damaged")?);
        model.equals("contents", contents, |state| (state.snapshot.map(|number| vec![number]), state.frames.clone()))
    }
}

/// Returns a payload without zeros, so that the loss of any sector changes it.
fn payload(number: u8, bytes: usize) -> Vec<u8> {
    vec![!number; bytes]
}

/// Returns the number of a frame, if it is intact.
fn number_of(frame: &[u8]) -> Option<u8> {
    let number = !*frame.first()?;
    SIZES.iter().chain(LONG_FRAMES.sizes).any(|&bytes| frame == payload(number, bytes)).then_some(number)
}

const NEW: Log = Log { is_used: false, sizes: &SIZES };
const LONG_FRAMES: Log = Log { is_used: false, sizes: &[5_000] };
/// Two sectors.
const SEGMENT_BYTES: usize = 1_024;
/// Sizes of payloads: a part of a sector, exactly the rest of a segment's first sector, and too much for a segment.
const SIZES: [usize; 3] = [40, 440, SEGMENT_BYTES];
const QUICK_STEPS: u64 = 32;
const DEEP_STEPS: u64 = 4_000;
