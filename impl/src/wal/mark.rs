//! Tells the files that the log has written from a copy of them, which may lack synced frames.
//!
//! The *mark* is an empty file, whose name says how far the log has come. A restore into the existing directory either
//! leaves that name alone, so that it is ahead of the log, or creates the file again. `origin.wal` has the identities
//! of the mark and of the directory, which no copy has.
//!
//! A crash causes no false alarm, because of three invariants:
//!
//! 1. The mark is durable before `origin.wal` refers to it.
//! 2. From then on the mark is only renamed, which keeps its identity.
//! 3. Its name has only durable positions, so it does not matter which of the renames survive.

use std::fmt;

use bytes::{Buf, BufMut};

use super::directory::Directory;
use super::format::{Mark, Name, Progress};
use super::{Error, FileId};

/// The reason why the files of a log count as a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CopyEvidence {
    /// The directory is not the one in which the log was written.
    OtherDirectory,
    /// The directory is the same, but files have been restored into it.
    RestoredFiles,
    /// The log ends before a position that it has reached, or has an earlier snapshot than it had.
    OlderContents,
    /// The mark is missing, or `origin.wal` is damaged.
    MissingMark,
}

/// The state of the mark of an open log.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum Marking {
    /// The file system identifies no files, or had no space for the mark.
    #[default]
    Unmarked,
    /// The mark has this name.
    Original(Mark),
    /// The mark stays as it was found, so that the next recovery finds the same evidence.
    Copy(CopyEvidence),
}

/// The contents of `origin.wal`.
struct Origin {
    directory: FileId,
    mark: FileId,
}

/// Returns the evidence that a log with this snapshot and this end is a copy. Changes nothing.
pub(super) fn examine(
    directory: &Directory,
    names: &[Name],
    start: Progress,
    end: Progress,
) -> Result<Option<CopyEvidence>, Error> {
    if !names.contains(&Name::Origin) {
        return Ok(None);
    }
    let Some(identity) = directory.identify(None)? else { return Ok(None) };
    let origin = match directory.read_small(Name::Origin) {
        Ok(data) => Origin::decode(&data),
        Err(Error::Corrupt { .. }) => None,
        Err(error) => return Err(error),
    };
    let Some(origin) = origin else { return Ok(Some(CopyEvidence::MissingMark)) };
    if identity.differs_from(origin.directory) {
        return Ok(Some(CopyEvidence::OtherDirectory));
    }

    let mut evidence = Some(CopyEvidence::MissingMark);
    for mark in names.iter().filter_map(|name| name.mark()) {
        if directory.identify(Some(Name::Mark(mark)))?.is_some_and(|identity| identity.differs_from(origin.mark)) {
            return Ok(Some(CopyEvidence::RestoredFiles));
        }
        if start < mark.start || end < mark.end {
            return Ok(Some(CopyEvidence::OlderContents));
        }
        evidence = None;
    }
    Ok(evidence)
}

/// Returns whether a log has no `origin.wal`, although its file system can have one.
#[cfg(feature = "coordinator")]
pub(super) fn is_missing(directory: &Directory, names: &[Name]) -> Result<bool, Error> {
    Ok(!names.contains(&Name::Origin) && directory.identify(None)?.is_some())
}

/// Renames the mark of a repaired log that is no copy, or gives the log one if there is space.
pub(super) fn resume(directory: &Directory, start: Progress) -> Result<(), Error> {
    if directory.identify(None)?.is_none() {
        return Ok(());
    }
    let names = directory.list()?;
    let latest = names.iter().filter_map(|name| name.mark()).max().filter(|_| names.contains(&Name::Origin));
    let Some(latest) = latest else { return ignore_full(create(directory, start)) };

    // A power loss that keeps only the later of two renames leaves two names.
    directory.remove(|name| name.mark().is_some_and(|mark| mark != latest))?;
    let mut marking = directory.marking.lock();
    *marking = Marking::Original(latest);
    rename(directory, &mut marking, |_| Mark { opens: latest.opens + 1, start, end: directory.synced() })
}

/// Makes the files of a repaired log the original, with a new mark. Replacing `origin.wal` is the step that counts.
pub(super) fn create(directory: &Directory, start: Progress) -> Result<(), Error> {
    let mut marking = directory.marking.lock();
    let mark = Mark { opens: 1, start, end: directory.synced() };
    directory.remove(|name| name.mark().is_some())?;
    directory.create_empty(Name::Mark(mark))?;
    // An overlay gives the directory its final identity only when a file is created in it.
    let origin = Origin {
        directory: directory.identify(None)?.unwrap_or_default(),
        mark: directory.identify(Some(Name::Mark(mark)))?.unwrap_or_default(),
    };
    directory.write_small(Name::Origin, &origin.encode())?;
    *marking = Marking::Original(mark);
    Ok(())
}

/// Moves the mark to the end of the synced frames, and to the start of a durable snapshot if there is a new one.
pub(super) fn advance(directory: &Directory, start: Option<Progress>) -> Result<(), Error> {
    directory.check_poison()?;
    let next = |mark: Mark| Mark { start: start.unwrap_or(mark.start), end: directory.synced(), ..mark };
    rename(directory, &mut directory.marking.lock(), next)
}

fn rename(directory: &Directory, marking: &mut Marking, next: impl FnOnce(Mark) -> Mark) -> Result<(), Error> {
    let Marking::Original(mark) = marking else { return Ok(()) };
    let next = next(*mark);
    if next == *mark {
        return Ok(());
    }
    ignore_full(directory.rename(Name::Mark(*mark), Name::Mark(next)).map(|()| *mark = next))
}

fn ignore_full(result: Result<(), Error>) -> Result<(), Error> {
    match result {
        Err(Error::Full { .. }) => Ok(()),
        result => result,
    }
}

impl Origin {
    fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(ORIGIN_BYTES);
        for FileId { inode, birth_nanos } in [self.directory, self.mark] {
            out.put_u64_le(inode);
            out.put_u64_le(birth_nanos);
        }
        out
    }

    fn decode(data: &[u8]) -> Option<Self> {
        let mut fields = data.get(..ORIGIN_BYTES)?;
        let mut next = || FileId { inode: fields.get_u64_le(), birth_nanos: fields.get_u64_le() };
        Some(Self { directory: next(), mark: next() })
    }
}

impl fmt::Display for CopyEvidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherDirectory => "the log was written in another directory",
            Self::RestoredFiles => "files have been restored into the directory",
            Self::OlderContents => "the log lacks data that it had earlier",
            Self::MissingMark => "the file *.mark is missing, or origin.wal is damaged",
        })
    }
}

const ORIGIN_BYTES: usize = 32;
