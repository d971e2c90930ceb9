//! `kv`: commands for operators.

use crate::args::{Member, Snapshot};
use crate::output::{Format, keys};
use crate::serve::peer_list;
use crate::{Exit, Failure, Result, files, note, program, quote, restore, salvage, status, usage};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, Copies, Protocol, Role};
use serde_json::{Value, json};
use std::path::Path;

pub(crate) async fn member(client: &Client, command: Member, format: Format) -> Result {
    match command {
        Member::List => status::run(client, false, format).await,
        Member::Add { id, address, learner } => {
            let members = client.member_list().await?.members;
            client.member_add(id, &address, learner).await?;
            let current = members.into_iter().filter(|(_, member)| member.role != Role::Removed);
            let peers = peer_list(&current.map(|(id, member)| (id, member.address)).chain([(id, address)]).collect());
            let cluster = client.cluster_id().unwrap_or_default().to_string();
            let protocol = client.protocol().unwrap_or_default();
            let flag = match client.shards() {
                Some(shards) => format!(" --shards {shards}"),
                None if protocol == Protocol::default().name() => String::new(),
                None => format!(" --protocol {}", quote(&protocol)),
            };
            let start = format!("{} serve --id {id} --peers {}", program(), quote(&peers));
            let text = format!(
                "added node {id}; prepare it once, and then start it, both with the options of the other nodes:\n  \
                 {start} --join {cluster}{flag} --init\n  {start}"
            );
            format.print(&text, &json!({ "id": id, "peers": peers, "cluster": cluster, "protocol": protocol }))
        }
        Member::Promote { id } => {
            client.member_promote(id).await?;
            format.print(&format!("node {id} is a voter"), &json!({ "id": id }))
        }
        Member::Remove { id } => {
            client.member_remove(id).await?;
            format.print(&format!("removed node {id}; stop it now"), &json!({ "id": id }))
        }
    }
}

pub(crate) async fn move_leader(client: &Client, id: NodeId, format: Format) -> Result {
    client.move_leader(id).await?;
    format.print(&format!("node {id} is the leader"), &json!({ "id": id }))
}

pub(crate) async fn snapshot(client: &Client, command: Snapshot, format: Format) -> Result {
    let (Snapshot::Save { file, .. } | Snapshot::Status { file }) = &command;
    let mut report = None;
    let (revision, count) = match &command {
        Snapshot::Status { .. } => return snapshot_status(file, format),
        Snapshot::Save { .. } if file.exists() => {
            return Err(usage(format!("{} exists; name a new file", file.display())));
        }
        Snapshot::Save { from, .. } if from.is_empty() => {
            files::save_snapshot(file, client).await.map_err(|failure| suggest_salvage(failure, client))?
        }
        Snapshot::Save { from, copy_is_current, accept_missing_shards, .. } => {
            let copies = if *copy_is_current { Copies::AreCurrent } else { Copies::MayBeOld };
            let summary;
            (summary, report) = files::salvage_snapshot(file, from, copies, *accept_missing_shards).await?;
            summary
        }
    };
    let (text, json) = summarise(file, revision, count);
    match report {
        Some(report) => salvage::print(&report, text, json, format),
        None => format.print(&text, &json),
    }
}

fn snapshot_status(file: &Path, format: Format) -> Result {
    let backup = restore::read(file, None, 1)?;
    let (mut text, mut json) = summarise(file, backup.revision(), backup.keys() as u64);
    if let Some(shards) = backup.shards() {
        json["missing_shards"] = backup.missing_shards().into();
        if let missing @ 1.. = backup.missing_shards().len() {
            text = format!("{text}, but LACKS {missing} of {shards} shards");
        }
    }
    // A closed pipe must not hide the warning.
    let printed = format.print(&text, &json);
    if let Some(warning) = restore::missing_shards_warning(file, &backup) {
        note(&warning);
    }
    printed
}

/// Returns the summary of a snapshot file, as text and as JSON.
fn summarise(file: &Path, revision: u64, count: u64) -> (String, Value) {
    let text = format!("{} has {} at revision {revision}", file.display(), keys(count));
    (text, json!({ "revision": revision, "keys": count }))
}

/// Adds the remedy to the failure of a backup that may have waited for a shard.
fn suggest_salvage(Failure(exit, mut message): Failure, client: &Client) -> Failure {
    if client.shards().is_some() && matches!(exit, Exit::Rejected | Exit::Unavailable | Exit::Unknown) {
        message.push_str(
            "\nA backup needs every shard and a majority of the members; see `kv status`. If nodes are lost for good, \
             stop the others, and save what is left with `kv snapshot save FILE --from DIR`, with one --from for each.",
        );
    }
    Failure(exit, message)
}
