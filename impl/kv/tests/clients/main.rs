//! Tests of the HTTP API with other people's programs: etcd, curl, etcd3gw and Patroni.
//!
//! They have an executable of their own, since Patroni's timeouts expire if other tests keep the processors busy.

#![cfg(unix)]

mod curl;
mod differential;
mod etcd3gw;
mod http;
mod manual;
mod patroni;
mod programs;
mod servers;
