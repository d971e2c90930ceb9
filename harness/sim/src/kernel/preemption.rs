//! Interrupts the tasks and threads of servers, if the plan asks for that.
//!
//! Each interruption is one that a real system can make. tokio lets a task yield at any of its own operations once the
//! task has used up its budget. The kernel can switch threads anywhere, and reports events in any order.

use crate::kernel::threads;
use crate::kernel::world::{self, World};
use proofmark_scenario::Rng;
use std::task::{Context, Poll, Waker};
use tokio::task::coop::{RestoreOnPending, has_budget_remaining, poll_proceed};

/// Sometimes lets the running task yield at one of its next few operations, although that could complete.
pub(crate) fn shorten_budget() {
    if let Some((_, mut rng)) = draw() {
        leave_budget(rng.below(MOST_OPERATIONS + 1) as usize);
    }
}

/// Returns whether tokio's budget works as [`shorten_budget`] assumes.
pub(crate) fn can_shorten_budget() -> bool {
    let test = || {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("cannot start a runtime");
        runtime.block_on(async {
            leave_budget(1);
            spend(LARGEST_BUDGET) == 1
        })
    };
    // The caller's thread may have a runtime already.
    std::thread::spawn(test).join().unwrap_or(false)
}

/// Sometimes lets the other threads of the process run before the current one goes on.
pub(crate) fn switch_threads() {
    threads::polling::note_call();
    if (threads::is_secondary() || has_fine_preemption())
        && !proofmark_hooks::holds_real_lock()
        && let Some((host, _)) = draw()
    {
        threads::give_way(host);
    }
}

/// Like [`switch_threads`], at a point that only plans with `fine_preemption` have.
///
/// Whether a run reaches such a point must not depend on other runs. That rules out allocations, `sched_yield` and the
/// monotonic clock, which locks use when they are contended.
pub(crate) fn switch_threads_finely() {
    if has_fine_preemption() {
        switch_threads();
    }
}

/// Returns whether the plan has `fine_preemption`, and the caller is a running process with several threads.
fn has_fine_preemption() -> bool {
    let Some(host) = world::current_host() else { return false };
    world::with(|world| {
        let state = &world.hosts[host];
        world.faults.plan.fine_preemption && state.pace.is_some() && !state.threads.is_empty()
    })
}

/// Sometimes changes the order of a host's events, and so that of the tasks which they wake.
pub(crate) fn reorder<T>(world: &mut World, host: usize, events: &mut [T]) {
    if events.len() > 1
        && let Some(mut rng) = preempts(world, host)
    {
        events.sort_by_cached_key(|_| rng.next_u64());
    }
}

/// Decides whether to take a chance of preemption, and returns a stream for the details if so. These streams are
/// apart from all others, so a run that needs no preemption often fails without it too.
fn preempts(world: &mut World, host: usize) -> Option<Rng> {
    if !world.faults.plan.preemption || host >= world.roster.servers {
        return None;
    }
    let earlier = world.hosts[host].randomness.chances.next_key(world.now_ms);
    let rarity = *Rng::of(world.faults.plan.seed, &[PREEMPTION]).pick(&RARITIES)?;
    let mut rng = Rng::of(world.faults.plan.seed, &[PREEMPTION, host as u64, world.now_ms, earlier]);
    (earlier < MOST_CHANCES && rng.one_in(rarity)).then_some(rng)
}

/// Returns the running host and a random stream, if that host is to be interrupted.
fn draw() -> Option<(usize, Rng)> {
    let host = world::current_host()?;
    Some((host, world::peek(|world| preempts(world, host))??))
}

/// Uses up the budget of the running task, except for a number of operations.
fn leave_budget(operations: usize) {
    // tokio does not tell the size of the budget. So this spends all of it, and then undoes that.
    let Some(undo) = reserve() else { return };
    let size = 1 + spend(LARGEST_BUDGET);
    drop(undo);
    spend(size.saturating_sub(operations));
}

/// Spends at most this much of the budget, and returns the amount.
fn spend(most: usize) -> usize {
    (0..most).map_while(|_| reserve()).map(|unit| unit.made_progress()).count()
}

/// Takes one unit of the budget. Dropping the result restores the budget to its size before this call.
fn reserve() -> Option<RestoreOnPending> {
    // Without a budget, the poll would register its waker.
    match has_budget_remaining().then(|| poll_proceed(&mut Context::from_waker(Waker::noop())))? {
        Poll::Ready(unit) => Some(unit),
        Poll::Pending => None,
    }
}

/// A run takes one in so many of its chances. Some races need several interruptions, and others a long turn.
const RARITIES: [u64; 3] = [2, 2, 8];
/// The most operations that an interrupted task completes before it yields.
const MOST_OPERATIONS: u64 = 6;
/// The most chances of a host in one millisecond. This keeps a busy loop cheap.
const MOST_CHANCES: u64 = 1_000;
/// This is tokio's budget. Code outside of a task has no limit.
const LARGEST_BUDGET: usize = 128;
/// The key of the random streams.
const PREEMPTION: u64 = u64::MAX - 16;
