//! Only `ClientError::Unknown` may follow a request that can take effect. A mock of a node decides what is answered.

use super::{run, run_script};
use crate::host::Listening;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Answer, Refusal};
use proofmark_impl::kv::{self, ClientError, ClientOptions, Outcome, Protocol, Rejection, Request, Response};
use proofmark_impl::locks::client::{Client, Error, LockOptions, Options};
use proofmark_impl::locks::service::{Request as Lock, Response as Reply, SessionId, Ticket};
use proofmark_sim::net::TcpListener;
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::task::JoinSet;

/// Starts a node that answers as `script` says, or not at all after `None`. Returns its address.
async fn mock(script: impl Fn(&Request) -> Option<Answer<Outcome>> + Send + Sync + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    super::mock::start(Listening(listener), script);
    address
}

fn network() -> ClientOptions {
    let mut options = ClientOptions::default();
    options.timeout = Duration::from_secs(2);
    options
}

/// Opens a session with a mock, which answers all other requests as `script` says.
async fn session(lease: Duration, script: impl Fn(&Lock) -> Result<Reply, Refusal> + Send + Sync + 'static) -> Client {
    let node = mock(move |request| match request {
        Request::Lock(Lock::Open { .. }) => Some(Ok(Ok(Response::Lock(Reply::Opened(SESSION))))),
        Request::Lock(request) => Some(script(request).map(|reply| Ok(Response::Lock(reply)))),
        _ => None,
    });
    let mut options = Options::default();
    (options.lease, options.network) = (lease, network());
    Client::connect([node.await], options).await.unwrap()
}

#[track_caller]
fn assert_unknown<T: Debug, E: Into<Error>>(result: Result<T, E>) {
    let result = result.map_err(Into::into);
    assert!(matches!(result, Err(Error::Cluster(ClientError::Unknown(_)))), "{result:?}");
}

#[test]
fn a_request_with_an_effect_is_unknown_if_and_only_if_a_node_may_have_taken_it() {
    run_script(async || {
        let ticket = Ticket { session: SESSION, handle: 0, attempt: 1 };
        let changes = [
            Lock::Open { nonce: 1, lease_ms: 1_000 },
            Lock::KeepAlive(SESSION),
            Lock::Close(SESSION),
            Lock::Acquire(ticket, LockOptions::default().request("a")),
            Lock::Release(ticket),
            Lock::Write { ticket, number: 1, data: "b".into() },
        ];
        let changes =
            changes.map(Request::Lock).into_iter().chain([Request::MoveLeader(NodeId(2)), Request::LeaseRevoke(1)]);
        let reads = [Request::Lock(Lock::Read("a".into())), Request::MemberList];
        let open = |request: &Request| matches!(request, Request::SessionOpen).then_some(Ok(Ok(Response::Session(1))));
        let silent = mock(open).await;
        let deposed = mock(move |request| open(request).or(Some(Err(Refusal::Unknown)))).await;
        let absent = "127.0.0.1:1".to_owned();
        let mut calls = JoinSet::new();
        for (request, has_effect) in changes.map(|request| (request, true)).chain(reads.map(|request| (request, false)))
        {
            for (node, may_be_taken) in [(&silent, true), (&deposed, true), (&absent, false)] {
                let (client, request) = (kv::Client::new([node], network()), request.clone());
                calls.spawn(async move {
                    match (client.call(request.clone()).await, has_effect && may_be_taken) {
                        (Err(ClientError::Unknown(_)), true) | (Err(ClientError::Unavailable(_)), false) => {}
                        (result, _) => panic!("{request:?}: {result:?}"),
                    }
                });
            }
        }
        calls.join_all().await;
    });
}

#[test]
fn a_renewal_leaves_a_silent_node_long_before_the_attempt_timeout() {
    run_script(async || {
        let open = |request: &Request| matches!(request, Request::SessionOpen).then_some(Ok(Ok(Response::Session(1))));
        let lease = kv::LeaseResponse { id: 1, ttl_ms: 1_000 };
        let nodes =
            [mock(open).await, mock(move |request| open(request).or(Some(Ok(Ok(Response::Lease(lease)))))).await];
        let mut options = ClientOptions::default();
        (options.timeout, options.attempt_timeout) = (Duration::from_hours(2), Duration::from_hours(1));
        assert_eq!(kv::Client::new(nodes, options).lease_keep_alive(1).await, Ok(lease));
    });
}

#[test]
fn the_refusal_of_a_repetition_does_not_settle_the_first_attempt() {
    run_script(async || {
        let write =
            Lock::Write { ticket: Ticket { session: SESSION, handle: 0, attempt: 1 }, number: 1, data: "b".into() };
        let rejected = Ok(Err(Rejection::Members("upgrade all members first".to_owned())));
        for second in [Err(Refusal::NoSpace), rejected, Ok(Ok(Response::Lock(Reply::Full)))] {
            let is_first = AtomicBool::new(true);
            let node = mock(move |_| {
                Some(if is_first.swap(false, Ordering::Relaxed) { Err(Refusal::Unknown) } else { second.clone() })
            });
            let client = kv::Client::new([node.await], ClientOptions::default());
            assert_unknown(client.call(Request::Lock(write.clone())).await);
            let alone = client.call(Request::Lock(write.clone())).await;
            assert!(!matches!(alone, Err(ClientError::Unknown(_))), "{alone:?}");
        }
    });
}

#[test]
fn a_release_that_continues_in_the_background_is_unknown() {
    run_script(async || {
        let client = session(Duration::from_mins(2), |request| match request {
            Lock::Acquire(..) => Ok(Reply::Granted { sequencer: 1, data: "".into() }),
            _ => Err(Refusal::Busy),
        });
        assert_unknown(client.await.lock("a").await.unwrap().release().await);
    });
}

#[test]
fn a_wait_that_ends_in_jeopardy_is_unknown() {
    run_script(async || {
        let client = session(Duration::from_secs(3), |request| match request {
            Lock::Acquire(ticket, acquire) => Ok(if acquire.waits { Reply::Queued(*ticket) } else { Reply::Over }),
            _ => Err(Refusal::Busy),
        });
        let mut options = LockOptions::default();
        options.wait = Some(Duration::from_secs(3));
        assert_unknown(client.await.lock_with("a", options).await);
    });
}

#[test]
fn a_transfer_of_the_leadership_that_has_begun_is_unknown() {
    run(|hosts| {
        let store = hosts.store(Protocol::Raft, 1, |_| {});
        hosts.script("operator", async move {
            store.leader().await;
            let view = Box::new(store.client().member_list().await.unwrap());
            let has_begun = AtomicBool::new(false);
            let node = mock(move |request| match request {
                _ if has_begun.load(Ordering::Relaxed) => Some(Err(Refusal::NotLeader(None))),
                Request::MoveLeader(_) => {
                    has_begun.store(true, Ordering::Relaxed);
                    Some(Ok(Ok(Response::Done)))
                }
                _ => Some(Ok(Ok(Response::Status(view.clone())))),
            });
            assert_unknown(kv::Client::new([node.await], network()).move_leader(NodeId(2)).await);
        });
    });
}

const SESSION: SessionId = SessionId { number: 1, nonce: 1 };
