//! The test of a map: the user's closures, and their comparison with the model.

mod model;

pub use model::MapModel;

use super::store::{self, Call, Store, given};
use super::values::{Found, Sizes, Value, Values};
#[cfg(feature = "crash-points")]
use crate::crash_points::{CrashTest, Reopen};
use crate::driver::{Coverage, Driver, Result, States, Step};
use model::{Action, Change, Contents, Key, KeyBytes, Offer};
use proofmark_base::set_once;
use std::fmt::{self, Debug, Formatter};
use std::ops::{Bound, RangeBounds};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A test of code of the type `C` that maps keys to values, both of which are bytes.
///
/// The test needs [`put`](Self::put) or [`batch`](Self::batch), and [`get`](Self::get), [`scan`](Self::scan) or
/// [`range`](Self::range). After each step, all of those three that the code has must show the model's contents.
///
/// The keys are empty, long, or prefixes of each other, and have zeros and high bytes. Values have up to 600,000 bytes.
/// A key may get the value that it has or has had, and several keys may have the same value.
#[must_use = "call `assert_ok`"]
pub struct Map<C> {
    store: Store<MapModel, C>,
    key_sizes: Sizes,
    operations: Operations<C>,
}

/// # The operations
/// A second closure for one operation panics.
impl<C: 'static> Map<C> {
    /// Takes the function that creates an empty map. Every run calls it, and several runs happen at a time. So without
    /// crash points, each needs a directory of its own.
    pub fn new(create: impl Fn() -> Result<C> + Send + Sync + 'static) -> Self {
        let operations = Operations {
            put: None,
            remove: None,
            batch: None,
            get: None,
            scan: None,
            range: None,
            flush: None,
            compact: None,
        };
        Self { store: Store::new(create), key_sizes: Sizes::ANY, operations }
    }

    /// Sets how to store a key and its value, in place of any earlier value.
    #[track_caller]
    pub fn put(mut self, put: impl Fn(&mut C, &[u8], &[u8]) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.put, "`put`", Box::new(put));
        self
    }

    /// Sets how to remove a key, which may be absent.
    #[track_caller]
    pub fn remove(mut self, remove: impl Fn(&mut C, &[u8]) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.remove, "`remove`", Box::new(remove));
        self
    }

    /// Sets how to make several changes atomically, in their order. Each is a key with its value, or with `None` to
    /// remove it. Without `put` or `remove`, a batch of one change takes their place.
    #[track_caller]
    pub fn batch(
        mut self,
        batch: impl Fn(&mut C, &[(&[u8], Option<&[u8]>)]) -> Result + Send + Sync + 'static,
    ) -> Self {
        set_once(&mut self.operations.batch, "`batch`", Box::new(batch));
        self
    }

    /// Sets how to read the value of a key.
    #[track_caller]
    pub fn get(mut self, get: impl Fn(&mut C, &[u8]) -> Result<Option<Vec<u8>>> + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.get, "`get`", Box::new(get));
        self
    }

    /// Sets how to read all keys with their values, in any order.
    #[track_caller]
    pub fn scan(mut self, scan: impl Fn(&mut C) -> Result<Vec<(Vec<u8>, Vec<u8>)>> + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.scan, "`scan`", Box::new(scan));
        self
    }

    /// Sets how to read the keys between two bounds with their values, in the lexicographic order of the keys.
    #[track_caller]
    pub fn range(
        mut self,
        range: impl Fn(&mut C, (Bound<&[u8]>, Bound<&[u8]>)) -> Result<Vec<(Vec<u8>, Vec<u8>)>> + Send + Sync + 'static,
    ) -> Self {
        set_once(&mut self.operations.range, "`range`", Box::new(range));
        self
    }

    /// Sets how to make all earlier changes durable. A crash may then lead to any state since the last flush. Without
    /// this closure, each change must be durable when it returns.
    #[track_caller]
    pub fn flush(mut self, flush: impl Fn(&mut C) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.flush, "`flush`", Box::new(flush));
        self
    }

    /// Sets how to do maintenance that keeps the contents, such as a compaction or a checkpoint.
    #[track_caller]
    pub fn compact(mut self, compact: impl Fn(&mut C) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.compact, "`compact`", Box::new(compact));
        self
    }
}

