//! `--metrics`: serves the metrics over HTTP, to a limited number of short connections.

use crate::{Exit, Failure, Result};
use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use metrics_exporter_prometheus::PrometheusBuilder;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// Starts to record metrics, and to serve them to at most `limit` connections at a time.
pub(super) async fn start(address: SocketAddr, limit: usize) -> Result {
    let listener = TcpListener::bind(address).await;
    let listener =
        listener.map_err(|error| Failure(Exit::Io, format!("--metrics: cannot listen on {address}: {error}")))?;
    let builder = PrometheusBuilder::new().set_buckets(BUCKETS);
    let metrics = builder.and_then(PrometheusBuilder::install_recorder).map_err(io::Error::other)?;
    let upkeep = metrics.clone();
    // Histograms keep each sample until this is called.
    tokio::spawn(async move {
        loop {
            sleep(Duration::from_secs(1)).await;
            upkeep.run_upkeep();
        }
    });
    let routes = Router::new().route("/metrics", axum::routing::get(move || std::future::ready(metrics.render())));
    tokio::spawn(accept(listener, routes, limit));
    Ok(())
}

/// Accepts connections. At the limit, the oldest one is closed, so that idle ones cannot keep a scraper out.
async fn accept(listener: TcpListener, routes: Router, limit: usize) {
    let mut connections: VecDeque<(Instant, JoinHandle<()>)> = VecDeque::new();
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!("--metrics: cannot accept a connection: {error}");
                sleep(Duration::from_secs(1)).await;
                continue;
            }
        };
        connections.retain(|(_, task)| !task.is_finished());
        if connections.len() >= limit
            && let Some((accepted, mut oldest)) = connections.pop_front()
            && timeout_at(accepted + GRACE_PER_SLOT * limit as u32, &mut oldest).await.is_err()
        {
            oldest.abort();
            // Its socket is closed only when the task has ended.
            let _ = oldest.await;
        }
        connections.push_back((Instant::now(), tokio::spawn(answer(stream, routes.clone()))));
    }
}

/// Answers one request, and closes the connection.
async fn answer(stream: TcpStream, routes: Router) {
    let service = TowerToHyperService::new(routes);
    let exchange = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
    match timeout(TIMEOUT, exchange).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!("--metrics: closed a connection: {error}"),
        Err(_) => tracing::debug!("--metrics: closed a connection that took too long"),
    }
}

/// The upper bounds of the histograms, in seconds. The last ones show syncs that are slow enough to cause an election.
const BUCKETS: &[f64] = &[0.000_1, 0.000_3, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0];
/// The time for a request and its answer.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The age at which a connection gives way, divided by the limit. So with any limit, 100 connections per second leave
/// the kernel's queue of 128.
const GRACE_PER_SLOT: Duration = Duration::from_millis(10);
