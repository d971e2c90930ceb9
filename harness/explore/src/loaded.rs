//! A loaded model: its explored states, and the paths through them.

#[cfg(feature = "light-server")]
mod progress;
#[cfg(feature = "light-server")]
mod search;
mod walks;

#[cfg(feature = "light-server")]
pub(crate) use progress::Past;

#[cfg(feature = "light-server")]
use super::live::LiveCheck;
use super::view::{
    AskedExport, AskedPath, CaseView, ChangedView, DisabledView, InitialMessagesView, PathView, StateView, StepView,
    TruthView, name_of,
};
use super::{RequestError, WalkGuard, known};
use proofmark_check as check;
use proofmark_check::state_space::{Edge, StateId, Walk};
use proofmark_registry::internal::driver;
use proofmark_registry::store::{self, Saved};
use proofmark_registry::{Case, InputError};
use proofmark_vocabulary::Value;

/// A case that is open.
pub struct LoadedModel {
    /// Description of the model for the page.
    pub view: CaseView,
    /// The case.
    pub case: Case,
    /// Its check.
    #[cfg(feature = "light-server")]
    pub live: LiveCheck,
    walk: parking_lot::Mutex<Walk>,
    /// The last search that ended without a final answer.
    #[cfg(feature = "light-server")]
    unfinished: parking_lot::Mutex<Option<crate::find::Search>>,
}

impl LoadedModel {
    /// A case whose check has not begun.
    pub(super) fn new(view: CaseView, case: Case, walk: Walk) -> Self {
        Self {
            view,
            #[cfg(feature = "light-server")]
            live: LiveCheck::of(&case),
            walk: parking_lot::Mutex::new(walk),
            #[cfg(feature = "light-server")]
            unfinished: parking_lot::Mutex::default(),
            case,
        }
    }

