//! Finds out whether a type implements [`Describe`], where its bounds do not say so.

use crate::Describe;
use std::cell::Cell;
use std::iter::FusedIterator;
use std::marker::PhantomData;

/// Panics if the model `M`, which is about to be checked as a plain one, implements [`Describe`]. `remedy` says how to
/// keep what the model states there.
#[doc(hidden)]
#[track_caller]
pub fn refuse_described<M>(name: &str, remedy: &str) {
    assert!(!is_described::<M>(), "{name} implements `Describe`, and {remedy}");
}

/// Stable Rust cannot specialise a generic function, but the standard library does: `Iterator::fuse` has no effect on a
/// [`FusedIterator`], as its documentation says. [`Calls`] is one exactly if `M` implements `Describe`.
fn is_described<M>() -> bool {
    let calls = Cell::new(0);
    let mut fused = Calls::<M>(&calls, PhantomData).fuse();
    fused.next();
    fused.next();
    calls.get() == 2
}

/// An empty iterator that counts the calls of `next`.
struct Calls<'a, M>(&'a Cell<u8>, PhantomData<M>);

impl<M> Iterator for Calls<'_, M> {
    type Item = ();

    fn next(&mut self) -> Option<()> {
        self.0.update(|calls| calls + 1);
        None
    }
}

impl<M: Describe> FusedIterator for Calls<'_, M> {}
