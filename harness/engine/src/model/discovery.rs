//! Finds the examples and counterexamples that a test asks for, with as few searches as possible.

use super::failure::behaviour;
use super::given_path;
use super::model_test::{ModelTest, Run};
use crate::summary::Summary;
use proofmark_check::internal::DEADLOCK;
use proofmark_check::verdict::{JudgedProperty, Judgement, PropertyVerdict, Verdict};
use proofmark_check::{AnyAction, AnyState};
use proofmark_vocabulary::Describe;
use std::cell::{OnceCell, RefCell};
use std::collections::HashSet;
use std::mem;
use std::rc::Rc;

/// A test and its checks so far.
pub(crate) struct Discoveries {
    test: ModelTest,
    /// The first is the check of all properties. Each later one omits those that have a counterexample before it.
    checks: RefCell<Vec<Rc<Check>>>,
    properties: OnceCell<Vec<Named>>,
}

/// A run that can be reduced to one property without copying the counterexamples of the others.
struct Check {
    run: Run,
    /// The same run without properties and vacuities.
    blank: Run,
}

/// The initial state and the actions of a path.
pub(crate) type Discovery = (AnyState, Vec<AnyAction>);

/// The name and the kind of a property.
#[derive(Clone, Copy)]
pub(super) struct Named {
    pub(super) name: &'static str,
    pub(super) kind: &'static str,
}

impl Discoveries {
    pub(crate) fn new(test: ModelTest) -> Self {
        Self { test, checks: RefCell::default(), properties: OnceCell::new() }
    }

