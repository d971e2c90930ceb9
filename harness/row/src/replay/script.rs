//! Scripted behaviours: files of actions by name, written by hand.
//!
//! ```text
//! # A line that begins with # is a comment.
//! model: naive-lock
//! bound: ci
//! set: clients=2
//!
//! client 0 begins to wait for the lock
//! client 0 finds no key, creates it ...
//! ```
//!
//! The header has `model`, and optionally `bound`, `set` (constants, as `--set` takes them) and `mutant`. Each further
//! line is the description of an action, or a prefix of it followed by `...`. Other lines state expectations: `refused
//! by GUARD: ACTION`, `not enabled: ACTION`, `violated: PROPERTY`, and `for ever:` before the steps of a loop. No
//! action may begin with these keywords.
//!
//! A script that names a mutant is replayed twice. Without the bug, the refused actions must be disabled, and no claim
//! may be violated. With the bug, those actions are taken too, and the behaviour ends with the last violation.

use super::play::{ScriptMismatch, ScriptOutcome, ScriptVerdict};
use crate::{Case, ModelEntry};
use proofmark_check::counterexample_file::current_name;
use proofmark_input::excerpt::{FileError, Wrong, offset};
use proofmark_input::names::InputError;
use std::ops::Range;

/// A scripted behaviour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The model's name.
    pub model: String,
    /// Name of the bound, if it is not the default.
    pub bound: Option<String>,
    /// The constants that differ from the bound's.
    pub set: Vec<(String, String)>,
    /// The planted bug, by its mutant's name.
    pub mutant: Option<String>,
    /// The steps, and what is expected between them.
    pub(crate) lines: Vec<Line>,
    /// The properties that notice the planted bug.
    pub(crate) evidence: Vec<&'static str>,
}

/// A line of the behaviour, with its byte range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) statement: Statement,
    pub(crate) place: Range<usize>,
}

/// Content of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Statement {
    /// The action is taken.
    Step(ActionPattern),
    /// The action is disabled, by this guard if one is named.
    Refused(Option<String>, ActionPattern),
    /// The behaviour up to here violates that property.
    Violated(String),
    /// The remaining steps repeat forever.
    ForEver,
}

/// The description of an action, or a prefix of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ActionPattern {
    pub(crate) text: String,
    is_prefix: bool,
}

/// A script and the results of replaying it.
pub struct ReplayedScript {
    /// The script.
    pub script: Script,
    /// The model that it names, without a bug.
    pub sound: Case,
    /// The result without the bug.
    pub played: ScriptOutcome,
    /// The model with the bug and the result there, if the script names a mutant.
    pub planted: Option<(Case, ScriptOutcome)>,
}

impl Line {
    pub(crate) fn is_violation(&self) -> bool {
        matches!(self.statement, Statement::Violated(_))
    }
}

impl ActionPattern {
    pub(crate) fn matches(&self, action: &str) -> bool {
        if self.is_prefix {
            return action.starts_with(&self.text);
        }
        // Text from a web page has other spaces.
        action == self.text || action.split_whitespace().eq(self.text.split_whitespace())
    }

    fn of(text: &str) -> Self {
        let beginning = ["...", "…"].iter().find_map(|dots| text.strip_suffix(dots));
        let words: Vec<_> = beginning.unwrap_or(text).split_whitespace().collect();
        Self { text: words.join(" "), is_prefix: beginning.is_some() }
    }
}

impl ReplayedScript {
    /// Returns the run with the script's bug if it names one, and else the run without.
    pub fn main_run(&self) -> (&Case, &ScriptOutcome) {
        self.planted.as_ref().map_or((&self.sound, &self.played), |(case, played)| (case, played))
    }

    /// Returns whether everything is as the script says, with and without the bug.
    pub fn is_as_expected(&self) -> bool {
        let as_expected =
            |played: &ScriptOutcome| matches!(played.ending, ScriptVerdict::Allowed | ScriptVerdict::Violated(_));
        as_expected(&self.played) && self.planted.as_ref().is_none_or(|(_, played)| as_expected(played))
    }
}

/// Returns whether the text of a file is a script. Files that this program writes begin with a brace.
pub fn is_script(text: &str) -> bool {
    !text.trim_start().starts_with('{')
}

