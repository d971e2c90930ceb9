//! Snapshot files that are large, or too large for the memory.

use crate::cluster::{address, assert_has, without_attempt_timeout};
use crate::process::{Process, Shell};
use procfs::FromRead;
use procfs::process::Status;
use proofmark_impl::kv::Client;
use rustix::process::Signal;
use serde::Serialize;
use std::fs::File;
use std::io::{Seek, Write};
use std::time::Duration;

/// Writes the file `backup` of a store with 32 shards. Each value is a mebibyte of zeros, which takes no disk space.
fn write_backup(shell: &Shell, keys: u64) {
    let mut file = SparseFile::create(shell);
    file.write(&(b"PMKVSNAP", 4_u8, None::<()>, SHARDS));
    for shard in 0..SHARDS {
        file.write(&(REVISION, keys / SHARDS));
        for number in 0..keys / SHARDS {
            file.write(&(format!("{shard}/{number}"), MIB));
            file.skip_zeros();
            // The revisions of its creation and its last change, its version, and its lease.
            file.write(&(REVISION, REVISION, 1_u64, 0_u64));
        }
        file.write(&false);
    }
    file.write(&(REVISION.to_le_bytes(), keys.to_le_bytes()));
    file.write(&file.checksum.clone().finalize().to_le_bytes());
}

struct SparseFile {
    file: File,
    checksum: crc32fast::Hasher,
    /// The checksum of one value.
    zeros: crc32fast::Hasher,
}

impl SparseFile {
    fn create(shell: &Shell) -> Self {
        let mut zeros = crc32fast::Hasher::new();
        zeros.update(&vec![0; MIB as usize]);
        let file = File::create(shell.path("backup")).unwrap();
        Self { file, checksum: crc32fast::Hasher::new(), zeros }
    }

    fn write(&mut self, value: &impl Serialize) {
        let bytes = postcard::to_vec(value).unwrap();
        self.checksum.update(&bytes);
        self.file.write_all(&bytes).unwrap();
    }

    fn skip_zeros(&mut self) {
        self.checksum.combine(&self.zeros);
        self.file.seek_relative(MIB.cast_signed()).unwrap();
    }
}

#[tokio::test]
async fn a_restore_without_enough_memory_is_refused_before_it_writes_anything() {
    let shell = Shell::new(&[]);
    write_backup(&shell, 256);
    let limit = "ulimit -v 500000";
    let mut node =
        shell.start_after(limit, &format!("serve --id 1 --peers 1={} --shards 32 --restore backup --init", address()));
    assert_has(&node.finish(2).await, "backup: the snapshot needs about 769 MiB of memory, but only ");
    assert_has(&node.output(), "raise `ulimit -v`");
    assert!(!shell.path("proofmark-data").exists());
}

#[tokio::test]
async fn a_snapshot_above_3_gib_is_restored_within_the_estimated_memory() {
    needs_deep!("a restore of 3 GiB");
    let keys = 3_104;
    let (shell, at) = Shell::with_address();
    write_backup(&shell, keys);
    let mut status = shell.start_after("ulimit -v 1000000", "kv snapshot status backup");
    assert_eq!((status.exit().await, status.output()), (Some(0), "backup has 3104 keys at revision 2\n".to_owned()));

    let client = Client::new([&at], without_attempt_timeout());
    let serve = format!("serve --id 1 --peers 1={at} --shards 32");
    // The preparation has ended before its memory could be read, so a limit on its address space takes that place.
    let limit = format!("ulimit -v {}", (3 * keys * MIB + (2 << 30)) >> 10);
    let mut init = shell.start_after(&limit, &format!("{serve} --restore backup --init"));
    wait_long_for(&init, "prepared ").await;
    assert_eq!(init.exit().await, Some(0));
    for start in ["first start", "second start"] {
        let mut node = shell.start(&serve);
        wait_long_for(&node, "listening on").await;
        let peak = Status::from_file(format!("/proc/{}/status", node.id())).unwrap().vmhwm.unwrap() << 10;
        println!("{start}: {} MiB", peak / MIB);
        assert!(peak <= 3 * keys * MIB + (256 << 20), "{peak} bytes");
        for key in (0..SHARDS).map(|shard| format!("{shard}/{}", keys / SHARDS - 1)) {
            assert!(client.get(key).await.unwrap().unwrap().value == vec![0; MIB as usize]);
        }
        node.stop(Signal::KILL).await;
    }
}

/// Waits for a text in the output. Writing and reading 3 GiB can take minutes.
async fn wait_long_for(process: &Process, text: &str) {
    let printed = async {
        while !process.output().contains(text) {
            assert!(!process.output().contains("error: "), "{}", process.output());
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(15), printed).await.unwrap();
}

const SHARDS: u64 = 32;
const REVISION: u64 = 2;
const MIB: u64 = 1 << 20;
