//! Connects to a name that has several addresses, as in Happy Eyeballs (RFC 8305, sections 4 and 5).
//!
//! The system's resolver returns all addresses at once and in the order of preference, so section 3 does not apply.

use super::host::IoFuture;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;

/// The attempts that are in progress, the oldest first.
type Attempts<'a, T> = VecDeque<(SocketAddr, IoFuture<'a, T>)>;

/// Connects to `host:port`. An address that drops packets delays the next one only by [`ATTEMPT_DELAY`].
pub(super) async fn connect(address: &str) -> io::Result<TcpStream> {
    let addresses = interleave(lookup_host(address).await?.collect());
    race(addresses, |address| Box::pin(TcpStream::connect(address))).await
}

/// Alternates between IPv6 and IPv4, beginning with the family of the first address.
fn interleave(addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let prefers_ipv6 = addresses.first().is_some_and(SocketAddr::is_ipv6);
    let (preferred, others): (Vec<_>, Vec<_>) = addresses.into_iter().partition(|at| at.is_ipv6() == prefers_ipv6);
    let mut others = others.into_iter();
    let pairs: Vec<_> = preferred.into_iter().flat_map(|address| [Some(address), others.next()]).flatten().collect();
    pairs.into_iter().chain(others).collect()
}

/// Starts an attempt after each delay and each failure. The first connection wins, and cancels the other attempts.
async fn race<'a, T>(addresses: Vec<SocketAddr>, connect: impl Fn(SocketAddr) -> IoFuture<'a, T>) -> io::Result<T> {
    let (mut waiting, mut attempts, mut failures) = (VecDeque::from(addresses), Attempts::new(), Vec::new());
    while !waiting.is_empty() || !attempts.is_empty() {
        if let Some(address) = waiting.pop_front() {
            if attempts.len() == MAX_ATTEMPTS {
                failures.extend(attempts.pop_front().map(|(oldest, _)| (oldest, io::ErrorKind::TimedOut.into())));
            }
            attempts.push_back((address, connect(address)));
        }
        let next = poll_fn(|context| poll_any(&mut attempts, context));
        let ended = if waiting.is_empty() { Some(next.await) } else { timeout(ATTEMPT_DELAY, next).await.ok() };
        match ended {
            Some((_, Ok(stream))) => return Ok(stream),
            Some((address, Err(error))) => failures.push((address, error)),
            None => {}
        }
    }
    Err(combine(failures))
}

/// Removes an attempt that has ended, and returns its result.
fn poll_any<T>(attempts: &mut Attempts<'_, T>, context: &mut Context<'_>) -> Poll<(SocketAddr, io::Result<T>)> {
    for (position, (address, attempt)) in attempts.iter_mut().enumerate() {
        if let Poll::Ready(result) = attempt.as_mut().poll(context) {
            let address = *address;
            attempts.remove(position);
            return Poll::Ready((address, result));
        }
    }
    Poll::Pending
}

/// Returns one error with the cause at each address, and the kind of the last failure.
fn combine(mut failures: Vec<(SocketAddr, io::Error)>) -> io::Error {
    let mut causes: Vec<_> = failures.iter().map(|(address, error)| format!("{error} at {address}")).collect();
    // A node logs an error only if its text has changed, and resolvers may rotate the addresses.
    causes.sort();
    match failures.pop() {
        None => io::Error::new(io::ErrorKind::NotFound, "the name has no address"),
        Some((_, only)) if failures.is_empty() => only,
        Some((_, last)) => io::Error::new(last.kind(), causes.join(", ")),
    }
}

/// The *Connection Attempt Delay* that the RFC recommends.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);
/// The number of attempts at which a new one replaces the oldest, since each takes a file descriptor.
const MAX_ATTEMPTS: usize = 3;

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use tokio::net::TcpSocket;

    async fn race_on_loopback(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
        let race = race(addresses, |address| Box::pin(TcpStream::connect(address)));
        timeout(Duration::from_mins(1), race).await.expect("an address has hidden the others")
    }

    /// Returns a socket that refuses connections until it listens.
    fn bound() -> (SocketAddr, TcpSocket) {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        (socket.local_addr().unwrap(), socket)
    }

    #[test]
    fn families_alternate_and_keep_their_order() {
        let parse = |list: &str| list.split_whitespace().map(|at| at.parse().unwrap()).collect::<Vec<_>>();
        for (given, expected) in [
            ("", ""),
            ("[::1]:1 [::1]:2 [::1]:3 127.0.0.1:4", "[::1]:1 127.0.0.1:4 [::1]:2 [::1]:3"),
            ("127.0.0.1:1 [::1]:2 [::1]:3 127.0.0.1:4 [::1]:5", "127.0.0.1:1 [::1]:2 127.0.0.1:4 [::1]:3 [::1]:5"),
        ] {
            assert_eq!(interleave(parse(given)), parse(expected));
        }
    }

    /// Linux drops the packets for a listener whose backlog is full.
    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_address_that_drops_packets_does_not_hide_the_next() {
        let ((silent, socket), (refusing, _socket)) = (bound(), bound());
        let (_full, mut queued) = (socket.listen(1).unwrap(), Vec::new());
        while let Ok(stream) = timeout(2 * ATTEMPT_DELAY, TcpStream::connect(silent)).await {
            queued.push(stream.unwrap());
            assert!(queued.len() < 100, "the backlog does not fill");
        }
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let open = listener.local_addr().unwrap();
        assert_eq!(race_on_loopback(vec![silent, refusing, open]).await.unwrap().peer_addr().unwrap(), open);
    }

    #[tokio::test]
    async fn the_error_has_the_cause_at_each_address() {
        let ((first, _first), (second, _second)) = (bound(), bound());
        let error = race_on_loopback(vec![first, second]).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
        assert!([first, second].iter().all(|at| error.to_string().contains(&format!("at {at}"))), "{error}");
        assert!(race_on_loopback(vec![first]).await.unwrap_err().raw_os_error().is_some());
        assert_eq!(race_on_loopback(Vec::new()).await.unwrap_err().kind(), io::ErrorKind::NotFound);
    }

    #[tokio::test]
    async fn a_slow_attempt_can_still_win_and_few_run_at_once() {
        let (sockets, last_has_started) = (Arc::new(()), Arc::new(tokio::sync::Notify::new()));
        let addresses = (1..=5).map(|port| ([127, 0, 0, 1], port).into()).collect();
        let winner = race(addresses, |address| {
            assert!(Arc::strong_count(&sockets) <= MAX_ATTEMPTS);
            let (socket, last_has_started) = (sockets.clone(), last_has_started.clone());
            Box::pin(async move {
                match address.port() {
                    3 => last_has_started.notified().await,
                    5 => {
                        last_has_started.notify_one();
                        std::future::pending::<()>().await;
                    }
                    _ => std::future::pending().await,
                }
                drop(socket);
                Ok(address.port())
            })
        });
        assert_eq!(timeout(Duration::from_mins(1), winner).await.unwrap().unwrap(), 3);
        assert_eq!(Arc::strong_count(&sockets), 1);
    }
}
