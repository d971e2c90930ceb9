//! The contents of a certificate: its names, its validity and its uses.

use proofmark_core::NodeId;
use std::time::{Duration, SystemTime};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, ServerName, SignatureVerificationAlgorithm, TrustAnchor, UnixTime,
};
use webpki::{EndEntityCert, Error, KeyUsage};

/// The certificate of one side of a connection, followed by those of its intermediate authorities.
#[derive(Clone, Debug)]
pub struct Certificate(Vec<CertificateDer<'static>>);

impl Certificate {
    /// Returns `None` for an empty chain.
    pub(super) fn new(chain: &[CertificateDer<'static>]) -> Option<Self> {
        (!chain.is_empty()).then(|| Self(chain.to_vec()))
    }

    /// Returns its DNS names, in lower case.
    pub fn names(&self) -> Vec<String> {
        let parsed = EndEntityCert::try_from(&self.0[0]);
        parsed.map_or_default(|parsed| parsed.valid_dns_names().map(str::to_ascii_lowercase).collect())
    }

    /// Returns the time at which the first certificate of the chain to expire does so.
    pub fn expiry(&self) -> Option<SystemTime> {
        // webpki has no accessor for this time, but names it in the error for a certificate that has expired.
        let never = UnixTime::since_unix_epoch(Duration::from_secs(u64::MAX));
        let times = self.0.iter().filter_map(|der| match check_alone(der, never, KeyUsage::server_auth()) {
            Err(Error::CertExpired { not_after, .. }) => Some(not_after.as_secs()),
            _ => None,
        });
        SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(times.min()?))
    }

    /// Returns whether it is valid for the host in `host:port`.
    pub fn has_host(&self, address: &str) -> bool {
        self.has_name(host(address))
    }

    pub(super) fn check_node(&self, node: NodeId) -> Result<(), String> {
        let name = format!("node-{node}");
        if self.has_name(&name) {
            Ok(())
        } else {
            Err(format!("the certificate of node {node} must have the DNS name {name}"))
        }
    }

    /// See [`Tls::check_own`](super::Tls::check_own).
    pub(super) fn check_own(
        &self,
        roots: &[TrustAnchor<'_>],
        algorithms: &[&dyn SignatureVerificationAlgorithm],
        address: &str,
        has_peers: bool,
    ) -> Result<Vec<String>, String> {
        let (own, mut time, mut warnings) = (&self.0[0], UnixTime::now(), Vec::new());
        if let Err(Error::CertNotValidYet { not_before, .. }) = check_alone(own, time, KeyUsage::server_auth()) {
            warnings.push("the certificate is not valid yet by this machine's clock".to_owned());
            time = not_before;
        }
        check_alone(own, time, KeyUsage::server_auth()).map_err(|error| describe(&error, "serverAuth"))?;
        // A single node connects to no peer, and its clients may know it by another name.
        let mut needed_by_peers = Vec::new();
        if let Err(error) = check_alone(own, time, KeyUsage::client_auth()) {
            needed_by_peers
                .push(format!("{}, which a node needs to connect to others", describe(&error, "clientAuth")));
        }
        if !self.has_host(address) {
            needed_by_peers.push(format!(
                "the certificate is not valid for {}, the host of this node; add it to the subjectAltName",
                host(address)
            ));
        }
        if has_peers && !needed_by_peers.is_empty() {
            return Err(needed_by_peers.join("; "));
        }
        warnings.append(&mut needed_by_peers);
        // The others may trust authorities that this node does not.
        let verified = EndEntityCert::try_from(own).and_then(|own| {
            own.verify_for_usage(algorithms, roots, &self.0[1..], time, KeyUsage::server_auth(), None, None).map(drop)
        });
        warnings.extend(verified.err().map(|error| {
            let cause = match error {
                Error::UnknownIssuer | Error::InvalidSignatureForPublicKey => {
                    "another authority has signed it, or an intermediate certificate is missing".to_owned()
                }
                Error::CertExpired { .. } => "an intermediate certificate has expired".to_owned(),
                Error::CertNotValidYet { .. } => "an intermediate certificate is not valid yet".to_owned(),
                error => error.to_string(),
            };
            format!("peers and clients with this node's CA certificate will reject its certificate: {cause}")
        }));
        Ok(warnings)
    }

    fn has_name(&self, name: &str) -> bool {
        let (Ok(parsed), Ok(name)) = (EndEntityCert::try_from(&self.0[0]), ServerName::try_from(name)) else {
            return false;
        };
        parsed.verify_is_valid_for_subject_name(&name).is_ok()
    }
}

/// Returns the host in `host:port`, without the brackets of an IPv6 address.
pub(super) fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

/// Checks all that does not depend on the issuer: the validity, the basic constraints and the extended key usage.
fn check_alone(der: &CertificateDer<'_>, time: UnixTime, usage: KeyUsage) -> Result<(), Error> {
    match EndEntityCert::try_from(der)?.verify_for_usage(&[], &[], &[], time, usage, None, None) {
        Ok(_) | Err(Error::UnknownIssuer) => Ok(()),
        Err(error) => Err(error),
    }
}

fn describe(error: &Error, usage: &str) -> String {
    match error {
        Error::CertExpired { .. } => "the certificate has expired by this machine's clock".to_owned(),
        Error::CaUsedAsEndEntity => {
            "the certificate is that of an authority; a node's needs basicConstraints=CA:FALSE".to_owned()
        }
        Error::RequiredEkuNotFoundContext(_) => format!("the extendedKeyUsage of the certificate lacks {usage}"),
        error => format!("the certificate is invalid: {error}"),
    }
}
