//! The picture of a state: the ring with the server of each arc, the handoffs, and each node's data.

use super::properties::{is_giving, is_kept, one_serves};
use super::scene::{CONFIGURATION, ROUTERS, line};
use super::{Phase, Sharding, State};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::Picture;

pub(super) fn of(m: &Sharding, s: &State) -> Picture {
    let mut picture = Picture::default();
    let configuration = picture.process(CONFIGURATION).value("view", &s.latest());
    for arc in 0..m.arcs {
        configuration.value(&format!("owner of arc {arc}"), &format_args!("node {}", s.owner(s.latest(), arc)));
    }

    let routers = picture.process(ROUTERS);
    for (router, view) in s.routers[..m.routers].iter().enumerate() {
        routers.value(&format!("router {router}"), &format_args!("view {view}"));
    }
    if m.writes > 0 {
        routers.value("acknowledged", &listed("write", &mut s.acknowledged.iter()));
        draw_data(m, s, &mut picture);
    }

    for node in 0..m.nodes {
        draw_node(m, s, node, &mut picture);
    }
    draw_ring(m, s, &mut picture);
    note_violations(m, s, &mut picture);
    picture
}

fn draw_node(m: &Sharding, s: &State, node: usize, picture: &mut Picture) {
    for arc in 0..m.arcs {
        let role = s.roles[node][arc];
        let status = match role.phase {
            Phase::Away => "none".to_owned(),
            Phase::Handing => format!("handing off, view {}", role.view),
            phase => format!("{}, view {}", phase.name(), role.view),
        };
        let process = picture.process(line(node)).down(s.down.contains(node));
        process.value(&format!("arc {arc}"), &status).highlight_if(role.serves() && !one_serves(m, s, arc));

        let receiver = s.owner(role.view.into(), arc);
        if is_giving(role) && receiver != node {
            picture.arrow(line(node), line(receiver), &format_args!("hands off arc {arc}"));
        }
    }
}

fn draw_ring(m: &Sharding, s: &State, picture: &mut Picture) {
    let ring = picture.ring(&"ring");
    for arc in 0..m.arcs {
        let nodes = serving(m, s, arc);
        let Some(first) = nodes.iter().next() else {
            ring.cell(&format_args!("arc {arc}: not served"));
            continue;
        };
        let cell = ring.cell(&format_args!("arc {arc}: {}", listed("node", &mut nodes.iter())));
        cell.colour(&first).highlight_if(!one_serves(m, s, arc));
    }
}

fn draw_data(m: &Sharding, s: &State, picture: &mut Picture) {
    let table = picture.table(&"data");
    for key in 0..m.keys {
        table.column(&format_args!("key {key} (arc {})", m.arc_of(key)));
    }

    for node in 0..m.nodes {
        let row = table.row(&format_args!("node {node}"));
        for key in 0..m.keys {
            let writes = s.data[node][key];
            let cell = row.cell(&listed("write", &mut writes.iter()));
            if m.holders(s, m.arc_of(key)).contains(node) {
                let has_lost = m.writes_of(key).any(|write| !is_kept(m, s, write) && !writes.contains(write));
                cell.colour(&node).highlight_if(has_lost);
            }
            if writes != s.disk[node][key] {
                cell.mark(&"not synced");
            }
        }
    }
}

fn note_violations(m: &Sharding, s: &State, picture: &mut Picture) {
    for arc in 0..m.arcs {
        if !one_serves(m, s, arc) {
            picture.note(&format_args!("{} serve arc {arc} at once.", listed("Node", &mut serving(m, s, arc).iter())));
        }
    }

    for write in (0..m.writes).filter(|&write| !is_kept(m, s, write)) {
        let key = write % m.keys;
        let arc = m.arc_of(key);
        if let Some(node) = m.holders(s, arc).iter().find(|&node| !s.data[node][key].contains(write)) {
            picture.note(&format_args!("Write {write} was acknowledged, but node {node} has arc {arc} without it."));
            picture.process(line(node)).highlight_if(true);
        } else {
            picture.note(&format_args!("Write {write} was acknowledged, but no node has arc {arc}."));
        }
    }

    for (view, maps) in s.published.iter().enumerate() {
        if maps.count_ones() > 1 {
            picture.note(&format_args!("Different views were published under the number {view}."));
            picture.process(CONFIGURATION).highlight_if(true);
        }
    }
    if s.missed {
        picture.note(&"A read has missed an acknowledged write.").process(ROUTERS).highlight_if(true);
    }
}

fn serving(m: &Sharding, s: &State, arc: usize) -> Few {
    (0..m.nodes).filter(|&node| s.roles[node][arc].serves()).collect()
}
