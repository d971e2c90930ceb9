//! Deterministic simulation of tokio programs.
//!
//! A [`Simulation`] runs your servers and clients with many seeds, each with its own plan of faults. It checks the
//! clients' history, and shrinks a plan that fails. A [`Cluster`] names the hosts, and a [`Report`] has the verdict.
//!
//! # Hooks
//!
//! On Linux with glibc, the program needs no change. The default feature `hooks` redirects the calls with which the
//! hosts reach clocks, random numbers, threads, files and sockets. Elsewhere, the program must use [`net`], [`fs`] and
//! the functions of this crate in tests, as this example does.
//!
//! ```
//! use proofmark_sim::net::{TcpListener, TcpStream};
//! use proofmark_sim::{Reply, Simulation, workload};
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//!
//! /// Serves a counter, which it keeps only in memory.
//! async fn serve() -> std::io::Result<()> {
//!     let (listener, mut count) = (TcpListener::bind("0.0.0.0:7000").await?, 0);
//!     loop {
//!         let (mut stream, _) = listener.accept().await?;
//!         if let Ok(amount) = stream.read_i64().await {
//!             count += amount;
//!             _ = stream.write_i64(count).await;
//!         }
//!     }
//! }
//!
//! let simulation = Simulation::new(|cluster| {
//!     cluster.server("counter", serve);
//!     let connect = async |_| Ok(());
//!     cluster.clients(2, workload::counter(), connect, async |(), request| {
//!         let mut stream = TcpStream::connect("counter:7000").await?;
//!         stream.write_i64(request.value.as_int().unwrap_or(0)).await?;
//!         Ok(Reply::ok(stream.read_i64().await?))
//!     });
//! });
//! // A test would call `assert_ok` instead.
//! let report = simulation.timeout(std::time::Duration::from_millis(100)).run();
//! assert_eq!(report.rule(), Some("counter-out-of-range"));
//! assert_eq!(report.plan().unwrap().faults.len(), 1);
//! ```
//!
//! # Source
//!
//! Each group of modules imports only those above it.
//!
//! | Group | Contents |
//! | --- | --- |
//! | `util` | a hash that is the same in every run |
//! | `faults` | the plan of a run, its active faults, and their aiming |
//! | `kernel` | the simulated clocks, disks, sockets, threads and processes |
//! | `api` | the functions and types that a program can use during a run |
//! | `campaign` | clusters, runs, checks and reports |
//! | `crash_points` | crashes of a single program at each of its calls |

mod api;
mod campaign;
#[cfg(feature = "crash-points")]
pub mod crash_points;
mod faults;
mod kernel;
mod util;

pub use api::context::{disk_fault, note, now, plan, random, reached, system_time, violation};
pub use api::{fs, net, signal};
pub use campaign::cluster::{Cluster, Error, Reply};
pub use campaign::report::Report;
pub use campaign::simulation::Simulation;
pub use proofmark_base::Verdict;
pub use proofmark_base::monitors;
pub use proofmark_history::{self as history, Value};
#[doc(inline)]
pub use proofmark_scenario::disk::Durability;
pub use proofmark_scenario::{Fault, FaultKind, Plan, PlanError, Request, Rng, Traffic, Workload, workload};
#[cfg(feature = "trace")]
pub use {proofmark_recorder::Recorder, proofmark_vocabulary as vocabulary};

/// Parts for the tests of proofmark. They are not public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::campaign::gaps::{GAP_OF_PLATFORM, KINDS};
}
