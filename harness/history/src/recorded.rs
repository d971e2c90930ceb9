//! Histories as Jepsen records them: operations of processes, each with a function, values and an outcome.

use crate::ties::Ties;
use crate::{Gap, HistoryError, Value};
use foldhash::fast::FixedState;
use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;

/// The operations of clients and the faults of a test, in the order of real time. Make one with a [`HistoryBuilder`].
///
/// Each invocation, completion and fault has its own *position*. An operation precedes another in real time if it
/// completed at a lower position than the other was invoked, and its outcome is not [`Outcome::Info`].
#[derive(Clone, Debug, Default)]
pub struct RecordedHistory {
    operations: Vec<Operation>,
    faults: Vec<Fault>,
    processes: Vec<Value>,
    notes: Vec<String>,
    gaps: Vec<(Gap, String)>,
    pub(crate) ties: Ties,
    positions: u32,
    clock: Clock,
}

/// The meaning of the times of a history's events.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Clock {
    /// Nanoseconds since any instant, as Jepsen records them.
    #[default]
    Elapsed,
    /// Nanoseconds since 1970, in UTC or in an unknown time zone.
    Date { is_utc: bool },
    /// Numbers in an unknown unit, without the point before their last `places` digits.
    Number { places: u32 },
}

/// An invocation with its completion. Results refer to it by its index in [`RecordedHistory::operations`].
#[derive(Clone, Debug)]
pub struct Operation {
    function: Arc<str>,
    key: Value,
    input: Value,
    output: Value,
    process: u32,
    outcome: Outcome,
    is_final: bool,
    flag: Option<Flag>,
    invoked: u32,
    /// [`NEVER`] if there is no completion.
    completed: u32,
    places: [Place; 2],
}

/// A field of Jepsen's events that has a meaning only in one workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flag {
    /// `final?`, which Maelstrom sets on the last reads of `broadcast` and of its counters. Other tests may mean less
    /// by it than `final`.
    Final,
    /// `seek-to-beginning?`, on an `assign` of `kafka`.
    SeekToBeginning,
}

/// The type of a completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The operation took effect between its invocation and its completion.
    Ok,
    /// The operation did not take effect.
    Fail,
    /// The operation may take effect at any time after its invocation, or never.
    Info,
}

/// The line and the time of an event, as far as they are known. No checker reads them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C, packed(4))]
pub struct Place {
    /// `i64::MIN` if unknown.
    time: i64,
    /// 0 if unknown.
    line: u32,
}

/// An event of the nemesis, such as the start of a partition.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Fault {
    /// The name of the event, such as `start` or `kill`.
    pub function: String,
    /// Its details.
    pub value: Value,
    /// Its position among all events.
    pub position: usize,
    /// Its line and time.
    pub place: Place,
}

/// Records events in the order of real time.
///
/// ```
/// use proofmark_history::{HistoryBuilder, Outcome, Place, Value};
///
/// let mut builder = HistoryBuilder::new();
/// let read = builder.invoke(0, "read", Value::NIL, Place::UNKNOWN);
/// builder.complete(read, Outcome::Ok, 3, Place::UNKNOWN);
/// assert_eq!(builder.finish().operations()[0].to_string(), "read 3");
/// ```
#[derive(Clone, Debug, Default)]
pub struct HistoryBuilder {
    history: RecordedHistory,
    functions: HashSet<Arc<str>, FixedState>,
    processes: HashMap<Value, u32, FixedState>,
}

impl RecordedHistory {
    /// Returns the operations in the order of their invocations.
    pub fn operations(&self) -> &[Operation] {
        &self.operations
    }

    /// Returns the events of the nemesis.
    pub fn faults(&self) -> &[Fault] {
        &self.faults
    }

    /// Returns the names of the processes, in the order of their first invocations.
    pub fn processes(&self) -> &[Value] {
        &self.processes
    }

    /// Returns a number above all positions.
    pub fn positions(&self) -> usize {
        self.positions as usize
    }

    /// Returns sentences about irregularities of the recording.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Removes the gaps of the recording from the [notes](Self::notes), and returns each with its sentence.
    pub fn take_gaps(&mut self) -> Vec<(Gap, String)> {
        self.notes.retain(|note| self.gaps.iter().all(|(_, sentence)| sentence != note));
        std::mem::take(&mut self.gaps)
    }

