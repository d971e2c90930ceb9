//! The workloads of transactions.

use super::{Options, Request, Workload, integer, step};
use crate::Rng;
use crate::run::FinalReads;
use proofmark_history::objects::{self, Model};
use proofmark_history::transactions::{self, Consistency};
use proofmark_history::{CheckResult, HistoryError, Limits, RecordedHistory, Value, durability};

/// Returns a workload of transactions on lists, which must have a level of consistency. The value of `txn` is a list of
/// steps, each `[append KEY VALUE]` or `[r KEY nil]`. It returns the steps with the lists that were read.
pub fn list_append(level: Consistency) -> impl Workload {
    Transactions::new(Objects::Lists, &Options::at_level(level))
}

/// Like [`list_append`], with registers and the step `[w KEY VALUE]`.
pub fn rw_register(level: Consistency) -> impl Workload {
    Transactions::new(Objects::Registers, &Options::at_level(level))
}

/// Like [`rw_register`], with the keys 0 to 3. The transactions must be linearizable.
pub fn multi_register() -> impl Workload {
    Transactions::new(Objects::MultiRegister, &Options::default())
}

pub(super) struct Transactions {
    objects: Objects,
    options: Options,
    /// Number of keys that are in use at a time. A plan can make it lower than the option.
    keys: u64,
    written: i64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Objects {
    Lists,
    Registers,
    MultiRegister,
}

impl Transactions {
    pub(super) fn new(objects: Objects, options: &Options) -> Self {
        Self { objects, options: options.clone(), keys: options.key_count(), written: 0 }
    }

    fn draw_size(&self, rng: &mut Rng) -> u64 {
        let (least, most) = self.options.steps().into_inner();
        least + rng.below(most - least + 1)
    }

    fn key(&self, rng: &mut Rng) -> i64 {
        self.first_key() + integer(rng.below(self.keys))
    }

    /// Returns the lowest key in use. It rises, so that the lists stay short.
    fn first_key(&self) -> i64 {
        if self.objects == Objects::MultiRegister { 0 } else { self.written / integer(self.options.writes_per_key) }
    }
}

impl Workload for Transactions {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        let steps = (0..self.draw_size(rng)).map(|_| {
            let key = self.key(rng);
            if rng.one_in(2) {
                return step("r", key, Value::NIL);
            }
            self.written += 1;
            step(if self.objects == Objects::Lists { "append" } else { "w" }, key, self.written.into())
        });
        Request::new("txn", Value::NIL, Value::list(steps))
    }

    fn generate_read(&mut self, _: usize, rng: &mut Rng) -> Option<Request> {
        let steps = (0..self.draw_size(rng)).map(|_| step("r", self.key(rng), Value::NIL));
        Some(Request::new("txn", Value::NIL, Value::list(steps)))
    }

    /// Most anomalies of transactions need two keys, so two stay in use.
    fn use_one_key(&mut self) {
        self.keys = self.keys.min(2);
    }

    fn final_requests(&self) -> Vec<Request> {
        let reads = (0..self.first_key() + integer(self.options.key_count())).map(|key| step("r", key, Value::NIL));
        vec![Request::new("txn", Value::NIL, Value::list(reads))]
    }

    fn final_reads(&self) -> FinalReads {
        // An accepted anomaly may be a stale read, which must then not count as a lost write.
        let is_fresh =
            self.options.consistency.implies(Consistency::StrongSnapshotIsolation) && !self.options.accepts_anomalies;
        match self.objects {
            Objects::MultiRegister => FinalReads::Unmarked,
            _ if is_fresh => FinalReads::Fresh,
            Objects::Lists => FinalReads::Lagging(durability::Objects::Lists),
            Objects::Registers => FinalReads::Lagging(durability::Objects::Registers),
        }
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        let workload = match self.objects {
            Objects::Lists => transactions::Workload::ListAppend,
            Objects::Registers => transactions::Workload::RwRegister,
            Objects::MultiRegister => {
                return objects::check(history, Model::MultiRegister, &objects::Options::default(), limits);
            }
        };
        transactions::check(history, workload, self.options.consistency, &self.options.rules, limits)
    }
}
