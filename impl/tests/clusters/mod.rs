//! Clusters of cores, mostly in virtual time.

mod corruption;
mod failure_detector;
mod sharding;
mod virtual_time;
