//! Bugs and constants of the lock service.

use super::{Guard, LockService, Resource, bounds, mutants};
use proofmark_model_parts::declare::{choice, number, refuse, switch};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// The expiry of a holder's session starts no lock-delay.
    FreesAtOnce,
    /// A client ignores its local lease: it requests and uses the lock until it is told that its session has ended.
    WaitsToBeTold,
    /// A stalled master forwards the expiries of leases to the newest master, which commits them without a check.
    ForwardsRevokes,
    /// A client misses a watch event that arrives before it sleeps.
    MissesWatch,
    /// A client does not repeat a lost release.
    ForgetsOnLoss,
    /// A new master knows of no session.
    FailoverForgetsSessions,
    /// A new master treats all leases as expired.
    FailoverGivesNoLease,
    /// A new master treats a running lock-delay as over.
    FailoverForgetsDelay,
    /// The number of generations is not in the log.
    GenerationsInMemory,
    /// A new master does not know the last command that was committed.
    FailoverLosesCommand,
    /// A request is granted even if the lock is held.
    GrantsWhatIsHeld,
    /// A client counts its lease from the answer.
    CountsFromAnswer,
    /// The master adds no margin for clock drift to a lease.
    NoMargin,
    /// A request for a free lock is granted during the lock-delay.
    GrantsInLockDelay,
    /// A reader joins others though a writer waits.
    ReadersBarge,
    /// Only the first waiter is granted the lock, even if those behind it are compatible.
    ServesOne,
    /// A release does not grant the lock to the next waiter.
    ReleaseServesNobody,
    /// The release of an ended grant frees the lock of another holder.
    ReleaseFreesAnyone,
    /// The end of a session does not release its lock.
    ExpiryKeepsLock,
    /// The end of a session leaves its request in the queue.
    ExpiryKeepsWaiter,
    /// A client that joins a shared group starts a generation.
    JoinerCounts,
    /// The resource does not remember the sequencers of shared holders.
    ReadsUnnoted,
    /// A waiter whose session has ended is sent a grant: when its watch fires and the lock is free or, without watches,
    /// when it repeats its request.
    GrantsToEnded,
    /// A repeated request is answered with a grant, although its client is still in the queue.
    GrantsToWaiter,
    /// A master answers a `KeepAlive` and does not extend the session's lease.
    AnswersWithoutRenewing,
    /// A release is answered when it arrives, and its commit fails.
    AnswersBeforeCommit,
    /// A master commits no checkpoint.
    NoCheckpoints,
    /// A new master gives full leases whatever their checkpoints say.
    FailoverForgetsCheckpoints,
    /// A renewal keeps the lease's earlier checkpoint.
    RenewalKeepsCheckpoint,
    /// A release starts the lock-delay.
    ReleaseStartsDelay,
    /// The end of a waiter's session starts the lock-delay.
    WaiterStartsDelay,
    /// All waiters watch the holder's node.
    AllWatchHolder,
    /// A watch fires when any node is deleted.
    FiresForAny,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for LockService {
    type Bug = Bug;

    const NAME: &'static str = "lock-service";
    const ABOUT: &'static str = "A lock service over a replicated log (Burrows, Chubby, sections 2.4, 2.8 and 2.9): \
                                 sessions with leases, jeopardy and grace period, sequencers, lock-delay, fair \
                                 queueing and failover of the master.";
    const STEPPING: &'static str = "clients=3 attempts=2 lease=2 losses=2 failovers=2";
    const MUTANTS: &'static [Mutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("clients", 1, 3, "how many clients there are"),
            number(
                "attempts",
                0,
                2,
                "how many times each client may ask for the lock; 0 is unlimited, without sequencers",
            ),
            number("lease", 0, 2, "the session lease, in ticks; with 0, a session lasts until its client crashes"),
            number("drift", 0, 1, "how many ticks a client's clock may lose during a lease"),
            switch("opening", "whether clients open their sessions; otherwise the sessions exist from the start"),
            switch("shared", "whether clients may also ask for shared mode"),
            choice(
                "queue",
                &["server", "watch"],
                "whether the master sends grants, or waiters watch their predecessors",
            ),
            choice(
                "resource",
                &["none", "trusting", "sequencers"],
                "the resource that the lock protects; a `trusting` one does not check sequencers",
            ),
            choice(
                "requests",
                &["bounded", "unbounded"],
                "whether a request to the resource is lost at its second tick, or may take any time",
            ),
            switch(
                "lock-delay",
                "whether a lock stays unavailable for at least a tick after its holder's session ends",
            ),
            switch("duplicates", "whether every request that was ever sent to the master may arrive again"),
            number("losses", 0, 2, "how many requests to the master and grants may be lost"),
            number("crashes", 0, 2, "how many clients may crash"),
            number("failovers", 0, 2, "how many failovers of the master there may be"),
            switch("endless-failovers", "whether the number of failovers is unlimited"),
            switch("checkpoints", "whether a new master continues leases from checkpoints, instead of restarting them"),
            switch("stalled", "whether the previous master keeps running after a failover, and masters have leases"),
            number(
                "commands",
                0,
                8,
                "how many commands the log can hold; with 0, the state has no log and no such limit",
            ),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let small = |name| constants.number(name).to_le_bytes()[0];
        let m = Self {
            clients: constants.number("clients"),
            attempts: small("attempts"),
            lease: small("lease"),
            drift: small("drift"),
            opening: constants.is("opening"),
            shared: constants.is("shared"),
            watch: constants.choice("queue") == "watch",
            resource: match constants.choice("resource") {
                "trusting" => Resource::Trusting,
                "sequencers" => Resource::Sequencers,
                _ => Resource::None,
            },
            bounded: constants.choice("requests") == "bounded",
            lock_delay: constants.is("lock-delay"),
            duplicates: constants.is("duplicates"),
            losses: small("losses"),
            crashes: constants.number("crashes"),
            failovers: small("failovers"),
            endless_failovers: constants.is("endless-failovers"),
            checkpoints: constants.is("checkpoints"),
            stalled: constants.is("stalled"),
            commands: constants.number("commands"),
            bug,
        };
        m.validate()?;
        Ok(m)
    }
}

