use super::*;
use crate::kv::shards::{Prepare, shard_of};
use crate::kv::{Backup, Limits, PutRequest, Request, Response, TxnRequest};
use crate::raft::Payload;
use crate::replicated::{Operation, SessionCommand, encode_snapshot};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// The logs of some nodes of a cluster with three founders and three shards.
#[derive(Default)]
struct Disks(BTreeMap<u16, Vec<Record>>);

impl Disks {
    /// Appends a record of a shard to the replicas on some nodes. Nodes 4 and 5 have replicas of those numbers.
    fn write(&mut self, nodes: &[u16], shard: u16, record: &raft::Record<Entry>) {
        for &node in nodes {
            let record = Record::of_replica(ShardId(shard), replica(shard, node), record.clone());
            self.0.entry(node).or_default().push(record);
        }
    }

    fn entries(&mut self, nodes: &[u16], shard: u16, term: u64, payloads: Vec<Payload<Entry>>) {
        let entries = payloads.into_iter().map(|payload| raft::Entry { term, payload }).collect();
        self.write(nodes, shard, &raft::Record::Vote { term, voted_for: None });
        self.write(nodes, shard, &raft::Record::Entries { previous: 0, entries });
    }

    /// Gives the replicas on some nodes a log of term 1, which begins with a takeover.
    fn log(&mut self, nodes: &[u16], shard: u16, commands: &[Command]) {
        let all = [Command::TakeOver(Limits::default())].into_iter().chain(commands.iter().cloned());
        self.entries(nodes, shard, 1, all.map(payload).collect());
    }

    /// Like [`Self::log`], but a snapshot has replaced the entries.
    fn snapshot(&mut self, nodes: &[u16], shard: u16, commands: &[Command]) {
        let mut state = Shard::default();
        for command in [Command::TakeOver(Limits::default())].iter().chain(commands) {
            state.apply(command);
        }
        let members = Box::new((0, Membership::new((0..3).map(NodeId), [])));
        self.write(nodes, shard, &raft::Record::Vote { term: 1, voted_for: None });
        let snapshot = encode_snapshot(&state);
        self.write(nodes, shard, &raft::Record::Snapshot { index: 99, term: 1, members, snapshot });
    }

    fn survivors(&self, nodes: &[u16]) -> Result<Survivors, String> {
        let mut survivors = Survivors::new(3);
        for &node in nodes {
            let founders = (1..=3).filter(|_| node <= 3).map(|id| (NodeId(id), String::new())).collect();
            let identity = Identity { node: NodeId(node), founders, ..Identity::default() };
            survivors.add(&identity, self.0.get(&node).cloned().unwrap_or_default(), false)?;
        }
        Ok(survivors)
    }

    /// Returns the value of each shard's key, or `-`, and the report.
    fn salvage(&self, nodes: &[u16]) -> (String, Vec<SalvagedShard>) {
        let (file, report) = self.survivors(nodes).unwrap().finish(Safeguards::default()).unwrap();
        let store = Backup::read(&file).unwrap().store;
        let value = |shard| store.keys.get(&key(shard)).map_or('-', |kv| kv.value[0].into());
        ((0..3).map(value).collect(), report.shards)
    }
}

fn replica(shard: u16, node: u16) -> ReplicaId {
    Placement::first((1..=3).map(NodeId), 3).shards[usize::from(shard)].on(NodeId(node)).unwrap_or(NodeId(node))
}

/// Makes a value with private fields from a tuple of them.
fn from_fields<T: DeserializeOwned>(fields: &impl Serialize) -> T {
    postcard::from_bytes(&postcard::to_vec(fields).unwrap()).unwrap()
}

fn payload<C: Part>(command: C) -> Payload<Proposal<C>> {
    Payload::Command(from_fields(&(NodeId(0), Operation { id: 0, command })))
}

fn key(shard: u16) -> Bytes {
    (0..99).map(|number| Bytes::from(number.to_string())).find(|key| shard_of(key, 3) == ShardId(shard)).unwrap()
}

fn put_request(shard: u16, value: &'static str) -> PutRequest {
    PutRequest { key: key(shard), value: value.into(), lease: 0 }
}

fn put(shard: u16, value: &'static str) -> Command {
    Command::Execute(Request::Put(put_request(shard, value)).into())
}

