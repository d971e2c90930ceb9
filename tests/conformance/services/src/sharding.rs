//! Sharding: each step of `proofmark_impl::sharding` is one of `proofmark_models::sharding`.
//!
//! The nodes are the shards, then the routers, then the directory, which stands for the replicated log of views.
//!
//! | model | implementation |
//! |---|---|
//! | `published` | the views that the node knows, and the routes in messages |
//! | `routers` | a router's routes; it has one for each arc, so router `a` of the model is the route of arc `a` |
//! | `roles`, `data`, `counted` | a shard's arcs, with their outgoing handoffs |
//! | `disk`, and all of a shard that is down | its records |
//! | `requests`, `copies`, … | the messages received and sent, and those that the shard's role shows to have been sent |
//! | `acknowledged` | answers to writes |
//! | `crashed`, `interrupted` | nothing: a budget and a history variable |
//!
//! A copy of a range is also a copy of each key in it that was never written. Disks are synchronous: a shard sends
//! nothing before its records are durable, so a crash before a sync is a crash before the step. The code has no reads
//! of several keys. Its queries are stuttering steps, whose answers are checked by refinement and in client histories.

mod bounds;
mod explanation;
mod history;
mod member;
mod mutants;
mod properties;
mod view;

use member::{Layout, Member, Message, Request};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::sim::Checkpoint;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario};
use proofmark_core::{NodeId, Time};
use proofmark_impl::Planted;
use proofmark_impl::sharding::{Bug, Settings};
use proofmark_models::sharding::{self as model, Action};
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::Duration;

/// A cluster with the constants of [`bounds::constants`].
#[derive(Clone, Debug)]
struct Sharding {
    layout: Arc<Layout>,
    crashes: u32,
    messages: usize,
    pace: usize,
    /// The state of the model after the step that is being explained.
    goal: model::State,
}

impl Protocol for Sharding {
    type Core = Member;
    type Model = model::Sharding;
    type Bug = Bug;

    const NAME: &'static str = "sharding";
    const ABOUT: &'static str = "Sharding: ranges of keys (arcs) are handed off between shards while clients write \
                                 them, with crashes, aborts, clean-up, and routers that learn new views from refusals.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const ACCEPTED_GAPS: &'static [(&'static str, &'static str)] =
        &[("unjudged-steps", "every third run is too large for the model, and tests only the clients' histories")];
    const RUN_PROPERTIES: &'static [&'static str] = history::PROPERTIES;

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&bounds::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [shards, routers, arcs, keys] = ["shards", "routers", "arcs", "keys"].map(|name| constants.number(name));
        if keys < arcs {
            return Err(ConstantError::new("each arc has a key, so `keys` must be at least `arcs`"));
        }
        let positive = |name| NonZeroUsize::new(constants.number(name)).unwrap_or(NonZeroUsize::MIN);
        let mut settings = Settings::default();
        settings.retry = Duration::from_millis(constants.number("retry") as u64);
        settings.patience = constants.number("patience") as u32;
        settings.attempts = Some(constants.number("attempts") as u32).filter(|&attempts| attempts > 0);
        (settings.batch_keys, settings.handoffs) = (positive("batch"), positive("handoffs"));
        settings.planted = bug.map_or_else(Planted::none, Planted::some);
        let layout = Layout {
            shards: shards as u16,
            routers: routers as u16,
            arcs,
            keys: member::keys(keys, arcs),
            views: constants.number("views") as u64,
            writes: constants.number("writes") as u8,
            reads: constants.number("reads") as u8,
            tells_routers: constants.is("tell-routers"),
            settings,
        };
        let [crashes, messages, pace] = ["crashes", "messages", "pace"].map(|name| constants.number(name));
        Ok(Self { layout: Arc::new(layout), crashes: crashes as u32, messages, pace, goal: model::State::default() })
    }

    fn scenario(&self) -> Scenario<Member> {
        let scenario = Scenario::new(self.layout.nodes().map(|id| (id, self.layout.clone())).collect())
            .requests(self.layout.requests(self.pace), Member::allows)
            .requests_in_run(120)
            .crashes(self.crashes)
            .within(Member::has_no_long_list);
        if self.messages == 0 { scenario } else { scenario.messages(self.messages) }
    }

    fn model(&self) -> model::Sharding {
        let Layout { shards, arcs, ref keys, views, writes, .. } = *self.layout;
        model::Sharding {
            nodes: shards.into(),
            arcs,
            keys: keys.len(),
            views: model::VIEWS.min(views as usize),
            routers: arcs,
            writes: model::WRITES.min(writes.into()),
            crashes: (self.crashes > 0).into(),
            synchronous: true,
            reads: 0,
            clean_up: true,
            bug: None,
        }
    }

    fn holds(&self, state: &mut model::State, node: NodeId, held: &Node<Member>) {
        self.set_node(state, node, held);
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message>) {
        self.add_message(state, sent);
        self.add_claimed_versions(state, sent);
    }

    fn brings(&self, state: &mut model::State, event: &Event<Member>) {
        if let Event::Receive(received) = event {
            self.add_message(state, received);
            view::add_earlier_install(state, received);
        }
    }

    /// Runs with more writes or views than the model supports are judged only by their histories.
    fn fitted(
        &self,
        _: Time,
        _: &Node<Member>,
        event: &Event<Member>,
        after: &Node<Member>,
        _: &[Envelope<Message>],
    ) -> Option<Self> {
        self.fits_model().then(|| {
            let mut goal = model::State::default();
            self.set_node(&mut goal, event.node(), after);
            Self { goal, ..self.clone() }
        })
    }

    fn explanations(&self, from: &model::State, event: &Event<Member>, sent: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        explanation::of(self, from, event, sent)
    }

    fn is_possible(member: &Member, request: &Request) -> bool {
        member.allows(request)
    }

    /// The model's processes are the configuration service, the routers, and then the nodes.
    fn runs(&self, node: NodeId, process: usize) -> bool {
        match process {
            0 => node == self.layout.directory(),
            1 => self.layout.is_router(node),
            _ => node.index() + 2 == process,
        }
    }

    fn leaves_out(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        let model = self.model();
        Some(match *action {
            Action::Send(..) => "a router sends only the writes that clients request",
            Action::Learn(..) => "a router learns a view only when a command is refused or not answered",
            Action::Freeze(..) => "a donor freezes only after it has copied every key once",
            Action::Copy(node, key) => {
                let arc = model.arc_of(key);
                let mut keys = (arc..model.keys).step_by(model.arcs);
                if usize::from(state.roles[node][arc].view) < state.latest() {
                    "a donor that gets no answer aborts instead of copying again if there is a newer view"
                } else if keys.find(|&key| !state.counted[node].contains(key)) == Some(key) {
                    return None;
                } else {
                    "a donor copies keys in order, and again only if they are written"
                }
            }
            _ => return None,
        })
    }

    fn driven() -> Vec<(&'static str, Value)> {
        bounds::driven()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn checkpoint_of(&self, member: &Member) -> Option<Checkpoint<Member>> {
        member.checkpoint().map(Checkpoint::new)
    }

    fn judge_run(&self, run: &Run<Member>) -> Result<(), (&'static str, String)> {
        history::judge(self.layout.keys.len(), run)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        properties::of_cluster(self)
    }
}

impl Sharding {
    fn fits_model(&self) -> bool {
        self.layout.views as usize <= model::VIEWS && usize::from(self.layout.writes) <= model::WRITES
    }
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<Sharding>()
}
