//! Transaction commit: Gray and Lamport, *Consensus on Transaction Commit* (TODS 2006), section 2 (`TCommit`).
//!
//! The specification has no messages: an action reads the phases of all participants, and an algorithm must communicate
//! to achieve that. It states only safety, so a participant may stay undecided for ever, or abort for no reason.

mod picture;

use proofmark_model_parts::declare::number;
use proofmark_model_parts::{Map, each, guarded, guards, kinds, small};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant, Picture,
    Property, Scene, Temporal, Value,
};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct TransactionCommit {
    /// Number of participants (the paper's resource managers).
    pub participants: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// `rmState`: the phase of each participant.
    pub phases: Map<Phase>,
}

/// Phase of a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Phase {
    /// The participant has not voted.
    Working,
    /// The participant has voted yes, and has not decided.
    Prepared,
    /// The participant has committed, which is final.
    Committed,
    /// The participant has aborted, which is final.
    Aborted,
}

/// The actions. `Commit` and `Abort` are the two cases of the paper's `Decide`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A participant prepares.
    Prepare(usize),
    /// A participant commits.
    Commit(usize),
    /// A participant aborts.
    Abort(usize),
}

guards! {
    TransactionCommit, Never:
    /// `rmState[r] = "working"`.
    Working = "working",
    /// `rmState[r] = "prepared"`, to commit.
    Prepared = "prepared",
    /// `canCommit`: every other participant is prepared or has committed.
    CanCommit = "can-commit",
    /// `rmState[r] \in {"working", "prepared"}`, to abort.
    Undecided = "undecided",
    /// `notCommitted`: no other participant has committed.
    NotCommitted = "not-committed",
}

// In the paper, `canCommit` and `notCommitted` range over all participants. Here they omit the acting one, whose own
// guard already implies them. So no guard is redundant, and dropping any of them violates a property.
impl TransactionCommit {
    /// `Prepare`: a working participant prepares.
    fn prepare(&self, s: &State, p: usize) -> Result<State, Guard> {
        self.require(s.phases.get(p) == Phase::Working, Guard::Working)?;

        Ok(State { phases: s.phases.with(p, Phase::Prepared) })
    }

    /// `Decide`, first case: a prepared participant commits if all participants are prepared or have committed.
    fn commit(&self, s: &State, p: usize) -> Result<State, Guard> {
        let ready = |phase| matches!(phase, Phase::Prepared | Phase::Committed);
        self.require(s.phases.get(p) == Phase::Prepared, Guard::Prepared)?;
        self.require(self.others(p).all(|q| ready(s.phases.get(q))), Guard::CanCommit)?;

        Ok(State { phases: s.phases.with(p, Phase::Committed) })
    }

    /// `Decide`, second case: a working or prepared participant aborts if no participant has committed.
    fn abort(&self, s: &State, p: usize) -> Result<State, Guard> {
        self.require(!s.phases.get(p).is_final(), Guard::Undecided)?;
        self.require(self.others(p).all(|q| s.phases.get(q) != Phase::Committed), Guard::NotCommitted)?;

        Ok(State { phases: s.phases.with(p, Phase::Aborted) })
    }

    fn others(&self, p: usize) -> impl Iterator<Item = usize> {
        (0..self.participants).filter(move |&q| q != p)
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Prepare(p) => self.prepare(s, p),
            Action::Commit(p) => self.commit(s, p),
            Action::Abort(p) => self.abort(s, p),
        }
    }

    fn some(&self, s: &State, phase: Phase) -> bool {
        s.phases.values(self.participants).any(|found| found == phase)
    }

    fn all(&self, s: &State, phase: Phase) -> bool {
        s.phases.values(self.participants).all(|found| found == phase)
    }

    /// Returns a clause for each participant, which says that it is in this phase.
    fn all_are(&self, s: &State, phase: Phase) -> Vec<Clause> {
        each(self.participants, |p| (format!("participant {p} has {}", phase.name()), s.phases.get(p) == phase))
    }
}

impl Phase {
    /// Returns whether the participant has decided.
    #[inline]
    pub fn is_final(self) -> bool {
        matches!(self, Phase::Committed | Phase::Aborted)
    }

    /// Returns the decision that conflicts with this one.
    pub const fn opposite(self) -> Option<Self> {
        match self {
            Phase::Committed => Some(Phase::Aborted),
            Phase::Aborted => Some(Phase::Committed),
            Phase::Working | Phase::Prepared => None,
        }
    }

    /// Returns the paper's name for the phase.
    pub const fn name(self) -> &'static str {
        match self {
            Phase::Working => "working",
            Phase::Prepared => "prepared",
            Phase::Committed => "committed",
            Phase::Aborted => "aborted",
        }
    }
}

