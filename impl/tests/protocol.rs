//! The differences between Raft and Multi-Paxos, for tests that run on both.
#![allow(dead_code, reason = "two executables share this module, and each uses a part of it")]

use proofmark_core::{NodeId, Part};
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{Limits, ReplicatedLog};

pub(crate) trait Protocol<C: Part>: ReplicatedLog<C> {
    const NAME: &str;
    const ELECTION: Self::Timer;
    const HEARTBEAT: Self::Timer;
    /// The timer after which a follower grants pre-votes.
    const FORGET_LEADER: Self::Timer;
    const READS_AT_FOLLOWERS: bool;

    fn configure(id: NodeId, voters: Vec<NodeId>, limits: Limits) -> Self::Config;

    /// Lets a server become the leader while the others still follow one.
    fn skip_pre_vote(config: &mut Self::Config);

    /// Returns the index of the last entry that is no longer in memory.
    fn start(&self) -> u64;
}

impl<C: Part> Protocol<C> for Raft<C> {
    const NAME: &str = "raft";
    const ELECTION: raft::Timer = raft::Timer::Election;
    const HEARTBEAT: raft::Timer = raft::Timer::Heartbeat;
    const FORGET_LEADER: raft::Timer = raft::Timer::Silence;
    const READS_AT_FOLLOWERS: bool = true;

    fn configure(id: NodeId, voters: Vec<NodeId>, limits: Limits) -> raft::Config {
        let mut config = raft::Config::new(id, raft::Membership::new(voters, []));
        config.limits = limits;
        config
    }

    fn skip_pre_vote(config: &mut raft::Config) {
        (config.pre_vote, config.check_quorum) = (false, false);
    }

    fn start(&self) -> u64 {
        self.log().start()
    }
}

impl<C: Part> Protocol<C> for Paxos<C> {
    const NAME: &str = "paxos";
    const ELECTION: paxos::Timer = paxos::Timer::Election;
    const HEARTBEAT: paxos::Timer = paxos::Timer::Heartbeat;
    const FORGET_LEADER: paxos::Timer = paxos::Timer::Election;
    const READS_AT_FOLLOWERS: bool = false;

    fn configure(id: NodeId, voters: Vec<NodeId>, limits: Limits) -> paxos::Config {
        let mut config = paxos::Config::new(id, paxos::Members::new(voters, []));
        config.limits = limits;
        config
    }

    fn skip_pre_vote(config: &mut paxos::Config) {
        config.pre_vote = false;
    }

    fn start(&self) -> u64 {
        self.log().start()
    }
}
