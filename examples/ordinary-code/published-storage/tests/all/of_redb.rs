//! The first test of docs/how-to/crash-points.md, with two versions of redb.

use std::time::Duration;

/// The guide has the default. With this limit, a slow machine finds both bugs too.
const TIME_LIMIT: Duration = Duration::from_mins(5);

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
    let lost_commit = "`get` disagrees with the model after a crash in `reopen`";
    crate::assert_finds(faulty::redb_survives_crashes, &["raw_file_len", ": the growth of /map.redb", lost_commit]);
}

#[test]
fn version_5_passes() {
    fixed::redb_survives_crashes();
}
