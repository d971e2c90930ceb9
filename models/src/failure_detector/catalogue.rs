//! The failure detector's constants, and their validation.

use super::mutants::{Bug, MUTANTS};
use super::{FailureDetector, MOST_LATE, MOST_NODES, bounds};
use proofmark_model_parts::declare::{number, refuse, switch};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for FailureDetector {
    type Bug = Bug;

    const NAME: &'static str = "failure-detector";
    const ABOUT: &'static str = "SWIM (Das, Gupta and Motivala, DSN 2002) as in memberlist: direct and indirect \
                                 probes, suspicion, incarnation numbers and refutation, on a network that eventually \
                                 becomes timely.";
    const STEPPING: &'static str = "wrong-timeouts=2 crashes=2 restarts=2 late=1";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("nodes", 2, MOST_NODES, "how many nodes there are"),
            number("helpers", 0, 2, "how many helpers are asked for an indirect probe, at most"),
            number("wrong-timeouts", 0, 3, "how many pings of a running node may time out"),
            number("false-deaths", 0, 2, "how many suspicions may expire before a running node refutes them"),
            number("crashes", 0, 2, "how many crashes there may be"),
            number("restarts", 0, 2, "how many restarts there may be"),
            number("late", 0, MOST_LATE, "how many rumours (gossip messages) may be delayed"),
            number("duplicates", 0, 2, "how many times a delayed rumour may be duplicated"),
            switch("durable", "whether a node's incarnation number survives a crash"),
            switch("removal", "whether dead nodes are removed from the member list"),
            switch("tombstones", "whether a node remembers the incarnations of removed members"),
            switch("resurrection", "whether a running node refutes a rumour that it is dead"),
            switch("reconnects", "whether a node tries to rejoin removed members even if it still knows live ones"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let small = |name| u8::try_from(constants.number(name)).unwrap_or(u8::MAX);
        let m = Self {
            nodes: constants.number("nodes"),
            helpers: constants.number("helpers"),
            wrong_timeouts: small("wrong-timeouts"),
            false_deaths: small("false-deaths"),
            crashes: small("crashes"),
            restarts: small("restarts"),
            late: small("late"),
            duplicates: small("duplicates"),
            durable: constants.is("durable"),
            removal: constants.is("removal"),
            tombstones: constants.is("tombstones"),
            resurrection: constants.is("resurrection"),
            reconnects: constants.is("reconnects"),
            bug,
        };
        refuse(&[
            (
                m.crashes == 0 && m.wrong_timeouts == 0,
                "no node can ever be suspected: set `crashes` or `wrong-timeouts` to at least 1",
            ),
            (
                m.helpers + 2 > m.nodes,
                "a helper is neither the prober nor the target: set `nodes` to at least `helpers` + 2",
            ),
            (m.restarts > m.crashes, "only a crashed node restarts: `restarts` must be at most `crashes`"),
            (
                m.false_deaths > m.wrong_timeouts + m.restarts,
                "each false death needs a cause: `false-deaths` must be at most `wrong-timeouts` + `restarts`",
            ),
            (m.duplicates > 0 && m.late == 0, "only delayed rumours are duplicated: `duplicates` needs `late`"),
            (!m.tombstones && !m.removal, "only removed members can be forgotten: `tombstones=false` needs `removal`"),
            (m.reconnects && !m.removal, "nodes reconnect only to removed members: `reconnects` needs `removal`"),
            (
                !m.resurrection && m.restarts > 0 && !m.durable,
                "without `resurrection`, a node that forgets its incarnation can never rejoin: `restarts` needs \
                 `durable`",
            ),
        ])?;
        Ok(m)
    }
}
