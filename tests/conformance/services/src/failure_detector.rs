//! The failure detector: each step of `proofmark_impl::failure_detector` is one of `proofmark_models::failure_detector`.
//!
//! | model | implementation |
//! |---|---|
//! | a node's row of `table` | its members |
//! | the sender's row of `table` | the rumours of a message |
//! | `probe` | the probe of a member that is considered alive, once its direct ping has timed out |
//! | `timed` | the armed timers of suspicions |
//! | `up` | whether the node is up; all others count as up, so any timeout may be wrong |
//! | `late`, `spent`, `issued`, `restarted`, `timely` | nothing: budgets, history variables and the network |
//!
//! The model's `Gossip` reads the sender and changes the receiver in one step. The code takes two steps: a rumour must
//! equal its sender's entry, and its receiver must accept it exactly if `Gossip` does. So any number of rumours can be
//! late, while the model allows two. Refinement and simulated runs therefore check the main properties on the code as
//! well.

mod bounds;
mod explanation;
mod mutants;
mod properties;
mod view;

use proofmark_conform::cluster::Envelope;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario};
use proofmark_core::{NodeId, Time, Wait};
use proofmark_impl::Planted;
use proofmark_impl::failure_detector::{Bug, Config, Detector, Join, Message, Probe, ProbeId, Settings};
use proofmark_models::failure_detector::{self as model, Action};
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use std::time::Duration;

/// A cluster with the constants of [`bounds::constants`].
#[derive(Clone, Copy, Debug)]
struct FailureDetector {
    /// The nodes that run.
    nodes: u16,
    /// The members, including those that never start.
    members: u16,
    probers: u16,
    probes: u64,
    crashes: u32,
    messages: usize,
    joins: bool,
    one_seed: bool,
    settings: Settings,
    /// The node's probe before the step that is being explained.
    probing: Option<ProbeId>,
}

impl Protocol for FailureDetector {
    type Core = Detector;
    type Model = model::FailureDetector;
    type Bug = Bug;

    const NAME: &'static str = "failure-detector";
    const ABOUT: &'static str = "A node of SWIM (Das, Gupta and Motivala) with Lifeguard and phi accrual: probes, \
                                 suspicion, refutation, gossip, removal and restarts.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const RUN_PROPERTIES: &'static [&'static str] = properties::OF_RUNS;
    const ABSENT: &'static [(&'static str, &'static str)] = &[
        ("Join", "the code joins with two messages instead of one atomic step"),
        ("Stabilise", "becoming timely is a step of the network and not of a node"),
    ];

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&bounds::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [nodes, absent, probers] = ["nodes", "absent", "probers"].map(|name| constants.number(name) as u16);
        if nodes + absent > 4 {
            return Err(ConstantError::new("the model supports at most 4 members: reduce `nodes` or `absent`"));
        }
        let mut settings = Settings::with_period(PERIOD);
        settings.helpers = constants.number("helpers");
        settings.fanout = constants.number("fanout");
        settings.transmissions = constants.number("transmissions") as u32;
        settings.suspicion = Wait { least: 2 * PERIOD, most: 4 * PERIOD };
        settings.removal = 4 * PERIOD;
        settings.sync_interval = constants.is("sync").then_some(4 * PERIOD);
        if !constants.is("lifeguard") {
            (settings.slowdown, settings.confirmations) = (1, 0);
        }
        settings.phi = settings.phi.filter(|_| constants.is("phi"));
        settings.planted = bug.map_or_else(Planted::none, Planted::some);
        Ok(Self {
            nodes,
            members: nodes + absent,
            probers,
            probes: constants.number("probes") as u64,
            crashes: constants.number("crashes") as u32,
            messages: constants.number("messages"),
            joins: constants.is("joins"),
            one_seed: constants.is("one-seed"),
            settings,
            probing: None,
        })
    }

    fn scenario(&self) -> Scenario<Detector> {
        let Self { nodes, probers, probes, .. } = *self;
        let config = |id| Config::new(NodeId(id), self.first_members().map(NodeId)).with_settings(self.settings);
        let joins = (1..nodes).filter(|_| self.joins).map(|id| (NodeId(id), Join(NodeId(0))));
        Scenario::<Detector>::new((0..nodes).map(config).collect())
            .absent((self.members - nodes).into())
            .requests(joins.collect(), |_, _| true)
            .crashes(self.crashes)
            .messages(self.messages)
            .within(move |node| node.probes() <= if node.id().0 < probers { probes } else { 0 })
    }

    /// Budgets count the events of one step here, so they only switch features on.
    fn model(&self) -> model::FailureDetector {
        let crashes = (self.crashes > 0).into();
        model::FailureDetector {
            nodes: self.members.into(),
            helpers: self.settings.helpers.min(usize::from(self.members) - 2),
            wrong_timeouts: 1,
            false_deaths: 1,
            crashes,
            restarts: 1,
            late: 0,
            duplicates: 0,
            durable: false,
            removal: true,
            tombstones: true,
            resurrection: true,
            reconnects: true,
            bug: None,
        }
    }

    fn holds(&self, state: &mut model::State, node: NodeId, held: &Node<Detector>) {
        view::holds(state, node, held);
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message>) {
        view::says(state, sent);
    }

    fn fitted(
        &self,
        _: Time,
        before: &Node<Detector>,
        event: &Event<Detector>,
        after: &Node<Detector>,
        _: &[Envelope<Message>],
    ) -> Option<Self> {
        let probing = before.core().and_then(Detector::probe).map(Probe::id);
        view::fits([before, after], event).then_some(Self { probing, ..*self })
    }

    fn explanations(
        &self,
        from: &model::State,
        event: &Event<Detector>,
        sent: &[Envelope<Message>],
    ) -> Vec<Vec<Action>> {
        explanation::of(self, from, event, sent)
    }

    fn leaves_out(&self, _: &model::State, action: &Action) -> Option<&'static str> {
        match action {
            Action::Timeout(..) => Some("a probe times out only for the member whose turn it is"),
            Action::Ack(_) | Action::Reach(..) | Action::Relay(..) | Action::Gossip(..) => {
                Some("a node acknowledges, relays or gossips only when a message arrives")
            }
            _ => None,
        }
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn judge_run(&self, run: &Run<Detector>) -> Result<(), (&'static str, String)> {
        properties::judge(self, run)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        properties::of_cluster(self)
    }
}

impl FailureDetector {
    /// Returns the members that each node knows at its start.
    fn first_members(&self) -> impl Iterator<Item = u16> {
        (0..self.members).filter(|&id| !self.one_seed || id == 0 || id >= self.nodes)
    }
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<FailureDetector>()
}

/// The probe period, which exceeds three round trips of the simulated network.
const PERIOD: Duration = Duration::from_millis(400);
