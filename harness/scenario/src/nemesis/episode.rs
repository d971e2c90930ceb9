//! Turns a shape into faults.
//!
//! The third and fourth faults mostly repeat the relation of the second to the first. So the shape "a restart, and then
//! one of another server" is a rolling restart, and "a restart, and one of the same server just after it" kills a
//! server again and again during its start.

use super::deck::Deck;
use super::shape::{Extent, LONG, Onset, Outage, Sequel, Shape, Victim};
use super::{Nemesis, end_of, one_of};
use crate::fault::ANY_STEP;
use crate::kind::Target;
use crate::odds::ClientSide;
use crate::{Fault, FaultKind, Rng, odds};

/// An episode that is being drawn.
struct Episode<'a> {
    nemesis: &'a Nemesis,
    rng: &'a mut Rng,
    shape: Shape,
    parts: Vec<Part>,
    /// The servers in the order in which they become victims.
    order: Vec<String>,
    /// The position of the latest single victim in `order`.
    turn: usize,
}

/// An outage. It is one fault, except that a ring needs several partitions.
struct Part {
    outage: Outage,
    victims: Vec<String>,
    faults: Vec<Fault>,
}

impl Nemesis {
    /// Returns the faults of an episode that starts at this time. They may lie beyond the duration.
    pub(super) fn episode(&self, deck: &Deck, shape: Shape, start_ms: u64, rng: &mut Rng) -> Vec<Fault> {
        let mut order = self.servers.clone();
        rng.shuffle(&mut order);
        let mut episode = Episode { nemesis: self, rng, shape, parts: Vec::new(), order, turn: 0 };
        episode.begin(start_ms);
        episode.follow(shape.then);
        for _ in 0..episode.further_faults() {
            let sequel = episode.further_sequel(deck);
            episode.follow(sequel);
        }
        if shape.then.onset == Onset::During {
            episode.enclose();
        }
        episode.hold();
        episode.parts.into_iter().flat_map(|part| part.faults).collect()
    }

    /// Returns the time for which a fault must last before the test can check progress under it, if it does that. The
    /// run extends the fault if the system has then stalled.
    pub(super) fn hold_ms(&self) -> Option<u64> {
        self.abilities.progress_ms.filter(|_| self.servers.len() > 2).map(|_| self.timeout_ms.saturating_mul(3))
    }
}

