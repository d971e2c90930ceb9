//! Memory that a process's control groups leave it, on Linux.
//!
//! A limit holds for a group and everything below it, so each ancestor counts, as far as its files are mounted. Page
//! cache is part of a group's usage, but the kernel reclaims it before it kills a process. Files in tmpfs and shared
//! memory are page cache too and cannot be reclaimed; the kernel keeps them on its lists of anonymous memory, so they
//! are not among the `*_file` values. See `Documentation/admin-guide/cgroup-v2.rst` and `cgroup-v1/memory.rst` of the
//! kernel.

use procfs::process::MountInfo;
use procfs::{FromBufRead, ProcessCGroups};
use std::path::{Component, Path, PathBuf};

/// Bytes that can still be allocated before a control group of this process reaches its limit. `None` without a limit.
pub fn available_memory() -> Option<u64> {
    available(|path| std::fs::read_to_string(path).ok())
}

/// Does the work of [`available_memory`]. `read` returns the text of a file, or `None` if it cannot be read.
fn available(read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    let groups = read(Path::new("/proc/self/cgroup"))?;
    let groups = ProcessCGroups::from_buf_read(groups.as_bytes()).ok()?;
    let mounts = read(Path::new("/proc/self/mountinfo"))?;
    let mounts: Vec<_> = mounts.lines().filter_map(|line| MountInfo::from_line(line).ok()).collect();

    let mut least = None;
    for group in &groups.0 {
        let interface = match group.hierarchy {
            0 => &V2,
            _ if group.controllers.iter().any(|controller| controller == "memory") => &V1,
            _ => continue,
        };
        let mounts: Vec<_> = mounts.iter().filter(|mount| interface.is_mounted_by(mount)).collect();
        for (top, directory) in directories(&mounts, &group.pathname) {
            let with_ancestors = directory.ancestors().take_while(|directory| directory.starts_with(&top));
            least = with_ancestors.filter_map(|directory| interface.room(directory, &read)).chain(least).min();
        }
    }
    least
}

/// File names and keys of a version of the interface.
struct Interface {
    file_system: &'static str,
    /// Mount option that identifies the hierarchy of the memory controller.
    option: Option<&'static str>,
    /// A group above `memory.high` is throttled so much that a search would not end.
    limits: &'static [&'static str],
    usage: &'static str,
    /// Keys of `memory.stat`.
    reclaimable: &'static [&'static str],
}

const V1: Interface = Interface {
    file_system: "cgroup",
    option: Some("memory"),
    limits: &["memory.limit_in_bytes"],
    usage: "memory.usage_in_bytes",
    reclaimable: &["total_active_file", "total_inactive_file"],
};

const V2: Interface = Interface {
    file_system: "cgroup2",
    option: None,
    limits: &["memory.max", "memory.high"],
    usage: "memory.current",
    reclaimable: &["active_file", "inactive_file", "slab_reclaimable"],
};

impl Interface {
    fn is_mounted_by(&self, mount: &MountInfo) -> bool {
        mount.fs_type == self.file_system && self.option.is_none_or(|option| mount.super_options.contains_key(option))
    }

    /// Bytes left below the limit of the group in `directory`. `None` without a limit.
    fn room(&self, directory: &Path, read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
        // An unlimited group has the text `max` (v2) or a number close to 2^63 (v1).
        let number = |file: &&str| read(&directory.join(file))?.trim().parse::<u64>().ok();
        let statistics = read(&directory.join("memory.stat")).unwrap_or_default();
        let statistic = |key: &str| {
            let mut lines = statistics.lines().filter_map(|line| line.split_once(' '));
            lines.find(|(name, _)| *name == key).and_then(|(_, value)| value.trim().parse::<u64>().ok())
        };
        // Version 1 reports the limit of ancestors here, also of those that are not mounted.
        let inherited = statistic("hierarchical_memory_limit");
        let limit = self.limits.iter().filter_map(number).chain(inherited).min()?;
        let reclaimable = self.reclaimable.iter().filter_map(|key| statistic(key)).sum();
        let used = number(&self.usage).unwrap_or(0).saturating_sub(reclaimable);
        Some(limit.saturating_sub(used))
    }
}

