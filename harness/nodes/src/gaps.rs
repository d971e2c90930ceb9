//! The kinds of gaps of a test of nodes.

proofmark_child::gap_kinds! {
    NO_FAILOVER = "no-failover", Incomplete,
        "Check the election, and the longest timeout that the test states.";
    PARTLY_JUDGED = "partly-judged", Incomplete,
        "Compare more of the nodes' state, so that fewer states of the model explain a run.";
    FEW_DECISIONS = "few-decisions", Vacuous,
        "Check the longest timeout, and exclude faults that the protocol does not tolerate with `without`.";
    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Raise `steps`. If the fault cannot affect these nodes, exclude it with `without`.";
    NO_PERMANENT_CRASH = "no-permanent-crash", Vacuous,
        "Allow that with `may_stay_down` or `tolerated_failures`, and check `may_crash`.";
    MOSTLY_KNOWN_FAILURES = "mostly-known-failures", Vacuous,
        "Mend that failure, or exclude the fault that causes it with `without`.";
}
