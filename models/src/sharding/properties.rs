//! Properties of sharding.

use super::refinement::ServesKeys;
use super::{ARCS, Action, Guard, NODES, Phase, Role, Sharding, State, picture, scene};
use proofmark_model_parts::{Few, drawn, guarded, kinds};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal, Value};

pub(super) const ONE_NODE_SERVES: &str = "at most one node serves a key";
pub(super) const ONE_VIEW_PER_NUMBER: &str = "one view per number";
pub(super) const WRITES_NEVER_LOST: &str = "an acknowledged write is never lost";
pub(super) const READS_MISS_NO_WRITE: &str = "a read misses no acknowledged write";
pub(super) const READS_ARE_DURABLE: &str = "a read returns only durable writes";
pub(super) const STALE_VIEW_REFUSED: &str = "a stale view is refused";
pub(super) const NO_WRITE_AFTER_LAST_COPY: &str = "no write lands between the last copy and the switch";
pub(super) const VIEWS_NEVER_DECREASE: &str = "view numbers never decrease";
pub(super) const NOT_TAKEN_BACK: &str = "a handed-off arc is not taken back in the same view";
pub(super) const CLEAN_UP_IS_SAFE: &str = "clean-up deletes no arc that is owned or in transit";
pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
pub(super) const HANDOFFS_END: &str = "every handoff ends";
pub(super) const ROUTERS_LEARN_VIEW: &str = "every router learns the newest view";
pub(super) const WRITES_ACKNOWLEDGED: &str = "every write is acknowledged";
pub(super) const HANDOFF_CAN_BE_ABORTED: &str = "a handoff to a dead receiver can be aborted";
pub(super) const RECEIVER_STOPS_WAITING: &str = "a receiver stops waiting for an aborted handoff";
pub(super) const HANDOFF_CAN_END: &str = "a handoff can end";
const CAN_HAND_OFF_DURING_READ: &str = "an arc can be handed off during a read";
const HANDOFFS_CAN_CHAIN: &str = "an arc's next handoff can begin before the last one has finished";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    HANDOFFS_END,
    ROUTERS_LEARN_VIEW,
    WRITES_ACKNOWLEDGED,
    HANDOFF_CAN_BE_ABORTED,
    RECEIVER_STOPS_WAITING,
    HANDOFF_CAN_END,
];

