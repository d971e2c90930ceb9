//! Judges the history of one execution with the linearizability checker.

use crate::execution::{Outcome, Pass, Record};
use crate::failure::{Failure, Kind};
use crate::rows;
use crate::specification::{Effect, Specification, State};
use proofmark_base::linearizability::{History, Linearizability, OperationId, Sequential, Stuck, linearize};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Checks the responses of a history, and that its unfinished calls rightly wait.
pub(crate) fn judge(specification: &Specification, pass: &Pass, records: &[Record]) -> Result<(), Failure> {
    let Err(failure) = judge_once(specification, pass, records) else { return Ok(()) };
    // Merging equal states shortens the search, but confuses them if their `==` omits a field.
    match specification.without_merging() {
        Some(exact) if failure.kind.is_bug() && judge_once(&exact, pass, records).is_ok() => Ok(()),
        _ => Err(failure),
    }
}

/// Judges a history. It passes if it does for any choice of the unchecked calls that have had no effect.
fn judge_once(specification: &Specification, pass: &Pass, records: &[Record]) -> Result<(), Failure> {
    let Err(mut failure) = judge_with(specification, pass, records, &[]) else { return Ok(()) };
    let program = &specification.program;
    let is_unchecked = |call: &usize| !program.operation(*call).checks_result && program.thread_of(*call).is_some();
    let unchecked: Vec<_> = records.iter().map(|record| record.call).filter(is_unchecked).collect();
    if unchecked.len() > MAX_STALE_CALLS {
        return Err(too_many_orders());
    }

    for choice in 1_u32..1 << unchecked.len() {
        let chosen = unchecked.iter().enumerate().filter(|(index, _)| choice >> index & 1 == 1);
        let ineffective: Vec<_> = chosen.map(|(_, &call)| call).collect();
        match judge_with(specification, pass, records, &ineffective) {
            Ok(()) => return Ok(()),
            Err(other) if !other.kind.is_bug() => failure = other,
            Err(_) => {}
        }
    }
    Err(failure)
}

fn judge_with(
    specification: &Specification,
    pass: &Pass,
    records: &[Record],
    ineffective: &[usize],
) -> Result<(), Failure> {
    let (finished, waiting): (Vec<_>, Vec<_>) = records.iter().partition(|record| record.returned != usize::MAX);
    let waiting = waiting.iter().map(|record| record.call).collect();
    let is_timed = *pass == Pass::RealTime;
    let judge = Judge {
        specification,
        records,
        finished,
        waiting,
        is_timed,
        is_ordered: true,
        stale_effects: None,
        excused: None,
        ineffective,
    };

    let history = judge.history(Responses::All);
    let order = match judge.order(&history)? {
        Ok(order) => order,
        Err(stuck) if judge.is_timed => return Err(judge.unexplained(&history, &stuck)),
        // Stale reads can give results that fit no single order.
        Err(_) => {
            Judge { is_ordered: false, ..judge.clone() }.check_each_response()?;
            return judge.check_waiting_after_stale_reads();
        }
    };
    if judge.may_wait()? { Ok(()) } else { Err(judge.lost_wakeup(&history, &order)) }
}

#[derive(Clone)]
struct Judge<'a> {
    specification: &'a Specification,
    records: &'a [Record],
    /// The calls that have ended, in the order of the program.
    finished: Vec<&'a Record>,
    waiting: Vec<usize>,
    /// Whether real time orders the calls of different threads.
    is_timed: bool,
    /// Whether the calls of each thread keep their order.
    is_ordered: bool,
    /// If set, a call may have a stale result. It then takes effect only if the bit of its index in `finished` is set.
    stale_effects: Option<u64>,
    /// A call that may fail spuriously although the user has not said so.
    excused: Option<usize>,
    /// The calls with unchecked results that have had no effect.
    ineffective: &'a [usize],
}

/// The calls whose results a history must explain, besides those before the threads.
#[derive(Clone, Copy, PartialEq)]
enum Responses {
    All,
    /// One call of a thread. The others are pending, and the final calls are left out.
    Of(usize),
    /// The final calls. Those of the threads are pending.
    Final,
}

enum Event {
    /// An index into `finished`.
    Call(usize),
    /// The end of the execution, at which the unfinished calls still wait.
    Wait,
}

