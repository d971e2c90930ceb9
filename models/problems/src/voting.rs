//! Voting: Lamport's specification `Voting.tla` (in tlaplus/Examples, `Paxos`). It is Paxos without messages: an
//! acceptor reads the votes and promises of all others directly.
//!
//! The model omits how an acceptor learns them, which is the task of Paxos, and liveness, which needs a ballot that no
//! higher one interrupts. It refines [`super::consensus`].

mod picture;

use super::consensus::{self, Consensus};
use proofmark_model_parts::declare::number;
use proofmark_model_parts::{Map, QUORUM, guarded, guards, kinds, quorum_of};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    BitSet, Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant,
    Picture, Property, Refinement, Scene, Temporal, Value,
};

const PROMISES_NEVER_DECREASE: &str = "promised ballots never decrease";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Voting {
    /// Number of acceptors.
    pub acceptors: usize,
    /// Number of values to vote for.
    pub values: usize,
    /// Number of ballots, from 0.
    pub ballots: usize,
    /// Size of a quorum.
    pub quorum: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// `maxBal`: each acceptor's promise. It casts no further votes in lower ballots.
    pub max_bal: Map<Option<u8>>,
    /// `votes`: the triples of acceptor, ballot and value, numbered by [`Voting::vote`].
    pub votes: BitSet,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The acceptor promises to vote in no ballot below this one.
    IncreaseMaxBal(usize, u8),
    /// The acceptor votes in the ballot for the value.
    VoteFor(usize, u8, usize),
}

guards! {
    Voting, Never:
    /// `b > maxBal[a]`.
    Increases = "increases",
    /// `maxBal[a] =< b`.
    NotPromisedAbove = "not-promised-above",
    /// `\A vt \in votes[a] : vt[1] # b`.
    NotYetVoted = "not-yet-voted",
    /// No other acceptor has voted for another value in this ballot.
    SameValue = "same-value",
    /// `\E Q \in Quorum : ShowsSafeAt(Q, b, v)`.
    ShownSafe = "shown-safe",
}

impl Voting {
    /// `IncreaseMaxBal`: an acceptor may raise its `maxBal` at any time, which promises not to vote in a lower ballot.
    fn increase_max_bal(&self, s: &State, a: usize, b: u8) -> Result<State, Guard> {
        self.require(Some(b) > s.max_bal.get(a), Guard::Increases)?;

        Ok(State { max_bal: s.max_bal.with(a, Some(b)), ..*s })
    }

    /// `VoteFor`: an acceptor votes for `v` in ballot `b`. The first guard keeps its promise, the next two maintain
    /// `OneValuePerBallot`, and the last maintains `VotesSafe`.
    fn vote_for(&self, s: &State, a: usize, b: u8, v: usize) -> Result<State, Guard> {
        let another_voted_for = |w| (0..self.acceptors).any(|c| c != a && self.voted_for(s, c, b, w));
        self.require(s.max_bal.get(a) <= Some(b), Guard::NotPromisedAbove)?;
        self.require(self.did_not_vote_at(s, a, b), Guard::NotYetVoted)?;
        self.require((0..self.values).all(|w| w == v || !another_voted_for(w)), Guard::SameValue)?;
        self.require(self.shows_safe_at(s, b, v), Guard::ShownSafe)?;

        Ok(State { max_bal: s.max_bal.with(a, Some(b)), votes: s.votes.with(self.vote(a, b, v)) })
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::IncreaseMaxBal(a, b) => self.increase_max_bal(s, a, b),
            Action::VoteFor(a, b, v) => self.vote_for(s, a, b, v),
        }
    }
}

/// The operators of the specification. Every large enough set is a quorum, so they count the acceptors that qualify.
impl Voting {
    /// Returns the number of the vote of acceptor `a` in ballot `b` for value `v`.
    pub fn vote(&self, a: usize, b: u8, v: usize) -> usize {
        (a * self.ballots + usize::from(b)) * self.values + v
    }

