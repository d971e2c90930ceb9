//! The file format of a counterexample, with everything that is needed to replay it, and its ID.
//!
//! Schema 2 adds the field [`Saved::run`]. A file that does not need it keeps schema 1, and so its bytes and its ID.
//! Whoever reads a file calls [`Saved::migrate`], after which only that field describes the run.

mod run;
mod schema_1;

pub use super::renamed_properties::current_name;
pub use run::{CrashRun, NodesRun, Origin, Run, ThreadsRun};

use super::outcome::{Counterexample, Step};
use super::verdict::{CheckRequest, JudgedProperty, Judgement};
use proofmark_vocabulary::Value;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io;

/// A counterexample with all that is needed to replay it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Saved {
    /// The version of this format.
    pub schema: u32,
    /// The model's name.
    pub model: String,
    /// The bound at which it was found.
    pub bound: String,
    /// The constants by name.
    pub constants: BTreeMap<String, Value>,
    /// The planted bug, by its mutant's name.
    pub mutant: Option<String>,
    /// The property that fails.
    pub property: String,
    /// The property's kind.
    pub kind: String,
    /// Whether symmetry reduction was used.
    pub symmetry: bool,
    /// The states of the behaviour, each with the action that led there.
    pub steps: Vec<Step>,
    /// The index of the step to which a lasso returns.
    #[serde(rename = "loop")]
    pub back_to: Option<usize>,
    /// Explanation of the violation, if more is known than that the property is false. It is only for readers.
    pub explanation: Option<String>,
    /// The run of a test that has failed. Set it with [`Self::with_run`], which also sets the schema.
    #[serde(default, skip_serializing_if = "Run::is_empty")]
    pub run: Box<Run>,
}

/// The version of the format of a file without a [`Run`].
pub const SCHEMA: u32 = 1;
/// The version of the format of a file with a [`Run`].
pub const SCHEMA_WITH_RUN: u32 = 2;

/// Returns whether this program reads a version of the format. Ask before parsing, since a later one has other fields.
pub fn is_supported(schema: u32) -> bool {
    (SCHEMA..=SCHEMA_WITH_RUN).contains(&schema)
}

/// Returns the ID of a counterexample: the model's name and a hash of its identifying content. It is the same on every
/// run and machine.
pub fn id(request: &CheckRequest, property: &str, found: &Counterexample) -> String {
    let CheckRequest { model, bound, mutant, symmetry, .. } = request;
    let constants = request.constants_by_name();
    let content = (SCHEMA, model, bound, constants, mutant, property, symmetry, &found.steps, found.back_to);

    let mut hasher = Hasher(Sha256::new());
    // All keys are strings, and hashing never fails.
    let _ = serde_json::to_writer(&mut hasher, &content);
    format!("{model}-{}", hex(&hasher.0.finalize()[..ID_BYTES]))
}

/// Hashes a text as it is written. A tree of JSON values would take a kilobyte for each step.
struct Hasher(Sha256);

impl io::Write for Hasher {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Bytes in hexadecimal.
pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        // To write to a string never fails.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// Returns a counterexample of a property as it is kept, with its ID.
pub fn keep(request: &CheckRequest, property: &str, kind: &str, found: Counterexample) -> (String, Saved) {
    let id = id(request, property, &found);
    let saved = Saved {
        schema: SCHEMA,
        model: request.model.clone(),
        bound: request.bound.clone(),
        constants: request.constants_by_name(),
        mutant: request.mutant.clone(),
        property: property.to_owned(),
        kind: kind.to_owned(),
        symmetry: request.symmetry,
        steps: found.steps,
        back_to: found.back_to,
        explanation: found.explanation,
        run: Box::default(),
    };
    (id, saved)
}

/// The counterexamples of a judgement as they are kept, each with its ID.
pub fn counterexamples(judgement: &Judgement) -> impl Iterator<Item = (String, Saved)> {
    judgement.properties.iter().filter_map(|property| counterexample_of(judgement, property))
}

/// Returns the counterexample to one property of a judgement as it is kept, with its ID.
pub fn counterexample_of(judgement: &Judgement, property: &JudgedProperty) -> Option<(String, Saved)> {
    let kept = property.counterexample.as_ref()?;
    let saved = Saved {
        schema: SCHEMA,
        model: judgement.model.clone(),
        bound: judgement.bound.clone(),
        constants: judgement.constants.clone(),
        mutant: judgement.mutant.clone(),
        property: property.name.clone(),
        kind: property.kind.to_owned(),
        symmetry: judgement.symmetry,
        steps: kept.behaviour.steps.clone(),
        back_to: kept.behaviour.back_to,
        explanation: kept.behaviour.explanation.clone(),
        run: Box::default(),
    };
    Some((kept.id.clone(), saved))
}

impl Saved {
    /// Returns the file with this run, and with the oldest schema that can hold it.
    #[must_use]
    pub fn with_run(self, run: Run) -> Self {
        let schema = if run.is_empty() { SCHEMA } else { SCHEMA_WITH_RUN };
        Self { schema, run: Box::new(run), ..self }
    }

    /// Moves the run of a file of schema 1 into its field.
    ///
    /// # Errors
    /// With a clause that says which part of the run is damaged.
    pub fn migrate(mut self) -> Result<Self, String> {
        if self.schema != SCHEMA || !self.run.is_empty() {
            return Ok(self);
        }
        let run = schema_1::take_run(&mut self)?;
        Ok(self.with_run(run))
    }

    /// Returns the constants as `--set` takes them, so that a constant that was added later keeps the bound's value.
    pub fn settings(&self) -> Vec<(String, String)> {
        self.constants.iter().map(|(name, value)| (name.clone(), value.to_string())).collect()
    }
}

/// Bytes of the hash in an ID. Forty bits suffice for a million counterexamples.
const ID_BYTES: usize = 5;
