//! Tests what the simulator assumes about other libraries, once in each test program.
//!
//! Users choose the versions of these libraries, and the simulator needs more than their documentation promises. A
//! wrong assumption must not look like a bug of the program.

use crate::campaign::run::seed_fastrand;
use crate::campaign::simulation::Simulation;
use crate::faults::aiming::Aiming;
use crate::kernel::guard::{self, Disturbed};
use crate::kernel::network::Network;
use crate::kernel::process::Process;
use crate::kernel::shared::Shared;
use crate::kernel::world::{self, World};
use crate::kernel::{preemption, system, threads};
use proofmark_scenario::Plan;
use std::io;
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep};

/// The assumptions that have turned out to be wrong.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Findings {
    /// The reason why no run is possible.
    pub(super) refusal: Option<String>,
    /// Whether tasks are on time only if their hosts run in every millisecond.
    pub(super) needs_every_tick: bool,
    /// Whether tokio does not let the simulator preempt tasks.
    pub(super) cannot_preempt: bool,
    /// The lines for each report.
    pub(super) notes: Vec<String>,
    /// Further reasons why two runs of a plan may differ.
    pub(super) causes_of_differences: Vec<&'static str>,
}

/// Returns the result of the tests. The caller must not belong to a run.
pub(super) fn findings() -> &'static Findings {
    static FINDINGS: LazyLock<Findings> = LazyLock::new(|| {
        let mut findings = Findings::of_timing(test_timing);
        findings.cannot_preempt = !preemption::can_shorten_budget();
        if !can_seed_fastrand() {
            findings.causes_of_differences.push(UNSEEDED_FASTRAND);
        }
        if !threads::can_postpone_handovers() {
            findings.causes_of_differences.push(FAIR_LOCKS);
        }
        findings
    });
    &FINDINGS
}

impl Findings {
    /// Chooses the fastest way to run hosts that passes a test, which is told whether to skip idle time.
    fn of_timing(test: impl Fn(bool) -> Result<(), String>) -> Self {
        let Err(symptom) = test(true) else { return Self::default() };
        if let Err(symptom) = test(false) {
            let refusal = format!("The simulator fails its self-test with this version of tokio: {symptom}\n{REMEDY}");
            return Self { refusal: Some(refusal), ..Self::default() };
        }
        let note = format!("runs are slower, since idle time cannot be skipped with this tokio: {symptom}. {REMEDY}");
        Self { needs_every_tick: true, notes: vec![note], ..Self::default() }
    }
}

/// Runs [`await_each_cause`] as the only server of a simulation.
fn test_timing(skips_idle_time: bool) -> Result<(), String> {
    let attempt = || {
        let mut plan = Plan::new(0, 0, Vec::new());
        plan.skips_idle_time = skips_idle_time;
        let shared = Arc::new(Shared::new(plan));
        let defaults = Simulation::new(|_| {});
        let options = defaults.options();
        let its_shared = Arc::clone(&shared);
        let result = guard::watch(defaults.watchdog, &shared, move || {
            World::install(its_shared, options, Aiming::default());
            system::enter();
            run_host()
        });

        if let Some(escape) = shared.escape.get() {
            return Err(escape.text().to_owned());
        }
        result.unwrap_or_else(|now_ms| Err(format!("the runtime hangs at {now_ms} ms")))
    };
    guard::undisturbed(attempt, |result| if result.is_ok() { Disturbed::No } else { Disturbed::Perhaps })
}

