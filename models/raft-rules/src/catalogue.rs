//! Constants, bounds and mutants.

use super::properties::{CONFIGURATIONS, ELECTION_SAFETY, LOG_MATCHING, OVERLAP, STATE_MACHINE_SAFETY, TERMS};
use super::{Configuration, Guard, RaftRules};
use proofmark_model_parts::declare::{number, switch};
use proofmark_vocabulary::{BitSet, Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

/// A bug to plant in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
}

impl Catalogued for RaftRules {
    type Bug = Bug;

    const NAME: &'static str = "raft-rules";
    const ABOUT: &'static str = "The rules that keep Raft safe (Ongaro and Ousterhout, Figure 2), for any number of \
                                 servers, terms and entries. Traces of Raft implementations are checked against them.";
    const STEPPING: &'static str = "terms=5 entries=4";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("drop-vote-in-current-term", Bug::Drop(Guard::VoteInCurrentTerm))
            .killed_by(TERMS)
            .lesson("a server that votes in an old term lowers its current term"),
        Mutant::new("drop-one-vote", Bug::Drop(Guard::OneVote))
            .killed_by(ELECTION_SAFETY)
            .lesson("a server that votes twice in a term can elect two leaders"),
        Mutant::new("drop-up-to-date", Bug::Drop(Guard::UpToDate))
            .killed_by(STATE_MACHINE_SAFETY)
            .lesson("a leader that lacks committed entries overwrites them"),
        Mutant::new("drop-quorum-voted", Bug::Drop(Guard::QuorumVoted))
            .killed_by(ELECTION_SAFETY)
            .lesson("without a majority, two candidates can win the same term"),
        Mutant::new("drop-is-leader", Bug::Drop(Guard::IsLeader))
            .killed_by(LOG_MATCHING)
            .lesson("if a follower appends its own entries, two logs can differ at the same index and term"),
        Mutant::new("drop-nothing-pending", Bug::Drop(Guard::NothingPending))
            .killed_by(OVERLAP)
            .at("change")
            .lesson("the majorities of configurations that are two changes apart need not overlap"),
        Mutant::new("drop-majorities-overlap", Bug::Drop(Guard::MajoritiesOverlap))
            .killed_by(OVERLAP)
            .at("change")
            .lesson("disjoint old and new majorities can commit different entries"),
        Mutant::new("drop-append-in-current-term", Bug::Drop(Guard::AppendInCurrentTerm))
            .killed_by(TERMS)
            .lesson("a follower that accepts entries from a deposed leader lowers its current term"),
        Mutant::new("drop-previous-matches", Bug::Drop(Guard::PreviousMatches)).killed_by(STATE_MACHINE_SAFETY).lesson(
            "without the consistency check, a follower appends entries to a log that differs from the leader's",
        ),
        Mutant::new("drop-stored-by-quorum", Bug::Drop(Guard::StoredByQuorum))
            .killed_by(STATE_MACHINE_SAFETY)
            .lesson("an entry that only a minority stores can be lost"),
        Mutant::new("drop-of-own-term", Bug::Drop(Guard::OfOwnTerm))
            .killed_by(STATE_MACHINE_SAFETY)
            .at("figure-8")
            .lesson("an entry of an earlier term can be overwritten even if a majority stores it (Figure 8)"),
        Mutant::new("drop-commit-matches", Bug::Drop(Guard::CommitMatches))
            .killed_by(STATE_MACHINE_SAFETY)
            .lesson("the leader's commit index applies only to entries that match the leader's log"),
        Mutant::new("drop-configuration-committed", Bug::Drop(Guard::ConfigurationCommitted))
            .killed_by(CONFIGURATIONS)
            .at("change")
            .lesson("a configuration that is not committed may disappear"),
        Mutant::new("drop-entry-conflicts", Bug::Drop(Guard::EntryConflicts))
            .killed_by(STATE_MACHINE_SAFETY)
            .lesson("a follower that deletes a matching entry can lose one that it has acknowledged"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("servers", 1, 5, "how many servers there are"),
            number("terms", 1, 5, "the greatest term"),
            number("entries", 0, 4, "the greatest index"),
            switch("changes", "whether the voters change; if so, the last server is not an initial voter"),
            switch(
                "at-once",
                "whether a configuration takes effect when it is appended, instead of when it is applied",
            ),
            number("candidates", 1, 5, "how many servers stand for election"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let (servers, changes) = (constants.number("servers"), constants.is("changes"));
        if changes && servers < 2 {
            return Err(ConstantError::new("`changes` needs two servers"));
        }
        Ok(Self {
            servers,
            initial: Configuration::of(BitSet::below(servers - usize::from(changes))),
            terms: constants.number("terms") as u64,
            entries: constants.number("entries") as u64,
            changes,
            at_once: constants.is("at-once"),
            candidates: constants.number("candidates"),
            bug,
        })
    }
}

const DEFAULTS: &str = "servers=3 terms=2 entries=1 changes=false at-once=false candidates=1";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("candidates=3")
        .counts(Counts { generated: 585_748, distinct: 62_325, depth: 24 })
        .about("three servers in two terms"),
    BoundRow::new("change")
        .set("terms=1 entries=2 changes=true")
        .fingerprints()
        .counts(Counts { generated: 2_876_642, distinct: 178_495, depth: 28 })
        .about("the voters change"),
    BoundRow::new("change-at-once")
        .set("entries=2 changes=true at-once=true")
        .fingerprints()
        .counts(Counts { generated: 2_646_266, distinct: 172_693, depth: 32 })
        .about("the voters change as soon as a configuration is appended"),
    BoundRow::new("figure-8")
        .set("terms=4 candidates=2")
        .fingerprints()
        .counts(Counts { generated: 17_265_807, distinct: 1_509_497, depth: 38 })
        .about("a majority has an entry of an earlier term, and it is not committed"),
];
