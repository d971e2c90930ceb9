//! Mutual TLS.

use crate::cluster::{Cluster, address, assert_has, wait_for, wait_until, without_attempt_timeout};
use crate::connections::scrape;
use crate::process::{Shell, send};
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Hello, Peer, Tls};
use proofmark_impl::kv::{Call, Client, Outcome, Protocol, Request, ServeOptions};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, ExtendedKeyUsagePurpose, IsCa, KeyPair};
use rustix::process::Signal;
use std::time::{Duration, SystemTime};

pub(crate) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(crate) fn new() -> Self {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap())
    }

    /// Returns its own certificate, a new one, and the key of that.
    pub(crate) fn issue(&self, name: &str) -> [String; 3] {
        self.issue_with(name, |_| {})
    }

    fn issue_with(&self, name: &str, change: impl Fn(&mut CertificateParams)) -> [String; 3] {
        let key = KeyPair::generate().unwrap();
        let mut parameters = CertificateParams::new([name.to_owned(), "127.0.0.1".to_owned()]).unwrap();
        change(&mut parameters);
        [self.0.pem(), parameters.signed_by(&key, &self.0).unwrap().pem(), key.serialize_pem()]
    }

    /// Starts nodes with certificates. The cluster's client is `ops`.
    pub(crate) fn cluster(&self, protocol: Protocol, size: u16, change: impl Fn(&mut ServeOptions)) -> Cluster {
        let mut cluster = Cluster::start(protocol, size, |node| {
            node.network.tls = Some(tls(&self.issue(&format!("node-{}", node.id))));
            change(node);
        });
        cluster.client = self.client("ops", cluster.nodes[&1].address());
        cluster
    }

    pub(crate) fn client(&self, name: &str, address: &str) -> Client {
        let mut options = without_attempt_timeout();
        options.tls = Some(tls(&self.issue(name)));
        Client::new([address], options)
    }

    pub(crate) async fn connect(&self, name: &str, address: &str) -> std::io::Result<Connection<Call, Outcome>> {
        Connection::open(address, Some(&tls(&self.issue(name))), None).await
    }
}

pub(crate) fn tls([authority, certificate, key]: &[String; 3]) -> Tls {
    Tls::from_pem(authority.as_bytes(), certificate.as_bytes(), key.as_bytes()).unwrap()
}

/// Writes certificates to files whose names end with `suffix`, and returns the flags for them.
pub(crate) fn save(shell: &Shell, suffix: &str, files: &[String; 3]) -> String {
    let flags = ["cacert", "cert", "key"].into_iter().zip(files).map(|(flag, contents)| {
        std::fs::write(shell.path(format!("{flag}-{suffix}")), contents).unwrap();
        format!("--{flag} {flag}-{suffix}")
    });
    flags.collect::<Vec<_>>().join(" ")
}

with_each_protocol!(both_sides_need_a_certificate_of_the_authority);
async fn both_sides_need_a_certificate_of_the_authority(protocol: Protocol) {
    let authority = Authority::new();
    let cluster = authority.cluster(protocol, 3, |_| {});
    assert_eq!(cluster.client.put("a", vec![1; 100_000]).await, Ok(2));
    let open = async |tls: Option<Tls>| {
        let opened = Connection::<Call, Outcome>::open(cluster.nodes[&1].address(), tls.as_ref(), None).await;
        opened.err().unwrap().to_string()
    };
    let ([ours, certificate, key], [theirs, forged, forged_key]) =
        (authority.issue("client"), Authority::new().issue("client"));
    assert_has(&open(Some(tls(&[theirs, certificate, key]))).await, "invalid peer certificate");
    // The node's alert can be overtaken by the end of the connection.
    let forged = tls(&[ours, forged, forged_key]);
    wait_until(async || open(Some(forged.clone())).await.contains("alert")).await;
    wait_until(async || open(None).await.contains("the other side uses TLS")).await;
}

with_each_protocol!(only_a_node_s_certificate_makes_a_peer);
async fn only_a_node_s_certificate_makes_a_peer(protocol: Protocol) {
    let authority = Authority::new();
    let cluster = authority.cluster(protocol, 1, |_| {});
    cluster.leader().await;
    let peer = Peer { from: NodeId(2), to: NodeId(1), address: address(), incarnation: None };
    let hello = Hello::new(cluster.client.cluster_id(), Some(peer)).with_protocol(protocol.name());
    let greet = async |name| hello.probe(cluster.nodes[&1].address(), Some(&tls(&authority.issue(name)))).await;
    assert!(greet("node-2").await.is_ok());
    for name in ["client", "node-3"] {
        assert_has(&greet(name).await.unwrap_err(), "must have the DNS name node-2");
    }
}

