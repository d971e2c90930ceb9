//! The bugs of the code, with the evidence that must catch each. A link that is not listed must miss the bug.

use super::{DETECTS_DEADLOCK, NO_UNUSED_ENTRY, REFINES};
use proofmark_conform::interleave::{ASSERTIONS, HISTORIES, NO_DEADLOCK};
use proofmark_conform::links::{self, CodeMutant, Link};
use proofmark_protocols::locks::table::Bug;

/// The exhaustive refinement check must catch the bug.
const EXPLORED: (Link, &str) = (Link::Refinement, REFINES);
/// A client history must not be linearizable.
const NOT_LINEARIZABLE: (Link, &str) = (Link::ClientHistories, links::LINEARIZABLE);
/// A thread must block for ever in some interleaving.
const BLOCKS: (Link, &str) = (Link::Interleavings, NO_DEADLOCK);
/// The model must refuse the history of some interleaving.
const UNEXPLAINED: (Link, &str) = (Link::Interleavings, HISTORIES);
/// An assertion of a case must fail in some interleaving.
const ASSERTS: (Link, &str) = (Link::Interleavings, ASSERTIONS);

/// Trace validation must report this field of the model's state.
const fn traced(field: &'static str) -> (Link, &'static str) {
    (Link::TraceValidation, field)
}

/// The model-driven tests must report this action.
const fn driven(action: &'static str) -> (Link, &'static str) {
    (Link::ModelDrivenTests, action)
}

