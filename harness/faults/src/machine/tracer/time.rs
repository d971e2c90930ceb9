//! The system calls that wait until some time, and those that read it without the [vDSO](super::vdso).
//!
//! A wait for a length of time needs no change. A deadline is moved back by the offset of its clock, since the kernel
//! compares it with the real one.
//!
//! The wall clock may jump while a thread waits for it, and the kernel would not know. So such a wait is made in short
//! slices, until the node's clock has reached the deadline. [Timers](super::timers) are set again instead.

use super::filter::{Condition, Rule};
use super::{Answer, descriptors, proc, read_words, timers};
use crate::machine::clock::Offsets;
use nix::libc;
use nix::time::{ClockId, clock_gettime};
use proofmark_ptrace::clock::{MARK, MONOTONIC_CLOCKS, WALL_CLOCKS};
use proofmark_ptrace::{Registers, Thread};
use std::io;

/// A call whose return needs [`finish`].
#[derive(Clone, Copy)]
pub(super) enum Pending {
    /// A slice of a wait until this time of a wall clock, in nanoseconds.
    Wait {
        clock: i32,
        deadline: i64,
    },
    /// The setting of a timer of a wall clock that has this offset.
    SetTimer {
        offset: i64,
    },
    ReadTimer,
}

pub(super) fn rules() -> Vec<Rule> {
    let mut rules = Vec::from([libc::SYS_gettimeofday, libc::SYS_time].map(Rule::always));
    rules
        .push(Rule { call: libc::SYS_clock_gettime, conditions: vec![Condition::Not(2, MARK.cast_unsigned().into())] });
    let timers = [libc::SYS_clock_nanosleep, libc::SYS_timerfd_settime, libc::SYS_timer_settime];
    rules.extend(timers.map(|call| Rule::with_flags(call, 1, libc::TIMER_ABSTIME)));
    rules.extend([libc::SYS_futex_waitv, libc::SYS_mq_timedsend, libc::SYS_mq_timedreceive].map(Rule::always));
    for value in [libc::FUTEX_WAIT_BITSET, libc::FUTEX_WAIT_REQUEUE_PI, libc::FUTEX_LOCK_PI, libc::FUTEX_LOCK_PI2] {
        let conditions = vec![Condition::Bits { index: 1, mask: libc::FUTEX_CMD_MASK, value }, Condition::Not(3, 0)];
        rules.push(Rule { call: libc::SYS_futex, conditions });
    }
    rules.push(descriptors::rule());
    rules
}

/// Returns `None` if the call does not concern the time.
pub(super) fn answer(offsets: Offsets, thread: Thread, registers: &Registers) -> io::Result<Option<Answer>> {
    let arguments = registers.arguments();
    let [first, second, ..] = arguments;
    let wait = |index, clock| begin_wait(offsets, thread, registers, index, clock);
    let set_timer = |clock| set_timer(offsets, thread, registers, clock);
    let now = |clock| now(offsets, clock);
    let answer = match registers.call() {
        libc::SYS_clock_gettime if offset_of(offsets, first as i32) == 0 => Answer::Pass,
        libc::SYS_clock_gettime => {
            write_words(thread, second, &split(now(first as i32)?))?;
            Answer::Return(0)
        }
        libc::SYS_gettimeofday if first == 0 => Answer::Pass,
        libc::SYS_gettimeofday => {
            let [seconds, nanoseconds] = split(now(libc::CLOCK_REALTIME)?);
            write_words(thread, first, &[seconds, nanoseconds / 1_000])?;
            Answer::Return(0)
        }
        libc::SYS_time => {
            let [seconds, _] = split(now(libc::CLOCK_REALTIME)?);
            (first != 0).then(|| write_words(thread, first, &[seconds])).transpose()?;
            Answer::Return(seconds.cast_signed())
        }
        libc::SYS_futex => {
            let operation = second as i32;
            let is_wall =
                operation & libc::FUTEX_CLOCK_REALTIME != 0 || operation & libc::FUTEX_CMD_MASK == libc::FUTEX_LOCK_PI;
            wait(3, if is_wall { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC })?
        }
        libc::SYS_futex_waitv => wait(3, arguments[4] as i32)?,
        libc::SYS_mq_timedsend | libc::SYS_mq_timedreceive => wait(4, libc::CLOCK_REALTIME)?,
        libc::SYS_clock_nanosleep => wait(2, first as i32)?,
        libc::SYS_timerfd_settime => {
            let text = proc::read(thread, &format!("fdinfo/{}", first as i32))?;
            clock_in(&text, "clockid:").map_or(Ok(Answer::Pass), set_timer)?
        }
        libc::SYS_timer_settime => {
            let text = proc::read(thread, "timers")?;
            let timer = format!("\n{text}").split_once(&format!("\nID: {}\n", first as i32)).map(|it| it.1.to_owned());
            let clock = timer.and_then(|timer| clock_in(&timer, "ClockID:"));
            clock.map_or(Ok(Answer::Pass), set_timer)?
        }
        libc::SYS_read if timers::is_timer(thread, first as i32) => Answer::Time(arguments, Pending::ReadTimer),
        libc::SYS_read => Answer::Pass,
        _ => return Ok(None),
    };
    Ok(Some(answer))
}

