//! The user's description of a test.

use crate::explorer::{self, Explorer, Probe};
use crate::pin::Pin;
use crate::test::{Body, Explicit, Handle, Operation, Options, Role, Test, Transitions};
use crate::{Call, Coverage, Sequential, search};
use proofmark_base::Reminder;
use proofmark_base::gaps::Accepted;
use std::any::Any;
use std::collections::HashMap;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A test of an object of the type `T`, which each thread uses through a handle of the type `H`.
///
/// ```
/// # use proofmark_threads::Threads;
/// Threads::loom(|| loom::sync::Mutex::new(Vec::new()))
///     .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
///     .operation("pop", |stack, _| stack.lock().unwrap().pop())
/// #   .max_calls(2)
///     .assert_ok();
/// ```
///
/// Every history must be linearizable. Unless there is a [`specification`](Self::specification), the object itself on
/// one thread defines the right results. Results are compared by their `Debug` text.
///
/// A method panics if it is misused, for example with a name that is taken or that contains one of `,;|:#`.
#[must_use = "call `assert_ok`"]
pub struct Threads<T, H = Arc<T>> {
    test: Test,
    reminder: Reminder,
    types: PhantomData<fn(T) -> H>,
}

/// # The explorer
impl<T: 'static> Threads<T> {
    /// Tests unchanged code, with all its dependencies, on threads that take turns. Small scenarios are searched
    /// systematically, and larger ones at random. There is no weak memory.
    ///
    /// ```no_run
    /// # use proofmark_threads::Threads;
    /// Threads::scheduled(|| std::sync::Mutex::new(Vec::new()))
    ///     .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
    ///     .operation("pop", |stack, _| stack.lock().unwrap().pop())
    ///     .assert_ok();
    /// ```
    ///
    /// The scheduler needs Linux with glibc, a C compiler and an instrumented build. In any other build, the test
    /// *cannot run*, and prints the path of the folder `instrument`, which has the settings. Copy that folder into your
    /// folder `.cargo`, add this alias to `.cargo/config.toml`, and run `cargo test-threads` in the root of your
    /// workspace:
    ///
    /// ```toml
    /// [alias]
    /// test-threads = ["test", "--target-dir", "target/threads", "--config", ".cargo/instrument/config.toml"]
    /// ```
    ///
    /// Do not set `RUSTFLAGS`, which replaces the flags of that file. To keep these tests out of a plain `cargo test`,
    /// mark them with `#[ignore]`, and run `cargo test-threads -- --include-ignored`.
    #[cfg(feature = "scheduler")]
    pub fn scheduled(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::Scheduler, create)
    }

    /// Tests an object that is built from the types of loom 0.7, in all interleavings up to a number of
    /// [`preemptions`](Self::preemptions). Each interleaving calls `create`.
    #[cfg(feature = "loom")]
    pub fn loom(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::Loom, create)
    }

    /// Tests an object that is built from the types of shuttle 0.9, in random interleavings.
    #[cfg(feature = "shuttle")]
    pub fn shuttle(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::Shuttle, create)
    }

    /// Tests any object on real threads, in the interleavings that happen to occur.
    pub fn real(create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self::new(&explorer::Real, create)
    }

    fn new(explorer: &'static dyn Explorer, create: impl Fn() -> T + Send + Sync + 'static) -> Self {
        let test = Test::new(explorer, Box::new(move || Box::new(Arc::new(create()))), explorer::probe::<T>);
        Self { test, reminder: Reminder::new("this `Threads`"), types: PhantomData }
    }
}

