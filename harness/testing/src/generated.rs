//! Draws the actions of a driver from strategies of proptest.
//!
//! A model that is small enough for a tour has two or three values, but many bugs need others. [`Generate`] adds walks
//! beyond the model's bounds to [`drive!`](crate::drive). This register passes the tour, but keeps only 16 bits:
//!
//! ```
//! use proofmark_testing::{drive, generated::Generate, stateright::Model};
//! use proptest::prelude::any;
//!
//! /// The state is the latest value, and each action writes one.
//! struct Register;
//!
//! impl Model for Register {
//!     type State = u32;
//!     type Action = u32;
//!
//!     fn init_states(&self) -> Vec<u32> { vec![0] }
//!     fn actions(&self, _: &u32, values: &mut Vec<u32>) { values.extend([1, 2]) }
//!     fn next_state(&self, _: &u32, value: u32) -> Option<u32> { Some(value) }
//! }
//!
//! # let test = || {
//! drive!(Register)
//!     .create(|_| Ok(0))
//!     .perform(|stored, &value, _| Ok(*stored = value as u16))
//!     .agree(|stored, model| model.equals("value", u32::from(*stored), |value| *value))
//!     .generate(|_state| any::<u32>())
//!     .assert_ok();
//! # };
//! # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
//! # assert!(report.contains("65536"), "{report}");
//! ```
//!
//! The test fails, and shrinks the value to 65536. Keep the range of keys small, so that actions meet on one, and let
//! values be wide. A rule of the code, such as its capacity, belongs in `next_state`, since these walks ignore
//! `actions`.
//!
//! [`drive_state_machine!`](crate::drive_state_machine) takes a model of proptest-state-machine instead.

mod state_machine;

pub use state_machine::{State, StateMachine};

use crate::driver::Driver;
use proofmark_check::counterexample_file::Origin;
use proofmark_check::internal::{erase_generated, state_of};
use proofmark_check::{AnyAction, AnyState};
use proofmark_engine::internal::link::{Generator, Link, Source, Tree};
use proofmark_vocabulary::Checkable;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use std::fmt::Debug;
use std::marker::PhantomData;
use std::sync::Arc;

/// Parts for the macros. They are not public API.
#[doc(hidden)]
pub mod internal {
    pub use super::state_machine::{Functions, drive};
    pub use proofmark_engine::internal::{with_build, with_panic_strategy};
    pub use proofmark_engine::is_optimised;
}

/// Adds the method [`generate`](Self::generate) to a [`Driver`].
pub trait Generate<M: Checkable>: sealed::Sealed {
    /// Adds walks whose actions come from a strategy, which the closure returns for the current state.
    ///
    /// These walks ignore the model's `within_boundary`, and an action need not be among its `actions`. It is requested
    /// unless `next_state` returns `None`. A failure is shrunk to fewer steps and to simpler arguments.
    ///
    /// # Panics
    /// If the driver has a strategy already.
    #[must_use = "call `assert_ok`"]
    fn generate<S>(self, strategy: impl Fn(&M::State) -> S + Send + Sync + 'static) -> Self
    where
        S: Strategy<Value = M::Action, Tree: 'static> + 'static;
}

impl<M: Checkable, C> Generate<M> for Driver<M, C> {
    #[track_caller]
    fn generate<S>(self, strategy: impl Fn(&M::State) -> S + Send + Sync + 'static) -> Self
    where
        S: Strategy<Value = M::Action, Tree: 'static> + 'static,
    {
        Link::generate(self, Arc::new(Strategies::<M, _> { strategy, config: config(), model: PhantomData }))
    }
}

mod sealed {
    pub trait Sealed {}

    impl<M, C> Sealed for crate::driver::Driver<M, C> {}
}

/// The strategies of a driver of `M`.
struct Strategies<M, F> {
    /// Returns the strategy of a state.
    strategy: F,
    config: Config,
    model: PhantomData<fn(M)>,
}

impl<M: Checkable, F, S> Generator for Strategies<M, F>
where
    F: Fn(&M::State) -> S + Send + Sync,
    S: Strategy<Value = M::Action, Tree: 'static> + 'static,
{
    fn draw(&self, state: &AnyState, seed: u64) -> Option<Box<dyn Tree>> {
        let tree = (self.strategy)(state_of::<M>(state)).new_tree(&mut runner(&self.config, seed)).ok()?;
        Some(Box::new(Erased::<M, _> { tree, model: PhantomData }))
    }

    fn source(&self) -> Box<dyn Source + '_> {
        Box::new(Draws { strategies: self, strategy: None, runner: runner(&self.config, 0), drawn: None })
    }
}

/// The draws of one walk. They share a runner, since a new one costs more than most draws.
struct Draws<'a, M: Checkable, F, S> {
    strategies: &'a Strategies<M, F>,
    /// The strategy of the current state.
    strategy: Option<S>,
    runner: TestRunner,
    /// The action of the last draw, and its seed.
    drawn: Option<(M::Action, u64)>,
}

impl<M: Checkable, F, S> Source for Draws<'_, M, F, S>
where
    F: Fn(&M::State) -> S,
    S: Strategy<Value = M::Action>,
{
    fn set_state(&mut self, state: &AnyState) {
        self.strategy = Some((self.strategies.strategy)(state_of::<M>(state)));
    }

    fn draw(&mut self, seed: u64) -> Option<&dyn Debug> {
        let strategy = self.strategy.as_ref().expect("a state comes first");
        *self.runner.rng() = rng(seed);
        let action = if let Ok(tree) = strategy.new_tree(&mut self.runner) {
            tree.current()
        } else {
            // The runner also counts the values that the filters of earlier draws have rejected.
            self.runner = runner(&self.strategies.config, seed);
            strategy.new_tree(&mut self.runner).ok()?.current()
        };
        Some(&self.drawn.insert((action, seed)).0)
    }

    fn take_action(&mut self) -> AnyAction {
        let (action, seed) = self.drawn.take().expect("a draw comes first");
        erase_generated::<M>(action, Origin::of_seed(seed))
    }
}

/// A tree of the actions of `M`.
struct Erased<M, T> {
    tree: T,
    model: PhantomData<fn(M)>,
}

impl<M: Checkable, T: ValueTree<Value = M::Action>> Tree for Erased<M, T> {
    fn current(&self, origin: Origin) -> AnyAction {
        erase_generated::<M>(self.tree.current(), origin)
    }

    fn simplify(&mut self) -> bool {
        self.tree.simplify()
    }

    fn complicate(&mut self) -> bool {
        self.tree.complicate()
    }
}

/// Returns the options of strategies. It states those that they read, since the defaults depend on the environment.
fn config() -> Config {
    Config {
        cases: FLAT_MAP_DRAWS,
        max_flat_map_regens: u32::MAX,
        max_local_rejects: MAX_FILTERED,
        failure_persistence: None,
        ..Config::default()
    }
}

fn runner(config: &Config, seed: u64) -> TestRunner {
    TestRunner::new_with_rng(config.clone(), rng(seed))
}

fn rng(seed: u64) -> TestRng {
    // Saved failures have these seeds, so the expansion must not change.
    let bytes = (u128::from(seed) + 1).wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645).to_le_bytes();
    TestRng::from_seed(RngAlgorithm::XorShift, &bytes)
}

/// Number of inner values that `prop_flat_map` tries for a simpler outer one.
const FLAT_MAP_DRAWS: u32 = 8;
/// Number of values that the filters of one draw may reject.
const MAX_FILTERED: u32 = 1_024;
