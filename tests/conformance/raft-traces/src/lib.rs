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

use proofmark_conform::outside::{FileError, Followed, Source, Traces};

/// Traces of Raft implementations.
#[derive(Clone, Copy, Debug)]
pub struct RaftTraces;

impl Traces for RaftTraces {
    fn recognises(&self, text: &str) -> bool {
        etcd::recognises(text) || events::recognises(text)
    }

    fn judge(&self, sources: &[Source<'_>]) -> Result<Followed, FileError> {
        let is_of_etcd = sources.first().is_some_and(|source| etcd::recognises(source.text));
        if is_of_etcd { etcd::judge(sources) } else { events::judge(sources) }
    }
}
