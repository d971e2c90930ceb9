//! Checks traces of decisions, votes and lock grants with the monitors, which have no bounds.
//!
//! `docs/reference/traces.md` has the events. Their actions have other names than those of the models, so a trace's
//! first action decides whether a monitor or a model judges it. The tests of this crate compare the rules of the two.

mod commitment;
mod fields;
mod lock;
mod log;
mod trace;

use proofmark_conform::external_trace::{FileError, Format, GeneralFormat, Input, Line, TraceResult, Traces, header};

/// The traces that one monitor judges.
#[derive(Clone, Copy, Debug)]
pub struct MonitoredTraces {
    model: &'static str,
    actions: &'static [Action],
    /// The action without which a trace is vacuous.
    witness: &'static str,
    check: fn(&[Input<'_>]) -> Result<TraceResult, FileError>,
}

/// An action, with the fields that its `state` may have.
#[derive(Debug)]
struct Action {
    name: &'static str,
    fields: &'static [&'static str],
}

impl MonitoredTraces {
    /// Traces for `replicated-log`.
    pub const LOG: Self = Self { model: "replicated-log", actions: log::ACTIONS, witness: "Decide", check: log::check };
    /// Traces for `transaction-commit`.
    pub const COMMITMENT: Self =
        Self { model: "transaction-commit", actions: commitment::ACTIONS, witness: "Decide", check: commitment::check };
    /// Traces for `mutual-exclusion`.
    pub const LOCK: Self =
        Self { model: "mutual-exclusion", actions: lock::ACTIONS, witness: "Grant", check: lock::check };

    fn action(&self, name: &str) -> Option<&'static Action> {
        self.actions.iter().find(|action| action.name == name)
    }

    fn format(&self) -> GeneralFormat {
        let names = self.actions.iter().map(|action| action.name);
        let fields = self.actions.iter().flat_map(|action| action.fields).copied();
        GeneralFormat::new(names, fields)
    }
}

impl Traces for MonitoredTraces {
    // This also guesses the model of a file. Other models may have the same actions, so it requires a header.
    fn recognises(&self, text: &str) -> bool {
        let names_model = header(text).is_some_and(|header| header.model.as_deref() == Some(self.model));
        names_model && self.recognises_inputs(&[Input::text("", text)]).unwrap_or(false)
    }

    fn recognises_inputs(&self, inputs: &[Input<'_>]) -> Result<bool, FileError> {
        // Without the fields, an event is recognised even if they are misplaced. The check then says so.
        let format = GeneralFormat::new(self.actions.iter().map(|action| action.name), []);
        for input in inputs {
            let mut lines = input.lines()?;
            while let Some((_, line)) = lines.next_line()? {
                if let Ok(Line::Event(event)) = format.read(line)
                    && let Some(name) = event.action
                {
                    return Ok(self.action(&name).is_some());
                }
            }
        }
        Ok(false)
    }

    fn judge(&self, inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
        (self.check)(inputs)
    }
}
