//! Scenes for diagrams, the displayed state, and the clauses of properties.

use super::encoding::FIRST_REPORT;
use super::properties::{
    APPLICATION_IS_TOLD, APPLIED_AT_MOST_ONCE, CAN_COMMIT_ALL, FORGETS_SAFELY, REPORTED_ABORT_NEVER_COMMITS,
    REPORTED_COMMIT_NEVER_ABORTS, abort_report_is_correct, cannot_expect_commit, commit_report_is_correct, has_aborted,
    has_committed, holds_key_if_in_doubt, is_aborted, is_committed, is_refused, is_suspected, may_be_forgotten,
    voted_yes,
};
use super::{Action, Entry, Kind, MOST, Phase, Report, State, Transactions, node_of};
use proofmark_model_parts::{each, off_if};
use proofmark_vocabulary::{Clause, Fault, Message, Scene, Value};

/// Returns the names of the processes: the participants, the replicas of the coordinator, and the application. Messages
/// do not name a replica, so with several replicas they pass through an extra process that stands for the leader.
pub(super) fn processes(m: &Transactions) -> Vec<String> {
    let participants = (0..m.participants).map(|p| format!("participant {p}"));
    let address = (m.coordinators > 1).then(|| "whoever leads".to_owned());
    let replicas = (0..m.coordinators).map(replica);
    participants.chain(address).chain(replicas).chain(["application".to_owned()]).collect()
}

fn replica(r: usize) -> String {
    format!("coordinator {r}")
}

pub(super) fn line(m: &Transactions, node: usize) -> usize {
    node.checked_sub(MOST).map_or(node, |r| m.participants + usize::from(m.coordinators > 1) + r)
}

/// Returns the scene of a step: it sends the messages that it adds, and receives those that it reads, perhaps again.
pub(super) fn of(m: &Transactions, before: &State, action: Action, after: &State) -> Scene {
    let all = |t: usize, kind: fn(usize) -> Kind| (0..m.participants).map(move |p| kind(p).of(t)).collect();
    let read: Vec<usize> = match action {
        Action::Commit(_, t) => [all(t, Kind::Yes), all(t, Kind::Read)].concat(),
        Action::AbortOnNo(_, t) => all(t, Kind::No),
        Action::Answer(_, t) => all(t, Kind::Inquiry),
        Action::End(_, t) => all(t, Kind::Acknowledged),
        Action::Prepare(t, _) | Action::VoteReadOnly(t, _) => vec![Kind::Prepare.of(t)],
        Action::CommitAlone(t, _) => vec![Kind::OnePhase.of(t)],
        Action::ReceiveCommit(t, _) => vec![Kind::Commit.of(t)],
        Action::ReceiveAbort(t, _) => vec![Kind::Abort.of(t)],
        _ => Vec::new(),
    };
    let fault = match action {
        Action::Crash(_) => Some(Fault::Crash),
        Action::Restart(_) => Some(Fault::Restart),
        _ => None,
    };
    let sent = after.msgs.iter().filter(|&message| message < FIRST_REPORT && !before.msgs.contains(message));
    let received = read.into_iter().filter(|&message| before.msgs.contains(message));
    Scene {
        sent: sent.map(|message| arrow(m, message)).chain(report(m, before, action, after)).collect(),
        received: received.map(|message| arrow(m, message)).collect(),
        fault,
        ..Scene::at(line(m, action.node()))
    }
}

/// Returns the arrow of a leader's report to the application. A lost connection has none.
fn report(m: &Transactions, before: &State, action: Action, after: &State) -> Option<Message> {
    let (Action::AbortOnNo(r, t) | Action::TimeOut(r, t) | Action::Tell(r, t) | Action::End(r, t)) = action else {
        return None;
    };
    if before.report(t).is_some() {
        return None;
    }

    let report = after.report(t)?;
    let application = line(m, node_of(m.coordinators));
    Some(Message { from: line(m, node_of(r)), to: Some(application), text: format!("{} {t}", name_of_report(report)) })
}

/// Returns the arrow of the message with this number. The coordinator's messages go to all participants.
fn arrow(m: &Transactions, message: usize) -> Message {
    let leader = m.participants;
    let (t, kind) = Kind::told(message);
    let (from, to) = match kind {
        Kind::Prepare | Kind::OnePhase | Kind::Commit | Kind::Abort => (leader, None),
        Kind::Yes(p) | Kind::No(p) | Kind::Read(p) | Kind::Acknowledged(p) | Kind::Inquiry(p) => (p, Some(leader)),
    };
    Message { from, to, text: format!("{} {t}", name_of_kind(kind)) }
}

