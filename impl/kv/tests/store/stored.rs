//! Today's program opens the data directories and snapshot files in `tests/data/store`, whose README lists them. Never
//! change those files to make a test pass.

mod contents;

use crate::cluster::{address, patient, wait_for};
use crate::process::{PROGRAM, Process, Shell};
use proofmark_core::{Core, NodeId};
use proofmark_impl::drive::Storage;
use proofmark_impl::kv::{Backup, Client, Entry, KeyRange};
use proofmark_impl::locks::fence::{Fence, FenceError};
use proofmark_impl::raft::{Config, Membership, Raft, Record};
use proofmark_impl::wal;
use rustix::process::Signal;
use std::fs;
use std::path::{Path, PathBuf};
use tokio::net::TcpListener;
use tokio::process::Command;
use tokio::task::{JoinSet, LocalSet};

/// The data directories, each with the protocol that it has stored.
const DIRECTORIES: [(&str, &str); 14] = [
    ("9568bec-raft", "raft"),
    ("baeea45a-paxos", "paxos"),
    ("23e537b-raft.tgz", "raft"),
    ("23e537b-paxos.tgz", "paxos"),
    ("ee811736-raft.tgz", "raft"),
    ("ee811736-paxos.tgz", "paxos"),
    ("ee811736-raft-shards-4.tgz", "raft-shards-4"),
    ("65fabde5-raft.tgz", "raft"),
    ("20028192-raft-awaits-floor", "raft"),
    ("20028192-paxos-awaits-floor", "paxos"),
    ("f92a1dbb-raft.tgz", "raft"),
    ("f92a1dbb-paxos.tgz", "paxos"),
    ("f92a1dbb-raft-shards-4.tgz", "raft-shards-4"),
    ("f92a1dbb-raft-restored.tgz", "raft"),
];

/// The directories that `--init --restore` has prepared, each with its snapshot file and its protocol.
const PREPARED: [(&str, &str, &str); 2] = [
    ("awaits-revision-floor-raft.tgz", "f92a1dbb-raft.snapshot", "raft"),
    ("awaits-revision-floor-raft-shards-4.tgz", "f92a1dbb-raft-shards-4.snapshot", "raft-shards-4"),
];

/// The snapshot files, each with the flags that restore it, and the protocol that these select.
const RESTORES: [(&str, &str, &str); 9] = [
    ("version-1.snapshot", "--restore files/version-1.snapshot", "raft"),
    ("version-1.snapshot", "--restore files/version-1.snapshot --protocol paxos", "paxos"),
    ("version-2.snapshot", "--restore files/version-2.snapshot", "raft"),
    ("version-3.snapshot", "--config settings/raft.toml", "raft"),
    ("version-4.snapshot", "--config settings/raft-shards-3.toml", "raft-shards-3"),
    ("version-4-of-records.snapshot", "--restore files/version-4-of-records.snapshot --shards 2", "raft-shards-2"),
    (
        "version-4-salvaged.snapshot",
        "--restore files/version-4-salvaged.snapshot --shards 8 --accept-missing-shards",
        "raft-shards-8",
    ),
    ("f92a1dbb-raft.snapshot", "--restore files/f92a1dbb-raft.snapshot --protocol paxos", "paxos"),
    ("f92a1dbb-raft-shards-4.snapshot", "--restore files/f92a1dbb-raft-shards-4.snapshot --shards 4", "raft-shards-4"),
];

/// The address of the second member in the directories that have had one.
const STORED_PEER: &str = "127.0.0.1:27642";

#[tokio::test]
async fn each_data_directory_opens_whole_and_takes_writes() {
    assert_lists_all(
        "directories",
        &[&DIRECTORIES.map(|(name, _)| name)[..], &PREPARED.map(|(name, ..)| name)].concat(),
    );
    // The nodes connect to their stored peer, so the test takes its place.
    let _peer = wait_for(async || TcpListener::bind(STORED_PEER).await.ok()).await;
    run_all(DIRECTORIES.into_iter().map(async |(name, protocol)| {
        let (shell, at) = (Shell::new(&[]), address());
        unpack(name, shell.directory.path());
        let mut found = open_and_continue(&shell, &at, "", protocol).await;

        let fence = shell.path("journal.fence");
        if fence.exists() {
            let Err(FenceError::Stale(stale)) = Fence::new(&fence).enter(0) else { panic!("the fence is empty") };
            drop(Fence::new(&fence).enter(stale.greatest + 1).unwrap());
            found.push(format!("the fence has admitted {}", stale.greatest));
        }
        contents::assert_stored(name, &found);
    }))
    .await;
}

