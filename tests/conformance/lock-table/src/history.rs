//! The history of a test case's threads, and the model's actions that can explain each of its calls.

use proofmark_conform::alignment::HistoryEvent;
use proofmark_conform::explain::{Call, Step};
use proofmark_model_lock_table::{Action, LockTable, MOST_OWNERS, Mode, Policy, State};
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
    /// Returns the key that the operation concerns.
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

/// Returns the calls of a history, each with the sequences of the model's steps that can explain its response.
pub(super) fn calls(history: &[Moment], eventual: bool) -> Vec<Call<LockTable>> {
    let mut calls = Vec::new();
    let mut invocations = Vec::new();
    for (time, moment) in history.iter().copied().enumerate() {
        match moment {
            Moment::Invoked { call, owner, operation } => {
                assert_eq!(call, invocations.len(), "calls are numbered in the order of their invocations");
                invocations.push((owner, operation));
                let ways = explanations(owner, operation, None, eventual);
                calls.push(Call { invoked: time, responded: None, ways });
            }
            Moment::Responded { call, answer } => {
                let (owner, operation) = invocations[call];
                calls[call].responded = Some(time);
                calls[call].ways = explanations(owner, operation, Some(answer), eventual);
            }
        }
    }
    calls
}

/// Returns a description of each call.
pub(super) fn describe_calls(history: &[Moment]) -> Vec<String> {
    let mut descriptions = Vec::new();
    for (time, moment) in history.iter().enumerate() {
        match moment {
            Moment::Invoked { owner, operation, .. } => {
                descriptions.push(format!("owner {owner}, from moment {time}: {}", operation.in_words()));
            }
            Moment::Responded { call, answer } => {
                let _ = write!(descriptions[*call], ", at {time}: {}", answer.in_words());
            }
        }
    }
    descriptions
}

/// Returns the names of the callers, and the events of a history for display.
pub(super) fn describe_events(history: &[Moment]) -> (Vec<String>, Vec<HistoryEvent>) {
    let mut invocations = Vec::new();
    let mut events = Vec::new();
    for moment in history {
        match *moment {
            Moment::Invoked { owner, operation, .. } => {
                invocations.push((owner, operation));
                let says = operation.in_words();
                let event = format!("owner {owner} calls: {says}");
                events.push(HistoryEvent { caller: owner, event, says: says.into(), responds: false });
            }
            Moment::Responded { call, answer } => {
                let (owner, operation) = invocations[call];
                let says = answer.in_words();
                let event = format!("owner {owner}, {}: {says}", operation.in_words());
                events.push(HistoryEvent { caller: owner, event, says: says.into(), responds: true });
            }
        }
    }

    let owners = invocations.iter().map(|(owner, _)| owner + 1).max().unwrap_or(0);
    let callers = (0..owners).map(|owner| format!("owner {owner}")).collect();
    (callers, events)
}

/// Returns the other responses that a call could have had, so that a report can show those that the model allows. Each
/// has a description, and the calls of the history that ends with it.
pub(super) fn other_responses(history: &[Moment], call: usize, eventual: bool) -> Vec<(Value, Vec<Call<LockTable>>)> {
    let is_response = |moment: &Moment| matches!(moment, Moment::Responded { call: other, .. } if *other == call);
    let Some(position) = history.iter().position(is_response) else { return Vec::new() };
    let earlier = &history[..position];

    let is_release = history.iter().any(|moment| {
        matches!(moment, Moment::Invoked { call: other, operation: Operation::Release(_), .. } if *other == call)
    });
    let answers = [
        (Answer::Granted(0), if is_release { "done" } else { "granted" }),
        (Answer::Deadlock, "refused, a deadlock"),
        (Answer::Wounded, "refused, wounded"),
        (Answer::Refused, "refused at once"),
        (Answer::TimedOut, "timed out, if the call has a deadline"),
        (Answer::Cancelled, "cancelled, if the caller can cancel it"),
    ];

    // The simplest alternative comes first: the call is still waiting.
    let mut responses = vec![("no answer yet".into(), calls(earlier, eventual))];
    for (answer, description) in answers {
        let changed = [earlier, &[Moment::Responded { call, answer }]].concat();
        responses.push((description.into(), calls(&changed, eventual)));
    }
    responses
}

/// Steps that the model takes for one call. Steps of other calls may come between them.
type Sequence = Vec<Step<LockTable>>;

/// Returns the sequences that may explain a call. `answer` is `None` if the call is pending.
fn explanations(owner: usize, operation: Operation, answer: Option<Answer>, eventual: bool) -> Vec<Sequence> {
    match operation {
        Operation::Acquire(key, mode) => {
            let in_strict_order = || explain_blocking(owner, Action::Request(owner, key, mode), answer);
            if eventual { with_retry(owner, in_strict_order) } else { in_strict_order() }
        }
        Operation::Upgrade(key, mode) => explain_blocking(owner, Action::Upgrade(owner, key, mode), answer),
        Operation::TryUpgrade(key, mode) => explain_try_upgrade(owner, Action::Upgrade(owner, key, mode), answer),
        Operation::TryAcquire(key, mode) => explain_atomic(Action::Try(owner, key, mode), answer),
        Operation::Downgrade(key, mode) => explain_atomic(Action::Downgrade(owner, key, mode), answer),
        Operation::Release(key) => explain_atomic(Action::Release(owner, key), answer),
    }
}

