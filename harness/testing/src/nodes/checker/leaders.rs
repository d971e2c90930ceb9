//! The specification of one leader for each term, which also tells the schedule about elections.

use super::{Checked, Checker, Cluster, Purpose, Read, Signal, Specification, Witnesses};
use proofmark_base::monitors::Leaders;

pub(crate) fn specification<N: 'static>(term: Read<N, u64>, is_leader: Read<N, bool>) -> Specification {
    Specification::new("leaders", Purpose::Leaders, move |cluster, _| LeaderChecker {
        term: term.clone(),
        is_leader: is_leader.clone(),
        monitor: Leaders::new(),
        roles: vec![Role::default(); cluster.servers],
        first_leader: None,
        has_changed_leader: false,
    })
}

struct LeaderChecker<N> {
    term: Read<N, u64>,
    is_leader: Read<N, bool>,
    monitor: Leaders,
    roles: Vec<Role>,
    first_leader: Option<usize>,
    has_changed_leader: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Role {
    term: u64,
    is_leader: bool,
}

impl<N: 'static> Checker for LeaderChecker<N> {
    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        if node >= cluster.servers {
            return Ok(());
        }
        let code = cluster.node(node);
        let role = Role { term: (self.term)(code), is_leader: (self.is_leader)(code) };
        let before = std::mem::replace(&mut self.roles[node], role);
        if role == before {
            return Ok(());
        }

        cluster.leaders.retain(|&leader| leader != node);
        if role.is_leader {
            cluster.story.result(|| format!("node {node} leads term {}", role.term));
            self.monitor.lead(node, role.term)?;
            self.has_changed_leader |= *self.first_leader.get_or_insert(node) != node;
            cluster.leaders.push(node);
            cluster.signals.push((Signal::Election, node));
        } else if role.term > before.term {
            cluster.signals.push((Signal::Promise, node));
        }
        Ok(())
    }

    fn crash(&mut self, node: usize) {
        if let Some(role) = self.roles.get_mut(node) {
            role.is_leader = false;
        }
    }

    fn describe(&self, node: usize) -> Option<String> {
        let role = self.roles.get(node)?;
        Some(format!("{} term {}", if role.is_leader { "leads" } else { "is in" }, role.term))
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        witnesses.require(self.has_changed_leader, "no fault caused a leader change");
    }
}
