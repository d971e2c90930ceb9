//! The report of `kv snapshot save --from`.

use crate::output::{Format, escape, set_bytes};
use crate::{Result, note, usage};
use proofmark_impl::kv::shards::{SalvageReport, SalvagedShard};
use proofmark_impl::kv::{KeyRange, Salvaged};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Display;

/// Names the directories that may lack data of their nodes.
pub(crate) fn warn_of_directories(salvaged: &Salvaged) {
    for copy in &salvaged.copies {
        note(&format!(
            "warning: {} is a copy, which may lack later writes; if it was made after its node's last stop, state that \
             with --copy-is-current",
            copy.display()
        ));
    }
    for outdated in &salvaged.outdated {
        note(&format!(
            "warning: {} is outdated: its node once had data that it lacks, even if its revision is the highest",
            outdated.display()
        ));
    }
}

/// Prints the summary of a file and the state of each shard. The warnings come last, so that they stay on the screen.
pub(crate) fn print(report: &SalvageReport, summary: String, mut json: Value, format: Format) -> Result {
    let mut lines = vec![summary];
    if let missing @ 1.. = numbers_of(report, MISSING).len() {
        lines[0] = format!("{}, but LACKS {missing} of {} shards", lines[0], report.shards.len());
    }
    lines.push("SHARD  STATE                   KEYS      FROM NODE  NODES NOT READ".to_owned());
    for (number, shard) in report.shards.iter().enumerate() {
        let (state, source, unread) = (state(shard), list(shard.source), list(&shard.unread));
        lines.push(format!("{number:<6} {state:<23} {:<9} {source:<10} {unread}", shard.keys));
    }
    json["shards"] = report.shards.iter().enumerate().map(|(number, shard)| json_of(number, shard)).collect();
    json["locks"] = if report.has_all_locks { COMPLETE } else { BEHIND }.into();
    // A closed pipe must not hide the warnings.
    let printed = format.print(&lines.join("\n"), &json);
    for warning in warnings(report) {
        note(&warning);
    }
    printed
}

/// Fails if none of the directories has a copy of some shard.
pub(crate) fn check_whole(report: &SalvageReport) -> Result {
    let missing = numbers_of(report, MISSING);
    if missing.is_empty() {
        return Ok(());
    }
    Err(usage(format!(
        "nothing was saved, since the file would lack all keys of {} of {} shards: {}{}\n  \
         If they are lost for good, accept that with --accept-missing-shards.",
        missing.len(),
        report.shards.len(),
        list(&missing),
        remedy(report, &missing)
    )))
}

/// Returns the warnings, the gravest last.
fn warnings(report: &SalvageReport) -> Vec<String> {
    let mut warnings = Vec::new();
    if !report.has_all_locks {
        warnings.push(
            "warning: the data of the locks may lack recent writes, since no majority of the members was read".into(),
        );
    }
    for (number, shard) in report.shards.iter().enumerate() {
        if let count @ 1.. = shard.missing_transactions {
            warnings.push(format!(
                "warning: shard {number} lacks its part of transactions that other shards have applied: at least \
                 {count}"
            ));
        }
        if !shard.doubtful_writes.is_empty() {
            warnings.push(format!(
                "warning: shard {number} has dropped transactions whose outcome is lost, and that other shards may \
                 have applied; check {}",
                describe(&shard.doubtful_writes)
            ));
        }
    }
    if let behind @ [_, ..] = &numbers_of(report, BEHIND)[..] {
        warnings.push(format!(
            "warning: these shards may lack recent writes, since no majority of their replicas was read: {}\n  \
             A transaction that wrote to one of them may be half applied.{}",
            list(behind),
            remedy(report, behind)
        ));
    }
    if let missing @ [_, ..] = &numbers_of(report, MISSING)[..] {
        warnings.push(format!(
            "WARNING: THE FILE LACKS ALL KEYS OF {} OF {} SHARDS: {}\n  \
             None of the directories has a copy of them.{}",
            missing.len(),
            report.shards.len(),
            list(missing),
            remedy(report, missing)
        ));
    }
    warnings
}

/// Returns a line that names the nodes with further replicas of some shards, if any are known.
fn remedy(report: &SalvageReport, shards: &[usize]) -> String {
    let nodes: BTreeSet<_> = shards.iter().flat_map(|shard| &report.shards[*shard].unread).collect();
    if nodes.is_empty() {
        return String::new();
    }
    format!("\n  Save another file, and add a --from for each of these nodes that has survived: {}", list(nodes))
}

fn state(shard: &SalvagedShard) -> &'static str {
    match shard.source {
        None => MISSING,
        Some(_) if shard.is_complete => COMPLETE,
        Some(_) => BEHIND,
    }
}

fn numbers_of(report: &SalvageReport, wanted: &str) -> Vec<usize> {
    (0..report.shards.len()).filter(|number| state(&report.shards[*number]) == wanted).collect()
}

fn json_of(number: usize, shard: &SalvagedShard) -> Value {
    let range = |range: &KeyRange| {
        let mut json = json!({});
        set_bytes(&mut json, "key", &range.key);
        set_bytes(&mut json, "range_end", &range.range_end);
        json
    };
    json!({
        "shard": number,
        "state": state(shard),
        "keys": shard.keys,
        "from_node": shard.source,
        "nodes_not_read": shard.unread,
        "missing_transactions": shard.missing_transactions,
        "doubtful_writes": shard.doubtful_writes.iter().map(range).collect::<Value>(),
    })
}

fn describe(ranges: &[KeyRange]) -> String {
    let named = list(ranges.iter().take(NAMED_KEYS).map(|KeyRange { key, range_end }| {
        if range_end.is_empty() { format!("`{}`", escape(key)) } else { format!("the range from `{}`", escape(key)) }
    }));
    match ranges.len().saturating_sub(NAMED_KEYS) {
        0 => named,
        more => format!("{named} and {more} more, which --format json lists"),
    }
}

/// Returns "1, 2, 3", or "-" without items.
pub(crate) fn list(items: impl IntoIterator<Item: Display>) -> String {
    let items: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "-".to_owned() } else { items.join(", ") }
}

const COMPLETE: &str = "complete";
const BEHIND: &str = "may lack recent writes";
const MISSING: &str = "missing";
/// The number of keys that a warning names.
const NAMED_KEYS: usize = 10;
