//! A server that replicates its members and their addresses together with its state machine, as the store does.

use super::change::role_in;
use super::members::{Members, Role};
use super::upgrade::migration_by;
use super::{
    AdminError, Change, Config, Fingerprint, Operation, Peers, Prepared, Proposal, ReplicatedLog, Response, Schema,
    Server, Service, StateMachine, Status, Task, VersionList, nested,
};
use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use proofmark_protocols::internal::Undecodable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;
use std::task::Poll;
use std::time::Duration;

/// A [`Server`] that also replicates the members of its cluster, for [the driver](crate::drive).
///
/// So every node has the address of every member, also after a restart. The next leader completes a change of the
/// members, and no identifier is used twice. The configured addresses apply until the first change.
///
/// Its entries and snapshots differ from those of a `Server`, so the two cannot share a directory or a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<L, S: StateMachine> {
    id: NodeId,
    server: Inner<L, S>,
    /// Whether the server has not answered its proposal of new members yet.
    is_proposing: bool,
    /// The commit index at the last maintenance. A member that has this entry counts as caught up.
    recent_commit: u64,
}

/// An entry in the log of a [`Node`] whose state machine has commands of type `C`.
pub type Entry<C> = Proposal<EntryCommand<C>>;

/// The contents of an [`Entry`]: a command of the state machine, or new members.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EntryCommand<C>(Command<C>);

/// The order of the variants is part of the log's format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Command<C> {
    Apply(C),
    /// Replace the members, if they still have this version. A new leader may not have applied the latest ones.
    ReplaceMembers {
        version: u64,
        members: Members,
    },
}

/// The replicated state. The order of the fields is the format of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
struct State<S: StateMachine> {
    /// The number of changes of the members.
    version: u64,
    /// Invariant: there are none before the first change.
    members: Members,
    machine: S,
}

type Inner<L, S> = Server<L, State<S>>;

impl<L: ReplicatedLog<Entry<S::Command>>, S: StateMachine + Default> Core for Node<L, S> {
    type Config = Config<L::Config>;
    type Message = L::Message;
    type Record = L::Record;
    type Request = Operation<S::Command>;
    type Reply = Response<S::Output>;
    type Timer = L::Timer;

    /// # Panics
    /// If the configuration of the log is invalid, or is that of another node.
    fn recover(config: &Self::Config, records: &[L::Record]) -> (Self, Effects<Self>) {
        Self::start(config.id, Server::recover(config, records))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Request(operation) => return self.submit(now, [operation], effects),
            Input::Fired(timer) => Input::Fired(timer),
            Input::Receive { from, message } => Input::Receive { from, message },
        };
        self.with_server(effects, |server, inner| server.step_into(now, input, inner));
    }

    fn compact(records: &mut Vec<L::Record>) {
        L::compact(records);
    }
}

impl<L: ReplicatedLog<Entry<S::Command>>, S: StateMachine + Default> Service for Node<L, S> {
    type Command = S::Command;
    type Output = S::Output;

