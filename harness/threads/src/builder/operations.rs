//! The methods of [`Threads`] that describe the object: its roles, its operations and its specifications.
//!
//! An operation belongs to the latest role, whose handles have the builder's type `H`. So no downcast here can fail.

use super::{Threads, misuse};
use crate::test::{Body, Handle, Operation, Role, Test};
use crate::value::Call;
use proofmark_base::linearizability::Sequential;
use std::any::Any;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::sync::Arc;

/// # The operations
impl<T: 'static, H: 'static> Threads<T, H> {
    /// Starts a role, such as the sender of a channel. The operations that follow belong to it.
    ///
    /// Up to `max_threads` threads have this role, and `handle` makes a handle for each. A role without a thread gets
    /// one handle too. Then the rest of the object is dropped. The role has the operation `drop`, which drops the
    /// handle.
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

    /// Adds an async operation, which only other calls may wake. Scenarios await it, cancel it after its first poll,
    /// and poll it again with another waker.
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

    /// Sets the form of the last [`blocking`](Self::blocking) operation that runs on one thread. It returns `None`
    /// where that would block, and otherwise has the same effect and result.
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

    /// Declares that the last [`future`](Self::future) is not cancel safe. It is then dropped early only if the
    /// scenario ends while it waits.
    #[track_caller]
    pub fn without_cancelling(mut self) -> Self {
        match &mut self.test.last_operation().body {
            Body::Future { is_cancellable, .. } => *is_cancellable = false,
            _ => misuse("`without_cancelling` must follow `future`"),
        }
        self
    }

    /// Skips calls of the last operation unless the handle meets a condition, such as holding a guard. The condition
    /// must not read what threads share. If an operation has several conditions, all must hold.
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

    /// Lets the last operation wait behind another call that rightly waits, as a reader of a fair lock does behind a
    /// writer.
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
    /// Without a response, [`Sequential::after`] must return the state after the call, or `None` if the call has to
    /// wait or its [condition](Self::when) is false. A cancelled call must have no effect, and is not passed on.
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

impl Test {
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

/// Refuses a name that a pin could not contain.
#[track_caller]
fn check_name(name: &str) {
    let is_valid = !name.is_empty() && name.trim() == name && !name.contains([',', ';', '|', ':', '#']);
    assert!(is_valid, "the name {name:?} must not be empty, start or end with a space, or contain one of `,;|:#`");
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
