//! Decides whether the machine has room for another cluster.
//!
//! The needs of a cluster are not known beforehand, so they are estimated from the clusters that run. The work of other
//! programs counts as theirs, which errs towards fewer clusters.

use std::time::Duration;

/// The estimates of `--jobs auto`.
pub(super) struct Capacity {
    processors: usize,
    max_clusters: usize,
    /// The latest sample in which no cluster ran.
    baseline: Sample,
    latest: Sample,
    /// The integrals of the load and of the number of clusters over time, in which old samples fade alike.
    load_seconds: f64,
    cluster_seconds: f64,
}

/// A measurement of the machine. A field is `None` if the system does not report it.
#[derive(Clone, Copy, Default)]
pub(super) struct Sample {
    pub(super) clusters: usize,
    /// The used share of the processors since the previous sample.
    pub(super) load: Option<f64>,
    pub(super) free_memory: Option<u64>,
    /// The free bytes in the directory for temporary files.
    pub(super) free_disk: Option<u64>,
}

impl Capacity {
    pub(super) fn new(processors: usize, baseline: Sample) -> Self {
        let max_clusters = processors * MAX_CLUSTERS_PER_PROCESSOR;
        Self { processors, max_clusters, baseline, latest: baseline, load_seconds: 0.0, cluster_seconds: 0.0 }
    }

    /// Adds a sample that was taken `interval` after the previous one.
    pub(super) fn add(&mut self, sample: Sample, interval: Duration) {
        self.latest = sample;
        if sample.clusters == 0 {
            self.baseline = sample;
        } else if let Some(load) = sample.load {
            let kept = 0.5_f64.powf(interval.div_duration_f64(HALF_LIFE));
            self.load_seconds = self.load_seconds * kept + load * interval.as_secs_f64();
            self.cluster_seconds = self.cluster_seconds * kept + sample.clusters as f64 * interval.as_secs_f64();
        }
    }

    /// Allows at most this many clusters from now on.
    pub(super) fn limit(&mut self, clusters: usize) {
        self.max_clusters = self.max_clusters.min(clusters);
    }

    /// Returns whether a cluster may join those that run, of which `starting` have not reached their faults.
    pub(super) fn has_room(&self, running: usize, starting: usize) -> bool {
        if running == 0 {
            return true;
        }
        // Only a cluster that has started shows its needs, so their number at most doubles in one step.
        let measured = (running - starting).min(self.latest.clusters);
        if running >= self.max_clusters.min(2 * measured) {
            return false;
        }

        let has_processors = match self.latest.load {
            Some(load) => {
                let fitting = TARGET_LOAD * self.cluster_seconds / self.load_seconds.max(f64::EPSILON);
                load < TARGET_LOAD && running as f64 + MIN_FITTING_SHARE <= fitting
            }
            None => running < self.processors,
        };
        let has_bytes = |free: fn(&Sample) -> Option<u64>| {
            let (Some(before), Some(now)) = (free(&self.baseline), free(&self.latest)) else { return true };
            let each = before.saturating_sub(now) / measured as u64;
            // Each cluster may still grow by half.
            (each + each / 2) * (running as u64 + 1) + RESERVED_BYTES <= before.max(now)
        };
        has_processors && has_bytes(|sample| sample.free_memory) && has_bytes(|sample| sample.free_disk)
    }
}

/// The share of the processors to use. The rest absorbs restarts and bursts.
const TARGET_LOAD: f64 = 0.85;
/// The part of a further cluster that must fit below that load.
const MIN_FITTING_SHARE: f64 = 0.25;
/// Clusters that wait use no processor, but may all wake up together.
const MAX_CLUSTERS_PER_PROCESSOR: usize = 8;
const HALF_LIFE: Duration = Duration::from_secs(5);
const RESERVED_BYTES: u64 = 256 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of clusters on two processors after some minutes, if one ends every ten seconds.
    fn settled(measure: impl Fn(usize) -> Sample) -> usize {
        let mut capacity = Capacity::new(2, measure(0));
        let mut clusters = 0;
        for second in 1..200 {
            if second % 10 == 0 {
                clusters -= 1;
            }
            let started = clusters;
            while capacity.has_room(clusters, clusters - started) {
                clusters += 1;
            }
            capacity.add(Sample { clusters, ..measure(clusters) }, Duration::from_secs(1));
        }
        clusters
    }

    fn loaded(load: f64) -> Sample {
        Sample { load: Some(load.min(1.0)), ..Sample::default() }
    }

    #[test]
    fn clusters_fill_the_processors_that_others_leave() {
        let beside = |others: f64, each: f64| settled(|clusters| loaded(others + each * clusters as f64));
        assert_eq!([beside(0.0, 0.12), beside(0.5, 0.12), beside(1.0, 0.12)], [7, 3, 1]);
        assert_eq!([beside(0.0, 0.0), beside(0.0, 0.5), beside(0.0, 0.8)], [16, 2, 1]);
        assert_eq!(settled(|_| Sample::default()), 2);
    }

    #[test]
    fn clusters_leave_memory_and_disk_for_their_growth() {
        let free = |clusters| Some((8 - clusters as u64) << 30);
        assert_eq!(settled(|clusters| Sample { free_memory: free(clusters), ..loaded(0.0) }), 5);
        assert_eq!(settled(|clusters| Sample { free_disk: free(clusters), ..loaded(0.0) }), 5);
    }
}