pub(super) fn of_states(m: &Sharding) -> Vec<Property<Sharding>> {
    let mut properties: Vec<Property<Sharding>> = vec![
        Property::always(ONE_NODE_SERVES, |m, s| (0..m.arcs).all(|arc| one_serves(m, s, arc))),
        Property::always(ONE_VIEW_PER_NUMBER, |_, s: &State| s.published.iter().all(|maps| maps.count_ones() <= 1)),
        Property::sometimes("can hand an arc off", |m, s| {
            m.roles(s).any(|(node, arc, role)| node != arc && role.serves())
        }),
    ];
    if m.writes > 0 {
        properties.push(Property::always(WRITES_NEVER_LOST, |m, s| (0..m.writes).all(|write| is_kept(m, s, write))));
        properties.push(Property::sometimes("can acknowledge a write while its arc is copied", written_while_copied));
        properties.push(Property::sometimes("can have a request on its way to an old owner", request_to_old_owner));
    }
    if m.reads > 0 {
        properties.push(Property::always(READS_MISS_NO_WRITE, |_, s: &State| !s.missed));
        properties.push(Property::sometimes(CAN_HAND_OFF_DURING_READ, |m: &Sharding, s: &State| {
            (0..m.arcs).any(|arc| s.read.lacks(arc) && m.roles(s).any(|role| is_later(s, arc, role)))
        }));
    }
    if m.arcs > 1 {
        properties.push(Property::sometimes("can overlap two handoffs", |m: &Sharding, s: &State| {
            (0..m.arcs).all(|arc| (0..m.nodes).any(|node| is_giving(s.roles[node][arc])))
        }));
    }
    if m.views > 2 {
        properties.push(Property::sometimes(HANDOFFS_CAN_CHAIN, handed_on));
        properties.push(Property::sometimes("can hand an arc back", |m: &Sharding, s: &State| {
            m.roles(s)
                .any(|(node, arc, role)| node == arc && role.phase == Phase::Serving && was_handed(m, s, arc, role))
        }));
        properties.push(Property::sometimes("can abort a handoff half way", |m: &Sharding, s: &State| {
            (0..m.nodes).any(|node| (0..m.arcs).any(|arc| is_left_over(m, s, node, arc)))
        }));
        properties.push(Property::sometimes("can learn that a handoff was aborted", |m: &Sharding, s: &State| {
            let learned = |view: usize, node: usize, arc: usize| {
                s.aborts[view] >> (arc * NODES + node) & 1 == 1 && s.roles[node][arc].is(Phase::Gone, view)
            };
            m.roles(s).any(|(node, arc, role)| learned(role.view.into(), node, arc))
        }));
    }
    if m.views > 2 && m.nodes > 2 {
        let name = "can hand an arc to a third node once a handoff was aborted";
        properties
            .push(Property::sometimes(name, |m: &Sharding, s: &State| m.roles(s).any(|of| goes_elsewhere(s, of))));
    }
    if m.crashes > 0 {
        properties.push(Property::sometimes(
            "can resume a handoff whose receiver has crashed half way",
            |m: &Sharding, s: &State| {
                m.roles(s).any(|(node, arc, role)| s.interrupted.contains(node * ARCS + arc) && role.serves())
            },
        ));
    }
    if m.clean_up {
        properties.push(Property::sometimes("can delete an arc after its handoff", |m: &Sharding, s: &State| {
            m.roles(s).any(|(_, _, role)| role.phase == Phase::Away && role.view > 0)
        }));
    }
    properties
}

pub(super) fn of_behaviours(m: &Sharding) -> Vec<Temporal<Sharding>> {
    let mut claims = vec![
        Temporal::step(VIEWS_NEVER_DECREASE, views_only_grow),
        Temporal::step(NOT_TAKEN_BACK, not_taken_back),
        Temporal::refinement("refines ownership", ServesKeys::new(m)),
        Temporal::leads_to(HANDOFFS_END, |m, s| !m.is_settled(s), Sharding::is_settled, m.handoff()),
        Temporal::leads_to(ROUTERS_LEARN_VIEW, |m, s| !m.all_know(s), Sharding::all_know, m.learning()),
        Temporal::always_can(HANDOFF_CAN_END, Sharding::is_settled, Some(Box::new(is_of_the_environment))),
    ];
    if m.writes > 0 {
        claims.push(Temporal::step(STALE_VIEW_REFUSED, stale_is_refused));
        claims.push(Temporal::step(NO_WRITE_AFTER_LAST_COPY, no_write_lands));
        let every = |m: &Sharding, s: &State| s.acknowledged.len() == m.writes;
        let fairness = [m.handoff(), m.learning(), m.writing()].into_iter().flatten().collect();
        claims.push(Temporal::leads_to(WRITES_ACKNOWLEDGED, move |m, s| !every(m, s), every, fairness));
    }
    if m.reads > 0 {
        claims.push(Temporal::step(READS_ARE_DURABLE, shows_what_is_durable));
    }
    if m.views > 2 {
        let giving_up = m.giving_up();
        claims.push(Temporal::leads_to(
            RECEIVER_STOPS_WAITING,
            Sharding::leaves_behind,
            |m, s| !m.leaves_behind(s),
            giving_up,
        ));
    }
    if m.crashes > 0 && m.views > 2 {
        claims.push(Temporal::leads_to(
            HANDOFF_CAN_BE_ABORTED,
            Sharding::waits_for_dead,
            |m, s| !m.waits_for_dead(s),
            m.aborting(),
        ));
    }
    if m.clean_up {
        claims.push(Temporal::step(CLEAN_UP_IS_SAFE, spares));
    }
    if m.crashes > 0 {
        claims.push(Temporal::step(CRASHED_TAKES_NO_STEPS, down_does_nothing));
    }
    claims
}

