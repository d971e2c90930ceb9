//! The states that a search keeps in order to compare them with later ones of the same fingerprint.
//!
//! It keeps all of the first states. From then on it keeps those whose fingerprint ends in a number of zeros, so that
//! colliding states are chosen together. That number is chosen anew for each level.

use super::by_print::ByPrint;
use super::fingerprint::Print;
use crate::model::{AnyModel, AnyState, ErasedState};
use crate::results::Collision;
use crate::runtime::panics::isolate;

/// The sample of a search. Its content depends only on the sequence of the pieces that it has merged.
pub(crate) struct Sample {
    rate: Rate,
    /// The states that were first found in the current level.
    level: ByPrint<AnyState>,
    /// The states of earlier levels, each with its rank within its level. The highest ranks are dropped first.
    earlier: ByPrint<(AnyState, usize)>,
    /// Number of levels that have begun.
    levels: u64,
    /// Number of states in those levels.
    found: u64,
    /// Number of states that were ever kept.
    copies: u64,
}

/// The size of a sample, which depends on the cost of copying and comparing a state.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    /// A search compares all its states if they are no more than these.
    all: usize,
    /// Number of states that may be kept at a time.
    pub(super) capacity: usize,
    /// The mask of the highest rate that a larger search can afford in all levels.
    sustained: u64,
    /// A bound on the heap of a state, in bytes for each character of its `Debug` text.
    heap_per_character: usize,
}

impl Effort {
    pub(super) fn of(model: &AnyModel) -> Self {
        if model.has_heap_states() { HEAP_STATES } else { FLAT_STATES }
    }

    /// Returns the effort with which all states of a small search are compared.
    fn for_all_of(model: &AnyModel) -> Self {
        if model.has_heap_states() { ALL_HEAP_STATES } else { FLAT_STATES }
    }

    /// Returns the number of states like this one that may be kept in `budget` bytes.
    pub(super) fn states_within(self, budget: usize, state: &dyn ErasedState) -> usize {
        let bytes = OVERHEAD + size_of_val(state) + self.heap_per_character * text_length(state);
        (budget / bytes).max(LEAST_STATES)
    }
}

/// The rule that selects states.
#[derive(Clone, Copy)]
pub(crate) struct Rate {
    /// The bits that are zero in a selected fingerprint.
    mask: u64,
    /// The mask that selects [`PER_LEVEL`] states of a level as wide as the previous one.
    expected: u64,
    /// Fingerprints of initial states, which are always selected. A model that begins its next round there with a
    /// counter that `Hash` omits has only this collision, and it hides all later rounds.
    initial: [u64; 4],
    /// Bytes that the states may occupy.
    budget: usize,
    /// Its capacity is lowered to the number of states that fit into the budget.
    effort: Effort,
    /// Whether all states so far were selected and kept.
    is_complete: bool,
}

/// The selected successors of one piece.
pub(crate) struct Selected {
    rate: Rate,
    /// The first state of each fingerprint, and the first one that is unequal to it.
    states: ByPrint<(AnyState, Option<AnyState>)>,
}

/// The two unequal states of the least fingerprint that has any.
#[derive(Default)]
struct LeastCollision(Option<(Print, AnyState, AnyState)>);

impl Sample {
    /// Returns a sample that begins with all states. `memory` is the limit of the process.
    pub(crate) fn new(model: &AnyModel, memory: Option<u64>) -> Self {
        Self::with_effort(Effort::of(model), memory)
    }

    /// Returns a sample for all states of a search that has turned out to be small.
    pub(crate) fn for_recheck(model: &AnyModel, memory: Option<u64>) -> Self {
        Self::with_effort(Effort::for_all_of(model), memory)
    }

    fn with_effort(effort: Effort, memory: Option<u64>) -> Self {
        let budget = budget_within(MAX_BYTES, memory);
        Self { rate: Rate { mask: 0, budget, effort, is_complete: true, ..Rate::NONE }, ..Self::none() }
    }

    /// Returns a sample that has only some states of each level from the start.
    pub(crate) fn partial(model: &AnyModel, memory: Option<u64>) -> Self {
        let sample = Self::new(model, memory);
        Self { rate: Rate { is_complete: false, ..sample.rate }, ..sample }
    }

    /// Returns a sample that selects no state.
    pub(crate) fn none() -> Self {
        Self {
            rate: Rate::NONE,
            level: ByPrint::default(),
            earlier: ByPrint::default(),
            levels: 0,
            found: 0,
            copies: 0,
        }
    }

    pub(crate) fn rate(&self) -> Rate {
        self.rate
    }

    /// Returns whether it selects any states.
    pub(crate) fn is_active(&self) -> bool {
        self.rate.effort.capacity > 0
    }

    /// Returns whether all states were compared.
    pub(crate) fn is_complete(&self) -> bool {
        self.rate.is_complete
    }

    /// Returns whether so many states fit, judging by those that were weighed so far.
    pub(crate) fn may_hold(&self, states: u64) -> bool {
        states <= self.rate.effort.all.min(self.rate.effort.capacity) as u64
    }

