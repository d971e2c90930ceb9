//! Starts today's node on the data directories and snapshot files of a release, and runs that release's client.

use super::program::{path_of, run};
use super::{files, parts};
use proofmark_test_support::reserve_address;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::{fs, thread};

#[test]
fn stored_data_opens_and_clients_still_work() {
    for project in parts("store") {
        let release = project.parent().unwrap();
        let client = &path_of(&format!("{}-client", release.file_name().unwrap().display()));
        let data = release.join("data");
        let (archives, settings) = (files(&data, "tgz"), files(&data, "toml"));
        assert!(!archives.is_empty(), "{}: there is no data", release.display());
        // The nodes spend most of their time waiting for an election.
        thread::scope(|scope| {
            for archive in &archives {
                scope.spawn(move || open_directory(archive, client));
            }
            for file in &settings {
                scope.spawn(move || restore_snapshot(file, client));
            }
        });
    }
}

fn open_directory(archive: &Path, client: &Path) {
    let here = tempfile::tempdir().unwrap();
    let unpacked = Command::new("tar").arg("-xzf").arg(archive).current_dir(&here).status();
    assert!(unpacked.expect("the test needs `tar`").success(), "{}", archive.display());
    let node = Node::start(here.path(), &[]);
    assert_found(archive, here.path(), run(client, here.path(), &[&node.address, "journal.fence"]));
}

/// Starts a node with a file of settings that names a snapshot file.
fn restore_snapshot(settings: &Path, client: &Path) {
    let here = tempfile::tempdir().unwrap();
    let node = Node::start(here.path(), &["--config", settings.to_str().unwrap()]);
    assert_found(settings, here.path(), run(client, here.path(), &[&node.address, "--restored"]));
}

/// Asserts that the client has succeeded, and has printed the protocol after which the source of the data is named.
fn assert_found(source: &Path, directory: &Path, (code, text): (i32, String)) {
    let log = fs::read_to_string(directory.join("log")).unwrap();
    let protocol = source.file_stem().unwrap().to_str().unwrap();
    assert_eq!((code, text.trim()), (0, protocol), "{}: the node's log is:\n{log}", source.display());
}

/// A cluster of one node, until it is dropped.
struct Node {
    child: Child,
    address: String,
}

impl Node {
    fn start(directory: &Path, options: &[&str]) -> Self {
        let address = reserve_address().to_string();
        let child = Command::new(path_of("proofmark"))
            .args(["serve", "--id", "1", "--data-dir", "data", "--peers", &format!("1={address}")])
            .args(options)
            .current_dir(directory)
            .stdin(Stdio::null())
            .stderr(fs::File::create(directory.join("log")).unwrap())
            .spawn();
        Self { child: child.unwrap(), address }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
