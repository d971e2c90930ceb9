//! The command line.

use crate::cluster::{Cluster, assert_has, ports, wait_until};
use crate::process::{Shell, kill_all, send, suggested};
use proofmark_impl::kv::Protocol;
use rustix::process::Signal;

with_each_protocol!(a_local_cluster_survives_the_kill_of_each_node, paxos: deep);
async fn a_local_cluster_survives_the_kill_of_each_node(protocol: Protocol) {
    let port = ports();
    let shell = Shell::new(&[0, 1, 2].map(|node| format!("127.0.0.1:{}", port + node)));
    let serve = format!("serve --cluster 3 --port {port} --election-timeout 400ms --protocol {protocol}");
    let mut cluster = shell.start(&serve);
    let output = cluster.prints("Ctrl-C").await;
    let mut restarted = Vec::new();
    for (node, rest) in (1..).zip(output.split("process ").skip(1)) {
        shell.kv(&format!("put greeting {node}")).await;
        send(rest.split(',').next().unwrap().parse().unwrap(), Signal::KILL);
        assert_eq!(shell.kv("get greeting").await, format!("{node}\n"));
        assert_has(&shell.run("kv status", 1).await, "not all members are healthy");
        restarted
            .push(shell.start(suggested(&cluster.prints(&format!("serve --id {node}")).await).lines().next().unwrap()));
        shell.healthy().await;
    }
    assert_eq!((restarted.len(), cluster.exit().await), (3, Some(4)));
    assert_has(&shell.run(&serve, 74).await, "choose another --port");
    kill_all(&mut restarted).await;
    assert_has(&shell.run(&serve.replace("cluster 3", "cluster 2"), 2).await, "has the data of `serve --cluster 3");
    cluster = shell.start(&serve);
    assert_eq!(shell.kv("get greeting").await, "3\n");
    // No node outlives the command that started it.
    cluster.stop(Signal::KILL).await;
    wait_until(async || shell.start("kv status --timeout 1s").exit().await == Some(4)).await;
}

with_each_protocol!(commands_print_results_and_exit_with_their_codes);
async fn commands_print_results_and_exit_with_their_codes(protocol: Protocol) {
    let cluster = Cluster::start(protocol, 1, |_| {});
    let shell = cluster.shell();
    cluster.client.put("bytes", &b"\xff\x1b[2J\n"[..]).await.unwrap();
    let watch = shell.start("kv watch a --rev 1");
    let json =
        r#"{"create_revision":2,"key":"bytes","lease":0,"mod_revision":2,"value_base64":"/xtbMkoK","version":1}"#;
    let printed: serde_json::Value = shell.kv("get bytes --format json").await.parse().unwrap();
    assert_eq!(printed, json.parse::<serde_json::Value>().unwrap());
    for (line, code, output) in [
        ("get bytes", 0, r"\xff\u{1b}[2J\n"),
        ("get a", 1, "the key does not exist"),
        ("put a -1 --if-missing", 0, "ok, revision 3"),
        ("put a 2 --if-value 1", 1, "not set: the key does not have the expected value"),
        ("txn --if 'value a = -1' --then 'put ab \"é ü\"' --then 'get a'", 0, "success, revision 4\nok\na\t-1"),
        ("get a --prefix --stale", 0, "a\t-1\nab\té ü"),
        ("get a --until c --count", 0, "3"),
        ("delete ab", 0, "deleted 1 key, revision 5"),
        ("put a 3 --ttl 1h", 0, "ok, revision 6, lease 1"),
        ("lease keep-alive 1 --once", 0, "lease 1 has 1h left"),
        ("lease revoke 1", 0, "revoked lease 1"),
        ("lease time-to-live 1", 3, "error: lease 1 does not exist or has expired"),
        ("member remove 1", 3, "error: node 1 is the last voter"),
        ("delete ''", 2, "error: the key is empty"),
        ("snapshot save file", 0, "file has 1 key at revision 7"),
        ("snapshot save missing/file", 74, "error: missing/file: No such file or directory (os error 2)"),
        ("snapshot save file", 2, "error: file exists; name a new file"),
    ] {
        assert_eq!(shell.run(&format!("kv {line}"), code).await, format!("{output}\n"), "{line}");
    }
    assert_eq!(watch.prints("DELETE").await, "3\tPUT\ta\t-1\n6\tPUT\ta\t3\n7\tDELETE\ta\n");
    assert_eq!(shell.run_into_closed_pipe("kv get bytes").await, (Some(0), String::new()));
    assert_has(&shell.run("kv delete '' --prefix", 2).await, "as after an unset variable");
    assert_eq!(shell.kv("delete '' --prefix --all").await, "deleted 1 key, revision 8\n");
    let fails = shell.run_into_closed_pipe("kv txn --if 'value bytes = other' --then 'get a'").await;
    assert_eq!(fails, (Some(1), "a condition is false\n".to_owned()));
}

