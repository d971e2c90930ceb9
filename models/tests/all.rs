//! Tests of all models.

mod catalogue;
mod stateright;

use proofmark_test_support::is_deep;
