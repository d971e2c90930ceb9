use super::*;
use crate::kv::{Command, KeyRange, PutRequest, Request};
use crate::locks::service;
use crate::locks::service::Locks;
use crate::replicated::StateMachine;
use fastrand::Rng;

/// Node 0 has the client. Node 1 has the even shards, and node 2 the odd ones.
struct Cluster {
    nodes: [Backups; 3],
    network: Vec<(NodeId, NodeId, Message)>,
    replies: Vec<replicated::Response<Outcome>>,
    now: Time,
    rng: Rng,
}

impl Cluster {
    /// Pins the shards, and begins download 1.
    fn start(seed: u64, control: &Store, shards: &[Store]) -> Self {
        let now = Time::default();
        let rng = Rng::with_seed(seed);
        let mut this = Self { nodes: Default::default(), network: Vec::new(), replies: Vec::new(), now, rng };
        let holders: Vec<_> = (0..shards.len() as u16).map(|shard| NodeId(1 + shard % 2)).collect();
        for ((shard, store), holder) in (0..).map(ShardId).zip(shards).zip(&holders) {
            this.nodes[usize::from(holder.0)].pin(now, attempt(0), shard, store.clone(), 3);
            this.nodes[usize::from(holder.0)].pin(now, attempt(0), shard, Store::default(), 3);
        }
        this.step(0, |node| node.start(now, 1, attempt(0), holders, control, Safeguards::default()));
        this
    }

    fn step(&mut self, node: u16, step: impl FnOnce(&mut Backups) -> Outputs) {
        let Outputs { messages, replies } = step(&mut self.nodes[usize::from(node)]);
        self.network.extend(messages.into_iter().map(|(to, message)| (NodeId(node), to, message)));
        self.replies.extend(replies);
    }

    /// Lets time pass. Messages are lost, repeated and reordered.
    fn pass(&mut self, time: Duration) {
        self.now = self.now + time;
        let now = self.now;
        (0..3).for_each(|node| self.step(node, |node| node.tick(now)));
        while !self.network.is_empty() {
            let (from, to, message) = self.network.swap_remove(self.rng.usize(..self.network.len()));
            for _ in 0..[0, 1, 1, 1, 1, 1, 1, 2][self.rng.usize(..8)] {
                self.step(to.0, |node| node.receive(now, from, message.clone()));
            }
        }
    }

    fn ask(&mut self, offset: usize) -> Outcome {
        let now = self.now;
        self.step(0, |node| node.part(now, 2, 1, offset as u64));
        self.answer()
    }

    fn answer(&mut self) -> Outcome {
        while self.replies.is_empty() {
            self.pass(Duration::from_millis(100));
        }
        let [replicated::Response::Done { output, .. }] = &std::mem::take(&mut self.replies)[..] else { panic!() };
        output.clone()
    }

    /// Downloads the file slowly, and loses some answers.
    fn download(&mut self) -> Vec<u8> {
        let mut file = Vec::new();
        let mut answer = self.answer();
        loop {
            let Ok(Response::Snapshot(part)) = answer else { panic!("{answer:?}") };
            assert!((1..=PART_BYTES).contains(&part.blob.len()));
            if part.remaining_bytes == 0 {
                return [&file[..], &part.blob].concat();
            }
            file.extend(if self.rng.u8(..4) == 0 { &[] } else { &part.blob[..] });
            (0..4).for_each(|_| self.pass(REMINDER));
            answer = self.ask(file.len());
        }
    }
}

fn attempt(number: u64) -> AttemptId {
    AttemptId { number, ..AttemptId::default() }
}

fn execute(store: &mut Store, request: Request) {
    store.apply(&Command::Client(request.into())).unwrap();
}

/// Returns a control group that has used locks, and shards with these many keys in all.
fn stores(shards: u16, keys: u32, value_bytes: usize) -> (Store, Vec<Store>) {
    let mut control = Store::default();
    let mut stores = vec![Store::default(); shards.into()];
    execute(&mut control, Request::Lock(service::Request::Open { nonce: 1, lease_ms: 1_000 }));
    for key in (0..keys).map(|number| Bytes::from(number.to_string())) {
        let store = &mut stores[shard_of(&key, shards).index()];
        execute(store, Request::Put(PutRequest { key, value: vec![7; value_bytes].into(), lease: 0 }));
    }
    (control, stores)
}

