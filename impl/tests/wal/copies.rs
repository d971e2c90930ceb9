//! Copies of a log are noticed, and nothing else is taken for one.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;

use proofmark_impl::wal::testing::{Fault, SimulatedDisk};
use proofmark_impl::wal::{Acceptance, CopyEvidence, Disk, Error, FileSystem, Wal};

use super::{open, options, segment, write_group};

#[test]
fn careless_restores_are_refused_until_the_copy_is_accepted() {
    // The last two do what rsync does without and with `--delete`: they replace only the files that differ.
    let replace = "for f in $(ls backup); do cmp -s backup/$f log/$f || cp -a --remove-destination backup/$f log; done";
    let replace_and_delete = format!("{replace}; for f in $(ls log); do test -e backup/$f || rm log/$f; done");
    for restore in [
        "rm -r log; mv backup log",
        "rm -r log; cp -a backup log",
        "rm -r log; mkdir log; tar -cf - -C backup . | tar -xf - -C log",
        "rm log/*; cp -a backup/* log",
        "cp -a backup/* log",
        "cp -a backup/00000000000000000001.wal log",
        "cp -al log links; rm -r log; mv links log",
        "rm log/*.mark",
        "echo > log/origin.wal",
        "rm log/origin.wal",
        replace,
        &replace_and_delete,
    ] {
        let root = tempfile::tempdir().unwrap();
        let log = root.path().join("log");
        append(&log, b"old");
        // Inode numbers are reused, and the clock of birth times ticks at least every 10 ms.
        shell(root.path(), "cp -a log backup; sleep 0.02");
        append(&log, b"new");
        shell(root.path(), restore);

        let before = contents(&log);
        let error = Wal::open(&log, options(Disk, 4096)).expect_err(restore);
        assert!(matches!(error, Error::Copied { .. }), "{restore}: {error}");
        assert!(contents(&log) == before, "{restore}: the refusal has changed the directory");

        if let Error::Copied { evidence: CopyEvidence::OlderContents, .. } = error {
            assert!(matches!(accept(&log), Err(Error::Copied { .. })), "{restore}: the log has accepted its own loss");
            assert!(contents(&log) == before, "{restore}: the refusal has changed the directory");
            continue;
        }
        assert_eq!(accept(&log).unwrap(), Acceptance::OriginalNotReached, "{restore}");
        assert_eq!(accept(&log).unwrap(), Acceptance::NoCopy, "{restore}");
        assert_eq!(append(&log, b"last")[0], b"old");

        shell(root.path(), "cp -a log again");
        assert_eq!(evidence(&root.path().join("again")), Some(CopyEvidence::OtherDirectory), "{restore}");
    }
}

#[test]
fn an_accepted_copy_replaces_its_original_unless_that_proves_it_old() {
    let root = tempfile::tempdir().unwrap();
    let [first, original, copy, backup] = ["first", "original", "copy", "backup"].map(|name| root.path().join(name));
    append(&first, b"old");
    shell(root.path(), "mv first original");
    append(&original, b"renamed");
    let (mut crashed, _) = Wal::open(&original, options(Disk, 4096)).unwrap();
    shell(root.path(), "cp -a original backup");
    write_group(&mut crashed, &[b"new"]);
    // While the directory has another name, dropping the log cannot move the mark.
    shell(root.path(), "mv original aside");
    drop(crashed);
    shell(root.path(), "mv aside original; cp -a original copy");

    let before = [&original, &copy, &backup].map(|directory| contents(directory));
    assert!(matches!(accept(&backup), Err(Error::BehindOriginal { original: found, .. }) if found == original));
    assert_eq!([&original, &copy, &backup].map(|directory| contents(directory)), before);
    let running = Wal::open(&original, options(Disk, 4096)).unwrap();
    assert!(matches!(accept(&copy), Err(Error::Locked { path }) if path == original));
    drop(running);

    // A move can be taken back, until the copy has been written to.
    for (from, to) in [(&original, &copy), (&copy, &original), (&original, &copy)] {
        assert_eq!(accept(to).unwrap(), Acceptance::ReplacesOriginal(from.clone()));
        assert_eq!((evidence(from), evidence(to)), (Some(CopyEvidence::OtherDirectory), None));
    }
    assert_eq!(append(&copy, b"moved").len(), 3);
    assert!(matches!(accept(&original), Err(Error::BehindOriginal { .. })));
    assert!(matches!(accept(&backup), Err(Error::OriginalReplaced { successor, .. }) if successor == copy));
}

