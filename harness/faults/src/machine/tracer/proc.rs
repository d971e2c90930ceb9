//! Reads the files in `/proc` that describe a traced thread.
//!
//! Names of threads and paths of mapped files can be any bytes, but `procfs` rejects a whole file that is not UTF-8. So
//! this module reads the files, and gives `procfs` the parts that it can parse. That also keeps the system's error
//! codes, by which the tracer recognises a thread that has ended.

use procfs::FromBufRead;
use procfs::process::{MMPermissions, MMapPath, MemoryMap, MemoryMaps, Status};
use proofmark_ptrace::Thread;
use std::ffi::OsStr;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::{fs, io};

/// The contents of `/proc/PID/maps`. A process can have thousands of mappings, and it is stopped while the tracer looks
/// one up, so only the necessary lines are parsed.
pub(super) struct Maps(Vec<u8>);

/// A part of a file that is mapped.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct MappedPart {
    pub(super) inode: u64,
    /// The path as the kernel prints it: a newline is `\012`, and ` (deleted)` follows a name that was removed.
    pub(super) path: PathBuf,
    pub(super) offsets: Range<u64>,
}

impl Maps {
    pub(super) fn read(thread: Thread) -> io::Result<Self> {
        fs::read(format!("/proc/{}/maps", thread.0)).map(Self)
    }

    /// Returns the addresses of the vDSO, if the process has one.
    pub(super) fn vdso(&self) -> io::Result<Option<Range<u64>>> {
        for line in self.lines().rev().filter(|line| line.ends_with(b"[vdso]")) {
            let mapping = parse_mapping(line)?;
            if mapping.pathname == MMapPath::Vdso {
                return Ok(Some(mapping.address.0..mapping.address.1));
            }
        }
        Ok(None)
    }

    /// Returns the parts of files that shared mappings have in a range of addresses.
    pub(super) fn shared_files_in(&self, range: Range<u64>) -> io::Result<Vec<MappedPart>> {
        // The kernel lists mappings in the order of their addresses.
        let lines: Vec<_> = self.lines().collect();
        let first =
            lines.partition_point(|line| parse_mapping(line).is_ok_and(|mapping| mapping.address.1 <= range.start));

        let mut files = Vec::new();
        for line in &lines[first..] {
            let mapping = parse_mapping(line)?;
            if mapping.address.0 >= range.end {
                break;
            }
            if let MMapPath::Path(path) = mapping.pathname
                && path.is_absolute()
                && mapping.perms.contains(MMPermissions::SHARED)
            {
                let (start, end) = mapping.address;
                let offset_of = |address: u64| mapping.offset + (address.clamp(start, end) - start);
                let offsets = offset_of(range.start)..offset_of(range.end);
                files.push(MappedPart { inode: mapping.inode, path, offsets });
            }
        }
        Ok(files)
    }

    fn lines(&self) -> impl DoubleEndedIterator<Item = &[u8]> {
        self.0.split(|&byte| byte == b'\n').filter(|line| !line.is_empty())
    }
}

/// Parses a line of `maps`. A file's path bypasses `procfs`, which would also trim it, and which takes each path that
/// starts with `/SYSV` for shared memory.
fn parse_mapping(line: &[u8]) -> io::Result<MemoryMap> {
    let (fields, path) = line.split_at(line.iter().position(|&byte| byte == b'/').unwrap_or(line.len()));
    let parsed = MemoryMaps::from_buf_read(String::from_utf8_lossy(fields).as_bytes()).map_err(io::Error::other)?;
    let mut mapping = parsed.into_iter().next().ok_or(io::ErrorKind::InvalidData)?;
    if mapping.pathname == MMapPath::Anonymous && !path.is_empty() {
        mapping.pathname = MMapPath::Path(OsStr::from_bytes(path).into());
    }
    Ok(mapping)
}

/// Returns the main thread of this process, by the ID that it has in `/proc`.
pub(super) fn main_thread() -> io::Result<Thread> {
    Ok(Thread(procfs::process::Process::myself().map_err(io::Error::other)?.pid))
}

pub(super) fn status(thread: Thread) -> io::Result<Status> {
    Status::from_buf_read(read(thread, "status")?.as_bytes()).map_err(io::Error::other)
}

/// Returns whether a thread's process has loaded libuv, or is Node.js, which contains it.
pub(super) fn uses_libuv(thread: Thread) -> bool {
    read(thread, "maps")
        .is_ok_and(|maps| maps.lines().any(|line| line.ends_with("/node") || line.contains("/libuv.so")))
}

/// Reads one of a thread's files, and replaces the bytes that are not UTF-8.
pub(super) fn read(thread: Thread, name: &str) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&fs::read(format!("/proc/{}/{name}", thread.0))?).into_owned())
}

/// Returns the value of the first line that begins with this name. `procfs` has no parser for `fdinfo` and `timers`, and
/// omits `Seccomp_filters` from `status`.
pub(super) fn field<'a>(text: &'a str, name: &str) -> io::Result<&'a str> {
    let value = text.lines().find_map(|line| line.strip_prefix(name));
    value.map(str::trim).ok_or_else(|| io::Error::other(format!("a file of /proc lacks the field `{name}`")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_keeps_its_bytes_and_is_never_the_vdso() {
        for path in [&b"/\xff"[..], b"/a (b) c ", b"/a\\012b", b"/a (deleted)", b"/SYSVOL", b"/a [vdso]"] {
            let before = b"1000-2000 r-xp 00000000 00:00 0     [vdso]\n2000-3000 rw-s 00000000 fe:01 7     ";
            let maps = Maps([before, path, b"\n"].concat());
            let part = MappedPart { inode: 7, path: OsStr::from_bytes(path).into(), offsets: 0..0x1000 };
            assert_eq!(maps.shared_files_in(0..u64::MAX).unwrap(), [part]);
            assert_eq!(maps.vdso().unwrap(), Some(0x1000..0x2000));
        }
    }

    #[test]
    fn only_shared_files_that_overlap_the_range_are_listed() {
        let text = "1000-2000 rw-s 00000000 fe:01 1     /a\n\
                    2000-3000 rw-s 00000000 fe:01 2     /b\n\
                    3000-4000 rw-p 00000000 00:00 0 \n\
                    4000-5000 rw-p 00000000 00:00 0     [anon:not /a]\n\
                    5000-6000 rw-s 00000000 00:0e 9     anon_inode:[perf_event]\n\
                    6000-7000 rw-p 00000000 fe:01 4     /private\n\
                    7000-8000 rw-s 00020000 fe:01 3     /c\n";
        let maps = Maps(text.into());
        for (range, expected) in [
            (0..0x1000, &[][..]),
            (0x1000..0x2000, &[1]),
            (0x2000..0x7000, &[2]),
            (0x1fff..0x7001, &[1, 2, 3]),
            (0x8000..0x9000, &[]),
        ] {
            let inodes: Vec<_> = maps.shared_files_in(range.clone()).unwrap().iter().map(|part| part.inode).collect();
            assert_eq!(inodes, expected, "{range:x?}");
        }
        assert_eq!(maps.shared_files_in(0x7100..0x9000).unwrap()[0].offsets, 0x20100..0x21000);
        assert_eq!(maps.vdso().unwrap(), None);
    }
}