/// Returns whether at most one node serves the arc, in any view. A crashed node counts, since it will restart.
pub(super) fn one_serves(m: &Sharding, s: &State, arc: usize) -> bool {
    (0..m.nodes).filter(|&node| s.roles[node][arc].serves()).count() <= 1
}

/// Returns whether an acknowledged write is at the node that serves its key or, if none does, at the donor.
pub(super) fn is_kept(m: &Sharding, s: &State, write: usize) -> bool {
    !s.acknowledged.contains(write) || m.keeps(s, write)
}

pub(super) const fn is_giving(role: Role) -> bool {
    matches!(role.phase, Phase::Handing | Phase::Frozen | Phase::Switched)
}

/// Returns whether a key was copied while it was empty, and has had an acknowledged write since.
fn written_while_copied(m: &Sharding, s: &State) -> bool {
    m.roles(s).any(|(node, arc, role)| {
        let written = |key: usize| {
            let was_copied = s.receipts[usize::from(role.view)] >> (m.content(key, Few::NONE) * NODES) & 0xF != 0;
            was_copied && !s.data[node][key].intersection(s.acknowledged).is_empty()
        };
        role.phase == Phase::Handing && m.keys_of(arc).any(written)
    })
}

/// Returns whether an unacknowledged write was sent to a node that has handed its arc off.
fn request_to_old_owner(m: &Sharding, s: &State) -> bool {
    (0..m.writes).filter(|&write| !s.acknowledged.contains(write)).any(|write| {
        let arc = m.arc_of(write % m.keys);
        let asked = |view: usize, node: usize| s.requests[view] >> (write * NODES + node) & 1 == 1;
        let old = |node: usize| matches!(s.roles[node][arc].phase, Phase::Gone | Phase::Away);
        (0..m.views)
            .any(|view| (0..m.nodes).any(|node| asked(view, node) && s.roles[node][arc].version() > view && old(node)))
    })
}

/// Returns whether this role serves the arc at another node, and in a later view, than when the read began.
fn is_later(s: &State, arc: usize, (node, of, role): (usize, usize, Role)) -> bool {
    let began = s.read.versions[arc];
    of == arc && role.serves() && role.view > began && node != usize::from(s.read.holders[arc])
}

/// Returns whether the receiver of an unfinished handoff is handing the arc off again, in a later view.
fn handed_on(m: &Sharding, s: &State) -> bool {
    m.roles(s).any(|(_, arc, donor)| {
        let hands_on =
            |(_, other, role): (usize, usize, Role)| other == arc && is_giving(role) && role.view > donor.view;
        donor.phase == Phase::Switched && m.roles(s).any(hands_on)
    })
}

/// Returns whether some node has handed the arc off in the view of this role.
fn was_handed(m: &Sharding, s: &State, arc: usize, to: Role) -> bool {
    let gave = |role: Role| matches!(role.phase, Phase::Switched | Phase::Gone) && role.view == to.view;
    !s.has_aborted(to.view.into(), arc) && (0..m.nodes).any(|node| gave(s.roles[node][arc]))
}

/// Returns whether the node has installed the arc after a handoff to another node was aborted in the previous view.
fn goes_elsewhere(s: &State, (node, arc, role): (usize, usize, Role)) -> bool {
    let view = usize::from(role.view);
    let bit = 1 << (arc * NODES + node);
    role.phase == Phase::Serving
        && s.installed[view] & bit != 0
        && s.has_aborted(view - 1, arc)
        && s.aborts[view - 1] & bit == 0
}

/// Returns whether the node has an incomplete copy of the arc from an aborted handoff.
fn is_left_over(m: &Sharding, s: &State, node: usize, arc: usize) -> bool {
    let role = s.roles[node][arc];
    let is_over = |other: Role| other.serves() && other.version() >= role.view.into();
    let is_more = |other: usize, key: usize| s.data[other][key].len() > s.data[node][key].len();
    role.phase == Phase::Receiving
        && (0..m.nodes).any(|other| {
            is_over(s.roles[other][arc]) && (m.writes == 0 || m.keys_of(arc).any(|key| is_more(other, key)))
        })
}

