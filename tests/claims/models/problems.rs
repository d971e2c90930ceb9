//! The claims of the specifications in `models/problems`.

use crate::claims::{Claims, Feature, Refutation};

pub(super) const CONSENSUS: Claims = Claims {
    model: "consensus",
    stories: &[],
    features: &[Feature::size("values")],
    refutations: &[Refutation::of("can choose").mutant("never-chooses")],
};

pub(super) const MUTUAL_EXCLUSION: Claims = Claims {
    model: "mutual-exclusion",
    stories: &[],
    features: &[Feature::size("clients"), Feature::changes_counts("generations")],
    refutations: &[
        Refutation::of("can share").mutant("never-grants"),
        Refutation::of("can pass from one mode to the other").mutant("never-grants"),
    ],
};

pub(super) const OWNERSHIP: Claims = Claims {
    model: "ownership",
    stories: &[],
    features: &[Feature::size("nodes"), Feature::size("keys"), Feature::size("writes")],
    refutations: &[Refutation::of("a written key can be without an owner").mutant("never-acknowledges")],
};

pub(super) const REGISTER: Claims = Claims {
    model: "register",
    stories: &[],
    features: &[Feature::size("clients"), Feature::size("values"), Feature::size("writes"), Feature::size("gets")],
    refutations: &[Refutation::of("the maximum number of writes is reachable").mutant("loses-a-write")],
};

pub(super) const REPLICATED_LOG: Claims = Claims {
    model: "replicated-log",
    stories: &[],
    features: &[Feature::size("servers"), Feature::size("values"), Feature::size("length")],
    refutations: &[Refutation::of("one server is ahead").mutant("never-commits")],
};

pub(super) const TRANSACTION_COMMIT: Claims =
    Claims { model: "transaction-commit", stories: &[], features: &[Feature::size("participants")], refutations: &[] };

pub(super) const VOTING: Claims = Claims {
    model: "voting",
    stories: &[],
    features: &[Feature::size("acceptors"), Feature::size("values"), Feature::size("ballots"), Feature::size("quorum")],
    refutations: &[
        Refutation::of("can vote for the value of an earlier ballot").mutant("never-votes"),
        Refutation::of("can vote for another value").mutant("never-votes"),
    ],
};