    fn recover_from_checkpoint<E>(
        config: &Self::Config,
        records: Vec<L::Record>,
        read_log: impl FnOnce(&mut Vec<L::Record>) -> Result<(), E>,
    ) -> Result<(Self, Effects<Self>), E> {
        Ok(Self::start(config.id, Server::recover_from_checkpoint(config, records, read_log)?))
    }

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        // A removed follower gets no more entries, so its reads would wait for ever.
        if self.members().is_removed(self.id) && !self.log().leads() {
            let leader = self.status().leader;
            for Operation { id, .. } in operations {
                effects.push_early_reply(Response::NotLeader { id, leader });
            }
            return;
        }
        let wrap = |Operation { id, command }| Operation { id, command: EntryCommand(Command::Apply(command)) };
        self.with_server(effects, |server, inner| server.submit(now, operations.into_iter().map(wrap), inner));
    }

    fn writes(&self, command: &S::Command) -> bool {
        !self.machine().is_query(command)
    }

    fn status(&self) -> Status {
        self.server.status()
    }

    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<L::Record> {
        self.with_server(effects, |server, inner| server.checkpoint(now, inner))
    }

    fn begin_checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<L::Record>> {
        self.with_server(effects, |server, inner| server.begin_checkpoint(now, inner))
    }

    fn postpones_checkpoint(&self) -> bool {
        self.server.postpones_checkpoint()
    }

    fn maintain(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<L::Message>>> {
        self.update_log_members(now, effects);
        self.with_server(effects, |server, inner| server.maintain(now, inner))
    }

    fn screen(&mut self, now: Time, from: NodeId, message: &mut L::Message) -> Option<Task<Prepared<L::Message>>> {
        self.server.screen(now, from, message)
    }

    fn finish(&mut self, prepared: Prepared<L::Message>) -> Option<(NodeId, L::Message)> {
        self.server.finish(prepared)
    }

    fn take_installed(&mut self) -> Option<Vec<L::Record>> {
        self.server.take_installed()
    }

    fn configured_node(&self) -> Option<NodeId> {
        Some(self.id)
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        self.server.fingerprint()
    }

    fn schema() -> Option<Schema> {
        Some(Schema::of_node::<S>())
    }

    fn check_snapshot(config: &Self::Config, records: &[L::Record]) -> Result<(), String> {
        Inner::<L, S>::check_snapshot(config, records)
    }

    fn version_of_state(&self) -> u32 {
        self.server.version_of_state()
    }

    fn migration_by(&self, command: &S::Command) -> Option<u32> {
        migration_by(self.machine(), command)
    }

    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, delay: Duration) -> Vec<L::Timer> {
        self.server.postpone_timeouts(slow_peers, delay)
    }

    fn strip_retransmission(message: &mut L::Message) -> bool {
        Inner::<L, S>::strip_retransmission(message)
    }

    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool {
        self.with_server(effects, |server, inner| server.hand_over(now, to, inner))
    }

    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        self.with_server(effects, |server, inner| server.leader_failed(now, wait, inner));
    }

    fn addresses(&self) -> BTreeMap<NodeId, String> {
        self.members().addresses(&self.status())
    }

    fn change_members(
        &mut self,
        now: Time,
        change: &mut Change,
        peers: &Peers,
        effects: &mut Effects<Self>,
    ) -> Result<Poll<()>, AdminError> {
        let status = self.status();
        let is_stored = has_change(self.members(), change);
        // Any leader completes a stored change, so a node that has lost the leadership can wait for it too.
        let can_wait = is_stored && change.has_begun && !self.members().is_removed(self.id);
        if !self.log().leads() && !can_wait {
            return Err(AdminError::NotLeader(status.leader));
        }
        if is_stored {
            change.has_begun = true;
            return Ok(if change.is_complete(&status) { Poll::Ready(()) } else { Poll::Pending });
        }
        if self.is_changing(&status) {
            return if change.has_begun { Ok(Poll::Pending) } else { Err(AdminError::InProgress) };
        }

        // If the log refuses the proposal, or it is outdated, the next call gets here again.
        let members = self.members_after(change, &status, peers).map_err(AdminError::Invalid)?;
        change.check(&status, peers, |voters| self.log().voters_needed(voters))?;
        change.has_begun = true;
        self.is_proposing = true;
        let command = EntryCommand(Command::ReplaceMembers { version: self.server.machine().version, members });
        self.with_server(effects, |server, inner| server.submit(now, [Operation { id: NO_CLIENT, command }], inner));
        Ok(Poll::Pending)
    }
}

impl<L: ReplicatedLog<Entry<S::Command>>, S: StateMachine + Default> Node<L, S> {
    /// Returns the state machine.
    pub fn machine(&self) -> &S {
        &self.server.machine().machine
    }

    /// Returns the node of the log.
    pub fn log(&self) -> &L {
        self.server.log()
    }

    fn start(id: NodeId, (server, recovered): (Inner<L, S>, Effects<Inner<L, S>>)) -> (Self, Effects<Self>) {
        let mut node = Self { id, server, is_proposing: false, recent_commit: 0 };
        let mut effects = Effects::none();
        node.pass_on(recovered, &mut effects);
        (node, effects)
    }

    fn members(&self) -> &Members {
        &self.server.machine().members
    }

    /// Returns whether an earlier change is under way. A promotion does not count, since it waits for a node that may
    /// never start.
    fn is_changing(&self, log: &Status) -> bool {
        let members = self.members();
        let is_ahead_of_log = |&id: &NodeId| members.is_removed(id) != (role_in(log, id) == Role::Removed);
        self.is_proposing || !log.is_settled || members.0.keys().any(is_ahead_of_log)
    }

    /// Returns the members after a change, or the reason why it is invalid.
    fn members_after(&self, change: &Change, log: &Status, peers: &Peers) -> Result<Members, String> {
        let mut members = if self.members().0.is_empty() { first_members(log, peers)? } else { self.members().clone() };
        let id = change.id;
        let current = members.0.get_mut(&id).filter(|member| member.role != Role::Removed);
        match (current, &change.address) {
            (Some(member), Some(address)) if member.address != *address => {
                return Err(format!("node {id} has the address {}, not {address}", member.address));
            }
            (Some(member), _) if member.role == Role::Voter && change.role == Role::Learner => {
                return Err(format!("node {id} is a voter, and cannot become a learner"));
            }
            (Some(member), _) => member.role = change.role,
            (None, Some(address)) => members.try_insert(id, address, change.role)?,
            (None, None) => return Err(format!("node {id} is not a member")),
        }
        Ok(members)
    }

    /// Moves the members of a leader's log towards the stored ones.
    fn update_log_members(&mut self, now: Time, effects: &mut Effects<Self>) {
        let status = self.status();
        let caught_up = std::mem::replace(&mut self.recent_commit, status.commit_index);
        if self.log().leads() && status.is_settled && !self.members().0.is_empty() {
            let request = self.members().next_request(self.id, &status, caught_up);
            let inner = self.server.request(now, request);
            self.pass_on(inner, effects);
        }
    }

