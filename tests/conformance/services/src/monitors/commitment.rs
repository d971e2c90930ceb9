//! Traces of atomic commitment, with any number of transactions.

use crate::monitors::fields::Fields;
use crate::monitors::trace::{Refusal, Trace};
use crate::monitors::{Action, MonitoredTraces};
use proofmark_base::monitors::{AtomicCommitment, Phase};
use proofmark_conform::external_trace::{FileError, Input, TraceResult};
use proofmark_vocabulary::Value;
use std::collections::{BTreeMap, BTreeSet};

struct Observation {
    transaction: Option<Value>,
    step: Step,
}

enum Step {
    Begin { participants: Vec<Value> },
    Vote { is_yes: bool },
    Decide { commits: bool },
}

/// The participants of a transaction, according to the whole trace.
#[derive(Default)]
struct Participants {
    declared: BTreeSet<Value>,
    yes_voters: BTreeSet<Value>,
}

pub(crate) fn check(inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
    let mut transactions = BTreeMap::<_, Participants>::new();
    let trace = Trace::scan(MonitoredTraces::COMMITMENT, inputs, read, |node, observation| {
        let known = transactions.entry(observation.transaction).or_default();
        match observation.step {
            Step::Begin { participants } => known.declared.extend(participants),
            Step::Vote { is_yes: true } => _ = known.yes_voters.insert(node.clone()),
            Step::Vote { is_yes: false } | Step::Decide { .. } => {}
        }
    })?;

    // Several files do not show whether a vote came before a commit, so only a missing vote breaks AC3.
    let is_ordered = inputs.len() == 1;
    let mut monitors = BTreeMap::new();
    let mut result = trace.follow(|node, Observation { transaction, step }| {
        let phase = match step {
            Step::Begin { .. } => return Ok(()),
            Step::Vote { is_yes: true } => Phase::Prepared,
            Step::Decide { commits: true } => Phase::Committed,
            Step::Vote { is_yes: false } | Step::Decide { commits: false } => Phase::Aborted,
        };
        let Some(participants) = transactions.get(&transaction) else {
            return Err(Refusal::Undecided("a file of the trace has changed while it was read".to_owned()));
        };
        let monitor = monitors.entry(transaction).or_insert_with(|| participants.monitor(is_ordered));

        if phase == Phase::Committed
            && monitor.decision().is_none()
            && let Some(absent) = participants.declared.iter().find(|node| !trace.has_events_of(node))
        {
            return Err(Refusal::Undecided(format!(
                "the trace has no events of the participant {absent}; add its log"
            )));
        }
        Ok(monitor.observe(node, phase)?)
    })?;

    if transactions.values().any(|participants| participants.declared.is_empty()) {
        result
            .assumptions
            .push(("participants", "a transaction without `Begin` needs only its recorded votes".to_owned()));
    }
    if !is_ordered {
        result.assumptions.push(("vote-order", "each vote came before the commits of its transaction".to_owned()));
    }
    Ok(result)
}

impl Participants {
    fn monitor(&self, is_ordered: bool) -> AtomicCommitment<&Value> {
        if is_ordered {
            AtomicCommitment::new(self.declared.union(&self.yes_voters))
        } else {
            AtomicCommitment::new(self.declared.difference(&self.yes_voters))
        }
    }
}

fn read(fields: &Fields<'_>) -> Result<Observation, String> {
    let step = match fields.action {
        "Begin" => match fields.value("participants")? {
            Value::List(nodes) if !nodes.is_empty() => Step::Begin { participants: nodes.clone() },
            other => return Err(format!("field `participants`: expected a list of one or more nodes, found {other}")),
        },
        "Vote" => Step::Vote { is_yes: fields.boolean("commit")? },
        "Decide" => Step::Decide { commits: fields.boolean("commit")? },
        other => unreachable!("`{other}` is not in `ACTIONS`"),
    };
    Ok(Observation { transaction: fields.get("transaction").cloned(), step })
}

pub(crate) const ACTIONS: &[Action] = &[
    Action { name: "Begin", fields: &["transaction", "participants"] },
    Action { name: "Vote", fields: &["transaction", "commit"] },
    Action { name: "Decide", fields: &["transaction", "commit"] },
];
