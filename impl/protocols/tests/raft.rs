//! A Raft server by itself: what it recovers, what it may send early, and that it takes any input. Clusters are checked
//! against the model.

use proofmark_core::{Core, Input, MemoryLog, NodeId, Output, Time, Wait};
use proofmark_protocols::raft::{
    Batch, Bytes, Config, Entry, Membership, Message, Payload, ProgressState, Raft, Record, Reply, Request, Role,
    Stamp, Timer, replace_lost_quorum,
};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::time::Duration;

type Server = Raft<u8>;

fn config(servers: u16) -> Config {
    let mut config = Config::new(NodeId(0), Membership::new((0..servers).map(NodeId), []));
    let limits = &mut config.limits;
    (limits.message_entries, limits.window_entries, limits.uncommitted_entries) = (2, 3, 10);
    (limits.keep_entries, limits.snapshot_part_bytes) = (0, 3);
    config
}

fn changed(change: impl FnOnce(&mut Config)) -> Config {
    let mut config = config(3);
    change(&mut config);
    config
}

fn in_round(round: u64) -> Stamp {
    Stamp { round, sent: None }
}

/// Returns a message of the leader of term 1 with this number of blank entries.
fn append(previous: u64, count: usize, commit: u64, stamp: Stamp) -> Message<u8> {
    let entries = vec![Entry { term: 1, payload: Payload::Blank }; count].into();
    Message::AppendEntries { term: 1, previous, previous_term: previous.min(1), entries, commit, stamp }
}

/// Returns a message of the leader of a term with the first entries of the log.
fn first_entries(term: u64, payloads: Vec<Payload<u8>>, commit: u64) -> Message<u8> {
    let entries = payloads.into_iter().map(|payload| Entry { term, payload }).collect();
    Message::AppendEntries { term, previous: 0, previous_term: 0, entries, commit, stamp: in_round(0) }
}

/// Returns the acknowledgement of a follower in term 1.
fn matches(index: u64) -> Message<u8> {
    Message::Match { term: 1, index, stamp: in_round(0) }
}

fn propose(commands: &[u8]) -> Input<Server> {
    Input::Request(Request::Propose(commands.to_vec().into()))
}

fn read(reads: &[u64]) -> Input<Server> {
    Input::Request(Request::Read(reads.to_vec()))
}

fn send(to: u16, message: Message<u8>) -> Output<Server> {
    Output::Send { to: NodeId(to), message }
}

/// A server with its disk, which syncs after every step.
struct Running {
    server: Server,
    disk: Vec<Record<u8>>,
}

impl Running {
    fn new(servers: u16) -> Self {
        Self::with(&config(servers))
    }

    fn with(config: &Config) -> Self {
        Self { server: Server::recover(config, &[]).0, disk: Vec::new() }
    }

    /// Gives the server an input, and then its messages to itself. Returns the other outputs.
    fn take(&mut self, input: Input<Server>) -> Vec<Output<Server>> {
        let (mut inputs, mut outputs) = (vec![input], Vec::new());
        while let Some(input) = inputs.pop() {
            let mut written = MemoryLog::new();
            for output in self.server.step(Time::default(), input).release(&mut written).expect("it is in memory") {
                match output {
                    Output::Send { to: NodeId(0), message } => inputs.push(Input::Receive { from: NodeId(0), message }),
                    output => outputs.push(output),
                }
            }
            self.disk.extend_from_slice(written.durable());
        }
        outputs
    }

    fn receive(&mut self, from: u16, message: Message<u8>) -> Vec<Output<Server>> {
        self.take(Input::Receive { from: NodeId(from), message })
    }

    /// Makes it the leader of term 1.
    fn elect(&mut self) {
        self.take(Input::Fired(Timer::Election));
        self.receive(1, Message::PreVoteResponse { term: 1, granted: true });
        self.receive(1, Message::RequestVoteResponse { term: 1, granted: true });
        assert!(matches!(self.server.role(), Role::Leader(_)));
    }

    fn elected() -> Self {
        let mut running = Self::new(3);
        running.elect();
        running
    }
}

