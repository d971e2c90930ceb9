//! The faults of a round. They come one after another, while a client replaces a member.

use super::round::Round;
use crate::mutants;
use crate::recording::{PAUSE, POWER_LOSS};
use crate::workload::{below, pick};
use proofmark_conform::sim::{Fault, SimRng};
use proofmark_core::NodeId;
use proofmark_impl::Planted;
use proofmark_impl::drive::Bug;
use rustix::process::Signal;
use std::io;
use std::time::Duration;
use tokio::time::sleep;

#[derive(Clone, Copy, Debug)]
enum Action {
    Kill,
    KillAll,
    /// A graceful shutdown. A node that takes too long is killed.
    ShutDown,
    Pause,
    Isolate,
    IsolateOneWay,
    Reset,
}

/// Injects the faults of a seed. Afterwards, all nodes run and reach each other.
pub(super) async fn run(round: &Round, seed: u64, mutant: Option<&str>) -> io::Result<()> {
    let mut rng = SimRng::of(seed, "nemesis");
    for action in schedule(&mut rng, mutant) {
        sleep(SHORTEST + below(&mut rng, CALM)).await;
        let (any, wants_leader) = (pick(&mut rng, &round.cluster.borrow().nodes), rng.per_mille(650));
        let view = round.client(SHORTEST).member_list().await.ok();
        let leader = view.and_then(|view| view.log.leader);
        let victim = leader.filter(|_| wants_leader).unwrap_or(any);
        if matches!(action, Action::KillAll) || matches!(action, Action::Kill) && leader == Some(victim) {
            round.recording.borrow_mut().locks.failovers.push(round.started.elapsed());
        }
        let length = SHORTEST + below(&mut rng, LENGTH);
        round.note(format_args!("{action:?}, aimed at node {victim}, for {length:?}"));
        begin(round, action, victim, &mut rng);
        sleep(length).await;
        end(round, action, victim, &mut rng)?;
    }
    Ok(())
}

/// Returns each action once, in random order. A planted bug gets only the action that exposes it.
fn schedule(rng: &mut SimRng, mutant: Option<&str>) -> Vec<Action> {
    use Action::{Isolate, IsolateOneWay, Kill, KillAll, Pause, Reset, ShutDown};
    // A crash of the nodes would restart the lease of a paused holder, and so hide its bug.
    if mutants::planted(mutants::OF_LOCK_CLIENT, mutant) != Planted::none() {
        return vec![Reset; 4];
    }
    if mutant.is_some() {
        return vec![
            if mutants::planted(mutants::OF_DRIVER, mutant).is(Bug::NoReconnect) { Reset } else { KillAll };
            2
        ];
    }
    let mut actions = vec![Kill, KillAll, ShutDown, Pause, Isolate, IsolateOneWay, Reset];
    actions.sort_by_cached_key(|_| rng.below(u64::MAX));
    actions
}

fn begin(round: &Round, action: Action, victim: NodeId, rng: &mut SimRng) {
    let (mut cluster, mut recording) = (round.cluster.borrow_mut(), round.recording.borrow_mut());
    let outgoing: Vec<_> = cluster.nodes.iter().map(|&other| (victim, other)).collect();
    let directions = [outgoing.iter().map(|&(from, to)| (to, from)).collect(), outgoing];
    match action {
        Action::Kill if cluster.kill(&[victim]) => recording.fired.count(Fault::Crash),
        Action::KillAll if cluster.kill_all() => recording.count(POWER_LOSS),
        Action::ShutDown if cluster.shut_down(victim) => recording.count(SHUTDOWN),
        Action::Pause if cluster.signal(victim, Signal::STOP) => recording.count(PAUSE),
        Action::Reset if round.network.reset() => recording.count(RESET),
        Action::Isolate => round.network.block(directions.concat()),
        Action::IsolateOneWay => round.network.block(pick(rng, &directions)),
        _ => {}
    }
}

fn end(round: &Round, action: Action, victim: NodeId, rng: &mut SimRng) -> io::Result<()> {
    let mut cluster = round.cluster.borrow_mut();
    match action {
        Action::ShutDown => drop(cluster.kill(&[victim])),
        Action::Pause => drop(cluster.signal(victim, Signal::CONT)),
        Action::Isolate | Action::IsolateOneWay => {
            // The messages that were held back are either lost or late.
            if rng.per_mille(500) {
                round.network.reset();
            }
            if round.network.heal() {
                let fault = if matches!(action, Action::Isolate) { Fault::Partition } else { Fault::OneWayPartition };
                round.recording.borrow_mut().fired.count(fault);
            }
        }
        Action::Kill | Action::KillAll | Action::Reset => {}
    }
    cluster.start()
}

pub(super) const RESET: &str = "connection reset";
pub(super) const SHUTDOWN: &str = "graceful shutdown";

/// The shortest fault, and the shortest time between two.
const SHORTEST: Duration = Duration::from_millis(100);
/// The greatest additional length of a fault.
const LENGTH: Duration = Duration::from_millis(700);
/// The greatest additional time between two faults.
const CALM: Duration = Duration::from_millis(500);
