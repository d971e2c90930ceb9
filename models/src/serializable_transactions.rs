//! Strictly serializable transactions over replicated shards: strict two-phase locking, and two-phase commit with
//! presumed abort (Mohan, Lindsay and Obermarck, *Transaction Management in the R\* Distributed Database Management
//! System*, TODS 1986, section 3), in which all parties are replicated (Corbett et al., *Spanner*, OSDI 2012, section
//! 4.2).
//!
//! Unlike the model `distributed-transactions`, it has values and lock modes, and each action reads and changes one
//! shard. So single steps of an implementation can be compared with it, also in long runs.
//!
//! A message may arrive at any time, repeatedly or never. A shard has one key. Its log is abstract: an action is an
//! entry that commits, and an entry that is only proposed is a message that has not arrived yet.
//!
//! Left out: the order of the queues for locks, since a waiting prepare may be the next at any time; and further keys
//! of a shard, since a lock on the whole shard conflicts wherever one on a key does.

mod actions;
mod catalogue;
mod describe;
mod messages;
mod mutants;
mod picture;
mod properties;
mod requests;
mod shard;

pub use messages::{Body, Message, Messages};
pub use mutants::Bug;
pub use requests::{Branch, MOST_SHARDS, Outcome, Request, Value, Work};
pub use shard::{Attempt, AttemptId, Coordinator, Decision, Phase, Shard};

use proofmark_model_parts::{Few, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use std::sync::Arc;

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct SerializableTransactions {
    /// Number of shards, at most [`MOST_SHARDS`].
    pub shards: usize,
    /// The shards that coordinate. A takeover or a crash of another shard would change nothing.
    pub coordinators: Few,
    /// The requests that clients have sent at the start, at most three.
    pub requests: Vec<Request>,
    /// The limits of a behaviour.
    pub budget: Budget,
    /// Whether participants forget the attempts behind a coordinator's horizon.
    pub horizons: bool,
    /// Whether messages that can have no more effect are removed. That only saves states.
    pub prunes: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Numbers of events in a behaviour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    /// Times that a coordinator begins a request that was begun before.
    pub retries: u8,
    /// Attempts that a coordinator gives up of its own accord.
    pub timeouts: u8,
    /// Crashes of leaders.
    pub crashes: u8,
    /// Takeovers that the previous leader does not notice.
    pub deposals: u8,
}

/// The variables.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// The shards.
    pub shards: Vec<Arc<Shard>>,
    /// The messages that were sent.
    pub network: Messages,
    /// The events so far.
    pub spent: Budget,
    /// The requests that have begun, by their positions in the constants. Only the budget and properties read it.
    pub begun: Few,
    history: History,
}

/// Variables that only properties read. They name requests by their positions in the constants.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct History {
    /// For each request, those that had an answer when it began.
    follows: [Few; MOST_REQUESTS],
    /// For each request, the shards that have executed its write.
    written: [Few; MOST_REQUESTS],
    /// The requests whose write some shard has executed twice.
    repeated: Few,
    /// The attempts that have ended at a shard which has no record of that, each with the shard. Only a bug adds one.
    unrecorded: Vec<(AttemptId, usize)>,
}

/// An action, with the shard that takes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action(pub usize, pub Step);

/// The steps of a shard. A number names one of its coordinators by the epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The shard executes a single-shard request, in one phase.
    Execute(Request),
    /// The shard answers a repeated request from its session.
    Recall(Request),
    /// A new leader logs its takeover, and becomes the coordinator of the next epoch.
    TakeOver,
    /// A coordinator begins the first attempt of a request, and asks all participants at once.
    Begin(u8, Request),
    /// A participant takes its lock, and votes yes with the value of its key.
    Prepare(AttemptId, Work),
    /// A participant votes no.
    Refuse(AttemptId),
    /// The coordinator counts the yes of a participant, with the value.
    Count(AttemptId, u8, Value),
    /// The coordinator aborts an attempt after the no of a participant. A second attempt follows a first one.
    Retry(AttemptId, u8),
    /// With all votes, the coordinator chooses the branch, and releases the participants that do not write.
    Conclude(AttemptId),
    /// The coordinator stops waiting for votes, and releases all participants.
    TimeOut(AttemptId),
    /// The coordinator logs the outcome, and announces it.
    Decide(AttemptId),
    /// The coordinator confirms that it still leads, and answers a request that cannot write.
    Confirm(AttemptId),
    /// The log refuses the outcome, and the coordinator aborts the attempt.
    Abandon(AttemptId),
    /// A participant executes the write of this branch, if any, and releases its lock.
    Finish(AttemptId, Option<Branch>),
    /// A participant forgets a coordinator's attempts before this one.
    RaiseHorizon(AttemptId),
    /// The coordinator forgets a decision.
    Forget(AttemptId),
    /// A coordinator tells a participant the outcome of an attempt.
    Resolve(u8, AttemptId, u8),
    /// The coordinator sends its unanswered prepares again.
    Resend(AttemptId),
    /// A coordinator sends a decision again.
    Tell(u8, AttemptId),
    /// A prepared participant asks for the outcome again.
    Inquire(AttemptId),
    /// The shard's leaders crash, and lose their volatile state.
    Crash,
}

