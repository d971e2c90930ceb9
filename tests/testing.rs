//! `proofmark-testing` in a test that is optimised although that crate is not, as after its own advice.

#[test]
fn an_optimised_test_is_recognised() {
    assert!(proofmark_engine::is_optimised!());
}
