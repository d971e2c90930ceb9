//! Checks an actor model with the requests of a test.

use super::digest::Scope;
use super::{Actors, CheckableActor, CheckableHistory, check_packed, pack};
use crate::control::{Options, Watch};
use crate::model::{Query, with_query};
use crate::results::Outcome;
use std::sync::Arc;

/// Checks like [`check`](super::check), and obeys the query.
///
/// # Errors
/// If the options do not fit the model.
pub fn check_actors<A: CheckableActor, C: Send + Sync + 'static, H: CheckableHistory>(
    actors: &Arc<Actors<A, C, H>>,
    query: &Arc<Query>,
    selected: &dyn Fn(&str) -> bool,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Outcome, String> {
    let (packed, any) = pack(actors, Scope::Process);
    check_packed(actors, (&packed, &with_query(&any, query)), selected, options, watch)
}