/// Takes a thread that returns from a call with its own arguments, and changes the result or has it repeat the call.
pub(super) fn finish(pending: Pending, offsets: Offsets, thread: Thread, registers: &mut Registers) -> io::Result<()> {
    let call = registers.call();
    let arguments = registers.arguments();
    let result = registers.result();
    match pending {
        // After a pause or an ignored signal, the kernel would resume only the slice, and the tracer would miss its
        // end.
        Pending::Wait { .. } if result == -ERESTART_RESTARTBLOCK => registers.set_result(-ERESTARTNOHAND),
        Pending::Wait { clock, deadline } => {
            let timed_out = if call == libc::SYS_clock_nanosleep { 0 } else { -i64::from(libc::ETIMEDOUT) };
            if result == timed_out && now(offsets, clock)? < deadline {
                registers.call_next(call, arguments);
            }
        }
        // A jump during the call may have missed the timer.
        Pending::SetTimer { offset } if result == 0 && (offsets.wall - offset).abs() > SLICE => {
            registers.call_next(call, arguments);
        }
        Pending::ReadTimer if result > 0 && read_words::<1>(thread, arguments[1])?[0] >= timers::CANCELLED => {
            registers.set_result(-i64::from(libc::ECANCELED));
        }
        Pending::SetTimer { .. } | Pending::ReadTimer => {}
    }
    Ok(())
}

/// Returns the descriptor of a timer that a returning call has set, if a jump of the clock is to cancel it.
pub(super) fn cancellable_timer(registers: &Registers) -> Option<i32> {
    let [descriptor, flags, ..] = registers.arguments();
    let has_set = registers.call() == libc::SYS_timerfd_settime && registers.result() == 0;
    (has_set && flags as i32 & libc::TFD_TIMER_CANCEL_ON_SET != 0).then_some(descriptor as i32)
}

/// Answers a call whose argument with this index points to its deadline.
fn begin_wait(offsets: Offsets, thread: Thread, registers: &Registers, index: usize, clock: i32) -> io::Result<Answer> {
    let address = registers.arguments()[index];
    let offset = offset_of(offsets, clock);
    if address == 0 || offset == 0 && !is_wall(clock) {
        return Ok(Answer::Pass);
    }
    let Some(deadline) = parse_deadline(read_words(thread, address)?) else { return Ok(Answer::Pass) };

    let until = |end| with_copy(thread, registers, index, &real_time(end, offset));
    if is_wall(clock) {
        let end_of_slice = deadline.min(now(offsets, clock)? + SLICE);
        Ok(Answer::Time(until(end_of_slice)?, Pending::Wait { clock, deadline }))
    } else {
        Ok(Answer::Follow(until(deadline)?, None))
    }
}

