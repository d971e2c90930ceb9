//! The thread-locals of std, and their destructors.

use crate::{SEARCHED, add_atomically, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

#[test]
fn each_thread_has_its_own_thread_locals() {
    thread_local!(static OWN: Cell<usize> = const { Cell::new(0) });
    static SHARED: AtomicUsize = AtomicUsize::new(0);

    let scratch = |set: fn(usize), get: fn() -> usize| {
        let test = Threads::scheduled(AtomicUsize::default).operation("use", move |counter, call| {
            set(call.number());
            add_atomically(counter);
            assert!(get() == call.number(), "another thread has used the scratch space");
        });
        only("; use | use;", test)
    };

    let shared = scratch(|number| SHARED.store(number, SeqCst), || SHARED.load(SeqCst));
    fails(shared, &["panics: another thread has used the scratch space"]);
    passes(scratch(|number| OWN.set(number), || OWN.get()), &[SEARCHED]);
}

#[test]
fn thread_locals_are_new_in_each_interleaving() {
    thread_local!(static CALLS: Cell<usize> = const { Cell::new(0) });

    let test = Threads::scheduled(AtomicUsize::default).operation("add", |counter, _| {
        let earlier_calls = add_atomically(counter);
        assert!(CALLS.replace(CALLS.get() + 1) <= earlier_calls, "the thread has served another object");
    });
    passes(only("; add | add;", test), &[SEARCHED]);
}

#[test]
fn threads_switch_in_the_destructors_of_thread_locals() {
    let registry = |leave: fn(&AtomicUsize)| {
        let create = move || Registry { members: AtomicUsize::new(0), leave };
        let test = Threads::scheduled(create).operation("join", |registry, _| {
            add_atomically(&registry.members);
            MEMBERSHIPS.with_borrow_mut(|memberships| memberships.push(Membership(Arc::clone(registry))));
        });
        only("; join | join;", test)
    };

    let in_two_steps = registry(|members| members.store(members.load(SeqCst) - 1, SeqCst));
    fails(in_two_steps, &["panics: a member is left", "pauses before store"]);
    passes(registry(|members| _ = members.fetch_sub(1, SeqCst)), &[SEARCHED]);
}

/// Counts memberships, which end with their threads.
struct Registry {
    members: AtomicUsize,
    leave: fn(&AtomicUsize),
}

impl Drop for Registry {
    fn drop(&mut self) {
        assert!(*self.members.get_mut() == 0, "a member is left");
    }
}

struct Membership(Arc<Registry>);

impl Drop for Membership {
    fn drop(&mut self) {
        (self.0.leave)(&self.0.members);
    }
}

thread_local!(static MEMBERSHIPS: RefCell<Vec<Membership>> = const { RefCell::new(Vec::new()) });
