//! Each kind of fault, as the program sees it.

use crate::{add_idle_client, forever, plan, sleep};
use futures_core::Stream;
use proofmark_sim::fs::{self, File};
use proofmark_sim::net::{TcpListener, TcpListenerStream, TcpStream, UdpSocket, lookup_host};
use proofmark_sim::{FaultKind, Plan, Report, Simulation, Verdict};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// What the servers have seen, each with its time.
#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<(u128, String)>>>);

impl Log {
    pub(crate) fn add(&self, seen: &impl ToString) {
        self.0.lock().unwrap().push((proofmark_sim::now().as_millis(), seen.to_string()));
    }

    pub(crate) fn time_of(&self, seen: &str) -> Option<u128> {
        self.0.lock().unwrap().iter().find(|(_, text)| text == seen).map(|(time, _)| *time)
    }

    pub(crate) fn texts(&self) -> Vec<String> {
        self.0.lock().unwrap().iter().map(|(_, text)| text.clone()).collect()
    }
}

/// Runs a program on the servers `a` and `b`. It is told whether it runs on `a`.
pub(crate) fn observe(
    plan: &Plan,
    main: impl AsyncFn(bool, &Log) -> io::Result<()> + Copy + Send + Sync + 'static,
) -> (Log, Report) {
    observe_with(|simulation| simulation, plan, main)
}

/// Like [`observe`], with further settings.
pub(crate) fn observe_with(
    configure: impl FnOnce(Simulation) -> Simulation,
    plan: &Plan,
    main: impl AsyncFn(bool, &Log) -> io::Result<()> + Copy + Send + Sync + 'static,
) -> (Log, Report) {
    let shared = Log::default();
    let log = shared.clone();
    let simulation = crate::simulate(move |cluster| {
        shared.0.lock().unwrap().clear();
        for name in ["a", "b"] {
            let log = shared.clone();
            cluster.server(name, async move || {
                main(name == "a", &log).await?;
                forever().await
            });
        }
        add_idle_client(cluster);
    });
    let report = configure(simulation).quiet_time(Duration::ZERO).replay(plan).unwrap();
    assert!(matches!(report.verdict(), Verdict::Ok | Verdict::Vacuous), "{report}");
    (log, report)
}

/// Connects the servers. At about 50 ms, each sends its name. It logs all that it reads.
async fn exchange(is_a: bool, log: &Log) -> io::Result<()> {
    let mut stream =
        if is_a { TcpListener::bind("0.0.0.0:1").await?.accept().await?.0 } else { TcpStream::connect("a:1").await? };
    sleep(45).await;
    stream.write_all(if is_a { b"from a" } else { b"from b" }).await?;
    let mut buffer = [0; 16];
    loop {
        match stream.read(&mut buffer).await {
            Ok(0) => break log.add(&"closed"),
            Ok(length) => log.add(&buffer[..length].escape_ascii()),
            Err(error) => break log.add(&error.kind()),
        }
    }
    Ok(())
}

#[test]
fn a_partition_holds_segments_until_it_ends() {
    let (log, report) = observe(&plan(0, &[("partition", 20, 120, LINK)]), exchange);
    assert_eq!((log.time_of("from a"), log.time_of("from b")), (Some(120), Some(120)));
    assert_eq!((report.fired(FaultKind::Partition), report.verdict()), (1, Verdict::Ok));
}

#[test]
fn a_one_way_partition_holds_one_direction() {
    let (log, _) = observe(&plan(0, &[("one-way-partition", 20, 120, LINK)]), exchange);
    assert_eq!(log.time_of("from a"), Some(120));
    assert!(log.time_of("from b").unwrap() < 60);
}

#[test]
fn a_fault_that_changes_nothing_leaves_the_run_vacuous() {
    let slow = r#""hosts":["a"],"amount_ms":9"#;
    let faults = [("partition", 100, 150, LINK), ("loss", 0, 200, LINK), ("slow-disk", 0, 200, slow), TORN];
    let (log, report) = observe(&plan(0, &faults), exchange);
    assert_eq!((log.texts().len(), report.verdict()), (2, Verdict::Vacuous));
}