#[test]
fn a_single_server_commits_what_it_is_asked_for() {
    let mut running = Running::new(1);
    running.take(Input::Fired(Timer::Election));
    let outputs = running.take(propose(&[7, 8]));
    let commands = vec![Some(7), Some(8)].into();
    assert!(outputs.contains(&Output::Reply(Reply::Committed { first: 2, commands })), "{outputs:?}");
}

#[test]
fn a_follower_says_who_leads() {
    let mut running = Running::new(3);
    let refused = |leader| vec![Output::Reply(Reply::NotLeader { commands: vec![7].into(), leader })];
    assert_eq!(running.take(propose(&[7])), refused(None));
    running.receive(2, append(0, 0, 0, in_round(0)));
    assert_eq!(running.take(propose(&[7])), refused(Some(NodeId(2))));
}

/// "If the logs have last entries with different terms, then the log with the later term is more up-to-date. If the
/// logs end with the same term, then whichever log is longer is more up-to-date." (Ongaro and Ousterhout, section
/// 5.4.1)
#[test]
fn a_vote_compares_the_last_term_before_the_length() {
    let mut voter = Running::new(3);
    voter.receive(2, first_entries(2, vec![Payload::Blank; 2], 0));
    let disk = voter.disk;
    for (last_term, last, granted) in [(1, 5, false), (2, 1, false), (2, 2, true), (3, 1, true)] {
        let mut running = Running { server: Server::recover(&config(3), &disk).0, disk: Vec::new() };
        let outputs = running.receive(1, Message::RequestVote { term: 4, last, last_term, transfer: false });
        let answer = send(1, Message::RequestVoteResponse { term: 4, granted });
        assert!(outputs.contains(&answer), "last entry {last} of term {last_term}: {outputs:?}");
    }
}

/// Entries leave while the leader's disk syncs, and the leader's own copy counts once it is durable.
#[test]
fn a_leader_sends_entries_before_they_are_durable() {
    let mut running = Running::elected();
    running.receive(1, matches(1));
    let mut effects = running.server.step(Time::default(), propose(&[7]));
    let is_append = |output: &Output<Server>| matches!(output, Output::Send { to: NodeId(1), message: Message::AppendEntries { entries, .. } } if entries.len() == 1);
    assert!(effects.take_early().iter().any(is_append));
    assert!(running.receive(1, matches(2)).iter().all(|output| !is_committed(output)));
    let outputs = effects.release(&mut MemoryLog::new()).expect("it is in memory");
    let durable = outputs.into_iter().find_map(|output| match output {
        Output::Send { to: NodeId(0), message } => Some(message),
        _ => None,
    });
    assert!(running.receive(0, durable.expect("it asks its disk")).iter().any(is_committed));
}

#[test]
fn a_leader_hands_over_to_a_server_that_has_its_log() {
    let mut running = Running::elected();
    let told = |outputs: &[Output<Server>]| outputs.contains(&send(1, Message::TimeoutNow { term: 1 }));
    assert!(!told(&running.take(Input::Request(Request::Transfer(NodeId(1))))));
    assert!(told(&running.receive(1, matches(1))));
    let refused = Output::Reply(Reply::NotLeader { commands: vec![7].into(), leader: Some(NodeId(1)) });
    assert_eq!(running.take(propose(&[7])), [refused]);
    assert!(told(&running.take(Input::Fired(Timer::Heartbeat))), "the message can be lost");
    running.take(Input::Fired(Timer::Transfer));
    assert_eq!((running.take(propose(&[7])).len(), running.server.log().last()), (1, 2), "it goes on to lead");
}

/// Servers that hear from the leader would refuse a pre-vote.
#[test]
fn a_server_that_is_to_lead_stands_without_a_pre_vote() {
    let mut running = Running::new(3);
    running.receive(2, append(0, 0, 0, in_round(0)));
    let outputs = running.receive(2, Message::TimeoutNow { term: 1 });
    let request = Message::RequestVote { term: 2, last: 0, last_term: 0, transfer: true };
    assert!(outputs.contains(&send(1, request)), "{outputs:?}");
    assert!(running.receive(2, Message::TimeoutNow { term: 1 }).is_empty(), "the message is late");
}

