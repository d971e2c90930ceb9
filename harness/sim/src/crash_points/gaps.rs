//! The kinds of gaps of a test of crash points. Such a test can also have those of its driver, and two of a
//! simulation.

proofmark_base::gap_kinds! {
    UNTRIED_FAULTS = "untried-faults", Incomplete,
        "Raise the `time_limit`, or optimise the code's build. Exclude faults that it need not survive with `without`.";
    PARTLY_JUDGED = "partly-judged", Incomplete,
        "Enable a restart in every state, also after a restart, and keep internal steps within the boundary.";
    STATE_IN_DOUBT = "state-in-doubt", Incomplete,
        "If `perform` takes its arguments from `before`, put them into the action, or add `stop_after_errors()`.";
    PANIC_AFTER_ERROR = "panic-after-error", Incomplete,
        "Such a panic may be a failed check. Return errors with `?`, and compare values with `equals`.";
    UNREPEATABLE_CHOICES = "unrepeatable-choices", Incomplete,
        "Make the code's choices deterministic. They may depend on a `static` or on an address.";
    MOSTLY_KNOWN_FAILURES = "mostly-known-failures", Vacuous,
        "Mend that failure, or exclude the fault that causes it with `without`.";
}