#[test]
fn messages_are_delayed() {
    let (log, _) = observe(&plan(0, &[("delay", 20, 120, &format!(r#"{LINK},"amount_ms":99999"#))]), exchange);
    assert_eq!(log.texts(), [""; 0]);
}

#[test]
fn a_short_write_splits_a_message() {
    let (log, _) = observe(&plan(0, &[("short-write", 20, 120, LINK)]), exchange);
    assert!(log.texts().len() > 2 && log.texts().concat().len() == 12, "{:?}", log.texts());
}

#[test]
fn a_reset_wakes_both_readers() {
    let (log, _) = observe(&plan(0, &[("reset", 90, 90, LINK)]), exchange);
    assert_eq!(log.texts()[2..], ["connection reset"; 2]);
    assert_eq!(log.time_of("connection reset"), Some(90));
}

#[test]
fn a_kill_closes_connections_but_a_crash_tells_nobody() {
    assert!(observe(&plan(0, &[("kill", 90, 100, A)]), exchange).0.time_of("closed").unwrap() < 100);
    assert_eq!(observe(&plan(0, &[("crash", 90, 100, A)]), exchange).0.texts().len(), 2);
    // The restarted host does not know the connection on which `b` has sent.
    let (log, _) = observe(&plan(0, &[("crash", 20, 100, A)]), exchange);
    assert!(log.time_of("connection reset").unwrap() > 100);
}

#[test]
fn a_server_can_listen_on_its_own_name_and_accept_from_a_stream() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        if is_a {
            assert_eq!(TcpListener::bind("b:1").await.unwrap_err().kind(), ErrorKind::AddrNotAvailable);
            let listener = TcpListener::bind("a:1").await?;
            assert_eq!(listener.local_addr()?, lookup_host("a:1").await?.next().unwrap());
            let mut streams = TcpListenerStream::new(listener);
            while let Some(stream) = poll_fn(|context| Pin::new(&mut streams).poll_next(context)).await {
                log.add(&stream?.read_u8().await?);
            }
        }
        for number in 1..=3 {
            TcpStream::connect("a:1").await?.write_u8(number).await?;
        }
        Ok(())
    });
    assert_eq!(log.texts(), ["1", "2", "3"]);
}

#[test]
fn servers_can_connect_before_they_accept_and_keep_one_half_each() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let listener = TcpListener::bind("0.0.0.0:1").await?;
        let (_, mut write) = TcpStream::connect(if is_a { "b:1" } else { "a:1" }).await?.into_split();
        let (mut read, _) = listener.accept().await?.0.into_split();
        sleep(10).await;
        write.write_all(b"one ").await?;
        write.write_all(b"read").await?;
        write.shutdown().await.and(write.shutdown().await)?;
        sleep(10).await;
        let mut buffer = [0; 16];
        let length = read.read(&mut buffer).await?;
        log.add(&buffer[..length].escape_ascii());
        drop(listener);
        TcpListener::bind("0.0.0.0:1").await.map(drop)
    });
    assert_eq!(log.texts(), ["one read"; 2]);
}

#[test]
fn a_crash_loses_the_segments_that_a_partition_holds_but_a_kill_does_not() {
    let arrives =
        |kind| observe(&plan(0, &[("partition", 20, 120, LINK), (kind, 70, 80, A)]), exchange).0.time_of("from a");
    assert_eq!((arrives("crash"), arrives("kill")), (None, Some(120)));
}

