//! Errors of the coordinator.

use super::{InDoubt, ResourceError};
use crate::wal;
use std::path::PathBuf;
use std::sync::OnceLock;

/// A failure of a running coordinator. The message includes the cause.
///
/// A transaction that fails with [`Unknown`](Self::Unknown) may have committed. One that fails in any other way has
/// not, and never will.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// A resource has refused to prepare the transaction, failed or timed out.
    #[error("the transaction is aborted, because `{resource}` did not prepare it: {cause}")]
    #[non_exhaustive]
    Aborted {
        /// Name of the resource.
        resource: String,
        /// The error of [`Resource::prepare`](super::Resource::prepare), a [`WrongIdentity`], or an
        /// [`std::io::Error`] after a timeout or a panic.
        cause: ResourceError,
    },
    /// The coordinator has stopped while the decision to commit may have been on its way to the disk. When it is opened
    /// again, it commits the transaction at all resources or at none.
    #[error("the outcome of the transaction is unknown; open the coordinator again to finish it: {cause}")]
    #[non_exhaustive]
    Unknown {
        /// The reason why it has stopped.
        cause: String,
    },
    /// The coordinator is closed, or its log has failed. It can be opened again.
    #[error("the coordinator has stopped: {cause}")]
    #[non_exhaustive]
    Stopped {
        /// The reason why it has stopped.
        cause: String,
    },
    /// A branch is for a resource that this coordinator was not opened with, or two are for the same resource.
    #[error("the transaction is invalid: {problem}")]
    #[non_exhaustive]
    Invalid {
        /// The mistake.
        problem: String,
    },
    /// [`resolve`](super::Coordinator::resolve) has finished all that it can, but the log does not prove the outcome of
    /// these branches. They stay prepared until someone finishes them at their resources. The coordinator runs on.
    #[error("the log does not prove the outcome of {}; {SETTLE_BY_HAND}", list(branches))]
    #[non_exhaustive]
    InDoubt {
        /// The branches.
        branches: Vec<InDoubt>,
    },
    /// [`resolve`](super::Coordinator::resolve) cannot finish the transactions of a resource, because that reaches
    /// other data. The coordinator runs on with the other resources.
    #[error(transparent)]
    WrongIdentity(WrongIdentity),
}

impl Error {
    pub(super) fn stopped(failure: &OnceLock<String>) -> Self {
        Self::Stopped { cause: failure.get().map_or("it is closed", String::as_str).to_owned() }
    }
}

/// A resource reports another [identity](super::Resource::identity) than the log has for its name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{resource}` must reach {expected}, but {}; {MOVE}", mismatch(found.as_deref()))]
#[non_exhaustive]
pub struct WrongIdentity {
    /// Name of the resource.
    pub resource: String,
    /// The identity in the log.
    pub expected: String,
    /// The identity that the resource reports, if any.
    pub found: Option<String>,
}

/// A failure to open a coordinator. No resource has been called.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// The log is in use or damaged, or the disk has failed.
    #[error("{}", describe(.0))]
    Log(wal::Error),
    /// The directory holds the log of something else, or of a later release.
    #[error("{directory} is not the log of a coordinator of this release: {problem}; choose another directory")]
    #[non_exhaustive]
    Format {
        /// Directory of the log.
        directory: PathBuf,
        /// The part that cannot be read.
        problem: String,
    },
    /// The log has a commit that may be unfinished at a resource that was not given.
    #[error(
        "the log has an unfinished commit for `{resource}`; open it with that resource, then `resolve` and `close`"
    )]
    #[non_exhaustive]
    MissingResource {
        /// Name of the resource.
        resource: String,
    },
    /// The options or the names of the resources are invalid.
    #[error("cannot open the coordinator: {problem}")]
    #[non_exhaustive]
    Invalid {
        /// The mistake.
        problem: String,
    },
}

// The message includes the cause, so that is not also its source.
impl From<wal::Error> for OpenError {
    fn from(error: wal::Error) -> Self {
        Self::Log(error)
    }
}

/// Names the first few branches, and counts the rest.
fn list(branches: &[InDoubt]) -> String {
    let named = branches.iter().take(MAX_NAMED_BRANCHES);
    let named: Vec<_> = named.map(|branch| format!("`{}` at `{}`", branch.transaction, branch.resource)).collect();
    match branches.len() - named.len() {
        0 => named.join(", "),
        others => format!("{} and {others} more that `in_doubt` lists", named.join(", ")),
    }
}

fn mismatch(found: Option<&str>) -> String {
    match found {
        Some(found) => format!("reaches {found}; correct its address, and start again"),
        None => "reports no identity; implement `Resource::identity` for it".to_owned(),
    }
}

/// Returns the message for an error of the log. The log's own advice for damage assumes that it is replicated.
fn describe(error: &wal::Error) -> String {
    let problem = match error {
        wal::Error::Corrupt { path, offset, damage } => {
            format!("{} is corrupt at offset {offset}: {damage}", path.display())
        }
        wal::Error::Missing { path } => format!("{} is missing, or the snapshot.wal that covers it", path.display()),
        _ => return error.to_string(),
    };
    format!("{problem}; the decisions are lost, so finish the prepared transactions by hand, and use a new directory")
}

/// The next step for a branch whose outcome is unknown.
pub(super) const SETTLE_BY_HAND: &str = "if a later copy of the log exists, open that; otherwise commit each such \
                                         branch at its resource if your data shows that its transaction has committed \
                                         at another, and abort it if not";

const MOVE: &str = "if its data has moved on purpose, add the resource under a new name";

const MAX_NAMED_BRANCHES: usize = 8;
