//! Tests of the write-ahead log.

#[cfg(target_os = "linux")]
mod copies;
mod crashes;
mod damage;
mod format;
mod kill;
mod reuse;
mod usage;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_impl::wal::{Error, FileSystem, Options, Recovered, Wal};
use proptest::test_runner::Config;

fn options(file_system: impl FileSystem + 'static, segment_bytes: u64) -> Options {
    let mut options = Options::default();
    options.file_system = Arc::new(file_system);
    options.segment_bytes = segment_bytes;
    options
}

fn open(disk: &SimulatedDisk) -> Result<(Wal, Recovered), Error> {
    Wal::open(Path::new("log"), options(disk.clone(), 4096))
}

fn segment(number: u64) -> PathBuf {
    format!("log/{number:020}.wal").into()
}

/// Returns the files that have data, without the mark and `origin.wal`.
fn data_files(disk: &SimulatedDisk) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = disk.files();
    files.retain(|path, bytes| !bytes.is_empty() && !path.ends_with("origin.wal"));
    files
}

fn write_group(wal: &mut Wal, payloads: &[&[u8]]) {
    for payload in payloads {
        wal.append(payload).unwrap();
    }
    wal.sync().unwrap();
}

fn with_cases(cases: u32) -> Config {
    Config { cases, failure_persistence: None, ..Config::default() }
}
