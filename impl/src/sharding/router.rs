//! A router: sends commands to the owners of their keys until they are answered.

use super::{Bug, Key, Message, Published, Settings, Ticket, TooLarge};
use crate::replicated::{Operation, Response, StateMachine};
use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// A node that takes commands of clients. It sends one at a time for each key, so that shards need to remember only the
/// last. It answers with *done* or, when it gives up, *unknown*.
///
/// It writes one record at each start, to keep its tickets unique. A router that has lost its disk needs a new
/// identifier.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Router<S: StateMachine> {
    settings: Settings,
    last_ticket: Ticket,
    /// The newest view that it was told of. It is used only for arcs whose owner does not answer.
    newest: Published,
    routes: Vec<Route>,
    queues: BTreeMap<Key, Queue<S::Command>>,
}

/// The configuration of a router.
#[derive(Clone, Debug)]
pub struct RouterConfig {
    /// Any view of the cluster.
    pub view: Published,
    /// The timing.
    pub settings: Settings,
}

/// A request to a router.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Call<C> {
    /// Executes a command at a key.
    Apply(Key, Operation<C>),
    /// Tells it of a view. It needs that only when an old owner is down.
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
    commands: VecDeque<Pending<C>>,
    /// The number of retries since a shard last answered or refused.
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

    fn recover(RouterConfig { view: newest, settings }: &RouterConfig, starts: &[u64]) -> (Self, Effects<Self>) {
        let start = starts.last().filter(|_| !settings.planted.is(Bug::TicketsReused)).map_or(1, |last| last + 1);
        let router = Self {
            settings: *settings,
            last_ticket: Ticket { start, number: 0 },
            newest: newest.clone(),
            routes: newest.view.owners().iter().map(|&owner| Route { view: newest.number, owner }).collect(),
            queues: BTreeMap::new(),
        };
        (router, Effects::none().write(start))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        let out = &mut Outbox::new(now, &mut effects);
        let was_idle = self.queues.is_empty() || matches!(input, Input::Fired(()));
        match input {
            Input::Request(Call::Apply(key, operation)) => self.enqueue(&key, operation, out),
            Input::Request(Call::Learn(told)) => {
                if told.number > self.newest.number && told.view.owners().len() == self.routes.len() {
                    self.newest = told;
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

    /// Returns the newest view that it was told of.
    pub fn newest(&self) -> &Published {
        &self.newest
    }

    /// Returns the ticket of the latest command. Its `start` can replace all of the router's records.
    pub fn last_ticket(&self) -> Ticket {
        self.last_ticket
    }

    /// Returns the operations that wait for an answer.
    pub fn pending(&self) -> impl Iterator<Item = &Operation<S::Command>> {
        self.queues.values().flat_map(|queue| &queue.commands).map(|pending| &pending.operation)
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
        let Route { view, owner } = self.routes[usize::from(self.newest.view.arc_of(key))];
        queue.sent_in = view;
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
        let known = &mut self.routes[usize::from(self.newest.view.arc_of(key))];
        if let Some(route) = route.filter(|route| route.view > known.view)
            && !self.settings.planted.is(Bug::RoutesIgnored)
        {
            *known = route;
        }
        if known.view > queue.sent_in {
            self.send(key, out);
        }
    }

    fn retry(&mut self, out: &mut Outbox<S>) {
        let Published { number, view } = &self.newest;
        for (key, queue) in &mut self.queues {
            while let Some(Pending { operation, .. }) = queue.commands.pop_front_if(|first| first.attempts == Some(0)) {
                out.reply(Response::Unknown { id: operation.id });
            }
            queue.commands.iter_mut().filter_map(|pending| pending.attempts.as_mut()).for_each(|left| *left -= 1);
            let arc = view.arc_of(key);
            let route = &mut self.routes[usize::from(arc)];
            if queue.silence < self.settings.patience {
                queue.silence += 1;
            } else if route.view < *number {
                *route = Route { view: *number, owner: view.owner(arc) };
            }
        }
        for key in self.queues.keys().cloned().collect::<Vec<_>>() {
            self.send(&key, out);
        }
    }
}
