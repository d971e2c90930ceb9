//! The lock table's bugs and mutants, and its bounds.

use super::properties::{
    CANCEL_HAS_NO_EFFECT, CHANGES_ONLY_BY_CONVERSION, CYCLE_GONE, DEADLOCK_HAS_VICTIM, DEADLOCK_HAS_WOUNDED,
    FAILED_TRY_HAS_NO_EFFECT, IDLE_OWNER_NOT_WOUNDED, LIVENESS, NOTIFIED_OWNER_HOLDS, RESPONSES_ARE_CORRECT,
    SEQUENCERS_INCREASE, STAYS_WOUNDED, WAITER_ENDS,
};
use super::{Guard, LockTable, Mode, Policy};
use proofmark_model_parts::declare::{choice, number};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
    /// An owner that cancels forgets the grant in flight.
    CancelDropsGrant,
    /// An owner that is granted the lock at once stays in the queue.
    StaleWaiter,
    /// An upgrade is a release and a request.
    UpgradeReleases,
    /// The waits-for graph omits the waiters ahead in the queue.
    QueueNotInGraph,
    /// The key is not served after a release in mode U.
    UpdateReleaseKeepsQuiet,
    /// After a release in mode X, the key is served only if the first waiter wants X.
    WritersWakeWriters,
    /// An owner learns of its grant only if no older owner waits, as if one task polled their futures in order.
    PollsInOrder,
    /// The waits-for graph omits the waits of upgraders.
    UpgradersNotInGraph,
    /// An upgrade waits for the upgrader's own holding too.
    UpgradeWaitsForItself,
    /// One waiter is served, and not those behind it that are compatible.
    ServesOne,
    /// A request waits for a free key, since it saw the key before the last release.
    DecidesOnStale,
    /// A request that is compatible with the holders is granted despite waiters.
    Barges,
    /// An upgrade to X is granted though others hold the key.
    UpgradeShares,
    /// An upgrader joins the end of the queue.
    UpgradeQueues,
    /// No waiter is granted the lock when another leaves the queue.
    LeavesQuietly,
    /// An owner that leaves stays in the queue.
    StaysQueued,
    /// An owner that leaves loses the lock that it was about to upgrade.
    LeavesHoldingBehind,
    /// A downgrade serves nobody.
    DowngradeKeepsQuiet,
    /// Everyone on the cycle is a victim.
    AllAreVictims,
    /// An owner that waits for another along two paths is taken to be deadlocked.
    TwoWaysAreACycle,
    /// The first waiter that is compatible is served, wherever it waits.
    ServesAny,
    /// A try that cannot be granted joins the queue.
    TryStays,
    /// A release ends all holdings of the key.
    ReleasesAll,
    /// A release ends any owner's hold on the key.
    ReleaseCounts,
    /// An owner that joins other holders gets their generation.
    JoinerKeepsGeneration,
    /// A conversion keeps the holding's sequencer.
    ConversionKeepsSequencer,
    /// The generation is lost with the key's entry.
    EntryForgets,
    /// Wait-die and wound-wait look at the holders alone.
    LooksAtHolders,
    /// Wounds do not heal.
    NeverHeals,
    /// Wounds heal when their owner waits for nothing.
    HealsTooSoon,
    /// An upgrader that has waited is told that it has the stronger mode, and keeps the weaker one.
    UpgradeInName,
    /// A request overtakes a waiter whose time is up.
    OvertakesWithoutBound,
    /// A request overtakes a waiting upgrade.
    OvertakesUpgrader,
    /// A request overtakes waiters that the policy would not let wait for it.
    OvertakesAtAnyAge,
    /// A woken waiter that leaves does not pass the wakeup on.
    LeaveKeepsWakeup,
    /// All modes conflict with each other.
    NeverShares,
}

impl Catalogued for LockTable {
    type Bug = Bug;

