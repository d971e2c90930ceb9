//! Bounds of sharding, with their constants and recorded counts.

use super::properties::LIVENESS;
use proofmark_vocabulary::{BoundRow, Counts};

pub(super) const DEFAULTS: &str =
    "nodes=2 arcs=1 keys=1 views=3 routers=1 writes=1 crashes=0 reads=0 disk=synchronous clean-up=false";

pub(super) const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("views=2 writes=2")
        .counts(Counts { generated: 10_189, distinct: 1_847, depth: 21 })
        .about("an arc with one key moves once while clients write it"),
    BoundRow::new("keys")
        .set("keys=2 views=2 writes=2 crashes=1")
        .counts(Counts { generated: 159_153, distinct: 20_051, depth: 26 })
        .about("an arc of two keys, copied one after the other, and a crash"),
    BoundRow::new("writes")
        .set("views=2 writes=3")
        .counts(Counts { generated: 184_030, distinct: 26_269, depth: 26 })
        .about("three writes of one key"),
    BoundRow::new("crash")
        .set("views=2 crashes=2")
        .counts(Counts { generated: 7_900, distinct: 1_671, depth: 20 })
        .about("the donor, the receiver or both crash"),
    BoundRow::new("crash-writes")
        .set("views=2 writes=2 crashes=2")
        .counts(Counts { generated: 108_281, distinct: 17_963, depth: 25 })
        .about("two writes, and two crashes"),
    BoundRow::new("disk")
        .set("views=2 writes=2 crashes=1 disk=asynchronous")
        .counts(Counts { generated: 323_016, distinct: 42_008, depth: 31 })
        .about("a crash loses unsynced writes"),
    BoundRow::new("stale-router")
        .set("routers=2")
        .counts(Counts { generated: 41_382, distinct: 6_398, depth: 27 })
        .about("two routers, each with a view of its own"),
    BoundRow::new("back")
        .counts(Counts { generated: 7_496, distinct: 1_694, depth: 26 })
        .about("an arc that is handed back, while messages of the first handoff are late"),
    BoundRow::new("to-and-fro")
        .set("views=4")
        .counts(Counts { generated: 59_442, distinct: 12_695, depth: 36 })
        .about("an arc moves up to three times"),
    BoundRow::new("abort")
        .set("keys=2 views=4 clean-up=true")
        .counts(Counts { generated: 505_529, distinct: 77_410, depth: 46 })
        .about("the handoff of an arc with two keys is aborted and repeated"),
    BoundRow::new("chain")
        .set("nodes=3")
        .counts(Counts { generated: 48_830, distinct: 10_345, depth: 27 })
        .about("an arc moves among three nodes"),
    BoundRow::new("chain-crash")
        .set("nodes=3 crashes=1")
        .counts(Counts { generated: 324_658, distinct: 61_383, depth: 29 })
        .about("the same, and a crash"),
    BoundRow::new("overlap")
        .set("nodes=3 arcs=2 keys=2 views=2")
        .counts(Counts { generated: 59_600, distinct: 9_715, depth: 24 })
        .about("two arcs that move at once among three nodes"),
    BoundRow::new("overlap-crash")
        .set("nodes=3 arcs=2 keys=2 views=2 crashes=1")
        .counts(Counts { generated: 371_926, distinct: 56_456, depth: 26 })
        .about("the same, and a crash"),
    BoundRow::new("overlap-back")
        .set("arcs=2 keys=2")
        .fingerprints()
        .counts(Counts { generated: 2_048_928, distinct: 303_545, depth: 41 })
        .about("two arcs move at once, and then move again"),
    BoundRow::new("anew")
        .set("arcs=2 keys=2 writes=0 crashes=1 clean-up=true")
        .fingerprints()
        .counts(Counts { generated: 1_051_417, distinct: 178_680, depth: 38 })
        .about("two arcs move, and a handoff may be aborted and repeated, with a crash and clean-up"),
    BoundRow::new("clean-up")
        .set("clean-up=true")
        .counts(Counts { generated: 9_132, distinct: 2_097, depth: 27 })
        .about("a donor deletes its data after the handoff, and the arc comes back"),
    BoundRow::new("clean-up-crash")
        .set("writes=2 crashes=1 clean-up=true")
        .fingerprints()
        .counts(Counts { generated: 1_404_238, distinct: 243_978, depth: 35 })
        .about("the same, with two writes and a crash"),
    BoundRow::new("read")
        .set("arcs=2 keys=2 views=2 reads=1")
        .counts(Counts { generated: 211_116, distinct: 31_826, depth: 26 })
        .about("a snapshot read of two arcs while they move"),
    BoundRow::new("read-disk")
        .set("views=2 crashes=1 reads=1 disk=asynchronous")
        .counts(Counts { generated: 60_705, distinct: 8_851, depth: 24 })
        .about("an arc is read while a crash may lose unsynced writes"),
    BoundRow::new("read-back")
        .set("routers=2 reads=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_414_680, distinct: 196_882, depth: 31 })
        .about("an arc is read while it is handed off and back"),
    BoundRow::new("read-crash")
        .set("arcs=2 keys=2 views=2 crashes=1 reads=1 clean-up=true")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 1_374_373, distinct: 209_307, depth: 30 })
        .about("two arcs are read, with a crash and clean-up"),
    BoundRow::new("disk-chain")
        .set("nodes=3 crashes=1 disk=asynchronous clean-up=true")
        .fingerprints()
        .counts(Counts { generated: 2_055_834, distinct: 259_958, depth: 37 })
        .about("three nodes, with clean-up and a crash that loses unsynced writes"),
    BoundRow::new("deep-chain")
        .set("nodes=3 writes=2 crashes=1 clean-up=true")
        .fingerprints()
        .counts(Counts { generated: 13_598_167, distinct: 2_175_111, depth: 37 })
        .about("three nodes, two writes, a crash, clean-up"),
    BoundRow::new("deep-overlap")
        .set("nodes=3 arcs=2 keys=2")
        .skip(LIVENESS)
        .fingerprints()
        .counts(Counts { generated: 37_268_154, distinct: 5_116_945, depth: 43 })
        .about("two arcs, three nodes, three views"),
];
