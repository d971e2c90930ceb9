//! Tests of the model. `examples/ext4` compares it with a real file system.

mod machine;
mod properties;
mod rules;
mod styles;

use machine::{Call, Machine};
use proofmark_scenario::disk::{Durability, Settings};

const EXT4: Settings = Settings { durability: Durability::Ext4, atomic_sectors: true };
const STRICT: Settings = Settings { durability: Durability::Strict, atomic_sectors: true };
const BYTEWISE: Settings = Settings { durability: Durability::Strict, atomic_sectors: false };

/// The number of the file `a`.
const A: u64 = 1;

/// Returns a machine after some calls. Before them, it has the durable file `a` with this many ones.
fn after(settings: Settings, length: u64, calls: &[Call]) -> Machine {
    let mut machine = Machine::new(settings);
    machine.run(&[Call::Create("a"), Call::Write("a", 0..length, 1), Call::Sync]);
    machine.run(calls);
    machine
}

/// Describes all that a crash may leave, in alphabetical order.
fn trees(machine: &Machine) -> Vec<String> {
    let states = machine.states();
    let every = states.every(2_000).expect("too many states");
    let mut trees: Vec<_> =
        every.iter().map(|state| machine::describe(&machine.tree(&states.outcome(state)))).collect();
    trees.sort();
    trees.dedup();
    trees
}
