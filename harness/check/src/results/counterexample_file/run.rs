//! The part of a saved failure that a test needs, besides the steps, to repeat it.

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The run in which a test has failed. It is empty for a model, and for a driver whose steps suffice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Run {
    /// The name of the test, if the file names no model. The ID must depend on it too, or tests would overwrite each
    /// other's files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub test: Option<String>,
    /// Whether the failure did not always repeat, so that a pass shows little.
    pub is_flaky: bool,
    /// The origin of each action, if a driver has generated them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<Origin>,
    /// The part of a test of crash points. Such a file has the `kind` of a driver.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash_points: Option<CrashRun>,
    /// The part of a `Threads` test.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub threads: Option<ThreadsRun>,
    /// The part of a `Nodes` test.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nodes: Option<NodesRun>,
}

/// The way in which a generator has arrived at an action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Origin {
    /// The seed of the action before any shrinking.
    pub seed: u64,
    /// For each move in the generator's tree, whether it has simplified the action. A file has a string with `-` for
    /// each simplification and `+` for each complication.
    #[serde(serialize_with = "write_moves", deserialize_with = "read_moves")]
    pub moves: Vec<bool>,
}

/// The faults of a failure of crash points. The places of the faults are not stored, since a fix would move them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CrashRun {
    /// The names of the optional faults that it needs. A pin tests nothing without them.
    pub faults: Vec<String>,
    /// Its causes, as `known_failure` takes them. They tell it from other failures with the same actions.
    pub causes: Vec<String>,
}

/// The interleavings of a failure of `Threads`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ThreadsRun {
    /// The scenario with its schedule, as `Threads::pin` takes it.
    pub scenario: String,
    /// The seed of the random interleavings.
    pub seed: u64,
}

/// The events of a failure of `Nodes`, and the conditions under which they have failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodesRun {
    /// Number of the nodes that are not clients.
    pub servers: usize,
    /// The seed of the nodes.
    pub seed: u64,
    /// The nanoseconds at which each node's clock starts. A clock without an entry starts at zero.
    pub clocks: Vec<u64>,
    /// The names of the specifications, by the indices in the events.
    pub specifications: Vec<String>,
    /// The names of the test's rules and options that the failure relies on.
    pub needs: Vec<String>,
    /// The numbered events, whose type belongs to `Nodes`. The recovery follows from them, so it is not stored.
    pub events: Vec<serde_json::Value>,
}

impl Run {
    /// Returns whether the steps alone repeat the failure.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl Origin {
    /// Returns the origin of an action that has not been shrunk.
    pub fn of_seed(seed: u64) -> Self {
        Self { seed, moves: Vec::new() }
    }
}

fn write_moves<S: Serializer>(moves: &[bool], serializer: S) -> Result<S::Ok, S::Error> {
    let signs: String = moves.iter().map(|&simplifies| if simplifies { '-' } else { '+' }).collect();
    serializer.serialize_str(&signs)
}

fn read_moves<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<bool>, D::Error> {
    let signs = String::deserialize(deserializer)?;
    moves_of(&signs).ok_or_else(|| D::Error::custom("each move must be `-` or `+`"))
}

pub(super) fn moves_of(signs: &str) -> Option<Vec<bool>> {
    let read = |sign| match sign {
        '-' => Some(true),
        '+' => Some(false),
        _ => None,
    };
    signs.chars().map(read).collect()
}