#[tokio::test]
async fn each_snapshot_file_is_restored_whole_and_takes_writes() {
    assert_lists_all("snapshots", &RESTORES.map(|(name, ..)| name));
    run_all(RESTORES.into_iter().map(async |(name, flags, protocol)| {
        let (shell, at) = Shell::with_address();
        // The stored settings expect the snapshot files in this place.
        copy_folder(&sample("snapshots"), &shell.path("files"));
        copy_folder(&sample("settings"), &shell.path("settings"));
        let status = shell.kv(&format!("snapshot status files/{name} --format json")).await;

        let mut found: Vec<_> = status.lines().filter(|line| line.starts_with('{')).map(str::to_owned).collect();
        let started = contents::clock();
        let lines = open_and_continue(&shell, &at, flags, protocol).await;
        found.extend(lines.iter().map(|line| line.replace(&at, "the test's address")));
        contents::assert_restored(name, &found, started);
    }))
    .await;
}

#[tokio::test]
async fn each_prepared_directory_has_its_snapshot_file_and_sets_its_floors() {
    run_all(PREPARED.into_iter().map(async |(name, file, protocol)| {
        let (shell, at) = Shell::with_address();
        unpack(name, shell.directory.path());
        copy_folder(&sample("snapshots"), &shell.path("files"));
        let status = shell.kv(&format!("snapshot status files/{file} --format json")).await;

        let started = contents::clock();
        let lines = open_and_continue(&shell, &at, "", protocol).await;
        let mut found = vec![status.trim().to_owned()];
        found.extend(lines.iter().map(|line| line.replace("127.0.0.1:27643", "the test's address")));
        contents::assert_restored(file, &found, started);
    }))
    .await;
}

#[tokio::test]
async fn the_lineage_of_a_snapshot_file_passes_to_its_restore() {
    let files = [("raft", "", 0x93e_8843), ("shards", "--shards 2", 0x8c4_a307)];
    run_all(files.map(async |(name, flags, lineage)| {
        let (shell, at) = Shell::with_address();
        copy_folder(&sample("lineage"), shell.directory.path());
        let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms");
        let node = shell.start(&format!("{serve} --restore {name}.snapshot {flags}"));
        assert_has_lineage(&shell, &connect(&at, &node).await, "green", lineage).await;
    }))
    .await;
}

