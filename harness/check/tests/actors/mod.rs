//! The search of packed states finds exactly what an exact search of Stateright's own `ActorModel` finds.

mod random;

use crate::automatic::of_test;
use crate::large::processes::Processes;
use crate::{by_fingerprints, without_method};
use proofmark_check::actors::{self, Actors, CheckableActor};
use proofmark_check::large::{Disk, Plan};
use proofmark_check::{Compared, Cut, Finding, Fingerprint, Identity, Options, Outcome, Traversal, check, panics};
use random::System;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

/// Returns what must not depend on how states are represented.
fn result(outcome: &Outcome) -> String {
    format!("{:#?}", Outcome { state_bytes: 0, collision_probability: 0.0, ..without_method(outcome) })
}

fn exact(options: &Options) -> Options {
    Options { identity: Identity::Equality, ..options.clone() }
}

fn systems(count: u64) -> impl Iterator<Item = (System, Options)> {
    let count = if proofmark_test_support::is_deep() { count * 20 } else { count };
    (0..count).map(|seed| {
        let fingerprint = if seed % 5 == 0 { Fingerprint::Bits128 } else { Fingerprint::Bits64 };
        let options =
            Options { threads: 1 + seed as usize % 4, fingerprint, max_states: Some(1_500), ..Options::default() };
        (System { seed, actors: 1 + seed as usize % 3 }, by_fingerprints(options))
    })
}

#[test]
fn random_systems_have_the_results_of_an_exact_search() {
    let (mut finished, mut violated) = (0, 0);
    for (system, options) in systems(120) {
        let model = Arc::new(system.model());
        let expected = check(&model, |_| true, &exact(&options), &()).unwrap();
        let is_exact = system.seed % 3 == 0;
        let options = if is_exact { exact(&options) } else { options };
        let found = actors::check(&model, |_| true, &options, &()).unwrap();
        assert_eq!(result(&found), result(&expected), "{system:?}");
        assert_eq!(found.comparison.compared, if is_exact { Compared::All } else { Compared::Parts });
        finished += usize::from(found.cut.is_none() && found.distinct > 20);
        violated += usize::from(matches!(found.properties[0].finding, Finding::Violated(_)));
    }
    assert!(finished >= 10 && violated >= 10, "only {finished} systems finished and {violated} had a violation");
}

#[test]
fn so_they_have_depth_first() {
    let safety = |name: &str| name != "live";
    let mut finished = 0;
    for (system, options) in systems(120) {
        let model = Arc::new(system.model());
        let expected = check(&model, safety, &exact(&options), &()).unwrap();
        let options = Options { depth_first: true, ..options };
        if expected.cut.is_some() {
            continue;
        }
        let found = actors::check(&model, safety, &options, &()).unwrap();
        let is_depth_first = found.traversal == Traversal::DepthFirst;
        let depth = if is_depth_first { 0 } else { expected.depth };
        assert_eq!(result(&found), result(&Outcome { depth, ..expected }), "{system:?}");
        finished += usize::from(is_depth_first && found.distinct > 20);
    }
    assert!(finished >= 3, "only {finished} systems finished");
}

#[test]
fn a_long_counterexample_is_shrunk_in_the_original_model() {
    let greeters = alone((0..3).map(|_| Greeter(vec![1_u8, 2, 3])));
    let model = greeters.property(Expectation::Always, "one waits", |_, state| state.actor_states[0].len() < 6);
    let options = Options { max_states: Some(1_000), depth_first: true, ..Options::default() };
    let found = actors::check(&Arc::new(model.into()), |_| true, &options, &()).unwrap();
    assert_eq!(found.traversal, Traversal::DepthFirstCounterexample);
    assert_eq!(found.properties[0].counterexample().unwrap().steps.len(), 7);
}

#[test]
fn a_test_finds_a_deep_bug_in_a_huge_system() {
    let greeters = alone((0..3).map(|_| Greeter(vec![1_u8, 2, 3])));
    let model = greeters.property(Expectation::Always, "one message waits", |_, state| {
        state.actor_states.iter().map(|received| received.len()).sum::<usize>() < 18
    });
    let options = of_test(Options { fail_fast: true, ..Options::default() });
    let found = actors::check(&Arc::new(model.into()), |_| true, &options, &()).unwrap();
    assert_eq!(found.traversal, Traversal::DepthFirstCounterexample);
    assert_eq!(found.properties[0].counterexample().unwrap().steps.len(), 19);
}

#[test]
fn so_they_have_on_disk_on_several_processes_and_after_a_checkpoint() {
    let safety = |name: &str| name != "live";
    for (system, options) in systems(30) {
        let (model, directory) = (Arc::new(system.model()), tempfile::tempdir().unwrap());
        let search = |processes, disk, options: &Options| {
            let mut plan = Plan::default();
            // Small buffers make a search use its disk. One without a disk would end when they are full.
            plan.buffers = (!matches!(disk, Disk::Unused)).then_some(20_000);
            plan.disk = disk;
            let searched = Processes(processes, None)
                .run(&|network| actors::search(&Arc::new(system.model()), &safety, (options, &plan), network, &()));
            searched.unwrap().outcome
        };
        let path = directory.path().to_owned();
        let found = match system.seed % 4 {
            0 => search(1, Disk::Spill(path), &options),
            1 => search(3, Disk::Unused, &options),
            _ => {
                let first =
                    search(2, Disk::Checkpoint(path.clone()), &Options { max_depth: Some(3), ..options.clone() });
                if first.cut == Some(Cut::Depth(3)) { search(1, Disk::Resume(path), &options) } else { first }
            }
        };
        let expected = check(&model, safety, &exact(&options), &()).unwrap();
        assert_eq!(result(&found), result(&expected), "{system:?}");
    }
}

