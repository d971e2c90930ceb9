//! The specification of atomic commitment. The monitor has AC1 to AC3, and the goal adds AC4 and AC5.
//!
//! AC4 forbids an abort if nothing fails and all vote yes. Nodes may still suspect each other just after the faults, so
//! *probes* run one at a time until one commits. The next ones at that coordinator must then commit too.

use super::{
    Checked, Checker, Cluster, Failure, FailureKind, GoalChoices, Purpose, Read, Request, Signal, Specification,
    Witnesses,
};
use proofmark_base::monitors::{AtomicCommitment, Phase};
use std::collections::BTreeMap;

/// A transaction that a node is asked to coordinate.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Transaction {
    /// Its number in the run, from 1.
    pub id: u64,
    /// The node that must vote no, if it is a participant.
    pub refuser: Option<usize>,
    /// A random number below 1,024, which can choose participants or keys.
    pub random: u64,
}

pub(crate) fn specification<N: 'static>(
    begin: Request<N, Transaction, Vec<usize>>,
    phases: Read<N, Vec<(u64, Phase)>>,
) -> Specification {
    Specification::new("atomic_commitment", Purpose::Decisions, move |_, _| CommitChecker {
        begin: begin.clone(),
        phases: phases.clone(),
        transactions: BTreeMap::new(),
        last_id: 0,
        probes: None,
    })
}

struct CommitChecker<N> {
    begin: Request<N, Transaction, Vec<usize>>,
    phases: Read<N, Vec<(u64, Phase)>>,
    transactions: BTreeMap<u64, Record>,
    last_id: u64,
    /// `None` until the faults end.
    probes: Option<Probes>,
}

struct Record {
    coordinator: usize,
    participants: Vec<usize>,
    refuser: Option<usize>,
    monitor: AtomicCommitment,
    /// The phase that each node has shown since its latest start.
    phases: Vec<Option<Phase>>,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
struct Probes {
    /// The ID of the latest probe.
    current: Option<u64>,
    /// Whether it follows a committed probe of its coordinator, and no other transaction has been active since.
    must_commit: bool,
    commits: usize,
    /// The abort of a probe that had to commit.
    failure: Option<Box<Failure>>,
    /// The only node that gets probes, until it declines one.
    coordinator: Option<usize>,
    /// The random number of the probes. It changes if all nodes decline it.
    random: u64,
    /// Whether a node has begun a probe in this round of requests, and whether one has declined.
    has_begun: bool,
    has_declined: bool,
    /// Whether a whole round was declined since the latest probe.
    was_declined: bool,
}

impl<N: 'static> Checker for CommitChecker<N> {
    fn request(&mut self, cluster: &mut Cluster, node: usize, random: u64) -> Checked {
        self.last_id += 1;
        let id = self.last_id;
        // The low bits are left to the user's choices.
        let refuser = random.checked_sub(FIRST_REFUSED).map(|rest| (rest / 16) as usize % cluster.servers);
        cluster.story.event(node, || format!("is asked to begin transaction {id}"));
        let participants = (self.begin)(cluster.node(node), Transaction { id, refuser, random });
        if participants.is_empty() {
            if let Some(probes) = &mut self.probes {
                probes.has_declined = true;
                probes.coordinator = None;
            }
            return Ok(());
        }
        if participants.iter().any(|&participant| participant >= cluster.size()) {
            let detail =
                format!("the participants are {participants:?}, but the nodes are 0 to {}", cluster.size() - 1);
            return Err(Failure::new(FailureKind::Incomplete, "participants", detail));
        }

        let refuser = refuser.filter(|refuser| participants.contains(refuser));
        cluster.story.result(|| match refuser {
            Some(refuser) => format!("its participants are {participants:?}, and node {refuser} must vote no"),
            None => format!("its participants are {participants:?}"),
        });
        let follows_commit = self.committed_probe().is_some_and(|probe| probe.coordinator == node);
        if let Some(probes) = &mut self.probes {
            probes.current = Some(id);
            probes.must_commit = follows_commit;
            probes.has_begun = true;
            probes.was_declined = false;
        }

        let monitor = AtomicCommitment::new(participants.iter().copied());
        let phases = vec![None; cluster.size()];
        self.transactions.insert(id, Record { coordinator: node, participants, refuser, monitor, phases });
        Ok(())
    }

    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        for (id, phase) in (self.phases)(cluster.node(node)) {
            let Some(record) = self.transactions.get_mut(&id) else {
                if phase == Phase::Aborted {
                    continue;
                }
                let detail = format!("node {node} is {phase:?} in transaction {id}, which has not begun");
                return Err(Failure::new(FailureKind::Safety, "validity", detail));
            };
            if record.phases[node] == Some(phase) {
                continue;
            }

            cluster.story.result(|| format!("node {node} is {phase:?} in transaction {id}"));
            let is_first_decision = phase != Phase::Prepared && record.monitor.decision().is_none();
            record.observe(node, phase).map_err(|mut failure| {
                failure.detail = format!("in transaction {id}, {}", failure.detail);
                failure
            })?;
            if is_first_decision {
                cluster.add_decisions(node, 1);
            } else if phase == Phase::Prepared {
                cluster.signals.push((Signal::Promise, node));
            }

            let Some(probes) = &mut self.probes else { continue };
            if probes.current != Some(id) {
                probes.must_commit = false;
            } else if phase == Phase::Committed && is_first_decision {
                probes.commits += 1;
            } else if phase == Phase::Aborted && probes.must_commit {
                let detail =
                    format!("node {node} aborts transaction {id}, which runs alone, without faults or a refusal");
                probes.failure.get_or_insert(Failure::new(FailureKind::Liveness, AC4, detail));
            }
        }
        Ok(())
    }

    fn crash(&mut self, node: usize) {
        self.probes = None;
        for record in self.transactions.values_mut() {
            record.phases[node] = None;
        }
    }

    fn set_goal(&mut self, choices: GoalChoices) {
        let random = choices.random % FIRST_REFUSED;
        self.probes = Some(Probes { coordinator: choices.coordinator, random, ..Probes::default() });
    }

    fn needs_request(&self, cluster: &Cluster, node: usize, is_retry_due: bool) -> bool {
        let Some(probes) = &self.probes else { return false };
        if probes.coordinator.is_some_and(|coordinator| coordinator != node) {
            return false;
        }

        let is_due = match self.committed_probe() {
            Some(probe) => probe.coordinator == node || (is_retry_due && probes.was_declined),
            // A probe may begin without a visible effect, and must not meet a second one.
            None => is_retry_due && !(probes.has_begun && self.has_undecided_probe()),
        };
        is_due && probes.failure.is_none() && self.needs_probes(cluster) && self.check_termination(cluster).is_ok()
    }

    fn random_for_goal(&self) -> u64 {
        self.probes.as_ref().map_or(0, |probes| probes.random)
    }

    fn missed_goal(&self) -> Option<Box<Failure>> {
        self.probes.as_ref()?.failure.clone()
    }

    fn check_goal(&mut self, cluster: &mut Cluster) -> Checked {
        if let Some(probes) = &mut self.probes {
            probes.end_round();
        }
        self.check_termination(cluster)?;
        if self.needs_probes(cluster) {
            return Err(Failure::new(FailureKind::Liveness, AC4, "new transactions do not commit".to_owned()));
        }
        Ok(())
    }

    fn describe(&self, node: usize) -> Option<String> {
        let mut phases: BTreeMap<_, _> =
            self.transactions.iter().filter_map(|(id, record)| Some((id, record.phases[node]?))).collect();
        let total = phases.len();
        if total <= MAX_DESCRIBED {
            return Some(format!("has the transactions {phases:?}"));
        }

        let first_recent = self.last_id.saturating_sub(MAX_DESCRIBED as u64) + 1;
        phases.retain(|&&id, &mut phase| id >= first_recent || phase == Phase::Prepared);
        Some(format!("has {total} transactions, including {phases:?}"))
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        let is_distributed = |record: &Record| {
            record.monitor.decision() == Some(Phase::Committed) && record.phases.iter().flatten().count() > 1
        };
        witnesses.require(self.transactions.values().any(is_distributed), "no transaction committed at several nodes");
    }
}

