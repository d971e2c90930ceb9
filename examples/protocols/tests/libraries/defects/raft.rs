use raft::prelude::{ConfChangeType::*, MessageType::*, *};
use raft::storage::MemStorage;

type Node = RawNode<MemStorage>;

/// Stores and applies all that is ready, except for reads, and returns the messages.
fn work(node: &mut Node) -> Vec<Message> {
    let (mut messages, mut reads) = (Vec::new(), Vec::new());
    while node.has_ready() {
        let mut ready = node.ready();
        node.store().wl().append(ready.entries()).unwrap();
        messages.extend(ready.take_messages().into_iter().chain(ready.take_persisted_messages()));
        reads.extend(ready.take_read_states());
        let (number, committed) = (ready.number(), ready.take_committed_entries());
        node.advance_append_async(ready);
        node.on_persist_ready(number);
        for entry in committed.iter().filter(|entry| entry.entry_type == EntryType::EntryConfChange) {
            let change: ConfChange = protobuf::Message::parse_from_bytes(&entry.data).unwrap();
            node.apply_conf_change(&change).unwrap();
        }
        node.advance_apply();
    }
    node.raft.read_states = reads;
    messages
}

/// Delivers the messages among these nodes, loses the others, and returns them all.
fn settle(nodes: &mut [Node]) -> Vec<Message> {
    let mut all = Vec::new();
    for _ in 0..10 {
        for message in Vec::from_iter(nodes.iter_mut().flat_map(work)) {
            if let Some(node) = nodes.iter_mut().find(|node| node.raft.id == message.to) {
                _ = node.step(message.clone());
            }
            all.push(message);
        }
    }
    all
}

/// Returns nodes of which the first leads.
fn cluster(size: u64) -> Vec<Node> {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let store = || MemStorage::new_with_conf_state((1..=size, []));
    let mut nodes = Vec::from_iter((1..=size).map(|id| Node::new(&Config::new(id), store(), &logger).unwrap()));
    nodes[0].campaign().unwrap();
    settle(&mut nodes);
    nodes
}

fn change_itself(node: &mut Node, change_type: ConfChangeType) {
    node.propose_conf_change(vec![], ConfChange { change_type, node_id: node.raft.id, ..Default::default() }).unwrap();
}

/// Lets the others commit an entry under a new leader, and then begins a read at the old one.
fn read_at_old_leader(nodes: &mut [Node]) {
    nodes[1].campaign().unwrap();
    settle(&mut nodes[1..]);
    nodes[0].read_index(b"new".to_vec());
}

fn assert_stale(nodes: &[Node]) {
    let read = &nodes[0].raft.read_states[0];
    assert!(read.request_ctx == b"new" && read.index < nodes[1].raft.raft_log.committed);
}

/// A repeated request is queued again. An old acknowledgement then confirms it, and all reads before it.
#[test]
fn stale_read_after_a_repeated_request() {
    let mut nodes = cluster(3);
    nodes[1].read_index(b"old".to_vec());
    let old = settle(&mut nodes);
    read_at_old_leader(&mut nodes);
    for kind in [MsgReadIndex, MsgHeartbeatResponse] {
        nodes[0].step(old.iter().find(|message| message.msg_type == kind).unwrap().clone()).unwrap();
    }
    assert_stale(&nodes);
}

/// A demoted leader stays in office. With one voter it answers reads at once, though it is not that voter.
#[test]
fn stale_read_of_a_demoted_leader() {
    let mut nodes = cluster(2);
    change_itself(&mut nodes[0], AddLearnerNode);
    settle(&mut nodes);
    read_at_old_leader(&mut nodes);
    assert_stale(&nodes);
}

/// A removed leader stays in office, and unwraps its own missing progress at the next commit.
#[test]
#[should_panic(expected = "on a `None` value")]
fn panic_of_a_removed_leader() {
    let mut nodes = cluster(2);
    change_itself(&mut nodes[0], RemoveNode);
    work(&mut nodes[0]).into_iter().for_each(|message| nodes[1].step(message).unwrap());
    nodes[0].propose(vec![], vec![1]).unwrap();
    settle(&mut nodes);
}

/// `become_leader` asserts that the log is synced, but a sole voter wins without waiting for its disk.
#[test]
#[should_panic(expected = "left == right")]
fn panic_of_a_sole_voter() {
    let mut nodes = cluster(2);
    change_itself(&mut nodes[0], AddLearnerNode);
    settle(&mut nodes);
    nodes[0].propose(vec![], vec![1]).unwrap();
    work(&mut nodes[0]).into_iter().for_each(|message| nodes[1].step(message).unwrap());
    (0..40).for_each(|_| _ = nodes[1].tick());
}

/// A campaign reads the log from the applied index, which cannot reach a snapshot before that is synced.
#[test]
#[should_panic(expected = "error getting unapplied entries")]
fn panic_with_an_unsynced_snapshot() {
    let node = &mut cluster(3)[1];
    let mut message = Message { msg_type: MsgSnapshot, from: 1, to: 2, term: 1, ..Default::default() };
    let metadata = message.mut_snapshot().mut_metadata();
    (metadata.index, metadata.term, metadata.mut_conf_state().voters) = (5, 1, vec![1, 2, 3]);
    node.step(message).unwrap();
    let ready = node.ready();
    node.store().wl().apply_snapshot(ready.snapshot().clone()).unwrap();
    node.advance_append_async(ready);
    (0..40).for_each(|_| _ = node.tick());
}

/// `batch_append` adds any entries to a pending empty message, without comparing their indexes with its anchor.
#[test]
fn batch_with_a_gap() {
    let mut nodes = cluster(2);
    nodes[0].set_batch_append(true);
    nodes[0].propose(vec![], vec![1]).unwrap();
    work(&mut nodes[0]);
    nodes[0].ping();
    work(&mut nodes[0]).into_iter().for_each(|message| nodes[1].step(message).unwrap());
    work(&mut nodes[1]).into_iter().for_each(|message| nodes[0].step(message).unwrap());
    nodes[0].report_unreachable(2);
    nodes[0].propose(vec![], vec![2]).unwrap();
    let message = &work(&mut nodes[0])[0];
    assert_eq!((message.index, message.entries[0].index), (2, 2));
}
