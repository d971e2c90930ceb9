//! Compares the order of a file's events with their field `time`.

use super::time::{Time, Times};
use crate::Value;

/// The source of the order of real time, in a file whose events have a `time`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Order {
    /// The events happened in the order of the file. Their times are only shown.
    Lines,
    /// The events happened in the order of their times, which must come from one clock.
    Times,
}

/// Looks for times that contradict the order of the lines.
///
/// A recorder may read the clock a moment before it writes an event, so a real log has small inversions. But it writes
/// an invocation before the operation begins. So no operation can end before an event that precedes its invocation.
#[derive(Default)]
pub(super) struct Inversions {
    times: Times,
    earliest: Option<Time>,
    latest: Option<Stamp>,
    /// The two events whose times are furthest out of order.
    largest: Option<Inversion>,
    /// The first completion whose time is before that of an event which precedes its invocation.
    impossible: Option<Inversion>,
    /// The first line with a time that cannot be read, and the reason.
    unreadable: Option<(usize, String)>,
}

/// The time and the line of an event.
#[derive(Clone, Copy)]
pub(super) struct Stamp {
    time: Time,
    line: usize,
}

/// Two events of which the one on the later line has the earlier time.
#[derive(Clone, Copy)]
struct Inversion {
    earlier: Stamp,
    later: Stamp,
}

impl Inversion {
    fn size(self) -> i128 {
        self.earlier.time.since(self.later.time)
    }
}

impl Inversions {
    /// Returns the latest event so far, which the completion of an operation that is invoked now must not precede.
    pub(super) fn latest(&self) -> Option<Stamp> {
        self.latest
    }

    /// Takes the time of an event. `earlier` is set for a completion.
    pub(super) fn push(&mut self, time: &Value, line: usize, earlier: Option<Stamp>) {
        if time.is_nil() {
            return;
        }
        let time = match self.times.read(time, "time") {
            Ok(time) => time,
            Err(problem) => {
                self.unreadable.get_or_insert((line, problem));
                return;
            }
        };
        let stamp = Stamp { time, line };
        self.earliest = Some(self.earliest.map_or(time, |earliest| earliest.min(time)));
        if let Some(earlier) = earlier.filter(|earlier| time < earlier.time) {
            self.impossible.get_or_insert(Inversion { earlier, later: stamp });
        }
        match self.latest {
            Some(latest) if time < latest.time => {
                let inversion = Inversion { earlier: latest, later: stamp };
                if self.largest.is_none_or(|largest| largest.size() < inversion.size()) {
                    self.largest = Some(inversion);
                }
            }
            _ => self.latest = Some(stamp),
        }
    }

    /// Returns a sentence if some times could not be compared.
    pub(super) fn note(&self) -> Option<String> {
        let (line, problem) = self.unreadable.as_ref()?;
        Some(format!("The lines were taken to be in the order of real time, unchecked. At line {line}, {problem}."))
    }

    /// Returns the error for times that no delay of a recorder explains.
    pub(super) fn contradiction(&self) -> Option<String> {
        let span = self.latest?.time.since(self.earliest?);
        let large = self.largest.filter(|largest| largest.size() > span / HARMLESS_SHARE);
        let Inversion { earlier, later } = self.impossible.or(large)?;
        Some(format!(
            "line {}: its `time` is before that of line {}, so the times contradict the order of the lines, as when \
             clients' files are concatenated; if the times come from one clock, use `--order-by time`, and if the \
             lines are in the order of real time, use `--order-by line`",
            later.line, earlier.line
        ))
    }
}

/// An inversion is no mere delay if it exceeds the length of the history divided by this.
const HARMLESS_SHARE: i128 = 10;

#[cfg(test)]
mod tests {
    use super::Order;
    use crate::{Limits, RecordedHistory};
    use std::fmt::Write as _;

    /// Reads events that are each a process and a time, and returns the processes in the order of their invocations.
    fn read(events: &[(u8, &str)], order: Option<Order>) -> Result<String, String> {
        let mut text = String::new();
        let mut is_open = [false; 3];
        for &(process, time) in events {
            let is_open = &mut is_open[usize::from(process)];
            let kind = if std::mem::replace(is_open, !*is_open) { "ok" } else { "invoke" };
            writeln!(text, r#"{{"process":{process},"type":"{kind}","f":"read","time":{time}}}"#).unwrap();
        }
        let (history, _) =
            RecordedHistory::read_in_order(text.as_bytes(), &Limits::default(), order).map_err(|it| it.to_string())?;
        Ok(history.operations().iter().map(|it| history.processes()[it.process()].to_string()).collect())
    }

    #[test]
    fn concatenated_files_need_an_order() {
        let dates = ["09.5", "09.6", "01.5", "01.6"].map(|seconds| format!(r#""2026-01-31T12:00:{seconds}Z""#));
        for times in
            [["900", "910", "100", "110"], ["0.9", "0.91", "0.1", "0.11"], dates.each_ref().map(String::as_str)]
        {
            let events = [(0, times[0]), (0, times[1]), (1, times[2]), (1, times[3])];
            let error = read(&events, None).unwrap_err();
            assert!(error.starts_with("line 4: its `time` is before that of line 2"), "{error}");
            assert_eq!(read(&events, Some(Order::Lines)).unwrap(), "01");
            assert_eq!(read(&events, Some(Order::Times)).unwrap(), "10");
        }
    }

    #[test]
    fn only_a_short_delay_of_the_recorder_is_harmless() {
        let with = |invoked, completed| [(2, "0"), (0, "500"), (0, "600"), (1, invoked), (1, completed), (2, "1000")];
        assert_eq!(read(&with("590", "610"), None).unwrap(), "201");
        assert!(read(&with("590", "599"), None).is_err());
        assert!(read(&with("490", "610"), None).is_err());
    }

    #[test]
    fn times_that_cannot_be_read_get_a_note_and_a_fault_needs_none() {
        let read = |time, order| {
            let text = format!("{{:process :nemesis :f :kill}} {{:process 0 :type :invoke :f :read :time {time}}}");
            RecordedHistory::read_in_order(text.as_bytes(), &Limits::default(), order).unwrap().0.notes().join(" ")
        };
        assert!(read(r#""13:02:08""#, None).contains("unchecked. At line 1, `time` is"));
        assert_eq!(read(r#""13:02:08""#, Some(Order::Lines)), "");
        assert_eq!(read("8.5M", None), "");
        assert!(!read("8", Some(Order::Times)).contains("time"));
    }

    #[test]
    fn only_the_order_by_times_needs_all_of_them() {
        for (time, cause) in [("null", "has no `time`"), (r#""noon""#, "must be a number"), ("4", "completes before")] {
            assert_eq!(read(&[(0, "5"), (0, time)], Some(Order::Lines)).unwrap(), "0");
            assert_eq!(read(&[(0, "5"), (0, time)], None).is_ok(), time != "4");
            let error = read(&[(0, "5"), (0, time)], Some(Order::Times)).unwrap_err();
            assert!(error.starts_with("line 2: ") && error.contains(cause), "{error}");
        }
        let rows = "process,f,value,call,return\n0,read,1,2,3\n".as_bytes();
        assert!(RecordedHistory::read_in_order(rows, &Limits::default(), Some(Order::Times)).is_ok());
        assert!(RecordedHistory::read_in_order(rows, &Limits::default(), Some(Order::Lines)).is_err());
    }
}
