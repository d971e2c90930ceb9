//! The check of a node's own certificate, and the warning before it expires.

use proofmark_core::NodeId;
use proofmark_impl::drive::Tls;
use proofmark_impl::kv::ServeOptions;
use std::time::{Duration, SystemTime};

/// The node for which a certificate must be valid.
pub(crate) struct Owner {
    id: NodeId,
    address: String,
    has_peers: bool,
}

impl Owner {
    pub(crate) fn new(node: &ServeOptions) -> Self {
        let addresses = &node.network.addresses;
        Self { id: node.id, address: addresses[&node.id].clone(), has_peers: addresses.len() > 1 }
    }

    /// Returns the problems with which the node may work, or fails with one with which it cannot.
    pub(crate) fn check(&self, tls: &Tls) -> Result<Vec<String>, String> {
        tls.check_node(self.id)?;
        tls.check_own(&self.address, self.has_peers).map_err(|problem| match tls.certificate().expiry() {
            Some(expiry) if expiry < SystemTime::now() => format!("{problem} (it was valid until {})", date(expiry)),
            _ => problem,
        })
    }
}

/// Returns a warning if a certificate expires within 30 days, or has done so.
pub(crate) fn warning(expiry: SystemTime) -> Option<String> {
    let Ok(left) = expiry.duration_since(SystemTime::now()) else {
        return Some(format!("the certificate expired at {}", date(expiry)));
    };
    let when = match left.as_secs() / DAY.as_secs() {
        0 => "in less than a day".to_owned(),
        1 => "in 1 day".to_owned(),
        days => format!("in {days} days"),
    };
    (left <= 30 * DAY).then(|| format!("the certificate expires {when}, at {}", date(expiry)))
}

pub(crate) fn date(time: SystemTime) -> String {
    humantime::format_rfc3339_seconds(time).to_string()
}

pub(crate) const DAY: Duration = Duration::from_hours(24);
