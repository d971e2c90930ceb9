//! Tells the cluster at which URL a node serves HTTP.

use super::{Client, ClientError, Request, Response};
use proofmark_core::NodeId;
use std::time::Duration;

/// Sets the URL of a node, or removes that of an earlier start. It tries until that works.
pub(super) async fn advertise(client: Client, id: NodeId, url: Option<String>) {
    let mut logged = String::new();
    while let Err(error) = try_advertise(&client, id, url.as_ref()).await {
        if url.is_some() && logged != error.to_string() {
            logged = error.to_string();
            tracing::warn!("cannot advertise the HTTP address yet, trying again: {error}");
        }
        tokio::time::sleep(RETRY).await;
    }
}

/// Writes only if something changes, since the first write keeps the cluster from going back to an earlier version.
async fn try_advertise(client: &Client, id: NodeId, url: Option<&String>) -> Result<(), ClientError> {
    // The leader may run an earlier version, so this node catches up and reads its own state.
    let committed = client.member_list().await?.log.commit_index;
    while client.status().await?.log.commit_index < committed {
        tokio::time::sleep(CATCH_UP).await;
    }
    match client.call(Request::ClientUrls { serializable: true }).await? {
        Response::ClientUrls(urls) if urls.get(&id) == url => Ok(()),
        _ => client.call(Request::SetClientUrl { id, url: url.cloned() }).await.map(drop),
    }
}

const CATCH_UP: Duration = Duration::from_millis(100);
const RETRY: Duration = Duration::from_millis(500);
