//! The calls to one resource, and the transactions that it may hold.

use super::catalog::{Catalog, Origin};
use super::error::SETTLE_BY_HAND;
use super::identity::IdentityGuard;
use super::recovered::Listing;
use super::resource::{Call, Named, Prepare};
use super::{ResourceError, WrongIdentity};
use crate::two_phase::{Decision, TransactionId};
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;
use std::{io, mem};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// The coordinator's view of one resource. It has at most one call for each transaction, and one listing.
pub(super) struct Link {
    node: NodeId,
    pub(super) target: Named,
    guard: Arc<IdentityGuard>,
    catalog: Arc<Catalog>,
    timeout: Duration,
    unfinished: BTreeMap<TransactionId, Unfinished>,
    /// While a listing runs, the transactions that have been finished since it began. It may still show them.
    finished_during_listing: Option<BTreeSet<TransactionId>>,
    /// The round in which the last successful listing began.
    pub(super) listed_round: Option<u64>,
    /// The names in that listing that this coordinator must not finish.
    pub(super) foreign: BTreeSet<String>,
    /// The names in that listing whose outcome the log does not prove. Those of an unknown run are also foreign.
    pub(super) unknown: BTreeSet<String>,
    /// Whether the last listing has failed. Only changes are logged.
    is_absent: bool,
    /// The round in which the last listing began, and its error, if it has found another identity.
    wrong_identity: Option<(u64, WrongIdentity)>,
}

#[derive(Default)]
struct Unfinished {
    /// Whether this run has asked the resource to prepare it.
    is_asked: bool,
    /// Whether the resource has said that it is prepared, by a vote or in a listing.
    is_prepared: bool,
    decision: Option<Decision>,
    has_call: bool,
}

/// The result of a call to a resource.
pub(super) enum Answer {
    Vote { node: NodeId, transaction: TransactionId, result: Result<(), Failure> },
    Finish { node: NodeId, transaction: TransactionId, decision: Decision, result: Result<(), Failure> },
    Listing { node: NodeId, round: u64, result: Result<Vec<String>, Failure> },
}

/// A call that has not succeeded. It may still take effect.
pub(super) struct Failure {
    pub(super) cause: ResourceError,
    pub(super) is_timeout: bool,
}

pub(super) type Calls = JoinSet<Answer>;

impl Link {
    pub(super) fn new(
        node: NodeId,
        target: Named,
        guard: Arc<IdentityGuard>,
        catalog: Arc<Catalog>,
        timeout: Duration,
    ) -> Self {
        Self {
            node,
            target,
            guard,
            catalog,
            timeout,
            unfinished: BTreeMap::new(),
            finished_during_listing: None,
            listed_round: None,
            foreign: BTreeSet::new(),
            unknown: BTreeSet::new(),
            is_absent: false,
            wrong_identity: None,
        }
    }

    pub(super) fn prepare(&mut self, transaction: TransactionId, work: Prepare, deadline: Instant, calls: &mut Calls) {
        self.unfinished.insert(transaction, Unfinished { is_asked: true, has_call: true, ..Unfinished::default() });
        let node = self.node;
        let call = self.guard.before_prepare(work(self.catalog.name(transaction, node)));
        calls.spawn(async move { Answer::Vote { node, transaction, result: guarded(call, deadline).await } });
    }

    /// Takes the result of a prepare. If the transaction was aborted meanwhile, the resource is told now.
    pub(super) fn handle_vote(&mut self, transaction: TransactionId, is_yes: bool, calls: &mut Calls) {
        let Some(unfinished) = self.unfinished.get_mut(&transaction) else { return };
        unfinished.has_call = false;
        unfinished.is_prepared |= is_yes;
        if let Some(decision) = unfinished.decision {
            self.finish(transaction, decision, calls);
        }
    }

    /// Tells the resource an outcome, unless a call for the transaction is running.
    pub(super) fn finish(&mut self, transaction: TransactionId, decision: Decision, calls: &mut Calls) {
        if decision == Decision::Commit {
            // After a restart, only the log knows of the transaction.
            self.unfinished.entry(transaction).or_default().is_prepared = true;
        }
        let Some(unfinished) = self.unfinished.get_mut(&transaction) else { return };
        unfinished.decision = Some(decision);
        if unfinished.has_call {
            return;
        }
        unfinished.has_call = true;

        let node = self.node;
        let resource = Arc::clone(&self.target.resource);
        let name = self.catalog.name(transaction, node);
        let call = self.guard.before_finish(match decision {
            Decision::Commit => resource.commit(name),
            Decision::Abort => resource.abort(name),
        });
        let deadline = Instant::now() + self.timeout;
        calls.spawn(
            async move { Answer::Finish { node, transaction, decision, result: guarded(call, deadline).await } },
        );
    }

    /// Takes the result of a commit or an abort. After a failure, the core repeats it at the next listing.
    pub(super) fn handle_finish(&mut self, transaction: TransactionId, result: &Result<(), Failure>) {
        let Some(unfinished) = self.unfinished.get_mut(&transaction) else { return };
        unfinished.has_call = false;
        match result {
            Ok(()) => {
                self.unfinished.remove(&transaction);
                if let Some(finished) = &mut self.finished_during_listing {
                    finished.insert(transaction);
                }
            }
            // Otherwise each transaction that fails because the resource is absent would take memory.
            Err(_) if !unfinished.is_prepared => drop(self.unfinished.remove(&transaction)),
            Err(_) if self.is_absent => {}
            Err(Failure { cause, .. }) => {
                let transaction = self.catalog.name(transaction, self.node);
                tracing::warn!(resource = &*self.target.name, transaction, %cause, "cannot finish a transaction yet");
            }
        }
    }

