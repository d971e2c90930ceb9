//! The dataflow of a search: one timestamp for each exchange of messages.

use crate::network::peer::{Connections, Peer, State};
use proofmark_check::large::Network;
use serde_bytes::ByteBuf;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::net::{Shutdown, TcpStream};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use timely::communication::allocator::ProcessBuilder;
use timely::communication::allocator::zero_copy::initialize::initialize_networking_from_sockets;
use timely::communication::{Allocator, Hooks};
use timely::dataflow::InputHandleVec;
use timely::dataflow::channels::pact::Exchange;
use timely::dataflow::operators::Operator;
use timely::worker::{Config, Worker};

/// A process's part of the network.
pub struct Dataflow {
    // Fields are dropped in this order: timely's threads end when the input and the worker are gone.
    input: InputHandleVec<u64, Message>,
    worker: Worker,
    /// The messages that have arrived, by sender. A sender may be one exchange ahead.
    inbox: Rc<RefCell<Vec<VecDeque<Vec<u8>>>>>,
    /// The address of each process, for error messages.
    names: Vec<String>,
    /// Returns whether to give up on a process that is silent.
    is_impatient: Box<dyn Fn() -> bool>,
    /// The error of the first exchange that failed. The processes are out of step after it.
    failure: Option<String>,
    sockets: Sockets,
}

/// Closes the connections when it is dropped.
struct Sockets {
    streams: Vec<TcpStream>,
    all: Arc<Connections>,
}

/// The receiver, the sender and the content.
type Message = (usize, usize, ByteBuf);

impl Dataflow {
    /// Starts the worker. `streams` has a connection to each process, and `None` for this one.
    pub(crate) fn start(streams: Vec<Option<TcpStream>>, rank: usize, names: Vec<String>) -> Result<Self, String> {
        let failed = |error| format!("cannot start the network: {error}");
        let own = streams.iter().flatten().map(TcpStream::try_clone).collect::<Result<_, _>>().map_err(failed)?;
        let (all, hooks) = (Arc::new(Connections::default()), Hooks::default());
        let peer =
            |(rank, stream): (_, Option<_>)| Some(Peer { stream: stream?, rank, all: Arc::clone(&all), held: None });
        let peers = streams.into_iter().enumerate().map(peer).collect();
        let within = ProcessBuilder::new_typed_vector(1, hooks.refill.clone(), None);
        let (mut builders, threads) =
            initialize_networking_from_sockets(within, peers, rank, 1, hooks).map_err(failed)?;
        // Its `drop` would wait for processes that hang. `Sockets` ends the threads instead.
        std::mem::forget(threads);
        let allocator = Allocator::Tcp(builders.remove(0).build());
        // Spinning would take the processor from the threads that the worker waits for. A worker without a start time
        // never parks.
        let mut worker = Worker::new(Config::default().idle_spin(Duration::ZERO), allocator, Some(Instant::now()));
        let (mut input, inbox) = (InputHandleVec::new(), Rc::new(RefCell::new(vec![VecDeque::new(); names.len()])));
        let arrived = Rc::clone(&inbox);
        worker.dataflow(|scope| {
            let to_receiver = Exchange::new(|(receiver, ..): &Message| *receiver as u64);
            input.to_stream(scope).sink(to_receiver, "inbox", move |(messages, _)| {
                messages.for_each(|_, batch| {
                    for (_, sender, bytes) in batch.drain(..) {
                        arrived.borrow_mut()[sender].push_back(bytes.into_vec());
                    }
                });
            });
        });
        Ok(Self {
            input,
            worker,
            inbox,
            names,
            is_impatient: Box::new(|| false),
            failure: None,
            sockets: Sockets { streams: own, all },
        })
    }

    /// Lets an exchange fail if it has waited for half a minute and `is_impatient` returns true. Otherwise it waits for
    /// a process that is paused or stuck for ever.
    #[must_use]
    pub fn giving_up_when(mut self, is_impatient: impl Fn() -> bool + 'static) -> Self {
        self.is_impatient = Box::new(is_impatient);
        self
    }

    fn send_and_receive(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, String> {
        for (receiver, bytes) in messages.into_iter().enumerate() {
            self.input.send((receiver, self.rank(), ByteBuf::from(bytes)));
        }
        self.input.advance_to(self.input.time() + 1);
        let started = Instant::now();
        while let Some(rank) = self.awaited() {
            if started.elapsed() >= SILENCE && (self.is_impatient)() {
                return Err(format!("process {rank} ({}) does not answer", self.names[rank]));
            }
            let ended = self.sockets.all.state().ended.clone();
            // This step delivers all that those processes have sent.
            self.worker.step_or_park(Some(if ended.is_empty() { POLL } else { Duration::ZERO }));
            if ended.iter().any(|(rank, _)| self.inbox.borrow()[*rank].is_empty()) {
                let (rank, cause) = &ended[0];
                return Err(format!("process {rank} ({}) was lost: {cause}", self.names[*rank]));
            }
        }
        Ok(self.inbox.borrow_mut().iter_mut().filter_map(VecDeque::pop_front).collect())
    }

    /// Returns the first process whose message of this exchange has not arrived.
    fn awaited(&self) -> Option<usize> {
        self.inbox.borrow().iter().position(VecDeque::is_empty)
    }
}

impl Network for Dataflow {
    fn rank(&self) -> usize {
        self.worker.index()
    }

    fn size(&self) -> usize {
        self.names.len()
    }

    fn exchange(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, String> {
        match &self.failure {
            Some(error) => Err(error.clone()),
            None => self.send_and_receive(messages).inspect_err(|error| self.failure = Some(error.clone())),
        }
    }

    fn bytes_sent(&self) -> u64 {
        self.sockets.all.state().bytes_sent
    }
}

impl Drop for Sockets {
    /// Waits a moment until the last messages have arrived in both directions.
    fn drop(&mut self) {
        self.all.change(|state| state.is_worker_gone = true);
        let peers = self.streams.len();
        let is_open = |state: &mut State| state.flushed < peers || state.ended.len() < peers;
        drop(self.all.changed.wait_timeout_while(self.all.state(), LINGER, is_open));
        for stream in &self.streams {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

/// The time between two looks for lost processes.
const POLL: Duration = Duration::from_millis(20);

const SILENCE: Duration = Duration::from_secs(30);
const LINGER: Duration = Duration::from_secs(2);