#[test]
fn a_copy_leaves_another_log_at_the_path_of_its_original_alone() {
    let root = tempfile::tempdir().unwrap();
    let log = root.path().join("log");
    append(&log, b"first log");
    shell(root.path(), "cp -a log copy; rm log/*; sleep 0.02");
    append(&log, b"second log");
    assert_eq!(accept(&root.path().join("copy")).unwrap(), Acceptance::OriginalNotReached);
    assert_eq!(append(&log, b"next"), [b"second log"]);
}

#[test]
fn no_sync_succeeds_after_the_segment_was_deleted_or_replaced() {
    for (change, is_lost) in [
        ("rm log/00000000000000000001.wal", true),
        ("cp -a log backup; tar -cf - -C backup . | tar -xf - -C log", true),
        ("cp -a log backup; cp -al log links; rm -r backup links", false),
    ] {
        let root = tempfile::tempdir().unwrap();
        let (mut wal, _) = Wal::open(&root.path().join("log"), options(Disk, 4096)).unwrap();
        write_group(&mut wal, &[b"durable"]);
        shell(root.path(), change);
        wal.append(b"next").unwrap();
        match wal.sync() {
            Ok(()) => assert!(!is_lost, "{change}"),
            Err(error) => assert!(is_lost && error.to_string().contains("deleted or replaced"), "{change}: {error}"),
        }
    }
}

#[test]
fn a_restore_after_a_crash_is_noticed_once_the_mark_has_moved() {
    let moves: [fn(Wal, &Path) -> Wal; 3] = [
        |mut wal, _| wal.advance_mark().map(|()| wal).unwrap(),
        |mut wal, _| wal.begin_snapshot().unwrap().write(b"state").map(|()| wal).unwrap(),
        |wal, log| {
            drop(wal);
            Wal::open(log, options(Disk, 4096)).unwrap().0
        },
    ];
    for move_mark in moves {
        let root = tempfile::tempdir().unwrap();
        let log = root.path().join("log");
        let (mut wal, _) = Wal::open(&log, options(Disk, 4096)).unwrap();
        shell(root.path(), "cp -a log backup");
        write_group(&mut wal, &[b"new"]);
        let wal = move_mark(wal, &log);
        // While the directory has another name, dropping the log cannot move the mark.
        shell(root.path(), "mv log crashed");
        drop(wal);
        assert_eq!(evidence(&root.path().join("crashed")), None);
        shell(root.path(), "cp -a backup/* crashed");
        assert!(evidence(&root.path().join("crashed")).is_some());
    }
}

#[test]
fn an_earlier_snapshot_of_the_same_segment_is_noticed() {
    let disk = SimulatedDisk::new(0);
    let (mut wal, _) = open(&disk).unwrap();
    let path = Path::new("log/snapshot.wal");
    wal.begin_snapshot().unwrap().write(b"old").unwrap();
    let old = disk.read(path).unwrap();
    write_group(&mut wal, &[b"frame"]);
    wal.begin_snapshot().unwrap().write(b"new").unwrap();
    disk.create(path).unwrap().write(0, &old).unwrap();
    assert!(matches!(open(&disk.after_kill()), Err(Error::Copied { evidence: CopyEvidence::OlderContents, .. })));
}

