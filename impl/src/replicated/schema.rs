//! The description of a state machine's types. postcard stores no names, so changed types could misread old bytes.

mod sample;
mod shape;
mod trace;

use super::{StateMachine, VersionList};
use proofmark_core::Part;
use serde::{Deserialize, Serialize};
use shape::Shape;

/// The serialised form of a state machine's states, commands and outputs, in each of its [versions](super::Upgrade).
///
/// The driver stores it, and compares it at each start and on each connection. A loop of your own should do the same:
/// store it with the records, send it to peers, and read none of their bytes unless [`check`](Self::check) accepts it.
///
/// Two schemas fit if they differ only in the names of types, in newtypes, in further variants at the end of enums,
/// and in further versions. These changes are not detected:
///
/// - a change of meaning alone, such as another unit, or a swap of two unnamed fields of one type;
/// - a change in the unnamed fields after one whose `Deserialize` rejects common numbers, texts and bytes;
/// - a change in what a hand-written `Deserialize` reads only for some values, or parses from a text or from bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    host: Host,
    /// The number of versions outside of `Sessions`, if there are sessions.
    sessions: Option<usize>,
    versions: Vec<Version>,
    /// The types of clients.
    command: Shape,
    output: Shape,
}

/// The service that runs a state machine. Each adds other data to commands and states. The order of the variants is
/// part of the stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Host {
    Server,
    Node,
    ShardedNode,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Version {
    state: Shape,
    command: Shape,
}

impl Schema {
    /// Returns the schema of a [`Server`](super::Server) with this state machine.
    pub fn of<S: StateMachine>() -> Self {
        let mut schema = Self::without_versions::<S::Command, S::Output>(Host::Server);
        S::list_versions(&mut schema);
        schema
    }

    #[cfg(feature = "drive")]
    pub(crate) fn of_node<S: StateMachine>() -> Self {
        Self { host: Host::Node, ..Self::of::<S>() }
    }

    /// Returns the schema of a sharded node whose clients have commands `C` and outputs `O`.
    pub(crate) fn of_sharded_node<S: StateMachine, C: Part, O: Part>() -> Self {
        let mut schema = Self::without_versions::<C, O>(Host::ShardedNode);
        schema.add_version::<S>();
        schema
    }

    fn without_versions<C: Part, O: Part>(host: Host) -> Self {
        Self { host, sessions: None, versions: Vec::new(), command: Shape::of::<C>(), output: Shape::of::<O>() }
    }

    /// Checks that a program with this schema cannot misread the records or the messages of a program with the other.
    ///
    /// # Errors
    /// A difference and its remedy. The text calls this schema *here*, and the other *there*.
    pub fn check(&self, other: &Self) -> Result<(), String> {
        if (self.host, self.sessions) != (other.host, other.sessions) {
            let (here, there) = (self.describe_host(), other.describe_host());
            return Err(format!("the state machine runs in {here} here, but in {there} there; use the same"));
        }
        for (number, (here, there)) in (1..).zip(self.versions.iter().zip(&other.versions)) {
            let remedy = if self.host == Host::ShardedNode { UNDO } else { MIGRATE };
            let explain = |part, change| format!("in the {part} of version {number}, {change}; {remedy}");
            here.state.compare(&there.state).map_err(|change| explain("state", change))?;
            let further = here.command.compare(&there.command).map_err(|change| explain("commands", change))?;
            // The commands of a version decide at which entry the next one begins.
            if further.here && number < other.versions.len() || further.there && number < self.versions.len() {
                return Err(format!(
                    "version {number} has other commands here than there, so replicas could migrate at different \
                     entries; keep exactly the commands that it had before the next version was added"
                ));
            }
        }
        // These store outputs, and send them to peers.
        if self.sessions.is_some() || self.host == Host::ShardedNode {
            self.output.compare(&other.output).map_err(|change| format!("in the outputs, {change}; {UNDO}"))?;
        }
        Ok(())
    }

    /// Checks that each version has the commands of the one before, and more.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if self.sessions.is_some_and(|outside| outside > 0) {
            return Err("`Sessions` is inside an `Upgrade`; wrap the `Upgrade` in `Sessions` instead".to_owned());
        }
        for (number, pair) in (2..).zip(self.versions.windows(2)) {
            let problem = match pair[1].command.compare(&pair[0].command) {
                Ok(further) if further.there => "it lacks some of them".to_owned(),
                Ok(further) if further.here => continue,
                Ok(_) => "it adds none, so no command would start the migration".to_owned(),
                Err(change) => change,
            };
            return Err(format!(
                "version {number} of the state machine must keep the commands of version {}, and add a variant at the \
                 end of an enum, but {problem}",
                number - 1
            ));
        }
        Ok(())
    }

    fn describe_host(&self) -> String {
        let host = match self.host {
            Host::Server => "a `Server`",
            Host::Node => "a `Node`",
            Host::ShardedNode => "a `sharding::Node`",
        };
        format!("{host}{}", if self.sessions.is_some() { " with `Sessions`" } else { "" })
    }
}

#[cfg(feature = "drive")]
impl Schema {
    pub(crate) fn latest_version(&self) -> u32 {
        self.versions.len() as u32
    }

    /// Checks that a client with commands `C` and outputs `O` and a node with this schema cannot misread each other.
    pub(crate) fn check_client<C: Part, O: Part>(&self) -> Result<(), String> {
        Shape::of::<C>().compare(&self.command).map_err(|change| format!("in the commands, {change}"))?;
        Shape::of::<O>().compare(&self.output).map_err(|change| format!("in the outputs, {change}"))?;
        Ok(())
    }

    /// Leaves out the most deeply nested types, as far as that is needed to fit into a number of bytes.
    pub(crate) fn shortened(mut self, bytes: u64) -> Self {
        while super::size(&self) > bytes {
            let of_versions = self.versions.iter_mut().flat_map(|version| [&mut version.state, &mut version.command]);
            let shapes = of_versions.chain([&mut self.command, &mut self.output]);
            let Shape(types) = shapes.max_by_key(|shape| shape.0.len()).expect("clients have two shapes");
            types.truncate(types.len() * 7 / 8);
        }
        self
    }
}

impl VersionList for Schema {
    fn add_version<S: StateMachine>(&mut self) {
        self.versions.push(Version { state: Shape::of::<S>(), command: Shape::of::<S::Command>() });
    }

    fn add_sessions(&mut self) {
        self.sessions = Some(self.versions.len());
    }
}

const MIGRATE: &str = "undo the change, and make it in a new version with `replicated::Upgrade`, or keep an old name \
                       with `#[serde(rename)]`";
const UNDO: &str = "undo the change, or keep an old name with `#[serde(rename)]`, since no migration exists for it";
