//! The file system of a host.

/// Defines the methods that both types of `OpenOptions` have. `$inner` is the field with the blocking options.
macro_rules! option_setters {
    ($($inner:ident)?) => {
        /// Returns options with which nothing is allowed yet.
        pub fn new() -> Self {
            Self::default()
        }

        option_setters!($($inner)?; read, "Allows reading.");
        option_setters!($($inner)?; write, "Allows writing.");
        option_setters!($($inner)?; append, "Allows writing at the end.");
        option_setters!($($inner)?; truncate, "Empties the file.");
        option_setters!($($inner)?; create, "Creates the file if it does not exist.");
        option_setters!($($inner)?; create_new, "Creates the file, which must not exist.");
    };
    ($($inner:ident)?; $name:ident, $doc:literal) => {
        #[doc = $doc]
        pub fn $name(&mut self, $name: bool) -> &mut Self {
            self$(.$inner)?.$name = $name;
            self
        }
    };
}

pub mod blocking;
mod buffered;
pub(crate) mod call;
mod contents;
pub(crate) mod disk;
mod power;
mod real;

pub(crate) use buffered::{Buffered, Write, complete_writes};
pub(crate) use option_setters;

use super::world;
use proofmark_scenario::FaultKind;
use std::time::Duration;

/// Returns the time that a sync of the current host takes, and the stamp of the last change that it covers.
pub(crate) fn begin_sync() -> (Duration, u64) {
    world::with_host(|world, host| {
        world.aim_at_sync(host);
        world.faults.note_occasion(&[FaultKind::SlowDisk], host, world.now_ms);
        let mut rng = world.rng(host);
        let usual_ms = &world.options.sync_ms;
        let mut latency_ms = usual_ms.start + rng.below(usual_ms.end - usual_ms.start);
        if let Some(fault) = world.faults.server_fault(FaultKind::SlowDisk, host) {
            latency_ms += 1 + rng.below(fault.fire());
            // The stalls of a task add up.
            world.faults.delayed_until_ms = world.faults.delayed_until_ms.max(world.reached_ms(host) + latency_ms);
        }
        (Duration::from_millis(latency_ms), world.hosts[host].disk.stamp())
    })
}
