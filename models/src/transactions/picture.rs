//! The picture of a state: the locks, the coordinator's logs, and the phases of each transaction.

use super::properties::{
    abort_report_is_correct, commit_report_is_correct, has_aborted, holds_key_if_in_doubt, is_aborted, is_committed,
    is_refused, is_suspected, may_be_forgotten, voted_yes,
};
use super::scene::line;
use super::{Entry, Kind, Phase, Report, State, Transactions, node_of};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &Transactions, s: &State) -> Picture {
    let mut picture = Picture::default();
    for p in 0..m.participants {
        picture.process(p).down(s.down.contains(p)).value("key locked by", &numbered("transaction", s.locks.get(p)));
    }
    if m.coordinators > 1 {
        let mut leaders = (0..m.coordinators).filter(|&r| s.leads(r));
        picture.process(m.participants).value("reaches", &listed("coordinator", &mut leaders));
    }
    for r in 0..m.coordinators {
        draw_replica(m, s, r, &mut picture);
    }
    for t in 0..m.transactions {
        draw_report(m, s, t, &mut picture);
    }

    let offenders: Vec<_> = (0..m.transactions).map(|t| note_violations(m, s, t, &mut picture)).collect();
    let table = picture.table(&"transactions");
    table.column(&"coordinator");
    for p in 0..m.participants {
        table.column(&format_args!("participant {p}"));
    }
    for (t, offenders) in offenders.into_iter().enumerate() {
        let row = table.row(&format_args!("transaction {t}"));
        row.cell(&progress(s, t));
        for p in 0..m.participants {
            let phase = s.phase(t, p);
            let is_asked = s.has_begun(t) && m.participants_of(s, t).any(|part| part == p);
            let cell = row.cell(&if is_asked { phase.name() } else { "" }).highlight_if(offenders.contains(p));
            if phase != Phase::Working {
                cell.colour(&phase.name());
            }
        }
    }
    picture
}

fn draw_replica(m: &Transactions, s: &State, r: usize, picture: &mut Picture) {
    let is_down = s.down.contains(node_of(r));
    let replica = picture.process(line(m, node_of(r))).down(is_down);
    if s.leads(r) {
        let role = if s.reign.get(r) == m.last_reign(s) { "leader" } else { "deposed leader" };
        replica.role(&role).value("reign", &s.reign.get(r));
    } else if !is_down {
        replica.role(&"follower");
    }

    let log = picture.row(&format_args!("log of coordinator {r}"));
    for value in s.log[r].iter() {
        match Entry::of(value) {
            Entry::Commit(t) => log.cell(&format_args!("commit {t}")).colour(&"committed"),
            Entry::End(t) => log.cell(&format_args!("end {t}")),
            Entry::Lead(leader) => log.cell(&format_args!("coordinator {leader} leads")),
        };
    }
}

/// Draws the application's report about a transaction, and adds a note if the report is wrong.
fn draw_report(m: &Transactions, s: &State, t: usize, picture: &mut Picture) {
    let report = match s.report(t) {
        None => "no report",
        Some(Report::Committed) => "committed",
        Some(Report::Aborted) => "aborted",
        Some(Report::Unknown) => "unknown",
    };
    let is_false = !abort_report_is_correct(m, s, t) || !commit_report_is_correct(m, s, t);
    let application = picture.process(line(m, node_of(m.coordinators)));
    application.value(&format!("transaction {t}"), &report).highlight_if(is_false);

    if is_false {
        let truth = match (is_committed(m, s, t), s.report(t)) {
            (false, _) => "it has not committed",
            (true, Some(Report::Aborted)) => "it has committed",
            (true, _) => "a participant has aborted it",
        };
        picture.note(&format_args!("Transaction {t} was reported as {report}, but {truth}."));
    }
}

/// Returns the coordinator's progress in a transaction.
fn progress(s: &State, t: usize) -> &'static str {
    match (s.was_sent(t, Kind::Commit), s.was_sent(t, Kind::Abort)) {
        (true, true) => "commit and abort sent",
        (true, false) => "commit sent",
        (false, true) => "abort sent",
        _ if !s.has_begun(t) => "not begun",
        _ if s.is_one_phase(t) => "left to its participant",
        _ if s.open.contains(t) => "collects votes",
        _ => "no decision sent",
    }
}

/// Notes what is wrong with a transaction, and returns the participants that this concerns.
fn note_violations(m: &Transactions, s: &State, t: usize, picture: &mut Picture) -> Few {
    let is_involved = |p| m.participants_of(s, t).any(|part| part == p);
    if is_aborted(m, s, t) && !is_refused(m, s, t) && !is_suspected(s, t) {
        picture.note(&format_args!("Transaction {t} is aborted, although nobody has voted no or suspected a fault."));
    }

    let mut offenders = Few::NONE;
    let mut note = |start: &str, is_member: &dyn Fn(usize) -> bool| {
        let set: Few = (0..m.participants).filter(|&p| is_member(p)).collect();
        if !set.is_empty() {
            picture.note(&format_args!("{start} {}.", listed("participant", &mut set.iter())));
            offenders = offenders.union(set);
        }
    };

    if is_committed(m, s, t) {
        note(&format!("Transaction {t} is committed, but aborted at"), &|p| is_involved(p) && has_aborted(s, t, p));
        note(&format!("Transaction {t} is committed without a yes from"), &|p| is_involved(p) && !voted_yes(s, t, p));
    }
    note(&format!("Transaction {t} is prepared, but holds no lock at"), &|p| !holds_key_if_in_doubt(s, t, p));
    note(&format!("The commit of transaction {t} is forgotten, but missing at"), &|p| !may_be_forgotten(s, t, p));
    note(&format!("The writes of transaction {t} were applied twice at"), &|p| s.times_applied(t, p) > 1);

    let is_announced = s.was_sent(t, Kind::Commit) || s.was_sent(t, Kind::Abort);
    if m.coordinators == 1 && s.down.contains(node_of(0)) && !is_announced {
        let start = format!("The coordinator is down and has sent no decision on transaction {t}. That blocks");
        note(&start, &|p| s.phase(t, p) == Phase::Prepared);
    }

    for p in offenders.iter() {
        picture.process(p).highlight_if(true);
    }
    offenders
}
