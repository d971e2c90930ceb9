//! Runs any `Core` as a node, with its timers and its disk.
//!
//! Like the production driver, it has one write under way at a time. Meanwhile the core takes further inputs, and only
//! its early outputs leave.

use fastrand::Rng;
use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time};
use proofmark_impl::replicated::Service;
use proofmark_testing::nodes::{Clock, Start};
use std::collections::BTreeMap;
use std::time::Duration;
use std::{fmt, io, mem};

pub(super) struct Host<C: Core> {
    pub(super) core: C,
    pub(super) start: Start,
    pub(super) disk: Disk<C::Record>,
    /// The replies that the test has not taken yet.
    pub(super) replies: Vec<C::Reply>,
    /// The effects whose records are being written.
    writing: Option<Effects<C>>,
    /// The effects of later steps.
    pending: Effects<C>,
    outbox: Vec<(usize, Packet<C::Message>)>,
    deadlines: BTreeMap<C::Timer, Duration>,
    rng: Rng,
}

pub(super) struct Disk<R> {
    /// The durable records.
    pub(super) records: Vec<R>,
}

#[derive(Clone)]
pub(super) enum Packet<M> {
    Message(M),
    /// From a node to itself: its write is durable.
    Synced,
}

impl<C: Core> Host<C> {
    pub(super) fn new(start: Start, config: &C::Config, records: &mut Vec<C::Record>) -> Self {
        let (core, pending) = C::recover(config, records);
        Self {
            core,
            rng: Rng::with_seed(start.seed),
            start,
            disk: Disk { records: mem::take(records) },
            replies: Vec::new(),
            writing: None,
            pending,
            outbox: Vec::new(),
            deadlines: BTreeMap::new(),
        }
    }

    pub(super) fn request(&mut self, request: C::Request) {
        self.step(Input::Request(request));
    }

    /// Calls a method of the core that has effects.
    pub(super) fn call(&mut self, method: impl FnOnce(&mut C, Time) -> Effects<C>) {
        let effects = method(&mut self.core, now(&self.start.clock));
        self.pending = mem::take(&mut self.pending).then(effects);
    }

    pub(super) fn receive(&mut self, from: usize, packet: Packet<C::Message>) {
        match packet {
            Packet::Message(message) => self.step(Input::Receive { from: node_id(from), message }),
            Packet::Synced => self.finish_write(),
        }
    }

    pub(super) fn outgoing(&mut self) -> Vec<(usize, Packet<C::Message>)> {
        let is_disk_slow = self.start.run_seed.is_multiple_of(2);
        loop {
            let early = self.pending.take_early();
            self.carry_out(early);

            let has_records = self.pending.writes() > 0;
            if self.writing.is_some() || (!has_records && self.pending.outputs() == 0) {
                return mem::take(&mut self.outbox);
            }
            self.writing = Some(mem::take(&mut self.pending));
            if has_records && is_disk_slow {
                self.outbox.push((self.start.id, Packet::Synced));
            } else {
                self.finish_write();
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Duration> {
        self.deadlines.values().min().copied()
    }

    pub(super) fn fire(&mut self) {
        loop {
            // The previous step may have moved or cancelled a timer.
            let early = self.pending.take_early();
            self.carry_out(early);

            let now = self.start.clock.now();
            let Some((timer, _)) = self.deadlines.extract_if(.., |_, deadline| *deadline <= now).next() else { return };
            self.step(Input::Fired(timer));
        }
    }

    /// Keeps the durable records. A write is one frame of the log, so an unfinished one survives whole or not at all.
    pub(super) fn crash(&mut self, records: &mut Vec<C::Record>, random: u64) {
        *records = std::mem::take(&mut self.disk.records);
        if let Some(writing) = &self.writing
            && random % 4 == 3
        {
            records.extend_from_slice(writing.records());
        }
    }

    fn step(&mut self, input: Input<C>) {
        self.core.step_into(now(&self.start.clock), input, &mut self.pending);
    }

    fn finish_write(&mut self) {
        let effects = self.writing.take().expect("a write is under way");
        let outputs = effects.release(&mut self.disk).expect("the disk never fails");
        self.carry_out(outputs);
    }

    fn carry_out(&mut self, outputs: Vec<Output<C>>) {
        for output in outputs {
            match output {
                Output::Send { to, message } if to.index() == self.start.id => {
                    self.step(Input::Receive { from: to, message });
                }
                Output::Send { to, message } => self.outbox.push((to.index(), Packet::Message(message))),
                Output::Reply(reply) => self.replies.push(reply),
                Output::Arm { timer, wait } => {
                    let millis = self.rng.u64(wait.least.as_millis() as u64..=wait.most.as_millis() as u64);
                    self.deadlines.insert(timer, self.start.clock.now() + Duration::from_millis(millis));
                }
                Output::Disarm(timer) => {
                    self.deadlines.remove(&timer);
                }
            }
        }
    }
}

impl<C: Service> Host<C> {
    /// Replaces all records by a checkpoint, unless some are not durable yet.
    pub(super) fn checkpoint(&mut self) {
        if self.writing.is_none() && self.pending.writes() == 0 {
            self.disk.records = self.core.checkpoint(now(&self.start.clock), &mut self.pending);
        }
    }
}

impl<R: Clone> Log<R> for Disk<R> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        self.records.extend_from_slice(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<M: fmt::Debug> fmt::Debug for Packet<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Message(message) => message.fmt(f),
            Self::Synced => f.write_str("Synced"),
        }
    }
}

pub(super) fn node_id(node: usize) -> NodeId {
    NodeId(node as u16)
}

pub(super) fn now(clock: &Clock) -> Time {
    Time::default() + clock.now()
}
