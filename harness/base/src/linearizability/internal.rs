//! Parts for `proofmark-history`. They are not public API.

pub use crate::linearizability::minimal::minimise_while;

use crate::linearizability::search::{Search, SearchOp};
use crate::linearizability::{History, Sequential, Stuck};

/// Returns a function that continues a search of the whole history for a number of configurations. It returns `None`
/// until the search ends, and must not be called after that.
pub fn resumable_search<'a, S: Sequential>(
    spec: &'a S,
    history: &'a History<S::Operation, S::Response>,
) -> impl FnMut(u64) -> Option<Result<(), Stuck>> {
    let ops = (0..history.len()).map(|index| SearchOp::of(history, index)).collect();
    let mut search = Some(Search::new(spec, history, ops));
    move |mut budget| Some(if search.as_mut()?.run(&mut budget)? { Ok(()) } else { Err(search.take()?.stuck()) })
}
