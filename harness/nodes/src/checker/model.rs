//! A Stateright model as a specification.

use super::{Checked, Checker, Cluster, Failure, FailureKind, Purpose, Read, Specification, Witnesses};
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
    /// The states that explain the actions so far. There are several only if there are several initial states.
    states: Vec<M::State>,
    /// Whether each property has held in any state.
    has_held: Vec<bool>,
    has_stepped: bool,
}

impl<N: 'static, M: Model<State: Debug, Action: Debug + PartialEq>> Checker for ModelChecker<N, M> {
    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        if !self.has_stepped {
            self.judge_states()?;
        }
        for action in (self.actions)(cluster.node(node)) {
            cluster.story.result(|| format!("node {node} performs {action:?}"));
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

    fn check_goal(&mut self, _: &mut Cluster) -> Checked {
        for (property, has_held) in self.properties.iter().zip(&self.has_held) {
            if property.expectation == Expectation::Eventually && !has_held {
                return Err(Failure::new(FailureKind::Liveness, property.name, "it does not come to hold".to_owned()));
            }
        }
        Ok(())
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        witnesses.require(self.has_stepped, format!("no node performed an action of `{}`", std::any::type_name::<M>()));
        for (property, &has_held) in self.properties.iter().zip(&self.has_held) {
            if property.expectation == Expectation::Sometimes {
                witnesses.require(has_held, format!("`{}` was never true", property.name));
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

        for (property, has_held) in self.properties.iter().zip(&mut self.has_held) {
            let holds = self.states.iter().any(|state| (property.condition)(&self.model, state));
            if !holds && property.expectation == Expectation::Always {
                return Err(Failure::new(
                    FailureKind::Safety,
                    property.name,
                    format!("it is false in {:?}", self.states[0]),
                ));
            }
            *has_held |= holds;
        }
        Ok(())
    }
}

const RULE: &str = "model";
