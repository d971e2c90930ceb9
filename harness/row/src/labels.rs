//! Display labels of properties.
//!
//! A property's name is its identifier: stored counterexamples, their IDs, JSON and mutants contain it, so it cannot
//! change. To reword a released name, [`add`] a label. Output for people shows the label, and input accepts both.
//! A new property needs no label.

use std::collections::BTreeMap;
use std::sync::{LazyLock, PoisonError, RwLock};

/// Adds pairs of a property's name and its label. They apply to all models and systems of this process.
pub fn add(labels: &[(&'static str, &'static str)]) {
    LABELS.write().unwrap_or_else(PoisonError::into_inner).extend(labels.iter().copied());
}

/// Returns the label of each name that has one.
pub fn all() -> BTreeMap<&'static str, &'static str> {
    LABELS.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// Returns the label of a property, or its name if it has none.
pub fn label(name: &str) -> &str {
    LABELS.read().unwrap_or_else(PoisonError::into_inner).get(name).copied().unwrap_or(name)
}

/// Returns the one of `names` that a user means by `given`, which is a name or a label. A name takes precedence.
pub fn resolve<'a>(given: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let candidates = names.into_iter().filter(|name| *name == given || label(name) == given);
    candidates.min_by_key(|name| *name != given)
}

/// Replaces each name between backticks in a sentence by its label.
pub fn in_sentence(sentence: &str) -> String {
    let parts = sentence.split('`').enumerate().map(|(at, part)| if at % 2 == 1 { label(part) } else { part });
    parts.collect::<Vec<_>>().join("`")
}

/// Returns the labels of a mutant's evidence, which is one name or several that are joined by *or*.
pub fn of_evidence(evidence: &str) -> String {
    match label(evidence) {
        same if same == evidence => evidence.split(" or ").map(label).collect::<Vec<_>>().join(" or "),
        label => label.to_owned(),
    }
}

static LABELS: LazyLock<RwLock<BTreeMap<&str, &str>>> = LazyLock::new(|| RwLock::new(OF_LINKS.into()));

/// Labels of the properties that the links check for every system.
const OF_LINKS: [(&str, &str); 9] = [
    ("clients see one object", "the history is linearizable"),
    ("every step is one of the model", "the code refines the model"),
    ("the model explains every event", "the model allows every event"),
    ("the model explains every history", "the model allows every history"),
    ("the system comes to rest", "the system becomes quiescent"),
    ("the code repeats what it did", "the code is deterministic"),
    ("no thread sleeps for ever", "no thread blocks for ever"),
    ("nothing is left behind", "nothing is leaked"),
    ("the process lives", "the process does not abort"),
];
