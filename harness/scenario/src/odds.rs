//! The probabilities with which plans are generated. Changing one changes the plans of all tools.
//!
//! The comment of each names the event whose probability it is. The items of an array are equally likely.

use crate::fault::Moment;
use crate::kind::Group;
use crate::{FaultKind, Rng};
use Odds::{AllButOneIn, OneIn, Percent};

/// A probability. Equal probabilities in different forms hold for different seeds.
#[derive(Clone, Copy, Debug)]
pub enum Odds {
    /// One in so many times.
    OneIn(u64),
    /// The complement of `OneIn`.
    AllButOneIn(u64),
    /// So many in a hundred times.
    Percent(u64),
}

impl Rng {
    /// Returns true with a probability.
    pub fn chance(&mut self, odds: Odds) -> bool {
        match odds {
            OneIn(times) => self.one_in(times),
            AllButOneIn(times) => !self.one_in(times),
            Percent(percent) => self.percent(percent),
        }
    }

    /// Returns one of the items.
    pub(crate) fn choose<T: Copy, const N: usize>(&mut self, items: [T; N]) -> T {
        items[self.below(N as u64) as usize]
    }
}

// Plans

/// A kind of disturbance occurs in the background of the episodes.
pub(crate) const BACKGROUND_KIND: Odds = OneIn(4);
/// A plan with episodes has a kind that lasts for the whole run.
pub(crate) const LASTING_KIND: Odds = OneIn(2);
/// The crash of a process waits for a sync or a rename.
pub(crate) const CRASH_AT_MOMENT: Odds = OneIn(2);
/// Moments of such crashes. A busy server syncs all the time, but it seldom renames.
pub(crate) const MOMENTS: [Moment; 6] = {
    use Moment::{AfterRename, AfterSync, BeforeRename, BeforeSync};
    [BeforeSync, BeforeSync, BeforeSync, AfterSync, BeforeRename, AfterRename]
};
/// A wall clock jumps back.
pub(crate) const BACKWARD_JUMP: Odds = OneIn(2);

// Episodes

/// A later fault waits for a step of its victim.
pub(crate) const WAIT_FOR_STEP: Odds = OneIn(3);
/// A fault just after a restart comes at any time within a timeout.
pub(crate) const LATE_IN_START: Odds = OneIn(2);
/// A later isolation or pause is short.
pub(crate) const SHORT_SEQUEL: Odds = OneIn(4);
/// A fault of another server aims at the leader.
pub(crate) const LEADER_AS_NEXT_VICTIM: Odds = AllButOneIn(4);
/// An episode ends after two faults if the test checks progress.
pub(crate) const TWO_FAULTS_BEFORE_PROGRESS: Odds = AllButOneIn(3);
/// A rolling outage reaches each server, up to four.
pub(crate) const WHOLE_ROLL: Odds = AllButOneIn(3);
/// A third or fourth fault repeats the relation of the second to the first.
pub(crate) const REPEATED_RELATION: Odds = AllButOneIn(3);
/// The last fault also stays for the whole limit of the check of progress.
pub(crate) const LONG_HOLD: Odds = OneIn(4);
/// A partial partition of more than three servers is a ring.
pub(crate) const RING: Odds = OneIn(2);
/// A kind is drawn among the severe ones.
pub(crate) const SEVERE_KIND: Odds = OneIn(2);
/// All clients stay with the first victim of a handover.
pub(crate) const CLIENTS_STAY_IN_HANDOVER: Odds = OneIn(2);
/// A fault of the network also separates a client from its victims.
pub(crate) const CLIENT_CUT_OFF: Odds = OneIn(2);
/// A client that reaches only one side reaches the victims.
pub(crate) const CLIENT_WITH_VICTIMS: Odds = OneIn(2);
/// A partial partition cuts only one link.
pub(crate) const SINGLE_CUT_LINK: Odds = OneIn(2);
/// A one-way fault affects the messages to its victims, instead of those from them.
pub(crate) const REVERSED_DIRECTION: Odds = OneIn(2);
/// A command affects the victim of its episode.
pub(crate) const COMMAND_ON_VICTIM: Odds = OneIn(2);
/// The first fault aims at the leader.
pub(crate) const LEADER_IN_SHORT_OUTAGE: Odds = AllButOneIn(4);
/// The same for a long outage. The others keep working best without a follower, so that is the usual victim.
pub(crate) const LEADER_IN_LONG_OUTAGE: Odds = OneIn(4);
/// A server is back before a timeout has passed.
pub(crate) const QUICK_RESTART: Odds = AllButOneIn(2);
/// The same if there is no other server.
pub(crate) const QUICK_RESTART_OF_ONLY_SERVER: Odds = AllButOneIn(8);
/// Numbers of faults after the second.
pub(crate) const FURTHER_FAULTS: [usize; 4] = [0, 0, 1, 2];
/// Places of the clients during an isolation.
pub(crate) const CLIENT_SIDES: [ClientSide; 8] = {
    use ClientSide::{Both, Either, Others, Victims};
    [Victims, Others, Either, Both, Both, Both, Both, Both]
};

