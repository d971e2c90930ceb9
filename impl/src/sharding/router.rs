//! A router: sends commands to the owners of their keys until they are answered.

use super::{Bug, Key, Message, Published, Settings, Ticket, TooLarge, View};
use crate::replicated::{Operation, Response, StateMachine};
use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A node that takes commands of clients. It sends one at a time for each key, so that shards need to remember only the
/// last. It answers with *done* or, when it gives up, *unknown*.
///
/// It writes one record at each start, to keep its tickets unique. A router that has lost its disk needs a new
/// identifier.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Router<S: StateMachine> {
    settings: Settings,
    last_ticket: Ticket,
    /// The views that it was told of, by their numbers. They are used only if an owner does not answer.
    views: Vec<View>,
    /// Invariant: there is one for each arc.
    routes: Vec<Route>,
    /// Invariant: none is empty.
    queues: BTreeMap<Key, Queue<S::Command>>,
}

/// The configuration of a router.
#[derive(Clone, Debug)]
pub struct RouterConfig {
    /// The cluster's views, from the first one. That one is enough while its owners answer.
    pub views: Vec<View>,
    /// The owners that are known to have left the cluster.
    pub gone: BTreeSet<NodeId>,
    /// The timing.
    pub settings: Settings,
}

/// A request to a router.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Call<C> {
    /// Executes a command at a key.
    Apply(Key, Operation<C>),
    /// Tells it of the next view. It needs that only when an old owner is down.
    Learn(Published),
}

/// The view in which an arc is believed to be, and its owner there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Route {
    /// The number of the view.
    pub view: u64,
    /// The owner.
    pub owner: NodeId,
}

/// The commands for a key. The first one has been sent.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Queue<C> {
    /// Invariant: their tickets ascend, up to the router's `last_ticket`.
    commands: VecDeque<Pending<C>>,
    /// The number of retries since the route changed, or a shard answered or refused.
    silence: u32,
    /// The view that the last request named.
    sent_in: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending<C> {
    operation: Operation<C>,
    ticket: Ticket,
    /// The number of retries that are left.
    attempts: Option<u32>,
}

type Outbox<'a, S> = crate::replicated::Outbox<'a, Router<S>>;

impl<S: StateMachine> Core for Router<S> {
    type Config = RouterConfig;
    type Message = Message<S>;
    /// The number of a start.
    type Record = u64;
    type Request = Call<S::Command>;
    type Reply = Response<Result<S::Output, TooLarge>>;
    /// The retry of all keys.
    type Timer = ();

    /// Routes begin in the first view, since a handoff of any later one may be unfinished.
    ///
    /// # Panics
    /// If there is no view.
    fn recover(RouterConfig { views, gone, settings }: &RouterConfig, starts: &[u64]) -> (Self, Effects<Self>) {
        let mut start = starts.last().map_or(1, |last| last + 1);
        mutate!(settings, TicketsReused => start = 1);
        let mut router = Self {
            settings: *settings,
            last_ticket: Ticket { start, number: 0 },
            views: views.clone(),
            routes: views[0].owners().iter().map(|&owner| Route { view: 0, owner }).collect(),
            queues: BTreeMap::new(),
        };
        router.skip_owners(gone);
        if cfg!(debug_assertions) && settings.planted.is_none() {
            router.check_invariants();
        }
        (router, Effects::none().write(start))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        let out = &mut Outbox::new(now, &mut effects);
        let was_idle = self.queues.is_empty() || matches!(input, Input::Fired(()));
        match input {
            Input::Request(Call::Apply(key, operation)) => self.enqueue(&key, operation, out),
            Input::Request(Call::Learn(told)) => {
                if told.number == self.views.len() as u64 && told.view.owners().len() == self.routes.len() {
                    self.views.push(told.view);
                }
            }
            Input::Receive { message: Message::Answer { key, ticket, result }, .. } => {
                self.handle_answer(&key, ticket, result, out);
            }
            Input::Receive { message: Message::Refused { key, route }, .. } => self.handle_refusal(&key, route, out),
            Input::Receive { .. } => {}
            Input::Fired(()) => self.retry(out),
        }
        match (was_idle, self.queues.is_empty()) {
            (true, false) => out.arm((), Wait::of(self.settings.retry)),
            (false, true) => out.disarm(()),
            _ => {}
        }
        if cfg!(debug_assertions) && self.settings.planted.is_none() {
            self.check_invariants();
        }
        effects
    }

    fn compact(starts: &mut Vec<u64>) {
        starts.drain(..starts.len().saturating_sub(1));
    }
}

impl<S: StateMachine> Router<S> {
    /// Returns the route of each arc.
    pub fn routes(&self) -> &[Route] {
        &self.routes
    }

