//! Runs the work of simulated clients inside a node's process, with the client that the HTTP gateway uses there.

use proofmark_impl::kv::Client;
use std::cell::RefCell;
use std::pin::Pin;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

/// The way into the current process of a node. It takes no simulated time, and no fault of the network affects it.
#[derive(Default)]
pub(crate) struct Relay(RefCell<Option<mpsc::UnboundedSender<Job>>>);

type Job = Box<dyn FnOnce(Client) -> Pin<Box<dyn Future<Output = ()>>>>;

impl Relay {
    /// Runs jobs on the node's host, for ever. They end when this future is dropped.
    pub(crate) async fn serve(&self, client: Client) {
        let ((sender, mut jobs), mut tasks) = (mpsc::unbounded_channel(), JoinSet::new());
        self.0.replace(Some(sender));
        while let Some(job) = jobs.recv().await {
            tasks.spawn_local(job(client.clone()));
        }
    }

    /// Returns the result of some work in the node. It goes on if the caller gives up, so that it is retried for long.
    pub(crate) async fn run<T: 'static>(
        &self,
        work: impl AsyncFnOnce(Client) -> T + 'static,
    ) -> Result<T, &'static str> {
        let (done, result) = oneshot::channel();
        if let Some(jobs) = &*self.0.borrow() {
            _ = jobs.send(Box::new(|client| Box::pin(async move { _ = done.send(work(client).await) })));
        } else {
            drop(done);
        }
        result.await.map_err(|_| "the node has stopped")
    }
}
