//! Follows the nodes that return from an outage until they are ready.
//!
//! A node is ready when a client that knows only this node has a success. But it may have no such client, and a
//! follower may refuse it for ever. So a node also counts as ready some time after its `ready` holds.

use super::commands::Repeated;
use super::{PATIENT_TIMEOUTS, Runner, Stop};
use crate::error::Error;
use crate::site::Site;
use crate::verdict::LONG_OUTAGE;
use proofmark_base::lock;
use proofmark_scenario::Fault;
use std::time::Duration;

/// The state of the nodes' returns.
pub(super) struct Readiness {
    nodes: Vec<Node>,
    /// Whether any node has finished a restart during the faults.
    has_finished_restart: bool,
    /// Whether the plan has waited in vain for a restart, without other faults.
    has_waited_in_vain: bool,
    /// The times of the faults that stopped a node which had not finished its restart.
    interruptions: Vec<Duration>,
}

struct Node {
    /// The clients that know only this node.
    clients: Vec<usize>,
    /// The time at which those were last awaited in vain.
    refused_at: Option<Duration>,
    pending: Option<Return>,
}

/// The return of a node that is not known to be ready.
struct Return {
    since: Duration,
    is_restart: bool,
    /// The time from which its `ready` holds. A node that has not restarted is up at once.
    up_since: Option<Duration>,
    command: Option<Repeated>,
    /// Whether the plan has waited for it in vain.
    is_overdue: bool,
}

impl Readiness {
    pub(super) fn new(site: &Site<'_>) -> Self {
        let known = site.known_nodes();
        let node = |name: &String| Node {
            clients: (0..known.len()).filter(|&client| known[client] == [name.as_str()]).collect(),
            refused_at: None,
            pending: None,
        };
        let nodes = site.test.nemesis.servers.iter().map(node).collect();
        Self { nodes, has_finished_restart: false, has_waited_in_vain: false, interruptions: Vec::new() }
    }

    /// Returns whether the faults only ever met restarted nodes before the end of their start. A few quick kills may
    /// be meant to do that.
    pub(super) fn has_only_unfinished_restarts(&self) -> bool {
        let is_lasting = matches!(self.interruptions[..], [first, _, .., last] if first + LONG_OUTAGE <= last);
        !self.has_finished_restart && (self.has_waited_in_vain || is_lasting)
    }
}

