//! `kv`: commands for keys and leases.

use crate::args::{Command, Get, Kv, Lease, Put};
use crate::output::{Format, escape, json_of, keys, pair, with_revision};
use crate::{Exit, Failure, Result, admin, note, status, usage};
use proofmark_impl::drive::{COMMAND_BYTES, Refusal};
use proofmark_impl::kv::{
    Client, ClientError, Compare, CompareResult, CompareTarget, DeleteRangeResponse, Event, KeyRange, LeaseResponse,
    PutRequest, RangeRequest, RequestOp, ResponseOp, TxnRequest, TxnResponse,
};
use proofmark_impl::replicated::Bytes;
use serde_json::json;
use std::io::{self, Read, Write};
use std::time::Duration;

pub(crate) async fn run(Kv { command, connection }: Kv) -> Result {
    let mut options = connection.options()?;
    options.is_operator = matches!(
        command,
        Command::Status { .. } | Command::Member(_) | Command::MoveLeader { .. } | Command::Snapshot(_)
    );
    let (client, format) = (Client::new(connection.endpoints(), options), connection.format);
    let result = match command {
        Command::Put(arguments) => put(&client, arguments, format).await,
        Command::Get(arguments) => get(&client, arguments, format).await,
        Command::Delete { range, all } => delete(&client, range.into(), all, format).await,
        Command::Watch { range, rev } => watch(&client, range.into(), rev, format).await,
        Command::Txn { compare, success, failure } => {
            txn(&client, TxnRequest { compare, success, failure }, format).await
        }
        Command::Lease(command) => lease(&client, command, format).await,
        Command::Status { shards } => status::run(&client, shards, format).await,
        Command::Member(command) => admin::member(&client, command, format).await,
        Command::MoveLeader { id } => admin::move_leader(&client, id, format).await,
        Command::Snapshot(command) => admin::snapshot(&client, command, format).await,
    };
    if !matches!(result, Err(Failure(Exit::Unavailable | Exit::Unknown, _))) {
        client.close().await;
    }
    result
}

async fn put(client: &Client, Put { key, value, ttl, lease, if_value, if_missing, .. }: Put, format: Format) -> Result {
    let value = value.map_or_else(read_value, Ok)?;
    let lease = if let Some(ttl) = ttl { client.lease_grant(ttl).await?.id } else { lease.unwrap_or(0) };
    let target = if_value.map(CompareTarget::Value).or(if_missing.then_some(CompareTarget::Version(0)));
    let compare =
        Vec::from_iter(target.map(|target| Compare { key: key.clone(), result: CompareResult::Equal, target }));
    let success = vec![RequestOp::Put(PutRequest { key, value, lease })];
    let result = client.txn(TxnRequest { compare, success, failure: Vec::new() }).await;
    let is_refused =
        matches!(result, Err(ClientError::Rejected(_) | ClientError::Refused(_) | ClientError::TooLarge(_)));
    if ttl.is_some() && (is_refused || matches!(result, Ok(TxnResponse { succeeded: false, .. }))) {
        // If this fails, the unused lease expires later.
        let _ = client.lease_revoke(lease).await;
    }
    let TxnResponse { revision, succeeded, .. } = result?;
    if !succeeded {
        let reason = if if_missing { "exists" } else { "does not have the expected value" };
        return Err(Failure(Exit::No, format!("not set: the key {reason}")));
    }
    let with_lease = if lease == 0 { String::new() } else { format!(", lease {lease}") };
    format.print(&format!("ok, revision {revision}{with_lease}"), &json!({ "revision": revision, "lease": lease }))
}

fn read_value() -> Result<Bytes> {
    let mut value = Vec::new();
    if io::stdin().take(COMMAND_BYTES as u64).read_to_end(&mut value)? == COMMAND_BYTES {
        return Err(usage(format!("the value is too large: the limit of a request is {COMMAND_BYTES} bytes")));
    }
    Ok(value.into())
}

async fn get(client: &Client, Get { range, stale, limit, count, raw }: Get, format: Format) -> Result {
    let range = KeyRange::from(range);
    let is_one_key = range.range_end.is_empty();
    let request = RangeRequest { range, limit: limit.unwrap_or(0), serializable: stale, count_only: count };
    // Nothing is printed before the read is complete, so a failed one leaves no part of the range in a pipe.
    let read = client.range(request).await?;
    if let Some(count) = read.count {
        return format.print(&count.to_string(), &json!({ "count": count }));
    }
    if !is_one_key {
        return read.kvs.iter().try_for_each(|kv| format.print(&pair(kv), &json_of(kv)));
    }
    match read.kvs.first() {
        None => Err(Failure(Exit::No, "the key does not exist".to_owned())),
        Some(kv) if raw => Ok(io::stdout().write_all(&kv.value).and_then(|()| io::stdout().flush())?),
        Some(kv) => format.print(&escape(&kv.value), &json_of(kv)),
    }
}

