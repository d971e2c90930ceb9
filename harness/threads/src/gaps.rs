//! The kinds of gaps of a test of threads.

proofmark_base::gap_kinds! {
    LOWERED_PREEMPTIONS = "lowered-preemptions", Incomplete,
        "Two threads can yield to each other for ever while they spin for a third. Set `max_threads(2)` or \
         `preemptions(1)`, or use the scheduler.";
    UNCHECKED_WRITE = "unchecked-write", Incomplete,
        "The writer seems to hold a lock or `RefCell` of std, which stops all threads. Use the explorer's types there.";
    UNUSED_OPTION = "unused-option", Incomplete,
        "The operating system schedules real threads. Set the option only for the other explorers.";
    ONE_PROCESSOR = "one-processor", Incomplete,
        "Calls then overlap only if they wait. Give the test a second processor, or use the scheduler.";
    NO_INTERLEAVING = "no-interleaving", Vacuous,
        "The object must use the atomics and locks of loom 0.7 or shuttle 0.9, for which most crates need a feature or \
         RUSTFLAGS=\"--cfg loom\". The scheduler sees no C code, assembly or I/O. To test only the drops, let each \
         operation read a `Value` that the object holds.";
    UNFINISHED_OPERATION = "unfinished-operation", Vacuous,
        "Raise `max_calls`, or add an operation that enables it.";
    FAILING_OPERATION = "failing-operation", Vacuous,
        "Raise `max_calls`, fill the object in its constructor, or add an operation or a role that lets it succeed.";
    STOPPED_CLOCK = "stopped-clock", Vacuous,
        "Add an operation that holds a static `Mutex` while it calls `thread::sleep`.";
    UNINTERRUPTED_OPERATION = "uninterrupted-operation", Vacuous,
        "Check that it uses atomics or locks that the explorer sees: loom and shuttle see only their own types, and \
         the scheduler sees no C code, `fetch_max` or `fetch_min`.";
    UNSHARED_VALUE = "unshared-value", Vacuous,
        "Raise `max_calls`. It takes 5 for one thread to lock, write and unlock, and for another to lock and write.";
}
