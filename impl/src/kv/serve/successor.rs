//! Keeps a node from starting while another cluster runs at its members' addresses, as one does after a restore.
//!
//! The handshakes keep the two clusters apart. But if the nodes were restarted one by one with their old directories,
//! the old cluster would regain its quorum, and hide all writes since the restore.

use super::ServeOptions;
use crate::drive::ClusterId;
use crate::kv::ClientOptions;
use crate::kv::client::probe;
use std::collections::BTreeMap;
use std::time::Duration;

impl ServeOptions {
    /// Fails if a majority of the configured addresses belongs to one other cluster. A minority must not count, since
    /// a single node with a wrong directory could then keep all others from starting.
    pub(super) async fn check_no_successor(&self, cluster: ClusterId) -> Result<(), String> {
        let addresses = &self.network.addresses;
        let majority = addresses.len() / 2 + 1;
        let peers: Vec<_> = addresses.iter().filter(|(id, _)| **id != self.id).map(|(_, address)| address).collect();
        if peers.len() < majority {
            return Ok(());
        }

        let options = ClientOptions { tls: self.network.tls.clone(), is_operator: true, ..ClientOptions::default() };
        let mut answers = probe(peers, &options, self.election_timeout.min(LONGEST_WAIT));
        let mut strangers = BTreeMap::<_, Vec<_>>::new();
        while let Some(answer) = answers.join_next().await {
            if let Ok(Some((address, welcome))) = answer
                && welcome.cluster != cluster
            {
                let of_other = strangers.entry(welcome.cluster.0).or_default();
                of_other.push(address);
                if of_other.len() >= majority {
                    of_other.sort();
                    return Err(format!(
                        "{} belongs to cluster {cluster}, but its peers at {} run cluster {}; start the node with its \
                         directory of that cluster, or stop those peers first if theirs is the old one",
                        self.directory.display(),
                        of_other.join(" and "),
                        welcome.cluster
                    ));
                }
            }
            // A silent peer delays the start only if its answer could decide.
            if strangers.values().map(Vec::len).max().unwrap_or(0) + answers.len() < majority {
                break;
            }
        }
        Ok(())
    }
}

/// The longest time for which silent peers delay a start.
const LONGEST_WAIT: Duration = Duration::from_secs(1);
