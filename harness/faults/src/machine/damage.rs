//! Damages a file of a node that is down.

use super::disk::{Disk, Scope};
use super::file::{id_of, open_for_writing};
use proofmark_scenario::Rng;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

impl Disk {
    /// Flips a bit of a file that the node has written, or truncates it. Its path must contain `wanted`. Returns a
    /// phrase for the damage, or `None` if there is no such file.
    pub(super) fn damage(&mut self, wanted: &str, rng: &mut Rng) -> io::Result<Option<String>> {
        // A later crash must not repair it.
        self.sync(&[Scope::All])?;
        let mut files = Vec::new();
        self.list_written(Path::new(""), &mut files)?;
        files.retain(|(name, _)| name.to_string_lossy().contains(wanted));
        files.sort();
        let Some((name, extent)) = rng.pick(&files) else { return Ok(None) };
        let file = open_for_writing(&fs::File::open(self.root.join(name))?)?;
        let offset = rng.below(*extent);
        if rng.one_in(4) {
            let size = file.metadata()?.len();
            file.set_len(offset)?;
            return Ok(Some(format!("the bytes {offset}..{size} of {} were cut off", name.display())));
        }
        let (mut byte, bit) = ([0], rng.below(8));
        file.read_exact_at(&mut byte, offset)?;
        file.write_all_at(&[byte[0] ^ 1 << bit], offset)?;
        Ok(Some(format!("bit {bit} of byte {offset} of {} was flipped", name.display())))
    }

    /// Adds the files below a directory that the node has written, each with the end of its data. A file that was
    /// allocated in advance has only zeros after that.
    fn list_written(&self, directory: &Path, files: &mut Vec<(PathBuf, u64)>) -> io::Result<()> {
        for entry in fs::read_dir(self.root.join(directory))? {
            let entry = entry?;
            let (name, metadata) = (directory.join(entry.file_name()), entry.metadata()?);
            let extent = self.extents.get(&id_of(&metadata)).map_or(0, |&extent| extent.min(metadata.len()));
            if metadata.is_dir() {
                self.list_written(&name, files)?;
            } else if metadata.is_file() && extent > 0 {
                files.push((name, extent));
            }
        }
        Ok(())
    }
}
