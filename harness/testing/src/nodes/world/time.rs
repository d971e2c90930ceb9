//! The clocks and timers. A tick is a deadline that recurs.
//!
//! An event lets time pass until something happens, and not for a fixed span. So it keeps its effect when shrinking
//! deletes earlier events, and a long timeout is no less likely to expire than a short one.

use super::{Host, World};
use crate::nodes::Fault;
use crate::nodes::checker::{Checked, Failure, FailureKind};
use crate::nodes::clock::{TICK, nanos};
use std::ops::Range;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Until {
    Timer(usize),
    MessageOf(usize),
    AnyMessage,
}

impl World<'_> {
    pub(super) fn pause(&mut self, node: usize) {
        self.cluster.story.event(node, || "pauses until its next input".to_owned());
        self.hosts[node].is_paused = true;
        self.count(Fault::Pause);
    }

    pub(super) fn read_deadline(&mut self, node: usize) {
        if let Some(deadline) = &self.test.code.deadline {
            let host = &mut self.hosts[node];
            host.next_timer = deadline(self.cluster.erased(node)).map(nanos);
            // Time must pass even if the code leaves its deadline where it is.
            if let (Some(next), Some(last)) = (&mut host.next_timer, host.last_timer)
                && *next <= last
            {
                *next = last + self.test.longest_timeout / 1000;
            }
        }
    }

    pub(super) fn pass_time(&mut self, until: Until) -> Checked {
        let mut moving = 0..self.cluster.size();
        if let Until::Timer(node) | Until::MessageOf(node) = until {
            self.hosts[node].is_paused = false;
            if self.test.max_drift.is_none() {
                moving = node..node + 1;
            }
        }

        let mut left = match until {
            Until::MessageOf(_) => 2 * self.test.longest_timeout,
            Until::Timer(_) if self.test.code.deadline.is_none() => 2 * TICK,
            Until::Timer(_) | Until::AnyMessage => self.test.longest_timeout / 2,
        };
        let inputs = self.counts.inputs;
        while let Some((node, wait)) = self.next_timer(moving.clone(), left)? {
            if self.counts.inputs - inputs > MAX_TIMERS {
                let detail = format!("the deadlines of node {node} are too close together for the longest timeout");
                return Err(Failure::new(FailureKind::Incomplete, "deadlines", detail));
            }
            self.advance(moving.clone(), wait);
            left -= wait;

            let sent = self.hosts[node].sent;
            self.fire(node)?;
            let is_done = match until {
                Until::Timer(awaited) => node == awaited,
                Until::MessageOf(awaited) => node == awaited && self.hosts[node].sent > sent,
                Until::AnyMessage => self.hosts[node].sent > sent,
            };
            if is_done {
                if self.test.max_drift.is_none() {
                    return Ok(());
                }
                // Other timers that are due at this very moment must not be late.
                left = 0;
            }
        }
        self.advance(moving, left);
        Ok(())
    }

    /// Returns the node whose timer is due first and the time until then, if that is within a limit.
    fn next_timer(&mut self, nodes: Range<usize>, limit: u64) -> Result<Option<(usize, u64)>, Box<Failure>> {
        let mut first: Option<(usize, u64)> = None;
        for node in nodes {
            // The inputs of a batch may have moved the deadline.
            if self.cluster.open_batches > 0 && self.test.code.deadline.is_some() {
                self.end_batch(node)?;
            }
            if let Some(wait) = self.hosts[node].time_to_timer()
                && first.map_or(wait <= limit, |(_, least)| wait < least)
            {
                first = Some((node, wait));
            }
        }
        Ok(first)
    }

    fn advance(&mut self, nodes: Range<usize>, nanos: u64) {
        if nodes.len() == self.cluster.size() {
            self.time += nanos;
            self.cluster.story.elapse(None, nanos);
        } else {
            self.cluster.story.elapse(Some(nodes.start), nanos);
        }
        for host in &self.hosts[nodes] {
            let gain = if host.drift == 0 { 0 } else { u128::from(nanos) * u128::from(host.drift) / MILLION };
            host.clock.advance(nanos + gain as u64);
        }
    }

    fn fire(&mut self, node: usize) -> Checked {
        let host = &mut self.hosts[node];
        host.last_timer = Some(host.clock.nanos());
        if self.test.code.deadline.is_none() {
            host.next_timer = Some(host.clock.nanos() + TICK);
        }

        self.cluster.story.timer(node);
        self.begin_input(node);
        if let Some(timer) = &self.test.code.timer {
            timer(self.cluster.erased(node));
        }
        self.end_input(node)
    }
}

impl Host {
    /// Returns the nanoseconds of a clock without drift until the next timer fires.
    fn time_to_timer(&self) -> Option<u64> {
        if self.is_paused {
            return None;
        }
        let own = self.next_timer?.saturating_sub(self.clock.nanos());
        if self.drift == 0 {
            return Some(own);
        }
        Some((u128::from(own) * MILLION).div_ceil(MILLION + u128::from(self.drift)) as u64)
    }
}

/// The most timers in one event. Ticks cannot reach it.
const MAX_TIMERS: u64 = 500_000;
const MILLION: u128 = 1_000_000;
