//! Gaps: the promises of a test that its runs have not checked. Each fails the test, unless the test accepts it by
//! name.
//!
//! A tool reports the gaps of a search that has found no violation, and [`Accepted::check`] turns them into its
//! verdict. `docs/reference/verdicts.md` lists all kinds.

use std::collections::BTreeSet;
use std::fmt::Write as _;

/// A promise that was not checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    kind: Kind,
    /// The property, action or fault that it concerns, if a test can have several gaps of its kind.
    subject: Option<String>,
    /// A clause that says what has happened.
    pub reason: String,
}

/// The names of the gaps that a test accepts. A name that no gap has is harmless, since it accepts nothing.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    names: BTreeSet<String>,
}

/// The verdict of a test with gaps that it has not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The verdict of the first gap.
    pub verdict: Verdict,
    /// The reason for that verdict on the first line. Then come advice, the other gaps, and the call that accepts them.
    pub text: String,
}

/// The verdicts that a gap can cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The test could not decide something.
    Incomplete,
    /// The test has left something out.
    Vacuous,
}

/// A kind of gap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    /// The name by which a test accepts it.
    pub name: &'static str,
    /// The verdict of a test that does not accept it.
    pub verdict: Verdict,
    /// A sentence that says how to close it.
    advice: &'static str,
}

impl Kind {
    /// Returns a gap of this kind.
    pub fn gap(self, reason: impl Into<String>) -> Gap {
        Gap { kind: self, subject: None, reason: reason.into() }
    }

    /// Returns a gap of this kind that concerns one property, action or fault.
    pub fn gap_of(self, subject: &str, reason: impl Into<String>) -> Gap {
        Gap { subject: Some(subject.to_owned()), ..self.gap(reason) }
    }

    const fn new(name: &'static str, verdict: Verdict, advice: &'static str) -> Self {
        Self { name, verdict, advice }
    }
}

impl Gap {
    /// Returns the name that accepts exactly this gap: `KIND`, or `KIND:SUBJECT`.
    pub fn name(&self) -> String {
        match &self.subject {
            Some(subject) => format!("{}:{subject}", self.kind.name),
            None => self.kind.name.to_owned(),
        }
    }
}

impl Accepted {
    /// Accepts further gaps. A kind without a subject accepts all gaps of that kind.
    pub fn extend<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) {
        self.names.extend(names.into_iter().map(str::to_owned));
    }

    /// Requires that all these gaps are accepted. Returns a line about each, for the result of the test.
    ///
    /// # Errors
    /// If any is not accepted.
    pub fn check(&self, gaps: &[Gap]) -> Result<Vec<String>, Refusal> {
        let mut open: Vec<_> = gaps.iter().filter(|gap| !self.includes(gap)).collect();
        if open.is_empty() {
            return Ok(gaps.iter().map(|gap| format!("accepted: {}", gap.reason)).collect());
        }
        // The verdict *incomplete* comes first, as among the exit codes. Gaps of one kind share their advice.
        open.sort_by_key(|gap| (gap.kind.verdict != Verdict::Incomplete, gap.kind.name));

        let mut text = String::new();
        for of_kind in open.chunk_by(|one, other| one.kind == other.kind) {
            let reasons: Vec<_> = of_kind.iter().map(|gap| gap.reason.as_str()).collect();
            let prefix = if text.is_empty() { "" } else { "also: " };
            let _ = writeln!(text, "{prefix}{}\n{}", reasons.join("; "), of_kind[0].kind.advice);
        }
        let names: Vec<_> = open.iter().map(|gap| gap.name()).collect();
        let _ = write!(text, "If this is intended, add `.accept({names:?})`.");
        Err(Refusal { verdict: open[0].kind.verdict, text })
    }

    fn includes(&self, gap: &Gap) -> bool {
        self.names.contains(gap.kind.name) || self.names.contains(&gap.name())
    }
}

impl Verdict {
    /// Returns its word in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Incomplete => "incomplete",
            Self::Vacuous => "vacuous",
        }
    }
}

/// Declares the kinds, and the list of all of them.
macro_rules! kinds {
    ($($constant:ident = $name:literal, $verdict:ident, $advice:literal;)*) => {
        $(
            #[doc = concat!("The gap `", $name, "`.")]
            pub const $constant: Kind = Kind::new($name, Verdict::$verdict, $advice);
        )*

        /// All kinds, in the order of the manual.
        pub const KINDS: &[Kind] = &[$($constant),*];
    };
}

kinds! {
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

    LAGGING_MEMBER = "lagging-member", Incomplete,
        "Add `.catches_up_without_requests()` to see such a run.";
    NO_FAILOVER = "no-failover", Incomplete,
        "Check the election, and the longest timeout that the test states.";
    PARTLY_JUDGED = "partly-judged", Incomplete,
        "Compare more of the nodes' state, so that fewer states of the model explain a run.";
    FEW_DECISIONS = "few-decisions", Vacuous,
        "Check the longest timeout, and exclude faults that the protocol does not tolerate with `without`.";
    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Raise `steps`. If the fault cannot affect these nodes, exclude it with `without`.";
    NO_PERMANENT_CRASH = "no-permanent-crash", Vacuous,
        "Raise `steps`, and check `may_crash` and the excluded faults.";
    MOSTLY_KNOWN_FAILURES = "mostly-known-failures", Vacuous,
        "Mend that failure, or exclude the fault that causes it with `without`.";
}

#[cfg(test)]
mod tests {
    use super::{Accepted, FEW_TRANSITIONS, Gap, PARTLY_TESTED, UNTAKEN_ACTION, Verdict};

    fn gaps() -> [Gap; 4] {
        [
            UNTAKEN_ACTION.gap_of("Put", "no `Put`"),
            FEW_TRANSITIONS.gap("few"),
            UNTAKEN_ACTION.gap_of("Get(\"a\")", "no `Get`"),
            PARTLY_TESTED.gap_of("ends", "`ends` is partly tested"),
        ]
    }

    fn accepting(names: &[&str]) -> Accepted {
        let mut accepted = Accepted::default();
        accepted.extend(names.iter().copied());
        accepted
    }

    #[test]
    fn a_refusal_names_each_gap_and_the_call_that_accepts_them() {
        let refusal = accepting(&["few-transitions"]).check(&gaps()).unwrap_err();
        let lines: Vec<_> = refusal.text.lines().collect();
        assert_eq!(refusal.verdict, Verdict::Incomplete);
        assert_eq!((lines.len(), lines[0], lines[2]), (5, "`ends` is partly tested", "also: no `Put`; no `Get`"));
        let call = r#".accept(["partly-tested:ends", "untaken-action:Put", "untaken-action:Get(\"a\")"])"#;
        assert_eq!(lines[4], format!("If this is intended, add `{call}`."));
    }

    #[test]
    fn a_name_accepts_only_its_own_gap_or_kind() {
        let others = ["few-transitions", "partly-tested:ends"];
        let check = |name| accepting(&[others[0], others[1], name]).check(&gaps());
        assert_eq!(check("untaken-action").unwrap()[0], "accepted: no `Put`");
        for name in ["untaken-action:Put", "untaken-action:", "untaken", "Put", "", "*", "all"] {
            assert_eq!(check(name).unwrap_err().verdict, Verdict::Vacuous, "{name}");
        }
    }

    #[test]
    fn an_unused_name_never_fails() {
        assert_eq!(accepting(&["few-transitions", "no-such-gap"]).check(&[]), Ok(Vec::new()));
    }
}
