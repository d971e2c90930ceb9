//! Tests `drive!` on random tables, against an oracle that knows only the rules of the guide.
//!
//! The code interprets its model's table and logs every call. The oracle then judges those logs by brute force.
//! `ORACLE_SEEDS` sets the number of tables for each test.

use crate::machine::Machine;
use fastrand::Rng;
use proofmark_base::Verdict;
use proofmark_engine::internal::gaps::KINDS;
use proofmark_engine::internal::link::{Link, Outcome, Replay};
use proofmark_testing::{Config, drive};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

#[test]
fn correct_code_gets_a_complete_tour_and_true_counts() {
    for_random_cases(|case, _| {
        let (outcome, logs) = run(&case);
        let is_complete = matches!(outcome.verdict, Verdict::Ok | Verdict::Vacuous);
        assert!(is_complete || text(&outcome).contains(WITHHELD), "{}", text(&outcome));
        assert_eq!(outcome.coverage.is_complete, is_complete);
        check_requests(&case, &outcome, &logs);
        check_counts(&case, &outcome, &logs);
        check_threads(&case, &outcome);
        outcome.verdict == Verdict::Ok
    });
}

#[test]
fn a_search_that_is_cut_short_says_so() {
    for_random_cases(|mut case, rng| {
        if rng.bool() {
            case.max_transitions = rng.u32(..20);
        }
        if rng.bool() {
            case.sample = Some(rng.u64(..100));
        }

        let (outcome, logs) = run(&case);
        assert!(outcome.divergence.is_none(), "{}", text(&outcome));
        let is_cut = !outcome.coverage.is_complete;
        assert_eq!(outcome.verdict == Verdict::Incomplete, is_cut && case.sample.is_none());
        check_requests(&case, &outcome, &logs);
        check_counts(&case, &outcome, &logs);
        check_threads(&case, &outcome);
        is_cut
    });
}

#[test]
fn correct_code_that_continues_beyond_the_boundary_never_diverges() {
    for_random_cases(|mut case, rng| {
        case.roles[0] = Role::Internal;
        case.boundary = case.rows.len() - 1;
        // One internal step leaves the boundary, and another returns.
        for (from, to) in [(rng.usize(..case.boundary), case.boundary), (case.boundary, rng.usize(..case.boundary))] {
            case.rows[from].listed.push('a');
            case.rows[from].next.insert('a', to);
        }
        case.keep_selective();
        case.stops_at_boundary = false;

        let (outcome, _) = run(&case);
        assert!(outcome.divergence.is_none(), "{}", text(&outcome));
        outcome.verdict == Verdict::Incomplete
    });
}

#[test]
fn a_wrong_transition_is_found_shrunk_and_replayed() {
    for_random_cases(|mut case, rng| {
        case.views = case.rows.len();
        if case.roles.iter().any(|role| role.is_internal()) {
            case.boundary = case.rows.len();
        }
        let Some(bug) = random_bug(&case, rng) else { return false };
        let broken = Case { bug: Some(bug), ..case.clone() };

        let (outcome, _) = run(&broken);
        let Some(found) = &outcome.divergence else { panic!("{bug:?}: {}", text(&outcome)) };
        assert!(!found.text().contains("flaky"), "{}", found.text());
        check_threads(&broken, &outcome);
        let steps = found.transcript.steps.len() - 1;
        if case.is_deterministic() {
            assert_eq!(steps, case.reachable(Role::is_requested)[&bug.before] + 1, "{}", found.text());
        }

        let (_, saved) = found.saved("table");
        let logs = Logs::default();
        let replay = link(&broken, &logs, 1).replay(&saved, &()).unwrap();
        let Replay::Fails(again) = replay else { panic!("{replay:?}") };
        assert_eq!(again.explanation(), found.explanation());
        assert_eq!(logs.lock().unwrap()[0].calls[steps - 1], bug);
        assert!(matches!(link(&case, &logs, 1).replay(&saved, &()), Ok(Replay::Passes { .. })));
        true
    });
}

