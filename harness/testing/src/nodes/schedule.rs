//! Chooses the events of a run while it has faults.
//!
//! A run is a series of phases. Each has a partition, and often ends at a signal, such as an election. The next one
//! tends to cut off the node of that signal, and to let a bare majority go on without it. Four such phases in a row are
//! Figure 8 of the Raft paper. If the nodes decide only one value, most runs are a [`contest`] instead.
//!
//! Judge a change by the mutants in `impl/tests/nodes`, and by more than one seed.

mod contest;
mod phase;
mod plan;

pub(crate) use plan::Plan;

use crate::nodes::Fault;
use crate::nodes::checker::{Checked, Purpose, Signal};
use crate::nodes::event::{Event, RANDOM_LIMIT};
use crate::nodes::links::{LinkSet, members};
use crate::nodes::world::World;
use fastrand::Rng;
use phase::Phase;
use plan::{Rates, happens, pick};

pub(crate) fn run(world: &mut World<'_>, plan: &Plan) -> Checked {
    let mut requests = Vec::new();
    let mut calls = Vec::new();
    for (index, (specification, &weight)) in world.test.specifications.iter().zip(&plan.weights).enumerate() {
        match specification.purpose {
            Purpose::Decisions => requests.extend([index].repeat(weight.max(1))),
            Purpose::Reads => requests.extend([index].repeat(weight)),
            Purpose::Call => calls.extend([index].repeat(weight)),
            Purpose::Leaders | Purpose::Rule | Purpose::Witness => {}
        }
    }
    // Under the user's own rules, the calls are the workload.
    if requests.is_empty() {
        requests.clone_from(&calls);
    }

    let mut scheduler = Scheduler {
        world,
        rates: plan.rates,
        is_oldest_first: plan.is_oldest_first,
        is_contest: plan.after_contest.is_some(),
        requests,
        calls,
        rng: Rng::with_seed(0),
        open: LinkSet::MAX,
        focus: 0,
        latest: 0,
    };
    match &plan.after_contest {
        Some(next) => scheduler.run_contest(plan, next)?,
        None => plan.phases.iter().try_for_each(|&seed| scheduler.run_phase(plan, seed))?,
    }
    scheduler.retire_nodes()
}

struct Scheduler<'a, 'w> {
    world: &'a mut World<'w>,
    rates: Rates,
    is_oldest_first: bool,
    /// Whether a phase ends as soon as a node learns the decision.
    is_contest: bool,
    /// Indices of specifications, each as often as its weight.
    requests: Vec<usize>,
    calls: Vec<usize>,
    rng: Rng,
    /// The links on which messages arrive now.
    open: LinkSet,
    /// The node of the latest election or decision, or of the signal that has ended a phase.
    focus: usize,
    /// The receiver of the latest message.
    latest: usize,
}

impl Scheduler<'_, '_> {
    fn run_phase(&mut self, plan: &Plan, seed: u64) -> Checked {
        self.rng = Rng::with_seed(seed);
        let phase = Phase::draw(&mut self.rng, plan, self.world, self.focus);
        if self.happens(self.rates.last_request) {
            self.make_last_request()?;
        }
        self.change_partition(phase.open)?;
        self.strike_focus()?;
        if self.happens(self.rates.rivals) {
            self.time_out_rivals(phase.active[0])?;
        }
        self.take_steps(phase)
    }

    fn take_steps(&mut self, mut phase: Phase) -> Checked {
        let mut steps_left = phase.max_steps;
        let mut is_ending = false;
        while steps_left > 0 && self.world.links.in_flight < MAX_BACKLOG {
            steps_left -= 1;
            self.world.cluster.signals.clear();
            let sent = self.world.counts.messages;
            let informed = if self.is_contest { self.informed() } else { 0 };
            self.step(&phase)?;
            if self.is_contest && self.informed() > informed {
                steps_left = 0;
                phase.last_signal = None;
            }
            let has_answered = self.world.counts.messages == sent + 1;

            let signals = std::mem::take(&mut self.world.cluster.signals);
            for &(signal, node) in &signals {
                if Some(signal) == phase.last_signal {
                    phase.last_signal = None;
                    steps_left = phase.steps_after_signal;
                    is_ending = true;
                    self.focus = node;
                } else if !is_ending && matches!(signal, Signal::Election | Signal::Decision) {
                    self.focus = node;
                }
            }
            if let Some(&(signal, node)) = signals.first() {
                self.react(signal, node, is_ending)?;
            }
            if has_answered && self.happens(self.rates.restart_after_answer) {
                // A call such as a snapshot may rewrite what the node has just stored.
                if !self.calls.is_empty() && self.happens(300) {
                    self.request(true, Some(self.latest))?;
                }
                self.restart(self.latest)?;
            }
        }
        Ok(())
    }

