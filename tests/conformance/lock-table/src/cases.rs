//! The interleavings of the lock table. Its test cases run under loom or shuttle, and the model must explain each
//! history.

use super::history::{Answer, LARGEST, Moment, Operation, calls, describe_calls, describe_events, other_responses};
use super::mutants::MUTANTS;
use super::threads::{NoOrder, check_linearizable};
use proofmark_conform::alignment::{AlignedRun, AlignmentVerdict, align_history, unaligned_history};
use proofmark_conform::explain::explain;
use proofmark_conform::interleave::{Case, Counter, Explorer, Interleavings, undecided, unexplained};
use proofmark_model_lock_table::{LockTable, MOST_OWNERS, Mode, Policy};
use proofmark_protocols::locks::table::Bug;
use proofmark_vocabulary::Profile;
use serde::Deserialize;
use std::time::Duration;

/// The test cases, each with the tools that explore it.
pub(super) struct Cases;

/// The bound on preemptions, if any, with which loom explores a case, and the resulting number of interleavings.
#[derive(Clone, Copy)]
struct Explored {
    case: &'static str,
    preemptions: Option<usize>,
    interleavings: u64,
}

const fn bounded(case: &'static str, preemptions: usize, interleavings: u64) -> Explored {
    Explored { case, preemptions: Some(preemptions), interleavings }
}

const fn all(case: &'static str, interleavings: u64) -> Explored {
    Explored { case, preemptions: None, interleavings }
}

/// Loom's bounds for each case: none where it finishes in seconds, and otherwise as many preemptions as that time
/// allows. The minimum is two, since one misses lost wakeups.
const LOOM: &[Explored] = &[
    all("acquire-release", 54),
    bounded("second-look", 3, 1_794),
    all("hand-over", 38_433),
    all("shared-group", 43_126),
    all("writer-between-readers", 20_097),
    all("intentions", 23_936),
    all("insert-and-remove", 15_348),
    all("two-keys-of-a-shard", 1_208),
    all("try-against-release", 5),
    all("drop-on-another-thread", 430),
    bounded("cancel-against-grant", 3, 1_216),
    all("cancelled-head", 262),
    bounded("timeout-against-grant", 3, 3_542),
    all("timed-out-head", 14_247),
    all("waker-replaced", 195),
    bounded("block-and-await", 3, 2_204),
    bounded("upgrade-against-writer", 3, 2_691),
    all("upgrade-waits", 293),
    bounded("two-upgrades", 3, 4_420),
    all("cancelled-upgrade", 5_054),
    all("downgrade", 15),
    bounded("opposite-orders", 3, 524),
    bounded("victim-against-grant", 2, 2_773),
    bounded("victim-against-timeout", 2, 3_587),
    bounded("circle-through-a-queue", 2, 3_109),
    all("try-upgrade", 58),
    all("upgrade-in-no-time", 364),
    all("key-in-two-modes", 54),
    all("without-owner", 148),
    all("keys-in-order", 3_432),
    all("wait-die", 520),
    all("wound-wait", 12_571),
    bounded("wound-against-grant", 3, 8_421),
    all("overtake-thread", 719),
    all("overtake-task", 2_204),
    bounded("overtake-after-spin", 3, 2_126),
    bounded("time-is-up", 3, 597),
    all("upgrader-stays-first", 84),
    bounded("retry-for-group", 3, 1_419),
    all("grant-by-downgrade", 15),
    bounded("retry-against-upgrade", 3, 2_256),
    bounded("cancel-against-wakeup", 3, 846),
    bounded("timeout-against-wakeup", 3, 1_696),
    bounded("overtaker-closes-cycle", 3, 560),
    bounded("overtake-wait-die", 3, 46),
    bounded("overtake-wound-wait", 3, 46),
    bounded("cycle-through-readers", 3, 7_743),
    bounded("cycle-after-grant", 2, 14_299),
    bounded("cycle-behind-leaver", 2, 19_463),
    bounded("upgrades-among-readers", 2, 2_553),
    bounded("two-cancelled-upgrades", 3, 7_306),
];