/// # The test
impl<C: 'static> Map<C> {
    /// Limits the sizes of keys, such as `1..` or `8..=8`. Other keys are padded or cut to the nearest limit.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn key_sizes(mut self, bytes: impl RangeBounds<usize>) -> Self {
        self.key_sizes = Sizes::new(&bytes);
        self
    }

    /// Limits the sizes of values. Other values get the size of the nearest limit.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn value_sizes(mut self, bytes: impl RangeBounds<usize>) -> Self {
        self.store.value_sizes = Sizes::new(&bytes);
        self
    }

    /// Changes the settings of the [`Driver`], as in `.configure(|driver| driver.threads(1))`.
    pub fn configure(mut self, change: impl FnOnce(Driver<MapModel, C>) -> Driver<MapModel, C> + 'static) -> Self {
        self.store.configure(change);
        self
    }

    /// Accepts these gaps, as [`Driver::accept`] does.
    pub fn accept<'a>(self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        let gaps: Vec<_> = gaps.into_iter().map(str::to_owned).collect();
        self.configure(move |driver| driver.accept(gaps.iter().map(String::as_str)))
    }

    /// Sets the seed of the random choices, as [`Driver::seed`] does.
    pub fn seed(self, seed: u64) -> Self {
        self.configure(move |driver| driver.seed(seed))
    }

    /// Limits the time of the runs, as [`Driver::time_limit`] does. Without this call, the limit is 45 seconds,
    /// and a test of crash points may take up to ten more minutes to try its minimum of faults.
    pub fn time_limit(self, limit: Duration) -> Self {
        self.configure(move |driver| driver.time_limit(limit))
    }

    /// Repeats a saved failure before the search, as [`Driver::pin_file`] does.
    pub fn pin_file(self, file: impl AsRef<Path>) -> Self {
        let file = file.as_ref().to_owned();
        self.configure(|driver| driver.pin_file(file))
    }

    /// Sets how to open the map on the files that a crash has left, and returns the test of its crash points.
    ///
    /// # Panics
    /// If the test cannot write or cannot read.
    #[cfg(feature = "crash-points")]
    #[track_caller]
    pub fn reopen(self, reopen: impl Fn() -> Result<C> + Send + Sync + 'static) -> CrashTest<MapModel, C> {
        let has_flush = self.operations.flush.is_some();
        let test = self.driver(store::STEPS_WITH_CRASHES).reopen(reopen);
        if has_flush { test.durable(|action| *action == Action::Flush) } else { test }
    }

    /// Runs the test without crash points.
    ///
    /// # Panics
    /// If the test cannot write or cannot read, and unless the code conforms, as [`Driver::assert_ok`] does.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        self.driver(store::STEPS).assert_ok()
    }

    #[track_caller]
    fn driver(self, steps: u64) -> Driver<MapModel, C> {
        let Self { store, key_sizes, operations } = self;
        assert!(operations.put.is_some() || operations.batch.is_some(), "the map cannot write: add `put` or `batch`");
        assert!(
            operations.get.is_some() || operations.scan.is_some() || operations.range.is_some(),
            "the map cannot be read: add `get`, `scan` or `range`"
        );

        let offer = Offer {
            removals: operations.remove.is_some() || operations.batch.is_some(),
            batches: operations.batch.is_some(),
            ranges: operations.range.is_some(),
            flushes: operations.flush.is_some(),
            compactions: operations.compact.is_some(),
        };
        let keys = Key::all(key_sizes);
        let mut values = Values::new(store.value_sizes, 1);
        values.add_shared(store.value_sizes, &keys.iter().map(|key| key.bytes()).collect::<Vec<_>>());
        let model = MapModel::new(&keys, &values.all, offer);

        let performer = Arc::new(Adapter { operations, keys, values });
        let comparer = Arc::clone(&performer);
        store.driver("Map", model, steps, |driver| {
            driver
                .perform(move |code, action, step| performer.perform(code, action, step))
                .agree(move |code, model| comparer.agree(code, model))
        })
    }
}

struct Operations<C> {
    put: Option<Box<Put<C>>>,
    remove: Option<Box<ByKey<C, ()>>>,
    batch: Option<Box<Batch<C>>>,
    get: Option<Box<ByKey<C, Option<Vec<u8>>>>>,
    scan: Option<Call<C, Pairs>>,
    range: Option<Box<Range<C>>>,
    flush: Option<Call<C>>,
    compact: Option<Call<C>>,
}

