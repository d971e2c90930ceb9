//! Embedded databases, unchanged.

use crate::TIMEOUT;
use crate::add_counter_client;
use proofmark_sim::net::TcpListener;
use proofmark_sim::{Error, Simulation, Verdict};
use redb::{Durability, ReadableTable, TableDefinition};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_blocking;

/// Returns a counter whose functions run on a further thread. `add` returns the new sum.
fn counter<D: Send + 'static>(
    open: impl Fn() -> Result<D, Error> + Copy + Send + Sync + 'static,
    add: impl Fn(&D, i64) -> Result<i64, Error> + Copy + Send + Sync + 'static,
) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("a", async move || -> Result<(), Error> {
            let mut database = spawn_blocking(open).await??;
            let listener = TcpListener::bind("0.0.0.0:1").await?;
            loop {
                let (mut stream, _) = listener.accept().await?;
                let Ok(Ok(amount)) = tokio::time::timeout(TIMEOUT, stream.read_i64()).await else { continue };
                let sum;
                (sum, database) = spawn_blocking(move || (add(&database, amount), database)).await?;
                _ = stream.write_i64(sum?).await;
            }
        });
        add_counter_client(cluster);
    });
    simulation.timeout(TIMEOUT).shrinking(false).seeds(12)
}

fn sqlite(journal: &'static str, synchronous: &'static str) -> Simulation {
    let open = move || {
        let database = rusqlite::Connection::open("counter.db")?;
        database.execute_batch(&format!(
            "PRAGMA synchronous = {synchronous}; PRAGMA journal_mode = {journal};
             CREATE TABLE IF NOT EXISTS amounts (amount INTEGER);"
        ))?;
        Ok(database)
    };
    counter(open, |database, amount| {
        database.execute("INSERT INTO amounts VALUES (?1)", [amount])?;
        Ok(database.query_row("SELECT SUM(amount) FROM amounts", [], |row| row.get(0))?)
    })
}

fn redb(durability: Durability) -> Simulation {
    let open = || {
        // redb neither creates a file atomically nor syncs its directory.
        if !std::fs::exists("counter.redb")? {
            _ = std::fs::remove_file("new");
            drop(redb::Database::create("new")?);
            std::fs::rename("new", "counter.redb")?;
        }
        std::fs::File::open(".")?.sync_all()?;
        Ok(redb::Database::open("counter.redb")?)
    };
    counter(open, move |database, amount| {
        let mut transaction = database.begin_write()?;
        transaction.set_durability(durability)?;
        let mut table = transaction.open_table(TableDefinition::<(), i64>::new("counter"))?;
        let sum = table.get(())?.map_or(0, |sum| sum.value()) + amount;
        table.insert((), sum)?;
        drop(table);
        transaction.commit()?;
        Ok(sum)
    })
}

#[track_caller]
fn assert_verdict(simulation: &Simulation, verdict: Verdict, rule: Option<&str>) {
    let report = simulation.run();
    assert_eq!((report.verdict(), report.rule()), (verdict, rule), "{report}");
}

#[test]
fn sqlite_keeps_its_commits_only_with_its_safe_settings() {
    assert_verdict(&sqlite("DELETE", "EXTRA"), Verdict::Ok, None);
    assert_verdict(&sqlite("WAL", "FULL"), Verdict::Ok, None);
    // SQLite's manual says that these may lose the latest commits.
    assert_verdict(&sqlite("WAL", "NORMAL"), Verdict::Violated, Some("counter-out-of-range"));
    assert_verdict(&sqlite("DELETE", "FULL").seeds(100), Verdict::Violated, Some("counter-out-of-range"));
}

#[test]
fn redb_keeps_its_commits_only_if_they_are_durable() {
    assert_verdict(&redb(Durability::Immediate).seeds(4), Verdict::Ok, None);
    assert_verdict(&redb(Durability::None), Verdict::Violated, Some("counter-out-of-range"));
}
