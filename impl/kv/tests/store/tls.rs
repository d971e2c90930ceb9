//! Mutual TLS.

use crate::cluster::{Cluster, assert_has, patient, wait_until};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Hello, Peer, Tls};
use proofmark_impl::kv::{Call, Client, Outcome, Protocol};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};

pub(crate) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(crate) fn new() -> Self {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap())
    }

    /// Returns its own certificate, a new one, and the key of that.
    pub(crate) fn issue(&self, name: &str) -> [String; 3] {
        let key = KeyPair::generate().unwrap();
        let parameters = CertificateParams::new([name.to_owned(), "127.0.0.1".to_owned()]).unwrap();
        [self.0.pem(), parameters.signed_by(&key, &self.0).unwrap().pem(), key.serialize_pem()]
    }

    fn cluster(&self, protocol: Protocol, size: u16) -> Cluster {
        let mut cluster = Cluster::start(protocol, size, |node| {
            node.network.tls = Some(tls(&self.issue(&format!("node-{}", node.id))));
        });
        let mut options = patient();
        options.tls = Some(tls(&self.issue("client")));
        cluster.client = Client::new([cluster.node(1).address()], options);
        cluster
    }
}

pub(crate) fn tls([authority, certificate, key]: &[String; 3]) -> Tls {
    Tls::from_pem(authority.as_bytes(), certificate.as_bytes(), key.as_bytes()).unwrap()
}

with_each_protocol!(both_sides_need_a_certificate_of_the_authority);
async fn both_sides_need_a_certificate_of_the_authority(protocol: Protocol) {
    let authority = Authority::new();
    let cluster = authority.cluster(protocol, 3);
    assert_eq!(cluster.client.put("a", vec![1; 100_000]).await, Ok(2));
    let open = async |tls: Option<Tls>| {
        Connection::<Call, Outcome>::open(cluster.nodes[&1].address(), tls.as_ref(), None)
            .await
            .err()
            .unwrap()
            .to_string()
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
    let cluster = authority.cluster(protocol, 1);
    cluster.leader().await;
    let peer = Peer { from: NodeId(2), to: NodeId(1), address: crate::cluster::address(), incarnation: None };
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
    let cluster = authority.cluster(protocol, 1);
    let shell = Shell::new(&[cluster.nodes[&1].address().to_owned()]);
    let [ca, certificate, key] = authority.issue("client");
    let utf16 = format!("\u{feff}{ca}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let titled = format!("Title\n\n{certificate}").replace('\n', "\r\n").into_bytes();
    for (name, bytes) in [("ca", utf16), ("cert", titled), ("key", format!("\u{feff}{key}").into_bytes())] {
        std::fs::write(shell.directory.path().join(name), bytes).unwrap();
    }
    assert_eq!(shell.kv("put a 1 --cacert ca --cert cert --key key").await, "ok, revision 2\n");
    assert_has(
        &shell.run("kv get a --cacert ca --cert ca --key key", 2).await,
        "the private key with this certificate",
    );
}