#[tokio::test]
async fn a_snapshot_file_keeps_its_need_for_roles_or_tls() {
    let files = [
        ("raft-with-roles", "", "--roles-insecure", "red", 0x640d_24a3),
        ("shards-with-roles", "--shards 2", "--roles-insecure", "red", 0x6d52_16db),
        ("raft-with-tls", "", "--insecure", "green", 0x93e_8843),
        ("shards-with-tls", "--shards 2", "--insecure", "green", 0x8c4_a307),
    ];
    run_all(files.map(async |(name, flags, waiver, colour, lineage)| {
        let (shell, at) = Shell::with_address();
        copy_folder(&sample("lineage"), shell.directory.path());
        let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms {flags}");
        let restore = format!("{serve} --restore {name}.snapshot");
        assert!(shell.run(&format!("{restore} --init"), 2).await.contains(&format!("off with {waiver}")));

        let node = shell.start(&format!("{restore} {waiver}"));
        assert_has_lineage(&shell, &connect(&at, &node).await, colour, lineage).await;
    }))
    .await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_restored_directory_keeps_its_lineage_and_its_need_for_roles() {
    let (shell, at) = Shell::with_address();
    extract(&sample("lineage/restored-with-roles.tgz"), shell.directory.path());

    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir .");
    shell.run(&format!("{serve} --copy-is-current"), 0).await;
    assert!(shell.run(&serve, 2).await.contains("belongs to a cluster with roles"));
    let node = shell.start(&format!("{serve} --roles-insecure"));
    assert_has_lineage(&shell, &connect(&at, &node).await, "blue", 0x93e_8843).await;
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_directory_keeps_its_need_for_tls_and_its_delay_of_locks() {
    let (shell, at) = Shell::with_address();
    extract(&sample("remembered/tls-and-lock-delay.tgz"), shell.directory.path());

    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --data-dir .");
    shell.run(&format!("{serve} --copy-is-current"), 0).await;
    assert!(shell.run(&serve, 2).await.contains("belongs to a node with TLS"));
    let node = shell.start(&format!("{serve} --insecure"));
    assert_has_lineage(&shell, &connect(&at, &node).await, "green", 0x93e_8843).await;
    assert_eq!(crate::restore::restore_delay(&at).await.as_secs().div_ceil(600), 5, "50 minutes are stored");
}

/// Compares a store with the samples in `lineage`, which have one key and one lock with data.
async fn assert_has_lineage(shell: &Shell, client: &Client, colour: &str, lineage: u64) {
    assert_eq!(shell.kv("get '' --prefix").await, format!("colour\t{colour}\n"));
    assert!(shell.run("lock job --status", 0).await.contains("saved"));
    assert_eq!(client.issuer().await.unwrap().lineage, Some(lineage));
}

#[test]
fn recovery_takes_the_commit_index_from_its_record() {
    for (name, commit_index) in [("65fabde5-raft.tgz", 1_024), ("f92a1dbb-raft.tgz", 1_024)] {
        let here = tempfile::tempdir().unwrap();
        unpack(name, here.path());
        let storage = Storage::open(&here.path().join("data/node-1"), wal::Options::default()).unwrap();
        let mut records: Vec<Record<Entry>> = storage.into_records().unwrap();

        let config = Config::new(NodeId(1), Membership::default());
        let (server, _) = Raft::recover(&config, &records);
        assert_eq!(server.commit(), commit_index, "{name}");
        assert!(server.log().last() > 1_100, "{name}");

        records.retain(|record| !matches!(record, Record::Entries { previous, .. } if *previous >= 1 << 63));
        let (without_record, _) = Raft::recover(&config, &records);
        assert!(without_record.commit() < commit_index, "{name}");
        assert_eq!(without_record.log().last(), server.log().last(), "{name}");
    }
}

#[test]
fn a_salvaged_file_names_its_missing_shards() {
    let backup = Backup::read(&fs::read(sample("snapshots/version-4-salvaged.snapshot")).unwrap()).unwrap();
    assert_eq!((backup.shards(), backup.missing_shards(), backup.keys()), (Some(8), &[5, 6][..], 7));
}

#[test]
fn each_damaged_or_shortened_snapshot_is_refused() {
    let file = fs::read(sample("snapshots/version-1.snapshot")).unwrap();
    for at in 0..file.len() {
        let mut damaged = file.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(Backup::read(&damaged).is_err() && Backup::read(&file[..at]).is_err(), "byte {at}");
    }
}

/// Returns the path of a file or a folder in `tests/data/store`.
pub(crate) fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/store").join(name)
}

/// Puts a stored data directory into a working directory, as `data/node-1`.
pub(crate) fn unpack(name: &str, here: &Path) {
    let source = sample("directories").join(name);
    if source.is_dir() {
        return copy_folder(&source, &here.join("data/node-1"));
    }
    extract(&source, here);
}

fn extract(archive: &Path, here: &Path) {
    let status = std::process::Command::new("tar").arg("-xzf").arg(archive).current_dir(here).status();
    assert!(status.expect("the test needs `tar`").success(), "{}", archive.display());
}

/// Starts a node, and returns its contents and the results of some writes. A second start must find the same keys. Only
/// a node with flags for a restore is prepared first.
async fn open_and_continue(shell: &Shell, at: &str, restore: &str, protocol: &str) -> Vec<String> {
    let serve = format!("serve --id 1 --peers 1={at} --data-dir data --restore-lock-delay 0s");
    let start = || shell.start_with(Command::new(PROGRAM), &serve);
    let started = contents::clock();
    if !restore.is_empty() {
        shell.run(&format!("{serve} --init {restore}"), 0).await;
    }
    let mut node = start();
    let client = connect(at, &node).await;
    assert_eq!(client.protocol().unwrap(), protocol);
    let mut found = contents::read(&client, at).await;
    found.extend(contents::write(&client, at, started).await);

    let keys = client.range(KeyRange::prefix("").into()).await.unwrap();
    node.stop(Signal::KILL).await;
    let node = start();
    assert_eq!(connect(at, &node).await.range(KeyRange::prefix("").into()).await, Ok(keys));
    found
}

async fn connect(at: &str, node: &Process) -> Client {
    let client = Client::new([at], patient());
    if let Err(error) = client.member_list().await {
        panic!("{error}; the node's log is:\n{}", node.output());
    }
    client
}

/// Runs cases at the same time, since each spends most of its time waiting for elections.
async fn run_all(cases: impl IntoIterator<Item = impl Future<Output = ()> + 'static>) {
    let (local, mut tasks) = (LocalSet::new(), JoinSet::new());
    for case in cases {
        tasks.spawn_local_on(case, &local);
    }
    let mut failures = 0;
    while let Some(result) = local.run_until(tasks.join_next()).await {
        failures += usize::from(result.is_err());
    }
    assert_eq!(failures, 0, "the messages above name the samples");
}

fn assert_lists_all(folder: &str, names: &[&str]) {
    for entry in fs::read_dir(sample(folder)).unwrap() {
        let name = entry.unwrap().file_name();
        assert!(names.iter().any(|listed| *listed == name), "no test opens {}", name.display());
    }
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
    }
}
