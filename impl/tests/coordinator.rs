//! The coordinator of two-phase commit on a real disk. `tests/simulation` has the tests of its protocol.

use proofmark_impl::coordinator::{Coordinator, Options, Resources};
use std::fs;

#[tokio::test]
async fn a_damaged_log_is_refused_with_advice_for_a_coordinator() {
    let directory = tempfile::tempdir().unwrap();
    let open = async || Coordinator::open(directory.path(), &Resources::new(), Options::default()).await;
    open().await.unwrap().close().await.unwrap();

    let segment = directory.path().join("00000000000000000001.wal");
    fs::write(&segment, "damage").unwrap();
    let corrupt = open().await.unwrap_err().to_string();
    fs::remove_file(&segment).unwrap();
    let missing = open().await.unwrap_err().to_string();

    for (message, problem) in [(corrupt, "1.wal is corrupt at offset 0"), (missing, "1.wal is missing")] {
        assert!(message.contains(problem), "{message}");
        assert!(message.ends_with("finish the prepared transactions by hand, and use a new directory"), "{message}");
    }
}
