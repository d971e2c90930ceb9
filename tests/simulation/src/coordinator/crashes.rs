//! Tests the coordinator at every crash point, with the file system and the threads that it has in production.
//!
//! The resources keep their transactions on the simulated disk too. So the power also fails between any two of their
//! calls, and each of those calls fails once.

use crate::assert_reports;
use proofmark_impl::Planted;
use proofmark_impl::coordinator::{Bug, Coordinator, Error, Options, Participant, Resource, ResourceError, Resources};
use proofmark_sim::FaultKind;
use proofmark_sim::crash_points::Reopen;
use proofmark_test_support::{is_deep, leave_to_deep};
use proofmark_testing::drive;
use proofmark_testing::driver::{Result, States};
use proofmark_testing::stateright::Model;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tokio::runtime::Builder;

#[test]
fn transactions_are_atomic_at_every_crash_point() {
    test(Planted::none());
}

#[test]
fn crashes_kill_their_mutants() {
    assert_reports(Bug::CommitBeforeSync, test, &["after a crash", "committed at each resource"]);
    // Failed calls come last, so this takes as long as the whole test.
    if is_deep() {
        assert_reports(Bug::FailedSyncReportedAsAbort, test, &["after a failed call", "committed at each resource"]);
    } else {
        leave_to_deep(&["the mutant FailedSyncReportedAsAbort".to_owned()]);
    }
}

fn test(planted: Planted<Bug>) {
    let is_deep = is_deep();
    // Without a size, the log changes its segment and is compacted after every few records.
    let segment_bytes = if is_deep { 0 } else { 512 };
    let open = async move || System::open(segment_bytes, planted).await;
    drive!(Transactions { is_cycle: !is_deep })
        .runtime(|run| Builder::new_current_thread().enable_time().build().unwrap().block_on(run))
        .create_async(async move |_| {
            fs::create_dir("/east")?;
            fs::create_dir("/west")?;
            open().await
        })
        .perform_async(async |system, action, step| step.returns(system.perform(*action).await?, |model| *model.action))
        .agree(System::agree)
        // After a disk error, a transaction may abort. It must then stay aborted.
        .may_choose(|requested, other| {
            matches!((requested, other), (Action::Commit | Action::CommitAtEast, Action::Abort))
        })
        .exclude(move |action| *action == Action::Restart || (*action == Action::Abort && !is_deep))
        .sample(if is_deep { 32 } else { 3 })
        // Each step of the long walk would cost hundreds of recoveries.
        .walk_steps(0)
        .reopen_async(open)
        .restart(|action| *action == Action::Restart)
        .skip_creation()
        .atomic_sectors(true)
        // Each would multiply the recoveries, and the tests of the log have them.
        .without([FaultKind::DiscardingSync, FaultKind::SlowDisk, FaultKind::WallClockJump, FaultKind::PauseClient])
        .states_per_point(4)
        .max_failures(1)
        .assert_ok();
}

struct Transactions {
    /// Whether the only order is `Commit`, `CommitAtEast`, `Reopen`. Each step costs hundreds of recoveries.
    is_cycle: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    /// Number of committed transactions, modulo [`NUMBERS`].
    committed: usize,
    /// Whether the second resource has missed the last commit.
    is_west_behind: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Commit,
    /// The second resource refuses.
    Abort,
    /// A transaction commits, but the second resource fails each commit from now on.
    CommitAtEast,
    /// The coordinator is closed, which compacts its log. Then both resources work, and it opens and resolves.
    Reopen,
    /// The power fails. Afterwards both resources work, and the coordinator resolves.
    Restart,
}

impl Model for Transactions {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        match (state.is_west_behind, self.is_cycle) {
            (true, _) => actions.push(Action::Reopen),
            (false, true) => actions.push(if state.committed == 0 { Action::Commit } else { Action::CommitAtEast }),
            (false, false) => actions.extend([Action::Commit, Action::CommitAtEast, Action::Reopen]),
        }
        actions.extend([Action::Abort, Action::Restart]);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Some(match action {
            Action::Commit | Action::CommitAtEast => {
                State { committed: (state.committed + 1) % NUMBERS, is_west_behind: action == Action::CommitAtEast }
            }
            Action::Reopen | Action::Restart => State { is_west_behind: false, ..*state },
            Action::Abort => *state,
        })
    }
}

