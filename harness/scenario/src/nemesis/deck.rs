//! Decides the shape of each episode.
//!
//! Shapes are dealt like cards, so none comes again before the others with the same first fault have come. The place in
//! the deck follows from the seed alone. So a campaign of consecutive seeds gets the shapes that it lacks, although its
//! runs may be parallel, and a single seed repeats its plan.

use super::Nemesis;
use super::shape::{Outage, Shape};
use crate::Rng;

/// The shapes that a test can have.
#[derive(Default)]
pub(super) struct Deck {
    piles: Vec<Pile>,
}

/// The shapes with one first fault, or those that test progress.
struct Pile {
    shapes: Vec<Shape>,
    /// Number of its shapes in one hand.
    share: u64,
}

impl Deck {
    pub(super) fn new(nemesis: &Nemesis) -> Self {
        let pile = |first| Pile { shapes: nemesis.shapes(first), share: share(nemesis, first) };
        let mut piles = Vec::from(Outage::ALL.map(pile));
        if nemesis.hold_ms().is_some() {
            // Progress is hardest if the majority needs a server that has only just returned.
            let shapes = piles.iter().flat_map(|pile| &pile.shapes).copied().filter(|it| it.is_handover()).collect();
            piles.push(Pile { shapes, share: HANDOVERS });
        }
        piles.retain(|pile| pile.share > 0 && !pile.shapes.is_empty());
        Self { piles }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.piles.is_empty()
    }

    pub(super) fn shapes(&self) -> impl Iterator<Item = Shape> {
        self.piles.iter().flat_map(|pile| pile.shapes.iter().copied())
    }

    /// Returns the hand with this number, which has shapes of each pile, in random order. Each `series` of hands has
    /// its own order within the piles.
    pub(super) fn hand(&self, number: u64, series: u64) -> Vec<Shape> {
        let mut hand = Vec::new();
        for pile in &self.piles {
            let mut shapes = pile.shapes.clone();
            Rng::of(series, &[PILE]).shuffle(&mut shapes);
            let first = number.wrapping_mul(pile.share);
            let card = |offset| shapes[(first.wrapping_add(offset) % shapes.len() as u64) as usize];
            hand.extend((0..pile.share).map(card));
        }
        Rng::of(number, &[HAND, series]).shuffle(&mut hand);
        hand
    }

    /// Returns one shape. Consecutive numbers go through the hands of a series.
    ///
    /// # Panics
    /// If the deck is empty.
    pub(super) fn deal(&self, number: u64, series: u64) -> Shape {
        let size: u64 = self.piles.iter().map(|pile| pile.share).sum();
        self.hand(number / size, series)[(number % size) as usize]
    }
}

/// Returns the number of episodes in a hand that begin with an outage.
fn share(nemesis: &Nemesis, first: Outage) -> u64 {
    match first {
        Outage::Isolation if nemesis.servers.len() > 1 => 5,
        Outage::ClientPause if nemesis.abilities.has_locks => 6,
        // A paused server misses the renewals of leases, and its clock runs on.
        Outage::Pause if nemesis.abilities.has_locks => 4,
        Outage::Restart | Outage::Command => 4,
        Outage::LostAnswers if !nemesis.abilities.has_locks => 3,
        Outage::PartialPartition | Outage::Pause => 2,
        Outage::Isolation | Outage::Disturbance => 1,
        Outage::ClientPause | Outage::LostAnswers => 0,
    }
}

/// Number of further handovers in a hand, if the test checks progress.
const HANDOVERS: u64 = 6;
/// The keys of the random streams.
const HAND: u64 = u64::MAX - 4;
const PILE: u64 = u64::MAX - 5;
