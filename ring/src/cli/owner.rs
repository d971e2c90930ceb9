//! `ring owner`: the servers of keys.

use crate::cli::input::{self, Input};
use crate::cli::output::Align::Left;
use crate::cli::output::{Report, count, note, table};
use crate::cli::{Failure, Result, args};
use crate::{BoundedLoads, Member, hash};
use serde_json::{Value, json};
use std::collections::HashSet;

struct Placement {
    /// Each key with the names of its servers.
    keys: Vec<(String, Vec<String>)>,
    title: &'static str,
}

pub(crate) fn run(input: &mut Input, args: &args::Owner) -> Result<Box<dyn Report>> {
    let ring = input.ring(&args.list)?;
    let mut keys = args.key.clone();
    if let Some(path) = &args.keys {
        keys.extend(input::keys(path)?);
    }
    let replicas = usize::from(args.replicas);
    if replicas > ring.members().len() {
        let servers = count(ring.members().len(), "server");
        return Err(Failure::Usage(format!("--replicas: the list has only {servers}")));
    }
    if replicas > ring.domain_count() {
        note("warning", &format!("{replicas} replicas share {}", count(ring.domain_count(), "failure domain")));
    }

    let names = |members: &[&Member]| members.iter().map(|member| member.name().to_owned()).collect();
    let servers: Vec<_> = if let Some(percent) = args.load_limit {
        // A repeated key would count twice, and could get two servers.
        let mut seen = HashSet::new();
        keys.retain(|key| seen.insert(key.clone()));
        BoundedLoads::new(&ring, percent)?.acquire_all(&keys).chunks(1).map(names).collect()
    } else {
        keys.iter().map(|key| names(&ring.replicas(key.as_bytes(), replicas))).collect()
    };
    let title = if replicas == 1 { "server" } else { "servers" };
    Ok(Box::new(Placement { keys: keys.into_iter().zip(servers).collect(), title }))
}

impl Report for Placement {
    fn text(&self) -> String {
        let rows = self.keys.iter().map(|(key, servers)| [key.clone(), position(key), servers.join(" ")]);
        table([("key", Left), ("position", Left), (self.title, Left)], rows)
    }

    fn json(&self) -> Value {
        let keys =
            self.keys.iter().map(|(key, servers)| json!({ "key": key, "position": position(key), "servers": servers }));
        json!({ "keys": keys.collect::<Value>() })
    }
}

/// Returns the position in hexadecimal. Many JSON readers would round a 64-bit number.
fn position(key: &str) -> String {
    format!("{:016x}", hash(key.as_bytes()))
}
