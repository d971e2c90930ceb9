//! The specification of a replicated log, and of consensus on a single value.

use super::{Checked, Checker, Cluster, Failure, FailureKind, GoalChoices, Purpose, Read, Request, Specification};
use proofmark_base::monitors::ReplicatedLog;
use std::any::Any;

pub(crate) const NAME: &str = "replicated_log";

#[derive(Clone, Default)]
pub(crate) struct LogOptions {
    pub(crate) members: Option<Read<dyn Any, Vec<usize>>>,
    /// Whether the nodes decide only one value.
    pub(crate) is_single: bool,
    pub(crate) is_at_most_once: bool,
    /// `None` unless the test has stated it.
    pub(crate) catches_up_without_requests: Option<bool>,
}

impl LogOptions {
    pub(crate) fn must_catch_up_when_idle(&self) -> bool {
        self.catches_up_without_requests.unwrap_or(true)
    }
}

pub(crate) fn specification<N: 'static>(propose: Request<N>, decided: Read<N, Vec<u64>>) -> Specification {
    Specification::new(NAME, Purpose::Decisions, move |cluster, options| LogChecker {
        propose: propose.clone(),
        decided: decided.clone(),
        options: options.clone(),
        monitor: ReplicatedLog::new(),
        logs: vec![Vec::new(); cluster.size()],
        last_value: 0,
        last_old_value: 0,
        idle_length: None,
    })
}

struct LogChecker<N> {
    propose: Request<N>,
    decided: Read<N, Vec<u64>>,
    options: LogOptions,
    monitor: ReplicatedLog<u64>,
    /// The latest log of each node, even if the monitor has refused it.
    logs: Vec<Vec<u64>>,
    last_value: u64,
    /// The goal is that all members decide a value greater than this.
    last_old_value: u64,
    /// The length that all members must reach once the requests have ended.
    idle_length: Option<usize>,
}

impl<N: 'static> Checker for LogChecker<N> {
    fn request(&mut self, cluster: &mut Cluster, node: usize, _: u64) -> Checked {
        self.last_value += 1;
        self.monitor.propose(self.last_value);
        cluster.story.event(node, || format!("is asked to propose {}", self.last_value));
        (self.propose)(cluster.node(node), self.last_value);
        Ok(())
    }

    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        let log = (self.decided)(cluster.node(node));
        if log == self.logs[node] {
            return Ok(());
        }
        cluster.story.result(|| format!("node {node} has decided {}", list(&log)));
        self.logs[node] = log;

        let known = self.monitor.decided().len();
        self.monitor.observe(node, &self.logs[node])?;
        let decided = self.monitor.decided();
        if decided.len() > known {
            cluster.add_decisions(node, decided.len() - known);
        }

        if self.options.is_at_most_once
            && let Some(index) = (known..decided.len()).find(|&index| decided[..index].contains(&decided[index]))
        {
            let detail = format!("node {node} has decided {} twice", decided[index]);
            return Err(Failure::new(FailureKind::Safety, "at most once", detail));
        }
        Ok(())
    }

    fn crash(&mut self, node: usize) {
        self.monitor.crash(node);
        self.logs[node].clear();
    }

    fn knows_decision(&self, node: usize) -> bool {
        !self.logs[node].is_empty()
    }

    fn set_goal(&mut self, _: GoalChoices) {
        if !self.options.is_single {
            self.last_old_value = self.last_value;
        }
    }

    fn set_idle_goal(&mut self) -> bool {
        self.idle_length = Some(self.monitor.decided().len());
        true
    }

    /// Until a new value is decided, the old ones count: a slow protocol may have many of them to replicate.
    fn progress(&self) -> usize {
        let limit = self.required_length().unwrap_or(self.last_old_value as usize);
        self.logs.iter().map(|log| log.len().min(limit)).sum()
    }

    /// Proposals continue after the first decision, since in some protocols only later entries reveal a gap.
    fn needs_request(&self, _: &Cluster, _: usize, is_retry_due: bool) -> bool {
        is_retry_due
    }

    fn check_goal(&mut self, cluster: &mut Cluster) -> Checked {
        let Some(length) = self.required_length() else {
            return Err(Failure::new(FailureKind::Liveness, "progress", "no new value is decided".to_owned()));
        };

        let mut members: Vec<_> = (0..cluster.servers).filter(|&node| cluster.is_running(node)).collect();
        if let Some(members_of) = &self.options.members
            && let Some(&ahead) = members.iter().max_by_key(|&&node| self.logs[node].len())
        {
            let stated = members_of(cluster.erased(ahead));
            if stated.is_empty() || stated.iter().any(|&node| node >= cluster.servers) {
                let detail = format!("`members` returns {stated:?}, but the nodes are 0 to {}", cluster.servers - 1);
                return Err(Failure::new(FailureKind::Incomplete, "members", detail));
            }
            members.retain(|node| stated.contains(node));
        }

        let Some(node) = members.into_iter().find(|&node| self.logs[node].len() < length) else { return Ok(()) };
        let detail = format!("node {node} does not learn the value at position {}", self.logs[node].len());
        Err(Failure::new(FailureKind::Liveness, "catching up", detail))
    }

    fn describe(&self, node: usize) -> Option<String> {
        Some(format!("has decided {}", list(&self.logs[node])))
    }
}

impl<N> LogChecker<N> {
    /// Returns the length that all members must reach, or `None` while no new value is decided.
    fn required_length(&self) -> Option<usize> {
        if self.idle_length.is_some() {
            return self.idle_length;
        }
        let position = self.monitor.decided().iter().position(|&value| value > self.last_old_value)?;
        Some(position + 1)
    }
}

/// Returns the text of a log, without the middle of a long one.
fn list(log: &[u64]) -> String {
    const AT_EACH_END: usize = 6;
    if log.len() <= 3 * AT_EACH_END {
        return format!("{log:?}");
    }
    let omitted = log.len() - 2 * AT_EACH_END;
    format!("{:?}, {omitted} more, and {:?}", &log[..AT_EACH_END], &log[log.len() - AT_EACH_END..])
}