/// Runs a test, which returns whether the case has reached the situation that the test is about.
fn for_random_cases(test: impl Fn(Case, &mut Rng) -> bool + Sync) {
    let seeds = std::env::var("ORACLE_SEEDS").map_or(SEEDS, |seeds| seeds.parse().unwrap());
    let mut relevant = 0;
    let mut failed = Vec::new();
    let test_seed = &|seed| {
        let mut rng = Rng::with_seed(seed);
        test(Case::random(&mut rng), &mut rng)
    };

    let all_seeds: Vec<_> = (0..seeds).chain(RARE_SEEDS).collect();
    for batch in all_seeds.chunks(CONCURRENT_CASES) {
        std::thread::scope(|scope| {
            let threads: Vec<_> = batch.iter().map(|&seed| (seed, scope.spawn(move || test_seed(seed)))).collect();
            for (seed, thread) in threads {
                match thread.join() {
                    Ok(is_relevant) => relevant += u64::from(is_relevant),
                    Err(_) => failed.push(seed),
                }
            }
        });
    }
    assert!(failed.is_empty(), "these seeds fail: {failed:?}");
    assert!(relevant >= seeds / 10, "only {relevant} of {seeds} cases were relevant");
}

/// Checks that every request was allowed, and that a complete tour has made all that are.
fn check_requests(case: &Case, outcome: &Outcome, logs: &[Log]) {
    let mut requested: BTreeMap<Vec<State>, BTreeSet<Action>> = BTreeMap::new();
    for log in logs {
        for (step, states) in case.explain(log).into_iter().enumerate() {
            let request = log.calls.get(step).map(|call| call.request);
            requested.entry(states.into_keys().collect()).or_default().extend(request);
        }
    }

    let has_toured = outcome.coverage.is_complete || text(outcome).contains(WITHHELD);
    let mut is_requested: BTreeMap<(State, Action), bool> = BTreeMap::new();
    for (states, requests) in &requested {
        let due = case.due(states);
        assert!(requests.is_subset(&due), "{states:?} allow {due:?}, but got {requests:?}");
        assert!(!has_toured || *requests == due, "{states:?} need {due:?}, but got {requests:?}");

        for (state, action) in states.iter().flat_map(|&state| case.offered(state)) {
            *is_requested.entry((state, action)).or_default() |= requests.contains(&action);
        }
    }

    if has_toured {
        assert_eq!(logs.iter().map(|log| log.initial).collect::<BTreeSet<_>>(), case.starts().into_keys().collect());
        assert_eq!(outcome.coverage.is_complete, is_requested.into_values().all(|is_requested| is_requested));
    }
}

fn check_counts(case: &Case, outcome: &Outcome, logs: &[Log]) {
    let coverage = &outcome.coverage;
    let calls = || logs.iter().flat_map(|log| &log.calls);
    assert_eq!(coverage.runs, logs.len() as u64);
    assert_eq!(coverage.steps, calls().count() as u64);
    assert_eq!(coverage.refused, calls().filter(|call| call.result.is_none()).count() as u64);

    let all: BTreeSet<_> = case.reachable(|_| true).into_keys().flat_map(|state| case.transitions(state)).collect();
    assert!(coverage.transitions.is_none_or(|count| count == all.len() as u64));
    assert!(coverage.taken + coverage.excluded <= all.len() as u64);

    // The counts are exact only if the comparisons show all that the code did.
    let mut taken: BTreeSet<_> = calls().filter_map(|call| call.result).collect();
    taken.retain(|step| all.contains(step));
    let has_internal_steps = case.roles.iter().any(|role| role.is_internal());
    if case.is_deterministic() || (case.checks_results && !has_internal_steps) {
        assert_eq!(coverage.taken, taken.len() as u64);
        if coverage.transitions.is_some() {
            let excluded = all.difference(&taken).filter(|step| case.role(step.action) == Role::Excluded);
            assert_eq!(coverage.excluded, excluded.count() as u64);
        }
        if outcome.verdict == Verdict::Ok && coverage.transitions.is_some() {
            for step in all.iter().filter(|step| case.role(step.action) == Role::Requested) {
                assert!(calls().filter_map(|call| call.result).any(|other| other.action == step.action));
            }
        }
    } else if case.checks_results {
        assert!(coverage.taken >= taken.len() as u64);
    }

    // If each accepted request is one transition, all others are the internal steps of the simplest explanation.
    let may_do_nothing = !case.ignored.is_empty() || case.roles.contains(&Role::InternalOrRequested);
    if case.choices.is_empty() && !may_do_nothing && case.boundary == case.rows.len() {
        let fewest = |log| case.explain(log).pop().unwrap().into_values().min().unwrap() as u64;
        let internal: u64 = logs.iter().map(fewest).sum();
        assert_eq!(coverage.actions.values().sum::<u64>(), coverage.steps - coverage.refused + internal);
    }
}

