//! The state graph, kept if there is a liveness property.

use super::column::{Column, Numbers, RESERVED_BYTES, reserve};
use super::predicates::ClassSet;
use super::recording::{Position, Recording};
use crate::model::{Class, Excuse, StepClasses};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// The steps between the states that were expanded, by the states' numbers.
///
/// States are numbered in the order of their expansion. A depth-first search therefore names targets by IDs, until
/// [`Self::resolve_ids`].
#[derive(Clone, Default)]
pub(crate) struct Graph {
    /// Index of the first step of each expanded state, followed by the total number of steps.
    offsets: Numbers<u32>,
    targets: Vec<u32>,
    /// The index of each step's classes in `label_sets`, whose first set is empty.
    labels: Column<u16>,
    label_sets: Vec<ClassSet>,
    label_of: HashMap<ClassSet, u16, FixedState>,
    /// The classes that `Describe::fairness` gives each step, up to the last step that has one.
    fair_steps: Vec<StepClasses>,
    /// The steps with such classes that leave the boundary, sorted by their source.
    fair_exits: Vec<(u32, StepClasses)>,
    /// The classes that `Describe::excuses` lets count as taken, sorted by state.
    excuses: Vec<Excuse>,
    /// For each expanded state, the classes of which an action is enabled that does not stutter.
    enabled: Column<ClassSet>,
    /// For each expanded state, the `always-can` claims whose allowed actions leave the boundary there, and
    /// at [`LEAVES`] whether any action does.
    escapes: Column<u64>,
    /// Number of states that have been numbered.
    states: u32,
    /// For each expanded state, the predicates that hold there.
    marks: Numbers<u8>,
    /// For each partition, the number of each of its states in the order of their arrival.
    numbers: Vec<Vec<u32>>,
    /// The number of the first state of each level.
    pub(crate) levels: Vec<u64>,
    /// The number of the state with each ID.
    numbers_by_id: Vec<u32>,
    /// The initial states in ascending order, if the search was depth first. Otherwise they are the first states.
    pub(crate) roots: Option<Vec<u32>>,
}

/// An analysis of the graph was stopped by the observer or the time limit.
pub(crate) struct Stopped;

impl Graph {
    pub(crate) fn new(partitions: usize) -> Self {
        let mut offsets = Numbers::default();
        offsets.push(0);
        Self { offsets, label_sets: vec![0], numbers: vec![Vec::new(); partitions], ..Self::default() }
    }

    /// Adds the next state by its position in the visited set.
    pub(crate) fn push_state(&mut self, Position { partition, index }: Position) {
        let number = self.states;
        self.states = self.states.saturating_add(1);
        let numbers = &mut self.numbers[partition as usize];
        // States of one round are numbered in another order than they arrived.
        if numbers.len() <= index as usize {
            numbers.resize(index as usize + 1, u32::MAX);
        }
        numbers[index as usize] = number;
    }

    /// Adds the steps of the next states, once all their targets have numbers.
    ///
    /// # Errors
    /// If there are more states or distinct labels than fit.
    pub(crate) fn push_steps(&mut self, recording: &Recording) -> Result<(), String> {
        if self.states == u32::MAX {
            return Err(TOO_MANY_STATES.into());
        }
        reserve(&mut self.targets, recording.targets.len(), RESERVED_TARGET_BYTES);
        // A target that a limit kept from being numbered is beyond all states that were expanded.
        self.targets.extend(recording.targets.iter().map(|&Position { partition, index }| {
            self.numbers[partition as usize].get(index as usize).copied().unwrap_or(u32::MAX)
        }));
        self.push_sources(recording, self.expanded() as u32..)
    }

    /// Returns the ID that [`Self::with_ids`] gives the state at this position.
    pub(crate) fn id(&self, Position { partition, index }: Position) -> u32 {
        self.numbers[partition as usize][index as usize] + 1
    }

    /// Returns a copy that a depth-first search can extend. The ID of each state so far exceeds its number by one.
    pub(crate) fn with_ids(&self) -> Self {
        let mut graph = self.clone();
        graph.numbers = Vec::new();
        graph.targets.iter_mut().for_each(|target| *target += 1);
        graph.numbers_by_id = std::iter::once(u32::MAX).chain(0..self.expanded() as u32).collect();
        graph
    }

