use crate::client::{Client, TIMEOUT};
use crate::replica::{Bug, serve};
use proofmark_sim::{Error, Reply, Request, Simulation, workload};

pub fn simulation(bug: Option<Bug>) -> Simulation {
    let simulation = Simulation::new(move |cluster| {
        for name in ["a", "b", "c"] {
            cluster.server(name, async move || serve("0.0.0.0:7000", "/", bug).await);
        }
        let connect = async |_| Ok(Client::new(&["http://a:7000", "http://b:7000", "http://c:7000"])?);
        cluster.clients(3, workload::register(), connect, invoke);
        // These replicas have no leader. If yours have one, or a lease, add observers and remove `seeds` below:
        // cluster.observers(async |server| Ok(Client::of(server)), invoke);
    });
    simulation.timeout(TIMEOUT).seeds(40)
}

async fn invoke(client: &mut Client, request: &Request) -> Result<Reply, Error> {
    let key = request.key.as_int().unwrap();
    match request.value.as_int() {
        None => Ok(Reply::ok(client.read(key).await?)),
        Some(value) => Ok(client.write(key, value).await.map(|()| Reply::ok(value))?),
    }
}

#[cfg(not(feature = "guide"))] // The test of the guide makes the same runs.
#[test]
fn registers_are_linearizable() {
    simulation(None).assert_ok();
}

#[test]
fn a_missing_sync_loses_a_write() {
    let report = simulation(Some(Bug::NoSync)).seeds(0).pin_file("src/lost-write.json").run();
    assert_eq!(report.rule(), Some("not-linearizable"), "{report}");
}

#[cfg(not(feature = "guide"))] // The test of the guide makes the first of these runs.
#[test]
fn the_write_is_no_longer_lost() {
    simulation(None).seeds(0).pin_file("src/lost-write.json").assert_ok();
}
