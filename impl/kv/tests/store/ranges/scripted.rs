//! Reads of a store that changes at random before each request, compared with its state at the reported revision.

use super::{all, put};
use crate::cluster::{address, assert_has, patient};
use crate::mock;
use crate::process::Shell;
use fastrand::Rng;
use proofmark_impl::drive::{Answer, Refusal};
use proofmark_impl::kv::{
    Client, Command, KeyRange, KeysResult, Limits, Op, OpResult, Outcome, PutRequest, RangeOp, RangeRequest, Rejection,
    Request, Response, Store, TxnRequest,
};
use proofmark_impl::replicated::StateMachine;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

/// A store with a clone for each of its revisions.
struct Changing {
    store: Store,
    past: BTreeMap<u64, Store>,
    rng: Rng,
}

const KEYS: u32 = 2_600;
const LEASE: u64 = 7;

impl Changing {
    fn new(seed: u64, history_bytes: u64) -> Self {
        let mut store = Store::default();
        let limits = Limits { history_bytes, ..Limits::default() };
        store.apply(&Command::Configure { founders: Arc::default(), incarnation: 1, limits }).unwrap();
        let mut changing = Self { store, past: BTreeMap::new(), rng: Rng::with_seed(seed) };
        let success = (0..KEYS).map(|number| put(key(number), "")).collect();
        changing.write(Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
        changing
    }

    fn write(&mut self, request: Request) {
        self.store.apply(&Command::Client(request.into())).unwrap();
        self.past.insert(self.store.revision(), self.store.clone());
    }

    fn change(&mut self) {
        let number = self.rng.u32(..KEYS + 200);
        match self.rng.u8(..4) {
            0 => self
                .write(Request::DeleteRange(KeyRange { key: key(number).into(), range_end: key(number + 30).into() })),
            1 => self.set("other".to_owned(), 0),
            _ => self.set(key(number), 0),
        }
    }

    fn set(&mut self, key: String, lease: u64) {
        let value = self.rng.u32(..).to_string().into();
        self.write(Request::Put(PutRequest { key: key.into(), value, lease }));
    }

    /// Answers like a cluster whose nodes fail now and then. A stale page may come from one that is behind.
    fn answer(&mut self, request: &Request) -> Answer<Outcome> {
        for _ in 0..self.rng.u8(..12) {
            self.change();
        }
        let is_stale = matches!(request, Request::Range(read) if read.serializable);
        let behind = if is_stale && self.rng.bool() { self.rng.usize(..20) } else { 0 };
        if self.rng.u8(..10) == 0 {
            return Err(Refusal::Unknown);
        }
        Ok(read(self.past.values().nth_back(behind).unwrap_or(&self.store), request.clone()))
    }
}

fn key(number: u32) -> String {
    format!("key/{number:06}")
}

fn read(store: &Store, request: Request) -> Outcome {
    store.query(&Command::Client(request.into())).unwrap()
}

fn keys_of(outcome: Outcome) -> KeysResult {
    let Ok(Response::Transact(mut result)) = outcome else { panic!("{outcome:?}") };
    let Some(OpResult::Keys(keys)) = result.results.pop() else { panic!("{result:?}") };
    keys
}

fn read_at_once(store: &Store, range: KeyRange, limit: u64) -> KeysResult {
    let mut op = RangeOp::from(range);
    op.limit = limit;
    keys_of(read(store, Request::Transact(Op::Range(op).into())))
}

/// Starts a mock of a node, and returns its address.
async fn serve(script: impl Fn(&Request) -> Answer<Outcome> + Send + Sync + 'static) -> String {
    let at = address();
    mock::start(TcpListener::bind(&at).await.unwrap(), move |request| Some(script(request)));
    at
}

#[tokio::test]
async fn a_read_has_exactly_the_keys_of_its_revision() {
    for seed in 0..32 {
        // The small history has lost the changes before the watch asks for them.
        let history_bytes = if seed % 8 == 7 { 1 } else { 16 << 20 };
        let changing = Arc::new(Mutex::new(Changing::new(seed, history_bytes)));
        let served = changing.clone();
        let at = serve(move |request| served.lock().unwrap().answer(request)).await;

        let limit = [0, 1_001, 2_000, 2_550, u64::MAX][seed as usize % 5];
        let request = RangeRequest { limit, serializable: seed % 3 == 0, ..all() };
        let found = Client::new([at], patient()).range(request).await.unwrap();
        let expected = read_at_once(&changing.lock().unwrap().past[&found.revision], all().range, limit);
        assert!(found.kvs == expected.kvs && found.more == expected.more, "seed {seed}");
    }
}

#[tokio::test]
async fn a_read_that_cannot_show_one_revision_prints_no_key() {
    let changing = Mutex::new(Changing::new(0, 1));
    let at = serve(move |request| match request {
        Request::Transact(_) => Ok(Err(Rejection::AnswerTooLarge)),
        _ => changing.lock().unwrap().answer(request),
    });
    let printed = Shell::new(&[at.await]).run("kv get key/ --prefix --timeout 40s", 3).await;
    assert_has(&printed, "could not be read at one revision");
    assert_has(&printed, "raise --history");
    assert_eq!(printed.lines().count(), 1);
}

#[test]
fn a_read_at_an_earlier_revision_undoes_puts_deletions_and_the_ends_of_leases() {
    let mut changing = Changing::new(1, 16 << 20);
    for round in 0..2 {
        // The keys of such a large lease are only hidden when it ends. Its ID is then used again.
        changing.write(Request::LeaseGrantId { id: LEASE, ttl_ms: 1_000 });
        (0..800).for_each(|number| changing.set(key(3 * number + round), LEASE));
        (0..10).for_each(|_| changing.change());
        changing.write(Request::LeaseRevoke(LEASE));
        (0..10).for_each(|_| changing.change());
    }
    let Changing { store, past, .. } = changing;
    let range = KeyRange { key: key(100).into(), range_end: key(2_000).into() };
    let read_at = |store, revision| read(store, Request::RangeAt { revision, read: range.clone().into() });
    for (&revision, then) in past.iter().step_by(97).chain(past.iter().rev().take(25)) {
        assert!(keys_of(read_at(&store, revision)) == read_at_once(then, range.clone(), 0), "revision {revision}");
    }

    // A snapshot lacks the previous keys.
    let loaded: Store = postcard::from_bytes(&postcard::to_vec(&store).unwrap()).unwrap();
    assert!(matches!(read_at(&loaded, store.revision() - 1), Err(Rejection::Compacted { .. })));
    assert_eq!(read_at(&loaded, store.revision()), read_at(&store, store.revision()));
}
