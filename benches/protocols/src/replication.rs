//! Three servers in one thread that commit commands, with their logs in memory. Each server hands the committed
//! commands to its application.

use serde::Serialize;
use std::iter::repeat_n;
use std::time::{Duration, Instant};

/// A library, with its settings.
pub struct Subject {
    /// The name in every output.
    pub name: &'static str,
    /// Returns the time that a new cluster takes to commit a number of commands, without its election. The number must
    /// be a multiple of the batch.
    pub time: fn(Load, usize) -> Duration,
}

/// Our protocols and their peers.
pub const SUBJECTS: &[Subject] = &[
    Subject { name: "proofmark, Raft", time: |load, commands| time(proofmark::raft(), load, commands) },
    Subject { name: "proofmark, Multi-Paxos", time: |load, commands| time(proofmark::paxos(), load, commands) },
    #[cfg(feature = "raft-rs")]
    Subject {
        name: "raft-rs 0.7",
        time: |load, commands| time(raft_rs::Cluster::new().expect("valid settings"), load, commands),
    },
    Subject {
        name: "omnipaxos 0.2",
        time: |load, commands| time(omnipaxos::Cluster::new(1).expect("valid settings"), load, commands),
    },
    Subject {
        name: "omnipaxos 0.2, with batch_size",
        time: |load, commands| time(omnipaxos::Cluster::new(load.batch).expect("valid settings"), load, commands),
    },
];

/// The commands of a run.
#[derive(Clone, Copy, Serialize)]
pub struct Load {
    /// The size of a command in bytes.
    pub bytes: usize,
    /// Number of commands that are proposed at once. The next batch follows when this one is committed.
    pub batch: usize,
}

impl Load {
    /// Makes the commands in the type that a cluster stores.
    fn commands<C: FromIterator<u8>>(self) -> impl Iterator<Item = C> {
        (0..self.batch).map(move |number| repeat_n(number.to_le_bytes()[0] | 1, self.bytes).collect())
    }
}

/// A cluster that has a leader.
pub trait Replicates {
    /// Proposes commands, and delivers messages until they are committed. Returns how many the leader has learned of.
    fn commit(&mut self, load: Load) -> usize;
}

fn time(mut cluster: impl Replicates, load: Load, commands: usize) -> Duration {
    let mut committed = 0;
    let start = Instant::now();
    for _ in 0..commands / load.batch {
        committed += cluster.commit(load);
    }
    let elapsed = start.elapsed();
    assert_eq!(committed, commands, "each proposed command is committed once");
    elapsed
}

/// Our Raft and our Multi-Paxos.
pub mod proofmark {
    use super::{Load, Replicates};
    use proofmark_core::{Effects, Input, Log, NodeId, Output, Time};
    use proofmark_protocols::paxos::{self, Members, Paxos};
    use proofmark_protocols::raft::{self, Membership, Raft};
    use proofmark_protocols::replicated::{ReplicatedLog, Reply, Request};
    use std::io;
    use std::sync::Arc;

    type Command = Arc<[u8]>;

    /// Returns a cluster of Raft.
    pub fn raft() -> impl Replicates {
        let config = |id| raft::Config::new(id, Membership::new((0..3).map(NodeId), []));
        Cluster::<Raft<Command>>::new(config, raft::Timer::Election)
    }

    /// Returns a cluster of Multi-Paxos.
    pub fn paxos() -> impl Replicates {
        let config = |id| paxos::Config::new(id, Members::new((0..3).map(NodeId), []));
        Cluster::<Paxos<Command>>::new(config, paxos::Timer::Election)
    }

    /// The servers keep their logs in memory by themselves, so nothing else has to.
    struct Forgets;

    impl<R> Log<R> for Forgets {
        fn append(&mut self, _: &[R]) -> io::Result<()> {
            Ok(())
        }

        fn sync(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    struct Cluster<L: ReplicatedLog<Command>> {
        servers: Vec<L>,
        /// The effects of each server that were not carried out yet.
        effects: [Effects<L>; 3],
        /// Takes the place of the effects that are being carried out.
        spare: Effects<L>,
    }

    impl<L: ReplicatedLog<Command>> Cluster<L> {
        /// Elects the first server.
        fn new(config: impl Fn(NodeId) -> L::Config, election: L::Timer) -> Self {
            let servers = (0..3).map(|id| L::recover(&config(NodeId(id)), &[]).0).collect();
            let mut cluster = Self { servers, effects: Default::default(), spare: Effects::none() };
            cluster.take(NodeId(0), Input::Fired(election));
            cluster.deliver();
            cluster
        }

        fn take(&mut self, server: NodeId, input: Input<L>) {
            self.servers[server.index()].step_into(Time::default(), input, &mut self.effects[server.index()]);
        }

        fn deliver(&mut self) -> usize {
            let (mut committed, mut effects) = (0, std::mem::take(&mut self.spare));
            while let Some(from) = (0..3).map(NodeId).find(|server| self.effects[server.index()].outputs() > 0) {
                std::mem::swap(&mut effects, &mut self.effects[from.index()]);
                effects.drain(&mut Forgets).expect("this log does not fail").for_each(|output| match output {
                    Output::Send { to, message } => self.take(to, Input::Receive { from, message }),
                    Output::Reply(Reply::Committed { commands, .. }) if from == NodeId(0) => {
                        committed += commands.iter().flatten().count();
                    }
                    _ => {}
                });
            }
            self.spare = effects;
            committed
        }
    }

    impl<L: ReplicatedLog<Command>> Replicates for Cluster<L> {
        fn commit(&mut self, load: Load) -> usize {
            let commands = load.commands().collect();
            self.take(NodeId(0), Input::Request(Request::Propose(commands)));
            self.deliver()
        }
    }
}

/// raft-rs, the library of `TiKV`.
#[cfg(feature = "raft-rs")]
pub mod raft_rs {
    use super::{Load, Replicates};
    use raft::eraftpb::{ConfState, Entry};
    use raft::storage::MemStorage;
    use raft::{Config, RawNode};