    /// Returns the views that it was told of, by their numbers.
    pub fn views(&self) -> &[View] {
        &self.views
    }

    /// Returns the ticket of the latest command. Its `start` can replace all of the router's records.
    pub fn last_ticket(&self) -> Ticket {
        self.last_ticket
    }

    /// Returns the operations that wait for an answer.
    pub fn pending(&self) -> impl Iterator<Item = &Operation<S::Command>> {
        self.queues.values().flat_map(|queue| &queue.commands).map(|pending| &pending.operation)
    }

    /// Checks one queue, so that the time does not depend on their number.
    fn check_invariants(&self) {
        assert!(self.routes.len() == self.views[0].owners().len(), "an arc has no route");
        if let Some((_, Queue { commands, .. })) = self.queues.last_key_value() {
            let (first, last) = commands.front().zip(commands.back()).expect("an empty queue is kept");
            assert!(first.ticket <= last.ticket && last.ticket <= self.last_ticket, "the tickets are not in order");
        }
    }

    fn enqueue(&mut self, key: &Key, operation: Operation<S::Command>, out: &mut Outbox<S>) {
        self.last_ticket.number += 1;
        let queue =
            self.queues.entry(key.clone()).or_insert(Queue { commands: VecDeque::new(), silence: 0, sent_in: 0 });
        queue.commands.push_back(Pending { operation, ticket: self.last_ticket, attempts: self.settings.attempts });
        if queue.commands.len() == 1 {
            self.send(key, out);
        }
    }

    /// Sends the first command for a key, or forgets the key if it has none.
    fn send(&mut self, key: &Key, out: &mut Outbox<S>) {
        let Some(queue) = self.queues.get_mut(key) else { return };
        let Some(Pending { operation, ticket, .. }) = queue.commands.front() else {
            self.queues.remove(key);
            return;
        };
        let Route { view, owner } = self.routes[usize::from(self.views[0].arc_of(key))];
        if std::mem::replace(&mut queue.sent_in, view) != view {
            queue.silence = 0;
        }
        out.send(
            owner,
            Message::Request { key: key.clone(), ticket: *ticket, view, command: operation.command.clone() },
        );
    }

    fn handle_answer(&mut self, key: &Key, ticket: Ticket, output: Result<S::Output, TooLarge>, out: &mut Outbox<S>) {
        let Some(queue) = self.queues.get_mut(key) else { return };
        if let Some(Pending { operation, .. }) = queue.commands.pop_front_if(|first| first.ticket == ticket) {
            queue.silence = 0;
            out.reply(Response::Done { id: operation.id, output });
            self.send(key, out);
        }
    }

    /// A later route, which another key may have brought, is tried at once. Otherwise the command waits for a retry.
    fn handle_refusal(&mut self, key: &Key, route: Option<Route>, out: &mut Outbox<S>) {
        let Some(queue) = self.queues.get_mut(key) else { return };
        queue.silence = 0;
        let known = &mut self.routes[usize::from(self.views[0].arc_of(key))];
        let mut later = route.filter(|route| route.view > known.view);
        mutate!(self.settings, RoutesIgnored => later = None);
        if let Some(route) = later {
            *known = route;
        }
        if known.view > queue.sent_in {
            self.send(key, out);
        }
    }

    fn retry(&mut self, out: &mut Outbox<S>) {
        let mut silent = BTreeSet::new();
        for (key, queue) in &mut self.queues {
            while let Some(Pending { operation, .. }) = queue.commands.pop_front_if(|first| first.attempts == Some(0)) {
                out.reply(Response::Unknown { id: operation.id });
            }
            queue.commands.iter_mut().filter_map(|pending| pending.attempts.as_mut()).for_each(|left| *left -= 1);
            if queue.silence < self.settings.patience {
                queue.silence += 1;
            } else {
                silent.insert(self.routes[usize::from(self.views[0].arc_of(key))].owner);
            }
        }
        self.skip_owners(&silent);
        for key in self.queues.keys().cloned().collect::<Vec<_>>() {
            self.send(&key, out);
        }
    }

    /// Routes all arcs of some owners to their next other owner, if they have one.
    fn skip_owners(&mut self, owners: &BTreeSet<NodeId>) {
        for (arc, route) in (0..=u16::MAX).zip(&mut self.routes).filter(|(_, route)| owners.contains(&route.owner)) {
            let later = (0..).zip(&self.views).skip(route.view as usize);
            let mut later = later.map(|(view, owners)| Route { view, owner: owners.owner(arc) });
            *route = later.find(|later| !owners.contains(&later.owner)).unwrap_or(*route);
        }
    }
}
