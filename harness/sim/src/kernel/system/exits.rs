//! Ends the run of a host that aborts, exits or allocates without limit.
//!
//! These calls can neither return nor unwind. So all threads of the run stay blocked, and its watcher reports it.

use super::{Caller, Kernel, escape};
use crate::kernel::event::{EventKind, Status};
use crate::kernel::memory::Usage;
use crate::kernel::shared::{Death, DeathCause};
use crate::kernel::world::{self, World};
use crate::kernel::{guard, threads};
use proofmark_hooks::{Exit, Exits, outside};
use std::sync::Arc;

/// The memory that the hosts of a run have taken from the system, in bytes.
#[derive(Default)]
pub(crate) struct Memory {
    /// The size of their mappings, most of which may be untouched.
    mapped: u64,
    /// The lowest resident size of the whole program since their mappings became large.
    baseline: Option<u64>,
    is_exhausted: bool,
    /// The size up to which the mappings may grow all the same, while Rust reports the failed allocation.
    reserve: Option<u64>,
}

impl Exits for Kernel {
    fn end_process(&self, exit: Exit<'_>) {
        let host = match Caller::current() {
            None | Some(Caller::Test) => return,
            Some(Caller::Released) => threads::stop(),
            Some(Caller::Process(host) | Caller::Ending(host)) => host,
        };
        outside(|| {
            // A real process would no longer have run this code.
            let has_ended = world::with(|world| world.is_dropping || world.hosts[host].exit.is_some());
            if has_ended && threads::is_secondary() {
                threads::stop();
            }
            if threads::has_leaked_many() {
                escape::note(MANY_EXITS);
            }

            let (shared, death) = world::with(|world| {
                let death = Death {
                    cause: cause(world, exit),
                    panic: guard::replace_panic(None).map(|(_, panic)| format!("A thread{}", panic.explanation[0])),
                    is_excused: has_ended || is_asked_to_stop(world, host) || world.hosts[host].has_disk_error,
                };
                release_disks(world, host);
                (Arc::clone(&world.shared), death)
            });
            shared.announce(death);
            threads::abandon_all();
        });
    }

    fn grow_memory(&self, bytes: isize) -> bool {
        let grow = |world: &mut World| match (world.current, world.options.max_memory) {
            (Some(_), Some(limit)) => world.memory.grow(bytes, limit),
            _ => true,
        };
        world::peek(grow).unwrap_or(true)
    }
}

impl Memory {
    /// Returns whether a change is allowed. Mappings alone prove nothing, since they may stay untouched, and nor does
    /// the growth of the program, since other tests add to that.
    fn grow(&mut self, bytes: isize, limit: u64) -> bool {
        if bytes > 0 && self.mapped > limit / SHARE_OF_RUN {
            let resident = outside(Usage::read).map_or(0, |usage| usage.resident);
            let baseline = self.baseline.map_or(resident, |baseline| baseline.min(resident));
            self.baseline = Some(baseline);
            self.is_exhausted |= resident - baseline > limit;
        }

        let mapped = self.mapped.saturating_add_signed(bytes as i64);
        let is_allowed = bytes <= 0 || !self.is_exhausted || Some(mapped) <= self.reserve;
        if is_allowed {
            self.mapped = mapped;
        }
        is_allowed
    }

    /// Notes that a host prints. After a failed allocation, Rust may go on to allocate for a backtrace. If that failed
    /// too, it would abort with a lock that every later panic needs.
    pub(super) fn note_output(&mut self) {
        if self.is_exhausted {
            self.reserve.get_or_insert(self.mapped.saturating_add(BYTES_FOR_BACKTRACE));
        }
    }
}

fn cause(world: &World, exit: Exit<'_>) -> DeathCause {
    match exit {
        _ if world.memory.is_exhausted => DeathCause::OutOfMemory,
        Exit::Abort => DeathCause::Abort,
        Exit::Assertion(condition) => DeathCause::Assertion(condition.to_string_lossy().into_owned()),
        Exit::Code(code) => DeathCause::Exit(code),
    }
}

fn is_asked_to_stop(world: &World, host: usize) -> bool {
    let events = world.shared.events();
    let status = events.iter().rfind(|event| event.host == Some(host) && matches!(event.kind, EventKind::Server(_)));
    status.is_some_and(|event| event.kind == EventKind::Server(Status::Stopping))
}

/// Shows the observer the last state of a host's disk, and frees all disks, since the world is never dropped.
fn release_disks(world: &mut World, host: usize) {
    let clock_ms = world.clock_ms(host);
    if let Some(mut observer) = world.disk_observer.take() {
        observer.end_process(&mut world.hosts[host].disk, clock_ms);
    }
    for host in &mut world.hosts {
        drop(std::mem::take(&mut host.disk));
    }
}

/// A run is blamed only if it has mapped one part in so many of the limit. Parallel runs may cause the rest.
const SHARE_OF_RUN: u64 = 8;
const BYTES_FOR_BACKTRACE: u64 = 1 << 30;
const MANY_EXITS: &str = "has aborted or exited so often that 12,000 threads are left behind. Choose smaller \
                          constants, or run fewer such tests in one test program.";
