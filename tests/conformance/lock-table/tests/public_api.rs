//! The model drives the public API of the lock table, in strict order: owners, guards and the futures of requests.
//!
//! Calls never overlap and never block. Races and blocking calls are left to the tests with threads.

mod task;

use proofmark_engine::drive;
use proofmark_engine::driver::{Driver, Result, States};
use proofmark_engine::internal::link::Link;
use proofmark_model_lock_table::Mode::{Exclusive, IntentionExclusive, IntentionShared, Shared, Update};
use proofmark_model_lock_table::{self as model, Action, LockTable as Rules, State, place};
use proofmark_protocols::Planted;
use proofmark_protocols::locks::table::{Bug, Config, LockTable, Mode, Policy, Refused};
use proofmark_vocabulary::Model;
use std::hash::RandomState;
use task::{Table, Task};

fn driver(rules: &'static Rules, planted: Planted<Bug>) -> Driver<Rules, (Table, Vec<Task>)> {
    let (policy, victim_error) = match rules.policy {
        model::Policy::Detect => (Policy::Detect, Some(Refused::Deadlock)),
        model::Policy::WaitDie => (Policy::WaitDie, None),
        model::Policy::WoundWait => (Policy::WoundWait, Some(Refused::Wounded)),
    };
    let config = Config { shards: 1, policy, planted, ..Config::default() };

    let driver = drive!(rules.clone())
        .create(move |_| {
            let table = Table::new(LockTable::with(config, RandomState::new()));
            let tasks: Vec<_> = (0..rules.owners).map(|_| Task::new(&table)).collect();
            Ok((table, tasks))
        })
        .perform(move |(table, tasks), action, _| {
            match *action {
                Action::Request(owner, key, mode) => tasks[owner].acquire(key, code_mode(mode))?,
                Action::Try(owner, key, mode) => tasks[owner].try_acquire(key, code_mode(mode))?,
                Action::Upgrade(owner, key, mode) => tasks[owner].upgrade(key, code_mode(mode))?,
                Action::Downgrade(owner, key, mode) => tasks[owner].downgrade(key, code_mode(mode))?,
                Action::Release(owner, key) | Action::BlockedRelease(owner, key) => tasks[owner].release(key),
                Action::Learn(owner) => tasks[owner].poll()?,
                Action::Cancel(owner) => tasks[owner].pending = None,
                Action::TimeOut(_) | Action::Victim(_) | Action::Die(_) | Action::Retry(_) | Action::Expire(_) => {
                    unreachable!("it is never requested")
                }
            }
            poll_waiters(table, tasks, victim_error);
            Ok(())
        })
        .agree(|(table, tasks), model| agree(rules, table, tasks, model))
        .internal(|action| matches!(action, Action::Victim(_) | Action::Die(_)))
        // If a victim makes way for a request, its first poll already returns the grant.
        .internal_or_requested(|action| matches!(action, Action::Learn(_)))
        // A future times out by being dropped, which is `Cancel`.
        .exclude(|action| matches!(action, Action::TimeOut(_)))
        .try_forbidden(|state| possible_calls(rules, state))
        .walk_steps(1_000);
    REFUSALS.iter().fold(driver, |driver, refusal| driver.refuses_with(&format!("{refusal:?}")))
}

/// The errors for a call that the model forbids. Under wait-die, that includes a request that would have to wait for an
/// older owner. Under wound-wait, it includes each request of a wounded owner.
const REFUSALS: [Refused; 6] = [
    Refused::AlreadyHeld,
    Refused::NotStronger,
    Refused::NotWeaker,
    Refused::WouldWait,
    Refused::Died,
    Refused::Wounded,
];

/// Polls the requests that are not granted, since a victim in the model learns at once that it is refused.
fn poll_waiters(table: &Table, tasks: &mut [Task], victim_error: Option<Refused>) {
    let holders = Locks::of_table(table).holders;
    for (owner, task) in tasks.iter_mut().enumerate() {
        if let Some(request) = &task.pending
            && !holders.contains(&Lock { key: request.key, owner, mode: request.mode })
            && let Err(error) = task.poll()
        {
            assert_eq!(Some(error), victim_error);
        }
    }
}

