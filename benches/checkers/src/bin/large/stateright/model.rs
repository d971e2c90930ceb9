//! Two-phase commit for Stateright: Gray and Lamport, *Consensus on Transaction Commit* (TODS 2006), section 3.
//!
//! It has the states, steps and state properties of our `two-phase-commit` without crashes. It omits "log forgets
//! safely", which concerns crashes only. A state is a few bit sets and uses no heap.

use stateright::{Model, Property};

/// A set of participants, one bit each.
type Set = u16;

pub struct TwoPhase {
    participants: u32,
    all: Set,
}

/// The paper's variables. A participant is in at most one of the first three sets, and is working if it is in none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    prepared: Set,
    committed: Set,
    aborted: Set,
    decision: Decision,
    /// Participants whose votes the coordinator has received.
    counted: Set,
    /// Participants that have sent a yes vote.
    voted: Set,
    commit_sent: bool,
    abort_sent: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Decision {
    #[default]
    Open,
    Committed,
    Aborted,
}

/// The paper's actions. An argument is a set of one participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    TmRcvPrepared(Set),
    TmCommit,
    TmAbort,
    RmPrepare(Set),
    RmChooseToAbort(Set),
    RmRcvCommitMsg(Set),
    RmRcvAbortMsg(Set),
}

impl TwoPhase {
    /// Creates the model for 1 to 16 participants.
    pub fn new(participants: u32) -> Self {
        Self { participants, all: Set::MAX >> (Set::BITS - participants) }
    }
}

impl Model for TwoPhase {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    /// Lists the enabled actions.
    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        let mut add_if = |enabled: bool, action| {
            if enabled {
                actions.push(action);
            }
        };
        let open = s.decision == Decision::Open;
        add_if(open && s.counted == self.all, Action::TmCommit);
        add_if(open, Action::TmAbort);
        for p in (0..self.participants).map(|index| 1 << index) {
            let working = (s.prepared | s.committed | s.aborted) & p == 0;
            add_if(open && s.voted & p != 0, Action::TmRcvPrepared(p));
            add_if(working, Action::RmPrepare(p));
            add_if(working, Action::RmChooseToAbort(p));
            add_if(s.commit_sent, Action::RmRcvCommitMsg(p));
            add_if(s.abort_sent, Action::RmRcvAbortMsg(p));
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        let working =
            |p: Set| State { prepared: s.prepared & !p, committed: s.committed & !p, aborted: s.aborted & !p, ..*s };
        Some(match action {
            Action::TmRcvPrepared(p) => State { counted: s.counted | p, ..*s },
            Action::TmCommit => State { decision: Decision::Committed, commit_sent: true, ..*s },
            Action::TmAbort => State { decision: Decision::Aborted, abort_sent: true, ..*s },
            Action::RmPrepare(p) => State { prepared: s.prepared | p, voted: s.voted | p, ..*s },
            Action::RmRcvCommitMsg(p) => State { committed: s.committed | p, ..working(p) },
            Action::RmChooseToAbort(p) | Action::RmRcvAbortMsg(p) => State { aborted: s.aborted | p, ..working(p) },
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        type P = Property<TwoPhase>;
        vec![
            P::always("agreement", |_, s| s.committed == 0 || s.aborted == 0),
            P::always("commit validity", |m, s| {
                (s.decision != Decision::Committed && s.committed == 0) || s.voted == m.all
            }),
            P::always("abort validity", |_, s| s.decision == Decision::Aborted || s.voted & s.aborted == 0),
            P::always("messages match the decision", |_, s| {
                (!s.commit_sent || s.decision == Decision::Committed)
                    && (!s.abort_sent || s.decision == Decision::Aborted)
            }),
            P::sometimes("can commit", |m, s| s.committed == m.all),
            P::sometimes("can abort by vote", |m, s| s.decision == Decision::Open && s.aborted == m.all),
            P::sometimes("can abort by timeout", |m, s| s.voted == m.all && s.aborted == m.all),
            P::sometimes("can be in doubt", |m, s| s.decision != Decision::Open && s.prepared == m.all),
        ]
    }
}
