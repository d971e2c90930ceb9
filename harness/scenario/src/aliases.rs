//! Aims the faults of a plan at a server that only the run knows, such as the leader.

use crate::Fault;

/// The server that each name of a plan stands for. At first each name stands for itself.
///
/// A plan relates its faults by the names of their victims. So aiming swaps two names, which keeps those relations.
#[derive(Clone, Debug, Default)]
pub struct Aliases {
    /// The pairs of servers that have traded places, in that order.
    swaps: Vec<[String; 2]>,
}

impl Aliases {
    /// Lets a name stand for a server. The former name of that server gets the server that becomes free.
    pub fn assign(&mut self, name: &str, server: &str) {
        let mut former = name.to_owned();
        self.resolve(&mut former);
        self.swaps.push([former, server.to_owned()]);
    }

    /// Replaces a name by the server that it stands for.
    pub fn resolve(&self, name: &mut String) {
        for [one, other] in &self.swaps {
            if name == one {
                name.clone_from(other);
            } else if name == other {
                name.clone_from(one);
            }
        }
    }

    /// Resolves the hosts and the peers of a fault.
    pub fn apply(&self, fault: &mut Fault) {
        for name in fault.hosts.iter_mut().chain(&mut fault.peers) {
            self.resolve(name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Aliases;
    use crate::{Fault, FaultKind};

    #[test]
    fn each_assignment_swaps_two_servers() {
        let mut aliases = Aliases::default();
        for (name, server, expected) in [("a", "b", "b a c x"), ("a", "c", "c a b x"), ("b", "a", "c a b x")] {
            let mut fault = Fault::new(FaultKind::Partition, 0, 1);
            fault.hosts = vec!["a".into()];
            fault.peers = vec!["b".into(), "c".into(), "x".into()];
            aliases.assign(name, server);
            aliases.apply(&mut fault);
            assert_eq!([fault.hosts, fault.peers].concat().join(" "), expected);
        }
    }
}
