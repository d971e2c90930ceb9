//! Tests of omnipaxos 0.2.4. `docs/tutorials/omnipaxos.md` explains the first, and `DEFECTS.md` the others.

mod fixed_schedules;
mod other_defects;
mod setup;
mod tutorial;