    /// Returns whether a state of this fingerprint is kept.
    pub(crate) fn contains(&self, print: Print) -> bool {
        self.level.get(print).is_some() || self.earlier.get(print).is_some()
    }

    /// Returns all states that it keeps, those of early levels first.
    pub(crate) fn states(&self) -> Vec<(Print, AnyState)> {
        let earlier = self.earlier.entries().iter().map(|(print, (state, _))| (*print, state.clone()));
        earlier.chain(self.level.entries().iter().cloned()).collect()
    }

    /// Prepares for the successors of a level of `width` states.
    pub(crate) fn begin_level(&mut self, width: u64) {
        if !self.is_active() {
            return;
        }

        // The level that has just ended stays whole, since a state often collides with its parent.
        if !self.rate.is_complete && self.earlier.len() > self.rate.effort.capacity / 2 {
            self.thin();
        }
        let ended = std::mem::take(&mut self.level).into_entries();
        self.add_earlier(ended, self.levels == 0);
        self.levels += 1;
        self.found += width;
        // The copies may be twice as many as the sustained rate would make.
        let Effort { all, sustained, .. } = self.rate.effort;
        let is_affordable = self.rate.is_complete || self.copies <= all as u64 + 2 * self.found / (sustained + 1);
        self.rate.mask = if is_affordable { 0 } else { sustained };
        self.rate.expected = sustained.max(width.div_ceil(PER_LEVEL).next_power_of_two() - 1);
    }

    /// Ranks the states of a level that has ended, and keeps them.
    fn add_earlier(&mut self, mut states: Vec<(Print, AnyState)>, are_initial: bool) {
        states.sort_unstable_by_key(|(print, _)| rarity(*print));
        if are_initial {
            self.rate.initial.iter_mut().zip(&states).for_each(|(initial, (print, _))| *initial = print.low);
        }
        for (rank, (print, state)) in states.into_iter().enumerate() {
            self.earlier.push(print, (state, rank));
        }
    }

    /// Reduces the earlier levels to a quarter of the capacity. Wide levels give way first.
    fn thin(&mut self) {
        let mut order: Vec<_> =
            self.earlier.entries().iter().map(|&(print, (_, rank))| (rank, rarity(print))).collect();
        let (_, &mut first_dropped, _) = order.select_nth_unstable(self.rate.effort.capacity / 4);
        let initial = self.rate.initial;
        self.earlier.retain(|print, (_, rank)| (*rank, rarity(print)) < first_dropped || initial.contains(&print.low));
    }

    /// Compares the states of the next piece with each other and with those before them, and keeps the new ones.
    pub(crate) fn merge(&mut self, mut piece: Selected) -> Option<Collision> {
        let mut least = LeastCollision::default();
        // The piece was expanded before those ahead of it were merged, which may have lowered the rate.
        if self.rate.mask != 0 {
            piece.states.retain(|print, _| self.rate.selects(print));
        }
        self.weigh(&piece);
        piece.rate = Rate { mask: piece.rate.mask | self.rate.mask, ..self.rate };
        piece.rate.fit(&mut piece.states, 0);
        for (print, (state, second)) in piece.states.into_entries() {
            if let Some(known) = self.earlier.get(print).map(|(state, _)| state).or_else(|| self.level.get(print)) {
                least.compare(print, known, state, second);
            } else {
                least.note(print, &state, second);
                self.level.push(print, state);
                self.copies += 1;
            }
        }
        if piece.rate.mask != self.rate.mask {
            self.level.retain(|print, _| piece.rate.selects(print));
        }
        self.rate = piece.rate;
        self.rate.fit(&mut self.level, self.earlier.len());
        least.0.map(|(_, one, other)| Collision::of(&one, &other))
    }

    /// Weighs a state of a piece that may double the level. A long series of narrow levels is weighed now and then.
    fn weigh(&mut self, piece: &Selected) {
        let may_double = (self.level.len() + piece.states.len()).checked_ilog2() > self.level.len().checked_ilog2();
        let is_wide = piece.states.len() >= LEAST_STATES;
        let is_due = is_wide || self.levels.is_multiple_of(WEIGHED_EVERY);
        if may_double
            && is_due
            && let Some((_, (state, _))) = piece.states.entries().iter().min_by_key(|(print, _)| *print)
        {
            self.rate.weigh(state.erased());
        }
    }
}

impl LeastCollision {
    /// Compares a kept state with the first one of its fingerprint in a piece. `second` is unequal to that one.
    fn compare(&mut self, print: Print, known: &AnyState, first: AnyState, second: Option<AnyState>) {
        let unequal = if known.is(first.erased()) { second } else { Some(first) };
        self.note(print, known, unequal);
    }

    fn note(&mut self, print: Print, known: &AnyState, unequal: Option<AnyState>) {
        if let Some(unequal) = unequal
            && self.0.as_ref().is_none_or(|least| print < least.0)
        {
            self.0 = Some((print, known.clone(), unequal));
        }
    }
}