    pub(super) fn walk(&self) -> WalkGuard<'_> {
        // A model that panicked has left its walk as it was.
        self.walk.lock()
    }

    /// A state.
    ///
    /// # Errors
    /// If the state has not been visited.
    pub fn state(&self, name: &str) -> Result<StateView, RequestError> {
        let mut walk = self.walk();
        let id = known(&walk, name)?;
        let steps: Vec<_> = walk.steps(id).into_iter().map(|step| step_view(&walk, step)).collect();
        let value = walk.value(id);
        let fields = match &value {
            Value::Text(text) => Some(check::state_text::with_names(text)),
            _ => None,
        };
        Ok(StateView {
            id: name_of(walk.fingerprint(id)),
            value,
            truths: walk.truths(id).into_iter().map(TruthView::from).collect(),
            initial: walk.initial().contains(&id),
            deadlock: steps.is_empty() && !walk.may_end(id),
            steps,
            picture: walk.picture(id),
            fields,
        })
    }

    /// Returns Stateright's `as_svg` of a path. Fails unless the model allows all of it.
    pub(crate) fn drawing(&self, request: &AskedPath) -> Result<Option<String>, RequestError> {
        let path = self.follow_whole(request)?;
        Ok(self.walk().drawing(path.start, &path.way))
    }

    /// Returns the messages that are in flight in the initial states.
    pub fn initial_messages(&self) -> InitialMessagesView {
        let walk = self.walk();
        let messages = walk.initial().iter().filter_map(|&id| {
            let messages: Vec<_> = walk.initial_messages(id).into_iter().map(Into::into).collect();
            (!messages.is_empty()).then(|| (name_of(walk.fingerprint(id)), messages))
        });
        InitialMessagesView { messages: messages.collect() }
    }

    /// Returns the actions that are disabled in a state.
    ///
    /// # Errors
    /// If the state has not been visited.
    pub fn disabled(&self, name: &str) -> Result<DisabledView, RequestError> {
        let mut walk = self.walk();
        let id = known(&walk, name)?;
        let (looked_at, exhaustive) = walk.look_around(SAMPLED_STATES);
        let disabled = walk.disabled(id).into_iter().map(Into::into).collect();
        Ok(DisabledView { disabled, looked_at, exhaustive })
    }

    /// Follows a path by its actions, as far as the model allows.
    ///
    /// # Errors
    /// If the path is too long, or the model has no initial state.
    pub fn path(&self, request: &AskedPath) -> Result<PathView, RequestError> {
        let (partial, changed) = self.follow(request)?;
        Ok(PathView { changed, ..partial.view(&mut self.walk()) })
    }

    /// Follows a path, and fails unless the model allows all of it.
    pub(super) fn follow_whole(&self, request: &AskedPath) -> Result<PartialPath, RequestError> {
        match self.follow(request)? {
            (path, None) => Ok(path),
            (_, Some(ChangedView { at, why })) => {
                Err(RequestError::Wrong(format!("model changed at step {at}: {why}")))
            }
        }
    }

    /// Returns the part of a path that the model allows, and the first step that it does not.
    fn follow(&self, request: &AskedPath) -> Result<(PartialPath, Option<ChangedView>), RequestError> {
        if request.steps.len() > MAX_STEPS {
            return Err(RequestError::Wrong(format!("a path has at most {MAX_STEPS} steps")));
        }
        let mut walk = self.walk();
        let is = |walk: &Walk, id: StateId, name: &Option<String>| {
            let Some(name) = name else { return true };
            let fits = |fingerprint| name_of(fingerprint).starts_with(name.as_str());
            // The server that made the link may have met states of one hash in another order.
            fits(walk.fingerprint(id)) || walk.aliases(id).into_iter().any(fits)
        };
        let initial = walk.initial().to_vec();
        let Some(&first) = initial.first() else {
            return Err(RequestError::wrong("the model has no initial state"));
        };
        let Some(start) = initial.into_iter().find(|&id| is(&walk, id, &request.start)) else {
            let why = "no initial state matches the link".to_owned();
            return Ok((PartialPath::from(first), Some(ChangedView { at: 0, why })));
        };
        let (mut partial, mut changed) = (PartialPath::from(start), None);
        for (step, request) in (1..).zip(&request.steps) {
            let at = partial.at;
            let edges = walk.edges(at);
            let alike: Vec<_> =
                edges.iter().copied().filter(|&edge| walk.action(at, edge).0 == request.action).collect();
            let fits = |edge: &Edge| edge.to().is_some_and(|to| is(&walk, to, &request.to));
            if let Some(edge) = alike.iter().copied().find(fits) {
                partial.go(edge);
                continue;
            }
            let why = if alike.is_empty() {
                let refusal = walk.disabled(at).into_iter().find(|disabled| disabled.action == request.action);
                let guard = refusal.and_then(|disabled| disabled.guard);
                let guard = guard.map_or_default(|guard| format!(": {guard} is false"));
                format!("\"{}\" is not enabled{guard}", request.action)
            } else if alike.iter().all(|edge| edge.to().is_none()) {
                format!("\"{}\" leads beyond the model's boundary", request.action)
            } else {
                format!("\"{}\" leads to another state", request.action)
            };
            changed = Some(ChangedView { at: step, why });
            break;
        }
        Ok((partial, changed))
    }

    /// Follows the steps of a stored counterexample, as far as the model allows.
    pub(super) fn retrace(&self, saved: &Saved) -> PathView {
        let mut walk = self.walk();
        let initial = walk.initial().to_vec();
        let Some(&first) = initial.first() else {
            return PathView { states: Vec::new(), steps: Vec::new(), changed: None };
        };
        let is = |walk: &Walk, id: StateId, step: &check::Step| step.is_state_omitted() || walk.value(id) == step.state;
        let begin = saved.steps.first().and_then(|step| initial.into_iter().find(|&id| is(&walk, id, step)));
        let changed =
            |at| Some(ChangedView { at, why: "the model has changed since the counterexample was stored".to_owned() });
        let Some(start) = begin else {
            return PathView { changed: changed(0), ..path_view(&mut walk, first, &[]) };
        };
        let mut partial = PartialPath::from(start);
        // The behaviour of a driver has remarks after its actions, and refused actions that are no steps of the model.
        let is_of_driver = saved.kind == driver::KIND;
        let is_remark = |text: &str| is_of_driver && (text.starts_with(" (") || text.starts_with("; "));
        for (place, step) in saved.steps.iter().enumerate().skip(1) {
            let edges = walk.edges(partial.at);
            let fits = |edge: &Edge| {
                let words = walk.action(partial.at, *edge).0;
                let rest = step.action.as_ref().and_then(|action| action.strip_prefix(&words));
                rest.is_some_and(|rest| rest.is_empty() || is_remark(rest))
                    && edge.to().is_some_and(|to| is(&walk, to, step))
            };
            let Some(edge) = edges.iter().copied().find(fits) else {
                if is_of_driver && is(&walk, partial.at, step) {
                    continue;
                }
                return PathView { changed: changed(place), ..partial.view(&mut walk) };
            };
            partial.go(edge);
        }
        partial.view(&mut walk)
    }

    /// Returns the path to export. Fails unless the model allows all of it.
    pub(super) fn whole_path(&self, request: &AskedExport) -> Result<PathView, RequestError> {
        let path = self.follow_whole(&request.path)?.view(&mut self.walk());
        let last = path.states.len() - 1;
        match request.back_to {
            // It stays in its last state, or is back in an earlier one.
            Some(at) if at != last && path.states.get(at) != path.states.last() => Err(RequestError::Wrong(format!(
                "the behaviour does not return to state {at}: its last state ({last}) differs"
            ))),
            _ => Ok(path),
        }
    }

    /// Returns a path in the form of a saved failure.
    pub(super) fn saved(&self, request: &AskedExport, path: PathView) -> Result<Saved, RequestError> {
        let claims = self.case.subject.claims();
        let claim = request.property.as_ref().map(|name| {
            claims.iter().find(|claim| claim.name == name).ok_or_else(|| {
                RequestError::from(InputError::unknown("property", name, claims.iter().map(|claim| claim.name)))
            })
        });
        let claim = claim.transpose()?;
        let walk = self.walk();
        let values: Vec<Value> =
            path.states.iter().map(|name| Ok(walk.value(known(&walk, name)?))).collect::<Result<_, RequestError>>()?;
        let actions = std::iter::once(None).chain(path.steps.into_iter().map(Some));
        let steps = actions.zip(values).map(|(step, state)| check::Step {
            kind: step.as_ref().and_then(|step| step.kind.map(ToOwned::to_owned)),
            action: step.map(|step| step.action),
            state,
        });
        let property = claim.map_or_default(|claim| (claim.name, claim.kind));
        Ok(behaviour(&self.case, property, steps.collect(), request.back_to))
    }
}