/// A write or read that names a view is served only if the arc has not advanced to a later view.
fn stale_is_refused(m: &Sharding, before: &State, action: &Action, _: &State) -> bool {
    let (arc, view) = match *action {
        Action::Serve(_, view, write) => (m.arc_of(write % m.keys), view),
        Action::ReadArc(arc) => (arc, usize::from(before.read.view)),
        _ => return true,
    };
    let is_later = |role: Role| role.phase != Phase::Receiving && role.version() > view;
    !(0..m.nodes).any(|node| is_later(before.roles[node][arc]))
}

/// The value that a read returns survives a crash of the node that serves it.
fn shows_what_is_durable(m: &Sharding, before: &State, action: &Action, _: &State) -> bool {
    let Action::ReadArc(arc) = *action else { return true };
    let (node, _) = m.reads_at(before, arc);
    m.keys_of(arc).all(|key| m.shown(before, node, key).iter().all(|write| before.disk[node][key].contains(write)))
}

/// A donor's data of an arc does not change once it refuses writes.
fn no_write_lands(m: &Sharding, before: &State, _: &Action, after: &State) -> bool {
    let closed = |role: Role| matches!(role.phase, Phase::Frozen | Phase::Switched);
    let same = |node: usize, arc: usize| m.keys_of(arc).all(|key| before.data[node][key] == after.data[node][key]);
    before.data == after.data
        || m.roles(before).all(|(node, arc, role)| !(closed(role) && closed(after.roles[node][arc])) || same(node, arc))
}

/// View numbers never decrease at the configuration service, at a router, or in a node's record of an arc.
fn views_only_grow(m: &Sharding, before: &State, _: &Action, after: &State) -> bool {
    let kept = before.published.iter().zip(&after.published).all(|(maps, later)| maps & later == *maps);
    let routers = before.routers.iter().zip(&after.routers).all(|(view, later)| view <= later);
    let records = || m.roles(before).all(|(node, arc, role)| role.version() <= after.roles[node][arc].version());
    kept && routers && (before.roles == after.roles || records())
}

/// A node that has handed an arc off gets a role for it again only in a later view.
fn not_taken_back(m: &Sharding, before: &State, _: &Action, after: &State) -> bool {
    let gave = |role: Role| matches!(role.phase, Phase::Switched | Phase::Gone | Phase::Away);
    before.roles == after.roles
        || m.roles(before).filter(|(.., role)| gave(*role)).all(|(node, arc, role)| {
            let later = after.roles[node][arc];
            gave(later) || later.view > role.view
        })
}

/// Deleted data is neither served here nor in transit to here, and has reached its new owner.
fn spares(m: &Sharding, before: &State, action: &Action, after: &State) -> bool {
    let Action::CleanUp(node, arc) = *action else { return true };
    let role = before.roles[node][arc];
    let arrived = |other: Role| other.phase != Phase::Receiving && other.version() >= role.view.into();
    let has_arrived = || (0..m.nodes).any(|other| other != node && arrived(before.roles[other][arc]));
    before.data == after.data || matches!(role.phase, Phase::Switched | Phase::Gone) && has_arrived()
}

/// A running process acts or crashes; a crashed one only restarts.
fn down_does_nothing(_: &Sharding, before: &State, action: &Action, _: &State) -> bool {
    action.node().is_none_or(|node| before.down.contains(node) == matches!(action, Action::Restart(_)))
}

/// Returns whether the action is a fault, a new view or a client's request.
fn is_of_the_environment(action: &Action) -> bool {
    matches!(action, Action::Publish(..) | Action::Crash(_) | Action::BeginRead(_) | Action::Send(..))
}

