//! Refuses to listen beyond loopback without authentication, before anything is written.

use super::Serve;
use crate::{Result, usage};
use proofmark_impl::kv::ServeOptions;
use std::net::{SocketAddr, ToSocketAddrs};

/// Checks each address that a node would listen on. Each has its own flag, so accepting one risk accepts no other.
pub(super) fn check(flags: &Serve, options: &ServeOptions) -> Result {
    let has_tls = options.network.tls.is_some();
    let own = options.listen.as_ref().unwrap_or(&options.network.addresses[&options.id]);
    if !has_tls && !flags.insecure && !resolves_to_loopback(own) {
        return Err(usage(format!(
            "{own} is not a loopback address, and without TLS, anyone who can connect would control the cluster; give \
             --cacert, --cert and --key, or accept that with --insecure"
        )));
    }
    if let Some(address) = flags.http.http.filter(|address| !is_loopback(address))
        && !has_tls
        && !flags.http.http_insecure
    {
        return Err(usage(format!(
            "--http {address}: without TLS, anyone who can connect could read and change all keys; give --cacert, \
             --cert and --key, or a loopback address, or --http-insecure"
        )));
    }
    if let Some(address) = flags.metrics.filter(|address| !is_loopback(address))
        && !flags.metrics_insecure
    {
        return Err(usage(format!(
            "--metrics {address}: this port never has TLS, so anyone who can connect could read the metrics; give a \
             loopback address, or accept that with --metrics-insecure"
        )));
    }
    Ok(())
}

/// Returns whether a host has only loopback addresses. One that cannot be resolved may later have any.
fn resolves_to_loopback(address: &str) -> bool {
    address.to_socket_addrs().is_ok_and(|mut addresses| addresses.all(|address| is_loopback(&address)))
}

pub(crate) fn is_loopback(address: &SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}
