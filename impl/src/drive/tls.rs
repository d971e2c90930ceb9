//! Mutual TLS.

use super::host::Stream;
use super::wire::invalid;
use proofmark_core::NodeId;
use std::fmt::{self, Display};
use std::io;
use std::sync::Arc;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The certificates of a node or a client. Both sides of a connection must present one that the authority has signed.
///
/// The certificate of node 1 must be valid for the host in its address, and for the DNS name `node-1`. So a client
/// cannot act as a node, nor one node as another.
#[derive(Clone)]
pub struct Tls {
    acceptor: TlsAcceptor,
    connector: TlsConnector,
    certificate: Certificate,
}

/// The certificate of one side of a connection.
#[derive(Clone)]
pub(super) struct Certificate(CertificateDer<'static>);

impl Tls {
    /// Reads the authority's certificates, one's own certificate chain and its private key, all in PEM format.
    ///
    /// # Errors
    /// If one of them cannot be read, or the key is not that of the certificate.
    pub fn from_pem(authority: &[u8], chain: &[u8], key: &[u8]) -> io::Result<Self> {
        let mut roots = RootCertStore::empty();
        for root in certificates(authority, "the CA certificate")? {
            roots.add(root).map_err(unusable("the CA certificate"))?;
        }
        let chain = certificates(chain, "the certificate")?;
        let key = PrivateKeyDer::from_pem_slice(key).map_err(unusable("the private key"))?;
        #[expect(deprecated, reason = "ring has no post-quantum algorithms, but the other provider is slow to build")]
        let (roots, provider) = (Arc::new(roots), Arc::new(rustls::crypto::ring::default_provider()));
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone()).build();
        let verifier = verifier.map_err(unusable("the CA certificate"))?;
        let server = ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .and_then(|config| {
                config.with_client_cert_verifier(verifier).with_single_cert(chain.clone(), key.clone_key())
            })
            .map_err(unusable("the private key with this certificate"))?;
        let certificate = Certificate(chain[0].clone());
        let client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|config| config.with_root_certificates(roots).with_client_auth_cert(chain, key))
            .map_err(unusable("the private key with this certificate"))?;
        Ok(Self { acceptor: Arc::new(server).into(), connector: Arc::new(client).into(), certificate })
    }

    /// Checks that the certificate is that of a node.
    ///
    /// # Errors
    /// The name that it lacks.
    pub fn check_node(&self, node: NodeId) -> Result<(), String> {
        self.certificate.check_node(node)
    }

    pub(super) async fn connect(&self, address: &str, stream: Box<dyn Stream>) -> io::Result<Box<dyn Stream>> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
        let name = ServerName::try_from(host.to_owned()).map_err(unusable("the host name"))?;
        Ok(Box::new(self.connector.connect(name, stream).await.map_err(|error| failed(&error))?))
    }

    pub(super) async fn accept(&self, stream: Box<dyn Stream>) -> io::Result<(Box<dyn Stream>, Certificate)> {
        let stream = self.acceptor.accept(stream).await.map_err(|error| failed(&error))?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
        Ok((Box::new(stream), Certificate(certificate.ok_or_else(|| invalid("no certificate"))?)))
    }
}

impl Certificate {
    pub(super) fn check_node(&self, node: NodeId) -> Result<(), String> {
        let name = ServerName::try_from(format!("node-{node}")).map_err(|error| error.to_string())?;
        ParsedCertificate::try_from(&self.0)
            .and_then(|parsed| rustls::client::verify_server_name(&parsed, &name))
            .map_err(|_| format!("the certificate of node {node} must have the DNS name node-{node}"))
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").finish_non_exhaustive()
    }
}

fn certificates(pem: &[u8], name: &str) -> io::Result<Vec<CertificateDer<'static>>> {
    let all: Vec<_> = CertificateDer::pem_slice_iter(pem).collect::<Result<_, _>>().map_err(unusable(name))?;
    if all.is_empty() { Err(unusable(name)("it has no PEM section CERTIFICATE")) } else { Ok(all) }
}

fn unusable<E: Display>(name: &str) -> impl Fn(E) -> io::Error {
    move |error| invalid(format!("cannot use {name}: {error}"))
}

fn failed(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("TLS handshake failed: {error}"))
}
