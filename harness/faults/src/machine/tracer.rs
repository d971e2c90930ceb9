//! The thread that follows all processes of one start of a node.

mod files;
mod filter;
mod time;

pub(crate) use filter::execute;

use super::{Machine, State};
use crate::lock;
use files::Effect;
use nix::libc;
use proofmark_ptrace::{Event, Registers, Thread, next_event};
use std::collections::{HashMap, VecDeque};
use std::io;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

struct Tracer {
    machine: Machine,
    /// The calls whose returns matter.
    open: HashMap<Thread, Open>,
    /// The thread that is changing names. The others wait for it, so that the order of all changes is known.
    exclusive: Option<Thread>,
    waiting: VecDeque<(Thread, Event)>,
    /// The threads that a slow disk keeps before their calls, each with the end of that.
    delayed: Vec<(Thread, Instant)>,
}

/// The treatment of a system call.
enum Answer {
    Pass,
    /// It is not made, and has this result.
    Return(i64),
    /// It is decided again after this time.
    Delay(Duration),
    /// Its thread stands still until it is killed.
    Hang,
    /// It is made with these arguments, and has this effect when it returns.
    Follow([u64; 6], Option<Effect>),
}

struct Open {
    /// The arguments that the program has given.
    arguments: [u64; 6],
    effect: Option<Effect>,
}

/// Traces a process that waits for that in [`execute`]. The thread ends after the last of its descendants.
pub(crate) fn trace(machine: &Machine, process: i32) -> io::Result<JoinHandle<()>> {
    // Each unsynced file of each node takes a descriptor, and the usual soft limit is only 1,024.
    let mut limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    limit.current = limit.current.map(|current| current.max(limit.maximum.unwrap_or(u64::MAX).min(DESCRIPTORS)));
    rustix::process::setrlimit(rustix::process::Resource::Nofile, limit)?;
    let machine = machine.clone();
    let (seized, is_seized) = mpsc::channel();
    let tracer = thread::Builder::new().spawn(move || {
        lock(&machine.state).has_failed = false;
        _ = seized.send(Thread(process).seize());
        Tracer { machine, open: HashMap::new(), exclusive: None, waiting: VecDeque::new(), delayed: Vec::new() }.run();
    })?;
    let result = is_seized.recv().map_err(io::Error::other)?;
    result.map_err(|error| io::Error::other(format!("ptrace is not allowed: {error}")))?;
    Ok(tracer)
}

impl Tracer {
    fn run(mut self) {
        while let Ok(next) = self.next() {
            let Some((thread, event, may_delay)) = next else {
                thread::sleep(POLL);
                continue;
            };
            // All calls fail for a thread that has been killed meanwhile, and its end is the next event.
            if let Err(error) = self.handle(thread, event, may_delay)
                && thread.registers().is_ok()
            {
                lock(&self.machine.state).note::<()>(Err(error));
                _ = thread.resume();
            }
        }
        lock(&self.machine.state).disk.unmap_all();
    }

    /// Returns the next event, and whether a slow disk may still delay it. Fails if no thread is left.
    fn next(&mut self) -> io::Result<Option<(Thread, Event, bool)>> {
        while let Some(exclusive) = self.exclusive {
            match next_event(true)? {
                Some((thread, event)) if thread == exclusive => return Ok(Some((thread, event, true))),
                other => self.waiting.extend(other),
            }
        }
        if let Some((thread, event)) = self.waiting.pop_front() {
            return Ok(Some((thread, event, true)));
        }
        if let Some(index) = self.delayed.iter().position(|&(_, end)| end <= Instant::now()) {
            return Ok(Some((self.delayed.swap_remove(index).0, Event::Call, false)));
        }
        Ok(next_event(self.delayed.is_empty())?.map(|(thread, event)| (thread, event, true)))
    }

