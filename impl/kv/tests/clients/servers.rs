//! New clusters of our store and of etcd.

use crate::http::post;
use crate::programs::{command, is_installed, port};
use proofmark_test_support::{Process, wait_until};
use serde_json::json;
use tempfile::TempDir;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_proofmark-kv");

/// Running servers, which are killed when this is dropped.
pub(crate) struct Servers {
    /// The HTTP port of each node.
    pub(crate) ports: Vec<u16>,
    _processes: Vec<Process>,
    pub(crate) directory: TempDir,
}

impl Servers {
    /// Starts three of our nodes.
    pub(crate) fn store(protocol: &str) -> Self {
        let (directory, ports) = (TempDir::new().unwrap(), vec![port(), port(), port()]);
        let peers = format!("1=127.0.0.1:{},2=127.0.0.1:{},3=127.0.0.1:{}", port(), port(), port());
        let start = |(id, port)| {
            let line = format!("serve --id {id} --peers {peers} --http 127.0.0.1:{port} --protocol {protocol}");
            let data = directory.path().join(format!("node-{id}"));
            let mut serve = command(PROGRAM);
            serve.args(line.split(' ')).arg("--data-dir").arg(data);
            Process::start(command(PROGRAM).args(serve.get_args()).arg("--init"), directory.path()).finish();
            Process::start(&mut serve, directory.path())
        };
        let processes = (1..).zip(&ports).map(start).collect();
        wait_until_ready(&ports);
        Self { ports, _processes: processes, directory }
    }

    /// Starts one node of etcd.
    pub(crate) fn etcd() -> Self {
        let (directory, client, peer) = (TempDir::new().unwrap(), port(), port());
        let urls = [
            ("listen-client", client),
            ("advertise-client", client),
            ("listen-peer", peer),
            ("initial-advertise-peer", peer),
        ];
        let mut etcd = command("etcd");
        etcd.args(urls.map(|(option, port)| format!("--{option}-urls=http://127.0.0.1:{port}")));
        etcd.arg(format!("--initial-cluster=default=http://127.0.0.1:{peer}"));
        let process = Process::start(&mut etcd, directory.path());
        wait_until_ready(&[client]);
        Self { ports: vec![client], _processes: vec![process], directory }
    }
}

pub(crate) fn has_etcd() -> bool {
    is_installed("etcd", &["etcd", "--version"])
}

/// Waits until each node can read linearizably, and knows the URLs of all.
pub(crate) fn wait_until_ready(ports: &[u16]) {
    for &port in ports {
        wait_until(&format!("the node at port {port}"), || {
            let list = post(port, "/v3/cluster/member/list", &json!({})).unwrap_or_default();
            (0..ports.len()).all(|index| list["members"][index]["clientURLs"][0].is_string())
                && post(port, "/v3/kv/range", &json!({ "key": "AA==" })).is_some()
        });
    }
}
