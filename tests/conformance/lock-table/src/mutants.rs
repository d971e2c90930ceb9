//! The bugs of the entry machine, and what each link must say of them. A link that is not named must miss the bug.

use super::{FOUND, REFINES, UNUSED};
use proofmark_conform::interleave::{ASSERTIONS, HISTORIES, NO_DEADLOCK};
use proofmark_conform::links::{self, CodeMutant, Link};
use proofmark_protocols::locks::table::Bug;

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("barges", Bug::Barges)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L3, "Request"), (Link::L6, NO_DEADLOCK)])
        .lesson("who comes later waits behind who waits, or writers starve"),
    CodeMutant::new("compares-with-first-holder", Bug::ComparesWithFirstHolder)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L6, HISTORIES),
        ])
        .at("modes")
        .lesson("a mode is compatible with a group when it is with each of it"),
    CodeMutant::new("rwmutex-fetchsub-prev-value", Bug::ServesByPreviousCount)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L3, "Release"), (Link::L6, NO_DEADLOCK)])
        .lesson("the last to leave is told by the count after it, not before (asterinas/asterinas#1303)"),
    CodeMutant::new("downgrade-serves-nobody", Bug::DowngradeServesNobody)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L3, "Downgrade"), (Link::L6, NO_DEADLOCK)])
        .lesson("whatever makes room serves who waits for it"),
    CodeMutant::new("leave-serves-nobody", Bug::LeaveServesNobody)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "waiters"), (Link::L3, "Cancel"), (Link::L6, NO_DEADLOCK)])
        .lesson("who gives up may be what others waited behind"),
    CodeMutant::new("serves-one", Bug::ServesOne)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L3, "Release"), (Link::L6, NO_DEADLOCK)])
        .lesson("readers are granted as a group"),
    CodeMutant::new("upgrade-ignores-holders", Bug::UpgradeIgnoresHolders)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L3, "Upgrade"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L6, HISTORIES),
        ])
        .lesson("to hold a key already is no reason to hold it alone"),
    CodeMutant::new("upgrade-queues-last", Bug::UpgradeQueuesLast)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "waiters"), (Link::L3, "Upgrade"), (Link::L6, HISTORIES)])
        .lesson("who waits behind who waits for it waits for ever"),
    CodeMutant::new("rwlock-upgrade-not-atomic", Bug::UpgradeReleasesFirst)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L3, "Upgrade"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L6, HISTORIES),
        ])
        .lesson("an upgrade that releases first lets a writer in between (awslabs/shuttle#351)"),
    CodeMutant::new("leave-forgets-holding", Bug::LeaveForgetsHolding)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L3, "Cancel"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L6, HISTORIES),
        ])
        .lesson("who no longer waits to be upgraded holds what it held"),
    CodeMutant::new("rwlock-upgradable-deadlock", Bug::QueueBlocksNobody)
        .killed_by(&[(Link::L1, FOUND), (Link::L3, "Victim"), (Link::L6, NO_DEADLOCK)])
        .lesson("who waits waits for those before it, too (Amanieu/parking_lot#101)"),
    CodeMutant::new("oldest-is-victim", Bug::OldestIsVictim)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "waiters"), (Link::L3, "Victim"), (Link::L6, ASSERTIONS)])
        .lesson("the youngest leaves, so that somebody gets older"),
    CodeMutant::new("joiner-keeps-generation", Bug::JoinerKeepsGeneration)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L2, "last"),
            (Link::L6, HISTORIES),
        ])
        .at("modes")
        .lesson("who has gone may still write: a joiner that conflicts with it must be told from it"),
    CodeMutant::new("conversion-keeps-sequencer", Bug::ConversionKeepsSequencer)
        .killed_by(&[
            (Link::L1, REFINES),
            (Link::L2, "holders"),
            (Link::L5, links::LINEARIZABLE),
            (Link::L6, ASSERTIONS),
        ])
        .lesson("what was held in a weaker mode is another holding"),
    CodeMutant::new("keeps-unused", Bug::KeepsUnused)
        .killed_by(&[(Link::L1, UNUSED), (Link::L6, ASSERTIONS)])
        .lesson("an entry for every key that was ever locked is a leak"),
    // These bugs need threads, so only the check of interleavings finds them.
    CodeMutant::new("rwlock-writer-handoff-starves-readers", Bug::ServeEndsAtDeadWaiter)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("to hand over to nobody is not to have handed over (microsoft/litebox#809)"),
    CodeMutant::new("young-waits", Bug::YoungWaits)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("wait-die is fair to the old: they are refused by nobody"),
    CodeMutant::new("wound-is-ignored", Bug::WoundIsIgnored)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("who is wounded and asks on closes the circle"),
    CodeMutant::new("wakes-before-grant", Bug::WakesBeforeGrant)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("who is woken before its fate is decided goes to sleep again"),
    CodeMutant::new("grant-ignores-fate", Bug::GrantIgnoresFate)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("a fate is decided once, by whoever comes first"),
    CodeMutant::new("notify-permit-lost-on-drop", Bug::CancelLosesGrant)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("who goes with a grant on its way gives it back (tokio-rs/tokio#3652)"),
    CodeMutant::new("waitqueue-stale-waker", Bug::TimedOutStaysQueued).killed_by(&[(Link::L6, ASSERTIONS)]).lesson(
        "who gives up takes itself out of the queue, or the next grant goes to nobody (asterinas/asterinas#1261)",
    ),
    CodeMutant::new("keeps-first-waker", Bug::KeepsFirstWaker)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("a future is woken by the waker of its last poll"),
    CodeMutant::new("condvar-notify-without-mutex", Bug::LooksBeforeRegistering)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("who looks, and then says how to be woken, misses what happens in between (tokio-rs/tokio#2134)"),
    CodeMutant::new("parks-once", Bug::ParksOnce)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("a thread may be unparked by nobody"),
    CodeMutant::new("inserts-blindly", Bug::InsertsBlindly)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("what was looked at without the latch is looked at again"),
    CodeMutant::new("searches-before-waiting", Bug::SearchesBeforeWaiting)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("of two that close a circle, one must see the other"),
    CodeMutant::new("believes-first-look", Bug::BelievesFirstLook)
        .killed_by(&[(Link::L6, HISTORIES)])
        .lesson("what was seen piece by piece need never have been"),
    CodeMutant::new("unordered-keys", Bug::UnorderedKeys)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("one order for all owners leaves no circle"),
    CodeMutant::new("dead-waiter-hides-queue", Bug::NamesLastWaiterOnly)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("a waiter that gives up leaves the queue later, and until then must not hide those before it"),
    CodeMutant::new("all-heeds-first-mode", Bug::HeedsFirstMode)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("a key that is named twice is locked in a mode as strong as both"),
    CodeMutant::new("try-upgrade-keeps-guard", Bug::TryUpgradeKeepsGuard)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("a guard with an old sequencer releases nothing"),
    CodeMutant::new("tried-upgrade-stays-queued", Bug::TriedUpgradeStaysQueued)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .lesson("a try that is refused leaves nothing in the queue"),
    CodeMutant::new("shared-anonymous-name", Bug::SharedAnonymousName)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("callers without an owner are told apart all the same"),
    CodeMutant::new("rwlock-wrong-memory-order", Bug::RelaxedGrant)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("a grant publishes what the last holder wrote (Amanieu/parking_lot#323)"),
    CodeMutant::new("relaxed-look", Bug::RelaxedLook)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("who is granted sees what the last holder wrote"),
    CodeMutant::new("relaxed-withdrawal", Bug::RelaxedWithdrawal)
        .killed_by(&[(Link::L6, ASSERTIONS)])
        .lesson("who gives up and was granted sees what the last holder wrote"),
    // Of eventual fairness, which model-driven testing does not drive by default.
    CodeMutant::new("unbounded-overtaking", Bug::OvertakesWithoutBound)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L6, ASSERTIONS)])
        .at("eventual")
        .lesson("a request queues behind a waiter whose time is up, even if the key is free"),
    CodeMutant::new("overtakes-upgrader", Bug::OvertakesUpgrader)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L6, ASSERTIONS)])
        .at("eventual")
        .lesson("no new holder joins while an upgrade waits"),
    CodeMutant::new("removes-awaited-entry", Bug::RemovesAwaitedEntry)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "holders"), (Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("with eventual fairness, a key without holders may still have waiters"),
    CodeMutant::new("leave-keeps-wakeup", Bug::LeaveKeepsWakeup)
        .killed_by(&[(Link::L1, REFINES), (Link::L2, "woken"), (Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("a woken waiter that gives up must wake the next"),
    // A retry that changes nothing is a stuttering step, which refinement and trace validation allow.
    CodeMutant::new("retry-keeps-wakeup", Bug::RetryKeepsWakeup)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("a waiter that was woken in vain must be woken again"),
    CodeMutant::new("overtakes-at-any-age", Bug::OvertakesAtAnyAge)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("overtaking adds waits, which must follow the order of age too"),
    CodeMutant::new("wakes-before-retry-flag", Bug::WakesBeforeRetryFlag)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("the wakeup publishes the retry flag, so the flag is set first"),
    CodeMutant::new("clears-retry-flag-late", Bug::ClearsRetryFlagLate)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("the latch orders the writes of the retry flag; a later write erases the next wakeup"),
    CodeMutant::new("reads-retry-flag-early", Bug::ReadsRetryFlagEarly)
        .killed_by(&[(Link::L6, NO_DEADLOCK)])
        .at("eventual")
        .lesson("a future registers its waker before it reads the retry flag, or it misses a wakeup in between"),
];
