//! Chooses a workload by its name.

use super::{Accumulator, Workload};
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
    name: &'static str,
    consistency: Consistency,
    linearizable: bool,
    negative_balances: bool,
}

impl Selection {
    /// The names of all workloads.
    pub const NAMES: &[&str] = &[
        "register",
        "cas-register",
        "multi-register",
        "kv",
        "queue",
        "set",
        "counter",
        "bank",
        "unique-ids",
        "long-fork",
        "list-append",
        "rw-register",
        "lock",
        "fenced-lock",
    ];

    /// Returns the workload of a name with its default options, or `None` if there is no such workload.
    pub fn new(name: &str) -> Option<Self> {
        let name = Self::NAMES.iter().find(|&&known| known == name)?;
        Some(Self { name, consistency: Consistency::Serializable, linearizable: false, negative_balances: false })
    }

    /// Returns the name.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the names of the workload's options.
    pub fn options(&self) -> &'static [&'static str] {
        match self.name {
            "list-append" | "rw-register" => &["consistency"],
            "set" => &["linearizable"],
            "bank" => &["negative_balances"],
            _ => &[],
        }
    }

    /// Sets an option.
    ///
    /// # Errors
    /// If the workload has no such option, or the option no such value.
    pub fn set(&mut self, option: &str, value: &str) -> Result<(), String> {
        let flag = || value.parse().map_err(|_| format!("`{option}` is true or false, not `{value}`"));
        match self.options().iter().find(|&&known| known == option) {
            None => return Err(format!("`{}` has no option `{option}`", self.name)),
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
        match self.name {
            "register" => Box::new(super::register()),
            "cas-register" => Box::new(super::cas_register()),
            "multi-register" => Box::new(super::multi_register()),
            "kv" => Box::new(super::kv()),
            "queue" => Box::new(super::queue()),
            "set" => {
                let mut set = Accumulator { thins_reads: true, ..Accumulator::new(Invariant::SetFull) };
                set.options.linearizable = self.linearizable;
                Box::new(set)
            }
            "counter" => Box::new(super::counter()),
            "bank" => Box::new(super::bank(self.negative_balances)),
            "unique-ids" => Box::new(super::unique_ids()),
            "long-fork" => Box::new(super::long_fork()),
            "list-append" => Box::new(super::list_append(self.consistency)),
            "rw-register" => Box::new(super::rw_register(self.consistency)),
            "lock" => Box::new(super::lock()),
            "fenced-lock" => Box::new(super::fenced_lock()),
            name => unreachable!("`{name}` is not among the names"),
        }
    }
}
