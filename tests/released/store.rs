//! Starts today's node on the data directories of a release, and runs the release's client against it.

use super::program::{path_of, run};
use super::{files, releases};
use crate::project;
use proofmark_test_support::reserve_address;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};

#[test]
fn stored_data_opens_and_clients_still_work() {
    let with_store: Vec<_> = releases().into_iter().filter(|release| release.join("store").exists()).collect();
    assert!(!with_store.is_empty());
    for release in with_store {
        project::test(&release.join("store"));
        let client = path_of(&format!("{}-client", release.file_name().unwrap().display()));
        let archives = files(&release.join("data"), "tgz");
        assert!(!archives.is_empty(), "{}: there is no data", release.display());
        for archive in archives {
            let here = tempfile::tempdir().unwrap();
            let unpacked = Command::new("tar").arg("-xzf").arg(&archive).current_dir(&here).status();
            assert!(unpacked.expect("the test needs `tar`").success(), "{}", archive.display());
            let node = Node::start(here.path());
            let (code, text) = run(&client, here.path(), &[&node.address, "journal.fence"]);
            let log = fs::read_to_string(here.path().join("log")).unwrap();
            let protocol = archive.file_stem().unwrap().to_str().unwrap();
            assert_eq!((code, text.trim()), (0, protocol), "{}: the node's log is:\n{log}", archive.display());
        }
    }
}

/// A cluster of one node, until it is dropped.
struct Node {
    child: Child,
    address: String,
}

impl Node {
    fn start(directory: &Path) -> Self {
        let address = reserve_address().to_string();
        let child = Command::new(path_of("proofmark"))
            .args(["serve", "--id", "1", "--data-dir", "data", "--peers", &format!("1={address}")])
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
