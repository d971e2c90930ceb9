//! The threads of an execution, and the choice of the next one. Nothing here blocks.

use super::spin::Turn;
use super::steps::{Chooser, Point, Step, ThreadSet};
use super::trace::{Event, Recorder};
use super::turns::Gate;
use super::unseen::UnseenWrites;
use crate::explorer::{Clock, Plan, Task};
use crate::schedule::{Choice, Decision, Schedule};
use std::sync::Arc;
use std::time::Duration;

pub(super) struct State {
    /// The main thread, then those of the scenario, and then those of the object.
    pub threads: Vec<Thread>,
    /// The index of the only thread that runs.
    pub current: usize,
    /// The index of the first thread of the object.
    first_of_object: usize,
    /// The gate of the thread that waits for this execution. That of a failed one waits for ever.
    pub end: Arc<Gate>,
    pub turn: Turn,
    chooser: Chooser,
    /// The decisions so far.
    pub schedule: Schedule,
    pub steps: Vec<Step>,
    /// Whether the remaining points have choices.
    pub is_branching: bool,
    /// The addresses of our own atomics that the object's code uses.
    pub ignored: Vec<usize>,
    pub unseen_writes: UnseenWrites,
    /// Number of atomic accesses in this execution.
    pub atomics: u64,
    /// Number of points that the main thread has passed while it was the only one. They are no steps.
    lone_points: usize,
    max_steps: usize,
    /// The time since the start of the execution.
    pub clock: Duration,
    pub clock_reads: u32,
    /// Number of timed waits and sleeps that have expired.
    expiries: u32,
    /// Number of times that a thread has had to give way.
    forced_switches: u32,
    /// Whether another thread has then run.
    pub has_spun: bool,
    /// Number of times that a thread has blocked or finished.
    blocks: u32,
    /// Whether this or an earlier execution of the exploration has stopped waiting for a timer of the object.
    pub has_left_timer: bool,
    /// Number of timeouts in the object's threads since the last call began, or a thread began to settle.
    pub idle_expiries: u32,
    /// Number of wakeups of futures.
    pub notifications: u64,
    pub recorder: Option<Recorder>,
}

pub(super) struct Thread {
    pub gate: Arc<Gate>,
    /// The work of a thread of the scenario, until its first turn.
    pub unstarted: Option<Task>,
    pub status: Status,
    /// The time at which a wait expires. It is `None` unless the thread is blocked.
    pub deadline: Option<Duration>,
    /// Whether the last wait has expired.
    pub has_expired: bool,
    /// The `pthread_t` of a thread of the object.
    pub id: Option<u64>,
    points: u32,
    /// Number of times that the thread has had to give way since its call began.
    pub spins: u32,
    pub has_called: bool,
    /// Whether the current call has made an access.
    pub has_accessed: bool,
    /// Number of requests for random bytes.
    pub random_draws: u64,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Status {
    Ready,
    /// Waits for a futex or a signal. The waiter with the lowest step is woken first, as in Linux.
    Waiting {
        address: usize,
        step: usize,
    },
    Sleeping,
    /// Waits for the thread with this `pthread_t`.
    Joining(u64),
    /// The main thread waits for those of the scenario.
    AwaitingScenario,
    /// Waits until no other thread can run.
    Settling,
    /// The thread has ended, or is yet to start.
    Absent,
}

/// The continuation after a thread has blocked or finished.
pub(super) enum Next {
    Thread(usize),
    End,
    Deadlock,
}

impl Thread {
    pub(super) fn new(status: Status) -> Self {
        Self {
            gate: Arc::default(),
            unstarted: None,
            status,
            deadline: None,
            has_expired: false,
            id: None,
            points: 0,
            spins: 0,
            has_called: false,
            has_accessed: false,
            random_draws: 0,
        }
    }