fn check_threads(case: &Case, on_one: &Outcome) {
    let on_three = link(case, &Logs::default(), 3).run(&()).unwrap();
    assert_eq!(text(&on_three), text(on_one));
    assert_eq!(on_three.coverage, on_one.coverage);
}

/// Returns a call that the model does not allow, in a state that the correct code reaches.
fn random_bug(case: &Case, rng: &mut Rng) -> Option<Call> {
    let reached: BTreeSet<_> = if case.is_deterministic() {
        case.reachable(Role::is_requested).into_keys().collect()
    } else {
        run(case).1.iter().flat_map(|log| &log.calls).map(|call| call.after).collect()
    };
    let before = rng.choice(reached)?;
    let request = rng.choice(case.due(&[before]))?;

    let mut calls = Vec::new();
    for after in 0..case.rows.len() {
        let step = Step { from: before, action: request, to: after };
        calls.extend([None, Some(step)].map(|result| Call { before, request, result, after }));
    }
    calls.retain(|call| case.follow(only(before), call).is_empty());
    rng.choice(calls)
}

fn text(outcome: &Outcome) -> String {
    let Outcome { verdict, reason, divergence, .. } = outcome;
    divergence.as_ref().map_or_else(|| format!("is {}: {reason}", verdict.name()), |divergence| divergence.text())
}

fn run(case: &Case) -> (Outcome, Vec<Log>) {
    let logs = Logs::default();
    let outcome = link(case, &logs, 1).run(&()).unwrap();
    (outcome, std::mem::take(&mut logs.lock().unwrap()))
}

/// Returns the link of a case. It names only the roles that occur, since a driver without roles takes other paths.
fn link(case: &Case, logs: &Logs, threads: usize) -> Link {
    let Case { views, checks_results, .. } = *case;
    let shared = Arc::new(case.clone());
    let logs = Arc::clone(logs);
    // Asking the system for its memory would take longer than most tours. Random tables have all kinds of gaps.
    let mut driver = drive!(table(case), Config::new().max_memory(u64::MAX))
        .accept(KINDS.iter().map(|kind| kind.name))
        .create(move |&initial| Ok(Code::new(&shared, initial, &logs)))
        .perform(move |code, &action, step| {
            let result = code.perform(action).ok_or("refused")?;
            if checks_results {
                step.returns(result, |model| Step { from: *model.before, action: *model.action, to: *model.after })?;
            }
            Ok(())
        })
        .agree(move |code, model| model.equals("view", code.state % views, |state| state % views));

    for action in case.actions() {
        let selects = move |other: &Action| *other == action;
        driver = match case.role(action) {
            Role::Requested => driver,
            Role::Excluded => driver.exclude(selects),
            Role::Internal => driver.internal(selects),
            Role::InternalOrRequested => driver.internal_or_requested(selects),
            Role::InternalOnDemand => driver.internal_on_demand(selects),
        };
        if case.ignored.contains(&action) {
            driver = driver.try_ignored(selects);
        }
    }
    for &choice in &case.choices {
        driver = driver.may_choose(move |&requested, &other| (requested, other) == choice);
    }
    if case.rows.iter().any(|row| !row.forbidden.is_empty()) {
        let rows = case.rows.clone();
        driver = driver.try_forbidden(move |&state| rows[state].forbidden.clone()).refuses_with("refused");
    }

    // Walks that cannot take a step give up only after many runs.
    let first_states = |initial| case.observe(only(initial), case.created(initial)).into_keys().collect::<Vec<_>>();
    let is_stuck = case.starts().into_keys().all(|initial| case.due(&first_states(initial)).is_empty());
    driver = match case.sample {
        Some(steps) => driver.sample(steps),
        None => driver.walk_steps(if is_stuck { 0 } else { case.walk_steps }),
    };
    Link::of(driver.threads(threads).seed(case.seed).max_transitions(case.max_transitions))
}