/// The side of a partition that the clients reach.
#[derive(Clone, Copy)]
pub(crate) enum ClientSide {
    Victims,
    Others,
    /// Each client reaches one random side.
    Either,
    Both,
}

// Independent faults

/// A plan without episodes has a kind.
pub(crate) const ENABLED_KIND: Odds = OneIn(2);
/// A fault closely follows the start or the end of another.
pub(crate) const NEAR_OTHER_FAULT: Odds = OneIn(3);
/// Such a fault follows the start.
pub(crate) const NEAR_START: Odds = OneIn(2);
/// A fault of the network may spare some of the other servers.
pub(crate) const PARTIAL_PEERS: Odds = OneIn(4);
/// A fault of the network includes a host that it may spare.
pub(crate) const OPTIONAL_PEER: Odds = OneIn(2);
/// Probabilities, in quarters, that a fault hits each further server.
pub(crate) const FURTHER_VICTIM_QUARTERS: [u64; 4] = [0, 0, 2, 4];

// Rounds

/// A fault that occurs alone aims at the leader.
pub(crate) const LEADER_IN_TURN: Odds = AllButOneIn(4);

// Plans that are paced by events

/// The calm before a fault takes its whole time, in which the system's timers can fire.
pub(crate) const TIMED_CALM: Odds = OneIn(8);
/// A fault that closely follows the end of another waits until the servers are ready.
pub(crate) const SEQUEL_WHEN_READY: Odds = OneIn(2);
/// A restart or a pause of the leader ends once the other servers have completed some updates.
pub(crate) const END_AFTER_TAKEOVER: Odds = AllButOneIn(3);
/// The same for another server, whose absence the others may then not notice.
pub(crate) const EARLY_END: Odds = OneIn(4);
/// A fault of another kind precedes the restart of a cycle.
pub(crate) const PRELUDE_IN_CYCLE: Odds = OneIn(2);
/// The fault before the restart of a cycle lasts until that restart.
pub(crate) const RESTART_DURING_PRELUDE: Odds = OneIn(3);
/// A cycle begins with hundreds or thousands of updates, so that files are rotated and compacted.
pub(crate) const LONG_CYCLE: Odds = OneIn(24);
/// A further restart hits the recovery of a cycle.
pub(crate) const INTERRUPTED_RECOVERY: Odds = OneIn(3);
/// Such a kill waits for a line of the log.
pub(crate) const KILL_AT_STEP_OF_RECOVERY: Odds = OneIn(2);
/// A disk that was failing or full before a restart is so again in the recovery.
pub(crate) const DISK_ERROR_IN_RECOVERY: Odds = OneIn(4);
/// The server that returns first has missed the last updates.
pub(crate) const LAGGARD_RETURNS_FIRST: Odds = OneIn(2);
/// The server that returns last was the leader.
pub(crate) const LEADER_RETURNS_LAST: Odds = AllButOneIn(4);
/// A server has a slow disk while it catches up with a backlog.
pub(crate) const SLOW_CATCH_UP: Odds = AllButOneIn(4);

// Faults at named steps

/// A seed aims at no step.
pub(crate) const NO_STEPS: Odds = OneIn(2);
/// Any other seed ignores a step.
pub(crate) const IGNORED_STEP: Odds = OneIn(3);
/// The restarts at a step take only a few milliseconds.
pub(crate) const INSTANT_RESTART_AT_STEP: Odds = OneIn(2);
/// Probabilities that a step gets a fault when it is reached.
pub(crate) const FAULT_AT_STEP: [Odds; 5] = [OneIn(1), OneIn(1), OneIn(2), OneIn(8), OneIn(64)];

// Traffic

