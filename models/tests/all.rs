//! Tests of all models.

mod catalogue;
mod stateright;

/// Returns whether `PROOFMARK_DEEP` is set, which asks for the slow and thorough form of each test.
fn is_deep() -> bool {
    std::env::var_os("PROOFMARK_DEEP").is_some()
}