async fn delete(client: &Client, range: KeyRange, allows_all: bool, format: Format) -> Result {
    if range.key.is_empty() && !range.range_end.is_empty() && !allows_all {
        return Err(usage("the key is empty, as after an unset variable; to delete from the first key on, add --all"));
    }
    let DeleteRangeResponse { revision, deleted } = client.delete_range(range).await?;
    let json = json!({ "deleted": deleted, "revision": revision });
    format.print(&format!("deleted {}{}", keys(deleted), with_revision(revision)), &json)
}

async fn watch(client: &Client, range: KeyRange, first: Option<u64>, format: Format) -> Result {
    // This also makes the command fail if the cluster is unavailable at the start. Later, it waits.
    let mut revision = client.revision().await?;
    if client.shards().is_some() {
        // Each shard counts its own revisions.
        revision = client.range(RangeRequest { limit: 1, count_only: true, ..range.clone().into() }).await?.revision;
    }
    let mut watcher = client.watch(range, first.unwrap_or(revision + 1));
    loop {
        let events = watcher.next().await;
        if matches!(events, Err(ClientError::Rejected(proofmark_impl::kv::Rejection::Compacted { .. }))) {
            note("the changes exceed the nodes' --history; read the keys, and watch from their revision");
        }
        for event in keep_trying(events)?.unwrap_or_default() {
            let (kind, text) = match &event {
                Event::Put(kv) => ("PUT", pair(kv)),
                Event::Delete(kv) => ("DELETE", escape(&kv.key)),
            };
            let json = json!({ "type": kind, "kv": json_of(event.kv()) });
            format.print(&format!("{}\t{kind}\t{text}", event.kv().mod_revision), &json)?;
        }
    }
}

/// Turns an outage into a warning, for commands that run until Ctrl-C.
fn keep_trying<T>(result: std::result::Result<T, ClientError>) -> Result<Option<T>> {
    if let Err(
        error @ (ClientError::Unavailable(_) | ClientError::Unknown(_) | ClientError::Refused(Refusal::NoSpace)),
    ) = &result
    {
        note(&format!("warning: {error}; trying again"));
        return Ok(None);
    }
    Ok(Some(result?))
}

async fn txn(client: &Client, request: TxnRequest, format: Format) -> Result {
    let TxnResponse { revision, succeeded, responses } = client.txn(request).await?;
    let results = responses.iter().map(|response| match response {
        ResponseOp::Put => ("ok".to_owned(), json!({})),
        ResponseOp::DeleteRange(deleted) => (format!("deleted {}", keys(*deleted)), json!({ "deleted": deleted })),
        ResponseOp::Range { kvs, more } => {
            let none = if *more { "not read: the answer is full" } else { "the key does not exist" };
            let json: Vec<_> = kvs.iter().map(|kv| json_of(kv)).collect();
            (kvs.first().map_or(none.to_owned(), |kv| pair(kv)), json!({ "kvs": json, "more": more }))
        }
    });
    let (mut lines, responses): (Vec<_>, Vec<_>) = results.unzip();
    lines.insert(0, format!("{}{}", if succeeded { "success" } else { "failure" }, with_revision(revision)));
    let json = json!({ "succeeded": succeeded, "revision": revision, "responses": responses });
    // A closed pipe must not hide the failure.
    let printed = format.print(&lines.join("\n"), &json);
    if succeeded { printed } else { Err(Failure(Exit::No, "a condition is false".to_owned())) }
}

async fn lease(client: &Client, command: Lease, format: Format) -> Result {
    let json = |LeaseResponse { id, ttl_ms }| json!({ "id": id, "ttl_ms": ttl_ms });
    let print = |lease: LeaseResponse| {
        let left = humantime::format_duration(Duration::from_millis(lease.ttl_ms));
        format.print(&format!("lease {} has {left} left", lease.id), &json(lease))
    };
    match command {
        Lease::Grant { ttl } => {
            let lease = client.lease_grant(ttl).await?;
            format.print(&lease.id.to_string(), &json(lease))
        }
        Lease::TimeToLive { id } => print(client.lease_time_to_live(id).await?),
        Lease::KeepAlive { id, once: true } => print(client.lease_keep_alive(id).await?),
        Lease::KeepAlive { id, once: false } => loop {
            // An answer can be much later than its renewal, so the pause counts from the request.
            let sent = tokio::time::Instant::now();
            let renewed = keep_trying(client.lease_keep_alive(id).await)?;
            renewed.map_or(Ok(()), print)?;
            let pause = Duration::from_millis(renewed.map_or(500, |lease| lease.ttl_ms / 3));
            tokio::time::sleep_until(sent + pause).await;
        },
        Lease::Revoke { id } => {
            client.lease_revoke(id).await?;
            format.print(&format!("revoked lease {id}"), &json!({ "id": id }))
        }
    }
}
