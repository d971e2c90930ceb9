//! Tests of running nodes, on loopback.

#![cfg(unix)]

/// Defines the tests `NAME::raft` and `NAME::paxos` for an async function that takes the protocol.
macro_rules! with_each_protocol {
    ($name:ident) => {
        mod $name {
            use proofmark_impl::kv::Protocol;

            #[tokio::test]
            async fn raft() {
                super::$name(Protocol::Raft).await;
            }

            #[tokio::test]
            async fn paxos() {
                super::$name(Protocol::Paxos).await;
            }
        }
    };
}

mod api;
mod catch_up;
mod cluster;
mod commands;
mod connections;
mod examples;
mod faults;
mod fence_command;
mod formats;
mod gaps;
mod http;
mod http_access;
mod in_doubt;
mod lock_command;
mod locks;
mod memory;
mod operations;
mod process;
mod protocols;
mod roles;
mod settings;
mod shards;
mod status;
mod tls;
mod transactions;
mod upgrade;
mod wire;