    fn handle(&mut self, thread: Thread, event: Event, may_delay: bool) -> io::Result<()> {
        match event {
            Event::Call => self.begin_call(thread, may_delay),
            Event::Return => self.end_call(thread),
            Event::Signal(signal) => thread.deliver(signal),
            Event::Pause => thread.stay_paused(),
            Event::Other => thread.resume(),
            Event::Exec => {
                // If another thread of the process has made the call, it has replaced this one.
                self.abandon_call(thread);
                if self.machine.parts.clocks {
                    time::hide_vdso(thread)?;
                }
                thread.resume()
            }
            Event::End(signal) => {
                self.abandon_call(thread);
                if signal == Some(libc::SIGSYS) {
                    lock(&self.machine.state).note::<()>(Err(io::Error::other(NOT_NATIVE)));
                }
                Ok(())
            }
        }
    }

    fn begin_call(&mut self, thread: Thread, may_delay: bool) -> io::Result<()> {
        let mut registers = thread.registers()?;
        let answer = match answer(&mut lock(&self.machine.state), thread, &registers, may_delay) {
            // The program has given a wrong descriptor or address, and the kernel will tell it so.
            Err(error) if matches!(error.raw_os_error(), Some(libc::ENOENT | libc::EFAULT)) => Answer::Pass,
            answer => answer?,
        };
        match answer {
            Answer::Pass => thread.resume(),
            Answer::Return(result) => {
                registers.skip(result);
                thread.set_registers(registers)?;
                thread.resume()
            }
            Answer::Delay(time) => {
                self.delayed.push((thread, Instant::now() + time));
                Ok(())
            }
            Answer::Hang => Ok(()),
            Answer::Follow(new_arguments, effect) => {
                let arguments = registers.arguments();
                if new_arguments != arguments {
                    registers.set_arguments(new_arguments);
                    thread.set_registers(registers)?;
                }
                thread.resume_until_return()?;
                self.exclusive = matches!(effect, Some(Effect::Names(_))).then_some(thread);
                self.open.insert(thread, Open { arguments, effect });
                Ok(())
            }
        }
    }

    fn end_call(&mut self, thread: Thread) -> io::Result<()> {
        let mut registers = thread.registers()?;
        self.exclusive = None;
        let Some(Open { arguments, effect }) = self.open.remove(&thread) else { return thread.resume() };
        if arguments != registers.arguments() {
            registers.set_arguments(arguments);
            thread.set_registers(registers)?;
        }
        let mut state = lock(&self.machine.state);
        let hangs = effect.map_or(Ok(false), |effect| state.finish(effect, registers.result() >= 0))?;
        if hangs { Ok(()) } else { thread.resume() }
    }

    /// Ends the call of a thread that is gone. It may have changed a name, and its files may be closed.
    fn abandon_call(&mut self, thread: Thread) {
        let mut state = lock(&self.machine.state);
        self.exclusive.take_if(|exclusive| *exclusive == thread);
        self.delayed.retain(|&(delayed, _)| delayed != thread);
        if let Some(effect) = self.open.remove(&thread).and_then(|open| open.effect) {
            let result = state.finish(effect, false);
            state.note(result);
        }
        state.disk.close(None);
    }
}

fn answer(state: &mut State, thread: Thread, registers: &Registers, may_delay: bool) -> io::Result<Answer> {
    if let Some(answer) = time::answer(state.clock.offsets(), thread, registers)? {
        return Ok(answer);
    }
    files::Call { state, thread, arguments: registers.arguments(), may_delay }.answer(registers.call())
}

/// Reads numbers of 64 bits from a thread's memory.
fn read_words<const COUNT: usize>(thread: Thread, address: u64) -> io::Result<[u64; COUNT]> {
    let mut words = [[0; 8]; COUNT];
    thread.read(address, words.as_flattened_mut())?;
    Ok(words.map(u64::from_ne_bytes))
}

/// Returns the value of the first line that begins with this name, in a file of `/proc`.
fn field<'a>(text: &'a str, name: &str) -> io::Result<&'a str> {
    let value = text.lines().find_map(|line| line.strip_prefix(name));
    value.map(str::trim).ok_or_else(|| io::Error::other(format!("a file of /proc lacks the field `{name}`")))
}

const NOT_NATIVE: &str = "a process was killed by SIGSYS, as is each that is no program for x86-64";
/// The time between two looks for events while a call is delayed.
const POLL: Duration = Duration::from_micros(100);
const DESCRIPTORS: u64 = 1 << 15;
