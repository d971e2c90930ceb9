//! The test of the tutorial, and the same test of the mended code.

use proofmark_testing::threads::Threads;
use unchanged_code::Interner;

#[test]
#[should_panic(expected = "interner is not linearizable")]
fn interner() {
    Threads::scheduled(Interner::default)
        .operation("intern a", |interner, _| interner.intern("a"))
        .operation("intern b", |interner, _| interner.intern("b"))
        .assert_ok();
}

#[test]
fn mended_interner() {
    Threads::scheduled(Interner::default)
        .operation("intern a", |interner, _| interner.intern_mended("a"))
        .operation("intern b", |interner, _| interner.intern_mended("b"))
        .max_calls(3)
        .random_scenarios(0, 0)
        .assert_ok();
}
