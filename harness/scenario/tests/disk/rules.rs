//! The exact states after short sequences. `a=1x4,0x2` is a file with four ones and two zeros.

use crate::machine::Call::{
    Create, Fdatasync, Fsync, Mkdir, Punch, Remove, Rename, Resize, Rewrite, Sync, Write, WriteDirect, WriteDsync,
};
use crate::machine::describe;
use crate::{A, BYTEWISE, EXT4, STRICT, after, trees};
use proofmark_scenario::disk::{Before, Loss, Lost, PAGE, Space};
use std::iter;
use std::time::Duration;

#[test]
fn a_sector_has_one_of_its_versions_unless_it_is_not_atomic() {
    let calls = [Write("a", 0..1, 2), Write("a", 1..2, 3)];
    assert_eq!(trees(&after(STRICT, 2, &calls)), ["a=1x2", "a=2x1,1x1", "a=2x1,3x1"]);
    assert_eq!(trees(&after(BYTEWISE, 2, &calls)), ["a=1x1,3x1", "a=1x2", "a=2x1,1x1", "a=2x1,3x1"]);
    assert_eq!(trees(&after(BYTEWISE, PAGE, &[Write("a", 0..PAGE, 1)])), ["a=1x4096"]);
}

#[test]
fn overwritten_sectors_are_independent() {
    let expected = ["a=1x1024", "a=1x512,2x512", "a=2x1024", "a=2x512,1x512"];
    assert_eq!(trees(&after(EXT4, 1024, &[Write("a", 0..1024, 2)])), expected);
}

#[test]
fn appended_pages_are_independent_of_each_other_and_of_the_length() {
    let expected = ["a=", "a=0x4096", "a=0x4096,2x904", "a=0x5000", "a=2x4096", "a=2x4096,0x904", "a=2x5000"];
    assert_eq!(trees(&after(EXT4, 0, &[Write("a", 0..5000, 2)])), expected);
}

#[test]
fn old_and_new_blocks_do_not_mix() {
    for settings in [EXT4, STRICT] {
        assert_eq!(trees(&after(settings, 600, &[Rewrite("a", 4, 2)])), ["a=", "a=0x4", "a=1x600", "a=2x4"]);
    }
}

#[test]
fn a_truncation_clears_the_rest_of_its_page_in_place() {
    let expected = ["a=1x4000", "a=1x4000,0x96,1x904", "a=1x5000"];
    assert_eq!(trees(&after(EXT4, 5000, &[Resize("a", 4000)])), expected);
}

#[test]
fn a_commit_keeps_only_the_whole_pages_of_a_hole() {
    let calls = [Punch("a", 4000..2 * PAGE), Fsync("")];
    assert_eq!(trees(&after(EXT4, 2 * PAGE, &calls)), ["a=1x4000,0x4192", "a=1x4096,0x4096"]);
}

#[test]
fn any_sync_on_ext4_flushes_a_direct_overwrite() {
    let calls = [Create("b"), Sync, WriteDirect("a", 0..512, 2), Fdatasync("b")];
    assert_eq!(trees(&after(EXT4, 512, &calls)), ["a=2x512 b="]);
    assert_eq!(trees(&after(EXT4, 0, &calls)), ["a= b=", "a=2x512 b="]);
}

#[test]
fn only_new_blocks_need_the_journal() {
    let overwrite = [Create("b"), Write("a", 0..4, 2)];
    assert_eq!(trees(&after(EXT4, 4, &overwrite)), ["a=1x4", "a=1x4 b=", "a=2x4", "a=2x4 b="]);
    let into_hole = [Resize("a", 4), Sync, Create("b"), Write("a", 0..4, 2)];
    assert_eq!(trees(&after(EXT4, 0, &into_hole)), ["a=0x4", "a=0x4 b=", "a=2x4 b="]);
}

#[test]
fn fdatasync_commits_the_journal_only_up_to_the_last_allocation() {
    let calls = [Create("b"), Write("a", 0..4, 2), Create("c"), Fdatasync("a")];
    assert_eq!(trees(&after(EXT4, 2, &calls)), ["a=2x4 b=", "a=2x4 b= c="]);
    assert_eq!(trees(&after(EXT4, 4, &calls)), ["a=2x4", "a=2x4 b=", "a=2x4 b= c="]);
}

