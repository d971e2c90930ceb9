//! A register that is stored in a log, with bugs that can be planted, and its model.

use proofmark_testing::stateright::Model;
use std::fs::{self, File};
use std::io::{Error, Result, Write};

/// A value that can only rise, up to three.
pub(super) struct Register;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Set(u8),
    Compact,
}

impl Model for Register {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, value: &u8, actions: &mut Vec<Action>) {
        actions.extend((1..=3).filter(|next| next > value).map(Action::Set));
        actions.push(Action::Compact);
    }

    fn next_state(&self, value: &u8, action: Action) -> Option<u8> {
        match action {
            Action::Set(next) => Some(next),
            Action::Compact => Some(*value),
        }
    }
}

/// A value that can always change, so that no walk needs a compaction to go on.
pub(super) struct Endless;

impl Model for Endless {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Action>) {
        actions.extend([Action::Set(1), Action::Set(2), Action::Compact]);
    }

    fn next_state(&self, value: &u8, action: Action) -> Option<u8> {
        Register.next_state(value, action)
    }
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
        Ok(Self { value: records.last().map_or(0, |record| record[0]), file, is_poisoned: false, bug })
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
