//! A node listens beyond loopback only with TLS, or if its options accept the risk.

use crate::support::Sum;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Driver, Error, Options, Storage, Tcp, TcpOptions};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Config, Proposal, Server};
use std::os::fd::AsFd;
use tokio::net::{TcpListener, TcpSocket};

#[test]
fn only_loopback_addresses_need_no_certificates() {
    let mut options = TcpOptions::new([].into());
    for address in ["127.0.0.1:1", "127.8.9.10:1", "[::1]:1", "[::ffff:127.0.0.1]:1"] {
        options.check_listener(address.parse().unwrap()).unwrap();
    }
    for address in ["0.0.0.0:1", "[::]:1", "[::ffff:0.0.0.0]:1", "192.0.2.1:1", "[::ffff:192.0.2.1]:1", "[::7f00:1]:1"]
    {
        options.insecure = false;
        assert!(options.check_listener(address.parse().unwrap()).is_err(), "{address}");
        options.insecure = true;
        options.check_listener(address.parse().unwrap()).unwrap();
    }
}

#[tokio::test]
async fn a_node_without_tls_does_not_run_on_all_interfaces() {
    let refusal = run_on_all_interfaces(TcpOptions::new([].into())).await.unwrap_err();
    assert!(matches!(refusal, Error::Insecure(_)), "{refusal}");
    assert!(refusal.to_string().contains("set `TcpOptions::tls`"), "{refusal}");

    let mut options = TcpOptions::new([].into());
    options.insecure = true;
    run_on_all_interfaces(options).await.unwrap();
}

/// Starts a node and stops it. Its socket is bound but does not listen, so nobody can connect to the test.
async fn run_on_all_interfaces(options: TcpOptions) -> Result<(), Error> {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("0.0.0.0:0".parse().unwrap()).unwrap();
    let listener = TcpListener::from_std(socket.as_fd().try_clone_to_owned().unwrap().into()).unwrap();

    let id = NodeId(1);
    let storage = Storage::volatile(id);
    let identity = storage.identity().clone();
    let config = Config { id, log: raft::Config::new(id, Membership::new([id], [])), snapshot_every: 100 };
    let driver = Driver::<Server<Raft<Proposal<u64>>, Sum>>::recover(storage, &config, Options::default())?;
    let network = Tcp::start(listener, driver.handle(), &identity, options);
    driver.run(network, async {}).await
}
