//! Traces of etcd's raft library, which it writes if built with the tag `with_tla`. The crate's README lists the
//! changes of state that it does not trace, and how each is inferred.
//!
//! A first pass over the trace finds its servers ([`census`]). A second one follows its events in causal order
//! ([`run`]).

mod census;
mod event;
mod members;
mod network;
mod requests;
mod run;
mod start;
mod storage;

use crate::follower::Unexplained;
use crate::shown::{MOST, Shown};
use census::Census;
use event::{EtcdFormat, Event, Id};
use proofmark_conform::external_trace::{
    Causality, FileError, Format, Input, Line, Ordered, Place, Stream, TraceResult,
};
use proofmark_vocabulary::{Scene, Value};
use run::Run;
use std::cell::OnceCell;
use std::collections::VecDeque;
use std::time::Instant;

/// Returns whether a line is an event of this format, even a damaged one.
pub(crate) fn recognises(line: &str) -> bool {
    line.contains("\"nid\"")
        && line.contains("\"event\"")
        && matches!(EtcdFormat::default().read(line), Ok(Line::Event(_)) | Err(_))
}

/// Checks a trace.
pub(crate) fn judge(inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
    let (started, mut census, substitutes) = (Instant::now(), Census::default(), OnceCell::new());
    let format = EtcdFormat { substitutes: Some(&substitutes) };
    let stream = Stream::scan(format, inputs, |place, event| census.count(place, &event))?;
    let placed = census.place_snapshots(inputs)?;
    substitutes.get_or_init(|| placed);
    let mut followed = match follow(&stream, inputs, census.clone(), None)? {
        (followed, None) => followed,
        // The report shows the events before the divergence, so the trace is followed again up to there.
        (_, divergence) => follow(&stream, inputs, census, divergence)?.0,
    };
    followed.found.seconds = started.elapsed().as_secs_f64();
    Ok(followed)
}

/// An event that is not explained, and the reason.
type Divergence = (Place, Unexplained);

/// Follows a trace up to the first event that is not explained, or that is `known` not to be. Also returns a divergence
/// that has shown only at the end.
fn follow(
    stream: &Stream<'_, EtcdFormat<'_>>,
    inputs: &[Input<'_>],
    census: Census,
    mut known: Option<Divergence>,
) -> Result<(TraceResult, Option<Divergence>), FileError> {
    let mut run = Run::new(census);
    // The events that can be shown, and the number of those before them.
    let (mut latest, mut dropped, mut end) = (VecDeque::new(), 0, None);
    for (before, ordered) in stream.events().enumerate() {
        let Ordered { place, event, causality, .. } = ordered?;
        if event.servers().any(|id| run.ids.binary_search(&id).is_err()) {
            return Err(FileError::new("a file of the trace has changed while it was read".to_owned()));
        }
        let result = match (known.take_if(|(at, _)| *at == place), causality) {
            (Some((_, why)), _) => Err(why),
            (_, Causality::Unknown(why)) => Err(Unexplained::undecided(why)),
            _ => run.take(place, &event),
        };
        let server = run.number(event.node);
        if latest.len() > MOST {
            latest.pop_front();
            dropped += 1;
        }
        latest.push_back(event);
        if let Err(why) = result {
            end = Some((place.in_inputs(inputs), before, why));
            break;
        }
        run.follower.explained(before, server);
    }
    let late = run.broken_promise().filter(|_| end.is_none());
    // These follow from the messages.
    let missing = vec!["votes".to_owned(), "match_index".to_owned()];
    let mut followed = run.follower.finish(stream.count(), end, missing, |at| show(&latest[at - dropped], &run.ids));
    followed.skipped = stream.skipped();
    Ok((followed, late))
}

/// Returns an event as the explorer shows it.
fn show(event: &Event, ids: &[Id]) -> Shown {
    let number = |id: Id| ids.partition_point(|&other| other < id);
    let scene = match (Scene::at(number(event.node)), event.sent(), event.received()) {
        (scene, Some(message), _) => scene.sends(number(message.to), message.to_string()),
        (scene, _, Some(message)) => scene.receives(number(message.from), message.to_string()),
        (scene, ..) => scene,
    };
    let variables = [
        ("role", event.role.role().name().into()),
        ("current_term", Value::from(event.state.term as usize)),
        ("voted_for", Value::Text(event.state.vote.to_string())),
        ("commit_index", Value::from(event.state.commit as usize)),
        ("last_log_index", Value::from(event.last_index as usize)),
    ];
    (event.to_string(), scene, variables.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}
