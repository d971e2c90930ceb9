//! Compares the store with a model that has plain collections and deletes keys one by one.

use super::*;
use crate::kv::backup::Safeguards;
use crate::kv::watches::Detail;
use crate::kv::{Event, KeyValue, LeaseDetails};
use crate::replicated::Bytes;
use fastrand::Rng;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

#[derive(Clone, Default)]
struct Model {
    changes: u64,
    keys: BTreeMap<Bytes, Arc<KeyValue>>,
    /// The last renewal of each lease.
    leases: BTreeMap<u64, u64>,
    renewals: u64,
    /// Each event, with the key as it was before.
    events: Vec<(Event, Option<Arc<KeyValue>>)>,
    oldest: u64,
}

#[test]
fn results_and_snapshots_do_not_depend_on_purging() {
    for seed in 0..30 {
        let mut rng = Rng::with_seed(seed);
        let limits = Limits { history_bytes: rng.u64(..60_000), ..Limits::default() };
        let mut stores = [1, 5, 64, 512].map(|keys| Store { limits, step_keys: StepKeys(keys), ..Store::default() });
        let (mut model, mut earlier) = (Model::default(), None);
        for _ in 0..40 {
            let request = random_request(&mut rng, &model);
            model.execute(&request, limits.history_bytes);
            let command = Command::Client(request.into());
            let outcomes = stores.each_mut().map(|store| store.apply(&command));
            assert!(outcomes.iter().all(|outcome| *outcome == outcomes[0]), "seed {seed}");
            let store = &mut stores[rng.usize(..4)];
            match rng.u8(..8) {
                0 => store.tick(),
                1 => earlier = Some((store.clone(), model.clone())),
                _ => {}
            }
            model.check_reads(&mut rng, store);
            model.check_bytes(store);
        }
        if let Some((store, model)) = earlier {
            model.check_bytes(&store);
        }
        let decoded: Store = postcard::from_bytes(&postcard::to_vec(&stores[0]).unwrap()).unwrap();
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        for store in &mut stores {
            assert_eq!((&*store, hasher.hash_one(&*store)), (&decoded, hasher.hash_one(&decoded)));
            store.purge(usize::MAX);
            assert_eq!((store.keys.with_hidden().len(), store.leases.pending_deletions()), (model.keys.len(), 0));
            assert_eq!(format!("{store:?}"), format!("{decoded:?}"));
        }
    }
}

#[test]
fn a_large_deletion_leaves_its_work_for_later() {
    let mut store = Store::default();
    (1..=2).for_each(|id| drop(execute(&mut store, Request::LeaseGrantId { id, ttl_ms: TTL_MS })));
    (0..4_000).for_each(|number| drop(execute(&mut store, Request::Put(put(number, 1 + u64::from(number % 2))))));
    execute(&mut store, Request::LeaseRevoke(1));
    assert_eq!((store.keys.len(), store.keys.with_hidden().len()), (2_000, 4_000));
    execute(&mut store, Request::DeleteRange(KeyRange::prefix("")));
    assert_eq!((store.size(), store.leases.pending_deletions()), (ITEM_BYTES, 1));
    store.tick();
    assert_eq!((store.leases.most_keys(2), store.leases.pending_deletions()), (0, 0));
}

#[test]
fn a_revision_that_is_too_large_for_an_answer_is_compacted_for_that_watch() {
    let mut store = Store::default();
    let value = Bytes::from(vec![0; 1 << 20]);
    for number in 0..33 {
        execute(&mut store, Request::Put(PutRequest { value: value.clone(), ..put(number, 0) }));
    }
    execute(&mut store, Request::DeleteRange(KeyRange::prefix("")));
    let events = |range, start_revision, detail| {
        let (response, _) = store.watch(&WatchRequest { range, start_revision }, detail)?;
        Ok((response.events.len(), response.next_revision))
    };
    assert_eq!(events(KeyRange::prefix(""), 34, Detail::WithPrevious), Ok((1, 35)));
    assert_eq!(events(KeyRange::prefix(""), 35, Detail::WithPrevious), Err(Rejection::Compacted { oldest: 36 }));
    assert_eq!(events(KeyRange::key(key(7)), 35, Detail::WithPrevious), Ok((1, 36)));
    assert_eq!(events(KeyRange::prefix(""), 35, Detail::Events), Ok((33, 36)));
}

