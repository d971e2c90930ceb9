//! Reads snapshot files, for `serve --restore` and `kv snapshot status`.

use crate::files::failed;
use crate::salvage::list;
use crate::{Result, memory, usage};
use proofmark_impl::kv::{Backup, ServeOptions};
use std::fs::File;
use std::io::ErrorKind;
use std::path::Path;

/// Reads a file for a founder, or only to describe it. `nodes` is the number of nodes that share this machine's memory.
pub(crate) fn read(path: &Path, founder: Option<&ServeOptions>, nodes: u16) -> Result<Backup> {
    let mut file = File::open(path).map_err(failed(path))?;
    let available = memory::available();
    let budget = available.as_ref().map_or(u64::MAX, |available| available.bytes / u64::from(nodes));
    Backup::load(&mut file, founder, budget).map_err(|error| match (error.kind(), available) {
        (ErrorKind::InvalidData, _) => usage(format!("{}: {error}", path.display())),
        (ErrorKind::OutOfMemory, Some(available)) => {
            let each = if nodes > 1 { format!(" for each of the {nodes} nodes") } else { String::new() };
            let remedy = if founder.is_some() { ", or divide the keys among more machines with --shards" } else { "" };
            usage(format!("{}: {error}{each}; raise {}{remedy}", path.display(), available.limit))
        }
        _ => failed(path)(error),
    })
}

/// Returns the warning for a salvaged file that lacks shards.
pub(crate) fn missing_shards_warning(path: &Path, backup: &Backup) -> Option<String> {
    let (missing, shards) = (backup.missing_shards(), backup.shards()?);
    if missing.is_empty() {
        return None;
    }
    Some(format!(
        "WARNING: {} LACKS ALL KEYS OF {} OF {shards} SHARDS: {}\n  \
         It was salvaged from directories that had no copy of them.",
        path.display(),
        missing.len(),
        list(missing)
    ))
}
