//! Appends a line to a file that several machines share, while holding a lock.
//!
//! ```sh
//! proofmark-kv serve --cluster 3
//! cargo run -p proofmark-kv --example fenced_file -- journal.txt 'a line'
//! ```

use proofmark_impl::locks::client::{Client, Options, Status};
use proofmark_impl::locks::fence::Fence;
use std::error::Error;
use std::fs::File;
use std::io::Write;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [path, line] = <[String; 2]>::try_from(arguments).map_err(|_| "usage: fenced_file FILE LINE")?;
    let client = Client::connect(["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"], Options::default()).await?;
    let fence = Fence::new(format!("{path}.fence")).for_lock(&path, client.issuer().await?);
    let guard = client.lock(&path).await?;
    // Blocking this thread would hold up the renewals of the lease.
    tokio::task::spawn_blocking(move || {
        // A missing fence may have been lost, so only a holder that still has the lock may create it.
        if guard.status() == Status::Held {
            drop(fence.enter_or_create(guard.sequencer()).map_err(std::io::Error::other)?);
        }
        append(&fence, &path, &line, guard.sequencer())
    })
    .await??;
    Ok(client.close().await?)
}

fn append(fence: &Fence, path: &str, line: &str, sequencer: u64) -> std::io::Result<()> {
    let _inside = fence.enter(sequencer).map_err(std::io::Error::other)?;
    let mut file = File::options().create(true).append(true).open(path)?;
    writeln!(file, "{line}")?;
    file.sync_data()
}

#[test]
fn a_former_holder_appends_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("journal").display().to_string();
    let fence = Fence::new(format!("{path}.fence"));
    assert!(append(&fence, &path, "without a fence", 1).is_err());
    drop(fence.enter_or_create(1).unwrap());
    let appended = [("a", 1), ("b", 3), ("late", 2), ("c", 3)]
        .map(|(line, sequencer)| append(&fence, &path, line, sequencer).is_ok());
    assert_eq!(appended, [true, true, false, true]);
    assert_eq!(std::fs::read_to_string(path).unwrap(), "a\nb\nc\n");
}
