//! Keeps the certificates and the roles of a node up to date: it reads them again on SIGHUP, and warns of expiry.

use super::roles;
use crate::certificates::{DAY, Owner, date, warning};
use crate::files::Certificates;
use crate::{Failure, Result, note, usage};
use proofmark_impl::drive::Tls;
use proofmark_impl::kv::{Roles, ServeOptions};
use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

/// The files, and the values that the running node shares.
struct Reloader {
    owner: Owner,
    certificates: Option<(Certificates, Tls)>,
    roles: Option<(PathBuf, Roles)>,
}

/// The arrivals of SIGHUP. From their creation on, it no longer ends the process.
pub(crate) struct Hangups(#[cfg(unix)] tokio::signal::unix::Signal);

/// Checks the node's certificate, and starts the task that reloads. The log and the metrics must have been started.
pub(super) fn start(mut hangups: Hangups, files: &Certificates, roles: Option<PathBuf>, node: &ServeOptions) -> Result {
    let reloader = Arc::new(Reloader {
        owner: Owner::new(node),
        certificates: node.network.tls.clone().map(|tls| (files.clone(), tls)),
        roles: roles.zip(node.roles.clone()),
    });
    check_certificate(node)?;
    if reloader.certificates.is_some() {
        metrics::counter!(FAILURES).increment(0);
    }
    tokio::spawn(async move {
        loop {
            reloader.report_expiry();
            if tokio::time::timeout(DAY, hangups.next()).await.is_ok() {
                // A slow disk must not stop the node.
                let reloader = reloader.clone();
                let _ = tokio::task::spawn_blocking(move || reloader.reload()).await;
            }
        }
    });
    Ok(())
}

/// Fails if the node cannot work with its certificate, and logs lesser problems.
pub(super) fn check_certificate(node: &ServeOptions) -> Result {
    let Some(tls) = &node.network.tls else { return Ok(()) };
    for problem in Owner::new(node).check(tls).map_err(|problem| usage(format!("--cert: {problem}")))? {
        tracing::warn!("--cert: {problem}");
    }
    Ok(())
}

impl Reloader {
    fn reload(&self) {
        let report = |what: &str, result: std::result::Result<String, String>| match result {
            Ok(details) => tracing::info!("SIGHUP: reloaded the {what}{details}"),
            Err(problem) => {
                metrics::counter!(FAILURES).increment(1);
                tracing::error!("SIGHUP: keeping the old {what}: {problem}");
            }
        };
        let Some((files, tls)) = &self.certificates else {
            return tracing::info!("SIGHUP: the node has no certificates or roles to reload");
        };
        report("certificates", self.reload_certificates(files, tls));
        if let Some((path, current)) = &self.roles {
            report("roles", roles::read(path).map(|new| current.replace(&new)).map(|()| String::new()));
        }
    }

    fn reload_certificates(&self, files: &Certificates, current: &Tls) -> std::result::Result<String, String> {
        let new = files.read().map_err(|Failure(_, problem)| problem)?.ok_or("there are no files")?;
        // At a start, a doubtful certificate is better than none. Here, the old one is better, unless it has expired.
        let problems = self.owner.check(&new)?;
        if let Ok(known) = self.owner.check(current)
            && let Some(problem) = problems.into_iter().find(|problem| !known.contains(problem))
        {
            return Err(problem);
        }
        current.replace(&new);
        Ok(new.certificate().expiry().map_or_default(|expiry| format!(", valid until {}", date(expiry))))
    }

    fn report_expiry(&self) {
        let Some(expiry) = self.certificates.as_ref().and_then(|(_, tls)| tls.certificate().expiry()) else { return };
        let seconds = expiry.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        metrics::gauge!("proofmark_certificate_expiry_timestamp_seconds").set(seconds);
        if let Some(warning) = warning(expiry) {
            tracing::warn!("{warning}; replace it, and send SIGHUP");
        }
    }
}

impl Hangups {
    pub(crate) fn catch() -> io::Result<Self> {
        Ok(Self(
            #[cfg(unix)]
            tokio::signal::unix::signal(tokio::signal::unix::SignalKind::hangup())?,
        ))
    }

    /// Waits until the terminal of a local cluster is closed. Any other SIGHUP leaves the cluster running.
    pub(crate) async fn until_terminal_closes(mut self) {
        let had_terminal = io::stderr().is_terminal();
        loop {
            self.next().await;
            if had_terminal && !io::stderr().is_terminal() {
                return;
            }
            note("SIGHUP: a local cluster has no certificates or roles to reload");
        }
    }

    async fn next(&mut self) {
        #[cfg(unix)]
        if self.0.recv().await.is_some() {
            return;
        }
        std::future::pending::<()>().await;
    }
}

const FAILURES: &str = "proofmark_reload_failures_total";
