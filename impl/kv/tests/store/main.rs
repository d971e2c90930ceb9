//! Tests of running nodes, on loopback. Those that rely on a short lease or timeout are in `tests/simulation`.

#![cfg(unix)]

/// Ends a long test and reports it as skipped, unless `PROOFMARK_DEEP` is set.
macro_rules! needs_deep {
    ($case:literal) => {
        if !proofmark_test_support::is_deep() {
            return proofmark_test_support::leave_to_deep(&[$case.to_owned()]);
        }
    };
}

/// Defines the tests `NAME::raft` and `NAME::paxos` for an async function that takes the protocol. With
/// `paxos: deep`, the second runs only with `PROOFMARK_DEEP`.
macro_rules! with_each_protocol {
    ($name:ident, paxos: deep) => {
        with_each_protocol!($name, "the same on Multi-Paxos");
    };
    ($name:ident $(, $deep_case:literal)?) => {
        mod $name {
            use proofmark_impl::kv::Protocol;

            #[tokio::test]
            async fn raft() {
                super::$name(Protocol::Raft).await;
            }

            #[tokio::test]
            async fn paxos() {
                $(needs_deep!($deep_case);)?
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
#[cfg(target_os = "linux")]
mod copies;
mod endpoints;
mod examples;
mod faults;
mod fence_command;
mod formats;
mod gaps;
mod http;
mod http_access;
mod init;
mod lock_command;
mod locks;
mod memory;
mod mock;
mod operations;
mod process;
mod protocols;
mod ranges;
mod restore;
mod roles;
mod settings;
mod shards;
mod status;
mod stored;
mod tls;
mod transactions;
mod upgrade;
mod wire;
