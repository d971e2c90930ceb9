//! The fault tests in `examples/faults` and their plans are valid. This needs none of the systems that they test.

use proofmark_faults::Test;
use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn every_example_is_parsed() {
    for file in files("toml") {
        read(&file);
    }
}

#[test]
fn every_plan_fits_its_examples() {
    for plan in files("json") {
        let name = plan.file_stem().unwrap().to_str().unwrap();
        let examples = match name {
            "etcd-each-member" => vec!["etcd"],
            "paused-holders" => vec!["consul-lock", "lock-service", "zookeeper-lock"],
            "redis-failed-sync" => vec!["redis-disks"],
            _ => vec![name],
        };
        for example in examples {
            let test = read(&plan.with_file_name(format!("{example}.toml")));
            test.read_plan(&plan).unwrap_or_else(|error| panic!("{example}: {error}"));
        }
    }
}

fn read(file: &Path) -> Test {
    Test::read(file, &[]).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the files with this extension at any depth, except those of Cargo packages and saved runs.
fn files(extension: &str) -> Vec<PathBuf> {
    let mut pending = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples/faults")];
    let mut files = Vec::new();
    while let Some(path) = pending.pop() {
        if path.is_dir() && !path.join("Cargo.toml").exists() && !path.ends_with(".proofmark") {
            pending.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|found| found == extension) {
            files.push(path);
        }
    }
    assert!(!files.is_empty(), "no example has the extension {extension}");
    files
}
