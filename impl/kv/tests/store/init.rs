//! A node founds a cluster only when it is told to, and listens beyond loopback only with TLS or an explicit flag.

use crate::cluster::{address, assert_has, patient, ports};
use crate::process::Shell;
use crate::tls::{Authority, save};
use proofmark_impl::drive::ClusterId;
use proofmark_impl::kv::Client;
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Returns the time of the last change of each file and directory below a path.
pub(crate) fn changes(path: &Path) -> BTreeMap<PathBuf, SystemTime> {
    let below = path.read_dir().into_iter().flatten().flat_map(|child| changes(&child.unwrap().path()));
    below.chain([(path.to_owned(), path.metadata().unwrap().modified().unwrap())]).collect()
}

#[tokio::test]
async fn a_node_runs_only_in_a_prepared_directory_which_is_prepared_only_once() {
    let (shell, serve) = Shell::with_node();
    let (data, volume) = (shell.path("proofmark-data"), shell.path("volume"));
    fs::create_dir(&volume).unwrap();
    let unmounted = changes(&volume);
    for flags in ["", "--data-dir volume", "--data-dir volume --join 0000002a"] {
        let refusal = shell.run(&format!("{serve} {flags}"), 2).await;
        assert!(refusal.contains("node-1 has no data") && refusal.contains("with --init"), "{refusal}");
    }
    assert!(!data.exists() && changes(&volume) == unmounted);

    assert_has(&shell.run(&format!("{serve} --init"), 0).await, "a founder of the new, empty cluster");
    let mut node = shell.start(&serve);
    shell.kv("put colour green").await;
    assert_has(&shell.run(&format!("{serve} --init"), 2).await, "already has data");
    node.stop(Signal::KILL).await;

    let before = changes(&data);
    for flags in ["--init", "--init --shards 2", "--init --join 0000002a"] {
        assert_has(&shell.run(&format!("{serve} {flags}"), 2).await, "start the node without --init");
    }
    assert_eq!(changes(&data), before);
    let _node = shell.start(&serve);
    assert_eq!(shell.kv("get colour").await, "green\n");
}

#[tokio::test]
async fn a_lone_founder_that_is_prepared_again_stops_when_a_later_member_connects() {
    let (first, second) = (address(), address());
    let shell = Shell::new(std::slice::from_ref(&first));
    let serve = format!("serve --id 1 --peers 1={first} --election-timeout 100ms");
    let mut founder = shell.start(&serve);
    let added = shell.kv(&format!("member add 2 {second}")).await;
    let _member = shell.start(shell.join(&added).await);
    founder.prints("node 2 is now a voter").await;
    founder.stop(Signal::KILL).await;

    assert_has(
        &shell.start(&format!("{serve} --data-dir unmounted")).finish(2).await,
        "is not the directory with which node 2 knows node 1",
    );
    let _founder = shell.start(&serve);
    shell.kv("put colour green").await;
}

#[tokio::test]
async fn a_peer_keeps_a_node_from_being_prepared_again_before_the_first_commit() {
    let addresses = [address(), address(), address()];
    let shell = Shell::new(&addresses);
    let peers = format!("1={},2={},3={}", addresses[0], addresses[1], addresses[2]);
    // No election begins, so no status shows that node 2 has started.
    let serve = |id| format!("serve --id {id} --peers {peers} --election-timeout 60s --probe-period 0s");
    let [_first, mut second] = [1, 2].map(|id| shell.start(&serve(id)));
    second.prints(": connected").await;
    second.stop(Signal::KILL).await;

    let refusal = shell.run(&format!("{} --init --data-dir again", serve(2)), 2).await;
    assert_has(&refusal, "node 1 knows node 2 with another data directory");
    assert!(!shell.path("again").exists());
    shell.run(&format!("{} --init", serve(3)), 0).await;
}

#[tokio::test]
async fn a_guessed_path_founds_no_cluster() {
    let (shell, at) = (Shell::new(&[]), address());
    let init = format!("serve --id 1 --peers 1={at} --init");
    for variable in ["CONF", "KV_CONFIG", "CONFIG_FILE", "RESTORE_FROM", "DATA"] {
        let mut refused = shell.start_after(&format!("export PROOFMARK_{variable}=path"), &init);
        assert_eq!(refused.exit().await, Some(2), "{variable}");
    }
    shell.run(&init, 0).await;
    for line in [init.as_str(), "serve --cluster 1"] {
        assert_has(&shell.run(&format!("{line} --data-dir proofmark-data/node-1"), 2).await, "give its parent");
    }
}

