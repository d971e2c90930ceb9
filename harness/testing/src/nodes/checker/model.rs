//! A Stateright model as a specification.

use super::{Checked, Checker, Cluster, Failure, FailureKind, Purpose, Read, Specification, Tracking, Witnesses};
use stateright::{Expectation, Model, Property};
use std::fmt::Debug;

pub(crate) fn specification<N: 'static, M>(
    new_model: impl Fn(usize) -> M + Send + Sync + 'static,
    actions: Read<N, Vec<M::Action>>,
) -> Specification
where
    M: Model<State: Debug, Action: Debug + PartialEq> + 'static,
{
    Specification::new(RULE, Purpose::Rule, move |cluster, _| {
        let model = new_model(cluster.servers);
        let properties = model.properties();
        ModelChecker {
            actions: actions.clone(),
            states: model.init_states(),
            has_held: vec![false; properties.len()],
            has_been_false: vec![false; properties.len()],
            tracking: Tracking::Exact,
            has_stepped: false,
            properties,
            model,
        }
    })
}

struct ModelChecker<N, M: Model> {
    actions: Read<N, Vec<M::Action>>,
    model: M,
    properties: Vec<Property<M>>,
    /// The states that explain the actions so far. There are several if there are several initial states, or if a
    /// crash may have undone actions.
    states: Vec<M::State>,
    /// Whether each property has ever held, and whether it has ever been false in all of those states.
    has_held: Vec<bool>,
    has_been_false: Vec<bool>,
    tracking: Tracking,
    has_stepped: bool,
}

impl<N: 'static, M: Model<State: Debug, Action: Debug + PartialEq>> Checker for ModelChecker<N, M> {
    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        if !self.has_stepped {
            self.judge_states()?;
        }
        for action in (self.actions)(cluster.node(node)) {
            cluster.story.result(|| format!("node {node} performs {action:?}"));
            if self.tracking == Tracking::Lost {
                continue;
            }
            let next: Vec<_> = self.states.iter().filter_map(|state| self.successor(state, &action)).collect();
            if next.is_empty() {
                let detail = format!("node {node} performs {action:?}, which is not enabled in {:?}", self.states[0]);
                return Err(Failure::new(FailureKind::Safety, RULE, detail));
            }

            self.states = next;
            self.has_stepped = true;
            self.judge_states()?;
        }
        Ok(())
    }

    /// The node may have stored the effect of none of its last actions, of the first few, or of all.
    fn lose_outputs(&mut self, cluster: &mut Cluster, node: usize) {
        let mut first = 0;
        for action in (self.actions)(cluster.node(node)) {
            cluster.story.result(|| format!("node {node} may have performed {action:?}"));
            if self.tracking == Tracking::Lost || self.states.len() > MAX_STATES {
                self.tracking = Tracking::Lost;
                return;
            }
            self.tracking = Tracking::Uncertain;
            let next: Vec<_> = self.states[first..].iter().filter_map(|state| self.successor(state, &action)).collect();
            first = self.states.len();
            self.states.extend(next);
            self.note_properties();
        }
    }

    fn check_goal(&mut self, _: &mut Cluster) -> Checked {
        if self.tracking == Tracking::Lost {
            return Ok(());
        }
        for (property, has_held) in self.properties.iter().zip(&self.has_held) {
            if property.expectation == Expectation::Eventually && !has_held {
                return Err(Failure::new(FailureKind::Liveness, property.name, "it does not come to hold".to_owned()));
            }
        }
        Ok(())
    }

    fn tracking(&self) -> Tracking {
        self.tracking
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        witnesses.require(self.has_stepped, format!("no node performed an action of `{}`", std::any::type_name::<M>()));
        for (index, Property { name, expectation, .. }) in self.properties.iter().enumerate() {
            if *expectation == Expectation::Sometimes {
                witnesses.require(self.has_held[index], format!("`{name}` was never true"));
            } else if *expectation == Expectation::Eventually {
                witnesses.require(self.has_been_false[index], format!("`{name}` was never false"));
            }
        }
    }
}

impl<N, M: Model<State: Debug, Action: PartialEq>> ModelChecker<N, M> {
    fn successor(&self, state: &M::State, action: &M::Action) -> Option<M::State> {
        let mut listed = Vec::new();
        self.model.actions(state, &mut listed);
        self.model.next_state(state, listed.into_iter().find(|listed| listed == action)?)
    }

    fn judge_states(&mut self) -> Checked {
        if self.states.is_empty() {
            return Err(Failure::new(FailureKind::Incomplete, RULE, "the model has no initial state".to_owned()));
        }
        if let Some(state) = self.states.iter().find(|state| !self.model.within_boundary(state)) {
            let detail = format!("a run leaves the model's boundary, which this test does not need, in {state:?}");
            return Err(Failure::new(FailureKind::Incomplete, RULE, detail));
        }

        self.note_properties();
        for (property, &has_been_false) in self.properties.iter().zip(&self.has_been_false) {
            if has_been_false && property.expectation == Expectation::Always {
                return Err(Failure::new(
                    FailureKind::Safety,
                    property.name,
                    format!("it is false in {:?}", self.states[0]),
                ));
            }
        }
        Ok(())
    }

    fn note_properties(&mut self) {
        for (index, property) in self.properties.iter().enumerate() {
            let holds = self.states.iter().any(|state| (property.condition)(&self.model, state));
            self.has_held[index] |= holds;
            self.has_been_false[index] |= !holds;
        }
    }
}

pub(crate) const RULE: &str = "model";
/// The most states for which a crash may add further ones.
const MAX_STATES: usize = 32;
