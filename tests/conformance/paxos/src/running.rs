//! Trace validation for a running cluster, which has its own type of commands and its own driver.
//!
//! Each action of the model reads only one server, so a [`Judge`] in each node compares that node's steps with the
//! model as they happen. The judge writes a short trace with its verdicts, and with the facts that must survive a
//! restart or agree between nodes. [`check`] reads the traces of all nodes, and checks those facts.

mod judge;
mod server;

pub use judge::Judge;
pub use server::{Observed, numbered};

use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A line of the trace.
#[derive(Debug, Serialize, Deserialize)]
struct Line {
    node: u16,
    #[serde(flatten)]
    event: Event,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Event {
    /// The node has recovered this state.
    Start(Stored),
    /// The write with this number makes this state durable.
    Write(u64, Stored),
    /// The writes up to this one are durable.
    Sync(u64),
    /// The state machine has this hash after this slot.
    Applied(u64, u64),
    /// The number of steps that the model has allowed since the last such line, and their actions by kind.
    Allowed(u64, BTreeMap<String, u64>),
    /// The node's slots or rounds of reads exceed the model's integers, so its further steps are not compared.
    OutOfRange,
    /// The node has violated a property. Its further steps are not compared.
    Diverged { property: String, event: String, reason: String },
}

/// The part of a server's state that recovery must return. It may return fewer chosen slots and another snapshot.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Stored {
    promised: (u16, u8),
    chosen: u16,
    accepted: u16,
    /// The votes for the slots after the chosen ones, as text.
    votes: Vec<String>,
}

/// The facts of a trace so far.
#[derive(Default)]
struct Facts {
    /// For each node, the states that it may recover, with the numbers of their writes: the last synced one, and all
    /// later ones. The list is empty if the node's steps are no longer compared.
    disks: BTreeMap<u16, Vec<(u64, Stored)>>,
    /// For each slot, the first node that has reported it, and its hash.
    hashes: BTreeMap<u64, (u16, u64)>,
}

/// Checks the lines of all nodes. Those of each node must be in order.
///
/// # Errors
/// If a line was not written by a [`Judge`].
pub fn check(text: &str) -> Result<Conformance, String> {
    let mut facts = Facts::default();
    let mut found = Conformance::new("", Link::TraceValidation, 1, 0);
    for (number, text) in (1..).zip(text.lines()) {
        let Line { node, event } = serde_json::from_str(text).map_err(|error| format!("line {number}: {error}"))?;
        let Err(divergence) = facts.check(node, event, &mut found) else { continue };
        found.verdict = ConformVerdict::Diverged;
        let (at, events) = (format!("line {number}"), found.steps as usize);
        found.divergence = Some(FoundDivergence { at, events, ..*divergence });
        break;
    }
    Ok(found)
}

impl Facts {
    /// Checks the next event of a node against the facts so far, and adds it to them.
    fn check(&mut self, node: u16, event: Event, found: &mut Conformance) -> Result<(), Box<FoundDivergence>> {
        let violation = |property: &str, event: String, reason: String| {
            Err(Box::new(FoundDivergence::new(property, format!("node {node} {event}"), reason)))
        };
        let disk = self.disks.entry(node).or_insert_with(|| vec![(0, Stored::default())]);
        match event {
            Event::Start(recovered) => {
                if !disk.is_empty() && !disk.iter().any(|(_, written)| recovered.is_recovery_of(written)) {
                    let reason = format!("its last synced write, and those after it, are {disk:?}");
                    return violation(RECOVERY, format!("starts with {recovered:?}"), reason);
                }

                *found.witnessed.entry("Restart").or_default() += u64::from(recovered.accepted > 0);
                *disk = vec![(0, recovered)];
            }
            Event::Write(number, state) => disk.push((number, state)),
            Event::Sync(number) => {
                let last_synced = disk.iter().rposition(|(write, _)| *write <= number).unwrap_or(0);
                disk.drain(..last_synced);
            }
            Event::Applied(slot, hash) => {
                let (other, expected) = *self.hashes.entry(slot).or_insert((node, hash));
                if hash != expected {
                    let reason = format!("its state has the hash {hash:x}, but that of node {other} had {expected:x}");
                    return violation(REPLICAS, format!("applies slot {slot}"), reason);
                }
            }
            Event::Allowed(steps, actions) => {
                found.steps += steps;
                for &kind in KINDS {
                    *found.witnessed.entry(kind).or_default() += actions.get(kind).unwrap_or(&0);
                }
            }
            Event::OutOfRange => {
                disk.clear();
                *found.left_out.entry("a node has more slots or reads than the model").or_default() += 1;
            }
            Event::Diverged { property, event, reason } => return violation(&property, event, reason),
        }
        Ok(())
    }
}

impl Stored {
    /// Returns whether recovery may return this state after a write. A node may forget that its last slots are chosen,
    /// and then lists their votes before those of the write.
    fn is_recovery_of(&self, written: &Self) -> bool {
        let Some(forgotten) = written.chosen.checked_sub(self.chosen) else { return false };
        let has_same_votes = self.votes.get(forgotten.into()..) == Some(&written.votes);
        self.promised == written.promised && self.accepted == written.accepted && has_same_votes
    }
}

/// The name of the property that promises and acknowledgements wait for the disk.
pub const SYNCED: &str = "a message is sent only after the sync that it depends on";
/// The name of the property that a restart loses no synced promise or vote.
pub const RECOVERY: &str = "recovery returns what was synced";
/// The name of the property that the replicas of the state machine agree.
pub const REPLICAS: &str = "all nodes have the same state after the same slot";

/// The kinds of action that a cluster with faults is expected to exercise.
pub const KINDS: &[&str] = &[
    "Prepare",
    "Promise",
    "BecomeLeader",
    "Propose",
    "Accept",
    "Choose",
    "Learn",
    "Trim",
    "Restore",
    "BeginRead",
    "ServeRead",
    "StepDown",
    "Restart",
];
