//! Bounds of the lease lock, with their constants and recorded counts.

use super::properties::{EXCLUSION_AT_RESOURCE, EXCLUSION_AT_SERVER, LIVENESS, NO_EARLY_EXPIRY};
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str = "clients=2 servers=1 ttl=2 drift=0 requests=2 sequencer=false watchdog=false \
                                   reads=false durable=true late-restart=false clock=monotonic pauses=0 crashes=0 \
                                   server-crashes=0 jumps=0 duplicates=0 delays=0";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("sequencer=true reads=true pauses=1 crashes=1 server-crashes=1 duplicates=1 delays=1")
        .fingerprints()
        .counts(Counts { generated: 1_829_630, distinct: 407_781, depth: 27 })
        .about("one server with sequencers, and all faults except clock jumps"),
    BoundRow::new("calm")
        .set("requests=3 reads=true")
        .counts(Counts { generated: 46_138, distinct: 15_567, depth: 22 })
        .about("no pauses or delays, so the lease alone protects the resource"),
    BoundRow::new("crash")
        .set("crashes=1")
        .counts(Counts { generated: 9_230, distinct: 2_811, depth: 16 })
        .about("a holder crashes, and its lease expires"),
    BoundRow::new("paused")
        .set("ttl=1 pauses=1")
        .expect_failures(&[EXCLUSION_AT_RESOURCE])
        .counts(Counts { generated: 3_892, distinct: 1_443, depth: 17 })
        .about("a paused holder outlives its lease and writes"),
    BoundRow::new("delayed")
        .set("ttl=1 delays=1")
        .expect_failures(&[EXCLUSION_AT_RESOURCE])
        .counts(Counts { generated: 3_810, distinct: 1_291, depth: 17 })
        .about("a write arrives after its holder's lease has expired"),
    BoundRow::new("fenced")
        .set("ttl=1 sequencer=true reads=true pauses=1 delays=1")
        .counts(Counts { generated: 18_824, distinct: 6_073, depth: 19 })
        .about("pauses and delays, and the resource rejects stale sequencers"),
    BoundRow::new("fenced-paused")
        .set("ttl=1 sequencer=true pauses=1")
        .counts(Counts { generated: 3_828, distinct: 1_413, depth: 17 })
        .about("a paused holder outlives its lease, and the resource refuses its write"),
    BoundRow::new("copied")
        .set("ttl=1 sequencer=true duplicates=1")
        .counts(Counts { generated: 6_390, distinct: 2_181, depth: 17 })
        .about("a duplicate of a request or a write arrives late"),
    BoundRow::new("fenced-restart")
        .set("ttl=1 sequencer=true pauses=1 server-crashes=1 duplicates=1")
        .counts(Counts { generated: 62_506, distinct: 18_189, depth: 21 })
        .about("the server restarts, and keeps its counter of sequencers"),
    BoundRow::new("fenced-jump")
        .set("sequencer=true clock=wall pauses=1 jumps=1")
        .expect_failures(&[EXCLUSION_AT_SERVER, NO_EARLY_EXPIRY])
        .counts(Counts { generated: 25_596, distinct: 7_933, depth: 19 })
        .about("the server's clock jumps: two clients hold the lock, but sequencers protect the resource"),
    BoundRow::new("drift")
        .set("ttl=3 drift=1 watchdog=true")
        .counts(Counts { generated: 20_354, distinct: 5_533, depth: 19 })
        .about("a client's clock is slow"),
    BoundRow::new("watchdog")
        .set("ttl=3 sequencer=true watchdog=true pauses=1 crashes=1")
        .counts(Counts { generated: 114_222, distinct: 27_623, depth: 22 })
        .about("a holder renews its lease, and is paused"),
    BoundRow::new("redlock")
        .set("servers=3")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 445_158, distinct: 113_547, depth: 22 })
        .about("three servers with monotonic clocks"),
    BoundRow::new("redlock-jump")
        .set("servers=3 clock=wall jumps=1")
        .skip(LIVENESS)
        .expect_failures(&[EXCLUSION_AT_SERVER, EXCLUSION_AT_RESOURCE, NO_EARLY_EXPIRY])
        .fingerprints()
        .counts(Counts { generated: 1_574_646, distinct: 342_165, depth: 22 })
        .about("three servers use the wall clock, which jumps on one of them"),
    BoundRow::new("redlock-paused")
        .set("servers=3 ttl=1 pauses=1")
        .expect_failures(&[EXCLUSION_AT_RESOURCE])
        .counts(Counts { generated: 263_622, distinct: 67_155, depth: 23 })
        .about("three servers, and a paused holder still writes after its lease"),
    BoundRow::new("redlock-copied")
        .set("servers=3 ttl=1 duplicates=1")
        .counts(Counts { generated: 314_728, distinct: 65_255, depth: 22 })
        .about("three servers, one of which receives a late duplicate of a request"),
    BoundRow::new("redlock-drift")
        .set("servers=3 drift=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 452_206, distinct: 114_999, depth: 22 })
        .about("three servers, and a client's clock is slow"),
    BoundRow::new("redlock-watchdog")
        .set("servers=3 watchdog=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_141_934, distinct: 273_787, depth: 41 })
        .about("three servers, and a holder renews its lease"),
    BoundRow::new("redlock-forgets")
        .set("servers=3 durable=false server-crashes=1")
        .skip(LIVENESS)
        .expect_failures(&[EXCLUSION_AT_SERVER, EXCLUSION_AT_RESOURCE, NO_EARLY_EXPIRY])
        .fingerprints()
        .counts(Counts { generated: 2_331_626, distinct: 492_313, depth: 23 })
        .about("one of three servers crashes and loses its key"),
    BoundRow::new("redlock-durable")
        .set("servers=3 server-crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_729_078, distinct: 567_735, depth: 24 })
        .about("one of three servers crashes and has its keys on disk"),
    BoundRow::new("redlock-late-restart")
        .set("servers=3 durable=false late-restart=true server-crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 2_518_040, distinct: 580_473, depth: 25 })
        .about("one of three servers loses its key, and stays down until that key would have expired"),
    BoundRow::new("deep")
        .set("clients=3 requests=3 sequencer=true pauses=1 crashes=1 duplicates=1 delays=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 55_696_508, distinct: 12_562_180, depth: 32 })
        .about("three clients and one server, with a pause, a client's crash, a duplicate and a delay"),
    BoundRow::new("deep-redlock")
        .set("servers=3 ttl=3 watchdog=true crashes=1")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 13_955_378, distinct: 2_702_951, depth: 43 })
        .about("three servers, a holder that renews its lease, and a client's crash"),
];
