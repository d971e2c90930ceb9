//! Sharding: ranges of keys (*arcs*) are handed off between nodes while clients use them. One authority numbers the
//! views, as in Adya et al., *Slicer: Auto-Sharding for Datacenter Applications* (OSDI 2016). The handoff follows the
//! manual of `MongoDB`, *Sharded Cluster Balancer*, "Chunk Migration Procedure". The *donor* copies the keys to the
//! *receiver* while writes continue, and copies a key again if it is written. Then it *freezes* the arc, which refuses
//! writes, copies the remaining keys, and durably *switches* the ownership.
//!
//! The configuration service is modelled by its specification, an append-only sequence of views. Each arc passes
//! through every view in order, so a handoff has the number of its view, one donor and one receiver. A request names
//! its router's view, and is refused unless the arc is in that view.
//!
//! Until the switch, a donor may abort a handoff that a later view supersedes, for example if the receiver does not
//! respond. It persists the abort and notifies the receiver. The arc then follows the later view: it stays, moves to a
//! third node, or moves to the same receiver again.
//!
//! The model omits the skipping of obsolete views, which only reaches the same result sooner; the replicas of an arc,
//! since a node stands for a replicated group; and the ring, since placement is a pure function outside the protocol.
//! An action writes and sends atomically: a crash between the two is equivalent to a lost message.
//!
//! Sent messages stay in a set, so any message may be lost, delayed, duplicated or reordered. The model refines
//! [`ownership`](proofmark_model_problems::ownership).

mod bounds;
mod catalogue;
mod handoff;
mod mutants;
mod picture;
mod properties;
mod reads;
mod refinement;
mod role;
mod scene;

pub use mutants::Bug;
pub use reads::Read;
pub use role::{Phase, Role};

