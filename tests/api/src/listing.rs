//! A public API as text, and the rules of compatibility.
//!
//! Each item has a heading with its kind and path. The indented lines below it are facts that programs can rely on:
//!
//! ```text
//! struct proofmark_check::Step
//!   also proofmark_harness::check::Step
//!   exhaustive
//!   field kind: &'static str
//!   is Clone + Debug + Send + Sync
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The facts of each item, by its heading.
#[derive(Default)]
pub(crate) struct Listing(BTreeMap<String, Facts>);

pub(crate) type Facts = BTreeSet<String>;

impl Listing {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut items: Vec<(String, Facts)> = Vec::new();
        for line in text.lines() {
            let Some(fact) = line.strip_prefix("  ") else {
                items.push((line.to_owned(), Facts::new()));
                continue;
            };
            let (_, facts) = items.last_mut().ok_or("the first line is indented, but must be an item's heading")?;
            match fact.strip_prefix(IS) {
                Some(traits) => facts.extend(traits.split(" + ").map(|name| format!("{IS}{name}"))),
                None => facts.extend([fact.to_owned()]),
            }
        }
        if items.is_empty() {
            return Err("the listing is empty; restore it from git".to_owned());
        }
        Ok(items.into_iter().collect())
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn has(&self, heading: &str) -> bool {
        self.0.contains_key(heading)
    }

    /// Returns a line for each change in `new` that can break a program written against this listing.
    pub(crate) fn breaks(&self, new: &Self) -> Vec<String> {
        let mut breaks = Vec::new();
        for (heading, before) in &self.0 {
            let Some(after) = new.0.get(heading) else {
                breaks.push(format!("{heading}: removed"));
                continue;
            };
            for fact in before.difference(after).filter(|fact| !fact.starts_with(REQUIRED)) {
                breaks.push(if fact == EXHAUSTIVE {
                    format!("{heading}: has a new private field, or is now non-exhaustive")
                } else {
                    format!("{heading}: removed or changed `{fact}`")
                });
            }
            let is_duty = |fact: &&String| {
                let is_part = fact.starts_with(FIELD) || fact.starts_with(VARIANT);
                fact.starts_with(REQUIRED) || (is_part && before.contains(EXHAUSTIVE))
            };
            breaks.extend(after.difference(before).filter(is_duty).map(|fact| format!("{heading}: added `{fact}`")));
        }
        breaks
    }
}

impl FromIterator<(String, Facts)> for Listing {
    fn from_iter<I: IntoIterator<Item = (String, Facts)>>(items: I) -> Self {
        Self(items.into_iter().collect())
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (heading, facts) in &self.0 {
            writeln!(f, "{heading}")?;
            for fact in facts.iter().filter(|fact| !fact.starts_with(IS)) {
                writeln!(f, "  {fact}")?;
            }
            let traits: Vec<_> = facts.iter().filter_map(|fact| fact.strip_prefix(IS)).collect();
            if !traits.is_empty() {
                writeln!(f, "  {IS}{}", traits.join(" + "))?;
            }
        }
        Ok(())
    }
}

/// Marks a type of which programs can name all fields or variants, so that it may get no others.
pub(crate) const EXHAUSTIVE: &str = "exhaustive";
pub(crate) const FIELD: &str = "field ";
pub(crate) const VARIANT: &str = "variant ";
/// Precedes an item of a trait that has no default. Such a fact may disappear, and none may be added.
pub(crate) const REQUIRED: &str = "required ";
/// Precedes a trait that a type implements. These facts share one line.
pub(crate) const IS: &str = "is ";
