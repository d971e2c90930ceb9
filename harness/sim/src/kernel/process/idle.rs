//! Finds out for how long a process has nothing to do, so that the run can skip those milliseconds.
//!
//! tokio does not tell when its next timer expires. But if its clock is not paused, it passes that time to
//! `epoll_wait`. So a *probe* resumes the clock for one park. No time passes meanwhile, since the hooks provide both
//! `epoll_wait` and the clock.
//!
//! A message, a signal or another host can wake a task before that time. tokio documents that a spawned task then waits
//! in its global queue, and a local task rings the [`Alarm`]. A self-test checks all this before the first run. If it
//! fails, no time is skipped.

use super::look_for_events;
use crate::kernel::world::{self, World};
use crate::kernel::{system, threads};
use std::future::poll_fn;
use std::mem::take;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;
use tokio::time::Instant;

/// The state of the search for a runtime's next timer.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Probe {
    #[default]
    Off,
    /// It starts as soon as all tasks and threads wait.
    Wanted,
    /// tokio's clock is not paused. The time is 0 until tokio has called `epoll_wait`.
    Parking {
        idle_ms: u64,
    },
    Done {
        idle_ms: u64,
    },
}

/// The waker of the local tasks of a process.
pub(super) struct Alarm {
    /// Whether it has been woken since those tasks were last polled.
    has_rung: AtomicBool,
    runtime: Waker,
}

impl Alarm {
    pub(super) fn new(runtime: &Waker) -> Arc<Self> {
        Arc::new(Self { has_rung: AtomicBool::new(false), runtime: runtime.clone() })
    }

    pub(super) fn waker(self: &Arc<Self>) -> Waker {
        Arc::clone(self).into()
    }
}

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        self.has_rung.store(true, Ordering::Relaxed);
        self.runtime.wake_by_ref();
    }
}

/// Polls the local tasks of a host with a new alarm, which they keep until the next tick.
pub(super) async fn with_alarm(host: usize, tasks: impl Future<Output = ()>) {
    let alarm = poll_fn(|context| Poll::Ready(Alarm::new(context.waker()))).await;
    world::with(|world| {
        if let Some(pace) = &mut world.hosts[host].pace {
            pace.alarm = Arc::clone(&alarm);
        }
    });

    let waker = alarm.waker();
    let mut tasks = pin!(tasks);
    poll_fn(|_| {
        alarm.has_rung.store(false, Ordering::Relaxed);
        tasks.as_mut().poll(&mut Context::from_waker(&waker))
    })
    .await;
}

/// Returns whether no task and no thread of a host can go on in this millisecond.
pub(super) fn is_idle(world: &World, host: usize) -> bool {
    let Some(pace) = &world.hosts[host].pace else { return false };
    world.clock_ms(host) < pace.idle_until_ms
        && !pace.alarm.has_rung.load(Ordering::Relaxed)
        && pace.handle.metrics().global_queue_depth() == 0
        && world.hosts[host].writes.is_empty()
        && !system::has_events(world, host)
        && threads::ready(world, host).is_empty()
}

/// Returns whether tokio's clock follows that of a host, which must then stand still.
pub(crate) fn is_probing(world: &World, host: usize) -> bool {
    world.hosts[host].pace.as_ref().is_some_and(|pace| matches!(pace.probe, Probe::Parking { .. }))
}

/// Takes note of the timeout with which a host waits for events.
pub(crate) fn note_wait_for_events(world: &mut World, host: usize, timeout: Option<Duration>) {
    if let Some(pace) = &mut world.hosts[host].pace
        && let Probe::Parking { idle_ms } = &mut pace.probe
    {
        *idle_ms = timeout.unwrap_or(MAX_IDLE).min(MAX_IDLE).as_millis() as u64;
    }
}

/// Lets the tasks and threads run until they all wait. Returns whether that has ended the millisecond.
pub(super) async fn run_until_idle(host: usize) -> bool {
    let is_wanted = world::with(|world| {
        let Some(pace) = &mut world.hosts[host].pace else { return false };
        if proofmark_hooks::IS_AVAILABLE && world.faults.plan.skips_idle_time && !world.options.needs_every_tick {
            pace.idle_until_ms = 0;
            pace.probe = Probe::Wanted;
        }
        pace.probe == Probe::Wanted
    });
    if !is_wanted {
        return false;
    }

    poll_fn(|context| {
        if world::with(|world| world.hosts[host].pace.as_ref().is_some_and(|pace| pace.probe == Probe::Wanted)) {
            look_for_events(host, context);
            return Poll::Pending;
        }
        Poll::Ready(())
    })
    .await;

    let now = Instant::now();
    world::with(|world| {
        let clock_ms = world.clock_ms(host);
        let clocks_agree = super::tokio_time(world, host) == Some(now);
        let Some(pace) = &mut world.hosts[host].pace else { return false };
        match take(&mut pace.probe) {
            Probe::Done { idle_ms: idle_ms @ 1.. } if clocks_agree => {
                pace.idle_until_ms = clock_ms + idle_ms;
                true
            }
            _ => false,
        }
    })
}

/// Starts a probe if one is wanted, and returns whether it has. All tasks and threads must be waiting.
pub(super) fn start_probe(host: usize) -> bool {
    let starts = world::with(|world| match &mut world.hosts[host].pace {
        Some(pace) if pace.probe == Probe::Wanted => {
            pace.probe = Probe::Parking { idle_ms: 0 };
            true
        }
        _ => false,
    });
    if starts {
        tokio::time::resume();
    }
    starts
}

/// Ends the probe of a runtime that has parked, if it has one.
pub(super) fn finish_probe(host: usize) {
    if !world::with(|world| is_probing(world, host)) {
        return;
    }
    tokio::time::pause();
    world::with(|world| {
        if let Some(pace) = &mut world.hosts[host].pace
            && let Probe::Parking { idle_ms } = pace.probe
        {
            pace.probe = Probe::Done { idle_ms };
            world.wakers.push(pace.alarm.waker());
        }
    });
}

/// Gives up the probe of a host whose main thread has blocked. Its millisecond is over, even if its tasks never wait.
pub(super) fn cancel_probe(host: usize) {
    world::with(|world| {
        if let Some(pace) = &mut world.hosts[host].pace
            && take(&mut pace.probe) == Probe::Wanted
        {
            world.wakers.push(pace.alarm.waker());
        }
    });
}

/// A process runs at least this often, since code outside of it can set one of its timers without an event.
const MAX_IDLE: Duration = Duration::from_millis(64);