#[test]
fn the_wall_clock_keeps_its_lead_after_a_restart() {
    let faults = [("clock-jump", 20, 20, r#""hosts":["a"],"amount_ms":70"#), ("crash", 30, 40, A)];
    let (log, _) = observe(&plan(0, &faults), async |_, log| {
        log.add(&(proofmark_sim::system_time().duration_since(std::time::UNIX_EPOCH).unwrap().as_millis() % 1_000));
        Ok(())
    });
    assert_eq!(log.texts(), ["0", "0", "110"]);
}

#[test]
fn datagrams_are_lost_and_not_held() {
    let received = |fault| {
        let (log, _) = observe(&plan(0, &[fault]), async |is_a, log| {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            for _ in 0..90 {
                if is_a {
                    log.add(&socket.recv_from(&mut [0]).await?.0);
                } else {
                    socket.send_to(&[0], "a:1").await?;
                    sleep(1).await;
                }
            }
            Ok(())
        });
        log.texts().len()
    };
    assert_eq!(received(("loss", 150, 200, LINK)), 90);
    assert!((45..75).contains(&received(("loss", 0, 200, LINK))));
    assert!((35..45).contains(&received(("partition", 20, 70, LINK))));
    assert!((35..45).contains(&received(("crash", 20, 70, A))));
}

/// Logs the contents of a file at each start. Syncs its first part at once, and its second part at 100 ms.
async fn append(is_a: bool, log: &Log) -> io::Result<()> {
    if is_a {
        let mut file = File::options().create(true).append(true).open("/file").await?;
        log.add(&fs::read_to_string("/file").await?);
        File::open("/").await?.sync_all().await?;
        file.write_all(b"synced").await?;
        file.sync_all().await?;
        file.write_all(b" pending").await?;
        sleep(100).await;
        file.sync_all().await?;
    }
    Ok(())
}

#[test]
fn a_crash_loses_unsynced_writes_but_a_kill_does_not() {
    let contents = |faults: &[_]| observe(&plan(0, faults), append).0.texts().remove(1);
    assert_eq!(contents(&[("crash", 50, 60, A)]), "synced");
    assert_eq!(contents(&[("kill", 50, 60, A)]), "synced pending");
    assert_eq!(contents(&[("kill", 50, 80, A), ("crash", 60, 70, A)]), "synced");
    assert_eq!(contents(&[("crash", 150, 160, A)]), "synced pending");
    assert_eq!(
        contents(&[("slow-disk", 50, 200, r#""hosts":["a"],"amount_ms":99999"#), ("crash", 150, 160, A)]),
        "synced"
    );
}

#[test]
fn a_torn_write_keeps_a_prefix() {
    let contents = |seed| {
        let (log, report) = observe(&plan(seed, &[TORN, ("crash", 50, 60, A)]), append);
        assert_eq!(report.fired(FaultKind::TornWrite), u64::from(log.texts()[1] != "synced"));
        log.texts().remove(1)
    };
    let all: Vec<_> = (0..48).map(contents).collect();
    assert!(all.iter().all(|it| it.starts_with("synced") && "synced pending".starts_with(it)), "{all:?}");
    assert!(all.iter().any(|it| it != "synced" && it != "synced pending"), "{all:?}");
}

#[test]
fn a_server_that_exits_on_a_disk_error_restarts_when_the_disk_works() {
    for (kind, error) in [("full-disk", ErrorKind::StorageFull), ("failing-disk", ErrorKind::Other)] {
        let (log, _) = observe(&plan(0, &[(kind, 50, 150, A)]), async |_, log| {
            log.add(&"start");
            loop {
                fs::write("/file", "text").await.inspect_err(|error| log.add(&error.kind()))?;
                sleep(5).await;
            }
        });
        assert_eq!(log.texts(), ["start", "start", &error.to_string(), "start"]);
        assert_eq!(log.0.lock().unwrap()[3].0, 150);
    }
}

#[test]
fn a_fast_clock_fires_timers_early() {
    let lead = |fault| {
        let (log, _) = observe(&plan(0, &[fault]), async |is_a, log| {
            sleep(180).await;
            log.add(&is_a);
            Ok(())
        });
        log.time_of("false").unwrap() - log.time_of("true").unwrap()
    };
    assert_eq!(lead(("clock-jump", 20, 20, r#""hosts":["a"],"amount_ms":70"#)), 70);
    assert_eq!(lead(("clock-drift", 0, 200, A)), 1);
}

pub(crate) const A: &str = r#""hosts":["a"]"#;
const LINK: &str = r#""hosts":["a"],"peers":["b"]"#;
pub(crate) const TORN: (&str, u64, u64, &str) = ("torn-write", 0, 0, "");
