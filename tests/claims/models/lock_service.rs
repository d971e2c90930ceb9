//! The claims of `lock-service`.

use crate::claims::{Claims, Feature, Refutation, Story};

pub(super) const CLAIMS: Claims =
    Claims { model: "lock-service", stories: STORIES, features: FEATURES, refutations: REFUTATIONS };

const STORIES: &[Story] = &[
    Story::of_bound("unprotected", RESOURCE).steps(&[SENDS, EXPIRES, SECOND_WRITES, FIRST_WRITES]),
    Story::of_bound("late", RESOURCE).steps(&[SENDS, EXPIRES, DELAY_ENDS, SECOND_WRITES, FIRST_WRITES]),
    Story::of_mutant("chubby-lock-delay").steps(&[SENDS, EXPIRES, SECOND_WRITES, FIRST_WRITES]).without(&[DELAY_ENDS]),
    // Unlike above, the holder sends after its session has ended.
    Story::of_mutant("consul-lock-partitioned-holder")
        .steps(&[EXPIRES, SENDS, DELAY_ENDS, SECOND_WRITES, FIRST_WRITES])
        .ends_with(&["clients[0].phase = holding", "clients[1].phase = holding"]),
    Story::of_mutant("etcd-old-leader-revokes-leases").steps(&[
        "there is a new master",
        "the master answers the KeepAlive of client 0",
        "the stalled master ends the session of client 0",
        EXPIRES,
    ]),
    // Client 1 queues behind client 0. Its session ends while client 0 still holds the lock.
    Story::of_mutant("etcd-lock-granted-after-expiry")
        .steps(&["client 0 arrives", "client 1 arrives", "client 1 looks", "ends the session of client 1", EXPIRES])
        .without(&["sends its request again"])
        .ends_with(&["clients[1].grant = 0", "cell.sessions[1].session = ended"]),
    Story::of_mutant("etcd-no-lease-checkpoint")
        .repeats(&["a tick passes", "there is a new master"])
        .ends_with(&["clients[0].phase = crashed", FIRST_HAS_THE_LOCK]),
    Story::of_mutant("zk-lock-missed-watch")
        .steps(&["client 0 looks", "client 0 is told that what it watched is gone"])
        .ends_with(&["clients[0].phase = waiting", "clients[0].notified = false", FIRST_HAS_THE_LOCK]),
    Story::of_mutant("zk-lock-release-connloss")
        .steps(&["request of client 0 arrives", "request of client 0 is lost"])
        .repeats(&["answers the KeepAlive of client 0"])
        .ends_with(&["clients[0].phase = idle", FIRST_HAS_THE_LOCK]),
    Story::of_mutant("release-starts-lock-delay")
        .without(&["ends the session"])
        .ends_with(&["clients[0].phase = releasing", "cell.lock_delay = true"]),
    Story::of_mutant("all-watch-holder").ends_with(&["clients[1].notified = true", "clients[2].notified = true"]),
    Story::of_mutant("drop-own-node").steps(&[EXPIRES, "client 0 looks"]).ends_with(&["clients[0].phase = holding"]),
];

const FEATURES: &[Feature] = &[
    Feature::size("clients"),
    Feature::size("attempts"),
    Feature::fires("lease", &["Tick", "Renew", "Expire", "GiveUp"]),
    Feature::changes_counts("drift"),
    Feature::fires("opening", &["OpenSession"]),
    Feature::reaches("shared", "can share"),
    Feature::fires("queue", &["Look", "Sleep", "Notify"]).unless(&["server"]),
    Feature::fires("resource", &["Operate", "Accept"]).unless(&["none"]),
    Feature::fires("resource", &["Reject"]).unless(&["none", "trusting"]),
    Feature::changes_counts("requests").unless(&["unbounded"]),
    Feature::fires("lock-delay", &["EndDelay"]),
    Feature::fires("duplicates", &["AcquireAgain", "ReleaseAgain"]),
    Feature::fires("losses", &["LoseRequest"]),
    Feature::fires("crashes", &["Crash"]),
    Feature::fires("failovers", &["Failover"]),
    Feature::fires("endless-failovers", &["Failover"]),
    Feature::fires("checkpoints", &["Checkpoint"]),
    Feature::fires("stalled", &["RenewMaster", "Failover"]),
    Feature::changes_counts("commands"),
];

const REFUTATIONS: &[Refutation] = &[
    Refutation::of("the lock can always become free").at("queue").set("clients=2").mutant("expiry-keeps-lock"),
    Refutation::of("can be granted after a wait").at("duplicates").set("attempts=1").mutant("release-serves-nobody"),
    Refutation::of("can fail over while the lock is held").set("clients=1 crashes=0").mutant("refuses-renewals"),
    Refutation::of("can fence off a former holder's late request")
        .at("duplicates")
        .set("attempts=1")
        .mutant("drop-sequencer-current"),
    Refutation::of("can wait for the lock-delay")
        .at("faults")
        .set("losses=0 crashes=0 failovers=0")
        .mutant("chubby-lock-delay"),
    Refutation::of("can share").at("shared").mutant("refuses-requests"),
    Refutation::of("a writer can wait for several readers").at("group").set("crashes=0").mutant("grants-what-is-held"),
    Refutation::of("a writer can be granted while a reader waits")
        .at("group")
        .set("crashes=0")
        .mutant("grants-what-is-held"),
    Refutation::of("a waiter can be notified before it sleeps").at("watch").mutant("grants-what-is-held"),
];

const SENDS: &str = "client 0 sends a request to the resource";
const EXPIRES: &str = "the master ends the session of client 0";
const DELAY_ENDS: &str = "the lock-delay is over";
const FIRST_WRITES: &str = "the resource accepts the request of client 0";
const SECOND_WRITES: &str = "the resource accepts the request of client 1";
const FIRST_HAS_THE_LOCK: &str = "cell.sessions[0].sequencer = 0";

const RESOURCE: &str = "mutual exclusion at the resource";
