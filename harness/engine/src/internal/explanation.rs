//! Explanations of counterexamples, rewritten for people.
//!
//! A stored counterexample has its explanation only as text, and gets the same report as a new one. So the sentences
//! that are read here are a part of the stored format. `Divergence` of the vocabulary writes those about a
//! specification, and `why_not_linearizable` of `proofmark-conform` those about a history.

use proofmark_check::internal::debug_tokens::{Kind, SingleQuotes, tokens};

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

/// Returns the explanation of a divergence with its reason first, and the state of the specification last. A
/// history that is not linearizable gets a line for each operation.
pub fn explanation(explanation: &str) -> String {
    match reason_and_state(explanation) {
        (reason, Some(state)) => format!("{reason}; its state is {state}"),
        (reason, None) => history(&reason).unwrap_or(reason),
    }
}

/// Rewrites the explanation of a history that is not linearizable with one operation per line, the impossible ones
/// first. Returns `None` for any other text. Stored files and JSON keep the explanation as it is.
fn history(explanation: &str) -> Option<String> {
    const LEAD: &str = "no order of the operations explains the responses";
    let mut given = explanation.lines();
    let (mut order, mut impossible, mut dead_ends) = (Vec::new(), Vec::new(), Vec::new());
    for part in split_at_commas(given.next()?.strip_prefix(LEAD)?.strip_prefix(": ")?) {
        let part = part.strip_prefix("and ").unwrap_or(part);
        if let Some(operation) = part.strip_suffix(" is impossible") {
            impossible.push(format!("    {operation}"));
        } else if let Some(operation) = part.strip_suffix(" is a dead end") {
            dead_ends.push(format!("    {operation}"));
        } else if part != "at the start" {
            let operation = part.strip_prefix("after ").or_else(|| part.strip_prefix("then "))?;
            order.push(format!("    {operation}"));
        }
    }
    let title = if order.is_empty() { "impossible as the first operation" } else { "impossible after the order below" };
    let sections = [
        (title, impossible),
        ("the longest valid order", order),
        ("could come next, but no valid order continues from there", dead_ends),
    ];
    let mut lines = vec![LEAD.to_owned()];
    for (title, operations) in sections.into_iter().filter(|(_, operations)| !operations.is_empty()) {
        lines.push(format!("  {title}:"));
        lines.extend(operations);
    }
    lines.extend(given.map(str::to_owned));
    Some(lines.join("\n"))
}

/// Splits `Debug` text at the commas outside brackets and strings.
fn split_at_commas(text: &str) -> Vec<&str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for token in tokens(text, SingleQuotes::Character) {
        if token.kind == Kind::Comma && token.depth == 0 {
            parts.push(text[start..token.start].trim_start());
            start = token.end();
        }
    }
    parts.push(text[start..].trim_start());
    parts
}

#[cfg(test)]
mod tests {
    use super::split_at_commas;

    #[test]
    fn brackets_and_quotes_in_literals_do_not_join_operations() {
        let operations = ["Put('(', 1)", r#"Put('"', "a, \"b")"#, "Bob's turn", "Ann's turn"];
        assert_eq!(split_at_commas(&operations.join(", ")), operations);
    }
}
