//! The lock service: `proofmark_impl::locks::service` and the fence refine `proofmark_model_lock_service`.
//!
//! One node, the `world`, has the state machine, the master, the clients and the fence. The replicated log is assumed,
//! as in the model. `tests/conformance/kv` runs the same code on Raft and Multi-Paxos.
//!
//! | model                                   | implementation                                                |
//! |-----------------------------------------|---------------------------------------------------------------|
//! | `cell`                                  | `Locks`                                                       |
//! | `granted`, `delay`                      | the time left by the clock of `Master`                        |
//! | `phase`, `attempt`, `lease`, `known`    | `Session`                                                     |
//! | `seen`                                  | `fence::Mark`                                                 |
//! | `call`, `wire`, `grant`, `operation`    | the messages on their way                                     |
//! | `stalled`, `master_left`                | nothing: a `KeepAlive` is committed, so masters need no lease |
//! | `watch`, `fired`, `watched`             | nothing: the master keeps the queue                           |

#![forbid(unsafe_code)]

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
use proofmark_model_lock_service::{self as model, Action, Resource};
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use world::{Config, NAME, TICK, World};

#[derive(Clone)]
struct LockService {
    config: Config,
    ticks: u32,
    messages: usize,
    renewals: bool,
    /// The number of times that events are listed unless they are rare, so that simulated runs get further.
    pace: usize,
}

impl Protocol for LockService {
    type Core = World;
    type Model = model::LockService;
    type Bug = Bug;

    const NAME: &'static str = "lock-service";
    const ABOUT: &'static str = "The lock service (Burrows, Chubby): its state machine, its master, its clients and a \
                                 fence, on a log that is assumed.";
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
        let [ticks, messages, pace] = ["ticks", "messages", "pace"].map(|name| constants.number(name));
        Ok(Self { config, ticks: ticks as u32, messages, renewals: constants.is("renewals"), pace })
    }

    fn scenario(&self) -> Scenario<World> {
        let Self { config, ticks, messages, renewals, pace } = *self;
        let weight = |event: world::Event| if event.is_rare() { 1 } else { pace };
        let requests = config.events().into_iter().flat_map(|event| std::iter::repeat_n((NODE, event), weight(event)));
        let is_within = move |world: &World| {
            let renews = world.clients.iter().any(|client| client.keep_alive.is_some());
            world.now <= Time::default() + TICK * ticks && world.messages() <= messages && (renewals || !renews)
        };
        Scenario::new(vec![config])
            .requests(requests.collect(), Self::is_possible)
            .requests_in_run(300)
            .within(is_within)
    }

    /// No node holds the budgets, so they count only within one event.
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
            view::holds(state, world);
        }
    }

    fn sends(&self, _: &mut model::State, sent: &Envelope<Never>) {
        match sent.message {}
    }

    fn explanations(&self, from: &model::State, event: &Event<World>, _: &[Envelope<Never>]) -> Vec<Vec<Action>> {
        match event {
            Event::Request(_, event) => explanation::of(&self.model(), from, *event),
            _ => vec![Vec::new()],
        }
    }

    fn is_possible(world: &World, event: &world::Event) -> bool {
        world.allows(*event)
    }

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
            Temporal::always(EXCLUSION, |_, state| worlds(state).all(guards_exclude_each_other)),
            Temporal::always(HANDS_OVER, |_, state| worlds(state).all(no_holder_is_kept_waiting)),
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

fn guards_exclude_each_other(world: &World) -> bool {
    let modes: Vec<_> = world.clients.iter().filter_map(|client| client.belief(world.now)).collect();
    modes.len() < 2 || modes.iter().all(|(mode, _)| *mode == Mode::Shared)
}

fn no_holder_is_kept_waiting(world: &World) -> bool {
    let holders = world.locks.parties(NAME).filter(|party| party.sequencer.is_some());
    let mut tickets = holders.filter_map(|holder| world.clients[holder.session as usize - 1].ticket());
    tickets.all(|ticket| !world.master.is_waiting(ticket))
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol::<LockService>()
}

const NODE: NodeId = NodeId(0);

const FENCED: &str = "two holders never both write through the fence";
const EXCLUSION: &str = "conflicting guards never both report held";
/// The model may lose a grant, so it would explain a master that forgets to send it.
const HANDS_OVER: &str = "a grant answers the waiting call at once";
