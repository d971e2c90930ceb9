//! Compares the time of a `Simulation` without faults with that of the same program on bare turmoil.
//!
//! Usage: `overhead [SEEDS [proofmark|turmoil]]`. The program does little, so the simulators take most of the time.

use proofmark_sim::{Reply, Rng, Simulation, Verdict, workload};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, thread};

/// Defines registers that are sharded over three servers, with the sockets and files of one simulator.
macro_rules! program {
    ($name:ident, $($net:ident)::+, $($fs:ident)::+) => {
        mod $name {
            use std::io;
            use std::sync::Arc;
            use std::sync::atomic::{AtomicU64, Ordering};
            use tokio::io::{AsyncReadExt, AsyncWriteExt};
            use tokio::sync::Mutex;
            use $($fs)::+::File;
            use $($net)::+::{TcpListener, TcpStream};

            pub(crate) static OPERATIONS: AtomicU64 = AtomicU64::new(0);

            pub(crate) async fn serve() -> io::Result<()> {
                let listener = TcpListener::bind("0.0.0.0:1").await?;
                let state = Arc::new(Mutex::new((File::create("/log").await?, [0; 4])));
                loop {
                    tokio::spawn(answer(listener.accept().await?.0, Arc::clone(&state)));
                }
            }

            async fn answer(mut stream: TcpStream, state: Arc<Mutex<(File, [i64; 4])>>) -> io::Result<()> {
                loop {
                    let request = stream.read_i64().await?;
                    let (key, value) = (request.unsigned_abs() as usize % 4, request / 4);
                    let (log, values) = &mut *state.lock().await;
                    if value > 0 {
                        log.write_i64(request).await?;
                        log.sync_data().await?;
                        values[key] = value;
                    }
                    stream.write_i64(values[key]).await?;
                }
            }

            pub(crate) async fn connect() -> io::Result<[TcpStream; 3]> {
                let [a, b, c] = super::SERVERS.map(|name| TcpStream::connect((name, 1)));
                Ok([a.await?, b.await?, c.await?])
            }

            /// Reads a key if the value is 0, and otherwise writes it.
            pub(crate) async fn call(streams: &mut [TcpStream; 3], key: i64, value: i64) -> io::Result<i64> {
                OPERATIONS.fetch_add(1, Ordering::Relaxed);
                let stream = &mut streams[key.unsigned_abs() as usize % 3];
                stream.write_i64(4 * value + key).await?;
                stream.read_i64().await
            }
        }
    };
}

program!(checked, proofmark_sim::net, proofmark_sim::fs);
program!(bare, turmoil::net, turmoil::fs::shim::tokio::fs);

fn main() {
    let seeds = env::args().nth(1).map_or(200, |text| text.parse().expect("the first argument is a number of seeds"));
    let measure = |name: &str, run: fn(u64), operations: &AtomicU64| {
        env::args().nth(2).is_none_or(|only| only == name).then(|| {
            let start = Instant::now();
            run(seeds);
            let seconds = start.elapsed().as_secs_f64();
            println!("{name}: {seconds:.2} s, {} operations", operations.swap(0, Ordering::Relaxed));
            seconds
        })
    };
    let ours = measure("proofmark", with_proofmark, &checked::OPERATIONS);
    if let Some((ours, bare)) = ours.zip(measure("turmoil", with_turmoil, &bare::OPERATIONS)) {
        println!("ratio: {:.2}", ours / bare);
    }
}

fn with_proofmark(seeds: u64) {
    let simulation = Simulation::new(|cluster| {
        for name in SERVERS {
            cluster.server(name, checked::serve);
        }
        let connect = async |_| Ok(checked::connect().await?);
        cluster.clients(CLIENTS, workload::register(), connect, async |streams, request| {
            let [key, value] = [&request.key, &request.value].map(|it| it.as_int().unwrap_or(0));
            Ok(Reply::ok(Some(checked::call(streams, key, value).await?).filter(|&value| value > 0)))
        });
    });
    let simulation = simulation.faults([]).timeout(Duration::from_millis(80)).quiet_time(Duration::ZERO);
    let report = simulation.duration(DURATION).seeds(seeds).run();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

fn with_turmoil(seeds: u64) {
    let next = AtomicU64::new(0);
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, Into::into) {
            let seeds =
                std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|&seed| seed < seeds);
            scope.spawn(|| seeds.for_each(run_turmoil));
        }
    });
}

/// Runs a seed with the mean latencies and pauses of a `Simulation`.
fn run_turmoil(seed: u64) {
    let (mut builder, millis) = (turmoil::Builder::new(), Duration::from_millis);
    builder.rng_seed(seed).min_message_latency(millis(2)).max_message_latency(millis(6));
    builder.fs().io_latency().min_latency(millis(2)).max_latency(millis(2));
    let mut sim = builder.build();
    for name in SERVERS {
        sim.host(name, || async { Ok(bare::serve().await?) });
    }
    for index in 0..CLIENTS as u64 {
        sim.client(format!("client-{index}"), async move {
            let (mut streams, mut rng) = (bare::connect().await?, Rng::of(seed, &[index]));
            while turmoil::elapsed() < DURATION {
                tokio::time::sleep(millis(1 + rng.below(if seed.is_multiple_of(3) { 4 } else { 20 }))).await;
                bare::call(&mut streams, rng.below(4).cast_signed(), rng.below(2).cast_signed()).await?;
            }
            Ok(())
        });
    }
    sim.run().expect("the program works");
}

const SERVERS: [&str; 3] = ["a", "b", "c"];
const CLIENTS: usize = 3;
const DURATION: Duration = Duration::from_secs(5);
