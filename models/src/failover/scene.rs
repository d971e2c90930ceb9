//! Scenes for diagrams, the displayed state, and the clauses of properties.

use super::properties::{
    ANNOUNCES_LOGGED_OUTCOMES, CAN_STILL_DECIDE, CLIENT_AGREES_WITH_LOG, CRASHED_LOCK_FREED, EXCLUSION_AT_RESOURCE,
    EXCLUSION_AT_SERVER, GRANT_NEVER_LOST, LOCK_CAN_BE_FREE, MASTER_REPLACED, NON_BLOCKING, RELEASED_LOCK_FREED,
    STEPS_DOWN, TERMINATION, WRONG_SUSPICION_IS_SAFE,
};
use super::{
    Action, Decision, Doing, Entry, Failover, MOST_CLIENTS, MOST_SEQUENCER, Node, State, Who, of_holding, of_outcome,
};
use proofmark_model_parts::{Few, each, off_if};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_vocabulary::{Clause, Fault, Scene, Value};

/// The nodes, the log, the clients, the resource and the participants.
pub(super) fn processes(m: &Failover) -> Vec<String> {
    let clients = (0..m.clients).map(|c| format!("client {c}")).chain((m.clients > 0).then(|| "resource".to_owned()));
    let participants = (0..m.participants).map(|p| format!("participant {p}"));
    (0..m.nodes).map(|n| format!("node {n}")).chain(["log".to_owned()]).chain(clients).chain(participants).collect()
}

pub(super) fn log(m: &Failover) -> usize {
    m.nodes
}

pub(super) fn resource(m: &Failover) -> usize {
    m.nodes + 1 + m.clients
}

pub(super) fn line(m: &Failover, who: Who) -> usize {
    match who {
        Who::Node(n) => n,
        Who::Client(c) => m.nodes + 1 + c,
        Who::Participant(p) => m.nodes + 1 + m.clients + usize::from(m.clients > 0) + p,
    }
}

/// Returns the messages of a step: to the log, and from masters, clients and participants.
pub(super) fn of(m: &Failover, before: &State, action: Action, _: &State) -> Scene {
    let at = |who: Who| Scene::at(line(m, who));
    let append = |n: usize| before.nodes[n].append.map_or_else(String::new, |(term, entry)| said(term, entry));
    match action {
        Action::Suspect(who) => at(who),
        Action::TakeOver(n) => at(Who::Node(n)).sends(log(m), "a term begins"),
        Action::ReadLog(n) => at(Who::Node(n)).receives_at_once(log(m), "all entries"),
        Action::Propose(n, entry) => {
            heard(m, before, at(Who::Node(n)), entry).sends(log(m), said(before.nodes[n].term, entry))
        }
        Action::Append(n) => Scene::at(log(m)).receives(n, append(n)),
        Action::Refuse(n) => Scene::at(log(m)).receives(n, append(n)).sends(n, "refused"),
        Action::TellGrant(n, c) => at(Who::Node(n)).sends(line(m, Who::Client(c)), grant(m.tells(&before.nodes[n], c))),
        Action::TellOutcome(n, decision) => at(Who::Node(n)).sends(None, decision.name()),
        Action::Ask(c) => at(Who::Client(c)).sends(None, "asks"),
        Action::Hold(c, sequencer) => match m.teller(before, c, sequencer) {
            Some(n) => at(Who::Client(c)).receives(n, grant(sequencer)),
            None => at(Who::Client(c)),
        },
        Action::Operate(c) => {
            let text = before.sequencer.get(c).map_or_else(String::new, |of| format!("operation, sequencer {of}"));
            Scene::at(resource(m)).receives_at_once(line(m, Who::Client(c)), text)
        }
        Action::Release(c) => match before.sequencer.get(c) {
            Some(sequencer) => at(Who::Client(c)).sends(None, gives_back(sequencer)),
            None => at(Who::Client(c)),
        },
        Action::Prepare(p) => at(Who::Participant(p)).sends(None, "yes"),
        Action::ChooseToAbort(p) => at(Who::Participant(p)).sends(None, "no"),
        Action::Learn(p, decision) => match m.announcer(before, decision) {
            Some(n) => at(Who::Participant(p)).hears(n, decision.name()),
            None => at(Who::Participant(p)),
        },
        Action::Crash(who) => at(who).fault(Fault::Crash),
        Action::Restart(who) => at(who).fault(Fault::Restart),
    }
}

