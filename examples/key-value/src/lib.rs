//! A key-value store on three Raft servers. `examples/key-value/README.md` explains it.

use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Config, Operation, Proposal, Response, Schema, Server, StateMachine};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// The data. All servers apply the same commands in the same order.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Store(BTreeMap<String, String>);

/// A command of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Command {
    /// Return the value of a key.
    Get(String),
    /// Set the value of a key, and return the one before.
    Put(String, String),
}

impl StateMachine for Store {
    type Command = Command;
    type Output = Option<String>;

    fn apply(&mut self, command: &Command) -> Option<String> {
        match command {
            Command::Get(key) => self.0.get(key).cloned(),
            Command::Put(key, value) => self.0.insert(key.clone(), value.clone()),
        }
    }

    /// A command that changes nothing takes no entry in the log.
    fn query(&self, command: &Command) -> Option<Option<String>> {
        if let Command::Get(key) = command { Some(self.0.get(key).cloned()) } else { None }
    }
}

type Node = Server<Raft<Proposal<Command>>, Store>;

const SERVERS: u16 = 3;

fn config(id: NodeId) -> Config<raft::Config> {
    let log = raft::Config::new(id, Membership::new((0..SERVERS).map(NodeId), []));
    Config { id, log, snapshot_every: 10_000 }
}

/// The three servers in one process: what a program does for them with disks, a network and a clock.
pub struct Cluster {
    servers: Vec<Node>,
    disks: Vec<MemoryLog<<Node as Core>::Record>>,
    /// The types with which each disk was written.
    schemas: Vec<Schema>,
    /// The messages in flight: sender, receiver and message.
    network: VecDeque<(NodeId, NodeId, <Node as Core>::Message)>,
    timers: BTreeMap<(NodeId, <Node as Core>::Timer), Time>,
    now: Time,
    answers: Vec<Response<Option<String>>>,
    operations: u64,
}

impl Default for Cluster {
    fn default() -> Self {
        Self::new()
    }
}

impl Cluster {
    /// Starts the servers.
    pub fn new() -> Self {
        let nodes = || (0..SERVERS).map(NodeId);
        let (servers, effects): (Vec<_>, Vec<_>) = nodes().map(|id| Node::recover(&config(id), &[])).unzip();
        let mut cluster = Self {
            servers,
            disks: vec![MemoryLog::new(); SERVERS.into()],
            schemas: vec![Schema::of::<Store>(); SERVERS.into()],
            network: VecDeque::new(),
            timers: BTreeMap::new(),
            now: Time::default(),
            answers: Vec::new(),
            operations: 0,
        };
        nodes().zip(effects).for_each(|(id, effects)| cluster.carry_out(id, effects));
        cluster
    }

    /// Asks one server after the other until the leader answers. A command without an answer is repeated, and may take
    /// effect twice; `replicated::Sessions` prevents that.
    pub fn ask(&mut self, command: &Command) -> Option<String> {
        for server in (0..SERVERS).map(NodeId).cycle() {
            self.operations += 1;
            let operation = Operation { id: self.operations, command: command.clone() };
            self.step(server, Input::Request(operation));
            let patience = self.now + Duration::from_secs(1);
            while self.now < patience {
                match self.answers.pop() {
                    Some(Response::Done { id, output }) if id == self.operations => return output,
                    Some(Response::NotLeader { id, .. }) if id == self.operations => break,
                    _ => self.next_event(),
                }
            }
            self.next_event();
        }
        unreachable!("there is always a next server")
    }

    /// Crashes a server and starts it again. It keeps what its disk has.
    pub fn restart(&mut self, id: NodeId) {
        self.timers.retain(|(of, _), _| *of != id);
        let disk = &mut self.disks[id.index()];
        disk.crash();
        let schema = Schema::of::<Store>();
        schema.check(&self.schemas[id.index()]).expect("the disk has the types of this program");
        let (server, effects) = Node::recover(&config(id), disk.durable());
        self.schemas[id.index()] = schema;
        self.servers[id.index()] = server;
        self.carry_out(id, effects);
    }

    /// Delivers the next message. If there is none, the next timer fires.
    fn next_event(&mut self) {
        if let Some((from, to, message)) = self.network.pop_front() {
            return self.step(to, Input::Receive { from, message });
        }
        let next = self.timers.iter().min_by_key(|(_, at)| **at).map(|(timer, at)| (*timer, *at));
        let ((id, timer), at) = next.expect("every server has a timer");
        self.timers.remove(&(id, timer));
        self.now = at;
        self.step(id, Input::Fired(timer));
    }

    fn step(&mut self, id: NodeId, input: Input<Node>) {
        let effects = self.servers[id.index()].step(self.now, input);
        self.carry_out(id, effects);
    }

    fn carry_out(&mut self, id: NodeId, effects: Effects<Node>) {
        // The records are durable before any output is seen.
        let outputs = effects.release(&mut self.disks[id.index()]).expect("memory does not fail");
        for output in outputs {
            match output {
                Output::Send { to, message } => self.network.push_back((id, to, message)),
                Output::Reply(answer) => self.answers.push(answer),
                Output::Arm { timer, wait } => {
                    // Drawn at random in a real program, so that servers do not stand for election together.
                    let wait = (wait.least * (SERVERS - id.0).into() + wait.most * id.0.into()) / SERVERS.into();
                    self.timers.insert((id, timer), self.now + wait);
                }
                Output::Disarm(timer) => {
                    self.timers.remove(&(id, timer));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_survive_the_crash_of_each_server() {
        let (mut cluster, key) = (Cluster::new(), || "colour".to_owned());
        assert_eq!(cluster.ask(&Command::Put(key(), "green".to_owned())), None);
        for id in (0..SERVERS).map(NodeId) {
            cluster.restart(id);
            assert_eq!(cluster.ask(&Command::Get(key())).as_deref(), Some("green"));
        }
        assert_eq!(cluster.ask(&Command::Put(key(), "blue".to_owned())).as_deref(), Some("green"));
    }
}
