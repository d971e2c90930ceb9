//! The queue's log is checked against a model.

use released_23e537b::{CLAIM, Queue};
use proofmark_check::AnyModel;
use proofmark_check::large::{Alone, Disk, Part, Plan};
use proofmark_check::simulate::{Walks, simulate};
use proofmark_harness::check::{Options, Outcome, Watch};
use proofmark_harness::registry::{Registry, Subject};
use proofmark_harness::testing;
use proofmark_recorder::{Layer, Recorder};
use stateright::{Model, Property};
use tracing_subscriber::layer::SubscriberExt;

/// Two workers and two jobs.
struct Jobs;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Job {
    Waiting,
    Claimed(usize),
    Done,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Action {
    Claim(usize, usize),
    Expire(usize),
    Complete(usize, usize),
}

impl Model for Jobs {
    type State = [Job; 2];
    type Action = Action;

    fn init_states(&self) -> Vec<[Job; 2]> {
        vec![[Job::Waiting; 2]]
    }

    fn actions(&self, _: &[Job; 2], actions: &mut Vec<Action>) {
        for job in 0..2 {
            actions.push(Action::Expire(job));
            actions.extend((0..2).flat_map(|worker| [Action::Claim(worker, job), Action::Complete(worker, job)]));
        }
    }

    fn next_state(&self, jobs: &[Job; 2], action: Action) -> Option<[Job; 2]> {
        let mut next = *jobs;
        match action {
            Action::Claim(worker, job) if jobs[job] == Job::Waiting => next[job] = Job::Claimed(worker),
            Action::Expire(job) if matches!(jobs[job], Job::Claimed(_)) => next[job] = Job::Waiting,
            Action::Complete(worker, job) if jobs[job] == Job::Claimed(worker) => next[job] = Job::Done,
            _ => return None,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::sometimes("all jobs are done", |_, jobs: &[Job; 2]| *jobs == [Job::Done; 2])]
    }
}

/// Runs the queue, records its log, and checks the log. A worker needs longer than its claim lasts.
fn check(complete: fn(&mut Queue, usize, usize)) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("queue.jsonl");
    let subscriber = tracing_subscriber::registry().with(Layer::new(Recorder::create(&path).unwrap()));
    tracing::subscriber::with_default(subscriber, || {
        let mut queue = Queue::new(2);
        let slow = queue.claim(0, 0).unwrap();
        let job = queue.claim(1, 1).unwrap();
        queue.complete(1, job);
        let again = queue.claim(1, CLAIM).unwrap();
        assert_eq!(slow, again);
        complete(&mut queue, 0, slow);
    });
    let registry = Registry::new().plain("jobs", "Jobs that are claimed for a while.", || Jobs);
    testing::trace(&registry, "jobs", &[&path]);
}

#[test]
fn the_log_is_a_behaviour_of_the_model() {
    check(|queue, worker, job| {
        queue.complete(worker, job);
    });
}

#[test]
#[should_panic(expected = "node 0: Complete(0, 0)")]
fn a_worker_that_has_lost_its_claim_is_noticed() {
    check(Queue::complete_unchecked);
}

#[test]
fn events_that_are_recorded_without_tracing_are_checked() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("queue.jsonl");
    let recorder = Recorder::create(&path).unwrap();
    recorder.event(0).action("Claim(0, 1)").sent(("claimed", 1)).record();
    recorder.event(1).received(("claimed", 1)).action("Claim(1, 0)").record();
    recorder.finish().unwrap();
    testing::trace(&Registry::new().plain("jobs", "Jobs.", || Jobs), "jobs", &[&path]);
}

#[test]
fn the_model_is_checked_from_a_test() {
    testing::check(Jobs);
}

#[test]
#[should_panic(expected = "incomplete")]
fn a_check_that_reaches_a_limit_fails_the_test() {
    testing::check_with(Jobs, &Options { max_states: Some(3), ..Options::default() });
}

fn subject() -> Box<dyn Subject> {
    let registry = Registry::new().plain("jobs", "Jobs.", || Jobs);
    registry.find("jobs").unwrap().case(None, &[], None).unwrap().subject
}

/// A subject with only the required methods.
struct Wrapped(Box<dyn Subject>);

impl Subject for Wrapped {
    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
        self.0.check(selected, options, watch)
    }

    fn model(&self) -> AnyModel {
        self.0.model()
    }
}

#[test]
fn a_subject_of_ones_own_is_searched_on_disk() {
    let directory = tempfile::tempdir().unwrap();
    let subject: Box<dyn Subject> = Box::new(Wrapped(subject()));
    assert_eq!(subject.claims()[0].name, "all jobs are done");
    assert!(!<dyn Subject>::has_symmetry(&*subject));

    let mut plan = Plan::default();
    plan.disk = Disk::Spill(directory.path().to_owned());
    match subject.search(&|_| true, (&Options::default(), &plan), &mut Alone, &()).unwrap() {
        Part::Coordinator(searched) => assert_eq!((searched.outcome.distinct, searched.failure), (16, None)),
        Part::Worker(_) => panic!("one process is the coordinator"),
    }
}

#[test]
fn random_walks_reach_all_states() {
    let mut walks = Walks::default();
    (walks.seed, walks.count, walks.length) = (7, Some(200), 10);
    let simulated = simulate(&subject().model(), &|_| true, &Options::default(), &walks, &()).unwrap();
    assert_eq!((simulated.summary.walks, simulated.outcome.distinct), (200, 16));
}
