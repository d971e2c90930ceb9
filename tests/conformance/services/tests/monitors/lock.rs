//! The monitor of a lock and the model `mutual-exclusion`.
//!
//! `release` and `suspend` are both the model's `Release`. The tokens of any two holdings must have the same order as
//! their sequencers in the model, except as [`Difference`] lists.

use crate::monitors::{actions, bounds, broken_rule, search};
use proofmark_base::monitors::{Lock, Mode};
use proofmark_model_problems::mutual_exclusion::{self as model, Action, MutualExclusion, State};
use proofmark_vocabulary::Model;
use std::collections::{BTreeMap, HashSet};

/// A way in which the monitor allows more than the model.
#[derive(Debug, PartialEq, Eq, Hash)]
enum Difference {
    /// The tokens of two shared holdings may have any order.
    SharedTokens,
    /// A suspended exclusive holder may get its token again, until it releases the lock or any client acquires it.
    ResumedHolding,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Product {
    state: State,
    monitor: Lock,
    /// For each sequencer so far, its holding with the greatest token.
    holdings: BTreeMap<u8, Holding>,
    /// The client that may resume its holding.
    suspended: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Holding {
    mode: Mode,
    token: Option<u64>,
}

impl Product {
    /// Returns the states after a release and after a suspension.
    fn end_holding(&self, model: &MutualExclusion, client: usize) -> [Self; 2] {
        let state = model.next_state(&self.state, Action::Release(client)).unwrap();

        let mut released = Self { state, ..self.clone() };
        released.monitor.release(client);
        if self.suspended == Some(client) {
            released.suspended = None;
        }

        let mut suspended = Self { state, ..self.clone() };
        suspended.monitor.suspend(client);
        if self.state.exclusive.contains(client) {
            suspended.suspended = Some(client);
        }
        [released, suspended]
    }

    /// Compares the verdicts on an acquisition, and returns the next state if it is allowed.
    fn acquire(
        &self,
        model: &MutualExclusion,
        client: usize,
        new: Holding,
        seen: &mut HashSet<Difference>,
    ) -> Option<Self> {
        let mut monitor = self.monitor.clone();
        let rule = broken_rule(monitor.acquire(client, new.mode, new.token));
        if rule.is_some() {
            assert_eq!(monitor, self.monitor);
        }
        let require = |expected| assert_eq!(rule, expected, "{new:?} of client {client} in {self:?}");

        let mode = if new.mode == Mode::Shared { model::Mode::Shared } else { model::Mode::Exclusive };
        let Some(state) = model.next_state(&self.state, Action::Acquire(client, mode)) else {
            require(Some("mutual exclusion"));
            return None;
        };
        let sequencer = state.sequencer.get(client).unwrap();
        let Some(differences) = self.differences(client, sequencer, new) else {
            require(Some("rising tokens"));
            return None;
        };
        require(None);
        seen.extend(differences);

        let mut holdings = self.holdings.clone();
        let greatest = holdings.entry(sequencer).or_insert(new);
        greatest.token = greatest.token.max(new.token);
        Some(Self { state, monitor, holdings, suspended: None })
    }

    /// Returns the differences that a token relies on, or `None` if none excuses its order.
    fn differences(&self, client: usize, sequencer: u8, new: Holding) -> Option<Vec<Difference>> {
        let mut differences = Vec::new();
        for (old_sequencer, old) in &self.holdings {
            if new.token.cmp(&old.token) == sequencer.cmp(old_sequencer) {
                continue;
            }
            if new.mode == Mode::Shared && old.mode == Mode::Shared {
                differences.push(Difference::SharedTokens);
            } else if self.suspended == Some(client) && new == *old {
                differences.push(Difference::ResumedHolding);
            } else {
                return None;
            }
        }
        Some(differences)
    }
}

#[test]
fn a_holding_is_accepted_exactly_if_the_model_allows_it_and_orders_its_token() {
    for (model, states) in bounds::<MutualExclusion>() {
        let has_tokens = model.generations > 0;
        let tokens = if has_tokens { &TOKENS[..usize::from(model.generations)] } else { &[None] };
        let mut differences = HashSet::new();

        let reached = search(Product::default(), Clone::clone, |product| {
            let mut successors = Vec::new();
            for action in actions(&model, &product.state) {
                match action {
                    Action::Release(client) => successors.extend(product.end_holding(&model, client)),
                    Action::Acquire(client, mode) => {
                        let mode = if mode == model::Mode::Shared { Mode::Shared } else { Mode::Exclusive };
                        for &token in tokens {
                            successors.extend(product.acquire(
                                &model,
                                client,
                                Holding { mode, token },
                                &mut differences,
                            ));
                        }
                    }
                }
            }
            successors
        });

        assert_eq!(reached.iter().map(|product| product.state).collect::<HashSet<_>>().len(), states);
        for difference in [Difference::SharedTokens, Difference::ResumedHolding] {
            assert_eq!(differences.contains(&difference), has_tokens, "{difference:?}");
        }
    }
}

#[test]
fn a_holding_without_a_token_does_not_revive_an_old_one() {
    let mut lock = Lock::new();
    lock.acquire("a", Mode::Exclusive, Some(5)).unwrap();
    lock.release("a");
    lock.acquire("b", Mode::Exclusive, None).unwrap();
    lock.suspend("b");
    assert_eq!(broken_rule(lock.acquire("b", Mode::Exclusive, Some(5))), Some("rising tokens"));
}

/// One token for each generation, so that the generations can have every order.
const TOKENS: [Option<u64>; 4] = [Some(0), Some(7), Some(8), Some(u64::MAX)];