/// Returns the bytes that kept states may occupy: `wanted`, but at most a sixteenth of the process's limit.
pub(super) fn budget_within(wanted: usize, memory: Option<u64>) -> usize {
    memory.map_or(wanted, |limit| wanted.min((limit / 16) as usize))
}

/// Estimates the bytes of a state. Twice the length of its text stands for what it has on the heap.
pub(crate) fn estimate_bytes(state: &dyn ErasedState) -> usize {
    size_of_val(state) + 2 * text_length(state)
}

fn text_length(state: &dyn ErasedState) -> usize {
    isolate(|| format!("{state:?}").len()).unwrap_or(0)
}

/// Returns a key that is least for the fingerprints that the lowest rates select.
fn rarity(print: Print) -> (u64, u64) {
    (print.low.reverse_bits(), print.high)
}

impl Rate {
    /// No fingerprint is zero, so this selects none.
    pub(crate) const NONE: Self = Self {
        mask: u64::MAX,
        expected: 0,
        initial: [0; 4],
        budget: 0,
        effort: Effort { all: 0, capacity: 0, sustained: 0, heap_per_character: 0 },
        is_complete: false,
    };

    #[inline]
    fn selects(&self, print: Print) -> bool {
        let [first, second, third, fourth] = self.initial;
        let low = print.low;
        low & self.mask == 0 || low == first || low == second || low == third || low == fourth
    }

    /// Halves the rate until the states of a level fit beside `earlier` ones, and drops those that it deselects.
    ///
    /// A level begins at the full rate if the search can afford that, and gives it up after a few states. So a level
    /// that is far narrower than the one before it has a sample too, and a wide one costs little.
    fn fit<T>(&mut self, states: &mut ByPrint<T>, earlier: usize) {
        self.is_complete &= self.mask == 0 && states.len() + earlier <= self.effort.all.min(self.effort.capacity);
        while !self.is_complete && states.len() > self.room() {
            self.mask = self.mask << 1 | 1;
            states.retain(|print, _| self.selects(print));
        }
    }

    /// Returns the number of states that a level may have at this rate. The initial ones always fit.
    fn room(&self) -> usize {
        let share = self.effort.capacity / 8;
        share.min(if self.mask < self.expected { LEAST_STATES } else { usize::MAX })
    }

    /// Lowers the capacity to the number of states like this one that fit.
    fn weigh(&mut self, state: &dyn ErasedState) {
        self.effort.capacity = self.effort.capacity.min(self.effort.states_within(self.budget, state));
    }
}

impl Selected {
    pub(crate) fn new(rate: Rate) -> Self {
        Self { rate, states: ByPrint::default() }
    }

    /// Keeps a copy of a state if its fingerprint is selected.
    #[inline]
    pub(crate) fn offer(&mut self, print: Print, state: &dyn ErasedState) {
        if self.rate.selects(print) {
            self.add(print, state);
        }
    }

    /// Returns the states, and selects no further ones.
    pub(crate) fn take(&mut self) -> Self {
        std::mem::replace(self, Self::new(Rate::NONE))
    }

    fn add(&mut self, print: Print, state: &dyn ErasedState) {
        if let Some((first, second)) = self.states.get_mut(print) {
            if second.is_none() && !first.is(state) {
                *second = Some(AnyState::copy_of(state));
            }
            return;
        }

        self.states.push(print, (AnyState::copy_of(state), None));
        // Successors may be many, and far larger than any state before them.
        if self.states.len() > LEAST_STATES && self.states.len().is_power_of_two() {
            self.rate.weigh(state);
        }
        self.rate.fit(&mut self.states, 0);
    }
}

/// The effort for states that own no memory on the heap. Keeping one takes about a microsecond.
const FLAT_STATES: Effort = Effort { all: ALL_COMPARED, capacity: ALL_COMPARED, sustained: 0, heap_per_character: 0 };

/// The effort for other states. Each step to a selected state takes about three times as long as another step. A
/// text says little about the heap: a tree with one entry has room for eleven.
const HEAP_STATES: Effort = Effort { all: 1 << 11, capacity: 1 << 11, sustained: 63, heap_per_character: 8 };

/// The effort for all such states of a small search. They are kept only briefly, so the estimate of the heap is lower.
const ALL_HEAP_STATES: Effort = Effort { heap_per_character: 2, ..FLAT_STATES };

/// Number of states up to which a search compares all of them.
const ALL_COMPARED: usize = 1 << 16;

/// Bytes that the kept states may occupy.
pub(super) const MAX_BYTES: usize = 64 << 20;

/// The capacity for states of any size. A level gives up a rate that is higher than expected after as many states.
const LEAST_STATES: usize = 64;

/// A larger search compares between half this number and this number of states in each level.
const PER_LEVEL: u64 = 1024;

/// Bytes of an entry and of its allocation.
const OVERHEAD: usize = 96;

/// One of this number of narrow levels is weighed.
const WEIGHED_EVERY: u64 = 8;
