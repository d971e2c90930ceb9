//! The picture of a state: the log, and the local state of the nodes, clients and participants.

use super::scene::{line, log, resource, words_of};
use super::{Decision, Doing, Failover, State, Who};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::{listed, numbered};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::Process;

pub(super) fn of(m: &Failover, s: &State) -> Picture {
    let mut picture = Picture::default();
    for n in 0..m.nodes {
        draw_node(m, s, n, &mut picture);
    }
    picture.process(log(m)).value("term", &s.log.term).value("master", &format_args!("node {}", s.log.master));

    if m.clients > 0 {
        draw_lock(m, s, &mut picture);
        note_lock(m, s, &mut picture);
    }
    if m.participants > 0 {
        draw_transaction(m, s, &mut picture);
        note_transaction(m, s, &mut picture);
    }
    picture
}

/// Returns the box of a process, with its role and whether it is down or suspected.
fn process<'a>(m: &Failover, s: &State, who: Who, role: &str, picture: &'a mut Picture) -> &'a mut Process {
    let suspicion = if s.suspected.contains(who.number()) { ", suspected" } else { "" };
    picture.process(line(m, who)).down(s.down.contains(who.number())).role(&format_args!("{role}{suspicion}"))
}

fn draw_node(m: &Failover, s: &State, n: usize, picture: &mut Picture) {
    let node = &s.nodes[n];
    let role = match node.term {
        0 => "standby",
        term if term < s.log.term => "deposed master",
        _ if node.read => "master",
        _ => "taking over",
    };
    let process = process(m, s, Who::Node(n), role, picture);
    if node.term > 0 {
        process.value("term", &node.term);
        if m.clients > 0 {
            process.value("holder", &numbered("client", node.holder));
        }
        if m.participants > 0 {
            process.value("decision", &node.decision.map_or("none", Decision::name));
        }
    }
    if let Some((term, entry)) = node.append {
        picture.value(&format!("node {n} appends in term {term}"), &words_of(entry));
    }
}

fn draw_lock(m: &Failover, s: &State, picture: &mut Picture) {
    let log = picture.process(log(m));
    log.value("holder", &listed("client", &mut m.holders(s))).value("last", &numbered("sequencer", s.log.last));

    for c in 0..m.clients {
        let client = process(m, s, Who::Client(c), s.doing.get(c).name(), picture);
        if let Some(sequencer) = s.sequencer.get(c) {
            let revoked = if s.log.revoked.contains(sequencer.into()) { ", revoked" } else { "" };
            client.value("sequencer", &format_args!("{sequencer}{revoked}"));
        }
    }

    let resource = picture.process(resource(m));
    match s.resource {
        Some((sequencer, c)) => resource.value("served last", &format_args!("client {c}, sequencer {sequencer}")),
        None => resource.value("served last", &"none"),
    };
}

fn note_lock(m: &Failover, s: &State, picture: &mut Picture) {
    if s.overtaken {
        picture.note(&"The resource has served a client whose sequencer was not above that of the previous holder.");
        picture.process(resource(m)).highlight_if(true);
    }
    if !m.excludes(s) {
        let is_revoked = |c| s.sequencer.get(c).is_some_and(|sequencer| s.log.revoked.contains(sequencer.into()));
        let holds = |c| s.log.sequencer.get(c).is_some() || s.doing.get(c) == Doing::Holding && !is_revoked(c);
        let holders: Few = (0..m.clients).filter(|&c| holds(c)).collect();
        picture.note(&format_args!("{} hold the lock at once.", listed("Client", &mut holders.iter())));
        highlight(m, Who::Client, holders, picture);
    }
    for c in (0..m.clients).filter(|&c| !Failover::is_true(s, c)) {
        picture.note(&format_args!("Client {c} believes that it holds the lock, but the log has no such grant."));
        picture.process(log(m)).highlight_if(true);
        highlight(m, Who::Client, Few::one(c), picture);
    }
}

fn draw_transaction(m: &Failover, s: &State, picture: &mut Picture) {
    picture.process(log(m)).value("decision", &s.log.decision.map_or("none", Decision::name));
    for p in 0..m.participants {
        let phase = s.phases.get(p);
        let role = if phase == Phase::Prepared { "in doubt" } else { phase.name() };
        let vote = match (s.yes.contains(p), s.no.contains(p)) {
            (false, false) => "none sent",
            (true, false) => "yes",
            (false, true) => "no",
            (true, true) => "yes and no",
        };
        process(m, s, Who::Participant(p), role, picture).value("vote", &vote);
    }
}

fn note_transaction(m: &Failover, s: &State, picture: &mut Picture) {
    let in_phase = |phase| (0..m.participants).filter(|&p| s.phases.get(p) == phase).collect::<Few>();
    if !m.agrees(s) {
        let committed = in_phase(Phase::Committed);
        let start = format!("The transaction is committed at {}, but aborted at", participants(committed));
        note(m, &start, in_phase(Phase::Aborted), picture);
        highlight(m, Who::Participant, committed, picture);
    }
    if !m.commits_by_vote(s) {
        let silent = (0..m.participants).filter(|&p| !s.yes.contains(p)).collect();
        note(m, "The transaction is committed without a yes from", silent, picture);
    }
    if !m.aborts_for_a_reason(s) {
        picture.note(&"The transaction is aborted, although no participant has voted no or is suspected.");
        highlight(m, Who::Participant, in_phase(Phase::Aborted), picture);
        picture.process(log(m)).highlight_if(s.log.decision == Some(Decision::Abort));
    }

    for decision in Decision::ALL {
        if let Some(n) = m.announcer(s, decision)
            && s.log.decision != Some(decision)
        {
            picture.note(&format_args!("Node {n} has sent {}, but the log has no such decision.", decision.name()));
            picture.process(log(m)).highlight_if(true);
            highlight(m, Who::Node, Few::one(n), picture);
        }
    }

    let are_all_down = (0..m.nodes).all(|n| s.down.contains(Who::Node(n).number()));
    if are_all_down && s.outcomes.is_empty() {
        note(m, "Every node is down, and none has sent a decision. That blocks", in_phase(Phase::Prepared), picture);
    }
}

/// Adds a note that ends with the names of the participants, unless there are none.
fn note(m: &Failover, start: &str, set: Few, picture: &mut Picture) {
    if !set.is_empty() {
        picture.note(&format_args!("{start} {}.", participants(set)));
        highlight(m, Who::Participant, set, picture);
    }
}

fn highlight(m: &Failover, who: fn(usize) -> Who, set: Few, picture: &mut Picture) {
    for member in set.iter() {
        picture.process(line(m, who(member))).highlight_if(true);
    }
}

fn participants(set: Few) -> String {
    listed("participant", &mut set.iter())
}
