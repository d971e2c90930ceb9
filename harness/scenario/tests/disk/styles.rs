//! Ways in which programs store a record, and whether a crash may then lose it.

use crate::machine::Call::{
    Allocate, Create, Fdatasync, Fsync, Link, Mkdir, Rename, Sync, Write, WriteDirect, WriteDsync,
};
use crate::machine::{Call, Machine};
use crate::{A, EXT4, STRICT, after};
use proofmark_scenario::disk::{Before, PAGE};
use std::time::Duration;

/// A name, and the calls that store eight bytes of 2 after the eight bytes of 1 in `a`.
type Style = (&'static str, fn(&mut Machine));

const PUT: Call = Write("a", 8..16, 2);

const LOSE: &[Style] = &[
    ("write, also with sync_file_range, a private msync or syncfs elsewhere", |it| it.run(&[PUT])),
    ("copy_file_range, sendfile, splice or cat", copy),
    ("store into an old mapping", store),
    ("rename", |it| temporary(it, "t", &[], &[Rename("t", "a"), Fsync("")])),
    ("rename of allocated blocks", |it| temporary(it, "t", &[Allocate("t", 0..16)], &[Rename("t", "a"), Fsync("")])),
    ("rename from another directory", |it| temporary(it, "d/t", &[], &[Rename("d/t", "a")])),
    ("rename without a sync of the directory", |it| temporary(it, "t", &[], &[Fsync("t"), Rename("t", "a")])),
    ("fdatasync after the rename", |it| temporary(it, "t", &[], &[Fsync("t"), Rename("t", "a"), Fdatasync("a")])),
    ("allocation ahead, and a sync of another file", |it| {
        it.run(&[PUT, Allocate("a", 16..16 + PAGE), Write("index", 0..1, 9), Fsync("index")]);
    }),
    ("O_DSYNC for another page", |it| it.run(&[PUT, WriteDsync("a", 4 * PAGE..4 * PAGE + 8, 0)])),
];

const KEEP: &[Style] = &[
    ("fsync", |it| it.run(&[PUT, Fsync("a")])),
    ("fsync after a copy", |it| {
        copy(it);
        it.run(&[Fsync("a")]);
    }),
    ("msync", |it| {
        store(it);
        it.disk.sync_range(A, 0..PAGE, it.disk.stamp());
    }),
    ("O_DSYNC, RWF_DSYNC or chattr +S", |it| it.run(&[WriteDsync("a", 8..16, 2)])),
    ("O_DIRECT with O_DSYNC", |it| {
        it.run(&[WriteDirect("a", 8..16, 2)]);
        it.disk.sync_range(A, 8..16, it.disk.stamp());
    }),
    ("link of a synced file whose first name is not durable, as with O_TMPFILE", |it| {
        temporary(it, "d/t", &[], &[Fsync("d/t"), Link("d/t", "t"), Rename("t", "a"), Fsync("")]);
    }),
    ("fsync through another link", |it| it.run(&[Link("a", "hard"), PUT, Fsync("hard")])),
    ("fsync, and an unsynced rename of another file", |it| {
        it.run(&[PUT, Fsync("a")]);
        temporary(it, "t", &[], &[Fsync("t"), Rename("t", "index")]);
    }),
    ("synced log before an unsynced copy", |it| it.run(&[PUT, Fsync("a"), Write("index", 0..16, 2)])),
];

const NEED_EXT4: &[Style] = &[
    ("fsync after the rename", |it| temporary(it, "t", &[], &[Fsync("t"), Rename("t", "a"), Fsync("a")])),
    ("sync of another directory", |it| temporary(it, "t", &[], &[Fsync("t"), Rename("t", "a"), Fsync("d")])),
    ("O_DIRECT and a commit", |it| it.run(&[WriteDirect("a", 8..16, 2), Fsync("")])),
    ("rename and 5 seconds", |it| {
        temporary(it, "t", &[], &[Rename("t", "a")]);
        it.disk.advance(Duration::from_secs(5));
    }),
];

#[test]
fn each_style_loses_or_keeps_its_record() {
    for (styles, expected) in [(LOSE, [false, false]), (KEEP, [true, true]), (NEED_EXT4, [true, false])] {
        for (name, style) in styles {
            for (settings, is_safe) in [EXT4, STRICT].into_iter().zip(expected) {
                let mut machine = after(settings, 8, &[Create("index"), Mkdir("d"), Sync]);
                style(&mut machine);

                let states = machine.states();
                let keeps = |state: &_| {
                    let tree = machine.tree(&states.outcome(state));
                    tree["a"].as_ref().unwrap().starts_with([[1; 8], [2; 8]].as_flattened())
                };
                assert!(keeps(&states.nothing_lost()), "{name}");
                assert_eq!(keeps(&states.all_lost()), is_safe, "{name}, {settings:?}");
                assert_eq!(states.every(100).unwrap().iter().all(keeps), is_safe, "{name}, {settings:?}");
            }
        }
    }
}

fn temporary(machine: &mut Machine, path: &'static str, before: &[Call], after: &[Call]) {
    machine.run(&[&[Create(path)], before, &[Write(path, 0..8, 1), Write(path, 8..16, 2)], after].concat());
}

/// Writes with a call whose length is only an upper bound.
fn copy(machine: &mut Machine) {
    machine.disk.write(A, 8..u64::MAX, Before { length: 8, bytes: &[] });
    machine.files[A as usize].extend([2; 8]);
}

fn store(machine: &mut Machine) {
    machine.run(&[Write("a", 8..PAGE, 0), Sync]);
    let contents = &mut machine.files[A as usize];
    machine.disk.map(A, contents.clone());
    machine.disk.advance(Duration::from_secs(29));
    contents[8..16].fill(2);
    machine.disk.observe(A, 0, contents, PAGE);
    machine.disk.advance(Duration::from_secs(33));
}
