//! Servers, their disks, and the messages between them.

use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_protocols::paxos::{Config, Members, Message, Paxos, Record, Reply, Request, Timer};
use proofmark_protocols::replicated::ReplicatedLog;
use std::collections::{BTreeSet, VecDeque};

pub(crate) type Server = Paxos<String>;

/// A message with its sender and its receiver.
pub(crate) type Sent = (usize, usize, Message<String>);

pub(crate) struct Node {
    pub(crate) server: Server,
    pub(crate) disk: Vec<Record<String>>,
    pub(crate) timers: BTreeSet<Timer>,
    /// Whether its disk has stalled, so that it gets no messages from itself.
    pub(crate) stalls: bool,
    /// The state of the application: the commands, with `-` for other values.
    pub(crate) applied: Vec<String>,
    /// All other replies.
    pub(crate) replies: Vec<Reply<String>>,
}

pub(crate) struct Cluster {
    pub(crate) nodes: Vec<Node>,
    pub(crate) network: VecDeque<Sent>,
}

pub(crate) fn ids(nodes: impl IntoIterator<Item = usize>) -> BTreeSet<NodeId> {
    nodes.into_iter().map(|node| NodeId(node as u16)).collect()
}

impl Cluster {
    /// Returns servers of which the first are voters, and the others can join.
    pub(crate) fn new(servers: usize, voters: usize, change: impl Fn(&mut Config)) -> Self {
        let node = |id: NodeId| {
            let mut config = Config::new(id, Members::new(ids(0..voters), []));
            change(&mut config);
            if id.index() >= voters {
                config.members = Members::default();
            }
            let (disk, timers, stalls, applied, replies) = Default::default();
            Node { server: Server::recover(&config, &[]).0, disk, timers, stalls, applied, replies }
        };
        let mut cluster = Self { nodes: ids(0..servers).into_iter().map(node).collect(), network: VecDeque::new() };
        (0..servers).for_each(|at| cluster.restart(at));
        cluster
    }

    /// Returns such servers, led by server 0.
    pub(crate) fn led(servers: usize, voters: usize, change: impl Fn(&mut Config)) -> Self {
        let mut cluster = Self::new(servers, voters, change);
        cluster.fire(0, Timer::Election);
        cluster.deliver(|_| true);
        assert_eq!(cluster.leaders(), [0]);
        cluster
    }

    pub(crate) fn restart(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        let (server, effects) = Server::recover(node.server.config(), &node.disk);
        (node.server, node.timers, node.applied) = (server, BTreeSet::new(), Vec::new());
        self.carry_out(at, effects);
    }

    pub(crate) fn request(&mut self, at: usize, request: Request<String>) {
        self.step(at, Input::Request(request));
    }

    pub(crate) fn propose(&mut self, at: usize, command: &str) {
        self.request(at, Request::Propose([command.to_owned()].into()));
    }

    pub(crate) fn set_voters(&mut self, at: usize, voters: impl IntoIterator<Item = usize>) {
        self.request(at, Request::SetMembers { voters: ids(voters), learners: ids([]) });
    }

    /// Offers a snapshot of all that the server has applied.
    pub(crate) fn compact(&mut self, at: usize) {
        let applied = &self.nodes[at].applied;
        self.request(at, Request::Compact { index: applied.len() as u64, snapshot: applied.join(" ").into() });
    }

    /// Fires a timer if it is armed.
    pub(crate) fn fire(&mut self, at: usize, timer: Timer) {
        if self.nodes[at].timers.remove(&timer) {
            self.step(at, Input::Fired(timer));
        }
    }

    pub(crate) fn receive(&mut self, (from, to, message): Sent) {
        self.step(to, Input::Receive { from: NodeId(from as u16), message });
    }

    /// Delivers or loses messages until there are none. Returns those that arrived.
    pub(crate) fn deliver(&mut self, mut passes: impl FnMut(&Sent) -> bool) -> Vec<Sent> {
        let mut arrived = Vec::new();
        while let Some(sent) = self.network.pop_front() {
            if passes(&sent) {
                arrived.push(sent.clone());
                self.receive(sent);
            }
            assert!(arrived.len() < 100_000, "messages multiply");
        }
        arrived
    }

    /// Delivers the messages between some servers, and loses the others.
    pub(crate) fn among(&mut self, nodes: &[usize]) -> Vec<Sent> {
        self.deliver(|(from, to, _)| nodes.contains(from) && nodes.contains(to))
    }

    /// Lets these servers time out in turn, with heartbeats in between.
    pub(crate) fn pass_time(&mut self, nodes: &[usize], rounds: usize) {
        for &late in nodes.iter().cycle().take(rounds * nodes.len()) {
            self.fire(late, Timer::Election);
            self.fire(late, Timer::Transfer);
            for &at in nodes.iter().chain(nodes) {
                self.fire(at, Timer::Heartbeat);
                self.among(nodes);
            }
        }
    }

    pub(crate) fn leaders(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|&at| self.nodes[at].server.leads()).collect()
    }

    fn step(&mut self, at: usize, input: Input<Server>) {
        let effects = self.nodes[at].server.step(Time::default(), input);
        self.carry_out(at, effects);
    }

    fn carry_out(&mut self, at: usize, effects: Effects<Server>) {
        let (node, mut written, mut own) = (&mut self.nodes[at], MemoryLog::new(), Vec::new());
        for output in effects.release(&mut written).unwrap() {
            match output {
                Output::Send { to, message } if to.index() == at => own.extend((!node.stalls).then_some(message)),
                Output::Send { to, message } => self.network.push_back((at, to.index(), message)),
                Output::Arm { timer, .. } => _ = node.timers.insert(timer),
                Output::Disarm(timer) => _ = node.timers.remove(&timer),
                Output::Reply(Reply::Committed { first, commands }) => {
                    assert_eq!(first, node.applied.len() as u64 + 1);
                    node.applied.extend(commands.into_iter().map(|command| command.unwrap_or("-".to_owned())));
                }
                Output::Reply(Reply::Restored { snapshot, .. }) => {
                    node.applied = str::from_utf8(&snapshot).unwrap().split(' ').map(ToOwned::to_owned).collect();
                }
                Output::Reply(reply) => node.replies.push(reply),
            }
        }
        node.disk.extend_from_slice(written.durable());
        for message in own {
            self.receive((at, at, message));
        }
    }
}
