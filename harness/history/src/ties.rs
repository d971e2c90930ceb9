//! Keeps the order within each process among events that have the same time.
//!
//! Operations of different processes overlap if one returns at the time at which the other is called. Within a process,
//! the first precedes the second. Positions can express that for one process at each instant: its events come after the
//! calls of all others, and before their returns. They cannot express it for two, since each one's return would have to
//! follow the other's call. So checkers also read the *turn* of an operation, which is its rank within its process.

use crate::{CheckResult, Gap, Operation, Outcome, RecordedHistory};

/// The events of a history in which some process is called at the time of its previous return.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ties {
    /// The event at each position. It is empty if there is no tie.
    events: Vec<Event>,
    /// The largest number of processes that return and are called again at one instant.
    rounds: usize,
    /// Whether two operations of a process have the same turn.
    has_shared_turn: bool,
    /// For [another round](RecordedHistory::in_round), the index of each operation in the original history.
    origins: Vec<u32>,
}

/// The time of an event, and its place in the file.
#[derive(Clone, Copy)]
pub(crate) struct Stamp {
    /// The rank of its time among the distinct times.
    pub(crate) instant: u32,
    /// Its rank in the file.
    pub(crate) row: u32,
}

#[derive(Clone, Copy, Debug)]
struct Event {
    instant: u32,
    is_return: bool,
    /// `None` if its process does not order it.
    turn: Option<Turn>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Turn {
    process: u32,
    /// Operations whose order is not recorded have the same rank.
    rank: u32,
    /// The rank if such operations are in the order of their rows.
    rank_by_row: u32,
}

impl RecordedHistory {
    /// Returns the history as if each process had run those of its operations that have the same `call` and `return` in
    /// the order of their rows, or `None` if there are no such operations. A file need not have that order, so a
    /// violation of this history proves nothing. If it is valid, the unknown order does not matter.
    pub fn in_order_of_rows(&self) -> Option<Self> {
        if !self.ties.has_shared_turn {
            return None;
        }
        let mut history = self.clone();
        history.ties.has_shared_turn = false;
        for turn in history.ties.events.iter_mut().filter_map(|event| event.turn.as_mut()) {
            turn.rank = turn.rank_by_row;
        }
        Some(history.arranged())
    }

    /// Orders each process. The events must be in the order of their times, with calls before returns at equal times.
    /// `stamps` has the event at each position. Unless `follows_rows`, the order of the file means nothing.
    pub(crate) fn with_process_order(mut self, stamps: &[Stamp], follows_rows: bool) -> Self {
        let operations = self.operations();
        // An unanswered operation precedes nothing, so only its call matters.
        let span = |index: usize| {
            let operation = &operations[index];
            [operation.invoked(), answered_at(operation).unwrap_or(operation.invoked())].map(|at| stamps[at].instant)
        };
        let mut indices: Vec<_> = (0..operations.len()).collect();
        indices.sort_unstable_by_key(|&index| {
            let operation = &operations[index];
            (operation.process(), if follows_rows { [0; 2] } else { span(index) }, stamps[operation.invoked()].row)
        });

        let events = stamps.iter().map(|stamp| Event { instant: stamp.instant, is_return: false, turn: None });
        let mut ties = Ties { events: events.collect(), ..Ties::default() };
        for position in operations.iter().filter_map(Operation::completed) {
            ties.events[position].is_return = true;
        }
        let mut overlapping = Vec::new();
        let mut has_tie = false;
        for own in indices.chunk_by(|&one, &other| operations[one].process() == operations[other].process()) {
            let known = overlapping.len();
            let mut busy_until = 0;
            for &index in own {
                let [call, end] = span(index);
                if call < busy_until {
                    overlapping.push(index);
                }
                busy_until = busy_until.max(end);
            }
            // A process that overlaps itself is not sequential, so its other operations may be concurrent too.
            if overlapping.len() > known {
                continue;
            }

            let mut turn = Turn { process: operations[own[0]].process() as u32, rank: 0, rank_by_row: 0 };
            let mut previous = None::<[u32; 2]>;
            for &index in own {
                let [call, end] = span(index);
                let shares_turn = !follows_rows && previous == Some([call, end]);
                has_tie |= previous.is_some_and(|[_, end]| end == call);
                ties.has_shared_turn |= shares_turn;
                turn.rank += u32::from(!shares_turn);
                turn.rank_by_row += 1;
                for position in
                    [Some(operations[index].invoked()), answered_at(&operations[index])].into_iter().flatten()
                {
                    ties.events[position].turn = Some(turn);
                }
                previous = Some([call, end]);
            }
        }

        if let Some(&first) = overlapping.iter().min() {
            let (count, first) = (overlapping.len(), self.label(first));
            let note = format!("Operations that overlap an earlier one of their process: {count}, from {first} on.");
            self.add_gap(Gap::OverlappingOperations, note);
        }
        if has_tie { self.with_ties(ties).arranged() } else { self }
    }

