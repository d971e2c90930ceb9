//! noraft: a Raft that leaves commands, timers and the transfer of snapshots to its caller.

use std::collections::BTreeMap;
use std::time::Duration;

use noraft::{Action, ClusterConfig, Log, LogEntries, LogEntry, LogIndex, LogPosition, Message, Node, NodeId, Term};
use proofmark_testing::nodes::{Network, Nodes, Start};
use rand::{RngExt, SeedableRng, rngs::SmallRng};

use crate::bit;

/// A known defect, whose workaround a test can omit.
#[derive(Clone, Copy, PartialEq)]
enum Defect {
    RemovedVoter,
}

type Commands = BTreeMap<LogPosition, u64>;

#[derive(Clone)]
struct Disk {
    term: Term,
    vote: Option<NodeId>,
    log: Log,
    commands: Commands,
    snapshot: Vec<u64>,
}

#[derive(Clone, Debug)]
enum Packet {
    Raft(Message, Commands),
    Snapshot(LogPosition, ClusterConfig, Vec<u64>),
}

struct Replica {
    start: Start,
    exposed: Option<Defect>,
    random: SmallRng,
    raft: Node,
    disk: Disk,
    /// A snapshot that is installed but not yet stored.
    snapshot: Option<Vec<u64>>,
    deadline: Option<Duration>,
    applied: LogIndex,
    values: Vec<u64>,
    outbox: Vec<(usize, Packet)>,
}

impl Replica {
    fn start(start: Start, disk: Option<Disk>, exposed: Option<Defect>, grows: bool) -> Self {
        let id = NodeId::new(start.id as u64);
        let mut raft = match &disk {
            Some(disk) => Node::restart(id, disk.term, disk.vote, disk.log.clone()),
            None => Node::start(id),
        };
        let disk = disk.unwrap_or_else(|| Disk {
            term: Term::ZERO,
            vote: None,
            log: raft.log().clone(),
            commands: Commands::new(),
            snapshot: Vec::new(),
        });
        if start.id == 0 && disk.term == Term::ZERO {
            let voters = if grows && start.run_seed.is_multiple_of(5) { 1 } else { start.nodes as u64 };
            raft.create_cluster(&Vec::from_iter((0..voters).map(NodeId::new)));
        }
        let (applied, values) = (disk.log.snapshot_position().index, disk.snapshot.clone());
        let random = SmallRng::seed_from_u64(start.seed);
        Self { start, exposed, random, raft, disk, snapshot: None, deadline: None, applied, values, outbox: Vec::new() }
    }

    fn outgoing(&mut self) -> Vec<(usize, Packet)> {
        self.act();
        std::mem::take(&mut self.outbox)
    }

    fn act(&mut self) {
        if let Some(snapshot) = self.snapshot.take() {
            let position = self.raft.log().snapshot_position();
            let rest = self.disk.log.entries().since(position).unwrap_or(LogEntries::new(position));
            self.disk.log = Log::new(self.raft.log().snapshot_config().clone(), rest);
            self.disk.snapshot = snapshot;
        }
        while let Some(action) = self.raft.actions_mut().next() {
            match action {
                Action::SetElectionTimeout => {
                    let millis = if self.raft.role().is_leader() { 200 } else { self.random.random_range(500..1000) };
                    self.deadline = Some(self.start.clock.now() + Duration::from_millis(millis));
                }
                Action::SaveCurrentTerm => self.disk.term = self.raft.current_term(),
                Action::SaveVotedFor => self.disk.vote = self.raft.voted_for(),
                Action::AppendLogEntries(entries) => {
                    assert!(self.disk.log.append_suffix(&entries), "the entries do not fit the stored log");
                }
                Action::SendMessage(peer, message) => self.send(peer, message),
                Action::BroadcastMessage(message) => {
                    for peer in Vec::from_iter(self.raft.peers()) {
                        self.send(peer, message.clone());
                    }
                }
                Action::InstallSnapshot(peer) => {
                    let Disk { log, snapshot, .. } = &self.disk;
                    let packet =
                        Packet::Snapshot(log.snapshot_position(), log.snapshot_config().clone(), snapshot.clone());
                    self.outbox.push((peer.get() as usize, packet));
                }
            }
        }
        assert!(self.applied <= self.raft.commit_index(), "the commit index goes back");
        while self.applied < self.raft.commit_index() {
            self.applied = self.applied.next();
            let entries = self.raft.log().entries();
            let position = LogPosition::new(entries.get_term(self.applied).unwrap(), self.applied);
            assert!(self.raft.get_commit_status(position).is_committed());
            if entries.get_entry(self.applied) == Some(LogEntry::Command) {
                self.values.push(self.disk.commands[&position]);
            }
        }
    }

    fn send(&mut self, peer: NodeId, mut message: Message) {
        assert_eq!((self.disk.term, self.disk.vote), (self.raft.current_term(), self.raft.voted_for()));
        assert!(self.disk.log.entries().contains(self.raft.log().last_position()), "the log is not stored");
        let mut commands = Commands::new();
        if let Message::AppendEntriesCall { entries, .. } = &mut message {
            if bit(self.start.run_seed, 0) && self.random.random() {
                entries.truncate(self.random.random_range(1..4));
            }
            let carried = entries.iter_with_positions().filter(|(_, entry)| *entry == LogEntry::Command);
            commands.extend(carried.map(|(position, _)| (position, self.disk.commands[&position])));
        }
        self.outbox.push((peer.get() as usize, Packet::Raft(message, commands)));
    }

