//! A model of what callers and resources see drives the coordinator.
//!
//! One transaction runs at a time, at two resources. The test answers each prepare, so it can take effect before or
//! after a failure of its call, a timeout, a cancellation or a power loss. A committed branch can reappear.

use super::database::{Database, Health, TIMEOUT, Vote, options, settle};
use crate::assert_reports;
use proofmark_impl::Planted;
use proofmark_impl::coordinator::{Bug, Committed, Coordinator, Error, Participant, Resources};
use proofmark_impl::two_phase::Decision;
use proofmark_impl::wal::testing::SimulatedDisk;
use proofmark_testing::drive;
use proofmark_testing::driver::{Result, States};
use proofmark_testing::stateright::{Model, Property};
use tokio::task::JoinHandle;

#[test]
fn the_coordinator_follows_its_model() {
    test(Planted::none());
}

#[test]
fn the_model_kills_its_mutants() {
    assert_reports(Bug::ListsOnlyOnce, test, &["diverges", "Wait", "branches"]);
    assert_reports(Bug::CompactionLosesDecisions, test, &["diverges", "BreakWest", "PowerLoss", "branches"]);
}

fn test(planted: Planted<Bug>) {
    drive!(Transactions)
        .runtime(|run| crate::paused_runtime().block_on(run))
        .create_async(async move |_| System::open(SimulatedDisk::new(0), Default::default(), planted).await)
        .perform_async(async |system, action, _| system.perform(*action).await)
        .agree(System::agree)
        .walk_steps(1_000)
        .assert_ok();
}

struct Transactions;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    branches: [Branch; 2],
    /// Whether the coordinator waits for each resource's vote.
    is_calling: [bool; 2],
    decision: Option<Decision>,
    caller: Caller,
    /// Whether commits, aborts and listings fail at the second resource.
    is_west_broken: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Branch {
    #[default]
    Absent,
    Requested,
    Prepared,
    Committed,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Caller {
    #[default]
    Gone,
    Waiting,
    Committed {
        is_finished: bool,
    },
    Aborted,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Begin,
    /// The request takes effect, and its call returns if it is still running.
    Prepare(usize),
    Refuse(usize),
    /// The call fails, but its request can still take effect.
    Disconnect(usize),
    /// The caller drops its future.
    Cancel,
    BreakWest,
    RepairWest,
    /// A standby takes over that lacks the commit.
    FailOverEast,
    /// The timeout passes, and the resources are listed.
    Wait,
    /// The coordinator's machine loses power, and it starts again.
    PowerLoss,
}

impl Model for Transactions {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { decision: Some(Decision::Abort), ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.branches.iter().all(|branch| matches!(branch, Branch::Absent | Branch::Committed)) {
            actions.push(Action::Begin);
        }
        for resource in 0..2 {
            if state.branches[resource] == Branch::Requested {
                actions.extend([Action::Prepare(resource), Action::Refuse(resource)]);
            }
            if state.is_calling[resource] {
                actions.push(Action::Disconnect(resource));
            }
        }
        if state.caller == Caller::Waiting {
            actions.push(Action::Cancel);
        }
        if state.branches[EAST] == Branch::Committed {
            actions.push(Action::FailOverEast);
        }
        actions.push(if state.is_west_broken { Action::RepairWest } else { Action::BreakWest });
        actions.extend([Action::Wait, Action::PowerLoss]);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Begin => {
                next.branches = [Branch::Requested; 2];
                next.is_calling = [true; 2];
                next.decision = None;
                next.caller = Caller::Waiting;
            }
            Action::Prepare(resource) => {
                next.branches[resource] = Branch::Prepared;
                if std::mem::take(&mut next.is_calling[resource]) {
                    next.finish(resource);
                    if next.branches == [Branch::Prepared; 2] {
                        next.decide(Decision::Commit);
                    }
                }
            }
            Action::Refuse(resource) | Action::Disconnect(resource) => {
                if action == Action::Refuse(resource) {
                    next.branches[resource] = Branch::Absent;
                }
                next.is_calling[resource] = false;
                next.decide(Decision::Abort);
            }
            Action::Cancel => next.caller = Caller::Gone,
            Action::BreakWest => next.is_west_broken = true,
            Action::RepairWest => next.is_west_broken = false,
            Action::FailOverEast => next.branches[EAST] = Branch::Prepared,
            Action::Wait | Action::PowerLoss => {
                if action == Action::PowerLoss {
                    next.caller = Caller::Gone;
                }
                next.is_calling = [false; 2];
                next.decide(Decision::Abort);
                next.finish(EAST);
                next.finish(WEST);
            }
        }

        if next.caller == Caller::Waiting && next.is_calling == [false; 2] {
            next.caller = match next.decision? {
                Decision::Commit => Caller::Committed { is_finished: next.branches == [Branch::Committed; 2] },
                Decision::Abort => Caller::Aborted,
            };
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("no resource discards what another commits", |_, state: &State| {
                !(state.branches.contains(&Branch::Committed) && state.branches.contains(&Branch::Absent))
            }),
            Property::sometimes("a prepare takes effect after the abort", |_, state: &State| {
                state.caller == Caller::Aborted && state.branches[EAST] == Branch::Prepared
            }),
        ]
    }
}