/// Runs a trial until it is ready, and returns its cluster and its output.
async fn run_trial(shell: &Shell, port: u16, line: &str) -> (ClusterId, String) {
    let mut trial = shell.start(line);
    let output = trial.prints("Ctrl-C").await;
    let client = Client::new([format!("127.0.0.1:{port}")], patient());
    client.member_list().await.unwrap();
    assert_eq!(trial.stop(Signal::TERM).await, Some(0));
    (client.cluster_id().unwrap(), output)
}

#[tokio::test]
async fn each_trial_has_its_own_cluster_and_founds_no_node_twice() {
    let (shell, port) = (Shell::new(&[]), ports());
    let serve = format!("serve --cluster 2 --port {port} --election-timeout 400ms");
    let (first, output) = run_trial(&shell, port, &serve).await;
    assert_has(&output, &format!("prepared the NEW cluster {first}"));
    let (again, output) = run_trial(&shell, port, &serve).await;
    assert!(again == first && output.contains("Recovering the data"), "{output}");
    let other = shell.run(&format!("{serve} --data-dir other --init"), 0).await;
    assert!(other.contains("prepared the NEW cluster") && !other.contains(&first.to_string()), "{other}");

    let data = shell.path("proofmark-data");
    assert_has(&shell.run(&format!("{serve} --init"), 2).await, "already has data");
    for id in [2, 1] {
        fs::remove_dir_all(data.join(format!("node-{id}"))).unwrap();
        let before = changes(&data);
        assert_has(&shell.run(&serve, 2).await, &format!("no data of its node {id}"));
        assert_eq!(changes(&data), before);
    }
}

/// `--init` makes the same checks as a start and does not listen, so the test opens no port beyond loopback.
#[tokio::test]
async fn each_address_beyond_loopback_needs_tls_or_its_own_flag() {
    let (shell, at) = (Shell::new(&[]), address());
    let tls = save(&shell, "node", &Authority::new().issue("node-1"));
    let cases = [
        (format!("--peers 1={at} --listen 0.0.0.0:7001"), "--insecure", "--insecure"),
        (format!("--peers 1={at} --listen [::]:7001"), "--insecure", &tls),
        (format!("--peers 1={at} --http 0.0.0.0:2379 --insecure"), "--http-insecure", "--http-insecure"),
        (format!("--peers 1={at} --metrics 0.0.0.0:9100 {tls}"), "--metrics-insecure", "--metrics-insecure"),
    ];
    for (index, (flags, suggestion, remedy)) in cases.iter().enumerate() {
        let serve = format!("serve --id 1 --data-dir data-{index} {flags}");
        for line in [&serve, &format!("{serve} --init")] {
            assert!(shell.run(line, 2).await.ends_with(&format!(" {suggestion}\n")), "{line}");
        }
        assert!(!shell.path(format!("data-{index}")).exists());
        shell.run(&format!("{serve} --init {remedy}"), 0).await;
    }
    shell.run("serve --id 1 --peers 1=localhost:7001 --init", 0).await;
}

#[tokio::test]
async fn a_node_that_has_had_tls_needs_it_on_loopback_too_until_it_is_turned_off() {
    let (authority, at) = (Authority::new(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    let tls = save(&shell, "node", &authority.issue("node-1"));
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms");
    let data = shell.path("proofmark-data");
    let assert_refused = async || {
        let before = changes(&data);
        assert_has(&shell.run(&serve, 2).await, "turn TLS off with --insecure");
        assert_eq!(changes(&data), before);
    };

    shell.run(&format!("{serve} {tls} --init"), 0).await;
    assert_refused().await;
    for (node_flags, client_flags) in [("--insecure", ""), ("", ""), (tls.as_str(), tls.as_str())] {
        let mut node = shell.start(&format!("{serve} {node_flags}"));
        shell.kv(&format!("put colour green {client_flags}")).await;
        node.stop(Signal::KILL).await;
    }
    assert_refused().await;
}

#[tokio::test]
async fn a_restore_needs_the_tls_of_its_snapshot() {
    for shards in ["", "--shards 2"] {
        let (shell, at) = Shell::with_address();
        let tls = save(&shell, "node", &Authority::new().issue("node-1"));
        let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms {shards}");
        let mut node = shell.start(&format!("{serve} {tls}"));
        shell.kv(&format!("snapshot save saved {tls}")).await;
        node.stop(Signal::KILL).await;
        shell.kv("snapshot save salvaged --from proofmark-data").await;

        for file in ["saved", "salvaged"] {
            let restore = format!("{serve} --init --restore {file}");
            assert_has(&shell.run(&format!("{restore} --data-dir new"), 2).await, "is of a cluster with TLS");
            assert!(!shell.path("new").exists());
            shell.run(&format!("{restore} --data-dir open-{file} --insecure"), 0).await;
            shell.run(&format!("{restore} --data-dir of-{file} {tls}"), 0).await;
        }
    }
}
