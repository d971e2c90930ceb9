//! The command line of a store with shards, and the guide in its manual.

use super::{fill, placement_with, sharded};
use crate::cluster::{Cluster, address, assert_has, wait_for, wait_until};
use crate::process::{PROGRAM, Process, Shell, send, suggested};
use proofmark_impl::kv::shards::shard_of;
use proofmark_test_support::reserve_ports;
use rustix::process::Signal;
use std::path::Path;
use std::{env, fs};
use tokio::process::Command;

/// A shell in which the commands of the manual work as they are written.
struct Terminal(Shell);

impl Terminal {
    fn new(endpoints: &[String]) -> Self {
        let shell = Shell::new(endpoints);
        std::os::unix::fs::symlink(PROGRAM, shell.path("proofmark-kv")).unwrap();
        std::os::unix::fs::symlink(Path::new(ROOT).join("impl"), shell.path("impl")).unwrap();
        Self(shell)
    }

    fn start(&self, line: &str) -> Process {
        let mut command = Command::new("sh");
        command.env("PATH", format!("{}:{}", self.0.directory.path().display(), env::var("PATH").unwrap()));
        command.args(["-c", &format!("exec {}", line.replace("proofmark-kv kv", "proofmark-kv kv --timeout 40s"))]);
        self.0.start_with(command, "")
    }

    async fn run(&self, line: &str) -> String {
        let mut process = self.start(line);
        assert_eq!(process.exit().await, Some(0), "{line}: {}", process.output());
        process.output()
    }

    /// Returns the number of committed transfers, once they have begun.
    fn commits(&self) -> Option<usize> {
        fs::read_to_string(self.0.path("transfers.log")).ok().map(|log| log.matches("committed").count())
    }
}

