//! The tokio runtime of a server or a client, which runs for one millisecond at a time.

pub(super) mod idle;

use crate::kernel::world::{self, World};
use crate::kernel::{fs, guard, system, threads};
use idle::{Alarm, Probe};
use std::future::poll_fn;
use std::mem::take;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::{LocalSet, yield_now};
use tokio::time::{Instant, advance, sleep_until};

pub(crate) type LocalFuture<T> = Pin<Box<dyn Future<Output = T>>>;

/// A running process. It must be killed or finished instead of dropped.
pub(crate) struct Process {
    host: usize,
    runtime: Runtime,
    local: LocalSet,
}

/// The facts of a runtime that the code inside it needs.
pub(crate) struct Pace {
    /// The reading of tokio's clock and of the host's at the start of the process.
    start: (Instant, u64),
    /// The end of the current millisecond.
    deadline: Instant,
    /// The waker of the latest tick. It keeps the runtime from parking, which would advance its clock.
    alarm: Arc<Alarm>,
    handle: Handle,
    probe: Probe,
    /// The time on the host's clock before which no timer expires.
    idle_until_ms: u64,
}

impl Process {
    pub(crate) fn start(host: usize, main: LocalFuture<()>) -> Self {
        world::as_host(host, || {
            let mut builder = Builder::new_current_thread();
            builder.enable_time().start_paused(true).on_thread_park(move || before_park(host));
            if proofmark_hooks::IS_AVAILABLE {
                builder.enable_all().on_thread_unpark(move || idle::finish_probe(host));
            }
            #[cfg(tokio_unstable)]
            {
                let keys = world::with(|world| [world.faults.plan.seed, host as u64, world.now_ms]);
                builder.rng_seed(tokio::runtime::RngSeed::from_bytes(keys.map(u64::to_le_bytes).as_flattened()));
                builder.on_before_task_poll(|_| crate::kernel::preemption::shorten_budget());
            }
            let runtime = builder.build().expect("cannot start a runtime");
            let now = runtime.block_on(async { Instant::now() });
            let alarm = Alarm::new(Waker::noop());
            world::with(|world| {
                let (start, handle) = ((now, world.clock_ms(host)), runtime.handle().clone());
                world.hosts[host].pace =
                    Some(Pace { start, deadline: now, alarm, handle, probe: Probe::Off, idle_until_ms: 0 });
            });
            let local = LocalSet::new();
            local.spawn_local(main);
            Self { host, runtime, local }
        })
    }

    /// Runs the tasks and the threads until they all wait.
    pub(crate) fn tick(&self) {
        let host = self.host;
        if world::with(|world| world.reached_ms(host) > world.now_ms || idle::is_idle(world, host)) {
            return;
        }
        world::as_host(host, || {
            fs::complete_writes(host);
            let tasks = self.local.run_until(async {
                let now = Instant::now();
                let (due, deadline) = world::with(|world| {
                    let due = tokio_time(world, host).map_or(now, |due| due.max(now));
                    let deadline = due + Duration::from_millis(1);
                    if let Some(pace) = &mut world.hosts[host].pace {
                        pace.deadline = deadline;
                    }
                    (due, deadline)
                });
                if due > now {
                    advance(due - now).await;
                }
                if idle::run_until_idle(host).await {
                    return;
                }

                let mut end = pin!(sleep_until(deadline));
                let poll = |context: &mut Context<'_>| {
                    look_for_events(host, context);
                    end.as_mut().poll(context)
                };
                poll_fn(poll).await;
            });
            self.runtime.block_on(idle::with_alarm(host, tasks));
        });
    }

    /// Ends it as the kernel does. Its destructors still run, but they reach nothing.
    pub(crate) fn kill(self) {
        let host = self.host;
        end(host, || {
            release_resources(host);
            world::drop_tasks(|| self.drop_tasks());
        });
    }

    /// Ends it as the return from `main` does. Its destructors and its threads can still reach its files.
    pub(crate) fn finish(self) {
        finish(self.host, || self.drop_tasks());
    }

    fn drop_tasks(self) {
        self.runtime.shutdown_background();
        drop(self.local);
    }
}

/// Ends the process of a host as the return from `main` does, with a function that drops its tasks.
pub(crate) fn finish(host: usize, drop_tasks: impl FnOnce()) {
    end(host, || {
        fs::complete_writes(host);
        guard::ignore_panics(drop_tasks);
        guard::ignore_panics(|| threads::finish_all(host));
        release_resources(host);
    });
}

/// Closes the sockets of a process, calls a function that drops its tasks, and ends its threads.
fn end(host: usize, drop_tasks: impl FnOnce()) {
    let (clock, randomness, events) = world::with(|world| {
        world.stack().close_all(host);
        let state = &mut world.hosts[host];
        state.pace = None;
        (state.clock, state.randomness, world.shared.events().len())
    });
    world::as_host(host, || {
        drop_tasks();
        world::drop_tasks(|| threads::end_all(host));
    });
    // tokio drops the tasks in an order that depends on other threads, so that must leave no trace.
    world::with(|world| {
        (world.hosts[host].clock, world.hosts[host].randomness) = (clock, randomness);
        world.shared.events().truncate(events);
    });
}

/// Takes away all that the kernel has kept for a process.
fn release_resources(host: usize) {
    world::with(|world| {
        world.stack().close_all(host);
        let state = &mut world.hosts[host];
        (state.exit, state.has_disk_error) = (None, false);
        state.descriptors.clear();
        drop((take(&mut state.signals), take(&mut state.writes)));
        state.disk.release_locks();
        state.disk.drop_all_mirrors();
        if !state.is_crashed {
            state.disk.complete_synchronous_writes();
        }
    });
}

/// Returns what tokio's clock must read to agree with that of the host.
fn tokio_time(world: &World, host: usize) -> Option<Instant> {
    let (start, start_ms) = world.hosts[host].pace.as_ref()?.start;
    Some(start + Duration::from_millis(world.clock_ms(host) - start_ms))
}

/// Advances tokio's clock after the main thread of a host has blocked.
pub(crate) fn catch_up(host: usize) {
    idle::cancel_probe(host);
    let due = world::with(|world| Some((tokio_time(world, host)?, world.hosts[host].pace.as_ref()?.handle.clone())));
    if let Some((time, handle)) = due {
        // The program may have entered another runtime.
        let _entered = handle.enter();
        advance_to(time);
    }
}

/// Runs the threads of a host whose tasks all wait, and ends the millisecond if that gives them nothing to do.
fn before_park(host: usize) {
    let has_run = threads::run_all(host);
    let is_busy = has_run || world::with(|world| system::has_events(world, host));
    if !is_busy && idle::start_probe(host) {
        return;
    }

    let deadline = world::with(|world| {
        let pace = world.hosts[host].pace.as_ref()?;
        if is_busy {
            world.wakers.push(pace.alarm.waker());
        }
        // tokio advances its clock by itself, but not while `spawn_blocking` runs.
        (!is_busy && !world.hosts[host].threads.is_empty()).then_some(pace.deadline)
    });
    if let Some(deadline) = deadline {
        advance_to(deadline);
    }
}

/// Makes the runtime handle the events of a host. tokio 1.50 to 1.52 does that after a yield, but not after a mere wake.
fn look_for_events(host: usize, context: &mut Context<'_>) {
    if world::with(|world| system::has_events(world, host)) {
        _ = pin!(yield_now()).poll(context);
    }
}

fn advance_to(time: Instant) {
    // The first poll advances the clock, and the second would only yield.
    _ = pin!(advance(time.duration_since(Instant::now()))).poll(&mut Context::from_waker(Waker::noop()));
}
