//! Searches without snapshots, which would hide all else behind the tutorial's defect.

use crate::setup::{self, Disk, RESEND_TICKS, Server, Value};
use crate::tutorial::{decided, outgoing};
use proofmark_testing::nodes::{Fault, Network, Nodes};

#[test]
#[should_panic(expected = "The nodes violate `catching up`")]
fn a_restart_leaves_a_server_behind() {
    connected().assert_ok();
}

#[test]
#[should_panic(expected = "The nodes violate `agreement`")]
fn a_lost_message_leaves_a_gap() {
    servers(Network::Datagrams).without([Fault::Restart, Fault::Duplication, Fault::Reordering]).assert_ok();
}

#[test]
fn it_passes_without_snapshots_restarts_and_silent_losses() {
    connected().without([Fault::Restart]).assert_ok();
}

fn connected() -> Nodes<Server<false>, Disk<false>> {
    servers(Network::Connections).reconnected(|server, peer| server.reconnected(peer as u64 + 1))
}

fn servers(network: Network) -> Nodes<Server<false>, Disk<false>> {
    Nodes::new(
        network,
        |start, disk| setup::start(start.id, start.nodes, disk),
        outgoing,
        |server, _from, message| server.handle_incoming(message),
    )
    .tick(RESEND_TICKS, Server::tick)
    .replicated_log(|server, value| server.append(Value(value)).unwrap(), decided)
    // A ballot is a number and the ID of its proposer.
    .leaders(
        |server| u64::from(server.get_promise().n) * 100 + server.get_promise().pid,
        |server| server.get_current_leader() == Some((server.get_pid(), true)),
    )
}