#[test]
fn a_log_that_has_lost_all_segments_is_not_new() {
    let disk = SimulatedDisk::new(0);
    open(&disk).unwrap();
    (1..=2).for_each(|number| disk.remove(&segment(number)).unwrap());
    assert!(matches!(open(&disk), Err(Error::Missing { .. })));
}

#[test]
fn renames_new_owners_and_backups_leave_the_original_as_it_is() {
    let root = tempfile::tempdir().unwrap();
    append(&root.path().join("log"), b"first");
    for (change, path) in [
        ("chown -R $(id -u):$(id -g) log; chmod -R g+rwX log", "log"),
        ("touch log log/*", "log"),
        ("cp -a log backup; cp -al log links", "log"),
        ("mkdir parent; mv log parent/renamed", "parent/renamed"),
        ("ln -s parent/renamed link", "link"),
    ] {
        shell(root.path(), change);
        assert_eq!(append(&root.path().join(path), b"next")[0], b"first", "{change}");
    }
}

#[test]
fn a_copy_without_a_mark_opens_and_gets_one() {
    let disk = SimulatedDisk::from_files(0, BTreeMap::new());
    write_group(&mut open(&disk).unwrap().0, &[b"old"]);
    let copy = disk.copy();
    copy.set_capacity(0);
    assert_eq!(open(&copy).unwrap().1.frames, [b"old"]);
    copy.set_capacity(u64::MAX);
    assert_eq!(open(&copy).unwrap().1.frames, [b"old"]);
    assert!(matches!(open(&copy.copy()), Err(Error::Copied { evidence: CopyEvidence::OtherDirectory, .. })));
}

#[test]
fn a_program_that_ignores_the_mark_can_use_the_log_in_between() {
    let root = tempfile::tempdir().unwrap();
    let log = root.path().join("log");
    append(&log, b"first");
    shell(root.path(), "mkdir aside; mv log/origin.wal log/*.mark aside");
    (0..3).for_each(|_| drop(append(&log, &[1; 3000])));
    shell(root.path(), "rm log/origin.wal log/*.mark; mv aside/* log");
    assert_eq!(append(&log, b"last").len(), 4);
}

#[test]
fn an_interrupted_acceptance_can_be_repeated() {
    let original = SimulatedDisk::new(0);
    write_group(&mut open(&original).unwrap().0, &[b"frame"]);
    let accept_on = |disk: &SimulatedDisk| Wal::accept_copy(Path::new("log"), options(disk.clone(), 4096));
    for point in 0.. {
        let disk = original.copy();
        disk.inject(point, Fault::Crash);
        let is_accepted = accept_on(&disk).is_ok();
        for _ in 0..20 {
            let disk = disk.after_power_loss();
            if !is_accepted {
                accept_on(&disk).unwrap();
            }
            assert_eq!(open(&disk.after_power_loss()).unwrap().1.frames, [b"frame"]);
        }
        if is_accepted {
            return assert!(point > 5);
        }
    }
}

/// The test starts itself again in a mount namespace of its own, which only root can create.
#[test]
fn remounts_power_losses_and_containers_are_no_copies() {
    let Some(root) = std::env::var_os(MOUNTS) else {
        let root = tempfile::tempdir().unwrap();
        if !succeeds(root.path(), "unshare --mount mount -t tmpfs none .") {
            return eprintln!("skipped, because this user cannot mount file systems");
        }
        let mut command = Command::new("unshare");
        command.arg("--mount").arg(std::env::current_exe().unwrap()).env(MOUNTS, root.path());
        let name = std::thread::current().name().unwrap().to_owned();
        return assert!(command.args(["--exact", &name, "--nocapture"]).status().unwrap().success());
    };
    let root = Path::new(&root);
    shell(root, "mkdir volume other");
    restart_containers(root);
    // The small inodes of the second one have no birth time.
    for (bytes, format) in
        [("8M", "mkfs.ext4"), ("8M", "mkfs.ext4 -I 128"), ("300M", "mkfs.xfs"), ("128M", "mkfs.btrfs")]
    {
        if succeeds(
            root,
            &format!("rm -f image; truncate -s {bytes} image; {format} image; mount -o loop image volume"),
        ) {
            remount(root);
        } else {
            eprintln!("skipped `{format}`, because this machine cannot make or mount such an image");
        }
    }
}

