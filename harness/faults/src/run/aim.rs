//! Decides which nodes a fault hits, and waits for the moment at which it starts.

use super::commands::problem_of;
use super::{Runner, Stop};
use crate::client::TICK;
use crate::error::Error;
use crate::process::Process;
use crate::record::StepCounts;
use crate::steps::{Pattern, Rarity, waits_for_line};
use proofmark_base::lock;
use proofmark_scenario::run::{ANY_STEP, Aliases};
use proofmark_scenario::{Fault, Rng};
use std::io::Read;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The state of a run's aiming.
pub(super) struct Aim {
    /// The node that each name of the plan stands for.
    aliases: Aliases,
    /// The number of lines that have been read from the log of each node.
    lines_read: Vec<u64>,
    rarity: Rarity,
    rng: Rng,
    /// The time from which a fault has last waited for an update that did not come.
    awaited_in_vain: Option<Duration>,
    has_found_leader: bool,
    /// The node that has last not been the leader, and the reason.
    last_role: Option<String>,
    pub(super) steps: StepCounts,
}

/// The wait of a fault for its step.
pub(super) struct StepWait {
    /// Number of updates after which it ends, or 0.
    updates: u64,
    earlier_updates: u64,
    next_poll: Instant,
}

impl Aim {
    pub(super) fn new(nodes: usize, seed: u64) -> Self {
        Self {
            aliases: Aliases::default(),
            lines_read: vec![0; nodes],
            rarity: Rarity::default(),
            rng: Rng::of(seed, &[AIM]),
            awaited_in_vain: None,
            has_found_leader: false,
            last_role: None,
            steps: StepCounts::default(),
        }
    }

    /// Returns whether `role` has found a leader, if any fault has asked for one.
    pub(super) fn has_found_leader(&self) -> Option<bool> {
        (self.has_found_leader || self.last_role.is_some()).then_some(self.has_found_leader)
    }

    /// Returns a sentence if faults have asked for the leader, but none was found.
    pub(super) fn remark_on_roles(&self) -> Option<String> {
        if self.has_found_leader {
            return None;
        }
        Some(format!("{NO_LEADER} The command of {}.", self.last_role.as_ref()?))
    }
}

