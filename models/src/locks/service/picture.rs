//! The picture of a state: the holders and the queue, and each session's lease at its client and at the master.

use super::properties::{
    compatible, excludes, is_blocked_if_first, is_grant_accounted_for, is_lease_within_masters, same_generation,
};
use super::{LockService, Phase, Resource, Session, State};
use proofmark_model_parts::words::{listed, numbered, time_left};
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &LockService, s: &State) -> Picture {
    let mut picture = Picture::default();
    note_violations(m, s, &mut picture);
    for c in 0..m.clients {
        draw_client(m, s, c, &mut picture);
    }
    draw_masters(m, s, &mut picture);
    draw_lock(m, s, &mut picture);
    draw_sessions(m, s, &mut picture);

    if m.resource != Resource::None {
        let resource = picture.process(m.clients + 2).highlight_if(s.crossed);
        resource.value("newest served", &numbered("sequencer", s.seen_exclusive.max(s.seen_shared)));
    }
    picture
}

fn draw_client(m: &LockService, s: &State, c: usize, picture: &mut Picture) {
    let client = picture.process(c);
    match s.phase.get(c) {
        Phase::Fresh => client.role(&"no session"),
        Phase::Over => client.role(&"session lost"),
        Phase::Crashed => client.down(true),
        phase if m.lease == 0 => client.role(&phase.name()),
        phase if s.lease.get(c) == 0 => client.role(&phase.name()).value("lease", &"in jeopardy"),
        phase => client.role(&phase.name()).value("lease", &time_left(s.lease.get(c))),
    };
    if let Some(sequencer) = s.known.get(c)
        && m.attempts > 0
    {
        client.value("sequencer", &sequencer);
    }
    if let Some(other) = s.watched.get(c) {
        picture.arrow(c, other.into(), &"watches");
    }
}

fn draw_masters(m: &LockService, s: &State, picture: &mut Picture) {
    let master = picture.process(m.clients);
    master.value("lock held by", &listed("client", &mut s.cell.holders(m)));
    if m.failovers > 0 {
        master.value("term", &s.term);
    }
    if m.lock_delay {
        master.value("lock-delay", &if s.cell.delayed { "running" } else { "none" });
    }
    if m.stalled {
        master.value("master lease", &time_left(s.master_left));
    }
    if m.stalled && s.term > 0 {
        picture.process(m.clients + 1).value("master lease", &time_left(s.stalled_left));
    }
}

/// Draws the holders of the lock, and behind them its queue.
fn draw_lock(m: &LockService, s: &State, picture: &mut Picture) {
    let request = |c| format!("client {c} ({})", if s.cell.shared.contains(c) { "shared" } else { "exclusive" });
    let row = picture.row(&"lock");
    for c in s.cell.holders(m) {
        row.cell(&request(c)).colour(&c).mark(&"holds").highlight_if(!s.cell.is_compatible(m, c));
    }
    for c in s.cell.line.iter() {
        row.cell(&request(c)).mark(&"waits").highlight_if(!is_blocked_if_first(m, s, c));
    }
}

fn draw_sessions(m: &LockService, s: &State, picture: &mut Picture) {
    let row = picture.row(&"sessions at the master");
    for c in 0..m.clients {
        let status = match (s.cell.session.get(c), s.granted.get(c)) {
            (Session::Live, Some(ticks)) if m.lease > 0 => time_left(ticks),
            (Session::New, _) => "none".to_owned(),
            (session, _) => session.name().to_owned(),
        };
        row.cell(&format_args!("client {c}: {status}")).highlight_if(!is_lease_within_masters(s, c));
    }
}

fn note_violations(m: &LockService, s: &State, picture: &mut Picture) {
    if s.crossed {
        picture.note(&"The resource has served an earlier holder of the lock after a later one.");
    }
    if m.commands > 0 && m.replay(s.log) != s.cell {
        picture.note(&"The master's state is not the result of its log.").process(m.clients).highlight_if(true);
    }

    for d in 0..m.clients {
        for c in 0..d {
            let fault = if !excludes(s, c, d) {
                "both believe that they hold the lock"
            } else if !compatible(s, c, d) {
                "are granted the lock in conflicting modes"
            } else if !same_generation(s, c, d) {
                "share the lock with different sequencers"
            } else {
                continue;
            };
            picture.note(&format_args!("Clients {c} and {d} {fault}."));
            picture.process(c).highlight_if(true);
            picture.process(d).highlight_if(true);
        }
    }

    for c in 0..m.clients {
        let checks = [
            (is_lease_within_masters(s, c), "counts on a longer lease than the master does"),
            (is_grant_accounted_for(m, s, c), "is granted the lock, but has no session or will not learn of the grant"),
            (is_blocked_if_first(m, s, c), "is first in the queue and conflicts with no holder, but waits"),
        ];
        for (holds, fault) in checks {
            if !holds {
                picture.note(&format_args!("Client {c} {fault}.")).process(c).highlight_if(true);
            }
        }
    }
}
