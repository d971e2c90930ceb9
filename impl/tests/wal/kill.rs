//! Kills of a real process. The child is this test binary, which runs `write_until_killed` instead of the test.

use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use fastrand::Rng;
use proofmark_impl::Planted;
use proofmark_impl::wal::testing::{SimulatedDisk, VolatileDisk};
use proofmark_impl::wal::{Bug, Recovered, Wal};

use super::{open, options};

#[test]
fn a_thousand_kills_lose_no_acknowledged_write() {
    assert_eq!(kill_repeatedly("wal::kill::a_thousand_kills_lose_no_acknowledged_write", Planted::none()), Ok(()));
}

#[test]
fn kills_lose_writes_without_fdatasync() {
    assert!(kill_repeatedly("wal::kill::kills_lose_writes_without_fdatasync", Planted::some(Bug::NoSync)).is_err());
}

/// Returns an error if data is lost. Any other failure panics.
fn kill_repeatedly(test: &str, planted: Planted<Bug>) -> Result<(), String> {
    if let Some(directory) = env::var_os(CHILD_DIRECTORY) {
        write_until_killed(Path::new(&directory), planted);
    }
    let directory = tempfile::tempdir().unwrap();
    let mut rng = Rng::with_seed(1);
    let (mut acknowledged, mut torn_tails) = (0, 0);
    for kill in 1..=1000 {
        acknowledged = acknowledged.max(run_and_kill(test, directory.path(), &mut rng));
        // Recovering a copy leaves the repair to the next child, which may be killed in the middle of it.
        let (_, recovered) = open(&copy(directory.path())).map_err(|error| format!("kill {kill}: {error}"))?;
        let found = verify(&recovered);
        if found < acknowledged {
            return Err(format!("kill {kill}: {found} of {acknowledged} acknowledged frames remain"));
        }
        torn_tails += u32::from(recovered.torn_bytes > 0);
    }
    println!("{acknowledged} acknowledged frames, {torn_tails} torn tails");
    assert!(acknowledged >= 1000);
    Ok(())
}

/// Returns the last number of durable frames that the child reported.
fn run_and_kill(test: &str, directory: &Path, rng: &mut Rng) -> u64 {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([test, "--exact", "--nocapture"]).env(CHILD_DIRECTORY, directory).stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let mut reports = lines.filter_map(|line| line.unwrap().split_once("durable: ")?.1.parse().ok());
    let awaited = reports.nth(rng.usize(0..8));
    thread::sleep(Duration::from_micros(rng.u64(0..300)));
    child.kill().unwrap();
    assert_eq!(child.wait().unwrap().code(), None, "the child exited before it was killed");
    reports.last().or(awaited).unwrap()
}

fn write_until_killed(directory: &Path, planted: Planted<Bug>) -> ! {
    // If the parent dies, the broken pipe ends this process.
    let report = |frames: u64| io::stdout().write_all(format!("durable: {frames}\n").as_bytes()).unwrap();
    report(0);
    let mut options = options(VolatileDisk::default(), 32 << 10);
    options.planted = planted;
    let (mut wal, recovered) = Wal::open(directory, options).unwrap();
    let mut frames = verify(&recovered);
    let mut rng = Rng::with_seed(frames);
    let mut compaction: Option<thread::JoinHandle<_>> = None;
    loop {
        report(frames);
        if rng.u32(0..32) == 0 {
            compaction.take().map_or(Ok(()), |thread| thread.join().unwrap()).unwrap();
            let writer = wal.begin_snapshot().unwrap();
            compaction = Some(thread::spawn(move || writer.write(&frames.to_le_bytes())));
        }
        for _ in 0..rng.u32(1..4) {
            wal.append(&payload(frames)).unwrap();
            frames += 1;
        }
        wal.sync().unwrap();
    }
}

/// Verifies the payloads, and returns the number of frames including those that the snapshot covers.
fn verify(recovered: &Recovered) -> u64 {
    let first = recovered.snapshot.as_deref().map_or(0, |data| u64::from_le_bytes(data.try_into().unwrap()));
    assert!((first..).zip(&recovered.frames).all(|(index, frame)| *frame == payload(index)));
    first + recovered.frames.len() as u64
}

fn payload(index: u64) -> Vec<u8> {
    index.to_le_bytes().repeat(Rng::with_seed(index).usize(1..150))
}

fn copy(directory: &Path) -> SimulatedDisk {
    let entries = fs::read_dir(directory).unwrap().map(Result::unwrap);
    let files = entries.map(|entry| (Path::new("log").join(entry.file_name()), fs::read(entry.path()).unwrap()));
    SimulatedDisk::from_files(0, files.collect())
}

const CHILD_DIRECTORY: &str = "PROOFMARK_WAL_KILL_DIRECTORY";