impl Sequential for Judge<'_> {
    /// The state of the object, and which finished calls have taken effect.
    type State = (State, Vec<bool>);
    type Operation = Event;
    type Response = ();

    fn initial(&self) -> Self::State {
        (self.specification.initial(), vec![false; self.finished.len()])
    }

    fn after(&self, (state, done): &Self::State, event: &Event, response: Option<&()>) -> Option<Self::State> {
        let Event::Call(index) = *event else {
            return self.specification.may_wait(state, &self.waiting).then(|| (state.clone(), done.clone()));
        };
        let record = self.finished[index];
        if self.is_ordered
            && index > 0
            && !done[index - 1]
            && self.thread(self.finished[index - 1]) == self.thread(record)
        {
            return None;
        }

        let is_unchecked = !self.specification.program.operation(record.call).checks_result;
        let next = if self.ineffective.contains(&record.call) {
            state.clone()
        } else if is_unchecked && matches!(record.outcome, Outcome::Returned(_)) {
            match self.specification.effect(state, record.call) {
                Effect::Moves(next) => next,
                Effect::Waits | Effect::Skipped => state.clone(),
            }
        } else if response.is_none() {
            let Effect::Moves(next) = self.specification.effect(state, record.call) else { return None };
            next
        } else {
            match self.specification.allows(state, record.call, &record.outcome) {
                None if self.may_be_spurious(record) => state.clone(),
                None => self.after_stale_call(state, index)?,
                Some(next) => next,
            }
        };
        let mut done = done.clone();
        done[index] = true;
        Some((next, done))
    }
}

