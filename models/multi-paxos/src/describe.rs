//! Actions and states in words, and the messages that a diagram shows.

use super::{
    Action, Ballot, Body, Budget, Configuration, Count, Guard, Message, Messages, MultiPaxos, Record, Role, Server,
    State, Step, Value, Vote, actions, picture, properties,
};
use proofmark_model_parts::{kinds, off_if};
use proofmark_vocabulary::{Clause, Describe, Fault, Message as Arrow, Picture, Scene, Temporal, Value as Shown};
use std::fmt;

impl Describe for MultiPaxos {
    kinds! {
        Step in 1:
        Prepare, Promise, BecomeLeader,
        Propose = Step::Propose(Value::NoOp | Value::Command(_)),
        ProposeStop = Step::Propose(Value::Stop(_)),
        Heartbeat, Accept, Answer, Choose, Learn, Trim, Restore, BeginRead, Confirm, ServeRead, StepDown, Sync,
        SaveChosen, Crash, Restart,
    }

    fn action_in_words(&self, Action(i, step): &Action) -> String {
        let does = match step {
            Step::Prepare => "begins a ballot",
            Step::Promise(ballot) => &format!("promises ballot {ballot}"),
            Step::BecomeLeader(quorum) => &format!("leads with the promises of {quorum:?}"),
            Step::Propose(value) => &format!("proposes {value}"),
            Step::Heartbeat => "sends its messages again",
            Step::Accept(slot, value) => &format!("accepts {value} for slot {slot}"),
            Step::Answer => "says how far it has accepted",
            Step::Choose => "learns from a quorum that the next slot is chosen",
            Step::Learn => "learns from the leader that the next slot is chosen",
            Step::Trim => "trims a slot",
            Step::Restore(slot, _) => &format!("continues from a snapshot up to slot {slot}"),
            Step::BeginRead => "begins a read",
            Step::Confirm => "confirms the read",
            Step::ServeRead => "answers the read",
            Step::StepDown => "gives up its ballot",
            Step::Sync => "syncs its disk",
            Step::SaveChosen => "saves that a slot is chosen",
            Step::Crash => "crashes",
            Step::Restart => "restarts",
        };
        format!("server {i} {does}")
    }

    fn value(&self, s: &State) -> Shown {
        let each = |show: fn(&Server) -> Shown| Shown::list(s.servers.iter().map(|server| show(server)));
        let Budget { ballots, commands, changes, reads, crashes } = s.spent;
        let spent = [
            ("ballots", ballots),
            ("commands", commands),
            ("changes", changes),
            ("reads", reads),
            ("crashes", crashes),
        ];
        Shown::record([
            ("role", each(role)),
            ("memory", each(|server| record(&server.memory))),
            ("disk", each(|server| server.disk.as_ref().map_or("synced".into(), record))),
            ("chosen", each(|server| u32::from(server.chosen).into())),
            ("saved", each(|server| u32::from(server.saved).into())),
            ("unsent", each(|server| messages(&server.unsent))),
            ("network", messages(&s.network)),
            ("spent", Shown::record(spent.map(|(name, number)| (name, number.into())))),
            ("learned", Shown::list(s.history.learned[..self.servers].iter().map(|values| Shown::list(values.iter())))),
            ("due", Shown::list(s.history.due[..self.servers].iter().copied())),
        ])
    }

