//! The first test of docs/how-to/crash-points.md, with two versions of redb.

mod faulty {
    include!("redb_test.rs");
}

mod fixed {
    use redb_5 as redb;
    // In this version, `get` is only in the trait.
    use redb::ReadableTable;
    include!("redb_test.rs");
}

#[test]
fn version_4_has_two_bugs() {
    crate::assert_finds(faulty::redb_survives_crashes, &["raw_file_len", ": the growth of /map.redb"]);
}

#[test]
fn version_5_passes() {
    fixed::redb_survives_crashes();
}