#[test]
fn a_watch_gets_any_deletion_up_to_the_watchable_quota() {
    let mut store = Store::default();
    let names = Bytes::from(vec![1; 16_000]);
    for length in 15_000..16_000 {
        execute(&mut store, Request::Put(PutRequest { key: names.slice(..length), ..PutRequest::default() }));
    }
    execute(&mut store, Request::DeleteRange(KeyRange::prefix("")));
    let watch = WatchRequest { range: KeyRange::prefix(""), start_revision: 1_002 };
    store.limits.quota_bytes = WATCHABLE_QUOTA_BYTES;
    assert_eq!(store.watch(&watch, Detail::Events).unwrap().0.events.len(), 1_000);
    store.limits.quota_bytes += 1;
    assert_eq!(store.watch(&watch, Detail::Events), Err(Rejection::Compacted { oldest: 1_003 }));
}

#[test]
fn watches_get_past_a_deletion_that_is_larger_than_the_history() {
    let mut store = Store { limits: Limits { history_bytes: 10_000, ..Limits::default() }, ..Store::default() };
    (0..5_000).for_each(|number| drop(execute(&mut store, Request::Put(put(number, 0)))));
    let delete = RequestOp::DeleteRange(KeyRange { key: key(0), range_end: key(4_999) });
    let success = vec![RequestOp::Put(put(6_000, 0)), delete, RequestOp::Put(put(6_001, 0))];
    execute(&mut store, Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
    execute(&mut store, Request::Put(put(4_999, 0)));
    store.tick();
    let events = |store: &Store, range, start_revision| {
        let (response, _) = store.watch(&WatchRequest { range, start_revision }, Detail::Events)?;
        Ok((response.events.len(), response.next_revision))
    };
    assert_eq!(events(&store, KeyRange::key(key(4_999)), 5_000), Ok((1, 5_003)));
    assert_eq!(events(&store, KeyRange::prefix(""), 5_002), Ok((5_001, 5_003)));
    assert_eq!(events(&store, KeyRange::prefix(""), 5_003), Ok((1, 5_004)));
    assert_eq!(events(&store, KeyRange::prefix(""), 2), Err(Rejection::Compacted { oldest: 5_003 }));

    // The deletion is no part of the state, and goes with the revision after it.
    let decoded: Store = postcard::from_bytes(&postcard::to_vec(&store).unwrap()).unwrap();
    assert_eq!(decoded, store);
    assert_eq!(events(&decoded, KeyRange::prefix(""), 5_002), Err(Rejection::Compacted { oldest: 5_003 }));
    (0..38).for_each(|number| drop(execute(&mut store, Request::Put(put(number, 0)))));
    assert_eq!(events(&store, KeyRange::prefix(""), 5_002), Err(Rejection::Compacted { oldest: 5_004 }));
}

#[test]
fn watches_get_past_deletions_that_are_huge_only_together() {
    let mut store = Store { limits: Limits { history_bytes: 10_000, ..Limits::default() }, ..Store::default() };
    (0..5_000).for_each(|number| drop(execute(&mut store, Request::Put(put(number, 0)))));
    let delete = |first| RequestOp::DeleteRange(KeyRange { key: key(first), range_end: key(first + 2_500) });
    execute(&mut store, Request::Txn(TxnRequest { success: vec![delete(0), delete(2_500)], ..TxnRequest::default() }));
    execute(&mut store, Request::Put(put(0, 0)));
    let (response, _) =
        store.watch(&WatchRequest { range: KeyRange::prefix(""), start_revision: 5_002 }, Detail::Events).unwrap();
    assert_eq!((response.events.len(), response.next_revision), (5_000, 5_003));
}

#[test]
fn previous_keys_are_known_only_after_the_snapshot() {
    let mut store = Store::default();
    execute(&mut store, Request::Put(put(1, 0)));
    let mut store: Store = postcard::from_bytes(&postcard::to_vec(&store).unwrap()).unwrap();
    let old = Arc::new(store.keys.get(&key(1)).unwrap().clone());
    execute(&mut store, Request::Put(put(1, 0)));
    let watch = |range, start_revision| store.watch(&WatchRequest { range, start_revision }, Detail::WithPrevious);
    assert_eq!(watch(KeyRange::key(key(1)), 2), Err(Rejection::Compacted { oldest: 3 }));
    assert_eq!(watch(KeyRange::key(key(1)), 3).unwrap().1, [Some(old)]);
    assert_eq!(watch(KeyRange::key(key(2)), 2).unwrap().0.next_revision, 4);
}

#[test]
fn a_snapshot_with_a_part_of_a_compacted_revision_opens() {
    let deletion = |number, mod_revision| {
        Event::Delete(Arc::new(KeyValue { key: key(number), mod_revision, ..KeyValue::default() }))
    };
    let kept = [deletion(2, 6), deletion(3, 6), deletion(1, 6)];
    let stored = ([&[deletion(1, 5)], &kept[..]].concat(), 0_u64, 6_u64);
    let history: History = postcard::from_bytes(&postcard::to_vec(&stored).unwrap()).unwrap();
    let watch = WatchRequest { range: KeyRange::prefix(""), start_revision: 6 };
    assert_eq!(history.watch(&watch, Detail::Events, 6, u64::MAX).unwrap().0.events, kept);
}

impl Model {
    fn execute(&mut self, request: &Request, history_bytes: u64) {
        let revision = self.changes + 2;
        match request {
            Request::Txn(txn) => txn.success.iter().for_each(|op| match op {
                RequestOp::Put(put) => self.put(put, revision),
                RequestOp::DeleteRange(range) => self.delete(|kv| range.contains(&kv.key), revision),
                RequestOp::Range(_) => {}
            }),
            Request::LeaseRevoke(id) => {
                self.leases.remove(id);
                self.delete(|kv| kv.lease == *id, revision);
            }
            Request::LeaseGrant { .. } => {
                self.renewals = (self.renewals + 1..u64::MAX).find(|id| !self.leases.contains_key(id)).unwrap();
                self.leases.insert(self.renewals, self.renewals);
            }
            Request::LeaseGrantId { id, .. } if !self.leases.contains_key(id) => {
                self.renewals += 1;
                self.leases.insert(*id, self.renewals);
            }
            _ => {}
        }
        while self.event_bytes() > history_bytes && self.events[0].0.kv().mod_revision <= self.changes {
            self.oldest = self.events[0].0.kv().mod_revision + 1;
            self.events.retain(|(event, _)| event.kv().mod_revision >= self.oldest);
        }
    }

    fn put(&mut self, put: &PutRequest, mod_revision: u64) {
        let PutRequest { key, value, lease } = put.clone();
        let (create_revision, version) =
            self.keys.get(&key).map_or((mod_revision, 1), |old| (old.create_revision, old.version + 1));
        let kv = Arc::new(KeyValue { key, value, create_revision, mod_revision, version, lease });
        self.events.push((Event::Put(kv.clone()), self.keys.insert(kv.key.clone(), kv)));
        self.changes = mod_revision - 1;
    }

    fn delete(&mut self, is_deleted: impl Fn(&KeyValue) -> bool, mod_revision: u64) {
        for (key, old) in self.keys.extract_if(.., |_, kv| is_deleted(kv)) {
            self.events
                .push((Event::Delete(Arc::new(KeyValue { key, mod_revision, ..KeyValue::default() })), Some(old)));
            self.changes = mod_revision - 1;
        }
    }

    fn event_bytes(&self) -> u64 {
        self.events.iter().map(|(event, _)| bytes(event.kv())).sum()
    }

    fn keys_of(&self, lease: u64) -> BTreeSet<Bytes> {
        self.keys.values().filter(|kv| kv.lease == lease).map(|kv| kv.key.clone()).collect()
    }

    fn check_reads(&self, rng: &mut Rng, store: &Store) {
        for range in [random_range(rng), random_range(rng), KeyRange::prefix("")] {
            let expected = || self.keys.values().filter(|kv| range.contains(&kv.key));
            assert!(store.keys.range(&range).eq(expected()) && store.keys.range(&range).rev().eq(expected().rev()));
            assert_eq!(store.keys.count(&range), expected().count() as u64);
            assert_eq!(store.keys.get(&range.key), self.keys.get(&range.key).map(Arc::as_ref));

            let start_revision = rng.u64(self.oldest.saturating_sub(1)..self.changes + 3);
            let matches = |kv: &KeyValue| kv.mod_revision >= start_revision && range.contains(&kv.key);
            let (events, previous) = self.events.iter().filter(|(event, _)| matches(event.kv())).cloned().unzip();
            let expected = if start_revision < self.oldest {
                Err(Rejection::Compacted { oldest: self.oldest })
            } else {
                Ok(Response::WatchWithPrevious(WatchResponse { events, next_revision: self.changes + 2 }, previous))
            };
            assert_eq!(store.read(&Request::WatchWithPrevious(WatchRequest { range, start_revision })), expected);
        }
        for &id in self.leases.keys() {
            let LeaseDetails { keys, .. } = store.leases.details(id, true).unwrap();
            assert!(keys.into_iter().eq(self.keys_of(id)));
        }
    }

    fn check_bytes(&self, store: &Store) {
        let keys = (&self.keys, self.keys.values().map(|kv| bytes(kv)).sum::<u64>());
        let by_id: BTreeMap<_, _> =
            self.leases.iter().map(|(id, renewal)| (id, (TTL_MS, renewal, self.keys_of(*id)))).collect();
        let by_renewal: BTreeMap<_, _> = self.leases.iter().map(|(id, renewal)| (renewal, id)).collect();
        let front = postcard::to_vec(&(self.changes, keys, by_id, by_renewal, self.renewals)).unwrap();
        let events: Vec<_> = self.events.iter().map(|(event, _)| event).collect();
        let rest = (events, self.event_bytes(), self.oldest, &store.members, store.limits, &store.tail);
        assert_eq!(postcard::to_vec(store).unwrap(), postcard::serialize_with_flavor(&rest, front.clone()).unwrap());

        // The file has version 3, and ends without a sequencer, locks, a lineage and roles.
        let mut file = [&b"PMKVSNAP"[..], &[3], &front, &[0; 4]].concat();
        file.extend(crc32fast::hash(&file).to_le_bytes());
        assert_eq!(crate::kv::backup::encode(store, Safeguards::default()), file);
    }
}

/// Few identifiers of leases are used, so that they come again while their earlier keys are still hidden.
fn random_request(rng: &mut Rng, model: &Model) -> Request {
    let leases: Vec<_> = model.leases.keys().copied().chain([0]).collect();
    let mut success = Vec::new();
    match rng.u8(..20) {
        0 => return Request::LeaseGrant { ttl_ms: TTL_MS },
        1..6 => return Request::LeaseGrantId { id: rng.u64(1..6), ttl_ms: TTL_MS },
        6..9 => return Request::LeaseRevoke(leases[rng.usize(..leases.len())].max(1)),
        _ => {}
    }
    for _ in 0..rng.u8(1..4) {
        let (first, mut lease, changes) = (rng.u16(..KEYS), leases[rng.usize(..leases.len())], rng.u8(1..60));
        if rng.u8(..4) == 0 {
            success.push(RequestOp::DeleteRange(random_range(rng)));
            continue;
        }
        for number in (first..KEYS).take(rng.usize(..80)) {
            if rng.u8(..changes) == 0 {
                lease = leases[rng.usize(..leases.len())];
            }
            success.push(RequestOp::Put(PutRequest { value: vec![0; rng.usize(..9)].into(), ..put(number, lease) }));
        }
    }
    Request::Txn(TxnRequest { success, ..TxnRequest::default() })
}

fn random_range(rng: &mut Rng) -> KeyRange {
    let first = rng.u16(..KEYS);
    let range_end = match rng.u8(..8) {
        0 => Bytes::new(),
        1 => vec![0].into(),
        2 => key(rng.u16(..KEYS)),
        3 => key(first + 2),
        _ => key(first + rng.u16(..40)),
    };
    KeyRange { key: key(first), range_end }
}

fn execute(store: &mut Store, request: Request) -> Response {
    store.apply(&Command::Client(request.into())).unwrap()
}

fn put(number: u16, lease: u64) -> PutRequest {
    PutRequest { key: key(number), value: Bytes::new(), lease }
}

fn key(number: u16) -> Bytes {
    number.to_be_bytes().to_vec().into()
}

fn bytes(kv: &KeyValue) -> u64 {
    (3 * kv.key.len() + kv.value.len() + 256) as u64
}

const KEYS: u16 = 150;
const TTL_MS: u64 = 1_000;