impl Runner<'_> {
    /// Returns a fault of the plan as it happens. It has the real nodes, and a leader or a step only if it has met one.
    pub(super) fn aim(&mut self, planned: &Fault) -> Result<Fault, Stop> {
        let servers = &self.test.nemesis.servers;
        let mut fault = planned.clone();
        self.aim.rarity.set_series(planned.pace.new_step);

        // A system that has not served since it was last awaited in vain may be gone for good.
        if planned.when_serving && lock(self.clients).served_at >= self.aim.awaited_in_vain {
            let limit = Duration::from_millis(self.test.nemesis.timeout_ms) * LONGEST_RECOVERY;
            let since = Some(self.last_change);
            if !self.await_update(self.last_change, limit)? {
                self.aim.awaited_in_vain = since;
            }
        }
        if servers.contains(&planned.leader) {
            fault.leader.clear();
            if let Some(leader) = self.await_leader()? {
                fault.leader.clone_from(&servers[leader]);
                self.aim.aliases.assign(&planned.leader, &servers[leader]);
            }
        }
        if waits_for_line(planned) {
            fault.step.clear();
            if let Some((node, step)) = self.await_step(planned)? {
                step.text().clone_into(&mut fault.step);
                if let Some(name) = planned.victims(servers).first() {
                    self.aim.aliases.assign(name, &servers[node]);
                }
            }
        }
        self.aim.aliases.apply(&mut fault);
        if let Some(moment) = planned.moment()
            && !self.await_moment(&fault, moment)?
        {
            fault.step.clear();
        }
        // One of the user's faults may be meant for some nodes only.
        let own = self.test.nemesis.commands.iter().find(|(name, _)| *name == fault.name);
        if own.is_some_and(|(_, nodes)| fault.hosts.iter().any(|host| !nodes.contains(host))) {
            fault.hosts.clone_from(&planned.hosts);
        }
        Ok(fault)
    }

    /// Returns the leader. If a lasting fault has left none, a paced plan waits for the election of a successor.
    fn await_leader(&mut self) -> Result<Option<usize>, Stop> {
        let timeout = self.timeout();
        let has_outage = self.active.values().any(|active| active.takes_out);
        let is_election_due = has_outage && self.last_change + timeout <= self.site.started.elapsed();
        if self.is_paced && self.aim.has_found_leader && is_election_due {
            let deadline = Instant::now() + 2 * timeout;
            while Instant::now() < deadline && !self.must_end() {
                if let Some(leader) = self.find_leader()? {
                    return Ok(Some(leader));
                }
                self.wait(timeout / 4, |_| false)?;
            }
        }
        self.find_leader()
    }

    /// Asks the nodes for their roles. A node that a fault has hit may not know that it has been replaced, so the
    /// victims of active faults are not asked, and that of the last fault is the last choice.
    fn find_leader(&mut self) -> Result<Option<usize>, Stop> {
        let (site, servers) = (self.site, &self.test.nemesis.servers);
        let is_victim =
            |number: usize, node: usize| self.faults[number].fault.victims(servers).contains(&&servers[node]);
        let mut asked = Vec::new();
        for (node, settings) in self.test.nodes.each.iter().enumerate() {
            let is_out = self.active.values().any(|it| it.takes_out && is_victim(it.number, node));
            if let Some(command) = settings.role.as_ref().filter(|_| !is_out) {
                let process = site.of_user(node, command).piped_stdout().spawn();
                asked.push((
                    node,
                    process.map_err(|error| Error::new(format!("`role` of {}: {error}", servers[node])))?,
                ));
            }
        }
        asked.sort_by_key(|&(node, _)| self.faults.len().checked_sub(1).is_some_and(|last| is_victim(last, node)));
        let deadline = Instant::now() + LONGEST_ROLE;
        for (node, process) in asked {
            let left = deadline.saturating_duration_since(Instant::now());
            self.wait(left, |_| process.wait(Duration::ZERO).is_some())?;
            let Some(reason) = reason_not_to_lead(process) else {
                self.aim.has_found_leader = true;
                return Ok(Some(node));
            };
            self.aim.last_role = Some(format!("{} {reason}", servers[node]));
        }
        Ok(None)
    }

    /// Waits until a node logs a step, and returns both. If any step will do, it lets a random number of them pass.
    fn await_step(&mut self, planned: &Fault) -> Result<Option<(usize, Pattern)>, Stop> {
        let timeout = self.timeout();
        let wanted = planned.step.as_str();
        let is_new = planned.pace.new_step;
        let mut fault = planned.clone();
        self.aim.aliases.apply(&mut fault);

        let named = [Pattern::new(wanted)];
        let (patterns, limit, most_skipped) = match (wanted, &self.test.steps[..]) {
            (ANY_STEP, patterns) if is_new => (patterns, 6 * timeout, 1),
            (ANY_STEP, []) => (&[][..], timeout * 3 / 2, 1 << self.aim.rng.below(6)),
            (ANY_STEP, patterns) => (patterns, 2 * timeout, 1 << self.aim.rng.below(2)),
            _ => (&named[..], 4 * timeout, 1),
        };
        let mut to_skip = self.aim.rng.below(most_skipped);
        let is_named = !patterns.is_empty();
        self.aim.steps.awaited += usize::from(is_named);
        let deadline = Instant::now() + limit;
        let mut wait = self.begin_step_wait(planned);
        while Instant::now() < deadline {
            self.supervise()?;
            for step in self.new_steps(patterns, is_new) {
                if is_new && !fault.hosts.contains(&self.test.nemesis.servers[step.0]) {
                    continue;
                }
                if to_skip == 0 {
                    self.aim.steps.met += usize::from(is_named);
                    self.aim.rarity.mark_tried(&step.1);
                    return Ok(Some(step));
                }
                to_skip -= 1;
            }
            if self.is_step_unlikely(&mut wait)? {
                return Ok(None);
            }
            sleep(STEP_POLL);
        }
        if wanted != ANY_STEP {
            let hint = if wanted.contains("sync") || wanted.contains("rename") { MOMENTS } else { "" };
            let text = format!("No node logged `{wanted}` within {limit:?}, so the fault started anyway.{hint}");
            self.notes.push(text);
        }
        Ok(None)
    }

    pub(super) fn begin_step_wait(&self, fault: &Fault) -> StepWait {
        // A node of a cluster may act on a fault only when a timer fires.
        let least = if self.test.nodes.each.len() > 1 { self.timeout() / 2 } else { Duration::ZERO };
        let earlier_updates = lock(self.clients).updates;
        StepWait { updates: fault.pace.step_within, earlier_updates, next_poll: Instant::now() + least }
    }

    /// Returns whether a fault should start without its step, since the system is back at its usual work.
    pub(super) fn is_step_unlikely(&mut self, wait: &mut StepWait) -> Result<bool, Error> {
        if wait.updates == 0 || Instant::now() < wait.next_poll {
            return Ok(self.must_end());
        }
        wait.next_poll = Instant::now() + TICK;
        self.set_burst(wait.updates);
        Ok(self.are_nodes_ready()? && lock(self.clients).updates - wait.earlier_updates >= wait.updates)
    }

    /// Counts the nodes' new lines now, so that they do not delay a fault that waits for a later one.
    pub(super) fn skip_steps(&mut self) {
        self.new_steps(&[], false);
    }

    /// Reads the nodes' new lines, and returns the steps among those that they have logged since the plan's last
    /// change. Without patterns, a step is a line that has occurred about once for each start and fault, at most.
    fn new_steps(&mut self, patterns: &[Pattern], only_first: bool) -> Vec<(usize, Pattern)> {
        let most = if only_first { 1 } else { self.aim.lines_read.len() + self.faults.len() };
        let mut steps = Vec::new();
        for (node, read) in self.aim.lines_read.iter_mut().enumerate() {
            for line in self.site.logs[node].1.lines_after(read) {
                let rare = self.aim.rarity.count(&line.text, most).filter(|_| patterns.is_empty());
                let step = rare.or_else(|| patterns.iter().find(|pattern| pattern.matches(&line.text)).cloned());
                steps.extend(step.filter(|_| line.at >= self.last_change).map(|step| (node, step)));
            }
        }
        steps
    }
}