impl LockService {
    /// Returns whether a failover is possible.
    pub(super) fn fails_over(&self) -> bool {
        self.endless_failovers || self.failovers > 0
    }

    /// Rejects constants that contradict each other.
    fn validate(&self) -> Result<(), ConstantError> {
        let needs_time = self.lock_delay || self.bounded || self.opening || self.drift > 0 || self.stalled;
        refuse(&[
            (
                self.lease == 0 && needs_time,
                "`lock-delay`, `opening`, `stalled`, `drift` and bounded `requests` need a `lease` of at least 1, \
                 since time does not pass otherwise",
            ),
            (
                self.attempts == 0 && self.resource != Resource::None,
                "a `resource` needs `attempts` of at least 1, since unlimited attempts have no sequencers",
            ),
            (
                self.attempts == 0 && self.duplicates,
                "`duplicates` needs `attempts` of at least 1, since unlimited attempts are not numbered",
            ),
            (self.watch && self.shared, "`queue` = watch has only exclusive mode, so `shared` must be false"),
            (self.watch && self.lock_delay, "`queue` = watch has no lock-delay, so `lock-delay` must be false"),
            (
                self.commands > 0 && self.attempts == 0,
                "`commands` needs `attempts` of at least 1, since unlimited attempts would fill any log",
            ),
            (self.endless_failovers && self.failovers > 0, "with `endless-failovers`, `failovers` must be 0"),
            (
                self.commands > 0 && (self.endless_failovers || self.checkpoints),
                "with `commands`, `endless-failovers` and `checkpoints` must be false, since they would fill any log",
            ),
            (
                self.checkpoints && self.lease_at_client() == 1,
                "`checkpoints` needs a `lease` of 2 or a `drift`, since a lease of one tick expires before its first \
                 checkpoint",
            ),
            (self.stalled && !self.fails_over(), "`stalled` needs `failovers` of at least 1, or `endless-failovers`"),
            (self.bounded && self.resource == Resource::None, "bounded `requests` need a `resource`"),
            (self.crashes >= self.clients, "`crashes` must be less than `clients`, so that one client keeps running"),
        ])
    }
}
