//! Traces of any number of locks.

use crate::monitors::fields::Fields;
use crate::monitors::trace::Trace;
use crate::monitors::{Action, MonitoredTraces};
use proofmark_base::monitors::{Lock, Mode};
use proofmark_conform::external_trace::{FileError, Input, TraceResult};
use proofmark_vocabulary::Value;
use std::collections::BTreeMap;

struct Observation {
    lock: Option<Value>,
    step: Step,
}

enum Step {
    Grant { mode: Mode, token: Option<u64> },
    Unlock,
    Suspend,
}

pub(crate) fn check(inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
    if inputs.len() > 1 {
        let text = "several files do not show whether two nodes held a lock at once; merge them in the order of time";
        return Err(FileError::new(text.to_owned()));
    }

    let mut lacks_tokens = false;
    let trace = Trace::scan(MonitoredTraces::LOCK, inputs, read, |_, observation| {
        lacks_tokens |= matches!(observation.step, Step::Grant { token: None, .. });
    })?;

    let mut locks = BTreeMap::<_, Lock<_>>::new();
    let mut result = trace.follow(|node, observation| {
        let lock = locks.entry(observation.lock).or_default();
        match observation.step {
            Step::Grant { mode, token } => lock.acquire(node, mode, token)?,
            Step::Unlock => lock.release(node),
            Step::Suspend => lock.suspend(node),
        }
        Ok(())
    })?;

    if lacks_tokens {
        result.missing.push("token".to_owned());
    }
    Ok(result)
}

fn read(fields: &Fields<'_>) -> Result<Observation, String> {
    let step = match fields.action {
        "Grant" => {
            let is_shared = fields.get("shared").is_some() && fields.boolean("shared")?;
            let token = if fields.get("token").is_some() { Some(fields.number("token")?) } else { None };
            Step::Grant { mode: if is_shared { Mode::Shared } else { Mode::Exclusive }, token }
        }
        "Unlock" => Step::Unlock,
        "Suspend" => Step::Suspend,
        other => unreachable!("`{other}` is not in `ACTIONS`"),
    };
    Ok(Observation { lock: fields.get("lock").cloned(), step })
}

pub(crate) const ACTIONS: &[Action] = &[
    Action { name: "Grant", fields: &["lock", "shared", "token"] },
    Action { name: "Unlock", fields: &["lock"] },
    Action { name: "Suspend", fields: &["lock"] },
];
