//! `Recorder` can replace `RawNode`: it has the same methods and fields, and they behave the same.

use proofmark_conform::outcome::ConformVerdict;
use proofmark_raft_rs::parts::Disk;
use proofmark_raft_rs::sample::SampleDisk;
use proofmark_raft_rs::{Recorder, Trace};
use raft::eraftpb::{ConfChange, ConfChangeType, Entry, Message, MessageType};
use raft::{Config, GetEntriesContext, RawNode, SnapshotStatus, StateRole};
use slog::{Discard, Logger, o};
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

fn config(id: u64) -> Config {
    Config { id, ..Config::default() }
}

fn start(id: u64, voters: &[u64], trace: &Trace) -> Recorder<SampleDisk> {
    Recorder::new(&config(id), SampleDisk::new(voters), &Logger::root(Discard, o!()), trace).unwrap()
}

/// Stores what is ready, and returns the messages to send.
fn work(node: &mut Recorder<SampleDisk>) -> Vec<Message> {
    let mut sent = Vec::new();
    while node.has_ready() {
        let mut ready = node.ready();
        // Programs often reach their store through the field.
        node.raft.raft_log.store.write(&ready);
        node.trace().synced(ready.number());
        sent.extend(ready.take_messages().into_iter().chain(ready.take_persisted_messages()));
        sent.extend(node.advance(ready).take_messages());
        node.advance_apply();
    }
    for message in &sent {
        node.trace().sent(message);
    }
    sent
}

/// Lets the first of three nodes campaign, and delivers all messages with `step`. Returns the trace and the nodes.
fn elect(step: impl Fn(&mut Recorder<SampleDisk>, Message)) -> (Trace, [Recorder<SampleDisk>; 3]) {
    let trace = Trace::in_memory();
    let mut nodes = [1, 2, 3].map(|id| start(id, &[1, 2, 3], &trace));
    nodes[0].campaign().unwrap();
    for _ in 0..10 {
        for message in nodes.iter_mut().flat_map(work).collect::<Vec<_>>() {
            step(&mut nodes[message.to as usize - 1], message);
        }
    }
    assert!(nodes.iter().all(|node| node.raft.raft_log.committed == 1));
    (trace, nodes)
}

fn verdict(trace: &Trace) -> ConformVerdict {
    trace.check().unwrap().verdict
}

/// Returns the public methods and fields of `RawNode`, from the source of the version that is in use.
fn members_of_raw_node() -> BTreeSet<String> {
    let arguments = ["metadata", "--format-version=1", "--locked", "--filter-platform=host-tuple"];
    let output = Command::new(env!("CARGO")).args(arguments).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let raft = metadata["packages"].as_array().unwrap().iter().find(|package| package["name"] == "raft").unwrap();
    let file = Path::new(raft["manifest_path"].as_str().unwrap()).with_file_name("src").join("raw_node.rs");
    let source = std::fs::read_to_string(file).unwrap();
    let (mut members, mut is_inside) = (BTreeSet::new(), false);
    for line in source.lines() {
        if line.starts_with(|first: char| !first.is_whitespace()) {
            is_inside = line.contains(" RawNode<") && line.ends_with('{');
        } else if is_inside && let Some(member) = line.strip_prefix("    pub ") {
            members.insert(member.trim_start_matches("fn ").split(['(', ':', '<']).next().unwrap().to_owned());
        }
    }
    members
}

