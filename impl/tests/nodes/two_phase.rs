//! Two-phase commit. Node 0 coordinates, and so does node 1 in a cluster of five. The others participate.
//!
//! Each transaction writes its ID in the test, its *ticket*, to one of a few keys.

use super::assert_passes;
use super::host::{Host, Packet, node_id};
use super::mutants::Mutants;
use proofmark_core::Wait;
use proofmark_impl::Planted;
use proofmark_impl::two_phase::{
    Bug, Config, CoordinatorConfig, Decision, Message, Node, Operation, ParticipantConfig, Record, Request,
    TransactionId,
};
use proofmark_testing::nodes::{Network, Nodes, Phase, Start, Transaction};
use std::collections::BTreeMap;
use std::time::Duration;

type Test = Nodes<Site, Vec<Record>>;

#[test]
fn passes() {
    assert_passes(test(Planted::none()));
}

#[test]
fn mutants_are_killed() {
    MUTANTS.assert_killed();
}

fn test(planted: Planted<Bug>) -> Test {
    Test::new(
        Network::Datagrams,
        move |start, records| Site::new(start, records, planted),
        |site| site.host.outgoing(),
        Site::receive,
    )
    .crash(|site, records, random| site.host.crash(records, random))
    .deadline(VOTES.most, |site| site.host.next_deadline(), |site| site.host.fire())
    .atomic_commitment(Site::begin, Site::take_phases)
}

struct Site {
    host: Host<Node>,
    tickets: BTreeMap<TransactionId, u64>,
    /// The phases that the test has not taken yet.
    phases: Vec<(u64, Phase)>,
    /// Number of records whose phases it has taken.
    reported: usize,
}

impl Site {
    fn new(start: Start, records: &mut Vec<Record>, planted: Planted<Bug>) -> Self {
        let config = if start.id < coordinators(start.nodes) {
            Config::Coordinator(CoordinatorConfig { id: node_id(start.id), votes: VOTES, resend: RETRY, planted })
        } else {
            Config::Participant(ParticipantConfig { inquire: RETRY, planted })
        };
        Self { host: Host::new(start, &config, records), tickets: BTreeMap::new(), phases: Vec::new(), reported: 0 }
    }

    fn begin(&mut self, transaction: Transaction) -> Vec<usize> {
        let Start { id, nodes, .. } = self.host.start;
        if id >= coordinators(nodes) {
            return Vec::new();
        }

        // Our participants vote no only if the key is locked. They cannot be told to, so the refuser takes no part.
        let participants: Vec<_> =
            (coordinators(nodes)..nodes).filter(|&node| Some(node) != transaction.refuser).collect();
        let put = Operation::Put(format!("key {}", transaction.random % KEYS), transaction.id.to_string());
        let work = participants.iter().map(|&node| (node_id(node), vec![put.clone()])).collect();
        self.host.request(Request { ticket: transaction.id, work });
        participants
    }

    /// Also notes a yes vote, since a mutant may write no record of it.
    fn receive(&mut self, from: usize, packet: Packet<Message>) {
        match packet {
            Packet::Message(Message::Prepare { transaction, ref work, .. }) if !self.is_in_doubt(transaction) => {
                let ticket = ticket_of(work);
                self.tickets.entry(transaction).or_insert(ticket);
                self.host.receive(from, packet);
                if self.is_in_doubt(transaction) {
                    self.phases.push((ticket, Phase::Prepared));
                }
            }
            _ => self.host.receive(from, packet),
        }
    }

    /// A participant has decided when its record is durable, and a coordinator when it answers its client.
    fn take_phases(&mut self) -> Vec<(u64, Phase)> {
        let outcome = |is_committed| if is_committed { Phase::Committed } else { Phase::Aborted };
        for record in &self.host.disk.records[self.reported..] {
            if let Record::Prepared { transaction, work } = record {
                self.tickets.insert(*transaction, ticket_of(work));
                self.phases.push((ticket_of(work), Phase::Prepared));
            } else if let Record::Finished { transaction, decision } = record
                && let Some(&ticket) = self.tickets.get(transaction)
            {
                self.phases.push((ticket, outcome(*decision == Decision::Commit)));
            }
        }
        self.reported = self.host.disk.records.len();

        for reply in self.host.replies.drain(..) {
            self.phases.push((reply.ticket, outcome(reply.committed.is_some())));
        }
        std::mem::take(&mut self.phases)
    }

    fn is_in_doubt(&self, transaction: TransactionId) -> bool {
        matches!(&self.host.core, Node::Participant(participant) if participant.in_doubt().any(|id| id == transaction))
    }
}

fn coordinators(nodes: usize) -> usize {
    if nodes < 5 { 1 } else { 2 }
}

fn ticket_of(work: &[Operation]) -> u64 {
    let [Operation::Put(_, ticket)] = work else { panic!("no transaction has the work {work:?}") };
    ticket.parse().expect("the value is a ticket")
}

const KEYS: u64 = 4;
const VOTES: Wait = Wait::of(Duration::from_millis(300));
const RETRY: Wait = Wait::of(Duration::from_millis(100));

const SPLIT: &[&str] = &["AC1 agreement", "AC2 stability"];
const EARLY_COMMIT: &[&str] = &["AC1 agreement", "AC3 commit validity"];
/// A participant that has lost its work never commits it, or refuses a repeated request.
const LOST_WORK: &[&str] = &["AC1 agreement", "AC5 termination"];
/// The votes and the outcome of one transaction count for another.
const MIXED_UP: &[&str] = &["AC1 agreement", "AC3 commit validity", "AC4 non-triviality", "AC5 termination"];

const NOT_IN_NODES: &str = "`Core::compact` takes no configuration, so the bug cannot be planted in a node";

const MUTANTS: Mutants<Bug, Test> = Mutants {
    source: include_str!("../../protocols/src/two_phase/bug.rs"),
    eligible: &[
        (Bug::ForgetsBeforeAcknowledged, test, SPLIT),
        (Bug::DecisionLostAtRecovery, test, SPLIT),
        (Bug::AbortOnLateNo, test, SPLIT),
        (Bug::InquiryFromMemory, test, SPLIT),
        (Bug::HeuristicDecision, test, SPLIT),
        (Bug::ForgottenRollback, test, SPLIT),
        (Bug::OrphanPrepared, test, SPLIT),
        (Bug::CommitTwice, test, SPLIT),
        (Bug::CommitOnMajority, test, EARLY_COMMIT),
        (Bug::RepeatedVoteCounts, test, EARLY_COMMIT),
        (Bug::VoteBeforeSync, test, LOST_WORK),
        (Bug::PreparedInMemory, test, LOST_WORK),
        (Bug::ReusedIdentifier, test, MIXED_UP),
        (Bug::NumberWraps, test, MIXED_UP),
        (Bug::RollbackLeavesLocks, test, &["AC4 non-triviality"]),
    ],
    excluded: &[
        (Bug::UnlocksInDoubt, "it breaks isolation, and all nodes still reach the same decision"),
        (Bug::NoHorizonAtRecovery, "it needs a prepare that is delayed beyond four later transactions and a restart"),
        (Bug::CompactionDropsCommits, NOT_IN_NODES),
        (Bug::CompactionDropsPrepared, NOT_IN_NODES),
        (Bug::CompactionKeepsOneOutcome, NOT_IN_NODES),
        (Bug::CompactionDropsWrites, NOT_IN_NODES),
    ],
    survivors: &[],
    quick: &[Bug::InquiryFromMemory],
};
