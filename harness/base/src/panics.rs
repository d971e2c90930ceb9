//! Classifies panics by their message, which is the only way in which loom 0.7 and shuttle 0.8 report failures.

/// The evidence of a history that the judge refuses.
pub const HISTORIES: &str = "the model allows every history";
/// The evidence of a deadlock or of a wake-up that is lost.
pub const NO_DEADLOCK: &str = "no thread blocks for ever";
/// The evidence of two accesses of which neither happens before the other.
pub const RACES: &str = "there is no data race";
/// The evidence of leaked memory, or of a message that is never received.
pub const LEAKS: &str = "nothing is leaked";
/// The evidence of a process that dies without a report.
pub const NO_ABORT: &str = "the process does not abort";
/// The evidence of any other panic.
pub const ASSERTIONS: &str = "the case's own assertions hold";

/// Meaning of a panic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PanicKind {
    /// The code failed, with this evidence.
    Wrong(&'static str),
    /// The explorer reached a limit or cannot run the case, so the result is inconclusive.
    Limit,
}

/// Classifies a panic by its message.
pub fn evidence_of(panic: &str) -> PanicKind {
    let panic = panic.trim_start();
    let begins = |words: &[&str]| words.iter().any(|words| panic.starts_with(words));
    if begins(&["deadlock; threads = ", "deadlock! "]) {
        PanicKind::Wrong(NO_DEADLOCK)
    } else if begins(&["Causality violation: "]) {
        PanicKind::Wrong(RACES)
    } else if begins(&["Arc leaked.", "Allocation leaked.", "Messages leaked."]) {
        PanicKind::Wrong(LEAKS)
    } else if begins(LIMITS) {
        PanicKind::Limit
    } else {
        PanicKind::Wrong(ASSERTIONS)
    }
}

/// Prefixes of the messages with which explorers report their own limits.
const LIMITS: &[&str] = &[
    "Model exceeded maximum number of branches.",
    // More threads than loom was told to expect.
    "assertion failed: self.threads.len() < self.max()",
    "assertion failed: threads.len() < self.max_threads",
    "exceeded max_steps bound ",
    // The case is not the same each time that it is run.
    "Reached unexpected exploration state.",
    "possible nondeterminism: ",
    "[loom internal bug]",
    "cannot access Loom execution state from outside a Loom model.",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_wording_is_known() {
        for (panic, found) in [
            ("deadlock; threads = [(Id(0), Blocked(Location(None)))]", PanicKind::Wrong(NO_DEADLOCK)),
            (
                "deadlock! blocked tasks: [main-thread(task 0)]\nfailing schedule:\n\"\n91010\n\"",
                PanicKind::Wrong(NO_DEADLOCK),
            ),
            ("deadlock! task TaskId(1) tried to acquire a Mutex it already holds", PanicKind::Wrong(NO_DEADLOCK)),
            ("Causality violation: Concurrent write accesses to `UnsafeCell`.\n", PanicKind::Wrong(RACES)),
            (
                "\nCausality violation: Concurrent load and mut accesses.\n    created: a.rs:1:2",
                PanicKind::Wrong(RACES),
            ),
            ("Arc leaked.\n  Index: 3", PanicKind::Wrong(LEAKS)),
            ("Allocation leaked.\n  Index: 3", PanicKind::Wrong(LEAKS)),
            ("Messages leaked.\n     Index: 1\n  Messages: 2", PanicKind::Wrong(LEAKS)),
            ("Model exceeded maximum number of branches. This is often caused by an algorithm", PanicKind::Limit),
            ("assertion failed: self.threads.len() < self.max()", PanicKind::Limit),
            ("exceeded max_steps bound 1000000. this might be caused by an unfair schedule", PanicKind::Limit),
            ("Reached unexpected exploration state. Is the model fully deterministic?", PanicKind::Limit),
            ("possible nondeterminism: current execution ended earlier than expected", PanicKind::Limit),
            ("assertion `left == right` failed: one lock, two holders", PanicKind::Wrong(ASSERTIONS)),
            ("there was a deadlock! so I give up", PanicKind::Wrong(ASSERTIONS)),
            ("", PanicKind::Wrong(ASSERTIONS)),
        ] {
            assert_eq!(evidence_of(panic), found, "{panic}");
        }
    }
}
