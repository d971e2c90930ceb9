//! Bounds of Raft, with their constants and recorded counts.

use super::liveness::{ALWAYS_CAN, LEADS_TO, LIVENESS, REMOVED_STEPS_DOWN};
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "servers=3 terms=1 requests=0 messages=1 duplicates=0 crashes=0 batch=1 blank=false \
                                   hints=true pre-vote=none check-quorum=false async-disk=false compactions=0 \
                                   apply-lag=false change=none members=all changes=0 at-apply=false transfers=0 \
                                   reads=0 leases=false follower-reads=false links=all window=0 answers=false \
                                   start=empty candidates=all";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("terms=2 requests=1")
        .counts(Counts { generated: 104_179, distinct: 36_210, depth: 33 })
        .about("two leaders, one request"),
    BoundRow::new("overlap")
        .set("terms=2 requests=1 messages=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 4_689_841, distinct: 1_012_821, depth: 36 })
        .about("two messages in flight"),
    BoundRow::new("late")
        .set("requests=2 messages=2 duplicates=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_806_408, distinct: 624_861, depth: 32 })
        .about("late and duplicated messages"),
    BoundRow::new("conflicts")
        .set("terms=2 requests=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 694_390, distinct: 242_607, depth: 40 })
        .about("two requests, of which one is overwritten"),
    BoundRow::new("conflicts-batch")
        .set("terms=2 requests=3 batch=2 hints=false")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 3_898_156, distinct: 1_342_191, depth: 48 })
        .about("two entries per message, without hints"),
    BoundRow::new("three-terms")
        .set("terms=3 requests=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 7_241_164, distinct: 2_393_032, depth: 46 })
        .about("three leaders"),
    BoundRow::new("four-voters")
        .set("servers=4 messages=2 duplicates=1")
        .skip(LIVENESS)
        .counts(Counts { generated: 209_397, distinct: 43_035, depth: 18 })
        .about("four voters, and a duplicated vote"),
    BoundRow::new("forgotten-vote")
        .set("crashes=1")
        .skip(LIVENESS)
        .counts(Counts { generated: 7_396, distinct: 2_338, depth: 14 })
        .about("one term, one crash"),
    BoundRow::new("crashes")
        .set("terms=2 messages=2 duplicates=1 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 4_451_959, distinct: 822_247, depth: 23 })
        .about("elections with a crash and a duplicated message"),
    BoundRow::new("crashes-log")
        .set("terms=2 requests=1 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 867_382, distinct: 257_010, depth: 35 })
        .about("two leaders, one request and a crash"),
    BoundRow::new("pre-vote")
        .set("terms=2 messages=2 pre-vote=all")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 18_228_058, distinct: 2_372_990, depth: 39 })
        .about("elections with pre-vote"),
    BoundRow::new("pre-vote-two")
        .set("servers=2 terms=3 requests=1 crashes=1 pre-vote=all")
        .counts(Counts { generated: 72_153, distinct: 20_710, depth: 43 })
        .about("two servers, both with pre-vote"),
    BoundRow::new("pre-vote-mixed")
        .set("terms=2 requests=1 pre-vote=all-but-first")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 557_816, distinct: 130_416, depth: 43 })
        .about("pre-vote at all servers but one"),
    BoundRow::new("check-quorum")
        .set("terms=2 requests=1 check-quorum=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_900_822, distinct: 448_314, depth: 38 })
        .about("leaders that hear from no quorum"),
    BoundRow::new("check-quorum-single")
        .set("requests=1 check-quorum=true")
        .counts(Counts { generated: 133_936, distinct: 33_872, depth: 26 })
        .about("one leader that may hear from no quorum"),
    BoundRow::new("pre-vote-check-quorum")
        .set("terms=2 pre-vote=all check-quorum=true")
        .fingerprints()
        .counts(Counts { generated: 971_323, distinct: 172_115, depth: 38 })
        .about("elections with both pre-vote and check-quorum"),
    BoundRow::new("bridge")
        .set("servers=4 terms=2 check-quorum=true links=bridge")
        .fingerprints()
        .counts(Counts { generated: 3_706_536, distinct: 702_474, depth: 39 })
        .about("a partial partition, in which one server reaches both sides"),
    BoundRow::new("bridge-three")
        .set("terms=2 requests=1 check-quorum=true links=bridge")
        .fingerprints()
        .counts(Counts { generated: 3_675_633, distinct: 772_948, depth: 39 })
        .about("replication during a partial partition"),
    BoundRow::new("disk")
        .set("terms=2 requests=1 crashes=1 async-disk=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_599_213, distinct: 719_310, depth: 46 })
        .about("a disk that has to be synced"),
    BoundRow::new("disk-blank")
        .set("blank=true async-disk=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 9_805, distinct: 3_855, depth: 28 })
        .about("a new leader's blank entry waits for the disk"),
    BoundRow::new("disk-single")
        .set("servers=1 requests=2 crashes=1 async-disk=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 93, distinct: 75, depth: 11 })
        .about("one server and its disk"),
    BoundRow::new("snapshots")
        .set("terms=2 requests=2 compactions=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_183_378, distinct: 391_905, depth: 41 })
        .about("logs that are compacted"),
    BoundRow::new("snapshots-conflict")
        .set("terms=2 requests=3 compactions=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 8_738_875, distinct: 2_737_944, depth: 48 })
        .about("a snapshot replaces conflicting entries"),
    BoundRow::new("snapshots-late")
        .set("requests=2 messages=2 duplicates=1 compactions=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 5_149_984, distinct: 1_106_613, depth: 33 })
        .about("a compacted log, and late messages"),
    BoundRow::new("snapshots-purged")
        .set("requests=3 messages=2 compactions=1 start=led")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 571_523, distinct: 120_010, depth: 25 })
        .about("a late append whose previous entry is compacted"),
    BoundRow::new("snapshots-apply")
        .set("requests=2 crashes=1 compactions=1 apply-lag=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_027_338, distinct: 480_586, depth: 37 })
        .about("a log that is applied later and compacted"),
    BoundRow::new("joint")
        .set("terms=2 blank=true change=joint members=replace changes=2")
        .counts(Counts { generated: 67_775, distinct: 27_725, depth: 74 })
        .about("joint consensus replaces one server"),
    BoundRow::new("joint-removed")
        .set("terms=3 blank=true change=joint members=replace changes=1")
        .fingerprints()
        .counts(Counts { generated: 436_712, distinct: 161_128, depth: 70 })
        .about("a removed server is still needed for an election"),
    BoundRow::new("joint-two")
        .set(
            "servers=5 terms=2 requests=1 change=joint members=replace-two changes=1 start=led \
             candidates=second-and-last",
        )
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 11_162_534, distinct: 4_066_353, depth: 66 })
        .about("two of three servers are replaced at once"),
    BoundRow::new("joint-compacted")
        .set("requests=1 blank=true compactions=1 change=joint members=replace changes=1")
        .counts(Counts { generated: 48_151, distinct: 15_936, depth: 48 })
        .about("a leader that is removed, and compacts its log"),
    // No membership change removes a leader here.
    BoundRow::new("learners")
        .set("terms=2 crashes=1 blank=true change=joint members=promote changes=1")
        .skip(&[REMOVED_STEPS_DOWN])
        .fingerprints()
        .counts(Counts { generated: 1_962_121, distinct: 678_447, depth: 57 })
        .about("a learner is promoted"),
    BoundRow::new("single")
        .set("terms=2 blank=true change=single members=grow changes=2")
        .counts(Counts { generated: 39_842, distinct: 16_536, depth: 57 })
        .about("from one server to three, one at a time"),
    BoundRow::new("at-apply")
        .set("terms=2 crashes=1 blank=true apply-lag=true change=single members=grow changes=2 at-apply=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 967_289, distinct: 240_157, depth: 71 })
        .about("single-server changes that take effect when applied"),
    BoundRow::new("at-apply-joint")
        .set("blank=true apply-lag=true change=joint members=replace changes=1 at-apply=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 14_177, distinct: 4_025, depth: 49 })
        .about("a joint change that takes effect when applied"),
    BoundRow::new("at-apply-deadlock")
        .set("requests=1 blank=true apply-lag=true change=joint members=replace changes=1 at-apply=true")
        .expect_failures(ALWAYS_CAN)
        .counts(Counts { generated: 255_218, distinct: 64_547, depth: 59 })
        .about("a removed leader with a longer log blocks all elections, if changes take effect when applied"),
    BoundRow::new("snapshots-joint")
        .set("servers=4 blank=true compactions=1 change=joint members=replace changes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_040_071, distinct: 346_880, depth: 53 })
        .about("a snapshot of a joint configuration"),
    BoundRow::new("snapshots-joint-crash")
        .set("terms=2 crashes=1 blank=true compactions=2 change=joint members=replace changes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_760_601, distinct: 699_178, depth: 62 })
        .about("snapshots of joint configurations, and a crash"),
    BoundRow::new("pre-vote-joint")
        .set("terms=2 messages=2 blank=true pre-vote=all change=joint members=replace changes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 5_885_337, distinct: 1_121_429, depth: 70 })
        .about("pre-vote during a joint change"),
    BoundRow::new("answers")
        .set("terms=2 requests=2 answers=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 694_390, distinct: 242_607, depth: 40 })
        .about("responses to clients"),
    BoundRow::new("transfer")
        .set("terms=2 requests=1 transfers=1")
        .fingerprints()
        .counts(Counts { generated: 615_361, distinct: 165_945, depth: 34 })
        .about("a leadership transfer"),
    BoundRow::new("reads")
        .set("terms=2 blank=true reads=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 691_948, distinct: 227_220, depth: 42 })
        .about("reads confirmed by a quorum"),
    BoundRow::new("follower-reads")
        .set("terms=2 blank=true apply-lag=true reads=1 follower-reads=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 10_284_559, distinct: 2_626_455, depth: 48 })
        .about("reads at followers"),
    BoundRow::new("leases")
        .set("terms=2 blank=true check-quorum=true reads=1 leases=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 9_869_335, distinct: 2_174_649, depth: 46 })
        .about("reads under a lease"),
    BoundRow::new("window")
        .set("servers=2 requests=3 messages=3 duplicates=1 window=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 3_347_467, distinct: 477_475, depth: 45 })
        .about("pipelined appends that are late or duplicated"),
    BoundRow::new("window-batch")
        .set("servers=2 requests=3 messages=2 batch=2 window=2")
        .skip(LIVENESS)
        .counts(Counts { generated: 137_557, distinct: 28_446, depth: 34 })
        .about("pipelined appends with two entries each"),
    BoundRow::new("window-conflicts")
        .set("terms=2 requests=2 window=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 12_397_288, distinct: 2_878_143, depth: 48 })
        .about("pipelined appends of two leaders"),
    // No membership change removes a leader here.
    BoundRow::new("window-snapshots")
        .set("requests=3 messages=2 crashes=1 compactions=1 change=single members=grow changes=1 window=2")
        .skip(&[REMOVED_STEPS_DOWN])
        .fingerprints()
        .counts(Counts { generated: 3_354_613, distinct: 591_144, depth: 48 })
        .about("a follower that waits for a snapshot"),
    BoundRow::new("deep-leases-crash")
        .set("terms=2 crashes=1 blank=true check-quorum=true reads=1 leases=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 63_240_691, distinct: 12_311_334, depth: 48 })
        .about("a lease and a crash"),
    BoundRow::new("deep-figure-8")
        .set("terms=4 requests=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 54_558_268, distinct: 17_196_488, depth: 56 })
        .about("four terms, in which an old entry may be overwritten"),
    BoundRow::new("deep-reads")
        .set("terms=2 messages=2 blank=true reads=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 43_895_902, distinct: 8_973_042, depth: 45 })
        .about("two reads, and two messages in flight"),
    BoundRow::new("deep-shrink")
        .set("servers=4 terms=2 requests=1 change=single members=shrink changes=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 49_234_675, distinct: 15_745_875, depth: 70 })
        .about("a new leader starts a change without knowing of its predecessor's"),
    // With four servers, fairness would need more classes of actions than a check has room for.
    BoundRow::new("deep-joint-crash")
        .set("servers=4 requests=1 crashes=1 blank=true change=joint members=swap changes=1")
        .skip(LEADS_TO)
        .fingerprints()
        .counts(Counts { generated: 66_353_885, distinct: 19_698_383, depth: 62 })
        .about("a voter and a learner change places, and one crashes"),
    BoundRow::new("deep-pre-vote-joint")
        .set("terms=3 messages=2 blank=true pre-vote=all change=joint members=replace changes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 318_046_093, distinct: 51_710_704, depth: 97 })
        .about("pre-vote during a joint change, three terms"),
    BoundRow::new("deep-pre-vote-check-quorum")
        .set("terms=2 requests=1 pre-vote=all check-quorum=true")
        .fingerprints()
        .counts(Counts { generated: 7_108_414, distinct: 1_361_471, depth: 51 })
        .about("pre-vote and check-quorum, with logs that differ"),
    BoundRow::new("deep-at-apply-joint")
        .set("terms=2 crashes=1 blank=true apply-lag=true change=joint members=grow changes=1 at-apply=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 6_403_638, distinct: 1_515_129, depth: 68 })
        .about("a joint change that takes effect when applied, two leaders and a crash"),
    BoundRow::new("deep-snapshots-joint")
        .set("terms=3 crashes=1 blank=true compactions=2 change=joint members=replace changes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 75_783_961, distinct: 18_299_972, depth: 78 })
        .about("snapshots of joint configurations, and a crash, three terms"),
    BoundRow::new("deep-transfer-lease")
        .set("terms=2 blank=true check-quorum=true transfers=1 reads=1 leases=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 74_459_719, distinct: 13_474_119, depth: 50 })
        .about("a leadership transfer under a lease"),
    BoundRow::new("deep-window-restart")
        .set("terms=2 requests=2 crashes=1 async-disk=true window=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 279_303_100, distinct: 51_426_405, depth: 61 })
        .about("pipelined appends, a disk that has to be synced, and a crash"),
    BoundRow::new("deep-disk")
        .set("terms=2 requests=1 messages=2 crashes=1 async-disk=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 94_356_163, distinct: 18_374_436, depth: 50 })
        .about("two messages in flight, and a disk that has to be synced"),
];