const fn name_of_kind(kind: Kind) -> &'static str {
    match kind {
        Kind::Prepare => "Prepare",
        Kind::OnePhase => "OnePhase",
        Kind::Commit => "Commit",
        Kind::Abort => "Abort",
        Kind::Yes(_) => "Yes",
        Kind::No(_) => "No",
        Kind::Read(_) => "ReadOnly",
        Kind::Acknowledged(_) => "Acknowledged",
        Kind::Inquiry(_) => "Inquiry",
    }
}

const fn name_of_report(report: Report) -> &'static str {
    match report {
        Report::Committed => "ReportCommitted",
        Report::Aborted => "ReportAborted",
        Report::Unknown => "ReportUnknown",
    }
}

/// Returns the clauses of a property.
pub(super) fn clauses(m: &Transactions, claim: &str, s: &State) -> Vec<Clause> {
    let of_each = |what: &str, holds: &dyn Fn(usize, usize) -> bool| {
        each(m.transactions * m.participants, |both| {
            let t = both / m.participants;
            let p = both % m.participants;
            (format!("in transaction {t}, participant {p} {what}"), holds(t, p))
        })
    };
    let is_involved = |t, p| m.participants_of(s, t).any(|part| part == p);
    match claim {
        "AC1 agreement" => of_each("contradicts no other's decision", &|t, p| {
            !(is_involved(t, p) && has_aborted(s, t, p) && is_committed(m, s, t))
        }),
        "AC3 commit validity" => of_each("has voted yes if there is a commit", &|t, p| {
            !is_involved(t, p) || voted_yes(s, t, p) || !is_committed(m, s, t)
        }),
        "AC3 abort validity" => each(m.transactions, |t| {
            let reason = is_refused(m, s, t) || is_suspected(s, t);
            (format!("an abort of transaction {t} has a reason"), reason || !is_aborted(m, s, t))
        }),
        "locks held while in doubt" => {
            of_each("holds its key if it is in doubt", &|t, p| holds_key_if_in_doubt(s, t, p))
        }
        FORGETS_SAFELY => of_each("has committed if the commit is forgotten", &|t, p| may_be_forgotten(s, t, p)),
        APPLIED_AT_MOST_ONCE => of_each("has applied the writes at most once", &|t, p| s.times_applied(t, p) <= 1),
        REPORTED_ABORT_NEVER_COMMITS => each(m.transactions, |t| {
            (
                format!("transaction {t} has not committed if it is reported as aborted"),
                abort_report_is_correct(m, s, t),
            )
        }),
        REPORTED_COMMIT_NEVER_ABORTS => each(m.transactions, |t| {
            (format!("transaction {t} has committed if it is reported as committed"), commit_report_is_correct(m, s, t))
        }),
        APPLICATION_IS_TOLD => {
            vec![Clause::new("the application has a report about transaction 0", s.report(0).is_some())]
        }
        CAN_COMMIT_ALL => of_each("has committed", &|t, p| has_committed(s, t, p)),
        "AC4 non-triviality" => each(m.participants, |p| {
            let committed = !is_involved(0, p) || matches!(s.phase(0, p), Phase::Committed | Phase::ReadOnly);
            (
                format!("participant {p} has committed or voted read-only, or no commit is required"),
                committed || cannot_expect_commit(m, s),
            )
        }),
        "AC5 termination" => each(m.participants, |p| {
            (format!("participant {p} has decided"), !is_involved(0, p) || s.phase(0, p).is_final())
        }),
        _ => Vec::new(),
    }
}

pub(super) fn switched_off(m: &Transactions) -> Vec<&'static str> {
    off_if(&[
        (!m.one_phase, &["BeginOnePhase", "CommitAlone"]),
        (!m.read_only, &["VoteReadOnly"]),
        (m.suspicions == 0, &["Suspect"]),
        (m.crashes == 0, &["Crash", "Restart"]),
    ])
}

fn node(node: usize) -> String {
    node.checked_sub(MOST).map_or_else(|| format!("participant {node}"), replica)
}