impl State {
    /// Decides, unless there is a decision, and tells the resources.
    fn decide(&mut self, decision: Decision) {
        if self.decision.is_none() {
            self.decision = Some(decision);
            self.finish(EAST);
            self.finish(WEST);
        }
    }

    fn finish(&mut self, resource: usize) {
        let is_reachable = resource == EAST || !self.is_west_broken;
        if is_reachable && self.branches[resource] == Branch::Prepared {
            match self.decision {
                Some(Decision::Commit) => self.branches[resource] = Branch::Committed,
                Some(Decision::Abort) => self.branches[resource] = Branch::Absent,
                None => {}
            }
        }
    }
}

struct System {
    disk: SimulatedDisk,
    planted: Planted<Bug>,
    coordinator: Coordinator,
    participants: [Participant<Database>; 2],
    call: Option<JoinHandle<Result<Committed, Error>>>,
    caller: Caller,
}

impl System {
    async fn open(disk: SimulatedDisk, [east, west]: [Database; 2], planted: Planted<Bug>) -> Result<Self> {
        let mut resources = Resources::new();
        let participants = [resources.add("east", east), resources.add("west", west)];
        let mut options = options(&disk);
        options.planted = planted;
        // The log is then compacted whenever its frames are as large as its snapshot.
        options.wal.segment_bytes = 0;

        let coordinator = Coordinator::open("/log", &resources, options).await?;
        settle().await;
        Ok(Self { disk, planted, coordinator, participants, call: None, caller: Caller::Gone })
    }

    async fn perform(&mut self, action: Action) -> Result {
        let databases = self.participants.each_ref().map(|participant| participant.resource().clone());
        match action {
            Action::Begin => {
                for database in &databases {
                    database.state().committed.clear();
                }
                let coordinator = self.coordinator.clone();
                let branches = self.participants.each_ref().map(|participant| participant.branch(Vote::Manual));
                self.call = Some(tokio::spawn(async move { coordinator.commit(branches).await }));
                self.caller = Caller::Waiting;
            }
            Action::Prepare(resource) => {
                let mut state = databases[resource].state();
                let request = state.request.take().ok_or("there is no request")?;
                state.prepared.insert(request.transaction);
                if let Some(answer) = request.answer {
                    let _ = answer.send(Ok(()));
                }
            }
            Action::Refuse(resource) => databases[resource].state().request = None,
            Action::Disconnect(resource) => {
                databases[resource].state().request.as_mut().ok_or("there is no request")?.answer = None;
            }
            Action::Cancel => {
                self.call.take().ok_or("there is no call")?.abort();
                self.caller = Caller::Gone;
            }
            Action::BreakWest => databases[WEST].state().health = Health::Failing,
            Action::RepairWest => databases[WEST].state().health = Health::Working,
            Action::FailOverEast => {
                let mut state = databases[EAST].state();
                state.prepared = std::mem::take(&mut state.committed);
            }
            Action::Wait => {
                tokio::time::sleep(TIMEOUT).await;
                // The next listing is then too far away to come during another action.
                let _ = tokio::time::timeout(TIMEOUT, databases[EAST].listings.notified()).await;
            }
            Action::PowerLoss => {
                let connections = databases.each_ref().map(Database::reconnect);
                *self = Self::open(self.disk.after_power_loss(), connections, self.planted).await?;
            }
        }

        settle().await;
        if let Some(call) = self.call.take_if(|call| call.is_finished()) {
            self.caller = match call.await? {
                Ok(committed) => Caller::Committed { is_finished: committed.unfinished.is_empty() },
                Err(Error::Aborted { .. }) => Caller::Aborted,
                Err(error) => return Err(error.into()),
            };
        }
        Ok(())
    }

    fn agree(&mut self, model: &mut States<'_, Transactions>) -> Result {
        let branches = self.participants.each_ref().map(|participant| {
            let state = participant.resource().state();
            match (state.request.is_some(), state.prepared.len(), state.committed.len()) {
                (false, 0, 0) => Some(Branch::Absent),
                (true, 0, 0) => Some(Branch::Requested),
                (false, 1, 0) => Some(Branch::Prepared),
                (false, 0, 1) => Some(Branch::Committed),
                _ => None,
            }
        });
        model.equals("branches", branches, |state| state.branches.map(Some))?;
        model.equals("caller", self.caller, |state| state.caller)
    }
}

const EAST: usize = 0;
const WEST: usize = 1;
