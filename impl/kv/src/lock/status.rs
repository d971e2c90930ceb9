//! `lock --status` and `lock --watch`.

use crate::args::Connection;
use crate::output::{escape, set_bytes};
use crate::{Result, note};
use proofmark_impl::kv::{Client, ClientError};
use proofmark_impl::locks::client::{Error, Holders, Mode, View, Watcher};
use serde_json::{Value, json};

pub(super) async fn print(connection: &Connection, name: &str, follows: bool) -> Result {
    let mut watcher = Watcher::new(Client::new(connection.endpoints(), connection.options()?), name);
    let mut view = watcher.next().await?;
    loop {
        connection.format.print(&text_of(&view), &json_of(&view))?;
        if !follows {
            return Ok(());
        }
        view = loop {
            match watcher.next().await {
                Err(Error::Cluster(error @ ClientError::Unavailable(_))) => note(&format!("trying again: {error}")),
                result => break result?,
            }
        };
    }
}

fn text_of(View { holders, waiters, is_delayed, data, .. }: &View) -> String {
    let held = holders.map(|Holders { mode, sequencer, count }| match mode {
        Mode::Exclusive => format!("held, sequencer {sequencer}"),
        Mode::Shared => format!("shared by {count}, sequencer {sequencer}"),
    });
    let parts = [
        held.or_else(|| (!is_delayed).then(|| "free".to_owned())),
        is_delayed.then(|| "in lock-delay".to_owned()),
        (*waiters > 0).then(|| format!("{waiters} waiting")),
        (!data.is_empty()).then(|| format!("data: {}", escape(data))),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn json_of(View { name, holders, waiters, is_delayed, data }: &View) -> Value {
    let mut json = json!({
        "name": **name,
        "holders": holders.map_or(0, |holders| holders.count),
        "mode": holders.map(|holders| if holders.mode == Mode::Shared { "shared" } else { "exclusive" }),
        "sequencer": holders.map(|holders| holders.sequencer),
        "waiters": waiters,
        "lock_delay": is_delayed,
    });
    set_bytes(&mut json, "data", data);
    json
}
