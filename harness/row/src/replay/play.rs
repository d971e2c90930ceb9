//! Steps a scripted behaviour through a model.

use super::script::{ActionPattern, Line, Script, Statement};
use super::{
    Branch, DeadEnd, Departure, MAX_SEARCHED, Path, Replay, SAFETY_KINDS, enabled_in, enabled_there, end_of, path,
    successors, too_many,
};
use proofmark_check::Step;
use proofmark_check::behaviour::judge_among;
use proofmark_vocabulary::{Change, Describe, Temporal};
use std::collections::BTreeSet;

/// A script that is a behaviour of the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptOutcome {
    /// The states, each with the action that led there.
    pub steps: Vec<Step>,
    /// The index of the step to which the last state returns, for a behaviour that goes on for ever.
    pub back_to: Option<usize>,
    /// Number of actions that were refused, as the script says.
    pub refused: usize,
    /// Verdict on the behaviour.
    pub ending: ScriptVerdict,
}

/// Verdict on a behaviour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScriptVerdict {
    /// The behaviour violates nothing.
    Allowed,
    /// The behaviour violates the properties that the script names, at the steps that it names. There is at least one.
    Violated(Vec<Violation>),
    /// The behaviour violates a property that the script does not name, or at another step.
    Unexpected(Violation),
    /// The behaviour does not violate the property that the script names, for this reason.
    Harmless(String, String),
    /// Judging the behaviour would take too long, for this reason.
    Undecided(String),
}

/// A violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property.
    pub property: String,
    /// The property's kind.
    pub kind: &'static str,
    /// The step at which it is violated.
    pub step: usize,
    /// Explanation of the violation, if more is known than that the property is false.
    pub why: Option<String>,
}

/// A line of a script that does not match the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptMismatch {
    pub(crate) line: usize,
    pub(crate) what: String,
    pub(crate) label: String,
    pub(crate) more: Vec<String>,
}

/// A behaviour as far as it has been stepped. Where several states may be meant, all are followed.
struct Play<'a, D: Describe> {
    model: &'a D,
    script: &'a Script,
    /// The model's claims, cached because the model rebuilds them on each call.
    claims: Vec<Temporal<D>>,
    levels: Vec<Vec<Branch<D>>>,
    back_to: Option<usize>,
    refused: usize,
    /// Whether the violations that the script declares apply to this variant of the model.
    expects_violations: bool,
    /// The properties that no step may violate, each with its kind.
    invariants: Vec<(&'static str, &'static str)>,
    /// The violations that the script declared and that occurred.
    found: Vec<Violation>,
}

/// Replays `script` on `model`, which has the script's bug if `planted`. Without the bug, no step may violate a
/// `selected` property.
pub(crate) fn play<D: Describe>(
    model: &D,
    script: &Script,
    planted: bool,
    selected: &dyn Fn(&str) -> bool,
) -> Result<ScriptOutcome, ScriptMismatch> {
    let initial = model.init_states().into_iter().filter(|state| model.within_boundary(state));
    let initial: Vec<_> = initial.map(|state| Branch { before: 0, action: None, state }).collect();
    let (levels, back_to, refused) = (vec![initial], None, 0);
    let (claims, expects_violations) = (model.claims(), planted == script.mutant.is_some());
    let (invariants, found) = (Vec::new(), Vec::new());
    let mut play = Play { model, script, claims, levels, back_to, refused, expects_violations, invariants, found };
    play.invariants = play.invariants_for(planted, selected);
    play.run(planted)
}

