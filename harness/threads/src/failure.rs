//! A scenario that has not passed, and the kind of its verdict. A child process sends these to its parent.

use crate::schedule::Schedule;
use crate::timeline::Timeline;
use proofmark_engine::internal::page::Written;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub kind: Kind,
    pub text: String,
    pub evidence: Box<Evidence>,
    /// The schedule of the failing execution.
    pub schedule: Option<Schedule>,
    /// The place of a panic, the lines at which a traced execution has switched threads, or else the operations to blame.
    /// They tell one bug from another of its kind.
    pub causes: BTreeSet<String>,
    /// The place of a write whose pause has caused the failure. The search then starts again without that pause.
    pub blocking_write: Option<String>,
    /// The new files that the text names.
    pub written: Written,
    /// Whether the text says that the explorer's threads share their thread-locals.
    pub blames_thread_locals: bool,
}

/// The facts about a failing execution that its report and its page show.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Evidence {
    /// Number of the execution in its pass.
    pub execution: Option<u64>,
    /// Its number among all of its process.
    pub part_of_output: Option<u64>,
    /// The text that it has printed, if the job records that.
    pub output: String,
    pub timeline: Option<Timeline>,
    /// The calls to which the failure is due, each with a few words that say why.
    pub blamed: BTreeMap<usize, String>,
    /// The file, line and column of a panic.
    pub place: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Kind {
    NotLinearizable,
    Race,
    LostWakeup,
    Deadlock,
    /// All threads are blocked, but one waits with a timeout, which the explorer ignores.
    TimedWait,
    Leak,
    Panic,
    Abort,
    Hang,
    /// The failure proves no bug, but its schedule is worth showing, as for threads that seem to run for ever.
    Undecided,
    Incomplete,
    /// The trace shows that the explorer has caused the failure.
    Unmodelled,
    Vacuous,
    Unusable,
}

impl Failure {
    pub(crate) fn new(kind: Kind, text: impl Into<String>) -> Self {
        Self {
            kind,
            text: text.into(),
            evidence: Box::default(),
            schedule: None,
            causes: BTreeSet::new(),
            blocking_write: None,
            written: Written::Nothing,
            blames_thread_locals: false,
        }
    }

    pub(crate) fn timeout() -> Self {
        Self::new(Kind::Incomplete, "the search has reached its `time_limit`")
    }

    /// Returns the text, followed by the table of the execution.
    pub(crate) fn with_table(&self) -> String {
        match &self.evidence.timeline {
            Some(timeline) => format!("{}\n\n{}", self.text, timeline.table()),
            None => self.text.clone(),
        }
    }

    pub(crate) fn blaming(mut self, calls: BTreeMap<usize, String>) -> Self {
        self.evidence.blamed = calls;
        self
    }

    pub(crate) fn with_timeline(mut self, timeline: Timeline) -> Self {
        self.evidence.timeline = Some(timeline);
        self
    }

    pub(crate) fn caused_by(self, causes: impl IntoIterator<Item = String>) -> Self {
        Self { causes: causes.into_iter().collect(), ..self }
    }
}

impl Kind {
    pub(crate) fn verdict(self) -> &'static str {
        match self {
            Kind::NotLinearizable => "is not linearizable",
            Kind::Race => "has a data race",
            Kind::LostWakeup => "loses a wakeup",
            Kind::Deadlock => "deadlocks",
            Kind::Leak => "leaks",
            Kind::Panic => "panics",
            Kind::Abort => "aborts",
            Kind::Hang | Kind::Undecided | Kind::Incomplete | Kind::TimedWait | Kind::Unmodelled => "is incomplete",
            Kind::Vacuous => "is vacuous",
            Kind::Unusable => "cannot run",
        }
    }

    /// Returns the name of the broken rule, for a saved file.
    pub(crate) fn rule(self) -> &'static str {
        match self {
            Kind::NotLinearizable => "linearizability",
            Kind::Race => "no data race",
            Kind::LostWakeup => "no lost wakeup",
            Kind::Deadlock => "no deadlock",
            Kind::Leak => "no leak",
            Kind::Panic => "no panic",
            Kind::Abort => "no abort",
            Kind::Hang => "no hang",
            _ => "a result for each scenario",
        }
    }

    /// Returns the place of a failure in a report that has several. The worst have the lowest.
    pub(crate) fn rank(self) -> u8 {
        match self {
            Kind::Abort | Kind::Race | Kind::Panic => 0,
            Kind::Deadlock | Kind::LostWakeup => 1,
            Kind::Leak => 2,
            Kind::NotLinearizable => 3,
            _ => 4,
        }
    }

    /// Returns whether a failure is hardly ever intended, unlike a wrong result or a deferred drop.
    pub(crate) fn is_severe(self) -> bool {
        self.rank() < Kind::Leak.rank()
    }

    /// Returns whether a failure is shrunk and gets a pin.
    pub(crate) fn is_bug(self) -> bool {
        !matches!(
            self,
            Kind::Hang | Kind::Incomplete | Kind::TimedWait | Kind::Unmodelled | Kind::Vacuous | Kind::Unusable
        )
    }
}
