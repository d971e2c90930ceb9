//! Actions and states in words, and the messages that a diagram shows.

use super::{
    Action, Attempt, AttemptId, Body, Branch, Budget, Coordinator, Guard, Message, Outcome, Phase, Request,
    SerializableTransactions, Shard, State, Step, Work, actions, picture, properties,
};
use proofmark_model_parts::{Few, kinds, off_if};
use proofmark_vocabulary::{Describe, Fault, Message as Arrow, Picture, Scene, Temporal, Value as Shown};
use std::fmt;

impl Describe for SerializableTransactions {
    kinds! {
        Step in 1:
        Execute, Recall, TakeOver, Begin, Prepare, Refuse, Count, Retry, Conclude, TimeOut, Decide, Confirm, Abandon,
        Finish, RaiseHorizon, Forget, Resolve, Resend, Tell, Inquire, Crash,
    }

    fn action_in_words(&self, Action(i, step): &Action) -> String {
        let does = match step {
            Step::Execute(request) => format!("executes {request}"),
            Step::Recall(request) => format!("answers request {} from its session", request.id),
            Step::TakeOver => "gets a new leader".to_owned(),
            Step::Begin(epoch, request) => format!("in epoch {epoch} begins {request}"),
            Step::Prepare(id, work) => format!("prepares {id} with {work}, and votes yes"),
            Step::Refuse(id) => format!("votes no on {id}"),
            Step::Count(id, from, value) => format!("counts the yes of shard {from} on {id}, with the value {value}"),
            Step::Retry(id, from) => format!("aborts {id} after the no of shard {from}"),
            Step::Conclude(id) => format!("concludes the voting on {id}"),
            Step::TimeOut(id) => format!("stops waiting for votes on {id}"),
            Step::Decide(id) => format!("logs the outcome of {id}"),
            Step::Confirm(id) => format!("confirms that it leads, and answers with the reads of {id}"),
            Step::Abandon(id) => format!("aborts {id}, whose outcome the log refuses"),
            Step::Finish(id, Some(branch)) => format!("commits the {branch} branch of {id}"),
            Step::Finish(id, None) => format!("ends {id} without a write"),
            Step::RaiseHorizon(id) => format!("raises its horizon to {id}"),
            Step::Forget(id) => format!("forgets the commit of {id}"),
            Step::Resolve(epoch, id, to) => format!("in epoch {epoch} answers the inquiry of shard {to} about {id}"),
            Step::Resend(id) => format!("sends the prepares of {id} again"),
            Step::Tell(epoch, id) => format!("in epoch {epoch} sends the commit of {id} again"),
            Step::Inquire(id) => format!("asks for the outcome of {id}"),
            Step::Crash => "loses its leader".to_owned(),
        };
        format!("shard {i} {does}")
    }

    fn value(&self, s: &State) -> Shown {
        let each = |show: &dyn Fn(&Shard) -> Shown| Shown::list(s.shards.iter().map(|shard| show(shard)));
        let of_requests = |sets: &[Few]| Shown::list(sets[..self.requests.len()].iter().copied());
        let ids = |positions: Few| Shown::set(positions.iter().map(|position| position + 1));
        let horizon = |(epoch, number): &(u8, u8)| format!("{epoch}.{number}");
        let Budget { retries, timeouts, crashes, deposals } = s.spent;
        let spent = [("retries", retries), ("timeouts", timeouts), ("crashes", crashes), ("deposals", deposals)];
        Shown::record([
            ("value", each(&|shard| u32::from(shard.value).into())),
            ("prepared", each(&|shard| pairs(&shard.prepared))),
            ("finished", each(&|shard| Shown::set(shard.finished.iter().map(AttemptId::to_string)))),
            ("horizons", each(&|shard| Shown::list(shard.horizons[..self.shards].iter().map(horizon)))),
            ("epoch", each(&|shard| shard.epoch.into())),
            ("decisions", each(&|shard| pairs(&shard.decisions))),
            ("sessions", each(&|shard| pairs(&shard.sessions))),
            ("coordinators", each(&|shard| Shown::list(shard.coordinators.iter().map(coordinator)))),
            ("network", Shown::set(s.network.iter().map(|message| message.to_string()))),
            ("spent", Shown::record(spent.map(|(name, number)| (name, number.into())))),
            ("begun", ids(s.begun)),
            ("follows", Shown::list(s.history.follows[..self.requests.len()].iter().copied().map(ids))),
            ("written", of_requests(&s.history.written)),
            ("repeated", ids(s.history.repeated)),
            ("unrecorded", Shown::set(s.history.unrecorded.iter().map(|(id, i)| format!("{id} at {i}")))),
        ])
    }