    /// Often stops all nodes that the state allows to stay down. A random crash would seldom hit one in such a state.
    fn retire_nodes(&mut self) -> Checked {
        if self.world.test.may_stay_down.is_none() || self.rng.bool() {
            return Ok(());
        }
        let mut nodes: Vec<_> = (0..self.world.cluster.size()).collect();
        self.rng.shuffle(&mut nodes);
        nodes.into_iter().try_for_each(|node| self.world.take(Event::Stop(node)))
    }

    /// Lets the focus begin something just before the next fault. Only some nodes hear of it, and their answers wait.
    fn make_last_request(&mut self) -> Checked {
        let focus = self.focus;
        let is_call = self.rng.bool();
        self.request(is_call, Some(focus))?;

        for link in members(self.open & self.world.links.select(|from, to| from == focus && to != focus)) {
            if self.happens(600) && self.world.links.len(link) > 0 {
                self.world.take(Event::Deliver(self.world.links.id(link, self.world.links.len(link) - 1)))?;
            }
        }
        Ok(())
    }

    /// Deals with the messages that the old partition has held back, and brings nodes and connections back.
    fn change_partition(&mut self, open: LinkSet) -> Checked {
        let loses = self.happens(self.rates.lose_backlog);
        let delays = self.rng.bool();
        for link in members(self.world.links.ready & (!self.open | self.world.unreachable)) {
            let (from, to) = self.world.links.ends(link);
            if loses && self.world.allows(Fault::Loss) {
                let has_connections = self.world.has_connections();
                self.world.take(if has_connections {
                    Event::Disconnect(from, to)
                } else {
                    Event::LoseAll { from, to }
                })?;
            } else if (loses || delays) && !self.world.is_ordered(from, to) {
                self.world.links.delay(link, self.world.links.len(link));
            }
        }

        self.open = open;
        // The nodes may notice a partition at once, or only when it ends.
        if self.world.has_connections() && self.happens(self.rates.lose_backlog / 2) {
            for link in members(self.world.links.select(|from, to| from < to) & !open) {
                let (a, b) = self.world.links.ends(link);
                self.world.take(Event::Disconnect(a, b))?;
            }
        }
        for node in 0..self.world.cluster.size() {
            self.world.take(Event::Restart(node))?;
        }
        self.reconnect()
    }

    fn strike_focus(&mut self) -> Checked {
        let focus = self.focus;
        if self.happens(self.rates.stop) {
            let node = if self.rng.bool() { focus } else { self.any_node() };
            self.world.take(Event::Stop(node))
        } else if self.happens(self.rates.crash_focus) {
            // Lost writes show only if a whole quorum restarts.
            if self.happens(350) {
                // A focus that runs on still relies on what the others have promised.
                let spared = if self.rng.bool() { Some(focus) } else { None };
                let mut nodes = (0..self.world.cluster.size()).filter(|&node| Some(node) != spared);
                return nodes.try_for_each(|node| self.restart(node));
            }
            let node = if self.happens(750) { focus } else { self.latest };
            self.restart(node)
        } else if self.happens(self.rates.pause_focus) {
            self.world.take(Event::Pause(focus))
        } else {
            Ok(())
        }
    }

    /// Lets a node time out, and another one too. That is behind the partition if possible, so its messages come late.
    fn time_out_rivals(&mut self, favourite: usize) -> Checked {
        let closed = !self.open & self.world.links.select(|_, to| to == favourite);
        let rival = if closed == 0 {
            self.any_node()
        } else {
            let link = self.any_link(closed);
            self.world.links.ends(link).0
        };
        self.world.take(Event::Timeout(favourite))?;
        self.world.take(Event::Timeout(rival))
    }