    /// Returns the number of rounds in which positions keep each tie at least once. The history itself is round 0, so
    /// its positions have the whole order unless there are two or more.
    pub(crate) fn rounds(&self) -> usize {
        self.ties.rounds
    }

    /// Returns the turn of an operation, if its process is sequential and positions lack a part of the order. An
    /// answered operation precedes those of its process that have a later turn.
    pub(crate) fn turn(&self, index: usize) -> Option<u32> {
        if self.rounds() < 2 {
            return None;
        }
        Some(self.ties.events[self.operations()[index].invoked()].turn?.rank)
    }

    /// Returns the rank of an event's time among the distinct times. The history must have [rounds](Self::rounds).
    pub(crate) fn instant(&self, position: usize) -> u32 {
        self.ties.events[position].instant
    }

    /// Returns the same history with positions that keep the ties of other processes. Its operations have other
    /// indices, which [`restore`](Self::restore) translates.
    pub(crate) fn in_round(&self, round: usize) -> Self {
        let (positions, _) = self.ties.positions(round);
        let mut origins: Vec<_> = (0..self.operations().len() as u32).collect();
        origins.sort_by_key(|&index| positions[self.operations()[index as usize].invoked()]);
        let mut history = self.clone().moved(&positions);
        history.ties.origins = origins;
        history
    }

    /// Returns the index that an operation has in the original history.
    pub(crate) fn origin(&self, index: usize) -> usize {
        self.ties.origins.get(index).map_or(index, |&origin| origin as usize)
    }

    /// Makes the result of a round refer to the operations of the original history.
    pub(crate) fn restore(&self, mut result: CheckResult) -> CheckResult {
        for anomaly in &mut result.anomalies {
            let named = anomaly.sentences.iter_mut().flat_map(|sentence| &mut sentence.operations);
            let ends = anomaly.cycle.iter_mut().flat_map(|edge| [&mut edge.from, &mut edge.to]);
            for index in anomaly.operations.iter_mut().chain(named).chain(ends).chain(&mut anomaly.first_read) {
                *index = self.origin(*index);
            }
            anomaly.operations.sort_unstable();
        }
        result
    }

    fn arranged(mut self) -> Self {
        let (positions, rounds) = self.ties.positions(0);
        self.ties.rounds = rounds;
        self.moved(&positions)
    }

    /// Moves the event at each position to the one that `positions` has for it.
    fn moved(mut self, positions: &[u32]) -> Self {
        let events = self.ties.events.clone();
        for (event, &position) in events.into_iter().zip(positions) {
            self.ties.events[position as usize] = event;
        }
        let clock = self.clock();
        self.reordered(clock, &|old, time| (positions[old as usize], time))
    }
}

impl Ties {
    /// Returns the new position of each event in a round, and the number of rounds.
    fn positions(&self, round: usize) -> (Vec<u32>, usize) {
        let event = |position: u32| self.events[position as usize];
        let mut order: Vec<_> = (0..self.events.len() as u32).collect();
        let mut rounds = 0;
        for instant in order.chunk_by_mut(|&one, &other| event(one).instant == event(other).instant) {
            let tied = tied_processes(instant.iter().map(|&position| event(position)));
            rounds = rounds.max(tied.len());
            let chosen = tied.get(round % tied.len().max(1));
            instant.sort_by_key(|&position| {
                let Event { is_return, turn, .. } = event(position);
                match turn.filter(|turn| Some(&turn.process) == chosen) {
                    Some(turn) => (1, turn.rank, is_return),
                    None => (if is_return { 2 } else { 0 }, 0, is_return),
                }
            });
        }

        let mut positions = vec![0; order.len()];
        for (old, new) in order.into_iter().zip(0..) {
            positions[old as usize] = new;
        }
        (positions, rounds)
    }
}

/// Returns the processes that have a return and then a call among the events of an instant.
fn tied_processes(events: impl Iterator<Item = Event>) -> Vec<u32> {
    let mut turns: Vec<_> =
        events.filter_map(|it| it.turn.map(|turn| (turn.process, turn.rank, it.is_return))).collect();
    turns.sort_unstable();
    let ties = turns.array_windows().filter_map(|&[(process, _, is_return), (next, _, is_next_return)]| {
        (process == next && is_return && !is_next_return).then_some(process)
    });
    let mut processes: Vec<_> = ties.collect();
    processes.dedup();
    processes
}

/// Returns the position of the completion, unless the operation may take effect after it.
fn answered_at(operation: &Operation) -> Option<usize> {
    if operation.outcome() == Outcome::Info { None } else { operation.completed() }
}

#[cfg(test)]
mod tests;
