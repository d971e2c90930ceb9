//! An *incarnation* of the code: a run from its creation or its recovery to its drop.
//!
//! An incarnation tells the machine when each stage begins, and returns the states that the model allows after a crash
//! in that stage. Disks are left to the machine.

mod requests;
mod settling;

use super::candidates::Candidates;
use super::context::{Context, Invariants};
use super::divergence::Divergence;
use super::graph::{ActionId, Graph, Growth, StateId, Template};
use super::inbox::{Backtraces, Inbox, Process};
use super::job::Monitor;
use super::record::{Call, Cause, Manner, Pace, Panicked, Record};
use super::recovery::{Recovery, StateSet, Window, after_internal_steps};
use super::simulator::{Simulator, Stage};
use super::stepper::{Stepper, yield_to_tasks};
use super::symptom::Symptom;
use super::transcript::GENERATED_ADVICE;
use super::{Link, Outcome, Path, panics};
use crate::runs::error::Error;
use fastrand::Rng;
use proofmark_check::{AnyAction, AnyState};
use settling::Undo;
use std::any::Any;
use std::pin::pin;
use std::sync::Arc;

/// A link whose code can recover from a crash.
pub struct RecoveringLink {
    link: Link,
    context: Arc<Context>,
    template: Template,
    recovery: Recovery,
}

/// An incarnation that is to be run.
#[derive(Clone)]
pub struct Incarnation {
    /// The way in which the code is opened.
    pub start: Start,
    /// The requests. Those that cannot be made are skipped.
    pub actions: Vec<AnyAction>,
    /// Whether the first request repeats a change that a kill has interrupted. Its success must then be durable.
    pub retries_change: bool,
    /// Number of random requests that follow them.
    pub random_steps: usize,
    /// The source of those.
    pub random_actions: RandomActions,
    /// Whether a [pause](Stage::Pause) follows the requests.
    pub pauses: bool,
    /// Whether a few further requests follow, which change what a crash must keep.
    pub keeps_working: bool,
    /// The seed of those.
    pub seed: u64,
    /// The time that the code's tasks get.
    pub pace: Pace,
}

/// The start of an incarnation.
#[derive(Clone)]
pub enum Start {
    /// `create`, for this initial state.
    Create(AnyState),
    /// `reopen`, which must reach one of these states.
    Reopen(Arc<[AnyState]>),
}

/// The source of an incarnation's random requests.
#[derive(Clone, Copy)]
pub enum RandomActions {
    /// The model lists them.
    Listed,
    /// The driver generates them.
    Generated,
}

/// An incarnation that has ended.
#[derive(Default)]
pub struct Ended {
    /// The states in which the code may be after a crash in each stage; `None` if the model does not say.
    pub allowed: Vec<Option<Arc<[AnyState]>>>,
    /// The stages that an injected error has ended.
    pub errors: Vec<usize>,
    /// The stages of the actions whose success has ended the doubt about a failed one.
    pub settling: Vec<usize>,
    /// Other ways to go on after a failed action, which would end the doubt about it.
    pub undos: Vec<Undo>,
    /// Whether the code has answered an injected error with a panic.
    pub has_panicked: bool,
    /// The failure, with the index of its stage.
    pub symptom: Option<(usize, Symptom)>,
    record: Record,
}

impl Incarnation {
    /// Returns one that only opens the code and compares it.
    pub fn new(start: Start, seed: u64, pace: Pace) -> Self {
        let actions = Vec::new();
        Self {
            start,
            actions,
            retries_change: false,
            random_steps: 0,
            random_actions: RandomActions::Listed,
            pauses: false,
            keeps_working: false,
            seed,
            pace,
        }
    }
}

impl RecoveringLink {
    /// Joins a link that [runs on a simulator](Link::run_on) and its recovery.
    ///
    /// # Errors
    /// If the driver lacks a closure, or the model is random or cannot list its restarts.
    pub fn new(link: &Link, recovery: Recovery) -> Result<Self, String> {
        link.code.validate()?;
        if recovery.has_restarts() {
            link.roles.require_listed_actions("`restart`")?;
        }
        if link.code.agree.is_empty() {
            return Err("the driver cannot compare the recovered code: add `.agree(|code, model| …)`".to_owned());
        }
        let context = link.context(Graph::new(&link.model, &link.roles)?, Invariants::InGeneratedRuns);
        Ok(Self { link: link.clone(), template: Template::of(&context.graph), context, recovery })
    }

