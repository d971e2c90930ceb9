//! The picture of a state: leases as clients and servers see them, and the grants that the resource has served.

use super::{FOREVER, LeaseLock, Phase, State};
use proofmark_model_parts::words::{listed, time_left};
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &LeaseLock, s: &State) -> Picture {
    let mut picture = Picture::default();
    if m.holders(s).count() > 1 {
        let holders = listed("Client", &mut m.holders(s));
        picture.note(&format_args!("{holders} hold the lock at once, each with a lease that is valid by its clock."));
        for c in m.holders(s) {
            picture.process(c).highlight_if(true);
        }
    }

    draw_resource(m, s, &mut picture);
    for c in 0..m.clients {
        draw_client(m, s, c, &mut picture);
    }
    for i in 0..m.servers {
        draw_server(m, s, i, &mut picture);
    }
    picture
}

fn draw_client(m: &LeaseLock, s: &State, c: usize, picture: &mut Picture) {
    let client = s.clients[c];
    let process = picture.process(c);
    match client.phase {
        Phase::Idle => process.role(&"idle"),
        Phase::Waiting => process.role(&"waiting"),
        Phase::Holding => process.role(&"holding"),
        Phase::PausedToWrite => process.role(&"paused before a write"),
        Phase::PausedToRead => process.role(&"paused before a read"),
        Phase::Crashed => process.down(true),
    };

    let Some(number) = s.request(c) else { return };
    let request = s.requests[number];
    process.value("lease", &time_left(client.left));
    if m.servers > 1 {
        process.value("granted by", &listed("server", &mut request.granted.iter()));
    }
    if request.sequencer > 0 {
        process.value("sequencer", &request.sequencer);
    }

    if client.phase.is_paused() && client.left == 0 {
        process.highlight_if(true);
        picture.note(&format_args!("Client {c} is paused, and does not know that its lease has expired."));
    } else if !m.has_its_keys(s, c) {
        process.highlight_if(true);
        picture.note(&format_args!("Client {c} counts on its lease, but no majority of the servers has its key."));
    }
}

fn draw_server(m: &LeaseLock, s: &State, i: usize, picture: &mut Picture) {
    let server = picture.process(m.clients + i).down(s.down.contains(i));
    let Some(c) = s.owner(i) else {
        server.role(&"free");
        return;
    };

    server.role(&"locked").value("held by", &format_args!("client {c}"));
    match s.keys[i].left {
        FOREVER => server.value("lease", &"never expires"),
        ticks => server.value("lease", &time_left(ticks)),
    };

    if s.keys[i].left == FOREVER && s.clients[c].phase == Phase::Crashed {
        server.highlight_if(true);
        picture.note(&format_args!("Client {c} has crashed, and its key at server {i} never expires."));
    }
}

fn draw_resource(m: &LeaseLock, s: &State, picture: &mut Picture) {
    let last = usize::from(s.resource.last);
    let newest = s.resource.served.iter().last().unwrap_or(0);
    let is_stale = last < newest;

    let resource = picture.process(m.clients + m.servers).highlight_if(is_stale);
    resource.value("served last", &if s.resource.served.is_empty() { "none".to_owned() } else { grant(s, last) });
    if m.sequencer {
        resource.value("greatest sequencer", &s.resource.greatest);
    }
    if is_stale {
        picture.note(&format_args!("The resource has served {} after {}.", grant(s, last), grant(s, newest)));
    }

    let row = picture.row(&"grants");
    for generation in 1..=usize::from(s.generations) {
        let cell = match holder(s, generation) {
            Some(c) => row.cell(&format_args!("client {c}")).colour(&c),
            None => row.cell(&"granted again"),
        };
        cell.index(generation);
        if generation == last {
            cell.mark(&"served last").highlight_if(is_stale);
        } else if s.resource.served.contains(generation) {
            cell.mark(&"served");
        }
    }

    for by in s.all_requests() {
        if !s.operates_by_grant(by) {
            picture.note(&format_args!("Client {} has sent an operation without a grant by a majority.", by.client));
            picture.process(by.client).highlight_if(true);
        }
    }
}

/// Returns the client of a generation. A request that was granted twice records only its later generation.
fn holder(s: &State, generation: usize) -> Option<usize> {
    s.all_requests().find(|by| usize::from(s.requests[by.request].generation) == generation).map(|by| by.client)
}

fn grant(s: &State, generation: usize) -> String {
    match holder(s, generation) {
        _ if generation == 0 => "a client without a grant".to_owned(),
        Some(c) => format!("client {c} (grant {generation})"),
        None => format!("grant {generation}"),
    }
}
