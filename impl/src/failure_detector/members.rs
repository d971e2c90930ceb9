//! Changes of members: rumours, suspicion and refutation (SWIM, section 4.2).

use super::{Bug, Change, Claim, Detector, Member, Outbox, Rumour, Status, Timer};
use proofmark_core::{NodeId, Time, Wait};

/// A suspicion of a member's current incarnation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Suspicion {
    since: Time,
    /// The nodes whose probes have failed, in the order in which that became known.
    accusers: Vec<NodeId>,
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
    pub(super) fn hear(&mut self, rumour: Rumour, out: &mut Outbox) {
        let said = Member { incarnation: rumour.incarnation, status: rumour.claim.status() };
        if rumour.about == self.id {
            return self.refute(said, out);
        }
        let held = self.members.get(&rumour.about).copied();
        let is_news = self.is_news(held, said);
        if is_news {
            self.set(rumour.about, said, out);
        }
        if let Claim::Suspect(accuser) = rumour.claim
            && (is_news || held == Some(said))
        {
            self.add_accuser(rumour.about, accuser, out);
        }
    }

    /// A later incarnation wins, and within one the worse status. Only *alive* can add a member.
    fn is_news(&self, held: Option<Member>, said: Member) -> bool {
        let planted = self.settings.planted;
        let Some(held) = held else { return said.status == Status::Alive };
        match (held.status, said.status) {
            (Status::Suspect, Status::Alive) if planted.is(Bug::EqualAliveRefutes) => {
                said.incarnation >= held.incarnation
            }
            (Status::Removed, Status::Suspect) => planted.is(Bug::SuspicionAdds),
            (Status::Removed, Status::Dead) => false,
            (Status::Alive, Status::Dead) if planted.is(Bug::OldDeathApplies) => true,
            _ => said > held,
        }
    }

    /// Refutes an accusation, or an incarnation from before a restart, with the incarnation after it.
    fn refute(&mut self, said: Member, out: &mut Outbox) {
        let planted = self.settings.planted;
        let is_ignored = planted.is(Bug::EarlierLifeIgnored) && said.incarnation > self.incarnation;
        if said > (Member { incarnation: self.incarnation, status: Status::Alive }) && !is_ignored {
            self.incarnation = said.incarnation.saturating_add((!planted.is(Bug::RefutesInPlace)).into());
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
        if accuser == self.id || !self.settings.planted.is(Bug::HeardSuspicionUntimed) {
            out.arm(Timer::Suspicion(node), Wait::of(*since + timeout - out.now));
        }
        self.spread(node, out);
    }

    pub(super) fn declare_dead(&mut self, node: NodeId, out: &mut Outbox) {
        let Some(&member) = self.members.get(&node) else { return };
        let is_stale = self.settings.planted.is(Bug::TimerOutlivesSuspicion) && member.status == Status::Alive;
        if member.status == Status::Suspect || is_stale {
            self.set(node, Member { status: Status::Dead, ..member }, out);
        }
    }

    pub(super) fn remove(&mut self, node: NodeId, out: &mut Outbox) {
        let Some(&member) = self.members.get(&node).filter(|member| member.status == Status::Dead) else { return };
        self.set(node, Member { status: Status::Removed, ..member }, out);
        if self.settings.planted.is(Bug::NoTombstone) {
            self.members.remove(&node);
        }
    }

    /// Changes a member. Its probe, its suspicion and its timers were about its old state, so they end.
    fn set(&mut self, node: NodeId, member: Member, out: &mut Outbox) {
        let (planted, status) = (self.settings.planted, member.status);
        let before = self.members.insert(node, member).map(|member| member.status);
        if self.probe.as_ref().is_some_and(|probe| probe.id().target == node) {
            self.end_probe(out);
        }
        if self.suspicions.remove(&node).is_some() && !planted.is(Bug::TimerOutlivesSuspicion) {
            out.disarm(Timer::Suspicion(node));
        }
        if status == Status::Dead && !planted.is(Bug::NeverRemoves) {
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
