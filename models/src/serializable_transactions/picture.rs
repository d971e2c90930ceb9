//! The picture of a state: the value and the locks of each shard, and what each request has read and written.

use super::properties::{answer, has_deadlock, has_serial_order, is_atomic, logged};
use super::{MOST_SHARDS, Outcome, Request, SerializableTransactions as Model, Shard, State};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::Process;

pub(super) fn of(m: &Model, s: &State) -> Picture {
    let mut picture = Picture::default();
    for (i, shard) in s.shards.iter().enumerate() {
        draw_shard(shard, picture.process(i));
    }
    let waiting = m.requests.iter().filter(|request| answer(s, request).is_none());
    picture.process(m.shards).value("wait for", &listed("request", &mut waiting.map(|request| request.id.into())));

    let is_serializable = has_serial_order(m, s, Few::NONE, [0; MOST_SHARDS]);
    if !is_serializable {
        picture.note(&"No serial order of the requests, consistent with real time, explains the answers and values.");
    }
    if has_deadlock(s) {
        picture.note(&"Deadlock: attempts wait for each other's locks in a cycle.");
        for (i, shard) in s.shards.iter().enumerate() {
            picture.process(i).highlight_if(!shard.prepared.is_empty());
        }
    }
    let are_wrong: Vec<_> = (0..m.requests.len()).map(|position| note_request(m, s, position, &mut picture)).collect();

    let table = picture.table(&"requests");
    table.column(&"began after").column(&"logged").column(&"written at").column(&"answer");
    for (position, request) in m.requests.iter().enumerate() {
        let is_wrong = are_wrong[position];
        let row = table.row(&format_args!("request {}", request.id));
        if s.begun.contains(position) {
            let earlier = s.history.follows[position].iter();
            row.cell(&listed("request", &mut earlier.map(|other| m.requests[other].id.into())));
        } else {
            row.cell(&"not begun");
        }

        row.cell(&logged(s, request).map_or("nothing", decision)).highlight_if(is_wrong);
        row.cell(&listed("shard", &mut s.history.written[position].iter())).highlight_if(is_wrong);
        let answers: Vec<_> = s.network.answers(request.id).map(|outcome| in_words(request, outcome)).collect();
        row.cell(&answers.join("; ")).highlight_if(is_wrong || !is_serializable && !answers.is_empty());
    }
    picture
}

fn draw_shard(shard: &Shard, process: &mut Process) {
    let role = if shard.coordinators.is_empty() { "participant" } else { "coordinator" };
    process.role(&role).value("value", &shard.value).value("epoch", &shard.epoch);
    for (id, work) in &shard.prepared {
        process.value(&format!("lock of {id}"), work);
    }
    for attempt in shard.coordinators.iter().flat_map(|coordinator| &coordinator.attempts) {
        process.value(&attempt.id.to_string(), &format_args!("runs request {}", attempt.request.id));
    }
}

/// Notes what is wrong with a request, and returns whether anything is.
fn note_request(m: &Model, s: &State, position: usize, picture: &mut Picture) -> bool {
    let request = &m.requests[position];
    let fault = if s.history.repeated.contains(position) {
        "has written twice at one shard"
    } else if !is_atomic(m, s, position) {
        "is not atomic: its writes and locks do not match its logged outcome"
    } else if request.writes() && s.network.answers(request.id).any(|said| logged(s, request) != Some(said)) {
        "got an answer that is not its logged outcome"
    } else {
        return false;
    };
    picture.note(&format_args!("Request {} {fault}.", request.id));
    true
}

fn decision(outcome: Outcome) -> &'static str {
    if outcome == Outcome::Aborted { "abort" } else { "commit" }
}

/// Returns an answer as `read 0 at shard 0, 2 at shard 1`, or `aborted`.
fn in_words(request: &Request, outcome: Outcome) -> String {
    let Outcome::Committed(_, values) = outcome else { return "aborted".to_owned() };
    let reads: Vec<_> = request.participants.iter().map(|i| format!("{} at shard {i}", values[i])).collect();
    format!("read {}", reads.join(", "))
}
