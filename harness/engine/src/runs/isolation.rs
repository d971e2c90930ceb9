//! Does the work of a test in child processes, so that the test outlives code that ends its process.
//!
//! Closures cannot be sent to another process. So a child runs the same test from its start, does the work when it gets
//! there, and exits. It keeps a [`Journal`] of what it is about to do. If it dies, the test's own process reads the
//! journal, and may start another child with a task that avoids the fatal call.

use crate::model::search::in_turn;
use proofmark_base::output;
use proofmark_base::panic_text::message_of;
use proofmark_base::process::{self, Termination};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::convert::Infallible;
use std::fs::{self, File};
use std::io::{self, Seek as _, Write as _};
use std::panic::{self, AssertUnwindSafe, Location};
use std::path::Path;
use std::process::ExitStatus;
use std::sync::OnceLock;
use std::time::Duration;
use std::{env, thread};

/// A child process that has ended in the middle of its work.
pub(crate) struct Death {
    /// The lines of its journal.
    pub(crate) journal: Vec<String>,
    /// Its exit code or signal.
    pub(crate) status: ExitStatus,
    /// Its last lines on standard error.
    pub(crate) last_output: String,
}

/// The notes of a child process, which survive its death.
pub(crate) struct Journal(File);

impl Journal {
    /// Returns the journal of this process, if that is a child which has begun its work.
    pub(crate) fn get() -> Option<&'static Self> {
        JOURNAL.get()
    }

    /// Appends a line.
    ///
    /// # Panics
    /// If the file cannot be written.
    pub(crate) fn add(&self, line: &str) {
        (&self.0).write_all(format!("{line}\n").as_bytes()).expect("cannot write the journal of a child process");
    }

    /// Removes all lines.
    ///
    /// # Panics
    /// If the file cannot be written.
    pub(crate) fn clear(&self) {
        self.0.set_len(0).and_then(|()| (&self.0).rewind()).expect("cannot clear the journal of a child process");
    }
}

/// Returns the result of `work(None)` in a child process. Whenever a child dies, `after_death` returns either the task
/// of the next child or the message with which the test fails.
///
/// # Panics
/// With that message, with the message of a panic of `work`, or if no child gets here.
#[track_caller]
pub(crate) fn in_children<Task: Serialize + DeserializeOwned, T: Serialize + DeserializeOwned>(
    name: &str,
    work: impl FnOnce(Option<Task>) -> T,
    mut after_death: impl FnMut(Death) -> Result<Task, String>,
) -> T {
    let identity = format!("{name} at {}", Location::caller());
    let earlier = EARLIER.with_borrow(Clone::clone);

    let answer = if let Some(directory) = env::var_os(DIRECTORY_VARIABLE) {
        let directory = Path::new(&directory);
        let order: Order = read(&directory.join(ORDER_FILE)).expect("a child process has an order");
        if let Some(answer) = order.earlier.get(earlier.len()) {
            answer.clone()
        } else {
            assert!(order.identity == identity, "it has reached {identity} instead");
            serve(directory, || json!(work(decode(order.task))))
        }
    } else {
        let order = Order { identity, earlier, task: Value::Null };
        in_turn(name, || Ok::<_, Infallible>(supervise(name, order, &mut |death| Ok(json!(after_death(death)?)))))
    };

    EARLIER.with_borrow_mut(|earlier| earlier.push(answer.clone()));
    match answer {
        Ok(value) => decode(value),
        Err(message) => panic!("{message}"),
    }
}

/// Like [`output::marked`]. In a child process, the marks also enclose what the run prints to standard error.
pub(crate) fn marked<T>(run: impl FnOnce() -> T) -> T {
    align_output();
    output::marked(|| {
        let result = run();
        align_output();
        result
    })
}

/// Makes the test show all that a child process has printed so far, on either stream, before all that follows.
pub(crate) fn align_output() {
    if Journal::get().is_some() {
        print!("{ALIGNMENT}");
        eprint!("{ALIGNMENT}");
    }
}

/// The input of a child process.
#[derive(Serialize, Deserialize)]
struct Order {
    /// The name and the place of the work.
    identity: String,
    /// The answers of the test's earlier work in children, which is not done again.
    earlier: Vec<Answer>,
    task: Value,
}

/// The result of the work, or the message of its panic.
type Answer = Result<Value, String>;

enum Ending {
    Answered(Answer),
    Died(Death),
}

fn supervise(name: &str, mut order: Order, after_death: &mut dyn FnMut(Death) -> Result<Value, String>) -> Answer {
    loop {
        match run_child(&order).map_err(|error| format!("{name} is incomplete: {error}"))? {
            Ending::Answered(answer) => return answer,
            Ending::Died(death) => order.task = after_death(death)?,
        }
    }
}