#[test]
fn the_recorder_has_every_member_of_raw_node() {
    let trace = Trace::in_memory();
    let mut raw = RawNode::new(&config(1), SampleDisk::new(&[1]), &Logger::root(Discard, o!())).unwrap();
    let mut recorder = start(1, &[1], &trace);
    // The constructors take the trace as well. `Recorder::new` replaces both.
    let mut compared = BTreeSet::from(["new", "with_default_logger"]);
    // Evaluates the same expression with both, and compares the results and the nodes.
    macro_rules! same {
        ($($member:ident),+; $node:ident => $expression:expr) => {{
            compared.extend([$(stringify!($member)),+]);
            let expected = { let $node = &mut raw; format!("{:?}", $expression) };
            let found = { let $node = &mut recorder; format!("{:?}", $expression) };
            assert_eq!(found, expected, "{}", stringify!($expression));
            assert_eq!(recorder.raft.hard_state(), raw.raft.hard_state(), "{}", stringify!($expression));
            assert_eq!(recorder.raft.msgs, raw.raft.msgs, "{}", stringify!($expression));
        }};
        ($method:ident($($argument:expr),*)) => { same!($method; node => node.$method($($argument),*)) };
    }
    let change = || ConfChange { change_type: ConfChangeType::AddLearnerNode, node_id: 2, ..ConfChange::default() };

    same!(set_priority, raft; node => (node.set_priority(3), node.raft.priority));
    same!(tick());
    same!(request_snapshot());
    same!(campaign());
    same!(has_ready());
    same!(ready, mut_store, advance, advance_apply; node => {
        let ready = node.ready();
        node.mut_store().write(&ready);
        (format!("{ready:?}"), node.advance(ready), node.advance_apply(), node.raft.raft_log.applied)
    });
    same!(propose_conf_change(vec![], change()));
    same!(advance_append, advance_apply_to; node => {
        let ready = node.ready();
        node.mut_store().write(&ready);
        (node.advance_append(ready), node.advance_apply_to(2), node.raft.raft_log.applied)
    });
    same!(apply_conf_change(&change()));
    same!(set_batch_append(true));
    same!(skip_bcast_commit; node => (node.skip_bcast_commit(true), node.raft.should_bcast_commit()));
    same!(propose(vec![1], vec![2]));
    same!(advance_append_async, on_persist_ready; node => {
        let ready = node.ready();
        let number = ready.number();
        node.mut_store().write(&ready);
        (node.advance_append_async(ready), node.on_persist_ready(number))
    });
    same!(step(Message { msg_type: MessageType::MsgHup, ..Message::default() }));
    same!(ping());
    same!(read_index; node => (node.read_index(vec![3]), &node.raft.read_states));
    same!(report_unreachable(2));
    same!(report_snapshot(2, SnapshotStatus::Failure));
    same!(on_entries_fetched(GetEntriesContext::empty(true)));
    same!(transfer_leader(2));
    same!(store());
    same!(snap());
    same!(status; node => { let status = node.status(); (status.id, status.hs, status.ss, status.applied) });

    assert_eq!(compared.into_iter().map(String::from).collect::<BTreeSet<_>>(), members_of_raw_node());
    assert_eq!((recorder.raft.raft_log.committed, verdict(&trace)), (3, ConformVerdict::Ok));
}

#[test]
fn a_sole_voter_may_make_itself_leader() {
    let trace = Trace::in_memory();
    let mut node = start(1, &[1], &trace);
    node.raft.become_candidate();
    node.raft.become_leader();
    assert!(node.raft.append_entry(&mut [Entry::default()]));
    work(&mut node);
    node.trace().applied(2, "");
    assert_eq!((node.raft.state, verdict(&trace)), (StateRole::Leader, ConformVerdict::Ok));
}

#[test]
fn messages_and_local_requests_may_be_stepped_through_the_field() {
    let (trace, [mut leader, ..]) = elect(|node, message| node.raft.step(message).unwrap());
    let entries = vec![Entry::default()].into();
    leader.step(Message { msg_type: MessageType::MsgPropose, entries, ..Message::default() }).unwrap();
    leader.raft.step(Message { msg_type: MessageType::MsgBeat, ..Message::default() }).unwrap();
    leader.raft.set_max_committed_size_per_ready(100);
    work(&mut leader);
    leader.raft.become_follower(1, raft::INVALID_ID);
    leader.tick();
    leader.raft.become_candidate();
    work(&mut leader);
    assert_eq!((leader.raft.raft_log.last_index(), verdict(&trace)), (2, ConformVerdict::Ok));
}

#[test]
fn a_change_that_the_recorder_cannot_follow_is_incomplete() {
    type Change = fn(&mut Recorder<SampleDisk>);
    let changes: [(usize, Change); 6] = [
        (1, |follower| follower.raft.become_follower(5, raft::INVALID_ID)),
        (1, |follower| {
            follower.raft.become_candidate();
            follower.raft.become_leader();
        }),
        (1, |follower| follower.raft.vote = 3),
        (1, |follower| follower.raft.raft_log.committed = 0),
        (1, |follower| follower.raft.handle_append_entries(&Message { from: 1, ..Message::default() })),
        (0, |leader| leader.raft.mut_prs().get_mut(2).unwrap().matched = 2),
    ];
    for (number, (node, change)) in changes.into_iter().enumerate() {
        let (trace, mut nodes) = elect(|node, message| node.step(message).unwrap());
        change(&mut nodes[node]);
        nodes[node].tick();
        assert_eq!(verdict(&trace), ConformVerdict::Incomplete, "change {number}");
    }
    let (trace, _) = elect(|node, message| raft::Raft::step(&mut node.raft, message).unwrap());
    assert_eq!(verdict(&trace), ConformVerdict::Incomplete);
}

#[test]
fn access_to_the_field_hides_no_violation() {
    let (trace, [mut leader, ..]) = elect(|node, message| node.step(message).unwrap());
    leader.propose(vec![], vec![1]).unwrap();
    work(&mut leader);
    // No follower has this entry.
    leader.raft.raft_log.commit_to(2);
    leader.tick();
    assert_eq!(trace.check().unwrap().divergence.unwrap().evidence, "stored-by-quorum");
}