/// A follower must answer a message that was sent after the read arrived.
#[test]
fn a_leader_answers_reads_when_a_quorum_has_answered() {
    let mut running = Running::elected();
    assert!(running.take(read(&[7])).is_empty(), "it has committed nothing in its own term");
    let round = |outputs: &[Output<Server>]| {
        outputs.iter().find_map(|output| match output {
            Output::Send { message: Message::AppendEntries { stamp, .. }, .. } => Some(stamp.round),
            _ => None,
        })
    };
    assert_eq!(round(&running.receive(1, matches(1))), Some(1));
    running.take(read(&[8]));
    let readable = |reads: &[u64]| Output::Reply(Reply::Readable(reads.to_vec()));
    let outputs = running.receive(2, Message::Match { term: 1, index: 1, stamp: in_round(1) });
    assert!(outputs.contains(&readable(&[7])) && round(&outputs) == Some(2), "{outputs:?}");
    assert!(!running.receive(1, Message::Match { term: 1, index: 1, stamp: in_round(1) }).contains(&readable(&[8])));
    let outputs = running.receive(1, Message::RequestVote { term: 2, last: 9, last_term: 1, transfer: true });
    assert!(outputs.contains(&Output::Reply(Reply::ReadRefused { reads: vec![8], leader: None })), "{outputs:?}");
}

fn is_committed(output: &Output<Server>) -> bool {
    matches!(output, Output::Reply(Reply::Committed { .. }))
}

fn servers() -> impl Strategy<Value = BTreeSet<NodeId>> {
    proptest::collection::btree_set((0..4_u16).prop_map(NodeId), 0..4)
}

fn messages() -> impl Strategy<Value = Message<u8>> {
    let term = || 0..4_u64;
    let index = || 0..6_u64;
    let stamp = || (0..3_u64).prop_map(in_round);
    let reads = || proptest::collection::vec(0..2_u64, 0..2);
    let members = (servers(), servers()).prop_map(|(voters, learners)| Membership::new(voters, learners));
    let payload = prop_oneof![
        Just(Payload::Blank),
        any::<u8>().prop_map(Payload::Command),
        members.prop_map(|members| Payload::Membership(Box::new(members))),
    ];
    let entry = (term(), payload).prop_map(|(term, payload)| Entry { term, payload });
    let entries = proptest::collection::vec(entry, 0..3).prop_map(Batch::from);
    prop_oneof![
        (term(), index(), term()).prop_map(|(term, last, last_term)| Message::PreVote { term, last, last_term }),
        (term(), any::<bool>()).prop_map(|(term, granted)| Message::PreVoteResponse { term, granted }),
        (term(), index(), term(), any::<bool>()).prop_map(|(term, last, last_term, transfer)| Message::RequestVote {
            term,
            last,
            last_term,
            transfer
        }),
        (term(), any::<bool>()).prop_map(|(term, granted)| Message::RequestVoteResponse { term, granted }),
        (term(), index(), term(), entries, index(), stamp()).prop_map(
            |(term, previous, previous_term, entries, commit, stamp)| Message::AppendEntries {
                term,
                previous,
                previous_term,
                entries,
                commit,
                stamp
            }
        ),
        (term(), index(), stamp()).prop_map(|(term, index, stamp)| Message::Match { term, index, stamp }),
        (term(), index(), index(), term(), stamp()).prop_map(|(term, index, hint, hint_term, stamp)| {
            Message::Mismatch { term, index, hint, hint_term, stamp }
        }),
        term().prop_map(|term| Message::TimeoutNow { term }),
        (term(), index(), term(), 0..2_u64, any::<bool>()).prop_map(|(term, index, last_term, offset, is_last)| {
            let members = Box::new((0, config(3).members));
            Message::InstallSnapshot { term, index, last_term, members, offset, part: snapshot(1), is_last }
        }),
        (index(), index(), any::<bool>()).prop_map(|(index, offset, gap)| Message::NextPart { index, offset, gap }),
        (term(), reads()).prop_map(|(term, reads)| Message::ReadIndex { term, reads }),
        (term(), reads(), index()).prop_map(|(term, reads, index)| Message::ReadIndexResponse { term, reads, index }),
    ]
}

