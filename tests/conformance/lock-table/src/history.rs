//! The history of a test case's threads, and its check against the model.

use proofmark_conform::alignment::HistoryEvent;
use proofmark_conform::explain::{Call, Step};
use proofmark_model_lock_table::{self as model, Action, FairTable, LockTable, MOST_OWNERS, Mode, Policy, State};
use proofmark_vocabulary::{Model, Value};
use serde::{Deserialize, Serialize};
use std::fmt::Write as _;

/// An invocation or a response of a call.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Moment {
    Invoked { call: usize, owner: usize, operation: Operation },
    Responded { call: usize, answer: Answer },
}

/// An operation of an owner.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum Operation {
    Acquire(usize, #[serde(with = "mode")] Mode),
    TryAcquire(usize, #[serde(with = "mode")] Mode),
    Upgrade(usize, #[serde(with = "mode")] Mode),
    TryUpgrade(usize, #[serde(with = "mode")] Mode),
    Downgrade(usize, #[serde(with = "mode")] Mode),
    Release(usize),
}

impl Operation {
    /// The key.
    pub(super) fn key(self) -> usize {
        match self {
            Operation::Acquire(key, _)
            | Operation::TryAcquire(key, _)
            | Operation::Upgrade(key, _)
            | Operation::TryUpgrade(key, _)
            | Operation::Downgrade(key, _)
            | Operation::Release(key) => key,
        }
    }
}

/// The result of a call.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) enum Answer {
    Done,
    /// The key is granted, with this sequencer.
    Granted(u64),
    TimedOut,
    Cancelled,
    Deadlock,
    Wounded,
    /// The request was refused at once.
    Refused,
}

impl Operation {
    /// Returns a description for display.
    pub(super) fn in_words(self) -> String {
        match self {
            Operation::Acquire(key, mode) => format!("acquire key {key} in {}", mode.name()),
            Operation::TryAcquire(key, mode) => format!("try key {key} in {}", mode.name()),
            Operation::Upgrade(key, mode) => format!("upgrade key {key} to {}", mode.name()),
            Operation::TryUpgrade(key, mode) => format!("try to upgrade key {key} to {}", mode.name()),
            Operation::Downgrade(key, mode) => format!("downgrade key {key} to {}", mode.name()),
            Operation::Release(key) => format!("release key {key}"),
        }
    }
}

impl Answer {
    /// Returns a description for display.
    pub(super) fn in_words(self) -> String {
        match self {
            Answer::Done => "done".to_owned(),
            Answer::Granted(sequencer) => format!("granted, sequencer {sequencer}"),
            Answer::TimedOut => "timed out".to_owned(),
            Answer::Cancelled => "cancelled".to_owned(),
            Answer::Deadlock => "refused, a deadlock".to_owned(),
            Answer::Wounded => "refused, wounded".to_owned(),
            Answer::Refused => "refused at once".to_owned(),
        }
    }
}

/// The calls of a history, with the ways in which the model may come to their answers.
pub(super) fn calls(history: &[Moment], eventual: bool) -> Vec<Call<FairTable>> {
    let (mut calls, mut asked) = (Vec::new(), Vec::new());
    for (moment, happened) in history.iter().copied().enumerate() {
        match happened {
            Moment::Invoked { call, owner, operation } => {
                assert_eq!(call, asked.len(), "calls are numbered by their invocations");
                asked.push((owner, operation));
                calls.push(Call { invoked: moment, responded: None, ways: ways(owner, operation, None, eventual) });
            }
            Moment::Responded { call, answer } => {
                let (owner, operation) = asked[call];
                calls[call].responded = Some(moment);
                calls[call].ways = ways(owner, operation, Some(answer), eventual);
            }
        }
    }
    calls
}

/// Each call in words.
pub(super) fn in_words(history: &[Moment]) -> Vec<String> {
    let mut told = Vec::new();
    for (moment, happened) in history.iter().enumerate() {
        match happened {
            Moment::Invoked { owner, operation, .. } => {
                told.push(format!("owner {owner}, from moment {moment}: {}", operation.in_words()));
            }
            Moment::Responded { call, answer } => {
                let _ = write!(told[*call], ", at {moment}: {}", answer.in_words());
            }
        }
    }
    told
}

/// Returns the names of the callers, and the events of a history for display.
pub(super) fn told(history: &[Moment]) -> (Vec<String>, Vec<HistoryEvent>) {
    let mut asked = Vec::new();
    let told = history.iter().map(|moment| match *moment {
        Moment::Invoked { owner, operation, .. } => {
            asked.push((owner, operation));
            let says = operation.in_words();
            HistoryEvent {
                caller: owner,
                event: format!("owner {owner} calls: {says}"),
                says: says.into(),
                responds: false,
            }
        }
        Moment::Responded { call, answer } => {
            let (owner, operation) = asked[call];
            let (operation, says) = (operation.in_words(), answer.in_words());
            HistoryEvent {
                caller: owner,
                event: format!("owner {owner}, {operation}: {says}"),
                says: says.into(),
                responds: true,
            }
        }
    });
    let told: Vec<_> = told.collect();
    let owners = asked.iter().map(|(owner, _)| owner + 1).max().unwrap_or(0);
    ((0..owners).map(|owner| format!("owner {owner}")).collect(), told)
}

/// The answers that there may be instead of that of a call, each with the calls of a history that ends with it.
pub(super) fn instead(history: &[Moment], call: usize, eventual: bool) -> Vec<(Value, Vec<Call<FairTable>>)> {
    let is_it = |moment: &Moment| matches!(moment, Moment::Responded { call: other, .. } if *other == call);
    let Some(place) = history.iter().position(is_it) else { return Vec::new() };
    let releases = history.iter().any(|moment| {
        matches!(moment, Moment::Invoked { call: other, operation: Operation::Release(_), .. } if *other == call)
    });
    let answers = [
        (Answer::Granted(0), if releases { "done" } else { "granted" }),
        (Answer::Deadlock, "refused, a deadlock"),
        (Answer::Wounded, "refused, wounded"),
        (Answer::Refused, "refused at once"),
        (Answer::TimedOut, "timed out, where it has a deadline"),
        (Answer::Cancelled, "cancelled, where its caller can"),
    ];
    let ends_so = |(answer, says): (Answer, &str)| {
        let until = [&history[..place], &[Moment::Responded { call, answer }]].concat();
        (says.into(), calls(&until, eventual))
    };
    // To wait on is the nearest, since nothing else has to happen.
    let none = ("no answer yet".into(), calls(&history[..place], eventual));
    std::iter::once(none).chain(answers.into_iter().map(ends_so)).collect()
}

/// A table whose policy refuses no wait.
const fn any_owner_may_wait() -> LockTable {
    LockTable { owners: MOST_OWNERS, keys: 2, policy: Policy::Detect, modes: Mode::ALL, generations: 0, bug: None }
}

/// A mode by its name.
mod mode {
    use super::Mode;
    use serde::de::{Deserialize, Deserializer, Error};
    use serde::ser::Serializer;

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes it so")]
    pub(super) fn serialize<S: Serializer>(mode: &Mode, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(mode.name())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Mode, D::Error> {
        let name = String::deserialize(deserializer)?;
        let mode = Mode::ALL.iter().find(|mode| mode.name() == name);
        mode.copied().ok_or_else(|| D::Error::custom(format!("`{name}` is no mode")))
    }
}

/// The ways of the model to come to an answer. A request that is granted later is learned of, and one that is granted
/// at once is known.
fn ways(owner: usize, operation: Operation, answer: Option<Answer>, eventual: bool) -> Vec<Vec<Step<FairTable>>> {
    let takes = |action: Action| Step::Takes(action.into());
    let refuses = |action: Action| Step::Refuses(action.into());
    let waits = |ask: Action| match answer {
        Some(Answer::Done | Answer::Granted(_)) => {
            let knows = Step::Finds(Box::new(move |s: &State| !s.asking.contains(owner)));
            vec![vec![takes(ask), takes(Action::Learn(owner))], vec![takes(ask), knows]]
        }
        // However it would have ended, its last step may have happened.
        None => {
            let ends = [Action::Learn, Action::TimeOut, Action::Cancel, Action::Victim, Action::Die];
            ends.into_iter().map(|end| vec![takes(ask), takes(end(owner))]).collect()
        }
        Some(Answer::TimedOut) => vec![vec![takes(ask), takes(Action::TimeOut(owner))]],
        Some(Answer::Cancelled) => vec![vec![takes(ask), takes(Action::Cancel(owner))]],
        Some(Answer::Deadlock) => vec![vec![takes(ask), takes(Action::Victim(owner))]],
        Some(Answer::Wounded) => vec![vec![takes(ask), takes(Action::Die(owner))], vec![refuses(ask)]],
        Some(Answer::Refused) => vec![vec![refuses(ask)]],
    };
    let upgrades = |key, mode| match answer {
        Some(Answer::Done | Answer::Granted(_)) | None => {
            let is_granted = Step::Finds(Box::new(move |s: &State| !s.asking.contains(owner)));
            vec![vec![takes(Action::Upgrade(owner, key, mode)), is_granted]]
        }
        // It is not an upgrade, or it would have to wait.
        Some(_) => {
            let would_wait = move |s: &State| {
                let after = any_owner_may_wait().next_state(s, Action::Upgrade(owner, key, mode));
                after.is_some_and(|after| after.asking.contains(owner))
            };
            vec![vec![refuses(Action::Upgrade(owner, key, mode))], vec![Step::Finds(Box::new(would_wait))]]
        }
    };
    let at_once = |action: Action| match answer {
        Some(Answer::Done | Answer::Granted(_)) | None => vec![vec![takes(action)]],
        Some(_) => vec![vec![refuses(action)]],
    };
    match operation {
        Operation::Acquire(key, mode) if eventual => with_retry(owner, || waits(Action::Request(owner, key, mode))),
        Operation::Acquire(key, mode) => waits(Action::Request(owner, key, mode)),
        Operation::TryAcquire(key, mode) => at_once(Action::Try(owner, key, mode)),
        Operation::Upgrade(key, mode) => waits(Action::Upgrade(owner, key, mode)),
        Operation::TryUpgrade(key, mode) => upgrades(key, mode),
        Operation::Downgrade(key, mode) => at_once(Action::Downgrade(owner, key, mode)),
        Operation::Release(key) => at_once(Action::Release(owner, key)),
    }
}

/// Returns the ways of a request under eventual fairness: while it waits, its time may be up, and it may retry. One
/// retry is enough, because no caller can observe one that fails.
fn with_retry(owner: usize, strict: impl Fn() -> Vec<Vec<Step<FairTable>>>) -> Vec<Vec<Step<FairTable>>> {
    let (expire, retry) = (model::Step::Expire(owner), model::Step::Retry(owner));
    let mut ways = Vec::new();
    // The last way is tried first, so the shortest come last.
    for between in [&[expire, retry][..], &[expire], &[retry]] {
        for mut way in strict().into_iter().filter(|way| way.len() > 1) {
            way.splice(1..1, between.iter().copied().map(Step::Takes));
            ways.push(way);
        }
    }
    ways.extend(strict());
    ways
}
