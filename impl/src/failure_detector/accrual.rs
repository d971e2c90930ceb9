//! The phi accrual failure detector (Hayashibara et al., section 4).

use std::collections::VecDeque;
use std::f64::consts::SQRT_2;
use std::time::Duration;

/// The latest waiting times, such as round trips or the gaps between heartbeats, and the suspicion that a longer wait
/// deserves. They are assumed to be normally distributed.
///
/// ```
/// use proofmark_impl::failure_detector::Accrual;
/// use std::time::Duration;
///
/// let mut gaps = Accrual::new(100);
/// [90, 110, 90, 110].map(Duration::from_millis).into_iter().for_each(|gap| gaps.record(gap));
/// assert!(gaps.phi(Duration::from_millis(100)) < Some(1.0));
/// assert!(gaps.phi(Duration::from_millis(200)) > Some(8.0));
/// assert_eq!(gaps.timeout(3.0).map(|timeout| timeout.as_millis()), Some(130));
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Accrual {
    window: usize,
    samples: VecDeque<Duration>,
}

impl Accrual {
    /// Returns a detector that keeps this number of samples, but at least two.
    pub fn new(window: usize) -> Self {
        Self { window: window.max(2), samples: VecDeque::new() }
    }

    /// Adds a sample. If the window is full, it replaces the oldest one.
    pub fn record(&mut self, wait: Duration) {
        if self.samples.len() == self.window {
            self.samples.pop_front();
        }
        self.samples.push_back(wait);
    }

    /// Returns the level of suspicion after a wait: the probability that an answer takes longer is `10^-phi`. `None`
    /// with fewer than two samples.
    pub fn phi(&self, waited: Duration) -> Option<f64> {
        let (mean, deviation) = self.distribution()?;
        Some(phi_of((waited.as_secs_f64() - mean) / deviation))
    }

    /// Returns the wait at which [`Self::phi`] reaches a threshold. It is never less than the mean.
    pub fn timeout(&self, threshold: f64) -> Option<Duration> {
        let (mean, deviation) = self.distribution()?;
        let (mut low, mut high) = (0.0, MOST_DEVIATIONS);
        while high - low > 1e-3 {
            let middle = f64::midpoint(low, high);
            *(if phi_of(middle) < threshold { &mut low } else { &mut high }) = middle;
        }
        Some(Duration::try_from_secs_f64(mean + high * deviation).unwrap_or(Duration::MAX))
    }

    /// Returns the mean and the standard deviation, in seconds. The deviation is at least a tenth of the mean.
    /// Otherwise the slightest delay would end a regular series.
    fn distribution(&self) -> Option<(f64, f64)> {
        let count = Some(self.samples.len()).filter(|&count| count >= 2)? as f64;
        let seconds = || self.samples.iter().map(Duration::as_secs_f64);
        let mean = seconds().sum::<f64>() / count;
        let variance = seconds().map(|sample| (sample - mean) * (sample - mean)).sum::<f64>() / count;
        Some((mean, variance.sqrt().max(mean / 10.0).max(f64::MIN_POSITIVE)))
    }
}

/// Returns phi at some standard deviations above the mean.
fn phi_of(deviations: f64) -> f64 {
    -libm::log10(libm::erfc(deviations / SQRT_2) / 2.0)
}

/// The number of deviations at which the probability no longer fits into a float.
const MOST_DEVIATIONS: f64 = 40.0;

#[cfg(test)]
mod tests {
    use super::*;

    fn of(window: usize, millis: &[u64]) -> Accrual {
        let mut accrual = Accrual::new(window);
        for &wait in millis {
            accrual.record(Duration::from_millis(wait));
        }
        accrual
    }

    /// The quantiles of the normal distribution for 0.9, 0.99 and 0.999 are 1.2816, 2.3263 and 3.0902.
    #[test]
    fn timeouts_are_quantiles_of_the_normal_distribution() {
        let accrual = of(2, &[800, 1_200]);
        assert_eq!([1.0, 2.0, 3.0].map(|phi| accrual.timeout(phi).unwrap().as_millis()), [1_256, 1_465, 1_618]);
    }

    #[test]
    fn old_samples_leave_the_window() {
        assert_eq!(of(2, &[5_000, 10, 20]), of(2, &[10, 20]));
    }

    #[test]
    fn suspicion_only_grows_and_is_always_a_number() {
        assert_eq!(of(9, &[10]).phi(Duration::ZERO), None);
        for accrual in [of(9, &[0, 0]), of(9, &[10, 10]), of(9, &[1, u64::MAX])] {
            let levels = [0, 1, 10, 11, 1_000, u64::MAX].map(|wait| accrual.phi(Duration::from_millis(wait)).unwrap());
            assert!(levels.is_sorted() && levels[0] >= 0.0, "{levels:?}");
            assert!(accrual.timeout(f64::INFINITY) >= accrual.timeout(1.0));
        }
    }
}
