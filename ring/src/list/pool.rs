//! Chooses one of the pools of a configuration file.

use super::ParseError;
use super::fields::quote;

/// A named group of servers: an upstream, a backend, a pool or a variable.
pub(super) struct Pool<T> {
    /// The name, which is empty for servers that are listed without one.
    pub(super) name: String,
    pub(super) line: usize,
    /// The declarations of the servers. Mistakes in them matter only if the pool is chosen.
    pub(super) servers: T,
}

/// Returns the servers of the pool with the wanted name, or of the only pool, or `None` if there are no pools.
pub(super) fn choose<T>(mut pools: Vec<Pool<T>>, wanted: Option<&str>) -> Result<Option<T>, ParseError> {
    pools.sort_by_key(|pool| pool.line);
    let mut names: Vec<_> = pools.iter().take(MAX_NAMES).map(|pool| quote(&pool.name)).collect();
    names.extend((pools.len() > MAX_NAMES).then(|| format!("and {} more", pools.len() - MAX_NAMES)));
    let names = names.join(", ");

    if let Some(wanted) = wanted.filter(|_| pools.iter().any(|pool| !pool.name.is_empty())) {
        pools.retain(|pool| pool.name == wanted);
        if pools.is_empty() {
            return Err(ParseError::new(1, format!("no pool is named {}; the pools are {names}", quote(wanted))));
        }
    }
    if let [first, second, ..] = &pools[..] {
        let remedy = if pools.iter().all(|pool| pool.name == first.name) {
            "they have the same name, so keep only one".to_owned()
        } else {
            format!("choose one with --pool: {names}")
        };
        let message = format!("a second pool starts here, after that in line {}; {remedy}", first.line);
        return Err(ParseError::new(second.line, message));
    }
    Ok(pools.pop().map(|pool| pool.servers))
}

/// Bounds the memory of a parser, which has read `count` directives or values up to a line.
pub(super) fn limit(count: usize, line: usize) -> Result<(), ParseError> {
    if count > MAX_PARTS {
        return Err(ParseError::new(line, format!("the file has more than {MAX_PARTS} parts; keep only the pool")));
    }
    Ok(())
}

const MAX_PARTS: usize = 1_000_000;
/// Largest number of names in a message.
const MAX_NAMES: usize = 20;
