//! The system calls that wait until some time, and those that read it without the [vDSO](super::vdso).
//!
//! A wait for a length of time needs no change. A deadline is moved back by the offset of its clock, since the kernel
//! compares it with the real one.

use super::filter::{Condition, Rule};
use super::{Answer, proc, read_words};
use crate::machine::clock::Offsets;
use nix::libc;
use nix::time::{ClockId, clock_gettime};
use proofmark_ptrace::clock::{MARK, MONOTONIC_CLOCKS, WALL_CLOCKS};
use proofmark_ptrace::{Registers, Thread};
use std::io;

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
    rules
}

/// Returns `None` if the call does not concern the time.
pub(super) fn answer(offsets: Offsets, thread: Thread, registers: &Registers) -> io::Result<Option<Answer>> {
    let arguments = registers.arguments();
    let [first, second, ..] = arguments;
    let deadline =
        |index, clock, position| move_deadline(thread, registers, index, offset_of(offsets, clock), position);
    let now =
        |clock| Ok::<_, io::Error>(nanoseconds(clock_gettime(ClockId::from_raw(clock))?) + offset_of(offsets, clock));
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
            deadline(3, if is_wall { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC }, 0)?
        }
        libc::SYS_futex_waitv => deadline(3, arguments[4] as i32, 0)?,
        libc::SYS_mq_timedsend | libc::SYS_mq_timedreceive => deadline(4, libc::CLOCK_REALTIME, 0)?,
        libc::SYS_clock_nanosleep => deadline(2, first as i32, 0)?,
        libc::SYS_timerfd_settime => {
            let text = proc::read(thread, &format!("fdinfo/{}", first as i32))?;
            clock_in(&text, "clockid:").map_or(Ok(Answer::Pass), |clock| deadline(2, clock, 2))?
        }
        libc::SYS_timer_settime => {
            let text = proc::read(thread, "timers")?;
            let timer = format!("\n{text}").split_once(&format!("\nID: {}\n", first as i32)).map(|it| it.1.to_owned());
            let clock = timer.and_then(|timer| clock_in(&timer, "ClockID:"));
            clock.map_or(Ok(Answer::Pass), |clock| deadline(2, clock, 2))?
        }
        _ => return Ok(None),
    };
    Ok(Some(answer))
}

/// Gives a call a copy of its deadline that lies earlier by an offset. The argument with this index points to words,
/// of which the deadline is the two from `position` on. The original may be constant, or shared with other threads.
fn move_deadline(
    thread: Thread,
    registers: &Registers,
    index: usize,
    offset: i64,
    position: usize,
) -> io::Result<Answer> {
    let mut arguments = registers.arguments();
    if offset == 0 || arguments[index] == 0 {
        return Ok(Answer::Pass);
    }
    let before: Vec<_> = if position == 0 { Vec::new() } else { read_words::<2>(thread, arguments[index])?.into() };
    let [seconds, nanoseconds] = read_words(thread, arguments[index] + 8 * position as u64)?.map(u64::cast_signed);
    let real = seconds.checked_mul(SECOND).and_then(|it| it.checked_add(nanoseconds)?.checked_sub(offset));
    // The time 0 stops a timer, and one that is too large to count never comes.
    let Some(real) = real.filter(|_| (seconds, nanoseconds) != (0, 0) && (0..SECOND).contains(&nanoseconds)) else {
        return Ok(Answer::Pass);
    };
    arguments[index] = (registers.stack() - RED_ZONE - 32) & !15;
    write_words(thread, arguments[index], &[&before[..], &split(real.max(1))].concat())?;
    Ok(Answer::Follow(arguments, None))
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

const SECOND: i64 = 1_000_000_000;
/// The bytes below the stack pointer that a function may use.
const RED_ZONE: u64 = 128;