use proofmark_model_parts::{Few, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Sharding {
    /// Number of nodes, at most [`NODES`].
    pub nodes: usize,
    /// Number of arcs, at most [`ARCS`]. In the first view, node `a` owns arc `a`.
    pub arcs: usize,
    /// Total number of keys in all arcs, at most [`KEYS`]. Key `k` belongs to arc `k` modulo the number of arcs.
    pub keys: usize,
    /// Maximum number of views, at most [`VIEWS`].
    pub views: usize,
    /// Number of routers, at most [`ROUTERS`].
    pub routers: usize,
    /// Number of clients' writes, at most [`WRITES`]. Write `w` writes key `w` modulo the number of keys.
    pub writes: usize,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// Whether a node's writes and received copies are durable at once, or only after a sync.
    pub synchronous: bool,
    /// Maximum number of reads, over all keys.
    pub reads: u8,
    /// Whether nodes delete arcs that they have handed off.
    pub clean_up: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Maximum number of nodes.
pub const NODES: usize = 4;
/// Maximum number of arcs.
pub const ARCS: usize = 2;
/// Maximum number of keys.
pub const KEYS: usize = 4;
/// Maximum number of views.
pub const VIEWS: usize = 4;
/// Maximum number of routers.
pub const ROUTERS: usize = 2;
/// Maximum number of writes.
pub const WRITES: usize = 3;

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// For each view number, a bit set of the maps that were published under it. A map holds each arc's owner in two
    /// bits.
    pub published: [u16; VIEWS],
    /// The newest view that each router knows.
    pub routers: [u8; ROUTERS],
    /// Each node's recorded role for each arc.
    pub roles: [[Role; ARCS]; NODES],
    /// The writes that each node has of each key.
    pub data: [[Few; KEYS]; NODES],
    /// The durable part of `data`.
    pub disk: [[Few; KEYS]; NODES],
    /// For each donor, the keys whose latest version the receiver has acknowledged. A crash clears them.
    pub counted: [Few; NODES],
    /// Requests, by the view that they name: bit `w * NODES + n` for write `w` to node `n`.
    pub requests: [u16; VIEWS],
    /// Copies, by the view of the handoff: bit [`Sharding::content`]` * NODES + n` to node `n`.
    pub copies: [u32; VIEWS],
    /// Receipts of copies, in the same layout, from node `n`.
    pub receipts: [u32; VIEWS],
    /// Switches, by view: bit `a * NODES + n` for arc `a` to node `n`.
    pub switches: [u8; VIEWS],
    /// Confirmations of switches, in the same layout, from node `n`.
    pub installed: [u8; VIEWS],
    /// Aborts of handoffs, by view, in the same layout, to node `n`.
    pub aborts: [u8; VIEWS],
    /// The writes that were acknowledged.
    pub acknowledged: Few,
    /// The nodes that have crashed and not restarted.
    pub down: Few,
    /// Number of crashes so far.
    pub crashed: u8,
    /// Nodes that have crashed while receiving an arc, as `n * ARCS + a`: a history variable.
    pub interrupted: Few,
    /// Number of reads that have begun.
    pub begun: u8,
    /// The read in progress.
    pub read: Read,
    /// Whether a read has missed an acknowledged write: a history variable.
    pub missed: bool,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The configuration service publishes a map under a number.
    Publish(usize, usize),
    /// A router learns of a view.
    Learn(usize, usize),
    /// A router sends a write to the owner in its view.
    Send(usize, usize),
    /// A node applies a write that names a view, and acknowledges it.
    Serve(usize, usize, usize),
    /// The owner of an arc advances to the next view: it keeps the arc, or begins to hand it off.
    Advance(usize, usize),
    /// A donor copies a key to the receiver.
    Copy(usize, usize),
    /// A receiver stores a copy with this view and content.
    Receive(usize, usize, usize),
    /// A node's writes in memory become durable.
    Sync(usize),
    /// A donor counts the receipt of a copy.
    Count(usize, usize, usize),
    /// A donor refuses writes from now on.
    Freeze(usize, usize),
    /// A donor transfers the arc to the receiver.
    Switch(usize, usize),
    /// A receiver begins to serve an arc, in a view.
    Install(usize, usize, usize),
    /// A donor learns that the receiver serves the arc.
    Finish(usize, usize),
    /// A donor aborts a handoff before the switch, and keeps the arc in that view.
    Abort(usize, usize),
    /// A receiver learns that the handoff in a view was aborted.
    GiveUp(usize, usize, usize),
    /// A node deletes its data of an arc.
    CleanUp(usize, usize),
    /// A node crashes, and loses its volatile state.
    Crash(usize),
    /// A node starts again from its disk.
    Restart(usize),
    /// A router begins to read all keys.
    BeginRead(usize),
    /// The owner in the router's view serves the read of an arc.
    ReadArc(usize),
    /// A router abandons a read.
    AbandonRead,
}

guards! {
    Sharding, Never:
    /// The view number is the next unused one.
    NextNumber = "next-number",
    /// The view is newer than the one that the router knows.
    NewerView = "newer-view",
    /// The node serves the arc, or has frozen it for a handoff.
    HasArc = "has-arc",
    /// The donor has not frozen the arc.
    WritesOpen = "writes-open",
    /// The request names the view that the arc is in.
    SameView = "same-view",
    /// The receiver has not had the arc in this view or a later one.
    Expected = "expected",
    /// The copy is not older than the receiver's data.
    NewerCopy = "newer-copy",
    /// The receipt belongs to the current handoff.
    SameHandoff = "same-handoff",
    /// The key has not been written since it was copied.
    CurrentCopy = "current-copy",
    /// The receiver has acknowledged the latest version of every key.
    AllCounted = "all-counted",
    /// The donor has sent the switch.
    SwitchSent = "switch-sent",
    /// The node is receiving the arc in this view.
    Receiving = "receiving",
    /// The receiver has confirmed the switch.
    InstalledSaid = "installed-said",
    /// A later view supersedes the handoff.
    Superseded = "superseded",
    /// The donor has sent the abort.
    AbortSent = "abort-sent",
    /// The node does not serve the arc.
    NotOwned = "not-owned",
    /// The node is neither receiving the arc nor waiting for the confirmation of its switch.
    NotOnItsWay = "not-on-its-way",
    /// A process that acts or crashes is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
    /// The read names the view that the arc is in.
    ReadsSameView = "reads-same-view",
    /// The node has had the arc since the read's snapshot.
    HeldAtSnapshot = "held-at-snapshot",
}

impl Sharding {
    /// Publishes a view by compare-and-set, so that no number is used twice or skipped.
    fn publish(&self, s: &State, number: usize, map: usize) -> Result<State, Guard> {
        let is_free = number == s.latest() + 1 || self.bug == Some(Bug::NumberTaken);
        self.require(is_free, Guard::NextNumber)?;
        let mut after = *s;
        after.published[number] |= 1 << map;
        Ok(after)
    }

    /// A router may learn a stale view, since it asks any replica of the configuration.
    fn learn(&self, s: &State, router: usize, view: usize) -> Result<State, Guard> {
        let is_ignored = self.bug == Some(Bug::RouterLearnsOnce) && s.routers[router] > 0;
        self.require(view > s.routers[router].into() && !is_ignored, Guard::NewerView)?;
        let mut after = *s;
        after.routers[router] = view as u8;
        Ok(after)
    }

    /// Sends a write. There is no guard, since a router may retry at any time.
    fn send(&self, s: &State, router: usize, write: usize) -> State {
        let view = usize::from(s.routers[router]);
        let mut after = *s;
        after.requests[view] |= 1 << (write * NODES + s.owner(view, self.arc_of(write % self.keys)));
        after
    }

    /// Applies a write, and acknowledges it once it is durable. With an asynchronous disk, this action is taken again
    /// after the sync. A write during a handoff makes the key's copy obsolete.
    fn serve(&self, s: &State, node: usize, view: usize, write: usize) -> Result<State, Guard> {
        let key = write % self.keys;
        let role = s.roles[node][self.arc_of(key)];
        self.require_up(s, node)?;
        self.require(role.serves() || role.phase == Phase::Frozen, Guard::HasArc)?;
        self.require(role.phase != Phase::Frozen, Guard::WritesOpen)?;
        self.require(role.version() == view, Guard::SameView)?;
        let mut after = *s;
        after.data[node][key] = s.data[node][key].with(write);
        self.write_down(&mut after, node, key);
        if after.disk[node][key].contains(write) || self.bug == Some(Bug::AcknowledgesBeforeSync) {
            after.acknowledged = s.acknowledged.with(write);
        }
        let is_logged = role.phase == Phase::Handing && self.bug != Some(Bug::WritesUnlogged);
        if is_logged && after.data[node][key] != s.data[node][key] {
            after.counted[node] = s.counted[node].without(key);
        }
        Ok(after)
    }

    fn sync(&self, s: &State, node: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        let mut after = *s;
        after.disk[node] = s.data[node];
        Ok(after)
    }

    /// A crash loses the counted receipts, the start of a handoff, the freeze, and all unsynced writes. The rest of a
    /// node's record of an arc is durable.
    fn crash(&self, s: &State, node: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        let mut after = State { down: s.down.with(node), crashed: s.crashed + 1, ..*s };
        after.counted[node] = Few::NONE;
        after.data[node] = s.disk[node];
        for arc in 0..self.arcs {
            let role = s.roles[node][arc];
            let was_installed = s.installed[usize::from(role.view)] >> (arc * NODES + node) & 1 == 1;
            let kept = match role.phase {
                Phase::Serving if was_installed && self.bug == Some(Bug::NewOwnerForgets) => {
                    after.roles[node][arc].phase = Phase::Receiving;
                    continue;
                }
                Phase::Serving => role.view,
                Phase::Handing | Phase::Frozen => role.view - 1,
                Phase::Switched if self.bug == Some(Bug::SwitchInMemory) => role.view - 1,
                Phase::Receiving => {
                    after.interrupted = after.interrupted.with(node * ARCS + arc);
                    continue;
                }
                _ => continue,
            };
            let forgets = self.bug == Some(Bug::AbortInMemory) && s.has_aborted(kept.into(), arc);
            after.roles[node][arc] = Role::new(Phase::Serving, kept - u8::from(forgets));
        }
        Ok(after)
    }

    fn restart(&self, s: &State, node: usize) -> Result<State, Guard> {
        self.require(s.down.contains(node), Guard::Down)?;
        let mut after = State { down: s.down.without(node), ..*s };
        if self.bug == Some(Bug::OldOwnerReturns) {
            // The old and the new owner have the same view number, and the lower node ID wins.
            let returns = |&arc: &usize| {
                let role = s.roles[node][arc];
                role.phase == Phase::Gone && node < s.owner(role.view.into(), arc)
            };
            for arc in (0..self.arcs).filter(returns) {
                after.roles[node][arc].phase = Phase::Serving;
            }
        }
        Ok(after)
    }

    #[inline]
    fn require_up(&self, s: &State, node: usize) -> Result<(), Guard> {
        self.require(!s.down.contains(node), Guard::Up)
    }

    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Publish(number, map) => self.publish(s, number, map),
            Action::Learn(router, view) => self.learn(s, router, view),
            Action::Send(router, write) => Ok(self.send(s, router, write)),
            Action::Serve(node, view, write) => self.serve(s, node, view, write),
            Action::Advance(node, arc) => self.advance(s, node, arc),
            Action::Copy(node, key) => self.copy(s, node, key),
            Action::Receive(node, view, content) => self.receive(s, node, view, content),
            Action::Sync(node) => self.sync(s, node),
            Action::Count(node, view, content) => self.count(s, node, view, content),
            Action::Freeze(node, arc) => self.freeze(s, node, arc),
            Action::Switch(node, arc) => self.switch(s, node, arc),
            Action::Install(node, view, arc) => self.install(s, node, view, arc),
            Action::Finish(node, arc) => self.finish(s, node, arc),
            Action::Abort(node, arc) => self.abort(s, node, arc),
            Action::GiveUp(node, view, arc) => self.give_up(s, node, view, arc),
            Action::CleanUp(node, arc) => self.clean_up(s, node, arc),
            Action::Crash(node) => self.crash(s, node),
            Action::Restart(node) => self.restart(s, node),
            Action::BeginRead(router) => Ok(self.begin_read(s, router)),
            Action::ReadArc(arc) => self.read_arc(s, arc),
            Action::AbandonRead => Ok(State { read: Read::default(), ..*s }),
        }
    }

    #[inline]
    fn write_down(&self, s: &mut State, node: usize, key: usize) {
        if self.synchronous {
            s.disk[node][key] = s.data[node][key];
        }
    }

    /// The arc of a key.
    #[inline]
    pub const fn arc_of(&self, key: usize) -> usize {
        key % self.arcs
    }

    /// The keys of an arc.
    pub(crate) fn keys_of(&self, arc: usize) -> impl Iterator<Item = usize> + use<> {
        (arc..self.keys).step_by(self.arcs)
    }

    /// The writes of a key.
    fn writes_of(&self, key: usize) -> impl Iterator<Item = usize> + use<> {
        (key..self.writes).step_by(self.keys)
    }

    /// Returns the number, below eight, of a possible copy of a key: each key has one for each subset of its writes.
    pub fn content(&self, key: usize, writes: Few) -> usize {
        let before: usize = (0..key).map(|other| 1 << self.writes_of(other).count()).sum();
        let bits = self.writes_of(key).enumerate().filter(|(_, write)| writes.contains(*write));
        before + bits.map(|(bit, _)| 1 << bit).sum::<usize>()
    }

    /// Returns the key and the writes of a copy: the inverse of [`Self::content`].
    pub fn of_content(&self, content: usize) -> (usize, Few) {
        let (mut key, mut rest) = (0, content);
        while key + 1 < self.keys && rest >= 1 << self.writes_of(key).count() {
            rest -= 1 << self.writes_of(key).count();
            key += 1;
        }
        let has = |(bit, _): &(usize, usize)| rest >> bit & 1 == 1;
        (key, self.writes_of(key).enumerate().filter(has).map(|(_, write)| write).collect())
    }

    /// Returns the subjects of the messages in `mask` that are addressed to the node, or come from it.
    fn about(mask: u32, node: usize) -> impl Iterator<Item = usize> {
        (0..u32::BITS as usize / NODES).filter(move |number| mask >> (number * NODES + node) & 1 == 1)
    }

    fn environment(&self, s: &State, actions: &mut Vec<Action>) {
        let latest = s.latest();
        let maps = || (0..self.nodes.pow(self.arcs as u32)).map(|number| self.map_of(number));
        let is_new = |map: &usize| s.published[latest] & 1 << map == 0;
        // After the last view, its number is offered again. That tests the compare-and-set where no later view depends
        // on it.
        let number = (latest + 1).min(self.views - 1);
        actions.extend(maps().filter(is_new).map(|map| Action::Publish(number, map)));
        for router in 0..self.routers {
            actions.extend((0..=latest).map(|view| Action::Learn(router, view)));
            actions.extend((0..self.writes).map(|write| Action::Send(router, write)));
            if s.begun < self.reads && !s.read.is_under_way() {
                actions.push(Action::BeginRead(router));
            }
        }
        if s.read.is_under_way() {
            actions.extend((0..self.arcs).filter(|&arc| s.read.lacks(arc)).map(Action::ReadArc));
            actions.push(Action::AbandonRead);
        }
        for node in 0..self.nodes {
            if !self.synchronous {
                actions.push(Action::Sync(node));
            }
            if s.crashed < self.crashes {
                actions.push(Action::Crash(node));
            }
            if self.crashes > 0 {
                actions.push(Action::Restart(node));
            }
        }
    }

    /// Returns the map with this number, whose digits in base `nodes` are the owners.
    fn map_of(&self, mut number: usize) -> usize {
        let mut map = 0;
        for arc in 0..self.arcs {
            map |= (number % self.nodes) << (2 * arc);
            number /= self.nodes;
        }
        map
    }

    /// Lists a node's own candidate actions for an arc.
    fn of_arc(&self, s: &State, node: usize, arc: usize, actions: &mut Vec<Action>) {
        let role = s.roles[node][arc];
        match role.phase {
            Phase::Serving if usize::from(role.view) < s.latest() => actions.push(Action::Advance(node, arc)),
            Phase::Handing => {
                actions.extend([Action::Freeze(node, arc), Action::Abort(node, arc)]);
                actions.extend(self.keys_of(arc).map(|key| Action::Copy(node, key)));
            }
            Phase::Frozen => {
                actions.push(Action::Switch(node, arc));
                actions.extend(self.keys_of(arc).map(|key| Action::Copy(node, key)));
                if self.bug != Some(Bug::FrozenForGood) {
                    actions.push(Action::Abort(node, arc));
                }
            }
            Phase::Switched => actions.push(Action::Finish(node, arc)),
            _ => {}
        }
        if self.clean_up && role.phase != Phase::Away {
            actions.push(Action::CleanUp(node, arc));
        }
    }

    /// Lists a node's candidate actions on messages.
    fn of_messages(&self, s: &State, node: usize, actions: &mut Vec<Action>) {
        for view in 0..=s.latest() {
            let requests = Self::about(s.requests[view].into(), node);
            actions.extend(requests.map(|write| Action::Serve(node, view, write)));
            let copies = Self::about(s.copies[view], node);
            actions.extend(copies.map(|content| Action::Receive(node, view, content)));
            for arc in (0..self.arcs).filter(|&arc| view > 0 && s.owner(view, arc) == node) {
                actions.push(Action::Install(node, view, arc));
                // A handoff can be aborted only if there is a later view.
                if view < s.latest() {
                    actions.push(Action::GiveUp(node, view, arc));
                }
            }
            for content in (0..8).filter(|content| s.receipts[view] >> (content * NODES) & 0xF != 0) {
                let role = s.roles[node][self.arc_of(self.of_content(content).0)];
                if matches!(role.phase, Phase::Handing | Phase::Frozen) && usize::from(role.view) >= view {
                    actions.push(Action::Count(node, view, content));
                }
            }
        }
    }
}

