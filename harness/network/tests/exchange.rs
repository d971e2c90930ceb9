//! Processes, here threads, exchange messages over loopback.

use proofmark_check::large::Network;
use proofmark_network::{Dataflow, Hosts};
use proofmark_test_support::reserve_ports;
use std::io::Write;
use std::net::TcpStream;
use std::thread;

fn hosts(size: usize) -> Hosts {
    let ports: Vec<_> = (0..size).map(|_| reserve_ports(1).to_string()).collect();
    Hosts::parse(&ports.join("\n")).unwrap()
}

fn on_each<R: Send>(hosts: &Hosts, work: impl Fn(Dataflow) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let work = &work;
        let start = |rank| scope.spawn(move || work(hosts.connect(rank, &mut || Ok(())).unwrap()));
        let threads: Vec<_> = (0..hosts.addresses().len()).map(start).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}

#[test]
fn each_gets_the_messages_of_the_same_exchange() {
    // Some are empty, and some are larger than any buffer.
    let message = |turn: usize, from: usize, to: usize| {
        vec![(turn + from * 3 + to * 7) as u8; if turn == 20 { 5 << 20 } else { turn * from * to }]
    };
    for size in [1, 2, 4] {
        on_each(&hosts(size), |mut network| {
            let rank = network.rank();
            for turn in 0..50 {
                let received = network.exchange((0..size).map(|to| message(turn, rank, to)).collect()).unwrap();
                assert!(received.into_iter().eq((0..size).map(|from| message(turn, from, rank))), "turn {turn}");
            }
            assert!(network.bytes_sent() >= (size as u64 - 1) * (5 << 20));
        });
    }
}

#[test]
fn the_last_messages_arrive_although_their_senders_leave_at_once() {
    for _ in 0..30 {
        on_each(&hosts(3), |mut network| {
            if network.rank() > 0 {
                thread::sleep(std::time::Duration::from_millis(network.rank() as u64));
            }
            assert_eq!(network.exchange(vec![vec![7]; 3]).unwrap(), [[7]; 3]);
        });
    }
}

#[test]
fn a_process_that_leaves_is_named() {
    let hosts = hosts(2);
    let errors = on_each(&hosts, |mut network| {
        let turns = if network.rank() == 1 { 3 } else { 4 };
        (0..turns).position(|_| {
            let Err(error) = network.exchange(vec![vec![1]; 2]) else { return false };
            assert!(error.starts_with(&format!("process 1 ({}) was lost", hosts.addresses()[1])), "{error}");
            true
        })
    });
    assert_eq!(errors, [Some(3), None]);
}

#[test]
fn a_stranger_is_ignored() {
    let hosts = hosts(2);
    thread::scope(|scope| {
        let greet = |rank| hosts.connect(rank, &mut || Ok(())).unwrap().exchange(vec![vec![rank as u8]; 2]).unwrap();
        let first = scope.spawn(move || greet(0));
        let tries = std::iter::repeat_with(|| {
            thread::sleep(std::time::Duration::from_millis(10));
            TcpStream::connect(&hosts.addresses()[0]).ok()
        });
        tries.take(3000).flatten().next().unwrap().write_all(&[b'x'; 100]).unwrap();
        assert_eq!([greet(1), first.join().unwrap()], [[[0], [1]]; 2]);
    });
}

#[test]
fn different_lists_are_refused() {
    let three = hosts(3);
    let two = Hosts::parse(&three.addresses()[..2].join("\n")).unwrap();
    thread::scope(|scope| {
        let first = scope.spawn(|| two.connect(0, &mut || Ok(())).err().unwrap());
        let error = three.connect(1, &mut || Ok(())).err().unwrap();
        assert!(error.contains("process 0 of 2, and this is process 1 of 3"), "{error}");
        assert!(first.join().unwrap().contains("process 1 of 3, and this is process 0 of 2"));
    });
    assert!(two.connect(2, &mut || Ok(())).err().unwrap().contains("no rank 2"));
    assert_eq!(two.connect(0, &mut || Err("stopped".to_owned())).err().unwrap(), "stopped");
}

/// A worker that never parks would have no voluntary context switches here, and would slow down the one that it awaits.
#[cfg(target_os = "linux")]
#[test]
fn a_process_sleeps_while_it_waits() {
    use procfs::{FromRead, process::Status};

    let sleeps = || Status::from_file("/proc/thread-self/status").unwrap().voluntary_ctxt_switches.unwrap();
    let slept = on_each(&hosts(2), |mut network| {
        let before = sleeps();
        for _ in 0..20 {
            if network.rank() == 1 {
                thread::sleep(std::time::Duration::from_millis(50));
            }
            network.exchange(vec![vec![1]; 2]).unwrap();
        }
        sleeps() - before
    });
    assert!(slept[0] >= 10, "{slept:?}");
}
