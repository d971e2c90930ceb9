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

use super::Error;
use super::directory::Directory;
use super::format::{Extent, Mark, Name, Progress, SideFile};
use super::origin::{Acceptance, Origin, Original};

/// The reason why the files of a log count as a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CopyEvidence {
    /// The directory is not the one in which the log was last written, or a copy has taken its place.
    OtherDirectory,
    /// The directory is the same, but files have been restored into it.
    RestoredFiles,
    /// The log ends before a position that it has reached, or has an earlier snapshot than it had.
    OlderContents,
    /// The mark or `origin.wal` is missing or damaged.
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
    /// The log is a copy. Its mark stays as it was found, so that the next recovery finds the same evidence.
    Copy,
}

/// Returns the evidence that a log with this extent is a copy. Changes nothing.
pub(super) fn examine(directory: &Directory, names: &[Name], extent: Extent) -> Result<Option<CopyEvidence>, Error> {
    let Some(identity) = directory.identify(None)? else { return Ok(None) };
    let marks: Vec<_> = names.iter().filter_map(|name| name.mark()).collect();
    // A crash can leave a new mark without `origin.wal`, but not one that was renamed at a later start.
    if !names.contains(&ORIGIN) && marks.iter().all(|mark| mark.opens == 1) {
        return Ok(None);
    }
    if marks.iter().any(|mark| mark.extent().is_ahead_of(extent)) {
        return Ok(Some(CopyEvidence::OlderContents));
    }
    let Some(origin) = Origin::read(directory)? else { return Ok(Some(CopyEvidence::MissingMark)) };
    if identity.differs_from(origin.directory) {
        return Ok(Some(CopyEvidence::OtherDirectory));
    }
    for &mark in &marks {
        if directory.identify(Some(Name::Mark(mark)))?.is_some_and(|identity| identity.differs_from(origin.mark)) {
            return Ok(Some(CopyEvidence::RestoredFiles));
        }
    }
    Ok(marks.is_empty().then_some(CopyEvidence::MissingMark))
}

/// Renames the mark of a repaired log that is no copy, or gives the log one if there is space.
pub(super) fn resume(directory: &Directory, start: Progress) -> Result<(), Error> {
    if directory.identify(None)?.is_none() {
        return Ok(());
    }
    let latest = directory.list()?.iter().filter_map(|name| name.mark()).max();
    let Some((origin, latest)) = Origin::read(directory)?.zip(latest) else {
        return ignore_full(create(directory, start, None).map(drop));
    };

    // A power loss that keeps only the later of two renames leaves two names.
    directory.remove(|name| name.mark().is_some_and(|mark| mark != latest))?;
    let mut marking = directory.marking.lock();
    *marking = Marking::Original(latest);
    rename(directory, &mut marking, |_| Mark { opens: latest.opens + 1, start, end: directory.synced() })?;

    let path = Origin::path_of(directory);
    if origin.path == path { Ok(()) } else { ignore_full(Origin { path, ..origin }.write(directory)) }
}

/// Makes the files of a repaired log the original, with a new mark. Replacing `origin.wal` is the step that counts. The
/// former original is retired before that, so a crash never leaves two.
pub(super) fn create(directory: &Directory, start: Progress, former: Option<Original>) -> Result<Acceptance, Error> {
    let mut marking = directory.marking.lock();
    let mark = Mark { opens: 1, start, end: directory.synced() };
    directory.remove(|name| name.mark().is_some())?;
    directory.create_empty(Name::Mark(mark))?;
    // An overlay gives the directory its final identity only when a file is created in it.
    let origin = Origin {
        directory: directory.identify(None)?.unwrap_or_default(),
        mark: directory.identify(Some(Name::Mark(mark)))?.unwrap_or_default(),
        path: Origin::path_of(directory),
    };
    let acceptance = former.map_or(Acceptance::OriginalNotReached, |former| former.retire(&origin));
    origin.write(directory)?;
    *marking = Marking::Original(mark);
    Ok(acceptance)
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

impl fmt::Display for CopyEvidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherDirectory => "the log was last written in another directory",
            Self::RestoredFiles => "files have been restored into the directory",
            Self::OlderContents => "the log lacks data that it had earlier",
            Self::MissingMark => "the file *.mark or origin.wal is missing or damaged",
        })
    }
}

pub(super) const ORIGIN: Name = Name::Side(SideFile::Origin);