    pub(super) fn unblock(&mut self) {
        self.status = Status::Ready;
        self.deadline = None;
    }
}

impl State {
    /// Starts an execution. Threads that earlier objects have left behind take part in it, since they may be a pool
    /// that all objects share.
    pub(super) fn new(plan: &Plan<'_>, chooser: Chooser, previous: Option<Self>) -> Self {
        let mut threads = vec![Thread::new(Status::Ready)];
        threads.extend((0..plan.threads).map(|_| Thread::new(Status::Absent)));
        let first_of_object = threads.len();
        let has_left_timer = previous.as_ref().is_some_and(|previous| previous.has_left_timer);
        if let Some(mut previous) = previous {
            let left = previous.threads.drain(previous.first_of_object..);
            for thread in left.filter(|thread| thread.status != Status::Absent) {
                threads.push(Thread { points: 0, spins: 0, random_draws: 0, ..thread });
            }
        }

        Self {
            threads,
            current: MAIN,
            first_of_object,
            end: Arc::default(),
            turn: Turn::default(),
            chooser,
            schedule: Schedule::default(),
            steps: Vec::with_capacity(TYPICAL_STEPS),
            is_branching: true,
            ignored: Vec::new(),
            unseen_writes: UnseenWrites::default(),
            atomics: 0,
            lone_points: 0,
            max_steps: plan.options.max_branches,
            clock: Duration::ZERO,
            clock_reads: 0,
            expiries: 0,
            forced_switches: 0,
            has_spun: false,
            blocks: 0,
            has_left_timer,
            idle_expiries: 0,
            notifications: 0,
            recorder: None,
        }
    }

    pub(super) fn running(&mut self) -> &mut Thread {
        &mut self.threads[self.current]
    }

    pub(super) fn has_threads_of_object(&self) -> bool {
        self.threads[self.first_of_object..].iter().any(|thread| thread.status != Status::Absent)
    }

    pub(super) fn use_of_clock(&self) -> Clock {
        if self.clock_reads == 0 {
            Clock::Unread
        } else if self.expiries == 0 && self.clock < MIN_SPIN_TIME {
            Clock::Still
        } else {
            Clock::Advanced
        }
    }

    pub(super) fn is_too_long(&self) -> bool {
        self.steps.len() + self.lone_points / LONE_POINTS_PER_STEP > self.max_steps
    }

    /// Passes a point of the running thread, and returns the departure from the default, if there is one.
    pub(super) fn pass(&mut self, point: Point) -> Option<Choice> {
        let (ready, timed) = self.candidates();
        self.decide(point, ready.without(self.current), timed)
    }

    /// Chooses the successor of a thread that has blocked or finished.
    pub(super) fn next(&mut self) -> Next {
        let (ready, timed) = self.candidates();
        let next = ready.after(self.current);
        let earliest = self.earliest(timed);
        // Threads may wake each other until a sleeping one tells them to stop.
        self.blocks += 1;
        let prefers_expiry = self.blocks.is_multiple_of(BLOCKS_PER_EXPIRY);
        let default = if prefers_expiry { earliest.or(next) } else { next.or(earliest) };
        let Some(default) = default else {
            self.has_left_timer |= self.threads.iter().any(|thread| thread.deadline.is_some());
            return match self.threads.iter().position(|thread| thread.status == Status::Settling) {
                Some(thread) => Next::Thread(thread),
                None if self.threads[MAIN].status == Status::Absent => Next::End,
                None => Next::Deadlock,
            };
        };
        match self.decide(Point::Block, ready.without(default), timed.without(default)) {
            Some(Choice::Run(thread)) => Next::Thread(thread),
            _ => Next::Thread(default),
        }
    }

    /// Chooses the successor of a thread that spins. Threads take turns, and sometimes a timed wait expires, since the
    /// spinning threads may all wait for a sleeping one.
    pub(super) fn next_after_spin(&mut self) -> usize {
        let (ready, timed) = self.candidates();
        let next = ready.without(self.current).after(self.current);
        let earliest = self.earliest(timed);
        self.forced_switches += 1;
        self.running().spins += 1;
        let prefers_expiry = self.forced_switches.is_multiple_of(SPINS_PER_EXPIRY);
        if prefers_expiry { earliest.or(next) } else { next.or(earliest) }.unwrap_or(self.current)
    }

