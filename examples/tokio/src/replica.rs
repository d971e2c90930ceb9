//! A replica. It stores the version in a request if that is newer than its own, and replies with its newest.

use crate::{Version, decode, encode};
use axum::extract::State;
use axum::http::StatusCode;
use axum::{Router, routing::post};
use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;
use tokio::task::spawn_blocking;

#[cfg(test)]
use proofmark_sim::signal;
#[cfg(not(test))]
use tokio::signal;

/// A planted bug.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// The replica replies without syncing its log.
    NoSync,
}

/// Serves clients until it is interrupted.
pub async fn serve(address: &str, directory: &str, bug: Option<Bug>) -> io::Result<()> {
    let store = Store::open(Path::new(directory), bug)?;
    let app = Router::new().route("/", post(offer)).with_state(Arc::new(Mutex::new(store)));
    let listener = TcpListener::bind(address).await?;
    axum::serve(listener, app).with_graceful_shutdown(async { _ = signal::ctrl_c().await }).await
}

async fn offer(State(store): State<Arc<Mutex<Store>>>, line: String) -> Result<String, StatusCode> {
    let (key, version) = decode(&line).ok_or(StatusCode::BAD_REQUEST)?;
    match spawn_blocking(move || store.lock().unwrap().offer(key, version)).await {
        Ok(Ok(newest)) => Ok(encode(key, newest)),
        _ => Err(StatusCode::INTERNAL_SERVER_ERROR),
    }
}

/// The newest version of each key, and the log that makes them durable.
struct Store {
    versions: HashMap<i64, Version>,
    log: File,
    /// The length of the complete lines of the log. A write or a sync that has failed may have left more.
    length: u64,
    bug: Option<Bug>,
}

impl Store {
    /// Reads the log, ignores a torn last line, and makes the rest durable.
    fn open(directory: &Path, bug: Option<Bug>) -> io::Result<Self> {
        let path = directory.join("log");
        let log = File::options().create(true).append(true).open(&path)?;
        let text = fs::read_to_string(&path)?;
        let length = text.rfind('\n').map_or(0, |end| end as u64 + 1);
        log.sync_all()?;
        File::open(directory)?.sync_all()?;
        let mut versions = HashMap::new();
        for (key, version) in text.split_inclusive('\n').filter_map(decode) {
            let newest = versions.entry(key).or_default();
            *newest = version.max(*newest);
        }
        Ok(Self { versions, log, length, bug })
    }

    /// Stores a version if it is newer than that of its key, and returns the newer one.
    fn offer(&mut self, key: i64, version: Version) -> io::Result<Version> {
        let newest = self.versions.entry(key).or_default();
        if version > *newest {
            let line = encode(key, version);
            if self.log.metadata()?.len() > self.length {
                self.log.set_len(self.length)?;
            }
            self.log.write_all(line.as_bytes())?;
            if self.bug != Some(Bug::NoSync) {
                self.log.sync_data()?;
            }
            self.length += line.len() as u64;
            *newest = version;
        }
        Ok(*newest)
    }
}
