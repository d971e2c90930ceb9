//! The error of a test that cannot be run.

use crate::record::HostLog;
use crate::remains;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};
use tempfile::TempDir;

/// Error for a test that cannot be read or run. Its text says what is wrong, and may have several lines.
#[derive(Clone)]
pub struct Error {
    text: String,
    remains: Option<Arc<Remains>>,
}

/// The logs and the directories of a run that has ended with an error.
struct Remains {
    logs: Vec<HostLog>,
    directory: TempDir,
}

impl Error {
    /// Saves the hosts' logs as [`Run::save`](crate::Run::save) does, and with `has_directories` the nodes'
    /// directories. Returns the new directory, or `None` if the error has not ended a run.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn save(&self, parent: &Path, name: &str, has_directories: bool) -> io::Result<Option<PathBuf>> {
        let Some(Remains { logs, directory: root }) = self.remains.as_deref() else { return Ok(None) };
        let directory = remains::create_directory(parent, name)?;
        remains::save_logs(logs, &directory)?;
        if has_directories {
            remains::save_directories(root.path(), &directory)?;
        }
        Ok(Some(directory))
    }

    pub(crate) fn new(text: impl fmt::Display) -> Self {
        Self { text: text.to_string(), remains: None }
    }

    pub(crate) fn with_remains(self, logs: Vec<HostLog>, directory: TempDir) -> Self {
        Self { remains: Some(Arc::new(Remains { logs, directory })), ..self }
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::new(error)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Error").field(&self.text).finish()
    }
}

/// Compares the texts.
impl PartialEq for Error {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Error {}

impl std::error::Error for Error {}