    fn react(&mut self, signal: Signal, node: usize, is_ending: bool) -> Checked {
        if signal == Signal::Decision && self.happens(self.rates.read_at_decision) {
            self.read_at_deposed_leaders(node)?;
        }
        if self.happens(self.rates.restart_at_signal) {
            return self.restart(node);
        }
        if signal == Signal::Election || is_ending {
            for _ in 0..2 {
                if self.happens(self.rates.request_at_signal) {
                    let is_call = self.happens(300);
                    self.request(is_call, Some(node))?;
                }
            }
        }
        Ok(())
    }

    /// Reads where a new decision is most likely unknown. Old answers may make such a node believe that it still leads.
    fn read_at_deposed_leaders(&mut self, decider: usize) -> Checked {
        let specifications = &self.world.test.specifications;
        let Some(specification) = specifications.iter().position(|other| other.purpose == Purpose::Reads) else {
            return Ok(());
        };
        for node in self.world.cluster.leaders.clone().into_iter().filter(|&leader| leader != decider) {
            let read = Event::Request { node, specification, random: 0 };
            self.world.take(read)?;
            if self.rng.bool() {
                for link in members(self.world.links.select(|_, to| to == node)) {
                    self.deliver_oldest(link)?;
                }
                self.world.take(read)?;
            }
        }
        Ok(())
    }

    /// Delivers the oldest message of a link, also across the partition: it may have been under way before that began.
    fn deliver_oldest(&mut self, link: usize) -> Checked {
        if self.world.links.len(link) == 0 {
            return Ok(());
        }
        self.world.take(Event::Deliver(self.world.links.id(link, 0)))
    }

    fn step(&mut self, phase: &Phase) -> Checked {
        let rates = self.rates;
        let usable = self.open & !self.world.unreachable;
        let ready = self.world.links.ready & usable;
        let held_back = (self.world.links.ready | self.world.links.delayed) & !self.open;
        // One number decides among all events, each of which has a range as long as its rate.
        let mut number = Some(self.rng.u32(..1000));
        let mut is_chosen = |rate: u32| {
            let rest = number.take();
            number = rest.and_then(|rest| rest.checked_sub(rate));
            rest.is_some() && number.is_none()
        };

        if is_chosen(rates.request) {
            self.request(false, None)
        } else if is_chosen(rates.call) && !self.calls.is_empty() {
            self.request(true, None)
        } else if is_chosen(rates.early_timer) {
            self.pass_time(phase)
        } else if is_chosen(rates.crash) {
            self.crash()
        } else if is_chosen(rates.batch) {
            let node = if self.rng.bool() { self.focus } else { self.any_node() };
            self.world.take(Event::Batch { node, inputs: pick(&mut self.rng, &[1, 1, 2, 3, 6]) })
        } else if is_chosen(rates.late_message) && self.world.links.delayed & usable != 0 {
            let link = self.any_link(self.world.links.delayed & usable);
            let id = self.world.links.id(link, self.rng.usize(..self.world.links.first_ready(link)));
            self.world.take(Event::Deliver(id))
        } else if is_chosen(rates.straggler) && held_back != 0 {
            let link = self.any_link(held_back);
            self.deliver_oldest(link)
        } else if ready & !phase.slow != 0 {
            self.move_message(ready & !phase.slow)
        } else if ready != 0 {
            self.move_message(ready)
        } else {
            self.idle_step(phase)
        }
    }

    fn idle_step(&mut self, phase: &Phase) -> Checked {
        if self.world.unreachable != 0 && self.rng.bool() {
            let node = self.any_node();
            self.world.take(Event::Restart(node))?;
        }
        self.reconnect()?;

        if self.happens(self.rates.idle_request) || self.world.test.code.timer.is_none() {
            let is_call = self.happens(200);
            self.request(is_call, None)
        } else {
            self.pass_time(phase)
        }
    }

