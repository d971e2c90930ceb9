//! The holder of a lock, as `lock` describes it to `fence` in the environment.

use crate::args::Connection;
use crate::{Exit, Failure, Result, usage};
use clap::Parser;
use proofmark_impl::kv::Client;
use proofmark_impl::locks::client::{Issuer, Watcher};
use std::env;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

pub(crate) struct Holder {
    pub(crate) lock: String,
    pub(crate) issuer: Issuer,
    pub(crate) sequencer: u64,
}

#[derive(Parser)]
#[command(no_binary_name = true)]
struct Flags {
    #[command(flatten)]
    connection: Connection,
}

impl Holder {
    /// Returns the variables for the command of `lock`.
    pub(crate) fn environment(&self, connection: &Connection) -> Vec<(&'static str, OsString)> {
        let flags = connection.flags();
        let flags = shlex::bytes::try_join(flags.iter().map(|flag| flag.as_encoded_bytes()));
        vec![
            (LOCK, self.lock.clone().into()),
            (SEQUENCER, self.sequencer.to_string().into()),
            (CLUSTER, self.issuer.to_string().into()),
            (CONNECTION, OsString::from_vec(flags.expect("arguments have no zero bytes"))),
        ]
    }

    /// Returns the holder that the environment describes, if it has this sequencer.
    pub(super) fn with_sequencer(sequencer: u64) -> Result<Option<Self>> {
        if !is_in_environment(sequencer) {
            return Ok(None);
        }
        let Some(cluster) = env::var_os(CLUSTER) else { return Ok(None) };
        let lock = env::var(LOCK).map_err(|_| usage(format!("{LOCK} is missing; pass it on with {CLUSTER}")))?;
        let issuer = cluster.to_str().and_then(|text| text.parse().ok());
        let issuer =
            issuer.ok_or_else(|| usage(format!("{CLUSTER} names no cluster; pass on the value from `lock`")))?;
        Ok(Some(Self { lock, issuer, sequencer }))
    }

    /// Asks the cluster whether this is still the holder. If so, no fence has seen a later one.
    pub(super) async fn is_current(&self) -> Result<bool> {
        let unknown = || usage(format!("{CONNECTION} does not name the cluster"));
        let flags = env::var_os(CONNECTION).and_then(|text| shlex::bytes::split(text.as_encoded_bytes()));
        let flags = flags.ok_or_else(unknown)?.into_iter().map(OsString::from_vec);
        let Flags { connection } = Flags::try_parse_from(flags).map_err(|_| unknown())?;

        let client = Client::new(connection.endpoints(), connection.options()?);
        let view = Watcher::new(client.clone(), &self.lock).next().await;
        let holders = view.map_err(|error| Failure(Exit::NoCluster, error.to_string()))?.holders;
        let has_sequencer = holders.is_some_and(|holders| holders.sequencer == self.sequencer);
        let issuer = client.issuer().await?;
        let is_same_lineage = issuer.lineage.zip(self.issuer.lineage).is_none_or(|(found, own)| found == own);
        Ok(has_sequencer && issuer.cluster == self.issuer.cluster && is_same_lineage)
    }
}

/// Returns the name of the lock in the environment, if its holder has this sequencer.
pub(super) fn lock_of(sequencer: u64) -> Option<String> {
    if is_in_environment(sequencer) { env::var(LOCK).ok() } else { None }
}

fn is_in_environment(sequencer: u64) -> bool {
    env::var(SEQUENCER).is_ok_and(|text| text.parse() == Ok(sequencer))
}

const LOCK: &str = "PROOFMARK_LOCK";
pub(super) const SEQUENCER: &str = "PROOFMARK_SEQUENCER";
const CLUSTER: &str = "PROOFMARK_LOCK_CLUSTER";
/// The flags with which `lock` has reached the cluster, quoted as for a shell.
const CONNECTION: &str = "PROOFMARK_LOCK_CONNECTION";
