//! Trace validation (L2) for a running cluster, with any commands and a driver of its own.
//!
//! Each action of the model reads one server, so a [`Judge`] in each node compares that node's steps with the model as
//! they happen. It writes a short trace with its verdicts, and with the facts that outlast the node or concern several
//! nodes. [`check`] reads the traces of all nodes.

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
    /// The model has allowed this number of further steps, with these numbers of actions of each kind.
    Allowed(u64, BTreeMap<String, u64>),
    /// The numbers of the node have outgrown those of the model, so its further steps are not compared.
    OutOfRange,
    /// The node has broken a rule. Its further steps are not compared.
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
    /// For each node, its durable state and then the writes that may be durable, with their numbers. It has
    /// none if they are unknown.
    disks: BTreeMap<u16, Vec<(u64, Stored)>>,
    /// For each slot, the first node that has reported it, and its hash.
    hashes: BTreeMap<u64, (u16, u64)>,
}

/// Checks the lines of all nodes. Those of each node must be in order.
///
/// # Errors
/// If a line was not written by a [`Judge`].
pub fn check(text: &str) -> Result<Conformance, String> {
    let (mut facts, mut found) = (Facts::default(), Conformance::new("", Link::L2, 1, 0));
    for (number, text) in (1..).zip(text.lines()) {
        let Line { node, event } = serde_json::from_str(text).map_err(|error| format!("line {number}: {error}"))?;
        let Err((property, event, reason)) = facts.take(node, event, &mut found) else { continue };
        found.verdict = ConformVerdict::Diverged;
        found.divergence = Some(FoundDivergence {
            evidence: property.clone(),
            property,
            event: Some(format!("node {node} {event}")),
            explanation: Some(reason),
            at: format!("line {number}"),
            events: found.steps as usize,
            ..FoundDivergence::default()
        });
        break;
    }
    Ok(found)
}

impl Facts {
    /// Takes an event, or returns the property that it violates, the event in words, and the reason.
    fn take(&mut self, node: u16, event: Event, found: &mut Conformance) -> Result<(), (String, String, String)> {
        let disk = self.disks.entry(node).or_insert_with(|| vec![(0, Stored::default())]);
        match event {
            Event::Start(recovered) => {
                if !disk.is_empty() && !disk.iter().any(|(_, written)| recovered.is_recovery_of(written)) {
                    let reason = format!("its last synced write, and those after it, are {disk:?}");
                    return Err((RECOVERY.to_owned(), format!("starts with {recovered:?}"), reason));
                }
                *found.witnessed.entry("Restart").or_default() += u64::from(recovered.accepted > 0);
                *disk = vec![(0, recovered)];
            }
            Event::Write(number, state) => disk.push((number, state)),
            Event::Sync(number) => {
                drop(disk.drain(..disk.iter().rposition(|(write, _)| *write <= number).unwrap_or(0)));
            }
            Event::Applied(slot, hash) => {
                let (other, expected) = *self.hashes.entry(slot).or_insert((node, hash));
                if hash != expected {
                    let reason = format!("its state has the hash {hash:x}, but that of node {other} had {expected:x}");
                    return Err((REPLICAS.to_owned(), format!("applies slot {slot}"), reason));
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
            Event::Diverged { property, event, reason } => return Err((property, event, reason)),
        }
        Ok(())
    }
}

impl Stored {
    fn is_recovery_of(&self, written: &Self) -> bool {
        let forgotten = written.chosen.checked_sub(self.chosen);
        (self.promised, self.accepted) == (written.promised, written.accepted)
            && forgotten.and_then(|forgotten| self.votes.get(forgotten.into()..)) == Some(&written.votes)
    }
}

/// The property that promises and acceptances wait for the disk.
pub const SYNCED: &str = "a message is sent only after the sync that it depends on";
/// The property of restarts.
pub const RECOVERY: &str = "recovery returns what was synced";
/// The property of the state machines.
pub const REPLICAS: &str = "all nodes have the same state after the same slot";

/// The kinds of action that the trace of a cluster with faults should have.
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
