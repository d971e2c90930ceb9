//! Each verdict and each built-in rule.

use crate::{Reads, TIMEOUT, add_idle_client, forever, plan, sleep};
use proofmark_sim::history::transactions::Consistency;
use proofmark_sim::history::{CheckResult, HistoryError, Limits, RecordedHistory};
use proofmark_sim::net::TcpStream;
use proofmark_sim::{Cluster, FaultKind, Reply, Report, Request, Rng, Simulation, Value, Verdict, Workload, workload};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;

fn simulation(setup: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Simulation {
    crate::simulate(setup).timeout(TIMEOUT).seeds(5).faults([FaultKind::Kill])
}

/// Like [`simulation`], with only the server `a`, whose client succeeds without it.
fn serving(main: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static) -> Simulation {
    crate::serving(main).seeds(5).faults([FaultKind::Kill])
}

/// Like [`simulation`], with an idle server and a client that answers each request itself.
fn answering<W: Workload + 'static>(workload: fn() -> W, answer: fn(&Request) -> Value) -> Simulation {
    simulation(move |cluster| {
        cluster.server("a", forever);
        cluster.clients(1, workload(), async |_| Ok(()), async move |(), request| Ok(Reply::ok(answer(request))));
    })
}

#[track_caller]
fn assert_starts(report: &Report, verdict: Verdict, start: &str) {
    assert!(report.verdict() == verdict && report.to_string().starts_with(start), "{report}");
}

/// Adds a server, and returns the number of its starts.
fn count_starts(cluster: &mut Cluster) -> Rc<Cell<u32>> {
    let starts = Rc::new(Cell::new(0));
    let shared = Rc::clone(&starts);
    cluster.server("a", async move || {
        shared.set(shared.get() + 1);
        forever().await
    });
    starts
}

#[test]
fn an_invariant_stops_the_run_before_the_final_checks() {
    let simulation = simulation(|cluster| {
        let starts = count_starts(cluster);
        let once = move || if starts.get() > 1 { Err("it has restarted".to_owned()) } else { Ok(()) };
        cluster.invariant("one start", once.clone());
        cluster.final_check("one start in the end", once);
        add_idle_client(cluster);
    });
    let report = simulation.run();
    assert_starts(&report, Verdict::Violated, "violated: one start, in the run of seed 0\n  it has restarted\nThe fau");
    assert!(report.to_string().contains("ms  a restarts"));
}

/// Returns a simulation of a set whose elements become visible within 30 ms.
fn gossip<W: Workload + 'static>(workload: fn() -> W) -> Simulation {
    simulation(move |cluster| {
        let sets: Rc<RefCell<[Vec<Value>; 2]>> = Rc::default();
        let shared = Rc::clone(&sets);
        cluster.server("gossip", async move || -> io::Result<()> {
            loop {
                sleep(30).await;
                let [added, visible] = &mut *shared.borrow_mut();
                visible.append(added);
            }
        });
        let connect = async |_| Ok(());
        cluster.clients(1, workload(), connect, async move |(), request| {
            let [added, visible] = &mut *sets.borrow_mut();
            added.extend(Some(request.value.clone()).filter(|value| !value.is_nil()));
            Ok(Reply::ok(Value::list(visible.clone())))
        });
    })
    .shrinking(false)
}

/// A workload of a user, whose final reads are not repeated.
struct ReadsOnce<W>(W);

impl<W: Workload> Workload for ReadsOnce<W> {
    fn generate(&mut self, client: usize, rng: &mut Rng) -> Request {
        self.0.generate(client, rng)
    }

    fn final_requests(&self) -> Vec<Request> {
        self.0.final_requests()
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        self.0.check(history, limits)
    }
}

#[test]
fn replicas_have_time_to_converge_before_the_final_reads() {
    let with_quiet_time = |ms| gossip(|| ReadsOnce(workload::set())).quiet_time(Duration::from_millis(ms)).run();
    assert_starts(&with_quiet_time(0), Verdict::Violated, "violated: lost-element");
    assert_starts(&with_quiet_time(35), Verdict::Ok, "ok: ");
    assert_starts(&gossip(|| ReadsOnce(workload::set())).run(), Verdict::Ok, "ok: ");
}

#[test]
fn a_final_read_is_repeated_until_the_replicas_have_converged() {
    assert_starts(&gossip(workload::set).quiet_time(Duration::ZERO).run(), Verdict::Ok, "ok: ");
}

