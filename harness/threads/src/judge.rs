//! Judges the history of one execution with the linearizability checker.

use crate::execution::{Outcome, Pass, Record};
use crate::protocol::{Failure, Kind};
use crate::specification::{Effect, Specification, State};
use crate::table;
use proofmark_linearizability::{History, Linearizability, OperationId, Sequential, Stuck, linearize};
use std::fmt::Write as _;

/// Checks the responses of a history, and that its unfinished calls rightly wait.
pub(crate) fn judge(specification: &Specification, pass: &Pass, records: &[Record]) -> Result<(), Failure> {
    let (finished, waiting): (Vec<_>, Vec<_>) = records.iter().partition(|record| record.returned != usize::MAX);
    let waiting = waiting.iter().map(|record| record.call).collect();
    let judge =
        Judge { specification, records, finished, waiting, is_timed: *pass == Pass::RealTime, is_ordered: true };

    let mut history = judge.history(None);
    let order = match judge.order(&history)? {
        Ok(order) => order,
        Err(stuck) if judge.is_timed => return Err(judge.unexplained(&history, &stuck)),
        // Stale reads can give results that fit no single order.
        Err(_) => return Judge { is_ordered: false, ..judge }.check_each_response(),
    };
    if judge.waiting.is_empty() {
        return Ok(());
    }

    let id = history.invoke(Event::Wait);
    history.respond(id, ());
    match judge.order(&history)? {
        Ok(_) => Ok(()),
        Err(_) => Err(judge.lost_wakeup(&history, &order)),
    }
}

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
        (State::default(), vec![false; self.finished.len()])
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

        let next = if response.is_none() {
            let Effect::Moves(next) = self.specification.effect(state, record.call) else { return None };
            next
        } else {
            match self.specification.allows(state, record.call, &record.outcome) {
                None if self.may_be_spurious(record) => state.clone(),
                next => next?,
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

    fn may_be_spurious(&self, record: &Record) -> bool {
        if self.thread(record).is_none() {
            return false;
        }
        // A future may be pending at its first poll for any reason.
        let Outcome::Returned(response) = &record.outcome else { return true };
        let overlaps = |other: &Record| {
            other.call != record.call && other.invoked < record.returned && record.invoked < other.returned
        };
        self.specification.program.operation(record.call).failures.contains(response)
            && (!self.is_timed || self.records.iter().any(overlaps))
    }

    /// Returns the history of the finished calls. With `only`, the other calls of the threads are pending, and the final
    /// calls are left out.
    fn history(&self, only: Option<usize>) -> History<Event, ()> {
        let program = &self.specification.program;
        let mut events = Vec::new();
        for (index, record) in self.finished.iter().enumerate() {
            let is_parallel = self.thread(record).is_some();
            if only.is_some() && program.after.contains(&record.call) {
                continue;
            }
            // Without real time, all calls of the threads overlap.
            let (invoked, returned) = match (self.is_timed, is_parallel) {
                (true, _) => (record.invoked, record.returned),
                (false, true) => (program.before.end, program.before.end),
                (false, false) => (record.call, record.call),
            };
            events.push((invoked, false, index));
            if !is_parallel || only.is_none_or(|call| call == record.call) {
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
            Linearizability::Unknown => {
                Err(Failure::new(Kind::Incomplete, "a history has too many orders; use fewer calls"))
            }
        }
    }

    /// Checks that each result follows from some of the other calls, in some order.
    fn check_each_response(&self) -> Result<(), Failure> {
        for record in self.finished.iter().filter(|record| self.thread(record).is_some()) {
            if self.order(&self.history(Some(record.call)))?.is_err() {
                let call = table::call(&self.specification.program, record);
                let text =
                    format!("no calls in any order explain `{call}`, so a `Release` or an `Acquire` may be missing");
                return Err(Failure::new(Kind::NotLinearizable, text));
            }
        }
        Ok(())
    }

    fn unexplained(&self, history: &History<Event, ()>, stuck: &Stuck) -> Failure {
        let (state, order) = self.follow(history, &stuck.prefix);
        let mut text = format!("no order of the calls explains their results\nThe longest valid order is: {order}");
        for (id, _) in &stuck.next {
            let Some(&Event::Call(index)) = history.operation(*id) else { continue };
            let record = self.finished[index];
            let reason = match self.specification.replay(&state, record.call) {
                Some(Outcome::Returned(response)) => format!("on one thread it returns {response}"),
                Some(_) => "on one thread it waits".to_owned(),
                None => "the specification does not allow it".to_owned(),
            };
            let _ =
                write!(text, "\n  `{}` cannot come next: {reason}", table::call(&self.specification.program, record));
        }
        Failure::new(Kind::NotLinearizable, text)
    }

    fn lost_wakeup(&self, history: &History<Event, ()>, order: &[OperationId]) -> Failure {
        let program = &self.specification.program;
        let (state, order) = self.follow(history, order);
        let ready = self.waiting.iter().filter(|&&call| !self.specification.may_wait(&state, &[call]));
        let labels: Vec<_> = ready.map(|&call| program.label(call)).collect();
        let mut text =
            format!("`{}` could continue, but waits for ever\nThe finished calls are: {order}", labels.join("` or `"));
        if labels.len() < self.waiting.len() {
            text += "\nIf it is meant to wait behind another waiting call, add `may_queue`.";
        }
        Failure::new(Kind::LostWakeup, text)
    }

    /// Returns the state after a valid order, and the text of that order.
    fn follow(&self, history: &History<Event, ()>, order: &[OperationId]) -> (State, String) {
        let mut state = self.initial();
        let mut calls = Vec::new();
        for event in order.iter().filter_map(|&id| history.operation(id)) {
            state = self.after(&state, event, Some(&())).expect("a specification is deterministic");
            if let Event::Call(index) = *event {
                calls.push(table::call(&self.specification.program, self.finished[index]));
            }
        }
        (state.0, if calls.is_empty() { "(none)".to_owned() } else { calls.join(", ") })
    }
}

const MAX_CONFIGURATIONS: u64 = 100_000;
