//! Effects of a core that runs inside another core.

use proofmark_core::{Core, Effects, Log, Output};
use std::io;

/// Adds the effects of an inner core to those of the outer one. Messages that wait for records still do so. Replies go
/// to `reply` at once, so they must not depend on the records.
pub(crate) fn pass_on<I: Core, O: Core<Message = I::Message, Record = I::Record>>(
    mut inner: Effects<I>,
    outer: &mut Effects<O>,
    name: impl Fn(I::Timer) -> O::Timer,
    mut reply: impl FnMut(I::Reply, &mut Effects<O>),
) {
    let early = inner.take_early();
    let late = inner.release(&mut Records(outer)).unwrap_or_default();
    for (outputs, is_early) in [(early, true), (late, false)] {
        for output in outputs {
            match output {
                Output::Send { to, message } if is_early => outer.push_early(to, message),
                Output::Send { to, message } => outer.push(Output::Send { to, message }),
                Output::Arm { timer, wait } => outer.push(Output::Arm { timer: name(timer), wait }),
                Output::Disarm(timer) => outer.push(Output::Disarm(name(timer))),
                Output::Reply(inner) => reply(inner, outer),
            }
        }
    }
}

/// The records of the outer core, as the log of the inner one.
struct Records<'a, O: Core>(&'a mut Effects<O>);

impl<O: Core> Log<O::Record> for Records<'_, O> {
    fn append(&mut self, records: &[O::Record]) -> io::Result<()> {
        records.iter().cloned().for_each(|record| self.0.push_record(record));
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