    /// Returns the name of an operation in sentences: `line 12`, where it completed or else was invoked, or
    /// `operation 5` if the line is unknown or shared with other operations.
    ///
    /// # Panics
    /// If there is no such operation.
    pub fn label(&self, index: usize) -> String {
        let line = self.operations[index].line();
        let mut neighbours = [index.wrapping_sub(1), index + 1].into_iter().filter_map(|at| self.operations.get(at));
        match line {
            Some(line) if neighbours.all(|other| other.line() != Some(line)) => format!("line {line}"),
            _ => format!("operation {}", self.origin(index) + 1),
        }
    }

    /// Returns the indices of the operations of each key, in the order of the keys' first invocations.
    pub fn by_key(&self) -> Vec<(Value, Vec<usize>)> {
        let mut known: HashMap<&Value, usize, FixedState> = HashMap::default();
        let mut groups: Vec<(Value, Vec<usize>)> = Vec::new();
        for (index, operation) in self.operations.iter().enumerate() {
            let group = *known.entry(&operation.key).or_insert(groups.len());
            if group == groups.len() {
                groups.push((operation.key.clone(), Vec::new()));
            }
            let (_, indices) = &mut groups[group];
            indices.push(index);
        }
        groups
    }

    /// Reads each value as `[key value]`, which Jepsen's `independent` workloads record. An operation that has a key
    /// already gets the pair of both.
    ///
    /// # Errors
    /// If the value of an invocation or of an `ok` completion is no pair, or their keys differ.
    pub fn split_keys(mut self) -> Result<Self, HistoryError> {
        for index in 0..self.operations.len() {
            let operation = &self.operations[index];
            let refuse = || HistoryError::operation(&self, index, "its values must be [key value], with the same key");
            let [key, input] = operation.input.as_tuple().ok_or_else(refuse)?;
            let output = match operation.output.as_tuple() {
                Some([same, output]) if same == key => output,
                _ if operation.outcome == Outcome::Ok => return Err(refuse()),
                _ => Value::NIL,
            };
            let operation = &mut self.operations[index];
            let key = if operation.key.is_nil() { key } else { Value::list([operation.key.clone(), key]) };
            operation.key = key;
            operation.input = input;
            operation.output = output;
        }
        Ok(self)
    }

    /// Renames the functions of operations, each pair from its first name to its second, in any letter case.
    ///
    /// All pairs apply at once, so two names can be swapped. Of pairs with the same old name, the first counts. A
    /// [note](Self::notes) names each old name that no operation has.
    ///
    /// ```
    /// # use proofmark_history::RecordedHistory;
    /// let history = RecordedHistory::parse("{:process 0, :type :invoke, :f :insert, :value 8}")?;
    /// assert_eq!(history.rename_functions(&[("insert", "add")]).operations()[0].function(), "add");
    /// # Ok::<(), proofmark_history::HistoryError>(())
    /// ```
    #[must_use]
    pub fn rename_functions(mut self, names: &[(&str, &str)]) -> Self {
        for (old, new) in names {
            if !self.operations.iter().any(|operation| operation.function.eq_ignore_ascii_case(old)) {
                self.note(format!("No operation has the function `{old}`, so none was renamed to `{new}`."));
            }
        }
        let names: Vec<(&str, Arc<str>)> =
            names.iter().map(|&(old, new)| (old, new.to_ascii_lowercase().into())).collect();
        for Operation { function, .. } in &mut self.operations {
            if let Some((_, new)) = names.iter().find(|(old, _)| function.eq_ignore_ascii_case(old)) {
                function.clone_from(new);
            }
        }
        self
    }

    pub(crate) fn note(&mut self, sentence: String) {
        self.notes.push(sentence);
    }

    pub(crate) fn add_gap(&mut self, gap: Gap, note: String) {
        self.notes.push(note.clone());
        self.gaps.push((gap, note));
    }

    pub(crate) fn with_ties(self, ties: Ties) -> Self {
        Self { ties, ..self }
    }

    pub(crate) fn clock(&self) -> Clock {
        self.clock
    }