    /// `VotedFor`: acceptor `a` has voted for `v` in ballot `b`.
    pub fn voted_for(&self, s: &State, a: usize, b: u8, v: usize) -> bool {
        s.votes.contains(self.vote(a, b, v))
    }

    /// `ChosenAt`: a quorum has voted for `v` in ballot `b`.
    fn chosen_at(&self, s: &State, b: u8, v: usize) -> bool {
        self.has_quorum(|a| self.voted_for(s, a, b, v))
    }

    /// `chosen`: the values that are chosen in some ballot.
    pub fn chosen(&self, s: &State) -> BitSet {
        (0..self.values).filter(|&v| self.all_ballots().any(|b| self.chosen_at(s, b, v))).collect()
    }

    /// `DidNotVoteAt`: acceptor `a` has not voted in ballot `b`.
    fn did_not_vote_at(&self, s: &State, a: usize, b: u8) -> bool {
        (0..self.values).all(|v| !self.voted_for(s, a, b, v))
    }

    /// `CannotVoteAt`: acceptor `a` has not voted in ballot `b`, and never will.
    fn cannot_vote_at(&self, s: &State, a: usize, b: u8) -> bool {
        s.max_bal.get(a) > Some(b) && self.did_not_vote_at(s, a, b)
    }

    /// `NoneOtherChoosableAt`: no value other than `v` has been or can ever be chosen in ballot `b`.
    fn none_other_choosable_at(&self, s: &State, b: u8, v: usize) -> bool {
        self.has_quorum(|a| self.voted_for(s, a, b, v) || self.cannot_vote_at(s, a, b))
    }

    /// `SafeAt`: no value other than `v` has been or can ever be chosen in any ballot below `b`.
    pub fn safe_at(&self, s: &State, b: u8, v: usize) -> bool {
        (0..b).all(|c| self.none_other_choosable_at(s, c, v))
    }

    /// `ShowsSafeAt(Q, b, v)` for some quorum `Q`. All members of `Q` have promised `b` or more. Either none of them
    /// has voted below `b`, or one has voted for `v` in a ballot `c`, and none has voted between `c` and `b`.
    fn shows_safe_at(&self, s: &State, b: u8, v: usize) -> bool {
        // The acceptor has promised `b`, and has not voted in the ballots `from..b`.
        let qualifies = |a, from: u8| s.max_bal.get(a) >= Some(b) && (from..b).all(|d| self.did_not_vote_at(s, a, d));
        let last_vote_is_for_v = |c: u8| {
            self.has_quorum(|a| qualifies(a, c + 1))
                && (0..self.acceptors).any(|a| qualifies(a, c + 1) && self.voted_for(s, a, c, v))
        };

        self.has_quorum(|a| qualifies(a, 0)) || (0..b).any(last_vote_is_for_v)
    }

    /// `VotesSafe`: every vote is for a value that is safe at its ballot.
    pub fn votes_are_safe(&self, s: &State) -> bool {
        self.votes_of(s).all(|(_, b, v)| self.safe_at(s, b, v))
    }

    /// `OneValuePerBallot`: all votes in a ballot are for the same value.
    pub fn one_value_per_ballot(&self, s: &State) -> bool {
        let voted = |b, v| (0..self.acceptors).any(|a| self.voted_for(s, a, b, v));
        self.all_ballots().all(|b| (0..self.values).filter(|&v| voted(b, v)).count() <= 1)
    }

    /// Returns whether the acceptors that meet the condition include a quorum.
    fn has_quorum(&self, qualifies: impl Fn(usize) -> bool) -> bool {
        (0..self.acceptors).filter(|&a| qualifies(a)).count() >= self.quorum
    }

    /// Returns the ballots in ascending order.
    fn all_ballots(&self) -> impl Iterator<Item = u8> + use<> {
        (0_u8..).take(self.ballots)
    }

