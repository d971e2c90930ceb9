//! Fixed schedules that confirm each defect without the search. They pass by asserting the wrong behaviour.

mod augrim;
mod foca;
mod noraft;
mod raft;