/// # The operations
impl<T: 'static, H: 'static> Threads<T, H> {
    /// Starts a role, such as the sender of a channel. The operations that follow belong to it.
    ///
    /// Up to `max_threads` threads have this role, and `handle` makes a handle for each. A role without a thread gets one
    /// handle too. Then the rest of the object is dropped. The role has the operation `drop`, which drops the handle.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::{Arc, Mutex};
    ///
    /// // Two senders may each fill a slot once. Sending consumes the handle, so that is an `Option`.
    /// Threads::loom(|| Arc::new(Mutex::new(None)))
    ///     .role("sender", 2, |slot| Some(Arc::clone(slot)))
    ///     .operation("send", |slot, call| slot.take().unwrap().lock().unwrap().replace(call.value()))
    ///     .when(Option::is_some)
    ///     .role("receiver", 1, |slot| Arc::clone(slot))
    ///     .operation("take", |slot, _| slot.lock().unwrap().take())
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// ```
    #[track_caller]
    pub fn role<G: Send + 'static>(
        mut self,
        name: &str,
        max_threads: usize,
        handle: impl Fn(&mut T) -> G + Send + Sync + 'static,
    ) -> Threads<T, G> {
        let handle = Box::new(move |object: &mut dyn Any| Box::new(handle(unshared(object))) as Handle);
        self.test.add_role(Role { name: name.to_owned(), max_threads, handle });
        Threads { test: self.test, reminder: self.reminder, types: PhantomData }
    }

    /// Removes the operation `drop` from the current role. Its handles are then dropped only after the scenario.
    #[track_caller]
    pub fn without_drop(mut self) -> Self {
        if !self.test.has_roles() {
            misuse("`without_drop` must come after a `role`");
        }
        let roles = self.test.roles.len();
        self.test.operations.retain(|operation| !(operation.is_drop() && operation.role + 1 == roles));
        self
    }

    /// Adds an operation that returns without the help of a later call. It may take a lock internally.
    #[track_caller]
    pub fn operation<R: Debug>(self, name: &str, perform: impl Fn(&mut H, &Call) -> R + Send + Sync + 'static) -> Self
    where
        H: Send,
    {
        self.add(name, Body::Plain(Box::new(move |handle, call| text(&perform(typed(handle), call)))))
    }

    /// Adds an operation that may block until another call lets it continue. It needs a
    /// [`nonblocking_form`](Self::nonblocking_form) or a [`specification`](Self::specification).
    ///
    /// A call that waits for ever although it could continue is a *lost wakeup*. This gate wakes only one of its
    /// waiters, so the test fails with `loses a wakeup`:
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::{Condvar, Mutex};
    ///
    /// #[derive(Default)]
    /// struct Gate { is_open: Mutex<bool>, opened: Condvar }
    ///
    /// # let test = || {
    /// Threads::loom(Gate::default)
    ///     .operation("open", |gate, _| {
    ///         *gate.is_open.lock().unwrap() = true;
    ///         gate.opened.notify_one();
    ///     })
    ///     .blocking("wait", |gate, _| {
    ///         let mut is_open = gate.is_open.lock().unwrap();
    ///         while !*is_open {
    ///             is_open = gate.opened.wait(is_open).unwrap();
    ///         }
    ///     })
    ///     .nonblocking_form(|gate, _| if *gate.is_open.lock().unwrap() { Some(()) } else { None })
    /// #   .max_calls(3)
    ///     .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("loses a wakeup"), "{report}");
    /// ```
    #[track_caller]
    pub fn blocking<R: Debug>(self, name: &str, perform: impl Fn(&mut H, &Call) -> R + Send + Sync + 'static) -> Self
    where
        H: Send,
    {
        let call = Box::new(move |handle: &mut Handle, call: &Call| text(&perform(typed(handle), call)));
        self.add(name, Body::Blocking { call, attempt: None })
    }

    /// Adds an async operation, which only other calls may wake. Scenarios await it, cancel it after its first poll, and
    /// poll it again with another waker.
    ///
    /// This signal keeps the waker of the first poll instead of the latest, so the test fails with `loses a wakeup`:
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::{Arc, Mutex};
    /// use std::future::poll_fn;
    /// use std::task::{Context, Poll, Waker};
    ///
    /// #[derive(Default)]
    /// struct Signal { is_set: bool, waker: Option<Waker> }
    ///
    /// impl Signal {
    ///     fn set(&mut self) {
    ///         self.is_set = true;
    ///         if let Some(waker) = self.waker.take() {
    ///             waker.wake();
    ///         }
    ///     }
    ///
    ///     fn poll(&mut self, context: &Context) -> Poll<()> {
    ///         self.waker.get_or_insert_with(|| context.waker().clone());
    ///         if self.is_set { Poll::Ready(()) } else { Poll::Pending }
    ///     }
    /// }
    ///
    /// # let test = || {
    /// Threads::loom(|| Arc::new(Mutex::new(Signal::default())))
    ///     .role("setter", 1, |signal| Arc::clone(signal))
    ///     .operation("set", |signal, _| signal.lock().unwrap().set())
    ///     .role("waiter", 1, |signal| Arc::clone(signal))
    ///     .future("wait", async |signal, _| poll_fn(|context| signal.lock().unwrap().poll(context)).await)
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("loses a wakeup"), "{report}");
    /// ```
    #[track_caller]
    pub fn future<R: Debug>(self, name: &str, perform: impl AsyncFn(&mut H, &Call) -> R + Send + Sync + 'static) -> Self
    where
        H: Send,
    {
        // The scheduler would switch threads at the count of an `Arc`. The search leaks the whole test anyway.
        let perform = &*Box::leak(Box::new(perform));
        let body = Body::Future {
            start: Box::new(move |handle, call| Box::pin(async move { text(&perform(typed(handle), call).await) })),
            is_cancellable: true,
        };
        self.add(name, body)
    }

    /// Sets the form of the last [`blocking`](Self::blocking) operation that runs on one thread. It returns `None` where
    /// that would block, and otherwise has the same effect and result.
    #[track_caller]
    pub fn nonblocking_form<R: Debug>(
        mut self,
        perform: impl Fn(&mut H, &Call) -> Option<R> + Send + Sync + 'static,
    ) -> Self {
        let Operation { name, body: Body::Blocking { attempt, .. }, .. } = self.test.last_operation() else {
            misuse("`nonblocking_form` must follow `blocking`");
        };
        let earlier = attempt.replace(Box::new(move |handle, call| Some(text(&perform(typed(handle), call)?))));
        if earlier.is_some() {
            misuse(&format!("`{name}` can have only one `nonblocking_form`"));
        }
        self
    }

    /// Declares that the last [`future`](Self::future) is not cancel safe. It is then dropped early only if the scenario
    /// ends while it waits.
    #[track_caller]
    pub fn without_cancelling(mut self) -> Self {
        match &mut self.test.last_operation().body {
            Body::Future { is_cancellable, .. } => *is_cancellable = false,
            _ => misuse("`without_cancelling` must follow `future`"),
        }
        self
    }

    /// Skips calls of the last operation unless the handle meets a condition, such as holding a guard. The condition must
    /// not read what threads share. If an operation has several conditions, all must hold.
    ///
    /// The example of [`role`](Self::role) uses it.
    #[track_caller]
    pub fn when(mut self, condition: impl Fn(&H) -> bool + Send + Sync + 'static) -> Self {
        let operation = self.test.last_operation();
        let earlier = operation.condition.take();
        operation.condition = Some(Box::new(move |handle| {
            earlier.as_ref().is_none_or(|earlier| earlier(handle)) && condition(typed(handle))
        }));
        self
    }

    /// Lets the last operation fail spuriously: a call that overlaps another may return this result and have no effect.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    ///
    /// // On one thread, this operation never fails.
    /// Threads::loom(|| AtomicUsize::new(0))
    ///     .operation("try_increment", |counter, _| {
    ///         let count = counter.load(SeqCst);
    ///         counter.compare_exchange(count, count + 1, SeqCst, SeqCst).ok()
    ///     })
    ///     .may_fail(None::<usize>)
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// ```
    #[track_caller]
    pub fn may_fail(mut self, result: impl Debug) -> Self {
        let operation = self.test.last_operation();
        if operation.is_drop() {
            misuse("`may_fail` must follow an operation, not `role`");
        }
        operation.failures.push(text(&result));
        self
    }

    /// Accepts any result of the last operation, as for a cache that may miss. A call in a thread may or may not take
    /// effect. Its panics, deadlocks and lost wakeups still count.
    #[track_caller]
    pub fn without_result_check(mut self) -> Self {
        self.test.last_operation().checks_result = false;
        self
    }

    /// Lets the last operation wait behind another call that rightly waits, as a reader of a fair lock does behind a writer.
    #[track_caller]
    pub fn may_queue(mut self) -> Self {
        let operation = self.test.last_operation();
        if !operation.can_wait() {
            misuse("`may_queue` must follow `blocking` or `future`");
        }
        operation.may_queue = true;
        self
    }

    /// Adds a specification, which replaces the object on one thread. A response is the `Debug` text of a result.
    ///
    /// Without a response, [`Sequential::after`] must return the state after the call, or `None` if the call has to wait
    /// or its [condition](Self::when) is false. A cancelled call must have no effect, and is not passed on.
    ///
    /// If there are several specifications, one order of the calls must satisfy them all.
    ///
    /// A specification also finds the bugs that the object has on one thread. This counter returns its old value
    /// instead of the new one, so the test fails with `is not linearizable`:
    ///
    /// ```
    /// # use proofmark_threads::{Call, Sequential, Threads};
    /// use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    ///
    /// struct Counter;
    ///
    /// impl Sequential for Counter {
    ///     type State = usize;
    ///     type Operation = Call;
    ///     type Response = String;
    ///
    ///     fn initial(&self) -> usize { 0 }
    ///
    ///     fn after(&self, count: &usize, _: &Call, response: Option<&String>) -> Option<usize> {
    ///         let next = count + 1;
    ///         if response.is_none_or(|text| *text == next.to_string()) { Some(next) } else { None }
    ///     }
    /// }
    ///
    /// # let test = || {
    /// Threads::loom(|| AtomicUsize::new(0))
    ///     .operation("increment", |counter, _| counter.fetch_add(1, SeqCst))
    ///     .specification(Counter)
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("is not linearizable"), "{report}");
    /// ```
    pub fn specification(
        mut self,
        specification: impl Sequential<Operation = Call, Response = String> + Send + Sync + 'static,
    ) -> Self {
        self.test.specifications.push(Box::new(specification));
        self
    }

    #[track_caller]
    fn add(mut self, name: &str, body: Body) -> Self
    where
        H: Send,
    {
        if self.test.roles.is_empty() {
            // Without roles, `H` is `Arc<T>`. Only `H` is known to be `Send`, so the clone is converted to that type.
            let handle = Box::new(|object: &mut dyn Any| {
                let clone: Box<dyn Any> = Box::new(Arc::clone(shared::<T>(object)));
                clone.downcast::<H>().expect("the default handle is an `Arc`") as Handle
            });
            self.test.roles.push(Role { name: String::new(), max_threads: usize::MAX, handle });
        }
        self.test.add_operation(name, body);
        self
    }
}