fn run_child(order: &Order) -> Result<Ending, String> {
    let unprepared = |error: io::Error| format!("cannot prepare a child process: {error}");
    let directory = tempfile::tempdir().map_err(unprepared)?;
    let directory = directory.path();
    fs::write(directory.join(ORDER_FILE), json!(order).to_string()).map_err(unprepared)?;

    let thread = thread::current();
    let test = thread.name().ok_or_else(|| format!("a child process cannot find this test. {ADVICE}"))?;
    let mut command = process::test_command(test).map_err(unprepared)?;
    // A child that dies cannot remove its temporary files.
    command.env(DIRECTORY_VARIABLE, directory).env(if cfg!(windows) { "TMP" } else { "TMPDIR" }, directory);
    let output = process::run(command, Duration::MAX, &|| false, &|| ())?;
    let Termination::Exited(status) = output.ended else { unreachable!("the child has no limit") };

    if let Some(answer) = read(&directory.join(ANSWER_FILE)) {
        relay(since_start(&output.out), since_start(&output.err));
        return Ok(Ending::Answered(answer));
    }

    let errors = since_start(&output.err).replace(ALIGNMENT, "");
    let lines: Vec<_> = errors.lines().filter(|line| !line.trim().is_empty()).collect();
    let last_output = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n");
    let Ok(journal) = fs::read_to_string(directory.join(JOURNAL_FILE)) else {
        return Err(format!("a child process did not reach this check ({status}). {ADVICE}\n{last_output}"));
    };
    Ok(Ending::Died(Death { journal: journal.lines().map(str::to_owned).collect(), status, last_output }))
}

/// Prints the output of a child, in turns between the points at which its streams are [aligned](align_output).
fn relay(out: &str, err: &str) {
    // Only the end of a long stream is kept, so the parts are counted from there.
    let outs: Vec<_> = out.rsplit(ALIGNMENT).collect();
    let errs: Vec<_> = err.rsplit(ALIGNMENT).collect();
    for index in (0..outs.len().max(errs.len())).rev() {
        print!("{}", outs.get(index).unwrap_or(&""));
        for line in errs.get(index).unwrap_or(&"").split_inclusive('\n') {
            if line.starts_with(UNCAPTURED) {
                let _ = io::stderr().write_all(line.as_bytes());
            } else {
                eprint!("{line}");
            }
        }
    }
}

/// Does the work of a child process, and exits.
fn serve(directory: &Path, work: impl FnOnce() -> Value) -> ! {
    thread::spawn(|| {
        process::wait_for_stop();
        std::process::exit(1);
    });
    JOURNAL.get_or_init(|| Journal(File::create(directory.join(JOURNAL_FILE)).expect("cannot create a journal")));
    print!("{START}");
    eprint!("{START}");

    // The test's own process prints the verdict.
    let test = thread::current().id();
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if thread::current().id() != test {
            print(panic);
        }
    }));

    let answer: Answer =
        panic::catch_unwind(AssertUnwindSafe(work)).map_err(|payload| message_of(&*payload).to_owned());
    if let Err(error) = fs::write(directory.join(ANSWER_FILE), json!(answer).to_string()) {
        eprintln!("cannot write the result of a child process: {error}");
    }
    std::process::exit(0)
}

/// Removes the output of the test before the work, which the test's own process has printed too.
fn since_start(output: &str) -> &str {
    output.split_once(START).map_or(output, |(_, rest)| rest)
}

fn read<T: DeserializeOwned>(file: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}

fn decode<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("both processes run the same program")
}

static JOURNAL: OnceLock<Journal> = OnceLock::new();

thread_local! {
    /// The answers that the test on this thread has got.
    static EARLIER: RefCell<Vec<Answer>> = const { RefCell::new(Vec::new()) };
}

const DIRECTORY_VARIABLE: &str = "PROOFMARK_CHILD_OF_DRIVER";
const ORDER_FILE: &str = "proofmark-order.json";
const ANSWER_FILE: &str = "proofmark-answer.json";
const JOURNAL_FILE: &str = "proofmark-journal";

const START: &str = "proofmark: the child process begins its work\n";
const ALIGNMENT: &str = "proofmark: both streams of the child process are here\n";
const ADVICE: &str = "Call `assert_ok` on the test's own thread, and make the code before it repeatable.";
const LAST_LINES: usize = 5;
/// The start of the one line that libtest must show although the test passes.
const UNCAPTURED: &str = "warning: test ";
