//! Recognises faults by their names, since a plain Stateright model does not mark them.
//!
//! Only advice depends on this, and no verdict.

/// Returns whether the `Debug` text of an action names a fault. The first known word decides, so `HealPartition` and
/// `Deliver(Failed)` are no faults. The names of fields do not count.
pub(super) fn names_a_fault(action: &str) -> bool {
    let names = action.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
    for word in names.filter(|name| !name.ends_with(':')).flat_map(words) {
        if OTHER_WORDS.split(' ').any(|known| known == word) {
            return false;
        }
        if FAULT_WORDS.split(' ').any(|known| known == word) {
            return true;
        }
    }
    false
}

/// Splits a name in camel case or snake case into words in lower case.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut letters = name.chars().peekable();
    let mut follows_lower_case = false;
    while let Some(letter) = letters.next() {
        let precedes_lower_case = letters.peek().is_some_and(|next| next.is_lowercase());
        if letter.is_uppercase() && (follows_lower_case || precedes_lower_case) {
            spaced.push(' ');
        }
        spaced.push(letter);
        follows_lower_case = letter.is_lowercase();
    }
    spaced.split(|c: char| !c.is_alphabetic()).map(str::to_lowercase).collect()
}

const FAULT_WORDS: &str = "byzantine corrupt corruption crash crashed crashes die dies disconnect drop dropped drops dup \
                           duplicate fail failed fails failure fault isolate kill lose loses loss lost outage \
                           partition pause";

/// Words for actions that repair a fault or react to one, or that carry a message or a timer with any name.
const OTHER_WORDS: &str = "deliver detect end handle heal receive recover recv repair resend restart resume retransmit \
                           retry select send timeout";

#[cfg(test)]
mod tests {
    use super::names_a_fault;

    #[test]
    fn faults_are_told_from_other_actions() {
        for fault in ["Crash(1)", "TMCrash", "LoseAck", "Node(0, Kill)", "\"drop_message\"", "Net::DROP", "Crash2"] {
            assert!(names_a_fault(fault), "{fault}");
        }
        for other in ["Close", "Failover", "HealPartition", "Deliver { msg: Failed }", "Poll { partition: 0 }", "7"] {
            assert!(!names_a_fault(other), "{other}");
        }
    }
}
