//! Certificates and snapshots in files.

use crate::{Exit, Failure, Result, usage};
use proofmark_impl::drive::Tls;
use proofmark_impl::kv::shards::SalvageReport;
use proofmark_impl::kv::{Backup, Client, Copies, salvage};
use std::fs::File;
use std::io::{self, BufReader, Seek, Write};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

#[derive(Clone, clap::Args)]
#[command(next_help_heading = "Mutual TLS")]
pub(crate) struct Certificates {
    /// Certificate of the authority that signs all others (PEM)
    #[arg(long, global = true, value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Own certificate (PEM)
    #[arg(long, global = true, value_name = "FILE")]
    cert: Option<PathBuf>,
    /// Its private key (PEM)
    #[arg(long = "key", global = true, value_name = "FILE")]
    private_key: Option<PathBuf>,
}

impl Certificates {
    pub(crate) fn read(&self) -> Result<Option<Tls>> {
        let pem = |path| read_text(path).map(String::into_bytes).map_err(usage);
        match (&self.cacert, &self.cert, &self.private_key) {
            (None, None, None) => Ok(None),
            (Some(authority), Some(chain), Some(key)) => {
                let tls = Tls::from_pem(&pem(authority)?, &pem(chain)?, &pem(key)?);
                tls.map(Some).map_err(|error| usage(error.to_string()))
            }
            _ => Err(usage("TLS needs all of --cacert, --cert and --key")),
        }
    }

    /// Returns flags that name the same files in any working directory.
    #[cfg(unix)]
    pub(crate) fn flags(&self) -> Vec<std::ffi::OsString> {
        let mut flags = Vec::new();
        for (flag, path) in [("--cacert", &self.cacert), ("--cert", &self.cert), ("--key", &self.private_key)] {
            if let Some(path) = path {
                flags.extend([flag.into(), std::path::absolute(path).unwrap_or_else(|_| path.clone()).into()]);
            }
        }
        flags
    }
}

/// Reads a text file in any supported encoding.
pub(crate) fn read_text(path: &Path) -> std::result::Result<String, String> {
    proofmark_input::read(path).map_err(|error| error.to_string())
}

/// Creates a snapshot file from a cluster. Returns its revision and its number of keys.
pub(crate) async fn save_snapshot(path: &Path, client: &Client) -> Result<(u64, u64)> {
    until_signal(download_snapshot(path, client)).await
}

/// Runs work that writes a temporary file. A signal drops the work before it ends the process, so no file stays behind.
/// Work that is past its last `await` completes instead.
async fn until_signal<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    #[cfg(unix)]
    {
        use crate::signals::{Signals, die_by};
        use nix::sys::signal::Signal::{SIGHUP, SIGINT, SIGTERM};

        let mut signals = Signals::catch([SIGINT, SIGTERM, SIGHUP].map(|signal| signal as i32))?;
        let signal = tokio::select! {
            result = work => return result,
            signal = signals.next() => signal,
        };
        let _ = die_by(signal);
        Err(Failure(Exit::Io, "the snapshot was interrupted".to_owned()))
    }
    #[cfg(not(unix))]
    work.await
}

/// Creates a snapshot file from the directories of stopped nodes. Returns its revision and its number of keys, and for
/// a store with shards what it may lack.
pub(crate) async fn salvage_snapshot(
    path: &Path,
    from: &[PathBuf],
    copies: Copies,
    accepts_missing_shards: bool,
) -> Result<((u64, u64), Option<SalvageReport>)> {
    // Reading can take minutes. A wrong path must show before that, and an interruption must leave no file behind.
    drop(temporary_file(path).map_err(failed(path))?);
    let salvaged = salvage(from, copies).map_err(|error| match Failure::from(error) {
        Failure(Exit::Io, problem) => {
            Failure(Exit::Io, format!("{problem}\n  `--from` needs stopped nodes; leave out a damaged directory"))
        }
        failure => failure,
    })?;
    crate::salvage::warn_of_directories(&salvaged);
    if let Some(report) = &salvaged.report
        && !accepts_missing_shards
    {
        crate::salvage::check_whole(report)?;
    }
    Ok((until_signal(write_snapshot(path, &salvaged.file)).await?, salvaged.report))
}

async fn write_snapshot(path: &Path, contents: &[u8]) -> Result<(u64, u64)> {
    let mut temporary = temporary_file(path).map_err(failed(path))?;
    for part in contents.chunks(1 << 20) {
        temporary.as_file_mut().write_all(part).map_err(failed(path))?;
        tokio::task::yield_now().await;
    }
    finish_snapshot(temporary, path)
}

async fn download_snapshot(path: &Path, client: &Client) -> Result<(u64, u64)> {
    let temporary = temporary_file(path).map_err(failed(path))?;
    let mut file = temporary.as_file();
    let write = |offset, part: &[u8]| {
        let start = if offset == 0 { file.set_len(0).and_then(|()| file.rewind()) } else { Ok(()) };
        // One sync of gigabytes would delay those of a node on the same disk.
        start.and_then(|()| file.write_all(part)).and_then(|()| file.sync_data()).map_err(failed(path))
    };
    client.snapshot_in_parts(write).await?;
    finish_snapshot(temporary, path)
}

/// Verifies a snapshot file, and gives it its name.
fn finish_snapshot(temporary: NamedTempFile, path: &Path) -> Result<(u64, u64)> {
    let mut file = temporary.as_file();
    let summary = file.rewind().and_then(|()| Backup::verify(BufReader::new(file))).map_err(failed(path))?;
    persist(temporary, path).map_err(failed(path))?;
    Ok(summary)
}

/// Creates a file atomically and durably. It replaces none.
pub(crate) fn create(path: &Path, contents: &[u8]) -> Result {
    let mut file = temporary_file(path).map_err(failed(path))?;
    file.as_file_mut().write_all(contents).and_then(|()| persist(file, path)).map_err(failed(path))
}

/// Creates a temporary file beside `path`, with a name that explains it if a kill leaves it behind. The error does not
/// name it, since the user has not.
fn temporary_file(path: &Path) -> io::Result<NamedTempFile> {
    tempfile::Builder::new().prefix("incomplete-").suffix(".tmp").tempfile_in(directory_of(path)).map_err(|error| {
        let cause = error.to_string();
        io::Error::new(error.kind(), cause.split(" at path ").next().unwrap_or(&cause))
    })
}

/// Gives a complete file its name, durably.
fn persist(file: NamedTempFile, path: &Path) -> io::Result<()> {
    file.as_file().sync_all()?;
    file.persist_noclobber(path)?;
    if cfg!(unix) { File::open(directory_of(path))?.sync_all() } else { Ok(()) }
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

pub(crate) fn failed(path: &Path) -> impl Fn(io::Error) -> Failure {
    move |error| Failure(Exit::Io, format!("{}: {error}", path.display()))
}