    fn receive(&mut self, _: usize, packet: Packet) {
        match packet {
            Packet::Raft(message, commands) => {
                // Workaround: store pending entries before a later leader replaces what precedes them.
                if let Message::AppendEntriesCall { term, entries, .. } = &message
                    && let Some(pending) = &self.raft.actions().append_log_entries
                    && pending.last_position().term < *term
                    && entries.prev_position().index < pending.prev_position().index
                {
                    self.act();
                }
                self.disk.commands.extend(commands);
                self.raft.handle_message(&message).unwrap();
            }
            Packet::Snapshot(position, config, values) => {
                if self.raft.handle_snapshot_installed(position, config) {
                    if position.index > self.applied {
                        (self.applied, self.values) = (position.index, values.clone());
                    }
                    self.snapshot = Some(values);
                }
            }
        }
    }

    fn time_out(&mut self) {
        self.deadline = None;
        self.raft.handle_election_timeout();
    }

    fn propose(&mut self, value: u64) {
        let position = self.raft.propose_command();
        if !position.is_invalid() {
            self.disk.commands.insert(position, value);
        }
    }

    fn compact(&mut self, _: u64) {
        let (position, config) = self.raft.log().get_position_and_config(self.applied).unwrap();
        assert!(self.raft.handle_snapshot_installed(position, config.clone()));
        self.snapshot = Some(self.values.clone());
    }

    /// Five bits select the new voters, if they change, and five more select the non-voters.
    fn change_members(&mut self, random: u64) {
        let all = (0..self.start.nodes as u64).map(NodeId::new);
        let (add, remove): (Vec<_>, Vec<_>) = all.partition(|id| bit(random, id.get() as usize));
        let mut config = self.raft.config().to_joint_consensus(&add, &remove);
        let others = remove.into_iter().filter(|id| !config.voters.contains(id));
        config.non_voters = others.filter(|id| bit(random, id.get() as usize + 5)).collect();
        // Workaround: a majority of the old voters stays.
        let safe = add.is_empty() || config.voters.intersection(&config.new_voters).count() > config.voters.len() / 2;
        if safe || self.exposed == Some(Defect::RemovedVoter) {
            self.raft.propose_config(config);
        }
    }
}

/// A leader has every entry that was committed in its term or before, and no node calls such an entry rejected.
fn commits_last(nodes: &[Option<&Replica>]) -> bool {
    let rafts = || nodes.iter().flatten().map(|node| &node.raft);
    rafts().all(|raft| {
        let index = raft.commit_index();
        let position = LogPosition::new(raft.log().entries().get_term(index).unwrap(), index);
        rafts().all(|other| {
            let status = other.get_commit_status(position);
            let leads = other.role().is_leader() && other.current_term() >= raft.current_term();
            !status.is_rejected() && (!leads || status.is_unknown() || other.log().entries().contains(position))
        })
    })
}

/// If the cluster `grows`, some runs begin with a single voter.
fn cluster(exposed: Option<Defect>, grows: bool) -> Nodes<Replica, Option<Disk>> {
    let start = move |start, disk: &mut Option<Disk>| Replica::start(start, disk.clone(), exposed, grows);
    Nodes::new(Network::Datagrams, start, Replica::outgoing, Replica::receive)
        .crash(|node, disk, _| *disk = Some(node.disk.clone()))
        .deadline(Duration::from_secs(1), |node| node.deadline, Replica::time_out)
        .call("compact", Replica::compact)
        .replicated_log(Replica::propose, |node| node.values.clone())
        .at_most_once()
        .leaders(|node| node.raft.current_term().get(), |node| node.raft.role().is_leader())
        .invariant("commits last", commits_last)
        .describe(|node| format!("{:?}, {:?}", node.raft.log().last_position(), node.raft.config()))
}

fn changing_cluster(exposed: Option<Defect>) -> Nodes<Replica, Option<Disk>> {
    cluster(exposed, true)
        .call("change members", Replica::change_members)
        .members(|node| node.raft.config().unique_nodes().map(|id| id.get() as usize).collect())
        .eventually("the joint configuration ends", |nodes| {
            // A removed node may keep deposing leaders, so this does not ask for one.
            let latest = nodes.iter().flatten().max_by_key(|node| node.raft.commit_index());
            latest.is_some_and(|node| !node.raft.config().is_joint_consensus())
        })
}

#[test]
fn passes_with_fixed_members() {
    cluster(None, false)
        // Only node 0 can complete the creation of the cluster.
        .may_crash(|nodes, id| id != 0 || nodes.iter().flatten().any(|node| node.applied > LogIndex::ZERO))
        .assert_ok();
}

#[test]
fn passes_with_changing_members() {
    let lists = |node: &Replica, id| node.raft.config().unique_nodes().any(|member| member.get() == id as u64);
    changing_cluster(None)
        // A node that has not joined yet lists nobody.
        .may_stay_down(move |nodes, id| {
            let mut running = nodes.iter().flatten();
            running.clone().any(|node| node.applied > LogIndex::ZERO) && !running.any(|node| lists(node, id))
        })
        .assert_ok();
}

#[test]
#[should_panic(expected = "`progress`")]
fn finds_a_deadlock_after_a_removal() {
    changing_cluster(Some(Defect::RemovedVoter)).assert_ok();
}
