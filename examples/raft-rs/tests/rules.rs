//! Records the counter's servers, and checks the trace against the rules of Raft.

use counter::Server;
use proofmark_raft_rs::Trace;

/// Runs three servers until all of them have counted to ten.
fn run(answers_early: bool) -> Trace {
    let trace = Trace::in_memory();
    let mut servers = [1, 2, 3].map(|id| Server::new(id, &[1, 2, 3], &trace, answers_early));
    let mut added = 0;
    for _ in 0..10_000 {
        servers.iter_mut().for_each(Server::tick);
        if added < 10 && servers.iter_mut().any(|server| server.add(1).is_ok()) {
            added += 1;
        }
        loop {
            let sent: Vec<_> = servers.iter_mut().flat_map(Server::process).collect();
            if sent.is_empty() {
                break;
            }
            for message in sent {
                servers[message.to as usize - 1].receive(message);
            }
        }
        if servers.iter().all(|server| server.counter() == 10) {
            return trace;
        }
    }
    panic!("the servers do not count to ten");
}

#[test]
fn the_counter_keeps_the_rules() {
    run(false).assert_valid("raft.jsonl");
}

#[test]
#[should_panic(expected = "vote-synced")]
fn a_vote_that_is_sent_before_it_is_durable_is_noticed() {
    run(true).assert_valid(std::env::temp_dir().join("early-vote.jsonl"));
}