#[test]
fn a_stale_read_is_no_loss_if_the_run_ends_early() {
    let simulation = simulation(|cluster| {
        let starts = count_starts(cluster);
        let answer = async move |(): &mut (), _: &Request| {
            Ok(if starts.get() > 1 { Reply::fail("down") } else { Reply::ok(Value::list([0; 0])) })
        };
        cluster.clients(1, workload::set(), async |_| Ok(()), answer);
    });
    let report = simulation.replay(&plan(0, &[("kill", 150, 160, r#""hosts":["a"]"#)])).unwrap();
    assert!(report.rule() == Some("recovery") && !report.to_string().contains("lost-element"), "{report}");
}

#[test]
fn a_restart_may_not_lose_writes_at_any_level() {
    let report = simulation(|cluster| {
        let (starts, values) = (count_starts(cluster), RefCell::new(BTreeMap::new()));
        let mut selection = workload::Selection::new("rw-register").unwrap();
        selection.set("consistency", Consistency::ReadCommitted.name()).unwrap();
        cluster.clients(
            1,
            selection.build(),
            async |_| Ok(()),
            async move |(), request| {
                let steps = request.value.items().unwrap().map(|step| {
                    let ([function, key, value], mut values) = (step.as_tuple().unwrap(), values.borrow_mut());
                    let register: &mut Value = values.entry((starts.get(), key.clone())).or_default();
                    if !value.is_nil() {
                        *register = value;
                    }
                    Value::list([function, key, register.clone()])
                });
                Ok(Reply::ok(Value::list(steps)))
            },
        );
    });
    assert_eq!(report.shrinking(false).run().rule(), Some("lost-write"));
}

#[test]
fn a_final_check_may_fail_by_a_panic() {
    let simulation = simulation(|cluster| {
        let starts = count_starts(cluster);
        cluster.final_check("one start", move || {
            assert_eq!(starts.get(), 1);
            Ok(())
        });
        add_idle_client(cluster);
    });
    let report = simulation.run();
    assert_eq!((report.rule(), report.plan().unwrap().faults.len()), (Some("one start"), 1));
    assert!(simulation.shrinking(false).run().to_string().contains("\nThe faults:\n"));
}

#[test]
fn a_host_can_report_a_violation() {
    let simulation = serving(async || {
        while proofmark_sim::disk_fault(FaultKind::FullDisk).is_none() {
            sleep(10).await;
        }
        let start_ms = proofmark_sim::plan().faults[0].start_ms;
        proofmark_sim::violation("has space", format_args!("full since {start_ms} at {:?}", proofmark_sim::now()));
        Err(io::Error::other("the first failure counts"))
    });
    let report = simulation.replay(&plan(0, &[("full-disk", 15, 50, r#""hosts":["a"]"#)])).unwrap();
    assert_starts(&report, Verdict::Violated, "violated: has space, in the run of seed 0\n  full since 15 at 20ms\n");
    assert_eq!(report.fired(FaultKind::FullDisk), 1);
}

#[test]
fn each_function_must_work_again_after_the_faults() {
    let report = simulation(|cluster| {
        let (starts, value) = (count_starts(cluster), Cell::new(0));
        cluster.clients(
            2,
            workload::counter(),
            async |_| Ok(()),
            async move |(), request| {
                if request.function == "add" && starts.get() > 1 {
                    return Ok(Reply::fail("read-only"));
                }
                value.set(value.get() + request.value.as_int().unwrap_or(0));
                Ok(Reply::ok(value.get()))
            },
        );
    });
    let text = "violated: recovery, in the run of seed 0\n  Each `add` failed for 800 ms without faults. The last \
                error: read-only\nThe faults, shrunk from";
    assert_starts(&report.run(), Verdict::Violated, text);
}

#[test]
fn a_deadlock_prevents_recovery() {
    let report = simulation(|cluster| {
        let starts = count_starts(cluster);
        cluster.clients(
            1,
            Reads(CheckResult::valid()),
            async |_| Ok(()),
            async move |(), _| {
                if starts.get() > 1 {
                    forever().await?;
                }
                Ok(Reply::ok(0))
            },
        );
    });
    let text = "violated: recovery, in the run of seed 0\n  Each request of client-0 failed for 800 ms without faults. \
                The last error: no answer within 70 ms";
    assert_starts(&report.operation_timeout(Duration::from_millis(70)).run(), Verdict::Violated, text);
}

#[test]
fn a_panic_of_a_spawned_task_names_its_host_and_line() {
    let report = serving(async || {
        tokio::spawn(async { panic!("<planted>") });
        forever().await
    })
    .run();
    assert_starts(&report, Verdict::Violated, "violated: panic, in the run of seed 0\n  a panicked at ");
    assert!(report.to_string().contains("verdicts.rs:") && report.plan().unwrap().faults.is_empty());
    let directory = tempfile::tempdir().unwrap();
    report.save(directory.path().join("run.json")).unwrap();
    let page = std::fs::read_to_string(directory.path().join("run.html")).unwrap();
    assert!(page.contains("planted") && !page.contains("<planted>"));
}

#[test]
fn a_server_may_not_exit_without_a_disk_error() {
    let report = serving(async || Err(io::Error::other("no peer")));
    let text = "violated: exit, in the run of seed 0\n  a exited although its disk works: no peer";
    assert_starts(&report.run(), Verdict::Violated, text);
}

#[test]
fn a_blocked_thread_is_a_hang() {
    let report = serving(async || {
        sleep(7).await;
        proofmark_sim::note("parks");
        loop {
            std::thread::park();
        }
    });
    let report = report.watchdog(Duration::from_secs(2)).replay(&plan(0, &[])).unwrap();
    assert_starts(
        &report,
        Verdict::Violated,
        "violated: hang, in the run of seed 0\n  Simulated time stands still at 7 ms. A task or a thread of a ",
    );
    assert!(report.to_string().contains("Its last events:\n       7 ms  a notes: parks\n"), "{report}");
}

#[test]
fn a_test_that_checks_nothing_is_not_ok() {
    let unreachable = simulation(|cluster| {
        cluster.server("a", forever);
        let connect = async |_| Ok(TcpStream::connect("a:1").await?);
        cluster.clients(1, workload::register(), connect, async |_, _| Ok(Reply::ok(0)));
    });
    assert_starts(&unreachable.run(), Verdict::Vacuous, "vacuous: these operations never succeed, even without faults");

    let idle = serving(forever);
    assert_starts(&idle.clone().faults([FaultKind::Partition]).run(), Verdict::Vacuous, "vacuous: no run had");
    assert_starts(&idle.clone().faults([]).run(), Verdict::Ok, "ok: ");
    assert_eq!(idle.seeds(0).run().verdict(), Verdict::Vacuous);

    let echoing = answering(workload::long_fork, |request| request.value.clone());
    let report = echoing.seeds(1).recovery(TIMEOUT).run();
    assert!(report.verdict() == Verdict::Vacuous && report.to_string().contains("No `read` saw any"), "{report}");
}

#[test]
fn a_history_that_cannot_be_checked_is_not_ok() {
    let undecided = answering(|| Reads(CheckResult::undecided("Too long.")), |_| 0.into());
    let text = "incomplete: the run of seed 0\n  The history is undecided. Too long.";
    assert_starts(&undecided.run(), Verdict::Incomplete, text);

    let mistyped = answering(workload::counter, |_| Value::list([1]));
    assert_eq!(mistyped.run().rule(), Some("workload"));
}

#[test]
#[should_panic(expected = "names `b`, but the test has no such server")]
fn a_plan_of_another_cluster_cannot_be_pinned() {
    _ = serving(forever).pin(&plan(0, &[("crash", 1, 2, r#""hosts":["b"]"#)]).to_json());
}

#[test]
#[should_panic(expected = "is of a kind that this tool cannot inject: `corruption`")]
fn a_plan_with_a_corruption_cannot_be_pinned() {
    _ = serving(forever).pin(&plan(0, &[("corruption", 1, 2, r#""hosts":["a"]"#)]).to_json());
}

#[test]
fn a_message_of_http_is_shown_without_its_headers() {
    let simulation = serving(async || {
        let socket = proofmark_sim::net::UdpSocket::bind("a:1").await?;
        for message in ["PUT /k HTTP/1.1\r\nhost: a\r\n\r\nvalue", "HTTP/1.1 404 Not Found\r\nserver: a\r\n\r\n"] {
            socket.send_to(message.as_bytes(), "client-0:1").await?;
        }
        sleep(1).await;
        proofmark_sim::violation("the end", "");
        forever().await
    });
    let text = simulation.replay(&plan(0, &[])).unwrap().to_string();
    assert!(text.contains(r#"a sends "PUT /k HTTP/1.1" with "value" (33 bytes) from"#), "{text}");
    assert!(text.contains(r#"a sends "HTTP/1.1 404 Not Found" (37 bytes) from"#), "{text}");
}