/// Loom's bounds in the deep profile: none where it finishes within a minute, and otherwise more preemptions.
const LOOM_DEEP: &[(&str, Explored)] = &[
    ("second-look-deep", all("second-look", 112_041)),
    ("cancel-against-grant-deep", all("cancel-against-grant", 228_193)),
    ("timeout-against-grant-deep", all("timeout-against-grant", 598_825)),
    ("block-and-await-deep", all("block-and-await", 185_182)),
    ("upgrade-against-writer-deep", all("upgrade-against-writer", 459_470)),
    ("two-upgrades-deep", bounded("two-upgrades", 4, 66_399)),
    ("opposite-orders-deep", bounded("opposite-orders", 5, 59_469)),
    ("victim-against-grant-deep", bounded("victim-against-grant", 3, 58_971)),
    ("victim-against-timeout-deep", bounded("victim-against-timeout", 3, 53_374)),
    ("circle-through-a-queue-deep", bounded("circle-through-a-queue", 3, 49_239)),
    ("wound-against-grant-deep", bounded("wound-against-grant", 4, 41_851)),
];

/// Defines the adapter for one build of the cases. Each tool has its own package, and so its own copy of their types.
macro_rules! package {
    ($module:ident: $package:ident) => {
        mod $module {
            use super::{Answer, Bug, Counter, LARGEST, LockTable, Mode, Moment, Operation, Policy, as_json, judge};
            use std::sync::Arc;
            use $package::cases::{self, Case, History, Recorder};
            use $package::table;

            pub(super) fn cases() -> impl Iterator<Item = &'static Case> {
                Case::all().chain(Case::crowds())
            }

            /// Returns the hooks that run before and after each run of a case.
            pub(super) fn hooks(
                case: &'static Case,
                count: &Counter,
            ) -> (impl Fn(&Arc<Recorder>) + use<>, impl Fn(&History) + use<>) {
                let before = count.clone();
                let after = count.clone();
                let model = model(case);
                (
                    move |recorder: &Arc<Recorder>| {
                        before.interleaving();
                        let recorder = Arc::clone(recorder);
                        before.watch(move || as_json(recorder.history().moments.iter().map(moment)));
                    },
                    move |history: &History| {
                        if after.history(history) {
                            judge(&model, case.threads, history.moments.iter().map(moment));
                        }
                    },
                )
            }

            /// Returns the model that judges a case.
            pub(super) fn model(case: &Case) -> LockTable {
                let policy = match case.policy {
                    table::Policy::Detect => Policy::Detect,
                    table::Policy::WaitDie => Policy::WaitDie,
                    table::Policy::WoundWait => Policy::WoundWait,
                };
                let eventual = case.fairness != table::Fairness::Strict;
                LockTable { policy, eventual, ..LARGEST }
            }

            /// Returns this package's copy of a bug.
            pub(super) fn planted(bug: Option<Bug>) -> Option<table::Bug> {
                bug.and_then(|bug| Bug::ALL.iter().position(|other| *other == bug)).map(|index| table::Bug::ALL[index])
            }

            fn moment(moment: &cases::Moment) -> Moment {
                match *moment {
                    cases::Moment::Invoked { call, owner, operation } => {
                        Moment::Invoked { call, owner, operation: convert_operation(operation) }
                    }
                    cases::Moment::Responded { call, answer } => {
                        Moment::Responded { call, answer: convert_answer(answer) }
                    }
                }
            }

            fn convert_operation(operation: cases::Operation) -> Operation {
                let mode = |mode: cases::Mode| Mode::ALL[mode as usize];
                match operation {
                    cases::Operation::Acquire(key, wanted) => Operation::Acquire(key.into(), mode(wanted)),
                    cases::Operation::TryAcquire(key, wanted) => Operation::TryAcquire(key.into(), mode(wanted)),
                    cases::Operation::Upgrade(key, wanted) => Operation::Upgrade(key.into(), mode(wanted)),
                    cases::Operation::TryUpgrade(key, wanted) => Operation::TryUpgrade(key.into(), mode(wanted)),
                    cases::Operation::Downgrade(key, wanted) => Operation::Downgrade(key.into(), mode(wanted)),
                    cases::Operation::Release(key) => Operation::Release(key.into()),
                }
            }

            fn convert_answer(answer: cases::Answer) -> Answer {
                match answer {
                    cases::Answer::Done => Answer::Done,
                    cases::Answer::Granted(sequencer) => Answer::Granted(sequencer),
                    cases::Answer::Cancelled => Answer::Cancelled,
                    cases::Answer::Refused(cases::Refused::TimedOut) => Answer::TimedOut,
                    cases::Answer::Refused(cases::Refused::Deadlock) => Answer::Deadlock,
                    cases::Answer::Refused(cases::Refused::Wounded) => Answer::Wounded,
                    cases::Answer::Refused(_) => Answer::Refused,
                }
            }
        }
    };
}

