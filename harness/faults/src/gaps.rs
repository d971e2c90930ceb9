//! The kinds of gap in a fault test.
#![cfg_attr(not(unix), allow(dead_code, reason = "only Unix runs tests"))]

proofmark_base::gap_kinds! {
    UNCONFIRMED_VIOLATION = "unconfirmed-violation", Incomplete,
        "Load may explain that, and so may a bug that needs rare timing. Use fewer jobs, and repeat the plan.";
    MISSING_FAULT = "missing-fault", Incomplete,
        "Use a machine that can inject these faults, or accept all that are missing with --allow-missing-faults.";
    OUTSIDE_DATA = "outside-data", Incomplete,
        "Disk faults reach only the files in {dir}. Have the nodes keep all their data there.";
    UNRELIABLE_TRACING = "unreliable-tracing", Incomplete,
        "Configure the nodes so that they avoid this.";
    REFUSED_IO = "refused-io", Incomplete,
        "Only the program's fallback was tested. Turn off its asynchronous I/O to test that on purpose.";
    UNMOVED_TIMER = "unmoved-timer", Incomplete,
        "Allow `pidfd_getfd`, which a container does with `--cap-add SYS_PTRACE`.";
    UNUSED_DIRECTORY = "unused-directory", Vacuous,
        "If the nodes store any data, have them keep it in {dir}.";
    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Check that the nodes and the clients use what the fault hits, and that `timeout` in [faults] is long enough.";
    UNCHECKED_PROGRESS = "unchecked-progress", Vacuous,
        "That needs a fault that spares a majority, and clients that keep asking each of its nodes, with a `timeout` \
         well below `progress`.";
    MISSED_STEP = "missed-step", Vacuous,
        "Check the text against the nodes' logs, and that the nodes log it at once and soon after a fault.";
    NO_LEADER = "no-leader", Vacuous,
        "On the leader, `role` must succeed, and print `leader`, `primary` or `master` as its first word.";
}
