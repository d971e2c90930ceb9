//! The child process: runs one case, and reports the result as one line on standard output.

use super::{ASSERTIONS, Counter, HISTORIES, HistorySelector, Interleavings, origin};
use proofmark_base::panics::{PanicKind, evidence_of};
use proofmark_base::process::{message_of, park_forever, wait_for_stop};
use proofmark_base::{exit, lock};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::panic::{self, PanicHookInfo};
use std::path::Path;
use std::process;
use std::sync::mpsc::{self, Receiver};
use std::thread;

/// The report of a child process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChildReport {
    /// Name of the case. It must be the first field, by which the parent finds the report among other output.
    pub case: String,
    pub interleavings: u64,
    pub(super) histories: u64,
    pub(super) end: End,
    /// The public functions that the case has called.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) called: BTreeSet<String>,
    /// The selected history, if the case reached it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) history: Option<serde_json::Value>,
}

/// Result of a case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum End {
    /// The exploration finished without a failure.
    Explored,
    /// A limit was reached.
    Limit(String),
    /// The case failed.
    Wrong { evidence: String, why: String },
}

/// A message to the thread that writes the report.
enum Notification {
    End(End),
    /// A history that may be the selected one.
    NewHistory(serde_json::Value),
}

/// Runs a case in this process, reports the result, and exits. If a history is selected, the case stops there and
/// reports it.
///
/// The process also exits when standard input closes, which means that its parent has stopped it or has died.
pub fn run(interleavings: &dyn Interleavings, case: &str, mutant: Option<&str>, wanted: Option<HistorySelector>) -> ! {
    let (ends, ended) = mpsc::channel::<Notification>();
    let of_histories = ends.clone();
    let met = move |history| drop(of_histories.send(Notification::NewHistory(history)));
    let count = wanted.map_or_else(Counter::default, |wanted| Counter::selecting(wanted, met));
    let (counted, name) = (count.clone(), case.to_owned());
    // An explorer gives its threads small stacks, and may abort as soon as a panic unwinds. So the panic's thread goes
    // no further than its hook, and another thread, with a stack of its own, tells and ends the process.
    thread::spawn(move || {
        let (end, histories, history) = await_result(&ended, &counted, wanted);
        let code = match end {
            End::Explored => exit::OK,
            End::Limit(_) => exit::INCOMPLETE,
            End::Wrong { .. } => exit::DIVERGED,
        };
        let (interleavings, called) = (counted.interleavings(), lock(&counted.0.called).clone());
        let report = ChildReport { case: name, interleavings, histories, end, called, history };
        let line = serde_json::to_string(&report).unwrap_or_default() + "\n";
        let mut out = io::stdout().lock();
        let _ = out.write_all(line.as_bytes()).and_then(|()| out.flush());
        process::exit(code.into());
    });
    let of_parent = ends.clone();
    thread::spawn(move || {
        wait_for_stop();
        let _ = of_parent.send(Notification::End(End::Limit("stopped".to_owned())));
    });
    let of_panics = ends.clone();
    panic::set_hook(Box::new(move |panic| {
        let _ = of_panics.send(Notification::End(end_of(panic)));
        park_forever();
    }));
    let end = interleavings.explore(case, mutant, &count).map_or_else(End::Limit, |()| End::Explored);
    let _ = ends.send(Notification::End(end));
    park_forever()
}

/// Reports that the model does not explain a history, for this reason.
///
/// # Panics
/// Always, since cases report by panicking.
pub fn unexplained(why: &str) -> ! {
    let why = format!("the model does not explain this history: {why}");
    panic::panic_any(End::Wrong { evidence: HISTORIES.to_owned(), why })
}

/// Reports that the check of a history was inconclusive, for this reason.
///
/// # Panics
/// Always, since cases report by panicking.
pub fn undecided(why: &str) -> ! {
    panic::panic_any(End::Limit(format!("it is not known whether this history is explained: {why}")))
}

/// Waits for the end of the case. Returns its result, the number of distinct histories, and the selected history.
fn await_result(
    notifications: &Receiver<Notification>,
    count: &Counter,
    wanted: Option<HistorySelector>,
) -> (End, u64, Option<serde_json::Value>) {
    let mut first = None;
    for notification in notifications {
        match (notification, wanted) {
            // The case runs on until the process ends, and may meet more.
            (Notification::NewHistory(history), Some(HistorySelector::Number(number))) => {
                return (End::Limit("the requested history was recorded".to_owned()), number, Some(history));
            }
            (Notification::NewHistory(history), _) => first = Some(history),
            // What has happened by then, also where it is no whole history.
            (Notification::End(end @ End::Wrong { .. }), _) => return (end, count.histories(), count.now()),
            (Notification::End(end), _) => return (end, count.histories(), first),
        }
    }
    (End::Limit("the case ended without a result".to_owned()), count.histories(), first)
}

fn end_of(panic: &PanicHookInfo<'_>) -> End {
    if let Some(end) = panic.payload().downcast_ref::<End>() {
        return end.clone();
    }
    let mut why = message_of(panic);
    match evidence_of(&why) {
        PanicKind::Limit => End::Limit(why),
        PanicKind::Wrong(ASSERTIONS) => {
            if let Some(doubt) = panic.location().and_then(|place| origin::doubt_about(&why, place.file())) {
                return End::Limit(doubt);
            }

            // A place within the sources that are built here; others are no business of a reader's.
            if let Some(place) = panic.location().filter(|place| Path::new(place.file()).is_relative()) {
                let _ = write!(why, " ({place})");
            }
            End::Wrong { evidence: ASSERTIONS.to_owned(), why }
        }
        PanicKind::Wrong(evidence) => End::Wrong { evidence: evidence.to_owned(), why },
    }
}
