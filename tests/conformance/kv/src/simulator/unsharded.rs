//! The store with one replicated log, which also runs the lock service.

mod leases;

use super::clients::Client;
use super::hosts::Process;
use super::random::Draw;
use super::settings::Settings;
use super::world::{NewRecorder, System, World};
use crate::recording::violation;
use crate::specification::State;
use crate::workload::pick;
use crate::{Load, locks, mutants, workload};
use proofmark_conform::sim::{SAME_RECOVERY, SimRng};
use proofmark_core::{Core, NodeId};
use proofmark_impl::Planted;
use proofmark_impl::kv::{Bug, Config, Consensus, Entry, LogSettings, Node, Request, Store, Timer};
use proofmark_impl::locks::service;
use proofmark_impl::replicated::{self, Sessions};
use proofmark_mapping_replicated_log::{Inspect, compare_disks};
use proofmark_scenario::Plan;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The state of the checks of a store on the log `L`.
pub(super) struct Unsharded<L: Consensus> {
    /// This check replays the log on a correct state machine, so it is left out if that has a planted bug.
    compare_disks: Option<CompareDisks<L>>,
    /// Returns the commands of a log after its snapshot.
    commands: fn(&L) -> Vec<Option<Entry>>,
    load: Load,
    /// Whether a lease is tested after the run has settled.
    tests_leases: bool,
    attempt_timeout: Duration,
    /// The operations that have entered the log of the node that took them.
    logged: BTreeSet<u64>,
}

/// The function [`compare_disks`] for a node of the store.
type CompareDisks<L> = fn(
    &Config<<L as Core>::Config>,
    &<L as Core>::Config,
    &[<L as Core>::Record],
    &[<L as Core>::Record],
) -> Result<(), String>;

const REFUSALS: &str = "a refused write is in no log";

/// The bugs of the node and of the lock service.
pub(super) type Bugs = (Planted<Bug>, Planted<service::Bug>);

impl<L: Consensus + Inspect<Entry>> Unsharded<L> {
    /// Returns the world of a plan, with its nodes and clients.
    pub(super) fn world(
        plan: &Plan,
        load: Load,
        planted: Bugs,
        new_recorder: Option<NewRecorder<Node<L>>>,
    ) -> World<Self> {
        let mut settings = Settings::draw(plan.seed, load);
        // With this bug, a node would hide keys that it does not have, and panic before a client sees anything.
        settings.deletes_in_steps &= !planted.0.is(Bug::DeletedKeysStayAttached);
        let nodes = settings.nodes();
        let config = |id, founders| configure::<L>(id, founders, &settings, planted);
        let mut configs: Vec<_> = nodes.founders.keys().map(|&id| config(id, nodes.founders.clone())).collect();
        configs.extend(nodes.spare.iter().map(|(id, _)| config(*id, BTreeMap::new())));
        let rng = &mut SimRng::of(plan.seed, "timeouts");
        let system = Self {
            load,
            // Repeated elections would expose this bug before the faults of a plan do.
            tests_leases: !planted.0.is(Bug::ExpiredLeaseServed),
            attempt_timeout: Duration::from_millis(pick(rng, &[100, 150, 150, 250])),
            compare_disks: (!mutants::is_in_state_machine(planted))
                .then_some(compare_disks::<Node<L>, L, Sessions<Store>>),
            commands: L::commands,
            logged: BTreeSet::new(),
        };
        let mut world = World::with_hosts(system, plan, &settings, configs);
        world.clients = workload::clients(plan.seed, load, &nodes, PACE).into_iter().map(Client::new).collect();
        world.recording.initial = State::new(&nodes.founders, settings.store.quota_bytes);
        world.recording.initial.page_keys = settings.tuning.page_keys() as usize;
        world.new_recorder = new_recorder;
        if load == Load::Locks {
            let mut mix = locks::Mix::draw(plan.seed, false);
            // These bugs cut lock-delays short too, which would be reported before any overlap of holders.
            if planted.1.is(service::Bug::FailoverGivesNoLease) || planted.1.is(service::Bug::NoDriftMargin) {
                mix = mix.without_delays();
            }
            world.add_lockers(&mix, planted.1);
        }
        world
    }
}

