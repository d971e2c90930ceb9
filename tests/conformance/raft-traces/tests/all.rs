//! Tests of reading and checking traces of Raft.

mod etcd;
mod events;
mod stored;