/// Explains a call that may wait. One action makes the request, and another ends the wait.
fn explain_blocking(owner: usize, request: Action, answer: Option<Answer>) -> Vec<Sequence> {
    let ends_with = |end: Action| vec![Step::Takes(request), Step::Takes(end)];
    match answer {
        // The owner waits and later learns of its grant, or it is granted the key at once.
        Some(Answer::Done | Answer::Granted(_)) => {
            vec![ends_with(Action::Learn(owner)), vec![Step::Takes(request), does_not_wait(owner)]]
        }
        Some(Answer::TimedOut) => vec![ends_with(Action::TimeOut(owner))],
        Some(Answer::Cancelled) => vec![ends_with(Action::Cancel(owner))],
        Some(Answer::Deadlock) => vec![ends_with(Action::Victim(owner))],

        // The owner is wounded while it waits, or was wounded before its request.
        Some(Answer::Wounded) => vec![ends_with(Action::Die(owner)), vec![Step::Refuses(request)]],
        Some(Answer::Refused) => vec![vec![Step::Refuses(request)]],

        // The wait of a pending call may already have ended, in any way.
        None => {
            let ends = [Action::Learn, Action::TimeOut, Action::Cancel, Action::Victim, Action::Die];
            ends.into_iter().map(|end| ends_with(end(owner))).collect()
        }
    }
}

/// Explains `try_upgrade`, for which the model has no action. It succeeds if an upgrade is granted at once, and fails
/// if an upgrade is invalid or would have to wait.
fn explain_try_upgrade(owner: usize, upgrade: Action, answer: Option<Answer>) -> Vec<Sequence> {
    match answer {
        Some(Answer::Done | Answer::Granted(_)) | None => vec![vec![Step::Takes(upgrade), does_not_wait(owner)]],
        Some(_) => {
            let would_wait = move |state: &State| {
                LARGEST.next_state(state, upgrade).is_some_and(|after| after.asking.contains(owner))
            };
            vec![vec![Step::Refuses(upgrade)], vec![Step::Finds(Box::new(would_wait))]]
        }
    }
}

/// Explains a call that never waits. It fails only if its action is disabled.
fn explain_atomic(action: Action, answer: Option<Answer>) -> Vec<Sequence> {
    match answer {
        Some(Answer::Done | Answer::Granted(_)) | None => vec![vec![Step::Takes(action)]],
        Some(_) => vec![vec![Step::Refuses(action)]],
    }
}

/// Extends the sequences of a request for eventual fairness: while it waits, its time may be up, and it may retry. One
/// retry is enough, because no caller can observe one that fails.
fn with_retry(owner: usize, in_strict_order: impl Fn() -> Vec<Sequence>) -> Vec<Sequence> {
    let expire = Action::Expire(owner);
    let retry = Action::Retry(owner);

    // The search tries the last sequence first, so the shortest come last.
    let mut sequences = Vec::new();
    for while_waiting in [&[expire, retry][..], &[expire], &[retry]] {
        // A sequence of one step is a refusal, which never waits.
        for mut sequence in in_strict_order().into_iter().filter(|sequence| sequence.len() > 1) {
            sequence.splice(1..1, while_waiting.iter().copied().map(Step::Takes));
            sequences.push(sequence);
        }
    }
    sequences.extend(in_strict_order());
    sequences
}

/// Returns a step that requires an owner to have no request in progress.
fn does_not_wait(owner: usize) -> Step<LockTable> {
    Step::Finds(Box::new(move |state: &State| !state.asking.contains(owner)))
}

/// A table that is large enough for every case, and whose policy lets every request wait.
pub(super) const LARGEST: LockTable = LockTable {
    owners: MOST_OWNERS,
    keys: 2,
    policy: Policy::Detect,
    modes: Mode::ALL,
    generations: 0,
    eventual: false,
    bug: None,
};

/// Serializes a mode as its name.
mod mode {
    use super::Mode;
    use serde::de::{Deserialize, Deserializer, Error};
    use serde::ser::Serializer;

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde requires a reference")]
    pub(super) fn serialize<S: Serializer>(mode: &Mode, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(mode.name())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Mode, D::Error> {
        let name = String::deserialize(deserializer)?;
        let mode = Mode::ALL.iter().find(|mode| mode.name() == name);
        mode.copied().ok_or_else(|| D::Error::custom(format!("`{name}` is not a lock mode")))
    }
}
