//! The first frames of a connection. Later versions may append fields to them, which this one ignores.

use super::wire::{Reader, Wire, in_time, invalid};
use super::{ClusterId, Tls};
use proofmark_core::NodeId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::ops::RangeInclusive;

/// The versions of the protocol that this program speaks.
pub const VERSIONS: RangeInclusive<u16> = 1..=1;

/// The first frame of the side that connects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    magic: [u8; 4],
    /// The versions that it speaks.
    pub versions: RangeInclusive<u16>,
    /// The cluster that it expects. Only a client may leave this out.
    pub cluster: Option<ClusterId>,
    /// `None` for a client.
    pub peer: Option<Peer>,
}

/// A node that connects to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// The node that connects.
    pub from: NodeId,
    /// The node that it expects.
    pub to: NodeId,
    /// The address of `from`. A node that lacks the latest entries may not know it.
    pub address: String,
    /// The [incarnation](crate::replicated::Service::incarnation) of its cluster, if it knows it.
    pub incarnation: Option<u64>,
}

/// The answer of a node that accepts a connection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Welcome {
    /// The latest version that both sides speak.
    pub version: u16,
    /// The node's cluster.
    pub cluster: ClusterId,
    /// The addresses of the other members, as far as the node knows them.
    pub addresses: Vec<String>,
}

impl Hello {
    /// Returns the first frame of this version.
    pub fn new(cluster: Option<ClusterId>, peer: Option<Peer>) -> Self {
        Self { magic: MAGIC, versions: VERSIONS, cluster, peer }
    }

    /// Finds out whether a node accepts this handshake, and closes the connection again.
    ///
    /// # Errors
    /// If the node cannot be reached, or rejects it.
    pub async fn probe(&self, address: &str, tls: Option<&Tls>) -> io::Result<Welcome> {
        Ok(self.connect(address, tls).await?.1)
    }

    pub(super) async fn connect(&self, address: &str, tls: Option<&Tls>) -> io::Result<(Wire, Welcome)> {
        let connect = async {
            let mut wire = Wire::connect(address, tls).await?;
            wire.writer.write(self).await?;
            match read::<Result<Welcome, String>>(&mut wire.reader).await? {
                Ok(welcome) if self.versions.contains(&welcome.version) => Ok((wire, welcome)),
                Ok(Welcome { version, .. }) => Err(invalid(format!("the node chose the unknown version {version}"))),
                Err(reason) => {
                    Err(io::Error::new(ErrorKind::PermissionDenied, format!("rejected: {}", reason.escape_debug())))
                }
            }
        };
        in_time("no answer to the handshake", connect).await
    }

    /// Returns the version that a node uses with the sender, or the reason why it rejects it.
    pub(super) fn check(&self, cluster: ClusterId, node: NodeId) -> Result<u16, String> {
        let version = *self.versions.end().min(VERSIONS.end());
        if self.magic != MAGIC {
            return Err("this is not the protocol of proofmark".to_owned());
        }
        if !self.versions.contains(&version) || !VERSIONS.contains(&version) {
            let (first, last) = VERSIONS.into_inner();
            return Err(format!("node {node} speaks only versions {first} to {last} of the protocol"));
        }
        match (self.cluster, &self.peer) {
            (Some(other), _) if other != cluster => {
                Err(format!("node {node} belongs to cluster {cluster}, not to cluster {other}"))
            }
            (None, Some(_)) => Err("a node must name its cluster".to_owned()),
            (_, Some(Peer { to, .. })) if *to != node => Err(format!("this is node {node}, not node {to}")),
            (_, Some(Peer { from, .. })) if *from == node => Err(format!("two nodes have the ID {node}")),
            _ => Ok(version),
        }
    }
}

pub(super) async fn read<T: DeserializeOwned>(reader: &mut Reader) -> io::Result<T> {
    let closed = || io::Error::new(ErrorKind::UnexpectedEof, "closed during the handshake");
    let frame = reader.read_frame(FRAME_BYTES).await?.ok_or_else(closed)?;
    postcard::from_bytes(&frame).map_err(|error| invalid(format!("malformed handshake: {error}")))
}

const MAGIC: [u8; 4] = *b"PMRK";
const FRAME_BYTES: usize = 64 << 10;
