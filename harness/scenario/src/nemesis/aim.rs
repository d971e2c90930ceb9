//! Generates faults that follow the steps of a program.

use crate::kind::Target;
use crate::{Fault, FaultKind, Nemesis, Rng, odds};
use std::collections::BTreeMap;

/// A generator of faults for the steps that one run reaches, such as becoming leader. Add them to the run's plan.
///
/// Half of the seeds aim at nothing. The others choose some steps, and for each a kind of fault and a probability.
#[derive(Clone, Debug)]
pub struct Aim {
    nemesis: Nemesis,
    seed: u64,
    /// The number of faults that each step has got.
    counts: BTreeMap<u64, u64>,
    /// The number of steps so far.
    steps: u64,
}

impl Nemesis {
    /// Returns the generator of the aimed faults of a seed.
    pub fn aim(&self, seed: u64) -> Aim {
        Aim { nemesis: self.clone(), seed, counts: BTreeMap::new(), steps: 0 }
    }
}

impl Aim {
    /// Notes that a host has reached a step, and sometimes returns a fault of that host. It starts after `now_ms`, and
    /// lies within the phase with faults.
    pub fn fault(&mut self, step: &str, host: &str, now_ms: u64) -> Option<Fault> {
        let Self { nemesis, seed, counts, steps } = self;
        *steps += 1;
        let key = step.bytes().fold(0, |key, byte| Rng::of(key, &[byte.into()]).next_u64());
        let mut of_step = Rng::of(*seed, &[AIM, key]);
        let mut rng = Rng::of(*seed, &[AIM, key, *steps]);
        if Rng::of(*seed, &[AIM]).chance(odds::NO_STEPS) || of_step.chance(odds::IGNORED_STEP) {
            return None;
        }
        // A rare step needs a fault each time, and a frequent one would use up its faults at the start of the run.
        let frequency = of_step.choose(odds::FAULT_AT_STEP);
        let count = counts.entry(key).or_default();
        if *count == MOST_OF_A_STEP || !rng.chance(frequency) {
            return None;
        }
        let kind = draw_kind(nemesis, host, &mut of_step)?;
        // The fault hits before the messages of the step arrive, just after that, or when they have had an effect.
        let delays = [0, rng.below(8), nemesis.length(&mut rng) / 8];
        let start_ms = now_ms.saturating_add(1).saturating_add(*of_step.pick(&delays)?);
        let mut fault = (start_ms < nemesis.duration_ms)
            .then(|| nemesis.fault_at(kind, start_ms, |_| Some(vec![host.to_owned()]), &mut rng))??;
        // A process that is back at once meets the rest of the exchange that it has forgotten.
        if kind.restarts() && of_step.chance(odds::INSTANT_RESTART_AT_STEP) {
            fault.end_ms = fault.end_ms.min(start_ms.saturating_add(1 + rng.below(4)));
        }
        nemesis.refine_disk_fault(&mut fault, &mut rng);
        *count += 1;
        Some(fault)
    }
}

/// Draws a kind that can affect a host. Half of the draws are among the severe kinds.
fn draw_kind(nemesis: &Nemesis, host: &str, rng: &mut Rng) -> Option<FaultKind> {
    let is_server = nemesis.servers.iter().any(|name| name == host);
    let mut kinds = nemesis.kinds.clone();
    kinds.retain(|kind| match kind.traits().target {
        Target::Servers => is_server && !kind.lasts_whole_run(),
        Target::Links | Target::OneWayLinks => true,
        Target::Clients | Target::UserDefined => false,
    });
    let is_severe = |kind: &FaultKind| kind.traits().is_severe;
    if rng.chance(odds::SEVERE_KIND) && kinds.iter().any(is_severe) {
        kinds.retain(is_severe);
    }
    rng.pick(&kinds).copied()
}

/// The key of the random streams.
const AIM: u64 = u64::MAX - 1;
const MOST_OF_A_STEP: u64 = 8;

#[cfg(test)]
mod tests {
    use crate::{Fault, FaultKind, Nemesis, Plan};
    use std::collections::BTreeSet;

    /// Returns the faults of a run in which a host reaches a step each millisecond.
    fn faults(nemesis: &Nemesis, seed: u64, host: &str) -> Vec<Fault> {
        let mut aim = nemesis.aim(seed);
        let fault = |now_ms| aim.fault("votes", host, now_ms).inspect(|fault| assert!(fault.start_ms > now_ms));
        (0..200).filter_map(fault).collect()
    }

    #[test]
    fn aimed_faults_are_valid_and_few_and_hit_their_host() {
        for (host, duration_ms) in [("b", 2), ("b", 150), ("client", 150)] {
            let nemesis = Nemesis { duration_ms, ..Nemesis::new(&["a", "b", "c"], &["client"]) };
            for seed in 0..200 {
                let plan = Plan::new(seed, duration_ms, faults(&nemesis, seed, host));
                assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
                assert!(plan.faults.len() <= 8);
                assert!(plan.faults.iter().all(|fault| fault.hosts == [host] || fault.peers == [host]), "{plan}");
            }
        }
    }

    #[test]
    fn a_third_of_the_seeds_aim_at_a_step_with_the_allowed_kinds() {
        let kinds = vec![FaultKind::Kill, FaultKind::TornWrite, FaultKind::Reset];
        let nemesis = Nemesis { kinds, ..Nemesis::new(&["a", "b"], &["client"]) };
        let first: Vec<_> = (0..600).filter_map(|seed| Some(faults(&nemesis, seed, "a").first()?.kind)).collect();
        assert!((160..240).contains(&first.len()), "{}", first.len());
        assert_eq!(BTreeSet::from_iter(first), [FaultKind::Kill, FaultKind::Reset].into());
    }
}