/// Expects `image` to be mounted at `volume`, and unmounts it.
fn remount(root: &Path) {
    let log = root.join("volume/log");
    append(&log, b"first");

    // An image of a mounted file system is what a power loss leaves. It gets another device than the original.
    shell(
        root,
        "cp --sparse=always image crashed; device=$(losetup --find --show crashed); umount volume
        mount $device volume || failed=1; losetup --detach $device; test -z \"$failed\"",
    );
    assert_eq!(append(&log, b"second"), [b"first"]);
    shell(root, "umount volume; mount -o loop image other");
    assert_eq!(append(&root.join("other/log"), b"second"), [b"first"]);

    shell(root, "cp -a other/log other/copy");
    assert_eq!(evidence(&root.join("other/copy")), Some(CopyEvidence::OtherDirectory));
    shell(root, "umount other; rm crashed");
}

fn restart_containers(root: &Path) {
    // The image has the empty directory, and is on another file system than the container's layer.
    shell(root, "mkdir bound lower upper work; mount -t tmpfs none lower; mkdir lower/log");
    let overlay = "mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work";
    for mount in ["mount --bind bound", &format!("{overlay},xino=off none"), &format!("{overlay},xino=auto none")] {
        for user in 1000..1003 {
            if !succeeds(root, &format!("{mount} volume")) {
                eprintln!("skipped `{mount}`, which this machine does not support");
                break;
            }
            shell(root, &format!("chown -R {user} volume; chmod -R u+rwX volume"));
            assert!(append(&root.join("volume/log"), b"frame").len() >= user - 1000, "{mount}");
            shell(root, "cp -a volume/log volume/copy");
            assert!(evidence(&root.join("volume/copy")).is_some(), "{mount}");
            shell(root, "rm -r volume/copy; umount volume");
        }
    }
}

/// Opens a log that must be no copy, adds a frame, and returns the earlier ones.
fn append(directory: &Path, payload: &[u8]) -> Vec<Vec<u8>> {
    let (mut wal, recovered) = Wal::open(directory, options(Disk, 4096)).unwrap();
    write_group(&mut wal, &[payload]);
    recovered.frames
}

fn evidence(directory: &Path) -> Option<CopyEvidence> {
    match Wal::open(directory, options(Disk, 4096)) {
        Err(Error::Copied { evidence, .. }) => Some(evidence),
        opened => opened.map(|_| None).unwrap(),
    }
}

fn accept(directory: &Path) -> Result<Acceptance, Error> {
    Wal::accept_copy(directory, options(Disk, 4096))
}

fn contents(directory: &Path) -> BTreeMap<OsString, (u64, i64, Vec<u8>)> {
    let describe = |file: fs::DirEntry| {
        let metadata = file.metadata().unwrap();
        (file.file_name(), (metadata.ino(), metadata.ctime_nsec(), fs::read(file.path()).unwrap()))
    };
    fs::read_dir(directory).unwrap().map(Result::unwrap).map(describe).collect()
}

fn shell(directory: &Path, script: &str) {
    assert!(succeeds(directory, script), "`{script}` has failed");
}

fn succeeds(directory: &Path, script: &str) -> bool {
    let output = Command::new("sh").args(["-ec", script]).current_dir(directory).output().unwrap();
    eprint!("{}", String::from_utf8_lossy(&output.stderr));
    output.status.success()
}

/// The directory in which the test may mount file systems.
const MOUNTS: &str = "PROOFMARK_WAL_MOUNTS";
