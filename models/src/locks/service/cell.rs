//! The replicated state machine of the cell: sessions, holders and waiters, as the committed commands determine them.
//!
//! Sections are those of Burrows' paper, and `c` is a client.

use super::{Bug, Checkpoints, Line, LockService};
use proofmark_model_parts::{Few, Map, mutate};
use proofmark_model_problems::mutual_exclusion::Mode;

/// The state of the cell, which results from the committed commands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Cell {
    /// Status of each client's session.
    pub session: Map<Session, u32>,
    /// Number of each client's latest attempt that the cell has handled.
    pub handled: Map<u8, u32>,
    /// The clients whose last attempt asks for shared mode.
    pub shared: Few,
    /// The sequencer of each holder.
    pub sequencer: Map<Option<u8>, u32>,
    /// Queue of waiters.
    pub line: Line,
    /// Number of generations that have begun.
    pub began: u8,
    /// The generations in which the lock was held in shared mode.
    pub shared_generations: Few,
    /// Whether the lock-delay runs.
    pub delayed: bool,
    /// The last checkpoint of each session's lease.
    pub checkpoints: Checkpoints,
}

/// Status of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Session {
    /// The session has not been opened.
    New,
    /// The session is open.
    Live,
    /// The session has expired.
    Ended,
}

/// A command, which one entry of the log holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    /// The client's session begins.
    Open(usize),
    /// The client asks for the lock, in the attempt with this number.
    Acquire(usize, u8, Mode),
    /// The client releases the lock or cancels its request, in the attempt with this number.
    Release(usize, u8),
    /// The client's session ends, and with it its grant or request.
    Expire(usize),
    /// The lock-delay is over.
    EndDelay,
}

impl Cell {
    /// Returns the initial state of the cell.
    pub fn start(m: &LockService) -> Self {
        let session = if m.opening { Session::New } else { Session::Live };
        Self { session: (0..m.clients).map(|_| session).collect(), ..Self::default() }
    }

    /// Returns the cell after the command.
    #[must_use]
    pub fn apply(mut self, m: &LockService, command: Command) -> Self {
        match command {
            Command::Open(c) => self.session.set(c, Session::Live),
            Command::Acquire(c, attempt, mode) => return self.acquire(m, c, attempt, mode),
            Command::Release(c, attempt) => return self.release(m, c, attempt),
            Command::Expire(c) => return self.expire(m, c),
            Command::EndDelay => self.delayed = false,
        }
        self.serve(m)
    }

    /// A request joins the end of the queue. It is granted at once if it is first, and the lock is available.
    fn acquire(mut self, m: &LockService, c: usize, attempt: u8, mode: Mode) -> Self {
        self.handled.set(c, attempt);
        self.shared = if mode == Mode::Shared { self.shared.with(c) } else { self.shared.without(c) };
        mutate!(m, GrantsWhatIsHeld => return self.grant(m, c));
        mutate!(m, ReadersBarge if mode == Mode::Shared && self.has_shared_holder(m) => return self.grant(m, c));
        mutate!(m, GrantsInLockDelay if self.delayed && self.is_free(m) => return self.grant(m, c));

        // A client is in the queue at most once, even if a mutant has left its earlier request there.
        self.line = self.line.without(c).with(c);
        self.serve(m)
    }

    /// Section 2.4: a lock that is released in the normal way is immediately available to other clients. The same
    /// command removes a waiter from the queue.
    fn release(mut self, m: &LockService, c: usize, attempt: u8) -> Self {
        mutate!(m, ReleaseFreesAnyone if !self.has_node(c) => self.sequencer = Map::default());
        mutate!(m, ReleaseStartsDelay if m.lock_delay && self.holds(c) => self.delayed = true);
        self.handled.set(c, attempt);
        self.remove(c);
        mutate!(m, ReleaseServesNobody => return self);
        self.serve(m)
    }

