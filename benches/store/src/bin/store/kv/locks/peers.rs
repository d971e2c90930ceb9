//! The locks of etcd and Redis.

use super::Locker;
use crate::kv::{Store, etcd};
use crate::{load, nodes};
use anyhow::{Result, ensure};
use proofmark_bench_runner::options::Scratch;
use proofmark_impl::replicated::Bytes;
use proofmark_test_support::{Process, reserve_address};
use prost::Message;
use redis_async::client::{PairedConnection, paired_connect};
use redis_async::resp_array;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

/// The service `v3lockpb.Lock`, which runs etcd's lock recipe within the server.
pub(super) struct Etcd {
    connection: etcd::Connection,
    lease: i64,
    key: Bytes,
}

/// Sets a key to a random token if it is absent, and deletes it if it still has that token. A waiter polls.
pub(super) struct Redis {
    connection: PairedConnection,
    lease_ms: String,
    token: String,
    key: String,
}

/// One server that syncs each write. Dropping it kills the process and deletes its files.
pub(super) struct RedisServer {
    pub(super) address: SocketAddr,
    _process: Process,
    _directory: TempDir,
}

impl Locker for Etcd {
    async fn connect(address: SocketAddr, lease: Duration) -> Result<Self> {
        let (mut connection, ttl) = (etcd::Connection::connect(address).await?, lease.as_secs().cast_signed());
        let lease: LeaseGrantResponse =
            connection.call("/etcdserverpb.Lease/LeaseGrant", LeaseGrantRequest { ttl }).await?;
        ensure!(lease.ttl == ttl, "etcd has changed the lease from {ttl} s to {} s", lease.ttl);
        Ok(Self { connection, lease: lease.id, key: Bytes::new() })
    }

    async fn lock(&mut self, name: &str) -> Result<()> {
        let request = LockRequest { name: name.to_owned().into(), lease: self.lease };
        self.key = self.connection.call::<LockResponse>("/v3lockpb.Lock/Lock", request).await?.key;
        Ok(())
    }

    async fn unlock(&mut self) -> Result<()> {
        self.connection.call("/v3lockpb.Lock/Unlock", UnlockRequest { key: self.key.clone() }).await
    }
}

impl Locker for Redis {
    async fn connect(address: SocketAddr, lease: Duration) -> Result<Self> {
        let connection = paired_connect(address.ip().to_string(), address.port()).await?;
        let (lease_ms, token) = (lease.as_millis().to_string(), fastrand::u128(..).to_string());
        Ok(Self { connection, lease_ms, token, key: String::new() })
    }

    async fn lock(&mut self, name: &str) -> Result<()> {
        name.clone_into(&mut self.key);
        let set = || resp_array!["SET", name, &self.token, "NX", "PX", &self.lease_ms];
        while self.connection.send::<Option<String>>(set()).await?.is_none() {
            tokio::time::sleep(POLL).await;
        }
        Ok(())
    }

    async fn unlock(&mut self) -> Result<()> {
        let script = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0";
        let deleted: i64 = self.connection.send(resp_array!["EVAL", script, "1", &self.key, &self.token]).await?;
        ensure!(deleted == 1, "the lock was lost");
        Ok(())
    }
}

impl RedisServer {
    pub(super) async fn start(program: &Path, scratch: &Scratch) -> Result<Self> {
        let address = reserve_address();
        let directory = scratch.create()?;
        let mut command = Command::new(program);
        command.args(["--bind", "127.0.0.1", "--port", &address.port().to_string(), "--save", ""]);
        command.args(["--appendonly", "yes", "--appendfsync", "always", "--dir"]).arg(directory.path());
        let process = nodes::spawn(&mut command, directory.path())?;
        let server = Self { address, _process: process, _directory: directory };
        load::retry(async || Redis::connect(address, POLL).await).await?;
        Ok(server)
    }
}

#[derive(Message)]
struct LeaseGrantRequest {
    #[prost(int64, tag = "1")]
    ttl: i64,
}

#[derive(Message)]
struct LeaseGrantResponse {
    #[prost(int64, tag = "2")]
    id: i64,
    #[prost(int64, tag = "3")]
    ttl: i64,
}

#[derive(Message)]
struct LockRequest {
    #[prost(bytes = "bytes", tag = "1")]
    name: Bytes,
    #[prost(int64, tag = "2")]
    lease: i64,
}

#[derive(Message)]
struct LockResponse {
    #[prost(bytes = "bytes", tag = "2")]
    key: Bytes,
}

#[derive(Message)]
struct UnlockRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
}

/// The shortest sleep that tokio has.
const POLL: Duration = Duration::from_millis(1);
