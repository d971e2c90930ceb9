use crate::assert_finds;
use proofmark_testing::driver::Result;
use proofmark_testing::ready::Log;
use queue_file::QueueFile;

fn open() -> Result<QueueFile> {
    Ok(QueueFile::open("/queue")?)
}

fn queue() -> Log<QueueFile> {
    Log::new(open).append(|queue, entry| Ok(queue.add(entry)?)).read(|queue| Ok(queue.iter().collect()))
}

fn pop(queue: &mut QueueFile) -> Result<Option<Vec<u8>>> {
    let entry = queue.peek()?;
    queue.remove()?;
    Ok(entry)
}

#[test]
fn it_does_not_open_after_it_was_emptied() {
    assert_finds(|| queue().pop(pop).reopen(open).skip_creation().run(), &["header claims"]);
}

#[test]
fn it_does_not_open_after_a_crash_in_its_creation() {
    assert_finds(|| queue().reopen(open).run(), &["file too short"]);
}

#[test]
fn an_element_is_unreadable_after_a_failed_write() {
    assert_finds(|| queue().reopen(open).skip_creation().run(), &["ENOSPC"]);
}
