//! An actor model whose handlers and invariant are closures.

use proofmark_check::actors::{self, Actors};
use proofmark_check::{Options, Outcome};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, Network, Out};
use stateright::{Expectation, Rewrite, RewritePlan};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub(crate) type Scripts = ActorModel<Script, Invariant, History>;
pub(crate) type Wrapped = Actors<Script, Invariant, History>;
pub(crate) type State = ActorModelState<Script, History>;
type Invariant = Box<dyn Fn(&State) -> bool + Send + Sync>;

/// Returns so many actors with one handler, on a network that neither orders nor duplicates.
pub(crate) fn scripts(
    count: usize,
    handler: impl Fn(Id, Input, &mut Cow<Local>, &mut Out<Script>) + Send + Sync + 'static,
) -> Scripts {
    Scripts::new(Box::new(|_| true), History::default())
        .actors(vec![Script(Arc::new(handler)); count])
        .init_network(Network::new_unordered_nonduplicating([]))
}

/// Gives a model its only property.
pub(crate) fn always(
    model: Scripts,
    name: &'static str,
    holds: impl Fn(&State) -> bool + Send + Sync + 'static,
) -> Scripts {
    Scripts { cfg: Box::new(holds), ..model }.property(Expectation::Always, name, |model, state| (model.cfg)(state))
}

/// Searches the packed states of a model.
pub(crate) fn search_packed(model: impl Into<Wrapped>, options: &Options) -> Outcome {
    actors::check(&Arc::new(model.into()), |_| true, options, &()).unwrap()
}

#[derive(Clone)]
pub(crate) struct Script(Arc<Handler>);

type Handler = dyn Fn(Id, Input, &mut Cow<Local>, &mut Out<Script>) + Send + Sync;

#[derive(Clone, Copy)]
pub(crate) enum Input {
    Start,
    Message(Id, Message),
    /// A timer, which may name an actor, has fired.
    Timeout(Option<Id>),
}

/// The state of an actor. Each test uses the fields that it needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Local {
    pub(crate) number: u8,
    pub(crate) peer: Option<Id>,
    pub(crate) received: Vec<u8>,
}

/// A message. `Ord` calls all numbers from [`UNORDERED`] on equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Message(pub(crate) u8);

pub(crate) const UNORDERED: u8 = 100;

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// Entries whose hash has no length.
    pub(crate) log: Vec<u8>,
    /// A count that neither `==` nor `Hash` sees.
    pub(crate) omitted: u8,
}

impl Actor for Script {
    type Msg = Message;
    type State = Local;
    type Timer = Option<Id>;
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Local {
        let mut state = Cow::Owned(Local::default());
        self.0(id, Input::Start, &mut state, out);
        state.into_owned()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<Local>, from: Id, message: Message, out: &mut Out<Self>) {
        self.0(id, Input::Message(from, message), state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<Local>, &timer: &Option<Id>, out: &mut Out<Self>) {
        self.0(id, Input::Timeout(timer), state, out);
    }
}

impl Ord for Message {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.min(UNORDERED).cmp(&other.0.min(UNORDERED))
    }
}

impl PartialOrd for Message {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for History {
    fn eq(&self, other: &Self) -> bool {
        self.log == other.log
    }
}

impl Hash for History {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.log.iter().for_each(|&entry| hasher.write_u8(entry));
    }
}

impl Rewrite<Id> for Local {
    fn rewrite<S>(&self, plan: &RewritePlan<Id, S>) -> Self {
        Self { peer: self.peer.rewrite(plan), ..self.clone() }
    }
}

impl Rewrite<Id> for Message {
    fn rewrite<S>(&self, _: &RewritePlan<Id, S>) -> Self {
        *self
    }
}

impl Rewrite<Id> for History {
    fn rewrite<S>(&self, _: &RewritePlan<Id, S>) -> Self {
        self.clone()
    }
}
