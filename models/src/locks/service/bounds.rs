//! Bounds of the lock service, with their recorded counts.

use super::liveness::LIVENESS;
use super::properties::EXCLUSION_AT_RESOURCE;
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "clients=2 attempts=1 lease=1 drift=0 opening=false shared=false queue=server \
                                   resource=none requests=unbounded lock-delay=false duplicates=false losses=0 \
                                   crashes=0 failovers=0 endless-failovers=false checkpoints=false stalled=false \
                                   commands=0";

pub(super) const BOUNDS: &[BoundRow] = &[
    // The resource.
    BoundRow::new("ci")
        .set("resource=sequencers crashes=1 failovers=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 4_148_736, distinct: 544_547, depth: 28 })
        .about("a resource that checks sequencers, a crash and a failover"),
    BoundRow::new("unprotected")
        .set("resource=trusting")
        .skip(LIVENESS)
        .expect_failures(&[EXCLUSION_AT_RESOURCE])
        .counts(Counts { generated: 427_225, distinct: 67_784, depth: 27 })
        .about("neither sequencers nor lock-delay: a late request of a dead holder is accepted"),
    BoundRow::new("late")
        .set("resource=trusting lock-delay=true")
        .skip(LIVENESS)
        .expect_failures(&[EXCLUSION_AT_RESOURCE])
        .fingerprints()
        .counts(Counts { generated: 698_641, distinct: 108_248, depth: 30 })
        .about("a lock-delay, and requests to the resource that outlast it"),
    BoundRow::new("lock-delay")
        .set("resource=trusting requests=bounded lock-delay=true failovers=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_646_696, distinct: 240_241, depth: 29 })
        .about("a lock-delay that outlasts all requests to the resource"),
    BoundRow::new("shared")
        .set("clients=3 lease=0 shared=true resource=sequencers")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 3_106_939, distinct: 559_757, depth: 29 })
        .about("three clients that read or write"),
    BoundRow::new("duplicates")
        .set("attempts=2 lease=0 resource=sequencers duplicates=true")
        .skip(LIVENESS)
        .counts(Counts { generated: 141_469, distinct: 20_869, depth: 28 })
        .about("two attempts for each client, and every request may be duplicated"),
    // Sessions.
    BoundRow::new("sessions")
        .set("drift=1 opening=true duplicates=true crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_417_848, distinct: 303_841, depth: 24 })
        .about("clients open their sessions, and their clocks are slow"),
    BoundRow::new("lease")
        .set("lease=2 crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_900_322, distinct: 288_441, depth: 25 })
        .about("a lease of two ticks"),
    BoundRow::new("failover")
        .set("lease=2 failovers=1 stalled=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 9_156_702, distinct: 1_338_943, depth: 30 })
        .about("a stalled master, master leases, and a lease of two ticks"),
    BoundRow::new("log")
        .set("lease=0 crashes=1 failovers=2 commands=8")
        .skip(LIVENESS)
        .counts(Counts { generated: 116_379, distinct: 38_629, depth: 16 })
        .about("two failovers, with a check of each master's log"),
    // The queue.
    BoundRow::new("queue")
        .set("clients=3 attempts=0 lease=0 losses=1 crashes=1")
        .counts(Counts { generated: 125_305, distinct: 18_136, depth: 17 })
        .about("three clients with unlimited attempts"),
    BoundRow::new("group")
        .set("clients=3 attempts=0 lease=0 shared=true crashes=1")
        .fingerprints()
        .counts(Counts { generated: 967_234, distinct: 147_352, depth: 29 })
        .about("three clients that read or write, with unlimited attempts"),
    BoundRow::new("watch")
        .set("clients=3 attempts=0 lease=0 queue=watch crashes=1")
        .counts(Counts { generated: 191_881, distinct: 23_603, depth: 26 })
        .about("three clients that wait by watches, with unlimited attempts"),
    BoundRow::new("watch-faults")
        .set("attempts=0 queue=watch losses=1 crashes=1 failovers=1")
        .fingerprints()
        .counts(Counts { generated: 1_281_695, distinct: 136_998, depth: 31 })
        .about("watches and leases, with a loss, a crash and a failover"),
    BoundRow::new("checkpoints")
        .set("attempts=0 lease=2 crashes=1 endless-failovers=true checkpoints=true")
        .fingerprints()
        .counts(Counts { generated: 3_802_591, distinct: 421_362, depth: 25 })
        .about("unlimited failovers, and each master continues the leases from checkpoints"),
    BoundRow::new("faults")
        .set("attempts=0 lock-delay=true losses=1 crashes=1 failovers=1")
        .fingerprints()
        .counts(Counts { generated: 1_364_195, distinct: 161_702, depth: 27 })
        .about("leases and a lock-delay, with a loss, a crash and a failover"),
    // Larger searches.
    BoundRow::new("deep-shared")
        .set("shared=true resource=sequencers crashes=1 failovers=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 19_966_514, distinct: 2_602_727, depth: 30 })
        .about("the bound `ci`, with readers and writers"),
    BoundRow::new("deep-lock-delay")
        .set("shared=true resource=trusting requests=bounded lock-delay=true crashes=1 failovers=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 13_923_976, distinct: 1_971_937, depth: 31 })
        .about("a lock-delay, with readers and writers"),
    BoundRow::new("deep-sessions")
        .set("drift=1 opening=true duplicates=true crashes=1 failovers=1 stalled=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 50_252_481, distinct: 5_909_379, depth: 31 })
        .about("clients open their sessions, their clocks are slow, and a master is stalled"),
    BoundRow::new("deep-queue")
        .set("clients=3 attempts=0")
        .fingerprints()
        .counts(Counts { generated: 10_654_605, distinct: 1_071_104, depth: 25 })
        .about("three clients with unlimited attempts, and leases"),
];
