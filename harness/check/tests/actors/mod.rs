//! The search of packed states finds exactly what an exact search of Stateright's own `ActorModel` finds.

mod random;

use crate::large::processes::Processes;
use crate::models::script::{History, Input, Message, Scripts, UNORDERED, Wrapped, always, scripts, search_packed};
use crate::{by_fingerprints, depth_first, of_test, steps};
use proofmark_check::actors::{self, Actors};
use proofmark_check::large::{Disk, Plan};
use proofmark_check::{Compared, Cut, Finding, Fingerprint, Identity, Options, Outcome, Traversal, check, panics};
use random::System;
use stateright::actor::{Id, LossyNetwork, Network};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

/// Returns what must not depend on how states are represented.
fn result(outcome: &Outcome) -> String {
    crate::result(&Outcome { state_bytes: 0, ..outcome.clone() })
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
        if expected.cut.is_some() {
            continue;
        }
        let found = actors::check(&model, safety, &depth_first(options), &()).unwrap();
        let is_depth_first = found.traversal == Traversal::DepthFirst;
        let depth = if is_depth_first { 0 } else { expected.depth };
        assert_eq!(result(&found), result(&Outcome { depth, ..expected }), "{system:?}");
        finished += usize::from(is_depth_first && found.distinct > 20);
    }
    assert!(finished >= 3, "only {finished} systems finished");
}

#[test]
fn a_long_counterexample_is_shrunk_in_the_original_model() {
    let model = always(greeters(vec![vec![1, 2, 3]; 3]), "one waits", |state| state.actor_states[0].received.len() < 6);
    let found = search_packed(model, &depth_first(Options { max_states: Some(1_000), ..Options::default() }));
    assert_eq!((steps(&found), found.traversal), (Some(6), Traversal::DepthFirstCounterexample));
}

#[test]
fn a_test_finds_a_deep_bug_in_a_huge_system() {
    let model = always(greeters(vec![vec![1, 2, 3]; 3]), "one message waits", |state| {
        state.actor_states.iter().map(|local| local.received.len()).sum::<usize>() < 18
    });
    let found = search_packed(model, &of_test(Options { fail_fast: true, ..Options::default() }));
    assert_eq!((steps(&found), found.traversal), (Some(18), Traversal::DepthFirstCounterexample));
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

/// Returns an actor for each list of messages. It sends them to the others of three actors, and keeps what it receives.
fn greeters(messages: Vec<Vec<u8>>) -> Scripts {
    scripts(messages.len(), move |id, input, local, out| {
        if let Input::Message(_, Message(number)) = input {
            return local.to_mut().received.push(number);
        }
        for other in (0..3).map(Id::from).filter(|&other| other != id) {
            messages[usize::from(id)].iter().for_each(|&number| out.send(other, Message(number)));
        }
    })
}

fn compare(model: Wrapped, options: &Options) -> Outcome {
    let model = Arc::new(model);
    let found = actors::check(&model, |_| true, options, &()).unwrap();
    assert_eq!(result(&found), result(&crate::search(&model, &exact(options))));
    found
}

#[test]
fn symmetry_uses_the_representative() {
    let model = || Actors::new(greeters(vec![vec![0]; 3])).symmetric();
    let all = compare(model(), &Options::default()).distinct;
    let reduced = compare(model(), &Options { symmetry: true, ..Options::default() }).distinct;
    // There are 16 directed graphs with three nodes, and Stateright's representative keeps some of them twice.
    assert_eq!(all, 64);
    assert!((16..32).contains(&reduced), "{reduced}");
}

#[test]
fn messages_that_ord_calls_equal_have_one_order() {
    let model = greeters(vec![(UNORDERED..UNORDERED + 5).collect(), Vec::new()]).lossy_network(LossyNetwork::Yes);
    let model = always(model, "short", |state| state.actor_states[1].received.len() < 3);
    let found = compare(model.into(), &Options { max_depth: Some(5), ..Options::default() });
    assert!(matches!(found.properties[0].finding, Finding::Violated(_)));
}

#[test]
fn a_property_may_read_a_part_that_equality_omits() {
    for (most, is_violated) in [(1, true), (2, false)] {
        let model = greeters(vec![vec![0]; 2])
            .record_msg_in(|_, history, _| Some(History { omitted: history.omitted + 1, ..History::default() }));
        let model = always(model, "few", move |state| state.history.omitted <= most);
        assert_eq!(steps(&search_packed(model, &Options::default())).is_some(), is_violated);
    }
}

#[test]
fn histories_whose_hash_has_no_length_are_kept_apart() {
    // Each delivery changes only the history, since the actor echoes for ever.
    let model = scripts(1, |id, _, _, out| out.send(id, Message(0)))
        .init_network(Network::new_unordered_duplicating([]))
        .record_msg_in(|_, History { log, .. }, _| {
            (log.len() < 40).then(|| History { log: vec![0; log.len() + 1], omitted: 0 })
        });
    assert_eq!(search_packed(model, &Options::default()).distinct, 41);
}

#[test]
fn a_handler_that_is_not_deterministic_has_no_verdict() {
    let counter = AtomicU8::new(0);
    let model = scripts(1, move |id, input, local, out| match input {
        Input::Start => out.send(id, Message(0)),
        _ => local.to_mut().number = counter.fetch_add(1, Relaxed),
    });
    let text = panics::catch(|| search_packed(model, &Options::default())).unwrap_err();
    assert!(text.contains("different results for the same state and action") && text.contains("action: "), "{text}");
}