/// Returns a shard's prepare of a transaction that writes `s` in one branch and `f` in the other.
fn prepare(shard: u16) -> Command {
    let [success, failure] = ["s", "f"].map(|value| vec![RequestOp::Put(put_request(shard, value))]);
    let work =
        Arc::new(Work { txn: TxnRequest { compare: Vec::new(), success, failure }, shards: 3, ..Work::default() });
    Command::Prepare(Prepare { attempt: ATTEMPT, work, waits: false, horizon: ATTEMPT })
}

fn decide(branch: Branch) -> Command {
    let decision = Decision { branch, writers: (0..3).map(ShardId).collect() };
    Command::Decide { attempt: ATTEMPT, session: None, outcome: Arc::new(Ok(Response::Done)), decision }
}

fn finish(commit: Option<Branch>) -> Command {
    Command::Finish(Finish { attempt: ATTEMPT, commit, horizon: ATTEMPT })
}

/// Returns disks on which all replicas have prepared the transaction.
fn prepared() -> Disks {
    let mut disks = Disks::default();
    for shard in 0..3 {
        disks.log(ALL, shard, &[prepare(shard)]);
    }
    disks
}

fn doubts(shards: &[SalvagedShard]) -> Vec<(usize, usize)> {
    shards.iter().map(|shard| (shard.missing_transactions, shard.doubtful_writes.len())).collect()
}

/// Raft, section 5.4.1: "If the logs have last entries with different terms, then the log with the later term is more
/// up-to-date. If the logs end with the same term, then whichever log is longer is more up-to-date."
#[test]
fn the_most_up_to_date_log_counts_with_all_its_entries() {
    let mut disks = Disks::default();
    disks.log(&[1], 0, &[put(0, "a"), put(0, "b"), put(0, "c")]);
    disks.entries(&[2], 0, 2, vec![payload(put(0, "d"))]);
    disks.log(&[3], 0, &[put(0, "a")]);
    for (nodes, values, source, is_complete) in [
        (&[1, 2][..], "d--", 2, true),
        (&[2, 1], "d--", 2, true),
        (&[3, 1], "c--", 1, true),
        (&[3], "a--", 3, false),
        (&[3, 3], "a--", 3, false),
    ] {
        let (found, shards) = disks.salvage(nodes);
        assert_eq!((&*found, shards[0].source, shards[0].is_complete), (values, Some(NodeId(source)), is_complete));
    }
}

#[test]
fn an_outdated_node_gives_its_keys_but_completes_no_majority() {
    let mut disks = Disks::default();
    disks.log(&[2], 0, &[put(0, "a")]);
    let mut survivors = disks.survivors(&[1]).unwrap();
    let founders = (1..=3).map(|id| (NodeId(id), String::new())).collect();
    let identity = Identity { node: NodeId(2), founders, ..Identity::default() };
    survivors.add(&identity, disks.0[&2].clone(), true).unwrap();
    let (_, report) = survivors.finish(Safeguards::default()).unwrap();
    assert_eq!((report.shards[0].keys, report.shards[0].is_complete, report.has_all_locks), (1, false, false));
}

#[test]
fn an_empty_log_is_no_copy_unless_a_majority_has_it() {
    let (_, shards) = Disks::default().salvage(&[2]);
    assert_eq!((shards[0].source, &shards[0].unread[..]), (None, &[NodeId(1), NodeId(3)][..]));
    assert!(Disks::default().salvage(&[1, 2]).1.iter().all(|shard| shard.is_complete && shard.source.is_some()));
}

#[test]
fn a_shard_that_moves_needs_a_majority_of_its_latest_voters() {
    let ids = |nodes: &[u16]| Vec::from_iter(nodes.iter().map(|node| replica(0, *node)).collect::<BTreeSet<_>>());
    let members = |old: &[u16]| Payload::Membership(from_fields(&(ids(&[3, 4, 5]), ids(old), ids(&[]))));
    let mut disks = Disks::default();
    let mut log = vec![payload(put(0, "a")), members(ALL)];
    disks.entries(&[1, 2, 3, 4, 5], 0, 1, log.clone());
    let result = |disks: &Disks, nodes: &[u16]| {
        let (values, shards) = disks.salvage(nodes);
        (values, shards[0].is_complete)
    };
    assert!(!result(&disks, &[1, 2]).1 && !result(&disks, &[4, 5]).1 && result(&disks, &[1, 3, 4]).1);
    log.extend([members(&[]), payload(put(0, "b"))]);
    disks.entries(&[4, 5], 0, 1, log);
    assert_eq!(result(&disks, &[1, 2]), ("a--".to_owned(), false));
    assert_eq!(result(&disks, &[1, 2, 4]), ("b--".to_owned(), false));
    assert_eq!(result(&disks, &[3, 5]), ("b--".to_owned(), true));
}

