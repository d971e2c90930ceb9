//! Extensions for clients: the forwarding of commands to proposers, and reads that take no slot of the log.

use super::{Bug, Guard, Paxos, Phase, Read, State};
use proofmark_model_parts::{Few, mutate};

impl Paxos {
    /// A submitted command arrives at a proposer.
    pub(super) fn forward(&self, s: &State, c: u8, p: usize) -> Result<State, Guard> {
        self.require(s.submitted.contains(c.into()), Guard::Submitted)?;
        self.require_up(s, p)?;

        let mut next = *s;
        next.arrived[p] = s.arrived[p].with(c.into());
        Ok(next)
    }

    /// A leader begins a read. The read waits for all slots that the leader has proposed or has yet to adopt, since
    /// another replica may already have applied them and answered a client.
    pub(super) fn begin_read(&self, s: &State, p: usize) -> Result<State, Guard> {
        self.require_up(s, p)?;
        let proposer = s.proposers[p];
        self.require(proposer.phase == Phase::Leading, Guard::Leading)?;

        let b = proposer.ballot;
        let end_of_proposals = proposer.proposed.iter().max().map_or(0, |slot| slot + 1);
        let mut needs = end_of_proposals.max(self.end_of_reports(s, b)).max(self.first_slot(s, b)) as u8;
        mutate!(self, ReadsPastInProgress => needs = s.replicas[p].learned.len() as u8);

        // To be linearizable, the answer must include every slot that some replica has applied by now.
        let due = s.replicas.iter().map(|replica| replica.history.len()).max().unwrap_or_default() as u8;
        Ok(State { read: Some(Read { server: p as u8, ballot: b, needs, due, confirmed: Few::default() }), ..*s })
    }

    /// An acceptor confirms that it has promised no higher ballot than the leader's.
    pub(super) fn confirm(&self, s: &State, read: Read, a: usize) -> Result<State, Guard> {
        self.require_up(s, a)?;
        self.require_disk(s, a)?;
        self.require(s.memory[a].promised() <= Some(read.ballot), Guard::StillFollows)?;

        Ok(State { read: Some(Read { confirmed: read.confirmed.with(a), ..read }), ..*s })
    }

    /// The leader answers the read. An accept quorum intersects every prepare quorum, so its confirmations show that no
    /// higher ballot had a leader when the read began.
    pub(super) fn serve_read(&self, s: &State, read: Read) -> Result<State, Guard> {
        let applied = s.replicas[usize::from(read.server)].applied;
        self.require(read.confirmed.len() >= self.accept_quorum, Guard::QuorumConfirmed)?;
        self.require(applied >= read.needs, Guard::InProgressApplied)?;

        Ok(State { read: None, stale: s.stale || applied < read.due, ..*s })
    }
}