    /// Returns the acceptor, the ballot and the value of each vote that was cast.
    fn votes_of(&self, s: &State) -> impl Iterator<Item = (usize, u8, usize)> {
        let pairs = move || self.all_ballots().flat_map(|b| (0..self.values).map(move |v| (b, v)));
        let all = (0..self.acceptors).flat_map(move |a| pairs().map(move |(b, v)| (a, b, v)));
        all.filter(|&(a, b, v)| self.voted_for(s, a, b, v))
    }

    /// Returns whether two ballots have votes for the same value or, if `same` is false, for different values.
    fn voted_in_two_ballots(&self, s: &State, same: bool) -> bool {
        self.votes_of(s).any(|(_, b, v)| self.votes_of(s).any(|(_, c, w)| b < c && (v == w) == same))
    }
}

impl Model for Voting {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        for a in 0..self.acceptors {
            for b in self.all_ballots() {
                actions.push(Action::IncreaseMaxBal(a, b));
                actions.extend((0..self.values).map(|v| Action::VoteFor(a, b, v)));
            }
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::always("agreement", |m: &Self, s: &State| m.chosen(s).len() <= 1),
            Property::always("one value per ballot", Self::one_value_per_ballot),
            Property::always("votes are safe", Self::votes_are_safe),
            Property::sometimes("can choose", |m, s| !m.chosen(s).is_empty()),
        ];
        if self.ballots > 1 {
            properties.push(Property::sometimes("can vote for the value of an earlier ballot", |m, s| {
                m.voted_in_two_ballots(s, true)
            }));
        }
        if self.ballots > 1 && self.values > 1 {
            properties.push(Property::sometimes("can vote for another value", |m, s| m.voted_in_two_ballots(s, false)));
        }
        properties
    }
}

/// Clauses of the properties.
impl Voting {
    /// Returns the clauses of a property: one for each ballot, or for each ballot and value, since the safety of a vote
    /// does not depend on its acceptor.
    fn clauses_of(&self, claim: &str, s: &State) -> Vec<Clause> {
        let voted = |b, v| (0..self.acceptors).any(|a| self.voted_for(s, a, b, v));
        let of_ballot = |name: &str, holds: &dyn Fn(u8) -> bool| {
            self.all_ballots().map(|b| Clause::new(format!("ballot {b} {name}"), holds(b))).collect()
        };
        match claim {
            "agreement" => {
                of_ballot("chooses no value that conflicts with a choice in this or an earlier ballot", &|b| {
                    let up_to = |v| (0..=b).any(|c| self.chosen_at(s, c, v));
                    let unlike = |v| (0..self.values).any(|w| w != v && up_to(w));
                    !(0..self.values).any(|v| self.chosen_at(s, b, v) && unlike(v))
                })
            }
            "one value per ballot" => of_ballot("has votes for one value at most", &|b| {
                (0..self.values).filter(|&v| voted(b, v)).count() <= 1
            }),
            "votes are safe" => {
                let part = |(b, v)| {
                    let name = format!("value {v} is safe in ballot {b} if it is voted for there");
                    Clause::new(name, !voted(b, v) || self.safe_at(s, b, v))
                };
                self.all_ballots().flat_map(|b| (0..self.values).map(move |v| (b, v))).map(part).collect()
            }
            _ => Vec::new(),
        }
    }
}

fn chosen_never_changes(m: &Voting, before: &State, _: &Action, after: &State) -> bool {
    m.chosen(before).is_subset(&m.chosen(after))
}

fn promises_never_decrease(m: &Voting, before: &State, _: &Action, after: &State) -> bool {
    (0..m.acceptors).all(|a| before.max_bal.get(a) <= after.max_bal.get(a))
}

