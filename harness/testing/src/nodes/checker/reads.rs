//! The specification of fresh reads of a log.

use super::{Checked, Checker, Cluster, Failure, FailureKind, Purpose, Read, Request, Specification, Witnesses};
use proofmark_check::text::plural;
use std::collections::BTreeMap;

pub(crate) fn specification<N: 'static>(begin: Request<N>, answers: Read<N, Vec<(u64, usize)>>) -> Specification {
    Specification::new("reads", Purpose::Reads, move |_, _| ReadChecker {
        begin: begin.clone(),
        answers: answers.clone(),
        lengths: BTreeMap::new(),
        has_judged: false,
    })
}

struct ReadChecker<N> {
    begin: Request<N>,
    answers: Read<N, Vec<(u64, usize)>>,
    /// The length of the log at the start of each read.
    lengths: BTreeMap<u64, usize>,
    /// Whether a read that could have been stale was answered.
    has_judged: bool,
}

impl<N: 'static> Checker for ReadChecker<N> {
    fn request(&mut self, cluster: &mut Cluster, node: usize, _: u64) -> Checked {
        let id = self.lengths.len() as u64 + 1;
        self.lengths.insert(id, cluster.decisions);
        cluster.story.event(node, || format!("begins read {id}"));
        (self.begin)(cluster.node(node), id);
        Ok(())
    }

    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        for (id, seen) in (self.answers)(cluster.node(node)) {
            let answer = || format!("node {node} answers read {id} with {}", plural(seen, "value", "values"));
            cluster.story.result(answer);

            let objection = match self.lengths.get(&id) {
                None => "no such read has begun".to_owned(),
                Some(&length) if seen < length => format!("the log had {length} when that read began"),
                Some(_) if seen > cluster.decisions => format!("the log has only {}", cluster.decisions),
                Some(&length) => {
                    self.has_judged |= length > 0;
                    continue;
                }
            };
            return Err(Failure::new(FailureKind::Safety, "fresh reads", format!("{}, but {objection}", answer())));
        }
        Ok(())
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        witnesses.require(self.has_judged, "no read that began after a decision was answered");
    }
}
