//! Reads server lists and keys, and applies changes to a ring.

use crate::cli::args::Change;
use crate::cli::output::note;
use crate::cli::{Failure, Result};
use crate::list::{self, Ignored, ParseError, ServerList};
use crate::{Member, Ring};
use std::path::Path;

/// Builds rings, and reports and remembers the lines that were ignored.
pub(crate) struct Input {
    pub(crate) virtual_nodes: u32,
    pool: Option<String>,
    /// Each ignored line with its file or option.
    pub(crate) ignored: Vec<(String, Ignored)>,
}

impl Input {
    pub(crate) fn new(virtual_nodes: u32, pool: Option<String>) -> Self {
        Self { virtual_nodes, pool, ignored: Vec::new() }
    }

    pub(crate) fn ring(&mut self, path: &Path) -> Result<Ring> {
        let source = path.display().to_string();
        let text = read(path)?;
        let list = self.pool.as_ref().map_or_else(|| list::parse(&text), |pool| list::parse_pool(&text, pool));
        let members = self.members(&source, list)?;
        Ring::with_virtual_nodes(members, self.virtual_nodes)
            .map_err(|error| Failure::Usage(format!("{source}: {error}")))
    }

    /// Returns the ring after a change, or `None` if no change was asked for. Servers leave before others join.
    pub(crate) fn changed(&mut self, ring: &Ring, change: &Change) -> Result<Option<Ring>> {
        if let Some(path) = &change.to {
            return self.ring(path).map(Some);
        }
        if change.add.is_empty() && change.remove.is_empty() {
            return Ok(None);
        }
        let mut members = ring.members().to_vec();
        for name in &change.remove {
            let Some(at) = find(&members, name) else {
                // A URL may have credentials before the host and in the query.
                let name = name.rsplit('@').next().and_then(|rest| rest.split('?').next()).unwrap_or_default();
                return Err(Failure::Usage(format!(
                    "--remove: no server is named {name}; `ring show` lists the names"
                )));
            };
            members.remove(at);
        }
        for server in &change.add {
            members.extend(self.members("--add", list::parse(server))?);
        }
        let changed = Ring::with_virtual_nodes(members, self.virtual_nodes);
        changed.map(Some).map_err(|error| Failure::Usage(format!("after the change: {error}")))
    }

    fn members(&mut self, source: &str, list: std::result::Result<ServerList, ParseError>) -> Result<Vec<Member>> {
        let list = list.map_err(|error| Failure::Usage(format!("{source}: {error}")))?;
        for ignored in list.ignored {
            let Ignored { line, text, reason, .. } = &ignored;
            note(
                "warning",
                &format!("{source}: line {line}: ignored `{}`: {reason}", crate::cli::output::shorten(text, 80)),
            );
            self.ignored.push((source.to_owned(), ignored));
        }
        if list.members.is_empty() {
            return Err(Failure::Usage(format!("{source}: no servers found; write one host:port per line")));
        }
        Ok(list.members)
    }
}

/// Returns the lines of a file that are not empty. Spaces are part of a key.
pub(crate) fn keys(path: &Path) -> Result<Vec<String>> {
    let text = read(path)?;
    let keys = text.lines().filter(|line| !line.is_empty());
    if keys.clone().nth(MAX_KEYS).is_some() {
        return Err(Failure::Usage(format!("{}: more than {MAX_KEYS} keys; use a sample", path.display())));
    }
    Ok(keys.map(str::to_owned).collect())
}

fn read(path: &Path) -> Result<String> {
    proofmark_input::read(path).map_err(|error| Failure::Usage(error.to_string()))
}

/// Finds a member by its name, or by any spelling that a list may have for it.
fn find(members: &[Member], name: &str) -> Option<usize> {
    let position = |name: &str| members.iter().position(|member| member.name() == name);
    position(name).or_else(|| position(&name.to_lowercase())).or_else(|| match &list::parse(name).ok()?.members[..] {
        [member] => position(member.name()),
        _ => None,
    })
}

const MAX_KEYS: usize = 1_000_000;