impl Describe for Voting {
    kinds! { Action: IncreaseMaxBal, VoteFor }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::IncreaseMaxBal(a, b) => format!("acceptor {a} promises to vote in no ballot below {b}"),
            Action::VoteFor(a, b, v) => format!("acceptor {a} votes in ballot {b} for value {v}"),
        }
    }

    fn processes(&self) -> Vec<String> {
        (0..self.acceptors).map(|a| format!("acceptor {a}")).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        let (Action::IncreaseMaxBal(a, _) | Action::VoteFor(a, ..)) = *action;
        Scene::at(a)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        self.clauses_of(claim, s)
    }

    fn value(&self, s: &State) -> Value {
        let votes = |of| {
            let pairs = self.votes_of(s).filter(move |&(a, ..)| a == of);
            Value::set(pairs.map(|(_, b, v)| Value::record([("ballot", b.into()), ("value", v.into())])))
        };
        Value::record([
            ("max_bal", Value::list(s.max_bal.values(self.acceptors))),
            ("votes", Value::list((0..self.acceptors).map(votes))),
            ("chosen", self.chosen(s).into()),
        ])
    }

    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step(PROMISES_NEVER_DECREASE, promises_never_decrease),
            Temporal::step("a chosen value never changes", chosen_never_changes),
            Temporal::refinement("refines consensus", VotesChoose(self.clone(), Consensus::of(self.values))),
        ]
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

impl Catalogued for Voting {
    type Bug = Bug;

    const NAME: &'static str = "voting";
    const ABOUT: &'static str = "Voting (Lamport, Voting.tla): a value is chosen when a quorum votes for it in one \
                                 ballot, and no vote is cast that could undo an earlier choice.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("drop-increases", Bug::Drop(Guard::Increases))
            .killed_by(PROMISES_NEVER_DECREASE)
            .lesson("an acceptor must never lower its promise"),
        Mutant::new("drop-not-promised-above", Bug::Drop(Guard::NotPromisedAbove))
            .killed_by("votes are safe")
            .lesson("an acceptor must not vote below its promise, since higher ballots rely on that"),
        Mutant::new("drop-not-yet-voted", Bug::Drop(Guard::NotYetVoted))
            .killed_by("one value per ballot")
            .lesson("an acceptor votes at most once in a ballot"),
        Mutant::new("drop-same-value", Bug::Drop(Guard::SameValue))
            .killed_by("one value per ballot")
            .lesson("all votes in a ballot must be for the same value"),
        Mutant::new("drop-shown-safe", Bug::Drop(Guard::ShownSafe))
            .killed_by("agreement")
            .lesson("a ballot must vote for the value that an earlier ballot may have chosen"),
        Mutant::new("never-votes", Bug::Never(Guard::ShownSafe))
            .killed_by("can choose")
            .lesson("if no value counts as safe, none is chosen"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("acceptors", 1, 5, "how many acceptors there are"),
            number("values", 1, 3, "how many values there are to vote for"),
            number("ballots", 1, 4, "how many ballots there are, from 0"),
            QUORUM,
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [acceptors, values, ballots] = ["acceptors", "values", "ballots"].map(|name| constants.number(name));
        Ok(Self { acceptors, values, ballots, quorum: quorum_of(acceptors, constants)?, bug })
    }
}

/// Maps voting to consensus: a value is chosen when a quorum has voted for it in one ballot.
struct VotesChoose(Voting, Consensus);

impl Refinement for VotesChoose {
    type Concrete = State;
    type Event = Action;
    type Spec = Consensus;

    fn spec(&self) -> &Consensus {
        &self.1
    }

    fn abstraction(&self, s: &State) -> consensus::State {
        consensus::State { chosen: self.0.chosen(s) }
    }

    /// The vote that completes a quorum is the choice.
    fn witness(&self, _: &State, &event: &Action, _: &State) -> Vec<consensus::Action> {
        match event {
            Action::VoteFor(_, _, v) => vec![consensus::Action::Choose(v)],
            Action::IncreaseMaxBal(..) => vec![],
        }
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<Voting>()
}

const DEFAULTS: &str = "acceptors=3 values=2 ballots=2 quorum=majority";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 2_080, distinct: 599, depth: 11 })
        .about("two ballots, the fewest that can disagree"),
    BoundRow::new("textbook")
        .set("ballots=3")
        .counts(Counts { generated: 26_905, distinct: 6_752, depth: 16 })
        .about("three ballots, so that a chosen value must survive an intermediate ballot"),
];
