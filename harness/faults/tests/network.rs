//! Proxies and namespaces carry traffic, and inject the same faults.

use crate::puppet::{self, Puppet};
use crate::surroundings;
use proofmark_faults::network::{Host, LinkFault, Network};
use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

#[test]
fn hosts_reach_each_other_and_a_connection_can_be_half_closed() {
    puppet::take_over();
    for network in networks().chain([Network::direct(&hosts()).unwrap()]) {
        assert!(!network.is_listening("b", 0));
        let (a, b) = connect(&network, "a", "b");
        pass(&a, &b, &"long".repeat(100_000));
        a.tell("close");
        b.expect("closed");
        pass(&b, &a, "answer");
        assert!(network.is_listening("b", 0));
        assert_eq!(network.address("b", "b", 0), network.listen_address("b", 0));
    }
}

#[test]
fn a_partial_partition_holds_data_back_until_it_ends() {
    for network in networks() {
        let ((a, b), (bridge, c)) = (connect(&network, "a", "b"), connect(&network, "a", "c"));
        let fault = network.begin(LinkFault::Partition, &["b"], &["a"]).unwrap();
        let idle = network.begin(LinkFault::Partition, &["b"], &["c"]).unwrap();
        send(&a, "there");
        send(&b, "back");
        pass(&bridge, &c, "unaffected");
        a.expect_nothing();
        b.expect_nothing();
        assert!(network.end(idle).unwrap().is_empty());
        assert!(network.end(fault).unwrap().bytes >= 11);
        b.expect("there");
        a.expect("back");
    }
}

#[test]
fn overlapping_one_way_partitions_cut_one_direction_until_both_have_ended() {
    for network in networks() {
        let ((a, b), (beside_b, c)) = (connect(&network, "a", "b"), connect(&network, "b", "c"));
        let faults = [(); 2].map(|()| network.begin(LinkFault::OneWayPartition, &["b"], &["a"]).unwrap());
        pass(&a, &b, "there");
        send(&b, "back");
        // However busy the machine is, the faults have seen that line when a later one of its host has arrived.
        pass(&beside_b, &c, "later");
        for fault in faults {
            a.expect_nothing();
            assert!(network.end(fault).unwrap().bytes >= 5);
        }
        a.expect("back");
    }
}

#[test]
fn delayed_data_arrives_in_order_and_at_once_when_the_delay_ends() {
    for network in networks() {
        let (a, b) = connect(&network, "a", "b");
        let fault = network.begin(LinkFault::Delay(Duration::from_millis(30)), &["b"], &["a"]).unwrap();
        (0..20).for_each(|number| send(&a, &number.to_string()));
        (0..20).for_each(|number| b.expect(&number.to_string()));
        assert!(network.end(fault).unwrap().bytes >= 50);
        let fault = network.begin(LinkFault::Delay(Duration::from_hours(24)), &["b"], &["a"]).unwrap();
        send(&b, "late");
        a.expect_nothing();
        network.end(fault).unwrap();
        a.expect("late");
    }
}

#[test]
fn a_reset_reaches_both_ends_of_only_the_chosen_connections() {
    for network in networks() {
        let ((a, b), (other, c)) = (connect(&network, "a", "b"), connect(&network, "a", "c"));
        for _ in 0..2 {
            pass(&b, &a, "before");
            assert_eq!(network.reset(&["b"], &["a", "c"]).unwrap().to_string(), "1 connection");
            a.expect("connection reset");
            b.expect("connection reset");
            assert_eq!(network.reset(&["b"], &["a"]).unwrap().to_string(), "nothing");
            a.tell(&format!("connect {}", network.address("a", "b", 0)));
            a.expect("connected");
            b.expect("connected");
        }
        pass(&other, &c, "unaffected");
    }
}

#[test]
fn a_shared_proxy_finds_the_sender_in_the_first_bytes() {
    let network = Network::shared_proxies(&hosts(), |bytes| bytes.get(1).map(|&host| host.into())).unwrap();
    let listener = TcpListener::bind(network.listen_address("b", 0)).unwrap();
    let fault = network.begin(LinkFault::Partition, &["a"], &["b"]).unwrap();
    let address = network.address("a", "b", 0);
    assert_eq!(address, network.address("c", "b", 0));
    let _callers = [0, 2].map(|host| {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.write_all(&[9, host]).unwrap();
        stream
    });
    for host in [2, 0] {
        let mut bytes = [0; 2];
        listener.accept().unwrap().0.read_exact(&mut bytes).unwrap();
        assert_eq!(bytes, [9, host]);
        network.end(fault).unwrap();
    }
}

#[test]
fn proxies_raise_a_low_limit_of_open_files() {
    if surroundings::is_after(&[], "ulimit -Sn 64") {
        let hosts: Vec<_> = ('a'..='k').map(|name| Host::new(name, 1)).collect();
        let network = Network::proxies(&hosts).unwrap();
        let (a, b) = connect(&network, "a", "b");
        pass(&a, &b, "there");
    }
}