fn inputs() -> impl Strategy<Value = Input<Server>> {
    let timers = prop_oneof![
        Just(Timer::Election),
        Just(Timer::Silence),
        Just(Timer::Heartbeat),
        Just(Timer::Transfer),
        Just(Timer::Read)
    ];
    prop_oneof![
        4 => (1..3_u16, messages()).prop_map(|(from, message)| Input::Receive { from: NodeId(from), message }),
        1 => (0..3_u8).prop_map(|count| Input::Request(Request::Propose((0..count).collect()))),
        1 => (0..6_u64).prop_map(compact),
        1 => any::<u64>().prop_map(|id| read(&[id])),
        1 => (0..4_u16).prop_map(|to| Input::Request(Request::Transfer(NodeId(to)))),
        1 => (servers(), servers()).prop_map(|(voters, learners)| {
            Input::Request(Request::SetMembers { voters, learners })
        }),
        2 => timers.prop_map(Input::Fired),
    ]
}

proptest! {
    /// No input makes a server panic. Its disk has its term, its vote and its log, compacted or not.
    #[test]
    fn a_server_takes_any_input_and_recovers_from_its_disk(
        leads: bool,
        inputs in proptest::collection::vec(inputs(), 0..40),
    ) {
        let mut running = if leads { Running::elected() } else { Running::new(3) };
        for input in inputs {
            running.take(input);
            let (recovered, _) = Server::recover(&config(3), &running.disk);
            let durable = |server: &Server| (server.term(), server.voted_for(), server.log().clone());
            prop_assert_eq!(durable(&recovered), durable(&running.server));
            let mut compacted = running.disk.clone();
            Server::compact(&mut compacted);
            prop_assert!(compacted.len() <= 3);
            prop_assert_eq!(Server::recover(&config(3), &compacted).0, recovered);
        }
    }
}

/// Snapshots of the tests have one byte for each entry.
fn snapshot(index: u64) -> Bytes {
    (1..=index as u8).collect()
}

fn compact(index: u64) -> Input<Server> {
    Input::Request(Request::Compact { index, snapshot: snapshot(index) })
}

/// Returns the parts of snapshots that are sent to server 1.
fn parts(outputs: &[Output<Server>]) -> Vec<(u64, Vec<u8>, bool)> {
    let part = |output: &Output<Server>| match output {
        Output::Send { to: NodeId(1), message: Message::InstallSnapshot { offset, part, is_last, .. } } => {
            Some((*offset, part.to_vec(), *is_last))
        }
        _ => None,
    };
    outputs.iter().filter_map(part).collect()
}

/// A leader of term 1 whose log is a snapshot up to entry 4, which server 2 has.
fn compacted() -> Running {
    let mut running = Running::elected();
    running.take(propose(&[7, 8, 9]));
    running.receive(2, matches(1));
    running.receive(2, matches(4));
    assert_eq!(running.server.commit(), 4);
    running.take(compact(5));
    assert_eq!(running.server.log().start(), 0, "entry 5 is not committed");
    running.take(compact(4));
    assert_eq!((running.server.log().start(), running.server.log().last()), (4, 4));
    running
}

#[test]
fn a_snapshot_arrives_in_parts_that_can_be_lost() {
    let mut running = compacted();
    let previous = |outputs: &[Output<Server>]| {
        outputs.iter().find_map(|output| match output {
            Output::Send { to: NodeId(1), message: Message::AppendEntries { previous, .. } } => Some(*previous),
            _ => None,
        })
    };
    let outputs = running.take(Input::Fired(Timer::Heartbeat));
    let first = vec![(0, vec![1, 2, 3], false)];
    assert_eq!(parts(&outputs), first);
    let next = |offset, gap| Message::NextPart { index: 4, offset, gap };
    assert_eq!(parts(&running.receive(1, next(3, false))), [(3, vec![4], true)]);
    assert!(parts(&running.receive(1, next(3, false))).is_empty(), "the message is repeated");
    // The last part is lost.
    assert_eq!(previous(&running.take(Input::Fired(Timer::Heartbeat))), Some(4));
    let lacks = Message::Mismatch { term: 1, index: 4, hint: 0, hint_term: 0, stamp: in_round(0) };
    assert_eq!(parts(&running.receive(1, lacks)), [(4, vec![], true)]);
    assert_eq!(parts(&running.receive(1, next(3, true))), [(3, vec![4], true)]);
    assert!(parts(&running.receive(1, next(3, true))).is_empty(), "the gap is known");
    // The follower has crashed, and begins again.
    assert_eq!(parts(&running.receive(1, next(0, true))), first);
    running.receive(1, matches(4));
    let progress = running.server.progress(NodeId(1)).expect("it leads");
    assert_eq!((progress.state, progress.next), (ProgressState::Replicate, 5));
}

