//! The kinds of gap in a fault test.
#![cfg_attr(not(unix), allow(dead_code, reason = "only Unix runs tests"))]

proofmark_child::gap_kinds! {
    UNCONFIRMED_VIOLATION = "unconfirmed-violation", Incomplete,
        "Load may explain that, and so may a bug that needs rare timing. Use fewer jobs, and repeat the plan.";
}
