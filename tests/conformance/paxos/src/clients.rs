//! The requests that clients make.

use super::{Server, runs};
use proofmark_core::NodeId;
use proofmark_protocols::paxos::{Request, Role};
use proofmark_vocabulary::Constants;

/// The constants that select requests.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clients {
    pub(super) commands: u8,
    pub(super) reads: u64,
    /// The number of parts of a snapshot.
    pub(super) parts: usize,
    pub(super) transfers: bool,
    pub(super) changes: bool,
}

impl Clients {
    pub(super) fn new(constants: &Constants) -> Self {
        Self {
            commands: constants.number("commands") as u8,
            reads: constants.number("reads") as u64,
            parts: constants.number("snapshots"),
            transfers: constants.is("transfers"),
            changes: constants.is("changes"),
        }
    }

    /// Returns each request for each server. Every fourth command comes in a batch with the two before it.
    pub(super) fn requests(self, servers: u16, slots: u64) -> Vec<(NodeId, Request<u8>)> {
        let ids = || (0..servers).map(NodeId);
        let propose =
            |last: u8| Request::Propose((if last.is_multiple_of(4) { last - 2 } else { last }..=last).collect());
        let mut requests: Vec<_> = (1..=self.commands).map(propose).collect();
        requests.extend((0..self.reads).map(|read| Request::Read(vec![read])));
        if self.parts > 0 {
            let compact = |index| Request::Compact { index, snapshot: runs::snapshot(index, self.parts).into() };
            requests.extend((1..=slots.min(MOST_SNAPSHOTS)).map(compact));
        }
        if self.transfers {
            requests.extend(ids().map(Request::Transfer));
        }
        if self.changes {
            // The first server stays as a learner, and the others leave.
            let voters = |mask: u8| ids().filter(|id| mask >> id.0 & 1 == 1).collect();
            requests.extend(
                (1..1 << servers)
                    .map(|mask| Request::SetMembers { voters: voters(mask), learners: [NodeId(0)].into() }),
            );
        }
        requests.iter().flat_map(|request| ids().map(|id| (id, request.clone()))).collect()
    }
}

/// Any server can be asked to trim. A leader can be asked for all else, but for no command or read that it has.
pub(super) fn accepts(server: &Server, request: &Request<u8>) -> bool {
    let log = server.log();
    match (request, server.role()) {
        (Request::Compact { index, .. }, _) => (log.start() + 1..=log.last()).contains(index),
        (Request::Read(reads), Role::Leader(leader)) => leader.reads().pending().all(|read| read < reads[0]),
        (Request::Propose(commands), Role::Leader(_)) => {
            log.after(0).iter().all(|vote| vote.value.command() != commands.last())
        }
        (_, role) => matches!(role, Role::Leader(_)),
    }
}

/// The last slot of a snapshot.
const MOST_SNAPSHOTS: u64 = 60;
