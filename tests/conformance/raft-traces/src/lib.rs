//! Traces of Raft implementations, followed through the model `raft-rules`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! | format | written by |
//! | --- | --- |
//! | `etcd` | etcd's raft, built with the tag `with_tla` |
//! | `events` | any program, in the format of `docs/reference/traces.md` |

#![forbid(unsafe_code)]

mod disk;
mod etcd;
mod events;
mod follower;
mod message;
mod names;
mod shown;
mod variables;

use proofmark_conform::external_trace::{FileError, Format, GeneralFormat, Input, Line, TraceResult, Traces};

/// Traces of Raft implementations.
#[derive(Clone, Copy, Debug)]
pub struct RaftTraces;

impl Traces for RaftTraces {
    fn recognises(&self, text: &str) -> bool {
        self.recognises_inputs(&[Input::text("", text)]).unwrap_or(false)
    }

    fn recognises_inputs(&self, inputs: &[Input<'_>]) -> Result<bool, FileError> {
        Ok(writer_of(inputs)?.is_some())
    }

    fn judge(&self, inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
        match writer_of(inputs)? {
            Some(Writer::Etcd) => etcd::judge(inputs),
            Some(Writer::Any) | None => events::judge(inputs),
        }
    }
}

/// The program that has written a trace.
enum Writer {
    Etcd,
    Any,
}

/// Determines the format by the first line that is an event of Raft in one of them. Any other event of the general
/// format may be an unrelated line of etcd's log, so it decides only if no better one follows soon.
fn writer_of(inputs: &[Input<'_>]) -> Result<Option<Writer>, FileError> {
    const LOOKAHEAD: usize = 10_000;
    let (general, mut lines_left) = (GeneralFormat::default(), None);
    for input in inputs {
        let mut lines = input.lines()?;
        while let Some((_, line)) = lines.next_line()? {
            if etcd::recognises(line) {
                return Ok(Some(Writer::Etcd));
            }
            lines_left = match (general.read(line), lines_left) {
                (Ok(Line::Event(event)), _) if events::is_start(&event) => return Ok(Some(Writer::Any)),
                (_, Some(0)) => return Ok(Some(Writer::Any)),
                (Ok(Line::Event(_)), None) => Some(LOOKAHEAD),
                (_, left) => left.map(|left| left - 1),
            };
        }
    }
    Ok(lines_left.map(|_| Writer::Any))
}
