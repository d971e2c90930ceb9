//! Mutual TLS.

use super::Certificate;
use super::certificate::host;
use super::host::Stream;
use super::wire::invalid;
use parking_lot::Mutex;
use proofmark_core::NodeId;
use std::fmt::{self, Display};
use std::io;
use std::sync::Arc;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The certificates of a node or a client. Both sides of a connection must present one that the authority has signed.
///
/// The certificate of node 1 must be valid for the host in its address, and for the DNS name `node-1`. So a client
/// cannot act as a node, nor one node as another.
#[derive(Clone)]
pub struct Tls(Arc<Mutex<Arc<Loaded>>>);

struct Loaded {
    acceptor: TlsAcceptor,
    connector: TlsConnector,
    certificate: Certificate,
    roots: Arc<RootCertStore>,
}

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
        let certificate = Certificate::new(&chain).ok_or_else(no_certificate)?;
        let client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|config| config.with_root_certificates(roots.clone()).with_client_auth_cert(chain, key))
            .map_err(unusable("the private key with this certificate"))?;
        let (acceptor, connector) = (Arc::new(server).into(), Arc::new(client).into());
        Ok(Self(Arc::new(Mutex::new(Arc::new(Loaded { acceptor, connector, certificate, roots })))))
    }

    /// Replaces the certificates in all clones. New connections use them; open ones stay as they are.
    pub fn replace(&self, other: &Self) {
        let loaded = other.loaded();
        *self.0.lock() = loaded;
    }

    /// Checks that the certificate is that of a node.
    ///
    /// # Errors
    /// The name that it lacks.
    pub fn check_node(&self, node: NodeId) -> Result<(), String> {
        self.loaded().certificate.check_node(node)
    }

    /// Checks the certificate of the node at `address` as its peers and clients will. Returns the problems with which
    /// the node can work in some setups, or later.
    ///
    /// # Errors
    /// A problem with which it cannot work.
    #[doc(hidden)]
    pub fn check_own(&self, address: &str, has_peers: bool) -> Result<Vec<String>, String> {
        let Loaded { connector, certificate, roots, .. } = &*self.loaded();
        let algorithms = connector.config().crypto_provider().signature_verification_algorithms.all;
        certificate.check_own(&roots.roots, algorithms, address, has_peers)
    }

    /// Returns one's own certificate.
    #[doc(hidden)]
    pub fn certificate(&self) -> Certificate {
        self.loaded().certificate.clone()
    }

    /// Takes the client's side of a handshake, and returns the other side's certificate.
    ///
    /// # Errors
    /// If the handshake fails.
    #[doc(hidden)]
    pub async fn connect(&self, address: &str, stream: Box<dyn Stream>) -> io::Result<(Box<dyn Stream>, Certificate)> {
        let name = ServerName::try_from(host(address).to_owned()).map_err(unusable("the host name"))?;
        let stream = self.loaded().connector.connect(name, stream).await.map_err(|error| failed(&error))?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(Certificate::new);
        Ok((Box::new(stream), certificate.ok_or_else(no_certificate)?))
    }

    /// Takes the server's side of a handshake, and returns the other side's certificate.
    ///
    /// # Errors
    /// If the handshake fails.
    #[doc(hidden)]
    pub async fn accept(&self, stream: Box<dyn Stream>) -> io::Result<(Box<dyn Stream>, Certificate)> {
        let stream = self.loaded().acceptor.accept(stream).await.map_err(|error| failed(&error))?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(Certificate::new);
        Ok((Box::new(stream), certificate.ok_or_else(no_certificate)?))
    }

    fn loaded(&self) -> Arc<Loaded> {
        self.0.lock().clone()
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

fn no_certificate() -> io::Error {
    invalid("no certificate")
}

fn failed(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("TLS handshake failed: {error}"))
}
