//! A frozen sample of format version 1. Never edit the bytes: a change of the format needs a new version.

use std::collections::BTreeMap;
use std::path::PathBuf;

use proofmark_impl::wal::testing::SimulatedDisk;

use super::{open, segment, write_group};

#[test]
fn version_1_is_read() {
    let (_, recovered) = open(&SimulatedDisk::from_files(0, sample())).unwrap();
    assert_eq!(recovered.snapshot.unwrap(), b"state");
    assert_eq!(recovered.frames, ["two", "", "three"].map(str::as_bytes));
    assert_eq!(recovered.torn_bytes, 0);
}

#[test]
fn version_1_is_written() {
    // Empty segments fix the salts.
    let empty = [(segment(1), padded(&SEALED[..1])), (segment(2), padded(&OPEN[..1]))];
    let disk = SimulatedDisk::from_files(0, empty.into());
    let (mut wal, _) = open(&disk).unwrap();
    write_group(&mut wal, &[b"one"]);
    wal.begin_snapshot().unwrap().write(b"state").unwrap();
    write_group(&mut wal, &[b"two", b"", b"three"]);
    let mut files = disk.files();
    let spare = files.remove(&segment(3)).unwrap();
    assert_eq!(files, sample());
    assert!(spare.starts_with(&bytes(&["504d57414c534547 01000000 00000000 0010000000000000 0300000000000000 ff"])));
}

#[test]
fn a_reused_segment_of_version_1_is_read_and_written() {
    let disk = |lines| {
        let mut file = bytes(lines);
        file.resize(512, 0);
        file.resize(600, 0xAA);
        file.extend(bytes(SECTOR_TABLE));
        SimulatedDisk::from_files(0, [(segment(1), file)].into())
    };
    let (frozen, written) = (disk(REUSED), disk(&REUSED[..1]));
    let (_, recovered) = open(&frozen).unwrap();
    assert_eq!(recovered.frames, [b"second life"]);
    assert_eq!(recovered.torn_bytes, 0);
    write_group(&mut open(&written).unwrap().0, &[b"second life"]);
    assert_eq!(written.files()[&segment(1)], frozen.files()[&segment(1)]);
}

fn sample() -> BTreeMap<PathBuf, Vec<u8>> {
    [(segment(1), padded(SEALED)), (segment(2), padded(OPEN)), ("log/snapshot.wal".into(), bytes(SNAPSHOT))].into()
}

fn padded(lines: &[&str]) -> Vec<u8> {
    let mut file = bytes(lines);
    file.resize(176, 0);
    file
}

fn bytes(lines: &[&str]) -> Vec<u8> {
    let hex = lines.concat().replace(' ', "");
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

/// File header, a group of one frame, and a group of two frames and the seal.
const SEALED: &[&str] = &[
    "504d57414c534547 01000000 00000000 b000000000000000 0100000000000000 ff77665544332211 30000000 ec594f3a",
    "ff77665544332211 03000000 30000000 f1866c7a 2e272080 6f6e65",
    "ff77665544332211 03000000 4b000000 668aca11 5529aa7a 74776f",
    "ff77665544332211 00000000 4b000000 00000000 37d27ea4",
    "ff77665544332211 ffffffff 4b000000 8225cfcf a4053b1e ffeeddccbbaa9988",
];
/// File header and one frame.
const OPEN: &[&str] = &[
    "504d57414c534547 01000000 00000000 b000000000000000 0200000000000000 ffeeddccbbaa9988 30000000 82cc9cd7",
    "ffeeddccbbaa9988 05000000 30000000 f5d8c546 deec56e8 7468726565",
];
/// File header and one frame with a masked payload.
const REUSED: &[&str] = &[
    "504d57414c534547 01000000 5eb17387 6002000000000000 0100000000000000 ff77665544332211 30000000 386a9ba2",
    "ff77665544332211 0b000000 30000000 5a7df691 850aa119 983e5ebb0b756f6c823d58",
];
/// Checksums of 512 and of 88 bytes of `0xAA`.
const SECTOR_TABLE: &[&str] = &["fd53e40e a889dab5"];
/// File header and data.
const SNAPSHOT: &[&str] = &[
    "504d57414c534e50 01000000 fbd293a3 3500000000000000 0100000000000000 ff77665544332211 4b000000 c29ff91c",
    "7374617465",
];
