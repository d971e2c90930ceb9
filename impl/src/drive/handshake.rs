//! The first frames of a connection. Later versions may append fields to them, which this one ignores.

use super::admission::Credentials;
use super::wire::{Reader, Wire, Writer, in_time, invalid};
use super::{ClusterId, Tls, UNNAMED_PROTOCOL};
use crate::replicated::Schema;
use bytes::BytesMut;
use proofmark_core::NodeId;
use proofmark_protocols::internal::cause;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::ops::RangeInclusive;

/// The versions of the protocol that this program speaks.
pub const VERSIONS: RangeInclusive<u16> = 4..=5;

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
    /// The consensus protocol of a peer. It is sent only after [`MAGIC_WITH_PROTOCOL`].
    #[serde(skip_deserializing, default = "unnamed", skip_serializing_if = "is_unnamed")]
    protocol: String,
    /// Whether a client asks for the room that is reserved for operators and members. It is sent only if it is true.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_operator: bool,
    /// The credentials of a peer, without which it is refused. A client has none.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub(super) credentials: Option<Box<Credentials>>,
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
    /// The node's consensus protocol.
    pub protocol: String,
    /// The [incarnation](crate::replicated::Service::incarnation) of its cluster. It is unknown before the node has
    /// applied an entry, and before version 5. It is sent only after a mark.
    #[serde(skip)]
    pub incarnation: Option<u64>,
}

/// The answer of a node that rejects a connection, inside an [`io::Error`].
#[derive(Debug, thiserror::Error)]
pub(crate) enum Rejected {
    /// The node knows the peer with another data directory.
    #[error("rejected: {}", .0.escape_debug())]
    OtherDirectory(String),
    #[error("rejected: {}", .0.escape_debug())]
    Other(String),
}

impl Rejected {
    /// Decodes the reason. The protocol has only a text for it, in which [`OTHER_DIRECTORY`] is fixed.
    pub(super) fn from_wire(reason: String) -> io::Error {
        let kind = if reason.contains(OTHER_DIRECTORY) { Self::OtherDirectory } else { Self::Other };
        io::Error::new(ErrorKind::PermissionDenied, kind(reason))
    }
}

impl Hello {
    /// Returns the first frame of this version. A peer gets the credentials of a node without a data directory.
    pub fn new(cluster: Option<ClusterId>, peer: Option<Peer>) -> Self {
        let credentials = peer.is_some().then(Box::default);
        Self { magic: MAGIC, versions: VERSIONS, cluster, peer, protocol: unnamed(), is_operator: false, credentials }
    }

    #[cfg(feature = "kv")]
    pub(crate) fn of_client(cluster: Option<ClusterId>, is_operator: bool) -> Self {
        Self { is_operator, ..Self::new(cluster, None) }
    }

    pub(crate) fn of_operator(cluster: Option<ClusterId>) -> Self {
        Self { is_operator: true, ..Self::new(cluster, None) }
    }

    /// Sets the consensus protocol of a peer. The default is `raft`.
    #[must_use]
    pub fn with_protocol(self, protocol: &str) -> Self {
        let magic = if is_unnamed(protocol) { MAGIC } else { MAGIC_WITH_PROTOCOL };
        Self { magic, protocol: protocol.to_owned(), ..self }
    }

    pub(super) async fn read(reader: &mut Reader) -> io::Result<Self> {
        let frame = read_frame(reader).await?;
        let (mut hello, mut rest) = take::<Self>(&frame)?;
        if hello.magic == MAGIC_WITH_PROTOCOL {
            (hello.protocol, rest) = take(rest)?;
            check_protocol_name(&hello.protocol)?;
        } else if hello.peer.is_none() {
            hello.is_operator = rest.first() == Some(&1);
        }
        if hello.peer.is_some() && !rest.is_empty() {
            (hello.credentials, rest) = take(rest)?;
        }
        if let Some(credentials) = &mut hello.credentials {
            credentials.has_roles = rest.first() == Some(&1);
        }
        Ok(hello)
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
            match Welcome::read(&mut wire).await? {
                Ok(welcome) if self.versions.contains(&welcome.version) => Ok((wire, welcome)),
                Ok(Welcome { version, .. }) => Err(invalid(format!("the node chose the unknown version {version}"))),
                Err(reason) => Err(Rejected::from_wire(reason)),
            }
        };
        in_time("no answer to the handshake", connect).await
    }

    /// Returns the version that a node uses with the sender, or the reason why it rejects it.
    pub(super) fn check(&self, cluster: ClusterId, node: NodeId, protocol: &str) -> Result<u16, String> {
        let version = *self.versions.end().min(VERSIONS.end());
        if ![MAGIC, MAGIC_WITH_PROTOCOL].contains(&self.magic) {
            return Err("this is not the protocol of proofmark".to_owned());
        }
        if version < *VERSIONS.start() {
            let sender = self.peer.as_ref().map_or("the client".to_owned(), |peer| format!("node {}", peer.from));
            return Err(format!(
                "{sender} speaks only version {version} of the protocol, which node {node} does not; {UPGRADE_PATH}"
            ));
        }
        if !self.versions.contains(&version) {
            return Err(format!("node {node} speaks no later version of the protocol than {version}; upgrade it"));
        }
        match (self.cluster, &self.peer) {
            (_, Some(Peer { from, .. })) if self.protocol != protocol => Err(format!(
                "node {node} runs {protocol}, but node {from} runs {}; all members need the same protocol",
                self.protocol
            )),
            (Some(other), Some(_)) if other != cluster => Err(format!(
                "node {node} belongs to cluster {cluster}, not to cluster {other}; check the nodes' addresses and \
                 directories, and that all founders were prepared with the same members, snapshot and flags"
            )),
            (Some(other), None) if other != cluster => {
                Err(format!("node {node} belongs to cluster {cluster}, not to cluster {other}"))
            }
            (None, Some(_)) => Err("a node must name its cluster".to_owned()),
            (_, Some(Peer { to, .. })) if *to != node => Err(format!("this is node {node}, not node {to}")),
            (_, Some(Peer { from, .. })) if *from == node => Err(format!("two nodes have the ID {node}")),
            (_, Some(Peer { from, .. })) if self.credentials.is_none() => Err(format!(
                "node {from} sends no credentials, so its release is too old for node {node}; {UPGRADE_PATH}"
            )),
            _ => Ok(version),
        }
    }
}

