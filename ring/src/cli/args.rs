//! The arguments and their help.

use clap::{Args, Parser, Subcommand, ValueEnum, value_parser};
use std::path::PathBuf;

/// Consistent hashing
#[derive(Parser)]
#[command(version)]
pub(crate) enum Cli {
    Ring(Ring),
}

/// Show which server owns which keys, and what moves when servers change
#[derive(Args)]
#[command(after_help = LISTS)]
pub(crate) struct Ring {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// Virtual nodes per unit of weight; another number moves keys
    #[arg(long, global = true, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    #[arg(default_value_t = crate::Ring::DEFAULT_VIRTUAL_NODES, display_order = 100)]
    pub(crate) virtual_nodes: u32,
    /// Upstream, backend, pool or variable to read from files that have several
    #[arg(long, global = true, value_name = "NAME", display_order = 99)]
    pub(crate) pool: Option<String>,
    /// Output format
    #[arg(long, global = true, value_enum, default_value_t = Format::Text, display_order = 101)]
    pub(crate) format: Format,
}

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show each server's share of the ring
    Show {
        /// File with the servers
        list: PathBuf,
    },
    Owner(Owner),
    Diff(Diff),
    Draw(Draw),
}

/// Show the owner or the replicas of keys
#[derive(Args)]
pub(crate) struct Owner {
    /// File with the servers
    pub(crate) list: PathBuf,
    /// Keys to look up
    #[arg(required_unless_present = "keys")]
    pub(crate) key: Vec<String>,
    /// File with one key per line
    #[arg(long, value_name = "FILE")]
    pub(crate) keys: Option<PathBuf>,
    /// Number of servers per key, in distinct failure domains; the first is the owner
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u16).range(1..=64))]
    pub(crate) replicas: u16,
    /// Give no server more than this percentage of its fair share of these keys, such as 125
    #[arg(long, value_name = "PERCENT", conflicts_with = "replicas")]
    pub(crate) load_limit: Option<u32>,
}

/// Show what moves when servers join, leave or change their weight
#[derive(Args)]
pub(crate) struct Diff {
    /// File with the servers before the change
    pub(crate) list: PathBuf,
    #[command(flatten)]
    pub(crate) change: Change,
    /// File with one key per line; shows those that move
    #[arg(long, value_name = "FILE")]
    pub(crate) keys: Option<PathBuf>,
}

/// Draw the ring, or a change of it, as an SVG file
#[derive(Args)]
pub(crate) struct Draw {
    /// File with the servers
    pub(crate) list: PathBuf,
    #[command(flatten)]
    pub(crate) change: Change,
    /// File to write
    #[arg(short, long, value_name = "FILE")]
    pub(crate) output: PathBuf,
}

#[derive(Args)]
pub(crate) struct Change {
    /// Name of a server that leaves; can be repeated
    #[arg(long, value_name = "NAME")]
    pub(crate) remove: Vec<String>,
    /// Server that joins, written as in a list, such as "cache-6:11211 2"; can be repeated
    #[arg(long, value_name = "SERVER")]
    pub(crate) add: Vec<String>,
    /// File with the servers after the change
    #[arg(long, value_name = "LIST", conflicts_with_all = ["add", "remove"])]
    pub(crate) to: Option<PathBuf>,
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Format {
    Text,
    Json,
}

const LISTS: &str = "A list has one server per line: host:port [weight [failure domain]]. CSV files, URLs, \
    .env files, ketama lists and the configurations of nginx, HAProxy and twemproxy are read too. Lines that are \
    ignored are reported on standard error.";
