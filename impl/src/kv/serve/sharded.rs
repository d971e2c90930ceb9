//! The settings and the first records of a node with shards.

use super::{Prepared, ServeError, ServeOptions, initialize, run_service};
use crate::drive::Identity;
use crate::kv::shards::{self, MAX_SHARDS};
use crate::kv::{Backup, Entry, Protocol};
use crate::raft::Raft;

pub(super) async fn run(prepared: Prepared) -> Result<(), ServeError> {
    Box::pin(run_service::<shards::Node>(prepared, config, None, None)).await
}

pub(super) fn create(options: &ServeOptions, identity: &Identity, backup: Option<Backup>) -> Result<(), ServeError> {
    let records = backup.map(|backup| shards::restore(&config(options, identity), backup));
    initialize::write(options, identity, &records.transpose().map_err(ServeError::Settings)?.unwrap_or_default())
}

/// Returns the number of shards in the name of a protocol.
pub(in crate::kv) fn shards_in(protocol: &str) -> Option<u16> {
    protocol.strip_prefix(PREFIX)?.parse().ok().filter(|count| (1..=MAX_SHARDS).contains(count))
}

impl ServeOptions {
    /// Returns the protocol's name in data directories and handshakes. It has the number of shards, so that nodes with
    /// another number, and programs without shards, refuse this node and its data.
    pub(super) fn protocol_name(&self) -> String {
        self.shards.map_or_else(|| self.protocol().to_string(), |count| format!("{PREFIX}{count}"))
    }

    /// Checks the settings that concern shards, as far as they do not depend on the data directory.
    pub(super) fn validate_shards(&self) -> Result<(), &'static str> {
        let is_name = |name: &String| {
            (1..=64).contains(&name.len())
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_/".contains(&byte))
        };
        let rules = [
            (self.shards.is_none_or(|count| (1..=MAX_SHARDS).contains(&count)), "a store can have 1 to 1,024 shards"),
            (self.shards.is_none() || self.protocol() == Protocol::Raft, "a store with shards runs only on Raft"),
            (self.shards.is_none() || self.client_url.is_none(), "a store with shards has no HTTP API; remove --http"),
            (self.domain.as_ref().is_none_or(is_name), "a domain has 1 to 64 letters, digits and the signs . - _ /"),
            (self.moves != Some(0), "at least one shard must be allowed to move"),
            (
                self.remove_dead_after.is_none_or(|after| after >= self.election_timeout),
                "--remove-dead-after must be at least the election timeout, and should exceed the time of a restart",
            ),
            (
                self.remove_dead_after.is_none() || self.failure_detector().is_some(),
                "--remove-dead-after needs the failure detector, which --probe-period 0 turns off",
            ),
        ];
        rules.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, rule)| Err(rule))
    }

    /// Checks the settings again, once the data directory or the peers have told the number of shards.
    pub(super) fn check_shards(&self) -> Result<(), String> {
        let flags = [
            ("--domain", self.domain.is_some()),
            ("--moves", self.moves.is_some()),
            ("--remove-dead-after", self.remove_dead_after.is_some()),
        ];
        if let Some((flag, _)) = flags.into_iter().find(|(_, is_set)| *is_set && self.shards.is_none()) {
            return Err(format!("{flag} needs a store with shards; remove it, or give --shards with --init"));
        }
        Ok(self.validate_shards()?)
    }

    /// Returns the number of shards of a data directory, unless the settings contradict it.
    pub(super) fn stored_shards(&self, identity: &Identity) -> Result<Option<u16>, String> {
        let stored = shards_in(&identity.protocol);
        let Some(asked) = self.shards.filter(|asked| Some(*asked) != stored) else { return Ok(stored) };
        Err(format!(
            "{} has the data of a store with {} shards, so it cannot have {asked}; remove --shards, or save a snapshot \
             and restore it into another directory with --shards {asked}",
            self.directory.display(),
            stored.map_or("no".to_owned(), |count| count.to_string())
        ))
    }
}

fn config(options: &ServeOptions, identity: &Identity) -> shards::Config {
    let count = options.shards.expect("only a node with shards runs this");
    let mut config = shards::Config::new(options.config::<Raft<Entry>>(identity), count);
    config.domain.clone_from(&options.domain);
    config.moves = options.moves.map_or(config.moves, usize::from);
    (config.remove_dead_after, config.planted) = (options.remove_dead_after, options.planted_in_shards);
    config
}

const PREFIX: &str = "raft-shards-";