fn run_host() -> Result<(), String> {
    let names = ["server".to_owned()];
    world::with(|world| world.add_hosts(&names, 1));
    let (wake, wakeups) = mpsc::unbounded_channel();
    let (finish, mut finished) = oneshot::channel();
    let main = Box::pin(async { _ = finish.send(await_each_cause(wakeups).await) });

    let ended = guard::catch(&names, || {
        let process = Process::start(HOST, main);
        let mut network = Network::default();
        for now_ms in 0..DURATION_MS {
            if WAKEUPS_MS.contains(&now_ms) {
                _ = wake.send(());
            }
            world::with(|world| {
                world.now_ms = now_ms;
                network.release(world);
            });
            process.tick();
            world::with(|world| network.collect(world));
        }
        process.kill();
        Ok(())
    });
    world::with(|world| world.is_dropping = true);

    ended.map_err(|failure| failure.explanation.join(" "))?;
    finished.try_recv().map_err(|_| "a task is never woken")?.map_err(|error| error.to_string())
}

/// Waits for each thing that can wake a task, and fails unless it comes in the right millisecond.
async fn await_each_cause(mut wakeups: mpsc::UnboundedReceiver<()>) -> io::Result<()> {
    let start = Instant::now();
    let check = |event: &str, due_ms: u64| {
        for time_ms in [world::with(|world| world.clock_ms(HOST)), start.elapsed().as_millis() as u64] {
            if time_ms != due_ms {
                return Err(io::Error::other(format!("{event} at {time_ms} ms instead of {due_ms} ms")));
            }
        }
        Ok(())
    };

    wakeups.recv().await;
    check("a local task wakes", WAKEUPS_MS[0])?;
    tokio::spawn(async move { wakeups.recv().await }).await?;
    check("a spawned task wakes", WAKEUPS_MS[1])?;

    // tokio keeps near and distant timers apart.
    let mut due_ms = WAKEUPS_MS[1];
    for delay_ms in [1, 3, 70] {
        sleep(Duration::from_millis(delay_ms)).await;
        due_ms += delay_ms;
        check("a timer expires", due_ms)?;
    }

    if proofmark_hooks::IS_AVAILABLE {
        let socket = UdpSocket::bind("127.0.0.1:7000").await?;
        socket.send_to(&[0], socket.local_addr()?).await?;
        socket.recv_from(&mut [0]).await?;
        check("a message arrives", due_ms + 1)?;

        std::thread::sleep(Duration::from_millis(2));
        check("a blocking call returns", due_ms + 3)?;
    }
    Ok(())
}

/// Returns whether a setup that only draws numbers can be told from one that sets the seed.
fn can_seed_fastrand() -> bool {
    let unseeded = fastrand::get_seed();
    _ = (fastrand::alphanumeric(), fastrand::Rng::new());
    seed_fastrand(unseeded, 1);
    let is_seeded = fastrand::u64(..) == fastrand::Rng::with_seed(1).u64(..);
    fastrand::seed(unseeded);
    is_seeded
}

const HOST: usize = 0;
/// The times at which code outside of the host wakes a task.
const WAKEUPS_MS: [u64; 2] = [5, 10];
const DURATION_MS: u64 = 100;
const REMEDY: &str = "Update proofmark, or run `cargo update tokio --precise 1.55.1`.";
const UNSEEDED_FASTRAND: &str = "This version of fastrand, which runs may fail to seed. Call `fastrand::seed` at the \
                                 end of the setup.";
const FAIR_LOCKS: &str = "The locks of parking_lot, whose fairness the simulator could not turn off. Use fewer threads, \
                          or parking_lot_core 0.9.12.";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_assumptions_hold() {
        assert_eq!(*findings(), Findings::default());
        assert_eq!(test_timing(false), Ok(()));
    }

    #[test]
    fn runs_are_refused_only_if_tasks_are_late_without_skipping_too() {
        let slower = Findings::of_timing(|skips| if skips { Err("it is late".to_owned()) } else { Ok(()) });
        assert!(slower.needs_every_tick && slower.refusal.is_none());
        assert!(slower.notes[0].contains("it is late"));

        let refused = Findings::of_timing(|_| Err("it is late".to_owned()));
        assert!(refused.refusal.unwrap().contains("it is late\nUpdate proofmark"));
    }
}
