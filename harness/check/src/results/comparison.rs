//! The method by which a search compared states, and its doubts about hashes and symmetry.

use crate::display::state_text;
use crate::display::text::abridge;
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};

/// The method by which a search compared states, and what it found out about their hashes and their symmetry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Comparison {
    /// The states that were compared with `==` when their fingerprints matched.
    pub compared: Compared,
    /// The variables that the model's `Hash` omits on purpose, if the search has relied on that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hash_omits: Option<&'static str>,
    /// Whether two equal states had different `Debug` texts, so that `==` omits a variable. Only a sample is compared.
    #[serde(skip)]
    pub(crate) is_equality_partial: bool,
    /// Whether whole states have filled the memory, and a search by fingerprints would get further.
    #[serde(skip)]
    pub favours_fingerprints: bool,
    /// Two unequal states with the same fingerprint, if the search met any. It then kept such states apart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collision: Option<Collision>,
    /// The reason why such states could not be kept apart. The search is then incomplete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unresolved: Option<String>,
    /// The evidence against the model's symmetry. The outcome is then that of a search without the reduction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asymmetry: Option<Asymmetry>,
}

/// The states that a search has compared with `==`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Compared {
    /// All states that it found.
    All,
    /// A sample of them.
    Sample,
    /// All parts of an actor model's states: the actors' states, the messages and the histories.
    Parts,
    /// No states.
    #[default]
    None,
}

/// Two unequal states with the same fingerprint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Collision {
    /// The `Debug` text of both, each on one line. With symmetry, these are representatives.
    pub states: [String; 2],
    /// The paths of the fields that differ, as far as the texts show them.
    pub differences: Vec<String>,
}

/// Two reachable states that have the same representative, but do not behave alike.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Asymmetry {
    /// The two states, each on one line.
    pub states: [String; 2],
    /// The difference between them, as a clause.
    pub difference: String,
}

impl Asymmetry {
    /// Returns the finding in words, followed by a line for each state.
    pub(crate) fn lines(&self) -> Vec<String> {
        let finding =
            format!("the model is not symmetric: these states have the same representative, but {}:", self.difference);
        let states = self.states.iter().map(|state| format!("  {}", abridge(state, LONGEST_LINE)));
        std::iter::once(finding).chain(states).collect()
    }
}

impl Comparison {
    /// Returns whether the model's `Hash` is known to omit anything, on purpose or not.
    pub fn is_hash_partial(&self) -> bool {
        self.collision.is_some() || self.hash_omits.is_some()
    }

    /// Returns whether the result is worth a warning: the model's `Hash` omits something, or its symmetry is wrong.
    pub fn has_warning(&self) -> bool {
        self.is_hash_partial() || self.asymmetry.is_some()
    }

    /// Returns the result in words, in one line for each sentence and each state.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(asymmetry) = &self.asymmetry {
            lines.extend(asymmetry.lines());
            lines.push("the search was repeated without symmetry reduction".to_owned());
        }
        lines.extend(self.lines_of_hashes());
        lines
    }

    fn lines_of_hashes(&self) -> Vec<String> {
        let summary = match (self.hash_omits, self.compared) {
            (Some(omitted), _) => Some(format!(
                "the model declares that its Hash omits {omitted}; states that differ only there count as one"
            )),
            (None, Compared::All) => Some("all states were compared with ==".to_owned()),
            (None, Compared::Sample) => {
                Some("only fingerprints were kept, and a sample of the states was compared with ==".to_owned())
            }
            (None, Compared::Parts) => {
                Some("all actor states, messages and histories were compared with ==".to_owned())
            }
            (None, Compared::None) => None,
        };
        let Some(Collision { states, differences }) = &self.collision else { return summary.into_iter().collect() };
        let mut lines = vec!["these two states are unequal but have the same hash:".to_owned()];
        lines.extend(states.iter().map(|state| format!("  {}", abridge(state, LONGEST_LINE))));
        if states[0] == states[1] {
            lines.push("their Debug text omits the difference too".to_owned());
        } else if !differences.is_empty() {
            lines.push(format!("they differ in {}", abridge(&differences.join(", "), LONGEST_LINE)));
        }
        if self.unresolved.is_none() {
            lines.push("such states were kept apart; a Hash that covers all variables would be faster".to_owned());
            lines.extend(summary);
        }
        lines
    }
}

/// Writes [`Comparison::lines`] on one line.
impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = self.lines();
        f.write_str(&lines.iter().map(|line| line.trim_start()).collect::<Vec<_>>().join("; ").replace(":;", ":"))
    }
}

impl Collision {
    pub(crate) fn of(one: &dyn Debug, other: &dyn Debug) -> Self {
        let texts = [one, other].map(|state| format!("{state:#?}"));
        let changes = state_text::changes(&texts[0], &texts[1]).unwrap_or_default();
        let differences = changes.into_iter().map(|change| change.path).filter(|path| !path.is_empty()).collect();
        Self { states: texts.map(|text| state_text::on_one_line(&text)), differences }
    }
}

/// Longer lines are cut for the screen. The JSON output has all of them.
const LONGEST_LINE: usize = 2000;
