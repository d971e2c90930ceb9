//! Python's client of etcd's gateway, unchanged.

use crate::programs::{command, is_installed};
use crate::servers::Servers;
use proofmark_test_support::Process;

#[test]
fn etcd3gw_works_at_each_node() {
    // The `python3` on the `PATH` may be one that does not see the distribution's modules.
    let python = "/usr/bin/python3";
    if !is_installed("etcd3gw", &[python, "-c", "import etcd3gw"]) {
        return;
    }
    let store = Servers::store("raft");
    let mut script = command(python);
    script.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/use_etcd3gw.py"));
    Process::start(script.args(store.ports.iter().map(u16::to_string)), store.directory.path()).finish();
}
