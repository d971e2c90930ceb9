//! Timers on slow links: timeouts wait for delayed messages, and retransmissions do not multiply the backlog.
//!
//! Neither affects safety. To the protocol, a timer fires late, or a message is lost or has fewer entries. A late
//! timer only makes a follower keep the promise for a lease longer; the lease itself ends by the leader's clock.

use super::{Driver, Timer};
use crate::drive::Network;
use crate::replicated::{Service, size};
use proofmark_core::{Input, Output, Wait};
use std::collections::BTreeSet;

impl<S: Service> Driver<S> {
    /// Postpones the timeouts that wait for slow peers. Returns whether `fired`, which is no longer armed, is one of
    /// them.
    pub(super) fn postpone_timeouts(&mut self, fired: Option<&S::Timer>, network: &mut dyn Network<S>) -> bool {
        let Some((slow_peers, delay)) = network.take_delay() else { return false };
        let mut is_postponed = false;
        for timer in self.node.postpone_timeouts(&slow_peers, delay) {
            if fired == Some(&timer) {
                self.timers.arm(Timer::Node(timer), self.now, Wait::of(delay));
                is_postponed = true;
            } else {
                self.timers.postpone(&Timer::Node(timer), delay);
            }
        }
        is_postponed
    }

    /// Takes the step of a timer. Its large messages are retransmissions, and each link carries those of only one step
    /// at a time. Meanwhile it gets heartbeats in their place.
    pub(super) fn step_timer(&mut self, timer: S::Timer, network: &mut dyn Network<S>) {
        let earlier = self.effects.take_early();
        self.carry_out(earlier, network);

        self.input(Input::Fired(timer));
        let mut outputs = self.effects.take_early();
        let mut receivers = BTreeSet::new();
        outputs.retain_mut(|output| match output {
            Output::Send { to, message } if size(message) >= LARGE_MESSAGE_BYTES => {
                if network.is_retransmitting(*to) {
                    return S::strip_retransmission(message);
                }
                receivers.insert(*to);
                true
            }
            _ => true,
        });
        self.carry_out(outputs, network);
        for to in receivers {
            network.mark_retransmission(to);
        }
    }
}

/// The size from which retransmissions are limited. Ten smaller ones a second need less than 1 Mbit/s.
const LARGE_MESSAGE_BYTES: u64 = 8 << 10;