impl Action {
    /// Returns the node that takes the action, if any.
    pub(super) const fn node(self) -> Option<usize> {
        match self {
            Action::Serve(node, ..)
            | Action::Advance(node, _)
            | Action::Copy(node, _)
            | Action::Receive(node, ..)
            | Action::Count(node, ..)
            | Action::Freeze(node, _)
            | Action::Switch(node, _)
            | Action::Install(node, ..)
            | Action::Finish(node, _)
            | Action::Abort(node, _)
            | Action::GiveUp(node, ..)
            | Action::CleanUp(node, _)
            | Action::Sync(node)
            | Action::Crash(node)
            | Action::Restart(node) => Some(node),
            _ => None,
        }
    }
}

impl Sharding {
    /// Returns each node's recorded role for each arc.
    fn roles(&self, s: &State) -> impl Iterator<Item = (usize, usize, Role)> {
        let (nodes, arcs, roles) = (self.nodes, self.arcs, s.roles);
        (0..nodes).flat_map(move |node| (0..arcs).map(move |arc| (node, arc, roles[node][arc])))
    }

    /// Returns whether the arc's owner in the newest view serves it, and no donor is waiting.
    pub(super) fn is_settled_arc(&self, s: &State, arc: usize) -> bool {
        let latest = s.latest();
        s.roles[s.owner(latest, arc)][arc].is(Phase::Serving, latest)
            && (0..self.nodes).all(|node| !is_giving(s.roles[node][arc]))
    }

    /// Returns whether a running donor is still in the view of a handoff to a crashed receiver, although there is a
    /// later view and it has not sent the switch.
    pub(super) fn waits_for_dead_arc(&self, s: &State, arc: usize) -> bool {
        (0..self.nodes).any(|node| {
            let role = s.roles[node][arc];
            let view = usize::from(role.view);
            let has_aborted = role.phase == Phase::Serving && s.has_aborted(view, arc);
            (has_aborted || matches!(role.phase, Phase::Handing | Phase::Frozen))
                && !s.down.contains(node)
                && s.down.contains(s.owner(view, arc))
                && view < s.latest()
        })
    }

    fn waits_for_dead(&self, s: &State) -> bool {
        (0..self.arcs).any(|arc| self.waits_for_dead_arc(s, arc))
    }

    /// Returns whether a receiver still waits for a handoff that has been aborted or superseded.
    pub(super) fn leaves_behind_arc(&self, s: &State, arc: usize) -> bool {
        let has_gone_on = |other: Role, view: usize| {
            let has = other.serves() || other.phase == Phase::Frozen;
            has && other.version() == view || other.phase != Phase::Receiving && other.version() > view
        };
        (0..self.nodes).map(|node| s.roles[node][arc]).any(|role| {
            role.phase == Phase::Receiving
                && (0..self.nodes).any(|other| has_gone_on(s.roles[other][arc], role.view.into()))
        })
    }

    fn leaves_behind(&self, s: &State) -> bool {
        (0..self.arcs).any(|arc| self.leaves_behind_arc(s, arc))
    }

    fn is_settled(&self, s: &State) -> bool {
        (0..self.arcs).all(|arc| self.is_settled_arc(s, arc))
    }

    fn all_know(&self, s: &State) -> bool {
        s.routers[..self.routers].iter().all(|view| usize::from(*view) == s.latest())
    }