/// Adds the messages on which a master bases an entry to the scene.
fn heard(m: &Failover, s: &State, scene: Scene, entry: Entry) -> Scene {
    let participants = |set: Few, scene: Scene, text: &str| {
        set.iter().fold(scene, |scene, p| scene.hears(line(m, Who::Participant(p)), text))
    };
    match entry {
        Entry::Grant(c, _) if s.doing.get(c.into()) == Doing::Asking => {
            scene.hears(line(m, Who::Client(c.into())), "asks")
        }
        Entry::Release(c) => {
            let given_back = |of: &u8| s.released.contains(of_holding(c.into(), *of));
            let last = (0..=MOST_SEQUENCER).filter(given_back).max();
            last.map_or(scene.clone(), |of| scene.hears(line(m, Who::Client(c.into())), gives_back(of)))
        }
        Entry::Decide(Decision::Commit) => participants(s.yes, scene, "yes"),
        Entry::Decide(Decision::Abort) => participants(s.no, scene, "no"),
        _ => scene,
    }
}

fn said(term: u8, entry: Entry) -> String {
    format!("term {term}: {}", words_of(entry))
}

fn grant(sequencer: u8) -> String {
    format!("the lock is yours, sequencer {sequencer}")
}

fn gives_back(sequencer: u8) -> String {
    format!("gives back sequencer {sequencer}")
}

pub(super) fn words_of(entry: Entry) -> String {
    match entry {
        Entry::Grant(c, sequencer) => format!("client {c} is granted the lock, sequencer {sequencer}"),
        Entry::Release(c) => format!("client {c} has given the lock back"),
        Entry::Revoke(c) => format!("the lock is taken away from client {c}"),
        Entry::Decide(decision) => format!("the decision is to {}", decision.name()),
    }
}

/// Returns the kinds of action that the constants disable.
pub(super) fn switched_off(m: &Failover) -> Vec<&'static str> {
    let suspects = m.wrong > 0 || m.crashes > 0;
    off_if(&[
        (m.clients == 0, &["ProposeGrant", "ProposeRelease", "TellGrant", "Ask", "Hold", "Operate", "Release"]),
        (m.clients == 0 || !suspects, &["ProposeRevoke"]),
        (m.participants == 0, &["ProposeDecision", "TellOutcome", "Prepare", "ChooseToAbort", "Learn"]),
        (m.crashes == 0, &["Crash", "Restart"]),
        (!suspects, &["Suspect"]),
        // A single node begins a second term only after a crash.
        (!suspects || m.nodes == 1 && m.crashes == 0, &["TakeOver", "ReadLog", "Refuse"]),
    ])
}

pub(super) fn words(action: &Action) -> String {
    match *action {
        Action::Suspect(who) => format!("{} is suspected", name(who)),
        Action::TakeOver(n) => format!("node {n} begins a term as its master"),
        Action::ReadLog(n) => format!("node {n} reads the log"),
        Action::Propose(n, entry) => format!("node {n} sends to the log: {}", words_of(entry)),
        Action::Append(n) => format!("the log takes what node {n} has sent"),
        Action::Refuse(n) => format!("the log refuses what node {n} has sent: its term is over"),
        Action::TellGrant(n, c) => format!("node {n} tells client {c} that it holds the lock"),
        Action::TellOutcome(n, decision) => format!("node {n} tells all to {}", decision.name()),
        Action::Ask(c) => format!("client {c} asks for the lock"),
        Action::Hold(c, sequencer) => format!("client {c} hears that it holds the lock, with sequencer {sequencer}"),
        Action::Operate(c) => format!("the resource accepts an operation of client {c}"),
        Action::Release(c) => format!("client {c} gives the lock back"),
        Action::Prepare(p) => format!("participant {p} votes yes and is prepared"),
        Action::ChooseToAbort(p) => format!("participant {p} refuses and aborts"),
        Action::Learn(p, decision) => format!("participant {p} is told to {}", decision.name()),
        Action::Crash(who) => format!("{} crashes", name(who)),
        Action::Restart(who) => format!("{} restarts", name(who)),
    }
}