#[test]
fn the_file_has_the_first_clone_of_each_shard_whatever_happens_to_messages() {
    for (seed, (count, keys, value_bytes)) in (0..).zip([(1, 0, 0), (16, 5, 1), (2, 9_000, 1), (2, 5, 1_500_000)]) {
        let (control, shards) = stores(count, keys, value_bytes);
        let mut cluster = Cluster::start(seed, &control, &shards);
        let file = cluster.download();
        let revision = shards.iter().map(Store::revision).max().unwrap();
        assert_eq!(Backup::verify(&file[..]).unwrap(), (revision, keys.into()));
        let (restored_control, restored) = split(Backup::read(&file).unwrap(), count, u64::MAX).unwrap();
        assert_eq!(*restored_control.locks(), Locks::restore(control.locks().save()));
        assert!(restored.iter().zip(&shards).all(|(new, old)| new.keys == old.keys && new.revision() == revision));
        (0..2).for_each(|_| cluster.pass(pins::IDLE));
        assert!(cluster.nodes.iter().all(|node| *node == Backups::default()));
    }
}

#[test]
fn each_damaged_or_shortened_file_is_refused() {
    let (control, shards) = stores(3, 5, 2);
    let file = Cluster::start(0, &control, &shards).download();
    let is_refused = |file: &[u8]| Backup::verify(file).is_err() && Backup::read(file).is_err();
    for at in 0..file.len() {
        let mut damaged = file.clone();
        damaged[at] ^= 1 << (at % 8);
        assert!(is_refused(&damaged) && is_refused(&file[..at]), "byte {at}");
    }
    let in_small_reads = std::io::BufReader::with_capacity(3, &file[..]);
    assert_eq!(Backup::verify(in_small_reads).unwrap(), Backup::verify(&file[..]).unwrap());
}

#[test]
fn a_lost_clone_or_a_wrong_offset_is_not_found() {
    let (control, shards) = stores(2, 5, 2);
    let mut cluster = Cluster::start(0, &control, &shards);
    let Ok(Response::Snapshot(header)) = cluster.answer() else { panic!() };
    assert_eq!(cluster.ask(header.blob.len() + 1), Err(Rejection::SnapshotNotFound));
    cluster.nodes[1] = Backups::default();
    assert_eq!(cluster.ask(header.blob.len()), Err(Rejection::SnapshotNotFound));
    assert!(cluster.nodes[0].downloads.is_empty());
}

#[test]
fn a_download_from_a_node_that_is_gone_ends_although_the_client_repeats_its_request() {
    let (control, shards) = stores(2, 5, 2);
    let mut cluster = Cluster::start(0, &control, &shards);
    let Ok(Response::Snapshot(header)) = cluster.answer() else { panic!() };
    let begin = cluster.now;
    for (id, now) in [(2, begin), (3, begin + IDLE / 2)] {
        cluster.step(0, |node| node.part(now, id, 1, header.blob.len() as u64));
    }
    cluster.step(0, |node| node.tick(begin + IDLE));
    assert_eq!(cluster.replies, [replicated::Response::Busy { id: 2 }, not_found(3)]);
}

#[test]
fn aborted_attempts_do_not_displace_the_clones_of_a_download() {
    let mut pins = Pins::default();
    let now = Time::default();
    pins.insert(now, attempt(0), ShardId(0), Store::default(), 1);
    pins.keep(now, attempt(0));
    (1..100).for_each(|number| pins.insert(now + REMINDER, attempt(number), ShardId(0), Store::default(), 1));
    let kept: Vec<_> = (0..100).filter(|&number| pins.keep(now, attempt(number)).is_some()).collect();
    assert_eq!((kept[0], kept.len()), (0, pins::ATTEMPTS_PER_MEMBER));
}

#[test]
fn a_restore_refuses_leases_and_a_shard_beyond_the_quota() {
    let mut store = stores(1, 100, 1).1.remove(0);
    let backup = |store: &Store| Backup::read(&crate::kv::backup::encode(store, Safeguards::default())).unwrap();
    assert!(split(backup(&store), 4, store.size() / 2).is_ok());
    assert!(split(backup(&store), 4, store.size() / 5).unwrap_err().contains("use more shards or a larger quota"));
    execute(&mut store, Request::DeleteRange(KeyRange::prefix("")));
    execute(&mut store, Request::LeaseGrant { ttl_ms: 1_000 });
    assert!(split(backup(&store), 4, u64::MAX).unwrap_err().contains("no leases, but the snapshot has 1"));
}
