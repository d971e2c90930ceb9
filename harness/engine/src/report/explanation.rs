//! Explanations of counterexamples, rewritten for people.
//!
//! A stored counterexample has its explanation only as text, and gets the same report as a new one. So the sentences
//! that are read here are a part of the stored format. `Divergence` of the vocabulary writes them.

/// Splits the explanation of a divergence into its reason, which starts with the broken rule, and the state of the
/// specification, which can be long. Stored files and JSON keep the explanation as it is.
pub fn reason_and_state(explanation: &str) -> (String, Option<&str>) {
    let refusal = explanation.strip_prefix("the specification does not allow \"");
    if let Some((action, rest)) = refusal.and_then(|rest| rest.split_once("\" in ")) {
        let refusal = format!("the specification does not allow \"{action}\"");
        return match rest.strip_suffix(" is false").and_then(|rest| rest.rsplit_once(": ")) {
            Some((state, guard)) => (format!("the guard {guard} is false, so {refusal}"), Some(state)),
            None => (refusal, Some(rest)),
        };
    }
    let initial = explanation.strip_prefix("the initial state stands for ");
    if let Some(state) = initial.and_then(|rest| rest.strip_suffix(", which is no initial state of the specification"))
    {
        return ("the specification does not allow this initial state".to_owned(), Some(state));
    }
    match explanation.strip_prefix("the specification's actions lead elsewhere:") {
        Some(changes) => {
            (format!("the next state differs from the specification's:{}", changes.trim_end_matches(';')), None)
        }
        None => (explanation.to_owned(), None),
    }
}

/// Returns the explanation of a divergence with its reason first, and the state of the specification last.
pub fn explanation(explanation: &str) -> String {
    match reason_and_state(explanation) {
        (reason, Some(state)) => format!("{reason}; its state is {state}"),
        (reason, None) => reason,
    }
}