    /// Moves all events in place. `moved` takes the position and the time of an event, and returns its new ones.
    pub(crate) fn reordered(mut self, clock: Clock, moved: &dyn Fn(u32, Option<i64>) -> (u32, Option<i64>)) -> Self {
        let relocate = |position: u32, place: &mut Place| {
            let (position, time) = moved(position, place.time());
            *place = Place::new(place.line(), time);
            position
        };
        for Operation { invoked, completed, places: [invocation, completion], .. } in &mut self.operations {
            *invoked = relocate(*invoked, invocation);
            if *completed != NEVER {
                *completed = relocate(*completed, completion);
            }
        }
        for fault in &mut self.faults {
            fault.position = relocate(fault.position as u32, &mut fault.place) as usize;
        }
        self.operations.sort_unstable_by_key(|operation| operation.invoked);
        self.faults.sort_unstable_by_key(|fault| fault.position);

        let names = std::mem::take(&mut self.processes);
        let mut numbers = vec![None; names.len()];
        for Operation { process, .. } in &mut self.operations {
            *process = *numbers[*process as usize].get_or_insert_with(|| {
                self.processes.push(names[*process as usize].clone());
                self.processes.len() as u32 - 1
            });
        }
        Self { clock, ..self }
    }
}

impl Operation {
    /// Returns the index of its process in [`RecordedHistory::processes`].
    pub fn process(&self) -> usize {
        self.process as usize
    }

    /// Returns Jepsen's `:f` in lower case, such as `read`. It is empty if none was recorded.
    pub fn function(&self) -> &str {
        &self.function
    }

    /// Returns the key of the independent object that it concerns, or `nil` if there is only one.
    pub fn key(&self) -> &Value {
        &self.key
    }

    /// Returns the value of the invocation.
    pub fn input(&self) -> &Value {
        &self.input
    }

    /// Returns the value of the completion, or `nil` if there is none.
    pub fn output(&self) -> &Value {
        &self.output
    }

    /// Returns the value of the completion if the outcome is `ok`, and otherwise that of the invocation.
    pub fn value(&self) -> &Value {
        if self.outcome == Outcome::Ok { &self.output } else { &self.input }
    }

    /// Returns the outcome, which is [`Outcome::Info`] if there is no completion.
    pub fn outcome(&self) -> Outcome {
        self.outcome
    }

    /// Returns whether it is [marked](HistoryBuilder::mark_final) as a final read.
    pub fn is_final(&self) -> bool {
        self.is_final
    }

    pub(crate) fn has_flag(&self, flag: Flag) -> bool {
        self.flag == Some(flag)
    }

    /// Returns the position of the invocation.
    pub fn invoked(&self) -> usize {
        self.invoked as usize
    }

    /// Returns the position of the completion. After an `info` completion, the operation may still take effect.
    pub fn completed(&self) -> Option<usize> {
        (self.completed != NEVER).then_some(self.completed as usize)
    }

    /// Returns the line and time of the invocation.
    pub fn invocation(&self) -> Place {
        self.places[0]
    }

    /// Returns the line and time of the completion.
    pub fn completion(&self) -> Place {
        self.places[1]
    }

    fn line(&self) -> Option<usize> {
        self.completion().line().or(self.invocation().line())
    }
}

/// Writes the function, the key and the value, such as `write 3` or `get k: 4`. The value is the result of
/// a read, and the argument of an update.
impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut words = vec![self.function.to_string()];
        if !self.key.is_nil() {
            words.push(format!("{}:", self.key.brief()));
        }
        let is_result = self.outcome == Outcome::Ok && matches!(self.function(), "read" | "get" | "dequeue");
        let is_update = matches!(self.function(), "write" | "cas" | "put" | "append" | "enqueue" | "add");
        let value = if !is_result && (is_update || self.value().is_nil()) { &self.input } else { self.value() };
        if is_result || is_update || !value.is_nil() {
            words.push(value.brief());
        }
        f.write_str(words.join(" ").trim_start())
    }
}

impl Outcome {
    /// Returns Jepsen's name: `ok`, `fail` or `info`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        }
    }
}

impl Place {
    /// A place without line and time.
    pub const UNKNOWN: Self = Self { time: i64::MIN, line: 0 };