/// # The search
impl<T, H> Threads<T, H> {
    /// Sets the size up to which all scenarios run: the number of calls before and in the threads. The default is 4.
    ///
    /// Each thread beyond two counts as a call, unless two threads have calls that can wait. With 0, only pins and
    /// random scenarios run.
    pub fn max_calls(mut self, calls: usize) -> Self {
        self.test.options.max_calls = calls;
        self
    }

    /// Sets the largest number of threads in a scenario. The default is 3, which is also the most that loom can run.
    #[track_caller]
    pub fn max_threads(mut self, threads: usize) -> Self {
        if threads < 2 || (threads > 3 && self.test.explorer.is_exhaustive()) {
            misuse("`max_threads` must be at least 2, and at most 3 under loom");
        }
        self.test.options.max_threads = threads;
        self
    }

    /// Sets how often loom or the scheduler may preempt threads in one interleaving. The default is 2. The scheduler
    /// finishes this bound in all small scenarios only if it is set, and otherwise stops after its [`runs`](Self::runs).
    ///
    /// shuttle changes the threads' priorities this often in half of its runs. On real threads, the option is the gap
    /// `unused-option:preemptions`.
    #[track_caller]
    pub fn preemptions(mut self, preemptions: u8) -> Self {
        if preemptions == 0 {
            misuse("`preemptions` must be at least 1");
        }
        self.test.options.preemptions = preemptions;
        self.test.options.stated.preemptions = true;
        self
    }

