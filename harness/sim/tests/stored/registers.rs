//! A plan of version 1, with linearizable registers on three replicas, after Attiya, Bar-Noy and Dolev.
//!
//! A replica keeps the newest version of each key in a log. A client asks a majority for their versions, and then
//! stores a version on a majority: a newer one to write, and the newest that it saw to read.

use super::assert_catches;
use proofmark_sim::fs::{self, File};
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{Reply, Simulation, workload};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The saved run alone does not show the bug, so the pin needs its further seeds.
#[test]
fn a_pin_catches_the_lost_write() {
    assert_catches("ee811736/lost-write.json", "not-linearizable", simulation(false), &simulation(true));
}

fn simulation(syncs: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        for name in ["a", "b", "c"] {
            cluster.server(name, async move || serve(syncs).await);
        }
        let connect = async |_| Ok(Client(vec!["a:7000".into(), "b:7000".into(), "c:7000".into()]));
        cluster.clients(3, workload::register(), connect, async |client, request| {
            let key = request.key.as_int().unwrap();
            match request.value.as_int() {
                None => Ok(Reply::ok(client.read(key).await?)),
                Some(value) => Ok(client.write(key, value).await.map(|()| Reply::ok(value))?),
            }
        });
    });
    simulation.operation_timeout(TIMEOUT)
}

/// A counter and a value. The value orders versions with equal counters. `(0, 0)` means that nothing was written.
type Version = (i64, i64);

/// Returns the line for a key and a version. Requests, replies and the log all have this format.
fn encode(key: i64, (counter, value): Version) -> String {
    format!("{key} {counter} {value}\n")
}

/// Returns `None` unless the line is complete.
fn decode(line: &str) -> Option<(i64, Version)> {
    let mut numbers = line.strip_suffix('\n')?.split(' ').map(|word| word.parse().ok());
    Some((numbers.next()??, (numbers.next()??, numbers.next()??)))
}

/// The time for which a client waits for a replica.
const TIMEOUT: Duration = Duration::from_millis(100);

/// The addresses of all replicas.
struct Client(Vec<String>);

impl Client {
    /// Returns the value of a key, if it has one.
    async fn read(&self, key: i64) -> io::Result<Option<i64>> {
        let (counter, value) = self.ask_majority(key, (0, 0)).await?;
        // Otherwise a later read could miss a version that only a minority has.
        self.ask_majority(key, (counter, value)).await?;
        Ok((counter > 0).then_some(value))
    }

    /// Sets the value of a key. After an error, the write may still take effect.
    async fn write(&self, key: i64, value: i64) -> io::Result<()> {
        let (counter, _) = self.ask_majority(key, (0, 0)).await?;
        self.ask_majority(key, (counter + 1, value)).await?;
        Ok(())
    }

    /// Offers a version to all replicas, and returns the newest version of the first majority that replies.
    async fn ask_majority(&self, key: i64, version: Version) -> io::Result<Version> {
        let calls = self.0.iter().map(|address| timeout(TIMEOUT, ask(address.clone(), key, version)));
        let mut calls: JoinSet<_> = calls.collect();
        let mut replies = 0;
        let mut newest = version;
        while replies <= self.0.len() / 2 {
            let call = calls.join_next().await.ok_or_else(|| io::Error::other("no majority has replied"))?;
            if let Ok(Ok(Some(version))) = call {
                (replies, newest) = (replies + 1, newest.max(version));
            }
        }
        Ok(newest)
    }
}

async fn ask(address: String, key: i64, version: Version) -> Option<Version> {
    let (mut stream, mut line) = (TcpStream::connect(address).await.ok()?, String::new());
    stream.write_all(encode(key, version).as_bytes()).await.ok()?;
    BufReader::new(stream).read_line(&mut line).await.ok()?;
    decode(&line).map(|(_, version)| version)
}

type Request = (i64, Version, oneshot::Sender<Version>);

/// Runs a replica. It stores the version in a request if that is newer than its own, and replies with its newest.
async fn serve(syncs: bool) -> io::Result<()> {
    let (mut log, mut versions) = recover(Path::new("/")).await?;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    let (sender, mut requests) = mpsc::channel::<Request>(64);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(answer(stream, sender.clone()));
        }
    });
    while let Some((key, version, reply)) = requests.recv().await {
        let newest = versions.entry(key).or_default();
        if version <= *newest {
            _ = reply.send(*newest);
            continue;
        }
        *newest = version;
        log.write_all(encode(key, version).as_bytes()).await?;
        log.flush().await?;
        if syncs {
            log.sync_data().await?;
        }
        _ = reply.send(version);
    }
    Ok(())
}

/// Reads the log, removes a torn last line, and makes the rest durable.
async fn recover(directory: &Path) -> io::Result<(File, BTreeMap<i64, Version>)> {
    let path = directory.join("log");
    let log = File::options().create(true).append(true).open(&path).await?;
    let text = fs::read_to_string(&path).await?;
    log.set_len(text.rfind('\n').map_or(0, |end| end as u64 + 1)).await?;
    log.sync_all().await?;
    File::open(directory).await?.sync_all().await?;
    Ok((log, text.split_inclusive('\n').filter_map(decode).collect()))
}

async fn answer(mut stream: TcpStream, requests: mpsc::Sender<Request>) -> Option<()> {
    let mut line = String::new();
    BufReader::new(&mut stream).read_line(&mut line).await.ok()?;
    let ((key, version), (reply, newest)) = (decode(&line)?, oneshot::channel());
    requests.send((key, version, reply)).await.ok()?;
    stream.write_all(encode(key, newest.await.ok()?).as_bytes()).await.ok()
}
