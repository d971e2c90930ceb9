//! Gaps: the promises of a test that its runs have not checked. Each fails the test, unless the test accepts it by
//! name.
//!
//! A tool reports the gaps of a search that has found no violation, and [`Accepted::check`] turns them into its
//! verdict. Each tool declares its kinds with `gap_kinds!`, and `docs/reference/verdicts.md` lists all of them.

use crate::Verdict;
use crate::repeat::quote;
use std::collections::BTreeSet;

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
    spelling: Spelling,
}

/// The way in which the users of a tool accept gaps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Spelling {
    /// `.accept(["NAME"])` in Rust.
    #[default]
    Method,
    /// `--accept NAME` on a command line.
    Flag,
}

/// The verdict of a test with gaps that it has not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The verdict of the first gap: *incomplete* or *vacuous*.
    pub verdict: Verdict,
    /// The reason, the advice, and the sentence that names the remedy.
    pub text: String,
    /// The reason for that verdict, on one line.
    pub reason: String,
    /// Lines with advice and the other gaps.
    pub advice: String,
    /// The call or the options that accept the gaps.
    pub remedy: String,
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

impl Refusal {
    /// Returns the lines that follow the reason, with more advice before the last.
    pub fn lines_with<'a>(&'a self, more: impl IntoIterator<Item = &'a str>) -> impl Iterator<Item = String> {
        self.advice.lines().chain(more).map(str::to_owned).chain([if_intended(&self.remedy)])
    }
}

fn if_intended(remedy: &str) -> String {
    format!("If this is intended, add `{remedy}`.")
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

    /// Declares a kind. Use `gap_kinds!`, which also lists it.
    ///
    /// # Panics
    /// Unless the verdict is *incomplete* or *vacuous*.
    pub const fn new(name: &'static str, verdict: Verdict, advice: &'static str) -> Self {
        assert!(matches!(verdict, Verdict::Incomplete | Verdict::Vacuous), "a gap is incomplete or vacuous");
        Self { name, verdict, advice }
    }
}

impl Gap {
    /// Returns its kind.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns the name that accepts exactly this gap: `KIND`, or `KIND:SUBJECT`.
    pub fn name(&self) -> String {
        match &self.subject {
            Some(subject) => format!("{}:{subject}", self.kind.name),
            None => self.kind.name.to_owned(),
        }
    }
}

impl Accepted {
    /// Accepts nothing yet. Its refusals use this spelling.
    pub fn new(spelling: Spelling) -> Self {
        Self { names: BTreeSet::new(), spelling }
    }

    /// Accepts further gaps. A kind without a subject accepts all gaps of that kind.
    pub fn extend<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) {
        self.names.extend(names.into_iter().map(str::to_owned));
    }

    /// Returns the accepted names.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(String::as_str)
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
        // The worse verdict comes first. Gaps of one kind share their advice.
        open.sort_by_key(|gap| (gap.kind.verdict, gap.kind.name));

        let mut lines = Vec::new();
        for of_kind in open.chunk_by(|one, other| one.kind == other.kind) {
            let reasons: Vec<_> = of_kind.iter().map(|gap| gap.reason.as_str()).collect();
            let prefix = if lines.is_empty() { "" } else { "also: " };
            lines.extend([format!("{prefix}{}", reasons.join("; ")), of_kind[0].kind.advice.to_owned()]);
        }
        let (reason, advice) = (lines.remove(0), lines.join("\n"));
        let remedy = self.spelling.accepting(&open.iter().map(|gap| gap.name()).collect::<Vec<_>>());
        let text = format!("{reason}\n{advice}\n{}", if_intended(&remedy));
        Err(Refusal { verdict: open[0].kind.verdict, text, reason, advice, remedy })
    }

    /// Returns whether this gap is accepted.
    pub fn includes(&self, gap: &Gap) -> bool {
        self.names.contains(gap.kind.name) || self.names.contains(&gap.name())
    }
}

impl Spelling {
    fn accepting(self, names: &[String]) -> String {
        match self {
            Self::Method => format!(".accept({names:?})"),
            Self::Flag => names.iter().map(|name| format!("--accept {}", quote(name))).collect::<Vec<_>>().join(" "),
        }
    }
}

/// Declares the kinds of one tool, each with its name, verdict and advice, and their list `KINDS`.
#[doc(hidden)]
#[macro_export]
macro_rules! gap_kinds {
    ($($constant:ident = $name:literal, $verdict:ident, $advice:literal;)*) => {
        $(
            #[doc = concat!("The gap `", $name, "`.")]
            pub const $constant: $crate::gaps::Kind =
                $crate::gaps::Kind::new($name, $crate::Verdict::$verdict, $advice);
        )*

        /// All kinds of this tool.
        pub const KINDS: &[$crate::gaps::Kind] = &[$($constant),*];
    };
}

#[cfg(test)]
mod tests {
    use super::{Accepted, Gap, Kind, Spelling, Verdict};

    const FEW_TRANSITIONS: Kind = Kind::new("few-transitions", Verdict::Vacuous, "Add requests.");
    const PARTLY_TESTED: Kind = Kind::new("partly-tested", Verdict::Incomplete, "Add guards.");
    const UNTAKEN_ACTION: Kind = Kind::new("untaken-action", Verdict::Vacuous, "Check the guard.");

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
    fn a_command_prints_flags_that_a_shell_reads_as_the_names() {
        let refusal = Accepted::new(Spelling::Flag).check(&gaps()[1..3]).unwrap_err();
        let flags = r#"--accept few-transitions --accept 'untaken-action:Get("a")'"#;
        assert!(refusal.text.ends_with(&format!("If this is intended, add `{flags}`.")), "{}", refusal.text);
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
