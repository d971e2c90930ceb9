//! The test of a log or a queue: the user's closures, and their comparison with the model.

mod model;

pub use model::LogModel;

use super::store::{self, Call, Store, given};
use super::values::{Found, Sizes, Value, Values};
#[cfg(feature = "crash-points")]
use crate::crash_points::{CrashTest, Reopen};
use crate::driver::{Coverage, Driver, Result, States, Step};
use model::Action;
use proofmark_base::set_once;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A test of code of the type `C` that keeps a sequence of entries, which are bytes.
///
/// The test needs [`append`](Self::append) and [`read`](Self::read). A queue adds [`pop`](Self::pop), and a log
/// [`truncate_front`](Self::truncate_front). After each step, `read` must show the model's entries.
///
/// The first entry has the index 0, and each further one the next index. Entries have up to 600,000 bytes,
/// and may be equal to earlier ones.
#[must_use = "call `assert_ok`"]
pub struct Log<C> {
    store: Store<LogModel, C>,
    operations: Operations<C>,
}

/// # The operations
/// A second closure for one operation panics.
impl<C: 'static> Log<C> {
    /// Takes the function that creates an empty log. Every run calls it, and several runs happen at a time. So without
    /// crash points, each needs a directory of its own.
    pub fn new(create: impl Fn() -> Result<C> + Send + Sync + 'static) -> Self {
        let operations = Operations {
            append: None,
            read: None,
            pop: None,
            truncate_front: None,
            truncate_back: None,
            flush: None,
            compact: None,
        };
        Self { store: Store::new(create), operations }
    }

    /// Sets how to add an entry at the end.
    #[track_caller]
    pub fn append(mut self, append: impl Fn(&mut C, &[u8]) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.append, "`append`", Box::new(append));
        self
    }

    /// Sets how to read all entries, from the oldest to the newest, without removing them.
    #[track_caller]
    pub fn read(mut self, read: impl Fn(&mut C) -> Result<Vec<Vec<u8>>> + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.read, "`read`", Box::new(read));
        self
    }

    /// Sets how to remove and return the oldest entry, if there is one.
    #[track_caller]
    pub fn pop(mut self, pop: impl Fn(&mut C) -> Result<Option<Vec<u8>>> + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.pop, "`pop`", Box::new(pop));
        self
    }

    /// Sets how to release the entries before an index. The code may delete them at any later time or never, as one that
    /// deletes whole segments does. Those that it keeps must be intact, and leave no gap.
    #[track_caller]
    pub fn truncate_front(mut self, truncate: impl Fn(&mut C, u64) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.truncate_front, "`truncate_front`", Box::new(truncate));
        self
    }

    /// Sets how to remove the entries from an index on, so that the next one gets this index. After a crash in it, or
    /// before the next [`flush`](Self::flush), it may have removed only the newest of them.
    #[track_caller]
    pub fn truncate_back(mut self, truncate: impl Fn(&mut C, u64) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.truncate_back, "`truncate_back`", Box::new(truncate));
        self
    }

    /// Sets how to make all earlier changes durable. A crash may then lead to any state since the last flush. Without
    /// this closure, each change must be durable when it returns.
    #[track_caller]
    pub fn flush(mut self, flush: impl Fn(&mut C) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.flush, "`flush`", Box::new(flush));
        self
    }

    /// Sets how to do maintenance that keeps the entries, such as starting a new segment.
    #[track_caller]
    pub fn compact(mut self, compact: impl Fn(&mut C) -> Result + Send + Sync + 'static) -> Self {
        set_once(&mut self.operations.compact, "`compact`", Box::new(compact));
        self
    }
}