/// An actor that greets all others with each of its messages, and keeps what it has received.
struct Greeter<M>(Vec<M>);

impl<M: Clone + std::fmt::Debug + Eq + std::hash::Hash> Actor for Greeter<M> {
    type Msg = M;
    type State = Vec<M>;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Vec<M> {
        for other in (0..3).map(Id::from).filter(|&other| other != id) {
            for message in &self.0 {
                out.send(other, message.clone());
            }
        }
        Vec::new()
    }

    fn on_msg(&self, _: Id, received: &mut Cow<Vec<M>>, _: Id, message: M, _: &mut Out<Self>) {
        received.to_mut().push(message);
    }
}

fn alone<A: CheckableActor>(actors: impl IntoIterator<Item = A>) -> ActorModel<A> {
    ActorModel::new((), ()).actors(actors).init_network(Network::new_unordered_nonduplicating([]))
}

fn compare<A: CheckableActor>(model: Actors<A>, options: &Options) -> Outcome {
    let model = Arc::new(model);
    let found = actors::check(&model, |_| true, options, &()).unwrap();
    assert_eq!(result(&found), result(&check(&model, |_| true, &exact(options), &()).unwrap()));
    found
}

#[test]
fn symmetry_uses_the_representative() {
    let model = || Actors::new(alone([0, 1, 2].map(|_| Greeter(vec![0_u8])))).symmetric();
    let all = compare(model(), &Options::default()).distinct;
    let reduced = compare(model(), &Options { symmetry: true, ..Options::default() }).distinct;
    // There are 16 directed graphs with three nodes, and Stateright's representative keeps some of them twice.
    assert_eq!(all, 64);
    assert!((16..32).contains(&reduced), "{reduced}");
}

#[test]
fn messages_that_ord_calls_equal_have_one_order() {
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    struct Unordered(u8);
    impl Ord for Unordered {
        fn cmp(&self, _: &Self) -> Ordering {
            Ordering::Equal
        }
    }
    impl PartialOrd for Unordered {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            Some(self.cmp(other))
        }
    }
    let model = alone([Greeter((0..5).map(Unordered).collect()), Greeter(Vec::new())])
        .lossy_network(LossyNetwork::Yes)
        .property(Expectation::Always, "short", |_, state| state.actor_states[1].len() < 3);
    let found = compare(model.into(), &Options { max_depth: Some(5), ..Options::default() });
    assert!(matches!(found.properties[0].finding, Finding::Violated(_)));
}

#[test]
fn a_property_may_read_a_part_that_equality_omits() {
    #[derive(Clone, Debug)]
    struct Sent(u8);
    impl PartialEq for Sent {
        fn eq(&self, _: &Self) -> bool {
            true
        }
    }
    impl std::hash::Hash for Sent {
        fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
    }

    for (most, is_violated) in [(1, true), (2, false)] {
        let model = ActorModel::new(most, Sent(0))
            .actors([Greeter(vec![0_u8]), Greeter(vec![0])])
            .init_network(Network::new_unordered_nonduplicating([]))
            .record_msg_in(|_, Sent(count), _| Some(Sent(count + 1)))
            .property(Expectation::Always, "few", |model, state| state.history.0 <= model.cfg);
        let found = actors::check(&Arc::new(model.into()), |_| true, &Options::default(), &()).unwrap();
        assert_eq!(found.properties[0].counterexample().is_some(), is_violated);
    }
}

#[test]
fn histories_whose_hash_has_no_length_are_kept_apart() {
    #[derive(Clone, Debug, PartialEq)]
    struct Log(Vec<u8>);
    impl std::hash::Hash for Log {
        fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
            self.0.iter().for_each(|&entry| hasher.write_u8(entry));
        }
    }
    // Each delivery changes only the history, since the actors echo for ever.
    struct Echo;
    impl Actor for Echo {
        type Msg = ();
        type State = ();
        type Timer = ();
        type Random = ();
        type Storage = ();

        fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
            out.send(id, ());
        }

        fn on_msg(&self, id: Id, _: &mut Cow<()>, _: Id, (): (), out: &mut Out<Self>) {
            out.send(id, ());
        }
    }
    let model = ActorModel::new((), Log(Vec::new()))
        .actor(Echo)
        .record_msg_in(|(), log, _| (log.0.len() < 40).then(|| Log(vec![0; log.0.len() + 1])));
    let found = actors::check(&Arc::new(model.into()), |_| true, &Options::default(), &()).unwrap();
    assert_eq!(found.distinct, 41);
}

#[test]
fn a_handler_that_is_not_deterministic_has_no_verdict() {
    struct Counter(AtomicU8);
    impl Actor for Counter {
        type Msg = ();
        type State = u8;
        type Timer = ();
        type Random = ();
        type Storage = ();

        fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
            out.send(id, ());
            0
        }

        fn on_msg(&self, _: Id, state: &mut Cow<u8>, _: Id, (): (), _: &mut Out<Self>) {
            *state.to_mut() = self.0.fetch_add(1, Relaxed);
        }
    }
    let model = Arc::new(Actors::new(alone([Counter(0.into())])));
    let text = panics::catch(|| actors::check(&model, |_| true, &Options::default(), &())).unwrap_err();
    assert!(text.contains("different results for the same state and action") && text.contains("action: "), "{text}");
}
