//! The constant, bounds and mutants that eventual fairness adds to those of strict order.

use super::FairTable;
use crate::properties::LIVENESS;
use crate::{Bug, LockTable};
use proofmark_vocabulary::{
    Bound, Catalogued, Constant, ConstantError, Constants, Counts, Domain, Mutant, Profile, PropertySet,
};

impl Catalogued for FairTable {
    type Bug = Bug;

    const NAME: &'static str = LockTable::NAME;
    const ABOUT: &'static str = LockTable::ABOUT;
    const MUTANTS: &'static [Mutant<Bug>] = &{
        let mut all = [MUTANTS[0]; LockTable::MUTANTS.len() + MUTANTS.len()];
        let (strict, eventual) = all.split_at_mut(LockTable::MUTANTS.len());
        strict.copy_from_slice(LockTable::MUTANTS);
        eventual.copy_from_slice(MUTANTS);
        all
    };

    fn constants() -> Vec<Constant> {
        let mut constants = LockTable::constants();
        constants.push(Constant {
            name: "fairness",
            domain: Domain::Choice(&["strict", "eventual"]),
            about: "whether a request may overtake waiters until their time is up",
        });
        constants
    }

    fn bounds() -> Vec<Bound> {
        let bound = |name, about, policy: &str, modes: &str, size: [i64; 3], properties, found: [u64; 3]| Bound {
            name,
            about,
            profile: if name.starts_with("deep") { Profile::Deep } else { Profile::Ci },
            constants: vec![
                ("owners", size[0].into()),
                ("keys", size[1].into()),
                ("policy", policy.into()),
                ("modes", modes.into()),
                ("generations", size[2].into()),
                ("fairness", "eventual".into()),
            ],
            properties,
            expected: &[],
            counts: Some(Counts { generated: found[0], distinct: found[1], depth: found[2] }),
        };
        let (all, safety) = (PropertySet::All, PropertySet::AllBut(LIVENESS));
        let mut bounds = LockTable::bounds();
        for bound in &mut bounds {
            bound.constants.push(("fairness", "strict".into()));
        }
        bounds.extend([
            bound("eventual", "bounded overtaking", "detect", "S-X", [3, 2, 0], all, [1_178_414, 68_801, 15]),
            bound("eventual-modes", "overtaking in all modes", "detect", "all", [3, 1, 0], all, [397_978, 28_468, 11]),
            bound(
                "eventual-four",
                "a queue behind an upgrader",
                "detect",
                "S-X",
                [4, 1, 0],
                safety,
                [160_709, 9_101, 11],
            ),
            bound("eventual-wait-die", "the younger overtake", "wait-die", "S-X", [3, 2, 0], all, [94_230, 5_239, 12]),
            bound(
                "eventual-wound-wait",
                "the older overtake",
                "wound-wait",
                "S-X",
                [3, 2, 0],
                all,
                [1_611_794, 91_293, 16],
            ),
            bound("eventual-generations", "sequencers", "detect", "S-U-X", [3, 1, 5], safety, [1_119_877, 85_039, 20]),
        ]);
        bounds
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self::of(LockTable::new(constants, bug)?, constants.choice("fairness") == "eventual"))
    }
}

const MUTANTS: &[Mutant<Bug>] = &[
    Mutant {
        name: "unbounded-overtaking",
        bug: Bug::OvertakesWithoutBound,
        bound: "eventual",
        property: "every waiter is granted, times out or is cancelled",
        lesson: "without a limit, running owners take the key before every retry of a waiter",
    },
    Mutant {
        name: "overtakes-due-waiter",
        bug: Bug::OvertakesWithoutBound,
        bound: "eventual",
        property: "no one barges past the queue",
        lesson: "a request queues behind a waiter whose time is up, even if the key is free",
    },
    Mutant {
        name: "overtakes-upgrader",
        bug: Bug::OvertakesUpgrader,
        bound: "eventual-four",
        property: "upgrade is atomic",
        lesson: "no new holder joins while an upgrade waits",
    },
    Mutant {
        name: "wait-die-overtakes-at-any-age",
        bug: Bug::OvertakesAtAnyAge,
        bound: "eventual-wait-die",
        property: "no cycle of waits",
        lesson: "an overtaken waiter waits for the new holder, so that one must be younger",
    },
    Mutant {
        name: "wound-wait-overtakes-at-any-age",
        bug: Bug::OvertakesAtAnyAge,
        bound: "eventual-wound-wait",
        property: "a cycle of waits has a wounded waiter",
        lesson: "an overtaken waiter has not wounded the new holder, so that one must be older",
    },
    Mutant {
        name: "leave-keeps-wakeup",
        bug: Bug::LeaveKeepsWakeup,
        bound: "eventual",
        property: "the head of the queue is incompatible",
        lesson: "a woken waiter that gives up must wake the next",
    },
];
