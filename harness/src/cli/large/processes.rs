//! Connects the processes of `--processes` and `--hosts`.

use super::Large;
use crate::cli::args::Scale;
use crate::cli::output::note;
use crate::cli::{Failure, interrupt};
use crate::network::local::{self, Children, Invitation};
use crate::network::{Admission, Dataflow, Hosts, Secret};
use proofmark_check::Options;
use proofmark_check::large::Plan;
use std::any::Any;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

/// Starts or meets the other processes.
pub(super) fn connect(plan: Plan, scale: &Scale, options: &Options) -> Result<Large, Failure> {
    let (dataflow, children) = match scale.hosts.as_ref().zip(scale.rank) {
        Some((file, rank)) => (meet_hosts(file, rank, &admission(scale)?)?, None),
        None => meet_local(scale.local_processes()).map_err(Failure::Lost)?,
    };
    let (started, timeout) = (Instant::now(), options.timeout);
    let must_end = move || interrupt::by_user() || timeout.is_some_and(|timeout| started.elapsed() >= timeout);
    Ok(Large {
        plan,
        network: Box::new(dataflow.giving_up_when(must_end)),
        is_child: Invitation::of_this_process().is_some(),
        _children: children.map(|children| Box::new(children) as Box<dyn Any>),
    })
}

/// Starts the other processes of this machine with the same command line, or joins the one that has started this one.
fn meet_local(processes: usize) -> Result<(Dataflow, Option<Children>), String> {
    if let Some(invitation) = Invitation::of_this_process() {
        return Ok((invitation.accept()?, None));
    }
    let mut command = Command::new(std::env::current_exe().map_err(|error| format!("--processes: {error}"))?);
    command.args(std::env::args_os().skip(1));
    local::start(processes, command).map(|(dataflow, children)| (dataflow, Some(children)))
}

fn admission(scale: &Scale) -> Result<Admission, Failure> {
    match &scale.secret_file {
        Some(file) => Secret::parse(&proofmark_input::read(file)?)
            .map(Admission::Secret)
            .map_err(|error| Failure::Usage(format!("--secret-file {}: {error}", file.display()))),
        None if scale.insecure => Ok(Admission::Insecure),
        None => Ok(Admission::Loopback),
    }
}

fn meet_hosts(file: &Path, rank: usize, admission: &Admission) -> Result<Dataflow, Failure> {
    let refuse = |error| Failure::Usage(format!("--hosts {}: {error}", file.display()));
    let hosts = Hosts::parse(&proofmark_input::read(file)?).map_err(refuse)?;
    let (started, mut is_told) = (Instant::now(), false);
    let mut go_on = || {
        if started.elapsed().as_secs() >= 3 && !std::mem::replace(&mut is_told, true) {
            note(format_args!("waiting up to a minute for all of {}", hosts.addresses().join(", ")));
        }
        if interrupt::by_user() { Err("interrupted".to_owned()) } else { Ok(()) }
    };
    hosts.connect(rank, admission, &mut go_on).map_err(refuse)
}
