//! The certificates of the members, as their handshakes show them. So this works with nodes of any version.

use super::Client;
use crate::drive::{Connection, Hello};
use crate::kv::{Call, Outcome};
use proofmark_core::NodeId;
use std::collections::BTreeMap;
use std::time::SystemTime;
use tokio::task::JoinSet;
use tokio::time::timeout;

impl Client {
    /// Returns the times at which the certificates of the nodes at these addresses expire. It leaves out the nodes that
    /// do not answer, and is empty without TLS.
    pub async fn certificate_expiries(&self, addresses: BTreeMap<NodeId, String>) -> BTreeMap<NodeId, SystemTime> {
        let Some(tls) = &self.router.options.tls else { return BTreeMap::new() };
        let (limit, cluster) = (self.router.options.attempt_timeout, self.router.cluster());
        let ask = |(id, address): (NodeId, String)| {
            let tls = tls.clone();
            async move {
                let open = Connection::<Call, Outcome>::open_with(Hello::of_operator(cluster), &address, Some(&tls));
                Some((id, timeout(limit, open).await.ok()?.ok()?.certificate_expiry()?))
            }
        };
        addresses.into_iter().map(ask).collect::<JoinSet<_>>().join_all().await.into_iter().flatten().collect()
    }
}
