//! Runs blocking code on a simulated host, and maps files.

use proofmark_sim::internal::GAP_OF_PLATFORM;
use proofmark_sim::{Cluster, Fault, FaultKind, Plan, Reply, Report, Simulation, Verdict, workload};
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{future, io, ptr};

/// Returns a simulation of the server `a`, which `add_server` adds. Its clients ask it nothing.
pub fn simulation(clients: usize, add_server: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Simulation {
    let simulation = Simulation::new(move |cluster| {
        add_server(cluster);
        let new_id = async |(): &mut (), _: &_| Ok(Reply::ok(proofmark_sim::random().cast_signed()));
        cluster.clients(clients, workload::unique_ids(), async |_| Ok(()), new_id);
    });
    simulation.accept(GAP_OF_PLATFORM).timeout(Duration::from_millis(20))
}

/// Returns a fault of the server `a`.
pub fn fault(kind: FaultKind, start_ms: u64, end_ms: u64) -> Fault {
    let mut fault = Fault::new(kind, start_ms, end_ms);
    fault.hosts = vec!["a".to_owned()];
    fault
}

/// Replays a plan, which must pass.
#[track_caller]
pub fn passes(simulation: &Simulation, plan: &Plan) {
    let report = simulation.replay(plan).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

/// Calls a function on a thread at each start of a host. A fault strikes after half of the duration.
///
/// The function gets an empty directory that also exists on the real disk, and must stay empty there.
pub fn run(duration_ms: u64, kind: Option<FaultKind>, work: impl Fn(&Path) + Send + Sync + 'static) -> Report {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_owned();
    let unfinished = Arc::new(AtomicU64::new(0));
    let its_unfinished = Arc::clone(&unfinished);
    let work = Arc::new(move || {
        its_unfinished.fetch_add(1, Ordering::Relaxed);
        work(&path);
        its_unfinished.fetch_sub(1, Ordering::Relaxed);
    });

    let of_setup = Arc::clone(&unfinished);
    let simulation = simulation(1, move |cluster| {
        of_setup.store(0, Ordering::Relaxed);
        let work = Arc::clone(&work);
        cluster.server("a", async move || {
            let work = Arc::clone(&work);
            tokio::task::spawn_blocking(move || work()).await?;
            future::pending::<io::Result<()>>().await
        });
    });
    let faults = kind.into_iter().map(|kind| fault(kind, duration_ms / 2, duration_ms / 2 + 1));
    let report = simulation.quiet_time(Duration::ZERO).replay(&Plan::new(0, duration_ms, faults.collect())).unwrap();

    assert!(report.verdict() != Verdict::Ok || unfinished.load(Ordering::Relaxed) == 0, "the run was too short");
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 0, "a call has reached the real disk");
    report
}

/// A mapping of the start of a file. An access beyond the end of the file kills the test.
pub struct Mapping {
    pub start: *mut libc::c_void,
    pub length: usize,
}

impl Mapping {
    pub fn new(file: &File, length: usize, access: i32, flags: i32) -> io::Result<Self> {
        // SAFETY: The kernel chooses unused addresses.
        let start = unsafe { libc::mmap(ptr::null_mut(), length, access, flags, file.as_raw_fd(), 0) };
        if start == libc::MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(Self { start, length }) }
    }

    pub fn load(&self, offset: usize) -> u8 {
        assert!(offset < self.length);
        // SAFETY: The byte is mapped.
        unsafe { self.start.cast::<u8>().wrapping_add(offset).read_volatile() }
    }

    /// Makes the mapping writable, and stores a byte.
    pub fn store(&self, offset: usize, byte: u8) -> io::Result<()> {
        assert!(offset < self.length);
        // SAFETY: The range is that of this mapping.
        checked(unsafe { libc::mprotect(self.start, self.length, libc::PROT_READ | libc::PROT_WRITE) })?;
        // SAFETY: The byte is mapped and writable, and there is no reference to it.
        unsafe { self.start.cast::<u8>().wrapping_add(offset).write_volatile(byte) };
        Ok(())
    }

    /// Syncs the page that begins at an offset.
    pub fn sync(&self, offset: usize) -> io::Result<()> {
        // SAFETY: The call changes no memory.
        checked(unsafe { libc::msync(self.start.wrapping_byte_add(offset), 1, libc::MS_SYNC) }).map(drop)
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: The range is that of this mapping, and there is no reference to it.
        unsafe { libc::munmap(self.start, self.length) };
    }
}

/// Returns the result of a C function, or its error if that is negative.
pub fn checked(result: impl TryInto<usize>) -> io::Result<usize> {
    result.try_into().map_err(|_| io::Error::last_os_error())
}