    /// Returns the names of all properties.
    pub(crate) fn names(&self) -> Vec<&'static str> {
        self.properties().iter().map(|property| property.name).collect()
    }

    #[track_caller]
    pub(crate) fn assert_properties(&self) {
        if self.test.replay_pin(&|_| true).is_none() {
            self.test.require_ok(&self.check(0).run);
        }
    }

    #[track_caller]
    pub(crate) fn summary(&self) -> Summary {
        let check = self.check_until(&|_| false);
        let run = &check.run;
        assert!(run.judgement.complete, "{}", self.test.unanswered(run, "not all states were counted"));
        run.summary()
    }

    #[track_caller]
    pub(crate) fn discovery(&self, name: &str) -> Option<Discovery> {
        let property = self.property(name);
        let run = self.decide(property);
        let found = path(&run);
        if found.is_none() {
            self.require_absence(property, &run);
        }
        found
    }

    #[track_caller]
    pub(crate) fn assert_any_discovery(&self, name: &str) -> Discovery {
        let property = self.property(name);
        let run = self.decide(property);
        let Some(found) = path(&run) else {
            let bound = run.bound.map_or_default(|bound| format!(" {bound}"));
            panic!("{} has no {} `{name}`{bound}", self.test.name, property.discovery())
        };
        found
    }

    #[track_caller]
    pub(crate) fn assert_no_discovery(&self, name: &str) {
        let property = self.property(name);
        if self.test.replay_pin(&|other| other == name).is_none() {
            self.require_absence(property, &self.decide(property));
        }
    }

    #[track_caller]
    pub(crate) fn assert_discovery(&self, name: &str, actions: &[AnyAction]) {
        let property = self.property(name);
        if let Err(reason) = given_path::judge(&self.test.model(), property, actions) {
            panic!("{}: the actions are not a valid {} `{name}`: {reason}", self.test.name, property.discovery());
        }
    }

    fn properties(&self) -> &[Named] {
        self.properties.get_or_init(|| {
            let model = self.test.model();
            let claims = model.claims().into_iter().map(|claim| Named { name: claim.name, kind: claim.formula.kind() });
            let deadlock = model.forbids_deadlock().then_some(Named { name: DEADLOCK, kind: DEADLOCK });
            claims.chain(deadlock).collect()
        })
    }

    #[track_caller]
    fn property(&self, name: &str) -> Named {
        let Some(&property) = self.properties().iter().find(|property| property.name == name) else {
            let advice = super::search::advice_on_unknown(name);
            panic!("{} has no property {name:?}; its properties are {:?}{advice}", self.test.name, self.names())
        };
        property
    }

    /// Returns a run that has only this property, and the verdict of that property alone.
    ///
    /// # Panics
    /// If the property stays undecided.
    #[track_caller]
    fn decide(&self, property: Named) -> Run {
        let is_it = |judged: &JudgedProperty| judged.name == property.name;
        let is_decided = |run: &Run| {
            run.judgement.properties.iter().any(|judged| is_it(judged) && judged.verdict != PropertyVerdict::Unknown)
        };
        let check = if property.has_examples() {
            Rc::new(Check::new(self.test.run_for_example(property.name)))
        } else {
            self.check_until(&is_decided)
        };
        let whole = &check.run;
        assert!(is_decided(whole), "{}", self.test.unanswered(whole, &format!("`{}` is undecided", property.name)));

        let mut run = check.blank.clone();
        run.judgement.vacuities = if whole.judgement.distinct > 0 {
            Vec::from_iter(vacuity_of(&whole.judgement, property.name))
        } else {
            whole.judgement.vacuities.clone()
        };
        run.judgement.properties.extend(whole.judgement.properties.iter().find(|judged| is_it(judged)).cloned());

        let judged = &mut run.judgement.properties[0];
        if judged.verdict == PropertyVerdict::Expected {
            judged.verdict = PropertyVerdict::Violated;
        }
        run.judgement.verdict = match judged.verdict {
            PropertyVerdict::Holds => Verdict::Ok,
            PropertyVerdict::Violated => Verdict::Violated,
            _ => Verdict::Vacuous,
        };
        run
    }

    /// Fails the test if the result of [`Self::decide`] has a discovery, or has not tested the property.
    #[track_caller]
    fn require_absence(&self, property: Named, run: &Run) {
        if property.has_examples()
            && let Some(example) = &run.judgement.properties[0].counterexample
        {
            let steps = behaviour(&example.behaviour.steps, None);
            panic!("{} has an example of `{}`:\n{steps}", self.test.name, property.name);
        }
        self.test.require_ok(run);
    }

    /// Returns the first check that is enough, or else the one that no violation has stopped.
    #[track_caller]
    fn check_until(&self, is_enough: &dyn Fn(&Run) -> bool) -> Rc<Check> {
        let mut index = 0;
        loop {
            let check = self.check(index);
            if is_enough(&check.run) || !check.run.has_stopped {
                return check;
            }
            index += 1;
        }
    }

    /// Returns the check with this index. All earlier ones must exist.
    #[track_caller]
    fn check(&self, index: usize) -> Rc<Check> {
        let mut checks = self.checks.borrow_mut();
        if index == checks.len() {
            let judged = checks.iter().flat_map(|check| &check.run.judgement.properties);
            let violated: HashSet<_> =
                judged.filter(|judged| judged.counterexample.is_some()).map(|judged| judged.name.clone()).collect();
            checks.push(Rc::new(Check::new(self.test.run(&|name| !violated.contains(name)))));
        }
        Rc::clone(&checks[index])
    }
}

impl Check {
    fn new(mut run: Run) -> Self {
        let properties = mem::take(&mut run.judgement.properties);
        let mut blank = run.clone();
        blank.judgement.vacuities.clear();
        run.judgement.properties = properties;
        Self { run, blank }
    }
}

impl Named {
    /// Returns whether this is a `sometimes` property, whose discovery is an example.
    pub(super) fn has_examples(self) -> bool {
        self.kind == "can"
    }

    /// Returns the words for a discovery that come before the property's name.
    fn discovery(self) -> &'static str {
        if self.has_examples() { "example of" } else { "counterexample to" }
    }
}

/// Returns the reason why a property is vacuous, if it is. The judgement must have at least one state, since only then
/// do its vacuities start with one for each unmet property, in their order.
fn vacuity_of(judgement: &Judgement, name: &str) -> Option<String> {
    let mut unmet = judgement.properties.iter().filter(|judged| judged.verdict == PropertyVerdict::Unmet);
    let index = unmet.position(|judged| judged.name == name)?;
    judgement.vacuities.get(index).cloned()
}

/// Returns the discovery in a result of [`Discoveries::decide`], if it has one.
fn path(run: &Run) -> Option<Discovery> {
    let judged = &run.judgement.properties[0];
    let found = run.query.paths.get(&judged.name, &judged.counterexample.as_ref()?.behaviour);
    Some(found.expect("the check keeps the path of each counterexample"))
}
