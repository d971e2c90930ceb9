//! A closed-loop load generator: each client sends its next request when the previous one is answered.

use crate::interrupt;
use crate::results::Sample;
use anyhow::{Context, Result};
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// A source of requests.
pub trait Client: Send + 'static {
    /// Sends one request and verifies the answer.
    fn call(&mut self) -> impl Future<Output = Result<()>> + Send;
}

/// Returns a single-threaded runtime.
pub fn runtime() -> Result<Runtime> {
    Ok(Builder::new_current_thread().enable_all().build()?)
}

/// Runs each client in its own task. Requests that are pending after `duration` are awaited and counted.
pub async fn run(clients: impl Iterator<Item = impl Client>, duration: Duration) -> Result<Sample> {
    let start = Instant::now();
    let tasks = clients.map(|client| call_until(client, start + duration)).collect();
    let latencies = join(tasks, duration).await?;
    Ok(Sample::new(start.elapsed(), latencies.concat()))
}

/// Returns the results of all tasks. Fails if one does, or if they take much longer than `expected`.
pub async fn join<T: 'static>(tasks: JoinSet<Result<T>>, expected: Duration) -> Result<Vec<T>> {
    timeout(expected + PATIENCE, tasks.join_all()).await.context("a request got no answer")?.into_iter().collect()
}

/// Repeats `attempt` until it succeeds. Returns its last error if that takes too long.
pub async fn retry<T>(mut attempt: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let start = Instant::now();
    loop {
        interrupt::check()?;
        match attempt().await {
            Err(_) if start.elapsed() < PATIENCE => sleep(Duration::from_millis(50)).await,
            result => return result,
        }
    }
}

async fn call_until(mut client: impl Client, end: Instant) -> Result<Vec<f32>> {
    let (mut latencies, mut sent) = (Vec::new(), Instant::now());
    loop {
        interrupt::check()?;
        client.call().await?;
        let now = Instant::now();
        latencies.push((now - sent).as_secs_f32());
        if now >= end {
            return Ok(latencies);
        }
        sent = now;
    }
}

/// Time after which a cluster is considered stuck.
pub const PATIENCE: Duration = Duration::from_secs(20);
