//! Holds a thread at a change or a sync while the others go on, if the observer of the disk asks for that.

use super::{Cause, Wait, block, is_released, other_waits, stop};
use crate::kernel::fs::call::{Access, Delay};
use crate::kernel::world::{self, World};
use std::path::Path;
use std::time::Duration;

/// Gives the other threads a chance to overtake the current one, and returns whether they have done so.
pub(crate) fn offer(access: Access, path: &Path) -> bool {
    let Some(host) = world::current_host() else { return false };
    let delay = world::with(|world| {
        world.threading.polls = 0;
        if world.disk_observer.is_none() || proofmark_hooks::holds_real_lock() {
            return None;
        }
        [Delay::Instant, Delay::Slow].into_iter().find(|&delay| {
            has_rival(world, host, delay)
                && world.disk_observer.as_mut().is_some_and(|observer| observer.overtakes(access, path, delay))
        })
    });
    let Some(delay) = delay else { return false };

    world::with(|world| world.threading.overtaking = Some(delay));
    let timeout = if delay == Delay::Slow { Some(Duration::from_millis(SLOW_CALL_MS)) } else { None };
    block(host, Cause::Overtaken, timeout, |world| world.threading.overtaking.is_none());
    if is_released() {
        stop();
    }
    end();
    true
}

/// Lets the overtaken thread go on, and returns whether there is one.
pub(crate) fn end() -> bool {
    world::with(|world| world.threading.overtaking.take().is_some())
}

/// Like [`end`], but only for a thread that must go on before any time passes.
pub(super) fn end_instant() -> bool {
    world::with(|world| world.threading.overtaking == Some(Delay::Instant)) && end()
}

/// Returns whether another thread needs just this delay to overtake the current one.
fn has_rival(world: &World, host: usize, delay: Delay) -> bool {
    let is_ready = |wait: &Wait| wait.cause == Cause::Polling || wait.outcome(world, host).is_some();
    let ends_soon = |wait: &Wait| wait.deadline_ms.is_some_and(|end_ms| end_ms < world.clock_ms(host) + SLOW_CALL_MS);
    other_waits(world, host).any(|wait| match delay {
        Delay::Instant => wait.is_none_or(is_ready),
        Delay::Slow => wait.is_some_and(|wait| ends_soon(wait) && !is_ready(wait)),
    })
}

/// The longest time that a call of a slow disk takes.
const SLOW_CALL_MS: u64 = 200;
