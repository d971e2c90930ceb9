//! The manifest of a checkpoint, and the identity of a search.
//!
//! The manifest has two lines of JSON: a [`Header`], and the [`Checkpoint`] with the names of all other files. It is
//! replaced atomically after those are durable.

use super::files::{failed, sync_directory};
use super::frontier::SavedFrontier;
use super::messages::{Identity, RunRecords, Witnessed};
use super::{Disk, Plan};
use crate::control::{Fingerprint, Options};
use crate::model::{AnyModel, Claims, Findings, Order};
use crate::paths::Paths;
use crate::results::Collision;
use crate::search::{Levels, Observed, Tally};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::path::Path;
use std::sync::OnceLock;
use std::time::Duration;

/// The version of the format. Only the program that wrote a checkpoint reads it, so there are no migrations.
const VERSION: u32 = 1;

const MANIFEST: &str = "checkpoint.jsonl";

#[derive(Serialize, Deserialize)]
struct Header {
    checkpoint: u32,
    /// The CRC-32 of the second line.
    #[serde(default)]
    checksum: u32,
    #[serde(default)]
    identity: Identity,
}

/// The state of a search between two rounds.
#[derive(Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) distinct: u64,
    pub(super) explored: u64,
    pub(super) depth: u64,
    pub(super) elapsed: Duration,
    pub(super) order: Order,
    /// The collision that has ended a search by hash, if this is the search by text.
    pub(super) collision: Option<Collision>,
    pub(super) levels: Levels,
    /// Observations of the first search, if this is the sorted one.
    pub(super) listed: Option<Observed>,
    pub(super) tally: Tally,
    pub(super) witnessed: Witnessed,
    pub(super) findings: Findings,
    pub(super) paths: Paths,
    pub(super) runs: RunRecords,
    pub(super) frontier: SavedFrontier,
}

pub(super) fn exists(directory: &Path) -> bool {
    directory.join(MANIFEST).exists()
}

impl Checkpoint {
    /// Reads the checkpoint in a directory, if it is one of this search.
    pub(super) fn read(directory: &Path, identity: &Identity) -> Result<Self, String> {
        let path = directory.join(MANIFEST);
        let bytes = fs::read(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound => missing(directory),
            _ => failed("read", &path, &error),
        })?;
        let damaged = || format!("the checkpoint is damaged: {} was changed or is incomplete", path.display());
        let mut lines = bytes.split(|&byte| byte == b'\n').map(<[u8]>::trim_ascii);
        let header: Header = serde_json::from_slice(lines.next().unwrap_or_default()).map_err(|_| damaged())?;
        let shown = directory.display();
        if header.checkpoint != VERSION {
            let version = header.checkpoint;
            return Err(format!(
                "the checkpoint in {shown} has format version {version}; this program reads {VERSION}"
            ));
        }
        if let Some(difference) = difference(&header.identity, identity) {
            return Err(format!("the checkpoint in {shown} belongs to another search: {difference}"));
        }
        let line = lines.next().filter(|line| crc32fast::hash(line) == header.checksum).ok_or_else(damaged)?;
        serde_json::from_slice(line).map_err(|_| damaged())
    }

    /// Replaces the checkpoint in a directory.
    pub(super) fn write(&self, directory: &Path, identity: &Identity) -> Result<(), String> {
        let (path, new) = (directory.join(MANIFEST), directory.join(format!("{MANIFEST}.new")));
        let write = || -> io::Result<()> {
            let line = serde_json::to_string(self)?;
            let checksum = crc32fast::hash(line.as_bytes());
            let header = serde_json::to_string(&Header { checkpoint: VERSION, checksum, identity: identity.clone() })?;
            let mut file = File::create(&new)?;
            file.write_all(format!("{header}\n{line}\n").as_bytes())?;
            file.sync_data()?;
            fs::rename(&new, &path)
        };
        write().map_err(|error| failed("write", &path, &error))?;
        sync_directory(directory)
    }
}

/// Returns the message for a directory without a checkpoint.
pub(super) fn missing(directory: &Path) -> String {
    format!("there is no checkpoint in {}; start the search with --checkpoint", directory.display())
}

/// Returns the identity of a search. It is empty if there is no checkpoint and no other process to compare it with.
pub(super) fn identity(
    plan: &Plan,
    claims: &Claims<AnyModel>,
    options: &Options,
    processes: usize,
) -> Result<Identity, String> {
    if plan.disk.checkpoints().is_none() && processes == 1 {
        return Ok(Identity::new());
    }
    let properties: Vec<_> = (0..claims.len()).map(|claim| claims.name(claim)).collect();
    let disk = match plan.disk {
        Disk::Unused => "none",
        Disk::Spill(_) => "spill",
        Disk::Checkpoint(_) | Disk::Resume(_) => "checkpoints",
    };
    let own = [
        (PROGRAM, program()?),
        ("properties", properties.join(", ")),
        ("symmetry", if options.symmetry { "on" } else { "off" }.to_owned()),
        ("fingerprint", if options.fingerprint == Fingerprint::Bits128 { "128" } else { "64" }.to_owned()),
        ("disk", disk.to_owned()),
    ];
    let mut identity = plan.identity.clone();
    for (name, value) in own {
        identity.insert(name.to_owned(), value);
    }
    Ok(identity)
}

/// Describes the most telling difference between two identities, if there is one.
pub(super) fn difference(there: &Identity, here: &Identity) -> Option<String> {
    let names = ["model", "bound"].into_iter().chain(there.keys().chain(here.keys()).map(String::as_str));
    let name = { names }.find(|&name| there.get(name) != here.get(name))?;
    let [there, here] = [there, here].map(|identity| identity.get(name).map_or("none", String::as_str));
    let advice =
        if name == PROGRAM { "; use the same executable, since another build may have another model" } else { "" };
    Some(format!("{name} is `{there}` there and `{here}` here{advice}"))
}

const PROGRAM: &str = "program";

/// Returns the version and a hash of the executable. Nothing else shows that the code of a model is unchanged.
fn program() -> Result<String, String> {
    static HASH: OnceLock<Result<String, String>> = OnceLock::new();
    let hash = || -> io::Result<String> {
        let (mut file, mut hash) =
            (BufReader::with_capacity(1 << 18, File::open(std::env::current_exe()?)?), Sha256::new());
        while let chunk @ [_, ..] = file.fill_buf()? {
            let length = chunk.len();
            hash.update(chunk);
            file.consume(length);
        }
        let first = hash.finalize().iter().take(8).fold(0, |number, &byte| number << 8 | u64::from(byte));
        Ok(format!("{} build {first:016x}", env!("CARGO_PKG_VERSION")))
    };
    HASH.get_or_init(|| hash().map_err(|error| format!("cannot read the executable to identify it: {error}"))).clone()
}
