//! Bugs in storages, networks and state machines, each with the evidence that must name it.

use openraft_0_9::StoredMembership;
use proofmark_openraft::v0_9::sample::{Answer, Flaws, Sample, Write};
use proofmark_openraft::{Registers, Simulation, wrong_answer};
use proofmark_raft_runs::sim::assert_named;

/// A bug as users write it: its name, how to plant it, and the evidence that must name it.
type Bug = (&'static str, fn() -> Flaws, &'static str);

const BUGS: [Bug; 12] = [
    ("a vote is not synced", || with_writes(|write| !matches!(write, Write::Vote(_))), "current_term"),
    ("entries are not synced", || with_writes(|write| !matches!(write, Write::Append(_))), "last_log_index"),
    ("conflicting entries stay", || with_writes(deletes_nothing), "last_log_index"),
    ("one entry too many is deleted", || with_writes(deletes_one_more), "panic"),
    ("only the first entry is written", || with_writes(writes_first), "panic"),
    (
        "a snapshot has the state of the snapshot before",
        || Flaws { snapshot: |bytes, earlier| *bytes = earlier.to_vec(), ..Flaws::default() },
        "state-machine-safety",
    ),
    ("a snapshot forgets the members", || with_writes(forgets_members), "latest_voters"),
    (
        "nodes apply the same command differently",
        || Flaws { command: differs, ..Flaws::default() },
        "state-machine-safety",
    ),
    ("refused entries count as taken", || with_answers(always_takes), "entries-synced"),
    ("refused votes count as granted", || with_answers(always_grants), "up-to-date"),
    ("a reply belongs to the request before", || with_answers(answers_late), "entries-synced"),
    (
        "a node answers without asking the others",
        || Flaws { reads_at_once: true, ..Flaws::default() },
        "linearizability",
    ),
];

fn with_writes(write: fn(&mut Write) -> bool) -> Flaws {
    Flaws { write, ..Flaws::default() }
}

fn with_answers(answer: fn(&mut Answer, Option<&Answer>)) -> Flaws {
    Flaws { answer, ..Flaws::default() }
}

fn deletes_nothing(write: &mut Write) -> bool {
    if let Write::Truncate(since) = write {
        *since = u64::MAX;
    }
    true
}

fn deletes_one_more(write: &mut Write) -> bool {
    if let Write::Truncate(since) = write {
        *since = since.saturating_sub(1);
    }
    true
}

fn writes_first(write: &mut Write) -> bool {
    if let Write::Append(entries) = write {
        entries.truncate(1);
    }
    true
}

fn forgets_members(write: &mut Write) -> bool {
    if let Write::Snapshot(meta, _) = write {
        meta.last_membership = StoredMembership::default();
    }
    true
}

fn differs(id: u64, command: &mut [u8]) {
    if id == 3 {
        command[1] ^= 1;
    }
}

fn always_takes(answer: &mut Answer, _: Option<&Answer>) {
    if let Answer::Append(took) = answer {
        *took = true;
    }
}

fn always_grants(answer: &mut Answer, _: Option<&Answer>) {
    if let Answer::Vote(vote) = answer {
        vote.vote_granted = true;
    }
}

fn answers_late(answer: &mut Answer, before: Option<&Answer>) {
    if let (Answer::Append(took), Some(Answer::Append(before))) = (answer, before) {
        *took = *before;
    }
}

/// Number of runs in which a bug must show.
const SEEDS: u64 = 100;

#[test]
fn each_bug_is_named_by_its_evidence() {
    for (bug, flaws, expected) in BUGS {
        assert_named(&bug, expected, SEEDS, &|seed| {
            let run = Simulation::new().run(Sample::with(flaws()), seed);
            run.finding().or_else(|| wrong_answer(Registers::default(), &run.history))
        });
    }
}