#[test]
fn a_transaction_commits_everywhere_if_any_log_shows_its_decision() {
    let forget = Command::Forget(vec![ATTEMPT]);
    for (branch, values) in [(Branch::Success, "sss"), (Branch::Failure, "fff")] {
        let mut cases = [prepared(), prepared(), prepared(), prepared()];
        cases[0].log(&[1], 0, &[prepare(0), decide(branch)]);
        cases[1].snapshot(&[1], 0, &[prepare(0), decide(branch)]);
        cases[2].log(&[1], 0, &[prepare(0), decide(branch), forget.clone()]);
        cases[3].log(&[1], 2, &[prepare(2), finish(Some(branch))]);
        for disks in cases {
            let (found, shards) = disks.salvage(&[1]);
            assert_eq!((&*found, doubts(&shards)), (values, vec![(0, 0); 3]));
        }
    }
}

#[test]
fn a_transaction_without_a_decision_is_dropped_and_doubtful_unless_majorities_were_read() {
    let mut disks = prepared();
    // The shard refuses a decision of an earlier epoch.
    disks.log(ALL, 0, &[prepare(0), Command::TakeOver(Limits::default()), decide(Branch::Success)]);
    let (values, shards) = disks.salvage(&[1, 2]);
    assert_eq!((&*values, doubts(&shards)), ("---", vec![(0, 0); 3]));
    let (values, shards) = disks.salvage(&[1]);
    assert_eq!((&*values, doubts(&shards)), ("---", vec![(0, 1); 3]));
    assert_eq!(shards[1].doubtful_writes, [KeyRange::key(key(1))]);
}

#[test]
fn a_commit_that_a_writer_cannot_finish_is_reported() {
    let mut disks = Disks::default();
    disks.log(&[1], 0, &[prepare(0), decide(Branch::Success)]);
    disks.log(&[1], 1, &[]);
    disks.log(&[1], 2, &[prepare(2), finish(None)]);
    let (values, shards) = disks.salvage(&[1]);
    assert_eq!((&*values, doubts(&shards)), ("s--", vec![(0, 0), (1, 0), (1, 0)]));
}

#[test]
fn sequencers_skip_ahead_if_lost_nodes_may_have_given_out_the_first_ones() {
    for (nodes, is_unused) in [(&[1][..], false), (&[1, 2], true)] {
        let (file, report) = Disks::default().survivors(nodes).unwrap().finish(Safeguards::default()).unwrap();
        assert_eq!(Backup::read(&file).unwrap().store.locks().is_unused(), is_unused);
        assert_eq!(report.has_all_locks, is_unused);
    }
}

#[test]
fn nodes_of_two_clusters_with_the_same_addresses_are_refused() {
    let mut disks = Disks::default();
    for (node, incarnation) in [(1, 7), (2, 7), (3, 8)] {
        let configure = kv::Command::Configure { founders: Arc::default(), incarnation, limits: Limits::default() };
        let entries = [raft::Entry { term: 1, payload: payload(SessionCommand::Idempotent(configure)) }].into();
        let records = [raft::Record::Vote { term: 1, voted_for: None }, raft::Record::Entries { previous: 0, entries }];
        disks.0.insert(node, records.map(Record::of_control).into());
    }
    assert!(disks.survivors(&[1, 2]).is_ok());
    assert!(disks.survivors(&[1, 3]).is_err_and(|problem| problem.contains("another cluster than")));
}

const ALL: &[u16] = &[1, 2, 3];
const ATTEMPT: AttemptId = AttemptId { coordinator: ShardId(0), epoch: 1, number: 0 };
