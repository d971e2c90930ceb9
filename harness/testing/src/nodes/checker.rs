//! The interface between a run and its specifications.
//!
//! A specification makes requests, judges each node's outputs, and has a *goal* that the nodes must reach after the faults.

pub(crate) mod commitment;
pub(crate) mod leaders;
pub(crate) mod lock;
pub(crate) mod log;
pub(crate) mod model;
pub(crate) mod own;
pub(crate) mod reads;

use crate::nodes::story::Story;
use log::LogOptions;
use proofmark_base::monitors::Violation;
use proofmark_engine::internal::link::RunPanic;
use std::any::Any;
use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::Location;
use std::sync::Arc;

/// One of the user's statements about the nodes.
pub(crate) struct Specification {
    pub(crate) name: String,
    pub(crate) purpose: Purpose,
    pub(crate) new_checker: Box<NewChecker>,
    /// The place of a condition in the user's test.
    pub(crate) place: Option<&'static Location<'static>>,
}

type NewChecker = dyn Fn(&Cluster, &LogOptions) -> Box<dyn Checker> + Send + Sync;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A log, transactions or a lock.
    Decisions,
    Reads,
    Leaders,
    /// A rule of the user's own, as in `own.rs`. It gets no requests, and a pin refers to it by its name.
    Rule,
    /// A condition that some run must reach.
    Witness,
    Call,
}

/// A specification in one run. Only `crash`, `knows_decision` and `describe` get a node that is down.
#[expect(unused_variables, reason = "the defaults do nothing")]
pub(crate) trait Checker {
    /// Makes a request at a node.
    fn request(&mut self, cluster: &mut Cluster, node: usize, random: u64) -> Checked {
        Ok(())
    }

    /// Judges a node whose outputs have just been taken.
    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        Ok(())
    }

    /// Gets a node that is about to crash before its outputs are taken.
    fn lose_outputs(&mut self, cluster: &mut Cluster, node: usize) {}

    fn crash(&mut self, node: usize) {}

    /// Returns whether a node shows a decided value. A crash ends that, until the node shows the value again.
    fn knows_decision(&self, node: usize) -> bool {
        false
    }

    /// Sets a goal for which earlier decisions do not count.
    fn set_goal(&mut self, choices: GoalChoices) {}

    /// Replaces a goal that was reached by one that needs no requests, and returns whether it has such a goal.
    fn set_idle_goal(&mut self) -> bool {
        false
    }

    /// Returns a number that changes when the nodes come closer to the goal. It changes only finitely often.
    fn progress(&self) -> usize {
        0
    }

    /// Returns whether the goal needs a request at this node. `is_retry_due` says that earlier ones have had their time.
    fn needs_request(&self, cluster: &Cluster, node: usize, is_retry_due: bool) -> bool {
        false
    }

    /// Returns the random number of that request.
    fn random_for_goal(&self) -> u64 {
        0
    }

    /// Returns the failure that it would be to stay in this state for ever. It follows each round of requests.
    fn check_goal(&mut self, cluster: &mut Cluster) -> Checked {
        Ok(())
    }

    /// Returns the failure of a goal that can no longer be reached.
    fn missed_goal(&self) -> Option<Box<Failure>> {
        None
    }

    /// Returns whether the goal counts only if it stays reached.
    fn must_goal_last(&self) -> bool {
        false
    }

    /// Returns a predicate about a node, for the end of a report.
    fn describe(&self, node: usize) -> Option<String> {
        None
    }

    /// Returns how well it knows the state after the crashes of this run.
    fn tracking(&self) -> Tracking {
        Tracking::Exact
    }

    /// Adds what some run must have shown.
    fn witness(&self, witnesses: &mut Witnesses) {}
}

/// The choices for the requests of a goal. They differ between runs, since a bug may block only some requests.
#[derive(Clone, Copy, Default)]
pub(crate) struct GoalChoices {
    /// The random number of the requests.
    pub(crate) random: u64,
    /// The node that coordinates the transactions, unless it declines.
    pub(crate) coordinator: Option<usize>,
}

/// The nodes of a run, and what the checkers have seen of them.
pub(crate) struct Cluster {
    /// The servers and then the clients; `None` for one that is down.
    pub(crate) nodes: Vec<Option<AnyNode>>,
    pub(crate) servers: usize,
    /// Number of nodes that have had inputs since their outputs were taken.
    pub(crate) open_batches: usize,
    /// Number of log entries, decided transactions or acquisitions so far.
    pub(crate) decisions: usize,
    /// The running nodes that believe they lead, in the order of their elections.
    pub(crate) leaders: Vec<usize>,
    /// The signals of the current event, each with its node.
    pub(crate) signals: Vec<(Signal, usize)>,
    pub(crate) story: Story,
}

/// A moment at which a fault is likely to matter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Signal {
    /// A node enters a term, or votes in a transaction.
    Promise,
    Election,
    /// A node is the first to decide something.
    Decision,
    /// A node answers a message with messages to several nodes, as it does when it has heard from a quorum.
    Broadcast,
}