small!(Phase, 2 bits: 0 => Working, 1 => Prepared, 2 => Committed, _ => Aborted);

impl Model for TransactionCommit {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        let of_one = |p| [Action::Prepare(p), Action::Commit(p), Action::Abort(p)];
        actions.extend((0..self.participants).flat_map(of_one));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("AC1 agreement", agreement),
            Property::always("AC3 commit validity", commit_validity),
            Property::sometimes("can commit", |m, s| m.all(s, Phase::Committed)),
            Property::sometimes("can abort", |m, s| m.all(s, Phase::Aborted)),
        ]
    }
}

/// `TCConsistent`: no participant has committed while another has aborted.
fn agreement(m: &TransactionCommit, s: &State) -> bool {
    !(m.some(s, Phase::Committed) && m.some(s, Phase::Aborted))
}

/// No participant has committed while another has not voted yet.
fn commit_validity(m: &TransactionCommit, s: &State) -> bool {
    !(m.some(s, Phase::Committed) && m.some(s, Phase::Working))
}

fn stability(m: &TransactionCommit, before: &State, _: &Action, after: &State) -> bool {
    let kept = |p| !before.phases.get(p).is_final() || before.phases.get(p) == after.phases.get(p);
    (0..m.participants).all(kept)
}

impl Describe for TransactionCommit {
    kinds! { Action: Prepare, Commit, Abort }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Prepare(p) => format!("participant {p} prepares"),
            Action::Commit(p) => format!("participant {p} commits"),
            Action::Abort(p) => format!("participant {p} aborts"),
        }
    }

    fn processes(&self) -> Vec<String> {
        (0..self.participants).map(|p| format!("participant {p}")).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        let (Action::Prepare(p) | Action::Commit(p) | Action::Abort(p)) = *action;
        Scene::at(p)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        let phase = |p| s.phases.get(p);
        let some = |found| self.some(s, found);
        match claim {
            "AC1 agreement" => each(self.participants, |p| {
                let name = format!("participant {p} contradicts no other's decision");
                (name, phase(p).opposite().is_none_or(|opposite| !some(opposite)))
            }),
            "AC3 commit validity" => each(self.participants, |p| {
                let name = format!("participant {p} has voted if any has committed");
                (name, phase(p) != Phase::Working || !some(Phase::Committed))
            }),
            "can commit" => self.all_are(s, Phase::Committed),
            "can abort" => self.all_are(s, Phase::Aborted),
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        Value::record([("participants", Value::list(s.phases.values(self.participants).map(Phase::name)))])
    }

    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![Temporal::step("AC2 stability", stability)]
    }

    fn canonical(&self, s: &State) -> Option<State> {
        let mut phases: Vec<_> = s.phases.values(self.participants).collect();
        phases.sort_unstable();
        let sorted = phases.into_iter().collect();
        Some(State { phases: sorted })
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for TransactionCommit {
    type Bug = Bug;

    const NAME: &'static str = "transaction-commit";
    const ABOUT: &'static str = "Transaction commit (Gray and Lamport, Consensus on Transaction Commit, section 2): no \
                                 participant commits while another aborts, and decisions are final.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("drop-working", Bug::Drop(Guard::Working))
            .killed_by("AC2 stability")
            .lesson("a participant that has committed or aborted must not prepare again"),
        Mutant::new("drop-prepared", Bug::Drop(Guard::Prepared))
            .killed_by("AC2 stability")
            .lesson("only a prepared participant may commit"),
        Mutant::new("drop-can-commit", Bug::Drop(Guard::CanCommit))
            .killed_by("AC3 commit validity")
            .lesson("a commit needs every vote"),
        Mutant::new("drop-undecided", Bug::Drop(Guard::Undecided))
            .killed_by("AC2 stability")
            .lesson("a commit is final"),
        Mutant::new("drop-not-committed", Bug::Drop(Guard::NotCommitted))
            .killed_by("AC1 agreement")
            .lesson("a participant must not abort after another has committed"),
        Mutant::new("never-commits", Bug::Never(Guard::CanCommit))
            .killed_by("can commit")
            .lesson("aborting every transaction is safe, but useless"),
        Mutant::new("never-aborts", Bug::Never(Guard::Undecided))
            .killed_by("can abort")
            .lesson("a participant must be able to vote no"),
    ];

    fn constants() -> Vec<Constant> {
        vec![number("participants", 1, 16, "how many participants there are")]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self { participants: constants.number("participants"), bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<TransactionCommit>()
}

const DEFAULTS: &str = "participants=2";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 23, distinct: 12, depth: 5 })
        .about("two participants, the fewest that can disagree"),
    BoundRow::new("textbook")
        .set("participants=3")
        .counts(Counts { generated: 94, distinct: 34, depth: 7 })
        .about("the published bound"),
];
