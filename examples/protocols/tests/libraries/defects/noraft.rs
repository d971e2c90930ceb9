use noraft::*;

const IDS: [NodeId; 3] = [NodeId::new(0), NodeId::new(1), NodeId::new(2)];

/// Delivers the messages of one of two nodes to the other.
fn deliver(from: &mut Node, to: &mut Node) {
    for action in from.actions_mut() {
        if let Action::BroadcastMessage(message) | Action::SendMessage(_, message) = action {
            to.handle_message(&message).unwrap();
        }
    }
}

/// A node stops campaigning as soon as its log removes it, though that entry is not committed. Its longer log also
/// makes it deny the vote that the other needs. See section 4.2.2 of Ongaro's thesis.
#[test]
fn deadlock_after_a_removal() {
    let (mut a, mut b) = (Node::start(IDS[0]), Node::start(IDS[1]));
    a.create_cluster(&IDS[..2]);
    for _ in 0..5 {
        deliver(&mut a, &mut b);
        deliver(&mut b, &mut a);
    }
    a.propose_config(a.config().to_joint_consensus(&[], &IDS[..1]));
    deliver(&mut a, &mut b);
    deliver(&mut b, &mut a);
    a = Node::restart(a.id(), a.current_term(), a.voted_for(), a.log().clone());
    for _ in 0..100 {
        a.handle_election_timeout();
        b.handle_election_timeout();
        deliver(&mut b, &mut a);
        deliver(&mut a, &mut b);
        assert!(a.role().is_follower() && b.role().is_candidate());
    }
}

/// Merging two pending appends keeps the anchor of the first, even if the second begins before it.
#[test]
#[cfg_attr(debug_assertions, should_panic(expected = "self.contains(entries.prev_position)"))]
fn wrongly_merged_appends() {
    let mut node = Node::start(IDS[0]);
    let append = |node: &mut Node, term: u64, after, entry| {
        let entries = LogEntries::from_iter(after, [entry]);
        let call =
            Message::AppendEntriesCall { from: term.into(), term: term.into(), commit_index: LogIndex::ZERO, entries };
        node.handle_message(&call).unwrap();
        node.log().last_position()
    };
    let common = append(&mut node, 1, LogPosition::ZERO, LogEntry::Term(1.into()));
    let stored = append(&mut node, 1, common, LogEntry::Command);
    node.actions_mut().for_each(drop);
    append(&mut node, 1, stored, LogEntry::Command);
    append(&mut node, 2, common, LogEntry::Term(2.into()));
    let pending = node.actions().append_log_entries.as_ref().unwrap();
    assert_eq!((pending.prev_position(), pending.len()), (stored, 0), "the new entry is never written");
}
