//! Small programs of some threads that meet at a lock table: loom runs them in every interleaving, and shuttle in
//! random ones.
//!
//! Each case is one function. What its threads call and are told is a history, and the judge that comes from outside
//! says whether a lock table may behave so. What a case asserts itself is what a history cannot tell: that what a lock
//! protects is ordered by it, that sequencers grow, and that nothing is left behind.

mod bodies;
mod crowded_keys;
mod crowds;
mod eventual;
mod history;
mod stage;

pub use crate::table::{self, Bug, Mode, Refused};
pub use history::{Answer, History, Moment, Operation, Recorder, called};

use stage::Stage;
use std::sync::Arc;
use table::{Fairness, Policy};

/// A program of some threads.
#[derive(Clone, Copy)]
pub struct Case {
    /// The name.
    pub name: &'static str,
    /// A description in one sentence.
    pub about: &'static str,
    /// Number of threads, including the main one.
    pub threads: usize,
    /// Number of keys that they lock.
    pub keys: usize,
    /// The table's deadlock policy.
    pub policy: Policy,
    /// The order of grants.
    pub fairness: Fairness,
    /// Number of spin attempts before a request joins the queue.
    pub looks: u32,
    shards: usize,
    body: fn(&Stage),
}

impl Case {
    /// Returns the cases with few threads. All their interleavings can be explored, and their histories checked against
    /// the model.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        bodies::CASES.iter().chain(eventual::CASES).chain(crowded_keys::CASES)
    }

    /// Returns the cases with many threads, which choose their operations at random.
    pub fn crowds() -> impl Iterator<Item = &'static Self> {
        crowds::CROWDS.iter()
    }

    /// Runs the case once on a new table, and returns its history. `begins` first gets the recorder of that history.
    ///
    /// # Panics
    /// If a check fails that the history does not cover.
    pub fn run(&self, bug: Option<Bug>, begins: impl FnOnce(&Arc<Recorder>)) -> History {
        let stage = Stage::new(self, bug);
        begins(stage.recorder());
        (self.body)(&stage);
        stage.is_over();
        stage.recorder().history()
    }
}
