//! The promises of a resource, and the report of a broken one.

use std::fmt;

#[derive(Clone, Copy)]
pub(super) enum Promise {
    /// Not a promise of the resource: the user's own functions work.
    Setup,
    Prepares,
    Hides,
    Refuses,
    Lists,
    ListsOnlyPrepared,
    Commits,
    CommitsOnce,
    Aborts,
    IgnoresUnprepared,
    SurvivesDrops,
    Isolates,
    FinishesDespiteWaiters,
    PreparesDurably,
    CommitsDurably,
    AbortsDurably,
    KeepsIdentity,
}

impl Promise {
    fn text(self) -> &'static str {
        match self {
            Self::Setup => "the functions given to the test must succeed",
            Self::Prepares => "`prepare` accepts valid work while no other transaction is running",
            Self::Hides => "`prepare` does not show the work",
            Self::Refuses => "`prepare` fails, and leaves nothing, if the work cannot be committed",
            Self::Lists => "`prepared` lists each prepared transaction by its full name",
            Self::ListsOnlyPrepared => "`prepared` lists no finished transaction",
            Self::Commits => "`commit` shows the work of a prepared transaction",
            Self::CommitsOnce => "a repeated `commit` succeeds, and changes nothing",
            Self::Aborts => "`abort` discards the work of a prepared transaction",
            Self::IgnoresUnprepared => {
                "if a transaction is not prepared, `abort` succeeds, and neither it nor `commit` changes anything"
            }
            Self::SurvivesDrops => "a call that is dropped takes effect wholly or not at all",
            Self::Isolates => "concurrent transactions each get their own outcome",
            Self::FinishesDespiteWaiters => "transactions that wait do not block `commit`, `abort` or `prepared`",
            Self::PreparesDurably => "a prepared transaction survives a restart",
            Self::CommitsDurably => "a commit survives a restart",
            Self::AbortsDurably => "an abort survives a restart",
            Self::KeepsIdentity => "`identity` stays the same after a restart",
        }
    }
}

pub(super) struct Violation {
    pub(super) promise: Promise,
    pub(super) problem: String,
    /// The calls of the current check, with their results.
    pub(super) calls: Vec<String>,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let title = if matches!(self.promise, Promise::Setup) { "the test cannot run" } else { "broken promise" };
        write!(f, "{title}: {}\n  {}", self.promise.text(), self.problem)?;

        let omitted = self.calls.len().saturating_sub(MAX_CALLS);
        if !self.calls.is_empty() {
            f.write_str("\nafter these calls:")?;
        }
        if omitted > 0 {
            write!(f, "\n  ... {omitted} earlier calls")?;
        }
        self.calls[omitted..].iter().try_for_each(|call| write!(f, "\n  {call}"))
    }
}

const MAX_CALLS: usize = 20;
