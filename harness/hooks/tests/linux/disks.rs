//! The calls for disks that the standard library does not make.

use crate::support::{fault, passes, simulation};
use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, OFlag, fallocate, openat};
use nix::sys::stat::Mode;
use nix::unistd::{sync, syncfs};
use proofmark_sim::{FaultKind, Plan};
use std::cell::RefCell;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::rc::Rc;
use std::time::Duration;
use std::{future, io};

/// Runs `before` at the start of a host, and `after` during a full disk or after a crash.
fn around(kind: FaultKind, before: fn() -> io::Result<()>, after: impl Fn() + Copy + Send + Sync + 'static) {
    let simulation = simulation(2, move |cluster| {
        cluster.server("a", async move || {
            if proofmark_sim::now().is_zero() {
                before()?;
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            after();
            future::pending::<io::Result<()>>().await
        });
    });
    passes(&simulation, &Plan::new(0, 40, vec![fault(kind, 10, 30)]));
}

/// Opens the test's file. Its directory exists only on the simulated disk.
fn open(flags: i32) -> io::Result<File> {
    fs::create_dir_all("/simulated")?;
    File::options().create(true).truncate(false).write(true).custom_flags(flags).open(FILE)
}

#[test]
fn sync_and_syncfs_cover_all_files_and_names() {
    let is_kept = || assert_eq!(fs::read(FILE).unwrap(), b"new");
    around(FaultKind::Crash, || open(0)?.write_all_at(b"new", 0).map(|()| sync()), is_kept);
    let sync_file_system = || {
        open(0)?.write_all_at(b"new", 0)?;
        Ok(syncfs(File::open("/simulated")?)?)
    };
    around(FaultKind::Crash, sync_file_system, is_kept);
}

#[test]
fn a_synchronous_write_covers_only_its_pages() {
    let write = || {
        open(0)?.write_all_at(b"old", 0)?;
        sync();
        open(0)?.write_all_at(b"new", 0)?;
        open(libc::O_DSYNC)?.write_all_at(b"synced", 8_192)
    };
    around(FaultKind::Crash, write, || assert_eq!(fs::read_to_string(FILE).unwrap().replace('\0', ""), "oldsynced"));
}

#[test]
fn a_kill_does_not_separate_a_synchronous_write_from_its_sync() {
    let simulation = simulation(2, |cluster| {
        let lengths = Rc::new(RefCell::new(Vec::new()));
        cluster.server("a", async move || {
            let mut file = open(libc::O_DSYNC)?;
            lengths.borrow_mut().push(file.metadata()?.len());
            match lengths.borrow()[..] {
                [_] => {
                    sync();
                    std::thread::spawn(move || while file.write(b"x").is_ok() {});
                }
                [_, after_kill, after_crash] => assert!(after_kill > 0 && after_crash == after_kill),
                _ => {}
            }
            future::pending::<io::Result<()>>().await
        });
    });
    passes(&simulation, &Plan::new(0, 40, vec![fault(FaultKind::Kill, 10, 11), fault(FaultKind::Crash, 20, 21)]));
}

#[test]
fn a_full_disk_takes_writes_only_into_reserved_space() {
    let reserve = || {
        open(0)?.set_len(8_192)?;
        Ok(fallocate(open(0)?, FallocateFlags::FALLOC_FL_KEEP_SIZE, 4_096, 8_192)?)
    };
    around(FaultKind::FullDisk, reserve, || {
        let file = open(0).unwrap();
        assert_eq!([0, 4_096, 9_000, 12_288].map(|at| file.write_at(b"x", at).is_ok()), [false, true, true, false]);
        assert_eq!(fallocate(&file, FallocateFlags::empty(), 0, 4_096), Err(Errno::ENOSPC));
        assert_eq!(fallocate(&file, FallocateFlags::empty(), 4_096, 8_192), Ok(()));
        assert_eq!(file.metadata().unwrap().len(), 12_288);
    });
}

#[test]
fn a_descriptor_follows_its_renamed_directory() {
    let rename = || {
        open(0)?;
        let directory = File::open("/simulated")?;
        fs::rename("/simulated", "/renamed")?;
        openat(&directory, "file", OFlag::O_RDONLY, Mode::empty())?;
        directory.sync_all()
    };
    around(FaultKind::Crash, rename, || assert!(fs::exists("/renamed/file").unwrap()));
}

const FILE: &str = "/simulated/file";
