//! The builder of a test: the code, its contract and the limits of the search.

mod specifications;

use crate::nodes::checker::log::LogOptions;
use crate::nodes::checker::{Cluster, ERASED, Purpose, typed};
use crate::nodes::clock::{MAX_START, TICK, nanos};
use crate::nodes::links::MAX_NODES;
use crate::nodes::test::{Code, Test};
use crate::nodes::{Coverage, Fault, Network, Start, search};
use proofmark_base::gaps::Accepted;
use proofmark_base::limits::processors;
use proofmark_base::repeat::test_name;
use proofmark_base::set_once;
use std::any::Any;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::path::Path;
use std::time::Duration;

/// A test of nodes of type `N`, each with a storage of type `S` that survives its crashes.
///
/// [The overview](crate) has a first example. [`lock`](Self::lock) has one with clients, deadlines and clock drift, and
/// [`eventually`](Self::eventually) one with rules of your own.
///
/// The closures must be deterministic, and must not share state between nodes. A panic in one fails the test,
/// even if the code catches it.
///
/// Methods that take a name, `may_crash`, `model`, `pin_file`, `known_failure` and `without` add to their earlier calls. The
/// other methods that take a closure panic if they are called twice.
#[must_use = "call `assert_ok`"]
pub struct Nodes<N, S> {
    test: Test,
    types: PhantomData<fn(N, S)>,
}

/// # The code
impl<N: 'static, S: Default + 'static> Nodes<N, S> {
    /// Returns a test without timers and specifications.
    ///
    /// - `start` makes a node from its storage, which is `S::default()` at first.
    /// - `outgoing` takes its messages, each with the number of the receiver. It follows the start and each batch of
    ///   inputs. If the library leaves it to its caller to store records or apply decisions, do that here.
    /// - `receive` hands it a message, with the number of the sender.
    pub fn new<M: Clone + Debug + 'static>(
        network: Network,
        start: impl Fn(Start, &mut S) -> N + Send + Sync + 'static,
        outgoing: impl Fn(&mut N) -> Vec<(usize, M)> + Send + Sync + 'static,
        receive: impl Fn(&mut N, usize, M) + Send + Sync + 'static,
    ) -> Self {
        let code = Code {
            new_storage: || Box::new(S::default()),
            has_storage: size_of::<S>() > 0,
            start: Box::new(move |arguments, storage| Box::new(start(arguments, typed(storage)))),
            receive: Box::new(move |node, from, message| {
                let message: Box<dyn Any> = message;
                receive(typed(node), from, into_typed(message));
            }),
            outgoing: Box::new(move |node, messages| {
                for (to, message) in outgoing(typed(node)) {
                    messages.push((to, Box::new(message)));
                }
            }),
            crash: None,
            timer: None,
            deadline: None,
            disconnected: None,
            reconnected: None,
            describe: None,
        };
        let test = Test {
            name: None,
            code,
            specifications: Vec::new(),
            log: LogOptions::default(),
            network,
            excluded: network.excluded_faults(),
            sizes: vec![3, 3, 3, 4, 5, 5],
            clients: 0,
            longest_timeout: TICK,
            max_drift: None,
            max_offset: None,
            may_crash: Vec::new(),
            may_stay_down: None,
            tolerated_failures: None,
            seed: 0,
            steps: 2_000_000,
            threads: processors(),
            time_limit: None,
            step_timeout: Duration::from_secs(20),
            max_memory: None,
            pins: Vec::new(),
            known_failures: Vec::new(),
            accepted: Accepted::default(),
            accepted_panics: Vec::new(),
        };
        Self { test, types: PhantomData }
    }

    /// Advances a node's time by ticks. `longest_timeout` is the most ticks that the protocol waits for anything. The
    /// node's [clock](Start::clock) advances by a millisecond between two ticks.
    ///
    /// # Panics
    /// Unless `longest_timeout` is from 1 to 10,000.
    #[track_caller]
    pub fn tick(mut self, longest_timeout: u64, tick: impl Fn(&mut N) + Send + Sync + 'static) -> Self {
        assert!((1..=10_000).contains(&longest_timeout), "the longest timeout must be from 1 to 10,000 ticks");
        self.test.longest_timeout = longest_timeout * TICK;
        set_once(&mut self.test.code.timer, "`tick` or `deadline`", Box::new(move |node| tick(typed(node))));
        self
    }

    /// Advances a node's time by deadlines. `next` returns the time on its [clock](Start::clock) at which its earliest
    /// timer is due. `fire` is called at that time or later, and handles all timers that are due.
    ///
    /// # Panics
    /// Unless `longest_timeout` is from a microsecond to a day.
    #[track_caller]
    pub fn deadline(
        mut self,
        longest_timeout: Duration,
        next: impl Fn(&mut N) -> Option<Duration> + Send + Sync + 'static,
        fire: impl Fn(&mut N) + Send + Sync + 'static,
    ) -> Self {
        let allowed = Duration::from_micros(1)..=Duration::from_hours(24);
        assert!(allowed.contains(&longest_timeout), "the longest timeout must be from a microsecond to a day");
        self.test.longest_timeout = nanos(longest_timeout);
        set_once(&mut self.test.code.timer, "`tick` or `deadline`", Box::new(move |node| fire(typed(node))));
        self.test.code.deadline = Some(Box::new(move |node| next(typed(node))));
        self
    }

    /// Gets a node that crashes, its storage and a random number below 1,024. It can copy the node's durable state into
    /// the storage, or discard what the storage had not synced. The node is dropped only when the run ends, since a real
    /// crash runs no destructor.
    #[track_caller]
    pub fn crash(mut self, crash: impl Fn(&mut N, &mut S, u64) + Send + Sync + 'static) -> Self {
        let erased = move |node: &mut dyn Any, storage: &mut dyn Any, random| {
            crash(typed(node), typed(storage), random);
        };
        set_once(&mut self.test.code.crash, "`crash`", Box::new(erased));
        self
    }

    /// Tells a node that its connection to a peer has broken. It needs [`Network::Connections`]. A node that restarts
    /// is told so for each peer.
    #[track_caller]
    pub fn disconnected(mut self, notify: impl Fn(&mut N, usize) + Send + Sync + 'static) -> Self {
        set_once(
            &mut self.test.code.disconnected,
            "`disconnected`",
            Box::new(move |node, peer| notify(typed(node), peer)),
        );
        self
    }

    /// Tells a node that it has a new connection to a peer, also after a restart of either. It needs
    /// [`Network::Connections`]. The first connections exist from the start, without a call.
    #[track_caller]
    pub fn reconnected(mut self, notify: impl Fn(&mut N, usize) + Send + Sync + 'static) -> Self {
        set_once(
            &mut self.test.code.reconnected,
            "`reconnected`",
            Box::new(move |node, peer| notify(typed(node), peer)),
        );
        self
    }

    /// Adds a line about each node to the report of a failure.
    #[track_caller]
    pub fn describe(mut self, describe: impl Fn(&mut N) -> String + Send + Sync + 'static) -> Self {
        set_once(&mut self.test.code.describe, "`describe`", Box::new(move |node| describe(typed(node))));
        self
    }
}

