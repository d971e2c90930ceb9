//! The user's own calls, and conditions on all nodes.

use super::{Checked, Checker, Cluster, Failure, FailureKind, Purpose, Request, Specification, Witnesses};
use std::panic::Location;
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Invariant,
    Eventually,
    Sometimes,
}

type Holds<N> = Arc<dyn Fn(&[Option<&N>]) -> bool + Send + Sync>;

pub(crate) fn call<N: 'static>(name: &str, call: Request<N>) -> Specification {
    let shared: Arc<str> = name.into();
    Specification::new(name, Purpose::Call, move |_, _| Call { name: shared.clone(), call: call.clone() })
}

#[track_caller]
pub(crate) fn condition<N: 'static>(name: &str, kind: Kind, holds: Holds<N>) -> Specification {
    let shared: Arc<str> = name.into();
    let purpose = if kind == Kind::Sometimes { Purpose::Witness } else { Purpose::Rule };
    let specification = Specification::new(name, purpose, move |_, _| Condition {
        name: shared.clone(),
        kind,
        holds: holds.clone(),
        is_witnessed: false,
    });
    Specification { place: Some(Location::caller()), ..specification }
}

struct Call<N> {
    name: Arc<str>,
    call: Request<N>,
}

impl<N: 'static> Checker for Call<N> {
    fn request(&mut self, cluster: &mut Cluster, node: usize, random: u64) -> Checked {
        cluster.story.event(node, || format!("gets the call {}({random})", self.name));
        (self.call)(cluster.node(node), random);
        Ok(())
    }
}

struct Condition<N> {
    name: Arc<str>,
    kind: Kind,
    holds: Holds<N>,
    /// Whether a `sometimes` has been true, or an `eventually` false.
    is_witnessed: bool,
}

impl<N: 'static> Checker for Condition<N> {
    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        if self.is_witnessed || cluster.open_batches > 0 {
            return Ok(());
        }
        match (self.kind, (self.holds)(&cluster.all())) {
            (Kind::Invariant, false) => {
                return Err(Failure::new(
                    FailureKind::Safety,
                    &self.name,
                    format!("it is false after a step of node {node}"),
                ));
            }
            (Kind::Eventually, false) | (Kind::Sometimes, true) => self.is_witnessed = true,
            _ => {}
        }
        Ok(())
    }

    fn check_goal(&mut self, cluster: &mut Cluster) -> Checked {
        if self.kind == Kind::Eventually && !(self.holds)(&cluster.all()) {
            self.is_witnessed = true;
            let detail = "it does not become and stay true".to_owned();
            return Err(Failure::new(FailureKind::Liveness, &self.name, detail));
        }
        Ok(())
    }

    fn must_goal_last(&self) -> bool {
        self.kind == Kind::Eventually
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        match self.kind {
            Kind::Invariant => {}
            Kind::Eventually => witnesses.require(self.is_witnessed, format!("`{}` was never false", self.name)),
            Kind::Sometimes => witnesses.require(self.is_witnessed, format!("`{}` was never true", self.name)),
        }
    }
}