pub(super) fn words(action: &Action) -> String {
    match *action {
        Action::Begin(r, t) => format!("coordinator {r} begins transaction {t} and asks all for their votes"),
        Action::BeginOnePhase(r, t, p) => {
            format!("coordinator {r} begins transaction {t} and leaves the decision to participant {p}")
        }
        Action::Commit(r, t) => format!("coordinator {r} has every vote and commits transaction {t}"),
        Action::AbortOnNo(r, t) => format!("coordinator {r} hears a no and aborts transaction {t}"),
        Action::TimeOut(r, t) => format!("coordinator {r} waits no longer for transaction {t}"),
        Action::Tell(r, t) => format!("coordinator {r} tells all that transaction {t} has committed"),
        Action::Answer(r, t) => format!("coordinator {r} answers that it knows of no commit of transaction {t}"),
        Action::End(r, t) => format!("coordinator {r} forgets the commit of transaction {t}"),
        Action::TakeOver(r) => format!("coordinator {r} takes over"),
        Action::Suspect(r) => format!("coordinator {r} suspects the leader wrongly and takes over"),
        Action::Prepare(t, p) => format!("participant {p} locks its key for transaction {t} and votes yes"),
        Action::VoteReadOnly(t, p) => format!("participant {p} has only read for transaction {t} and says so"),
        Action::CommitAlone(t, p) => format!("participant {p} commits transaction {t}, which was left to it"),
        Action::Refuse(t, p) => format!("participant {p} aborts transaction {t} and votes no"),
        Action::Inquire(t, p) => format!("participant {p} asks what became of transaction {t}"),
        Action::ReceiveCommit(t, p) => format!("participant {p} is told to commit transaction {t}"),
        Action::ReceiveAbort(t, p) => format!("participant {p} is told to abort transaction {t}"),
        Action::Crash(n) => format!("{} crashes", node(n)),
        Action::Restart(n) => format!("{} restarts", node(n)),
    }
}

pub(super) fn value(m: &Transactions, s: &State) -> Value {
    let entry = |value: u8| {
        let (kind, number) = match Entry::of(value) {
            Entry::Commit(t) => ("Commit", t),
            Entry::End(t) => ("End", t),
            Entry::Lead(r) => ("Lead", r),
        };
        Value::Variant(kind.into(), Box::new(number.into()))
    };
    let message = |message: usize| {
        let (t, kind) = Kind::told(message);
        let of = match kind {
            Kind::Prepare | Kind::OnePhase | Kind::Commit | Kind::Abort => t.into(),
            Kind::Yes(p) | Kind::No(p) | Kind::Read(p) | Kind::Acknowledged(p) | Kind::Inquiry(p) => {
                Value::list([t, p])
            }
        };
        Value::Variant(name_of_kind(kind).into(), Box::new(of))
    };
    let every = |cell: &dyn Fn(usize, usize) -> Value| {
        Value::list((0..m.transactions).map(|t| Value::list((0..m.participants).map(|p| cell(t, p)))))
    };
    let report = |t: usize| s.report(t).map(|report| Value::Variant(name_of_report(report).into(), Box::new(t.into())));
    let reports = (0..m.transactions).filter_map(report);
    let replicas = (0..m.coordinators).map(node_of);
    let down = (0..m.participants).chain(replicas).filter(|&n| s.down.contains(n)).map(node);
    Value::record([
        ("log", Value::list(s.log[..m.coordinators].iter().map(|log| Value::list(log.iter().map(entry))))),
        ("reign", Value::list(s.reign.values(m.coordinators))),
        ("begun", Value::list(s.begun.values(m.transactions))),
        ("alone", Value::list(s.alone.values(m.transactions))),
        ("open", s.open.into()),
        ("timed_out", s.timed_out.into()),
        ("phases", every(&|t, p| s.phase(t, p).name().into())),
        ("msgs", Value::set(s.msgs.iter().filter(|&number| number < FIRST_REPORT).map(message).chain(reports))),
        ("locks", Value::list(s.locks.values(m.participants))),
        ("carried_out", every(&|t, p| s.times_applied(t, p).into())),
        ("down", Value::set(down)),
        ("recovered", s.recovered.into()),
        ("crashes", s.crashes.into()),
        ("suspicions", s.suspicions.into()),
    ])
}