guards! {
    SerializableTransactions, Never:
    /// The participant has no record that the attempt has ended.
    NotFinished = "not-finished",
    /// The attempt is not behind its coordinator's horizon.
    NotBehindHorizon = "not-behind-horizon",
    /// No other attempt has a conflicting lock.
    NoConflict = "no-conflict",
    /// No attempt has a lock that conflicts with the request.
    Unlocked = "unlocked",
    /// Every participant has voted yes.
    AllVoted = "all-voted",
    /// No later leader has taken over from the attempt's coordinator.
    CurrentEpoch = "current-epoch",
    /// The request's session has no answer.
    NotAnswered = "not-answered",
    /// The coordinator that has collected the reads still leads.
    StillLeads = "still-leads",
    /// The attempt is not running at this coordinator.
    NotRunning = "not-running",
    /// The attempt was begun by this coordinator or by an earlier one.
    OfThePast = "of-the-past",
    /// Every writer has acknowledged the commit.
    AllAcknowledged = "all-acknowledged",
}

impl SerializableTransactions {
    /// Returns the position of a request in the constants.
    fn position(&self, id: Value) -> Option<usize> {
        self.requests.iter().position(|request| request.id == id)
    }

    /// Lists the candidates for the steps of a shard that need no message.
    fn own_steps(shard: &Shard, mut add: impl FnMut(Step)) {
        add(Step::TakeOver);
        add(Step::Crash);
        shard.prepared.iter().for_each(|(id, _)| add(Step::Inquire(*id)));
        shard.decisions.iter().for_each(|(id, _)| add(Step::Forget(*id)));
        for coordinator in &shard.coordinators {
            shard.decisions.iter().for_each(|(id, _)| add(Step::Tell(coordinator.next.epoch, *id)));
            for attempt in &coordinator.attempts {
                let steps: &[fn(AttemptId) -> Step] = match attempt.phase {
                    Phase::Voting => &[Step::Conclude, Step::TimeOut, Step::Resend],
                    Phase::Deciding(_) => &[Step::Decide, Step::Abandon],
                    Phase::Confirming => &[Step::Confirm, Step::Abandon],
                };
                for step in steps {
                    add(step(attempt.id));
                }
            }
        }
    }

    /// Lists the candidates for the actions that read a message.
    fn receipts(&self, s: &State, message: Message, actions: &mut Vec<Action>) {
        let epochs = |i: u8| s.shards[usize::from(i)].coordinators.iter().map(|coordinator| coordinator.next.epoch);
        let mut add = |i: u8, step| actions.push(Action(i.into(), step));
        match message {
            Message::Request(request) => {
                let i = request.coordinator;
                add(i, Step::Recall(request));
                if request.is_local() {
                    add(i, Step::Execute(request));
                } else {
                    epochs(i).for_each(|epoch| add(i, Step::Begin(epoch, request)));
                }
            }
            Message::Horizon(horizon) => (0..self.shards as u8).for_each(|i| add(i, Step::RaiseHorizon(horizon))),
            Message::About(id, participant, body) => match body {
                Body::Prepare { work, .. } => {
                    add(participant, Step::Prepare(id, work));
                    add(participant, Step::Refuse(id));
                }
                Body::Finish(commit) => add(participant, Step::Finish(id, commit)),
                Body::Yes(value) => add(id.coordinator, Step::Count(id, participant, value)),
                Body::No => add(id.coordinator, Step::Retry(id, participant)),
                Body::Inquire => {
                    epochs(id.coordinator).for_each(|epoch| add(id.coordinator, Step::Resolve(epoch, id, participant)));
                }
                Body::Acknowledge => {}
            },
            Message::Answer(..) => {}
        }
    }
}

impl Model for SerializableTransactions {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut network = Messages::default();
        self.requests.iter().for_each(|request| network.insert(Message::Request(*request)));
        let shards = std::iter::repeat_n(Arc::default(), self.shards).collect();
        vec![State { shards, network, spent: Budget::default(), begun: Few::NONE, history: History::default() }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for (i, shard) in s.shards.iter().enumerate() {
            Self::own_steps(shard, |step| actions.push(Action(i, step)));
        }
        s.network.iter().for_each(|message| self.receipts(s, message, actions));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        let mut next = self.take(s, action).ok()?;
        properties::note_unrecorded(s, action, &mut next);
        Some(next)
    }

    /// A read that is repeated after its answer is another read, which the constants do not have.
    fn within_boundary(&self, s: &State) -> bool {
        self.requests.iter().all(|request| request.writes() || s.network.answers(request.id).count() <= 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<SerializableTransactions>()
}

const MOST_REQUESTS: usize = 3;