    /// Adds the next states of a depth-first search, and their steps.
    ///
    /// # Errors
    /// If there are more states or distinct labels than fit.
    pub(crate) fn push_steps_by_id(&mut self, recording: &Recording) -> Result<(), String> {
        for (&id, number) in recording.source_ids.iter().zip(self.expanded() as u32..) {
            if id == u32::MAX {
                return Err(TOO_MANY_STATES.into());
            }
            if let Some(gap) = (id as usize).checked_sub(self.numbers_by_id.len()) {
                reserve(&mut self.numbers_by_id, gap + 1, RESERVED_BYTES);
                self.numbers_by_id.resize(id as usize + 1, u32::MAX);
            }
            assert_eq!(self.numbers_by_id[id as usize], u32::MAX, "a state is expanded once");
            self.numbers_by_id[id as usize] = number;
        }
        reserve(&mut self.targets, recording.target_ids.len(), RESERVED_TARGET_BYTES);
        self.targets.extend_from_slice(&recording.target_ids);
        self.push_sources(recording, recording.source_ids.iter().copied())
    }

    /// Replaces IDs with numbers after a complete depth-first search. `roots` are the IDs of the initial states.
    pub(crate) fn resolve_ids(&mut self, mut roots: Vec<u32>) {
        let numbers = std::mem::take(&mut self.numbers_by_id);
        let numbers = numbers.as_slice();
        for states in [&mut self.targets, &mut roots] {
            for state in states {
                *state = numbers[*state as usize];
                assert!(*state != u32::MAX, "a complete search has expanded each state");
            }
        }
        roots.sort_unstable();
        self.roots = Some(roots);
        // Levels only decide which counterexample is the nearest.
        self.levels = vec![0];
    }

    /// Keeps the steps of so many first states, as if the others had not been expanded. The graph cannot grow again.
    pub(crate) fn truncate(&mut self, states: usize) {
        self.offsets.truncate(states + 1);
        self.targets.truncate(self.offsets.get(states) as usize);
        self.fair_exits.retain(|&(source, _)| (source as usize) < states);
        self.excuses.retain(|excuse| (excuse.state as usize) < states);
    }

    /// Adds the states whose targets were just appended. `sources` names them as those targets would.
    fn push_sources(&mut self, recording: &Recording, sources: impl Iterator<Item = u32>) -> Result<(), String> {
        let first_step = self.offsets.get(self.expanded()) as usize;
        if !recording.fair_steps.is_empty() {
            self.fair_steps.resize(first_step, StepClasses::NONE);
            self.fair_steps.extend(&recording.fair_steps);
        }
        let first = self.expanded() as u32;
        self.fair_exits.extend(recording.fair_exits.iter().map(|&(parent, classes)| (first + parent, classes)));
        self.excuses.extend(recording.excuses.iter().map(|excuse| Excuse { state: first + excuse.state, ..*excuse }));

        let mut start = first_step;
        for (at, (&degree, source)) in recording.degrees.iter().zip(sources).enumerate() {
            let mut enabled = recording.leaving.get(at);
            let end = start + degree as usize;
            if !recording.labels.is_zero() {
                for step in start..end {
                    let classes = recording.labels.get(step - first_step);
                    let label = self.intern(classes)?;
                    self.labels.append(step, label);
                    // A step back to the state itself is a stutter, for which no class counts as enabled.
                    if self.targets[step] != source {
                        enabled |= classes;
                    }
                }
            }
            self.enabled.append(self.expanded(), enabled);
            self.escapes.append(self.expanded(), recording.escapes.get(at));
            self.marks.push(recording.marks[at]);
            self.offsets.push(end as u64);
            start = end;
        }
        assert_eq!(start, self.targets.len(), "each step has one source and one target");
        Ok(())
    }

    fn intern(&mut self, set: ClassSet) -> Result<u16, String> {
        if set == 0 {
            return Ok(0);
        }
        if let Some(&label) = self.label_of.get(&set) {
            return Ok(label);
        }
        let label = u16::try_from(self.label_sets.len())
            .map_err(|_| "actions fall into more than 65,536 combinations of fairness classes".to_owned())?;
        self.label_sets.push(set);
        self.label_of.insert(set, label);
        Ok(label)
    }

    /// Returns the number of expanded states. They are the states with the lowest numbers.
    pub(crate) fn expanded(&self) -> usize {
        self.offsets.len() - 1
    }

    /// The steps of an expanded state, in the model's order: their targets and classes.
    pub(crate) fn steps(&self, state: u32) -> impl Iterator<Item = (u32, ClassSet)> {
        let labels = self.range(state).map(|step| self.label_sets[self.labels.get(step) as usize]);
        self.targets(state).iter().copied().zip(labels)
    }

    /// The targets of an expanded state's steps, in the model's order. One that was not expanded is not less
    /// than [`Self::expanded`].
    pub(crate) fn targets(&self, state: u32) -> &[u32] {
        &self.targets.as_slice()[self.range(state)]
    }

