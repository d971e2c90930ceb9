//! Weak exchanges that fail spuriously.

use crate::{SEARCHED, assert_contains, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

#[test]
fn a_weak_exchange_fails_or_the_pass_says_that_none_did() {
    let test = flag(|flag| flag.compare_exchange_weak(false, true, SeqCst, SeqCst).is_ok());
    if CAN_FAIL {
        let report = fails(test, &["is not linearizable", "`compare_exchange_weak` fails spuriously", "take → false"]);
        assert_contains(crate::pin_of(&report), &["!"]);
    } else {
        passes(test, &[NONE_FAILED]);
    }
}

#[test]
fn a_weak_exchange_in_a_loop_passes() {
    let test = flag(|flag| flag.try_update(SeqCst, SeqCst, |is_taken| (!is_taken).then_some(true)).is_ok());
    let summary = passes(test, &[SEARCHED, "`take` returned false and true"]);
    assert_eq!(summary.contains(NONE_FAILED), !CAN_FAIL, "{summary}");
}

#[test]
fn a_strong_exchange_never_fails_spuriously() {
    let test = flag(|flag| flag.compare_exchange(false, true, SeqCst, SeqCst).is_ok());
    passes(test, &[SEARCHED, "`take` returned false and true"]);
}

/// Returns a test of a flag that exactly one call must get.
fn flag(take: fn(&AtomicBool) -> bool) -> Threads<AtomicBool> {
    only("; take | take;", Threads::scheduled(AtomicBool::default).operation("take", move |flag, _| take(flag)))
}

/// Debug assertions stand for an unoptimised build, as in Cargo's default profiles.
const CAN_FAIL: bool = cfg!(all(target_arch = "x86_64", debug_assertions));
const NONE_FAILED: &str = "no `compare_exchange_weak` failed spuriously";
