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

/// Writes only if something changes, so that most starts add no entry to the log.
async fn try_advertise(client: &Client, id: NodeId, url: Option<&String>) -> Result<(), ClientError> {
    match client.call(Request::ClientUrls { serializable: false }).await? {
        Response::ClientUrls(urls) if urls.get(&id) == url => Ok(()),
        _ => client.call(Request::SetClientUrl { id, url: url.cloned() }).await.map(drop),
    }
}

const RETRY: Duration = Duration::from_millis(500);
