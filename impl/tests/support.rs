//! The state machine, the frames and the waits that the tests of running nodes share.

use proofmark_impl::replicated::StateMachine;
use proofmark_impl::wal::{self, FileSystem};
use proofmark_test_support::PATIENCE;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Sum(pub(crate) u64);

impl StateMachine for Sum {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, number: &u64) -> u64 {
        self.0 += number;
        self.0
    }
}

pub(crate) fn wal_options(file_system: impl FileSystem + 'static, segment_bytes: u64) -> wal::Options {
    let mut options = wal::Options::default();
    options.file_system = Arc::new(file_system);
    options.segment_bytes = segment_bytes;
    options
}

pub(crate) async fn write_frame(stream: &mut TcpStream, body: &[u8]) {
    stream.write_all(&[&(body.len() as u32).to_be_bytes(), body].concat()).await.unwrap();
}

/// Returns the next frame, or `None` if the connection ends.
pub(crate) async fn read_frame(stream: &mut TcpStream) -> Option<Vec<u8>> {
    let mut body = vec![0; in_time(stream.read_u32()).await.ok()? as usize];
    stream.read_exact(&mut body).await.unwrap();
    Some(body)
}

pub(crate) async fn wait_for<T>(mut attempt: impl AsyncFnMut() -> Option<T>) -> T {
    let repeat = async {
        loop {
            match attempt().await {
                Some(result) => return result,
                None => sleep(Duration::from_millis(10)).await,
            }
        }
    };
    in_time(repeat).await
}

pub(crate) async fn in_time<T>(work: impl Future<Output = T>) -> T {
    timeout(PATIENCE, work).await.expect("it takes too long")
}
