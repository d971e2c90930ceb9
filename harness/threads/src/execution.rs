//! Runs a scenario once, and records its history.

use crate::executor::{Executor, poll};
use crate::explorer::{Explorer, Purpose, Task, visible};
use crate::scenario::{Mode, Scenario, Step};
use crate::schedule::Schedule;
use crate::test::{Body, Handle, Operation, Test};
use crate::value::{self, Call};
use proofmark_base::lock;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Waker;

/// A scenario whose calls are numbered.
pub(crate) struct Program {
    pub test: &'static Test,
    pub steps: Vec<Step>,
    pub calls: Vec<Call>,
    pub before: Range<usize>,
    pub threads: Vec<Range<usize>>,
    pub after: Range<usize>,
    pub schedule: Option<Schedule>,
    pub purpose: Purpose,
    /// Number of handles of each role.
    handles: Vec<usize>,
}

/// The way in which a program runs.
#[derive(Clone, PartialEq)]
pub(crate) enum Pass {
    /// A call that returns before another starts also happens before it, as linearizability assumes.
    RealTime,
    /// Only the object synchronises the threads, so reads may be stale.
    WeakMemory,
    /// These calls run on one thread, without waiting.
    Alone(Vec<usize>),
}

/// A call in a history.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Record {
    pub call: usize,
    pub invoked: usize,
    /// `usize::MAX` unless the call has returned or was cancelled.
    pub returned: usize,
    pub outcome: Outcome,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Outcome {
    Running,
    Returned(String),
    /// The call was not ready and was given up: a cancelled future, or the nonblocking form of an operation.
    NotReady,
    /// A future that nobody was left to wake.
    Stuck,
}

/// The history of a running execution. Explorers do not see it.
pub(crate) struct Log {
    clock: AtomicUsize,
    records: Vec<Mutex<Option<Record>>>,
    /// The calls in the middle of whose code another thread has run.
    pub interrupted: Mutex<Vec<usize>>,
    /// The calls in whose code the explorer could switch threads.
    pub interruptible: Mutex<Vec<usize>>,
    /// The calls before or after the threads that have read the explorer's clock.
    pub clock_readers: Mutex<Vec<usize>>,
    /// The calls that have used a `Value` that lives both before and after them.
    pub value_users: Mutex<Vec<usize>>,
    /// Whether threads pause in the middle of each write to a `Value`.
    pub pauses_writes: bool,
}

impl Record {
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.call != other.call && other.invoked < self.returned && self.invoked < other.returned
    }
}

impl Log {
    pub(crate) fn new(calls: usize, pauses_writes: bool) -> Self {
        let records = (0..calls).map(|_| Mutex::new(None)).collect();
        Self {
            clock: AtomicUsize::new(0),
            records,
            interrupted: Mutex::default(),
            interruptible: Mutex::default(),
            clock_readers: Mutex::default(),
            value_users: Mutex::default(),
            pauses_writes,
        }
    }

    pub(crate) fn now(&self) -> usize {
        self.clock.load(Ordering::Relaxed)
    }

    /// Returns the calls that have started, in the order of the program.
    pub(crate) fn history(&self) -> Vec<Record> {
        self.records.iter().filter_map(|record| lock(record).clone()).collect()
    }

    fn invoke(&self, call: usize) {
        let mut record = lock(&self.records[call]);
        let invoked = self.clock.fetch_add(1, Ordering::SeqCst);
        *record = Some(Record { call, invoked, returned: usize::MAX, outcome: Outcome::Running });
    }

    fn respond(&self, call: usize, outcome: Outcome) {
        let returned = if outcome == Outcome::Stuck { usize::MAX } else { self.clock.fetch_add(1, Ordering::SeqCst) };
        if let Some(record) = &mut *lock(&self.records[call]) {
            record.returned = returned;
            record.outcome = outcome;
        }
    }
}

impl Program {
    pub(crate) fn new(test: &'static Test, scenario: &Scenario, purpose: Purpose) -> Self {
        let steps: Vec<_> = scenario.steps().copied().collect();
        let call = |(index, step): (usize, &Step)| Call {
            name: Arc::clone(&test.operations[step.operation].name),
            role: test.roles[step.role(test)].name.clone(),
            handle: step.handle,
            number: index + 1,
            has_argument: AtomicBool::new(false),
        };
        let mut end = 0;
        let mut next_range = |steps: &Vec<Step>| {
            end += steps.len();
            end - steps.len()..end
        };
        Self {
            test,
            calls: steps.iter().enumerate().map(call).collect(),
            steps,
            before: next_range(&scenario.before),
            threads: scenario.threads.iter().map(&mut next_range).collect(),
            after: next_range(&scenario.after),
            schedule: scenario.schedule.clone(),
            purpose,
            handles: (0..test.roles.len()).map(|role| scenario.handles(test, role)).collect(),
        }
    }

