//! The client for `proofmark faults`, and the command that tells a node's role.

use crate::network::{Cluster, Connection};
use crate::protocol::{Answer, Operation, Request, Status};
use anyhow::{Context, Result, ensure};
use std::net::SocketAddr;

/// Answers the requests on the standard input. It stays with a leader until an operation does not succeed there.
pub async fn run(cluster: &Cluster) -> Result<()> {
    let mut leader = None;
    for line in std::io::stdin().lines() {
        let answer = perform(cluster, &mut leader, serde_json::from_str(&line?)?).await;
        if !matches!(answer, Answer::Ok { .. }) {
            leader = None;
        }
        println!("{}", serde_json::to_string(&answer)?);
    }
    Ok(())
}

pub async fn print_role(address: SocketAddr) -> Result<()> {
    let (_, status) = connect(address).await?;
    println!("{}", status.role);
    Ok(())
}

/// Sends an operation at most once.
async fn perform(cluster: &Cluster, leader: &mut Option<Connection>, operation: Operation) -> Answer {
    let connection = match leader {
        Some(connection) => connection,
        None => match find_leader(cluster).await {
            Ok(connection) => leader.insert(connection),
            Err(error) => return Answer::Fail { error: error.to_string() },
        },
    };
    let answer = connection.call(Request::<()>::Operation(operation)).await;
    answer.unwrap_or_else(|error| Answer::Info { error: error.to_string() })
}

/// Connects to the node that the client's own node takes for the leader.
async fn find_leader(cluster: &Cluster) -> Result<Connection> {
    let (_, status) = connect(cluster.addresses[&cluster.id]).await?;
    let leader = status.leader.context("no leader is known")?;
    let (connection, status) = connect(cluster.addresses[&leader]).await?;
    ensure!(status.is_leader(), "the leader has stepped down");
    Ok(connection)
}

async fn connect(address: SocketAddr) -> Result<(Connection, Status)> {
    let mut connection = Connection::open(address).await?;
    let status = connection.call(Request::<()>::Status).await?;
    Ok((connection, status))
}
