//! Tells whether the object or a limit of the explorer has ended an execution, and names the remedy.

use crate::explorer::{Capabilities, Trace};
use crate::failure::{Failure, Kind};
use crate::value;
use proofmark_base::panic_text::place_of;
use proofmark_base::panics::{self, PanicKind};
use proofmark_base::process::message_of;
use std::panic::PanicHookInfo;

pub(crate) fn of_panic(panic: &PanicHookInfo<'_>, capabilities: &Capabilities) -> Failure {
    // The checks of a `Value` know their verdict.
    if let Some(failure) = panic.payload().downcast_ref::<Failure>() {
        return failure.clone();
    }

    let message = message_of(panic);
    let place = place_of(panic);
    match panics::evidence_of(&message) {
        PanicKind::Limit => of_limit(&message),
        PanicKind::Wrong(panics::NO_DEADLOCK) => of_deadlock(&message, &place),
        PanicKind::Wrong(panics::RACES) => {
            // loom's first two threads only start those of the scenario.
            let rename =
                |text: String, id: usize| text.replace(&format!("thread #{id}"), &format!("thread {}", id - 1));
            let mut text = (2..5).fold(message.replace("thread #1", "main thread"), rename);
            if value::is_in_drop() {
                text = format!("{}\n{LAST_DROP}", text.trim_end());
            }
            Failure::new(Kind::Race, text)
        }
        // loom's receiver drains its channel when it is dropped.
        PanicKind::Wrong(panics::LEAKS) if message.starts_with("Messages leaked") => Failure::new(
            Kind::Incomplete,
            "loom's channel cannot model a `send` after the drop of its receiver. Keep the receiver in a role \
             `without_drop`, or use shuttle.\nIf there is no such `send`, the object leaks the receiver.",
        ),
        PanicKind::Wrong(panics::LEAKS) => Failure::new(Kind::Leak, message),
        PanicKind::Wrong(_) => of_assertion(&message, &place, capabilities),
    }
}

/// Blames our own pause in a write, if there is one. Its thread may hold a lock or a thread-local of std, which the
/// others cannot get while they run on the same real thread.
pub(crate) fn of_pause(capabilities: &Capabilities) -> Option<Failure> {
    if !capabilities.shares_thread() {
        return None;
    }
    let place = value::unfinished_write()?;
    Some(Failure { blocking_write: Some(place), ..Failure::new(Kind::Hang, "a pause in a write blocks all threads") })
}

/// Adds advice to a failure in which threads may have used each other's thread-locals.
pub(crate) fn note_thread_locals(failure: &mut Failure, trace: &Trace) {
    if trace.switches.iter().any(|switch| switch.is_in_thread_local) && !failure.blames_thread_locals {
        failure.text += "\nA thread pauses while it uses a thread-local. ";
        failure.text += SHARED_THREAD_LOCALS;
        failure.blames_thread_locals = true;
    }
}

fn of_limit(message: &str) -> Failure {
    let text = if message.contains("exceeded max") {
        "an interleaving is longer than `max_branches`. Raise it, or make each spin loop yield. If they all do, this may \
         be a livelock.\nUnder loom, a loop that spins on `swap` can also miss a `store` for ever: unlock with `swap`."
    } else if message.contains("threads.len() <") {
        "loom can run only three threads, including those that the object starts. If it starts one, set \
         `max_threads(2)`; otherwise use shuttle."
    } else if message.contains("determinis") {
        &format!(
            "{message}\nStatics and thread-locals of std outlive an interleaving. Reset them in the constructor.\nThe \
             order of a `HashMap` or `HashSet` differs each time. Under loom, give it a fixed hasher or use a \
             `BTreeMap`."
        )
    } else {
        message
    };
    Failure::new(Kind::Incomplete, text)
}

fn of_deadlock(message: &str, place: &str) -> Failure {
    // loom lists the callers of the blocking functions. Only for `wait_timeout` is that caller in its own `Condvar`.
    let with_slashes = |text: &str| text.replace(r"\\", "/").replace('\\', "/");
    if let Some((source, _)) = with_slashes(place).rsplit_once("/rt/")
        && with_slashes(message).contains(&format!("{source}/sync/condvar.rs"))
    {
        let text = format!("a thread is in `wait_timeout`, which never expires under loom. {TIMED_WAITS}");
        return Failure::new(Kind::TimedWait, text);
    }

    // shuttle does not tell where its threads wait.
    if message.starts_with("deadlock! blocked tasks") {
        let text = format!("all threads are blocked\nNo timed wait expires under shuttle. {TIMED_WAITS}");
        return Failure::new(Kind::Deadlock, text);
    }
    Failure::new(Kind::Deadlock, "all threads are blocked")
}

fn of_assertion(message: &str, place: &str, capabilities: &Capabilities) -> Failure {
    let says = |texts: &[&str]| texts.iter().any(|text| message.contains(text));
    let text = format!("{message} ({place})");
    if says(&["invalid internal loom state"]) && place.contains("rwlock.rs") {
        let text = "loom cannot model a thread that holds two read locks of one `RwLock`. Release the first, since \
                    std's lock can deadlock there if a writer waits.";
        Failure::new(Kind::Incomplete, text)
    } else if says(&LOOM_ASSERTIONS) {
        Failure::new(Kind::Incomplete, format!("loom cannot model this interleaving: {text}"))
    } else if says(&["the context of a Tokio 1.x runtime"]) {
        let advice = "The closures run on other threads, which have no runtime even under `#[tokio::test]`. Leave out \
                      timers and tasks, or call `block_on` of your own runtime in an `operation` of `Threads::real`.";
        Failure::new(Kind::Unusable, format!("{text}\n{advice}"))
    } else if says(&["already borrowed", "already mutably borrowed"]) && capabilities.shares_thread() {
        let text = format!("{text}\nThis `RefCell` may be a thread-local. {SHARED_THREAD_LOCALS}");
        of_pause(capabilities)
            .unwrap_or_else(|| Failure { blames_thread_locals: true, ..Failure::new(Kind::Panic, text) })
    } else {
        let mut failure = Failure::new(Kind::Panic, text).caused_by([place.to_owned()]);
        failure.evidence.place = Some(place.to_owned());
        failure
    }
}

const LAST_DROP: &str = "The later access drops a `Value`. If that is the last drop of std's `Arc`, this is a false \
                         alarm: use loom's `Arc`.";
const SHARED_THREAD_LOCALS: &str =
    "Under loom and shuttle, all threads share std's thread-locals: use the explorer's `thread_local!`.";
const TIMED_WAITS: &str = "Add an operation that can time out with `blocking`, and let its `nonblocking_form` return \
                           `None` where it waits. To test the timeout too, use `Threads::real`.";
/// Panics of loom 0.7 that correct code can cause: by unparking a thread that is blocked on something else, with two
/// stores that loom cannot order, or with `recv_timeout`.
const LOOM_ASSERTIONS: [&str; 4] = [
    "expected to be able to acquire",
    "assertion failed: state.notified",
    "left: VersionVec",
    "not supported yet in Loom",
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_on_nondeterminism_names_hash_maps() {
        let failure = of_limit("Reached unexpected exploration state. Is the model fully deterministic?");
        assert!(failure.text.contains("`HashMap`"), "{}", failure.text);
    }
}