impl Runner<'_> {
    /// Notes that the outage of a node has ended.
    pub(super) fn note_return(&mut self, name: &str, is_restart: bool) {
        let Some(node) = self.test.nemesis.servers.iter().position(|server| server == name) else { return };
        let since = self.site.started.elapsed();
        let pending = &mut self.readiness.nodes[node].pending;
        let is_restart = is_restart || pending.as_ref().is_some_and(|earlier| earlier.is_restart);
        *pending = Some(Return {
            since,
            is_restart,
            up_since: (!is_restart).then_some(since),
            command: None,
            is_overdue: false,
        });
    }

    /// Notes whether a fault that is about to stop nodes finds them still starting. It runs no command.
    pub(super) fn note_stop(&mut self, fault: &Fault) {
        let mut interrupts = false;
        for (node, name) in self.test.nemesis.servers.iter().enumerate() {
            let is_restarting = self.readiness.nodes[node].pending.as_ref().is_some_and(|it| it.is_restart);
            if self.readiness.has_finished_restart || !is_restarting || self.cluster.process(name).is_none() {
                continue;
            }
            if self.has_served(node) {
                self.readiness.has_finished_restart = true;
            } else if self.test.nodes.each[node].ready.is_none() {
                self.readiness.has_finished_restart = self.takes_requests(node);
                interrupts |= fault.hosts.contains(name);
            }
        }
        if interrupts {
            self.readiness.interruptions.push(self.site.started.elapsed());
        }
    }

    /// Waits until the nodes that have returned are ready. It does not wait twice for the same return.
    pub(super) fn await_ready(&mut self) -> Result<(), Stop> {
        let first_start = self.faults_start.unwrap_or_default();
        let is_alone = self.active.is_empty();
        // Under other faults, a node may be unable to finish its start.
        let limit = if is_alone {
            (first_start * SLOWER_RESTART).max(self.timeout() * PATIENT_TIMEOUTS).max(MIN_PATIENCE)
        } else {
            first_start + self.timeout()
        };
        let limit = limit.min(self.test.nodes.startup);
        if self.try_wait(limit, |runner| Ok(runner.are_nodes_ready()? || runner.must_end()))? || !is_alone {
            return Ok(());
        }

        for node in 0..self.readiness.nodes.len() {
            if self.can_become_ready(node)
                && let Some(pending @ Return { up_since: None, is_overdue: false, .. }) =
                    &mut self.readiness.nodes[node].pending
            {
                pending.is_overdue = true;
                self.readiness.has_waited_in_vain = true;
                self.notes.push(format!("{} was not ready {limit:.0?} after a restart.", self.site.name(node)));
            }
        }
        Ok(())
    }

    /// Returns whether all nodes are ready, except those that a fault keeps from it.
    pub(super) fn are_nodes_ready(&mut self) -> Result<bool, Error> {
        let mut are_ready = true;
        for node in 0..self.readiness.nodes.len() {
            if self.readiness.nodes[node].pending.is_some() && self.can_become_ready(node) {
                self.poll_return(node)?;
                are_ready &= self.readiness.nodes[node].pending.as_ref().is_none_or(|it| it.is_overdue);
            }
        }
        Ok(are_ready)
    }

    fn can_become_ready(&mut self, node: usize) -> bool {
        let servers = &self.test.nemesis.servers;
        let mut outages = self.active.values().filter(|active| active.takes_out);
        let is_out = outages.any(|it| self.faults[it.number].fault.victims(servers).contains(&&servers[node]));
        let is_broken = self.site.machines.get(node).is_some_and(|it| it.has_failed() || it.is_damaged());
        !is_out && !is_broken && self.cluster.process(&servers[node]).is_some()
    }

    /// Ends the return of a node if it is ready.
    fn poll_return(&mut self, node: usize) -> Result<(), Error> {
        let now = self.site.started.elapsed();
        let has_served = self.has_served(node);
        let Some(mut pending) = self.readiness.nodes[node].pending.take() else { return Ok(()) };
        if pending.up_since.is_none() && (has_served || self.is_up(node, &mut pending)?) {
            pending.up_since = Some(now);
            self.readiness.has_finished_restart = true;
            lock(self.clients).wake();
        }
        if has_served {
            return Ok(());
        }

        let is_whole = self.active.values().all(|active| !active.takes_out);
        let expects_success = is_whole && self.last_success(node) > self.readiness.nodes[node].refused_at;
        let grace = match (expects_success, pending.is_restart) {
            (true, true) => 4 * self.timeout(),
            (true, false) => self.timeout(),
            (false, _) => self.timeout() / 2,
        };
        if pending.up_since.is_none_or(|since| now < since + grace) {
            self.readiness.nodes[node].pending = Some(pending);
        } else if expects_success {
            self.readiness.nodes[node].refused_at = Some(now);
        }
        Ok(())
    }

    fn is_up(&self, node: usize, pending: &mut Return) -> Result<bool, Error> {
        let Some(command) = &self.test.nodes.each[node].ready else { return Ok(self.takes_requests(node)) };
        pending.command.get_or_insert_with(|| Repeated::new(self.site.of_node(node, command))).poll()
    }

    fn takes_requests(&self, node: usize) -> bool {
        match self.site.streams.get(node) {
            Some(streams) => streams.has_answered(),
            None => self.site.network.is_listening(self.site.name(node), self.test.nodes.each[node].ready_port),
        }
    }

    /// Returns whether a node has served one of its own clients since its return.
    fn has_served(&self, node: usize) -> bool {
        self.readiness.nodes[node].pending.as_ref().is_some_and(|it| self.last_success(node) >= Some(it.since))
    }

    fn last_success(&self, node: usize) -> Option<Duration> {
        let clients = lock(self.clients);
        self.readiness.nodes[node].clients.iter().filter_map(|&client| clients.succeeded_at[client]).max()
    }
}

/// The factor by which a restart may take longer than the first start.
const SLOWER_RESTART: u32 = 4;
/// The time that a restart gets however short the timeout is, since the machine may be busy.
const MIN_PATIENCE: Duration = Duration::from_secs(20);
