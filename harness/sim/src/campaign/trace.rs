//! Checks the trace that the program records against a model.

use crate::campaign::cluster::Cluster;
use crate::campaign::run::CheckedTrace;
use crate::kernel::event::{Event, EventKind};
use crate::kernel::failure::Failure;
use crate::kernel::world;
use proofmark_check::AnyModel;
use proofmark_conform::external_trace::{Input, TraceOptions, follow};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_recorder::Recorder;
use proofmark_scenario::run::Rule;
use proofmark_vocabulary::Describe;
use std::io::{self, Write};
use std::sync::Arc;

impl Cluster {
    /// Returns a recorder for the hosts. After the run, its trace must be a behaviour of the model, as `proofmark
    /// trace` decides. Wrap a Stateright model in [`Plain`](proofmark_vocabulary::Plain). This needs the feature
    /// `trace`.
    ///
    /// A trace that is empty, names what the model does not have, or exceeds the limits of the search is undecided.
    ///
    /// # Panics
    /// If it is called twice.
    pub fn trace(&mut self, name: impl Into<String>, model: impl Describe) -> Recorder {
        self.trace_with(name.into(), AnyModel::new(Arc::new(model)), TraceOptions::new(MOST_STATES))
    }

    /// Returns a recorder like [`Self::trace`], for a program that records every step. No step is assumed between its
    /// events, so a run fails if the program omits one, such as a flush.
    ///
    /// # Panics
    /// If the cluster already has a trace.
    pub fn trace_without_assumed_steps(&mut self, name: impl Into<String>, model: impl Describe) -> Recorder {
        let mut options = TraceOptions::new(MOST_STATES);
        options.assume_steps = false;
        self.trace_with(name.into(), AnyModel::new(Arc::new(model)), options)
    }

    fn trace_with(&mut self, name: String, model: AnyModel, options: TraceOptions) -> Recorder {
        assert!(self.trace.is_none(), "a cluster has one trace, so call `Cluster::trace` once");
        self.trace = Some(Box::new(move |events, checked| check(&name, &model, &options, events, checked)));
        Recorder::to(Records)
    }
}

/// Adds each line to the events of the run, so that the timeline shows it and two runs compare it.
struct Records;

impl Write for Records {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if !world::with(|world| world.is_dropping) {
            let record = EventKind::Record(String::from_utf8_lossy(line).into_owned());
            world::with_host(|world, host| world.record(host, record));
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn check(
    name: &str,
    model: &AnyModel,
    options: &TraceOptions,
    events: &[Event],
    checked: &mut CheckedTrace,
) -> Result<(), Failure> {
    let records = events.iter().enumerate().filter_map(|(index, event)| match &event.kind {
        EventKind::Record(line) => Some((index, line.as_str())),
        _ => None,
    });
    let (indices, text): (Vec<_>, String) = records.unzip();
    let followed = if text.is_empty() {
        Err("The program has recorded nothing.".to_owned())
    } else {
        follow(name, model, &[Input::text(FILE, &text)], options).map_err(|error| error.to_string())
    };
    checked.files.push((FILE, text));
    let Ok(followed) = followed.map_err(|reason| checked.undecided = Some(reason)) else { return Ok(()) };
    checked.assumed_steps = followed.assumed_steps.into_iter().flatten().collect();
    let divergence = followed.found.divergence.clone().unwrap_or_default();
    let [event, reason] = [divergence.event, divergence.explanation].map(Option::unwrap_or_default);
    match followed.found.verdict {
        ConformVerdict::Ok => return Ok(()),
        ConformVerdict::Vacuous => {
            checked.undecided = Some("No event is a step of the model.".to_owned());
            return Ok(());
        }
        ConformVerdict::Incomplete => {
            checked.undecided = Some(format!("At `{event}`: {reason}"));
            return Ok(());
        }
        _ => {}
    }
    let mut failure = Failure::new(Rule::Trace, format!("The model {name} does not allow `{event}`: {reason}"));
    failure.event = divergence.line.and_then(|line| indices.get(line.checked_sub(1)?).copied());
    let page = followed.beside.and_then(|beside| proofmark_export::trace_page(&followed.found, FILE, beside).ok());
    checked.files.extend(page.map(|page| ("trace.html", page)));
    Err(failure)
}

const FILE: &str = "trace.jsonl";
/// The default of `proofmark trace`.
const MOST_STATES: usize = 1_000_000;
