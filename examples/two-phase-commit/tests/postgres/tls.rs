//! The resource works over TLS, and never falls back to plain text.

use super::{TOTAL, config, deposit, refusal, server, still_waits, until_sessions};
use proofmark_impl::coordinator::Resource;
use proofmark_impl::coordinator::postgres::Postgres;
use proofmark_impl::coordinator::postgres::tokio_postgres::Config;
use proofmark_test_support::Process;
use rustls::crypto::ring;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use std::fs;
use std::process::Command;
use tempfile::TempDir;
use tokio_postgres_rustls::MakeRustlsConnect;

#[tokio::test]
async fn a_resource_with_tls_requires_it() {
    let Some(server) = server() else { return };
    let directory = TempDir::new().unwrap();
    Process::start(Command::new("openssl").args(SELF_SIGN.split_whitespace()), directory.path()).finish();
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(directory.path().join("server.crt")).unwrap()).unwrap();

    let database = connect(config(&server).options("-c lock_timeout=1h").clone(), roots);
    let error = refusal(database.prepared().await);
    assert!(error.to_string().contains("server does not support TLS"), "{error}");

    for file in ["server.crt", "server.key"] {
        server.write(&format!("data/{file}"), &fs::read_to_string(directory.path().join(file)).unwrap());
    }
    server.execute("ALTER SYSTEM SET ssl = on");
    server.crash();
    server.start();
    connect(config(&server), RootCertStore::empty()).prepared().await.unwrap_err();

    // The request that cancels a dropped call needs TLS too.
    database.prepare("encrypted", deposit(1)).await.unwrap();
    let waits = "wait_event_type = 'Lock' AND pid IN (SELECT pid FROM pg_stat_ssl WHERE ssl)";
    still_waits(database.prepare("dropped", deposit(10)), until_sessions(&server, waits, 1)).await;
    until_sessions(&server, waits, 0).await;
    database.commit("encrypted").await.unwrap();
    assert_eq!(server.query(TOTAL), [1]);
}

fn connect(config: Config, roots: RootCertStore) -> Postgres {
    #[expect(deprecated, reason = "ring has no post-quantum algorithms, but the other provider is slow to build")]
    let builder = ClientConfig::builder_with_provider(ring::default_provider().into());
    let builder = builder.with_safe_default_protocol_versions().unwrap();
    let tls = builder.with_root_certificates(roots).with_no_client_auth();
    Postgres::with_tls(config, MakeRustlsConnect::new(tls))
}

const SELF_SIGN: &str = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -keyout server.key -out server.crt";
