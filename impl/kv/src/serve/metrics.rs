//! `--metrics`: serves the metrics over HTTP, to a limited number of short connections.

use crate::{Exit, Failure, Result};
use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use metrics_exporter_prometheus::PrometheusBuilder;
use proofmark_impl::drive::host::Stream;
use proofmark_impl::drive::pool::{Pool, Slot};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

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
    let pool = Pool::new("metrics", "connections to --metrics", limit, GRACE_PER_SLOT * limit as u32);
    tokio::spawn(pool.accept(Box::new(listener), move |stream, slot| answer(stream, slot, routes.clone())));
    Ok(())
}

/// Answers one request, and closes the connection. At the limit the oldest gives way, so none can keep a scraper out.
async fn answer(stream: Box<dyn Stream>, slot: Slot, routes: Router) {
    let service = TowerToHyperService::new(routes);
    let exchange = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
    if let Err(error) = slot.run(async { timeout(TIMEOUT, exchange).await?.map_err(io::Error::other) }).await {
        tracing::debug!("--metrics: closed a connection: {error}");
    }
}

/// The upper bounds of the histograms, in seconds. The last ones show syncs that are slow enough to cause an election.
const BUCKETS: &[f64] = &[0.000_1, 0.000_3, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0];
/// The time for a request and its answer.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The age at which a connection gives way, divided by the limit. So with any limit, 100 connections per second leave
/// the kernel's queue of 128.
const GRACE_PER_SLOT: Duration = Duration::from_millis(10);