    /// Limits the length of an interleaving, in loom's branches or the others' steps. The defaults are 5,000 and 100,000.
    /// On real threads, the option is the gap `unused-option:max_branches`.
    pub fn max_branches(mut self, branches: usize) -> Self {
        self.test.options.max_branches = branches;
        self.test.options.stated.max_branches = true;
        self
    }

    /// Sets the number of random scenarios that follow the small ones, and their calls. The default is none under loom,
    /// and otherwise 100 of 8 calls.
    ///
    /// # Panics
    /// If there are scenarios, but they have fewer than 2 calls.
    #[track_caller]
    pub fn random_scenarios(mut self, scenarios: usize, calls: usize) -> Self {
        if scenarios > 0 && calls < 2 {
            misuse("`random_scenarios` needs at least 2 calls, one for each of two threads");
        }
        self.test.options.random_scenarios = scenarios;
        self.test.options.random_calls = calls;
        self
    }

    /// Sets how often each scenario runs under shuttle or on real threads. The default is 200. The scheduler gives more
    /// to pins and to the smallest scenarios.
    ///
    /// loom always finishes its bound of [`preemptions`](Self::preemptions). If this option is set, each of its passes
    /// then tries up to this many interleavings with one more preemption.
    pub fn runs(mut self, runs: usize) -> Self {
        self.test.options.runs = runs;
        self.test.options.stated.runs = true;
        self
    }