pub(super) const MUTANTS: &[CodeMutant<Bug>] = &[
    CodeMutant::new("barges", Bug::Barges)
        .killed_by(&[EXPLORED, traced("holders"), driven("Request"), BLOCKS])
        .lesson("a new request queues behind earlier waiters, or writers starve"),
    CodeMutant::new("compares-with-first-holder", Bug::ComparesWithFirstHolder)
        .killed_by(&[EXPLORED, traced("holders"), NOT_LINEARIZABLE, UNEXPLAINED])
        .at("modes")
        .lesson("a request must be compatible with every holder, not only the first"),
    CodeMutant::new("rwmutex-fetchsub-prev-value", Bug::ServesByPreviousCount)
        .killed_by(&[EXPLORED, traced("holders"), driven("Release"), BLOCKS])
        .lesson("the last holder is recognised by the count after its release (asterinas/asterinas#1303)"),
    CodeMutant::new("downgrade-serves-nobody", Bug::DowngradeServesNobody)
        .killed_by(&[EXPLORED, traced("holders"), driven("Downgrade"), BLOCKS])
        .lesson("a downgrade grants the waiters that are compatible with the weaker mode"),
    CodeMutant::new("leave-serves-nobody", Bug::LeaveServesNobody)
        .killed_by(&[EXPLORED, traced("waiters"), driven("Cancel"), BLOCKS])
        .lesson("a waiter that gives up may unblock the waiters behind it"),
    CodeMutant::new("serves-one", Bug::ServesOne)
        .killed_by(&[EXPLORED, traced("holders"), driven("Release"), BLOCKS])
        .lesson("all readers at the head of the queue are granted together"),
    CodeMutant::new("upgrade-ignores-holders", Bug::UpgradeIgnoresHolders)
        .killed_by(&[EXPLORED, traced("holders"), driven("Upgrade"), NOT_LINEARIZABLE, UNEXPLAINED])
        .lesson("an upgrade waits for the other holders that conflict with the new mode"),
    CodeMutant::new("upgrade-queues-last", Bug::UpgradeQueuesLast)
        .killed_by(&[EXPLORED, traced("waiters"), driven("Upgrade"), UNEXPLAINED])
        .lesson("an upgrade queues before new requests, since those may be waiting for the upgrader"),
    CodeMutant::new("rwlock-upgrade-not-atomic", Bug::UpgradeReleasesFirst)
        .killed_by(&[EXPLORED, traced("holders"), driven("Upgrade"), NOT_LINEARIZABLE, UNEXPLAINED])
        .lesson("an upgrade that releases first lets a writer in between (awslabs/shuttle#351)"),
    CodeMutant::new("leave-forgets-holding", Bug::LeaveForgetsHolding)
        .killed_by(&[EXPLORED, traced("holders"), driven("Cancel"), NOT_LINEARIZABLE, UNEXPLAINED])
        .lesson("an owner that cancels its upgrade still holds the key in the old mode"),
    CodeMutant::new("rwlock-upgradable-deadlock", Bug::QueueBlocksNobody)
        .killed_by(&[(Link::Refinement, DETECTS_DEADLOCK), driven("Victim"), BLOCKS])
        .lesson("a waiter also waits for the waiters ahead of it in the queue (Amanieu/parking_lot#101)"),
    CodeMutant::new("oldest-is-victim", Bug::OldestIsVictim)
        .killed_by(&[EXPLORED, traced("waiters"), driven("Victim"), ASSERTS])
        .lesson("the youngest owner of a deadlock is the victim, so that the oldest makes progress"),
    CodeMutant::new("joiner-keeps-generation", Bug::JoinerKeepsGeneration)
        .killed_by(&[EXPLORED, traced("holders"), NOT_LINEARIZABLE, traced("last"), UNEXPLAINED])
        .at("modes")
        .lesson("a holder that conflicts with a former one needs a new generation, to fence its late writes"),
    CodeMutant::new("conversion-keeps-sequencer", Bug::ConversionKeepsSequencer)
        .killed_by(&[EXPLORED, traced("holders"), NOT_LINEARIZABLE, ASSERTS])
        .lesson("an upgrade or a downgrade gets its sequencer by the same rule as a new grant"),
    CodeMutant::new("keeps-unused", Bug::KeepsUnused)
        .killed_by(&[(Link::Refinement, NO_UNUSED_ENTRY), ASSERTS])
        .lesson("an entry is removed when its key has no holders or waiters, or memory leaks"),
    // These bugs need threads, so only the check of interleavings finds them.
    CodeMutant::new("rwlock-writer-handoff-starves-readers", Bug::ServeEndsAtDeadWaiter)
        .killed_by(&[BLOCKS])
        .lesson("a release skips waiters that have given up, and grants the next (microsoft/litebox#809)"),
    CodeMutant::new("young-waits", Bug::YoungWaits)
        .killed_by(&[ASSERTS])
        .lesson("under wait-die, an older owner waits and a younger one is refused"),
    CodeMutant::new("wound-is-ignored", Bug::WoundIsIgnored)
        .killed_by(&[BLOCKS])
        .lesson("a wounded owner must not wait for further keys, or it can deadlock"),
    CodeMutant::new("wakes-before-grant", Bug::WakesBeforeGrant)
        .killed_by(&[BLOCKS])
        .lesson("the grant is stored before the wakeup, or the waiter sees none and sleeps again"),
    CodeMutant::new("grant-ignores-fate", Bug::GrantIgnoresFate)
        .killed_by(&[ASSERTS])
        .lesson("a wait ends only once, so a grant must fail after a timeout or a cancellation"),
    CodeMutant::new("notify-permit-lost-on-drop", Bug::CancelLosesGrant)
        .killed_by(&[ASSERTS])
        .lesson("a request that is cancelled after its grant must release the key (tokio-rs/tokio#3652)"),
    CodeMutant::new("waitqueue-stale-waker", Bug::TimedOutStaysQueued)
        .killed_by(&[ASSERTS])
        .lesson("a waiter that times out leaves the queue, or a grant is lost (asterinas/asterinas#1261)"),
    CodeMutant::new("keeps-first-waker", Bug::KeepsFirstWaker)
        .killed_by(&[BLOCKS])
        .lesson("a future is woken by the waker of its last poll"),
    CodeMutant::new("condvar-notify-without-mutex", Bug::LooksBeforeRegistering)
        .killed_by(&[BLOCKS])
        .lesson("a future checks for its grant again after it registers its waker (tokio-rs/tokio#2134)"),
    CodeMutant::new("parks-once", Bug::ParksOnce)
        .killed_by(&[ASSERTS])
        .lesson("a thread can wake up spuriously, so it parks in a loop"),
    CodeMutant::new("inserts-blindly", Bug::InsertsBlindly)
        .killed_by(&[ASSERTS])
        .lesson("a lookup without the latch must be repeated under it before an entry is inserted"),
    CodeMutant::new("searches-before-waiting", Bug::SearchesBeforeWaiting)
        .killed_by(&[BLOCKS])
        .lesson("a waiter publishes its wait before it searches, or two owners can both miss their deadlock"),
    CodeMutant::new("believes-first-look", Bug::BelievesFirstLook)
        .killed_by(&[UNEXPLAINED])
        .lesson("a cycle that is read one wait at a time must be confirmed, since it may never have existed"),
    CodeMutant::new("unordered-keys", Bug::UnorderedKeys)
        .killed_by(&[ASSERTS])
        .lesson("owners acquire several keys in one global order, which prevents deadlocks"),
    CodeMutant::new("dead-waiter-hides-queue", Bug::NamesLastWaiterOnly)
        .killed_by(&[BLOCKS])
        .lesson("a waiter that has given up but is still queued must not hide the waiters ahead of it"),
    CodeMutant::new("all-heeds-first-mode", Bug::HeedsFirstMode)
        .killed_by(&[ASSERTS])
        .lesson("a key that is named twice is locked in a mode as strong as both"),
    CodeMutant::new("try-upgrade-keeps-guard", Bug::TryUpgradeKeepsGuard)
        .killed_by(&[ASSERTS])
        .lesson("`try_upgrade` updates the guard, since one with an old sequencer releases nothing"),
    CodeMutant::new("tried-upgrade-stays-queued", Bug::TriedUpgradeStaysQueued)
        .killed_by(&[BLOCKS])
        .lesson("a refused `try_upgrade` leaves nothing in the queue"),
    CodeMutant::new("shared-anonymous-name", Bug::SharedAnonymousName)
        .killed_by(&[ASSERTS])
        .lesson("each caller without an owner needs an identity of its own"),
    CodeMutant::new("rwlock-wrong-memory-order", Bug::RelaxedGrant)
        .killed_by(&[ASSERTS])
        .lesson("a grant publishes what the last holder wrote (Amanieu/parking_lot#323)"),
    CodeMutant::new("relaxed-look", Bug::RelaxedLook)
        .killed_by(&[ASSERTS])
        .lesson("a waiter loads its grant with acquire ordering, to see the last holder's writes"),
    CodeMutant::new("relaxed-withdrawal", Bug::RelaxedWithdrawal)
        .killed_by(&[ASSERTS])
        .lesson("a waiter that is granted the key as it gives up also needs acquire ordering"),
    // These bugs need eventual fairness, which the model-driven tests do not use by default.
    CodeMutant::new("unbounded-overtaking", Bug::OvertakesWithoutBound)
        .killed_by(&[EXPLORED, traced("holders"), ASSERTS])
        .at("eventual")
        .lesson("a request queues behind a waiter whose time is up, even if the key is free"),
    CodeMutant::new("overtakes-upgrader", Bug::OvertakesUpgrader)
        .killed_by(&[EXPLORED, traced("holders"), ASSERTS])
        .at("eventual")
        .lesson("no new holder joins while an upgrade waits"),
    CodeMutant::new("removes-awaited-entry", Bug::RemovesAwaitedEntry)
        .killed_by(&[EXPLORED, traced("holders"), BLOCKS])
        .at("eventual")
        .lesson("with eventual fairness, a key without holders may still have waiters"),
    CodeMutant::new("leave-keeps-wakeup", Bug::LeaveKeepsWakeup)
        .killed_by(&[EXPLORED, traced("woken"), BLOCKS])
        .at("eventual")
        .lesson("a woken waiter that gives up must wake the next"),
    // A retry that changes nothing is a stuttering step, which refinement and trace validation allow.
    CodeMutant::new("retry-keeps-wakeup", Bug::RetryKeepsWakeup)
        .killed_by(&[BLOCKS])
        .at("eventual")
        .lesson("a waiter whose retry fails must be woken again later"),
    CodeMutant::new("overtakes-at-any-age", Bug::OvertakesAtAnyAge)
        .killed_by(&[BLOCKS])
        .at("eventual")
        .lesson("overtaking adds waits, which must also obey wait-die or wound-wait"),
    CodeMutant::new("wakes-before-retry-flag", Bug::WakesBeforeRetryFlag)
        .killed_by(&[BLOCKS])
        .at("eventual")
        .lesson("the wakeup publishes the retry flag, so the flag is set first"),
    CodeMutant::new("clears-retry-flag-late", Bug::ClearsRetryFlagLate)
        .killed_by(&[BLOCKS])
        .at("eventual")
        .lesson("the latch orders the writes of the retry flag; a later write erases the next wakeup"),
    CodeMutant::new("reads-retry-flag-early", Bug::ReadsRetryFlagEarly)
        .killed_by(&[BLOCKS])
        .at("eventual")
        .lesson("a future registers its waker before it reads the retry flag, or it misses a wakeup in between"),
];
