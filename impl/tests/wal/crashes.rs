//! Crashes on the simulated disk.

use std::io::ErrorKind;
use std::path::Path;

use proofmark_impl::Planted;
use proofmark_impl::wal::testing::{Fault, MUTANTS, SimulatedDisk, check};
use proofmark_impl::wal::{Error, Recovered, Wal};
use proofmark_test_support::is_deep;
use proptest::collection::vec;
use proptest::prelude::*;

use super::{open, options, with_cases};

#[test]
fn the_log_survives_faults_at_every_point() {
    let repetition = std::thread::spawn(|| check(0, Planted::none()).unwrap());
    let mut results = Vec::new();
    for seed in 0..if is_deep() { 3 } else { 1 } {
        let counts = check(seed, Planted::none()).unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
        println!("{counts:?}");
        assert!(counts.torn_tails > 0 && counts.interrupted_recoveries > 0 && counts.io_errors > 0);
        assert!(counts.corruptions_reported > 0 && counts.full_disks > 0);
        results.push(counts);
    }

    assert_eq!(repetition.join().unwrap(), results[0], "the seed determines the result");
}

#[test]
fn each_bug_violates_its_property() {
    let seeds: &[u64] = if is_deep() { &[0, 1, 2, 3, 50, 100, 150] } else { &[0, 50] };
    for &seed in seeds {
        for &(bug, property) in MUTANTS {
            let Err(violation) = check(seed, Planted::some(bug)) else { panic!("seed {seed}: {bug:?} survived") };
            assert_eq!(violation.property, property, "seed {seed}: {bug:?}: {violation}");
        }
    }
}

proptest! {
    #![proptest_config(with_cases(500))]

    #[test]
    fn the_log_matches_a_list_across_restarts(seed: u64, processes in vec(process(), 1..10)) {
        let mut disk = SimulatedDisk::new(seed);
        let mut list = List::default();
        for process in &processes {
            disk.inject(process.fault_at, process.fault);
            let result = list.run(&disk, process);
            prop_assert!(result.is_ok() || disk.failed_operation().is_some(), "{result:?}");
            disk = if process.loses_power { disk.after_power_loss() } else { disk.after_kill() };
        }
        list.recover(open(&disk).unwrap().1);
    }
}

/// A model whose snapshots contain the frames that they cover.
#[derive(Default)]
struct List {
    frames: Vec<Vec<u8>>,
    acknowledged: usize,
}

impl List {
    fn run(&mut self, disk: &SimulatedDisk, process: &Process) -> Result<(), Error> {
        let (mut wal, recovered) = Wal::open(Path::new("log"), options(disk.clone(), process.segment_bytes))?;
        self.recover(recovered);
        for call in &process.calls {
            match *call {
                Call::Append(byte, length) => {
                    wal.append(&vec![byte; length])?;
                    self.frames.push(vec![byte; length]);
                    continue;
                }
                Call::Sync => wal.sync()?,
                Call::Snapshot => wal.begin_snapshot()?.write(&postcard::to_vec(&self.frames).unwrap())?,
            }
            self.acknowledged = self.frames.len();
        }
        Ok(())
    }

    fn recover(&mut self, recovered: Recovered) {
        let mut frames = recovered.snapshot.map_or_else(Vec::new, |data| postcard::from_bytes(&data).unwrap());
        frames.extend(recovered.frames);
        assert!(frames.len() >= self.acknowledged && self.frames.starts_with(&frames));
        *self = Self { acknowledged: frames.len(), frames };
    }
}

#[derive(Debug)]
struct Process {
    segment_bytes: u64,
    calls: Vec<Call>,
    fault_at: u64,
    fault: Fault,
    loses_power: bool,
}

#[derive(Clone, Debug)]
enum Call {
    Append(u8, usize),
    Sync,
    Snapshot,
}

prop_compose! {
    fn process()(
        segment_bytes in 0..8000_u64,
        calls in vec(call(), 0..20),
        fault_at in 0..30_u64,
        fault in prop::sample::select(&FAULTS),
        loses_power in any::<bool>(),
    ) -> Process {
        Process { segment_bytes, calls, fault_at, fault, loses_power }
    }
}

fn call() -> impl Strategy<Value = Call> {
    // Frames that fill whole sectors often end where a stale frame starts.
    let length = prop_oneof![0..3_usize, Just(512 - 24), 0..2000_usize];
    prop_oneof![
        8 => (0..4_u8, length).prop_map(|(byte, length)| Call::Append(byte, length)),
        3 => Just(Call::Sync),
        1 => Just(Call::Snapshot),
    ]
}

const FAULTS: [Fault; 3] = [Fault::Crash, Fault::Error(ErrorKind::Other), Fault::Error(ErrorKind::StorageFull)];