/// The directory of a group in each mount that shows it, after the mount point.
///
/// In a container, the group's path may belong to a namespace that the mount does not show. What is mounted there is
/// the container's own group.
fn directories(mounts: &[&MountInfo], group: &str) -> Vec<(PathBuf, PathBuf)> {
    let shown = mounts.iter().filter_map(|mount| {
        let inside = Path::new(group).strip_prefix(unescaped(&mount.root)).ok()?;
        let is_below = inside.components().all(|part| matches!(part, Component::Normal(_)));
        let top = unescaped(&mount.mount_point.to_string_lossy());
        is_below.then(|| (top.clone(), top.join(inside)))
    });
    let shown: Vec<_> = shown.collect();
    if !shown.is_empty() {
        return shown;
    }
    let tops = mounts.iter().map(|mount| unescaped(&mount.mount_point.to_string_lossy()));
    tops.map(|top| (top.clone(), top)).collect()
}

/// A path of `mountinfo`, in which the kernel writes space, tab, newline and backslash as `\` and three octal digits.
fn unescaped(path: &str) -> PathBuf {
    let mut parts = path.split('\\');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.get(..3).map(|digits| u8::from_str_radix(digits, 8)) {
            Some(Ok(byte)) if byte.is_ascii() => {
                text.push(byte.into());
                text += &part[3..];
            }
            _ => {
                text.push('\\');
                text += part;
            }
        }
    }
    text.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    const MIB: u64 = 1 << 20;

    /// The result for files with these texts; every other file is missing.
    fn available_with<const N: usize>(files: [(&str, &str); N]) -> Option<u64> {
        let files = BTreeMap::from(files);
        available(|path| files.get(path.to_str()?).map(|&text| text.to_owned()))
    }

    const UNIFIED: &str = "29 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

    #[test]
    fn page_cache_counts_as_available_in_version_2() {
        // A container of 1 GiB that has filled it with page cache, as after a build.
        let available = available_with([
            ("/proc/self/cgroup", "0::/\n"),
            ("/proc/self/mountinfo", UNIFIED),
            ("/sys/fs/cgroup/memory.max", "1073741824\n"),
            ("/sys/fs/cgroup/memory.high", "max\n"),
            ("/sys/fs/cgroup/memory.current", "1073741824\n"),
            (
                "/sys/fs/cgroup/memory.stat",
                "anon 104857600\nfile 943718400\nshmem 0\ninactive_anon 0\nactive_anon 104857600\n\
                 inactive_file 734003200\nactive_file 209715200\nslab_reclaimable 20971520\nslab 25165824\n",
            ),
        ]);
        assert_eq!(available, Some((700 + 200 + 20) * MIB));
    }

    #[test]
    fn tmpfs_and_shared_memory_are_not_available() {
        // `file` includes the 600 MiB of tmpfs, which are on the lists of anonymous memory.
        let available = available_with([
            ("/proc/self/cgroup", "0::/\n"),
            ("/proc/self/mountinfo", UNIFIED),
            ("/sys/fs/cgroup/memory.max", "1073741824\n"),
            ("/sys/fs/cgroup/memory.current", "943718400\n"),
            (
                "/sys/fs/cgroup/memory.stat",
                "anon 0\nfile 734003200\nshmem 629145600\ninactive_anon 629145600\ninactive_file 104857600\n",
            ),
        ]);
        assert_eq!(available, Some((124 + 100) * MIB));
    }

    #[test]
    fn every_ancestor_up_to_the_mount_limits_a_nested_group() {
        let nested = |slice: &str, high: &str| {
            available_with([
                ("/proc/self/cgroup", "0::/ci.slice/job.scope/step\n"),
                ("/proc/self/mountinfo", UNIFIED),
                ("/sys/fs/cgroup/ci.slice/memory.max", slice),
                ("/sys/fs/cgroup/ci.slice/memory.current", "524288000"),
                ("/sys/fs/cgroup/ci.slice/job.scope/memory.max", "2147483648"),
                ("/sys/fs/cgroup/ci.slice/job.scope/memory.high", high),
                ("/sys/fs/cgroup/ci.slice/job.scope/memory.current", "104857600"),
                ("/sys/fs/cgroup/ci.slice/job.scope/step/memory.max", "max"),
                ("/sys/fs/cgroup/ci.slice/job.scope/step/memory.current", "104857600"),
            ])
        };
        assert_eq!(nested("max", "max"), Some((2048 - 100) * MIB));
        assert_eq!(nested("1048576000", "max"), Some((1000 - 500) * MIB));
        assert_eq!(nested("max", "209715200"), Some((200 - 100) * MIB));
    }

    #[test]
    fn version_1_is_read_beside_an_unused_version_2() {
        let mounts = "36 32 0:33 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n\
                      33 32 0:30 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n\
                      42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n";
        let available = available_with([
            ("/proc/self/cgroup", "4:memory:/jobs/7\n1:cpu:/\n0::/\n"),
            ("/proc/self/mountinfo", mounts),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712"),
            ("/sys/fs/cgroup/memory/memory.usage_in_bytes", "4294967296"),
            ("/sys/fs/cgroup/memory/jobs/7/memory.limit_in_bytes", "1073741824"),
            ("/sys/fs/cgroup/memory/jobs/7/memory.usage_in_bytes", "943718400"),
            (
                "/sys/fs/cgroup/memory/jobs/7/memory.stat",
                "cache 0\ninactive_file 1\ntotal_cache 524288000\ntotal_inactive_file 314572800\n\
                 total_active_file 104857600\nhierarchical_memory_limit 1073741824\n",
            ),
        ]);
        assert_eq!(available, Some((124 + 400) * MIB));
    }

    #[test]
    fn a_container_sees_its_own_group_at_the_mount() {
        // Docker on version 1 mounts the container's group and keeps the host's path; the pod's limit is inherited.
        let host = "36 32 0:33 /pods/a\\134x2db/c1 /sys/fs/cgroup/memory ro master:11 - cgroup cgroup rw,memory\n";
        // A namespace entered after the mount: its path begins above the root.
        let outside = "36 32 0:33 /../.. /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n";
        for (group, mount) in [("/pods/a\\x2db/c1", host), ("/", host), ("/", outside), ("/../c2", outside)] {
            let available = available_with([
                ("/proc/self/cgroup", &format!("4:memory:{group}\n")),
                ("/proc/self/mountinfo", mount),
                ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712"),
                ("/sys/fs/cgroup/memory/memory.usage_in_bytes", "104857600"),
                ("/sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit 524288000\n"),
                // Beside the mount, and nobody's limit.
                ("/sys/fs/cgroup/memory.limit_in_bytes", "1"),
            ]);
            assert_eq!(available, Some(400 * MIB), "{group} in {mount}");
        }
    }

    #[test]
    fn there_may_be_no_limit() {
        let unlimited = [
            ("/proc/self/cgroup", "0::/user.slice\n"),
            ("/proc/self/mountinfo", UNIFIED),
            ("/sys/fs/cgroup/user.slice/memory.max", "max\n"),
            ("/sys/fs/cgroup/user.slice/memory.current", "943718400\n"),
        ];
        assert_eq!(available_with(unlimited), None);
        assert_eq!(available_with([]), None);
        // The files of the group are gone, or belong to somebody else.
        assert_eq!(available_with([unlimited[0], unlimited[1]]), None);
        assert_eq!(available_with([("/proc/self/cgroup", "no group"), unlimited[1]]), None);
    }

    #[test]
    fn a_group_above_its_limit_has_nothing_left() {
        let available = available_with([
            ("/proc/self/cgroup", "0::/\n"),
            ("/proc/self/mountinfo", UNIFIED),
            ("/sys/fs/cgroup/memory.max", "104857600"),
            ("/sys/fs/cgroup/memory.current", "209715200"),
        ]);
        assert_eq!(available, Some(0));
    }
}