/// Returns steps of a case as a saved failure. The name and the kind of its property are empty if it violates none.
pub(super) fn behaviour(
    case: &Case,
    (property, kind): (&str, &str),
    steps: Vec<check::Step>,
    back_to: Option<usize>,
) -> Saved {
    Saved {
        schema: store::SCHEMA,
        model: case.model.to_owned(),
        bound: case.bound.name.to_owned(),
        constants: case.constants.iter().map(|(name, value)| (name.to_owned(), value.clone())).collect(),
        mutant: case.mutant.clone(),
        property: property.to_owned(),
        kind: kind.to_owned(),
        symmetry: false,
        steps,
        back_to,
        explanation: None,
        run: Box::default(),
    }
}

/// A path under construction.
pub(super) struct PartialPath {
    start: StateId,
    way: Vec<(StateId, Edge)>,
    /// The last state.
    pub(super) at: StateId,
}

impl PartialPath {
    fn from(start: StateId) -> Self {
        Self { start, way: Vec::new(), at: start }
    }

    /// Takes a step that leads somewhere.
    fn go(&mut self, edge: Edge) {
        self.way.push((self.at, edge));
        self.at = edge.to().unwrap_or(self.at);
    }

    fn view(&self, walk: &mut Walk) -> PathView {
        path_view(walk, self.start, &self.way)
    }
}

/// Returns the view of a step, with the name of its target state.
pub(super) fn step_view(walk: &Walk, step: super::Step) -> StepView {
    let to = step.to.map(|to| name_of(walk.fingerprint(to)));
    StepView::new(step, to)
}

/// Returns the view of a path.
pub(super) fn path_view(walk: &mut Walk, start: StateId, way: &[(StateId, Edge)]) -> PathView {
    let mut states = vec![name_of(walk.fingerprint(start))];
    let mut steps = Vec::with_capacity(way.len());
    for &(id, edge) in way {
        let step = walk.step(id, edge);
        states.push(name_of(walk.fingerprint(edge.to().unwrap_or(id))));
        steps.push(step_view(walk, step));
    }
    PathView { states, steps, changed: None }
}

/// Steps of a path.
const MAX_STEPS: usize = 10_000;
/// Number of states whose actions are collected in order to list the disabled ones.
const SAMPLED_STATES: usize = 5_000;
