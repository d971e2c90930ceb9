//! The helper that a traced command starts with, and the seccomp filter that it installs.

use super::{files, proc, time};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule, TargetArch,
};
use std::collections::BTreeMap;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;
use std::{env, io, thread};

/// A system call that the tracer must see, if all its conditions hold.
pub(super) struct Rule {
    pub(super) call: i64,
    pub(super) conditions: Vec<Condition>,
}

/// A condition on the argument with this index.
#[derive(Clone, Copy)]
pub(super) enum Condition {
    /// The bits of its lower half that are in the mask have the value.
    Bits { index: u8, mask: i32, value: i32 },
    /// It does not have this value.
    Not(u8, u64),
}

/// Waits for the tracer, installs the filter, and replaces this process with the command in its arguments, if any.
pub(crate) fn execute() -> io::Result<()> {
    let mut arguments = env::args_os().skip(2);
    let parts = arguments.next().unwrap_or_default().to_string_lossy().into_owned();
    let rules = parts.split(',').flat_map(|part| if part == "disk" { files::rules() } else { time::rules() });
    let filter = compile(rules)?;
    // Without a tracer, each call that the filter reports would fail.
    while proc::status(proc::main_thread()?)?.tracerpid == 0 {
        thread::sleep(Duration::from_millis(1));
    }
    seccompiler::apply_filter(&filter).map_err(|error| io::Error::other(format!("seccomp is not allowed: {error}")))?;
    let Some(program) = arguments.next() else { return Ok(()) };
    let error = Command::new(&program).args(arguments).exec();
    Err(io::Error::other(format!("cannot start `{}`: {error}", program.display())))
}

impl Rule {
    pub(super) fn always(call: i64) -> Self {
        Self { call, conditions: Vec::new() }
    }

    /// Returns the rule for a call whose argument with this index has this value in its lower half.
    pub(super) fn with_value(call: i64, index: u8, value: i32) -> Self {
        Self { call, conditions: vec![Condition::Bits { index, mask: -1, value }] }
    }

    /// Returns the rule for a call that has all these flags in the argument with this index.
    pub(super) fn with_flags(call: i64, index: u8, flags: i32) -> Self {
        Self { call, conditions: vec![Condition::Bits { index, mask: flags, value: flags }] }
    }
}

pub(super) fn compile(rules: impl Iterator<Item = Rule>) -> io::Result<BpfProgram> {
    try_compile(rules).map_err(io::Error::other)
}

fn try_compile(rules: impl Iterator<Item = Rule>) -> Result<BpfProgram, seccompiler::BackendError> {
    let convert = |condition| match condition {
        Condition::Bits { index, mask, value } => {
            let operator = SeccompCmpOp::MaskedEq(mask.cast_unsigned().into());
            SeccompCondition::new(index, SeccompCmpArgLen::Dword, operator, value.cast_unsigned().into())
        }
        Condition::Not(index, value) => SeccompCondition::new(index, SeccompCmpArgLen::Qword, SeccompCmpOp::Ne, value),
    };
    // A call with an empty list always matches.
    let mut lists = BTreeMap::<_, Vec<_>>::new();
    for Rule { call, conditions } in rules {
        let list = lists.entry(call).or_default();
        if !conditions.is_empty() {
            list.push(SeccompRule::new(conditions.into_iter().map(convert).collect::<Result<_, _>>()?)?);
        }
    }
    SeccompFilter::new(lists, SeccompAction::Allow, SeccompAction::Trace(0), TargetArch::x86_64)?.try_into()
}