    /// Gives the turn to a thread. If it is in a timed wait, that expires.
    pub(super) fn resume(&mut self, next: usize) {
        self.current = next;
        self.turn.restart(self.threads[next].spins);
        if let Some(deadline) = self.running().deadline {
            // Code that reads the clock after its wait must find that the deadline has passed.
            self.clock = self.clock.max(deadline.saturating_add(Duration::from_nanos(1)));
            self.running().has_expired = true;
            self.expiries += 1;
            if next >= self.first_of_object {
                self.idle_expiries += 1;
            }
            self.record(Event::Expires);
        }
        self.running().unblock();
    }

    /// Wakes at most `count` of the threads that wait for an address, and returns their number.
    pub(super) fn wake(&mut self, address: usize, count: usize) -> usize {
        for woken in 0..count {
            let waiters = self.threads.iter_mut().filter_map(|thread| match thread.status {
                Status::Waiting { address: awaited, step } if awaited == address => Some((step, thread)),
                _ => None,
            });
            let Some((_, first)) = waiters.min_by_key(|(step, _)| *step) else { return woken };
            first.unblock();
        }
        count
    }

    /// Ends the running thread, and releases those that wait for that.
    pub(super) fn finish(&mut self) {
        self.running().status = Status::Absent;
        self.idle_expiries = 0;
        let joining = self.running().id.map(Status::Joining);
        let is_scenario_over = self.threads[1..self.first_of_object].iter().all(|other| other.status == Status::Absent);
        for thread in &mut self.threads {
            if Some(thread.status) == joining || (thread.status == Status::AwaitingScenario && is_scenario_over) {
                thread.unblock();
            }
        }
    }

    /// Adds an event of the running thread to the trace, if this execution has one.
    pub(super) fn record(&mut self, event: Event) {
        if self.recorder.is_some()
            && !self.is_alone()
            && let Some(recorder) = &mut self.recorder
        {
            recorder.record(self.current, event);
        }
    }

    fn decide(&mut self, point: Point, ready: ThreadSet, timed: ThreadSet) -> Option<Choice> {
        // Without these points, a change of the constructor does not move the decisions of a pin.
        if self.is_alone() {
            self.lone_points += 1;
            return None;
        }

        self.running().points += 1;
        let point = if self.is_branching { point } else { Point::Silent };
        let step = Step { thread: self.current, number: self.running().points, point, ready, timed };
        self.steps.push(step);
        let choice = self.chooser.choose(&step)?;
        self.schedule.decisions.push(Decision { thread: step.thread, point: step.number, choice });
        Some(choice)
    }

    fn is_alone(&self) -> bool {
        self.current == MAIN && self.threads[1..].iter().all(|thread| thread.status == Status::Absent)
    }

    /// Returns the threads that are ready, and those whose waits can expire.
    fn candidates(&self) -> (ThreadSet, ThreadSet) {
        // An object may tick for ever, and must then be left alone at some time.
        let has_settled = self.idle_expiries >= MAX_IDLE_EXPIRIES
            && (self.threads[MAIN].status == Status::Absent
                || self.threads.iter().any(|thread| thread.status == Status::Settling));

        let mut ready = ThreadSet::default();
        let mut timed = ThreadSet::default();
        for (index, thread) in self.threads.iter().enumerate() {
            if thread.status == Status::Ready {
                ready = ready.with(index);
            } else if thread.deadline.is_some() && !(has_settled && index >= self.first_of_object) {
                timed = timed.with(index);
            }
        }
        (ready, timed)
    }

    fn earliest(&self, timed: ThreadSet) -> Option<usize> {
        timed.iter().min_by_key(|&thread| self.threads[thread].deadline)
    }
}

pub(super) const MAIN: usize = 0;

const TYPICAL_STEPS: usize = 512;
/// A constructor may fill a large table, which is no reason to stop.
const LONE_POINTS_PER_STEP: usize = 100;
/// Frequent reads move the clock a little, which must not pass for a test of time. A long spin moves it more.
const MIN_SPIN_TIME: Duration = Duration::from_millis(1);
const SPINS_PER_EXPIRY: u32 = 4;
const BLOCKS_PER_EXPIRY: u32 = 64;
const MAX_IDLE_EXPIRIES: u32 = 16;
