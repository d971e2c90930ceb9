//! Holds a thread at a change or a sync while the others go on, if the observer of the disk asks for that.
//!
//! The thread continues at the latest when no other can. No time passes meanwhile, so no timeout expires.

use super::{Cause, block, is_released, other_waits, stop};
use crate::kernel::fs::call::Access;
use crate::kernel::world;
use std::mem::take;
use std::path::Path;

/// Gives the other threads a chance to overtake the current one, and returns whether they have done so.
pub(crate) fn offer(access: Access, path: &Path) -> bool {
    let Some(host) = world::current_host() else { return false };
    let is_overtaken = world::with(|world| {
        world.threading.polls = 0;
        if world.disk_observer.is_none() || proofmark_hooks::holds_real_lock() {
            return false;
        }
        let has_rival = other_waits(world, host)
            .any(|wait| wait.is_none_or(|wait| wait.cause == Cause::Polling || wait.outcome(world, host).is_some()));
        has_rival && world.disk_observer.as_mut().is_some_and(|observer| observer.overtakes(access, path))
    });

    if is_overtaken {
        world::with(|world| world.threading.is_overtaking = true);
        block(host, Cause::Overtaken, None, |world| !world.threading.is_overtaking);
        if is_released() {
            stop();
        }
    }
    is_overtaken
}

/// Lets the overtaken thread go on, and returns whether there is one.
pub(crate) fn end() -> bool {
    world::with(|world| take(&mut world.threading.is_overtaking))
}
