//! Remarks that qualify the result of a run, for which a [`Report`](crate::Report) has no fields.

use crate::files::Files;
use proofmark_check::source_location::Place;
use proofmark_conform::links::Link;
use std::collections::BTreeMap;

/// The reservations that the command line prints. Each format of a report shows all of them.
#[derive(Clone, Debug, Default)]
pub struct Reservations {
    /// The checks that the options of the run have excluded, such as `3 larger bounds`.
    pub(crate) left_out: Vec<String>,
    others: Vec<Reservation>,
    /// The details of each driver that ran, by its name.
    pub(crate) drivers: BTreeMap<String, DriverDetails>,
    /// The saved failures in the report's directory.
    pub(crate) files: Files,
}

/// The parts of a driver's result that other links lack.
#[derive(Clone, Debug)]
pub struct DriverDetails {
    /// The place of `drive!`.
    pub place: Place,
    /// The seed of the tour and the walks.
    pub seed: u64,
    /// The transitions and runs in words, such as `9 of 13 transitions, 40 runs`.
    pub coverage: String,
    /// Whether the tour was complete.
    pub is_complete: bool,
    /// Clauses about what was not tested.
    pub reservations: Vec<String>,
    /// The reason for any verdict but *conforms*: a clause, and perhaps lines of advice.
    pub reason: Option<String>,
    /// The differences and the steps of a failed run, as a test prints them.
    pub failure: Option<String>,
}

#[derive(Clone, Debug)]
struct Reservation {
    /// The model or system that it concerns; `None` for the whole run.
    subject: Option<String>,
    clause: String,
}

/// Returns the saved failures to which a report links.
pub fn files_of(reservations: &mut Reservations) -> &mut Files {
    &mut reservations.files
}

impl Reservations {
    /// Adds checks that the options of the run have excluded.
    pub fn leave_out(&mut self, checks: &[String]) {
        self.left_out.extend_from_slice(checks);
    }

    /// Adds a clause about the whole run.
    pub fn add(&mut self, clause: String) {
        self.others.push(Reservation { subject: None, clause });
    }

    /// Adds a clause about a model or system. The pages of the others omit it.
    pub fn add_about(&mut self, subject: &str, clause: String) {
        self.others.push(Reservation { subject: Some(subject.to_owned()), clause });
    }

    /// Adds the details of a driver, and its reservations.
    pub fn add_driver(&mut self, name: &str, details: DriverDetails) {
        for clause in &details.reservations {
            self.add_about(name, format!("in {name}, {}: {clause}", Link::ModelDrivenTests.name()));
        }
        self.drivers.insert(name.to_owned(), details);
    }

    /// Returns the reservations about the whole run and about these subjects.
    pub(crate) fn about(&self, subjects: &[&Option<String>]) -> Self {
        let mut selected = self.clone();
        selected.others.retain(|other| other.subject.is_none() || subjects.contains(&&other.subject));
        selected
    }

    /// Returns the clauses, without the checks that were left out.
    pub(crate) fn clauses(&self) -> impl Iterator<Item = &str> {
        self.others.iter().map(|other| other.clause.as_str())
    }
}
