//! The things that cannot be simulated.

use crate::gaps::has_gap;
use crate::{add_idle_client, starting};
use proofmark_sim::{FaultKind, Report, Simulation, Verdict};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, mpsc};
use std::time::Duration;
use std::{fs, net, thread};
use tempfile::NamedTempFile;

fn simulation(main: impl Fn() -> io::Result<()> + Send + Sync + 'static) -> Simulation {
    let main = Arc::new(main);
    starting(async move || main()).seeds(2).faults([FaultKind::Kill])
}

#[track_caller]
fn assert_escapes(report: &Report, cause: &str) {
    let text = report.to_string();
    assert!(report.verdict() == Verdict::Incomplete && report.rule().is_none(), "{text}");
    assert!(text.starts_with("incomplete: the run of seed ") && text.contains(cause), "{text}");
}

#[test]
fn a_real_file_may_be_a_log_but_may_not_be_read_back() {
    let run = |then: fn(&NamedTempFile) -> io::Result<()>| {
        let log = NamedTempFile::new_in(std::env::temp_dir().canonicalize().unwrap()).unwrap();
        simulation(move || log.as_file().write_all(b".").and_then(|()| then(&log))).run()
    };
    let report = run(|_| fs::read("Cargo.toml").map(drop));
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    assert!(report.to_string().contains("note: a host has appended to the real /"), "{report}");

    assert_escapes(&run(|log| fs::read(log.path()).map(drop)), "to which a host has written");
    assert_escapes(&run(|log| log.as_file().read_exact_at(&mut [0], 0)), "to which a host has written");
    assert_escapes(&run(|log| log.as_file().write_all_at(b".", 0)), "a calls `pwrite` for the real /");
}

#[test]
fn overwriting_a_real_file_is_a_gap_unless_the_file_is_named() {
    let real = NamedTempFile::new().unwrap();
    let text = ".".repeat(1_000);
    fs::write(&real, &text).unwrap();
    let file = fs::File::options().write(true).open(&real).unwrap();
    let overwriting = simulation(move || (&file).write_all(b"!"));

    has_gap(overwriting.clone(), Verdict::Incomplete, "discarded-writes");
    assert_eq!(fs::read_to_string(&real).unwrap(), text);
    assert_eq!(overwriting.real_files([&real]).run().verdict(), Verdict::Ok);
    assert!(fs::read_to_string(&real).unwrap().starts_with('!'));
}

#[test]
fn a_real_file_may_be_synced_only_if_it_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("log");
    let log = fs::File::create(&path).unwrap();
    let logging = simulation(move || (&log).write_all(b".").and_then(|()| log.sync_all()));
    assert_escapes(&logging.run(), &format!("a calls `fsync` for the real {}", path.canonicalize().unwrap().display()));
    assert_eq!(logging.real_files([&path]).run().verdict(), Verdict::Ok);

    let created = directory.path().join("created");
    let creating = simulation(move || fs::write(&created, "text")).real_files([directory.path()]);
    assert_eq!(creating.run().verdict(), Verdict::Ok);
    assert_eq!(fs::read_to_string(directory.path().join("created")).unwrap(), "text");
}

#[test]
fn printing_and_reading_are_no_escapes() {
    let reads = simulation(|| {
        io::stderr().write_all(b" ")?;
        fs::write("/dev/null", fs::read("Cargo.toml")?)?;
        thread::available_parallelism().map(drop)
    });
    assert_eq!(reads.run().verdict(), Verdict::Ok);
}

#[test]
fn real_and_unknown_sockets_are_escapes() {
    let real = net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let sends = simulation(move || real.send_to(b".", real.local_addr()?).map(drop));
    assert_escapes(&sends.run(), "a calls `sendto` for the real socket:[");
    let local = simulation(|| std::os::unix::net::UnixDatagram::unbound().map(drop));
    assert_escapes(&local.run(), "a calls `socket` for neither TCP nor UDP");
    let pair = simulation(|| tokio::net::UnixStream::pair().map(drop));
    assert_escapes(&pair.run(), "a calls `epoll_ctl` for the real socket:[");
    let blocks = simulation(|| net::TcpListener::bind("0.0.0.0:1")?.accept().map(drop));
    assert_escapes(&blocks.run(), "a waits for a blocking socket in a task");
}

#[test]
fn other_programs_and_symbolic_links_are_refused() {
    let starts = simulation(|| std::process::Command::new("true").status().map(drop));
    assert_escapes(&starts.run(), "a starts another program");
    assert_escapes(&simulation(|| std::os::unix::fs::symlink("a", "/b")).run(), "a calls `symlink` for /b");
}

#[test]
fn a_host_that_repeats_a_refused_call_does_not_wait_for_the_watchdog() {
    static IS_REPORTED: AtomicBool = AtomicBool::new(false);
    let repeats = simulation(|| {
        while std::os::unix::fs::symlink("a", "/b").is_err() && !IS_REPORTED.load(Ordering::Relaxed) {}
        Ok(())
    });
    let report = repeats.seeds(1).watchdog(Duration::from_hours(24)).run();
    IS_REPORTED.store(true, Ordering::Relaxed);
    assert_escapes(&report, "a calls `symlink` for /b");
}

#[test]
fn a_static_cannot_keep_a_file_or_a_thread() {
    static FILE: LazyLock<fs::File> = LazyLock::new(|| fs::File::create("/log").unwrap());
    static POOL: LazyLock<mpsc::Sender<()>> = LazyLock::new(|| {
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || receiver.iter().count());
        sender
    });
    assert_escapes(&simulation(|| (&*FILE).write_all(b".")).run(), "that another process has opened");
    let report = simulation(|| POOL.send(()).map_err(io::Error::other)).seeds(1).run();
    assert_escapes(&report, "a wakes a thread that an ended process has started");
}

#[test]
fn a_thread_of_the_setup_may_get_no_work() {
    let simulation = crate::simulate(|cluster| {
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || receiver.iter().count());
        cluster.server("a", async move || -> io::Result<()> {
            loop {
                sender.send(()).map_err(io::Error::other)?;
                crate::sleep(50).await;
            }
        });
        add_idle_client(cluster);
    });
    assert_escapes(&simulation.faults([]).run(), "a wakes a thread that the setup has started");
}

#[test]
fn an_exit_or_an_abort_ends_only_the_run() {
    let exits = simulation(|| std::process::exit(0)).seeds(1).run();
    assert!(exits.rule() == Some("exit") && exits.to_string().contains("a exits at 0 ms."), "{exits}");

    let aborts = simulation(|| {
        thread::spawn(|| {
            while fs::write("/file", "data").is_ok() {
                thread::sleep(Duration::from_millis(5));
            }
            std::process::abort()
        });
        Ok(())
    });
    assert_eq!(aborts.run().verdict(), Verdict::Ok, "the thread of a killed process has no effect");
    assert_escapes(&aborts.faults([FaultKind::FailingDisk]).seeds(10).run(), "a aborts after a disk error");
}