fn agree(rules: &Rules, table: &Table, tasks: &[Task], model: &mut States<'_, Rules>) -> Result {
    model.equals("locks", Locks::of_table(table), |state| Locks::of_model(rules, state))?;
    model.equals("entries", table.len(), |state| {
        (0..rules.keys).filter(|&key| (0..rules.owners).any(|owner| state.mode(owner, key).is_some())).count()
    })?;
    for (owner, task) in tasks.iter().enumerate() {
        model.equals("pending", (owner, task.pending.is_some()), |state| (owner, state.asking.contains(owner)))?;
        if task.pending.is_none() {
            for key in 0..rules.keys {
                let lock = |mode| Lock { key, owner, mode };
                model.equals("guard", task.mode(key).map(lock), |state| {
                    state.mode(owner, key).map(code_mode).map(lock)
                })?;
            }
        }
    }

    // The table counts generations from 1 and for a whole shard, so models with sequencers have one key.
    if rules.generations > 0 {
        for holder in table.iter().flat_map(|entry| entry.holders) {
            let at = place(holder.owner.number() as usize, 0);
            model.equals("sequencer", Some(holder.sequencer - 1), |state| state.sequencer.get(at).map(u64::from))?;
        }
    }

    // An internal step is optional, but the table must remove every victim before the call returns.
    model.equals("next victim", None, |state| {
        let mut removals = (0..rules.owners).flat_map(|owner| [Action::Victim(owner), Action::Die(owner)]);
        removals.find(|&removal| rules.next_state(state, removal).is_some())
    })
}

/// Returns the calls that the types permit: a request borrows its owner, and a conversion needs a guard.
fn possible_calls(rules: &Rules, state: &State) -> Vec<Action> {
    let mut actions = Vec::new();
    rules.actions(state, &mut actions);
    actions.retain(|action| match *action {
        Action::Request(owner, ..) | Action::Try(owner, ..) => !state.asking.contains(owner),
        Action::Upgrade(owner, key, _) => !state.asking.contains(owner) && state.mode(owner, key).is_some(),
        Action::Downgrade(owner, key, _) => state.is_settled(owner, key) && state.mode(owner, key).is_some(),
        _ => false,
    });
    actions
}

/// The contents of a table, by key. Holders are in the order of age, and waiters in that of their queue.
#[derive(Debug, Default, PartialEq)]
struct Locks {
    holders: Vec<Lock>,
    waiters: Vec<Lock>,
}

#[derive(Debug, PartialEq)]
struct Lock {
    key: usize,
    owner: usize,
    mode: Mode,
}

impl Locks {
    fn of_table(table: &Table) -> Self {
        let mut locks = Self::default();
        for entry in table.iter() {
            let lock = |owner: u64, mode| Lock { key: entry.key, owner: owner as usize, mode };
            locks.holders.extend(entry.holders.iter().map(|holder| lock(holder.owner.number(), holder.mode)));
            locks.waiters.extend(entry.waiters.iter().map(|waiter| lock(waiter.owner.number(), waiter.mode)));
        }
        locks.holders.sort_by_key(|lock| (lock.key, lock.owner));
        locks.waiters.sort_by_key(|lock| lock.key);
        locks
    }

    fn of_model(rules: &Rules, state: &State) -> Self {
        let mut locks = Self::default();
        for key in 0..rules.keys {
            let lock = |owner, mode| Lock { key, owner, mode: code_mode(mode) };
            locks.holders.extend((0..rules.owners).filter_map(|owner| Some(lock(owner, state.mode(owner, key)?))));
            locks.waiters.extend(state.waiters[key].iter().map(|(owner, mode)| lock(owner, mode)));
        }
        locks
    }
}

fn code_mode(mode: model::Mode) -> Mode {
    match mode {
        IntentionShared => Mode::IS,
        IntentionExclusive => Mode::IX,
        Shared => Mode::S,
        Update => Mode::U,
        Exclusive => Mode::X,
    }
}