    fn move_message(&mut self, links: LinkSet) -> Checked {
        let oldest = if self.is_oldest_first { self.world.links.oldest(links) } else { None };
        let link = match oldest {
            Some(id) => self.world.links.link(id.from, id.to),
            None => self.any_link(links),
        };
        let position = self.world.links.first_ready(link);
        let id = self.world.links.id(link, position);
        let is_ordered = self.world.is_ordered(id.from, id.to);
        self.latest = id.to;

        if self.happens(self.rates.loss) {
            if !self.world.has_connections() {
                return self.world.take(Event::Lose(id));
            }
            self.world.take(Event::Disconnect(id.from, id.to))?;
            if self.rng.bool() { self.reconnect() } else { Ok(()) }
        } else if !is_ordered && self.happens(self.rates.delay) {
            self.world.links.delay(link, position + 1);
            Ok(())
        } else if self.world.allows(Fault::Duplication) && self.happens(self.rates.duplication) {
            if !is_ordered && self.happens(750) {
                self.world.links.delay(link, position + 1);
            }
            self.world.take(Event::Duplicate(id))
        } else {
            self.world.take(Event::Deliver(id))
        }
    }

    fn pass_time(&mut self, phase: &Phase) -> Checked {
        // With bounded drift, waiting for one node lets the timeouts of all expire, so that little is ever decided.
        if self.happens(self.rates.common_time) || (self.world.test.max_drift.is_some() && self.happens(900)) {
            return self.world.take(Event::Wait);
        }
        let node = if self.happens(400) { phase.active[0] } else { pick(&mut self.rng, &phase.active) };
        let event = if self.happens(200) { Event::Tick(node) } else { Event::Timeout(node) };
        self.world.take(event)
    }

    /// Makes a request or a call. It prefers the given node, and otherwise leaders, including deposed ones.
    fn request(&mut self, is_call: bool, preferred: Option<usize>) -> Checked {
        let kinds = if is_call && !self.calls.is_empty() { &self.calls } else { &self.requests };
        if kinds.is_empty() {
            return Ok(());
        }
        let specification = pick(&mut self.rng, kinds);

        let cluster = &self.world.cluster;
        let is_call = self.world.test.specifications[specification].purpose == Purpose::Call;
        let eligible = if is_call { 0..cluster.size() } else { cluster.requesters() };
        let leader = if cluster.leaders.is_empty() { self.focus } else { pick(&mut self.rng, &cluster.leaders) };
        let node = match preferred {
            Some(node) if eligible.contains(&node) => node,
            _ if eligible.contains(&leader) && self.rng.bool() => leader,
            _ => self.rng.usize(eligible),
        };
        self.world.take(Event::Request { node, specification, random: self.rng.u64(..RANDOM_LIMIT) })
    }

    fn crash(&mut self) -> Checked {
        let node = if self.rng.bool() { self.latest } else { self.any_node() };
        let random = self.rng.u64(..RANDOM_LIMIT);
        match self.rng.u32(..6) {
            0 => self.world.take(Event::Crash { node, random }),
            1 => self.world.take(Event::CrashInStep { node, sent: None, random }),
            2 => self.world.take(Event::CrashInStep { node, sent: Some(self.rng.usize(..3)), random }),
            _ => self.restart(node),
        }
    }

    fn restart(&mut self, node: usize) -> Checked {
        self.world.take(Event::Crash { node, random: self.rng.u64(..RANDOM_LIMIT) })?;
        self.world.take(Event::Restart(node))?;
        self.reconnect()
    }

    fn reconnect(&mut self) -> Checked {
        for link in members(self.world.broken & self.open) {
            let (a, b) = self.world.links.ends(link);
            self.world.take(Event::Connect(a, b))?;
        }
        Ok(())
    }

    fn any_node(&mut self) -> usize {
        self.rng.usize(..self.world.cluster.size())
    }

    fn any_link(&mut self, mut links: LinkSet) -> usize {
        for _ in 0..self.rng.u32(..links.count_ones()) {
            links &= links - 1;
        }
        links.trailing_zeros() as usize
    }

    fn happens(&mut self, thousandths: u32) -> bool {
        happens(&mut self.rng, thousandths)
    }
}

/// Number of messages in flight from which a phase takes no further step.
const MAX_BACKLOG: usize = 2_000;