with_each_protocol!(large_ranges_and_snapshots_come_in_parts);
async fn large_ranges_and_snapshots_come_in_parts(protocol: Protocol) {
    let cluster = Cluster::for_large_values(protocol);
    let shell = cluster.shell();
    for key in 0..6 {
        cluster.client.put(key.to_string(), vec![b'x'; 1 << 20]).await.unwrap();
    }
    let keys: String = shell.kv("get '' --prefix --limit 5").await.lines().map(|line| &line[..1]).collect();
    assert_eq!(keys, "01234");
    assert_eq!(shell.kv("get '' --prefix --count").await, "6\n");
    assert_has(&shell.kv("snapshot save file").await, "6 keys");
}

with_each_protocol!(wrong_settings_are_refused_before_any_file_is_written);
async fn wrong_settings_are_refused_before_any_file_is_written(protocol: Protocol) {
    let (shell, at) = Shell::with_address();
    for (arguments, cause) in [
        ("--id 2 --peers 1=@", "must include this node"),
        ("--id 1 --peers 1=@,2=@", "the same address"),
        ("--id 1 --peers 1=@,1=@", "named twice"),
        ("--id 1 --peers 1=http://@", "HOST:PORT"),
        ("--id 1 --peers 1=@ --probe-period 1ms", "between 10 ms and 60 s"),
        ("--id 1 --peers 1=@ --election-timeout 0s", "between 50 ms and 60 s"),
        ("--id 1 --peers 1=@ --cert file", "needs all of"),
        ("--cluster 3 --quota 1TB", "at most 2 GiB"),
        ("--cluster 3 --restore /dev/null", "not a snapshot"),
    ] {
        assert_has(&shell.run(&format!("serve --protocol {protocol} {}", arguments.replace('@', &at)), 2).await, cause);
    }
    assert!(!shell.path("proofmark-data").exists());
}

#[tokio::test]
async fn misleading_durations_and_sizes_are_refused_by_every_command() {
    let (shell, at) = Shell::with_address();
    let serve = format!("serve --id 1 --peers 1={at}");
    for (line, cause) in [
        ("kv put a b --ttl 5M", "would mean months; write 5m for minutes"),
        ("kv put a b --ttl 0", "more than 0"),
        ("kv lease grant 1h30M", "would mean months"),
        ("kv get a --timeout 5M", "would mean months"),
        ("kv get a --timeout 0s", "more than 0"),
        ("lock a --timeout 0 -- true", "more than 0"),
        ("lock a --wait 5M -- true", "would mean months"),
        ("lock a --lease 1M -- true", "would mean months"),
        ("lock a --grace 1M -- true", "would mean months"),
        ("lock a --lock-delay 1M -- true", "would mean months"),
        ("@ --election-timeout 1M", "would mean months"),
        ("@ --probe-period 1M", "would mean months"),
        ("@ --quota 0", "can hold nothing"),
        ("@ --quota 512", "only 512 bytes; add the unit, such as 512MiB"),
        ("@ --quota 512B", "at least 1kB"),
        ("@ --history 1000", "only 1000 bytes"),
    ] {
        assert_has(&shell.run(&line.replace('@', &serve), 2).await, cause);
    }
    assert!(!shell.path("proofmark-data").exists());
}

#[tokio::test]
async fn small_sizes_with_a_unit_reach_the_nodes_of_a_local_cluster() {
    let (shell, port) = Shell::with_ports();
    let cluster = shell.start(&format!("serve --cluster 1 --port {port} --quota 2kB --history 0 --probe-period 0"));
    cluster.prints("Ctrl-C").await;
    shell.kv("put a 1").await;
    assert_has(&shell.run(&format!("kv put b {} --timeout 40s", "x".repeat(2_000)), 3).await, "quota");
}
