//! The thread that follows all processes of one start of a node.

mod descriptors;
mod files;
mod filter;
mod proc;
mod time;
mod timers;
mod vdso;

pub(crate) use filter::execute;
pub(super) use timers::move_timers;

use super::{Machine, State};
use descriptors::{Descriptors, Step};
use files::Effect;
use nix::libc;
use proofmark_base::lock;
use proofmark_ptrace::{Event, Registers, Thread, next_event};
use std::collections::{HashMap, VecDeque};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{fs, io};

struct Tracer {
    machine: Machine,
    /// The process of each thread.
    processes: HashMap<Thread, i32>,
    descriptors: Descriptors,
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
    /// The call is made with these arguments, and has this effect when it returns.
    Follow([u64; 6], Option<Effect>),
    /// The call is made with these arguments, and its result depends on the wall clock.
    Time([u64; 6], time::Pending),
}

enum Open {
    /// A call of the program, with the arguments that it has given.
    Theirs([u64; 6], Option<Effect>),
    /// The same for a call that depends on the wall clock.
    Time([u64; 6], time::Pending),
    Ours(Step),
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
        let tracer = Tracer {
            machine,
            processes: HashMap::from([(Thread(process), process)]),
            descriptors: Descriptors::default(),
            open: HashMap::new(),
            exclusive: None,
            waiting: VecDeque::new(),
            delayed: Vec::new(),
        };
        tracer.run();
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
        let mut state = lock(&self.machine.state);
        let result = state.disk.unmap_all();
        state.note(result);
        if state.has_failed {
            state.remarks.ends_after_failure.push(Instant::now());
        }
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
        if !self.processes.contains_key(&thread) && !matches!(event, Event::End(_)) {
            self.add(thread)?;
        }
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
                    let reader = vdso::replace(thread.0)?;
                    lock(&self.machine.state).clock.set_reader(thread.0, reader)?;
                }
                thread.resume()
            }
            Event::End(signal) => {
                self.abandon_call(thread);
                self.processes.remove(&thread);
                self.descriptors.forget(thread);
                lock(&self.machine.state).clock.remove_reader(thread.0);
                if signal == Some(libc::SIGSYS) {
                    lock(&self.machine.state).note::<()>(Err(io::Error::other(NOT_NATIVE)));
                }
                Ok(())
            }
        }
    }

    /// Takes a new thread, which has not run yet.
    fn add(&mut self, thread: Thread) -> io::Result<()> {
        let process = proc::status(thread)?.tgid;
        self.processes.insert(thread, process);
        if self.machine.parts.clocks && process == thread.0 {
            let reader = vdso::find(process)?;
            lock(&self.machine.state).clock.set_reader(process, reader)?;
        }
        Ok(())
    }

    fn begin_call(&mut self, thread: Thread, may_delay: bool) -> io::Result<()> {
        let mut registers = thread.registers()?;
        if let Some(step) = Step::begin(&mut registers) {
            self.open.insert(thread, Open::Ours(step));
            thread.set_registers(registers)?;
            return thread.resume_until_return();
        }
        let answer = match answer(&mut lock(&self.machine.state), thread, &registers, may_delay) {
            // The program has given a wrong descriptor or address, and the kernel will tell it so.
            Err(error) if matches!(error.raw_os_error(), Some(libc::ENOENT | libc::EFAULT)) => Answer::Pass,
            answer => answer?,
        };
        match answer {
            Answer::Pass if files::returns_descriptor(registers.call()) => {
                self.open.insert(thread, Open::Theirs(registers.arguments(), None));
                thread.resume_until_return()
            }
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
            Answer::Time(new_arguments, pending) => {
                self.open.insert(thread, Open::Time(registers.arguments(), pending));
                registers.set_arguments(new_arguments);
                thread.set_registers(registers)?;
                thread.resume_until_return()
            }
            Answer::Follow(new_arguments, effect) => {
                let arguments = registers.arguments();
                if new_arguments != arguments {
                    registers.set_arguments(new_arguments);
                    thread.set_registers(registers)?;
                }
                thread.resume_until_return()?;
                self.exclusive = matches!(effect, Some(Effect::Names(_))).then_some(thread);
                self.open.insert(thread, Open::Theirs(arguments, effect));
                Ok(())
            }
        }
    }

    fn end_call(&mut self, thread: Thread) -> io::Result<()> {
        let mut registers = thread.registers()?;
        self.exclusive = None;
        let process = self.processes[&thread];
        let (arguments, effect) = match self.open.remove(&thread) {
            Some(Open::Theirs(arguments, effect)) => (arguments, effect),
            Some(Open::Time(arguments, pending)) => {
                registers.set_arguments(arguments);
                let offsets = lock(&self.machine.state).clock.offsets();
                let mut result = time::finish(pending, offsets, thread, &mut registers);
                if let Some(timer) = time::cancellable_timer(&registers) {
                    result = result.and(self.descriptors.watch_timer(thread, process, timer, &mut registers));
                }
                thread.set_registers(registers)?;
                return result.and_then(|()| thread.resume());
            }
            Some(Open::Ours(step)) => {
                let result = self.descriptors.end(thread, process, step, &mut registers);
                thread.set_registers(registers)?;
                return result.and_then(|()| thread.resume());
            }
            None => return thread.resume(),
        };
        let (result, before) = (registers.result(), registers.arguments());
        registers.set_arguments(arguments);
        let is_file = || fs::metadata(format!("/proc/{}/fd/{result}", thread.0)).is_ok_and(|it| it.is_file());
        let needs_filter = files::returns_descriptor(registers.call()) && is_file();
        let watched = if needs_filter { self.descriptors.watch(thread, process, &mut registers) } else { Ok(()) };
        if registers.arguments() != before {
            thread.set_registers(registers)?;
        }
        let mut state = lock(&self.machine.state);
        let hangs = effect.map_or(Ok(false), |effect| state.finish(effect, result >= 0))?;
        if hangs { Ok(()) } else { watched.and_then(|()| thread.resume()) }
    }

    /// Ends the call of a thread that is gone. It may have changed a name, and its files may be closed.
    fn abandon_call(&mut self, thread: Thread) {
        let mut state = lock(&self.machine.state);
        self.exclusive.take_if(|exclusive| *exclusive == thread);
        self.delayed.retain(|&(delayed, _)| delayed != thread);
        if let Some(Open::Theirs(_, Some(effect))) = self.open.remove(&thread) {
            let result = state.finish(effect, false);
            state.note(result);
        }
        let result = state.disk.close_all();
        state.note(result);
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

const NOT_NATIVE: &str = "a process was killed by SIGSYS, as happens to any program that is not for x86-64";
/// The time between two looks for events while a call is delayed.
const POLL: Duration = Duration::from_micros(100);
const DESCRIPTORS: u64 = 1 << 15;
