//! The lease lock's constants, and their valid combinations.

use super::mutants::{Bug, MUTANTS};
use super::{Clock, Comeback, LeaseLock, MOST_CLIENTS, MOST_REQUESTS, Spent, Store, bounds};
use proofmark_model_parts::declare::{choice, number, switch};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for LeaseLock {
    type Bug = Bug;

    const NAME: &'static str = "lease-lock";
    const ABOUT: &'static str = "A lock with a lease, on one server or on a majority of several (the Redis \
                                 documentation of Redlock; Kleppmann, How to do distributed locking): a paused holder \
                                 outlives its lease, so the resource must check sequencers.";
    const STEPPING: &'static str = "ttl=3 requests=5 watchdog=true pauses=2";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("clients", 1, MOST_CLIENTS, "how many clients there are"),
            choice("servers", &["1", "3", "5"], "how many servers there are; a majority of them grants the lock"),
            number("ttl", 1, 4, "the time to live of a key, in ticks"),
            number("drift", 0, 1, "how many ticks a client's clock may lose during a lease"),
            number("requests", 1, MOST_REQUESTS, "how many times in total clients may ask for the lock"),
            switch("sequencer", "whether grants have sequencers, and the resource rejects stale ones"),
            switch("watchdog", "whether a holder's watchdog renews its lease"),
            switch("reads", "whether clients also read the resource; otherwise they only write"),
            switch("durable", "whether a server has its keys on disk"),
            switch("late-restart", "whether a crashed server stays down for the duration of a lease"),
            choice("clock", &["monotonic", "wall"], "which clock expires a server's keys; the wall clock may jump"),
            number("pauses", 0, 2, "how many times in total clients may be paused"),
            number("crashes", 0, 2, "how many times in total clients may crash"),
            number("server-crashes", 0, 2, "how many times in total servers may crash"),
            number("jumps", 0, 2, "how many times in total the servers' wall clocks may jump"),
            number("duplicates", 0, 2, "how many messages may be duplicated; operations only with `sequencer`"),
            number("delays", 0, 2, "how many operations on the resource the network may delay"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let byte = |name| constants.number(name) as u8;
        let servers = constants.choice("servers").parse().unwrap_or(1);
        let sequencer = constants.is("sequencer");
        let durable = constants.is("durable");
        let watchdog = constants.is("watchdog");
        let ttl = byte("ttl");
        let drift = byte("drift");

        if sequencer && servers > 1 {
            return Err(ConstantError::new(format!(
                "`sequencer` needs `servers` = 1, since {servers} servers have no common counter"
            )));
        }
        if sequencer && !durable && byte("server-crashes") > 0 {
            return Err(ConstantError::new(
                "`sequencer` with `server-crashes` needs `durable`, or the server would repeat its sequencers",
            ));
        }
        if drift >= ttl {
            return Err(ConstantError::new(format!(
                "`ttl` ({ttl}) must be greater than `drift` ({drift}), since a client subtracts `drift` from its lease"
            )));
        }
        if watchdog && ttl == 1 {
            return Err(ConstantError::new(
                "`watchdog` needs a `ttl` of at least 2, since a lease of one tick expires before it can be renewed",
            ));
        }

        Ok(Self {
            clients: constants.number("clients"),
            servers,
            ttl,
            drift,
            requests: byte("requests"),
            sequencer,
            watchdog,
            reads: constants.is("reads"),
            store: if durable { Store::Disk } else { Store::Memory },
            comeback: if constants.is("late-restart") { Comeback::Late } else { Comeback::AnyTime },
            clock: if constants.choice("clock") == "wall" { Clock::Wall } else { Clock::Monotonic },
            budget: Spent {
                pauses: byte("pauses"),
                crashes: byte("crashes"),
                server_crashes: byte("server-crashes"),
                jumps: byte("jumps"),
                duplicates: byte("duplicates"),
                delays: byte("delays"),
            },
            bug,
        })
    }
}
