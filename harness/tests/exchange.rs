//! Processes, here threads, exchange messages over loopback.

use proofmark_check::large::Network;
use proofmark_harness::network::Admission::{self, Loopback};
use proofmark_harness::network::{Dataflow, Hosts, Secret};
use proofmark_test_support::reserve_ports;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;

fn hosts(size: usize) -> Hosts {
    let ports: Vec<_> = (0..size).map(|_| reserve_ports(1).to_string()).collect();
    Hosts::parse(&ports.join("\n")).unwrap()
}

fn on_each<R: Send>(hosts: &Hosts, work: impl Fn(Dataflow) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let work = &work;
        let start = |rank| scope.spawn(move || work(hosts.connect(rank, &Loopback, &mut || Ok(())).unwrap()));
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
        let greet =
            |rank| hosts.connect(rank, &Loopback, &mut || Ok(())).unwrap().exchange(vec![vec![rank as u8]; 2]).unwrap();
        let first = scope.spawn(move || greet(0));
        let tries = std::iter::repeat_with(|| {
            thread::sleep(std::time::Duration::from_millis(10));
            TcpStream::connect(&hosts.addresses()[0]).ok()
        });
        tries.take(3000).flatten().next().unwrap().write_all(&[b'x'; 100]).unwrap();
        assert_eq!([greet(1), first.join().unwrap()], [[[0], [1]]; 2]);
    });
}

fn secret(text: &str) -> Admission {
    Admission::Secret(Secret::parse(text).unwrap())
}

#[test]
fn only_a_process_with_the_secret_joins() {
    let hosts = hosts(2);
    let greet = |rank, admission| hosts.connect(rank, &admission, &mut || Ok(()))?.exchange(vec![vec![rank as u8]; 2]);
    thread::scope(|scope| {
        let first = scope.spawn(|| greet(0, secret(SECRET)));
        for stranger in [secret("the secret of another search"), Loopback, Admission::Insecure] {
            let error = greet(1, stranger).unwrap_err();
            assert!(error.contains("has another secret; give all hosts the same --secret-file"), "{error}");
        }
        let second = greet(1, secret(&format!("{SECRET}\r\n")));
        assert_eq!([second.unwrap(), first.join().unwrap().unwrap()], [[[0], [1]]; 2]);
    });
}

/// The listener here returns the caller's own greeting and proof, with the rank of process 0.
#[test]
fn a_listener_without_the_secret_neither_learns_it_nor_is_accepted() {
    let hosts = hosts(2);
    let listener = TcpListener::bind(&hosts.addresses()[0]).unwrap();
    thread::scope(|scope| {
        let caller = scope.spawn(|| hosts.connect(1, &secret(SECRET), &mut || Ok(())).err().unwrap());
        let (mut stream, _) = listener.accept().unwrap();
        let (mut greeting, mut proof) = ([0; 36], [0; 32]);
        stream.read_exact(&mut greeting).unwrap();
        greeting[17] = 0;
        stream.write_all(&greeting).unwrap();
        stream.read_exact(&mut proof).unwrap();
        stream.write_all(&proof).unwrap();

        assert!(caller.join().unwrap().contains("has another secret"));
        assert!(!String::from_utf8_lossy(&[&greeting[..], &proof].concat()).contains(SECRET));
    });
}

/// The port is taken, so no case listens beyond loopback: an allowed one gets as far as that error.
#[cfg(target_os = "linux")]
#[test]
fn listening_beyond_loopback_needs_a_secret_or_consent() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let hosts = Hosts::parse(&format!("0.0.0.0:{}", taken.local_addr().unwrap().port())).unwrap();
    let error = |admission| hosts.connect(0, &admission, &mut || Ok(())).err().unwrap();

    assert!(error(Loopback).contains("--secret-file, or accept that risk with --insecure"));
    for allowed in [secret(SECRET), Admission::Insecure] {
        assert!(error(allowed).starts_with("cannot listen on 0.0.0.0"));
    }
}

#[test]
fn different_lists_are_refused() {
    let three = hosts(3);
    let two = Hosts::parse(&three.addresses()[..2].join("\n")).unwrap();
    thread::scope(|scope| {
        let first = scope.spawn(|| two.connect(0, &Loopback, &mut || Ok(())).err().unwrap());
        let error = three.connect(1, &Loopback, &mut || Ok(())).err().unwrap();
        assert!(error.contains("process 0 of 2, and this is process 1 of 3"), "{error}");
        assert!(first.join().unwrap().contains("process 1 of 3, and this is process 0 of 2"));
    });
    assert!(two.connect(2, &Loopback, &mut || Ok(())).err().unwrap().contains("no rank 2"));
    assert_eq!(two.connect(0, &Loopback, &mut || Err("stopped".to_owned())).err().unwrap(), "stopped");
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

const SECRET: &str = "the secret of this search";
