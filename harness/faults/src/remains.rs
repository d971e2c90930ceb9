//! Saves the logs and the directories that the hosts of a run leave behind.

use crate::record::{HostLog, seconds};
use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};

/// Creates a new directory below `parent`, and returns it. Its name is `name`, with a number if that is taken.
pub(crate) fn create_directory(parent: &Path, name: &str) -> io::Result<PathBuf> {
    fs::create_dir_all(parent)?;
    let mut directory = parent.join(name);
    let mut number = 1;
    while let Err(error) = fs::create_dir(&directory) {
        if error.kind() != ErrorKind::AlreadyExists {
            return Err(error);
        }
        number += 1;
        directory = parent.join(format!("{name}.{number}"));
    }
    Ok(directory)
}

/// Writes `logs/HOST.log` for each host that has logged anything. Each line begins with its time in the run.
pub(crate) fn save_logs(logs: &[HostLog], directory: &Path) -> io::Result<()> {
    let directory = directory.join("logs");
    fs::create_dir_all(&directory)?;
    for HostLog { host, lines, omitted, omitted_after } in logs.iter().filter(|log| !log.lines.is_empty()) {
        let mut file = BufWriter::new(File::create(directory.join(format!("{host}.log")))?);
        for (index, (at, text)) in lines.iter().enumerate() {
            if *omitted > 0 && index == *omitted_after {
                writeln!(file, "(The log is full, so {omitted} lines are left out here.)")?;
            }
            writeln!(file, "{:>10}  {text}", seconds(*at))?;
        }
        file.flush()?;
    }
    Ok(())
}

/// Copies the directories of a run's nodes to `nodes`.
pub(crate) fn save_directories(root: &Path, directory: &Path) -> io::Result<()> {
    copy(root, &directory.join("nodes"))
}

/// Copies directories, files and links. Sockets and pipes have no contents, and are left out.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (kind, target) = (entry.file_type()?, to.join(entry.file_name()));
        if kind.is_dir() {
            copy(&entry.path(), &target)?;
        } else if kind.is_file() {
            fs::copy(entry.path(), target)?;
        } else if kind.is_symlink() {
            std::os::unix::fs::symlink(fs::read_link(entry.path())?, target)?;
        }
    }
    Ok(())
}
