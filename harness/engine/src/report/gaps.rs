//! The kinds of gaps of models and drivers.

pub use proofmark_base::gaps::{Accepted, Gap};

proofmark_base::gap_kinds! {
    PARTLY_TESTED = "partly-tested", Incomplete,
        "A behaviour may leave the boundary and never reach the goal. Limit the model by its guards instead.";

    UNTAKEN_ACTION = "untaken-action", Vacuous,
        "Check the model's guard and the code. If the code cannot take such an action, `exclude` it.";
    INEFFECTIVE_ACTION = "ineffective-action", Vacuous,
        "Check the code, and compare the action's effect in `agree`.";
    UNSEEN_INTERNAL = "unseen-internal", Vacuous,
        "Shrink the code's sizes, and compare the action's effect. If the code lacks the action, `exclude` it.";
    MISSED_GOAL = "missed-goal", Vacuous,
        "Check whether the code gives up early, and compare the effects of its internal steps.";
    INITIAL_STATE_ONLY = "initial-state-only", Vacuous,
        "Check whether internal steps undo each request, as in a cache that evicts everything.";
    FEW_TRANSITIONS = "few-transitions", Vacuous,
        "Check whether the code gets stuck, and add the requests and faults that lead to the other transitions.";
    THREAD_LOCAL_STATE = "thread-local-state", Incomplete,
        "Reset the test's thread-locals in `create`. If they are the code's own, one instance affects the next.";
    HELD_BACK_TASKS = "held-back-tasks", Incomplete,
        "If the tasks may do their work earlier, select the action that waits with `internal_or_requested`.";
    UNCHECKED_PROPERTY = "unchecked-property", Incomplete,
        "Choose smaller constants, or raise the limit in the `Config` of `drive!`, such as `max_states`.";
    UNUSED_OPTION = "unused-option", Vacuous,
        "Remove the call, or change the test so that it applies.";
    PARTIAL_PIN = "partial-pin", Vacuous,
        "The pin no longer reaches the step that failed. If the model was changed to rule that out, remove the pin.";
}

/// Returns the gap of a pin. `clause` says which of its steps the model has disabled.
pub fn partial_pin(file: &std::path::Path, clause: &str) -> Gap {
    let reason = format!("the pin {} was replayed only in part: {clause}", file.display());
    PARTIAL_PIN.gap_of(&file.file_stem().unwrap_or_default().to_string_lossy(), reason)
}
