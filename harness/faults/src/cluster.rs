//! The nodes of a test, and the execution of faults on them and their network.

use crate::network::{Effect, FaultId, LinkFault, Network};
use crate::process::{Launch, Process};
use proofmark_scenario::{Fault, FaultKind, Plan};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

/// Nodes on a network. It has no threads and no clients, and the caller decides when a fault begins and ends. Dropping
/// it kills the nodes.
#[derive(Debug)]
pub struct Cluster {
    nodes: BTreeMap<String, Node>,
    exits: Vec<(String, ExitStatus)>,
    network: Arc<Network>,
}

#[derive(Debug)]
struct Node {
    launch: Launch,
    process: Option<Process>,
    /// The number of active faults that keep it down.
    kills: usize,
    /// The number of active faults that keep it paused.
    pauses: usize,
    /// Whether its process has been asked to stop, so that its end is expected.
    is_stopping: bool,
}

/// A fault that has begun, and must be given to [`Cluster::end`].
#[derive(Debug)]
#[must_use]
pub struct ActiveFault {
    kind: FaultKind,
    hosts: Vec<String>,
    link: Option<FaultId>,
    impact: Impact,
}

/// The consequences of a fault.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Impact {
    /// The number of nodes that it has killed or paused.
    pub nodes: usize,
    /// The traffic that it has affected.
    pub traffic: Effect,
}

/// The starts and ends of the faults of a plan, in the order of time.
#[derive(Debug)]
pub struct Schedule(VecDeque<(u64, Step)>);

/// The start or the end of the fault with this index in its plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The start.
    Begin(usize),
    /// The end, which a fault without duration has too.
    End(usize),
}

impl Cluster {
    /// Returns a cluster without nodes.
    pub fn new(network: Arc<Network>) -> Self {
        Self { nodes: BTreeMap::new(), exits: Vec::new(), network }
    }