/// All requests have the same key.
pub(crate) const ONE_KEY: Odds = OneIn(2);
/// Some clients only read.
pub(crate) const READERS: Odds = OneIn(2);
/// The clients do not rest around the starts and ends of faults.
pub(crate) const BURSTS: Odds = AllButOneIn(4);
/// Observers back off if their server keeps refusing them.
pub(crate) const BACKOFF: Odds = AllButOneIn(8);

// Disks

/// A plan without torn writes gets them. A real crash seldom loses exactly all that is unsynced.
pub(crate) const ADDED_TEARING: Odds = Percent(75);
/// A full disk has a budget of free bytes.
pub(crate) const BUDGET: Odds = Percent(75);
/// A failing disk fails only one call. A second error often hides that the first was ignored.
pub(crate) const SINGLE_CALL: Odds = Percent(40);

// Additions of the simulator for tokio programs

/// A seed interrupts tasks and threads.
pub const PREEMPTION: Odds = OneIn(2);
/// The preemption of a seed is fine. Otherwise, threads lag further behind the tasks.
pub const FINE_PREEMPTION: Odds = Percent(50);
/// A seed isolates one leader after another.
pub const CHASE: Odds = OneIn(4);
/// A run gets faults that duplicate datagrams, if it sends any.
pub const DUPLICATIONS: Odds = OneIn(2);
/// A plan ends with quick restarts of all servers.
pub const LAST_RESTARTS: Odds = OneIn(3);
/// A plan has failing disks around its restarts.
pub const FAILING_DISKS_AT_RESTARTS: Odds = OneIn(2);
/// A disk fails during a restart of such a plan.
pub const FAILING_DISK_IN_RECOVERY: Odds = AllButOneIn(4);
/// A disk fails just before a crash of such a plan.
pub const FAILING_DISK_BEFORE_CRASH: Odds = OneIn(2);

// Its crashes during syncs

/// Share of the seeds that have these crashes, if there is one server.
pub const SINGLE_SERVER_SEEDS_PERCENT: u64 = 50;
/// The same for a cluster, which needs more seeds for the faults between its servers.
pub const CLUSTER_SEEDS_PERCENT: u64 = 20;
/// Least probability of a crash in the first sync after a change of a length or a name.
pub const LAYOUT_PERCENT: u64 = 25;
/// Probability that the recovery from a crash gets another one.
pub const SECOND_CRASH_PERCENT: u64 = 85;
/// The same after a crash of a recovery. It is lower, since only a server that serves can show a loss.
pub const FURTHER_CRASH_PERCENT: u64 = 15;
/// Probability that a recovery is killed instead. The next one then finds all that it has written so far.
pub const KILL_PERCENT: u64 = 67;
/// A run has one of these probabilities for the other syncs. The low one lets its files grow.
pub const ORDINARY_PERCENTS: [u64; 2] = [5, 25];
/// Share of a single server's runs with these crashes in which they replace other faults.
pub const DENSE_SEEDS_PERCENT: u64 = 50;
/// Probability of a crash in the other syncs of such a run.
pub const DENSE_PERCENT: u64 = 50;
/// The crash of a recovery comes at a sync, if it has not come at an earlier one.
pub const CRASH_AT_NEXT_RECOVERY_SYNC: Odds = OneIn(2);

// Variations

