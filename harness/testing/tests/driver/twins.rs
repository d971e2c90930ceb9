//! Broken code that agrees with its model in every step, each beside its correct twin.

use crate::models::failure;
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::{Model, Property};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc;

#[track_caller]
fn assert_fails(test: impl FnOnce(), reason: &str) {
    let message = failure(test);
    assert!(message.contains(reason), "{message}");
}

/// An outbox takes up to three messages, and delivers them by itself. All must be delivered in the end.
struct Outbox;

#[derive(Clone, Debug, PartialEq)]
enum OutboxAction {
    Push,
    Deliver(u8),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
struct Counts {
    pushed: u8,
    delivered: u8,
}

impl Model for Outbox {
    type State = Counts;
    type Action = OutboxAction;

    fn init_states(&self) -> Vec<Counts> {
        vec![Counts::default()]
    }

    fn actions(&self, state: &Counts, actions: &mut Vec<OutboxAction>) {
        actions.extend((state.pushed < 3).then_some(OutboxAction::Push));
        actions.extend((state.delivered < state.pushed).then_some(OutboxAction::Deliver(state.delivered)));
    }

    fn next_state(&self, &state: &Counts, action: OutboxAction) -> Option<Counts> {
        Some(match action {
            OutboxAction::Push => Counts { pushed: state.pushed + 1, ..state },
            OutboxAction::Deliver(_) => Counts { delivered: state.delivered + 1, ..state },
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("all are delivered", |_, state: &Counts| state.delivered == 3)]
    }
}

fn test_outbox(kept_back: u8) {
    drive!(Outbox)
        .create(|_| Ok(Counts::default()))
        .perform(move |outbox, _, _| {
            outbox.pushed += 1;
            outbox.delivered = outbox.pushed - kept_back;
            Ok(())
        })
        .agree(|outbox, model| model.equals("counts", *outbox, |state| *state))
        .internal(|action| matches!(action, OutboxAction::Deliver(_)))
        .walk_steps(100)
        .assert_ok();
}

// The outbox never delivers its last message, although the model requires that all are delivered.
#[test]
fn broken_outbox_never_delivers_its_last_message() {
    assert_fails(
        || test_outbox(1),
        "Outbox is vacuous: no run showed the internal Deliver(2), which `all are delivered` needs",
    );
}

#[test]
fn correct_outbox() {
    test_outbox(0);
}

/// A cache of one key, which may evict it at any time.
struct Cache;

#[derive(Clone, Debug, PartialEq)]
enum CacheAction {
    Put,
    Get,
    Evict,
}

impl Model for Cache {
    type State = bool;
    type Action = CacheAction;

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, _: &bool, actions: &mut Vec<CacheAction>) {
        actions.extend([CacheAction::Put, CacheAction::Get, CacheAction::Evict]);
    }

    fn next_state(&self, &is_cached: &bool, action: CacheAction) -> Option<bool> {
        match action {
            CacheAction::Put => Some(true),
            CacheAction::Get => Some(is_cached),
            CacheAction::Evict => is_cached.then_some(false),
        }
    }
}

/// The code keeps an entry for this many reads.
fn test_cache(lifetime: u8) {
    drive!(Cache)
        .create(|_| Ok(0_u8))
        .perform(move |reads_left, action, step| {
            if *action == CacheAction::Put {
                *reads_left = lifetime;
                return Ok(());
            }
            let is_hit = *reads_left > 0;
            *reads_left = reads_left.saturating_sub(1);
            step.returns(is_hit, |model| *model.before)
        })
        .internal(|action| *action == CacheAction::Evict)
        .walk_steps(100)
        .assert_ok();
}

// The cache never has a hit.
#[test]
fn broken_cache_keeps_nothing() {
    assert_fails(|| test_cache(0), "Cache is vacuous: no comparison showed the code outside its initial state");
}

#[test]
fn correct_cache() {
    test_cache(2);
}

/// A counter of up to two jobs.
struct Jobs;

#[derive(Clone, Debug, PartialEq)]
struct Submit;

impl Model for Jobs {
    type State = u8;
    type Action = Submit;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Submit>) {
        actions.push(Submit);
    }

    fn next_state(&self, &jobs: &u8, _: Submit) -> Option<u8> {
        (jobs < 2).then_some(jobs + 1)
    }
}

/// A task collects the jobs, and writes a summary when its channel closes.
fn test_summary_task(last_index: fn(usize) -> usize) {
    drive!(Jobs)
        .runtime(|run| tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run))
        .create(move |_| {
            let (sender, mut receiver) = tokio::sync::mpsc::unbounded_channel();
            tokio::spawn(async move {
                let mut jobs = vec![0];
                while let Some(job) = receiver.recv().await {
                    jobs.push(job);
                }
                std::hint::black_box(jobs[last_index(jobs.len())]);
            });
            Ok((sender, 0))
        })
        .perform(|(sender, count), _, step| {
            *count += 1;
            sender.send(*count)?;
            step.returns(*count, |model| *model.after)
        })
        .walk_steps(10)
        .assert_ok();
}

// At each shutdown, the task panics with "index out of bounds" before it has written its summary.
#[test]
fn broken_task_panics_at_shutdown() {
    assert_fails(|| test_summary_task(|length| length), "in another task: index out of bounds");
}

#[test]
fn correct_task_at_shutdown() {
    test_summary_task(|length| length - 1);
}

/// The server guards each handler with `catch_unwind`. After it has counted a job, the handler updates an index.
fn test_guarded_handler(slots: usize) {
    drive!(Jobs)
        .create(move |_| Ok((0_u8, vec![false; slots])))
        .perform(|(count, index), _, step| {
            let _ = catch_unwind(AssertUnwindSafe(|| {
                *count += 1;
                index[usize::from(*count)] = true;
            }));
            step.returns(*count, |model| *model.after)
        })
        .walk_steps(10)
        .assert_ok();
}

// The handler panics with "index out of bounds" at the second job.
#[test]
fn broken_handler_panics_behind_catch_unwind() {
    assert_fails(|| test_guarded_handler(2), "the code has caught this panic: index out of bounds");
}

#[test]
fn correct_handler() {
    test_guarded_handler(3);
}

type Channel = (mpsc::SyncSender<()>, mpsc::Receiver<()>);

/// The code sends each job to a channel with this much room. The test then reads the job's receipt.
fn admission(room: usize) -> Driver<Jobs, (Channel, u8)> {
    drive!(Jobs)
        .create(move |_| Ok((mpsc::sync_channel(room), 0_u8)))
        .perform(|((sender, _), count), _, step| {
            sender.try_send(())?;
            let receipt = ["first", "second"].get(usize::from(*count)).ok_or("the test knows no such receipt")?;
            *count += 1;
            step.returns(*receipt, |model| if *model.before == 0 { "first" } else { "second" })
        })
        .try_forbidden(|_| [Submit])
        .walk_steps(100)
}

// The code accepts a third job, which the model forbids. A later `?` of the test itself counts as the refusal.
#[test]
fn broken_admission_and_any_error_counts_as_refusal() {
    assert_fails(|| drop(admission(1_000).assert_ok()), "Jobs is incomplete: the test lacks `refuses_with`");
    let named = admission(1_000).refuses_with("Full");
    assert_fails(|| drop(named.assert_ok()), "Jobs diverges: the code returns an error in Submit");
}

#[test]
fn correct_admission() {
    assert!(admission(2).refuses_with("Full").assert_ok().refused > 0);
}