    fn switched_off(&self) -> Vec<&'static str> {
        // A model without requests of its own gets them from the code that is compared with it.
        let has = |is: fn(&Request) -> bool| self.requests.is_empty() || self.requests.iter().any(is);
        let Budget { retries, timeouts, crashes, deposals } = self.budget;
        let writes_elsewhere = |of: &Request| !of.success.union(of.failure).without(of.coordinator.into()).is_empty();
        let decides = has(|request| request.writes() && !request.is_local());
        off_if(&[
            (!has(|request| request.is_local()), &["Execute"]),
            (!has(|request| !request.writes() && !request.is_local()), &["Confirm"]),
            (!decides && timeouts == 0, &["Decide"]),
            (!has(writes_elsewhere), &["Forget", "Tell"]),
            (timeouts == 0, &["TimeOut"]),
            (timeouts == 0 && deposals == 0 && (retries == 0 || !decides), &["Abandon"]),
            (!self.horizons, &["RaiseHorizon"]),
            (crashes == 0, &["Crash"]),
        ])
    }

    fn guards(&self) -> &'static [&'static str] {
        Guard::NAMES
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        Guard::says(guard).or_else(|| actions::says(guard))
    }

    fn refusal(&self, s: &State, action: &Action) -> Option<&'static str> {
        self.take(s, *action).err()
    }

    fn file(&self) -> Option<&'static str> {
        Some(properties::FILE)
    }

    fn processes(&self) -> Vec<String> {
        (0..self.shards).map(|i| format!("shard {i}")).chain(["clients".to_owned()]).collect()
    }

    fn scene(&self, before: &State, &Action(i, step): &Action, after: &State) -> Scene {
        let arrow = |message: Message| {
            let (from, to) = match message {
                Message::Request(_) => (self.shards, Some(i)),
                Message::Answer(..) => (i, Some(self.shards)),
                Message::Horizon(id) => (id.coordinator.into(), None),
                Message::About(id, to, Body::Prepare { .. } | Body::Finish(_)) => {
                    (id.coordinator.into(), Some(to.into()))
                }
                Message::About(id, from, _) => (from.into(), Some(id.coordinator.into())),
            };
            Arrow { from, to, text: message.to_string() }
        };
        let received = || before.network.iter().filter(|message| reads(i, step, *message));
        // A client sends its request in the step that takes it.
        let requests = received().filter(|message| matches!(message, Message::Request(_)));
        let sent = after.network.iter().filter(|message| !before.network.contains(*message)).chain(requests);
        let fault = (step == Step::Crash).then_some(Fault::Crash);
        Scene { fault, received: received().map(arrow).collect(), sent: sent.map(arrow).collect(), ..Scene::at(i) }
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        properties::of_steps()
    }
}

/// Returns whether a step of shard `i` reads a message.
fn reads(i: usize, step: Step, message: Message) -> bool {
    let about = |id, participant, body| message == Message::About(id, participant, body);
    match (step, message) {
        (Step::Execute(request) | Step::Recall(request) | Step::Begin(_, request), _) => {
            message == Message::Request(request)
        }
        (Step::Prepare(id, _) | Step::Refuse(id), Message::About(_, _, body @ Body::Prepare { .. })) => {
            about(id, i as u8, body)
        }
        (Step::Count(id, from, value), _) => about(id, from, Body::Yes(value)),
        (Step::Retry(id, from), _) => about(id, from, Body::No),
        (Step::Finish(id, commit), _) => about(id, i as u8, Body::Finish(commit)),
        (Step::Resolve(_, id, from), _) => about(id, from, Body::Inquire),
        (Step::Forget(id), Message::About(_, from, _)) => about(id, from, Body::Acknowledge),
        (Step::RaiseHorizon(id), _) => message == Message::Horizon(id),
        _ => false,
    }
}

fn pairs(pairs: &[(impl fmt::Display, impl fmt::Display)]) -> Shown {
    Shown::set(pairs.iter().map(|(key, value)| format!("{key}: {value}")))
}

fn coordinator(coordinator: &Coordinator) -> Shown {
    let attempts = Shown::list(coordinator.attempts.iter().map(Attempt::to_string));
    Shown::record([("next", coordinator.next.to_string().into()), ("attempts", attempts)])
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Request(request) => write!(f, "Request({})", request.id),
            Self::Answer(id, outcome) => write!(f, "Answer({id}, {outcome})"),
            Self::Horizon(id) => write!(f, "Horizon({id})"),
            Self::About(id, i, body) => match body {
                Body::Prepare { work, waits: true } => write!(f, "Prepare({id}, {work}, waits) to {i}"),
                Body::Prepare { work, waits: false } => write!(f, "Prepare({id}, {work}) to {i}"),
                Body::Yes(value) => write!(f, "Yes({id}, value {value}) from {i}"),
                Body::Finish(Some(branch)) => write!(f, "Commit({id}, {branch}) to {i}"),
                Body::Finish(None) => write!(f, "Release({id}) to {i}"),
                Body::No | Body::Acknowledge | Body::Inquire => write!(f, "{body:?}({id}) from {i}"),
            },
        }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, participants, compares, above, success, failure, .. } = self;
        write!(f, "request {id}, which reads {participants:?}")?;
        if !compares.is_empty() {
            write!(f, " and writes {success:?} if {compares:?} exceed {above}, or else {failure:?}")?;
        } else if self.writes() {
            write!(f, " and writes {success:?}")?;
        }
        Ok(())
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of request {}{}", self.id, self.request.id, if self.is_ordered { ", ordered" } else { "" })?;
        for (i, value) in self.votes.iter().enumerate() {
            value.iter().try_for_each(|value| write!(f, ", {value} from {i}"))?;
        }
        match self.phase {
            Phase::Voting => f.write_str(": voting"),
            Phase::Deciding(outcome) => write!(f, ": deciding on {outcome}"),
            Phase::Confirming => f.write_str(": confirming"),
        }
    }
}

impl fmt::Display for AttemptId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "attempt {}.{}.{}", self.coordinator, self.epoch, self.number)
    }
}

impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.success, self.failure) {
            (None, None) => f.write_str("a read"),
            (Some(value), None) => write!(f, "a write of {value}"),
            (None, Some(value)) => write!(f, "a write of {value} on failure"),
            (Some(value), Some(other)) => write!(f, "a write of {value}, or of {other} on failure"),
        }
    }
}

impl fmt::Display for super::Decision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {:?}", self.branch, self.writers)
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Committed(branch, values) => write!(f, "{branch} with {values:?}"),
            Self::Aborted => f.write_str("abort"),
        }
    }
}

impl fmt::Display for Branch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Success { "success" } else { "failure" })
    }
}
