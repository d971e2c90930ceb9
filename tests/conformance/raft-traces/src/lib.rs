//! Traces of Raft implementations, followed through the model `raft-rules`.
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

use proofmark_conform::external_trace::{FileError, Format, GeneralFormat, Input, Line, Source, TraceResult, Traces};

/// Traces of Raft implementations.
#[derive(Clone, Copy, Debug)]
pub struct RaftTraces;

impl Traces for RaftTraces {
    fn recognises(&self, text: &str) -> bool {
        self.recognises_inputs(&[Input::text("", text)]).unwrap_or(false)
    }

    fn judge(&self, sources: &[Source<'_>]) -> Result<TraceResult, FileError> {
        self.judge_inputs(&Source::inputs(sources))
    }

    fn recognises_inputs(&self, inputs: &[Input<'_>]) -> Result<bool, FileError> {
        Ok(writer_of(inputs)?.is_some())
    }

    fn judge_inputs(&self, inputs: &[Input<'_>]) -> Result<TraceResult, FileError> {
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

/// Determines the format by the first line that is an event in one of them.
fn writer_of(inputs: &[Input<'_>]) -> Result<Option<Writer>, FileError> {
    let general = GeneralFormat::default();
    for input in inputs {
        let mut lines = input.lines()?;
        while let Some((_, line)) = lines.next_line()? {
            if etcd::recognises(line) {
                return Ok(Some(Writer::Etcd));
            }
            if matches!(general.read(line), Ok(Line::Event(_))) {
                return Ok(Some(Writer::Any));
            }
        }
    }
    Ok(None)
}
