//! `kv`: commands for operators.

use crate::args::{Member, Snapshot};
use crate::output::{Format, escape, keys};
use crate::serve::peer_list;
use crate::{Exit, Failure, Result, files, program, quote, usage};
use bytesize::ByteSize;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Backup, Client, Protocol, Role, StatusResponse, salvage};
use serde_json::json;
use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};

pub(crate) async fn status(client: &Client, format: Format) -> Result {
    let (view, statuses, committed) = survey(client).await?;
    let cluster = client.cluster_id().unwrap_or_default().to_string();
    let protocol = client.protocol().unwrap_or_default();
    let width = view.members.values().map(|member| member.address.len()).max().unwrap_or(0);
    let head = format!("{:5}  {:width$}  ROLE           TERM   REVISION        SIZE  VERSION", "NODE", "ADDRESS");
    let (mut lines, mut members) = (vec![format!("cluster {cluster} ({protocol})"), head], Vec::new());
    let mut is_healthy = !statuses.is_empty();
    for (id, status) in statuses {
        let (address, role) = (&view.members[&id].address, role(id, &view, status.as_ref().ok()));
        let (mut text, mut json) = (String::new(), json!({}));
        if let Ok(StatusResponse { version, revision, db_size, log, .. }) = &status {
            let (size, shown) = (ByteSize(*db_size).to_string(), escape(version.as_bytes()));
            text = format!("{:9} {revision:10}  {size:>10}  {shown}  ", log.term);
            json = json!({ "term": log.term, "revision": revision, "db_size": db_size, "version": version });
        }
        let problem = status.map_or_else(|error| Some(error.to_string()), |status| problem(&status, &view, committed));
        is_healthy &= problem.is_none();
        let line = format!("{id:<5}  {address:width$}  {role:8}  {text}{}", problem.as_deref().unwrap_or_default());
        lines.push(line.trim_end().to_owned());
        (json["id"], json["address"], json["role"], json["error"]) =
            (json!(id), json!(address), json!(role), json!(problem));
        members.push(json);
    }
    let json = json!({ "cluster": cluster, "protocol": protocol, "members": members });
    // A closed pipe must not hide the failure.
    let printed = format.print(&lines.join("\n"), &json);
    if is_healthy { printed } else { Err(Failure(Exit::No, "not all members are healthy".to_owned())) }
}

/// Returns the latest view, the status of each member, and an index that was committed at the start. Members get about
/// two seconds to reach it.
async fn survey(client: &Client) -> Result<(StatusResponse, BTreeMap<NodeId, io::Result<StatusResponse>>, u64)> {
    // This node may be behind, or removed.
    let mut view = client.status().await?;
    let (start, mut committed) = (Instant::now(), None);
    loop {
        let statuses = client.member_statuses(&view).await;
        let rank =
            |status: &&StatusResponse| (status.log.leader == Some(status.id), status.log.term, status.log.commit_index);
        let latest = statuses.values().flatten().max_by_key(rank).unwrap_or(&view).clone();
        let is_complete = latest.members == view.members;
        let committed = *committed.get_or_insert(latest.log.commit_index);
        let is_healthy = statuses.values().flatten().all(|status| problem(status, &latest, committed).is_none());
        if is_complete && is_healthy || start.elapsed() >= Duration::from_secs(2) {
            return Ok((if is_complete { latest } else { view }, statuses, committed));
        }
        view = latest;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn role(id: NodeId, view: &StatusResponse, own: Option<&StatusResponse>) -> &'static str {
    match view.members[&id].role {
        _ if own.is_some_and(|own| own.log.leader == Some(id)) => "leader",
        Role::Voter if view.log.voters.contains(&id) => "voter",
        Role::Voter => "joining",
        _ => "learner",
    }
}

fn problem(status: &StatusResponse, view: &StatusResponse, committed: u64) -> Option<String> {
    // Only the leader knows what is on a member's disk.
    match (status.log.leader, view.log.match_index.get(&status.id)) {
        _ if status.is_disk_full => Some("its disk is full".to_owned()),
        (Some(_), Some(&synced)) => {
            let index = synced.min(status.log.commit_index);
            (index < committed).then(|| format!("is behind, at entry {index} of {committed}"))
        }
        _ => Some("has no leader".to_owned()),
    }
}

pub(crate) async fn member(client: &Client, command: Member, format: Format) -> Result {
    match command {
        Member::List => status(client, format).await,
        Member::Add { id, address, learner } => {
            let members = client.member_list().await?.members;
            client.member_add(id, &address, learner).await?;
            let current = members.into_iter().filter(|(_, member)| member.role != Role::Removed);
            let peers = peer_list(&current.map(|(id, member)| (id, member.address)).chain([(id, address)]).collect());
            let cluster = client.cluster_id().unwrap_or_default().to_string();
            let protocol = client.protocol().unwrap_or_default();
            let is_default = protocol == Protocol::default().name();
            let flag = if is_default { String::new() } else { format!(" --protocol {}", quote(&protocol)) };
            let start = format!("{} serve --id {id} --peers {} --join {cluster}{flag}", program(), quote(&peers));
            let text = format!("added node {id}; start it with the options of the other nodes:\n  {start}");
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
    let backup = match &command {
        Snapshot::Status { .. } => files::read_snapshot(file)?,
        Snapshot::Save { .. } if file.exists() => {
            return Err(usage(format!("{} exists; name a new file", file.display())));
        }
        Snapshot::Save { from, .. } => {
            let contents = if let Some(directory) = from { salvage(directory)? } else { client.snapshot().await? };
            let backup = Backup::read(&contents).map_err(|problem| Failure(Exit::Io, problem))?;
            files::create(file, &contents)?;
            backup
        }
    };
    let (revision, count) = (backup.revision(), backup.keys() as u64);
    let json = json!({ "revision": revision, "keys": count });
    format.print(&format!("{} has {} at revision {revision}", file.display(), keys(count)), &json)
}
