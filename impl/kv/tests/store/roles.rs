//! Roles, on the native protocol. The rule for each request has its unit test in `kv::access`.

mod forgotten;
mod leases;

use crate::cluster::{Cluster, address, assert_has, in_time};
use crate::process::{Shell, send};
use crate::tls::{Authority, save};
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Refusal};
use proofmark_impl::kv::{
    Call, ClientError, KeyRange, Outcome, Protocol, PutRequest, Rejection, Request, RequestOp, Response, Right, Roles,
    TxnRequest,
};
use rustix::process::Signal;
use std::sync::Arc;
use std::time::Duration;

/// Returns roles in which `a` and `b` each have their own prefix.
fn roles() -> Roles {
    let own = |name: &str| [Right::Read(format!("{name}/").into()), Right::Write(format!("{name}/").into())];
    let rights = ["a", "b"].into_iter().flat_map(|name| own(name).map(|right| (name.to_owned(), right)));
    Roles::new(rights.chain([("ops".to_owned(), Right::Administer)]))
}

/// Starts a cluster with these roles, whose client is `ops`.
fn start(protocol: Protocol, size: u16) -> (Authority, Cluster) {
    let authority = Authority::new();
    let cluster = authority.cluster(protocol, size, |node| node.roles = Some(roles()));
    (authority, cluster)
}

async fn open_session(connection: &Connection<Call, Outcome>) -> u64 {
    match connection.call(Request::SessionOpen.into()).await.unwrap() {
        Ok(Ok(Response::Session(id))) => id,
        other => panic!("{other:?}"),
    }
}

/// Returns a write in a session whose answer has the key.
fn put_and_get(session: (u64, u64), key: &'static str) -> Call {
    let put = RequestOp::Put(PutRequest { key: key.into(), value: "secret".into(), lease: 0 });
    let txn = TxnRequest { success: vec![put, RequestOp::Range(KeyRange::key(key))], ..TxnRequest::default() };
    Call { session: Some(session), request: Arc::new(Request::Txn(txn)) }
}

#[track_caller]
fn assert_denied<T: std::fmt::Debug>(result: Result<T, ClientError>, reason: &str) {
    match result {
        Err(ClientError::Refused(Refusal::Denied(given))) => assert_has(&given, reason),
        other => panic!("{other:?}"),
    }
}