    const NAME: &'static str = "lock-table";
    const ABOUT: &'static str = "The lock table of one process (Gray and Reuter, Transaction Processing, section 7.8; \
                                 Rosenkrantz, Stearns and Lewis, TODS 1978): five modes, queues, conversion, \
                                 cancellation, and deadlock detection or prevention.";
    const STEPPING: &'static str = "keys=3";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("notify-permit-lost-on-drop", Bug::CancelDropsGrant)
            .killed_by("a grant is never lost")
            .lesson("a waiter that cancels must pass on a grant that it has not seen yet (tokio-rs/tokio#3652)"),
        Mutant::new("waitqueue-stale-waker", Bug::StaleWaiter).killed_by("no lost wakeup").lesson(
            "an owner takes the lock but stays queued, where it would absorb a wakeup (asterinas/asterinas#1261)",
        ),
        Mutant::new("rwlock-upgrade-not-atomic", Bug::UpgradeReleases)
            .killed_by("upgrade is atomic")
            .at("upgrade")
            .lesson("an upgrade that first releases lets a writer in between (awslabs/shuttle#351)"),
        Mutant::new("rwlock-upgradable-deadlock", Bug::QueueNotInGraph)
            .killed_by(CYCLE_GONE[1])
            .at("upgradable-readers")
            .lesson(
                "a reader blocks behind a waiting upgradable reader, and nothing detects the deadlock \
                 (Amanieu/parking_lot#101)",
            ),
        Mutant::new("rwmutex-fetchsub-prev-value", Bug::UpdateReleaseKeepsQuiet)
            .killed_by("the head of the queue is incompatible")
            .at("upgrade")
            .lesson("every release must serve the queue, also that of an upgradable reader (asterinas/asterinas#1303)"),
        Mutant::new("rwlock-writer-handoff-starves-readers", Bug::WritersWakeWriters)
            .killed_by(WAITER_ENDS[0])
            .lesson("a writer's release must also wake waiting readers (microsoft/litebox#809)"),
        Mutant::new("condvar-notify-without-mutex", Bug::DecidesOnStale)
            .killed_by("the head of the queue is incompatible")
            .lesson("an owner acts on an outdated check, and sleeps although the lock is free (tokio-rs/tokio#2134)"),
        Mutant::new("asynclock-fixed-poll-order-hang", Bug::PollsInOrder).killed_by(WAITER_ENDS[0]).lesson(
            "a task polls only its first future, which waits for the lock of its second (smol-rs/async-lock#91)",
        ),
        Mutant::new("barging", Bug::Barges)
            .killed_by(WAITER_ENDS[0])
            .lesson("readers that overtake a waiting writer starve it (asomers/futures-locks#34)"),
        Mutant::new("upgrade-shares", Bug::UpgradeShares)
            .killed_by("compatible modes only")
            .lesson("an upgrade to X must wait until the other holders have released (vesoft-inc/nebula#622)"),
        Mutant::new("upgrade-waits-for-itself", Bug::UpgradeWaitsForItself)
            .killed_by("a released lock is freed")
            .at("upgrade")
            .lesson("an upgrade waits for the other readers, not for its own holding"),
        Mutant::new("upgrade-queues", Bug::UpgradeQueues).killed_by("upgraders come first").lesson(
            "an upgrader at the end of the queue waits for owners that wait for it (cockroachdb/cockroach#110435)",
        ),
        Mutant::new("missed-removal", Bug::StaysQueued)
            .killed_by(CANCEL_HAS_NO_EFFECT)
            .lesson("a cancelled waiter that stays queued is granted a lock that nobody releases (vert-x3/issues#537)"),
        Mutant::new("leaves-quietly", Bug::LeavesQuietly)
            .killed_by("the head of the queue is incompatible")
            .lesson("when the first waiter leaves, the waiters behind it must be served (embassy-rs/embassy#6964)"),
        Mutant::new("cancelled-upgrade-loses-holding", Bug::LeavesHoldingBehind)
            .killed_by("only the owner releases")
            .lesson("an owner that cancels an upgrade keeps its previous lock"),
        Mutant::new("downgrade-keeps-quiet", Bug::DowngradeKeepsQuiet)
            .killed_by("the head of the queue is incompatible")
            .lesson("a downgrade must serve the waiters that the weaker mode admits (stratis-storage/stratisd#3898)"),
        Mutant::new("all-are-victims", Bug::AllAreVictims).killed_by("a victim was on a cycle").lesson(
            "an older owner on a cycle aborts too, although the youngest is enough (matrixorigin/matrixone#27300)",
        ),
        Mutant::new("two-ways-are-a-cycle", Bug::TwoWaysAreACycle)
            .killed_by("a victim was on a cycle")
            .lesson("two paths to the same holder are mistaken for a deadlock (matrixorigin/matrixone#26302)"),
        Mutant::new("upgraders-not-in-graph", Bug::UpgradersNotInGraph)
            .killed_by(DEADLOCK_HAS_VICTIM)
            .lesson("two readers that upgrade wait for one another (cockroachdb/cockroach#119671)"),
        Mutant::new("serves-one", Bug::ServesOne).killed_by("the head of the queue is incompatible").lesson(
            "a release must serve all compatible waiters at the front, not only the first (smol-rs/async-lock#18)",
        ),
        Mutant::new("serves-any", Bug::ServesAny)
            .killed_by("no one barges past the queue")
            .lesson("a later waiter that is compatible overtakes the head of the queue (buildbot/buildbot#479)"),
        Mutant::new("try-stays", Bug::TryStays)
            .killed_by(FAILED_TRY_HAS_NO_EFFECT)
            .lesson("a try that fails must not stay in the queue (lunarmodules/copas#202)"),
        Mutant::new("stranger-releases", Bug::ReleasesAll)
            .killed_by("only the owner releases")
            .lesson("a release ends only its owner's holding"),
        Mutant::new("double-release", Bug::ReleaseCounts).killed_by("release is idempotent").lesson(
            "an owner that holds nothing, as after its first release, frees another's lock \
                 (errorception/redis-lock#38)",
        ),
        Mutant::new("joiner-keeps-generation", Bug::JoinerKeepsGeneration)
            .killed_by(SEQUENCERS_INCREASE)
            .at("generations")
            .lesson("a new holder needs a new generation if it conflicts with an earlier holder in this one"),
        Mutant::new("conversion-keeps-sequencer", Bug::ConversionKeepsSequencer)
            .killed_by(SEQUENCERS_INCREASE)
            .at("generations")
            .lesson("a writer that downgrades begins a new holding, which needs a new sequencer"),
        Mutant::new("entry-forgets", Bug::EntryForgets)
            .killed_by(SEQUENCERS_INCREASE)
            .at("generations")
            .lesson("a key's generation must survive the removal of its entry"),
        Mutant::new("wait-die-looks-at-holders", Bug::LooksAtHolders)
            .killed_by("no cycle of waits")
            .at("wait-die")
            .lesson("wait-die must also compare ages with the waiters ahead in the queue"),
        Mutant::new("wound-wait-looks-at-holders", Bug::LooksAtHolders)
            .killed_by(DEADLOCK_HAS_WOUNDED)
            .at("wound-wait")
            .lesson("wound-wait must also wound the younger waiters ahead in the queue"),
        Mutant::new("never-heals", Bug::NeverHeals)
            .killed_by(IDLE_OWNER_NOT_WOUNDED)
            .at("wound-wait")
            .lesson("a wounded owner that has released everything must be able to start again"),
        Mutant::new("heals-too-soon", Bug::HealsTooSoon)
            .killed_by(STAYS_WOUNDED)
            .at("wound-wait")
            .lesson("a wounded owner must release all its locks before it starts again"),
        Mutant::new("upgrade-in-name", Bug::UpgradeInName)
            .killed_by(RESPONSES_ARE_CORRECT)
            .lesson("an upgrader that is told that it may write holds the lock in that mode"),
        Mutant::new("refuses-requests", Bug::Never(Guard::NotHeld))
            .killed_by("can hold")
            .lesson("a table that grants nothing satisfies every safety property"),
        Mutant::new("refuses-to-wait", Bug::Never(Guard::OldEnough))
            .killed_by("can be granted after a wait")
            .lesson("a table that refuses each conflicting request has no deadlocks, and no use for its queue"),
        Mutant::new("refuses-to-share", Bug::NeverShares)
            .killed_by("can share")
            .lesson("a table that treats all modes as exclusive is only a mutex"),
        Mutant::new("drop-nothing-asked", Bug::Drop(Guard::NothingAsked))
            .killed_by("no lost wakeup")
            .lesson("an owner with two pending requests misses one of the grants"),
        Mutant::new("drop-not-wounded", Bug::Drop(Guard::NotWounded))
            .killed_by(STAYS_WOUNDED)
            .at("wound-wait")
            .lesson("a wounded owner must not request more locks"),
        Mutant::new("drop-not-held", Bug::Drop(Guard::NotHeld))
            .killed_by(CHANGES_ONLY_BY_CONVERSION)
            .at("modes")
            .lesson("a holder changes its mode only by an upgrade or a downgrade"),
        Mutant::new("drop-old-enough", Bug::Drop(Guard::OldEnough))
            .killed_by("no cycle of waits")
            .at("wait-die")
            .lesson("under wait-die, a younger owner that waits can close a cycle"),
        Mutant::new("drop-grantable", Bug::Drop(Guard::Grantable))
            .killed_by("compatible modes only")
            .lesson("a try must fail if it conflicts with a holder"),
        Mutant::new("drop-held-to-upgrade", Bug::Drop(Guard::HeldToUpgrade))
            .killed_by("no one barges past the queue")
            .lesson("only a holder may upgrade, since an upgrade goes ahead of the queue"),
        Mutant::new("drop-stronger", Bug::Drop(Guard::Stronger))
            .killed_by("the head of the queue is incompatible")
            .lesson("an upgrade to a weaker mode would not serve the waiters that it admits"),
        Mutant::new("drop-held-to-downgrade", Bug::Drop(Guard::HeldToDowngrade))
            .killed_by("compatible modes only")
            .lesson("only a holder may downgrade, since a downgrade is granted without a check"),
        Mutant::new("drop-weaker", Bug::Drop(Guard::Weaker))
            .killed_by("compatible modes only")
            .lesson("only a weaker mode can be granted without a check"),
        Mutant::new("drop-settled-to-downgrade", Bug::Drop(Guard::SettledToDowngrade))
            .killed_by("upgrade is atomic")
            .at("modes")
            .lesson("an owner must not downgrade a lock while it waits to upgrade it"),
        Mutant::new("drop-settled-to-release", Bug::Drop(Guard::SettledToRelease))
            .killed_by("upgrade is atomic")
            .lesson("an owner must not release a lock while it waits to upgrade it"),
        Mutant::new("drop-on-its-way", Bug::Drop(Guard::OnItsWay))
            .killed_by(NOTIFIED_OWNER_HOLDS)
            .lesson("an owner takes a spurious wakeup for a grant (dimagi/formplayer#187)"),
        Mutant::new("drop-still-waiting", Bug::Drop(Guard::StillWaiting))
            .killed_by("a grant is never lost")
            .lesson("a timeout after the grant must not discard the lock (StarRocks/starrocks#54125)"),
        Mutant::new("drop-youngest-on-a-cycle", Bug::Drop(Guard::YoungestOnACycle))
            .killed_by("a victim was on a cycle")
            .lesson("only the youngest owner on a cycle of waits may be the victim"),
        Mutant::new("drop-wounded-waiter", Bug::Drop(Guard::WoundedWaiter))
            .killed_by("a victim was wounded")
            .at("wound-wait")
            .lesson("under wound-wait, only a wounded waiter has to leave"),
        Mutant::new("unbounded-overtaking", Bug::OvertakesWithoutBound)
            .killed_by(WAITER_ENDS[0])
            .at("eventual")
            .lesson("without a limit, running owners take the key before every retry of a waiter"),
        Mutant::new("overtakes-due-waiter", Bug::OvertakesWithoutBound)
            .killed_by("no one barges past the queue")
            .at("eventual")
            .lesson("a request queues behind a waiter whose time is up, even if the key is free"),
        Mutant::new("overtakes-upgrader", Bug::OvertakesUpgrader)
            .killed_by("upgrade is atomic")
            .at("eventual-four")
            .lesson("no new holder joins while an upgrade waits"),
        Mutant::new("wait-die-overtakes-at-any-age", Bug::OvertakesAtAnyAge)
            .killed_by("no cycle of waits")
            .at("eventual-wait-die")
            .lesson("an overtaken waiter waits for the new holder, so that one must be younger"),
        Mutant::new("wound-wait-overtakes-at-any-age", Bug::OvertakesAtAnyAge)
            .killed_by(DEADLOCK_HAS_WOUNDED)
            .at("eventual-wound-wait")
            .lesson("an overtaken waiter has not wounded the new holder, so that one must be older"),
        Mutant::new("leave-keeps-wakeup", Bug::LeaveKeepsWakeup)
            .killed_by("the head of the queue is incompatible")
            .at("eventual")
            .lesson("a woken waiter that gives up must wake the next"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("owners", 1, 4, "how many owners there are"),
            number("keys", 1, 3, "how many keys there are"),
            choice("policy", &["detect", "wait-die", "wound-wait"], "the policy against deadlocks"),
            choice("modes", &["X", "S-X", "S-U-X", "all", "S-U", "X-U"], "the modes that are asked for"),
            number(
                "generations",
                0,
                14,
                "how many generations a key may have; 0 leaves sequencers out and lets behaviours be endless",
            ),
            choice(
                "fairness",
                &["strict", "eventual"],
                "whether a request may overtake waiters until their time is up",
            ),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let modes: &[Mode] = match constants.choice("modes") {
            "X" => &[Mode::Exclusive],
            "S-X" => &[Mode::Shared, Mode::Exclusive],
            "S-U-X" => &[Mode::Shared, Mode::Update, Mode::Exclusive],
            "S-U" => &[Mode::Shared, Mode::Update],
            "X-U" => &[Mode::Exclusive, Mode::Update],
            _ => Mode::ALL,
        };
        let policy = match constants.choice("policy") {
            "wait-die" => Policy::WaitDie,
            "wound-wait" => Policy::WoundWait,
            _ => Policy::Detect,
        };
        let generations = u8::try_from(constants.number("generations")).unwrap_or(u8::MAX);
        let (owners, keys) = (constants.number("owners"), constants.number("keys"));
        let eventual = constants.choice("fairness") == "eventual";
        Ok(Self { owners, keys, policy, modes, generations, eventual, bug })
    }
}