    /// Lets the server take a step, and passes its effects on.
    fn with_server<T>(
        &mut self,
        effects: &mut Effects<Self>,
        step: impl FnOnce(&mut Inner<L, S>, &mut Effects<Inner<L, S>>) -> T,
    ) -> T {
        let mut inner = Effects::none();
        let result = step(&mut self.server, &mut inner);
        self.pass_on(inner, effects);
        result
    }

    fn pass_on(&mut self, inner: Effects<Inner<L, S>>, effects: &mut Effects<Self>) {
        nested::pass_on(inner, effects, identity, |reply, effects| {
            let reply = match reply {
                Response::Done { output: None, .. }
                | Response::Busy { id: NO_CLIENT }
                | Response::NotLeader { id: NO_CLIENT, .. }
                | Response::Unknown { id: NO_CLIENT } => {
                    self.is_proposing = false;
                    return;
                }
                Response::Done { id, output: Some(output) } => Response::Done { id, output },
                Response::Busy { id } => Response::Busy { id },
                Response::NotLeader { id, leader } => Response::NotLeader { id, leader },
                Response::Unknown { id } => Response::Unknown { id },
            };
            effects.push_early_reply(reply);
        });
    }
}

impl<S: StateMachine> StateMachine for State<S> {
    type Command = EntryCommand<S::Command>;
    /// New members have no output.
    type Output = Option<S::Output>;

    const CLONES_CHEAPLY: bool = S::CLONES_CHEAPLY;
    const LATEST_VERSION: u32 = S::LATEST_VERSION;

    fn apply(&mut self, EntryCommand(command): &Self::Command) -> Self::Output {
        match command {
            Command::Apply(command) => Some(self.machine.apply(command)),
            Command::ReplaceMembers { version, members } => {
                if *version == self.version {
                    self.version += 1;
                    self.members = members.clone();
                }
                None
            }
        }
    }

    fn query(&self, EntryCommand(command): &Self::Command) -> Option<Self::Output> {
        let Command::Apply(command) = command else { return None };
        self.machine.query(command).map(Some)
    }

    fn is_query(&self, EntryCommand(command): &Self::Command) -> bool {
        matches!(command, Command::Apply(command) if self.machine.is_query(command))
    }

    fn list_versions(list: &mut impl VersionList) {
        S::list_versions(list);
    }

    fn version_of_state(&self) -> u32 {
        self.machine.version_of_state()
    }

    fn version_of_command(EntryCommand(command): &Self::Command) -> u32 {
        if let Command::Apply(command) = command { S::version_of_command(command) } else { 1 }
    }

    fn encode_state(&self, buffer: Vec<u8>) -> Vec<u8> {
        let Self { version, members, machine } = self;
        machine.encode_state(
            postcard::serialize_with_flavor(&(version, members), buffer).expect("members can be serialised"),
        )
    }

    fn decode_state(machine_version: u32, bytes: &[u8]) -> Result<(Self, &[u8]), Undecodable> {
        let ((version, members), rest) = postcard::take_from_bytes(bytes)?;
        let (machine, rest) = S::decode_state(machine_version, rest)?;
        Ok((Self { version, members, machine }, rest))
    }
}

fn has_change(members: &Members, change: &Change) -> bool {
    members.0.get(&change.id).is_some_and(|member| {
        member.role == change.role && change.address.as_ref().is_none_or(|address| *address == member.address)
    })
}

/// Returns the members with which the log has begun.
fn first_members(log: &Status, peers: &Peers) -> Result<Members, String> {
    let mut members = Members::default();
    for &id in log.voters.union(&log.learners) {
        let Some(address) = peers.addresses.get(&id) else {
            return Err(format!("the address of node {id} is unknown; list it in `Identity::founders`"));
        };
        members.insert(id, address, role_in(log, id));
    }
    Ok(members)
}

/// The identifier of the node's own operations.
const NO_CLIENT: u64 = 0;

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    struct Last(u8);

    impl StateMachine for Last {
        type Command = u8;
        type Output = ();

        fn apply(&mut self, byte: &u8) {
            self.0 = *byte;
        }
    }

    fn replace_members(version: u64, id: u16) -> EntryCommand<u8> {
        let mut members = Members::default();
        members.insert(NodeId(id), "a:1", Role::Learner);
        EntryCommand(Command::ReplaceMembers { version, members })
    }

    #[test]
    fn members_that_follow_from_outdated_ones_are_ignored() {
        let mut state = State::<Last>::default();
        state.apply(&replace_members(0, 4));
        state.apply(&replace_members(0, 5));
        assert!(state.members.0.keys().eq(&[NodeId(4)]));

        state.apply(&replace_members(1, 6));
        assert!(state.members.0.keys().eq(&[NodeId(6)]));
    }

    #[test]
    fn entries_and_snapshots_keep_their_format() {
        let commands = [EntryCommand(Command::Apply(7)), replace_members(0, 4)];
        let mut state = State::<Last>::default();
        for command in &commands {
            state.apply(command);
        }
        assert_eq!(postcard::to_vec(&commands).unwrap(), b"\x00\x07\x01\x00\x01\x04\x03a:1\x01\x00");
        assert_eq!(state.encode_state(Vec::new()), b"\x01\x01\x04\x03a:1\x01\x00\x07");
    }
}