/// Replays the script in the text of a file, which errors call `shown`. `find` returns the model that it names.
///
/// # Errors
/// If the text is no script, names what does not exist, or when some step is not as it says.
pub fn run_script(find: &Find<'_>, shown: &str, text: &str) -> Result<ReplayedScript, FileError> {
    let (script, sound, planted) = parse(find, text).map_err(|wrong| wrong.show(shown, text))?;
    let mismatch_error = |mismatch: ScriptMismatch| {
        let place = script.place(mismatch.line, text);
        Wrong::new(mismatch.what, mismatch.label, place).with(mismatch.more).show(shown, text)
    };
    let play = |case: &Case, planted| {
        let selected = |name: &str| case.bound.properties.includes(name);
        case.subject.play(&script, planted, &selected).map_err(mismatch_error)
    };
    let played = play(&sound, false)?;
    let planted = planted.map(|case| Ok((play(&case, true)?, case))).transpose()?.map(|(played, case)| (case, played));
    Ok(ReplayedScript { script, sound, played, planted })
}

impl Script {
    /// Returns the byte range of a line. An index past the end gives the last line.
    fn place(&self, line: usize, text: &str) -> Range<usize> {
        let last = || offset(text, text.trim_end().lines().next_back().unwrap_or_default());
        self.lines.get(line).or(self.lines.last()).map_or_else(last, |line| line.place.clone())
    }
}

/// Looks up a model by its name.
type Find<'a> = dyn Fn(&str) -> Result<&'a ModelEntry, InputError> + 'a;

/// The keys and values before a script's first step. `set` may occur several times.
type Header<'a> = Vec<(&'a str, &'a str)>;

fn wrong(text: &str, what: String, label: &str, part: &str) -> Wrong {
    Wrong::new(what, label, offset(text, part))
}

/// Splits a script into its header and its behaviour.
pub(super) fn split(text: &str) -> Result<(Header<'_>, Vec<Line>), Wrong> {
    let (mut header, mut lines) = (Header::new(), Vec::new());
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if header.len() + lines.len() == MAX_LINES {
            let what = format!("this script is longer than the limit of {MAX_LINES} lines");
            return Err(wrong(text, what, "end it before this line", line));
        }
        if line.contains('\u{feff}') {
            return Err(wrong(text, "a byte-order mark follows the start of the file".to_owned(), "remove it", line));
        }
        let parts = line.split_once(':').map(|(key, value)| (key, value.trim()));
        match parts.filter(|(key, _)| KEYS.contains(key)) {
            Some((key, _)) if !lines.is_empty() => {
                let what = format!("`{key}` after the first step");
                return Err(wrong(text, what, "move this line before the first step", line));
            }
            Some((key, _)) if key != "set" && header.iter().any(|(other, _)| *other == key) => {
                return Err(wrong(text, format!("duplicate `{key}`"), "remove one of the two", line));
            }
            Some(said) => header.push(said),
            None => {
                let statement = statement(line)
                    .map_err(|form| wrong(text, "malformed line".to_owned(), &format!("write `{form}`"), line))?;
                lines.push(Line { statement, place: offset(text, line) });
            }
        }
    }
    Ok((header, lines))
}