const DEFAULTS: &str = "owners=3 keys=2 policy=detect modes=S-X generations=0 fairness=strict";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 128_850, distinct: 11_113, depth: 10 })
        .about("cycles over two keys"),
    BoundRow::new("modes")
        .set("keys=1 modes=all")
        .counts(Counts { generated: 91_588, distinct: 11_182, depth: 9 })
        .about("all modes"),
    BoundRow::new("upgradable-readers")
        .set("modes=S-U")
        .counts(Counts { generated: 246_865, distinct: 20_128, depth: 13 })
        .about("plain and upgradable readers, which can deadlock without a writer"),
    BoundRow::new("upgrade")
        .set("owners=2 keys=1 modes=X-U")
        .counts(Counts { generated: 137, distinct: 25, depth: 5 })
        .about("an upgradable reader upgrades while a writer waits"),
    BoundRow::new("wait-die")
        .set("policy=wait-die")
        .counts(Counts { generated: 17_396, distinct: 1_409, depth: 9 })
        .about("only the oldest waits"),
    BoundRow::new("wound-wait")
        .set("policy=wound-wait")
        .counts(Counts { generated: 232_542, distinct: 19_735, depth: 12 })
        .about("a waiter wounds younger owners"),
    BoundRow::new("generations")
        .set("keys=1 modes=S-U-X generations=5")
        .skip(LIVENESS)
        .counts(Counts { generated: 236_146, distinct: 31_676, depth: 20 })
        .about("sequencers"),
    BoundRow::new("two-keys")
        .set("owners=2 generations=3")
        .skip(LIVENESS)
        .counts(Counts { generated: 50_441, distinct: 6_162, depth: 13 })
        .about("separate sequencers for two keys"),
    BoundRow::new("deep")
        .set("modes=all")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 50_619_661, distinct: 3_685_474, depth: 15 })
        .about("all modes over two keys"),
    BoundRow::new("deep-four")
        .set("owners=4 modes=S-U-X")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 105_463_121, distinct: 6_627_742, depth: 15 })
        .about("four owners"),
    BoundRow::new("deep-keys")
        .set("keys=3")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 4_483_423, distinct: 292_805, depth: 13 })
        .about("cycles over three keys"),
    BoundRow::new("deep-wounds")
        .set("owners=4 policy=wound-wait")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 8_314_645, distinct: 539_253, depth: 16 })
        .about("four owners, and wounds"),
    BoundRow::new("deep-update")
        .set("modes=S-U-X")
        .fingerprints()
        .counts(Counts { generated: 1_622_454, distinct: 130_633, depth: 12 })
        .about("all properties, with the update mode"),
    BoundRow::new("deep-generations")
        .set("keys=1 modes=all generations=5")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 8_616_814, distinct: 1_090_833, depth: 21 })
        .about("sequencers in all modes"),
    BoundRow::new("eventual")
        .set("fairness=eventual")
        .counts(Counts { generated: 1_178_414, distinct: 68_801, depth: 15 })
        .about("bounded overtaking"),
    BoundRow::new("eventual-modes")
        .set("fairness=eventual keys=1 modes=all")
        .counts(Counts { generated: 397_978, distinct: 28_468, depth: 11 })
        .about("overtaking in all modes"),
    BoundRow::new("eventual-four")
        .set("fairness=eventual owners=4 keys=1")
        .skip(LIVENESS)
        .counts(Counts { generated: 160_709, distinct: 9_101, depth: 11 })
        .about("a queue behind an upgrader"),
    BoundRow::new("eventual-wait-die")
        .set("fairness=eventual policy=wait-die")
        .counts(Counts { generated: 94_230, distinct: 5_239, depth: 12 })
        .about("under wait-die, younger owners overtake"),
    BoundRow::new("eventual-wound-wait")
        .set("fairness=eventual policy=wound-wait")
        .counts(Counts { generated: 1_611_794, distinct: 91_293, depth: 16 })
        .about("under wound-wait, older owners overtake"),
    BoundRow::new("eventual-generations")
        .set("fairness=eventual keys=1 modes=S-U-X generations=5")
        .skip(LIVENESS)
        .counts(Counts { generated: 1_119_877, distinct: 85_039, depth: 20 })
        .about("sequencers"),
];
