//! Links the code `proofmark_impl::locks::service` and the fence to the model `lock-service`.
//!
//! One node, in `world.rs`, contains the state machine, the master, the clients and the fence. Like the model, it
//! assumes a correct replicated log. `tests/conformance/kv` runs the same code on Raft and Multi-Paxos.
//!
//! `view.rs` maps the node's state to the variables below, and `explanation.rs` maps each event to the model's actions.
//!
//! | model | implementation |
//! |---|---|
//! | `cell` | the replicated state machine, `Locks` |
//! | `granted`, `delay` | the time left of each lease and of the lock-delay, by the clock of `Master` |
//! | `phase`, `attempt`, `lease`, `known` | each client's `Session` |
//! | `seen` | the greatest sequencer of the fence, `fence::Mark` |
//! | `call`, `wire`, `grant`, `operation` | each client's `KeepAlive`, request, grant and write in flight |
//! | `stalled`, `master_left` | nothing: each `KeepAlive` is committed to the log, so a master needs no lease |
//! | `watch`, `fired`, `watched` | nothing: the master grants waiters in order, so clients need no watches |

mod bounds;
mod explanation;
mod log;
mod mutants;
mod view;
mod world;

pub use log::LogJudge;

use proofmark_conform::cluster::Envelope;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario, State};
use proofmark_core::{Never, NodeId, Time};
use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Bug, Mode};
use proofmark_models::locks::service::{self as model, Action, Resource};
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use world::{Config, NAME, TICK, World};

/// The constants of the service and its clients, and the bug planted in their code, if any.
#[derive(Clone)]
struct LockService {
    config: Config,
    ticks: u32,
    messages: usize,
    renewals: bool,
    /// The weight of ordinary events in a simulated run. Rare events have the weight 1.
    pace: usize,
}

impl Protocol for LockService {
    type Core = World;
    type Model = model::LockService;
    type Bug = Bug;

    const NAME: &'static str = "lock-service";
    const ABOUT: &'static str = "The lock service (Burrows, Chubby): its state machine, its master, its clients and a \
                                 fence, assuming a correct replicated log.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const RUN_PROPERTIES: &'static [&'static str] = &[FENCED];

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        bounds::all()
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let config = Config {
            clients: constants.number("clients"),
            attempts: constants.number("attempts") as u8,
            lease: constants.number("lease") as u8,
            shared: constants.is("shared"),
            fenced: constants.is("fenced"),
            lock_delay: constants.is("lock-delay"),
            duplicates: constants.is("duplicates"),
            failovers: constants.is("failovers"),
            planted: bug.map_or_else(Planted::none, Planted::some),
        };
        Ok(Self {
            config,
            ticks: constants.number("ticks") as u32,
            messages: constants.number("messages"),
            renewals: constants.is("renewals"),
            pace: constants.number("pace"),
        })
    }

    fn scenario(&self) -> Scenario<World> {
        let Self { config, ticks, messages, renewals, pace } = *self;
        let weight = |event: world::Event| if event.is_rare() { 1 } else { pace };
        let requests = config.events().into_iter().flat_map(|event| std::iter::repeat_n((NODE, event), weight(event)));

        let is_within = move |world: &World| {
            let is_in_time = world.now <= Time::default() + TICK * ticks;
            let is_renewing = world.clients.iter().any(|client| client.keep_alive.is_some());
            is_in_time && world.messages() <= messages && (renewals || !is_renewing)
        };

        Scenario::new(vec![config])
            .requests(requests.collect(), Self::is_possible)
            .requests_in_run(300)
            .within(is_within)
    }

    /// Returns the model. Its budgets start afresh at each event, so they only switch features on.
    fn model(&self) -> model::LockService {
        let Config { clients, attempts, lease, shared, fenced, lock_delay, duplicates, failovers, .. } = self.config;
        model::LockService {
            clients,
            attempts,
            lease,
            shared,
            resource: if fenced { Resource::Sequencers } else { Resource::None },
            lock_delay,
            duplicates,
            losses: u8::MAX,
            failovers: failovers.into(),
            checkpoints: lease > 1,
            ..plain_model()
        }
    }

    fn holds(&self, state: &mut model::State, _: NodeId, held: &Node<World>) {
        if let Some(world) = held.core() {
            view::map_world(state, world);
        }
    }

    fn sends(&self, _: &mut model::State, sent: &Envelope<Never>) {
        match sent.message {}
    }

    fn explanations(&self, from: &model::State, event: &Event<World>, _: &[Envelope<Never>]) -> Vec<Vec<Action>> {
        match event {
            Event::Request(_, event) => explanation::explain(&self.model(), from, *event),
            _ => vec![Vec::new()],
        }
    }

    fn is_possible(world: &World, event: &world::Event) -> bool {
        world.allows(*event)
    }

    /// Returns true, since the only node implements all processes of the model.
    fn runs(&self, _: NodeId, _: usize) -> bool {
        true
    }

    fn driven() -> Vec<(&'static str, Value)> {
        bounds::driven()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn judge_run(&self, run: &Run<World>) -> Result<(), (&'static str, String)> {
        let writes: Vec<_> = run.steps().iter().flat_map(|step| &step.replies).collect();
        match writes.windows(2).find(|pair| !pair[1].may_follow(*pair[0])) {
            Some(pair) => Err((FENCED, format!("the fence admits {:?} after {:?}", pair[1], pair[0]))),
            None => Ok(()),
        }
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        vec![
            Temporal::always(FENCED, |_, state| worlds(state).all(|world| !world.has_crossed)),
            Temporal::always(NO_CONFLICTING_BELIEFS, |_, state| worlds(state).all(has_no_conflicting_beliefs)),
            Temporal::always(GRANT_ANSWERS_AT_ONCE, |_, state| worlds(state).all(grants_answer_at_once)),
        ]
    }
}

/// Returns the model without any of its options.
fn plain_model() -> model::LockService {
    model::LockService {
        clients: 1,
        attempts: 2,
        lease: 1,
        drift: 0,
        opening: false,
        shared: false,
        watch: false,
        resource: Resource::None,
        bounded: false,
        lock_delay: false,
        duplicates: false,
        losses: 0,
        crashes: 0,
        failovers: 0,
        endless_failovers: false,
        checkpoints: false,
        stalled: false,
        commands: 0,
        bug: None,
    }
}

fn worlds(state: &State<World>) -> impl Iterator<Item = &World> {
    state.node(NODE).core().into_iter()
}

/// Returns whether at most one client believes that it holds the lock, or all that do hold it in shared mode.
fn has_no_conflicting_beliefs(world: &World) -> bool {
    let modes: Vec<_> = world.clients.iter().filter_map(|client| client.held_lock(world.now)).collect();
    modes.len() < 2 || modes.iter().all(|(mode, _)| *mode == Mode::Shared)
}

/// Returns whether the master has answered the waiting call of each holder.
fn grants_answer_at_once(world: &World) -> bool {
    let holders = world.locks.parties(NAME).filter(|party| party.sequencer.is_some());
    let mut tickets = holders.filter_map(|holder| world.clients[holder.session as usize - 1].ticket());
    tickets.all(|ticket| !world.master.is_waiting(ticket))
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<LockService>()
}

const NODE: NodeId = NodeId(0);

const FENCED: &str = "two holders never both write through the fence";
const NO_CONFLICTING_BELIEFS: &str = "clients never believe that they hold conflicting locks";
/// Refinement cannot check this: the model may lose a grant, which also explains a master that never sends it.
const GRANT_ANSWERS_AT_ONCE: &str = "a grant answers the waiting call at once";
