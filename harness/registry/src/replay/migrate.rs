//! Migrates the states of stored counterexamples.
//!
//! The states of linked code show its fields. If the code loses a field, the stored states would differ from today's,
//! and a replay could only repeat the actions.

use proofmark_check::counterexample_file::Saved;
use proofmark_vocabulary::Value;
use std::mem;

/// Removes the flags that the code of the file's model no longer has.
pub(super) fn remove_lost_flags(saved: &mut Saved) {
    for (_, flag) in LOST_FLAGS.iter().filter(|(model, _)| *model == saved.model) {
        for step in &mut saved.steps {
            remove_flag(&mut step.state, flag);
        }
    }
}

fn remove_flag(value: &mut Value, flag: &str) {
    match value {
        Value::Boolean(_) | Value::Integer(_) => {}
        // Records on a disk are shown as `Debug` text.
        Value::Text(text) => {
            *text = text.replace(&format!("{flag}: false, "), "").replace(&format!("{flag}: true, "), "");
        }
        Value::Set(members) => {
            for mut member in mem::take(members) {
                remove_flag(&mut member, flag);
                members.insert(member);
            }
        }
        Value::List(items) => {
            for item in items {
                remove_flag(item, flag);
            }
        }
        Value::Record(fields) => {
            fields.remove(flag);
            for field in fields.values_mut() {
                remove_flag(field, flag);
            }
        }
        Value::Variant(_, content) => remove_flag(content, flag),
    }
}

/// Each model with a Boolean field that its states had in an earlier release.
const LOST_FLAGS: &[(&str, &str)] = &[("distributed-transactions.cluster", "uses_version_4")];