    /// Returns the link.
    pub fn link(&self) -> &Link {
        &self.link
    }

    /// Returns whether the driver generates actions.
    pub fn has_generator(&self) -> bool {
        self.context.graph.roles.generator.is_some()
    }

    /// Returns the statements about the recovery.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// Takes note of what the runs without faults have shown about the model. It also numbers the first actions, since
    /// those runs would have reported a panic in listing them.
    pub fn learn_from(&mut self, outcome: &Outcome) {
        // The candidates after a failed action do not keep the variables that `==` omits.
        if outcome.omits_variables {
            self.recovery.compares_after_errors = false;
        }
        // The numbers of actions affect the random choices, so they must not depend on the runs or the pins.
        if let Some(initial) = self.context.graph.states().first() {
            self.template.add_actions_of(initial.clone());
        }
    }

    /// Runs an incarnation on the machine of this thread.
    ///
    /// # Errors
    /// If anything but the code panics, or the runtime does not finish the run.
    pub fn run(&self, incarnation: &Incarnation, simulator: &dyn Simulator) -> Result<Ended, String> {
        let code = &self.context.code;
        let states = match &incarnation.start {
            Start::Create(initial) => vec![initial.clone()],
            Start::Reopen(states) => states.to_vec(),
        };
        let inbox = Inbox::new(&code.panics, Backtraces::Omitted, Process::Simulated);
        panics::record(&inbox, || {
            // The window of each stage needs all restarts of its states.
            let growth = Growth { is_lazy: !self.recovery.has_restarts(), is_unbounded: self.has_generator() };
            let graph = self.template.starting_at(states, growth);
            let candidates = Candidates::new(0..graph.initial);
            let monitor = Monitor::default();
            monitor.record().pace = incarnation.pace;
            let mut runner = Runner {
                run: Stepper::new(&self.context, &monitor, &inbox, graph, candidates),
                simulator,
                recovery: &self.recovery,
                incarnation,
                window: Window(None),
                is_stopped: false,
                failed_request: None,
                retries_change: incarnation.retries_change,
                ended: Ended::default(),
            };
            runner.run.findings.compares_after_errors = self.recovery.limits_values_after_errors();

            code.block_on(pin!(runner.drive()))?;
            if let Some(cause) = inbox.take_caught() {
                runner.end_with(&cause);
            }
            Ok(Ended { record: std::mem::take(&mut *monitor.record()), ..runner.ended })
        })
        .map_err(|panic| panic.text)?
    }

    /// Returns a failure for [`pin_file`](crate::driver::Driver::pin_file). `ended` is the result of the path.
    pub fn divergence(&self, path: &Path, ended: &Ended, symptom: &Symptom, headline: String) -> Divergence {
        let initial = self.context.graph.states().iter().position(|state| *state == path.initial).unwrap_or(0);
        let cause = Some(Cause::Error(Error { text: symptom.details.join("\n"), place: None }));
        let record = Record { initial: initial as StateId, cause, ..ended.record.clone() };

        let mut divergence = Divergence::new(&self.context.graph, &self.context.code, &record);
        divergence.failure.rule = symptom.rule;
        divergence.failure.headline = headline;
        divergence
    }
}

struct Runner<'a> {
    run: Stepper<'a>,
    simulator: &'a dyn Simulator,
    recovery: &'a Recovery,
    incarnation: &'a Incarnation,
    /// The states that a crash may lead to between two actions.
    window: Window,
    /// Whether no further request may follow.
    is_stopped: bool,
    /// The previous request, if it has failed.
    failed_request: Option<ActionId>,
    /// Whether the next request repeats a change that a kill has interrupted.
    retries_change: bool,
    ended: Ended,
}