#[test]
fn a_follower_continues_from_a_snapshot() {
    let part = |offset: usize, end: usize| Message::InstallSnapshot {
        term: 2,
        index: 4,
        last_term: 1,
        members: Box::new((0, config(3).members)),
        offset: offset as u64,
        part: snapshot(4).slice(offset..end),
        is_last: end == 4,
    };
    let mut running = Running::new(3);
    let wants = |offset, gap| vec![send(2, Message::NextPart { index: 4, offset, gap })];
    assert_eq!(running.receive(2, part(3, 4)), wants(0, true));
    assert_eq!(running.receive(2, part(0, 3)), wants(3, false));
    let restored = Output::Reply(Reply::Restored { index: 4, snapshot: snapshot(4) });
    let outputs = running.receive(2, part(3, 4));
    assert!(outputs.contains(&restored), "{outputs:?}");
    let has_all = send(2, Message::Match { term: 2, index: 4, stamp: in_round(0) });
    assert!(outputs.contains(&has_all));
    // It has the entry, so it needs no snapshot.
    assert!(running.receive(2, part(0, 3)).contains(&has_all));

    let (recovered, effects) = Server::recover(&config(3), &running.disk);
    assert_eq!((recovered.log(), recovered.commit()), (running.server.log(), 4));
    assert!(effects.release(&mut MemoryLog::new()).expect("it is in memory").contains(&restored));
}

/// A follower may become the next leader, and does not know which entries the other servers have.
#[test]
fn a_follower_keeps_its_latest_entries() {
    let mut running = Running::with(&changed(|config| config.limits.keep_entries = 3));
    running.receive(2, append(0, 5, 5, in_round(0)));
    running.take(compact(3));
    assert_eq!(running.server.log().start(), 0);
    running.receive(2, append(5, 1, 6, in_round(0)));
    running.take(compact(6));
    assert_eq!((running.server.log().start(), running.server.log().after(0).len()), (3, 3));
}

/// A follower answers a read once it has committed what the leader had, and asks again if that takes long.
#[test]
fn a_follower_answers_reads_that_the_leader_confirms() {
    let mut running = Running::new(3);
    assert_eq!(running.take(read(&[7])), [Output::Reply(Reply::ReadRefused { reads: vec![7], leader: None })]);
    running.receive(2, append(0, 1, 0, in_round(0)));
    let asks = |reads: &[u64]| send(2, Message::ReadIndex { term: 1, reads: reads.into() });
    assert!(running.take(read(&[7])).contains(&asks(&[7])));
    assert!(running.take(read(&[8, 9])).is_empty());
    assert!(running.take(Input::Fired(Timer::Read)).contains(&asks(&[7])));
    let response = || Message::ReadIndexResponse { term: 1, reads: vec![7], index: 1 };
    assert_eq!(running.receive(2, response()), [Output::Disarm(Timer::Read)]);
    let outputs = running.receive(2, append(1, 0, 1, in_round(0)));
    assert!(outputs.contains(&Output::Reply(Reply::Readable(vec![7]))) && outputs.contains(&asks(&[8, 9])));
    assert!(running.receive(2, response()).is_empty(), "it confirms no later read");
}

/// The leader counts the time from when it asked, and has no lease after it has sent `TimeoutNow`.
#[test]
fn a_leader_answers_reads_at_once_while_it_has_a_lease() {
    let lease = Some(Duration::from_millis(200));
    let mut running = Running::with(&changed(|config| config.lease = lease));
    running.elect();
    running.receive(1, matches(1));
    let answers = |running: &mut Running, millis: u64| {
        let now = Time::default() + Duration::from_millis(millis);
        let effects = running.server.step(now, read(&[millis]));
        let outputs = effects.release(&mut MemoryLog::new()).expect("it is in memory");
        outputs.contains(&Output::Reply(Reply::Readable(vec![millis])))
    };
    assert!(!answers(&mut running, 1));
    let stamp = Stamp { round: 1, sent: Some(Time::default()) };
    let heartbeat = send(1, append(1, 0, 1, stamp));
    assert!(running.take(Input::Fired(Timer::Heartbeat)).contains(&heartbeat));
    running.receive(1, Message::Match { term: 1, index: 1, stamp });
    assert!(answers(&mut running, 199) && !answers(&mut running, 200));
    running.take(Input::Request(Request::Transfer(NodeId(1))));
    running.take(Input::Fired(Timer::Transfer));
    assert!(!answers(&mut running, 2), "the message to stand can be late");
}