impl State {
    /// The number of the newest view.
    #[inline]
    pub fn latest(&self) -> usize {
        self.published.iter().rposition(|maps| *maps != 0).unwrap_or(0)
    }

    /// Returns the owner of an arc in a view. If two maps have that number, the one with the higher node IDs wins.
    #[inline]
    pub fn owner(&self, view: usize, arc: usize) -> usize {
        let maps = self.published.get(view).copied().unwrap_or_default();
        let map = 15 - maps.leading_zeros().min(15) as usize;
        map >> (2 * arc) & 3
    }

    /// Whether the handoff in that view was aborted.
    fn has_aborted(&self, view: usize, arc: usize) -> bool {
        self.aborts[view] >> (arc * NODES) & 0xF != 0
    }

    #[inline]
    fn with_role(&self, node: usize, arc: usize, phase: Phase, view: u8) -> Self {
        let mut after = *self;
        after.roles[node][arc] = Role::new(phase, view);
        after
    }
}

impl Model for Sharding {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut initial = State::default();
        let mut map = 0;
        for (arc, roles) in initial.roles[..self.arcs].iter_mut().enumerate() {
            map |= arc << (2 * arc);
            roles[arc].phase = Phase::Serving;
        }
        initial.published[0] = 1 << map;
        vec![initial]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        self.environment(s, actions);
        for node in 0..self.nodes {
            (0..self.arcs).for_each(|arc| self.of_arc(s, node, arc, actions));
            self.of_messages(s, node, actions);
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<Sharding>()
}
