//! The errors of the code under test.

use std::fmt::{self, Debug, Display};
use std::panic::Location;

/// The result of the closures of a [`Driver`](crate::driver::Driver).
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Any error, with the place of the `?` that has returned it.
///
/// Every type that implements `Debug` converts into it. For that reason, it cannot implement `Debug` itself.
pub struct Error {
    text: String,
    place: &'static Location<'static>,
}

impl<E: Debug> From<E> for Error {
    #[track_caller]
    fn from(error: E) -> Self {
        Self { text: format!("{error:?}"), place: Location::caller() }
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.text, self.place)
    }
}
