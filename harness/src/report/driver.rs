//! The results of drivers.

use crate::report::Report;
use proofmark_check::source_location::Place;
use proofmark_conform::links::Link;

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

impl Report {
    /// Adds the details of a driver, and its reservations.
    pub fn add_driver(&mut self, name: &str, details: DriverDetails) {
        for clause in &details.reservations {
            self.add_reservation_about(name, format!("in {name}, {}: {clause}", Link::ModelDrivenTests.name()));
        }
        self.drivers.insert(name.to_owned(), details);
    }
}
