//! Tests causal consistency with histories that are too long for brute force, in which chains of clocks are reused.

use super::check_run;
use super::database::{Random, Step, Transaction};
use crate::transactions::table::Status;
use crate::transactions::{Consistency, Workload};

/// A set of transactions, by their indices.
type Set = u128;

#[test]
fn agrees_with_the_transitive_closure() {
    let mut valid = 0;
    for seed in 0..400 {
        let history = run(&mut Random(seed));
        let found = check_run(&history, Workload::RwRegister, Consistency::Causal);
        assert_eq!(found.is_empty(), is_causal(&history), "seed {seed}: {found:#?}");
        valid += usize::from(found.is_empty());
    }
    assert!((100..300).contains(&valid), "{valid}");
}

/// Returns the history of a store whose replicas exchange writes late. Of the writes that a replica has, the one with
/// the greatest logical time wins. A few reads return any earlier write. Each transaction writes its own index.
fn run(random: &mut Random) -> Vec<Transaction> {
    let keys = 2 + random.below(20);
    let mut clients: Vec<(usize, Set)> = (0..2 + random.below(5)).map(|process| (process, 0)).collect();
    let mut history: Vec<Transaction> = Vec::new();
    let mut times = Vec::new();
    for index in 0..Set::BITS as usize {
        let [client, other] = [(); 2].map(|()| random.below(clients.len()));
        match random.below(8) {
            0 => clients[client] = (index + clients.len(), 0),
            1..=3 => clients[client].1 |= clients[other].1,
            _ => {}
        }
        let (process, seen) = clients[client];
        let [read, written] = [(); 2].map(|()| random.below(keys));
        let writers = (0..index).filter(|&writer| writes(&history[writer], read));
        let writer = if random.below(60) == 0 {
            writers.max_by_key(|_| random.below(100))
        } else {
            writers.filter(|&writer| seen >> writer & 1 == 1).max_by_key(|&writer| times[writer])
        };
        times.push(members(seen).map(|cause| times[cause]).max().unwrap_or(0) + 1 + random.below(20));
        clients[client].1 |= 1 << index;
        let steps = vec![Step::Read(read, Vec::from_iter(writer)), Step::Write(written, index)];
        history.push(Transaction { process, outcome: Status::Committed, invoked: index, completed: index, steps });
    }
    history
}

/// Follows the definition: each write that a read sees precedes the one that it returns, and this closes no cycle.
fn is_causal(history: &[Transaction]) -> bool {
    let mut causes: Vec<Set> = Vec::new();
    let mut before: Vec<Set> = Vec::new();
    for (index, transaction) in history.iter().enumerate() {
        let Step::Read(key, writer) = &transaction.steps[0] else {
            unreachable!("each transaction starts with a read")
        };
        let direct =
            (0..index).filter(|other| history[*other].process == transaction.process || writer.contains(other));
        causes.push(direct.fold(0, |all, cause| all | causes[cause] | 1 << cause));
        before.push(causes[index]);
        for rival in members(causes[index]).filter(|other| writes(&history[*other], *key) && !writer.contains(other)) {
            let [writer] = writer[..] else { return false };
            before[writer] |= 1 << rival;
        }
    }
    let mut open = Set::MAX;
    while let Some(first) = members(open).find(|&index| before[index] & open == 0) {
        open &= !(1 << first);
    }
    open == 0
}

fn writes(transaction: &Transaction, key: usize) -> bool {
    matches!(transaction.steps[1], Step::Write(written, _) if written == key)
}

fn members(set: Set) -> impl Iterator<Item = usize> {
    (0..Set::BITS as usize).filter(move |index| set >> index & 1 == 1)
}
