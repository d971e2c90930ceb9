//! The table of workloads, and that of their functions.
//!
//! A new workload implements [`Workload`], with its generator, its final requests and its checker, and gets a row in
//! `WORKLOADS`. Tools know workloads only through that trait and these tables.

use super::{Accumulator, Workload};
use proofmark_history::Value;
use proofmark_history::invariants::Invariant;
use proofmark_history::transactions::Consistency;

/// A workload's name and options, as a user gives them.
///
/// ```
/// use proofmark_scenario::workload::Selection;
///
/// let mut selection = Selection::new("list-append").unwrap();
/// selection.set("consistency", "snapshot-isolation").unwrap();
/// assert_eq!(selection.build().final_requests()[0].function, "txn");
/// assert_eq!(selection.set("linearizable", "true").unwrap_err(), "`list-append` has no option `linearizable`");
/// ```
#[derive(Clone, Debug)]
pub struct Selection {
    row: &'static Row,
    consistency: Consistency,
    linearizable: bool,
    negative_balances: bool,
}

#[derive(Debug)]
struct Row {
    name: &'static str,
    options: &'static [&'static str],
    build: Build,
}

type Build = fn(&Selection) -> Box<dyn Workload + Send>;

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
        Some(Self { row, consistency: Consistency::Serializable, linearizable: false, negative_balances: false })
    }

    /// Returns the name.
    pub fn name(&self) -> &'static str {
        self.row.name
    }

    /// Returns the names of the workload's options.
    pub fn options(&self) -> &'static [&'static str] {
        self.row.options
    }

    /// Sets an option.
    ///
    /// # Errors
    /// If the workload has no such option, or the option no such value.
    pub fn set(&mut self, option: &str, value: &str) -> Result<(), String> {
        let flag = || value.parse().map_err(|_| format!("`{option}` is true or false, not `{value}`"));
        match self.options().iter().find(|&&known| known == option) {
            None => return Err(format!("`{}` has no option `{option}`", self.name())),
            Some(&"linearizable") => self.linearizable = flag()?,
            Some(&"negative_balances") => self.negative_balances = flag()?,
            Some(_) => {
                let levels = Consistency::ALL.map(Consistency::name).join(", ");
                let level = Consistency::ALL.into_iter().find(|level| level.name() == value);
                self.consistency = level.ok_or_else(|| format!("there is no level `{value}`; use one of {levels}"))?;
            }
        }
        Ok(())
    }

    /// Returns the workload for one run.
    pub fn build(&self) -> Box<dyn Workload + Send> {
        (self.row.build)(self)
    }
}

const WORKLOADS: &[Row] = &[
    row("register", &[], |_| Box::new(super::register())),
    row("cas-register", &[], |_| Box::new(super::cas_register())),
    row("multi-register", &[], |_| Box::new(super::multi_register())),
    row("kv", &[], |_| Box::new(super::kv())),
    row("queue", &[], |_| Box::new(super::queue())),
    row("set", &["linearizable"], |it| Box::new(long_running_set(it.linearizable))),
    row("counter", &[], |_| Box::new(super::counter())),
    row("bank", &["negative_balances"], |it| Box::new(super::bank(it.negative_balances))),
    row("unique-ids", &[], |_| Box::new(super::unique_ids())),
    row("long-fork", &[], |_| Box::new(super::long_fork())),
    row("list-append", &["consistency"], |it| Box::new(super::list_append(it.consistency))),
    row("rw-register", &["consistency"], |it| Box::new(super::rw_register(it.consistency))),
    row("lock", &[], |_| Box::new(super::lock())),
    row("fenced-lock", &[], |_| Box::new(super::fenced_lock())),
];

/// Returns the value that a function of these workloads needs as its result.
pub fn returns(function: &str) -> Returns {
    match function {
        "read" | "dequeue" | "txn" => Returns::Integers,
        "get" | "generate" => Returns::Anything,
        _ => Returns::Nothing,
    }
}

/// Returns whether a request is an update. Other requests can succeed while the system is down, so they prove little.
pub fn is_update(function: &str, argument: &Value) -> bool {
    let writes = |step: &Value| step.as_tuple().is_some_and(|[function, _, _]| function.as_text() != Some("r"));
    match function {
        "read" | "get" | "hold" | "release" => false,
        "txn" => argument.as_mixed_list().is_some_and(|steps| steps.iter().any(writes)),
        _ => true,
    }
}

const fn row(name: &'static str, options: &'static [&'static str], build: Build) -> Row {
    Row { name, options, build }
}

fn long_running_set(is_linearizable: bool) -> Accumulator {
    let mut set = Accumulator { thins_reads: true, ..Accumulator::new(Invariant::SetFull) };
    set.options.linearizable = is_linearizable;
    set
}