/// A window replaces an earlier one of the same situation in the corpus.
pub(crate) const LATER_SAMPLE: Odds = OneIn(8);
/// The target of a strike on a steady system is its leader.
pub(crate) const STRIKE_AT_STEADY_LEADER: Odds = AllButOneIn(4);
/// The target of any other strike is the last known leader.
pub(crate) const STRIKE_AT_LAST_LEADER: Odds = OneIn(4);
/// The clients do not rest after a strike.
pub(crate) const EAGER_CLIENTS: Odds = OneIn(2);
/// A strike on the partner follows the first one.
pub(crate) const SECOND_STRIKE: Odds = OneIn(5);
/// All servers crash after a strike.
pub(crate) const FINAL_CRASH: Odds = OneIn(5);
/// A strike at a timer's message lets the answer arrive first.
pub(crate) const AFTER_ANSWER: Odds = OneIn(2);
/// The plan goes on after a strike, so that later variations can aim at the recovery from it.
pub(crate) const LONG_TAIL: Odds = OneIn(4);
/// A hit comes later than the cut.
pub(crate) const LATE_HIT: Odds = OneIn(3);
/// A server restarts after one millisecond.
pub(crate) const INSTANT_RESTART_IN_STRIKE: Odds = AllButOneIn(5);
/// Any other restart or pause ends near a timer, instead of well after the timeout.
pub(crate) const OUTAGE_NEAR_TIMER: Odds = OneIn(2);
/// The timer is one that the server was seen to set, instead of the longest timeout.
pub(crate) const OBSERVED_TIMER: Odds = OneIn(4);
/// The kind of a hit is drawn among `SHARP_KINDS`.
pub(crate) const SHARP_KIND: Odds = AllButOneIn(3);
/// A nudge also moves all requests to one key.
pub(crate) const NUDGE_TO_ONE_KEY: Odds = OneIn(3);
/// Kinds that can change a server's data or timing much within one timeout.
pub(crate) const SHARP_KINDS: [FaultKind; 7] = {
    use FaultKind::{ClockJump, Crash, Delay, FailingDisk, Kill, SlowDisk, WallClockJump};
    [Crash, Kill, Delay, SlowDisk, FailingDisk, ClockJump, WallClockJump]
};
/// Numbers of hits in a strike.
pub(crate) const HITS: [usize; 5] = [0, 1, 1, 1, 2];
pub(crate) const HIT_GROUPS: [Group; 6] = {
    use Group::{Disturbance, Pause, Restart};
    [Restart, Restart, Restart, Pause, Disturbance, Disturbance]
};
/// A nudge moves a fault by at most the timeout divided by one of these.
pub(crate) const NUDGE_DIVISORS: [u64; 3] = [3, 8, 24];

/// The part of the corpus from which a variation starts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Steady,
    /// The windows of a steady system that follow a timer.
    Timer,
    Unsettled,
    NearMiss,
}

pub(crate) const SOURCES: [Source; 9] = {
    use Source::{NearMiss, Steady, Timer, Unsettled};
    [Steady, Steady, Timer, Timer, Unsettled, Unsettled, Unsettled, NearMiss, NearMiss]
};

/// The end of the faults that are active at the window of a strike.
#[derive(Clone, Copy)]
pub(crate) enum Fate {
    Ends,
    EndsSoon,
    Lasts,
}

pub(crate) const FATES: [Fate; 4] = [Fate::Ends, Fate::Ends, Fate::EndsSoon, Fate::Lasts];

/// A fault that prepares a strike on a steady system.
#[derive(Clone, Copy)]
pub(crate) enum Prelude {
    Nothing,
    /// The target loses a minority of the servers, which fall behind and time out.
    BareMajority,
    Disturbance,
}

pub(crate) const PRELUDES: [Prelude; 4] =
    [Prelude::Nothing, Prelude::Nothing, Prelude::BareMajority, Prelude::Disturbance];

/// The partition of a strike.
#[derive(Clone, Copy)]
pub(crate) enum Cut {
    Nothing,
    /// The target loses all other servers for more than a timeout.
    Isolation,
    /// An isolation that ends near a timer.
    Brief,
    /// The target loses only its partner.
    Link,
    /// An isolation in which the messages to the target arrive near a timer.
    LateInbound,
    /// The same for the messages from the target.
    LateOutbound,
}

pub(crate) const CUTS: [Cut; 12] = {
    use Cut::{Brief, Isolation, LateInbound, LateOutbound, Link, Nothing};
    [
        Nothing,
        Nothing,
        Isolation,
        Isolation,
        Isolation,
        Isolation,
        Brief,
        Brief,
        Link,
        LateInbound,
        LateInbound,
        LateOutbound,
    ]
};

/// The servers that a hit affects.
#[derive(Clone, Copy)]
pub(crate) enum Victims {
    Target,
    Partner,
    /// All but the target.
    Others,
    /// A majority with the target and its partner.
    Majority,
    All,
}

pub(crate) const RESTARTED: [Victims; 7] = {
    use Victims::{All, Majority, Others, Partner, Target};
    [Target, Partner, Partner, Others, Others, Majority, All]
};
pub(crate) const DISTURBED: [Victims; 7] = {
    use Victims::{All, Others, Partner, Target};
    [Target, Target, Target, Partner, Others, Others, All]
};

/// A small change of the faults before a handover.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Nudge {
    MoveAll,
    MoveOne,
    MoveStart,
    MoveEnd,
    AddHit,
}

pub(crate) const NUDGES: [Nudge; 5] = [Nudge::MoveAll, Nudge::MoveOne, Nudge::MoveStart, Nudge::MoveEnd, Nudge::AddHit];
