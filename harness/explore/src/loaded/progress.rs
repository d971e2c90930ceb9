//! Random walks that prefer progress, without knowing the protocol.
//!
//! An action that has just become enabled continues what the last steps began. One that has been enabled all along, such
//! as a timeout, usually interrupts it. So an action loses weight with each state that offers it.

use super::LoadedModel;
use crate::view::{AskedWalk, PathView};
use crate::{Edge, RequestError, StateId, Walk};
use proofmark_conform::sim::SimRng;
use proofmark_vocabulary::{Fault, Scene};
use std::collections::{HashMap, HashSet};

impl LoadedModel {
    /// Takes a random walk that skips the steps which change nothing, and prefers progress. It ends after a step that
    /// breaks a safety property of the bound.
    pub(crate) fn progressing_walk(&self, request: &AskedWalk) -> Result<PathView, RequestError> {
        let mut past = Past::default();
        let mut has_ended = false;
        self.walk_by(request, |walk, state, rng| {
            if has_ended {
                return None;
            }
            let edge = past.choose(walk, state, rng, &mut |_, _| 1)?;

            let broken_before = walk.broken(state);
            let mut broken = walk.broken(edge.to()?);
            broken.extend(walk.violated(state, edge).into_iter().map(|(name, _)| name));
            has_ended = broken.iter().any(|name| self.case.checks(name) && !broken_before.contains(name));
            Some(edge)
        })
    }
}

/// The earlier part of a walk.
#[derive(Default)]
pub(crate) struct Past {
    visited: HashSet<StateId>,
    /// Number of times that each action was enabled, by its words.
    offers: HashMap<String, u64>,
}

impl Past {
    /// Chooses a step that changes the state. `divisor` lowers the weight of a step, given its kind and scene.
    pub(crate) fn choose(
        &mut self,
        walk: &mut Walk,
        state: StateId,
        rng: &mut SimRng,
        divisor: &mut dyn FnMut(Option<&'static str>, &Scene) -> u64,
    ) -> Option<Edge> {
        self.visited.insert(state);

        let mut chosen = None;
        let mut total = 0;
        for &edge in walk.edges(state).iter() {
            let Some(next) = edge.to().filter(|&next| next != state) else { continue };
            let (action, kind) = walk.action(state, edge);
            let offers = self.offers.entry(action).or_default();
            *offers += 1;

            let scene = walk.scene(state, edge);
            let mut weight = initial_weight(&scene) / offers.pow(2) / divisor(kind, &scene);
            if self.visited.contains(&next) {
                weight /= REVISIT_DIVISOR;
            }
            weight = weight.max(1);

            // This is reservoir sampling with weights.
            total += weight;
            if rng.below(total) < weight {
                chosen = Some(edge);
            }
        }
        chosen
    }
}

fn initial_weight(scene: &Scene) -> u64 {
    match scene.fault {
        Some(Fault::Crash | Fault::Drop | Fault::Duplicate | Fault::Partition) => FAULT_WEIGHT,
        None if !scene.received.is_empty() => DELIVERY_WEIGHT,
        None | Some(Fault::Restart | Fault::Heal) => STEP_WEIGHT,
    }
}

const STEP_WEIGHT: u64 = 1 << 40;
const DELIVERY_WEIGHT: u64 = STEP_WEIGHT * 4;
const FAULT_WEIGHT: u64 = STEP_WEIGHT / 4;
/// Divides the weight of a step that returns to an earlier state of the walk.
const REVISIT_DIVISOR: u64 = 16;