    /// A cluster of servers in one thread.
    pub struct Cluster(Vec<RawNode<MemStorage>>);

    impl Cluster {
        /// Elects the first server.
        ///
        /// # Errors
        /// Those of the library.
        pub fn new() -> raft::Result<Self> {
            let logger = slog::Logger::root(slog::Discard, slog::o!());
            let node = |id| {
                let voters = ConfState::from((vec![1, 2, 3], vec![]));
                let config = Config { id, election_tick: 10, heartbeat_tick: 3, ..Config::default() };
                RawNode::new(&config, MemStorage::new_with_conf_state(voters), &logger)
            };
            let mut cluster = Self((1..=3).map(node).collect::<raft::Result<_>>()?);
            cluster.0[0].campaign()?;
            cluster.deliver()?;
            Ok(cluster)
        }

        fn deliver(&mut self) -> raft::Result<usize> {
            let commands = |entries: &[Entry]| entries.iter().filter(|entry| !entry.data.is_empty()).count();
            let mut committed = [0; 3];
            loop {
                let mut messages = Vec::new();
                for (node, committed) in self.0.iter_mut().zip(&mut committed).filter(|(node, _)| node.has_ready()) {
                    let store = node.raft.raft_log.store.clone();
                    let mut ready = node.ready();
                    messages.extend(ready.take_messages());
                    *committed += commands(&ready.take_committed_entries());
                    store.wl().append(ready.entries())?;
                    if let Some(state) = ready.hs() {
                        store.wl().set_hardstate(state.clone());
                    }
                    messages.extend(ready.take_persisted_messages());
                    let mut rest = node.advance(ready);
                    if let Some(commit) = rest.commit_index() {
                        store.wl().mut_hard_state().set_commit(commit);
                    }
                    messages.extend(rest.take_messages());
                    *committed += commands(&rest.take_committed_entries());
                    node.advance_apply();
                }
                if messages.is_empty() {
                    return Ok(committed[0]);
                }
                for message in messages {
                    let to = usize::try_from(message.to).unwrap_or_default();
                    self.0[to - 1].step(message)?;
                }
            }
        }
    }

    impl Replicates for Cluster {
        fn commit(&mut self, load: Load) -> usize {
            for command in load.commands() {
                self.0[0].propose(Vec::new(), command).expect("the first server leads");
            }
            self.deliver().expect("every message fits")
        }
    }
}

/// omnipaxos.
pub mod omnipaxos {
    use super::{Load, Replicates};
    use omnipaxos::errors::ConfigError;
    use omnipaxos::messages::Message;
    use omnipaxos::storage::{Entry, NoSnapshot};
    use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
    use omnipaxos_storage::memory_storage::MemoryStorage;
    use std::sync::Arc;

    /// A command.
    #[derive(Clone, Debug)]
    pub struct Command {
        /// The payload.
        pub bytes: Arc<[u8]>,
    }

    impl Entry for Command {
        type Snapshot = NoSnapshot;
    }

    /// A cluster of servers in one thread.
    pub struct Cluster {
        servers: Vec<OmniPaxos<Command, MemoryStorage<Command>>>,
        leader: usize,
        /// The number of entries that each server has handed to its application.
        decided: [usize; 3],
        /// The buffer for messages in flight.
        messages: Vec<Message<Command>>,
    }

    impl Cluster {
        /// Waits until some server leads. Servers collect `batch_size` commands before they store and send them.
        ///
        /// # Errors
        /// Those of the library.
        pub fn new(batch_size: usize) -> Result<Self, ConfigError> {
            let server = |pid| {
                let nodes = vec![1, 2, 3];
                let cluster_config = ClusterConfig { configuration_id: 1, nodes, ..ClusterConfig::default() };
                let server_config = ServerConfig { pid, batch_size, ..ServerConfig::default() };
                OmniPaxosConfig { cluster_config, server_config }.build(MemoryStorage::default())
            };
            let servers = (1..=3).map(server).collect::<Result<_, _>>()?;
            let mut cluster = Self { servers, leader: 0, decided: [0; 3], messages: Vec::new() };
            loop {
                cluster.servers.iter_mut().for_each(OmniPaxos::tick);
                cluster.deliver();
                if let Some((leader, true)) = cluster.servers[0].get_current_leader() {
                    cluster.leader = usize::try_from(leader).unwrap_or_default() - 1;
                    return Ok(cluster);
                }
            }
        }

        fn deliver(&mut self) {
            let messages = &mut self.messages;
            loop {
                self.servers.iter_mut().for_each(|server| server.take_outgoing_messages(messages));
                if messages.is_empty() {
                    return;
                }
                for message in messages.drain(..) {
                    let to = usize::try_from(message.get_receiver()).unwrap_or_default();
                    self.servers[to - 1].handle_incoming(message);
                }
            }
        }
    }

    impl Replicates for Cluster {
        fn commit(&mut self, load: Load) -> usize {
            for bytes in load.commands() {
                self.servers[self.leader].append(Command { bytes }).expect("the configuration does not change");
            }
            self.deliver();
            let before = self.decided[self.leader];
            for (server, decided) in self.servers.iter().zip(&mut self.decided) {
                *decided += server.read_decided_suffix(*decided).unwrap_or_default().len();
            }
            self.decided[self.leader] - before
        }
    }
}
