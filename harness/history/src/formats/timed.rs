//! Orders operations that were recorded with the times of their calls and returns.

use super::time::{Time, Times};
use super::{Record, is_nemesis, name};
use crate::ties::Stamp;
use crate::{HistoryBuilder, Outcome, Place, RecordedHistory, Value};

/// The times of the events that a builder has received in the order of the rows.
#[derive(Default)]
pub(super) struct Timed {
    times: Times,
    events: Vec<Event>,
    /// Whether the file lists events, in which case those of each process are in order.
    has_events: bool,
}

/// The order of the fields is the order of events: at equal times, calls come first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: Time,
    is_return: bool,
    /// Its position in the builder.
    position: u32,
}

impl Timed {
    /// Appends the events of a row.
    pub(super) fn push(&mut self, record: Record, line: usize, builder: &mut HistoryBuilder) -> Result<(), String> {
        if record.process.is_nil() {
            return Err("the operation has no `process`".to_owned());
        }
        record.validate()?;
        let call = self.times.read(&record.call, "call")?;
        let returned = (!record.returned.is_nil()).then(|| self.times.read(&record.returned, "return")).transpose()?;
        let outcome = match (record.kind.is_nil(), returned) {
            (true, Some(_)) => Outcome::Ok,
            (true, None) => Outcome::Info,
            (false, _) => {
                let refuse = || format!("`type` must be ok, fail or info, not {}", record.kind.brief());
                record.outcome().ok_or_else(refuse)?
            }
        };
        if returned.is_some_and(|returned| returned < call) {
            return Err("the operation returns before its call".to_owned());
        }
        if returned.is_none() && outcome != Outcome::Info {
            return Err(format!("an operation with `{}` needs `return`", outcome.name()));
        }

        let is_final = record.is_final();
        let flag = record.flag();
        let Record { process, function, value, key, .. } = record;
        let function = name(&function);
        let at = Place::new(Some(line), None);
        self.add_event(call, false);
        if is_nemesis(&process) {
            builder.fault(function, value, at);
            return Ok(());
        }
        let operation = builder.invoke(process, function, value.clone(), at);
        builder.set_key(operation, key);
        builder.set_flag(operation, flag);
        if is_final {
            builder.mark_final(operation);
        }
        if let Some(returned) = returned {
            self.add_event(returned, true);
            builder.complete(operation, outcome, value, at);
        }
        Ok(())
    }

    /// Takes the time of an event that the builder receives next. A completion comes with the position of its
    /// invocation.
    pub(super) fn push_event(&mut self, time: &Value, invoked: Option<usize>) -> Result<(), String> {
        if time.is_nil() {
            return Err("the event has no `time` by which it could be ordered".to_owned());
        }
        let time = self.times.read(time, "time")?;
        if invoked.is_some_and(|position| time < self.events[position].time) {
            return Err("the operation completes before the `time` of its invocation".to_owned());
        }
        self.has_events = true;
        self.add_event(time, invoked.is_some());
        Ok(())
    }

    fn add_event(&mut self, time: Time, is_return: bool) {
        self.events.push(Event { time, is_return, position: self.events.len() as u32 });
    }

    /// Puts the events into the order of their times. At equal times, the operations of different processes overlap.
    pub(super) fn finish(mut self, builder: HistoryBuilder) -> RecordedHistory {
        self.events.sort_unstable();
        let mut positions = vec![0; self.events.len()];
        for (event, new) in self.events.iter().zip(0..) {
            positions[event.position as usize] = new;
        }
        let clock = self.times.clock();
        let mut history = builder.finish().reordered(clock, &|old, _| {
            let new = positions[old as usize];
            (new, self.events[new as usize].time.ticks(clock))
        });
        if let Some(note) = self.times.note() {
            history.note(note.to_owned());
        }
        let operations = history.operations();
        if !operations.is_empty() && operations.iter().all(|operation| operation.completed().is_none()) {
            history.note("No operation has the field `return`.".to_owned());
        }

        let instants = self.events.chunk_by(|one, other| one.time == other.time).zip(0..);
        let stamps =
            instants.flat_map(|(events, instant)| events.iter().map(move |it| Stamp { instant, row: it.position }));
        let stamps: Vec<_> = stamps.collect();
        drop((self.events, positions));
        history.with_process_order(&stamps, self.has_events)
    }
}
