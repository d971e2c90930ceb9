//! The data directory of `serve --cluster`. It is prepared for all nodes at once, or for none.

use crate::files::{self, failed};
use crate::serve::{CHECKPOINT, Peers, Serve};
use crate::{Result, note, usage};
use proofmark_impl::drive::ClusterId;
use proofmark_impl::kv::{self, ServeOptions};
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::io::ErrorKind;

/// Returns whether no node has run in the directory. Otherwise, it must have the data of exactly this cluster.
pub(super) fn is_new(settings: &Serve, peers: &Peers) -> Result<bool> {
    let directory = settings.data_dir();
    let path = directory.join(FLAGS_FILE);
    let earlier = match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        result => Some(result.map_err(failed(&path))?),
    };
    let directory = directory.display();
    // The members are stored with the data.
    if let Some(earlier) = earlier.as_ref().filter(|earlier| **earlier != flags(settings, peers)) {
        let earlier = earlier.escape_debug();
        return Err(usage(format!(
            "{directory} has the data of `serve {earlier}`; use these options, or another --data-dir"
        )));
    }

    let lost: Vec<_> = peers.keys().filter(|id| !settings.node_dir(**id).join(CHECKPOINT).exists()).collect();
    if earlier.is_none() && lost.len() == peers.len() {
        return Ok(true);
    }
    if let Some(id) = lost.first() {
        return Err(usage(format!(
            "{directory} has a cluster, but no data of its node {id}, which cannot be founded again; put node-{id} \
             back, start the other nodes with `serve --id`, or begin a new trial in another --data-dir"
        )));
    }
    if settings.init || settings.restore.is_some() {
        let flag = if settings.init { "--init" } else { "--restore" };
        return Err(usage(format!("{directory} already has data; start without {flag}, or use another --data-dir")));
    }
    Ok(false)
}

/// Prepares the directories of all nodes. `first` has the settings of node 1.
pub(super) async fn prepare(settings: &Serve, peers: &Peers, first: ServeOptions) -> Result {
    // All trials have the same addresses, so an ID that is derived from those would not tell them apart.
    let cluster = ClusterId(RandomState::new().hash_one(()) as u32);
    let mut first = Some(first);
    for &id in peers.keys() {
        // With shards, each node reads other keys of a snapshot.
        let mut options = first.take().map_or_else(|| settings.options(id, peers, true), Ok)?;
        options.new_cluster = Some(cluster);
        kv::initialize(options).await?;
    }
    let directory = settings.data_dir();
    files::create(&directory.join(FLAGS_FILE), flags(settings, peers).as_bytes())?;
    note(&format!("Found no data in {}, and prepared the NEW cluster {cluster} there.", directory.display()));
    Ok(())
}

fn flags(settings: &Serve, peers: &Peers) -> String {
    format!("--cluster {} --port {}", peers.len(), settings.port)
}

/// The file with the flags that decide the members.
const FLAGS_FILE: &str = "local-cluster";
