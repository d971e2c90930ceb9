//! `check` with a disk, with checkpoints or on several processes.

#[cfg(feature = "distributed")]
mod processes;

use super::args::Scale;
use super::human::Extra;
use super::output::note;
use super::session::Session;
use super::watch::Watcher;
use super::{CommandResult, Failure, exit};
use crate::report::format::{bytes, plural};
#[cfg(feature = "distributed")]
use processes::connect as connect_processes;
use proofmark_check::large::{self, Alone, Disk, Network, Part, Plan, Searched};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Compared, Cut, Options, Watch};
use proofmark_registry::Case;
use std::any::Any;

/// The plan and the processes of large searches.
pub(super) struct Large {
    plan: Plan,
    network: Box<dyn Network>,
    /// Whether process 0 has started this process.
    is_child: bool,
    /// The child processes. Dropping kills them, which happens last, after they were asked to end.
    _children: Option<Box<dyn Any>>,
}

impl Large {
    /// Starts or meets the other processes, if there are any.
    pub(super) fn connect(scale: &Scale, options: &Options) -> Result<Self, Failure> {
        let mut plan = Plan::default();
        plan.disk = disk(scale)?;
        #[cfg(unix)]
        if plan.disk != Disk::Unused {
            super::tuning::prepare(options);
        }
        plan.checkpoint_every = scale.checkpoint_every.unwrap_or(plan.checkpoint_every);
        if scale.hosts.is_none() && scale.local_processes() == 1 {
            return Ok(Self { plan, network: Box::new(Alone), is_child: false, _children: None });
        }
        connect_processes(plan, scale, options)
    }

    /// Returns whether another process has the result.
    pub(super) fn is_worker(&self) -> bool {
        self.network.rank() > 0
    }

    /// Takes part in the search of process 0.
    pub(super) fn serve(&mut self, session: &Session<'_>, case: &Case, options: &Options) -> CommandResult {
        let served = self.search(case, options, &Watcher::new(String::new(), true, Some(&[])));
        match served {
            // Process 0 speaks for the processes that it has started.
            _ if self.is_child => {}
            Ok(Part::Worker(Some(failure))) => return Err(Failure::Lost(failure.to_string())),
            Err(refused) => return Err(Failure::Usage(refused)),
            Ok(_) if session.global.quiet => {}
            Ok(_) => note(format_args!("process {} has ended; process 0 has the result", self.network.rank())),
        }
        Ok(exit::OK)
    }

    /// Searches as process 0.
    pub(super) fn check(
        &mut self,
        case: &Case,
        options: &Options,
        watch: &dyn Watch,
    ) -> Result<(Judgement, Extra), String> {
        let Part::Coordinator(searched) = self.search(case, options, watch)? else {
            return Err("only process 0 has the result".to_owned());
        };
        let mut extra = Extra::with_json("resources", &searched.resources);
        extra.remarks = self.remarks(&searched);
        if let Some(large::Failure::Network(error)) = &searched.failure {
            let advice = match self.plan.disk.checkpoints() {
                Some(_) => "continue with --resume",
                None => "with --checkpoint, a search can continue after that",
            };
            extra.lost = Some(format!("{error}; {advice}"));
        }
        let mut judgement = case.judge(options, searched.outcome);
        if let Some(failure) = searched.failure {
            judgement.cut = Some(failure.to_string());
            judgement.ended_by = None;
            judgement.interrupted = false;
        }
        Ok((judgement, extra))
    }

    fn search(&mut self, case: &Case, options: &Options, watch: &dyn Watch) -> Result<Part, String> {
        let constants = case.constants.iter().map(|(name, value)| (format!("constant {name}"), value.to_string()));
        let names =
            [("model", case.model), ("bound", case.bound.name), ("mutant", case.mutant.as_deref().unwrap_or("none"))];
        self.plan.identity = constants.chain(names.map(|(name, value)| (name.to_owned(), value.to_owned()))).collect();
        let selected = |name: &str| case.checks(name);
        case.subject.search(&selected, (&case.options(options), &self.plan), self.network.as_mut(), watch)
    }

    fn remarks(&self, searched: &Searched) -> Vec<String> {
        let (used, mut remarks) = (searched.resources, Vec::new());
        let states = |number: u64| plural(number as usize, "state", "states");
        let per_state = |all: u64| all as f64 / searched.outcome.distinct.max(1) as f64;
        if searched.outcome.comparison.compared != Compared::All {
            remarks.push("a search on disk or with several processes implies --fingerprint".to_owned());
        }
        remarks.extend(used.resumed_states.map(|saved| format!("resumed from a checkpoint of {}", states(saved))));
        if matches!(self.plan.disk, Disk::Resume(_)) && used.resumed_states.is_none() {
            let why = match searched.outcome.comparison.collision {
                Some(_) => "its checkpoint lacks states",
                None => "the order of the model's actions changes",
            };
            remarks.push(format!("the search has started again, because {why}"));
        }
        if used.peak_disk_bytes >= 1 << 20 {
            let (peak, each) = (bytes(used.peak_disk_bytes), per_state(used.peak_disk_bytes));
            remarks.push(format!("disk: at most {peak}, {each:.1} bytes per state"));
        }
        if matches!(searched.outcome.cut, Some(Cut::Memory(_))) {
            let advice = if self.plan.disk == Disk::Unused { "add --spill DIR" } else { "lower --threads" };
            remarks.push(format!("the search does not fit into memory; raise --memory, or {advice}"));
        }
        if used.processes > 1 && searched.failure.is_none() {
            let (memory, sent) = (bytes(used.peak_memory_bytes), bytes(used.network_bytes));
            remarks
                .push(format!("{} processes: {memory} of memory together, {sent} sent between them", used.processes));
        }
        if let Some((directory, saved)) = self.plan.disk.checkpoints().zip(searched.saved_states)
            && searched.outcome.cut.is_some()
        {
            let directory = directory.display();
            remarks.push(format!("the checkpoint in {directory} has {}; --resume continues from it", states(saved)));
        }
        remarks
    }
}

#[cfg(not(feature = "distributed"))]
fn connect_processes(_: Plan, scale: &Scale, _: &Options) -> Result<Large, Failure> {
    let option = if scale.hosts.is_some() { "--hosts" } else { "--processes" };
    Err(Failure::Usage(format!(
        "this program was built without the search on several processes; enable the feature `distributed` of \
         proofmark-harness, or leave out {option}"
    )))
}

fn disk(scale: &Scale) -> Result<Disk, Failure> {
    Ok(match (scale.checkpoint.clone(), scale.resume.clone(), scale.spill.clone()) {
        (Some(new), Some(old), _) if std::path::absolute(&new).ok() != std::path::absolute(&old).ok() => {
            let why = "--checkpoint and --resume must name the same directory; to keep a checkpoint, copy it first";
            return Err(Failure::Usage(why.to_owned()));
        }
        (Some(directory), Some(_), _) => Disk::resume_or_start(directory),
        (Some(directory), None, _) => Disk::Checkpoint(directory),
        (None, Some(directory), _) => Disk::Resume(directory),
        (None, None, Some(directory)) => Disk::Spill(directory),
        (None, None, None) => Disk::Unused,
    })
}
