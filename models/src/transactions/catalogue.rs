//! The constants of distributed transactions, and the combinations that are valid.

use super::Transactions;
use super::bounds;
use super::mutants::{Bug, MUTANTS};
use proofmark_model_parts::declare::{number, switch};
use proofmark_model_problems::replicated_log::MOST_VALUES;
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for Transactions {
    type Bug = Bug;

    const NAME: &'static str = "distributed-transactions";
    const ABOUT: &'static str = "Two-phase commit with extensions (Mohan, Lindsay and Obermarck, section 3; Corbett \
                                 et al., Spanner, section 4.2.1): transactions over shared locks, presumed abort, and \
                                 a coordinator that may be replicated on a log.";
    const STEPPING: &'static str = "transactions=2 crashes=2";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("transactions", 1, 3, "how many transactions clients begin"),
            number("participants", 1, 3, "how many participants there are, each with one key"),
            number("coordinators", 1, 3, "how many replicas the coordinator has"),
            number("crashes", 0, 3, "how many crashes there may be"),
            number("suspicions", 0, 2, "how many times in total replicas may take over from a running leader"),
            switch("read-only", "whether a participant may vote read-only"),
            switch("one-phase", "whether a transaction with a single participant may commit in one phase"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [transactions, participants, coordinators] =
            ["transactions", "participants", "coordinators"].map(|name| constants.number(name));
        let [crashes, suspicions] = ["crashes", "suspicions"].map(|name| constants.number(name) as u8);
        let read_only = constants.is("read-only");
        let one_phase = constants.is("one-phase");
        let m = Self { transactions, participants, coordinators, crashes, suspicions, read_only, one_phase, bug };
        if coordinators == 1 && suspicions > 0 {
            return Err(ConstantError::new("`suspicions` needs at least two `coordinators`, or must be 0"));
        }
        if m.max_log_length() > MOST_VALUES {
            return Err(ConstantError::new(format!(
                "the log of {transactions} transactions, {crashes} crashes and {suspicions} suspicions needs up to \
                 {} entries, but the model has room for {MOST_VALUES}: lower one of these constants",
                m.max_log_length()
            )));
        }
        Ok(m)
    }
}