    /// Sets the seed of random scenarios and random interleavings. The default is 0, and `PROOFMARK_SEED` replaces it.
    pub fn seed(mut self, seed: u64) -> Self {
        self.test.options.seed = seed;
        self
    }

    /// Sets the number of child processes at a time. The default uses all processors. The result does not depend on it.
    #[track_caller]
    pub fn processes(mut self, processes: usize) -> Self {
        if processes == 0 {
            misuse("`processes` must be at least 1");
        }
        self.test.options.processes = processes;
        self
    }

    /// Limits the time of the search. The result is then *incomplete*. `PROOFMARK_TIME_LIMIT` replaces it.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.test.options.time_limit = limit;
        self
    }

    /// Sets the real time after which one interleaving counts as a hang. The default is 20 seconds.
    pub fn run_timeout(mut self, timeout: Duration) -> Self {
        self.test.options.run_timeout = timeout;
        self
    }

    /// Limits the resident memory of each child process. The result is then *incomplete*. The default is 4 GiB, or a
    /// process's share of the free memory if that is less.
    pub fn max_memory(mut self, bytes: u64) -> Self {
        self.test.options.max_memory = Some(bytes);
        self
    }

    /// Repeats a saved failure before the search, as a regression test. The test is *vacuous* if it no longer has those
    /// calls. Cargo runs tests in the directory of their package, so a relative path starts there.
    pub fn pin_file(mut self, file: impl AsRef<Path>) -> Self {
        self.test.options.pins.push(Pin::File(file.as_ref().to_owned()));
        self
    }

    /// Runs a scenario of your own, of any size, before the others. Its text has the calls before, in and after the
    /// threads, as in `"push; pop | pop, push; pop"`. The test is *vacuous* if it has no such call.
    ///
    /// A fourth part is a schedule, which the scheduler runs before it searches the scenario. The others ignore it.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// // After two pushes, one thread pops while another pops and pushes. A last pop follows.
    /// let coverage = Threads::loom(|| loom::sync::Mutex::new(Vec::new()))
    ///     .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
    ///     .operation("pop", |stack, _| stack.lock().unwrap().pop())
    ///     .pin("push, push; pop | pop, push; pop")
    ///     .max_calls(0)
    ///     .assert_ok();
    /// assert_eq!(coverage.scenarios, 1);
    /// ```
    pub fn pin(mut self, scenario: &str) -> Self {
        self.test.options.pins.push(Pin::Text(scenario.to_owned()));
        self
    }

    /// Accepts these gaps. A test with a gap fails, and prints the call that accepts it.
    ///
    /// ```
    /// # use proofmark_threads::Threads;
    /// use loom::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    ///
    /// // No scenario has enough calls to make `is_full` true.
    /// Threads::loom(|| AtomicUsize::new(0))
    ///     .operation("add", |count, _| count.fetch_add(1, SeqCst))
    ///     .operation("is_full", |count, _| count.load(SeqCst) >= 100)
    ///     .accept(["failing-operation:is_full"])
    /// #   .max_calls(2)
    ///     .assert_ok();
    /// ```
    pub fn accept<'a>(mut self, gaps: impl IntoIterator<Item = &'a str>) -> Self {
        self.test.accepted.extend(gaps);
        self
    }

    /// Checks the scenarios, from small to large. They run in child processes, each of which repeats the test up to this
    /// call. So it must be called on the test's own thread. With `PROOFMARK_PIN`, it checks only that saved failure.
    ///
    /// # Panics
    /// Unless all scenarios pass, and each gap is [accepted](Self::accept). The message starts with the test's name and
    /// one of these: `is not linearizable`, `has a data race`, `loses a wakeup`, `deadlocks`, `leaks`, `panics`,
    /// `aborts`, `is incomplete`, `is vacuous`, `cannot run`.
    #[track_caller]
    pub fn assert_ok(self) -> Coverage {
        self.reminder.dismiss();
        search::run(self.test)
    }
}

