use crate::assert_finds;
use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Log;
use std::io;
use std::sync::{Arc, Mutex};

/// The entries that were recovered or appended.
#[derive(Clone, Debug, Default)]
struct Entries(Arc<Mutex<Vec<Vec<u8>>>>);

impl LogManager for Entries {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        self.0.lock().unwrap().extend(entry.read_all_chunks()?.into_iter().flatten());
        Ok(())
    }

    fn checkpoint_to(&mut self, _: EntryId, _: &mut SegmentReader, _: &WriteAheadLog) -> io::Result<()> {
        unreachable!("the test makes no checkpoints")
    }
}

fn open() -> Result<(WriteAheadLog, Entries)> {
    let entries = Entries::default();
    let log = Configuration::default_for("/wal").checkpoint_after_bytes(u64::MAX).open(entries.clone())?;
    Ok((log, entries))
}

fn log() -> Log<(WriteAheadLog, Entries)> {
    Log::new(open)
        .append(|(log, entries), entry| {
            let mut writer = log.begin_entry()?;
            writer.write_chunk(entry)?;
            writer.commit()?;
            entries.0.lock()?.push(entry.to_vec());
            Ok(())
        })
        .read(|(_, entries)| Ok(entries.0.lock()?.clone()))
}

#[test]
fn it_does_not_open_with_a_segment_that_lacks_its_header() {
    assert_finds(|| log().reopen(open).run(), &["UnexpectedEof"]);
}

#[test]
fn its_example_does_not_recover_from_a_crash_in_an_entry() {
    assert_finds(|| log().reopen(open).skip_creation().run(), &["crc check failed"]);
}
