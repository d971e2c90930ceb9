//! Changes of members: rumours, suspicion and refutation (SWIM, section 4.2).

use super::{Bug, Change, Claim, Detector, Member, Outbox, Rumour, Status, Timer};
use proofmark_core::{NodeId, Time, Wait};

/// A suspicion of a member's current incarnation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Suspicion {
    since: Time,
    /// The nodes whose probes have failed, in the order in which that became known.
    ///
    /// Invariant: there is a first one, and at most `confirmations` others.
    accusers: Vec<NodeId>,
}

impl Suspicion {
    pub(super) fn check_invariants(&self, confirmations: usize) {
        assert!(!self.accusers.is_empty(), "a suspicion has no accuser");
        assert!(self.accusers.len() - 1 <= confirmations, "a suspicion has too many confirmations");
    }
}

impl Detector {
    /// Returns what the node says about a member. Of a removed one, it says that it is dead.
    pub(super) fn rumour(&self, about: NodeId) -> Option<Rumour> {
        let Member { incarnation, status } = self.member(about)?;
        let claim = match status {
            Status::Alive => Claim::Alive,
            Status::Suspect => Claim::Suspect(*self.suspicions.get(&about)?.accusers.last()?),
            Status::Dead | Status::Removed => Claim::Dead,
        };
        Some(Rumour { about, incarnation, claim })
    }

    /// Takes a rumour of another node, or the result of this node's own probe.
    pub(super) fn apply_rumour(&mut self, rumour: Rumour, out: &mut Outbox) {
        let said = Member { incarnation: rumour.incarnation, status: rumour.claim.status() };
        if rumour.about == self.id {
            return self.refute(said, out);
        }
        let held = self.members.get(&rumour.about).copied();
        let is_news = self.is_news(held, said);
        if is_news {
            self.set_member(rumour.about, said, out);
        }
        if let Claim::Suspect(accuser) = rumour.claim
            && (is_news || held == Some(said))
        {
            self.add_accuser(rumour.about, accuser, out);
        }
    }

    /// A later incarnation wins, and within one the worse status. Only *alive* can add a member.
    fn is_news(&self, held: Option<Member>, said: Member) -> bool {
        let Some(held) = held else { return said.status == Status::Alive };
        let change = (held.status, said.status);
        let mut is_news = said > held && !matches!(change, (Status::Removed, Status::Suspect | Status::Dead));
        mutate!(self.settings, SuspicionAdds if change == (Status::Removed, Status::Suspect) => is_news = true);
        mutate!(self.settings, OldDeathApplies if change == (Status::Alive, Status::Dead) => is_news = true);
        mutate!(self.settings, EqualAliveRefutes if super::bug::is_equal_refutation(held, said) => is_news = true);
        is_news
    }

    /// Refutes an accusation, or an incarnation from before a restart, with the incarnation after it.
    fn refute(&mut self, said: Member, out: &mut Outbox) {
        mutate!(self.settings, EarlierLifeIgnored if said.incarnation > self.incarnation => return);
        if said > (Member { incarnation: self.incarnation, status: Status::Alive }) {
            self.incarnation = said.incarnation.saturating_add(1);
            mutate!(self.settings, RefutesInPlace => self.incarnation = said.incarnation);
            self.slow_down(1);
            self.spread(self.id, out);
        }
    }

    /// Begins or confirms a suspicion. Each new accuser shortens it, and is news (Lifeguard, section IV.B).
    fn add_accuser(&mut self, node: NodeId, accuser: NodeId, out: &mut Outbox) {
        let begun = Suspicion { since: out.now, accusers: Vec::new() };
        let Suspicion { since, accusers } = self.suspicions.entry(node).or_insert(begun);
        if accusers.len() > self.settings.confirmations || accusers.contains(&accuser) {
            return;
        }
        let timeout = self.settings.suspicion_timeout(self.live.len() + 1, accusers.len());
        accusers.push(accuser);
        mutate!(self.settings, HeardSuspicionUntimed if accuser != self.id => return self.spread(node, out));
        out.arm(Timer::Suspicion(node), Wait::of(*since + timeout - out.now));
        self.spread(node, out);
    }

    pub(super) fn declare_dead(&mut self, node: NodeId, out: &mut Outbox) {
        let Some(&member) = self.members.get(&node) else { return };
        let mut is_suspect = member.status == Status::Suspect;
        mutate!(self.settings, TimerOutlivesSuspicion if member.status == Status::Alive => is_suspect = true);
        if is_suspect {
            self.set_member(node, Member { status: Status::Dead, ..member }, out);
        }
    }

    pub(super) fn remove(&mut self, node: NodeId, out: &mut Outbox) {
        let Some(&member) = self.members.get(&node).filter(|member| member.status == Status::Dead) else { return };
        self.set_member(node, Member { status: Status::Removed, ..member }, out);
        mutate!(self.settings, NoTombstone => self.members.remove(&node));
    }

    /// Changes a member. Its probe, its suspicion and its timers were about its old state, so they end.
    fn set_member(&mut self, node: NodeId, member: Member, out: &mut Outbox) {
        let status = member.status;
        let before = self.members.insert(node, member).map(|member| member.status);
        if self.probe.as_ref().is_some_and(|probe| probe.id().target == node) {
            self.end_probe(out);
        }
        let mut was_suspect = self.suspicions.remove(&node).is_some();
        mutate!(self.settings, TimerOutlivesSuspicion => was_suspect = false);
        if was_suspect {
            out.disarm(Timer::Suspicion(node));
        }
        let mut is_dead = status == Status::Dead;
        mutate!(self.settings, NeverRemoves => is_dead = false);
        if is_dead {
            out.arm(Timer::Removal(node), Wait::of(self.settings.removal));
        } else if before == Some(Status::Dead) {
            out.disarm(Timer::Removal(node));
        }
        match (before.is_some_and(Status::is_live), status.is_live()) {
            (false, true) => self.add_target(node, out.now),
            (true, false) => self.remove_target(node),
            _ => {}
        }
        if status == Status::Removed {
            self.news.remove(node);
        } else {
            self.spread(node, out);
        }
        if before != Some(status) {
            out.reply(Change { node, status });
        }
    }
}
