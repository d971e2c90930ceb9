//! The options of a check besides its level.

use super::anomaly::Anomaly;
use crate::Value;

/// Options that add to a level, or take from it.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// Whether the versions of each key must follow real time: no transaction reads an older version than one that had
    /// been read or written before it was invoked, and none writes one.
    pub linearizable_keys: bool,
    /// Whether to try the other levels too, each with limited work, so that the result names the strongest that the
    /// history satisfies and the weakest that it violates.
    pub tries_other_levels: bool,
    /// Whether a history of more than about 20,000 steps is exempt from that, since each level takes at least as long
    /// as the requested one. The result then names only the levels that were decided anyway.
    pub skips_other_levels_if_large: bool,
    /// The value of each register before its first write. The default is `nil`. Lists ignore it.
    pub initial: Value,
    accepted: Vec<Anomaly>,
}

impl Options {
    /// Accepts an anomaly, such as `lost-update`. It then gets a note, and does not decide the verdict.
    ///
    /// # Errors
    /// If no anomaly has this name. The error lists the names.
    pub fn accept(&mut self, name: &str) -> Result<(), String> {
        let typed = name.trim().trim_start_matches(':');
        let typed = OTHER_NAMES.iter().find(|(other, _)| other.eq_ignore_ascii_case(typed)).map_or(typed, |it| it.1);
        let Some(anomaly) = Anomaly::acceptable().find(|anomaly| anomaly.name().eq_ignore_ascii_case(typed)) else {
            let names: Vec<_> = Anomaly::acceptable().map(Anomaly::name).collect();
            return Err(format!("`{name}` is not an anomaly that can be accepted; use one of {}", names.join(", ")));
        };
        self.accepted.push(anomaly);
        Ok(())
    }

    pub(super) fn accepts(&self, anomaly: Anomaly) -> bool {
        self.accepted.iter().any(|accepted| accepted.includes(anomaly))
    }
}

/// Elle's names of anomalies, with ours.
const OTHER_NAMES: [(&str, &str); 9] = [
    ("duplicate-elements", "duplicate-element"),
    ("write-skew", "G2-item"),
    ("G2", "G2-item"),
    ("G-single-item", "G-single"),
    ("G-single-item-process", "G-single-process"),
    ("G-single-item-realtime", "G-single-realtime"),
    ("G-nonadjacent-item", "G-nonadjacent"),
    ("G-nonadjacent-item-process", "G-nonadjacent-process"),
    ("G-nonadjacent-item-realtime", "G-nonadjacent-realtime"),
];
