//! The table of workloads, and that of their functions.
//!
//! A new workload implements [`Workload`], with its generator, its final requests and its checker, and gets a row in
//! `WORKLOADS`. Tools know workloads only through that trait and these tables.

use super::messages::Logs;
use super::simple::{Bank, LongFork, Strings};
use super::transactions::{Objects, Transactions};
use super::{Accumulator, Options, Registers, Workload};
use proofmark_history::Value;
use proofmark_history::invariants::Invariant;

/// A workload's name and options, as a user gives them.
///
/// ```
/// use proofmark_scenario::workload::Selection;
///
/// let mut selection = Selection::new("list-append").unwrap();
/// selection.set("consistency", "snapshot-isolation").unwrap();
/// selection.set("max_steps", "8").unwrap();
/// assert_eq!(selection.build().final_requests()[0].function, "txn");
/// assert_eq!(selection.set("linearizable", "true").unwrap_err(), "`list-append` has no option `linearizable`");
/// ```
#[derive(Clone, Debug)]
pub struct Selection {
    row: &'static Row,
    options: Options,
}

#[derive(Debug)]
struct Row {
    name: &'static str,
    options: &'static [&'static str],
    /// The least value of the option `keys`.
    fewest_keys: u64,
    build: Build,
}

type Build = fn(&Options) -> Box<dyn Workload + Send>;

/// The value that a client must return when an operation succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Returns {
    /// None is needed.
    Nothing,
    /// A value in which all numbers are integers.
    Integers,
    /// Any value.
    Anything,
}

impl Selection {
    /// The names of all workloads.
    pub const NAMES: &[&str] = &{
        let mut names = [""; WORKLOADS.len()];
        let mut index = 0;
        while index < names.len() {
            names[index] = WORKLOADS[index].name;
            index += 1;
        }
        names
    };

    /// Returns the workload of a name with its default options, or `None` if there is no such workload.
    pub fn new(name: &str) -> Option<Self> {
        let row = WORKLOADS.iter().find(|row| row.name == name)?;
        Some(Self { row, options: Options::default() })
    }

    /// Returns the name.
    pub fn name(&self) -> &'static str {
        self.row.name
    }

    /// Returns the names of the workload's options.
    pub fn options(&self) -> &'static [&'static str] {
        self.row.options
    }

    /// Sets an option. docs/reference/workloads.md lists the options and their limits.
    ///
    /// # Errors
    /// If the workload has no such option, or the option no such value.
    pub fn set(&mut self, option: &str, value: &str) -> Result<(), String> {
        if !self.options().contains(&option) {
            return Err(format!("`{}` has no option `{option}`", self.name()));
        }
        self.options.set(option, value, self.row.fewest_keys)
    }

    /// Returns the workload for one run.
    pub fn build(&self) -> Box<dyn Workload + Send> {
        (self.row.build)(&self.options)
    }
}

const WORKLOADS: &[Row] = &[
    row("register", &["keys"], |it| Box::new(Registers::new(it))),
    row("cas-register", &["keys"], |it| Box::new(Registers::with_cas(it))),
    row("multi-register", &["keys", "min_steps", "max_steps"], |it| {
        Box::new(Transactions::new(Objects::MultiRegister, it))
    }),
    row("kv", &["keys"], |it| Box::new(Strings::new(it))),
    row("queue", &[], |_| Box::new(super::queue())),
    row("total-queue", &[], |_| Box::new(super::total_queue())),
    row("kafka", &["keys", "writes_per_key"], |it| Box::new(Logs::new(it))),
    row("set", &["linearizable"], |it| Box::new(long_running_set(it.linearizable))),
    row("broadcast", &[], |_| Box::new(super::broadcast())),
    row("counter", &["linearizable"], |it| Box::new(counter(it.linearizable))),
    Row { fewest_keys: 2, ..row("bank", &["negative_balances", "keys"], |it| Box::new(Bank::new(it))) },
    row("unique-ids", &[], |_| Box::new(super::unique_ids())),
    Row { fewest_keys: 2, ..row("long-fork", &["keys"], |it| Box::new(LongFork::new(it))) },
    row("list-append", OF_TRANSACTIONS, |it| Box::new(Transactions::new(Objects::Lists, it))),
    row("rw-register", OF_TRANSACTIONS, |it| Box::new(Transactions::new(Objects::Registers, it))),
    row("lock", &[], |_| Box::new(super::lock())),
    row("fenced-lock", &[], |_| Box::new(super::fenced_lock())),
];

const OF_TRANSACTIONS: &[&str] =
    &["consistency", "linearizable_keys", "accept", "keys", "min_steps", "max_steps", "writes_per_key"];

/// Returns the value that a function of these workloads needs as its result.
pub fn returns(function: &str) -> Returns {
    match function {
        "read" | "dequeue" | "drain" | "send" | "poll" | "txn" => Returns::Integers,
        "get" | "generate" => Returns::Anything,
        _ => Returns::Nothing,
    }
}

/// Returns whether a request is an update. Other requests can succeed while the system is down, so they prove little.
pub fn is_update(function: &str, argument: &Value) -> bool {
    let writes = |step: &Value| step.as_tuple().is_some_and(|[function, _, _]| function.as_text() != Some("r"));
    match function {
        "read" | "get" | "poll" | "rewind" | "hold" | "release" => false,
        "txn" => argument.as_mixed_list().is_some_and(|steps| steps.iter().any(writes)),
        _ => true,
    }
}

const fn row(name: &'static str, options: &'static [&'static str], build: Build) -> Row {
    Row { name, options, fewest_keys: 1, build }
}

fn counter(is_linearizable: bool) -> Accumulator {
    let mut counter = Accumulator::new(Invariant::Counter);
    counter.options.linearizable = is_linearizable;
    counter
}

fn long_running_set(is_linearizable: bool) -> Accumulator {
    let mut set = Accumulator { thins_reads: true, ..Accumulator::new(Invariant::SetFull) };
    set.options.linearizable = is_linearizable;
    set
}
