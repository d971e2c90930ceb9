//! Constants and bounds.

use super::{Budget, Bug, Guard, MultiPaxos, mutants};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Domain, Mutant};

impl Catalogued for MultiPaxos {
    type Bug = Bug;

    const NAME: &'static str = "multi-paxos";
    const ABOUT: &'static str = "Multi-Paxos with flexible quorums, snapshots and reconfiguration by stop signs. The \
                                 code of the system `paxos` is checked against it.";
    const MUTANTS: &'static [Mutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
        let is = |name, about| Constant { name, domain: Domain::Boolean, about };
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
            is("async-disk", "whether servers take steps while their disks sync"),
            is("trimming", "whether servers replace slots by snapshots"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::table(&Self::constants(), BOUNDS)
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

const BOUNDS: &[(&str, &str, &str, [u64; 3])] = &[
    ("ci", "two rivals for one slot", "servers=3 proposers=2 ballots=2 commands=2", [17_938, 2_358, 17]),
    ("log", "two slots, with gaps", "slots=2 commands=3", [243_439, 28_505, 24]),
    ("three-ballots", "a choice passes through another ballot", "proposers=3 ballots=3", [785_621, 94_411, 22]),
    ("write-one", "one voter chooses, and all promise", "accept-quorum=1 slots=2", [125_641, 14_678, 23]),
    ("quorums", "two of four voters choose, and three promise", "servers=4 accept-quorum=2", [133_816, 13_104, 21]),
    ("crash", "a crash", "crashes=1", [247_607, 33_052, 22]),
    ("disk", "a crash that loses what is not synced", "crashes=1 async-disk=true", [1_287_865, 155_861, 31]),
    (
        "disk-pair",
        "the same, where one promise makes a leader",
        "servers=2 accept-quorum=2 crashes=1 async-disk=true",
        [37_804, 6_827, 23],
    ),
    ("trim", "snapshots", "trimming=true", [61_837, 7_539, 19]),
    ("trim-log", "votes after a snapshot", "trimming=true slots=2 commands=3", [1_800_395, 191_796, 28]),
    (
        "trim-spare",
        "a leader that no quorum needs",
        "spare=2 trimming=true slots=2 commands=3",
        [1_892_409, 197_429, 28],
    ),
    ("reads", "reads", "reads=2 commands=1", [185_709, 19_518, 22]),
    ("stop", "three voters change", "changes=1 commands=1 slots=2", [1_672_237, 189_128, 28]),
    (
        "stop-pair",
        "a ballot of the old voters follows one of the new",
        "servers=2 spare=1 changes=1 ballots=3 slots=2 commands=1",
        [269_844, 48_848, 28],
    ),
    (
        "stop-log",
        "votes after a stop sign",
        "servers=2 accept-quorum=2 changes=1 ballots=4 slots=2",
        [3_113_245, 538_559, 33],
    ),
    (
        "stop-twice",
        "two stop signs",
        "servers=2 accept-quorum=2 changes=2 ballots=3 slots=2 commands=1",
        [368_539, 65_300, 28],
    ),
    (
        "stop-trim",
        "a stop sign with snapshots, a read and a crash",
        "servers=2 spare=1 changes=1 commands=0 trimming=true reads=1 crashes=1",
        [558_535, 82_938, 24],
    ),
    (
        "deep-stop",
        "three voters change in three ballots",
        "changes=1 commands=1 slots=2 ballots=3",
        [46_315_805, 5_019_957, 39],
    ),
    (
        "deep-stop-disk",
        "a stop sign with snapshots, a read and a lost write",
        "servers=2 spare=1 changes=1 commands=0 trimming=true reads=1 crashes=1 async-disk=true",
        [5_587_826, 709_433, 35],
    ),
];