package!(loom: proofmark_loom);
package!(shuttle: proofmark_shuttle);

/// Fails the case if the model does not explain its history. A case with more threads than the model has owners is only
/// checked for linearizability.
fn judge(model: &LockTable, threads: usize, history: impl Iterator<Item = Moment>) {
    let moments: Vec<_> = history.collect();
    if threads > MOST_OWNERS {
        return check_linearizable(&moments).unwrap_or_else(|none| match none {
            NoOrder::Impossible(why) => unexplained(&why),
            NoOrder::Unknown(why) => undecided(&why),
        });
    }

    let calls = calls(&moments, model.eventual);
    if let Err(stuck) = explain(model, &calls) {
        let descriptions = describe_calls(&moments);
        let stuck = &descriptions[stuck.call];
        unexplained(&format!("{}, and the model does not allow this response: {stuck}", descriptions.join("; ")));
    }
}

/// Returns a history in the form in which a child process reports it.
fn as_json(history: impl Iterator<Item = Moment>) -> serde_json::Value {
    serde_json::to_value(history.collect::<Vec<_>>()).unwrap_or_default()
}

/// Returns the cases that loom explores, each with its name, bound and profile.
fn loom_cases() -> impl Iterator<Item = (&'static str, Explored, Profile)> {
    let ci = LOOM.iter().map(|explored| (explored.case, *explored, Profile::Ci));
    ci.chain(LOOM_DEEP.iter().map(|(name, explored)| (*name, *explored, Profile::Deep)))
}

impl Interleavings for Cases {
    fn cases(&self) -> Vec<Case> {
        let loom = loom_cases().filter_map(|(name, explored, profile)| {
            let case = loom::cases().find(|case| case.name == explored.case)?;
            Some(Case {
                name,
                about: case.about,
                threads: case.threads,
                explorer: Explorer::Loom { preemptions: explored.preemptions },
                profile,
                recorded: Some(explored.interleavings),
                limit: Duration::from_mins(3),
            })
        });

        let crowds = proofmark_shuttle::cases::Case::crowds().map(|case| Case {
            name: case.name,
            about: case.about,
            threads: case.threads,
            explorer: Explorer::Shuttle { schedules: SCHEDULES },
            profile: Profile::Ci,
            recorded: None,
            limit: Duration::from_mins(3),
        });

        loom.chain(crowds).collect()
    }

    /// Returns the functions that threads can call on a shared table. The list is read from the table's sources.
    fn functions(&self) -> Vec<&'static str> {
        proofmark_loom::FUNCTIONS.to_vec()
    }

    fn first(&self, mutant: &str) -> &'static [&'static str] {
        let listed = FIRST_CASES.iter().find(|(name, _)| *name == mutant);
        listed.map_or(&[], |(_, cases)| cases)
    }

    fn explore(&self, name: &str, mutant: Option<&str>, count: &Counter) -> Result<(), String> {
        let mut bug = None;
        if let Some(mutant) = mutant {
            let Some(known) = MUTANTS.iter().find(|other| other.name == mutant) else {
                return Err(format!("there is no mutant {mutant}"));
            };
            bug = Some(known.bug);
        }

        if let Some((_, explored, _)) = loom_cases().find(|(other, ..)| *other == name)
            && let Some(case) = loom::cases().find(|case| case.name == explored.case)
        {
            let (before, after) = loom::hooks(case, count);
            proofmark_loom::explore(case, explored.preemptions, loom::planted(bug), before, after);
        } else if let Some(case) = shuttle::cases().find(|case| case.name == name) {
            let (before, after) = shuttle::hooks(case, count);
            proofmark_shuttle::explore(case, SCHEDULES, shuttle::planted(bug), before, after);
        } else {
            return Err(format!("there is no case {name}"));
        }

        proofmark_loom::cases::called().iter().chain(&proofmark_shuttle::cases::called()).for_each(|f| count.called(f));
        Ok(())
    }

    fn beside(&self, name: &str, history: &serde_json::Value) -> Result<AlignedRun, String> {
        let moments = Vec::<Moment>::deserialize(history)
            .map_err(|error| format!("{name} reported an invalid history: {error}"))?;
        let (threads, model) = threads_and_model(name).ok_or(format!("there is no case {name}"))?;
        let (callers, events) = describe_events(&moments);

        if threads > MOST_OWNERS {
            let verdict = match check_linearizable(&moments) {
                Ok(()) => AlignmentVerdict::Ordered,
                Err(NoOrder::Impossible(why)) => AlignmentVerdict::Wrong(why),
                Err(NoOrder::Unknown(why)) => AlignmentVerdict::Undecided(None, why),
            };
            return Ok(unaligned_history(callers, events, verdict));
        }

        Ok(align_history(&model, callers, events, &calls(&moments, model.eventual), |call| {
            other_responses(&moments, call, model.eventual)
        }))
    }
}

