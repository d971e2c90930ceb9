//! The arguments of `kv`.

use crate::files::Certificates;
use crate::output::Format;
use crate::txn;
use clap::builder::{OsStringValueParser, TypedValueParser};
use clap::{Args, Subcommand};
use proofmark_core::NodeId;
use proofmark_impl::kv::{ClientOptions, Compare, KeyRange, RequestOp, check_address};
use proofmark_impl::replicated::Bytes;
use proofmark_input::units::parse_positive_duration;
use std::path::PathBuf;
use std::time::Duration;

/// Read and write the key-value store, and manage its cluster
#[derive(Args)]
#[command(after_long_help = EXIT_CODES)]
pub(crate) struct Kv {
    #[command(subcommand)]
    pub(crate) command: Command,
    #[command(flatten)]
    pub(crate) connection: Connection,
}

/// The options of all clients.
#[derive(Args)]
// The variables without CLIENT belong to `serve`, and a node must not start with the certificate of a client.
#[command(mut_arg("cacert", |flag| flag.env("PROOFMARK_CLIENT_CACERT")))]
#[command(mut_arg("cert", |flag| flag.env("PROOFMARK_CLIENT_CERT")))]
#[command(mut_arg("private_key", |flag| flag.env("PROOFMARK_CLIENT_KEY")))]
pub(crate) struct Connection {
    /// Addresses of some nodes, separated by commas
    #[arg(long, global = true, env = "PROOFMARK_ENDPOINTS", value_name = "HOST:PORT", default_value = ENDPOINTS)]
    #[arg(value_parser = endpoints, help_heading = "Client")]
    endpoints: Vec<Endpoints>,
    /// Time after which a request fails
    #[arg(long, global = true, value_name = "DUR", default_value = "10s", value_parser = parse_positive_duration)]
    #[arg(help_heading = "Client")]
    timeout: Duration,
    /// Output format
    #[arg(long, global = true, value_enum, default_value_t, help_heading = "Client")]
    pub(crate) format: Format,
    #[command(flatten)]
    certificates: Certificates,
}

/// The value of one `--endpoints`.
#[derive(Clone)]
struct Endpoints {
    addresses: Vec<String>,
    has_https: bool,
}

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Set a key
    Put(Put),
    /// Print the value of a key, or the keys of a range with their values
    Get(Get),
    /// Delete a key or a range
    Delete {
        #[command(flatten)]
        range: Range,
        /// Allow a range with an empty KEY, such as '' --prefix for all keys
        #[arg(long)]
        all: bool,
    },
    /// Print the changes of a key or a range, until Ctrl-C
    Watch {
        #[command(flatten)]
        range: Range,
        /// First revision (default: the next one)
        #[arg(long, value_name = "N")]
        rev: Option<u64>,
    },
    /// Compare, read and write several keys atomically
    #[command(after_help = "Example: kv txn --if 'value a = 1' --then 'put a 0' --then 'put b 1' --else 'get a'")]
    Txn {
        /// Condition: 'value|version|create|mod|lease KEY =|!=|<|> TARGET'; may be repeated
        #[arg(long = "if", value_name = "CONDITION", value_parser = txn::compare)]
        compare: Vec<Compare>,
        /// Operation if all conditions hold: 'put KEY VALUE', 'get KEY' or 'delete KEY'; may be repeated
        #[arg(long = "then", value_name = "OPERATION", value_parser = txn::operation)]
        success: Vec<RequestOp>,
        /// Operation otherwise; may be repeated
        #[arg(long = "else", value_name = "OPERATION", value_parser = txn::operation)]
        failure: Vec<RequestOp>,
    },
    /// Manage leases, which delete their keys when they expire
    #[command(subcommand)]
    Lease(Lease),
    /// Show each member's role and progress
    Status {
        /// Also show each shard, with its leader and its replicas
        #[arg(long)]
        shards: bool,
    },
    /// Change the members of the cluster
    #[command(subcommand)]
    Member(Member),
    /// Make another voter the leader
    MoveLeader {
        /// ID of the node
        #[arg(value_parser = node)]
        id: NodeId,
    },
    /// Save and inspect snapshots; `serve --init --restore` prepares a new cluster from one
    #[command(subcommand)]
    Snapshot(Snapshot),
}

