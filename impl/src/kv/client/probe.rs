//! Asks addresses for their cluster and their protocol, with nothing but a handshake.

use super::ClientOptions;
use crate::drive::{Hello, Welcome};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// Greets all addresses at once. The task of each returns it with its node's answer, if that has come in time.
pub(in crate::kv) fn probe<'a>(
    addresses: impl IntoIterator<Item = &'a String>,
    options: &ClientOptions,
    patience: Duration,
) -> JoinSet<Option<(String, Welcome)>> {
    let greet = |address: &String| {
        let (address, tls) = (address.clone(), options.tls.clone());
        let hello = Hello::of_client(None, options.is_operator);
        async move {
            let welcome = timeout(patience, hello.probe(&address, tls.as_ref())).await;
            Some((address, welcome.ok()?.ok()?))
        }
    };
    addresses.into_iter().map(greet).collect()
}
