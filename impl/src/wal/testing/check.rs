//! Fault injection at every operation of a workload.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use fastrand::Rng;

use super::model::{Call, FIXED_PREFIXES, Model, Run, workload};
use super::{Fault, Property, SimulatedDisk, Violation};
use crate::Planted;
use crate::wal::{Bug, Error, Options, Recovered, Wal};

/// Runs a random workload on a simulated disk and compares each recovery with a model. The seed determines the result.
///
/// Every operation of the file system is interrupted in turn by a power loss, a kill and an I/O error, and so is every
/// operation of each recovery that follows. The sectors and directory changes that survive are sampled. Then a bit is
/// flipped in every byte of the final files, each file is shortened and deleted, and the disk fills up at every call.
///
/// # Errors
///
/// Returns the first violation of a [`Property`].
///
/// # Panics
///
/// Panics unless writes were torn in both new and reused segments.
pub fn check(seed: u64, planted: Planted<Bug>) -> Result<Counts, Violation> {
    let calls = workload(&mut Rng::with_seed(seed), SEGMENT_BYTES);
    let mut checker = Checker { seed, planted, calls: &calls, counts: Counts::default(), reused_torn_tails: 0 };
    let disk = SimulatedDisk::new(seed);
    let model = checker.run(&disk, &calls)?;
    checker.counts.crash_points = disk.operations();
    // Single faults come first, so that a violation has a short explanation.
    checker.at_every_point(&[Outage::PowerLoss], POWER_LOSS_SAMPLES, |checker, disk, model| {
        checker.recover(disk, model).map(drop)
    })?;
    checker.at_every_point(&OUTAGES, 1, Checker::recover_and_continue)?;
    checker.damage_files(&disk, &model)?;
    for length in FIXED_PREFIXES {
        let disk = SimulatedDisk::new(seed);
        let model = checker.run(&disk, &calls[..length])?;
        checker.damage_files(&disk, &model).map_err(|violation| violation.after(format!("{length} calls")))?;
    }
    for call in 0..calls.len() {
        checker.fill_disk(call).map_err(|violation| violation.after(format!("disk full from call {call}")))?;
    }
    checker.at_every_point(&OUTAGES, 1, Checker::interrupt_recovery)?;
    assert!(checker.reused_torn_tails > 0, "no write was torn in a reused segment");
    assert!(checker.reused_torn_tails < checker.counts.torn_tails, "no write was torn in a new segment");
    Ok(checker.counts)
}

/// Coverage of a successful [`check`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Operations of the file system in the workload.
    pub crash_points: u64,
    /// Recoveries that were compared with the model.
    pub recoveries: u64,
    /// Recoveries that erased a torn tail.
    pub torn_tails: u64,
    /// Recoveries that were interrupted by a second fault.
    pub interrupted_recoveries: u64,
    /// Injected I/O errors, including failed syncs.
    pub io_errors: u64,
    /// Flipped bits, and shortened and deleted files.
    pub corruptions: u64,
    /// Corruptions that recovery reported. The others did not affect the contents.
    pub corruptions_reported: u64,
    /// Calls that were refused for lack of space.
    pub full_disks: u64,
}

struct Checker<'a> {
    seed: u64,
    planted: Planted<Bug>,
    calls: &'a [Call],
    counts: Counts,
    /// Recoveries that erased a torn tail in a reused segment.
    reused_torn_tails: u64,
}

impl<'a> Checker<'a> {
    fn open(&self, disk: &SimulatedDisk) -> Result<(Wal, Recovered), Error> {
        let file_system = Arc::new(disk.clone());
        Wal::open(Path::new("log"), Options { file_system, segment_bytes: SEGMENT_BYTES as u64, planted: self.planted })
    }