/// Ends a command `role`, and returns what it has done unless it has succeeded with a word for the leader.
fn reason_not_to_lead(mut process: Process) -> Option<String> {
    let problem = problem_of(process.wait(Duration::ZERO));
    let stdout = process.stdout.take();
    drop(process);
    let mut output = Vec::new();
    _ = stdout.map(|stdout| stdout.take(LONGEST_ROLE_BYTES).read_to_end(&mut output));
    let output = String::from_utf8_lossy(&output);
    let first = output.split(|it: char| !it.is_alphanumeric()).find(|word| !word.is_empty()).unwrap_or_default();
    let leads = ["leader", "primary", "master"].iter().any(|word| word.eq_ignore_ascii_case(first));
    problem.or_else(|| (!leads).then(|| format!("prints `{first}`")))
}

const NO_LEADER: &str = "No command `role` succeeded with `leader`, `primary` or `master` as its first word, so the \
                         faults hit random nodes.";
const MOMENTS: &str = " Only a crash can wait for the steps `before a sync`, `after a sync`, `before a rename` and \
                       `after a rename`.";
/// The timeouts for which a fault waits until the system completes updates.
const LONGEST_RECOVERY: u32 = 10;
/// The time that the commands `role` get.
const LONGEST_ROLE: Duration = Duration::from_secs(3);
const LONGEST_ROLE_BYTES: u64 = 1 << 10;
const STEP_POLL: Duration = Duration::from_millis(1);
/// The key of the random stream. The clients have 0 and 1.
const AIM: u64 = 2;