type State = usize;
/// A letter from `a` on. Each is a kind of its own.
type Action = char;
/// States, each with the fewest steps that lead to it.
type Distances = BTreeMap<State, usize>;

/// A model, its code, and the options of their driver.
#[derive(Clone)]
struct Case {
    rows: Vec<Row>,
    initial: Vec<State>,
    /// The first state outside the boundary.
    boundary: State,
    roles: Vec<Role>,
    /// Pairs of a request and an action that the code may take instead.
    choices: Vec<(Action, Action)>,
    ignored: Vec<Action>,
    /// Number of values that `agree` tells apart.
    views: usize,
    checks_results: bool,
    /// Number of values of the code's hidden state.
    memories: u64,
    /// Whether the code takes no further step once it is outside the boundary.
    stops_at_boundary: bool,
    bug: Option<Call>,
    seed: u64,
    walk_steps: u64,
    max_transitions: u32,
    sample: Option<u64>,
}

/// The actions of one state. The lists may have duplicates.
#[derive(Clone)]
struct Row {
    listed: Vec<Action>,
    next: BTreeMap<Action, State>,
    forbidden: Vec<Action>,
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Requested,
    Excluded,
    Internal,
    InternalOrRequested,
    InternalOnDemand,
}

impl Role {
    fn is_requested(self) -> bool {
        matches!(self, Self::Requested | Self::InternalOrRequested)
    }

