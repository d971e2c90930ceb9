//! The configuration of a detector.

use super::Bug;
use crate::Planted;
use crate::replicated::ConfigError;
use proofmark_core::{NodeId, Wait};
use proofmark_protocols::internal::{POSITIVE, check};
use std::collections::BTreeSet;
use std::time::Duration;

/// The configuration of a detector.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The node.
    pub id: NodeId,
    /// The members that it takes to be alive at its start. One live member is enough to learn of all others.
    pub members: BTreeSet<NodeId>,
    /// The timing.
    pub settings: Settings,
}

/// The timing of a detector. Begin with [`Settings::with_period`] or the default, which has a period of one second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Settings {
    /// The time between the starts of two probes.
    pub period: Duration,
    /// The range of a ping's timeout. Helpers then get twice that time.
    pub ping_timeout: Wait,
    /// The level of suspicion at which a ping times out: one answer in `10^phi` is expected to take longer. With
    /// `None`, and until round trips have been measured, the timeout is a third of the period.
    pub phi: Option<u8>,
    /// The number of members that are asked for an indirect probe.
    pub helpers: usize,
    /// The greatest factor by which a node that seems unhealthy itself slows its probes down. 1 turns this off.
    pub slowdown: u32,
    /// The duration of a suspicion: the longest without confirmations, the shortest with all. With more than ten
    /// members, both are multiplied by the decimal logarithm of their number.
    pub suspicion: Wait,
    /// The number of other members whose failed probes confirm a suspicion fully.
    pub confirmations: usize,
    /// The time after which a dead member is removed.
    pub removal: Duration,
    /// The time between two rounds of gossip, while there is news. Probes carry news too.
    pub gossip_interval: Duration,
    /// The number of members that get a round of gossip. 0 turns these rounds off.
    pub fanout: usize,
    /// The number of times that news is sent, for each decimal digit of the number of members.
    pub transmissions: u32,
    /// The number of rumours in a message, besides the two about its sender and its receiver.
    pub message_rumours: usize,
    /// The time between two exchanges of all members. Without them, a partition that outlasts a suspicion never heals.
    pub sync_interval: Option<Duration>,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Config {
    /// Returns a configuration with the default settings. `members` may include the node itself.
    pub fn new(id: NodeId, members: impl IntoIterator<Item = NodeId>) -> Self {
        Self { id, members: members.into_iter().collect(), settings: Settings::default() }
    }

    /// Replaces the settings.
    #[must_use]
    pub fn with_settings(self, settings: Settings) -> Self {
        Self { settings, ..self }
    }
}

impl Settings {
    /// Returns the default settings for a period, which should be at least three round trips.
    pub fn with_period(period: Duration) -> Self {
        Self {
            period,
            ping_timeout: Wait { least: period / 5, most: period },
            phi: Some(3),
            helpers: 3,
            slowdown: 8,
            suspicion: Wait { least: 4 * period, most: 24 * period },
            confirmations: 3,
            removal: 60 * period,
            gossip_interval: period / 5,
            fanout: 3,
            transmissions: 4,
            message_rumours: 64,
            sync_interval: Some(30 * period),
            planted: Planted::none(),
        }
    }

    /// Checks that the settings can work.
    ///
    /// # Errors
    /// The first setting that is wrong.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let is_range = |wait: Wait| !wait.least.is_zero() && wait.least <= wait.most;
        let rules = [
            (!self.period.is_zero(), "period", POSITIVE),
            (is_range(self.ping_timeout), "ping_timeout", RANGE),
            (is_range(self.suspicion), "suspicion", RANGE),
            ((1..=1_000).contains(&self.slowdown), "slowdown", "must be between 1 and 1000"),
            (!self.gossip_interval.is_zero(), "gossip_interval", POSITIVE),
            (self.message_rumours > 0, "message_rumours", POSITIVE),
            (self.sync_interval != Some(Duration::ZERO), "sync_interval", POSITIVE),
        ];
        check("failure detector", &rules)
    }

    /// Returns the duration of a suspicion (Lifeguard, section IV.B). `members` includes the node and the suspect.
    pub(super) fn suspicion_timeout(&self, members: usize, confirmations: usize) -> Duration {
        let wanted = self.confirmations.min(members.saturating_sub(2));
        let confirmed =
            if confirmations >= wanted { 1.0 } else { libm::log1p(confirmations as f64) / libm::log1p(wanted as f64) };
        let Wait { least, most } = self.suspicion;
        let timeout = least + most.saturating_sub(least).mul_f64(1.0 - confirmed);
        timeout.mul_f64(libm::log10(members as f64).max(1.0))
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self::with_period(Duration::from_secs(1))
    }
}

const RANGE: &str = "must begin above 0, and not end before it begins";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_that_cannot_work_are_named() {
        assert_eq!(Settings::default().validate(), Ok(()));
        let error = Settings::with_period(Duration::ZERO).validate().unwrap_err().to_string();
        assert_eq!(error, "invalid failure detector configuration: `period` must be greater than 0");
    }

    #[test]
    fn confirmations_shorten_a_suspicion_logarithmically() {
        let seconds = |members, confirmations| Settings::default().suspicion_timeout(members, confirmations).as_secs();
        assert_eq!([0, 1, 2, 3, 9].map(|confirmations| seconds(10, confirmations)), [24, 14, 8, 4, 4]);
        assert_eq!([seconds(1_000, 0), seconds(1_000, 3)], [72, 12]);
        assert_eq!([seconds(2, 0), seconds(3, 0), seconds(3, 1)], [4, 24, 4], "small clusters have few witnesses");
    }
}