#[derive(Args)]
pub(crate) struct Put {
    /// Key
    #[arg(value_parser = bytes())]
    pub(crate) key: Bytes,
    /// Value
    #[arg(value_parser = bytes(), required_unless_present = "stdin", allow_negative_numbers = true)]
    pub(crate) value: Option<Bytes>,
    /// Read the value from standard input
    #[arg(long, conflicts_with = "value")]
    stdin: bool,
    /// Delete the key after this time, such as 30s
    #[arg(long, value_name = "DUR", value_parser = parse_positive_duration)]
    pub(crate) ttl: Option<Duration>,
    /// Delete the key when this lease ends
    #[arg(long, value_name = "ID", conflicts_with = "ttl")]
    pub(crate) lease: Option<u64>,
    /// Set the key only if it has this value (compare-and-set)
    #[arg(long, value_name = "VALUE", value_parser = bytes(), allow_negative_numbers = true)]
    pub(crate) if_value: Option<Bytes>,
    /// Set the key only if it does not exist
    #[arg(long, conflicts_with = "if_value")]
    pub(crate) if_missing: bool,
}

#[derive(Args)]
pub(crate) struct Get {
    #[command(flatten)]
    pub(crate) range: Range,
    /// Read from one node without a quorum; the answer may be out of date
    #[arg(long)]
    pub(crate) stale: bool,
    /// Print at most this many keys
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
    /// Print only the number of keys
    #[arg(long, conflicts_with = "limit")]
    pub(crate) count: bool,
    /// Print exactly the bytes of one value, without a newline
    #[arg(long, conflicts_with_all = ["count", "prefix", "until"])]
    pub(crate) raw: bool,
}

#[derive(Args)]
pub(crate) struct Range {
    /// Key
    #[arg(value_parser = bytes())]
    key: Bytes,
    /// Take all keys that begin with KEY
    #[arg(long)]
    prefix: bool,
    /// Take all keys from KEY up to, but without, this one
    #[arg(long, value_name = "END", value_parser = bytes(), conflicts_with = "prefix")]
    until: Option<Bytes>,
}

#[derive(Subcommand)]
pub(crate) enum Lease {
    /// Create a lease, and print its ID
    Grant {
        /// Time to live, such as 30s
        #[arg(value_parser = parse_positive_duration)]
        ttl: Duration,
    },
    /// Renew a lease until Ctrl-C
    KeepAlive {
        /// ID of the lease
        id: u64,
        /// Renew it once
        #[arg(long)]
        once: bool,
    },
    /// Print the time that a lease has left
    TimeToLive {
        /// ID of the lease
        id: u64,
    },
    /// End a lease, and delete its keys
    Revoke {
        /// ID of the lease
        id: u64,
    },
}

#[derive(Subcommand)]
pub(crate) enum Member {
    /// Same as `status`
    List,
    /// Add a member, and print the command that starts it; it votes once it has caught up
    Add {
        /// ID that the cluster has never used
        #[arg(value_parser = node)]
        id: NodeId,
        /// Address of the node
        #[arg(value_name = "HOST:PORT", value_parser = address)]
        address: String,
        /// Do not let it vote until `member promote`
        #[arg(long)]
        learner: bool,
    },
    /// Make a learner a voter
    Promote {
        /// ID of the node
        #[arg(value_parser = node)]
        id: NodeId,
    },
    /// Remove a member for good
    Remove {
        /// ID of the node
        #[arg(value_parser = node)]
        id: NodeId,
    },
}

