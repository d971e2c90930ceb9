//! The model of a log, and workloads that run on both the log and the model.

use fastrand::Rng;

use super::{Property, Violation};
use crate::wal::{Error, Recovered, SnapshotWriter, Wal};

/// The list of all frames ever appended, of which a prefix is acknowledged.
#[derive(Clone, Default)]
pub(super) struct Model<'a> {
    frames: Vec<&'a [u8]>,
    acknowledged: usize,
    /// Snapshots are identified by the number of frames that they cover.
    attempted_snapshots: Vec<usize>,
    acknowledged_snapshot: Option<usize>,
}

impl Model<'_> {
    /// Verifies the result of a recovery, and returns the model in which exactly that is acknowledged.
    pub(super) fn recover(&self, recovered: &Recovered) -> Result<Self, Violation> {
        let unknown = || Property::Integrity.violated("the recovered snapshot was never written");
        let find = |data| self.attempted_snapshots.iter().copied().find(|frames| snapshot(*frames) == data);
        let covered = recovered.snapshot.as_deref().map(|data| find(data).ok_or_else(unknown)).transpose()?;
        let first = covered.unwrap_or(0);
        for (index, frame) in (first..).zip(&recovered.frames) {
            if self.frames.get(index) != Some(&frame.as_slice()) {
                return Err(Property::Integrity.violated(format!("recovered frame {index} was never appended")));
            }
        }
        let (found, acknowledged) = (first + recovered.frames.len(), self.acknowledged);
        if found < acknowledged {
            return Err(Property::Durability.violated(format!("{found} of {acknowledged} acknowledged frames remain")));
        }
        if covered < self.acknowledged_snapshot {
            return Err(Property::Durability.violated("an acknowledged snapshot is lost"));
        }
        Ok(Self {
            frames: self.frames[..found].to_vec(),
            acknowledged: found,
            attempted_snapshots: self.attempted_snapshots.clone(),
            acknowledged_snapshot: covered,
        })
    }
}

/// A log and its model.
pub(super) struct Run<'a> {
    pub wal: Wal,
    pub model: Model<'a>,
    writer: Option<(SnapshotWriter, usize)>,
}

impl<'a> Run<'a> {
    pub(super) fn new(wal: Wal, model: Model<'a>) -> Self {
        Self { wal, model, writer: None }
    }

    pub(super) fn apply(&mut self, call: &'a Call) -> Result<(), Error> {
        let appended = self.model.frames.len();
        match call {
            Call::Append(payload) => {
                self.wal.append(payload)?;
                self.model.frames.push(payload);
            }
            Call::Sync => {
                self.wal.sync()?;
                self.model.acknowledged = appended;
            }
            Call::BeginSnapshot => {
                self.writer = Some((self.wal.begin_snapshot()?, appended));
                self.model.acknowledged = appended;
            }
            Call::WriteSnapshot => {
                let Some((writer, covered)) = self.writer.take() else { return Ok(()) };
                self.model.attempted_snapshots.push(covered);
                writer.write(&snapshot(covered))?;
                self.model.acknowledged_snapshot = Some(covered);
            }
        }
        Ok(())
    }
}

pub(super) enum Call {
    Append(Vec<u8>),
    Sync,
    BeginSnapshot,
    WriteSnapshot,
}

/// Returns calls that lead to a reused segment, and then random groups, with two snapshots that overlap appends and one
/// frame that is larger than a segment.
pub(super) fn workload(rng: &mut Rng, segment_bytes: usize) -> Vec<Call> {
    // Each of these frames needs its own segment. The fourth overwrites the first, which has the same payload.
    let large = || Call::Append(vec![0xFF; segment_bytes / 2]);
    let mut calls = vec![large(), Call::Sync];
    calls.extend([large(), Call::BeginSnapshot, Call::WriteSnapshot, large(), large(), Call::Sync]);
    let oversized = rng.u32(0..GROUPS);
    for group in 0..GROUPS {
        calls.extend((0..rng.u32(1..=3)).map(|_| Call::Append(payload(rng))));
        if group == oversized {
            calls.push(Call::Append(vec![rng.u8(..); segment_bytes + 100]));
        }
        match group {
            4 | 9 => calls.push(Call::BeginSnapshot),
            5 | 11 => calls.extend([Call::WriteSnapshot, Call::Sync]),
            _ => calls.push(Call::Sync),
        }
    }
    // The last group has no zeros, next to which damage would look like a torn write. It is also too small to seal a
    // segment that the group before it left open, so the last segment always has a frame to damage.
    calls.extend([Call::Append(vec![0xFF; 600]), Call::Sync, Call::Append(vec![0xFF; 8]), Call::Sync]);
    calls
}

fn payload(rng: &mut Rng) -> Vec<u8> {
    match rng.u32(0..8) {
        0 => Vec::new(),
        1 => vec![0; rng.u16(1..1200).into()],
        2..=4 => (0..rng.u32(1..100)).map(|_| rng.u8(..)).collect(),
        _ => (0..rng.u32(400..1200)).map(|_| rng.u8(..)).collect(),
    }
}

/// Returns the data of the snapshot that covers this number of frames. It spans several sectors.
fn snapshot(frames: usize) -> Vec<u8> {
    (frames as u64).to_le_bytes().repeat(150)
}

/// Numbers of calls after which the last frame is synced, and is in a new and in a reused segment respectively.
pub(super) const FIXED_PREFIXES: [usize; 2] = [2, 8];
const GROUPS: u32 = 14;
