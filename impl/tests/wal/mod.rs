//! Tests of the write-ahead log.

#[cfg(target_os = "linux")]
mod copies;
mod crashes;
mod damage;
mod format;
mod kill;
mod reuse;
mod usage;

use crate::support::wal_options as options;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_impl::wal::{Error, Recovered, Wal};
use proptest::test_runner::Config;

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
