//! Versions of a state machine, and the migration from one to the next.

use super::{StateMachine, VersionList};
use proofmark_protocols::internal::Undecodable;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A state machine that runs as version `Old` until the log has a command that only version `New` can read. Each
/// replica [migrates](Migrate) its state just before it applies that command, so all do it at the same entry.
///
/// Until then, its entries and snapshots are those of `Old`, so it runs beside servers that have only `Old`. Those
/// cannot read that command or a later snapshot. The driver answers the command with `Busy` until all members are up
/// and have `New`.
///
/// - `New::Command` must be `Old::Command` with further variants at the end of an enum. A server checks that when it
///   starts.
/// - Keep `Old` as it is, also after the migration. A new member may have to apply the log from its first entry.
/// - A third version is `Upgrade<V1, Upgrade<V2, V3>>`, and sessions are `Sessions<Upgrade<V1, V2>>`. Do not put it
///   into a state machine of your own.
///
/// Before the migration, each command is encoded and decoded again to convert it. Afterwards it is passed on as it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Upgrade<Old, New> {
    /// The state before the migration.
    Old(Old),
    /// The state after it.
    New(New),
}

/// A version of a state machine that follows the version `Old` in an [`Upgrade`].
pub trait Migrate<Old>: StateMachine {
    /// Converts the state. Like `apply`, it must be deterministic and must not panic.
    fn migrate(old: &Old) -> Self;
}

impl<Old: Default, New> Default for Upgrade<Old, New> {
    fn default() -> Self {
        Self::Old(Old::default())
    }
}

impl<Older, Old, New> Migrate<Older> for Upgrade<Old, New>
where
    Old: Migrate<Older>,
    New: Migrate<Old, Output: From<Old::Output>>,
{
    fn migrate(older: &Older) -> Self {
        Self::Old(Old::migrate(older))
    }
}

impl<Old, New> StateMachine for Upgrade<Old, New>
where
    Old: StateMachine,
    New: Migrate<Old, Output: From<Old::Output>>,
{
    type Command = New::Command;
    type Output = New::Output;

    const CLONES_CHEAPLY: bool = Old::CLONES_CHEAPLY && New::CLONES_CHEAPLY;
    const LATEST_VERSION: u32 = {
        assert!(Old::LATEST_VERSION == 1, "write three versions as `Upgrade<V1, Upgrade<V2, V3>>`");
        1 + New::LATEST_VERSION
    };

    fn apply(&mut self, command: &New::Command) -> New::Output {
        match self {
            Self::New(new) => new.apply(command),
            Self::Old(old) => {
                if let Some(command) = convert(command) {
                    return old.apply(&command).into();
                }
                *self = Self::New(New::migrate(old));
                self.apply(command)
            }
        }
    }

    /// A new command goes into the log while the state is old, even if it only reads.
    fn query(&self, command: &New::Command) -> Option<New::Output> {
        match self {
            Self::New(new) => new.query(command),
            Self::Old(old) => old.query(&convert(command)?).map(Into::into),
        }
    }

    fn is_query(&self, command: &New::Command) -> bool {
        match self {
            Self::New(new) => new.is_query(command),
            Self::Old(old) => convert(command).is_some_and(|command| old.is_query(&command)),
        }
    }

    fn list_versions(list: &mut impl VersionList) {
        list.add_version::<Old>();
        New::list_versions(list);
    }

    fn version_of_state(&self) -> u32 {
        match self {
            Self::Old(_) => 1,
            Self::New(new) => 1 + new.version_of_state(),
        }
    }

    fn version_of_command(command: &New::Command) -> u32 {
        if convert::<Old::Command>(command).is_some() { 1 } else { 1 + New::version_of_command(command) }
    }

    fn encode_state(&self, buffer: Vec<u8>) -> Vec<u8> {
        match self {
            Self::Old(old) => old.encode_state(buffer),
            Self::New(new) => new.encode_state(buffer),
        }
    }

    fn decode_state(version: u32, bytes: &[u8]) -> Result<(Self, &[u8]), Undecodable> {
        if version == 1 {
            Old::decode_state(1, bytes).map(|(old, rest)| (Self::Old(old), rest))
        } else {
            New::decode_state(version - 1, bytes).map(|(new, rest)| (Self::New(new), rest))
        }
    }
}

/// Returns the version to which a command makes a state machine migrate, if it does.
pub(super) fn migration_by<S: StateMachine>(machine: &S, command: &S::Command) -> Option<u32> {
    let current = machine.version_of_state();
    if current == S::LATEST_VERSION {
        return None;
    }
    Some(S::version_of_command(command)).filter(|&needed| needed > current)
}

/// Returns a command as a server of the old version reads it from the log, unless that cannot read it.
fn convert<Old: DeserializeOwned>(command: &impl Serialize) -> Option<Old> {
    let bytes = postcard::to_vec(command).expect("a command can be serialised");
    match postcard::take_from_bytes(&bytes) {
        Ok((old, [])) => Some(old),
        _ => None,
    }
}