/// # The cluster and its faults
impl<N: 'static, S> Nodes<N, S> {
    /// Sets the numbers of nodes from which each run draws one. The default is 3, 4 and 5, with 3 in half of the runs.
    /// A cluster has at most 11 nodes, including its clients.
    pub fn sizes(mut self, sizes: impl IntoIterator<Item = usize>) -> Self {
        self.test.sizes = sizes.into_iter().collect();
        self
    }

    /// Adds this many nodes after the others. Only they get the requests of the specification, and they need not learn
    /// a log.
    pub fn clients(mut self, clients: usize) -> Self {
        self.test.clients = clients;
        self
    }

    /// Excludes faults that the protocol does not claim to tolerate.
    pub fn without(mut self, faults: impl IntoIterator<Item = Fault>) -> Self {
        self.test.excluded.extend(faults);
        self
    }

    /// Lets a node crash only if this returns true for all nodes and its number. A node that is down is `None`.
    pub fn may_crash(mut self, allows: impl Fn(&[Option<&N>], usize) -> bool + Send + Sync + 'static) -> Self {
        self.test.may_crash.push(Box::new(move |cluster, node| allows(&cluster.all(), node)));
        self
    }

    /// Lets some nodes fail for good, and requires progress of the others. The closure gets [`Start::nodes`], and
    /// returns how many of them may fail. Any client but one may then fail too.
    ///
    /// By default, a minority of the nodes of a [log](Self::replicated_log) or of [consensus](Self::consensus) may fail
    /// for good, and in any other test all nodes return. There is no default if the [members](Self::members) change.
    #[track_caller]
    pub fn tolerated_failures(mut self, tolerated: impl Fn(usize) -> usize + Send + Sync + 'static) -> Self {
        set_once(&mut self.test.tolerated_failures, "`tolerated_failures`", Box::new(tolerated));
        self
    }

    /// Lets a node stay down while this returns true for all nodes and its number, and requires progress of the others.
    /// The closure sees that node as `None`, like any other that is down. It replaces the default of a minority, but a
    /// number of [`tolerated_failures`](Self::tolerated_failures) also holds. One node and one client always remain.
    ///
    /// The answer may change, as when a removed member is added again. If the others are stuck after the faults, the
    /// closure is asked again, and a node that may no longer stay down restarts. If [`Fault::Restart`] is excluded,
    /// that run ends without the goals instead.
    #[track_caller]
    pub fn may_stay_down(mut self, allows: impl Fn(&[Option<&N>], usize) -> bool + Send + Sync + 'static) -> Self {
        let erased = move |cluster: &Cluster, node: usize| {
            let mut nodes = cluster.all();
            nodes[node] = None;
            allows(&nodes, node)
        };
        set_once(&mut self.test.may_stay_down, "`may_stay_down`", Box::new(erased));
        self
    }

    /// Lets no clock run faster than another by more than this fraction, as leases require. By default, any clock may
    /// stand still while the others run.
    ///
    /// # Panics
    /// Unless it is from 0 to 1.
    #[track_caller]
    #[expect(clippy::cast_sign_loss, reason = "the fraction is not negative")]
    pub fn max_drift(mut self, fraction: f64) -> Self {
        assert!((0.0..=1.0).contains(&fraction), "the drift must be from 0 to 1, such as 0.01 for one percent");
        self.test.max_drift = Some((fraction * 1e6) as u64);
        self
    }

    /// Lets the clocks start between zero and this time, for a protocol that relies on synchronised clocks. From there
    /// they drift apart as [`Self::max_drift`] allows. By default, they start up to 1,000 longest timeouts apart.
    pub fn max_offset(mut self, bound: Duration) -> Self {
        self.test.max_offset = Some(nanos(bound).min(MAX_START));
        self
    }
}

