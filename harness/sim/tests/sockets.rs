//! The simulated sockets, against real ones and with full buffers.

use crate::faults::{A, observe, observe_with};
use crate::{plan, sleep};
use proofmark_sim::Rng;
use proofmark_sim::net::{TcpListener, TcpStream, UdpSocket};
use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

/// Defines a function that makes random calls at both ends of a connection and of a pair of sockets for datagrams, and
/// returns their results.
macro_rules! random_calls {
    ($name:ident, $($module:ident)::+) => {
        async fn $name(seed: u64) -> io::Result<Vec<String>> {
            use $($module)::+ as net;
            let socket = net::TcpSocket::new_v4()?;
            socket.bind(([127, 0, 0, 1], 0).into())?;
            let listener = socket.listen(1)?;
            let client = net::TcpStream::connect(listener.local_addr()?).await?;
            let (server, peer) = listener.accept().await?;
            assert_eq!((client.local_addr()?, client.peer_addr()?), (peer, server.local_addr()?));
            client.set_nodelay(true).and(server.set_nodelay(true))?;
            let datagrams = [net::UdpSocket::bind("0.0.0.0:0").await?, net::UdpSocket::bind("127.0.0.1:0").await?];
            for end in 0..2 {
                datagrams[end].connect(("127.0.0.1", datagrams[1 - end].local_addr()?.port())).await?;
            }
            let (mut rng, mut ends, mut results) = (Rng::of(seed, &[]), [Some(client), Some(server)], Vec::new());
            for _ in 0..12 {
                let (end, call, mut buffer) = (rng.below(2) as usize, rng.below(12), [0; 4]);
                let result = match (call, &mut ends[end]) {
                    (0..=2, Some(stream)) => stream.write(b"abc").await,
                    (3 | 4, Some(stream)) => soon(stream.read(&mut buffer)).await,
                    (5, Some(stream)) => soon(stream.peek(&mut buffer)).await,
                    (6, Some(stream)) => stream.shutdown().await.map(|()| 0),
                    (7, _) => Ok(ends[end].take().into_iter().count()),
                    (8 | 9, _) => datagrams[end].send(b"longer").await,
                    _ => soon(datagrams[end].recv(&mut buffer)).await,
                };
                // Linux reports a reset only once.
                if result.as_ref().is_err_and(|error| error.kind() == ErrorKind::ConnectionReset) {
                    ends[end] = None;
                }
                results.push(format!("call {call} at {end}: {:?} {buffer:?}", result.map_err(|error| error.kind())));
                sleep(3).await;
            }
            Ok(results)
        }
    };
}

random_calls!(simulated_calls, proofmark_sim::net);
random_calls!(tokio_calls, tokio::net);

async fn soon(read: impl Future<Output = io::Result<usize>>) -> io::Result<usize> {
    timeout(Duration::from_millis(2), read).await?
}

#[test]
#[cfg(target_os = "linux")]
fn without_faults_sockets_behave_like_real_ones() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    for seed in 0..40 {
        let (log, _) = observe(&plan(seed, &[]), async |is_a, log| {
            let seed = proofmark_sim::plan().seed;
            let is_own = is_a || !proofmark_hooks::IS_AVAILABLE;
            let results = if is_own { simulated_calls(seed).await? } else { tokio_calls(seed).await? };
            log.add(&results.join("\n"));
            Ok(())
        });
        // A busy kernel may deliver a packet late.
        let real = || vec![runtime.block_on(tokio_calls(seed)).unwrap().join("\n"); 2];
        assert_eq!(log.texts(), (0..3).map(|_| real()).find(|it| *it == log.texts()).unwrap_or_else(real), "{seed}");
    }
}

#[test]
fn each_address_of_a_host_leads_to_it() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        if !is_a {
            sleep(50).await;
            assert_eq!(TcpStream::connect("a:2").await.unwrap_err().kind(), ErrorKind::ConnectionRefused);
            UdpSocket::bind("b:0").await?.send_to(b"x", "a:1").await?;
            return TcpStream::connect("A:1").await.map(drop);
        }
        let (listener, _local) = (TcpListener::bind("[::]:1").await?, TcpListener::bind("localhost:2").await?);
        assert_eq!(TcpListener::bind("a:1").await.unwrap_err().kind(), ErrorKind::AddrInUse);
        assert_eq!(TcpStream::connect("nobody:1").await.unwrap_err().kind(), ErrorKind::NotFound);
        for address in ["localhost:1", "0.0.0.0:1", "[::1]:1", "a:1"] {
            TcpStream::connect(address).await?;
        }
        log.add(&UdpSocket::bind("a:1").await?.recv_from(&mut [0]).await?.1.ip());
        loop {
            log.add(&listener.accept().await?.1.ip());
        }
    });
    let local = "::ffff:127.0.0.1";
    assert_eq!(log.texts(), ["192.168.0.2", local, local, "::1", "::ffff:192.168.0.1", "::ffff:192.168.0.2"]);
}

#[test]
fn broadcasts_and_multicasts_reach_those_who_listen() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let socket = UdpSocket::bind("0.0.0.0:1").await?;
        socket.join_multicast_v4([239, 0, 0, u8::from(is_a)].into(), [0; 4].into())?;
        if !is_a {
            assert_eq!(
                socket.send_to(b"all", "255.255.255.255:1").await.unwrap_err().kind(),
                ErrorKind::PermissionDenied
            );
            socket.set_broadcast(true)?;
            socket.send_to(b"all", "255.255.255.255:1").await?;
            sleep(10).await;
            socket.send_to(b"one", "239.0.0.1:1").await?;
        }
        let mut buffer = [0; 3];
        loop {
            socket.recv(&mut buffer).await?;
            log.add(&format_args!("{is_a} {}", buffer.escape_ascii()));
        }
    });
    assert_eq!(BTreeSet::from_iter(log.texts()), ["false all", "true all", "true one"].map(String::from).into());
}

/// Connects the servers. Each writes a megabyte before it reads, except that `b` reads first in seed 1.
async fn flood(is_a: bool, log: &crate::faults::Log) -> io::Result<()> {
    let mut stream =
        if is_a { TcpListener::bind("0.0.0.0:1").await?.accept().await?.0 } else { TcpStream::connect("a:1").await? };
    let mut buffer = vec![0; 1 << 20];
    if !is_a && proofmark_sim::plan().seed == 1 {
        stream.read_exact(&mut buffer).await?;
    }
    log.add(&stream.write_all(&buffer).await.map_or_else(|error| error.kind().to_string(), |()| "written".to_owned()));
    _ = stream.read_exact(&mut buffer).await;
    crate::forever().await
}

#[test]
fn a_plan_without_a_buffer_makes_writers_wait_only_if_the_test_sets_one() {
    let limited = |plan| observe_with(proofmark_sim::Simulation::all_faults, &plan, flood).0.texts();
    assert_eq!(observe(&plan(0, &[]), flood).0.texts(), ["written"; 2]);
    assert_eq!(limited(plan(0, &[])), [""; 0]);
    assert_eq!(limited(plan(1, &[])), ["written"; 2]);
    assert_eq!(limited(plan(0, &[("crash", 50, 60, A)])), ["connection reset"]);
}