    fn switched_off(&self) -> Vec<&'static str> {
        off_if(&[
            (self.servers == 1, &["Promise", "Accept", "Learn", "Restore", "Confirm"]),
            (self.budget.commands == 0, &["Propose"]),
            (self.budget.changes == 0, &["ProposeStop"]),
            (!self.trimming, &["Trim", "Restore"]),
            (self.budget.reads == 0, &["BeginRead", "Confirm", "ServeRead"]),
            (!self.async_disk, &["Sync"]),
            (self.budget.crashes == 0, &["SaveChosen", "Crash", "Restart"]),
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
        (0..self.servers).map(|i| format!("server {i}")).collect()
    }

    fn scene(&self, before: &State, &Action(i, step): &Action, after: &State) -> Scene {
        let fault = match step {
            Step::Crash => Some(Fault::Crash),
            Step::Restart => Some(Fault::Restart),
            _ => None,
        };
        let received = before.network.iter().filter(|message| reads(&before.servers[i], step, message)).map(arrow);
        let sent = after.network.iter().filter(|message| !before.network.contains(*message)).map(arrow);
        Scene { fault, received: received.collect(), sent: sent.collect(), ..Scene::at(i) }
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        properties::clauses(self, claim, s)
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        properties::of_steps(self)
    }
}

/// Whether a step reads a message.
fn reads(server: &Server, step: Step, message: &Message) -> bool {
    match (step, message.body) {
        (Step::Promise(ballot), Body::Prepare) => ballot == message.ballot,
        _ if message.ballot != server.memory.promised => false,
        (Step::BecomeLeader(quorum), Body::Promise(_) | Body::Report(..)) => quorum.contains(message.from.into()),
        (Step::Accept(slot, value), body) => body == Body::Proposal(slot, value),
        (Step::Restore(slot, configuration), body) => body == Body::Snapshot(slot, configuration),
        (Step::Choose, Body::UpTo(Count::Accepted, _))
        | (Step::Learn, Body::UpTo(Count::Chosen, _))
        | (Step::Confirm, Body::UpTo(Count::Reads, _))
        | (Step::ServeRead, Body::UpTo(Count::Confirmed, _)) => true,
        _ => false,
    }
}

fn arrow(message: Message) -> Arrow {
    let to = (message.from != message.ballot.proposer).then_some(message.ballot.proposer.into());
    Arrow { from: message.from.into(), to, text: message.to_string() }
}

fn messages(messages: &Messages) -> Shown {
    Shown::set(messages.iter().map(|message| format!("{message} from {}", message.from)))
}

fn role(server: &Server) -> Shown {
    match server.role {
        _ if server.down => "down".into(),
        Role::Follower => "follower".into(),
        Role::Candidate => "candidate".into(),
        Role::Leader { recovered, rounds: 0, .. } => format!("leader, recovered {recovered}").into(),
        Role::Leader { recovered, rounds, reading } => {
            format!("leader, recovered {recovered}, read {rounds} {}", if reading { "begun" } else { "answered" })
                .into()
        }
    }
}

fn record(record: &Record) -> Shown {
    Shown::record([
        ("promised", record.promised.to_string().into()),
        ("trimmed", u32::from(record.trimmed).into()),
        ("base", record.base.to_string().into()),
        ("votes", Shown::list(record.votes.iter().map(Vote::to_string))),
    ])
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ballot = self.ballot;
        match self.body {
            Body::Prepare => write!(f, "Prepare({ballot})"),
            Body::Promise(last) => write!(f, "Promise({ballot}, last slot {last})"),
            Body::Report(slot, vote) => write!(f, "Report({ballot}, slot {slot}: {vote})"),
            Body::Proposal(slot, value) => write!(f, "Accept({ballot}, slot {slot}: {value})"),
            Body::Snapshot(slot, configuration) => write!(f, "Snapshot({ballot}, up to {slot}, {configuration})"),
            Body::UpTo(count, number) => write!(f, "{count:?}({ballot}, up to {number})"),
        }
    }
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.round == 0 { f.write_str("none") } else { write!(f, "{}.{}", self.round, self.proposer) }
    }
}

impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.ballot.round == 0 { f.write_str("none") } else { write!(f, "{} in {}", self.value, self.ballot) }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoOp => f.write_str("no-op"),
            Self::Command(command) => write!(f, "command {command}"),
            Self::Stop(next) => write!(f, "stop sign {} to {:?}", next.number, next.voters),
        }
    }
}

impl fmt::Display for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "configuration {} of {:?} after slot {}", self.number, self.voters, self.slot)
    }
}
