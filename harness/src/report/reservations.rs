//! Remarks that qualify the results of a run.

use crate::report::Report;

/// A remark that qualifies a result.
#[derive(Clone, Debug)]
pub struct Reservation {
    /// The model or system that it concerns; `None` for the whole run.
    pub subject: Option<String>,
    /// The remark, as a clause.
    pub clause: String,
}

impl Report {
    /// Adds a reservation about the whole run.
    pub fn add_reservation(&mut self, clause: String) {
        self.reservations.push(Reservation { subject: None, clause });
    }

    /// Adds a reservation about a model or system. The pages of the others omit it.
    pub fn add_reservation_about(&mut self, subject: &str, clause: String) {
        self.reservations.push(Reservation { subject: Some(subject.to_owned()), clause });
    }
}