    /// Returns the fairness that ends a handoff: each node takes its steps for each arc, messages arrive, and crashed
    /// nodes restart. Crashes are finitely many, so weak fairness will do.
    fn handoff(&self) -> Vec<Fairness<Self>> {
        let mut classes = Vec::new();
        for node in 0..self.nodes {
            if !self.synchronous {
                classes.push(Fairness::weak(format!("Sync({node})"), move |a| *a == Action::Sync(node)));
            }
            if self.crashes > 0 {
                classes.push(Fairness::weak(format!("Restart({node})"), move |a| *a == Action::Restart(node)));
            }
            for arc in 0..self.arcs {
                for (name, action) in [
                    ("Advance", Action::Advance(node, arc)),
                    ("Freeze", Action::Freeze(node, arc)),
                    ("Switch", Action::Switch(node, arc)),
                    ("Finish", Action::Finish(node, arc)),
                ] {
                    classes.push(Fairness::weak(format!("{name}({node}, {arc})"), move |a| *a == action));
                }
                let installs = move |a: &Action| matches!(*a, Action::Install(n, _, of) if n == node && of == arc);
                classes.push(Fairness::weak(format!("Install({node}, {arc})"), installs));
            }
            for key in 0..self.keys {
                let copies = move |a: &Action| *a == Action::Copy(node, key);
                classes.push(Fairness::weak(format!("Copy({node}, {key})"), copies));
                let about = self.contents(key);
                let receives = move |a: &Action| matches!(*a, Action::Receive(n, _, c) if n == node && about(c));
                classes.push(Fairness::weak(format!("Receive({node}, {key})"), receives));
                let about = self.contents(key);
                let counts = move |a: &Action| matches!(*a, Action::Count(n, _, c) if n == node && about(c));
                classes.push(Fairness::weak(format!("Count({node}, {key})"), counts));
            }
        }
        classes
    }

    /// Returns the fairness under which each donor aborts the handoffs that it can, and advances. Crashed nodes need
    /// not restart.
    fn aborting(&self) -> Vec<Fairness<Self>> {
        let each = (0..self.nodes).flat_map(|node| (0..self.arcs).map(move |arc| (node, arc)));
        each.flat_map(|(node, arc)| {
            let owed = [("Abort", Action::Abort(node, arc)), ("Advance", Action::Advance(node, arc))];
            owed.map(|(name, action)| Fairness::weak(format!("{name}({node}, {arc})"), move |a| *a == action))
        })
        .collect()
    }

    /// Returns the fairness under which each receiver learns of an abort, and crashed nodes restart.
    fn giving_up(&self) -> Vec<Fairness<Self>> {
        let mut classes = Vec::new();
        for node in 0..self.nodes {
            if self.crashes > 0 {
                classes.push(Fairness::weak(format!("Restart({node})"), move |a| *a == Action::Restart(node)));
            }
            for arc in 0..self.arcs {
                let gives_up = move |a: &Action| matches!(*a, Action::GiveUp(n, _, of) if n == node && of == arc);
                classes.push(Fairness::weak(format!("GiveUp({node}, {arc})"), gives_up));
            }
        }
        classes
    }

    /// Returns the predicate that selects the contents of a key.
    fn contents(&self, key: usize) -> impl Fn(usize) -> bool + Send + Sync + use<> {
        let m = self.clone();
        move |content| m.of_content(content).0 == key
    }

    /// Returns the fairness under which each router learns of newer views.
    fn learning(&self) -> Vec<Fairness<Self>> {
        let learns = |router| move |a: &Action| matches!(*a, Action::Learn(r, _) if r == router);
        (0..self.routers).map(|router| Fairness::weak(format!("Learn({router})"), learns(router))).collect()
    }

    /// Returns the fairness under which a router sends each write, and its owner serves it.
    fn writing(&self) -> Vec<Fairness<Self>> {
        let mut classes = Vec::new();
        for write in 0..self.writes {
            classes.push(Fairness::weak(format!("Send({write})"), move |a| *a == Action::Send(0, write)));
            for node in 0..self.nodes {
                let serves = move |a: &Action| matches!(*a, Action::Serve(n, _, w) if n == node && w == write);
                classes.push(Fairness::weak(format!("Serve({node}, {write})"), serves));
            }
        }
        classes
    }
}

impl Describe for Sharding {
    kinds! {
        Action:
        Publish, Learn, Send, Serve, Advance, Copy, Receive, Count, Freeze, Switch, Install, Finish, Abort, GiveUp,
        CleanUp, Sync, Crash, Restart, BeginRead, ReadArc, AbandonRead,
    }

    fn action_in_words(&self, action: &Action) -> String {
        scene::words(self, *action)
    }

    fn value(&self, s: &State) -> Value {
        scene::value(self, s)
    }

    fn switched_off(&self) -> Vec<&'static str> {
        scene::switched_off(self)
    }

    guarded!();
    drawn!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        of_behaviours(self)
    }
}