with_each_protocol!(certificates_can_have_any_encoding_and_line_ending);
async fn certificates_can_have_any_encoding_and_line_ending(protocol: Protocol) {
    let authority = Authority::new();
    let cluster = authority.cluster(protocol, 1, |_| {});
    let shell = cluster.shell();
    let [ca, certificate, key] = authority.issue("client");
    let utf16 = format!("\u{feff}{ca}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let titled = format!("Title\n\n{certificate}").replace('\n', "\r\n").into_bytes();
    for (name, bytes) in [("ca", utf16), ("cert", titled), ("key", format!("\u{feff}{key}").into_bytes())] {
        std::fs::write(shell.path(name), bytes).unwrap();
    }
    assert_eq!(shell.kv("put a 1 --cacert ca --cert cert --key key").await, "ok, revision 2\n");
    assert_has(
        &shell.run("kv get a --cacert ca --cert ca --key key", 2).await,
        "the private key with this certificate",
    );
}

/// Makes a certificate valid from and until these numbers of hours after now.
fn valid(from: i32, until: i32) -> impl Fn(&mut CertificateParams) {
    let after = |hours: i32| {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs();
        rcgen::date_time_ymd(1970, 1, 1) + Duration::from_secs(now.strict_add_signed(i64::from(hours) * 3_600))
    };
    move |parameters| (parameters.not_before, parameters.not_after) = (after(from), after(until))
}

#[tokio::test]
async fn a_node_refuses_a_certificate_that_cannot_work_and_warns_of_one_that_may() {
    let (authority, shell) = (Authority::new(), Shell::new(&[]));
    let issue = |change: &dyn Fn(&mut CertificateParams)| authority.issue_with("node-1", change);
    let only =
        |usage: ExtendedKeyUsagePurpose| issue(&|parameters| parameters.extended_key_usages = vec![usage.clone()]);
    let [_, foreign, foreign_key] = Authority::new().issue("node-1");
    // The greatest number of nodes with which it starts.
    let cases = [
        (issue(&valid(-2, -1)), 0, "has expired by this machine's clock (it was valid until 20"),
        (issue(&|parameters| parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained)), 0, "CA:FALSE"),
        (only(ExtendedKeyUsagePurpose::ClientAuth), 0, "lacks serverAuth"),
        (only(ExtendedKeyUsagePurpose::ServerAuth), 1, "lacks clientAuth"),
        (issue(&|parameters| parameters.subject_alt_names.truncate(1)), 1, "not valid for 127.0.0.1"),
        (issue(&valid(1, 9_000)), 2, "not valid yet"),
        ([authority.0.pem(), foreign, foreign_key], 2, "another authority has signed it"),
        (issue(&valid(-1, 29 * 24 + 12)), 2, "expires in 29 days"),
    ];
    for (index, (files, most, cause)) in cases.iter().enumerate() {
        let flags = format!("{} --data-dir data-{index}", save(&shell, "node", files));
        let alone = format!("serve --id 1 {flags} --peers 1={}", address());
        let lines = [alone.clone(), format!("{alone},2={}", address())];
        if let Some(too_many) = lines.get(*most) {
            assert_has(&shell.run(too_many, 2).await, cause);
            assert!(!shell.path(format!("data-{index}")).exists());
        }
        if let Some(allowed) = lines[..*most].last() {
            let node = shell.start(allowed);
            node.prints("listening on").await;
            node.prints(cause).await;
        }
    }
}

#[test]
fn an_intermediate_certificate_completes_the_chain_and_can_expire_first() {
    let authority = Authority::new();
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name.push(rcgen::DnType::CommonName, "intermediate");
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    parameters.not_after = rcgen::date_time_ymd(3_000, 1, 1);
    let expiry = SystemTime::from(parameters.not_after);
    let between =
        Authority(CertifiedIssuer::signed_by(parameters, KeyPair::generate().unwrap(), &authority.0).unwrap());
    let [intermediate, own, key] = between.issue("node-1");
    let problems = |tls: &Tls| tls.check_own("127.0.0.1:1", true).unwrap();
    assert_has(
        &problems(&tls(&[authority.0.pem(), own.clone(), key.clone()]))[0],
        "intermediate certificate is missing",
    );
    let complete = tls(&[authority.0.pem(), own + &intermediate, key]);
    assert_eq!((problems(&complete), complete.certificate().expiry()), (Vec::new(), Some(expiry)));
}

