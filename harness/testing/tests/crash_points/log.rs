//! A register that is stored in a log, with bugs that can be planted, and its model.

use crate::machine::Machine;
use std::fs::{self, File};
use std::io::{Error, Result, Write};

pub(super) type Register = Machine<u8, Action>;

/// Returns a value that can only rise, up to three.
pub(super) fn register() -> Register {
    Machine::new(rising, next)
}

/// Returns a value that can always change, so that no walk needs a compaction to go on.
pub(super) fn endless() -> Register {
    Machine::new(|_| vec![Action::Set(1), Action::Set(2), Action::Compact], next)
}

/// Returns a register that also counts its compactions, up to this number.
pub(super) fn counting_compactions(max: u32) -> Machine<(u8, u32), Action> {
    Machine::new(
        |(value, _)| rising(value),
        move |&(value, count), action| {
            let count = max.min(count + u32::from(action == Action::Compact));
            Some((next(&value, action)?, count))
        },
    )
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "a model gets its state by reference")]
pub(super) fn rising(value: &u8) -> Vec<Action> {
    (1..=3).filter(|next| next > value).map(Action::Set).chain([Action::Compact]).collect()
}

#[expect(clippy::trivially_copy_pass_by_ref, clippy::unnecessary_wraps, reason = "a model needs this signature")]
#[expect(clippy::needless_pass_by_value, reason = "a model gets its action by value")]
pub(super) fn next(value: &u8, action: Action) -> Option<u8> {
    Some(if let Action::Set(next) = action { next } else { *value })
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Set(u8),
    Compact,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bug {
    NoSync,
    NoSyncOfCreation,
    RenameBeforeSync,
    NoSyncOfRename,
    NoChecksum,
    TornTailKept,
    RepairInPlace,
    TemporaryFileKept,
    SyncErrorIgnored,
    SyncRetried,
    ShortWriteIgnored,
    ReadErrorIgnored,
    RepairErrorIgnored,
    WorksAfterError,
}

/// A file of records. Each has a value and its complement, and the last valid one counts.
pub(super) struct Log {
    pub(super) value: u8,
    /// A number for the test's own use, such as that of the actions so far. It starts at 0.
    pub(super) mark: usize,
    file: File,
    is_poisoned: bool,
    bug: Option<Bug>,
}

impl Log {
    pub(super) fn open(bug: Option<Bug>) -> Result<Self> {
        let file = File::options().append(true).create(true).open("/log")?;
        let bytes = match fs::read("/log") {
            Err(_) if bug == Some(Bug::ReadErrorIgnored) => Vec::new(),
            bytes => bytes?,
        };
        let is_valid = |record: &&[u8; 2]| record[1] == !record[0] || bug == Some(Bug::NoChecksum);
        let records: Vec<_> = bytes.as_chunks().0.iter().take_while(is_valid).collect();

        if 2 * records.len() < bytes.len() {
            match bug {
                Some(Bug::TornTailKept) => {}
                Some(Bug::RepairInPlace) => fs::write("/log", &bytes[..2 * records.len()])?,
                Some(Bug::RepairErrorIgnored) => _ = file.set_len(2 * records.len() as u64),
                _ => file.set_len(2 * records.len() as u64)?,
            }
        }
        file.sync_all()?;
        if bug != Some(Bug::NoSyncOfCreation) {
            File::open("/")?.sync_all()?;
        }
        Ok(Self { value: records.last().map_or(0, |record| record[0]), mark: 0, file, is_poisoned: false, bug })
    }

    /// Opens a log with the mark 1, by which a test tells it from a new one.
    pub(super) fn recovered(bug: Option<Bug>) -> Result<Self> {
        Ok(Self { mark: 1, ..Self::open(bug)? })
    }

    pub(super) fn perform(&mut self, action: &Action) -> Result<()> {
        if self.is_poisoned && self.bug != Some(Bug::WorksAfterError) {
            return Err(Error::other("an earlier call has failed"));
        }
        let result = match *action {
            Action::Set(value) => self.set(value),
            Action::Compact => self.compact(),
        };
        self.is_poisoned = result.is_err();
        result
    }

    fn set(&mut self, value: u8) -> Result<()> {
        match self.bug {
            Some(Bug::ShortWriteIgnored) => _ = self.file.write(&[value, !value])?,
            _ => self.file.write_all(&[value, !value])?,
        }
        match self.bug {
            Some(Bug::NoSync) => {}
            Some(Bug::SyncErrorIgnored) => _ = self.file.sync_data(),
            Some(Bug::SyncRetried) => self.file.sync_data().or_else(|_| self.file.sync_data())?,
            _ => self.file.sync_data()?,
        }
        self.value = value;
        Ok(())
    }

    /// Replaces the log by one with a single record.
    fn compact(&mut self) -> Result<()> {
        let mut file = match self.bug {
            Some(Bug::TemporaryFileKept) => File::create_new("/new")?,
            _ => File::create("/new")?,
        };
        file.write_all(&[self.value, !self.value])?;
        if self.bug == Some(Bug::RenameBeforeSync) {
            fs::rename("/new", "/log")?;
            file.sync_all()?;
        } else {
            file.sync_all()?;
            fs::rename("/new", "/log")?;
        }

        self.file = file;
        if self.bug != Some(Bug::NoSyncOfRename) {
            File::open("/")?.sync_all()?;
        }
        Ok(())
    }
}
