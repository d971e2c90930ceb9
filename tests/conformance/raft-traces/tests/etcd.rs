//! Traces of etcd's raft library.

mod altered;
mod lines;
mod recorded;
mod rules;
mod writer;

use proofmark_conform::external_trace::{FileError, Input, Source, TraceResult, Traces};
use proofmark_conform::outcome::Conformance;
use proofmark_mapping_raft_traces::RaftTraces;
use proofmark_test_support::{is_deep, public_data};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The name and the text of a trace.
type Trace = (String, String);

/// Checks the files of a trace, which are named `0`, `1` and so on.
fn try_judge(texts: &[impl AsRef<str>]) -> Result<TraceResult, FileError> {
    let names: Vec<_> = (0..texts.len()).map(|file| file.to_string()).collect();
    let sources: Vec<_> = names.iter().zip(texts).map(|(name, text)| Source { name, text: text.as_ref() }).collect();
    RaftTraces.judge(&Source::inputs(&sources))
}

fn judge(texts: &[impl AsRef<str>]) -> Conformance {
    try_judge(texts).expect("the lines are events").found
}

/// Returns one file for each server of a trace.
fn by_server(text: &str) -> Vec<String> {
    let mut files = BTreeMap::<&str, String>::new();
    for line in text.lines() {
        files.entry(server_of(line)).or_default().extend([line, "\n"]);
    }
    files.into_values().collect()
}

fn server_of(line: &str) -> &str {
    line.split("\"nid\":\"").nth(1).and_then(|rest| rest.split('"').next()).unwrap_or_default()
}

fn text_of(events: &[Value]) -> String {
    events.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

fn read(path: &Path) -> String {
    Input::open(path).and_then(|input| input.read()).expect("the trace can be read")
}

fn own_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/etcd/traces")
}

/// Returns the traces in a folder whose names start with a prefix, in the order of their names.
fn traces_in(folder: &Path, prefix: &str) -> Vec<Trace> {
    let names = folder.read_dir().unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<_> = names.filter(|name| name.starts_with(prefix)).collect();
    names.sort();
    assert!(!names.is_empty(), "{} has no traces", folder.display());
    names.into_iter().map(|name| (name.clone(), read(&folder.join(name)))).collect()
}

/// Returns the random runs in this repository.
fn own_runs() -> Vec<Trace> {
    traces_in(&own_folder(), "run-")
}

/// Returns the public traces of etcd's library. They are other people's, so they may be absent.
fn public_runs() -> Vec<Trace> {
    let Some(public) = public_data("traces") else { return Vec::new() };
    let archive = public.join("etcd-runs.tar.xz");
    assert!(archive.exists(), "{} is missing", archive.display());
    let unpacked = tempfile::tempdir().unwrap();
    let status = Command::new("tar").arg("-xf").arg(archive).arg("-C").arg(unpacked.path()).status();
    assert!(status.expect("tar is installed").success(), "tar needs xz to unpack the traces");
    [traces_in(&unpacked.path().join("etcd-runs"), ""), traces_in(&public, "etcd-raft-example")].concat()
}
