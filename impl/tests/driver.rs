//! The driver's promise to any core: a message leaves only when all records before it are durable. Consensus hides most
//! breaches of it from clients, so each message is compared with the disk.

use proofmark_core::{Core, Effects, Input, Never, NodeId, Output, Time};
use proofmark_impl::drive::{Driver, Identity, Network, Opened, Options, Storage};
use proofmark_impl::replicated::{Operation, Response, Service, Status};
use proofmark_impl::wal::{self, testing::SimulatedDisk};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Stores each command that is not empty. After every command, it tells a peer how many it has stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Journal(Vec<Vec<u8>>);

impl Core for Journal {
    type Config = ();
    type Message = usize;
    type Record = Vec<u8>;
    type Request = Operation<Vec<u8>>;
    type Reply = Response<()>;
    type Timer = Never;

    fn recover((): &(), records: &[Vec<u8>]) -> (Self, Effects<Self>) {
        (Self(records.to_vec()), Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        if let Input::Request(Operation { id, command }) = input {
            effects.push_early_reply(Response::Done { id, output: () });
            if self.writes(&command) {
                self.0.push(command.clone());
                effects.push_record(command);
            }
            effects.push(Output::Send { to: NodeId(1), message: self.0.len() });
        }
        effects
    }
}

impl Service for Journal {
    type Command = Vec<u8>;
    type Output = ();

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        for operation in operations {
            self.step_into(now, Input::Request(operation), effects);
        }
    }

    fn writes(&self, command: &Vec<u8>) -> bool {
        !command.is_empty()
    }

    fn status(&self) -> Status {
        Status::default()
    }

    fn checkpoint(&mut self, _: Time, _: &mut Effects<Self>) -> Vec<Vec<u8>> {
        self.0.clone()
    }

    fn hand_over(&mut self, _: Time, _: &[NodeId], _: &mut Effects<Self>) -> bool {
        false
    }
}

/// Receives the messages of a journal, and checks what a power loss would leave at that moment.
struct Peer {
    disk: SimulatedDisk,
    records: Vec<Vec<u8>>,
    received: watch::Sender<usize>,
}

impl Network<Journal> for Peer {
    fn send(&mut self, _: NodeId, stored: usize) {
        let disk = self.disk.after_power_loss();
        disk.set_capacity(u64::MAX);
        let Opened::Used(storage) = open(&disk) else { panic!("the disk is blank") };
        let durable: Vec<Vec<u8>> = storage.into_records().unwrap();
        assert!(durable.starts_with(&self.records[..stored]), "{stored} records are announced before they are durable");
        self.received.send_modify(|count| *count += 1);
    }
}

fn open(disk: &SimulatedDisk) -> Opened {
    let mut options = wal::Options::default();
    (options.file_system, options.segment_bytes) = (Arc::new(disk.clone()), 1 << 10);
    Storage::open(Path::new("data"), options).unwrap()
}

/// The disk is full half of the time. A write then waits, while the node takes steps with and without records.
#[tokio::test]
async fn no_message_leaves_before_the_records_of_earlier_steps_are_durable() {
    for (seed, checkpoint_bytes) in [(0, 1 << 10), (1, 1 << 20)] {
        let (disk, mut random) = (SimulatedDisk::new(seed), fastrand::Rng::with_seed(seed));
        let commands: Vec<_> = (0..120).map(|byte| vec![byte; random.usize(..900) * random.usize(..2)]).collect();
        let records = commands.iter().filter(|command| !command.is_empty()).cloned().collect();
        let Opened::Blank(blank) = open(&disk) else { panic!("the disk is in use") };
        let storage = blank.initialize::<Vec<u8>>(Identity::default(), &[]).unwrap();
        let mut options = Options::default();
        options.checkpoint_bytes = checkpoint_bytes;
        let driver = Driver::<Journal>::recover(storage, &(), options).unwrap();
        let (handle, (received, mut count)) = (driver.handle(), watch::channel(0));
        let peer = Peer { disk: disk.clone(), records, received };
        let client = async {
            for (number, command) in commands.iter().enumerate() {
                disk.set_capacity(if number % 60 < 30 { 0 } else { u64::MAX });
                handle.call(command.clone()).await.unwrap();
                sleep(Duration::from_millis(2)).await;
            }
            count.wait_for(|count| *count == commands.len()).await.unwrap();
        };
        timeout(Duration::from_mins(1), driver.run(peer, client)).await.expect("all messages leave").unwrap();
    }
}
