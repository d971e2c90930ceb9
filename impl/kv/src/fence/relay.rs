//! Passes signals on to the command of `fence`, unless it has got them already.
//!
//! Ctrl-C and `lock` signal the whole process group, and many programs take a second signal as the order to skip their
//! cleanup. A signal does not say whether it was sent to a group. So an idle shell in the group serves as a witness: it
//! dies of the signals that the group gets.

use crate::signals::{self, SIGNALLED, waiting_shell};
use nix::sys::signal::Signal;
use nix::unistd::{Pid, getpgid, getpgrp};
use std::collections::BTreeSet;
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Stdio};

pub(super) struct Relay {
    command: i32,
    /// Without a witness, every signal is passed on.
    witness: Option<Child>,
    /// The signals that witnesses have died of, and that this process has yet to handle.
    sent_to_group: BTreeSet<i32>,
}

impl Relay {
    /// Returns the relay for a command that has started, and so gets every signal that a witness gets.
    pub(super) fn new(command: i32) -> Self {
        Self { command, witness: start_witness(), sent_to_group: BTreeSet::new() }
    }

    pub(super) fn pass_on(&mut self, signal: i32) {
        let previous = std::mem::replace(&mut self.witness, start_witness());
        self.sent_to_group.extend(previous.and_then(end_witness));
        let is_in_group = getpgid(Some(Pid::from_raw(self.command))) == Ok(getpgrp());
        if !(self.sent_to_group.remove(&signal) && is_in_group) {
            signals::send(self.command, signal);
        }
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.witness.take().and_then(end_witness);
    }
}

fn start_witness() -> Option<Child> {
    waiting_shell(WITNESS).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok()
}

/// Ends a witness by closing its input, and returns the signal that has reached it before.
fn end_witness(mut witness: Child) -> Option<i32> {
    signals::send(witness.id().cast_signed(), Signal::SIGCONT as i32);
    let status = witness.wait().ok()?;
    status.signal().or(status.code().filter(|code| *code > SIGNALLED).map(|code| code - SIGNALLED))
}

/// Without the trap, bash would ignore `SIGQUIT`.
const WITNESS: &str = "ulimit -c 0; trap 'exit 131' QUIT; read -r end; exit 0";
