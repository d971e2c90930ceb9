//! States and actions in words, and scenes for diagrams.

use super::{Action, Id, Kind, Log, Message, Phase, State, TwoPhaseResources};
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::{BitSet, Fault, Message as Arrow, Scene, Value};
use std::collections::BTreeMap;
use std::fmt;

pub(super) fn words(action: Action) -> String {
    match action {
        Action::Begin(asked) => {
            format!("the coordinator begins a transaction of {}", listed("resource", &mut asked.iter()))
        }
        Action::Count(resource, id) => format!("the coordinator counts a yes of resource {resource} for {id}"),
        Action::Commit(id) => format!("the coordinator decides to commit {id}"),
        Action::Abort(id) => format!("the coordinator decides to abort {id}"),
        Action::Sync => "the coordinator's log syncs".into(),
        Action::Checkpoint => "the coordinator writes a checkpoint".into(),
        Action::Resend(id) => format!("the coordinator sends the commit of {id} again"),
        Action::Resolve(resource, id) => format!("the coordinator aborts {id}, which resource {resource} has listed"),
        Action::Acknowledge(resource, id) => {
            format!("the coordinator notes that resource {resource} has committed {id}")
        }
        Action::Restart => "the coordinator crashes and restarts".into(),
        Action::Prepare(resource, id) => format!("resource {resource} prepares {id} and votes yes"),
        Action::Refuse(resource, id) => format!("resource {resource} refuses {id}"),
        Action::CommitPrepared(resource, id) => format!("resource {resource} is told to commit {id}"),
        Action::RollbackPrepared(resource, id) => format!("resource {resource} is told to abort {id}"),
        Action::List(resource) => format!("resource {resource} lists its prepared transactions"),
        Action::Recommit(resource, id) => {
            format!("the coordinator commits {id} again, which resource {resource} has listed")
        }
        Action::Forget(last) => format!("the coordinator forgets the acknowledged commits up to {last}"),
        Action::Doubt => "the coordinator doubts that its log has all earlier commits".into(),
        Action::Reappear(resource, id) => format!("{id} reappears as prepared at resource {resource}"),
        Action::AnswerForAnother(resource, id) => {
            format!("another server acknowledges the commit of {id} in place of resource {resource}")
        }
        Action::BackUp => "the coordinator's log is backed up".into(),
        Action::Restore => "the coordinator starts from the backup of its log".into(),
    }
}

/// Returns the scene of a step: it sends the messages that it adds, and receives the one that it reads.
pub(super) fn of(before: &State, action: Action, after: &State) -> Scene {
    let read = match action {
        Action::Count(resource, id) => Some(Message(Kind::Yes, resource, id)),
        Action::Resolve(resource, id) | Action::Recommit(resource, id) => Some(Message(Kind::Listed, resource, id)),
        Action::Acknowledge(resource, id) => Some(Message(Kind::Committed, resource, id)),
        Action::Prepare(resource, id) | Action::Refuse(resource, id) => Some(Message(Kind::Prepare, resource, id)),
        Action::CommitPrepared(resource, id) | Action::AnswerForAnother(resource, id) => {
            Some(Message(Kind::Commit, resource, id))
        }
        Action::RollbackPrepared(resource, id) => Some(Message(Kind::Abort, resource, id)),
        _ => None,
    };
    let process = match (action, read) {
        (Action::List(resource) | Action::Reappear(resource, _), _) => resource + 1,
        (_, Some(message)) => ends(message).1,
        (_, None) => COORDINATOR,
    };
    Scene {
        sent: after.messages.difference(&before.messages).copied().map(arrow).collect(),
        received: read.filter(|message| before.messages.contains(message)).map(arrow).into_iter().collect(),
        fault: matches!(action, Action::Restart | Action::Restore).then_some(Fault::Restart),
        ..Scene::at(process)
    }
}

/// Returns the processes that send and receive a message.
fn ends(Message(kind, resource, _): Message) -> (usize, usize) {
    match kind {
        Kind::Prepare | Kind::Commit | Kind::Abort => (COORDINATOR, resource + 1),
        Kind::Yes | Kind::No | Kind::Committed | Kind::Listed => (resource + 1, COORDINATOR),
    }
}

fn arrow(message: Message) -> Arrow {
    let (from, to) = ends(message);
    Arrow { from, to: Some(to), text: format!("{:?} {}", message.0, message.2) }
}

pub(super) fn value(m: &TwoPhaseResources, s: &State) -> Value {
    let commits = |commits: &BTreeMap<Id, BitSet>| {
        Value::fields(commits.iter().map(|(id, &resources)| (id.to_string(), Value::from(resources))))
    };
    let log = |log: &Log| {
        Value::record([
            ("incarnation", log.incarnation.cast_signed().into()),
            ("commits", commits(&log.commits)),
            ("history", Value::set(log.history.commits.iter().map(|id| Value::Text(id.to_string())))),
            ("complete_from", Value::Text(log.history.complete_from.to_string())),
            ("is_copy", log.is_copy.into()),
        ])
    };
    let undecided = s.undecided.iter().map(|(id, votes)| {
        (id.to_string(), Value::record([("asked", votes.asked.into()), ("missing", votes.missing.into())]))
    });
    let phases = |phases: &BTreeMap<(usize, Id), Phase>| {
        Value::list((0..m.resources).map(|resource| {
            let own = phases.iter().filter(|((at, _), _)| *at == resource);
            Value::fields(own.map(|((_, id), phase)| (id.to_string(), Value::from(phase.name()))))
        }))
    };
    let message = |Message(kind, resource, id): &Message| Value::Text(format!("{kind:?} {id}, resource {resource}"));
    Value::record([
        ("next", Value::Text(s.next.to_string())),
        ("undecided", Value::fields(undecided)),
        ("committed", commits(&s.committed)),
        ("written", log(&s.written)),
        ("durable", log(&s.durable)),
        ("phases", phases(&s.phases)),
        ("messages", Value::set(s.messages.iter().map(message))),
        ("undone", phases(&s.undone)),
        ("backup", Value::list(s.backup.iter().map(log))),
        ("is_restored", s.is_restored.into()),
        ("has_fault", s.has_fault.into()),
        ("begun", s.begun.into()),
        ("crashes", s.crashes.into()),
    ])
}

/// Shows the third transaction of the first incarnation as `t1_2`, which is also a valid name of a field.
impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}_{}", self.0, self.1)
    }
}

const COORDINATOR: usize = 0;
