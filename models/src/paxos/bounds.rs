//! Bounds of multi-decree Paxos, with their constants and recorded counts.

use super::properties::LIVENESS;
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "servers=3 proposers=2 replicas=2 ballots=2 slots=1 commands=2 \
                                   prepare-quorum=majority accept-quorum=majority crashes=0 disk=synchronous \
                                   disk-loss=false forwarding=false trimming=false reads=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .skip(LIVENESS)
        .counts(Counts { generated: 328_078, distinct: 52_641, depth: 23 })
        .about("two proposers compete for one slot"),
    BoundRow::new("live")
        .set("commands=1 forwarding=true")
        .counts(Counts { generated: 296_131, distinct: 44_901, depth: 26 })
        .about("one slot, liveness included"),
    BoundRow::new("alone")
        .set("servers=1 proposers=1 replicas=1 ballots=1 slots=2 trimming=true")
        .counts(Counts { generated: 192, distinct: 64, depth: 15 })
        .about("one server, liveness included"),
    BoundRow::new("room")
        .set("proposers=1 ballots=1 slots=2")
        .counts(Counts { generated: 135_569, distinct: 12_591, depth: 22 })
        .about("one leader, and a slot for every command"),
    BoundRow::new("pair")
        .set("servers=2 slots=3")
        .counts(Counts { generated: 188_951, distinct: 19_570, depth: 34 })
        .about("two servers, and a log with gaps, liveness included"),
    BoundRow::new("log")
        .set("replicas=1 slots=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 16_008_988, distinct: 2_062_305, depth: 31 })
        .about("two slots: gaps among three servers"),
    BoundRow::new("three-ballots")
        .set("replicas=1 ballots=3")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 4_598_807, distinct: 1_018_755, depth: 30 })
        .about("a chosen value must survive two later ballots"),
    BoundRow::new("retry")
        .set("proposers=1 replicas=1")
        .skip(LIVENESS)
        .counts(Counts { generated: 55_259, distinct: 13_069, depth: 21 })
        .about("one proposer tries again in a second ballot"),
    BoundRow::new("failover")
        .set("commands=1 crashes=1")
        .fingerprints()
        .counts(Counts { generated: 985_215, distinct: 150_729, depth: 26 })
        .about("the leader crashes and need not restart, liveness included"),
    BoundRow::new("crash")
        .set("replicas=1 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 559_311, distinct: 115_521, depth: 24 })
        .about("a crash"),
    BoundRow::new("disk")
        .set("replicas=1 crashes=1 disk=asynchronous")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_171_446, distinct: 389_652, depth: 33 })
        .about("a crash that loses unsynced writes"),
    BoundRow::new("disk-pair")
        .set("servers=2 replicas=1 accept-quorum=1 crashes=1 disk=asynchronous")
        .skip(LIVENESS)
        .counts(Counts { generated: 18_048, distinct: 4_811, depth: 26 })
        .about("a crash that loses unsynced writes, with an accept quorum of one"),
    BoundRow::new("disk-loss")
        .set("servers=2 slots=2 accept-quorum=1 crashes=1 disk-loss=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 5_933_031, distinct: 692_388, depth: 34 })
        .about("a lost disk, with an accept quorum of one"),
    BoundRow::new("recovery")
        .set("proposers=1 replicas=1 commands=1 crashes=1 disk=asynchronous forwarding=true")
        .fingerprints()
        .counts(Counts { generated: 979_604, distinct: 170_632, depth: 38 })
        .about("the only proposer or an acceptor restarts, liveness included"),
    BoundRow::new("quorums")
        .set("servers=4 replicas=1 prepare-quorum=3 accept-quorum=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 720_559, distinct: 132_657, depth: 25 })
        .about("four servers, with a prepare quorum of three and an accept quorum of two"),
    BoundRow::new("write-one")
        .set("replicas=1 slots=2 prepare-quorum=3 accept-quorum=1")
        .skip(LIVENESS)
        .counts(Counts { generated: 700_739, distinct: 93_198, depth: 31 })
        .about("two slots, with an accept quorum of one"),
    BoundRow::new("trim")
        .set("proposers=1 replicas=3 commands=1 trimming=true")
        .fingerprints()
        .counts(Counts { generated: 941_933, distinct: 119_731, depth: 31 })
        .about("trimming, liveness included"),
    BoundRow::new("trim-pair")
        .set("servers=2 slots=2 accept-quorum=1 trimming=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_505_831, distinct: 190_636, depth: 35 })
        .about("logs that begin in different slots"),
    BoundRow::new("trim-crash")
        .set("servers=2 proposers=1 ballots=1 slots=2 crashes=1 trimming=true")
        .counts(Counts { generated: 27_094, distinct: 3_707, depth: 27 })
        .about("a replica crashes and recovers from its checkpoint, liveness included"),
    BoundRow::new("trim-rivals")
        .set("servers=2 slots=2 crashes=1 trimming=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_508_243, distinct: 335_400, depth: 37 })
        .about("a crash while a trimmed log changes its leader"),
    BoundRow::new("reads")
        .set("commands=1 reads=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 5_190_406, distinct: 730_305, depth: 27 })
        .about("reads among three servers"),
    BoundRow::new("reads-pair")
        .set("servers=2 commands=1 prepare-quorum=1 reads=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 176_825, distinct: 31_873, depth: 22 })
        .about("reads, with a prepare quorum of one"),
    BoundRow::new("reads-crash")
        .set("servers=2 commands=1 prepare-quorum=1 crashes=1 disk=asynchronous reads=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_551_856, distinct: 252_109, depth: 33 })
        .about("reads, and a crash that loses an unsynced promise"),
    BoundRow::new("reads-trim")
        .set("servers=2 commands=1 prepare-quorum=1 trimming=true reads=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 358_713, distinct: 68_989, depth: 26 })
        .about("reads of a log that is trimmed"),
    BoundRow::new("deep-trim")
        .set("replicas=3 slots=2 commands=1 trimming=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 6_116_884, distinct: 713_811, depth: 43 })
        .about("three trimmed logs and competing proposers"),
    BoundRow::new("deep-trim-crash")
        .set("replicas=3 slots=2 commands=1 crashes=1 trimming=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 44_846_273, distinct: 5_300_689, depth: 45 })
        .about("three trimmed logs, competing proposers and a crash"),
    BoundRow::new("deep-log-crash")
        .set("replicas=1 slots=2 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 100_496_551, distinct: 12_743_457, depth: 36 })
        .about("gaps among three servers, and a crash"),
    BoundRow::new("deep-reads-crash")
        .set("commands=1 crashes=1 reads=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 27_936_143, distinct: 3_684_393, depth: 30 })
        .about("reads among three servers, and a crash"),
];
