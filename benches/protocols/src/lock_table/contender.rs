//! The lock tables that are compared.

use super::crowd::{Crowd, Locks, Pass, Tasks, Threads};
use super::keys::Keys;
use super::tables::{Kept, Removed, Sharded, dash, eventual, ours};
use super::version;
use lockable::LockPool;
use std::sync::Arc;
use std::time::Duration;

/// The way in which a table's callers wait. Blocking tables are compared only with each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Calls {
    /// They block their thread, or spin.
    Blocking,
    /// They are futures.
    Async,
}

/// A table, used in one way.
#[derive(Clone, Copy, Debug)]
pub struct Contender {
    /// The name in every output, the same for both ways.
    pub name: &'static str,
    /// The way in which its callers wait.
    pub calls: Calls,
    /// Makes an empty one.
    make: fn() -> Box<dyn Locks>,
}

/// Our table in strict order.
pub const OURS: &str = "proofmark";

/// Our table with eventual fairness.
pub const EVENTUAL: &str = "proofmark, eventual fairness";

/// Maps of taken keys behind mutexes: the least that a lock table does.
pub const SHARDED: &str = concat!("64 x ", version!("parking_lot"), " Mutex<HashMap>");

/// The peer with a queue for both ways.
pub const LOCKABLE: &str = version!("lockable");

/// `DashMap` in every output.
pub const DASHMAP: &str = version!("dashmap");

/// A mutex of tokio's for every key that was ever locked.
pub const KEPT: &str = concat!(version!("tokio"), " Mutex per key, kept");

/// A mutex of tokio's for every key that is locked.
pub const REMOVED: &str = concat!(version!("tokio"), " Mutex per key, removed");

impl Contender {
    /// Returns all tables.
    pub fn all() -> [Self; 10] {
        use Calls::{Async, Blocking};
        let of = |name, calls, make| Self { name, calls, make };
        [
            of(OURS, Blocking, || Box::new(Threads(ours()))),
            of(EVENTUAL, Blocking, || Box::new(Threads(eventual()))),
            of(SHARDED, Blocking, || Box::new(Threads(Sharded::<()>::default()))),
            of(DASHMAP, Blocking, || Box::new(Threads(dash()))),
            of(LOCKABLE, Blocking, || Box::new(Threads(LockPool::<u64>::new()))),
            of(OURS, Async, || Box::new(Tasks(Arc::new(ours())))),
            of(EVENTUAL, Async, || Box::new(Tasks(Arc::new(eventual())))),
            of(LOCKABLE, Async, || Box::new(Tasks(Arc::new(LockPool::<u64>::new())))),
            of(KEPT, Async, || Box::new(Tasks(Arc::new(Kept::default())))),
            of(REMOVED, Async, || Box::new(Tasks(Arc::new(Removed::default())))),
        ]
    }

    /// An empty table.
    pub fn table(self) -> Box<dyn Locks> {
        (self.make)()
    }

    /// Checks that its locks exclude each other. Without that, its figures are not comparable.
    ///
    /// # Errors
    /// If two workers held a key at the same time.
    pub fn excludes(self) -> Result<(), String> {
        let crowd = Crowd::of(4, Keys::One);
        let done = self.table().run(&crowd, Pass::Check, Duration::from_millis(20));
        let all: u64 = done.cycles.iter().sum();
        if done.shared == all {
            Ok(())
        } else {
            Err(format!("{} let two hold a key at a time: of {all} counts {} are left", self.name, done.shared))
        }
    }
}

impl Calls {
    /// The name in every output.
    pub const fn name(self) -> &'static str {
        match self {
            Calls::Blocking => "blocking",
            Calls::Async => "async",
        }
    }
}