#[test]
fn a_resize_to_a_length_that_writeback_may_have_stored_needs_no_commit() {
    let calls = |length| [Write("a", 0..5000, 2), Create("b"), Resize("a", length), Fdatasync("a")];
    assert_eq!(trees(&after(EXT4, 0, &calls(PAGE))), ["a=2x4096", "a=2x4096 b="]);
    assert_eq!(trees(&after(EXT4, 0, &calls(4000))), ["a=2x4000 b="]);
}

/// fsync(2): "Calling `fsync()` does not necessarily ensure that the entry in the directory containing the file has
/// also reached disk."
#[test]
fn only_ext4_keeps_the_name_of_a_synced_file() {
    let calls = [Create("b"), Fsync("b")];
    assert_eq!(trees(&after(EXT4, 0, &calls)), ["a= b="]);
    assert_eq!(trees(&after(STRICT, 0, &calls)), ["a=", "a= b="]);
}

#[test]
fn a_replacing_rename_on_ext4_keeps_the_length_but_not_the_data() {
    let calls = [Create("t"), Write("t", 0..4, 2), Rename("t", "a"), Fsync("")];
    assert_eq!(trees(&after(EXT4, 1, &calls)), ["a=0x4", "a=2x4"]);
    assert_eq!(trees(&after(STRICT, 1, &calls)), ["a=", "a=0x4", "a=2x4"]);
}

#[test]
fn a_replacing_rename_leaves_a_durable_truncation_as_it_is() {
    let calls = [Create("t"), Write("t", 0..4, 2), Resize("t", 2), Fsync(""), Rename("t", "a"), Write("a", 2..9, 3)];
    assert!(trees(&after(EXT4, 1, &calls)).contains(&"a=1x1 t=0x2".to_owned()));
}

#[test]
fn strict_names_need_only_what_keeps_the_tree_whole() {
    let strict = |calls: &[_]| trees(&after(STRICT, 0, calls));
    assert_eq!(strict(&[Create("b"), Remove("a")]), ["", "a=", "a= b=", "b="]);
    assert_eq!(strict(&[Mkdir("d"), Create("d/b"), Rename("d", "e"), Fsync("")]), ["a= e/", "a= e/ e/b="]);
    assert_eq!(strict(&[Mkdir("d"), Rename("a", "d/a"), Fsync("d")]), ["d/ d/a="]);

    let mut machine = after(STRICT, 0, &[Mkdir("d"), Create("d/b"), Fsync("d")]);
    assert_eq!(trees(&machine), ["a=", "a= d/ d/b="]);
    machine.disk.sync_directory_and_origin(A + 1, machine.disk.stamp());
    assert_eq!(trees(&machine), ["a= d/ d/b="]);
}

#[test]
fn a_sync_covers_only_what_preceded_its_start() {
    let mut machine = after(EXT4, 0, &[Write("a", 0..1, 2), Write("a", 1..2, 3)]);
    machine.disk.fsync(A, machine.disk.stamp() - 1);
    assert_eq!(trees(&machine), ["a=2x1", "a=2x1,0x1", "a=2x1,3x1"]);
}

#[test]
fn ext4_writes_names_after_5_seconds_and_data_after_30() {
    let mut machine = after(EXT4, 1, &[Write("a", 0..1, 2), Create("b")]);
    for (seconds, count) in [(4, 4), (5, 2), (29, 2), (30, 1)] {
        machine.disk.advance(Duration::from_secs(seconds));
        assert_eq!(trees(&machine).len(), count, "after {seconds} s");
    }
}

#[test]
fn a_call_that_fails_changes_nothing() {
    for settings in [EXT4, STRICT] {
        let mut machine = after(settings, 2, &[]);
        machine.disk.write(A, 1..9000, Before { length: 2, bytes: &[1] });
        machine.disk.allocate(A, 5000, 2);
        machine.disk.resize(A, 0, Before { length: 2, bytes: &[1, 1] });
        assert_eq!(trees(&machine), ["a=1x2"]);
    }
}

