//! A replicated counter, built with raft-rs. `tests/rules.rs` checks its `Ready` loop, and `store` has a durable store
//! with its simulation.

pub mod store;

use proofmark_raft_rs::{Recorder, Trace};
use raft::eraftpb::{Entry, Message};
use raft::{Config, storage::MemStorage};
use slog::{Discard, Logger, o};

pub struct Server {
    node: Recorder<MemStorage>,
    counter: u64,
    /// The planted bug: responses are sent before the state that they promise is durable.
    answers_early: bool,
}

impl Server {
    pub fn new(id: u64, servers: &[u64], trace: &Trace, answers_early: bool) -> Self {
        let storage = MemStorage::new_with_conf_state((servers.to_vec(), vec![]));
        let config = Config { id, ..Config::default() };
        let node = Recorder::new(&config, storage, &Logger::root(Discard, o!()), trace);
        Self { node: node.expect("the configuration is valid"), counter: 0, answers_early }
    }

    pub fn counter(&self) -> u64 {
        self.counter
    }

    pub fn tick(&mut self) {
        self.node.tick();
    }

    /// Adds to the counter of all servers, if this one is the leader or knows it.
    pub fn add(&mut self, amount: u8) -> raft::Result<()> {
        self.node.propose(vec![], vec![amount])
    }

    /// Steps a message. The library refuses some, such as responses of removed members.
    pub fn receive(&mut self, message: Message) {
        let _ = self.node.step(message);
    }

    /// Stores, applies and sends whatever is ready. Returns the messages that were sent.
    pub fn process(&mut self) -> Vec<Message> {
        let (record, mut sent) = (self.node.trace(), Vec::new());
        let mut send = |messages: Vec<Message>| {
            messages.iter().for_each(|message| record.sent(message));
            sent.extend(messages);
        };
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            send(ready.take_messages());
            if self.answers_early {
                send(ready.take_persisted_messages());
            }
            if let Some(hard_state) = ready.hs() {
                self.node.mut_store().wl().set_hardstate(hard_state.clone());
            }
            self.node.mut_store().wl().append(ready.entries()).expect("the log has no gap");
            self.node.trace().synced(ready.number());
            send(ready.take_persisted_messages());
            self.apply(ready.take_committed_entries());
            let mut light = self.node.advance(ready);
            send(light.take_messages());
            self.apply(light.take_committed_entries());
            self.node.advance_apply();
        }
        sent
    }

    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            self.counter += entry.data.first().map_or(0, |amount| u64::from(*amount));
            self.node.trace().applied(entry.index, self.counter);
        }
    }
}