    /// Asks the resource for its prepared transactions, unless a listing is running.
    pub(super) fn list(&mut self, round: u64, calls: &mut Calls) {
        if self.finished_during_listing.is_some() {
            return;
        }
        self.finished_during_listing = Some(BTreeSet::new());

        let node = self.node;
        let call = self.guard.before_listing(Arc::clone(&self.target.resource).prepared());
        let deadline = Instant::now() + self.timeout;
        calls.spawn(async move { Answer::Listing { node, round, result: guarded(call, deadline).await } });
    }

    /// Takes the result of a listing, and returns this log's transactions in it if it has succeeded.
    pub(super) fn handle_listing(
        &mut self,
        round: u64,
        result: Result<Vec<String>, Failure>,
        is_unknown: impl Fn(TransactionId) -> bool,
    ) -> Option<Listing> {
        let finished = self.finished_during_listing.take().unwrap_or_default();
        self.record_presence(round, result.as_ref().err().map(|failure| &failure.cause));
        let names = result.ok()?;
        self.listed_round = Some(round);

        let reported = mem::take(&mut self.unknown);
        let mut listing = self.classify(names);
        listing.own.retain(|transaction| !finished.contains(transaction));
        for transaction in listing.own.extract_if(.., |&transaction| is_unknown(transaction)) {
            self.unknown.insert(self.catalog.name(transaction, self.node));
        }
        for transaction in self.unknown.difference(&reported) {
            tracing::error!(
                resource = &*self.target.name,
                transaction,
                "the log does not prove the outcome of a prepared branch, so it stays in doubt; {SETTLE_BY_HAND}"
            );
        }

        // A call that has failed may have taken effect nevertheless. The core remembers the commits that it still owes.
        self.unfinished.retain(|transaction, unfinished| {
            let is_waiting = unfinished.has_call || (unfinished.is_asked && unfinished.decision.is_none());
            is_waiting || listing.own.contains(transaction)
        });
        for &transaction in &listing.own {
            self.unfinished.entry(transaction).or_default().is_prepared = true;
        }
        Some(listing)
    }

    /// Returns whether the last listing has succeeded.
    pub(super) fn is_listed(&self) -> bool {
        self.listed_round.is_some() && !self.is_absent
    }

    /// Returns the error of the last listing, if that began in this round or later, and has found another identity.
    pub(super) fn wrong_identity_since(&self, round: u64) -> Option<&WrongIdentity> {
        self.wrong_identity.as_ref().filter(|(began, _)| *began >= round).map(|(_, error)| error)
    }

    /// Returns whether any listing has succeeded or failed.
    pub(super) fn was_tried(&self) -> bool {
        self.listed_round.is_some() || self.is_absent
    }

    /// Returns the transactions that the resource may hold.
    pub(super) fn unfinished(&self) -> impl Iterator<Item = TransactionId> {
        self.unfinished.keys().copied()
    }

    /// Returns the transactions that the resource has prepared, with the outcomes that it has been told.
    pub(super) fn prepared(&self) -> impl Iterator<Item = (TransactionId, Option<Decision>)> {
        let prepared = self.unfinished.iter().filter(|(_, unfinished)| unfinished.is_prepared);
        prepared.map(|(&transaction, unfinished)| (transaction, unfinished.decision))
    }

    /// Remembers how a listing has ended, and logs a change.
    fn record_presence(&mut self, round: u64, failure: Option<&ResourceError>) {
        let resource = &*self.target.name;
        let wrong_identity = failure.and_then(|cause| cause.downcast_ref::<WrongIdentity>());
        match failure {
            Some(cause) if wrong_identity.is_some() && self.wrong_identity.is_none() => {
                tracing::error!(resource, %cause, "the resource is not used");
            }
            Some(cause) if !self.is_absent => tracing::warn!(resource, %cause, "cannot list the prepared transactions"),
            None if self.is_absent => tracing::info!(resource, "the resource has returned"),
            _ => {}
        }
        self.is_absent = failure.is_some();
        self.wrong_identity = wrong_identity.map(|error| (round, error.clone()));
    }

    /// Returns the transactions that this log has issued, and remembers the names that are foreign to this resource.
    fn classify(&mut self, names: Vec<String>) -> Listing {
        let mut listing = Listing::default();
        self.foreign.clear();
        for name in names {
            match self.catalog.origin(&name) {
                Origin::ThisLog(transaction, node) if node == self.node => drop(listing.own.insert(transaction)),
                Origin::ThisLog(transaction, node) => {
                    listing.of_others.push((transaction, node));
                    self.foreign.insert(name);
                }
                Origin::OtherRun => {
                    self.unknown.insert(name.clone());
                    self.foreign.insert(name);
                }
                Origin::OtherLog => drop(self.foreign.insert(name)),
                Origin::OtherProgram => {}
            }
        }
        listing
    }
}

/// Runs a call until its deadline, and turns a panic into an error.
async fn guarded<T>(mut call: Call<T>, deadline: Instant) -> Result<T, Failure> {
    let caught = poll_fn(|context| {
        let panicked = |_| Poll::Ready(Err(io::Error::other("the resource has panicked").into()));
        catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(context))).unwrap_or_else(panicked)
    });
    match timeout_at(deadline, caught).await {
        Ok(result) => result.map_err(|cause| Failure { cause, is_timeout: false }),
        Err(_) => Err(Failure { cause: timed_out(), is_timeout: true }),
    }
}

pub(super) fn timed_out() -> ResourceError {
    io::Error::from(io::ErrorKind::TimedOut).into()
}