/// # The search
impl<N, S> Nodes<N, S> {
    /// Sets the number of inputs in all runs together. The default is 2,000,000.
    pub fn steps(mut self, steps: u64) -> Self {
        self.test.steps = steps;
        self
    }

    /// Selects other runs. The default is 0, and `PROOFMARK_SEED` replaces it.
    pub fn seed(mut self, seed: u64) -> Self {
        self.test.seed = seed;
        self
    }

    /// Sets the number of threads. The result does not depend on it.
    pub fn threads(mut self, threads: usize) -> Self {
        self.test.threads = threads;
        self
    }

    /// Limits the time of the search. A search that reaches it is *incomplete*. Shrinking a failure does not count.
    /// `PROOFMARK_TIME_LIMIT` replaces it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.test.time_limit = Some(limit);
        self
    }

    /// Sets the real time after which a closure counts as hanging. The default is 20 seconds.
    pub fn step_timeout(mut self, timeout: Duration) -> Self {
        self.test.step_timeout = timeout;
        self
    }

    /// Limits the memory of the process, which includes the nodes and the messages in flight. A search that reaches it
    /// is *incomplete*, and a closure that grows far beyond it without returning ends the process. The default is 80 %
    /// of the memory that is available, and the runs always get 256 MiB.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.test.max_memory = Some(bytes);
        self
    }

    /// Repeats a saved failure before the search, as a regression test. Cargo runs tests in the directory of their
    /// package, so a relative path starts there.
    pub fn pin_file(mut self, file: impl AsRef<Path>) -> Self {
        self.test.pins.push(file.as_ref().to_owned());
        self
    }

    /// Continues the search after each failure whose first line contains this text. A pass reports their number.
    ///
    /// # Panics
    /// If the text is blank, since that would hide every failure.
    #[track_caller]
    pub fn known_failure(mut self, text: &str) -> Self {
        assert!(!text.trim().is_empty(), "`known_failure` needs a part of the failure's first line");
        self.test.known_failures.push(text.to_owned());
        self
    }

    /// Accepts these gaps, such as `ineffective-fault:Restart` for a fault that never had an effect. A test with a gap
    /// fails, and prints the call that accepts it.
    pub fn accept<'a>(mut self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        self.test.accepted.extend(gaps);
        self
    }

    /// Lets the code catch the panics whose message or place contains this text. A panic that unwinds out of a closure
    /// still fails the test.
    pub fn accept_panic(mut self, text: &str) -> Self {
        self.test.accepted_panics.push(text.to_owned());
        self
    }

    /// Searches for a failure, and prints and returns what it has tested. With `PROOFMARK_PIN`, it repeats only that
    /// saved failure.
    ///
    /// # Panics
    /// If a rule is broken. The message starts with ``The nodes violate `RULE` ``, and shows the shrunk run. Also if the
    /// test is *vacuous* or *incomplete*, or if its options contradict each other.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        let mut test = Test { name: test_name(), ..self.test };
        let is_valid = |size: &usize| *size > 0 && size.saturating_add(test.clients) <= MAX_NODES;
        assert!(
            !test.sizes.is_empty() && test.sizes.iter().all(is_valid),
            "`sizes` needs numbers from 1 on, and a cluster has at most {MAX_NODES} nodes with its clients"
        );
        assert!(test.threads > 0, "a search needs at least one thread");
        assert!(
            test.network == Network::Connections
                || (test.code.disconnected.is_none() && test.code.reconnected.is_none()),
            "`disconnected` and `reconnected` need `Network::Connections`"
        );
        specifications::validate(&test);

        // The other checkers rely on the decisions of the same step.
        test.specifications.sort_by_key(|specification| specification.purpose != Purpose::Decisions);
        search::run(test)
    }
}

fn into_typed<T: 'static>(erased: Box<dyn Any>) -> T {
    *erased.downcast().expect(ERASED)
}