/// Some transitions are neither taken nor excluded: only the model can delay the removal of a victim.
#[test]
fn the_table_follows_its_model() {
    for (rules, transitions, taken, excluded) in [
        (&QUEUE, 2_076, 1_506, 414),
        (&UPDATE, 2_274, 1_986, 288),
        (&TWO_KEYS, 4_312, 3_632, 416),
        (&ALL_MODES, 2_256, 1_770, 354),
        (&SEQUENCERS, 852, 830, 22),
        (&WAIT_DIE, 429, 391, 38),
        (&WOUND_WAIT, 3_235, 1_784, 497),
        (&WOUND_WAIT_TWO_KEYS, 5_992, 4_660, 472),
    ] {
        let found = driver(rules, Planted::none()).assert_ok();
        assert_eq!((found.transitions, found.taken, found.excluded), (Some(transitions), taken, excluded), "{rules:?}");
    }
}

/// The evidence is the comparison that fails, or else the action. If two are listed, the tour may reach either first.
#[test]
fn planted_bugs_diverge() {
    for (bug, rules, evidence) in [
        (Bug::Barges, &QUEUE, &["locks", "Try"][..]),
        (Bug::ComparesWithFirstHolder, &UPDATE, &["locks", "Try"]),
        (Bug::ServesByPreviousCount, &QUEUE, &["locks"]),
        (Bug::DowngradeServesNobody, &QUEUE, &["locks"]),
        (Bug::LeaveServesNobody, &QUEUE, &["locks"]),
        (Bug::ServesOne, &QUEUE, &["locks"]),
        (Bug::UpgradeIgnoresHolders, &QUEUE, &["locks"]),
        (Bug::UpgradeQueuesLast, &QUEUE, &["locks"]),
        (Bug::UpgradeReleasesFirst, &QUEUE, &["locks"]),
        (Bug::LeaveForgetsHolding, &QUEUE, &["locks"]),
        (Bug::OldestIsVictim, &QUEUE, &["locks"]),
        (Bug::TriedUpgradeStaysQueued, &QUEUE, &["pending"]),
        (Bug::TryUpgradeKeepsGuard, &QUEUE, &["guard"]),
        (Bug::CancelLosesGrant, &QUEUE, &["guard"]),
        (Bug::KeepsUnused, &QUEUE, &["entries"]),
        (Bug::KeepsFirstWaker, &WAIT_DIE, &["Learn"]),
        (Bug::QueueBlocksNobody, &ALL_MODES, &["next victim"]),
        (Bug::SearchesBeforeWaiting, &QUEUE, &["next victim"]),
        (Bug::JoinerKeepsGeneration, &SEQUENCERS, &["sequencer"]),
        (Bug::ConversionKeepsSequencer, &SEQUENCERS, &["sequencer"]),
        (Bug::YoungWaits, &WAIT_DIE, &["Request", "Upgrade"]),
        (Bug::WoundIsIgnored, &WOUND_WAIT, &["Upgrade"]),
    ] {
        let outcome = Link::of(driver(rules, Planted::some(bug))).run(&()).unwrap();
        let Some(divergence) = outcome.divergence else { panic!("{bug:?} is not found") };
        assert!(evidence.contains(&divergence.failure.evidence.as_str()), "{bug:?} {}", divergence.text());
    }
}

const QUEUE: Rules = Rules {
    owners: 3,
    keys: 1,
    policy: model::Policy::Detect,
    modes: &[Shared, Exclusive],
    generations: 0,
    eventual: false,
    bug: None,
};
const UPDATE: Rules = Rules { modes: &[Shared, Update], ..QUEUE };
const TWO_KEYS: Rules = Rules { owners: 2, keys: 2, ..QUEUE };
const ALL_MODES: Rules = Rules { owners: 2, modes: model::Mode::ALL, ..QUEUE };
const SEQUENCERS: Rules = Rules { owners: 2, generations: 3, ..UPDATE };
const WAIT_DIE: Rules = Rules { policy: model::Policy::WaitDie, ..QUEUE };
const WOUND_WAIT: Rules = Rules { policy: model::Policy::WoundWait, ..QUEUE };
const WOUND_WAIT_TWO_KEYS: Rules = Rules { policy: model::Policy::WoundWait, ..TWO_KEYS };