#[tokio::test]
async fn the_guide_works_as_written() {
    needs_deep!("six processes under load");
    let (port, page) = (reserve_ports(6), fs::read_to_string(format!("{ROOT}/docs/operating/shards.md")).unwrap());
    let terminal = Terminal::new(&[0, 1, 2].map(|node| format!("127.0.0.1:{}", port + node)));
    let blocks = page.split("```sh\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let mut lines = blocks.flat_map(str::lines).map(|line| line.replace(":7006", &format!(":{}", port + 5)));
    let cluster = terminal.start(&lines.next().unwrap().replace('&', &format!("--port {port}")));
    let nodes = cluster.prints("Ctrl-C").await;
    let (mut jobs, mut output) = (Vec::new(), String::new());
    let mut added = String::new();
    for mut line in lines {
        if line.contains("--join CLUSTER") {
            added.clone_from(&output);
        }
        if line.contains("--peers PEERS") {
            let commands: Vec<_> = added.lines().skip(1).map(suggested).collect();
            let words: Vec<_> = commands[0].split(' ').collect();
            line = line.replace("PEERS", words[4]).replace("CLUSTER", words[6]);
            assert_has(&line, commands[usize::from(!line.contains("--init"))]);
        }
        if let Some(job) = line.strip_suffix('&') {
            jobs.push(terminal.start(job));
        } else if line == "kill -9 PID" {
            send(nodes.split("process ").nth(5).unwrap().split(',').next().unwrap().parse().unwrap(), Signal::KILL);
        } else if line.contains("kv status") {
            wait_until(async || terminal.start(&line).exit().await == Some(0)).await;
        } else {
            output = terminal.run(&line).await;
            assert!(line.split_once("# ").is_none_or(|(_, expected)| output.trim() == expected), "{line}: {output}");
        }
        if let Some(before) = terminal.commits() {
            wait_until(async || terminal.commits() > Some(before)).await;
            assert_eq!(terminal.run("impl/kv/examples/bank.sh total").await, "1000\n", "after {line}");
        }
    }
    let members = wait_for(async || {
        let output = terminal.0.start("kv status --format json").prints("}\n").await;
        let status: serde_json::Value = output.lines().next().unwrap().parse().unwrap();
        status["members"]
            .as_array()
            .filter(|all| all.iter().all(|member| member["replicas"].as_u64() > Some(0)))
            .cloned()
    });
    let ids: Vec<_> = members.await.iter().map(|member| member["id"].as_u64().unwrap()).collect();
    assert!(ids == [1, 2, 3, 4, 6] && terminal.commits() > Some(5), "{ids:?}");
}

#[tokio::test]
async fn commands_work_or_say_why_not() {
    let shards = (4..9).find(|&shards| shard_of(b"a", shards) != shard_of(b"b", shards)).unwrap();
    let cluster = sharded(1, shards, |options| options.limits.quota_bytes = 200_000);
    let shell = cluster.shell();
    let large = format!("kv txn --then 'put a 9' --then 'put b {0}' --then 'put b {0}'", "x".repeat(110_000));
    for (line, code, output) in [
        ("kv get a", 1, "the key does not exist\n"),
        ("kv put a 1 --if-missing", 0, "ok, revision 2\n"),
        ("kv txn --if 'value a = 1' --then 'put a 2' --then 'put b 3' --then 'get b'", 0, "success\nok\nok\nb\t3\n"),
        ("kv txn --if 'value b = 1' --then 'delete b' --else 'get a'", 1, "failure\na\t2\na condition is false\n"),
        ("kv txn --then 'get a'", 0, "success, revision 3\na\t2\n"),
        (&large, 3, "error: the store would exceed its quota"),
        ("kv get '' --prefix --stale", 0, "a\t2\nb\t3\n"),
        ("kv get a --until c --limit 1", 0, "a\t2\n"),
        ("kv delete b --prefix", 0, "deleted 1 key\n"),
        ("kv put a 1 --ttl 1h", 2, "error: a cluster with shards has no leases"),
        ("kv put a 1 --lease 1", 2, "error: a cluster with shards has no leases"),
        ("kv lease keep-alive 1", 2, "error: a cluster with shards has no leases"),
        ("kv watch a --prefix", 2, "error: a cluster with shards cannot watch a range"),
        ("kv member remove 1", 3, "error: node 1 is the last voter"),
        ("kv move-leader 1", 0, "node 1 is the leader"),
        ("kv snapshot save file", 0, "file has 1 key at revision 3\n"),
        ("kv snapshot status file", 0, "file has 1 key at revision 3\n"),
        ("lock a -- sh -c 'echo $PROOFMARK_SEQUENCER'", 0, "1\n"),
        ("lock a --status", 0, "free\n"),
    ] {
        let printed = shell.run(&line.replacen(' ', " --timeout 40s ", 1), code).await;
        assert!(printed.starts_with(output), "{line:.99}: {printed}");
    }
    // A watch without --rev has none of the earlier changes.
    let (old, new) = (shell.start("kv watch a --rev 1"), shell.start("kv watch a"));
    assert_eq!(old.prints("\t2\n").await, "2\tPUT\ta\t1\n3\tPUT\ta\t2\n");
    wait_until(async || cluster.client.put("a", "new").await.is_ok() && new.output().ends_with('\n')).await;
    assert!(new.output().lines().next().unwrap().ends_with("\tPUT\ta\tnew"), "{}", new.output());

    fill(&cluster.client, 1_500).await;
    assert_eq!(shell.kv("get key/ --prefix --count").await, "1500\n");
    assert_eq!(shell.kv("get key/ --prefix --limit 1200").await.lines().count(), 1_200);
}

#[tokio::test]
async fn a_transaction_aborts_and_status_says_why_while_a_shard_has_no_quorum() {
    needs_deep!("the timeouts of a shard without a quorum");
    let mut cluster = sharded(5, 8, |_| {});
    let shell = Shell::new(&cluster.nodes.values().map(|node| node.address().to_owned()).collect::<Vec<_>>());
    shell.healthy().await;
    let status = shell.kv("status --shards").await;
    assert_has(&status, "(raft-shards-8)");
    assert_has(&status, "shards: 8, with a leader: 8, moving: 0\nSHARD  LEADER");
    let shards = placement_with(&cluster.client, |_| true).await.shards;
    let (lost, stopped) = (0, &shards[0].replicas[..2]);
    let kept = shards.iter().position(|shard| !stopped.iter().all(|node| shard.replicas.contains(node))).unwrap();
    let key_in = |shard| (0..999).map(|key| format!("k{key}")).find(|key| shard_of(key.as_bytes(), 8).index() == shard);
    let (lost_key, kept_key) = (key_in(lost).unwrap(), key_in(kept).unwrap());
    for node in stopped {
        cluster.node(node.0).stop().await;
    }
    wait_until(async || shell.run("kv status", 1).await.contains("no leader has answered for shard")).await;
    let txn = format!("kv txn --timeout 50s --then 'put {kept_key} 1' --then 'put {lost_key} 1'");
    assert_eq!(
        shell.run(&txn, 3).await,
        "error: the transaction has aborted: shard 0 does not answer, or its keys stay locked\n"
    );
    // On a busy machine, the time can be up before the request is sent.
    let txn = format!("kv txn --timeout 3s --then 'put {lost_key} 2'");
    wait_until(async || shell.ends_with(&txn, 5, "may or may not").await).await;
    for node in stopped {
        cluster.node(node.0).resume();
    }
    shell.healthy().await;
    shell.run(&format!("kv get {kept_key} --timeout 40s"), 1).await;
}

#[tokio::test]
async fn settings_that_do_not_fit_are_refused() {
    let at = address();
    let (shell, serve) = (Shell::new(std::slice::from_ref(&at)), format!("serve --id 1 --peers 1={at}"));
    fs::write(shell.path("four.toml"), "shards = 4\ndomain = \"rack-1\"\nremove-dead-after = \"1m\"").unwrap();
    for flags in ["--data-dir plain", "--data-dir sharded --config four.toml"] {
        let mut node = shell.start(&format!("{serve} {flags} --election-timeout 200ms"));
        shell.healthy().await;
        wait_until(async || shell.kv("status").await.contains("rack-1") == flags.contains("sharded")).await;
        node.stop(Signal::TERM).await;
    }
    for (line, cause) in [
        ("@ --shards 0", "1..=1024"),
        ("@ --shards 4 --protocol paxos", "runs only on Raft"),
        ("serve --cluster 3 --shards 4 --http 127.0.0.1:2379", "has no HTTP API"),
        ("@ --shards 4 --domain 'a b'", "a domain has 1 to 64 letters"),
        ("@ --shards 4 --remove-dead-after 1ms", "at least the election timeout"),
        ("@ --shards 4 --remove-dead-after 1m --probe-period 0", "needs the failure detector"),
        ("@ --init --domain a", "--domain needs a store with shards"),
        ("@ --data-dir plain --moves 1", "--moves needs a store with shards"),
        ("@ --data-dir plain --shards 4", "with no shards, so it cannot have 4; remove --shards, or save a snapshot"),
        ("kv snapshot save file --from sharded --from plain", "give only the directories of one cluster"),
        ("kv snapshot save file --from plain --from sharded", "save one file from each node's directory"),
    ] {
        assert_has(&shell.run(&line.replace('@', &serve), 2).await, cause);
    }
    let plain = Cluster::single();
    let status = format!("kv status --shards --endpoints {}", plain.nodes[&1].address());
    assert_has(&shell.run(&status, 2).await, "this store has no shards");
}

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