/// A server promises only what it keeps, also after a restart.
#[test]
fn a_server_that_has_promised_a_lease_does_not_vote() {
    let config = changed(|config| config.lease = Some(Duration::from_millis(200)));
    let mut running = Running::with(&config);
    let asked = Stamp { round: 0, sent: Some(Time::default()) };
    let answer = |stamp| send(2, Message::Match { term: 1, index: 1, stamp });
    assert!(Running::new(3).receive(2, append(0, 1, 0, asked)).contains(&answer(in_round(0))), "it has no leases");
    running.receive(2, append(0, 1, 0, in_round(0)));
    let renewed = Output::Arm { timer: Timer::Silence, wait: Wait::of(Duration::from_millis(300)) };
    assert_eq!(running.receive(2, append(1, 0, 0, asked)), [renewed, answer(asked)]);

    let mut restarted = Running { server: Server::recover(&config, &running.disk).0, disk: running.disk };
    let request = || Message::RequestVote { term: 2, last: 1, last_term: 1, transfer: false };
    assert!(restarted.receive(1, request()).is_empty());
    restarted.take(Input::Fired(Timer::Silence));
    let vote = Message::RequestVoteResponse { term: 2, granted: true };
    assert!(restarted.receive(1, request()).contains(&send(1, vote)));
}

#[test]
fn a_leader_without_a_quorum_refuses_commands_in_the_end() {
    let mut running = Running::elected();
    running.take(propose(&[7; 9]));
    let outputs = running.take(propose(&[8]));
    assert_eq!((outputs, running.server.log().last()), (vec![Output::Reply(Reply::Busy(vec![8].into()))], 10));
    running.receive(1, matches(2));
    running.take(propose(&[8]));
    assert_eq!(running.server.log().last(), 11);
}

/// The last of three servers goes on alone, and adds another one.
#[test]
fn a_server_goes_on_after_the_loss_of_a_quorum() {
    let mut lost = Running::new(3);
    lost.receive(2, first_entries(1, vec![Payload::Blank, Payload::Command(7)], 1));

    let alone = Membership::new([NodeId(0)], []);
    lost.disk.extend(replace_lost_quorum(&config(3), &lost.disk, alone.clone()));

    let mut running = Running { server: Server::recover(&config(3), &lost.disk).0, disk: lost.disk };
    assert_eq!(running.server.members(), &alone);
    let outputs = running.take(Input::Fired(Timer::Election));
    let commands = vec![None, Some(7), None, None].into();
    assert!(outputs.contains(&Output::Reply(Reply::Committed { first: 1, commands })), "{outputs:?}");
    assert_eq!(members_sent(&running.take(set_members(&[0, 3], &[])), 3), [Membership::new([NodeId(0)], [NodeId(3)])]);
}

/// Returns the members that the outputs tell server `to` about.
fn members_sent(outputs: &[Output<Server>], to: u16) -> Vec<Membership> {
    let entries = |output: &Output<Server>| match output {
        Output::Send { to: other, message: Message::AppendEntries { entries, .. } } if other.0 == to => {
            entries.to_vec()
        }
        _ => Vec::new(),
    };
    let members = |entry: Entry<u8>| {
        if let Payload::Membership(members) = entry.payload { Some(*members) } else { None }
    };
    outputs.iter().flat_map(entries).filter_map(members).collect()
}

