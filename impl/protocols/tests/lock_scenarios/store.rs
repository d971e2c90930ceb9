//! The object under test: a table, and the value that it protects.

use super::table::{Bug, Config, Fairness, Guard, LockTable, Mode, Owner, Policy, Refused, Table};
use super::{Call, Planted, Value};
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, RwLock};
use std::thread;

/// A table whose hasher is the same in every interleaving.
type Locks = Arc<LockTable<char, BuildHasherDefault<DefaultHasher>>>;

#[derive(Clone)]
pub(super) struct Store {
    pub table: Locks,
    /// The data of the key `'a'`. Only the table orders the accesses: loom does not see this lock, and under the
    /// scheduler nobody waits for it.
    value: Arc<RwLock<Option<Value>>>,
}

impl Store {
    pub(super) fn new(planted: Planted<Bug>) -> Self {
        Self::with(Policy::Detect, Fairness::Strict, planted)
    }

    pub(super) fn with(policy: Policy, fairness: Fairness, planted: Planted<Bug>) -> Self {
        let config = Config { shards: 1, policy, looks: 0, planted };
        let table = LockTable::with_fairness(config, fairness, BuildHasherDefault::default());
        Self { table: Arc::new(table), value: Arc::default() }
    }

    /// Gives the key a first value, so that a read before all writes is checked too.
    pub(super) fn filled(self) -> Self {
        *self.value.write().unwrap() = Some(Value::new(0));
        self
    }

    pub(super) fn read(&self, _guard: &Guard<impl Table>) -> String {
        format!("{:?}", self.value.try_read().expect(CONFLICT))
    }

    /// Replaces the value, and returns the old one.
    pub(super) fn write(&self, guard: &Guard<impl Table>, call: &Call) -> Option<Value> {
        assert_eq!(guard.mode(), Mode::X, "the guard is not exclusive");
        self.value.try_write().expect(CONFLICT).replace(call.value())
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        if Arc::strong_count(&self.table) == 1 && !thread::panicking() {
            assert!(self.table.is_empty(), "an unused entry is left");
        }
    }
}

/// An owner that can hold the key `'a'` between calls.
pub(super) struct Client {
    pub guard: Option<Guard<Locks>>,
    pub owner: Owner<Locks>,
    /// Dropped last, so that it can check that the table is empty.
    pub store: Store,
}

impl Client {
    pub(super) fn new(store: &Store) -> Self {
        Self { guard: None, owner: Owner::of(Arc::clone(&store.table)), store: store.clone() }
    }

    pub(super) fn holding(store: &Store, mode: Mode) -> Self {
        let mut client = Self::new(store);
        client.guard = Some(client.owner.try_acquire('a', mode).unwrap());
        client
    }

    pub(super) fn holds(&self) -> bool {
        self.guard.is_some()
    }

    /// Locks two keys in this order, and replaces the value.
    pub(super) fn write_under(&mut self, first: char, second: char, call: &Call) -> Result<Option<Value>, Refused> {
        let _first = self.owner.acquire(first, Mode::X)?;
        let second = self.owner.acquire(second, Mode::X)?;
        Ok(self.store.write(&second, call))
    }
}

const CONFLICT: &str = "the key has conflicting holders";
