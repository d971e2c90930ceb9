use crate::{UNNEEDED, assert_finds};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Log;
use proofmark_testing::sim::FaultKind;
use queue_file::QueueFile;

fn open() -> Result<QueueFile> {
    Ok(QueueFile::open("/queue")?)
}

fn queue() -> Log<QueueFile> {
    Log::new(open).append(|queue, entry| Ok(queue.add(entry)?)).read(read)
}

/// Reads all entries. The iterator hides an error, and ends early.
fn read(queue: &mut QueueFile) -> Result<Vec<Vec<u8>>> {
    let entries: Vec<_> = queue.iter().collect();
    if entries.len() < queue.size() {
        return Err("an entry is unreadable".into());
    }
    Ok(entries)
}

fn pop(queue: &mut QueueFile) -> Result<Option<Vec<u8>>> {
    let entry = queue.peek()?;
    queue.remove()?;
    Ok(entry)
}

#[test]
fn it_does_not_open_after_it_was_emptied() {
    let test = queue().pop(pop).reopen(open).skip_creation().without([FaultKind::FailingDisk, FaultKind::FullDisk]);
    assert_finds(|| test.without(UNNEEDED).assert_ok(), &["header claims"]);
}

#[test]
fn it_does_not_open_after_a_crash_in_its_creation() {
    assert_finds(|| queue().reopen(open).without(UNNEEDED).assert_ok(), &["file too short"]);
}

#[test]
fn an_element_is_unreadable_after_a_failed_write() {
    let test = queue().reopen(open).skip_creation().without([FaultKind::FailingDisk]);
    assert_finds(|| test.without(UNNEEDED).assert_ok(), &["after a failed call", "ENOSPC"]);
}