    /// Runs the workload until it ends or the disk's fault occurs.
    fn run(&self, disk: &SimulatedDisk, calls: &'a [Call]) -> Result<Model<'a>, Violation> {
        let mut run = match self.open(disk) {
            Ok((wal, _)) => Run::new(wal, Model::default()),
            Err(_) if disk.failed_operation().is_some() => return Ok(Model::default()),
            Err(error) => return Err(Property::Durability.violated(error)),
        };
        for call in calls {
            let result = run.apply(call);
            if disk.failed_operation().is_some() {
                if run.wal.sync().is_ok() || run.wal.append(&[]).is_ok() || run.wal.begin_snapshot().is_ok() {
                    return Err(Property::FailStop.violated("the log still accepts writes"));
                }
                break;
            }
            result.map_err(|error| Property::Durability.violated(error))?;
        }
        Ok(run.model)
    }

    fn at_every_point(
        &mut self,
        outages: &[Outage],
        samples: u32,
        verify: impl Fn(&mut Self, &SimulatedDisk, &Model<'a>) -> Result<(), Violation>,
    ) -> Result<(), Violation> {
        for point in 0..self.counts.crash_points {
            for &outage in outages {
                let disk = SimulatedDisk::new(self.seed.rotate_left(32) ^ point);
                disk.inject(point, outage.fault());
                self.counts.io_errors += u64::from(outage == Outage::IoError);
                self.run(&disk, self.calls)
                    .and_then(|model| (0..samples).try_for_each(|_| verify(self, &outage.restart(&disk), &model)))
                    .map_err(|violation| violation.after(outage.describe(&disk, point, "the workload")))?;
            }
        }
        Ok(())
    }

    fn recover(&mut self, disk: &SimulatedDisk, model: &Model<'a>) -> Result<(Run<'a>, Recovered), Violation> {
        let (wal, recovered) = self.open(disk).map_err(|error| Property::Durability.violated(error))?;
        self.counts.recoveries += 1;
        self.counts.torn_tails += u64::from(recovered.torn_bytes > 0);
        self.reused_torn_tails += u64::from(recovered.torn_bytes > 0 && wal.tail.is_reused);
        Ok((Run::new(wal, model.recover(&recovered)?), recovered))
    }

    /// Recovers, verifies that the result is durable, and then that more frames can be made durable.
    fn recover_and_continue(&mut self, disk: &SimulatedDisk, model: &Model<'a>) -> Result<(), Violation> {
        let (mut run, first) = self.recover(disk, model)?;
        let unstable = |text: String| Property::StableRecovery.violated(text).after("recovery; power loss");
        let (_, second) = self.open(&disk.after_power_loss()).map_err(|error| unstable(error.to_string()))?;
        if (&first.snapshot, &first.frames) != (&second.snapshot, &second.frames) {
            return Err(unstable("the next recovery returns different contents".into()));
        }
        if second.torn_bytes > 0 {
            return Err(unstable(format!("the next recovery finds {} torn bytes", second.torn_bytes)));
        }
        let last_groups = &self.calls[self.calls.len() - 4..];
        self.finish(disk, &mut run, last_groups).map_err(|violation| violation.after("recovery; append and sync"))
    }

    /// Applies calls that must succeed and survive a power loss.
    fn finish(&mut self, disk: &SimulatedDisk, run: &mut Run<'a>, calls: &'a [Call]) -> Result<(), Violation> {
        calls.iter().try_for_each(|call| run.apply(call)).map_err(|error| Property::Durability.violated(error))?;
        self.recover(&disk.after_power_loss(), &run.model).map(drop).map_err(|violation| violation.after("power loss"))
    }

    fn interrupt_recovery(&mut self, crashed: &SimulatedDisk, model: &Model<'a>) -> Result<(), Violation> {
        let uninterrupted = crashed.after_kill();
        self.recover(&uninterrupted, model)?;
        for point in 0..uninterrupted.operations() {
            for outage in OUTAGES {
                let disk = crashed.after_kill();
                disk.inject(point, outage.fault());
                self.counts.interrupted_recoveries += 1;
                self.counts.io_errors += u64::from(outage == Outage::IoError);
                let result = match self.open(&disk) {
                    Ok(_) => Err(Property::FailStop.violated("recovery ignores the error")),
                    Err(_) => self.recover_and_continue(&outage.restart(&disk), model),
                };
                result.map_err(|violation| violation.after(outage.describe(&disk, point, "recovery")))?;
            }
        }
        Ok(())
    }

    fn damage_files(&mut self, disk: &SimulatedDisk, model: &Model<'a>) -> Result<(), Violation> {
        let mut rng = Rng::with_seed(self.seed);
        // A file system that is made from files identifies none, so the log does not read these two.
        let mut files = disk.files();
        files.retain(|path, _| !path.ends_with("origin.wal") && path.extension().is_none_or(|end| end != "mark"));
        for (path, bytes) in &files {
            let mut replace = |contents: Option<Vec<u8>>, damage: &str| {
                let mut files = files.clone();
                files.remove(path);
                files.extend(contents.map(|contents| (path.clone(), contents)));
                self.open_damaged(files, model).map_err(|found| found.after(format!("{}: {damage}", path.display())))
            };
            for offset in 0..bytes.len() {
                let mut flipped = bytes.clone();
                flipped[offset] ^= 1 << rng.u8(0..8);
                replace(Some(flipped), &format!("bit flipped at offset {offset}"))?;
            }
            for length in [0, bytes.len() / 2, bytes.len() - 1] {
                replace(Some(bytes[..length].to_vec()), &format!("shortened to {length} bytes"))?;
            }
            replace(None, "deleted")?;
        }
        Ok(())
    }

    fn open_damaged(&mut self, files: BTreeMap<PathBuf, Vec<u8>>, model: &Model<'a>) -> Result<(), Violation> {
        self.counts.corruptions += 1;
        match self.open(&SimulatedDisk::from_files(self.seed, files)) {
            Err(Error::Corrupt { .. } | Error::Missing { .. }) => {
                self.counts.corruptions_reported += 1;
                Ok(())
            }
            Err(error) => Err(Property::CorruptionDetected.violated(format!("wrong error: {error}"))),
            Ok((_, recovered)) => model.recover(&recovered).map(drop).map_err(|violation| match violation.property {
                Property::Durability => Violation { property: Property::CorruptionDetected, ..violation },
                _ => violation,
            }),
        }
    }

    /// Runs the workload without free space from the call `first` until one is refused, and resumes with that one.
    fn fill_disk(&mut self, first: usize) -> Result<(), Violation> {
        let failed = |error: Error| Property::SurvivesFullDisk.violated(error);
        let disk = SimulatedDisk::new(self.seed);
        let (mut run, _) = self.recover(&disk, &Model::default())?;
        for (index, call) in self.calls.iter().enumerate() {
            if index == first {
                disk.set_capacity(0);
            }
            let Err(error) = run.apply(call) else { continue };
            if !error.is_full() || !matches!(call, Call::Append(_) | Call::WriteSnapshot) {
                return Err(failed(error));
            }
            self.counts.full_disks += 1;
            if disk.files().keys().any(|path| path.extension().is_some_and(|end| end == "tmp" || end == "free")) {
                return Err(Property::SurvivesFullDisk.violated("a temporary or free file remains"));
            }
            run.apply(&Call::Sync).map_err(failed)?;
            run.model.recover(&self.open(&disk.after_power_loss()).map_err(failed)?.1)?;
            disk.set_capacity(u64::MAX);
            run.apply(call).map_err(failed)?;
        }
        self.finish(&disk, &mut run, &[])
    }
}

/// A way for the process to stop. Only a power loss empties the page cache.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outage {
    PowerLoss,
    Kill,
    IoError,
}

impl Outage {
    fn fault(self) -> Fault {
        if self == Self::IoError { Fault::Error(ErrorKind::Other) } else { Fault::Crash }
    }

    fn restart(self, disk: &SimulatedDisk) -> SimulatedDisk {
        if self == Self::PowerLoss { disk.after_power_loss() } else { disk.after_kill() }
    }

    fn describe(self, disk: &SimulatedDisk, point: u64, phase: &str) -> String {
        let outage = match self {
            Self::PowerLoss => "power loss",
            Self::Kill => "kill",
            Self::IoError => "I/O error",
        };
        format!("{outage} at operation {point} ({}) of {phase}", disk.failed_operation().unwrap_or("not reached"))
    }
}

const OUTAGES: [Outage; 3] = [Outage::PowerLoss, Outage::Kill, Outage::IoError];
const POWER_LOSS_SAMPLES: u32 = 32;
const SEGMENT_BYTES: usize = 3072;
