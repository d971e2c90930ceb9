//! The methods of a [`Driver`] that connect it to the code.
//!
//! They are compiled for each test, so each only erases the types of its closure and stores that in the link.

use super::{Driver, Result, States, Step};
use crate::runs::link::code::{Create, Perform, Reply};
use proofmark_base::set_once;
use proofmark_check::internal::{action_of, state_of};
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::pin::Pin;
use std::sync::Arc;

/// # The code
impl<M: Checkable, C: 'static> Driver<M, C> {
    /// Sets how to create the code for an initial state of the model. Every run calls it, and drops the code at its end.
    #[track_caller]
    pub fn create(self, create: impl Fn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        self.create_async(async move |initial| create(initial))
    }

    /// Sets how the code performs an action. The [`Step`] checks what it returns.
    #[track_caller]
    pub fn perform(
        mut self,
        perform: impl Fn(&mut C, &M::Action, &mut Step<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        let erased: Arc<Perform> = Arc::new(move |code, action, filter| {
            Reply::Ready(perform(typed(code), action_of::<M>(action), &mut Step::new(filter)))
        });
        set_once(&mut self.link.code.perform, "`perform`", erased);
        self
    }

    /// Adds a comparison of the code with the model's state. It is called once after `create`, and once after each step.
    /// All comparisons must fit the same state.
    pub fn agree(mut self, agree: impl Fn(&mut C, &mut States<'_, M>) -> Result + Send + Sync + 'static) -> Self {
        self.link
            .code
            .agree
            .push(Arc::new(move |code, filter| Reply::Ready(agree(typed(code), &mut States::new(filter)))));
        self
    }

    /// Like [`create`](Self::create), with an async closure.
    #[track_caller]
    pub fn create_async(mut self, create: impl AsyncFn(&M::State) -> Result<C> + Send + Sync + 'static) -> Self {
        let create = Arc::new(create);
        let erased: Arc<Create> = Arc::new(move |initial| {
            let create = Arc::clone(&create);
            Box::pin(async move { Ok(Box::new(create(state_of::<M>(initial)).await?) as Box<dyn Any>) })
        });
        set_once(&mut self.link.code.create, "`create`", erased);
        self
    }

    /// Like [`perform`](Self::perform), with an async closure.
    #[track_caller]
    pub fn perform_async(
        mut self,
        perform: impl AsyncFn(&mut C, &M::Action, &mut Step<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        let perform = Arc::new(perform);
        let erased: Arc<Perform> = Arc::new(move |code, action, filter| {
            let perform = Arc::clone(&perform);
            let call = async move { perform(typed(code), action_of::<M>(action), &mut Step::new(filter)).await };
            Reply::Later(Box::pin(call))
        });
        set_once(&mut self.link.code.perform, "`perform`", erased);
        self
    }

    /// Like [`agree`](Self::agree), with an async closure.
    pub fn agree_async(
        mut self,
        agree: impl AsyncFn(&mut C, &mut States<'_, M>) -> Result + Send + Sync + 'static,
    ) -> Self {
        let agree = Arc::new(agree);
        self.link.code.agree.push(Arc::new(move |code, filter| {
            let agree = Arc::clone(&agree);
            Reply::Later(Box::pin(async move { agree(typed(code), &mut States::new(filter)).await }))
        }));
        self
    }

    /// Sets the async runtime. The closure gets a whole run as a future, and must block until that has finished.
    ///
    /// The runtime's other tasks run after `create` and after each action, before the comparisons. Half of the random
    /// walks let them fall behind instead. Futures that need no particular runtime work without this method.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// # struct Counter;
    /// # impl Model for Counter {
    /// #     type State = u64;
    /// #     type Action = ();
    /// #     fn init_states(&self) -> Vec<u64> { vec![0] }
    /// #     fn actions(&self, _: &u64, actions: &mut Vec<()>) { actions.push(()) }
    /// #     fn next_state(&self, count: &u64, _: ()) -> Option<u64> { Some((count + 1) % 4) }
    /// # }
    /// use std::time::Duration;
    /// use tokio::runtime::Builder;
    ///
    /// let runtime = || Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    ///
    /// // The model `Counter` counts its steps modulo 4. The test stays a plain `#[test]`.
    /// drive!(Counter)
    ///     .runtime(move |run| runtime().block_on(run))
    ///     .create(|_| Ok(0))
    ///     .perform_async(async |count, _, _| {
    ///         tokio::time::sleep(Duration::from_secs(60)).await;
    ///         Ok(*count += 1)
    ///     })
    ///     .agree(|count, model| model.equals("count", *count % 4, |count| *count))
    /// #   .walk_steps(100)
    ///     .assert_ok();
    /// ```
    #[track_caller]
    pub fn runtime(
        mut self,
        block_on: impl Fn(Pin<&mut (dyn Future<Output = ()> + '_)>) + Send + Sync + 'static,
    ) -> Self {
        set_once(&mut self.link.code.runtime, "`runtime`", Arc::new(block_on));
        self
    }

    /// Accepts the panics whose message or place contains this text, if they do not unwind out of the driver's closures.
    /// An empty text accepts all of those.
    ///
    /// By default, a panic fails its run, even if it ends only a task or a thread, or if the code catches it.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// # struct Counter;
    /// # impl Model for Counter {
    /// #     type State = u64;
    /// #     type Action = ();
    /// #     fn init_states(&self) -> Vec<u64> { vec![0] }
    /// #     fn actions(&self, _: &u64, actions: &mut Vec<()>) { actions.push(()) }
    /// #     fn next_state(&self, count: &u64, _: ()) -> Option<u64> { Some((count + 1) % 4) }
    /// # }
    /// // The model `Counter` counts its steps modulo 4. The code counts the jobs that have failed.
    /// drive!(Counter)
    ///     .create(|_| Ok(0))
    ///     .perform(|failures, _, _| {
    ///         let job = std::thread::spawn(|| panic!("this job fails"));
    ///         Ok(*failures += u64::from(job.join().is_err()))
    ///     })
    ///     .agree(|failures, model| model.equals("failures", *failures % 4, |count| *count))
    ///     .accept_panic("this job fails")
    /// #   .walk_steps(0)
    ///     .assert_ok();
    /// ```
    pub fn accept_panic(mut self, text: &str) -> Self {
        self.link.code.panics.accepted.push(text.to_owned());
        self
    }

    /// Performs the runs in a child process, one at a time. Code that aborts, exits, overflows its stack or allocates
    /// without limit then fails only this test, with the shrunk steps.
    ///
    /// The child repeats the test from its start, so call [`assert_ok`](Self::assert_ok) on the test's own thread.
    /// Changes that the closures make to captured variables stay in the child.
    ///
    /// ```
    /// # use {proofmark_engine::drive, stateright::Model};
    /// # struct Counter;
    /// # impl Model for Counter {
    /// #     type State = u64;
    /// #     type Action = ();
    /// #     fn init_states(&self) -> Vec<u64> { vec![0] }
    /// #     fn actions(&self, _: &u64, actions: &mut Vec<()>) { actions.push(()) }
    /// #     fn next_state(&self, count: &u64, _: ()) -> Option<u64> { Some((count + 1) % 4) }
    /// # }
    /// // The model `Counter` counts its steps modulo 4. The test fails with "Counter diverges", and shows three steps.
    /// # let test = || {
    /// drive!(Counter)
    ///     .create(|_| Ok(0))
    ///     .perform(|count, _, _| if *count == 2 { std::process::exit(0) } else { Ok(*count += 1) })
    ///     .agree(|count, model| model.equals("count", *count, |count| *count))
    ///     .child_process()
    ///     .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("Counter diverges"), "{report}");
    /// ```
    pub fn child_process(mut self) -> Self {
        self.link.options.child_process = true;
        self
    }
}

fn typed<C: 'static>(code: &mut dyn Any) -> &mut C {
    code.downcast_mut().expect("a driver gets the code that it has created")
}