/// # The test
impl<C: 'static> Log<C> {
    /// Limits the sizes of entries, such as `1..` or `..=4096`. Other entries get the size of the nearest limit.
    ///
    /// # Panics
    /// If the range is empty.
    #[track_caller]
    pub fn entry_sizes(mut self, bytes: impl RangeBounds<usize>) -> Self {
        self.store.value_sizes = Sizes::new(&bytes);
        self
    }

    /// Changes the settings of the [`Driver`], as in `.configure(|driver| driver.threads(1))`.
    pub fn configure(mut self, change: impl FnOnce(Driver<LogModel, C>) -> Driver<LogModel, C> + 'static) -> Self {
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

    /// Sets how to open the log on the files that a crash has left, and returns the test of its crash points.
    ///
    /// # Panics
    /// If the test lacks `append` or `read`, or has both `pop` and `truncate_front`.
    #[cfg(feature = "crash-points")]
    #[track_caller]
    pub fn reopen(self, reopen: impl Fn() -> Result<C> + Send + Sync + 'static) -> CrashTest<LogModel, C> {
        let has_flush = self.operations.flush.is_some();
        let restarts = has_flush && self.operations.truncate_back.is_some();
        let mut test = self.driver(store::STEPS_WITH_CRASHES, restarts).reopen(reopen);
        if has_flush {
            test = test.durable(|action| *action == Action::Flush);
        }
        if restarts {
            test = test.restart(is_restart);
        }
        test
    }

    /// Runs the test without crash points.
    ///
    /// # Panics
    /// If the test lacks `append` or `read`, or has both `pop` and `truncate_front`. Also unless the code conforms, as
    /// [`Driver::assert_ok`] does.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        self.driver(store::STEPS, false).assert_ok()
    }

    #[track_caller]
    fn driver(self, steps: u64, restarts: bool) -> Driver<LogModel, C> {
        let Self { store, operations } = self;
        assert!(operations.append.is_some(), "the log cannot write: add `append`");
        assert!(operations.read.is_some(), "the log cannot be read: add `read`");
        assert!(
            operations.pop.is_none() || operations.truncate_front.is_none(),
            "after `truncate_front`, the entry that `pop` must return is unknown: give each a test of its own"
        );

        let values = Values::new(store.value_sizes, VERSIONS);
        let model = LogModel {
            values: values.all.clone(),
            pops: operations.pop.is_some(),
            truncates_front: operations.truncate_front.is_some(),
            truncates_back: operations.truncate_back.is_some(),
            flushes: operations.flush.is_some(),
            compacts: operations.compact.is_some(),
            restarts,
        };

        let truncates_back = model.truncates_back;
        let performer = Arc::new(Adapter { operations, values });
        let comparer = Arc::clone(&performer);
        store.driver("Log", model, steps, |driver| {
            let mut driver = driver
                .perform(move |code, action, step| performer.perform(code, action, step))
                .agree(move |code, model| comparer.agree(code, model));
            if restarts {
                driver = driver.exclude(is_restart);
            }
            if truncates_back { driver.may_choose(is_partial_truncation) } else { driver }
        })
    }
}

fn is_restart(action: &Action) -> bool {
    matches!(action, Action::Restart { .. })
}

/// Returns whether a crash or an error during the requested action may leave the effect of the other one.
fn is_partial_truncation(requested: &Action, other: &Action) -> bool {
    matches!((requested, other), (Action::TruncateBack(goal), Action::TruncateBack(reached)) if reached > goal)
}

struct Operations<C> {
    append: Option<Box<Append<C>>>,
    read: Option<Call<C, Vec<Vec<u8>>>>,
    pop: Option<Call<C, Option<Vec<u8>>>>,
    truncate_front: Option<Box<Truncate<C>>>,
    truncate_back: Option<Box<Truncate<C>>>,
    flush: Option<Call<C>>,
    compact: Option<Call<C>>,
}

type Append<C> = dyn Fn(&mut C, &[u8]) -> Result + Send + Sync;
type Truncate<C> = dyn Fn(&mut C, u64) -> Result + Send + Sync;

/// Translates between the model's values and the code's bytes.
struct Adapter<C> {
    operations: Operations<C>,
    values: Values,
}

impl<C> Adapter<C> {
    fn perform(&self, code: &mut C, action: &Action, step: &mut Step<'_, LogModel>) -> Result {
        let Operations { append, pop, truncate_front, truncate_back, flush, compact, .. } = &self.operations;
        match *action {
            Action::Append(value) => given(append.as_ref())(code, &self.values.bytes(&[], value)),
            Action::Pop => {
                let found = given(pop.as_ref())(code)?.map(|bytes| self.values.identify(&[], &bytes));
                step.returns(found, |model| model.before.entries.first().copied().map(Found::Value))
            }
            Action::TruncateFront(index) => given(truncate_front.as_ref())(code, index as u64),
            Action::TruncateBack(index) => {
                given(truncate_back.as_ref())(code, index as u64)?;
                // A truncation that returns must be complete.
                step.returns(*action, |model| *model.action)
            }
            Action::Flush => given(flush.as_ref())(code),
            Action::Compact => given(compact.as_ref())(code),
            Action::Restart { .. } => unreachable!("restarts are excluded"),
        }
    }

    fn agree(&self, code: &mut C, model: &mut States<'_, LogModel>) -> Result {
        let entries = given(self.operations.read.as_ref())(code)?;
        let found: Vec<_> = entries.iter().map(|bytes| self.values.identify(&[], bytes)).collect();
        let expected = |entries: &[Value]| entries.iter().copied().map(Found::Value).collect::<Vec<_>>();

        if self.operations.truncate_front.is_none() {
            return model.equals("entries", found, |log| expected(&log.entries));
        }
        model.allows("entries", found, |found, log| {
            found.len() >= log.entries.len() - log.released && expected(&log.entries).ends_with(found)
        })
    }
}

/// Number of versions of each value. A log has no keys that would tell its entries apart.
const VERSIONS: usize = 3;
