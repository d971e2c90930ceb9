//! A job queue. A worker claims a job for a while. If it takes too long, another worker may claim the job.

use tracing::info;

/// Time for which a job is claimed.
pub const CLAIM: u64 = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Job {
    Waiting,
    Claimed { worker: usize, until: u64 },
    Done,
}

pub struct Queue {
    jobs: Vec<Job>,
}

impl Queue {
    pub fn new(jobs: usize) -> Self {
        Self { jobs: vec![Job::Waiting; jobs] }
    }

    /// Gives the worker a job that nobody works on.
    pub fn claim(&mut self, worker: usize, now: u64) -> Option<usize> {
        let is_free = |job: &Job| match job {
            Job::Waiting => true,
            Job::Claimed { until, .. } => *until <= now,
            Job::Done => false,
        };
        let job = self.jobs.iter().position(is_free)?;
        self.jobs[job] = Job::Claimed { worker, until: now + CLAIM };
        info!(target: "proofmark", node = worker, action = %format!("Claim({worker}, {job})"));
        Some(job)
    }

    /// Takes the result of a job, unless the worker has lost its claim.
    pub fn complete(&mut self, worker: usize, job: usize) -> bool {
        let is_claimed = matches!(self.jobs[job], Job::Claimed { worker: owner, .. } if owner == worker);
        if is_claimed {
            self.complete_unchecked(worker, job);
        }
        is_claimed
    }

    /// The bug: nobody looks whose claim it is.
    pub fn complete_unchecked(&mut self, worker: usize, job: usize) {
        self.jobs[job] = Job::Done;
        info!(target: "proofmark", node = worker, action = %format!("Complete({worker}, {job})"));
    }
}
