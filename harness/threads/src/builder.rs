//! The user's description of a test.
//!
//! The methods erase the user's types at once, and fill a [`Test`]. Each submodule is one section of their rustdoc.

mod constructors;
mod operations;
mod search;

use crate::test::Test;
use proofmark_base::Reminder;
use std::marker::PhantomData;
use std::sync::Arc;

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

#[track_caller]
fn misuse(message: &str) -> ! {
    panic!("{message}")
}
