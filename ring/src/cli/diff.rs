//! `ring diff`: what moves between two rings.

use crate::Ring;
use crate::cli::input::{self, Input};
use crate::cli::output::Align::{Left, Right};
use crate::cli::output::{Report, count, percent, table};
use crate::cli::show::fair_shares;
use crate::cli::{Failure, Result, args};
use serde_json::{Value, json};
use std::collections::BTreeMap;

struct Diff {
    old: Ring,
    new: Ring,
    keys: Option<Vec<String>>,
}

pub(crate) fn run(input: &mut Input, args: &args::Diff) -> Result<Box<dyn Report>> {
    let old = input.ring(&args.list)?;
    let Some(new) = input.changed(&old, &args.change)? else {
        return Err(Failure::Usage("no change was given; use --add, --remove or --to".to_owned()));
    };
    Ok(Box::new(Diff { old, new, keys: args.keys.as_deref().map(input::keys).transpose()? }))
}

/// Returns the share of the ring whose owner changes.
pub(crate) fn moved(old: &Ring, new: &Ring) -> f64 {
    old.handoffs(new).fold(0.0, |sum, handoff| sum + handoff.share())
}

impl Diff {
    /// Returns the share of the ring that moves, by old and new owner.
    fn handoffs(&self) -> BTreeMap<(&str, &str), f64> {
        let mut shares = BTreeMap::new();
        for handoff in self.old.handoffs(&self.new) {
            *shares.entry((handoff.from.name(), handoff.to.name())).or_default() += handoff.share();
        }
        shares
    }

    /// Returns the least that would have to move if both rings were perfectly balanced.
    fn ideal(&self) -> f64 {
        let old: BTreeMap<_, _> = fair_shares(&self.old).map(|(member, share)| (member.name(), share)).collect();
        fair_shares(&self.new).map(|(member, share)| (share - old.get(member.name()).unwrap_or(&0.0)).max(0.0)).sum()
    }

    /// Returns each key that moves, with its old and new owner.
    fn moved_keys<'a>(&'a self, keys: &'a [String]) -> Vec<[&'a str; 3]> {
        let owners =
            |key: &'a String| [key, self.old.owner(key.as_bytes()).name(), self.new.owner(key.as_bytes()).name()];
        keys.iter().map(owners).filter(|[_, from, to]| from != to).collect()
    }
}

impl Report for Diff {
    fn text(&self) -> String {
        let handoffs = self.handoffs();
        let mut sections = Vec::new();
        if !handoffs.is_empty() {
            let rows = handoffs.into_iter().map(|((from, to), share)| [from.into(), to.into(), percent(share)]);
            sections.push(table([("from", Left), ("to", Left), ("share", Right)], rows));
        }
        let (moved, ideal) = (percent(moved(&self.old, &self.new)), percent(self.ideal()));
        sections.push(format!("moved: {moved} of the ring ({ideal} with perfect balance)\n"));
        if let Some(keys) = &self.keys {
            let moved = self.moved_keys(keys);
            if !moved.is_empty() {
                let rows = moved.iter().map(|row| row.map(str::to_owned));
                sections.push(table([("key", Left), ("from", Left), ("to", Left)], rows));
            }
            sections.push(format!("moved: {} of {}\n", moved.len(), count(keys.len(), "key")));
        }
        sections.join("\n")
    }

    fn json(&self) -> Value {
        let handoffs = self.handoffs().into_iter();
        let handoffs: Value =
            handoffs.map(|((from, to), share)| json!({ "from": from, "to": to, "share": share })).collect();
        let mut json = json!({ "handoffs": handoffs, "moved": moved(&self.old, &self.new), "ideal": self.ideal() });
        if let Some(keys) = &self.keys {
            let moved = self.moved_keys(keys).into_iter();
            json["moved_keys"] = moved.map(|[key, from, to]| json!({ "key": key, "from": from, "to": to })).collect();
            json["key_count"] = keys.len().into();
        }
        json
    }
}
