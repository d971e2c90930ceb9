//! The picture of a state: each transaction in the coordinator's memory, in its log and at the resources.

use super::{History, Id, Kind, Phase, State, TwoPhaseResources};
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::picture::Row;
use proofmark_vocabulary::{BitSet, Picture};
use std::collections::BTreeSet;

/// Returns the picture. The coordinator is process 0, and resource `r` is process `r + 1`.
pub(super) fn of(m: &TwoPhaseResources, s: &State) -> Picture {
    let mut picture = Picture::default();
    let coordinator = picture.process(0);
    coordinator.value("incarnation", &s.next.0).value("on disk", &s.durable.incarnation).value("next ID", &s.next);
    for resource in 0..m.resources {
        let prepared: Vec<_> = s.prepared(resource).map(|id| id.to_string()).collect();
        let process = picture.process(resource + 1);
        if prepared.is_empty() {
            process.role(&"idle");
        } else {
            process.role(&"in doubt").value("prepared", &prepared.join(", "));
        }
    }

    let ids: BTreeSet<_> = s.messages.iter().map(|message| message.2).collect();
    if ids.is_empty() {
        return picture;
    }
    let offenders: Vec<_> = ids.iter().map(|&id| note_violations(m, s, id, &mut picture)).collect();

    let table = picture.table(&"transactions");
    table.column(&"coordinator's memory").column(&"its log");
    for resource in 0..m.resources {
        table.column(&format_args!("resource {resource}"));
    }
    for (&id, offenders) in ids.iter().zip(offenders) {
        let row = table.row(&id);
        draw_coordinator(s, id, row);
        for resource in 0..m.resources {
            draw_resource(s, id, resource, offenders.contains(resource), row);
        }
    }
    picture
}

fn draw_coordinator(s: &State, id: Id, row: &mut Row) {
    match (s.undecided.get(&id), s.committed.get(&id)) {
        (Some(votes), _) if votes.missing.is_empty() => row.cell(&"has every yes"),
        (Some(votes), _) => row.cell(&format_args!("awaits a yes from {}", resources(votes.missing))),
        (None, Some(&awaited)) => row.cell(&format_args!("committed, awaits {}", resources(awaited))),
        (None, None) => row.cell(&in_history(&s.written.history, id)),
    };
    match (s.durable.commits.get(&id), s.written.commits.get(&id)) {
        (Some(&named), _) => row.cell(&format_args!("commit at {}", resources(named))).mark(&"durable"),
        (None, Some(&named)) => row.cell(&format_args!("commit at {}", resources(named))).mark(&"not synced"),
        (None, None) => row.cell(&in_history(&s.durable.history, id)),
    };
}

fn in_history(history: &History, id: Id) -> &'static str {
    if history.commits.contains(&id) {
        "ended commit"
    } else if history.is_unknown(id) {
        "outcome unknown"
    } else {
        "nothing"
    }
}

/// Draws the phase of a resource. A prepared one is marked with the outcomes that were sent to it.
fn draw_resource(s: &State, id: Id, resource: usize, is_highlighted: bool, row: &mut Row) {
    let phase = s.phase(resource, id);
    let text = if phase == Phase::Working && !s.has(Kind::Prepare, resource, id) { "not asked" } else { phase.name() };
    let cell = row.cell(&text).highlight_if(is_highlighted);
    if phase != Phase::Working {
        cell.colour(&text);
    }

    let sent = match (s.has(Kind::Commit, resource, id), s.has(Kind::Abort, resource, id)) {
        (false, false) => return,
        (true, false) => "commit sent",
        (false, true) => "abort sent",
        (true, true) => "commit and abort sent",
    };
    if phase == Phase::Prepared {
        cell.mark(&sent);
    }
}

/// Notes what is wrong with a transaction, and returns the resources that this concerns.
fn note_violations(m: &TwoPhaseResources, s: &State, id: Id, picture: &mut Picture) -> BitSet {
    let select = |is_member: &dyn Fn(usize) -> bool| (0..m.resources).filter(|&r| is_member(r)).collect::<BitSet>();
    let in_phase = |phase| select(&|r| s.has_had(r, id, phase));
    let was_sent = |kind| select(&|r| s.has(kind, r, id));
    let committed = in_phase(Phase::Committed);
    let prepared = in_phase(Phase::Prepared);

    let mut offenders = BitSet::new();
    let mut note = |start: &str, set: BitSet| {
        if !set.is_empty() {
            picture.note(&format_args!("Transaction {id} {start} {}.", resources(set)));
            offenders = offenders.union(&set);
        }
    };

    if !committed.is_empty() {
        note(&format!("is committed at {}, but aborted at", resources(committed)), in_phase(Phase::Aborted));
    }
    if !committed.is_empty() || s.committed.contains_key(&id) {
        note("is committed without a yes from", select(&|r| s.has(Kind::Prepare, r, id) && !s.has(Kind::Yes, r, id)));
    }
    if !was_sent(Kind::Commit).is_empty() {
        let unlogged = select(&|r| prepared.contains(r) && !s.is_commit_logged(r, id));
        note("was announced as committed, but a crash would lose that for", unlogged);
    }

    let is_known = s.undecided.contains_key(&id) || s.committed.contains_key(&id);
    let told_to_abort = prepared.intersection(&was_sent(Kind::Abort));
    let can_commit = if is_known { told_to_abort } else { told_to_abort.intersection(&was_sent(Kind::Commit)) };
    note("can commit, but an abort was sent to", can_commit);
    if id >= s.next {
        note("has an ID that the coordinator will use again, although it was already sent to", was_sent(Kind::Prepare));
    }

    for resource in offenders.iter() {
        picture.process(resource + 1).highlight_if(true);
    }
    offenders
}

fn resources(set: BitSet) -> String {
    listed("resource", &mut set.iter())
}