struct System {
    east: Participant<Folder>,
    west: Participant<Folder>,
    segment_bytes: u64,
    planted: Planted<Bug>,
    coordinator: Coordinator,
}

impl System {
    async fn open(segment_bytes: u64, planted: Planted<Bug>) -> Result<Self> {
        let mut resources = Resources::new();
        let east = resources.add("east", Folder::new("/east"));
        let west = resources.add("west", Folder::new("/west"));
        let mut options = Options::default();
        options.wal.segment_bytes = segment_bytes;
        options.planted = planted;

        let coordinator = Coordinator::open("/log", &resources, options).await?;
        coordinator.resolve().await?;
        if !east.resource().list(PREPARED)?.is_empty() || !west.resource().list(PREPARED)?.is_empty() {
            return Err("a transaction stays prepared".into());
        }
        Ok(Self { east, west, segment_bytes, planted, coordinator })
    }

    /// Returns the action that the coordinator reports to have taken.
    async fn perform(&mut self, action: Action) -> Result<Action> {
        let is_west_broken = &self.west.resource().is_broken;
        match action {
            Action::Commit | Action::CommitAtEast | Action::Abort => {
                let was_west_broken = is_west_broken.fetch_or(action == Action::CommitAtEast, Relaxed);
                let branches = [self.east.branch(true), self.west.branch(action != Action::Abort)];
                match self.coordinator.commit(branches).await {
                    Ok(committed) if committed.unfinished.len() == usize::from(action == Action::CommitAtEast) => {}
                    Ok(_) if action == Action::Commit => self.coordinator.resolve().await?,
                    Ok(_) => return Err("both resources have failed".into()),
                    Err(error @ Error::Unknown { .. }) => return Err(error.into()),
                    Err(_) => {
                        is_west_broken.store(was_west_broken, Relaxed);
                        return Ok(Action::Abort);
                    }
                }
            }
            Action::Reopen => {
                self.coordinator.clone().close().await?;
                *self = Self::open(self.segment_bytes, self.planted).await?;
            }
            Action::Restart => unreachable!("the action is excluded"),
        }
        Ok(action)
    }

    fn agree(&mut self, model: &mut States<'_, Transactions>) -> Result {
        let east = self.east.resource().list(COMMITTED)?.len();
        let west = self.west.resource().list(COMMITTED)?.len();
        model.allows("committed at each resource", [east, west], |&[east, west], state| {
            east % NUMBERS == state.committed && east == west + usize::from(state.is_west_behind)
        })
    }
}

/// A resource with an empty file for each transaction. The file's name starts with its state.
struct Folder {
    path: PathBuf,
    /// Whether commits fail.
    is_broken: AtomicBool,
}

impl Folder {
    fn new(path: &str) -> Self {
        Self { path: path.into(), is_broken: AtomicBool::new(false) }
    }

    fn file(&self, state: &str, transaction: &str) -> PathBuf {
        self.path.join(format!("{state}{transaction}"))
    }

    fn list(&self, state: &str) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.path)? {
            names.extend(entry?.file_name().to_string_lossy().strip_prefix(state).map(str::to_owned));
        }
        Ok(names)
    }

    /// Makes a change durable. If its file is missing, an earlier call may have made the change without the sync.
    fn sync(&self, change: io::Result<()>) -> Result<(), ResourceError> {
        match change {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
            _ => Ok(File::open(&self.path)?.sync_all()?),
        }
    }
}

impl Resource for Folder {
    /// Whether the resource agrees.
    type Work = bool;

    async fn prepare(&self, transaction: &str, agrees: bool) -> Result<(), ResourceError> {
        if !agrees {
            return Err("the resource refuses".into());
        }
        File::create_new(self.file(PREPARED, transaction))?;
        self.sync(Ok(()))
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        if self.is_broken.load(Relaxed) {
            return Err("the resource is broken".into());
        }
        self.sync(fs::rename(self.file(PREPARED, transaction), self.file(COMMITTED, transaction)))
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.sync(fs::remove_file(self.file(PREPARED, transaction)))
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.list(PREPARED)?)
    }
}

const PREPARED: &str = "prepared-";
const COMMITTED: &str = "committed-";
const NUMBERS: usize = 2;