/// The reason why a run has ended early.
#[derive(Clone)]
pub(crate) struct Failure {
    pub(crate) kind: FailureKind,
    pub(crate) rule: String,
    pub(crate) detail: String,
    /// Whether a member has failed to catch up only once the requests had ended.
    pub(crate) is_lag_when_idle: bool,
    /// The file, line and column of a panic.
    pub(crate) place: Option<String>,
    /// Whether it is a panic that the code has caught.
    pub(crate) is_caught_panic: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailureKind {
    /// The events alone break the rule.
    Safety,
    /// The rule applies only after the faults have ended.
    Liveness,
    Panic,
    Hang,
    /// The run cannot be judged.
    Incomplete,
    /// The process has reached its memory limit, for which another run may be to blame.
    Memory,
    /// The search no longer needs the run. No report shows this.
    Cancelled,
}

/// A checker's knowledge of the state, from best to worst.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tracking {
    #[default]
    Exact,
    /// A crash may have undone actions, so several states have been possible.
    Uncertain,
    /// Too many states are possible, so the rest of the run is not judged.
    Lost,
}

/// For each reason to call a test vacuous, whether a run has refuted it.
#[derive(Default)]
pub(crate) struct Witnesses(BTreeMap<String, bool>);

pub(crate) type Checked = Result<(), Box<Failure>>;
pub(crate) type AnyNode = Box<dyn Any>;
pub(crate) type Read<N, T> = Arc<dyn Fn(&mut N) -> T + Send + Sync>;
pub(crate) type Request<N, A = u64, T = ()> = Arc<dyn Fn(&mut N, A) -> T + Send + Sync>;

impl Specification {
    fn new<C: Checker + 'static>(
        name: &str,
        purpose: Purpose,
        new_checker: impl Fn(&Cluster, &LogOptions) -> C + Send + Sync + 'static,
    ) -> Self {
        Self {
            name: name.to_owned(),
            purpose,
            place: None,
            new_checker: Box::new(move |cluster, log| Box::new(new_checker(cluster, log))),
        }
    }
}

impl Cluster {
    pub(crate) fn size(&self) -> usize {
        self.nodes.len()
    }

    pub(crate) fn is_running(&self, node: usize) -> bool {
        self.nodes[node].is_some()
    }

    /// Returns the nodes that get the requests of the specification.
    pub(crate) fn requesters(&self) -> Range<usize> {
        if self.size() > self.servers { self.servers..self.size() } else { 0..self.servers }
    }

    pub(crate) fn erased(&mut self, node: usize) -> &mut dyn Any {
        &mut **self.nodes[node].as_mut().expect("the node is running")
    }

    pub(crate) fn all<N: 'static>(&self) -> Vec<Option<&N>> {
        self.nodes.iter().map(|node| node.as_ref().map(|node| node.downcast_ref().expect(ERASED))).collect()
    }

    fn node<N: 'static>(&mut self, node: usize) -> &mut N {
        typed(self.erased(node))
    }

    fn add_decisions(&mut self, node: usize, count: usize) {
        self.decisions += count;
        self.signals.push((Signal::Decision, node));
    }
}

impl Failure {
    #[expect(clippy::unnecessary_box_returns, reason = "the box keeps the result of each step small")]
    pub(crate) fn new(kind: FailureKind, rule: &str, detail: String) -> Box<Self> {
        Box::new(Self {
            kind,
            rule: rule.to_owned(),
            detail,
            place: None,
            is_lag_when_idle: false,
            is_caught_panic: false,
        })
    }

    pub(crate) fn headline(&self) -> String {
        if matches!(self.kind, FailureKind::Incomplete | FailureKind::Memory) {
            return format!("The `Nodes` test is incomplete: {}", self.detail);
        }
        format!("The nodes violate `{}`: {}", self.rule, self.detail)
    }

    /// Returns whether the run has gone on until the search gave up.
    pub(crate) fn is_endless(&self) -> bool {
        matches!(self.kind, FailureKind::Liveness | FailureKind::Incomplete | FailureKind::Memory)
    }

    /// Returns whether both break the same rule, or panic at the same place.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        // A member that not even requests help must not shrink to one that the test could excuse.
        let has_same_rule = self.rule == other.rule && self.is_lag_when_idle == other.is_lag_when_idle;
        // A panic that `resume_unwind` has passed on has only its text.
        let lacks_place = self.kind == FailureKind::Panic && self.place.is_none();
        let has_same_origin = self.place == other.place && (!lacks_place || self.detail == other.detail);
        self.kind == other.kind && has_same_rule && has_same_origin
    }
}

impl From<Violation> for Box<Failure> {
    fn from(violation: Violation) -> Self {
        Failure::new(FailureKind::Safety, violation.rule(), violation.detail().to_owned())
    }
}

impl From<RunPanic> for Box<Failure> {
    fn from(RunPanic { text, place, is_caught }: RunPanic) -> Self {
        let detail = if is_caught { format!("the code has caught this panic: {text}") } else { text };
        Box::new(Failure { place, is_caught_panic: is_caught, ..*Failure::new(FailureKind::Panic, "no panic", detail) })
    }
}

impl Witnesses {
    pub(crate) fn require(&mut self, is_shown: bool, otherwise: impl Into<String>) {
        *self.0.entry(otherwise.into()).or_default() |= is_shown;
    }

    pub(crate) fn merge(&mut self, other: Self) {
        for (reason, is_shown) in other.0 {
            self.require(is_shown, reason);
        }
    }

    pub(crate) fn missing(&self) -> Vec<&str> {
        self.0.iter().filter(|(_, is_shown)| !**is_shown).map(|(reason, _)| reason.as_str()).collect()
    }
}

/// Restores the type of a node or a storage.
pub(crate) fn typed<T: 'static>(erased: &mut dyn Any) -> &mut T {
    erased.downcast_mut().expect(ERASED)
}

pub(crate) const ERASED: &str = "the builder has erased this type";
