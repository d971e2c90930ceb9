//! Traces of a replicated log.

use crate::monitors::fields::Fields;
use crate::monitors::trace::{Refusal, Trace};
use crate::monitors::{Action, MonitoredTraces};
use proofmark_base::monitors::{Leaders, ReplicatedLog};
use proofmark_conform::external_trace::{FileError, Input, TraceResult};
use std::fmt;

enum Observation {
    Propose(Json),
    Decide(Json),
    Restore { length: usize },
    Lead { term: u64 },
}

/// A value as JSON with sorted keys.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Json(String);

pub(crate) fn check(inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
    // A proposal counts wherever it is, since its file may follow that of the decision.
    let mut log = ReplicatedLog::new();
    let mut has_proposals = false;
    let trace = Trace::scan(MonitoredTraces::LOG, inputs, read, |_, observation| {
        if let Observation::Propose(value) = observation {
            log.propose(value);
            has_proposals = true;
        }
    })?;

    let mut leaders = Leaders::new();
    let mut result = trace.follow(|node, observation| match observation {
        Observation::Propose(_) => Ok(()),
        Observation::Decide(value) => {
            if !has_proposals {
                log.propose(value.clone());
            }
            Ok(log.decide(node, &value)?)
        }
        Observation::Restore { length } => log.restore(node, length).map_err(|violation| {
            Refusal::Undecided(format!("{}; put the missing decisions before this event", violation.detail()))
        }),
        Observation::Lead { term } => Ok(leaders.lead(node, term)?),
    })?;

    if !has_proposals {
        result.assumptions.push(("proposals", "each decided value was proposed".to_owned()));
    }
    Ok(result)
}

fn read(fields: &Fields<'_>) -> Result<Observation, String> {
    let value = || fields.value("value").map(|value| Json(serde_json::json!(value).to_string()));
    Ok(match fields.action {
        "Propose" => Observation::Propose(value()?),
        "Decide" => Observation::Decide(value()?),
        "Restore" => Observation::Restore { length: fields.number("length")? as usize },
        "Lead" => Observation::Lead { term: fields.number("term")? },
        other => unreachable!("`{other}` is not in `ACTIONS`"),
    })
}

impl fmt::Debug for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

pub(crate) const ACTIONS: &[Action] = &[
    Action { name: "Propose", fields: &["value"] },
    Action { name: "Decide", fields: &["value"] },
    Action { name: "Restore", fields: &["length"] },
    Action { name: "Lead", fields: &["term"] },
];