impl<D: Describe> Play<'_, D> {
    fn run(mut self, planted: bool) -> Result<ScriptOutcome, ScriptMismatch> {
        if let Some(found) = self.broken(&self.script.lines) {
            return Ok(self.ended(ScriptVerdict::Unexpected(found)));
        }
        for (at, line) in self.script.lines.iter().enumerate() {
            match &line.statement {
                Statement::Step(words) => self.step(at, words)?,
                Statement::Refused(guard, words) => {
                    let refused = if planted && guard.is_none() { None } else { Some(guard.as_deref()) };
                    let refused = refused.map(|guard| self.refuses(at, guard, words));
                    match refused {
                        Some(Ok(())) => self.refused += 1,
                        Some(Err(mismatch)) if !planted => return Err(mismatch),
                        _ => self.step(at, words)?,
                    }
                }
                Statement::ForEver if self.expects_violations => self.back_to = Some(self.levels.len() - 1),
                Statement::Violated(property) if self.expects_violations => {
                    if !self.is_safety(property) {
                        self.is_closed(at)?;
                    }
                    self.invariants.retain(|(name, _)| name != property);
                    match self.violates(property) {
                        Ok(found) => self.found.push(found),
                        Err(ending) => return Ok(self.ended(ending)),
                    }
                    if planted && !self.script.lines[at + 1..].iter().any(Line::is_violation) {
                        return Ok(self.ended(ScriptVerdict::Allowed));
                    }
                    continue;
                }
                Statement::ForEver | Statement::Violated(_) => continue,
            }
            if let Some(found) = self.broken(&self.script.lines[at + 1..]) {
                return Ok(self.ended(ScriptVerdict::Unexpected(found)));
            }
        }
        self.is_finished(planted)?;
        self.is_closed(self.script.lines.len())?;
        let ending = self.back_to.map_or(ScriptVerdict::Allowed, |_| self.judged_of_all());
        Ok(self.ended(ending))
    }

    /// Returns the properties that no step may violate unless the script declares it. With a bug, these are the
    /// properties that the script is about; without one, all selected safety properties.
    fn invariants_for(&self, planted: bool, selected: &dyn Fn(&str) -> bool) -> Vec<(&'static str, &'static str)> {
        let violated = self.script.lines.iter().filter_map(|line| match &line.statement {
            Statement::Violated(property) => Some(property.as_str()),
            _ => None,
        });
        let mut violated: Vec<_> = violated.collect();
        if violated.is_empty() {
            violated.extend(&self.script.evidence);
        }
        let is_declared = |name: &str| violated.contains(&name);
        let claims = self.claims().into_iter().filter(|(_, kind)| SAFETY_KINDS.contains(kind));
        claims.filter(|(name, _)| if planted { is_declared(name) } else { selected(name) }).collect()
    }

    fn is_safety(&self, property: &str) -> bool {
        self.claims().iter().any(|(name, kind)| *name == property && SAFETY_KINDS.contains(kind))
    }

    fn claims(&self) -> Vec<(&'static str, &'static str)> {
        let stated = self.claims.iter().map(|claim| (claim.name, claim.formula.kind()));
        stated.chain(self.model.forbids_deadlock().then_some(("deadlock", "deadlock"))).collect()
    }

    fn step(&mut self, line: usize, words: &ActionPattern) -> Result<(), ScriptMismatch> {
        let mismatch = |what: String, label: &str, more| ScriptMismatch { line, what, label: label.into(), more };
        let is_named = |action: &str| words.matches(action);
        let compare = |next: D::State| Ok::<_, Vec<Change>>(next);
        let level = &self.levels[self.levels.len() - 1];
        let reached = successors(self.model, level, false, is_named, compare).map_err(|dead_end| match dead_end {
            DeadEnd::TooMany => mismatch(too_many(), "from here on", Vec::new()),
            DeadEnd::Departed(Departure::NotEnabled { guard, enabled }) => {
                let label = guard.map_or("no such action is enabled here".into(), |guard| format!("{guard} is false"));
                mismatch(format!("\"{}\" is not enabled", words.text), &label, enabled_there(&enabled))
            }
            DeadEnd::Departed(_) => mismatch(format!("\"{}\" leads nowhere", words.text), "here", Vec::new()),
        })?;
        let mut meant: Vec<_> = reached.iter().filter_map(|branch| self.words(branch)).collect();
        meant.sort();
        meant.dedup();
        if meant.len() > 1 {
            let more = meant.iter().map(|action| format!("  {action}"));
            let more = std::iter::once("matching actions:".to_owned()).chain(more).collect();
            return Err(mismatch(
                format!("\"{}\" matches several actions", words.text),
                "write more of the action",
                more,
            ));
        }
        self.levels.push(reached);
        Ok(())
    }

    /// Checks that the script has a step and, with a bug, declares a violation. The error lists the enabled actions.
    fn is_finished(&self, planted: bool) -> Result<(), ScriptMismatch> {
        let lines = &self.script.lines;
        let violates = lines.iter().any(Line::is_violation);
        if !self.expects_violations || (!lines.is_empty() && (!planted || violates)) {
            return Ok(());
        }
        let (what, label) = if planted {
            let evidence = self.script.evidence.iter().map(|name| format!("`violated: {name}`"));
            let evidence = evidence.collect::<Vec<_>>().join(" or ");
            ("the script ends before the mutant violates a property", format!("add steps, then {evidence}"))
        } else {
            ("the script has no steps", "add the first action".to_owned())
        };
        let mut enabled = Vec::new();
        for branch in &self.levels[self.levels.len() - 1] {
            enabled.extend(enabled_in(self.model, &branch.state));
        }
        Err(ScriptMismatch { line: lines.len(), what: what.into(), label, more: enabled_there(&enabled) })
    }

    /// Checks that the action is disabled in every matching state, and that this guard refuses it.
    fn refuses(&self, line: usize, guard: Option<&str>, words: &ActionPattern) -> Result<(), ScriptMismatch> {
        let (mut refused_by, mut actions) = (Vec::new(), Vec::new());
        let mismatch = |what: &str, label: String, more| Err(ScriptMismatch { line, what: what.into(), label, more });
        for branch in &self.levels[self.levels.len() - 1] {
            self.model.actions(&branch.state, &mut actions);
            for action in actions.drain(..) {
                let text = self.model.action_in_words(&action);
                if !words.matches(&text) {
                    continue;
                }
                let next = self.model.next_state(&branch.state, action.clone());
                if next.is_some_and(|next| self.model.within_boundary(&next)) {
                    return mismatch(&format!("\"{text}\" is enabled"), "expected to be refused".into(), Vec::new());
                }
                refused_by.push(self.model.refusal(&branch.state, &action));
            }
        }
        let Some(guard) = guard else { return Ok(()) };
        match refused_by.iter().find(|by| **by != Some(guard)) {
            None if refused_by.is_empty() => {
                let what = format!("\"{}\" matches no action in this state", words.text);
                mismatch(&what, "no such action".into(), self.refused_there(guard))
            }
            None => Ok(()),
            Some(Some(other)) => mismatch("another guard refuses this action", format!("{other} is false"), Vec::new()),
            Some(None) => {
                mismatch("no guard refuses this action", "not enabled, but no named guard is false".into(), Vec::new())
            }
        }
    }

    /// Lists the refused actions as lines of a script, starting with those that this guard refuses.
    fn refused_there(&self, guard: &str) -> Vec<String> {
        let (mut refused, mut actions) = (BTreeSet::new(), Vec::new());
        for branch in &self.levels[self.levels.len() - 1] {
            self.model.actions(&branch.state, &mut actions);
            for action in actions.drain(..) {
                if let Some(by) = self.model.refusal(&branch.state, &action)
                    && self.model.next_state(&branch.state, action.clone()).is_none()
                {
                    refused.insert((by != guard, by, self.model.action_in_words(&action)));
                }
            }
        }
        if refused.is_empty() {
            return vec!["no guard refuses any action in this state".to_owned()];
        }
        let first = std::iter::once("refused actions:".to_owned());
        first.chain(refused.into_iter().map(|(_, by, action)| format!("  refused by {by}: {action}"))).collect()
    }

    /// Checks that the behaviour returns to the start of its loop.
    fn is_closed(&self, line: usize) -> Result<(), ScriptMismatch> {
        let Some(start) = self.back_to else { return Ok(()) };
        if self.paths(self.back_to).any(|path| path.is_closed()) {
            return Ok(());
        }
        let [first, last] = [start, self.levels.len() - 1].map(|at| self.model.value(&self.levels[at][0].state));
        let places = [format!("at step {start}"), "at the end".to_owned()];
        let places = places.each_ref().map(String::as_str);
        let changes = first.changes(&last).into_iter().map(|change| super::differs(&change, places));
        let what = format!("the steps after `for ever:` do not lead back to step {start}");
        Err(ScriptMismatch { line, what, label: "the last step".into(), more: changes.collect() })
    }

    /// Returns a violation by the last step that the script does not declare before its next action.
    fn broken(&self, rest: &[Line]) -> Option<Violation> {
        let next = || rest.iter().take_while(|line| line.is_violation() || line.statement == Statement::ForEver);
        let is_next = |name: &str| {
            self.expects_violations && next().any(|line| line.statement == Statement::Violated(name.to_owned()))
        };
        self.invariants.iter().filter(|(name, _)| !is_next(name)).find_map(|claim| self.judged(*claim).ok())
    }

    /// Judges the liveness properties that the script did not declare violated. A violation takes precedence over an
    /// undecided property.
    fn judged_of_all(&self) -> ScriptVerdict {
        let is_declared = |name: &str| self.found.iter().any(|found| found.property == name);
        let for_ever = self.claims().into_iter().filter(|(_, kind)| !SAFETY_KINDS.contains(kind) && *kind != "can");
        let mut ending = ScriptVerdict::Allowed;
        for claim in for_ever.filter(|(name, _)| !is_declared(name)) {
            match self.judged(claim) {
                Ok(found) => return ScriptVerdict::Unexpected(found),
                Err(Replay::Undecided(why)) if self.found.is_empty() => ending = ScriptVerdict::Undecided(why),
                Err(_) => {}
            }
        }
        ending
    }

    fn violates(&self, property: &str) -> Result<Violation, ScriptVerdict> {
        let claim = self.claims().into_iter().find(|(name, _)| *name == property);
        let none = || Replay::Harmless("the model has no such property".into());
        claim.ok_or_else(none).and_then(|claim| self.judged(claim)).map_err(|judged| match judged {
            Replay::Undecided(why) => ScriptVerdict::Undecided(why),
            Replay::Harmless(why) => ScriptVerdict::Harmless(property.to_owned(), why),
            _ => ScriptVerdict::Harmless(property.to_owned(), "the model does not allow this behaviour".into()),
        })
    }

    /// Whether some behaviour that may be meant violates the property up to here.
    fn judged(&self, (name, kind): (&'static str, &'static str)) -> Result<Violation, Replay> {
        let mut other = Replay::Harmless("the model does not allow this behaviour".into());
        let of_end = SAFETY_KINDS.contains(&kind);
        let last = self.levels.len() - 1;
        let paths = (0..self.levels[last].len()).map(|branch| {
            // To judge each step of a long behaviour takes as long as it is long only if no more than the step is looked at.
            if of_end { end_of(&self.levels, branch) } else { path(&self.levels, branch, self.back_to) }
        });
        for path in paths.filter(Path::is_closed) {
            match judge_among(&self.claims, self.model, (name, kind), &path, MAX_SEARCHED) {
                Replay::Reproduced(why) => {
                    return Ok(Violation { property: name.to_owned(), kind, step: last, why });
                }
                judged if !matches!(other, Replay::Undecided(_)) => other = judged,
                _ => {}
            }
        }
        Err(other)
    }

    fn paths(&self, back_to: Option<usize>) -> impl Iterator<Item = Path<D>> {
        let last = &self.levels[self.levels.len() - 1];
        (0..last.len()).map(move |branch| path(&self.levels, branch, back_to))
    }

    fn words(&self, branch: &Branch<D>) -> Option<String> {
        branch.action.as_ref().map(|action| self.model.action_in_words(action))
    }

    fn ended(self, ending: ScriptVerdict) -> ScriptOutcome {
        let ending = match ending {
            ScriptVerdict::Allowed if !self.found.is_empty() => ScriptVerdict::Violated(self.found.clone()),
            ending => ending,
        };
        // What ends half way round, at a violation, returns nowhere.
        let closed = self.paths(self.back_to).find(Path::is_closed);
        let back_to = self.back_to.filter(|_| closed.is_some());
        let shown = closed.or_else(|| self.paths(None).next());
        let steps = shown.map_or_else(Vec::new, |Path { states, actions, .. }| {
            let actions = std::iter::once(None).chain(actions.iter().map(Some));
            actions.zip(&states).map(|(action, state)| Step::of(self.model, action, state)).collect()
        });
        ScriptOutcome { steps, back_to, refused: self.refused, ending }
    }
}