impl<N> CommitChecker<N> {
    /// Returns the latest probe if it has committed.
    fn committed_probe(&self) -> Option<&Record> {
        let record = &self.transactions[&self.probes.as_ref()?.current?];
        Some(record).filter(|record| record.monitor.decision() == Some(Phase::Committed))
    }

    fn has_undecided_probe(&self) -> bool {
        let current = self.probes.as_ref().and_then(|probes| probes.current);
        current.is_some_and(|id| self.transactions[&id].monitor.decision().is_none())
    }

    /// Returns whether AC4 is still to be shown. It demands nothing while a node is down.
    fn needs_probes(&self, cluster: &Cluster) -> bool {
        cluster.nodes.iter().all(Option::is_some) && self.probes.as_ref().is_some_and(|probes| probes.commits < PROBES)
    }

    /// Requires that no running participant is in doubt, or has missed or lost a commit. It need not hear of an abort.
    fn check_termination(&self, cluster: &Cluster) -> Checked {
        for (id, record) in &self.transactions {
            let is_committed = record.monitor.decision() == Some(Phase::Committed);
            for &node in record.participants.iter().filter(|&&node| cluster.is_running(node)) {
                let detail = if record.phases[node] == Some(Phase::Prepared) {
                    format!("node {node} stays in doubt about transaction {id}")
                } else if is_committed && record.monitor.decision_of(node).is_none() {
                    format!("transaction {id} is committed, but node {node} does not commit it")
                } else if is_committed && record.phases[node].is_none() {
                    format!("node {node} committed transaction {id} before its restart, but does not list it again")
                } else {
                    continue;
                };
                return Err(Failure::new(FailureKind::Liveness, "AC5 termination", detail));
            }
        }
        Ok(())
    }
}

impl Probes {
    fn end_round(&mut self) {
        if self.has_declined && !self.has_begun {
            self.was_declined = true;
            self.random = (self.random + RANDOM_STRIDE) % FIRST_REFUSED;
        }
        self.has_begun = false;
        self.has_declined = false;
    }
}

impl Record {
    fn observe(&mut self, node: usize, phase: Phase) -> Checked {
        self.phases[node] = Some(phase);
        // The last participant to vote may commit in the same step. The refuser's vote never counts as a yes.
        if phase != Phase::Aborted && self.refuser != Some(node) {
            self.monitor.observe(node, Phase::Prepared)?;
        }
        if phase != Phase::Prepared {
            self.monitor.observe(node, phase)?;
        }
        Ok(())
    }
}

const AC4: &str = "AC4 non-triviality";
/// Number of a node's transactions beyond which a report omits the old, decided ones.
const MAX_DESCRIBED: usize = 10;
/// Number of probes that must commit.
const PROBES: usize = 3;
/// The random numbers from here on, a quarter of all, give a transaction a refuser.
const FIRST_REFUSED: u64 = 768;
/// The distance between the probes' random numbers. It changes many bits, and has no factor in common with their range.
const RANDOM_STRIDE: u64 = 295;
