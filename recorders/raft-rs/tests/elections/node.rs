//! A small application of raft-rs: a `RawNode`, its storage and its `Ready` loop. It knows nothing of the model.

use raft::eraftpb::{Entry, HardState, Message};
use raft::storage::{MemStorage, MemStorageCore};
use raft::{Config, RawNode, Result};
use slog::{Discard, Logger, o};

/// The application's write of a changed term, vote or commit index.
pub(super) type SaveHardState = fn(&mut MemStorageCore, HardState);

pub(super) struct Node {
    /// The running node; `None` after a crash.
    pub(super) raw: Option<RawNode<MemStorage>>,
    id: u64,
    storage: MemStorage,
    save_hard_state: SaveHardState,
}

impl Node {
    /// Starts one of three voters. `log` has the terms of its entries.
    pub(super) fn new(id: u64, term: u64, log: &[u64], save_hard_state: SaveHardState) -> Result<Self> {
        let storage = MemStorage::new_with_conf_state(([1, 2, 3], []));
        storage.wl().mut_hard_state().term = term;
        for (index, &term) in (1..).zip(log) {
            storage.wl().append(&[Entry { term, index, ..Entry::default() }])?;
        }

        let mut node = Self { raw: None, id, storage, save_hard_state };
        node.start()?;
        Ok(node)
    }

    pub(super) fn start(&mut self) -> Result<()> {
        // The range of the random election timeout has only one value.
        let config =
            Config { election_tick: ELECTION_TICKS, max_election_tick: ELECTION_TICKS + 1, ..Config::new(self.id) };
        self.raw = Some(RawNode::new(&config, self.storage.clone(), &Logger::root(Discard, o!()))?);
        Ok(())
    }

    pub(super) fn crash(&mut self) {
        self.raw = None;
    }

    /// Lets one election timeout pass.
    pub(super) fn time_out(&mut self) {
        let Some(raw) = &mut self.raw else { return };
        for _ in 0..ELECTION_TICKS {
            raw.tick();
        }
    }

    /// Handles a message, unless the node is down.
    pub(super) fn receive(&mut self, message: Message) -> Result<()> {
        self.raw.as_mut().map_or(Ok(()), |raw| raw.step(message))
    }

    /// Stores what is ready, and returns the messages to send.
    pub(super) fn handle_ready(&mut self) -> Result<Vec<Message>> {
        let mut messages = Vec::new();
        while let Some(raw) = &mut self.raw
            && raw.has_ready()
        {
            let mut ready = raw.ready();
            messages.extend(ready.take_messages());

            self.storage.wl().append(ready.entries())?;
            if let Some(hard_state) = ready.hs() {
                (self.save_hard_state)(&mut self.storage.wl(), hard_state.clone());
            }

            messages.extend(ready.take_persisted_messages());
            messages.extend(raw.advance(ready).take_messages());
        }
        Ok(messages)
    }
}

const ELECTION_TICKS: usize = 3;
