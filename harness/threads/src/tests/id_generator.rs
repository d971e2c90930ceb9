//! The panic hook ignores the crate `generator`, but not a user's file with such a name.

use super::{ManuallyDrop, Threads, Value, assert_race};

#[test]
fn a_race_in_this_file_is_found() {
    let test = Threads::shuttle(|| Value::new(0))
        .operation("write", |value, call| ManuallyDrop::new(Value { id: value.id }).replace(call.number()));
    assert_race(test.pin("; write | write;"), "another writes it");
}
