use crate::{UNNEEDED, assert_finds};
use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Log;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The entries by their IDs. A checkpoint copies each to a file of that name.
#[derive(Clone, Debug, Default)]
struct Entries(Arc<Mutex<BTreeMap<u64, Vec<u8>>>>);

impl LogManager for Entries {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        if let Some(chunks) = entry.read_all_chunks()? {
            self.0.lock().unwrap().insert(entry.id().0, chunks.concat());
        }
        Ok(())
    }

    fn checkpoint_to(&mut self, _: EntryId, segment: &mut SegmentReader, _: &WriteAheadLog) -> io::Result<()> {
        while let Some(mut entry) = segment.read_entry()? {
            let Some(chunks) = entry.read_all_chunks()? else { continue };
            let mut file = File::create("/new")?;
            file.write_all(&chunks.concat())?;
            file.sync_all()?;
            fs::rename("/new", format!("/{}", entry.id().0))?;
            File::open("/")?.sync_all()?;
        }
        Ok(())
    }
}

fn open() -> Result<(WriteAheadLog, Entries)> {
    let entries = Entries::default();
    for file in fs::read_dir("/")? {
        let file = file?;
        if let Ok(id) = file.file_name().to_string_lossy().parse() {
            entries.0.lock()?.insert(id, fs::read(file.path())?);
        }
    }
    let configuration = Configuration::default_for("/wal").preallocate_bytes(8_192).checkpoint_after_bytes(4_096);
    let log = configuration.open(entries.clone())?;
    // This keeps the name of its directory.
    File::open("/")?.sync_all()?;
    Ok((log, entries))
}

fn log() -> Log<(WriteAheadLog, Entries)> {
    Log::new(open)
        .append(|(log, entries), entry| {
            let mut writer = log.begin_entry()?;
            writer.write_chunk(entry)?;
            let id = writer.commit()?;
            entries.0.lock()?.insert(id.0, entry.to_vec());
            Ok(())
        })
        .read(|(_, entries)| Ok(entries.0.lock()?.values().cloned().collect()))
}

#[test]
fn one_run_shows_all_three_defects() {
    let lost_commit = "`entries` disagrees with the model after the loss of the rename of wal-#-cp";
    // With this limit, a slow machine finds the lost commit too.
    let test = log().reopen(open).time_limit(Duration::from_mins(3));
    assert_finds(|| test.without(UNNEEDED).assert_ok(), &[lost_commit, "UnexpectedEof", "crc check failed"]);
}