type Put<C> = dyn Fn(&mut C, &[u8], &[u8]) -> Result + Send + Sync;
type ByKey<C, T> = dyn Fn(&mut C, &[u8]) -> Result<T> + Send + Sync;
type Batch<C> = dyn Fn(&mut C, &[(&[u8], Option<&[u8]>)]) -> Result + Send + Sync;
type Range<C> = dyn Fn(&mut C, (Bound<&[u8]>, Bound<&[u8]>)) -> Result<Pairs> + Send + Sync;
type Pairs = Vec<(Vec<u8>, Vec<u8>)>;

/// Translates between the model's keys and values and the code's bytes.
struct Adapter<C> {
    operations: Operations<C>,
    keys: Vec<Key>,
    values: Values,
}

impl<C> Adapter<C> {
    fn perform(&self, code: &mut C, action: &Action, step: &mut Step<'_, MapModel>) -> Result {
        let Operations { put, remove, range, flush, compact, .. } = &self.operations;
        match action {
            &Action::Put(key, value) => match put {
                Some(put) => put(code, &key.bytes(), &self.values.bytes(&key.bytes(), value)),
                None => self.write_batch(code, &[Change::Put(key, value)]),
            },
            &Action::Remove(key) => match remove {
                Some(remove) => remove(code, &key.bytes()),
                None => self.write_batch(code, &[Change::Remove(key)]),
            },
            Action::Batch(changes) => self.write_batch(code, changes),
            Action::Range(interval) => {
                let bounds = (interval.start.map(Key::bytes), interval.end.map(Key::bytes));
                let slices = (bounds.0.as_ref().map(Vec::as_slice), bounds.1.as_ref().map(Vec::as_slice));
                let found = self.identify(given(range.as_ref())(code, slices)?);
                step.returns(found, |model| Entries::of(model.before, &bounds))
            }
            Action::Flush => given(flush.as_ref())(code),
            Action::Compact => given(compact.as_ref())(code),
        }
    }

    fn write_batch(&self, code: &mut C, changes: &[Change]) -> Result {
        let to_bytes = |change: &Change| match *change {
            Change::Put(key, value) => (key.bytes(), Some(self.values.bytes(&key.bytes(), value))),
            Change::Remove(key) => (key.bytes(), None),
        };
        let owned: Vec<_> = changes.iter().map(to_bytes).collect();
        let borrowed: Vec<_> = owned.iter().map(|(key, value)| (key.as_slice(), value.as_deref())).collect();
        given(self.operations.batch.as_ref())(code, &borrowed)
    }

    fn agree(&self, code: &mut C, model: &mut States<'_, MapModel>) -> Result {
        let mut compare = |name, pairs| model.equals(name, self.identify(pairs), |contents| Entries::of(contents, &..));
        if let Some(get) = &self.operations.get {
            let mut pairs = Vec::new();
            for key in &self.keys {
                pairs.extend(get(code, &key.bytes())?.map(|value| (key.bytes(), value)));
            }
            compare("get", pairs)?;
        }
        if let Some(scan) = &self.operations.scan {
            let mut pairs = scan(code)?;
            pairs.sort();
            compare("scan", pairs)?;
        }
        if let Some(range) = &self.operations.range {
            compare("range", range(code, (Bound::Unbounded, Bound::Unbounded))?)?;
        }
        Ok(())
    }

    fn identify(&self, pairs: Pairs) -> Entries {
        let identify = |(key, bytes): (Vec<u8>, Vec<u8>)| {
            let found = self.values.identify(&key, &bytes);
            (KeyBytes(key), found)
        };
        Entries(pairs.into_iter().map(identify).collect())
    }
}

/// The result of a read. It is a list, since the code may repeat a key or have a wrong order.
#[derive(PartialEq)]
struct Entries(Vec<(KeyBytes, Found)>);

impl Entries {
    fn of(contents: &Contents, range: &impl RangeBounds<Vec<u8>>) -> Self {
        let entry = |(key, value): (&Key, &Value)| (KeyBytes(key.bytes()), Found::Value(*value));
        Self(contents.0.iter().map(entry).filter(|(key, _)| range.contains(&key.0)).collect())
    }
}

impl Debug for Entries {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.0.iter().map(|(key, found)| (key, found))).finish()
    }
}
