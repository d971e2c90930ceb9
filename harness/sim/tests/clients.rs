//! The traffic of a plan, and observers.

use crate::{TIMEOUT, forever, passes, plan};
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{Error, FaultKind, Plan, Reply, Request, Simulation, Value, Verdict, now, workload};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

type Registers = RefCell<BTreeMap<Option<i64>, Value>>;

/// A request during the faults.
struct Sent {
    client: usize,
    time_ms: u128,
    request: Request,
}

fn execute(registers: &Registers, request: &Request) -> Reply {
    if request.function == "write" {
        registers.borrow_mut().insert(request.key.as_int(), request.value.clone());
    }
    Reply::ok(registers.borrow().get(&request.key.as_int()).cloned().unwrap_or(Value::NIL))
}

/// Returns the requests of two clients in a plan with this traffic.
fn requests_of(seed: u64, traffic: &str) -> Vec<Sent> {
    let requests = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&requests);
    let simulation = crate::simulate(move |cluster| {
        let (requests, registers) = (Arc::clone(&shared), Registers::default());
        // The plan runs twice.
        requests.lock().unwrap().clear();
        cluster.server("a", forever);
        cluster.clients(
            2,
            workload::register(),
            async |index| Ok(index),
            async move |&mut client, request| {
                requests.lock().unwrap().push(Sent { client, time_ms: now().as_millis(), request: request.clone() });
                Ok(execute(&registers, request))
            },
        );
    });
    let text = format!(r#"{{"version":2,"seed":{seed},"duration_ms":600,"traffic":{{{traffic}}},"faults":[]}}"#);
    let report = simulation.timeout(Duration::from_millis(400)).replay(&Plan::from_json(&text).unwrap()).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    let mut requests = std::mem::take(&mut *requests.lock().unwrap());
    requests.retain(|it| it.time_ms < 600);
    requests
}

#[test]
fn a_plan_decides_the_keys_the_readers_and_the_bursts() {
    let keys = |requests: &[Sent]| requests.iter().map(|it| it.request.key.as_int()).collect::<BTreeSet<_>>().len();
    let writers = |requests: &[Sent]| {
        requests.iter().filter(|it| it.request.function == "write").map(|it| it.client).collect::<BTreeSet<_>>()
    };
    let in_burst = |requests: &[Sent]| requests.iter().filter(|it| (200..250).contains(&it.time_ms)).count();
    for seed in 0..6 {
        let usual = requests_of(seed, "");
        let varied = requests_of(seed, r#""one_key":true,"readers":["client-1"],"bursts":[[200,250]]"#);
        assert!(keys(&usual) > 1 && keys(&varied) == 1);
        assert_eq!([writers(&usual), writers(&varied)], [[0, 1].into(), [0].into()]);
        assert!(in_burst(&varied) >= 48 && in_burst(&varied) > in_burst(&usual), "{}", in_burst(&varied));
    }
}

/// Returns a leader `a` and a follower `b`. The follower refuses requests, unless it is flawed and has lost its leader.
fn pair(is_flawed: bool, has_observers: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let is_alone = Rc::new(Cell::new(false));
        let notices = Rc::clone(&is_alone);
        cluster.server("a", async || {
            let (mut stream, _) = TcpListener::bind("0.0.0.0:1").await?.accept().await?;
            while stream.write_u8(0).await.is_ok() {
                crate::sleep(5).await;
            }
            forever().await
        });
        cluster.server("b", async move || {
            let Ok(mut stream) = TcpStream::connect("a:1").await else { return forever().await };
            loop {
                match tokio::time::timeout(TIMEOUT, stream.read_u8()).await {
                    Ok(Ok(_)) => notices.set(false),
                    Ok(Err(_)) => break,
                    Err(_) => notices.set(true),
                }
            }
            forever().await
        });
        let registers = Rc::new([Registers::default(), Registers::default()]);
        let invoke = async move |server: &mut String, request: &Request| -> Result<Reply, Error> {
            Ok(match server.as_str() {
                "a" => execute(&registers[0], request),
                _ if is_flawed && is_alone.get() => execute(&registers[1], request),
                _ => Reply::fail("not the leader"),
            })
        };
        if has_observers {
            cluster.observers(async |server| Ok(server.to_owned()), invoke.clone());
        }
        cluster.clients(1, workload::register(), async |_| Ok("a".to_owned()), invoke);
    });
    simulation.timeout(TIMEOUT).faults([FaultKind::Partition]).seeds(8)
}

#[test]
fn observers_see_a_second_leader_and_may_be_refused_by_a_follower() {
    let report = passes(&pair(false, true));
    assert!(report.to_string().contains("\n  shapes of episodes: "), "{report}");
    assert!(!report.to_string().contains("no observers"), "{report}");

    let unobserved = pair(true, false).run();
    assert_eq!(unobserved.verdict(), Verdict::Ok);
    assert!(unobserved.to_string().contains("note: the cluster has no observers."), "{unobserved}");
    assert_eq!(pair(true, true).shrinking(false).run().rule(), Some("not-linearizable"));
}

#[test]
fn a_plan_that_aims_at_the_leader_is_refused() {
    let mut plan = plan(0, &[("kill", 10, 20, r#""hosts":["a"]"#)]);
    plan.faults[0].leader = "a".to_owned();
    let error = pair(false, false).replay(&plan).unwrap_err();
    assert!(error.to_string().ends_with("which only `proofmark faults` supports"), "{error}");
}

/// `.ci/newest` runs this with a feature of `serde_json` that passes on fractions as objects.
#[test]
fn a_history_in_json_may_have_fractions() {
    let line = r#"{"process":0,"f":"write","value":[1,2.50,3],"call":0.5,"return":1}"#;
    let history = proofmark_sim::history::RecordedHistory::parse(line).unwrap();
    assert_eq!(history.operations()[0].to_string(), "write [1 2.5 3]");
}