    fn range(&self, state: u32) -> std::ops::Range<usize> {
        self.offsets.get(state as usize) as usize..self.offsets.get(state as usize + 1) as usize
    }

    /// Returns the predicates that hold in an expanded state.
    pub(crate) fn marks(&self, state: u32) -> u64 {
        self.marks.get(state as usize)
    }

    /// Whether one of these predicates holds in an expanded state.
    pub(crate) fn is_marked(&self, state: u32, marks: u64) -> bool {
        self.marks(state) & marks != 0
    }

    /// Whether an action of one of these classes is enabled in an expanded state and does not stutter.
    pub(crate) fn is_enabled(&self, state: u32, classes: ClassSet) -> bool {
        self.enabled(state) & classes != 0
    }

    /// Returns all such classes.
    pub(crate) fn enabled(&self, state: u32) -> ClassSet {
        self.enabled.get(state as usize)
    }

    /// Returns the bits of `Classes::escape` for the actions that leave the boundary in an expanded state.
    pub(crate) fn escapes(&self, state: u32) -> u64 {
        self.escapes.get(state as usize)
    }

    /// Returns whether a recorded step leaves the boundary.
    pub(crate) fn leaves_boundary(&self) -> bool {
        !self.escapes.is_zero()
    }

    /// Returns whether `Describe::fairness` gives any step a class.
    pub(crate) fn has_fair_steps(&self) -> bool {
        !self.fair_steps.is_empty() || !self.fair_exits.is_empty()
    }

    /// Returns the classes that `Describe::fairness` gives the step with this index. A stutter has none.
    pub(crate) fn fair_classes(&self, state: u32, place: usize) -> StepClasses {
        let step = self.range(state).start + place;
        self.fair_steps.get(step).copied().filter(|_| self.targets[step] != state).unwrap_or(StepClasses::NONE)
    }

    /// Returns those classes for all steps of a state, also for steps that leave the boundary. A class may be repeated.
    pub(crate) fn fair_enabled(&self, state: u32) -> impl Iterator<Item = Class> {
        let exits = &self.fair_exits[self.fair_exits.partition_point(|&(source, _)| source < state)..];
        let exits = exits.iter().take_while(move |&&(source, _)| source == state).map(|&(_, classes)| classes);
        let steps = (0..self.range(state).len()).map(move |place| self.fair_classes(state, place));
        steps.chain(exits).flat_map(StepClasses::iter)
    }

    /// Returns the excuses of a state and of its steps, each with the state that it leads to.
    pub(crate) fn excuses(&self, state: u32) -> impl Iterator<Item = (u32, &Excuse)> {
        let excuses = &self.excuses[self.excuses.partition_point(|excuse| excuse.state < state)..];
        let target = move |place: u32| self.targets(state).get(place as usize).copied().unwrap_or(state);
        excuses.iter().take_while(move |excuse| excuse.state == state).map(move |excuse| (target(excuse.place), excuse))
    }

    /// Returns the classes that count as taken by the step with this index: its own, those that it excuses, and those
    /// that its target excuses.
    pub(crate) fn fair_met(&self, state: u32, place: usize) -> Vec<Class> {
        let excused = |state, place| {
            self.excuses(state).filter(move |(_, excuse)| excuse.place == place).map(|(_, excuse)| excuse.classes)
        };
        let excused = excused(state, place as u32).chain(excused(self.targets(state)[place], Excuse::NO_STEP));
        excused.chain([self.fair_classes(state, place)]).flat_map(StepClasses::iter).collect()
    }

    /// Returns the number of steps, including excuses and the steps with a fairness class that leave the boundary.
    pub(crate) fn step_count(&self) -> u64 {
        (self.targets.len() + self.fair_exits.len() + self.excuses.len()) as u64
    }

    /// The level of a state, the initial ones being 0.
    pub(crate) fn level(&self, state: u32) -> u32 {
        self.levels.partition_point(|&first| first <= state.into()) as u32 - 1
    }

    /// Bytes that the graph occupies.
    pub(crate) fn bytes(&self) -> u64 {
        let states = self.marks.bytes() + self.enabled.bytes() + self.escapes.bytes() + self.offsets.bytes();
        let numbers: usize =
            self.numbers.iter().chain([&self.numbers_by_id]).map(|numbers| numbers.capacity() * 4).sum();
        let fair = self.fair_steps.capacity() * 8 + self.fair_exits.capacity() * 12 + self.excuses.capacity() * 16;
        (states + numbers + fair + self.targets.len() * 4 + self.labels.bytes()) as u64
    }
}

const RESERVED_TARGET_BYTES: usize = 32 << 20;

const TOO_MANY_STATES: &str = "more than 4,294,967,294 states: check the liveness properties at a smaller bound";