/// Answers a call whose third argument points to the interval and the deadline of a timer.
fn set_timer(offsets: Offsets, thread: Thread, registers: &Registers, clock: i32) -> io::Result<Answer> {
    let mut arguments = registers.arguments();
    let offset = offset_of(offsets, clock);
    if offset == 0 && !is_wall(clock) {
        return Ok(Answer::Pass);
    }

    let [interval @ .., seconds, nanoseconds] = read_words::<4>(thread, arguments[2])?;
    if let Some(deadline) = parse_deadline([seconds, nanoseconds]) {
        arguments = with_copy(thread, registers, 2, &[interval, real_time(deadline, offset)].concat())?;
    }
    Ok(if is_wall(clock) {
        Answer::Time(arguments, Pending::SetTimer { offset })
    } else {
        Answer::Follow(arguments, None)
    })
}

/// Returns a deadline in nanoseconds. Returns `None` if it is invalid, too large to ever come, or 0, which stops a
/// timer.
fn parse_deadline(words: [u64; 2]) -> Option<i64> {
    let [seconds, nanoseconds] = words.map(u64::cast_signed);
    let deadline = seconds.checked_mul(SECOND)?.checked_add(nanoseconds)?;
    (deadline > 0 && (0..SECOND).contains(&nanoseconds)).then_some(deadline)
}

fn real_time(deadline: i64, offset: i64) -> [u64; 2] {
    split(deadline.saturating_sub(offset).max(1))
}

/// Puts words on a thread's stack, and returns its arguments with one pointing there. The words to which it pointed
/// before may be constant, or shared with other threads.
fn with_copy(thread: Thread, registers: &Registers, index: usize, words: &[u64]) -> io::Result<[u64; 6]> {
    let mut arguments = registers.arguments();
    arguments[index] = (registers.stack() - RED_ZONE - 32) & !15;
    write_words(thread, arguments[index], words)?;
    Ok(arguments)
}

/// Returns the time of one of the node's clocks, in nanoseconds.
fn now(offsets: Offsets, clock: i32) -> io::Result<i64> {
    Ok(nanoseconds(clock_gettime(ClockId::from_raw(clock))?) + offset_of(offsets, clock))
}

fn is_wall(clock: i32) -> bool {
    1_u32.unbounded_shl(clock.cast_unsigned()) & WALL_CLOCKS != 0
}

/// Returns the offset of a clock. Those that count processor time have none.
fn offset_of(offsets: Offsets, clock: i32) -> i64 {
    match 1_u32.unbounded_shl(clock.cast_unsigned()) {
        bit if bit & WALL_CLOCKS != 0 => offsets.wall,
        bit if bit & MONOTONIC_CLOCKS != 0 => offsets.monotonic,
        _ => 0,
    }
}

fn clock_in(text: &str, name: &str) -> Option<i32> {
    proc::field(text, name).ok()?.parse().ok()
}

fn nanoseconds(time: nix::sys::time::TimeSpec) -> i64 {
    time.tv_sec() * SECOND + time.tv_nsec()
}

/// Returns the seconds and the nanoseconds of a time.
fn split(nanoseconds: i64) -> [u64; 2] {
    [nanoseconds / SECOND, nanoseconds % SECOND].map(i64::cast_unsigned)
}

fn write_words(thread: Thread, address: u64, words: &[u64]) -> io::Result<()> {
    thread.write(address, &words.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<_>>())
}

pub(super) const SECOND: i64 = 1_000_000_000;
/// The longest time for which a waiting thread overlooks a jump.
const SLICE: i64 = SECOND / 20;
/// The kernel's results for an interrupted call. Both become `EINTR` if a signal handler runs. Otherwise the first
/// makes the call again, and the second continues it.
const ERESTARTNOHAND: i64 = 514;
const ERESTART_RESTARTBLOCK: i64 = 516;
/// The bytes below the stack pointer that a function may use.
const RED_ZONE: u64 = 128;