fn name(who: Who) -> String {
    match who {
        Who::Node(n) => format!("node {n}"),
        Who::Client(c) => format!("client {c}"),
        Who::Participant(p) => format!("participant {p}"),
    }
}

/// Returns the state as named fields, without those that the constants disable.
pub(super) fn value(m: &Failover, s: &State) -> Value {
    let everybody = || {
        let nodes = (0..m.nodes).map(Who::Node);
        nodes.chain((0..m.clients).map(Who::Client)).chain((0..m.participants).map(Who::Participant))
    };
    let among = |set: &dyn Fn(Who) -> bool| Value::set(everybody().filter(|&who| set(who)).map(name));
    let mut fields = vec![
        ("log", log_value(m, s)),
        ("nodes", Value::list(s.nodes[..m.nodes].iter().map(node_value))),
        ("down", among(&|who| s.down.contains(who.number()))),
        ("suspected", among(&|who| s.suspected.contains(who.number()))),
        ("wrong", s.wrong.into()),
        ("crashed", s.crashed.into()),
    ];
    if m.clients > 0 {
        let by = |at: usize| (at / 16 / MOST_CLIENTS, at / 16 % MOST_CLIENTS, at % 16);
        let grant = |at: usize| {
            let (n, c, sequencer) = by(at);
            format!("node {n} to client {c}: {sequencer}")
        };
        let release = |at: usize| format!("client {}: {}", at / 16, at % 16);
        fields.extend([
            ("clients", Value::list(s.doing.values(m.clients).map(Doing::name))),
            ("sequencers", Value::list(s.sequencer.values(m.clients))),
            ("granted", Value::set(s.granted.iter().map(grant))),
            ("released", Value::set(s.released.iter().map(release))),
            ("resource", s.resource.map(|(last, c)| format!("client {c}: {last}")).into()),
            ("overtaken", s.overtaken.into()),
            ("asked", s.asked.into()),
        ]);
    }
    if m.participants > 0 {
        let outcomes = Decision::ALL.into_iter().flat_map(|of| {
            (0..m.nodes)
                .filter(move |&n| s.outcomes.contains(of_outcome(n, of)))
                .map(move |n| format!("node {n}: {}", of.name()))
        });
        fields.extend([
            ("participants", Value::list(s.phases.values(m.participants).map(Phase::name))),
            ("yes", s.yes.into()),
            ("no", s.no.into()),
            ("outcomes", Value::set(outcomes)),
        ]);
    }
    Value::fields(fields)
}

fn log_value(m: &Failover, s: &State) -> Value {
    Value::record([
        ("term", s.log.term.into()),
        ("master", s.log.master.into()),
        ("sequencers", Value::list(s.log.sequencer.values(m.clients))),
        ("last", s.log.last.into()),
        ("revoked", s.log.revoked.into()),
        ("decision", s.log.decision.map(Decision::name).into()),
    ])
}

fn node_value(node: &Node) -> Value {
    Value::record([
        ("term", node.term.into()),
        ("read", node.read.into()),
        ("holder", node.holder.into()),
        ("last", node.last.into()),
        ("decision", node.decision.map(Decision::name).into()),
        ("append", node.append.map(|(term, entry)| said(term, entry)).into()),
    ])
}