impl<L: Consensus> System for Unsharded<L> {
    type Node = Node<L>;
    type Knowledge = ();

    fn attempt_timeout(world: &World<Self>) -> Duration {
        world.system.attempt_timeout
    }

    fn is_tick(timer: &Timer<L::Timer>) -> bool {
        *timer == Timer::Tick
    }

    fn leads(node: &Node<L>) -> bool {
        node.log().leads()
    }

    fn inform(world: &mut World<Self>, process: &mut Process<Self>) {
        // With 0 keys, all deletions are put off and nothing is purged until the next draw.
        let keys = if world.settings.deletes_in_steps { world.rng.one_of(&[0, 0, 0, 0, 1, 2]) } else { 512 };
        process.node.set_step_sizes(keys, world.settings.download_bytes);
    }

    /// Returns whether all members have the same revision.
    fn has_converged(world: &World<Self>) -> bool {
        let members = world.hosts.iter().filter(|host| !host.is_retired);
        let revisions = members.map(|host| host.node().map(|node| node.store().revision()));
        revisions.clone().min() == revisions.max()
    }

    /// Fails the run unless a node would recover the same state from its disk as from its full log.
    fn check_recovery(world: &mut World<Self>, id: NodeId) {
        let host = &world.hosts[id.index()];
        let compare =
            |compare: CompareDisks<L>| compare(&host.config, &host.config.server.log, &host.full_log, &host.disk);
        if let Some(Err(difference)) = world.system.compare_disks.map(compare) {
            let observed = format!("node {id} at {:.6}: {difference}", world.now.as_secs_f64());
            world.recording.failure.get_or_insert(violation(SAME_RECOVERY, observed));
        }
    }

    fn settled(world: &mut World<Self>) {
        if world.system.tests_leases {
            world.test_leases();
        }
    }

    fn called(world: &mut World<Self>, process: &mut Process<Self>, operation: u64, request: &Request) {
        if request.writes() && Self::leads(&process.node) {
            // An encoded entry begins with the node and the operation that have proposed it.
            let name = postcard::to_vec(&(process.id, operation)).expect("numbers can be encoded");
            let is_named = |entry: &Entry| postcard::to_vec(entry).is_ok_and(|bytes| bytes.starts_with(&name));
            if (world.system.commands)(process.node.log()).iter().flatten().next_back().is_some_and(is_named) {
                world.system.logged.insert(operation);
            }
        }
    }

    fn refused(world: &mut World<Self>, id: NodeId, operation: u64) {
        if world.system.logged.contains(&operation) {
            world.fail(REFUSALS, format_args!("node {id} refuses a write that another leader may still commit"));
        }
    }
}

/// Returns the configuration of a node. One that joins later has no founders.
pub(super) fn configure<L: Consensus>(
    id: NodeId,
    founders: BTreeMap<NodeId, String>,
    settings: &Settings,
    (planted, planted_in_locks): Bugs,
) -> Config<L::Config> {
    let Settings { election, heartbeat, log: limits, snapshot_every, .. } = *settings;
    let log =
        L::configure(LogSettings { id, founders: founders.keys().copied().collect(), election, heartbeat, limits });
    let server = replicated::Config { id, log, snapshot_every };
    Config { server, founders, limits: settings.store, planted, planted_in_locks }
}

const PACE: Duration = Duration::from_millis(100);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulator::faults;
    use proofmark_impl::raft::{Raft, Record};

    #[test]
    fn a_node_that_starts_without_a_vote_of_its_full_log_fails_the_run() {
        let mut world =
            Unsharded::<Raft<Entry>>::world(&faults::plan(0, Load::Store), Load::Store, Bugs::default(), None);
        world.hosts[0].full_log.push(Record::Vote { term: 0, voted_for: Some(NodeId(2)) });
        let failure = world.run().failure.unwrap();
        assert_eq!(failure.evidence, SAME_RECOVERY);
        assert!(
            failure.event.as_ref().unwrap().starts_with("node 0 at 0.000000: `server.log.voted_for` is"),
            "{failure:?}"
        );
    }
}
