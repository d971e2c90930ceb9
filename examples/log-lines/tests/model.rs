//! The queue's log is checked against a model.

use log_lines::{CLAIM, Queue};
use proofmark_harness::registry::Registry;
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
    testing::Checks::new().accept(["assumed-step:Expire"]).trace(&registry, "jobs", &[&path]);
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
