//! Effects of a core that runs inside another core.

use proofmark_core::{Core, Effects, Log, Output};
use std::convert::identity;
use std::io;

/// Functions that turn the messages, records and timers of an inner core into those of the outer one.
pub(crate) struct Names<M, R, T> {
    pub(crate) message: M,
    pub(crate) record: R,
    pub(crate) timer: T,
}

/// Calls [`pass_on_as`] for cores with the same messages and records.
pub(crate) fn pass_on<I: Core, O: Core<Message = I::Message, Record = I::Record>>(
    inner: Effects<I>,
    outer: &mut Effects<O>,
    timer: impl Fn(I::Timer) -> O::Timer,
    reply: impl FnMut(I::Reply, &mut Effects<O>),
) {
    pass_on_as(inner, outer, &Names { message: identity, record: identity, timer }, reply);
}

/// Adds the effects of an inner core to those of the outer one. Messages that wait for records still do so. Replies go
/// to `reply` at once, so they must not depend on the records.
pub(crate) fn pass_on_as<I: Core, O: Core>(
    inner: Effects<I>,
    outer: &mut Effects<O>,
    names: &Names<impl Fn(I::Message) -> O::Message, impl Fn(I::Record) -> O::Record, impl Fn(I::Timer) -> O::Timer>,
    mut reply: impl FnMut(I::Reply, &mut Effects<O>),
) {
    for (outputs, is_early) in take_outputs(inner, outer, &names.record) {
        for output in outputs {
            match output {
                Output::Send { to, message } if is_early => outer.push_early(to, (names.message)(message)),
                Output::Send { to, message } => outer.push(Output::Send { to, message: (names.message)(message) }),
                Output::Arm { timer, wait } => outer.push(Output::Arm { timer: (names.timer)(timer), wait }),
                Output::Disarm(timer) => outer.push(Output::Disarm((names.timer)(timer))),
                Output::Reply(inner) => reply(inner, outer),
            }
        }
    }
}

/// Adds the records of an inner core to those of the outer one. Returns its outputs in two lists, each with whether they
/// are early. The caller must make the other messages wait for the records.
#[inline]
pub(crate) fn take_outputs<I: Core, O: Core>(
    mut inner: Effects<I>,
    outer: &mut Effects<O>,
    record: impl Fn(I::Record) -> O::Record,
) -> [(Vec<Output<I>>, bool); 2] {
    let early = inner.take_early();
    [(early, true), (inner.release(&mut Records(outer, record)).unwrap_or_default(), false)]
}

/// The records of the outer core, as the log of the inner one.
struct Records<'a, O: Core, F>(&'a mut Effects<O>, F);

impl<R: Clone, O: Core, F: Fn(R) -> O::Record> Log<R> for Records<'_, O, F> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        self.append_owned(&mut records.to_vec())
    }

    fn append_owned(&mut self, records: &mut Vec<R>) -> io::Result<()> {
        records.drain(..).for_each(|record| self.0.push_record(self.1(record)));
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
