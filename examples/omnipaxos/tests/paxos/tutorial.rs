use crate::setup::{self, RESEND_TICKS, Server, Value};
use omnipaxos::{messages::Message, util::LogEntry};
use proofmark_testing::nodes::{Network, Nodes};

#[test]
#[should_panic(expected = "The nodes violate `agreement`")]
fn decided_entries_are_kept() {
    Nodes::new(
        Network::Connections,
        |start, disk| setup::start::<true>(start.id, start.nodes, disk),
        outgoing,
        |server, _from, message| server.handle_incoming(message),
    )
    .reconnected(|server, peer| server.reconnected(peer as u64 + 1))
    .tick(RESEND_TICKS, Server::tick)
    .replicated_log(|server, value| server.append(Value(value)).unwrap(), decided)
    .assert_ok();
}

pub fn outgoing<const S: bool>(server: &mut Server<S>) -> Vec<(usize, Message<Value<S>>)> {
    let mut messages = Vec::new();
    server.take_outgoing_messages(&mut messages);
    messages.into_iter().map(|message| (message.get_receiver() as usize - 1, message)).collect()
}

pub fn decided<const S: bool>(server: &mut Server<S>) -> Vec<u64> {
    let mut values = Vec::new();
    for entry in server.read_decided_suffix(0).unwrap_or_default() {
        match entry {
            LogEntry::Decided(value) => values.push(value.0),
            LogEntry::Snapshotted(entry) => values.extend(entry.snapshot.0),
            other => panic!("the decided log has {other:?}"),
        }
    }
    values
}