impl Judge<'_> {
    fn thread(&self, record: &Record) -> Option<usize> {
        self.specification.program.thread_of(record.call)
    }

    /// Returns the state after a finished call whose result does not fit, if stale results are allowed.
    fn after_stale_call(&self, state: &State, index: usize) -> Option<State> {
        if self.stale_effects? >> index & 1 == 1
            && let Effect::Moves(next) = self.specification.effect(state, self.finished[index].call)
        {
            return Some(next);
        }
        Some(state.clone())
    }

    fn may_be_spurious(&self, record: &Record) -> bool {
        if self.thread(record).is_none() {
            return false;
        }
        // A future may be pending at its first poll for any reason.
        let Outcome::Returned(response) = &record.outcome else { return true };
        if self.excused == Some(record.call) {
            return true;
        }
        self.specification.program.operation(record.call).failures.contains(response)
            && (!self.is_timed || self.records.iter().any(|other| other.overlaps(record)))
    }

    /// Returns the history of the finished calls.
    fn history(&self, responses: Responses) -> History<Event, ()> {
        let program = &self.specification.program;
        let mut events = Vec::new();
        for (index, record) in self.finished.iter().enumerate() {
            let is_parallel = self.thread(record).is_some();
            if matches!(responses, Responses::Of(_)) && program.after.contains(&record.call) {
                continue;
            }
            // Without real time, all calls of the threads overlap.
            let (invoked, returned) = match (self.is_timed, is_parallel) {
                (true, _) => (record.invoked, record.returned),
                (false, true) => (program.before.end, program.before.end),
                (false, false) => (record.call, record.call),
            };
            events.push((invoked, false, index));
            if !is_parallel || responses == Responses::All || responses == Responses::Of(record.call) {
                events.push((returned, true, index));
            }
        }
        events.sort_unstable();

        let mut history = History::new();
        let mut ids = vec![None; self.finished.len()];
        for (_, _, index) in events {
            match ids[index] {
                None => ids[index] = Some(history.invoke(Event::Call(index))),
                Some(id) => _ = history.respond(id, ()),
            }
        }
        history
    }

    fn order(&self, history: &History<Event, ()>) -> Result<Result<Vec<OperationId>, Stuck>, Failure> {
        match linearize(self, history, MAX_CONFIGURATIONS) {
            Linearizability::Linearizable(order) => Ok(Ok(order)),
            Linearizability::NotLinearizable { stuck } => Ok(Err(stuck)),
            Linearizability::Unknown => Err(too_many_orders()),
        }
    }

    /// Checks that each result follows from some of the other calls, in some order.
    fn check_each_response(&self) -> Result<(), Failure> {
        for record in self.finished.iter().filter(|record| self.thread(record).is_some()) {
            if self.order(&self.history(Responses::Of(record.call)))?.is_err() {
                let call = rows::call(&self.specification.program, record);
                let text = format!(
                    "no order of the calls can explain `{call}`, so a `Release` or an `Acquire` may be missing"
                );
                let blamed = BTreeMap::from([(record.call, "no order explains this".to_owned())]);
                return Err(Failure::new(Kind::NotLinearizable, text).blaming(blamed));
            }
        }

        if self.order(&self.history(Responses::Final))?.is_err() {
            let text =
                "no order of the calls can explain the final ones, so a `Release` or an `Acquire` may be missing";
            return Err(Failure::new(Kind::NotLinearizable, text));
        }
        Ok(())
    }

    /// Returns whether the unfinished calls rightly wait after some valid order of the finished ones.
    fn may_wait(&self) -> Result<bool, Failure> {
        if self.waiting.is_empty() {
            return Ok(true);
        }
        let mut history = self.history(Responses::All);
        let id = history.invoke(Event::Wait);
        history.respond(id, ());
        Ok(self.order(&history)?.is_ok())
    }

    /// Checks the unfinished calls of a history whose results fit no order. A call with a stale result may or may not
    /// have taken effect, so they rightly wait if they do for any choice.
    fn check_waiting_after_stale_reads(mut self) -> Result<(), Failure> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        if self.finished.len() > MAX_STALE_CALLS {
            return Err(too_many_orders());
        }
        for effects in 0..1 << self.finished.len() {
            self.stale_effects = Some(effects);
            if self.may_wait()? {
                return Ok(());
            }
        }

        let history = self.history(Responses::All);
        let order = self.order(&history)?.unwrap_or_default();
        Err(self.lost_wakeup(&history, &order))
    }

    fn unexplained(&self, history: &History<Event, ()>, stuck: &Stuck) -> Failure {
        let (state, order) = self.follow(history, &stuck.prefix);
        let mut text = format!("no order of the calls explains their results\nThe longest valid order is: {order}");
        let mut causes = Vec::new();
        let mut blamed = BTreeMap::new();
        let mut has_fields = false;
        let mut has_drop = false;
        let mut has_released_waiter = false;
        for (id, _) in &stuck.next {
            let Some(&Event::Call(index)) = history.operation(*id) else { continue };
            let record = self.finished[index];
            causes.push(self.specification.program.name_of(record.call));
            let reason = match self.specification.replay(&state, record.call) {
                Some(Outcome::Returned(response)) => {
                    has_fields |= response.contains(" { ");
                    format!("on one thread it returns {response}")
                }
                Some(_) => {
                    has_released_waiter |= self.records.iter().any(|other| other.overlaps(record));
                    "on one thread it waits".to_owned()
                }
                None => {
                    has_drop |= self.specification.program.operation(record.call).is_drop();
                    "the specification does not allow it".to_owned()
                }
            };
            let _ =
                write!(text, "\n  `{}` cannot come next: {reason}", rows::call(&self.specification.program, record));
            blamed.insert(record.call, reason);
        }
        if has_fields {
            text +=
                "\nResults are compared by their `Debug` text, not by `==`. Return only the fields that are promised.";
        }
        if has_drop {
            text += "\nEach role has the operation `drop`, which returns `()`. Accept it in the specification, or add \
                     `without_drop()`.";
        }
        if has_released_waiter {
            text += "\nIf a call is meant to release only those that already wait, as at a barrier, split the wait \
                     into an operation that registers and one that waits.";
        }
        if let Some(advice) = self.finished.iter().find_map(|record| self.advice_on_waiter(history, record)) {
            text += &advice;
        }
        Failure::new(Kind::NotLinearizable, text).caused_by(causes).blaming(blamed)
    }

    /// Returns advice if the only wrong result is that of this call, and it overlaps a call that has waited in vain.
    fn advice_on_waiter(&self, history: &History<Event, ()>, record: &Record) -> Option<String> {
        let Outcome::Returned(response) = &record.outcome else { return None };
        let mut waiters = self.records.iter().filter(|other| !matches!(other.outcome, Outcome::Returned(_)));
        let waiter = waiters.find(|waiter| waiter.overlaps(record))?;
        let lenient = Judge { excused: Some(record.call), ..self.clone() };
        if response == "()" || !matches!(lenient.order(history), Ok(Ok(_))) {
            return None;
        }

        let program = &self.specification.program;
        let name = &program.operation(record.call).name;
        let waiter = program.label(waiter.call);
        Some(format!(
            "\n`{name}` overlaps the waiting `{waiter}`. A fair lock or semaphore reserves permits for a waiter, even \
             one that is then cancelled.\nIf that is intended, add `.may_fail({response})` after `{name}`."
        ))
    }

    fn lost_wakeup(&self, history: &History<Event, ()>, order: &[OperationId]) -> Failure {
        let program = &self.specification.program;
        let (state, order) = self.follow(history, order);
        let ready = self.waiting.iter().filter(|&&call| !self.specification.may_wait(&state, &[call]));
        let ready: Vec<_> = ready.copied().collect();
        let labels: Vec<_> = ready.iter().map(|&call| program.label(call)).collect();
        let mut text =
            format!("`{}` could continue, but waits for ever\nThe finished calls are: {order}", labels.join("` or `"));
        if labels.len() < self.waiting.len() {
            text += "\nIf it is meant to wait behind another waiting call, add `may_queue`.";
        }
        let blamed = ready.iter().map(|&call| (call, "is never woken".to_owned())).collect();
        Failure::new(Kind::LostWakeup, text).blaming(blamed).caused_by(ready.iter().map(|&call| program.name_of(call)))
    }

    /// Returns the state after a valid order, and the text of that order.
    fn follow(&self, history: &History<Event, ()>, order: &[OperationId]) -> (State, String) {
        let mut state = self.initial();
        let mut calls = Vec::new();
        for event in order.iter().filter_map(|&id| history.operation(id)) {
            state = self.after(&state, event, Some(&())).expect("a specification is deterministic");
            if let Event::Call(index) = *event {
                calls.push(rows::call(&self.specification.program, self.finished[index]));
            }
        }
        (state.0, if calls.is_empty() { "(none)".to_owned() } else { calls.join(", ") })
    }
}

fn too_many_orders() -> Failure {
    Failure::new(Kind::Incomplete, "a history has too many orders; use fewer calls")
}

const MAX_STALE_CALLS: usize = 16;
const MAX_CONFIGURATIONS: u64 = 100_000;
