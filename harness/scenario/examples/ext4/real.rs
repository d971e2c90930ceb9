//! A real ext4 in an image file.

use crate::machine::{Call, Tree};
use proofmark_scenario::disk::PAGE;
use rustix::fs::{Advice, CWD, FallocateFlags, OFlags, RenameFlags};
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::PathBuf;
use std::process::Command;
use tempfile::{NamedTempFile, TempDir};

/// A mounted image. Unmounting it also detaches its loop device.
pub(crate) struct Mount {
    image: NamedTempFile,
    root: TempDir,
}

/// Returns the image of an empty file system.
pub(crate) fn format() -> io::Result<Vec<u8>> {
    let image = NamedTempFile::new()?;
    image.as_file().set_len(IMAGE_BYTES)?;
    let options = ["-q", "-T", "default", "-b", "4096", "-J", "size=4", "-E", "lazy_itable_init=0"];
    execute(Command::new("mkfs.ext4").args(options).arg(image.path()))?;
    fs::read(image.path())
}

impl Mount {
    /// Mounts a copy of an image with the default options, which replays its journal.
    pub(crate) fn new(bytes: &[u8]) -> io::Result<Self> {
        let image = NamedTempFile::new()?;
        image.as_file().set_len(IMAGE_BYTES)?;
        for (index, page) in (0..).zip(bytes.chunks(PAGE as usize)) {
            if page != [0; PAGE as usize] {
                image.as_file().write_all_at(page, index * PAGE)?;
            }
        }

        let root = TempDir::new()?;
        execute(Command::new("mount").args(["-t", "ext4", "-o", "loop"]).args([image.path(), root.path()]))
            .map_err(|error| io::Error::other(format!("cannot mount, which needs root and loop devices: {error}")))?;
        Ok(Self { image, root })
    }

    pub(crate) fn call(&self, call: &Call) -> io::Result<()> {
        let allocate = |path, flags, range: Range<u64>| {
            Ok(rustix::fs::fallocate(self.open(path, OFlags::empty())?, flags, range.start, range.end - range.start)?)
        };
        match call.clone() {
            Call::Create(path) => File::create_new(self.path(path)).map(drop),
            Call::Mkdir(path) => fs::create_dir(self.path(path)),
            Call::Link(from, to) => fs::hard_link(self.path(from), self.path(to)),
            Call::Remove(path) if self.path(path).is_dir() => fs::remove_dir(self.path(path)),
            Call::Remove(path) => fs::remove_file(self.path(path)),
            Call::Rename(from, to) => fs::rename(self.path(from), self.path(to)),
            Call::Exchange(one, other) => {
                Ok(rustix::fs::renameat_with(CWD, self.path(one), CWD, self.path(other), RenameFlags::EXCHANGE)?)
            }
            Call::Write(path, range, byte) => self.write(path, OFlags::empty(), range, byte),
            Call::WriteDirect(path, range, byte) => self.write(path, OFlags::DIRECT, range, byte),
            Call::WriteDsync(path, range, byte) => {
                let bytes = vec![byte; (range.end - range.start) as usize];
                let file = self.open(path, OFlags::empty())?;
                let count = rustix::io::pwritev2(
                    file,
                    &[io::IoSlice::new(&bytes)],
                    range.start,
                    rustix::io::ReadWriteFlags::DSYNC,
                )?;
                if count == bytes.len() { Ok(()) } else { Err(io::ErrorKind::WriteZero.into()) }
            }
            Call::Rewrite(path, length, byte) => self.write(path, OFlags::TRUNC, 0..length, byte),
            Call::Resize(path, length) => self.open(path, OFlags::empty())?.set_len(length),
            Call::Allocate(path, range) => allocate(path, FallocateFlags::empty(), range),
            Call::Punch(path, range) => allocate(path, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, range),
            Call::Fsync(path) => File::open(self.path(path))?.sync_all(),
            Call::Fdatasync(path) => File::open(self.path(path))?.sync_data(),
            Call::Sync => Ok(rustix::fs::syncfs(File::open(self.root.path())?)?),
        }
    }

    /// Begins to write back a page, without waiting for it.
    pub(crate) fn write_back(&self, path: &str, page: u64) -> io::Result<()> {
        Ok(rustix::fs::fadvise(File::open(self.path(path))?, page * PAGE, PAGE.try_into().ok(), Advice::DontNeed)?)
    }

    /// Returns the image as a power loss would leave it.
    ///
    /// A copy takes time, and could mix blocks of different moments. So it counts only if the device had no request in
    /// flight before and after it, and has completed none in between.
    pub(crate) fn cut(&self) -> io::Result<Vec<u8>> {
        loop {
            if let Some(writes) = self.writes_if_idle()? {
                let bytes = fs::read(self.image.path())?;
                if self.writes_if_idle()? == Some(writes) {
                    return Ok(bytes);
                }
            }
            std::thread::yield_now();
        }
    }

    pub(crate) fn tree(&self) -> io::Result<Tree> {
        let mut tree = Tree::new();
        let mut prefixes = vec![String::new()];
        while let Some(prefix) = prefixes.pop() {
            for entry in fs::read_dir(self.path(&prefix))? {
                let path = format!("{prefix}{}", entry?.file_name().display());
                if self.path(&path).is_dir() {
                    prefixes.push(format!("{path}/"));
                    tree.insert(path, None);
                } else {
                    tree.insert(path.clone(), Some(fs::read(self.path(&path))?));
                }
            }
        }
        tree.remove("lost+found");
        Ok(tree)
    }

    /// Returns the number of completed writes, if no request is in flight. Linux's `block/stat.rst` has the format.
    fn writes_if_idle(&self) -> io::Result<Option<u64>> {
        let device = self.root.path().metadata()?.dev();
        let path = format!("/sys/dev/block/{}:{}/stat", rustix::fs::major(device), rustix::fs::minor(device));
        let fields: Vec<u64> = fs::read_to_string(&path)?.split_whitespace().map_while(|it| it.parse().ok()).collect();
        match fields[..] {
            [_, _, _, _, writes @ (1..), _, _, _, in_flight, ..] => Ok((in_flight == 0).then_some(writes)),
            _ => Err(io::Error::other(format!("{path} counts no writes; turn on the device's iostats"))),
        }
    }

    fn write(&self, path: &str, flags: OFlags, range: Range<u64>, byte: u8) -> io::Result<()> {
        // `O_DIRECT` needs an aligned buffer.
        let length = (range.end - range.start) as usize;
        let buffer = vec![byte; length + PAGE as usize];
        let start = buffer.as_ptr().align_offset(PAGE as usize);
        self.open(path, flags)?.write_all_at(&buffer[start..][..length], range.start)
    }

    fn open(&self, path: &str, flags: OFlags) -> io::Result<File> {
        File::options().write(true).custom_flags(flags.bits().cast_signed()).open(self.path(path))
    }

    fn path(&self, path: &str) -> PathBuf {
        self.root.path().join(path)
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        if let Err(error) = execute(Command::new("umount").arg(self.root.path())) {
            eprintln!("warning: {error}");
        }
    }
}

fn execute(command: &mut Command) -> io::Result<()> {
    let problem = match command.output() {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(io::Error::other(format!("{command:?}: {problem}")))
}

/// The least journal has 4 MiB, and may take half of the free blocks.
const IMAGE_BYTES: u64 = 9 << 20;
