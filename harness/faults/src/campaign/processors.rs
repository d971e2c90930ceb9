//! Measures how busy the processors are that this program may use, on Linux.
//!
//! Several limits may apply: the processors of its affinity mask, and the quota of each control group above it. See
//! `proc_stat(5)`, and the kernel's `admin-guide/cgroup-v2.rst` and `scheduler/sched-bwc.rst`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The counters of each limit at one moment, by the place from which they were read.
pub(super) struct Usage(BTreeMap<PathBuf, Counter>);

/// Processor time since some earlier moment. Both fields have the same unit.
struct Counter {
    used: f64,
    offered: f64,
}

impl Usage {
    /// Reads the counters. `now` is the time since any moment, which must be the same for all readings.
    pub(super) fn read(now: Duration) -> Self {
        Self::of(now, &|path| fs::read_to_string(path).ok(), affinity())
    }

    /// Returns the used share of the tightest limit, or `None` if the system reports nothing.
    pub(super) fn load_since(&self, earlier: &Self) -> Option<f64> {
        let shares = self.0.iter().filter_map(|(place, counter)| {
            let earlier = earlier.0.get(place)?;
            Some((counter.used - earlier.used) / (counter.offered - earlier.offered))
        });
        shares.filter(|share| share.is_finite()).reduce(f64::max)
    }

    fn of(now: Duration, read: Read<'_>, is_allowed: impl Fn(usize) -> bool) -> Self {
        let mut counters = BTreeMap::new();
        if let Some(text) = read(Path::new(STAT)) {
            counters.insert(STAT.into(), of_machine(&text, is_allowed));
        }

        for line in read(Path::new("/proc/self/cgroup")).unwrap_or_default().lines() {
            let [_, controllers, path] = line.splitn(3, ':').collect::<Vec<_>>()[..] else { continue };
            let of_group = match controllers {
                "" => of_group_v2,
                _ if controllers.split(',').any(|controller| controller == "cpu") => of_group_v1,
                _ => continue,
            };
            // A container may see its own group as the root, whatever its path is.
            for group in Path::new(path.trim_start_matches('/')).ancestors() {
                if let Some(counter) = of_group(group, now, read) {
                    counters.insert(group.to_owned(), counter);
                }
            }
        }
        Self(counters)
    }
}

/// A function that returns the text of a file.
type Read<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// Adds up the allowed processors. `procfs` drops their numbers, which have gaps if one is offline.
fn of_machine(stat: &str, is_allowed: impl Fn(usize) -> bool) -> Counter {
    let mut counter = Counter { used: 0.0, offered: 0.0 };
    for (number, ticks) in stat.lines().filter_map(|line| line.strip_prefix("cpu")?.split_once(' ')) {
        let ticks: Vec<f64> = ticks.split_whitespace().filter_map(|word| word.parse().ok()).collect();
        if let [user, nice, system, idle, iowait, irq, softirq, steal, ..] = ticks[..]
            && number.parse().is_ok_and(&is_allowed)
        {
            let used = user + nice + system + irq + softirq + steal;
            counter.used += used;
            counter.offered += used + idle + iowait;
        }
    }
    counter
}

/// Returns `None` for a group whose quota is `max`.
fn of_group_v2(group: &Path, now: Duration, read: Read<'_>) -> Option<Counter> {
    let directory = Path::new(GROUPS).join(group);
    let limit = read(&directory.join("cpu.max"))?;
    let (quota, period) = limit.split_once(' ')?;
    let stat = read(&directory.join("cpu.stat"))?;
    let used_us = stat.lines().find_map(|line| line.strip_prefix("usage_usec "))?;
    Some(Counter { used: number(used_us)? / 1e6, offered: number(quota)? / number(period)? * now.as_secs_f64() })
}

/// Returns `None` for a group whose quota is -1.
fn of_group_v1(group: &Path, now: Duration, read: Read<'_>) -> Option<Counter> {
    let value = |controller, file| number(&read(&Path::new(GROUPS).join(controller).join(group).join(file))?);
    let processors = value("cpu", "cpu.cfs_quota_us")? / value("cpu", "cpu.cfs_period_us")?;
    Some(Counter { used: value("cpuacct", "cpuacct.usage")? / 1e9, offered: processors * now.as_secs_f64() })
}

fn number(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|number| *number >= 0.0)
}

#[cfg(target_os = "linux")]
fn affinity() -> impl Fn(usize) -> bool {
    use rustix::thread::{CpuSet, sched_getaffinity};
    let mask = sched_getaffinity(None).ok();
    move |number| mask.is_none_or(|mask| number < CpuSet::MAX_CPU && mask.is_set(number))
}

#[cfg(not(target_os = "linux"))]
fn affinity() -> impl Fn(usize) -> bool {
    |_| true
}

const STAT: &str = "/proc/stat";
const GROUPS: &str = "/sys/fs/cgroup";

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the load in the first second, in which each `#` of the files goes from 0 to 1.
    fn load(files: &[(&str, &str)]) -> Option<f64> {
        let usage = |second: u64| {
            let read = |path: &Path| {
                let (_, text) = files.iter().find(|(name, _)| Path::new(name) == path)?;
                Some(text.replace('#', &second.to_string()))
            };
            Usage::of(Duration::from_secs(second), &read, |number| number == 2)
        };
        usage(1).load_since(&usage(0))
    }

    #[test]
    fn the_tightest_limit_decides_the_load() {
        let machine = (STAT, "cpu  #00 0 0 0 0 0 0 0\ncpu0 #00 0 0 0 0 0 0 0\ncpu2 # 0 0 # 0 0 0 0 0 0\nctxt 7");
        assert_eq!(load(&[]), None);
        assert_eq!(load(&[machine]), Some(0.5));

        let v2 = |limit| {
            let stat = ("/sys/fs/cgroup/ci/cpu.stat", "usage_usec #000000\nuser_usec 0\n");
            load(&[machine, ("/proc/self/cgroup", "0::/ci/job\n"), ("/sys/fs/cgroup/ci/cpu.max", limit), stat])
        };
        assert_eq!([v2("125000 100000\n"), v2("800000 100000\n"), v2("max 100000\n")], [0.8, 0.5, 0.5].map(Some));

        let v1 = |quota| {
            load(&[
                ("/proc/self/cgroup", "3:cpuset:/\n2:cpu,cpuacct:/docker/1f\n"),
                ("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", quota),
                ("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"),
                ("/sys/fs/cgroup/cpuacct/cpuacct.usage", "#000000000\n"),
            ])
        };
        assert_eq!([v1("400000\n"), v1("-1\n")], [Some(0.25), None]);
    }
}
