//! The errors of the code under test.

use std::fmt::{self, Debug, Display};
use std::panic::Location;

/// The result of the closures of a [`Driver`](crate::driver::Driver).
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Any error, with the place of the `?` that has returned it.
///
/// Every type that implements `Debug` converts into it. For that reason, it cannot implement `Debug` itself.
#[derive(Clone)]
pub struct Error {
    pub(super) text: String,
    /// Absent if crash points have made the error from another failure.
    pub(super) place: Option<&'static Location<'static>>,
}

impl<E: Debug> From<E> for Error {
    #[track_caller]
    fn from(error: E) -> Self {
        Self { text: format!("{error:?}"), place: Some(Location::caller()) }
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place {
            Some(place) => write!(f, "{} ({place})", self.text),
            None => f.write_str(&self.text),
        }
    }
}