with_each_protocol!(a_name_has_only_its_rights);
async fn a_name_has_only_its_rights(protocol: Protocol) {
    let (authority, cluster) = start(protocol, 3);
    let [a, stranger, node] =
        ["A", "stranger", "node-7"].map(|name| authority.client(name, cluster.nodes[&1].address()));
    let revision = a.put("a/1", "1").await.unwrap();
    node.put("b/1", "2").await.unwrap();
    assert_denied(a.put("b/1", "3").await, r#"the certificate of a may not write "b/1""#);
    assert_denied(a.delete_range(KeyRange::prefix("")).await, "may not write all keys");
    assert_denied(a.watch(KeyRange::prefix("a"), 1).next().await, "may not read all keys");
    assert_denied(a.call(Request::MoveLeader(NodeId(2))).await, "may not administer");
    assert_denied(stranger.status().await, "has no role");
    assert_eq!(cluster.client.get("b/1").await.unwrap().unwrap().value, "2");

    let mut watcher = a.watch(KeyRange::prefix("a/"), revision);
    assert_eq!(watcher.next().await.unwrap()[0].kv().value, "1");
    for node in cluster.nodes.values() {
        node.options.roles.as_ref().unwrap().replace(&Roles::new([("a".to_owned(), Right::Write("a/".into()))]));
    }
    assert_denied(in_time(watcher.next()).await, "may not read");
}

with_each_protocol!(a_role_revokes_a_lease_if_it_may_write_all_its_keys);
async fn a_role_revokes_a_lease_if_it_may_write_all_its_keys(protocol: Protocol) {
    let (authority, cluster) = start(protocol, 3);
    for node in cluster.nodes.values() {
        let [a, b, stranger] = ["a", "b", "stranger"].map(|name| authority.client(name, node.address()));
        let lease = cluster.client.lease_grant(Duration::from_hours(1)).await.unwrap().id;
        cluster.client.put_with_lease("a/1", "", lease).await.unwrap();
        cluster.client.put_with_lease("b/1", "", lease).await.unwrap();
        assert_denied(a.lease_revoke(lease).await, "a may not revoke this lease, which has a key that");
        assert_denied(stranger.lease_revoke(lease).await, "has no role");
        assert_eq!(b.delete_range(KeyRange::key("b/1")).await.unwrap().deleted, 1);
        assert_denied(b.lease_revoke(lease).await, "may not revoke");
        a.lease_revoke(lease).await.unwrap();
        assert_eq!(a.get("a/1").await.unwrap(), None);
        assert_eq!(a.lease_revoke(lease).await, Err(Rejection::LeaseNotFound(lease).into()));
    }
}

#[tokio::test]
async fn a_repeated_grant_or_revocation_gets_its_first_answer() {
    let (authority, cluster) = start(Protocol::Raft, 1);
    cluster.leader().await;
    let a = authority.connect("a", cluster.nodes[&1].address()).await.unwrap();
    let session = open_session(&a).await;
    let grant = Call { session: Some((session, 1)), request: Arc::new(Request::LeaseGrant { ttl_ms: 3_600_000 }) };
    let granted = a.call(grant.clone()).await.unwrap();
    assert_eq!(a.call(grant).await.unwrap(), granted);

    let Ok(Ok(Response::Lease(lease))) = granted else { panic!("{granted:?}") };
    let revoke = Call { session: Some((session, 2)), request: Arc::new(Request::LeaseRevoke(lease.id)) };
    for _ in 0..2 {
        assert_eq!(a.call(revoke.clone()).await.unwrap(), Ok(Ok(Response::Done)));
    }
}

#[tokio::test]
async fn a_foreign_session_neither_shows_an_answer_nor_swallows_a_write() {
    let (authority, cluster) = start(Protocol::Raft, 1);
    cluster.leader().await;
    let at = cluster.nodes[&1].address();
    let (a, b) = (authority.connect("a", at).await.unwrap(), authority.connect("b", at).await.unwrap());
    let (of_a, of_b) = (open_session(&a).await, open_session(&b).await);
    let mut reached = 0;
    // Whichever name has the greater tag can reach the other's session, by the identifier that it would see itself.
    for (owner, other, key, other_key, upper_half) in [(&a, &b, "a/1", "b/2", of_b), (&b, &a, "b/1", "a/2", of_a)] {
        let session = open_session(owner).await;
        let first = owner.call(put_and_get((session, 1), key)).await.unwrap();
        assert!(matches!(first, Ok(Ok(Response::Txn(_)))), "{first:?}");
        assert_eq!(owner.call(put_and_get((session, 1), key)).await.unwrap(), first, "a repetition has no effect");
        let alias = upper_half & !0xffff_ffff | session & 0xffff_ffff;
        for id in [session, alias] {
            for number in [1, 2, u64::MAX] {
                let answer = other.call(put_and_get((id, number), other_key)).await.unwrap();
                assert!(!format!("{answer:?}").contains(key), "{answer:?}");
                reached += u32::from(matches!(answer, Ok(Ok(_))));
            }
        }
        let next = owner.call(put_and_get((session, 2), key)).await.unwrap().unwrap();
        let version = cluster.client.get(key).await.unwrap().unwrap().version;
        assert_eq!(next.map(drop), if version == 2 { Ok(()) } else { Err(Rejection::SessionExpired) });
    }
    assert_eq!(reached, 2);
    let close = a.call(Request::SessionClose(of_a).into()).await.unwrap();
    assert_eq!(close, Ok(Ok(Response::Done)));
    assert_eq!(a.call(put_and_get((of_a, 1), "a/1")).await.unwrap(), Ok(Err(Rejection::SessionExpired)));
}

#[tokio::test]
async fn a_write_takes_effect_once_while_roles_are_turned_on() {
    let authority = Authority::new();
    let mut cluster = authority.cluster(Protocol::Raft, 1, |_| {});
    cluster.leader().await;
    let at = cluster.nodes[&1].address().to_owned();
    let before = authority.connect("a", &at).await.unwrap();
    let write = put_and_get((open_session(&before).await, 1), "a/1");
    before.call(write.clone()).await.unwrap().unwrap().unwrap();
    cluster.node(1).stop().await;
    cluster.node(1).options.roles = Some(roles());
    cluster.node(1).resume();
    cluster.leader().await;
    assert_eq!(
        authority.connect("a", &at).await.unwrap().call(write).await.unwrap(),
        Ok(Err(Rejection::SessionExpired))
    );
    assert_eq!(cluster.client.get("a/1").await.unwrap().unwrap().version, 1);
}

#[tokio::test]
async fn commands_report_a_denial_and_sighup_reloads_the_file() {
    let (authority, at) = (Authority::new(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    let write = |text: &str| {
        let utf16: Vec<_> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        std::fs::write(shell.path("roles"), utf16).unwrap();
    };
    write("# Roles\r\nAPP Read,Write a/\r\n");
    let serve = format!("serve --id 1 --peers 1={at} --election-timeout 100ms --roles roles");
    assert_has(&shell.run(&serve, 2).await, "roles need TLS");
    let serve = format!("{serve} {}", save(&shell, "node", &authority.issue("node-1")));
    let (node, app) = (shell.start(&serve), save(&shell, "app", &authority.issue("app")));
    shell.kv(&format!("put a/1 1 --ttl 1h --if-missing {app}")).await;
    shell.kv(&format!("status {app}")).await;
    let denied = shell.run(&format!("kv put b/1 1 {app}"), 6).await;
    assert_eq!(denied, "error: permission denied: the certificate of app may not write \"b/1\"\n");
    shell.run(&format!("kv put b/1 1 --ttl 1h {app}"), 6).await;
    let leases = authority.client("node-2", &at).call(Request::LeaseList).await.unwrap();
    assert!(matches!(&leases, Response::LeaseList(ids) if ids.len() == 1), "only a/1 has a lease: {leases:?}");
    shell.run(&format!("lock {app} a/lock -- true"), 0).await;
    assert_has(&shell.run(&format!("lock {app} b/lock -- true"), 69).await, "permission denied");

    write("app read,write b/\napp fly\n");
    send(node.id(), Signal::HUP);
    node.prints("keeping the old roles: roles: line 2: the rights are").await;
    assert_has(&shell.run(&serve, 2).await, "roles: line 2: the rights are");
    shell.kv(&format!("get a/1 {app}")).await;
    write("app read,write b/\n");
    send(node.id(), Signal::HUP);
    node.prints("reloaded the roles").await;
    shell.kv(&format!("put b/1 1 {app}")).await;
    shell.run(&format!("kv get a/1 {app}"), 6).await;
}