    pub(crate) fn operation(&self, call: usize) -> &'static Operation {
        &self.test.operations[self.steps[call].operation]
    }

    pub(crate) fn thread_of(&self, call: usize) -> Option<usize> {
        self.threads.iter().position(|calls| calls.contains(&call))
    }

    /// Returns whether a call waits if it is not ready.
    pub(crate) fn can_wait(&self, call: usize) -> bool {
        self.operation(call).can_wait() && self.steps[call].mode != Mode::Cancel
    }

    /// Returns the name of a call's operation.
    pub(crate) fn name_of(&self, call: usize) -> String {
        self.test.name_of(self.steps[call].operation)
    }

    pub(crate) fn label(&self, call: usize) -> String {
        let text = self.steps[call].text(self.test);
        let Call { number, has_argument, .. } = &self.calls[call];
        if has_argument.load(Ordering::Relaxed) { format!("{text}({number})") } else { text }
    }

    /// Creates the object, makes the calls, and drops all handles.
    pub(crate) fn execute(self: &Arc<Self>, pass: &Pass, log: Arc<Log>) {
        let explorer = self.test.explorer;
        let mut object = visible(&self.test.create);
        let mut handles = Vec::new();
        for (role, &count) in self.test.roles.iter().zip(&self.handles) {
            handles.push((0..count).map(|_| Mutex::new(Some(visible(|| (role.handle)(&mut *object))))).collect());
        }
        visible(|| drop(object));

        let is_timed = *pass == Pass::RealTime;
        let executor = Executor::new(explorer, self.threads.len());
        let run = Arc::new(Execution {
            program: Arc::clone(self),
            log,
            handles,
            executor,
            tick: explorer.runner.ticker(is_timed),
            is_timed,
        });
        match pass {
            Pass::Alone(calls) => run.call_alone(calls.iter().copied()),
            Pass::RealTime | Pass::WeakMemory => run.call_all(),
        }
        visible(|| drop(run));
    }
}

struct Execution {
    program: Arc<Program>,
    log: Arc<Log>,
    /// The handles of each role, until they are dropped. Only one thread at a time uses each.
    handles: Vec<Vec<Mutex<Option<Handle>>>>,
    executor: Executor,
    tick: Box<dyn Fn() + Send + Sync>,
    is_timed: bool,
}

impl Execution {
    fn call_all(self: &Arc<Self>) {
        let program = &self.program;
        self.call_alone(program.before.clone());
        let task = |thread| {
            let run = Arc::clone(self);
            Box::new(move || run.run_thread(thread)) as Task
        };
        value::pause_writes(self.log.pauses_writes);
        program.test.explorer.runner.parallel((0..program.threads.len()).map(task).collect());
        value::pause_writes(false);
        if self.is_timed {
            // This tells loom that the final calls follow all others, so that it does not try to reorder them.
            (self.tick)();
        }
        if !self.executor.is_stuck() {
            self.call_alone(program.after.clone());
        }
    }

    fn call_alone(&self, calls: impl Iterator<Item = usize>) {
        let tracer = self.program.test.explorer.tracer;
        for call in calls {
            let earlier_reads = tracer.clock_reads();
            self.call(call, None);
            if tracer.clock_reads() != earlier_reads {
                lock(&self.log.clock_readers).push(call);
            }
        }
    }

    fn run_thread(&self, thread: usize) {
        for call in self.program.threads[thread].clone() {
            if !self.executor.is_stuck() {
                self.call(call, Some(thread));
            }
        }
        self.executor.finish(thread);
    }

    /// Makes a call, unless its handle is gone or its condition is false.
    fn call(&self, index: usize, thread: Option<usize>) {
        let operation = self.program.operation(index);
        let call = &self.program.calls[index];
        let mut slot = lock(&self.handles[operation.role][call.handle]);
        let Some(handle) = &mut *slot else { return };
        if operation.condition.as_ref().is_some_and(|condition| !visible(|| condition(handle))) {
            return;
        }

        // loom switches threads only before an access, so the log has the order of the ticks.
        if thread.is_some() {
            (self.tick)();
        }
        self.log.invoke(index);
        let response = match (&operation.body, thread) {
            (Body::Blocking { attempt: Some(attempt), .. }, None) => visible(|| attempt(handle, call)),
            (Body::Plain(perform) | Body::Blocking { call: perform, .. }, _) => {
                Some(self.watch(index, || perform(handle, call)))
            }
            (Body::Future { start, .. }, None) => self.executor.poll_alone(start(handle, call)),
            (Body::Future { start, .. }, Some(thread)) => {
                let mut future = start(handle, call);
                let mut poll = |waker: &Waker| self.watch(index, || poll(&mut future, waker));
                let response = match self.program.steps[index].mode {
                    Mode::Complete => self.executor.block_on(thread, &mut poll),
                    Mode::Cancel => poll(Waker::noop()),
                    Mode::Repoll => poll(Waker::noop()).or_else(|| self.executor.block_on(thread, &mut poll)),
                };
                visible(|| drop(future));
                response
            }
            (Body::Drop, _) => {
                self.watch(index, || *slot = None);
                Some("()".to_owned())
            }
        };

        if thread.is_some() && self.is_timed && self.program.test.capabilities().has_weak_memory {
            (self.tick)();
        }
        let unfinished = if self.executor.is_stuck() { Outcome::Stuck } else { Outcome::NotReady };
        self.log.respond(index, response.map_or(unfinished, Outcome::Returned));
    }

    /// Runs the object's code, and notes whether another thread ran or could have run meanwhile. A switch in our own
    /// waker does not count, but an explorer that sees std never switches there.
    fn watch<R>(&self, call: usize, code: impl FnOnce() -> R) -> R {
        let Explorer { capabilities, tracer, .. } = self.program.test.explorer;
        let code = || visible(code);
        let start = self.log.now();
        let earlier_accesses = tracer.accesses();
        // Real threads would mix their accesses, and contend for the lock of the values.
        let is_watched = capabilities.takes_turns() && self.program.thread_of(call).is_some();
        let (result, uses_value) = if is_watched { value::watch(code) } else { (code(), false) };
        // After a switch, another thread may be the one that has used the value.
        let has_switched = self.log.now() != start;
        if uses_value && !has_switched {
            lock(&self.log.value_users).push(call);
        }
        if capabilities.sees_std || !self.executor.has_woken() {
            if has_switched {
                lock(&self.log.interrupted).push(call);
            }
            if is_watched && tracer.accesses() != earlier_accesses {
                lock(&self.log.interruptible).push(call);
            }
        }
        result
    }
}
