//! Constants and bounds.

use super::{Budget, Bug, Guard, MultiPaxos, mutants};
use proofmark_model_parts::declare::{number, switch};
use proofmark_vocabulary::{Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Mutant};

impl Catalogued for MultiPaxos {
    type Bug = Bug;

    const NAME: &'static str = "multi-paxos";
    const ABOUT: &'static str = "Multi-Paxos with flexible quorums, snapshots and reconfiguration by stop signs. The \
                                 code of the system `paxos` is checked against it.";
    const STEPPING: &'static str = "proposers=3 ballots=6 slots=4 commands=5 crashes=3";
    const MUTANTS: &'static [Mutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        vec![
            number("servers", 1, 5, "how many servers there are"),
            number("spare", 0, 4, "how many of them do not vote at first"),
            number("proposers", 1, 5, "how many of them begin ballots"),
            number("accept-quorum", 0, 5, "how many voters choose a value; 0 if both quorums are majorities"),
            number("ballots", 1, 6, "how many ballots may begin"),
            number("slots", 1, 5, "the last slot for a new command or stop sign"),
            number("commands", 0, 5, "how many commands may be proposed"),
            number("changes", 0, 3, "how many stop signs may be proposed, each to any set of voters"),
            number("reads", 0, 3, "how many rounds of reads there may be"),
            number("crashes", 0, 3, "how many crashes there may be"),
            switch("async-disk", "whether servers take steps while their disks sync"),
            switch("trimming", "whether servers replace slots by snapshots"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [servers, spare, proposers, accept] =
            ["servers", "spare", "proposers", "accept-quorum"].map(|name| constants.number(name));
        if spare + accept.max(1) > servers {
            return Err(ConstantError::new("`servers` less `spare` must be at least 1, and at least `accept-quorum`"));
        }
        let [ballots, commands, changes, reads, crashes] =
            ["ballots", "commands", "changes", "reads", "crashes"].map(|name| constants.number(name) as u8);
        Ok(Self {
            servers,
            voters: servers - spare,
            proposers,
            accept_quorum: (accept > 0).then_some(accept),
            slots: constants.number("slots") as u16,
            budget: Budget { ballots, commands, changes, reads, crashes },
            async_disk: constants.is("async-disk"),
            trimming: constants.is("trimming"),
            // Pruning relies on promises that never fall.
            prunes: bug != Some(Bug::Drop(Guard::NotBelowPromise)),
            bug,
        })
    }
}

const DEFAULTS: &str = "servers=3 spare=0 proposers=2 accept-quorum=0 ballots=2 slots=1 commands=2 changes=0 reads=0 \
                        crashes=0 async-disk=false trimming=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 17_938, distinct: 2_358, depth: 17 })
        .about("two proposers compete for one slot"),
    BoundRow::new("log")
        .set("slots=2 commands=3")
        .counts(Counts { generated: 243_439, distinct: 28_505, depth: 24 })
        .about("two slots, with gaps"),
    BoundRow::new("three-ballots")
        .set("proposers=3 ballots=3")
        .counts(Counts { generated: 785_621, distinct: 94_411, depth: 22 })
        .about("a chosen value must survive two later ballots"),
    BoundRow::new("write-one")
        .set("accept-quorum=1 slots=2")
        .counts(Counts { generated: 125_641, distinct: 14_678, depth: 23 })
        .about("an accept quorum of one, so all voters must promise"),
    BoundRow::new("quorums")
        .set("servers=4 accept-quorum=2")
        .counts(Counts { generated: 133_816, distinct: 13_104, depth: 21 })
        .about("four voters, with an accept quorum of two and a prepare quorum of three"),
    BoundRow::new("crash")
        .set("crashes=1")
        .counts(Counts { generated: 247_607, distinct: 33_052, depth: 22 })
        .about("a crash"),
    BoundRow::new("disk")
        .set("crashes=1 async-disk=true")
        .fingerprints()
        .counts(Counts { generated: 1_287_865, distinct: 155_861, depth: 31 })
        .about("a crash that loses unsynced writes"),
    BoundRow::new("disk-pair")
        .set("servers=2 accept-quorum=2 crashes=1 async-disk=true")
        .counts(Counts { generated: 37_804, distinct: 6_827, depth: 23 })
        .about("a crash that loses unsynced writes, with a prepare quorum of one"),
    BoundRow::new("trim")
        .set("trimming=true")
        .counts(Counts { generated: 61_837, distinct: 7_539, depth: 19 })
        .about("snapshots"),
    BoundRow::new("trim-log")
        .set("slots=2 commands=3 trimming=true")
        .fingerprints()
        .counts(Counts { generated: 1_800_395, distinct: 191_796, depth: 28 })
        .about("votes after a snapshot"),
    BoundRow::new("trim-spare")
        .set("spare=2 slots=2 commands=3 trimming=true")
        .fingerprints()
        .counts(Counts { generated: 1_892_409, distinct: 197_429, depth: 28 })
        .about("snapshots, with a leader that is not a voter"),
    BoundRow::new("reads")
        .set("commands=1 reads=2")
        .counts(Counts { generated: 185_709, distinct: 19_518, depth: 22 })
        .about("reads"),
    BoundRow::new("stop")
        .set("slots=2 commands=1 changes=1")
        .fingerprints()
        .counts(Counts { generated: 1_672_237, distinct: 189_128, depth: 28 })
        .about("three voters change"),
    BoundRow::new("stop-pair")
        .set("servers=2 spare=1 ballots=3 slots=2 commands=1 changes=1")
        .counts(Counts { generated: 269_844, distinct: 48_848, depth: 28 })
        .about("a ballot of the old voters follows one of the new"),
    BoundRow::new("stop-log")
        .set("servers=2 accept-quorum=2 ballots=4 slots=2 changes=1")
        .fingerprints()
        .counts(Counts { generated: 3_113_245, distinct: 538_559, depth: 33 })
        .about("votes after a stop sign"),
    BoundRow::new("stop-twice")
        .set("servers=2 accept-quorum=2 ballots=3 slots=2 commands=1 changes=2")
        .counts(Counts { generated: 368_539, distinct: 65_300, depth: 28 })
        .about("two stop signs"),
    BoundRow::new("stop-trim")
        .set("servers=2 spare=1 commands=0 changes=1 reads=1 crashes=1 trimming=true")
        .counts(Counts { generated: 558_535, distinct: 82_938, depth: 24 })
        .about("a stop sign with snapshots, a read and a crash"),
    BoundRow::new("deep-stop")
        .set("ballots=3 slots=2 commands=1 changes=1")
        .fingerprints()
        .counts(Counts { generated: 46_315_805, distinct: 5_019_957, depth: 39 })
        .about("three voters change in three ballots"),
    BoundRow::new("deep-stop-disk")
        .set("servers=2 spare=1 commands=0 changes=1 reads=1 crashes=1 async-disk=true trimming=true")
        .fingerprints()
        .counts(Counts { generated: 5_587_826, distinct: 709_433, depth: 35 })
        .about("a stop sign with snapshots, a read and a lost write"),
];
