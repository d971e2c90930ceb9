//! The thread on which an explorer runs. Any thread of the exploration can end it with a failure.
//!
//! A process has one exploration at a time. After a failure, its threads are left behind and never run again.

use super::{STACK_BYTES, hide};
use crate::failure::{Failure, Kind};
use proofmark_base::lock;
use proofmark_base::panic_text::panic_text;
use proofmark_base::process::park_forever;
use std::any::Any;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};

/// Ends the current exploration with a failure. The calling thread never runs again.
pub(crate) fn abandon(failure: Failure) -> ! {
    let _hidden = hide();
    report(failure);
    park_forever()
}

/// Ends the current exploration with a failure. None of its threads may go on.
pub(crate) fn report(failure: Failure) {
    if let Some(end) = &*lock(&END) {
        let _ = end.send(Err(failure));
    }
}

/// Calls a function that uses an explorer, and returns its result or the meaning of its panic.
pub(crate) fn catch<R: Send + 'static>(work: impl FnOnce() -> R + Send + 'static) -> Result<R, Failure> {
    let worker = Worker::start(work);
    worker.ended.recv().expect("`END` keeps a sender")?;
    Ok(worker.result())
}

/// A thread that uses an explorer.
pub(crate) struct Worker<R> {
    pub thread: JoinHandle<()>,
    pub ended: Receiver<Result<(), Failure>>,
    result: Receiver<R>,
}

impl<R: Send + 'static> Worker<R> {
    pub(crate) fn start(work: impl FnOnce() -> R + Send + 'static) -> Self {
        let (end, ended) = mpsc::channel();
        let (finish, result) = mpsc::channel();
        *lock(&END) = Some(end.clone());
        let thread = thread::spawn(move || {
            let outcome = panic::catch_unwind(AssertUnwindSafe(work)).map(|result| _ = finish.send(result));
            let _ = end.send(outcome.map_err(|payload| of_unwinding(&*payload)));
        });
        Self { thread, ended, result }
    }

    pub(crate) fn result(&self) -> R {
        self.result.recv().expect("the result is sent before the end")
    }
}

/// Explains an unwinding that has bypassed the panic hook. loom's coroutines report a stack overflow in that way.
pub(crate) fn of_unwinding(payload: &(dyn Any + Send)) -> Failure {
    if let Some(text) = panic_text(payload) {
        return Failure::new(Kind::Panic, text);
    }
    Failure::new(Kind::Incomplete, format!("{} A call of `resume_unwind` has the same effect.", stack_overflow()))
}

/// Describes an overflow of a coroutine's stack, with its remedy.
pub(crate) fn stack_overflow() -> String {
    let size = STACK_BYTES >> 10;
    format!(
        "a thread overflows its stack of {size} KiB. Look for endless recursion, and keep large values on the heap."
    )
}

/// Receives the end of the current exploration.
static END: Mutex<Option<Sender<Result<(), Failure>>>> = Mutex::new(None);
