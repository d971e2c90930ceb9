//! etcd with its default settings, through gRPC. The messages declare only the fields that the benchmark uses.

use super::{Addresses, Store};
use anyhow::Result;
use proofmark_impl::replicated::Bytes;
use prost::Message;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

#[derive(Clone)]
pub struct Connection(Grpc<Channel>);

impl Connection {
    pub async fn call<R: Message + Default + 'static>(
        &mut self,
        path: &str,
        request: impl Message + 'static,
    ) -> Result<R> {
        self.0.ready().await?;
        Ok(self.0.unary(tonic::Request::new(request), path.parse()?, ProstCodec::default()).await?.into_inner())
    }
}

impl Store for Connection {
    const IS_LEADER: &str = "etcd_server_is_leader";
    const SYNCS: &str = "etcd_disk_wal_fsync_duration_seconds_count";
    const CHECKPOINTS: &str = "etcd_snap_fsync_duration_seconds_count";

    fn configure(command: &mut Command, index: usize, nodes: &[Addresses], directory: &Path) {
        let peers: Vec<_> = (0..).zip(nodes).map(|(name, node)| format!("{name}=http://{}", node.peer)).collect();
        command.args(["--name", &index.to_string(), "--initial-cluster", &peers.join(",")]);
        command.arg("--data-dir").arg(directory);
        let Addresses { client, peer, metrics } = nodes[index];
        let urls = [
            ("listen-client", client),
            ("advertise-client", client),
            ("listen-peer", peer),
            ("initial-advertise-peer", peer),
            ("listen-metrics", metrics),
        ];
        command.args(urls.map(|(option, address)| format!("--{option}-urls=http://{address}")));
        // The environment may hold the settings of another cluster, such as the directory of its log.
        for (name, _) in std::env::vars_os() {
            if name.as_encoded_bytes().starts_with(b"ETCD_") && name != "ETCD_UNSUPPORTED_ARCH" {
                command.env_remove(name);
            }
        }
    }

    async fn connect(address: SocketAddr) -> Result<Self> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"))?.tcp_nodelay(true);
        Ok(Self(Grpc::new(endpoint.connect().await?)))
    }

    async fn put(&mut self, key: Bytes, value: Bytes) -> Result<()> {
        self.call("/etcdserverpb.KV/Put", PutRequest { key, value }).await
    }

    async fn get(&mut self, key: Bytes) -> Result<Option<(u64, Bytes)>> {
        let RangeResponse { mut kvs } = self.call("/etcdserverpb.KV/Range", RangeRequest { key }).await?;
        Ok(kvs.pop().map(|found| (found.version.cast_unsigned(), found.value)))
    }
}

#[derive(Message)]
struct PutRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

/// A read of one key. It is linearizable, because the field `serializable` is absent.
#[derive(Message)]
struct RangeRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
}

#[derive(Message)]
struct RangeResponse {
    #[prost(message, repeated, tag = "2")]
    kvs: Vec<KeyValue>,
}

#[derive(Message)]
struct KeyValue {
    #[prost(int64, tag = "4")]
    version: i64,
    #[prost(bytes = "bytes", tag = "5")]
    value: Bytes,
}