    /// Section 2.8: a lock is valid only as long as its holder's session. A waiter's request ends with its session too.
    fn expire(mut self, m: &LockService, c: usize) -> Self {
        self.session.set(c, Session::Ended);
        self.checkpoints = self.checkpoints.with(c, None);
        mutate!(m, ExpiryKeepsLock if self.holds(c) => return self);
        mutate!(m, ExpiryKeepsWaiter if !self.holds(c) => return self);

        // Extension (lock-delay, section 2.4): if the session of any holder expires, no client may claim the lock for
        // a while. That also applies if other clients still hold it in shared mode.
        let mut has_holder_failed = self.holds(c);
        mutate!(m, WaiterStartsDelay => has_holder_failed = self.has_node(c));
        mutate!(m, FreesAtOnce => has_holder_failed = false);
        if m.lock_delay && has_holder_failed {
            self.delayed = true;
        }

        self.remove(c);
        self.serve(m)
    }

    /// Ends the client's grant, or removes it from the queue.
    fn remove(&mut self, c: usize) {
        self.sequencer.set(c, None);
        self.line = self.line.without(c);
    }

    /// Grants the lock to the waiters in order, until one conflicts with a holder. The lock-delay blocks all grants.
    fn serve(mut self, m: &LockService) -> Self {
        while let Some(c) = self.line.first() {
            if self.delayed || !self.is_compatible(m, c) {
                break;
            }

            self.line = self.line.without(c);
            self = self.grant(m, c);
            mutate!(m, ServesOne => break);
        }
        self
    }

    /// Sections 2.3 and 2.4: the lock generation increases when the lock goes from free to held, and a holder's
    /// sequencer is that generation. So a reader that joins others gets their sequencer.
    fn grant(mut self, m: &LockService, c: usize) -> Self {
        // With unlimited attempts, generations are not counted, so that the number of states is finite.
        if m.attempts == 0 {
            self.sequencer.set(c, Some(0));
            return self;
        }

        let mut begins_generation = self.is_free(m);
        mutate!(m, JoinerCounts => begins_generation = true);
        if !begins_generation {
            self.sequencer.set(c, Some(self.began.saturating_sub(1)));
            return self;
        }

        let generation = self.began;
        self.sequencer.set(c, Some(generation));
        self.shared_generations = if self.shared.contains(c) {
            self.shared_generations.with(generation.into())
        } else {
            self.shared_generations.without(generation.into())
        };
        // Only a mutant reaches the limit, since the correct model has at most one generation for each attempt.
        self.began = (generation + 1).min(super::MOST_GENERATIONS);
        self
    }

    /// Returns whether the client's mode is compatible with every other holder's. Section 2.4: either one client holds
    /// the lock in exclusive mode, or any number hold it in shared mode.
    pub fn is_compatible(&self, m: &LockService, c: usize) -> bool {
        self.holders(m).all(|other| other == c || self.shared.contains(c) && self.shared.contains(other))
    }

    /// Whether the client holds the lock.
    #[inline]
    pub fn holds(&self, c: usize) -> bool {
        self.sequencer.get(c).is_some()
    }

    /// Returns whether the client holds the lock or waits for it. In `ZooKeeper`'s recipe, such a client has a node.
    #[inline]
    pub fn has_node(&self, c: usize) -> bool {
        self.holds(c) || self.line.contains(c)
    }

    /// Returns the holders of the lock.
    pub fn holders(&self, m: &LockService) -> impl Iterator<Item = usize> {
        let sequencer = self.sequencer;
        (0..m.clients).filter(move |&c| sequencer.get(c).is_some())
    }

    pub(super) fn is_free(&self, m: &LockService) -> bool {
        self.holders(m).next().is_none()
    }

    fn has_shared_holder(&self, m: &LockService) -> bool {
        self.holders(m).any(|c| self.shared.contains(c))
    }

    /// Returns the client whose node directly precedes that of this waiter.
    pub fn predecessor(&self, m: &LockService, c: usize) -> Option<usize> {
        let mut waiter_ahead = self.line.iter().take_while(|&other| other != c).last();
        mutate!(m, AllWatchHolder => waiter_ahead = None);
        waiter_ahead.or_else(|| self.holders(m).next())
    }

    /// Returns whether the lock was held in exclusive mode in this generation.
    pub fn is_exclusive(&self, generation: u8) -> bool {
        !self.shared_generations.contains(generation.into())
    }
}

impl Session {
    /// Returns the name of the status.
    pub const fn name(self) -> &'static str {
        match self {
            Session::New => "new",
            Session::Live => "live",
            Session::Ended => "ended",
        }
    }
}