/// Returns the clauses of a property.
pub(super) fn clauses(m: &Failover, claim: &str, s: &State) -> Vec<Clause> {
    let phase = |p| s.phases.get(p);
    let all = |what: &str, holds: &dyn Fn(usize) -> bool| {
        each(m.participants, |p| (format!("participant {p} {what}"), holds(p)))
    };
    let clients =
        |what: &str, holds: &dyn Fn(usize) -> bool| each(m.clients, |c| (format!("client {c} {what}"), holds(c)));
    let has = |found: Phase| all(&format!("has {}", found.name()), &|p| phase(p) == found);
    match claim {
        EXCLUSION_AT_SERVER => {
            vec![Clause::new("at most one client holds the lock, or believes in an unrevoked grant", m.excludes(s))]
        }
        CLIENT_AGREES_WITH_LOG => {
            clients("holds the lock if it believes so, unless it was revoked", &|c| Failover::is_true(s, c))
        }
        EXCLUSION_AT_RESOURCE => {
            vec![Clause::new(
                "the resource has accepted grants only in order, and no two with one sequencer",
                !s.overtaken,
            )]
        }
        "AC1 agreement" => all("agrees with every other decision", &|p| {
            phase(p).opposite().is_none_or(|opposite| !m.some(s, opposite))
        }),
        "AC3 commit validity" => {
            let commits = m.commits(s);
            all("has voted yes if there is a commit", &|p| s.yes.contains(p) || !commits)
        }
        "AC3 abort validity" => {
            vec![Clause::new("an abort follows a no vote or a suspicion", m.aborts_for_a_reason(s))]
        }
        ANNOUNCES_LOGGED_OUTCOMES => {
            vec![Clause::new("every announced outcome is the decision in the log", m.on_log(s))]
        }
        "can commit" => has(Phase::Committed),
        "can abort by timeout" => {
            let mut parts = vec![Clause::new("no participant has voted no", s.no == Few::NONE)];
            parts.extend(has(Phase::Aborted));
            parts
        }
        WRONG_SUSPICION_IS_SAFE => {
            let harmless =
                |what: &str, holds| Clause::new(format!("no suspicion is wrong, or {what}"), s.wrong == 0 || holds);
            vec![
                harmless(
                    "the lock has at most one holder, and each client believes correctly",
                    m.excludes(s) && (0..m.clients).all(|c| Failover::is_true(s, c)),
                ),
                harmless("the resource has accepted no stale operation", !s.overtaken),
                harmless(
                    "all participants agree, and only the logged decision is announced",
                    m.agrees(s) && m.on_log(s),
                ),
                harmless(
                    "the decision is consistent with the votes and suspicions",
                    m.commits_by_vote(s) && m.aborts_for_a_reason(s),
                ),
            ]
        }
        CRASHED_LOCK_FREED => {
            clients("has not crashed, or does not hold the lock", &|c| !Failover::crashed_holder(s, c))
        }
        RELEASED_LOCK_FREED => clients("has not released the lock that it holds", &|c| !Failover::ended_holder(s, c)),
        GRANT_NEVER_LOST => {
            vec![Clause::new("client 0 has received any grant that it holds, or is down", !Failover::is_deaf(s))]
        }
        LOCK_CAN_BE_FREE => clients("does not hold the lock", &|c| s.log.sequencer.get(c).is_none()),
        STEPS_DOWN => {
            vec![Clause::new("node 0 does not wrongly believe that it is the master", !Failover::is_deposed(s))]
        }
        MASTER_REPLACED => vec![Clause::new("the log's master is up and has read the log", Failover::has_master(s))],
        NON_BLOCKING => all("has decided, or is down", &|p| Failover::has_decided(s, p)),
        TERMINATION | CAN_STILL_DECIDE => all("has decided", &|p| phase(p).is_final()),
        _ => Vec::new(),
    }
}
