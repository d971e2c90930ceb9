//! Measures the crash states per second of a small log on one thread.
//!
//! The baseline is the least that ALICE and Pathfinder do for each state: it writes the files to a real directory, and
//! starts a process that recovers from them. It builds no states, and that process syncs nothing.

use proofmark_sim::crash_points::Reopen;
use proofmark_testing::stateright::Model;
use std::fs::{self, File};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, Write};
use std::process::Command;
use std::time::Instant;

fn main() -> io::Result<()> {
    if let Some(file) = std::env::args_os().nth(1) {
        assert_eq!(decode(&fs::read(file)?), [1]);
        return Ok(());
    }

    let start = Instant::now();
    let coverage = proofmark_testing::drive!(List)
        .create(|_| Ok(Log::open()?))
        .perform(|log, &value, _| Ok(log.append(value)?))
        .agree(|log, model| model.equals("values", &log.values[..], |values| values))
        .threads(1)
        .reopen(|| Ok(Log::open()?))
        .stop_after_errors()
        .assert_ok();
    let states =
        coverage.states + coverage.later_crash_states + coverage.second_crash_states + coverage.failed_call_states;
    let ours = states as f64 / start.elapsed().as_secs_f64();

    let start = Instant::now();
    for _ in 0..BASELINE_STATES {
        let directory = tempfile::tempdir()?;
        let file = directory.path().join("log");
        fs::write(&file, encode(1))?;
        assert!(Command::new(std::env::current_exe()?).arg(file).status()?.success());
    }
    let baseline = f64::from(BASELINE_STATES) / start.elapsed().as_secs_f64();

    println!("\nstates per second: {ours:.0}; with a process for each: {baseline:.0}; ratio {:.1}", ours / baseline);
    Ok(())
}

/// A list of up to six values.
struct List;

impl Model for List {
    type State = Vec<u8>;
    type Action = u8;

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![Vec::new()]
    }

    fn actions(&self, values: &Vec<u8>, actions: &mut Vec<u8>) {
        if values.len() < 6 {
            actions.extend([1, 2]);
        }
    }

    fn next_state(&self, values: &Vec<u8>, value: u8) -> Option<Vec<u8>> {
        Some([&values[..], &[value]].concat())
    }
}

struct Log {
    file: File,
    values: Vec<u8>,
}

impl Log {
    fn open() -> io::Result<Self> {
        let file = File::options().append(true).create(true).open("/log")?;
        let values = decode(&fs::read("/log")?);
        file.set_len((values.len() * RECORD_BYTES) as u64)?;
        file.sync_all()?;
        File::open("/")?.sync_all()?;
        Ok(Self { file, values })
    }

    fn append(&mut self, value: u8) -> io::Result<()> {
        self.file.write_all(&encode(value))?;
        self.values.push(value);
        self.file.sync_data()
    }
}

/// Returns a record, which repeats the value and ends with a checksum.
fn encode(value: u8) -> Vec<u8> {
    let mut record = vec![value; RECORD_BYTES - 8];
    record.extend(BuildHasherDefault::<DefaultHasher>::default().hash_one(&record).to_le_bytes());
    record
}

/// Returns the values up to the first damaged record.
fn decode(bytes: &[u8]) -> Vec<u8> {
    bytes.chunks(RECORD_BYTES).take_while(|record| *record == encode(record[0])).map(|record| record[0]).collect()
}

const RECORD_BYTES: usize = 200;
const BASELINE_STATES: u32 = 1_000;