#[tokio::test]
async fn sighup_replaces_the_authority_for_peers_and_clients_and_keeps_it_after_a_mistake() {
    let (at, metrics) = ([address(), address()], address());
    let (old, new, shell) = (Authority::new(), Authority::new(), Shell::new(&at));
    let serve = |id: usize, authority: &Authority| {
        let flags = save(&shell, &format!("node-{id}"), &authority.issue(&format!("node-{id}")));
        format!("serve --id {id} --peers 1={},2={} --election-timeout 400ms {flags}", at[0], at[1])
    };
    let open = async |authority: &Authority| authority.connect("client", &at[0]).await;
    let node = shell.start(&format!("{} --metrics {metrics}", serve(1, &old)));
    let earlier = wait_for(async || open(&old).await.ok()).await;

    let ([_, foreign, foreign_key], [ca, _, key]) = (new.issue("node-1"), old.issue("node-1"));
    let mistakes = [
        ([ca.clone(), String::new(), key.clone()], "cannot use the certificate"),
        ([ca.clone(), foreign.clone(), key], "cannot use the private key with this certificate"),
        ([ca, foreign, foreign_key], "peers and clients with this node's CA certificate will reject"),
        (old.issue("node-2"), "the certificate of node 1 must have the DNS name node-1"),
        (old.issue_with("node-1", valid(-2, -1)), "the certificate has expired"),
        (old.issue_with("node-1", valid(1, 2)), "the certificate is not valid yet"),
    ];
    for (files, cause) in &mistakes {
        save(&shell, "node-1", files);
        send(node.id(), Signal::HUP);
        node.prints(&format!("SIGHUP: keeping the old certificates: {cause}")).await;
        assert_eq!(open(&old).await.unwrap().certificate_expiry(), earlier.certificate_expiry());
    }

    save(&shell, "node-1", &new.issue_with("node-1", valid(-1, 36)));
    send(node.id(), Signal::HUP);
    node.prints("the certificate expires in 1 day").await;
    assert!(open(&old).await.is_err());
    assert!(matches!(earlier.call(Request::Status.into()).await, Ok(Ok(Ok(_)))));
    let expiry = open(&new).await.unwrap().certificate_expiry().unwrap();
    let (seconds, page) = (expiry.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs(), scrape(&metrics).await);
    assert_has(&page, &format!("proofmark_certificate_expiry_timestamp_seconds {seconds}\n"));
    assert_has(&page, "proofmark_reload_failures_total 6\n");
    // A write needs the connections between the nodes in both directions.
    let _peer = shell.start(&serve(2, &new));
    let flags = save(&shell, "client", &new.issue("client"));
    shell.kv(&format!("put a 1 {flags}")).await;
    let status = wait_for(async || {
        let mut command = shell.start(&format!("kv status --format json {flags}"));
        (command.exit().await == Some(0)).then(|| command.output())
    })
    .await;
    assert_has(&status, &format!(r#""certificate_expiry":"{}""#, humantime::format_rfc3339_seconds(expiry)));
    assert_has(&status, "warning: node 1: the certificate expires in 1 day");
    assert!(!status.contains("node 2"), "{status}");
}

#[tokio::test]
async fn sighup_stops_neither_a_local_cluster_nor_its_node() {
    let (shell, port) = Shell::with_ports();
    let line = format!("serve --cluster 1 --port {port} --election-timeout 100ms");
    let mut cluster = shell.start_with(Shell::with_default_signals(), &line);
    let output = cluster.prints("The cluster is ready").await;
    send(output.split_once("process ").unwrap().1.split_once(',').unwrap().0.parse().unwrap(), Signal::HUP);
    send(cluster.id(), Signal::HUP);
    cluster.prints("SIGHUP: a local cluster has no certificates").await;
    let log = shell.path("proofmark-data/node-1.log");
    wait_until(async || std::fs::read_to_string(&log).unwrap().contains("SIGHUP: the node has no certificates")).await;
    shell.kv("put a 1").await;
    assert_eq!(cluster.stop(Signal::TERM).await, Some(0));
}