impl Episode<'_> {
    fn begin(&mut self, start_ms: u64) {
        let Shape { first, extent, then } = self.shape;
        let Nemesis { timeout_ms, duration_ms, .. } = *self.nemesis;
        let must_last = matches!(then.onset, Onset::During | Onset::AtEnd);
        let length_ms = match (extent, first) {
            (Extent::Long, _) => (LONG * timeout_ms + self.rng.below(LONG * timeout_ms))
                .min((duration_ms / 3 * 2).max(LONG * timeout_ms)),
            (Extent::All, _) => self.short(),
            (_, Outage::Restart) if !must_last && self.restarts_at_once() => self.short(),
            // Only a part of the cluster notices, and its reaction may take several rounds.
            (_, Outage::PartialPartition) => (self.long() + timeout_ms).max(self.nemesis.hold_ms().unwrap_or(0)),
            _ => self.long(),
        };
        let victims = if extent == Extent::All { self.order.clone() } else { vec![self.order[0].clone()] };
        self.add(first, victims, start_ms, length_ms, must_last);
        self.latest_fault().when_serving = self.nemesis.abilities.runs_processes;
        let odds = if extent == Extent::Long { odds::LEADER_IN_LONG_OUTAGE } else { odds::LEADER_IN_SHORT_OUTAGE };
        let hits_leader = self.rng.chance(odds);
        if extent != Extent::All {
            self.name_leader(usize::from(!hits_leader));
        }
    }

    fn follow(&mut self, Sequel { outage, victim, onset }: Sequel) {
        let timeout_ms = self.nemesis.timeout_ms;
        let previous = self.parts.last().expect("an episode has a first fault");
        let (earlier_start_ms, earlier_end_ms) = (previous.faults[0].start_ms, previous.faults[0].end_ms);
        let earlier_length_ms = earlier_end_ms - earlier_start_ms;
        let follows_start = previous.outage == Outage::Restart;
        let victims = match victim {
            // Any server may remember the requests.
            Victim::Same if (previous.outage, outage) == (Outage::LostAnswers, Outage::Restart) => {
                self.nemesis.victims(self.rng).unwrap_or_default()
            }
            Victim::Same => previous.victims.clone(),
            Victim::Rest => self.nemesis.servers_except(&previous.victims),
            Victim::Another => {
                self.turn = (self.turn + 1) % self.order.len();
                vec![self.order[self.turn].clone()]
            }
        };
        let waits_for_step = self.nemesis.abilities.sees_steps
            && outage.takes_out()
            && victims.len() == 1
            && matches!(onset, Onset::During | Onset::JustAfter)
            && self.rng.chance(odds::WAIT_FOR_STEP);
        let start_ms = match onset {
            Onset::During if waits_for_step => earlier_start_ms + 1,
            Onset::JustAfter if waits_for_step => earlier_end_ms,
            Onset::During => earlier_start_ms + 1 + self.rng.below(earlier_length_ms),
            Onset::AtEnd => earlier_end_ms - (1 + self.rng.below(timeout_ms / 16)).min(earlier_length_ms / 2),
            // A start has several stages, and ends only when the server answers again.
            Onset::JustAfter if follows_start && self.rng.chance(odds::LATE_IN_START) => {
                earlier_end_ms + self.rng.below(timeout_ms).max(1)
            }
            Onset::JustAfter => earlier_end_ms + self.short(),
            Onset::AfterTimeout => earlier_end_ms + timeout_ms + self.rng.below(timeout_ms / 2),
        };
        let is_short = match outage {
            _ if onset == Onset::AtEnd => false,
            Outage::Restart => victims.len() > 1 || self.restarts_at_once(),
            Outage::Isolation | Outage::Pause => self.rng.chance(odds::SHORT_SEQUEL),
            _ => false,
        };
        let length_ms = if is_short { self.short() } else { self.long() };
        self.add(outage, victims, start_ms, length_ms, onset == Onset::AtEnd);
        if onset == Onset::AfterTimeout && self.shape.then.onset != Onset::During {
            self.latest_fault().when_serving = self.nemesis.abilities.runs_processes;
        }
        if waits_for_step {
            ANY_STEP.clone_into(&mut self.latest_fault().step);
        } else if victim == Victim::Another && self.rng.chance(odds::LEADER_AS_NEXT_VICTIM) {
            self.name_leader(self.turn);
        }
    }

    /// Draws the number of faults after the second.
    fn further_faults(&mut self) -> usize {
        // The check of progress follows the last fault, and further faults would mend what the second has left.
        if self.nemesis.hold_ms().is_some() && self.rng.chance(odds::TWO_FAULTS_BEFORE_PROGRESS) {
            return 0;
        }
        if is_rolling(self.shape) && self.rng.chance(odds::WHOLE_ROLL) {
            return self.order.len().clamp(2, 4) - 2;
        }
        self.rng.choose(odds::FURTHER_FAULTS)
    }

    /// Draws the relation of a third or fourth fault to the one before it.
    fn further_sequel(&mut self, deck: &Deck) -> Sequel {
        let shape = self.shape;
        let Some(previous) = self.parts.last() else { return shape.then };
        let extent = if previous.victims.len() > 1 { Extent::All } else { Extent::One };
        let fits = |it: &Shape| (it.first, it.extent) == (previous.outage, extent) && it.then.onset != Onset::During;
        let sequels: Vec<_> = deck.shapes().filter(fits).map(|it| it.then).collect();
        let repeats = is_rolling(shape) || self.rng.chance(odds::REPEATED_RELATION);
        if repeats && sequels.contains(&shape.then) {
            return shape.then;
        }
        let again = Sequel { outage: previous.outage, victim: Victim::Same, onset: Onset::JustAfter };
        self.rng.pick(&sequels).copied().unwrap_or(again)
    }

    /// Extends the first fault beyond the others.
    fn enclose(&mut self) {
        let after_ms = 1 + self.rng.below(self.nemesis.timeout_ms);
        let Some((first, others)) = self.parts.split_first_mut() else { return };
        let end_ms = others.iter().map(|part| end_of(&part.faults)).max().unwrap_or(0) + after_ms;
        first.extend_to(end_ms);
    }

    /// Keeps the last fault in place for the check of progress, if it leaves a majority.
    fn hold(&mut self) {
        let Some(mut hold_ms) = self.nemesis.hold_ms() else { return };
        // Some systems stall only after a while.
        if self.rng.chance(odds::LONG_HOLD) {
            hold_ms += self.nemesis.abilities.progress_ms.unwrap_or(0);
        }
        self.parts.sort_by_key(|part| end_of(&part.faults));
        let Some((last, others)) = self.parts.split_last_mut() else { return };
        if last.victims.len() > 1 || !(last.outage.takes_out() || last.outage == Outage::PartialPartition) {
            return;
        }
        let alone_ms = others.iter().map(|part| end_of(&part.faults)).fold(last.faults[0].start_ms, u64::max);
        last.extend_to(alone_ms + hold_ms);
        for fault in &mut last.faults {
            fault.hosts.retain(|name| self.nemesis.servers.contains(name));
            fault.peers.retain(|name| self.nemesis.servers.contains(name));
        }
    }

    fn add(&mut self, outage: Outage, mut victims: Vec<String>, start_ms: u64, length_ms: u64, must_last: bool) {
        let kind = self.kind(outage, must_last);
        let end_ms = start_ms + if kind.has_duration() { length_ms } else { 0 };
        let mut fault = Fault::new(kind, start_ms, end_ms);
        if kind.has_amount() {
            fault.amount_ms = self.nemesis.length(self.rng).min(self.nemesis.timeout_ms).max(1);
        }
        if kind.is_of_network() && victims.len() == self.order.len() {
            victims.truncate(1);
        }
        fault.hosts.clone_from(&victims);
        let faults = match outage {
            Outage::Isolation => vec![self.isolation(fault)],
            Outage::PartialPartition
                if self.order.len() > 3 && kind == FaultKind::Partition && self.rng.chance(odds::RING) =>
            {
                self.ring(&fault)
            }
            Outage::PartialPartition => vec![self.bridge(fault)],
            Outage::ClientPause => {
                vec![Fault { hosts: one_of(&self.nemesis.clients, self.rng).unwrap_or_default(), ..fault }]
            }
            Outage::Command => vec![self.command(fault)],
            Outage::LostAnswers => {
                vec![Fault { hosts: self.nemesis.servers.clone(), peers: self.nemesis.clients.clone(), ..fault }]
            }
            Outage::Disturbance if kind.is_of_network() => {
                // It covers all links of its victims, since the generator does not know which of them are in use.
                let peers = [self.nemesis.servers_except(&victims), self.nemesis.clients.clone()].concat();
                vec![Fault { peers, ..fault }]
            }
            Outage::Restart | Outage::Pause | Outage::Disturbance => vec![fault],
        };
        self.parts.push(Part { outage, victims, faults });
    }

    /// Draws a kind that causes an outage. It is severe more often than not.
    fn kind(&mut self, outage: Outage, must_last: bool) -> FaultKind {
        let mut kinds = self.nemesis.kinds_of(outage.group());
        let mut prefer = |is_preferred: fn(&FaultKind) -> bool| {
            if kinds.iter().any(is_preferred) {
                kinds.retain(is_preferred);
            }
        };
        if must_last {
            prefer(|kind| kind.has_duration());
        }
        if self.rng.chance(odds::SEVERE_KIND) {
            prefer(|kind| kind.traits().is_severe);
        }
        *self.rng.pick(&kinds).expect("a shape has only outages that some kind causes")
    }

    /// Cuts the hosts of a fault off from the other servers. Most often the clients reach both sides, since only they
    /// can see that the sides disagree.
    fn isolation(&mut self, mut fault: Fault) -> Fault {
        let clients = &self.nemesis.clients;
        fault.peers = self.nemesis.servers_except(&fault.hosts);
        // With all unfinished requests, the first victim of a handover comes back as different as it can be.
        let keeps_clients =
            self.parts.is_empty() && self.shape.is_handover() && self.rng.chance(odds::CLIENTS_STAY_IN_HANDOVER);
        match if keeps_clients { ClientSide::Victims } else { self.rng.choose(odds::CLIENT_SIDES) } {
            _ if fault.peers.is_empty() => {
                let first = self.rng.pick(clients);
                fault.peers.extend(
                    clients.iter().filter(|&it| Some(it) == first || self.rng.chance(odds::CLIENT_CUT_OFF)).cloned(),
                );
            }
            ClientSide::Victims => fault.hosts.extend_from_slice(clients),
            ClientSide::Others => fault.peers.extend_from_slice(clients),
            ClientSide::Either => {
                for client in clients {
                    if self.rng.chance(odds::CLIENT_WITH_VICTIMS) { &mut fault.hosts } else { &mut fault.peers }
                        .push(client.clone());
                }
            }
            ClientSide::Both => {}
        }
        self.in_either_direction(fault)
    }

    /// Cuts the hosts of a fault off from one other server, or from all but one.
    fn bridge(&mut self, mut fault: Fault) -> Fault {
        fault.hosts.truncate(1);
        fault.peers = self.nemesis.servers_except(&fault.hosts);
        self.rng.shuffle(&mut fault.peers);
        let count = if self.rng.chance(odds::SINGLE_CUT_LINK) { 1 } else { fault.peers.len() - 1 };
        fault.peers.truncate(count);
        self.in_either_direction(fault)
    }

    /// Lets each server reach only its nearest neighbours in a ring, and so a majority that differs from all others.
    fn ring(&self, fault: &Fault) -> Vec<Fault> {
        let mut ring = self.order.clone();
        ring.rotate_left(self.turn);
        let count = ring.len();
        let reach = (count / 2).div_ceil(2);
        let cut = |at: usize| {
            let is_far = |other: &usize| (other - at).min(count + at - other) > reach;
            let peers = (at + 1..count).filter(is_far).map(|other| ring[other].clone()).collect();
            Fault { hosts: vec![ring[at].clone()], peers, ..fault.clone() }
        };
        (0..count).map(cut).filter(|fault| !fault.peers.is_empty()).collect()
    }

    fn in_either_direction(&mut self, mut fault: Fault) -> Fault {
        if fault.kind.traits().target == Target::OneWayLinks && self.rng.chance(odds::REVERSED_DIRECTION) {
            std::mem::swap(&mut fault.hosts, &mut fault.peers);
        }
        fault
    }

    /// Makes a fault one of the user's commands, for the victim if the command can affect that.
    fn command(&mut self, mut fault: Fault) -> Fault {
        let Nemesis { commands, abilities, .. } = self.nemesis;
        let overlapping: Vec<_> = commands.iter().filter(|it| abilities.overlapping_commands.contains(&it.0)).collect();
        let (name, servers) = *self.rng.pick(&overlapping).expect("the commands that may overlap are commands");
        fault.hosts.retain(|host| servers.contains(host) && self.rng.chance(odds::COMMAND_ON_VICTIM));
        fault.hosts.truncate(1);
        if fault.hosts.is_empty() {
            fault.hosts = one_of(servers, self.rng).unwrap_or_default();
        }
        Fault { name: name.clone(), background: true, ..fault }
    }

    /// Lets the server at this position stand for the leader, from the latest outage on.
    fn name_leader(&mut self, position: usize) {
        if self.nemesis.abilities.knows_leader && self.order.len() > 1 {
            self.latest_fault().leader = self.order[position].clone();
        }
    }

    fn latest_fault(&mut self) -> &mut Fault {
        &mut self.parts.last_mut().expect("an episode has a first fault").faults[0]
    }

    /// Draws whether a server is back before a timeout has passed. Without the only server, little else happens.
    fn restarts_at_once(&mut self) -> bool {
        self.rng.chance(if self.order.len() == 1 { odds::QUICK_RESTART_OF_ONLY_SERVER } else { odds::QUICK_RESTART })
    }

    /// Draws a time between 1/128 and 1/2 of the timeout. Each doubling is equally likely.
    fn short(&mut self) -> u64 {
        let least = (self.nemesis.timeout_ms << self.rng.below(6)) / 128;
        (least + self.rng.below(least)).max(1)
    }

    /// Draws a time between 1.25 and 2.5 timeouts, after which the others have noticed a fault and acted on it.
    fn long(&mut self) -> u64 {
        let least = self.nemesis.timeout_ms * 5 / 4;
        (least + self.rng.below(least)).max(2)
    }
}

impl Part {
    fn extend_to(&mut self, end_ms: u64) {
        for fault in self.faults.iter_mut().filter(|fault| fault.kind.has_duration()) {
            fault.end_ms = fault.end_ms.max(end_ms);
        }
    }
}

/// Returns whether repeating the relation gives each server the same outage in turn.
fn is_rolling(Shape { first, extent, then }: Shape) -> bool {
    (then.outage, then.victim, extent) == (first, Victim::Another, Extent::One) && then.onset != Onset::During
}
