//! The environment on which a program can rely: the features of tokio, real files and the addresses of hosts.

use crate::{plan, starting};
use proofmark_sim::{Verdict, fs, net};
use std::io::{self, Write};
use std::path::Path;
use std::process::Command;

/// Requires that a server starts in a run without faults.
#[track_caller]
fn assert_starts(start: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static) {
    let report = starting(start).replay(&plan(0, &[])).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

/// Asks cargo, since the other dependencies of these tests enable the features anyway.
#[test]
fn the_simulator_alone_enables_the_features_of_tokio_that_tests_use() {
    let arguments = "tree --frozen -p proofmark-sim --no-default-features -e normal --depth 1 --prefix none -f {p},{f}";
    let output = Command::new(env!("CARGO")).args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let tree = String::from_utf8(output.stdout).unwrap();
    let enabled: Vec<_> = tree.lines().find(|line| line.starts_with("tokio ")).unwrap().split(',').collect();
    for feature in "fs io-std io-util macros net process rt rt-multi-thread signal sync test-util time".split(' ') {
        assert!(enabled.contains(&feature), "`{feature}` is not among {enabled:?}");
    }
}

#[test]
fn a_host_can_log_to_a_real_file() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("log");
    let log: &std::fs::File = Box::leak(Box::new(std::fs::File::create(&path).unwrap()));
    assert_starts(async move || writeln!(&*log, "started"));
    assert!(std::fs::read_to_string(path).unwrap().starts_with("started\n"));
}

#[test]
fn reading_real_files_leaves_the_simulated_disk_empty() {
    assert_starts(async || {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR"));
        let manifest = std::fs::read(directory.join("Cargo.toml"))?;
        assert!(std::fs::read_dir(directory.join("src"))?.count() > 0);
        assert!(fs::read_dir("/").await?.next_entry().await?.is_none());
        assert!(!fs::try_exists(directory).await?);
        assert!(fs::remove_dir_all(directory).await.is_err());

        // The names are free, and using them does not cover the real files.
        fs::create_dir_all(directory).await?;
        assert_eq!(std::fs::read(directory.join("Cargo.toml"))?, manifest);
        assert!(directory.join("src").is_dir());
        assert_eq!(fs::blocking::read_dir(directory)?.count(), 0);
        fs::create_dir(directory.join("src")).await?;
        assert_eq!(fs::blocking::read_dir(directory)?.count(), 1);
        Ok(())
    });
}

#[test]
fn the_first_host_keeps_its_address() {
    assert_starts(async || {
        assert_eq!(net::lookup_host("a:1").await?.next().unwrap().to_string(), "192.168.0.1:1");
        Ok(())
    });
}