/// A server learns, then both the old and the new voters must agree, and a leader that was removed steps down.
#[test]
fn members_change_in_steps() {
    let servers = |ids: &[u16]| ids.iter().copied().map(NodeId).collect::<BTreeSet<_>>();
    let of = |voters: &[u16], learners: &[u16]| Membership::new(servers(voters), servers(learners));
    let mut running = Running::elected();
    assert!(running.take(set_members(&[1, 2, 3], &[])).is_empty(), "it has committed nothing in its own term");

    assert_eq!(members_sent(&running.receive(1, matches(1)), 3), [of(&[0, 1, 2], &[3])]);
    assert!(members_sent(&running.receive(1, matches(2)), 1).is_empty(), "server 3 lacks the log");
    let outputs = running.receive(3, matches(2));
    let joint = members_sent(&outputs, 1);
    assert!(joint[0].is_joint() && joint[0].members() == servers(&[0, 1, 2, 3]), "{outputs:?}");

    assert!(members_sent(&running.receive(1, matches(3)), 2).is_empty(), "one new voter of three has it");
    running.receive(3, matches(3));
    assert_eq!(running.server.members(), &of(&[1, 2, 3], &[]));
    running.receive(1, matches(4));
    assert!(matches!(running.server.role(), Role::Leader(_)), "its removal is not committed");
    running.receive(3, matches(4));
    assert_eq!((running.server.role(), running.server.commit()), (&Role::Follower, 4));
    running.take(Input::Fired(Timer::Election));
    assert_eq!(running.server.term(), 1, "it does not stand");
}

/// A server that joins has no members until the log or a snapshot tells them.
#[test]
fn a_server_that_joins_does_not_stand_for_election() {
    let mut running = Running::with(&changed(|config| config.members = Membership::default()));
    running.take(Input::Fired(Timer::Election));
    assert_eq!(running.server.term(), 0);
    let members = Membership::new([NodeId(0), NodeId(1)], []);
    running.receive(1, first_entries(1, vec![Payload::Membership(Box::new(members.clone()))], 0));
    assert_eq!(running.server.members(), &members);
    running.take(Input::Fired(Timer::Election));
    assert!(matches!(running.server.role(), Role::PreCandidate(_)));
}

fn set_members(voters: &[u16], learners: &[u16]) -> Input<Server> {
    let [voters, learners] = [voters, learners].map(|ids| ids.iter().copied().map(NodeId).collect());
    Input::Request(Request::SetMembers { voters, learners })
}

#[test]
fn a_learner_that_is_down_is_not_promoted() {
    let mut running = Running::new(1);
    running.take(Input::Fired(Timer::Election));
    running.take(set_members(&[0], &[1]));
    running.receive(1, matches(2));
    running.take(set_members(&[0, 1], &[]));
    assert!(!running.server.members().is_voter(NodeId(1)));
    running.receive(1, matches(2));
    assert!(running.server.members().is_voter(NodeId(1)));
}

#[test]
fn a_learner_that_lacks_compacted_entries_is_not_promoted() {
    let mut running = Running::new(1);
    running.take(Input::Fired(Timer::Election));
    running.take(set_members(&[0, 1], &[]));
    running.take(propose(&[7]));
    running.take(compact(3));
    running.receive(1, matches(2));
    assert_eq!(running.server.members().learners(), [NodeId(1)]);
}

#[test]
fn a_read_is_answered_after_all_other_voters_have_left() {
    let mut running = Running::elected();
    running.receive(1, matches(1));
    running.take(set_members(&[0], &[]));
    running.take(read(&[7]));
    running.receive(1, matches(2));
    assert!(running.take(Input::Fired(Timer::Heartbeat)).contains(&Output::Reply(Reply::Readable(vec![7]))));
}

#[test]
fn a_learner_without_a_leader_refuses_its_reads() {
    let mut running = Running::with(&changed(|config| config.members = Membership::new([NodeId(2)], [NodeId(0)])));
    running.receive(2, append(0, 1, 1, in_round(0)));
    running.take(read(&[7]));
    running.take(Input::Fired(Timer::Silence));
    let refused = Output::Reply(Reply::ReadRefused { reads: vec![7], leader: None });
    assert!(running.take(Input::Fired(Timer::Election)).contains(&refused));
}

#[test]
fn a_follower_that_has_lost_its_disk_is_probed_once_per_heartbeat() {
    let mut running = Running::elected();
    running.receive(1, matches(1));
    running.take(propose(&[7]));
    let refusal = |index| Message::Mismatch { term: 1, index, hint: 0, hint_term: 0, stamp: in_round(0) };
    assert_eq!([2, 1].map(|index| running.receive(1, refusal(index)).len()), [1, 0]);
}