    /// Adds a node and starts it. Each restart uses the same command.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start(&mut self, name: &str, launch: Launch) -> io::Result<()> {
        self.nodes.insert(name.to_owned(), Node { launch, process: None, kills: 0, pauses: 0, is_stopping: false });
        self.restart(name)
    }

    /// Starts a node that is down, unless it is retired or a fault keeps it down.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn restart(&mut self, name: &str) -> io::Result<()> {
        if let Some(node) = self.nodes.get_mut(name).filter(|node| node.process.is_none() && node.kills == 0) {
            node.is_stopping = false;
            let process = node.process.insert(node.launch.spawn()?);
            if node.pauses > 0 {
                process.pause();
            }
        }
        Ok(())
    }

    /// Returns the process of a node, unless it is down.
    pub fn process(&mut self, name: &str) -> Option<&mut Process> {
        self.nodes.get_mut(name)?.process.as_mut()
    }

    /// Kills nodes at one moment, and returns how many were running. They stay down until they are restarted.
    pub fn kill(&mut self, names: &[String]) -> usize {
        let take = |name: &String| Some((name.clone(), self.nodes.get_mut(name)?.process.take()?));
        let (names, processes): (Vec<_>, Vec<_>) = names.iter().filter_map(take).unzip();
        let statuses = Process::kill_all(processes);
        let exits = names.into_iter().zip(&statuses).filter_map(|(name, &status)| Some((name, status?)));
        self.exits.extend(exits.filter(|(name, _)| !self.nodes[name].is_stopping));
        statuses.iter().filter(|status| status.is_none()).count()
    }

    /// Kills a node for good. Faults ignore it from now on.
    pub fn retire(&mut self, name: &str) {
        self.kill(&[name.to_owned()]);
        self.nodes.remove(name);
    }

    /// Returns the nodes that have ended by themselves since the last call.
    pub fn exits(&mut self) -> Vec<(String, ExitStatus)> {
        let has_ended =
            |node: &Node| !node.is_stopping && node.process.as_ref().is_some_and(|process| process.ended().is_some());
        let ended: Vec<_> =
            self.nodes.iter().filter(|(_, node)| has_ended(node)).map(|(name, _)| name.clone()).collect();
        if !ended.is_empty() {
            self.kill(&ended);
        }
        std::mem::take(&mut self.exits)
    }

    /// Begins a kill, a pause, a partition, a delay or a reset, whatever its times. Faults may overlap.
    ///
    /// # Errors
    /// If the fault has another kind, or the network cannot inject it.
    pub fn begin(&mut self, fault: &Fault) -> io::Result<ActiveFault> {
        let Fault { kind, hosts, peers, amount_ms, .. } = fault;
        let mut active = ActiveFault { kind: *kind, hosts: hosts.clone(), link: None, impact: Impact::default() };
        let link = |fault| self.network.begin(fault, hosts, peers).map(Some);
        match kind {
            FaultKind::Partition => active.link = link(LinkFault::Partition)?,
            FaultKind::OneWayPartition => active.link = link(LinkFault::OneWayPartition)?,
            FaultKind::Delay => active.link = link(LinkFault::Delay(Duration::from_millis(*amount_ms)))?,
            FaultKind::Reset => active.impact.traffic = self.network.reset(hosts, peers)?,
            FaultKind::Kill => active = self.begin_kill(hosts),
            FaultKind::Pause => {
                for node in self.named(hosts) {
                    node.pauses += 1;
                    active.impact.nodes += usize::from(node.process.as_ref().is_some_and(Process::pause));
                }
            }
            _ => return Err(io::Error::new(io::ErrorKind::Unsupported, format!("processes cannot have a {kind}"))),
        }
        Ok(active)
    }

    /// Ends a fault. A node runs again when its last fault has ended.
    ///
    /// # Errors
    /// If a node cannot be started, or the network has failed.
    pub fn end(&mut self, ActiveFault { kind, hosts, link, mut impact }: ActiveFault) -> io::Result<Impact> {
        if let Some(link) = link {
            impact.traffic = self.network.end(link)?;
        } else if kind == FaultKind::Kill {
            self.named(&hosts).for_each(|node| node.kills = node.kills.saturating_sub(1));
            hosts.iter().try_for_each(|name| self.restart(name))?;
        } else if kind == FaultKind::Pause {
            for node in self.named(&hosts) {
                node.pauses = node.pauses.saturating_sub(1);
                if let (0, Some(process)) = (node.pauses, &node.process) {
                    process.resume();
                }
            }
        }
        Ok(impact)
    }

    pub(crate) fn begin_kill(&mut self, names: &[String]) -> ActiveFault {
        self.named(names).for_each(|node| node.kills += 1);
        let impact = Impact { nodes: self.kill(names), ..Impact::default() };
        ActiveFault { kind: FaultKind::Kill, hosts: names.to_vec(), link: None, impact }
    }

    /// Begins a fault whose nodes the caller stops, and kills before it [ends](Self::end) the fault.
    pub(crate) fn begin_stop(&mut self, names: &[String]) -> ActiveFault {
        for node in self.named(names) {
            node.kills += 1;
            node.is_stopping = true;
        }
        ActiveFault { kind: FaultKind::Kill, hosts: names.to_vec(), link: None, impact: Impact::default() }
    }

    /// Sets the command of a node's later starts.
    pub(crate) fn set_launch(&mut self, name: &str, launch: Launch) {
        if let Some(node) = self.nodes.get_mut(name) {
            node.launch = launch;
        }
    }

    fn named(&mut self, names: &[String]) -> impl Iterator<Item = &mut Node> {
        self.nodes.iter_mut().filter(|(name, _)| names.contains(name)).map(|(_, node)| node)
    }
}

impl Impact {
    /// Returns whether the fault had no effect.
    pub fn is_empty(&self) -> bool {
        self.nodes == 0 && self.traffic.is_empty()
    }
}

impl Schedule {
    /// Returns the steps of a plan. Those at the same time have the order of their faults.
    pub fn new(plan: &Plan) -> Self {
        let steps_of =
            |(index, fault): (usize, &Fault)| [(fault.start_ms, Step::Begin(index)), (fault.end_ms, Step::End(index))];
        let mut steps: Vec<_> = plan.faults.iter().enumerate().flat_map(steps_of).collect();
        steps.sort_by_key(|&(time, _)| time);
        Self(steps.into())
    }

    /// Removes and returns the next step, if it is due at this time since the start of the plan.
    pub fn due(&mut self, elapsed: Duration) -> Option<Step> {
        self.0.pop_front_if(|(time, _)| Duration::from_millis(*time) <= elapsed).map(|(_, step)| step)
    }

    /// Removes and returns the next step, with its time in milliseconds.
    pub(crate) fn pop(&mut self) -> Option<(u64, Step)> {
        self.0.pop_front()
    }

    /// Returns whether no step is left.
    pub fn is_over(&self) -> bool {
        self.0.is_empty()
    }
}
