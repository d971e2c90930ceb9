//! The constants of multi-decree Paxos, and which fit together.

use super::bounds;
use super::mutants::{Bug, MUTANTS};
use super::{Disk, Paxos};
use proofmark_model_parts::declare::{choice, number, switch};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Mutant};

impl Catalogued for Paxos {
    type Bug = Bug;

    const NAME: &'static str = "paxos";
    const ABOUT: &'static str = "Multi-decree Paxos (Lamport, Paxos Made Simple, section 3; van Renesse and \
                                 Altinbuken, Paxos Made Moderately Complex): a distinguished proposer has a log of \
                                 commands chosen, on servers that crash and restart.";
    const STEPPING: &'static str = "replicas=3 ballots=4 slots=3 commands=3 crashes=2";
    const MUTANTS: &'static [Mutant<Bug>] = MUTANTS;

    fn constants() -> Vec<Constant> {
        let quorum = |name, about| choice(name, &["majority", "1", "2", "3", "4"], about);
        vec![
            number("servers", 1, 4, "how many servers there are, each an acceptor"),
            number("proposers", 1, 4, "how many of them are proposers"),
            number("replicas", 1, 4, "how many of them are replicas"),
            number("ballots", 1, 4, "how many ballots there are"),
            number("slots", 1, 3, "how many slots the log has"),
            number("commands", 1, 3, "how many commands clients submit"),
            quorum("prepare-quorum", "how many promises a proposer needs to become the leader"),
            quorum("accept-quorum", "how many acceptors must accept a value to choose it"),
            number("crashes", 0, 2, "how many crashes there may be"),
            choice(
                "disk",
                &["synchronous", "asynchronous"],
                "whether an acceptor's writes are durable at once, or only after a sync",
            ),
            switch("disk-loss", "whether a crash may destroy the server's disk"),
            switch("forwarding", "whether commands are forwarded to the proposers, or known from the start"),
            switch("trimming", "whether checkpoints are written and logs are trimmed"),
            switch("reads", "whether clients read"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [servers, proposers, replicas] = ["servers", "proposers", "replicas"].map(|name| constants.number(name));
        let majority = servers / 2 + 1;
        let quorum = |name| constants.choice(name).parse().unwrap_or(majority);
        let (prepare_quorum, accept_quorum) = (quorum("prepare-quorum"), quorum("accept-quorum"));
        let (trimming, reads) = (constants.is("trimming"), constants.is("reads"));
        if proposers.max(replicas) > servers {
            return Err(ConstantError::new(format!(
                "there are only {servers} servers, so `proposers` ({proposers}) and `replicas` ({replicas}) must each \
                 be at most {servers}"
            )));
        }
        if prepare_quorum.max(accept_quorum) > servers || prepare_quorum + accept_quorum <= servers {
            return Err(ConstantError::new(format!(
                "a `prepare-quorum` of {prepare_quorum} and an `accept-quorum` of {accept_quorum} are invalid for \
                 {servers} acceptors: any two such quorums must intersect, so their sum must exceed {servers}, and \
                 each must be at most {servers}"
            )));
        }
        if trimming && replicas < servers {
            return Err(ConstantError::new(
                "a slot is trimmed only once every server has applied it: with `trimming`, `replicas` must equal \
                 `servers`",
            ));
        }
        if reads && replicas < proposers {
            return Err(ConstantError::new(
                "a leader answers reads from its replica: with `reads`, `replicas` must be at least `proposers`",
            ));
        }
        let (crashes, disk_loss) = (constants.number("crashes") as u8, constants.is("disk-loss"));
        if disk_loss && crashes == 0 {
            return Err(ConstantError::new("a disk is lost only in a crash, so `disk-loss` needs `crashes` above 0"));
        }
        if disk_loss && trimming {
            return Err(ConstantError::new(
                "`disk-loss` cannot be combined with `trimming`: a server without its disk needs the trimmed slots",
            ));
        }
        Ok(Self {
            servers,
            proposers,
            replicas,
            ballots: constants.number("ballots"),
            slots: constants.number("slots"),
            commands: constants.number("commands"),
            prepare_quorum,
            accept_quorum,
            crashes,
            disk_loss,
            disk: match constants.choice("disk") {
                "asynchronous" => Disk::Asynchronous,
                _ => Disk::Synchronous,
            },
            forwarding: constants.is("forwarding"),
            trimming,
            reads,
            bug,
        })
    }
}
