//! The settings that a data directory remembers, since a start that merely omits them would be unsafe.

use super::{ServeError, ServeOptions};
use crate::drive::{self, Storage};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The contents of `settings.wal`. A directory without that file has the default.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Remembered {
    has_tls: bool,
    restore_lock_delay: Option<Duration>,
}

/// Returns whether the node of a directory needs TLS.
pub(in crate::kv) fn remembers_tls(storage: &Storage) -> Result<bool, drive::Error> {
    Ok(storage.settings()?.is_some_and(|stored: Remembered| stored.has_tls))
}

impl ServeOptions {
    pub(super) fn remembered(&self) -> Remembered {
        Remembered { has_tls: self.network.tls.is_some(), restore_lock_delay: self.restore_lock_delay }
    }

    /// Returns whether the node has no TLS, and has not accepted that risk either.
    pub(super) fn omits_tls(&self) -> bool {
        self.network.tls.is_none() && !self.network.insecure
    }

    /// Completes the settings from a directory, or fails if they lack its TLS. The directory gets the result when the
    /// node has passed all other checks.
    pub(super) fn recall(&mut self, storage: &mut Storage) -> Result<(), ServeError> {
        let stored: Remembered = storage.settings()?.unwrap_or_default();
        if stored.has_tls && self.omits_tls() {
            return Err(ServeError::Settings(format!(
                "{} belongs to a node with TLS, without which anyone who can connect would control the cluster; give \
                 --cacert, --cert and --key, or turn TLS off with --insecure",
                self.directory.display()
            )));
        }

        self.restore_lock_delay = self.restore_lock_delay.or(stored.restore_lock_delay);
        if self.remembered() != stored {
            storage.replace_settings(&self.remembered());
        }
        Ok(())
    }
}