impl Welcome {
    /// Returns whether two nodes can belong to one cluster. Clusters with the same settings have the same ID.
    pub fn may_share_cluster_with(&self, other: &Self) -> bool {
        self.cluster == other.cluster && self.incarnation.zip(other.incarnation).is_none_or(|(own, other)| own == other)
    }

    /// Writes a node's answer. If it accepts the connection, its schema and its incarnation follow, if it has them.
    pub(super) async fn write(
        writer: &mut Writer,
        answer: Result<&Self, String>,
        schema: Option<&Schema>,
    ) -> io::Result<()> {
        let Ok(welcome) = answer else { return writer.write(&answer).await };
        let schema = schema.map(|schema| (SCHEMA_MARK, schema));
        let incarnation = welcome.incarnation.map(|incarnation| (INCARNATION_MARK, incarnation));
        match (schema, incarnation) {
            (Some(schema), Some(incarnation)) => writer.write(&(answer, schema, incarnation)).await,
            (Some(schema), None) => writer.write(&(answer, schema)).await,
            (None, Some(incarnation)) => writer.write(&(answer, incarnation)).await,
            (None, None) => writer.write(&answer).await,
        }
    }

    /// Reads a node's answer, which may be the reason for a rejection, and notes the node's schema.
    async fn read(wire: &mut Wire) -> io::Result<Result<Self, String>> {
        let frame = read_frame(&mut wire.reader).await?;
        let (mut answer, mut rest) = take::<Result<Self, String>>(&frame)?;
        let Ok(welcome) = &mut answer else { return Ok(answer) };
        check_protocol_name(&welcome.protocol)?;
        if let Some(bytes) = rest.strip_prefix(&SCHEMA_MARK) {
            let schema;
            (schema, rest) = take(bytes)?;
            wire.schema = Some(schema);
        }
        if let Some(bytes) = rest.strip_prefix(&INCARNATION_MARK) {
            welcome.incarnation = Some(take(bytes)?.0);
        }
        Ok(answer)
    }
}

async fn read_frame(reader: &mut Reader) -> io::Result<BytesMut> {
    let closed = || io::Error::new(ErrorKind::UnexpectedEof, "closed during the handshake");
    reader.read_frame(FRAME_BYTES).await?.ok_or_else(closed)
}

fn take<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<(T, &[u8])> {
    postcard::take_from_bytes(bytes).map_err(|error| invalid(format!("malformed handshake: {}", cause(&error))))
}

/// The name appears in logs and on terminals.
fn check_protocol_name(name: &str) -> io::Result<()> {
    if name.contains(char::is_control) {
        return Err(invalid("malformed handshake: the name of the protocol has a control character"));
    }
    Ok(())
}

fn unnamed() -> String {
    UNNAMED_PROTOCOL.to_owned()
}

fn is_unnamed(protocol: &str) -> bool {
    protocol == UNNAMED_PROTOCOL
}

const MAGIC: [u8; 4] = *b"PMRK";
/// The first bytes of a peer that does not run Raft. The name of its protocol follows the public fields.
const MAGIC_WITH_PROTOCOL: [u8; 4] = *b"PMRP";
/// The bytes between a node's answer and its schema.
const SCHEMA_MARK: [u8; 4] = *b"PMSC";
/// The bytes before its incarnation, which comes last.
const INCARNATION_MARK: [u8; 4] = *b"PMIN";
const FRAME_BYTES: usize = 64 << 10;
/// The advice for a peer or a client that is too old.
const UPGRADE_PATH: &str = "upgrade all nodes and clients to release f92a1dbb first, and then to this one";

/// The words by which a peer recognizes the refusal of its directory. They are part of the protocol.
pub(super) const OTHER_DIRECTORY: &str = "with another data directory";
