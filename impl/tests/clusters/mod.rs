//! Clusters of failure detectors and of shards, mostly in virtual time.

mod failure_detector;
mod sharding;
mod virtual_time;
