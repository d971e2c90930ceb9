//! The memory of a node's process, as Linux reports it.

#![cfg(target_os = "linux")]

use crate::cluster::{address, patient, wait_until};
use crate::process::{PROGRAM, Process, Shell};
use procfs::FromRead;
use procfs::process::Status;
use proofmark_impl::kv::Client;
use tokio::process::Command;

#[tokio::test]
async fn a_node_returns_freed_memory_before_an_allocation_would() {
    needs_deep!("a checkpoint of 60 MiB");
    let (at, shell, mut command) = (address(), Shell::new(&[]), Command::new(PROGRAM));
    // By itself, the allocator now keeps freed memory for a day.
    command.env("MIMALLOC_PURGE_DELAY", "86400000");
    let serve = format!("serve --id 1 --peers 1={at}");
    shell.prepare(&serve);
    let node = shell.start_with(command, &serve);
    let client = Client::new([&at], patient());

    // A large checkpoint frees its buffer. No fixed number of writes ensures one: the node's first checkpoint, which
    // stores the addresses, takes in all writes that come before the next tick. The keys repeat, since the writes
    // during a slow checkpoint would otherwise exceed the quota.
    let checkpoint = shell.path("proofmark-data/node-1/snapshot.wal");
    let mut key = 0;
    wait_until(async || {
        key = (key + 1) % 70;
        client.put(key.to_string(), vec![1; 1 << 20]).await.unwrap();
        checkpoint.metadata().unwrap().len() > 60 << 20
    })
    .await;

    wait_until(async || mebibytes_below_peak(&node) >= 48).await;
}

fn mebibytes_below_peak(process: &Process) -> u64 {
    let status = Status::from_file(format!("/proc/{}/status", process.id())).unwrap();
    (status.vmhwm.unwrap() >> 10) - (status.vmrss.unwrap() >> 10)
}