    fn is_internal(self) -> bool {
        !matches!(self, Self::Requested | Self::Excluded)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Step {
    from: State,
    action: Action,
    to: State,
}

impl Case {
    fn random(rng: &mut Rng) -> Self {
        let states = rng.usize(2..=10);
        let last = rng.char('b'..='f');
        let actions = |rng: &mut Rng, max| (0..rng.usize(..=max)).map(|_| rng.char('a'..=last)).collect::<Vec<_>>();

        let max_forbidden = if rng.bool() { 2 } else { 0 };
        let mut rows = Vec::new();
        for _ in 0..states {
            let listed = actions(rng, 10);
            let mut next: BTreeMap<_, _> = listed.iter().map(|&action| (action, rng.usize(..states))).collect();
            next.retain(|_, _| rng.f32() < 0.8);
            rows.push(Row { listed, next, forbidden: actions(rng, max_forbidden) });
        }

        let special = [Role::Excluded, Role::Internal, Role::InternalOrRequested, Role::InternalOnDemand];
        let role = |rng: &mut Rng| if rng.f32() < 0.3 { rng.choice(special).unwrap() } else { Role::Requested };
        let mut case = Self {
            rows,
            initial: (0..rng.usize(1..=3)).map(|_| rng.usize(..states)).collect(),
            boundary: states - usize::from(rng.f32() < 0.4),
            roles: ('a'..=last).map(|_| role(rng)).collect(),
            choices: actions(rng, 2).into_iter().zip(actions(rng, 2)).collect(),
            ignored: if rng.bool() { actions(rng, 2) } else { Vec::new() },
            views: if rng.bool() { states } else { rng.usize(2..=states) },
            checks_results: rng.f32() < 0.1,
            memories: rng.choice([1, 3, 1_000]).unwrap(),
            stops_at_boundary: true,
            bug: None,
            seed: rng.u64(..),
            // Long walks would hide the gaps of a tour.
            walk_steps: if rng.bool() { 0 } else { 40 },
            max_transitions: u32::MAX,
            sample: None,
        };
        case.keep_selective();
        case
    }

    /// Checks results if `agree` might accept every state, since the driver takes many steps to make sure of that.
    fn keep_selective(&mut self) {
        let looks_alike = |step: Step| step.from % self.views == step.to % self.views;
        let first = self.initial.iter().find(|&&state| state < self.boundary);
        self.checks_results |= first.is_some_and(|&state| self.transitions(state).all(looks_alike));
    }

    fn actions(&self) -> BTreeSet<Action> {
        ('a'..='z').take(self.roles.len()).collect()
    }

    fn role(&self, action: Action) -> Role {
        self.roles[action as usize - 'a' as usize]
    }

    fn is_deterministic(&self) -> bool {
        self.choices.is_empty() && !self.roles.iter().any(|role| role.is_internal())
    }

    fn has_stopped(&self, state: State) -> bool {
        self.stops_at_boundary && state >= self.boundary
    }

    fn steps(&self, from: State) -> impl Iterator<Item = Step> {
        let enabled = self.rows[from].next.iter().filter(move |_| !self.has_stopped(from));
        enabled.map(move |(&action, &to)| Step { from, action, to })
    }

    fn transitions(&self, from: State) -> impl Iterator<Item = Step> {
        self.steps(from).filter(|step| step.to < self.boundary)
    }

    fn starts(&self) -> Distances {
        self.initial.iter().filter(|&&state| state < self.boundary).map(|&state| (state, 0)).collect()
    }

    fn reachable(&self, selects: fn(Role) -> bool) -> Distances {
        self.closure(self.starts(), selects)
    }

    /// Adds the states that actions with the selected roles lead to.
    fn closure(&self, mut states: Distances, selects: fn(Role) -> bool) -> Distances {
        let mut open: Vec<_> = states.keys().copied().collect();
        while let Some(state) = open.pop() {
            let distance = states[&state] + 1;
            for step in self.steps(state) {
                if selects(self.role(step.action)) && improve(&mut states, step.to, distance) {
                    open.push(step.to);
                }
            }
        }
        states
    }

    /// Returns the transitions of a state, and those that steps on demand would enable.
    fn on_demand(&self, state: State) -> impl Iterator<Item = Step> {
        let states = self.closure(only(state), |role| role == Role::InternalOnDemand);
        states.into_keys().flat_map(|state| self.transitions(state))
    }

    fn is_disabled(&self, state: State, action: Action) -> bool {
        !self.has_stopped(state) && !self.rows[state].next.contains_key(&action)
    }

    fn ignores(&self, state: State, action: Action) -> bool {
        self.ignored.contains(&action) && self.rows[state].listed.contains(&action)
    }

    /// Returns the actions that a tour must request if it knows that the code is in this state, each with its start.
    fn offered(&self, state: State) -> Vec<(State, Action)> {
        let is_tried = |action| self.rows[state].forbidden.contains(&action) || self.ignores(state, action);
        let tried = self.actions().into_iter().filter(|&action| is_tried(action) && self.is_disabled(state, action));
        let enabled = self.on_demand(state).map(|step| (step.from, step.action));
        let all = enabled.chain(tried.map(|action| (state, action)));
        all.filter(|&(_, action)| self.role(action).is_requested()).collect()
    }

    fn offers(&self, state: State, action: Action) -> bool {
        self.offered(state).iter().any(|&(_, offered)| offered == action)
    }

    /// Returns whether code in this state can answer a request that is meant for another state.
    fn tolerates(&self, state: State, request: Action) -> bool {
        let is_same_call = |other| self.choices.contains(&(request, other)) && self.choices.contains(&(other, request));
        self.offers(state, request)
            || self.on_demand(state).any(|step| is_same_call(step.action))
            || (self.role(request).is_internal() && state < self.boundary)
    }

    /// Returns the actions that a tour must request if the code may be in any of these states.
    fn due(&self, states: &[State]) -> BTreeSet<Action> {
        let mut due = self.actions();
        due.retain(|&action| states.iter().any(|&state| self.offers(state, action)));
        due.retain(|&action| states.iter().all(|&state| self.tolerates(state, action)));
        due
    }

    /// Returns the code's state after the internal steps of `create`.
    fn created(&self, initial: State) -> State {
        Rng::with_seed(self.seed).choice(self.closure(only(initial), Role::is_internal).into_keys()).unwrap()
    }

    /// Returns the correct results of a request, without internal steps. `None` is a refusal.
    fn results(&self, state: State, request: Action) -> Vec<Option<Step>> {
        let answers = |step: &Step| step.action == request || self.choices.contains(&(request, step.action));
        let mut results: Vec<_> = self.steps(state).filter(answers).map(Some).collect();
        if self.is_disabled(state, request) && self.on_demand(state).all(|step| step.action != request) {
            if self.rows[state].forbidden.contains(&request) {
                results.push(None);
            } else if self.ignores(state, request) || self.role(request).is_internal() {
                results.push(Some(Step { from: state, action: request, to: state }));
            }
        }
        results
    }

    /// Returns the states that explain a run after `create` and after each call, with their numbers of internal steps.
    fn explain(&self, log: &Log) -> Vec<Distances> {
        let mut explanations = vec![self.observe(only(log.initial), self.created(log.initial))];
        for (step, call) in log.calls.iter().enumerate() {
            explanations.push(self.follow(explanations[step].clone(), call));
        }
        explanations
    }

    fn follow(&self, before: Distances, call: &Call) -> Distances {
        let mut after = Distances::new();
        for (state, distance) in self.closure(before, Role::is_internal) {
            for result in self.results(state, call.request) {
                if result == call.result || (!self.checks_results && result.is_some() && call.result.is_some()) {
                    improve(&mut after, result.map_or(state, |step| step.to), distance);
                }
            }
        }
        self.observe(after, call.after)
    }

    fn observe(&self, states: Distances, actual: State) -> Distances {
        let mut states = self.closure(states, Role::is_internal);
        states.retain(|state, _| state % self.views == actual % self.views);
        states
    }
}

fn only(state: State) -> Distances {
    Distances::from([(state, 0)])
}

/// Lowers the distance of a state, and returns whether it has changed.
fn improve(states: &mut Distances, state: State, distance: usize) -> bool {
    let is_shorter = states.get(&state).is_none_or(|&known| distance < known);
    if is_shorter {
        states.insert(state, distance);
    }
    is_shorter
}

fn table(case: &Case) -> Machine<State, Action> {
    let Case { rows, initial, boundary, .. } = case.clone();
    let listed: Vec<_> = rows.iter().map(|row| row.listed.clone()).collect();
    let next = move |&state: &State, action| rows[state].next.get(&action).copied();
    Machine::new(move |&state: &State| listed[state].clone(), next)
        .starting_in(initial)
        .within(move |&state| state < boundary)
}

/// An interpreter of the table. It is deterministic, but its choices depend on state that the model lacks.
struct Code {
    case: Arc<Case>,
    state: State,
    memory: u64,
    log: Log,
    logs: Logs,
}

type Logs = Arc<Mutex<Vec<Log>>>;

#[derive(Default)]
struct Log {
    initial: State,
    calls: Vec<Call>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Call {
    before: State,
    request: Action,
    /// The step between the internal ones; `None` for a refusal.
    result: Option<Step>,
    after: State,
}

impl Code {
    fn new(case: &Arc<Case>, initial: State, logs: &Logs) -> Self {
        let state = case.created(initial);
        let log = Log { initial, calls: Vec::new() };
        Self { case: Arc::clone(case), state, memory: 0, log, logs: Arc::clone(logs) }
    }

    fn perform(&mut self, request: Action) -> Option<Step> {
        let case = &self.case;
        let before = self.state;
        let mut rng = Rng::with_seed(case.seed ^ (self.memory << 16) ^ ((before as u64) << 8) ^ u64::from(request));
        self.memory = rng.u64(..case.memories);

        let mut answers = Vec::new();
        for state in case.closure(only(before), Role::is_internal).into_keys() {
            answers.extend(case.results(state, request).into_iter().map(|result| (state, result)));
        }
        // Beyond the boundary, the driver can lose track of the code, and request what has no answer.
        let nothing = Step { from: before, action: request, to: before };
        let (state, result) = rng.choice(answers).unwrap_or((before, Some(nothing)));
        let settled = case.closure(only(result.map_or(state, |step| step.to)), Role::is_internal);
        let correct = Call { before, request, result, after: rng.choice(settled.into_keys()).unwrap() };

        let call = case.bug.filter(|bug| bug.before == before && bug.request == request).unwrap_or(correct);
        self.state = call.after;
        self.log.calls.push(call);
        call.result
    }
}

impl Drop for Code {
    fn drop(&mut self) {
        self.logs.lock().unwrap().push(std::mem::take(&mut self.log));
    }
}

const WITHHELD: &str = "was never requested in a state that the code may have reached";

/// A case spends most of its time waiting for the driver's threads to start and end.
const CONCURRENT_CASES: usize = 12;
const SEEDS: u64 = 80;
/// Seeds of rare situations that have shown faults. A change of `Case::random` needs new ones.
const RARE_SEEDS: [u64; 3] = [158, 310, 1_108];