/// Reads the text, and makes the model that it names, without and with the bug.
fn parse(find: &Find<'_>, text: &str) -> Result<(Script, Case, Option<Case>), Wrong> {
    let (header, lines) = split(text)?;
    let wrong = |what: String, label: &str, part: &str| wrong(text, what, label, part);
    let mut set = Vec::new();
    for part in header.iter().filter(|(key, _)| *key == "set").flat_map(|(_, value)| value.split_whitespace()) {
        let Some((name, value)) = part.split_once('=') else {
            return Err(wrong("malformed constant".into(), "write NAME=VALUE", part));
        };
        set.push((name.to_owned(), value.to_owned()));
    }
    let said = |key: &str| header.iter().find(|(other, _)| *other == key).map(|(_, value)| *value);
    let first = text.lines().next().unwrap_or(text);
    let Some(model) = said("model") else {
        return Err(wrong("this is neither a counterexample file nor a script".into(), NO_MODEL, first));
    };
    let refused = |key: &'static str| {
        move |error: InputError| Wrong::from_input_error(&error, offset(text, said(key).unwrap_or(first)))
    };
    let entry = find(model).map_err(refused("model"))?;
    let (bound, mutant) = (said("bound"), said("mutant"));
    entry.bound(bound).map_err(refused("bound"))?;
    let planted = mutant.map(|mutant| entry.mutant(mutant)).transpose().map_err(refused("mutant"))?;
    let evidence = planted.map(|planted| planted.evidence(entry.target.1));
    let at = bound.or(planted.map(|planted| planted.bound));
    let constants = if set.is_empty() { "bound" } else { "set" };
    let sound = entry.case(at, &set, None).map_err(refused(constants))?;
    let planted = mutant.map(|mutant| entry.case(at, &set, Some(mutant))).transpose().map_err(refused(constants))?;

    let at = |line: &Line| &text[line.place.clone()];
    let claims = planted.as_ref().unwrap_or(&sound).subject.claims();
    let names = || claims.iter().map(|claim| claim.name);
    let mut lines = lines;
    for line in &mut lines {
        let Statement::Violated(property) = &mut line.statement else { continue };
        let current = current_name(property, names());
        let Some(name) = names().find(|name| *name == current) else {
            let what = format!("property of {model} at this bound");
            let error = InputError::unknown(&what, property, names());
            return Err(Wrong::from_input_error(&error, line.place.clone()));
        };
        name.clone_into(property);
    }
    let unnamed = |line: &&Line| matches!(line.statement, Statement::Refused(None, _));
    if let Some(line) = lines.iter().find(unnamed).filter(|_| planted.is_none()) {
        let what = "`not enabled` needs a mutant that can take the action".to_owned();
        return Err(wrong(what, "write `refused by GUARD: ACTION`", at(line)));
    }
    if let Some(line) = lines.iter().filter(|line| line.statement == Statement::ForEver).nth(1) {
        return Err(wrong("duplicate `for ever:`".into(), "a behaviour has only one repeated part", at(line)));
    }
    let script = Script {
        model: model.to_owned(),
        bound: bound.map(ToOwned::to_owned),
        set,
        mutant: mutant.map(ToOwned::to_owned),
        lines,
        evidence: evidence.unwrap_or_default(),
    };
    Ok((script, sound, planted))
}

/// Parses a line. The error is the form that it should have.
fn statement(line: &str) -> Result<Statement, &'static str> {
    let said = FORMS.iter().find_map(|(key, form)| Some((*key, *form, after_keyword(line, key)?)));
    let Some((key, form, rest)) = said else { return Ok(Statement::Step(ActionPattern::of(line))) };
    let (middle, last) = rest.split_once(':').ok_or(form)?;
    match (key, middle.trim(), last.trim()) {
        ("refused by", guard, action) if !guard.is_empty() && !action.is_empty() => {
            Ok(Statement::Refused(Some(guard.to_owned()), ActionPattern::of(action)))
        }
        ("not enabled", "", action) if !action.is_empty() => Ok(Statement::Refused(None, ActionPattern::of(action))),
        ("violated", "", property) if !property.is_empty() => Ok(Statement::Violated(property.to_owned())),
        ("for ever", "", "") => Ok(Statement::ForEver),
        _ => Err(form),
    }
}

/// Returns the rest of a line that starts with this keyword as a whole word.
fn after_keyword<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    line.strip_prefix(key).filter(|rest| rest.is_empty() || rest.starts_with([' ', ':']))
}

/// The keywords of lines that are not actions, each with the form of its line.
const FORMS: [(&str, &str); 4] = [
    ("refused by", "refused by GUARD: ACTION"),
    ("not enabled", "not enabled: ACTION"),
    ("violated", "violated: PROPERTY"),
    ("for ever", "for ever:"),
];

/// Largest number of lines, without comments. A replay keeps the state after each of them.
const MAX_LINES: usize = 100_000;

/// The keys of the header.
const KEYS: [&str; 4] = ["model", "bound", "set", "mutant"];
const NO_MODEL: &str = "a script needs `model: NAME` before its first step";
