//! The driver's promises to any core. The main one is that a message leaves only when all records before it are
//! durable. Consensus hides most breaches of it from clients, so each message is compared with the disk.

use crate::support::{in_time, wait_for, wal_options};
use proofmark_core::{Core, Effects, Input, Never, NodeId, Output, Time};
use proofmark_impl::drive::{AdminError, Driver, Error, Identity, Network, Options, Storage};
use proofmark_impl::replicated::{Operation, Response, Service, Status};
use proofmark_impl::wal::{self, testing::SimulatedDisk};
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// Stores each command that is not empty. After every command, it tells a peer how many it has stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Journal {
    records: Vec<Vec<u8>>,
    /// The number of records that can be committed. It is the journal's configuration.
    most_committed: u64,
}

impl Core for Journal {
    type Config = u64;
    type Message = usize;
    type Record = Vec<u8>;
    type Request = Operation<Vec<u8>>;
    type Reply = Response<()>;
    type Timer = Never;

    fn recover(&most_committed: &u64, records: &[Vec<u8>]) -> (Self, Effects<Self>) {
        (Self { records: records.to_vec(), most_committed }, Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        if let Input::Request(Operation { id, command }) = input {
            effects.push_early_reply(Response::Done { id, output: () });
            if self.writes(&command) {
                self.records.push(command.clone());
                effects.push_record(command);
            }
            effects.push(Output::Send { to: NodeId(1), message: self.records.len() });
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
        let last_index = self.records.len() as u64;
        Status { last_index, commit_index: last_index.min(self.most_committed), ..Status::default() }
    }

    fn checkpoint(&mut self, _: Time, _: &mut Effects<Self>) -> Vec<Vec<u8>> {
        self.records.clone()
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
        let storage = Storage::open(Path::new("data"), on(&disk)).unwrap();
        let durable: Vec<Vec<u8>> = storage.into_records().unwrap();
        assert!(durable.starts_with(&self.records[..stored]), "{stored} records are announced before they are durable");
        self.received.send_modify(|count| *count += 1);
    }
}

/// A network that loses all messages.
struct Lossy;

impl Network<Journal> for Lossy {
    fn send(&mut self, _: NodeId, _: usize) {}
}

fn on(disk: &SimulatedDisk) -> wal::Options {
    wal_options(disk.clone(), 1 << 10)
}

/// The disk is full half of the time. A write then waits, while the node takes steps with and without records.
#[tokio::test]
async fn no_message_leaves_before_the_records_of_earlier_steps_are_durable() {
    for (seed, checkpoint_bytes) in [(0, 1 << 10), (1, 1 << 20)] {
        let (disk, mut random) = (SimulatedDisk::new(seed), fastrand::Rng::with_seed(seed));
        let commands: Vec<_> = (0..120).map(|byte| vec![byte; random.usize(..900) * random.usize(..2)]).collect();
        let records = commands.iter().filter(|command| !command.is_empty()).cloned().collect();
        Storage::create::<Vec<u8>>(Path::new("data"), on(&disk), &Identity::default(), &[]).unwrap();
        let storage = Storage::open(Path::new("data"), on(&disk)).unwrap();
        let mut options = Options::default();
        options.checkpoint_bytes = checkpoint_bytes;
        let driver = Driver::<Journal>::recover(storage, &u64::MAX, options).unwrap();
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
        in_time(driver.run(peer, client)).await.unwrap();
    }
}

#[tokio::test]
async fn a_service_without_members_has_a_status_and_refuses_changes() {
    let driver = Driver::<Journal>::recover(Storage::volatile(NodeId(0)), &1, Options::default()).unwrap();
    let handle = driver.handle();
    let operator = async {
        handle.call(vec![7]).await.unwrap();
        assert_eq!(handle.status().await.unwrap().applied_index, 1);
        assert_eq!(handle.remove_member(NodeId(1)).await, Err(AdminError::Unsupported));
    };
    driver.run(Lossy, operator).await.unwrap();
}

#[tokio::test]
async fn the_queue_of_commands_may_be_unlimited() {
    let mut options = Options::default();
    options.queue_bytes = usize::MAX;
    let driver = Driver::<Journal>::recover(Storage::volatile(NodeId(0)), &1, options).unwrap();
    let handle = driver.handle();
    driver.run(Lossy, async { assert_eq!(handle.call(vec![7]).await, Ok(())) }).await.unwrap();
}

/// Returns a directory whose log has three records after an empty checkpoint.
async fn used_directory() -> tempfile::TempDir {
    used_directory_with(&wal::Options::default()).await
}

async fn used_directory_with(options: &wal::Options) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    Storage::create::<Vec<u8>>(directory.path(), options.clone(), &Identity::default(), &[]).unwrap();
    // The records of one run could share a frame.
    for record in ["first", "second", "third"] {
        let storage = Storage::open(directory.path(), options.clone()).unwrap();
        let driver = Driver::<Journal>::recover(storage, &0, Options::default()).unwrap();
        let handle = driver.handle();
        driver.run(Lossy, async { handle.call(record.repeat(100).into()).await.unwrap() }).await.unwrap();
    }
    directory
}

fn reopen(directory: &Path) -> Storage {
    Storage::open(directory, wal::Options::default()).unwrap()
}

#[test]
fn a_directory_without_data_is_refused_and_nothing_is_created() {
    let empty = tempfile::tempdir().unwrap();
    for directory in [empty.path(), &empty.path().join("not/mounted")] {
        assert!(matches!(Storage::open(directory, wal::Options::default()), Err(Error::NoData { .. })));
    }
    assert_eq!(empty.path().read_dir().unwrap().count(), 0);
}

#[tokio::test]
async fn a_directory_with_data_is_not_prepared_again_even_without_its_checkpoint() {
    let directory = used_directory().await;
    let create = || Storage::create(directory.path(), wal::Options::default(), &Identity::default(), &[vec![7_u8]]);
    assert!(matches!(create(), Err(Error::HasData { .. })));
    assert_eq!(reopen(directory.path()).into_records::<Vec<u8>>().unwrap().len(), 3);

    std::fs::remove_file(directory.path().join("snapshot.wal")).unwrap();
    assert!(matches!(create(), Err(Error::HasData { .. })));
    assert!(matches!(Storage::open(directory.path(), wal::Options::default()), Err(Error::Format { .. })));
}

#[test]
fn a_preparation_that_a_power_loss_interrupts_is_complete_or_can_be_repeated() {
    let create = |disk: &SimulatedDisk| Storage::create(Path::new("data"), on(disk), &Identity::default(), &[7_u8]);
    for operation in 0.. {
        let disk = SimulatedDisk::new(operation);
        disk.inject(operation, wal::testing::Fault::Crash);
        let has_succeeded = create(&disk).is_ok();
        let disk = disk.after_power_loss();
        match create(&disk) {
            Ok(()) => assert!(!has_succeeded, "a prepared directory is lost"),
            Err(error) => assert!(matches!(error, Error::HasData { .. }), "{error}"),
        }
        assert_eq!(Storage::open(Path::new("data"), on(&disk)).unwrap().into_records::<u8>().unwrap(), [7]);
        if has_succeeded {
            break;
        }
    }
}

#[tokio::test]
async fn a_frame_that_is_damaged_after_the_log_was_opened_is_never_skipped() {
    // Each record gets a segment of its own. Recovery keeps the last two in memory, and reads the others again.
    let mut options = wal::Options::default();
    options.segment_bytes = 256;
    for (record, expected) in [(b"first", None), (b"third", Some(3))] {
        let directory = used_directory_with(&options).await;
        let storage = reopen(directory.path());
        for path in fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap().path()) {
            let mut bytes = fs::read(&path).unwrap();
            if let Some(at) = bytes.windows(5).position(|window| window == record) {
                bytes[at] ^= 1;
                fs::write(path, bytes).unwrap();
            }
        }
        assert_eq!(storage.into_records::<Vec<u8>>().ok().map(|records| records.len()), expected);
    }
}

#[tokio::test]
async fn a_checkpoint_after_a_restart_waits_for_a_commit() {
    let directory = used_directory().await;
    let checkpoint_bytes = || fs::metadata(directory.path().join("snapshot.wal")).unwrap().len();
    let (empty, mut options) = (checkpoint_bytes(), Options::default());
    options.checkpoint_bytes = 1;
    let stuck = Driver::<Journal>::recover(reopen(directory.path()), &0, options).unwrap();
    stuck.run(Lossy, sleep(Duration::from_millis(300))).await.unwrap();
    assert_eq!(checkpoint_bytes(), empty);

    let driver = Driver::<Journal>::recover(reopen(directory.path()), &u64::MAX, options).unwrap();
    let written = wait_for(async || (checkpoint_bytes() != empty).then_some(()));
    in_time(driver.run(Lossy, written)).await.unwrap();
}