#[test]
fn discarded_writes_stay_lost_after_another_sync() {
    let mut machine = after(STRICT, 2, &[Write("a", 0..4, 2), Write("a", 1..3, 3)]);
    for patch in machine.disk.discard(A, machine.disk.stamp() - 1, 4).unwrap() {
        patch.apply(&mut machine.files[A as usize]);
    }
    assert_eq!(trees(&machine), ["a=1x1,3x1", "a=1x1,3x2,0x1", "a=1x2", "a=1x2,0x2"]);
    machine.run(&[Fsync("a")]);
    assert_eq!(trees(&machine), ["a=1x1,3x2,0x1"]);
    assert_eq!(machine.disk.discard(A, machine.disk.stamp(), 4), None);
}

#[test]
fn a_long_log_can_be_torn_and_a_synced_one_takes_no_memory() {
    let records = || (0..100_000).map(|index| index * 10..index * 10 + 10);
    let synced = after(EXT4, 0, &records().map(|range| WriteDsync("a", range, 2)).collect::<Vec<_>>());
    assert_eq!(synced.disk.memory(), 0);

    let states = after(EXT4, 0, &records().map(|range| Write("a", range, 2)).collect::<Vec<_>>()).states();
    let mut rng = fastrand::Rng::with_seed(0);
    let counts: Vec<_> = (0..10).map(|_| states.losses(&states.random(&mut |end| rng.u64(..end))).len()).collect();
    assert!(counts.iter().filter(|count| (1..100_000).contains(*count)).count() > 5, "{counts:?}");
}

#[test]
fn losses_name_their_changes() {
    let machine = after(STRICT, 8, &[Write("a", 2..6, 2), Resize("a", 20), Rename("a", "b")]);
    let states = machine.states();
    let lost = [Lost::Bytes(iter::once(2..6).collect()), Lost::Length { kept: 8, written: 20 }, Lost::Name];
    let expected: Vec<_> =
        iter::zip(3.., lost).map(|(stamp, what)| Loss { stamp, file: A, what, is_whole: true }).collect();
    assert_eq!(states.losses(&states.all_lost()), expected);
}

/// The bug that redb has fixed in its commit fd82cedb.
#[test]
fn a_single_loss_keeps_a_header_without_the_growth_of_its_file() {
    for settings in [EXT4, BYTEWISE] {
        let machine =
            after(settings, PAGE, &[Resize("a", 9 * PAGE), Write("a", PAGE..9 * PAGE, 2), Write("a", 0..320, 3)]);
        let states = machine.states();
        assert!(states.single_losses().any(|it| describe(&machine.tree(&states.outcome(&it))) == "a=3x320,1x3776"));
    }
}

/// The bug that redb has fixed in its commit 8e04e95b needs a slot with a new transaction ID and old roots.
/// The pages of that transaction must be lost, since they overwrite those roots.
#[test]
fn an_early_tear_falls_between_the_fields_of_a_header_among_many_pages() {
    let mut machine = after(BYTEWISE, 50 * PAGE, &[]);
    let contents = &mut machine.files[A as usize];
    machine.disk.write(A, 0..320, Before { length: 50 * PAGE, bytes: contents });
    for field in [9..10, 72..73, 80..97, 104..105, 112..129, 168..169, 176..192] {
        contents[field].fill(2);
    }
    machine.run(&(1..50).map(|page| Write("a", page * PAGE..(page + 1) * PAGE, 3)).collect::<Vec<_>>());

    let states = machine.states();
    let mut trees = states.tears().take(64).map(|state| describe(&machine.tree(&states.outcome(&state))));
    assert!(trees.any(|tree| tree == "a=1x168,2x1,1x7,2x16,1x204608"));
}

#[test]
fn only_holes_need_space() {
    let mut space = Space::new(10);
    assert!(space.can_create() && !space.allocate(11));
    assert_eq!(space.write(0..100, [10..14, 50..u64::MAX]), 56);
    assert_eq!(space.write(0..56, iter::once(56..u64::MAX)), 56);
    assert!(!space.can_create());
    space.release(3);
    assert!(space.allocate(3));
}