#[derive(Subcommand)]
pub(crate) enum Snapshot {
    /// Save all keys and leases, and the data of the locks
    Save {
        /// File, which must not exist
        file: PathBuf,
        /// Read the directory of a stopped node instead, after the loss of a quorum; it may lack the last writes. With
        /// shards, repeat this for each surviving node, or name the directory that has their directories
        #[arg(long, value_name = "DIR")]
        from: Vec<PathBuf>,
        /// With --from: state that each directory that is a copy was made after its node's last stop
        #[arg(long, requires = "from")]
        copy_is_current: bool,
        /// With --from: save the file although no directory has a copy of some shards, whose keys are then lost
        #[arg(long, requires = "from")]
        accept_missing_shards: bool,
    },
    /// Check a snapshot, and print its revision and its number of keys
    Status {
        /// File
        file: PathBuf,
    },
}

impl Connection {
    pub(crate) fn endpoints(&self) -> impl Iterator<Item = &String> {
        self.endpoints.iter().flat_map(|list| &list.addresses)
    }

    pub(crate) fn options(&self) -> crate::Result<ClientOptions> {
        let mut options = ClientOptions::default();
        (options.tls, options.timeout) = (self.certificates.read()?, self.timeout);
        if self.endpoints().next().is_none() {
            return Err(crate::usage("--endpoints or PROOFMARK_ENDPOINTS must name at least one node, as HOST:PORT"));
        }
        if options.tls.is_none() && self.endpoints.iter().any(|list| list.has_https) {
            return Err(crate::usage("an endpoint with https:// needs --cacert, --cert and --key"));
        }
        options.attempt_timeout = (self.timeout / 5).max(Duration::from_millis(500));
        Ok(options)
    }

    /// Returns flags that give the same connection in any working directory.
    #[cfg(unix)]
    pub(crate) fn flags(&self) -> Vec<std::ffi::OsString> {
        let endpoints = self.endpoints().map(|address| format!("--endpoints={address}"));
        let timeout = format!("--timeout={}ms", self.timeout.as_millis().max(1));
        endpoints.chain([timeout]).map(Into::into).chain(self.certificates.flags()).collect()
    }
}

impl From<Range> for KeyRange {
    fn from(Range { key, prefix, until }: Range) -> Self {
        if prefix { Self::prefix(key) } else { Self { key, range_end: until.unwrap_or_default() } }
    }
}

/// Reads a list of addresses. They may be written as URLs, as they are for etcd's clients.
fn endpoints(text: &str) -> Result<Endpoints, String> {
    let mut list = Endpoints { addresses: Vec::new(), has_https: false };
    for endpoint in text.split(',').map(|endpoint| endpoint.trim().to_lowercase()).filter(|rest| !rest.is_empty()) {
        let rest = ["http://", "https://"].iter().find_map(|scheme| endpoint.strip_prefix(scheme)).unwrap_or(&endpoint);
        list.addresses.push(address(rest.strip_suffix('/').unwrap_or(rest))?);
        list.has_https |= endpoint.starts_with("https://");
    }
    // clap also reads the variable when the flag overrides it, so an empty list is refused only later.
    Ok(list)
}

pub(crate) fn address(text: &str) -> Result<String, String> {
    check_address(text.trim()).map(|()| text.trim().to_lowercase())
}

pub(crate) fn node(text: &str) -> Result<NodeId, &'static str> {
    text.trim().parse().map(NodeId).map_err(|_| "the ID of a node is a number from 0 to 65535")
}

pub(crate) fn bytes() -> impl TypedValueParser<Value = Bytes> {
    OsStringValueParser::new().map(|text| Bytes::from(text.into_encoded_bytes()))
}

/// The addresses of `serve --cluster 3`.
pub(crate) const ENDPOINTS: &str = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

const EXIT_CODES: &str = "\
Exit codes:
   0  success
   1  the key does not exist, a condition is false, or a member is unhealthy
   2  wrong arguments
   3  the store rejected the request, or the transaction aborted; it has no effect
   4  the cluster is unavailable; the request has no effect
   5  the request may or may not take effect
   6  the certificate does not permit the request
  74  a file could not be read or written";