    /// Returns a place with a line, counted from 1, and a time in nanoseconds.
    pub fn new(line: Option<usize>, time: Option<i64>) -> Self {
        Self { time: time.unwrap_or(i64::MIN), line: line.and_then(|line| line.try_into().ok()).unwrap_or(0) }
    }

    /// Returns the line, counted from 1.
    pub fn line(self) -> Option<usize> {
        (self.line != 0).then_some(self.line as usize)
    }

    /// Returns the time in nanoseconds since any fixed instant. Times need not ascend with positions.
    ///
    /// If `call` and `return` were numbers, their unit is unknown, and this is their multiple by a fixed power of ten.
    pub fn time(self) -> Option<i64> {
        Some(self.time).filter(|&time| time != i64::MIN)
    }
}

impl HistoryBuilder {
    /// Returns a builder without events.
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends an invocation, and returns the index of its operation.
    pub fn invoke(&mut self, process: impl Into<Value>, function: &str, value: impl Into<Value>, at: Place) -> usize {
        let known = &mut self.history.processes;
        let process = *self.processes.entry(process.into()).or_insert_with_key(|name| {
            known.push(name.clone());
            known.len() as u32 - 1
        });
        let operation = Operation {
            function: self.intern(function),
            key: Value::NIL,
            input: value.into(),
            output: Value::NIL,
            process,
            outcome: Outcome::Info,
            is_final: false,
            flag: None,
            invoked: self.next_position(),
            completed: NEVER,
            places: [at, Place::UNKNOWN],
        };
        self.history.operations.push(operation);
        self.history.operations.len() - 1
    }

    /// Names the independent object that an operation concerns.
    ///
    /// # Panics
    /// If there is no such operation.
    pub fn set_key(&mut self, operation: usize, key: impl Into<Value>) {
        self.history.operations[operation].key = key.into();
    }

    /// Marks a read as final: the system has had time to converge, so the read may not be stale at any level. An
    /// acknowledged update that it lacks is lost.
    ///
    /// # Panics
    /// If there is no such operation.
    pub fn mark_final(&mut self, operation: usize) {
        self.history.operations[operation].is_final = true;
    }

    pub(crate) fn set_flag(&mut self, operation: usize, flag: Option<Flag>) {
        self.history.operations[operation].flag = flag;
    }

    /// Appends the completion of an operation.
    ///
    /// # Panics
    /// If there is no such operation, or it has a completion.
    pub fn complete(&mut self, operation: usize, outcome: Outcome, value: impl Into<Value>, at: Place) {
        let position = self.next_position();
        let value = value.into();
        let operation = &mut self.history.operations[operation];
        assert_eq!(operation.completed, NEVER, "an operation completes once");
        // Most completions repeat the value of their invocation, and can share its memory.
        operation.output = if value == operation.input { operation.input.clone() } else { value };
        operation.outcome = outcome;
        operation.completed = position;
        operation.places[1] = at;
    }

    /// Appends an event of the nemesis.
    pub fn fault(&mut self, function: &str, value: impl Into<Value>, at: Place) {
        let position = self.next_position() as usize;
        self.history.faults.push(Fault { function: function.to_owned(), value: value.into(), position, place: at });
    }

    /// Adds a sentence about an irregularity of the recording.
    pub fn note(&mut self, sentence: impl Into<String>) {
        self.history.note(sentence.into());
    }

    pub(crate) fn add_gap(&mut self, gap: Gap, note: String) {
        self.history.add_gap(gap, note);
    }

    /// Returns the operations so far.
    pub fn operations(&self) -> &[Operation] {
        &self.history.operations
    }

    /// Returns the history.
    pub fn finish(mut self) -> RecordedHistory {
        self.history.operations.shrink_to_fit();
        self.history
    }

    fn intern(&mut self, function: &str) -> Arc<str> {
        self.functions.get(function).cloned().unwrap_or_else(|| {
            let name: Arc<str> = function.to_ascii_lowercase().into();
            self.functions.insert(name.clone());
            name
        })
    }

    fn next_position(&mut self) -> u32 {
        assert!(self.history.positions < NEVER, "a history has fewer than 2^32 events");
        self.history.positions += 1;
        self.history.positions - 1
    }
}

/// The position of a completion that was not recorded.
const NEVER: u32 = u32::MAX;

const _: () = assert!(size_of::<Operation>() <= 128);