/// Returns the number of threads of a case, and the model that judges it.
fn threads_and_model(name: &str) -> Option<(usize, LockTable)> {
    let of_loom = loom_cases().find(|(other, ..)| *other == name).map(|(_, explored, _)| explored.case);
    let case = of_loom.unwrap_or(name);
    shuttle::cases().find(|other| other.name == case).map(|case| (case.threads, shuttle::model(case)))
}

/// For each mutant, the cases that kill it soonest. They run first.
const FIRST_CASES: &[(&str, &[&str])] = &[
    ("barges", &["crowd-wound-wait", "crowd-wait-die", "crowd-of-three-keys"]),
    ("dead-waiter-hides-queue", &["cycle-behind-leaver"]),
    ("compares-with-first-holder", &["crowd-of-three-keys", "crowd"]),
    ("joiner-keeps-generation", &["crowd-of-three-keys", "crowd"]),
    ("leave-forgets-holding", &["two-upgrades"]),
    ("upgrade-queues-last", &["upgrade-against-writer"]),
    ("serves-one", &["cancel-against-grant"]),
    ("rwlock-writer-handoff-starves-readers", &["cancel-against-grant"]),
    ("downgrade-serves-nobody", &["downgrade"]),
    ("leave-serves-nobody", &["cancelled-head"]),
    ("upgrade-ignores-holders", &["two-upgrades", "upgrade-waits"]),
    ("rwlock-upgrade-not-atomic", &["upgrade-against-writer"]),
    ("rwlock-upgradable-deadlock", &["circle-through-a-queue"]),
    ("oldest-is-victim", &["opposite-orders"]),
    ("conversion-keeps-sequencer", &["upgrade-waits"]),
    ("young-waits", &["wait-die"]),
    ("wound-is-ignored", &["wound-wait", "wound-against-grant"]),
    ("notify-permit-lost-on-drop", &["cancel-against-grant"]),
    ("waitqueue-stale-waker", &["timeout-against-grant"]),
    ("grant-ignores-fate", &["cancel-against-grant", "timeout-against-grant"]),
    ("keeps-first-waker", &["waker-replaced"]),
    ("condvar-notify-without-mutex", &["waker-replaced"]),
    ("searches-before-waiting", &["opposite-orders"]),
    ("believes-first-look", &["cancelled-upgrade"]),
    ("unordered-keys", &["keys-in-order"]),
    ("all-heeds-first-mode", &["key-in-two-modes"]),
    ("try-upgrade-keeps-guard", &["try-upgrade"]),
    ("tried-upgrade-stays-queued", &["try-upgrade"]),
    ("shared-anonymous-name", &["without-owner"]),
    ("relaxed-withdrawal", &["timeout-against-grant"]),
    ("unbounded-overtaking", &["time-is-up"]),
    ("overtakes-upgrader", &["upgrader-stays-first"]),
    ("removes-awaited-entry", &["overtake-thread"]),
    ("leave-keeps-wakeup", &["cancel-against-wakeup"]),
    ("retry-keeps-wakeup", &["overtake-thread"]),
    ("overtakes-at-any-age", &["overtake-wait-die"]),
    ("wakes-before-retry-flag", &["overtake-thread"]),
    ("clears-retry-flag-late", &["overtake-thread"]),
    ("reads-retry-flag-early", &["overtake-task"]),
];

/// Number of random interleavings of each case with many threads.
const SCHEDULES: u64 = 100;
