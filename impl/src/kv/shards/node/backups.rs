//! Connects the node's backups to its gateway, its control group and its peers.

use super::{Node, Reply};
use crate::kv::Request;
use crate::kv::shards::backup::Outputs;
use crate::kv::shards::bundle::{Item, Step};
use crate::kv::shards::{Answer, AttemptId};
use crate::replicated::Operation;
use proofmark_core::NodeId;

impl Node {
    /// Takes a leader's answer to a call. Once all shards are pinned, a backup needs the current data of the locks, so
    /// its operation continues as a linearizable read in the control group.
    pub(super) fn take_answer(&mut self, from: NodeId, id: u64, answer: Answer, step: &mut Step) {
        match answer {
            Answer::Pinned { attempt, nodes } if self.gateway.end(id) => {
                self.control.backups.insert(id, (attempt, nodes));
                step.for_control.push(Operation { id, command: Request::MemberList.into() });
            }
            answer => self.gateway.answer(from, id, answer, step),
        }
    }

    /// Takes the answer to that read.
    pub(super) fn begin_download(&mut self, pinned: (AttemptId, Vec<NodeId>), read: Reply, step: &mut Step) {
        let Reply::Done { id, .. } = read else { return step.reply(read) };
        self.backups.start(step.now, id, pinned, self.control.node.store().locks()).pass_on(step);
    }
}

impl Outputs {
    pub(super) fn pass_on(self, step: &mut Step) {
        self.messages.into_iter().for_each(|(to, message)| step.send(to, Item::Backup(message)));
        self.replies.into_iter().for_each(|reply| step.reply(reply));
    }
}