impl Test {
    fn new(explorer: &'static dyn Explorer, create: Box<dyn Fn() -> Box<dyn Any> + Send + Sync>, probe: Probe) -> Self {
        let options = Options::new(explorer);
        Self {
            explorer,
            create,
            probe,
            roles: Vec::new(),
            operations: Vec::new(),
            specifications: Vec::new(),
            options,
            accepted: Accepted::default(),
        }
    }

    #[track_caller]
    fn add_role(&mut self, role: Role) {
        let name = &role.name;
        check_name(name);
        assert!(self.roles.is_empty() || self.has_roles(), "the first `role` must come before all operations");
        assert!(self.roles.iter().all(|other| other.name != *name), "two roles are named `{name}`");
        assert!(role.max_threads > 0, "the role `{name}` needs at least one thread");
        self.roles.push(role);
        self.add_operation("drop", Body::Drop);
    }

    #[track_caller]
    fn add_operation(&mut self, name: &str, body: Body) {
        check_name(name);
        let role = self.roles.len() - 1;
        let is_taken = self.operations.iter().any(|other| other.role == role && *other.name == *name);
        assert!(!is_taken, "two operations are named `{name}`");
        self.operations.push(Operation {
            name: name.into(),
            role,
            body,
            condition: None,
            failures: Vec::new(),
            may_queue: false,
            checks_result: true,
        });
    }

    #[track_caller]
    fn last_operation(&mut self) -> &mut Operation {
        match self.operations.last_mut() {
            Some(operation) if operation.role + 1 == self.roles.len() => operation,
            _ => misuse("this method must follow the operation that it describes"),
        }
    }
}

impl<S: Sequential<Operation = Call, Response = String> + Send + Sync> Explicit for S {
    fn start(&self, merges: bool) -> Transitions<'_> {
        let mut states = vec![self.initial()];
        let mut numbers = HashMap::from([(self.initial(), 0)]);
        Box::new(move |state, call, response| {
            let next = self.after(&states[state], call, response)?;
            if !merges {
                states.push(next);
                return Some(states.len() - 1);
            }
            Some(*numbers.entry(next).or_insert_with_key(|next| {
                states.push(next.clone());
                states.len() - 1
            }))
        })
    }
}

/// Refuses a name that a pin could not contain.
#[track_caller]
fn check_name(name: &str) {
    let is_valid = !name.is_empty() && name.trim() == name && !name.contains([',', ';', '|', ':', '#']);
    assert!(is_valid, "the name {name:?} must not be empty, start or end with a space, or contain one of `,;|:#`");
}

#[track_caller]
fn misuse(message: &str) -> ! {
    panic!("{message}")
}

fn text(result: &dyn Debug) -> String {
    format!("{result:?}")
}

fn typed<H: 'static>(handle: &mut Handle) -> &mut H {
    handle.downcast_mut().expect("an operation gets a handle of its role")
}

fn shared<T: 'static>(object: &mut dyn Any) -> &mut Arc<T> {
    object.downcast_mut().expect("a role gets the object of its test")
}

fn unshared<T: 'static>(object: &mut dyn Any) -> &mut T {
    Arc::get_mut(shared(object)).expect("an object with roles is not shared")
}
