//! Makes a process stop at the writes to its files, but not at those to its sockets.
//!
//! A seccomp filter sees only the number of a descriptor. So when a process opens a file for writing, and that number
//! is new, we have it install a further filter before the call returns. Its children inherit both. The thread makes two
//! calls for that: one that maps a page for the filter, and one that installs it.
//!
//! A signal handler can run before each of them. So each begins as a marked call that stops the thread by itself, and
//! that carries its state in its arguments.

use super::files;
use super::filter::{self, Condition, Rule};
use nix::libc;
use proofmark_ptrace::{Registers, Thread};
use std::collections::{BTreeSet, HashMap};
use std::io;

#[derive(Default)]
pub(super) struct Descriptors {
    /// The numbers at which each process is known to stop.
    watched: HashMap<i32, BTreeSet<i32>>,
    /// The registers with which each thread would have returned. A signal handler can add further ones.
    interrupted: HashMap<Thread, Vec<Registers>>,
}

/// A call that we have a thread make.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Map { descriptor: i32 },
    Install { descriptor: i32 },
}

pub(super) fn rule() -> Rule {
    Rule { call: libc::SYS_seccomp, conditions: vec![Condition::Bits { index: 3, mask: -1, value: MARK }] }
}

impl Descriptors {
    /// Takes a thread that returns with a new descriptor of a file, and changes its registers if that needs a filter.
    pub(super) fn watch(&mut self, thread: Thread, process: i32, registers: &mut Registers) {
        let watched = self.watched.entry(process).or_default();
        let descriptor = if watched.len() < MOST_FILTERS { registers.result() as i32 } else { ALL };
        if !watched.contains(&descriptor) {
            self.interrupted.entry(thread).or_default().push(*registers);
            registers.call_next(libc::SYS_seccomp, marked(0, descriptor));
        }
    }

    /// Returns the step if a call is a marked one, and gives it the registers of that step.
    pub(super) fn begin(registers: &mut Registers) -> Option<Step> {
        let [_, _, address, mark, descriptor, _] = registers.arguments();
        let descriptor = descriptor as i32;
        if (registers.call(), mark as i32) != (libc::SYS_seccomp, MARK) {
            return None;
        }
        if address != 0 {
            return Some(Step::Install { descriptor });
        }
        let arguments = [0, PAGE, libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS, -1, 0];
        registers.replace_call(libc::SYS_mmap, arguments.map(|argument| i64::from(argument).cast_unsigned()));
        Some(Step::Map { descriptor })
    }

    /// Takes a thread that returns from a step, and sets the registers with which it goes on, also after an error.
    pub(super) fn end(
        &mut self,
        thread: Thread,
        process: i32,
        step: Step,
        registers: &mut Registers,
    ) -> io::Result<()> {
        let result = registers.result();
        if let (Step::Map { descriptor }, Ok(address)) = (step, u64::try_from(result)) {
            registers.call_next(libc::SYS_seccomp, marked(address, descriptor));
            return thread.write(address, &filter_at(address, descriptor)?);
        }
        *registers = self.interrupted.get_mut(&thread).and_then(Vec::pop).unwrap_or(*registers);
        match step {
            Step::Install { descriptor } if result == 0 => {
                self.watched.entry(process).or_default().insert(descriptor);
                Ok(())
            }
            _ => Err(io::Error::other(format!("a process cannot install a further seccomp filter (result {result})"))),
        }
    }

    /// Forgets a thread that has ended. The first thread of a process ends last.
    pub(super) fn forget(&mut self, thread: Thread) {
        self.interrupted.remove(&thread);
        self.watched.remove(&thread.0);
    }
}

fn marked(address: u64, descriptor: i32) -> [u64; 6] {
    let [mark, descriptor] = [MARK, descriptor].map(|number| number.cast_unsigned().into());
    [libc::SECCOMP_SET_MODE_FILTER.into(), libc::SECCOMP_FILTER_FLAG_TSYNC, address, mark, descriptor, 0]
}

/// Returns the bytes of a `sock_fprog` at an address, followed by its instructions.
fn filter_at(address: u64, descriptor: i32) -> io::Result<Vec<u8>> {
    let rule = |(call, index)| match descriptor {
        ALL => Rule::always(call),
        value => Rule { call, conditions: vec![Condition::Bits { index, mask: -1, value }] },
    };
    let program = filter::compile(files::WITH_DESCRIPTOR.into_iter().map(rule))?;
    let mut bytes = [(program.len() as u64).to_le_bytes(), (address + 16).to_le_bytes()].concat();
    for instruction in program {
        bytes.extend(instruction.code.to_le_bytes());
        bytes.extend([instruction.jt, instruction.jf]);
        bytes.extend(instruction.k.to_le_bytes());
    }
    Ok(bytes)
}

const MARK: i32 = 0x6d61_726b;
const PAGE: i32 = 4096;
/// Stands for all descriptors.
const ALL: i32 = -1;
/// Linux limits the total length of the filters of a process and its ancestors, and each slows its calls down.
const MOST_FILTERS: usize = 48;
