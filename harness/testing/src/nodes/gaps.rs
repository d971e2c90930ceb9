//! The kinds of gaps of a test of nodes.

proofmark_base::gap_kinds! {
    NO_FAILOVER = "no-failover", Incomplete,
        "Check the election, and the longest timeout that the test states.";
    PARTLY_JUDGED = "partly-judged", Incomplete,
        "Report fewer actions in each step, or give them arguments that rule out the states which a crash has undone.";
    FEW_DECISIONS = "few-decisions", Vacuous,
        "Check the longest timeout, and exclude faults that the protocol does not tolerate with `without`.";
    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Raise `steps`. If the fault cannot affect these nodes, exclude it with `without`.";
    NO_PERMANENT_CRASH = "no-permanent-crash", Vacuous,
        "Allow that with `may_stay_down` or `tolerated_failures`, and check `may_crash`.";
    MOSTLY_KNOWN_FAILURES = "mostly-known-failures", Vacuous,
        "Mend that failure, or exclude the fault that causes it with `without`.";
}