impl Runner<'_> {
    async fn drive(&mut self) {
        // A crash during a recovery may or may not count as a further restart.
        let opened = Window(Some(self.states()));
        self.window = self.window_of_candidates().union(&opened);
        self.add_stage();

        let opening = match &self.incarnation.start {
            Start::Create(initial) => self.run.context.code.create(initial),
            Start::Reopen(_) => (self.recovery.reopen)(),
        };
        let mut code = match self.run.open(opening).await {
            Ok(code) => code,
            Err(cause) => return self.end_with(&cause),
        };

        if let Err(cause) = self.take_steps(&mut *code).await {
            self.end_with(&cause);
        }
        if let Some(cause) = self.run.inbox.take_caught() {
            self.end_with(&cause);
        }
        self.add_stage();
        if let Err(cause) = self.run.drop_code(code).await {
            self.end_with(&cause);
        }
    }

    async fn take_steps(&mut self, code: &mut dyn Any) -> Result<(), Cause> {
        self.run.judge_panics()?;
        self.agree(code).await?;

        for action in &self.incarnation.actions {
            if let Some(request) = self.find_request(action) {
                self.step(code, request).await?;
            }
        }

        let mut rng = Rng::with_seed(self.incarnation.seed);
        let Incarnation { random_steps, random_actions, .. } = *self.incarnation;
        for step in 0..random_steps {
            // Writes have the most arguments, so the data grows at first. The last quarter is for the other kinds.
            let drawn = match random_actions {
                RandomActions::Listed if step < random_steps - random_steps / 4 => rng.choice(self.all_requests()),
                RandomActions::Listed => self.draw_by_kind(&mut rng),
                RandomActions::Generated => self.draw_generated(&mut rng),
            };
            let Some(request) = drawn else { break };
            self.step(code, request).await?;
        }

        if self.incarnation.pauses {
            self.add_stage();
            self.pause().await?;
        }
        if self.incarnation.keeps_working {
            self.keep_working(code).await?;
        }
        Ok(())
    }

    /// Lets time pass, so that the code's timers fire.
    async fn pause(&self) -> Result<(), Cause> {
        self.run.begin(Call::Background)?;
        self.simulator.begin(Stage::Pause);
        while self.simulator.sleep(self.run.context.code.runtime.is_some()) {
            yield_to_tasks().await;
        }
        self.run.judge_panics()
    }

    /// Takes steps whose loss a later recovery would notice, and then one that makes them durable.
    async fn keep_working(&mut self, code: &mut dyn Any) -> Result<(), Cause> {
        let mut rng = Rng::with_seed(self.incarnation.seed);
        let mut known = self.window.clone();
        for _ in 0..FURTHER_STEPS {
            let now = self.window_of_candidates();
            let mut choices = self.choices(&mut rng);
            rng.shuffle(&mut choices);
            self.note_undos(&choices, &now);
            // Only a state that the run has not had shows that the step is lost.
            let best = choices.into_iter().max_by_key(|(_, after)| (known.union(after) != known, *after != now));
            let Some((request, after)) = best else { return Ok(()) };
            known = known.union(&after);
            self.step(code, request).await?;
        }

        if self.window.size() > 1 {
            let now = self.window_of_candidates();
            let choices = self.choices(&mut rng);
            let narrows = |(request, after): &(ActionId, Window)| {
                after.size() < self.window.size()
                    && self.recovery.is_durable(self.run.graph.action(*request), *after != now)
            };
            if let Some((request, _)) = rng.choice(choices.into_iter().filter(narrows).collect::<Vec<_>>()) {
                self.step(code, request).await?;
            }
        }
        Ok(())
    }

    async fn step(&mut self, code: &mut dyn Any, request: ActionId) -> Result<(), Cause> {
        let is_retry = self.failed_request.take() == Some(request);
        let retries_change = std::mem::take(&mut self.retries_change);
        let earlier = self.run.candidates.all.clone();
        let before = self.window_of_candidates();
        let monitor = self.run.monitor;
        self.run.request(request, &mut monitor.record())?;
        let possible = self.run.candidates.all.clone();

        let settled = self.window.clone();
        self.window = settled.union(&self.window_of_candidates());
        // If the call never returns, nobody learns whether it has read one of several states.
        let is_in_doubt = self.run.findings.follows_error && earlier.len() > 1;
        self.announce_stage(if is_in_doubt { None } else { self.allowed() });
        let result = self.run.perform(code, request).await;
        let has_read_state = std::mem::take(self.run.findings.has_read_state.get_mut());
        let has_telling_result = std::mem::take(&mut self.run.findings.has_telling_result);
        if has_read_state && is_in_doubt {
            // The arguments of the call came from one of several states, so the others cannot follow it.
            self.window = Window(None);
            self.add_stage();
            self.is_stopped = true;
            return Ok(());
        }
        self.add_stage();

        let is_refused = self.run.candidates.all[0].manner == Manner::Refused;
        match result {
            Err(cause) if !self.is_excused_error(&cause) => return Err(cause),
            Ok(()) if !(is_refused && self.simulator.has_failed()) => {}
            // The action may or may not have taken effect.
            _ => {
                self.note_error();
                self.failed_request = Some(request);
                self.run.candidates.all = [earlier, possible].concat();
                return self.agree(code).await;
            }
        }

        // The success of a retry tells the caller that the action is done, whichever attempt has done it.
        let may_settle = is_retry || !has_telling_result && self.is_result_certain();
        let settles = self.settle(may_settle, earlier, &before);

        let returned = self.states();
        let agreed = self.agree(code).await;
        let after = self.window_of_confirmed(returned);
        let may_be_repeated =
            !settles && self.run.findings.follows_error && possible.iter().any(|next| next.state == next.before);
        let is_change = retries_change || after != before && !may_be_repeated;
        let is_durable = !is_refused && self.recovery.is_durable(self.run.graph.action(request), is_change);
        self.window = if is_durable { after } else { settled.union(&after) };

        // The window of the stage after the action is known only now.
        self.ended.allowed.pop();
        self.add_stage();
        agreed
    }

    async fn agree(&mut self, code: &mut dyn Any) -> Result<(), Cause> {
        self.add_stage();
        match self.run.agree(code).await {
            Err(cause) if self.is_excused_error(&cause) => {
                self.note_error();
                Ok(())
            }
            result => result,
        }
    }

    /// Returns the window of those states after an action that `agree` has not ruled out. Internal steps that it has
    /// seen since then need not be durable.
    fn window_of_confirmed(&mut self, mut returned: StateSet) -> Window {
        let confirmed = self.states();
        let graph = &mut self.run.graph;
        returned.retain(|&state| after_internal_steps(graph, [state]).is_none_or(|all| !all.is_disjoint(&confirmed)));
        self.recovery.window(graph, returned)
    }

    fn window_of_candidates(&mut self) -> Window {
        let states = self.states();
        self.recovery.window(&mut self.run.graph, states)
    }

    fn states(&self) -> StateSet {
        self.run.candidates.all.iter().map(|candidate| candidate.state).collect()
    }

    /// Adds a stage with the current window.
    fn add_stage(&mut self) {
        let allowed = self.allowed();
        self.announce_stage(allowed.clone());
        self.ended.allowed.push(allowed);
    }

    fn announce_stage(&self, allowed: Option<Arc<[AnyState]>>) {
        self.simulator.allow(self.ended.allowed.len(), allowed);
    }

    fn allowed(&self) -> Option<Arc<[AnyState]>> {
        let state = |&id: &StateId| self.run.graph.state(id).clone();
        self.window.0.as_ref().map(|states| states.iter().map(state).collect())
    }

    fn is_excused_error(&self, cause: &Cause) -> bool {
        matches!(cause, Cause::Error(_)) && self.simulator.has_failed()
    }

    /// Notes that the code has passed an injected error on.
    fn note_error(&mut self) {
        self.ended.errors.push(self.ended.allowed.len() - 1);
        self.run.findings.follows_error = true;
        self.is_stopped |= !self.recovery.continues_after_errors;
    }

    /// Notes why the incarnation ends early. After an injected error, the code may stop in any way.
    fn end_with(&mut self, cause: &Cause) {
        match cause {
            Cause::Error(_) | Cause::Panic(_) if self.simulator.has_failed() => {
                self.ended.has_panicked |= matches!(cause, Cause::Panic(_));
                self.note_error();
            }
            _ if self.ended.symptom.is_some() => {}
            Cause::Panic(Panicked { text, .. }) if self.run.context.code.lacks_runtime(text) => {
                self.ended.symptom = Some((self.ended.allowed.len() - 1, Symptom::missing_runtime(text)));
            }
            _ => {
                let states: Vec<_> = self.states().into_iter().map(|state| self.run.graph.state(state)).collect();
                let mut symptom = Symptom::new(cause, &states);
                if matches!(cause, Cause::TooManyStates) && self.run.graph.roles.generator.is_some() {
                    symptom.details.extend(GENERATED_ADVICE.lines().map(str::to_owned));
                }
                self.ended.symptom = Some((self.ended.allowed.len() - 1, symptom));
            }
        }
    }
}

/// Number of steps with which recovered code shows that it still works.
const FURTHER_STEPS: usize = 2;