#[test]
fn networks_on_loopback_never_share_a_port() {
    let networks = [(); 4].map(|()| Network::direct(&[Host::new("a", 50)]).unwrap());
    let ports = networks.iter().flat_map(|network| (0..50).map(|port| network.listen_address("a", port)));
    assert_eq!(ports.filter(|port| port.ip().is_loopback()).collect::<BTreeSet<_>>().len(), 200);
    assert!(networks[0].reset(&["a"], &["a"]).is_err());
}

#[cfg(target_os = "linux")]
mod namespaces {
    use super::{Host, LinkFault, Network, Puppet, hosts, namespaces};
    use crate::puppet::PATIENCE;
    use proofmark_faults::process::{Launch, Log};
    use std::os::unix::fs::PermissionsExt;
    use std::process::Command;
    use std::time::Instant;
    use std::{env, fs, io};

    #[test]
    fn a_partition_loses_datagrams() {
        let Some(network) = namespaces() else { return };
        let (a, b, address) =
            (Puppet::start(&network, "a"), Puppet::start(&network, "b"), network.address("a", "b", 0));
        b.tell(&format!("listen {address}"));
        b.expect("listening");
        let fault = network.begin(LinkFault::Partition, &["a"], &["b"]).unwrap();
        a.tell(&format!("datagram {address} 1"));
        a.expect("sent");
        // The switch takes a host's packets in order, so it has dropped the first when another host has the second.
        let (c, other) = (Puppet::start(&network, "c"), network.address("a", "c", 0));
        c.tell(&format!("listen {other}"));
        c.expect("listening");
        a.tell(&format!("datagram {other} 2"));
        c.expect("datagram of 2");
        assert_eq!(network.end(fault).unwrap().to_string(), "1 packet, 29 bytes");
        a.tell(&format!("datagram {address} 3"));
        b.expect("datagram of 3");
    }

    #[test]
    fn a_host_has_only_the_route_to_its_subnet_and_can_have_another_user_than_root() {
        let Some(network) = namespaces() else { return };
        let log = Log::new(Instant::now(), 1 << 16);
        let script = "id -u; tail -n +2 /proc/net/route | cut -f 1-3,8";
        let launch = Launch::new(["sh", "-c", script]).on(&network, "a").unprivileged(true).log(&log);
        assert!(launch.run(PATIENCE).unwrap().unwrap().success());
        let lines: Vec<_> = log.lines().into_iter().map(|line| line.text).collect();
        let [subnet, mask] = [[10, 77, 0, 0], [255, 255, 252, 0]].map(u32::from_ne_bytes);
        assert_ne!(lines[0], "0");
        assert_eq!(lines[1..], [format!("eth0\t{subnet:08X}\t00000000\t{mask:08X}")]);
    }

    /// If the tests do not run as root, the others show this.
    #[test]
    fn an_ordinary_user_needs_no_privileges() {
        if !rustix::process::geteuid().is_root() || namespaces().is_none() {
            return;
        }
        let directory = tempfile::tempdir().unwrap();
        fs::set_permissions(&directory, fs::Permissions::from_mode(0o755)).unwrap();
        let programs = [env::current_exe().unwrap(), env!("CARGO_BIN_EXE_proofmark-faults-helper").into()];
        assert!(Command::new("cp").args(&programs).arg(directory.path()).status().unwrap().success());
        let output = Command::new("setpriv")
            .args(["--reuid=65534", "--regid=65534", "--clear-groups"])
            .arg(directory.path().join(programs[0].file_name().unwrap()))
            .args(["a_partition_loses_datagrams", "a_reset_reaches_both_ends", "a_host_has_only_the_route"])
            .current_dir(&directory)
            // That user cannot write to this file.
            .env_remove("PROOFMARK_SKIPPED")
            .output()
            .unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 3 passed"), "{output:?}");
        let errors = String::from_utf8_lossy(&output.stderr);
        for skipped in errors.lines().filter_map(|line| line.strip_prefix("not tested: ")) {
            proofmark_test_support::skip(skipped);
        }
    }

    #[test]
    fn the_error_says_why_they_are_unavailable() {
        if crate::surroundings::lacks_namespaces() {
            let error = Network::namespaces(&hosts()).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::Unsupported);
            assert!(error.to_string().starts_with("cannot create a "), "{error}");
            assert!(Network::direct(&[Host::new("a", 1)]).unwrap().reset(&["a"], &["a"]).is_err());
        }
    }
}

fn hosts() -> [Host; 3] {
    [Host::new("a", 0), Host::new("b", 1), Host::new("c", 1)]
}

fn networks() -> impl Iterator<Item = Network> {
    [Network::proxies(&hosts()).unwrap()].into_iter().chain(namespaces())
}

fn namespaces() -> Option<Network> {
    surroundings::namespaces(&hosts())
}

fn connect(network: &Network, from: &str, to: &str) -> (Puppet, Puppet) {
    let (caller, server) = (Puppet::start(network, from), Puppet::start(network, to));
    server.tell(&format!("listen {}", network.listen_address(to, 0)));
    server.expect("listening");
    caller.tell(&format!("connect {}", network.address(from, to, 0)));
    caller.expect("connected");
    server.expect("connected");
    (caller, server)
}

fn send(from: &Puppet, text: &str) {
    from.tell(&format!("send {text}"));
    from.expect("sent");
}

fn pass(from: &Puppet, to: &Puppet, text: &str) {
    send(from, text);
    to.expect(text);
}
