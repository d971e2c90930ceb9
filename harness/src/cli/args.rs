//! The command line as `clap` sees it: help, completions and the man page come from here too.

mod link;
mod scale;

pub(super) use scale::{Scale, Simulation};

use super::depth::Depth;
use super::interrupt;
use super::trace::MOST_STATES;
use clap::{Args, Parser, Subcommand, ValueEnum};
use proofmark_check::memory;
use proofmark_check::simulate::Walks;
use proofmark_check::{Engine, Fingerprint, Identity, Options, SearchStrategy};
use proofmark_conform::gaps::{Accepted, Spelling};
use proofmark_conform::links::Link;
use proofmark_input::names::InputError;
use proofmark_input::units::{parse_positive_duration as duration, parse_size};
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// Checks models of distributed systems, and code against its models
///
/// Every result holds within stated bounds. Without a command, `verify` runs.
#[derive(Debug, Parser)]
#[command(
    version,
    name = "proofmark",
    disable_help_subcommand = true,
    after_long_help = EXIT_CODES,
    args_conflicts_with_subcommands = false
)]
pub(super) struct Cli {
    #[command(subcommand)]
    pub(super) command: Option<Command>,
    #[command(flatten)]
    pub(super) global: GlobalArgs,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Check models and code, run mutation tests, and write a report
    Verify(Verify),
    /// List the models and systems, or show some in full: constants, actions, variables, bounds and mutants
    List {
        /// Models, systems and services to show in full
        #[arg(value_name = "MODEL|SYSTEM")]
        names: Vec<String>,
        /// Show all of them in full
        #[arg(long, conflicts_with = "names")]
        all: bool,
    },
    /// Model-check safety and liveness properties
    Check(Box<Check>),
    /// Check code against its model
    Conform(Conform),
    /// Check a program's recorded trace against a model
    Trace(Trace),
    /// Check recorded histories for linearizability, transaction isolation or an invariant
    History(super::history::History),
    /// Test real processes under crashes, pauses, and network, disk and clock faults
    #[cfg(all(feature = "faults", unix))]
    Faults(super::faults::Faults),
    /// Run mutation tests: plant bugs, and show which check catches each
    Mutants {
        /// Models, systems and services whose mutants are planted (default: all models and systems)
        #[arg(value_name = "MODEL|SYSTEM")]
        targets: Vec<String>,
        /// Instead, compare the median number of simulated steps to kill each mutant with and without guidance
        #[arg(long, conflicts_with_all = ["report", "junit", "github"])]
        guided: bool,
    },
    /// Replay a counterexample, a recorded trace or a script step by step
    Replay {
        /// ID of a stored counterexample, or a file: a counterexample, an ITF or recorded trace, a script
        #[arg(value_name = "FILE|ID")]
        counterexample: OsString,
        #[command(flatten)]
        gaps: Gaps,
    },
    /// Copy a counterexample to corpus/, where `verify` runs it as a regression test
    Pin {
        /// ID or file of the counterexample
        #[arg(value_name = "ID")]
        counterexample: OsString,
        /// Directory to copy it to, for `verify --corpus` (default: corpus)
        #[arg(long, value_name = "DIR")]
        corpus: Option<PathBuf>,
    },
    /// Explore a model's states in a browser
    Explore(Explore),
    /// Benchmark proofmark against other tools; needs its repository
    Bench(super::bench::Options),
    /// Print shell completions
    Completions {
        /// Shell
        shell: clap_complete::Shell,
    },
    /// Print the man page
    Man,
}

/// Arguments of `verify`.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Verify {
    /// Models and systems to check (default: all)
    #[arg(value_name = "MODEL|SYSTEM")]
    pub(super) names: Vec<String>,
    /// Depth of the checks
    #[arg(long, value_enum, default_value_t)]
    pub(super) profile: Depth,
    /// Plant only this bug; may be repeated
    #[arg(long, value_name = "NAME")]
    pub(super) mutant: Vec<String>,
    /// Check each mutant of code only with the links that must catch it
    #[arg(long)]
    pub(super) skip_misses: bool,
    /// Fail if a number of states or interleavings differs from the recorded one (not with symmetry reduction)
    #[arg(long)]
    pub(super) check_counts: bool,
    /// Directory of pinned counterexamples; it must not be empty (default: corpus, if it exists)
    #[arg(long, value_name = "DIR")]
    pub(super) corpus: Option<PathBuf>,
    /// Time limit for the whole run, such as 20m; what was not checked by then is reported as incomplete
    #[arg(long, value_name = "DUR", value_parser = duration)]
    pub(super) timeout: Option<Duration>,
    #[command(flatten)]
    pub(super) comparison: Comparison,
    #[command(flatten)]
    pub(super) gaps: Gaps,
}

/// Arguments of `conform`.
#[derive(Debug, Args)]
pub(super) struct Conform {
    /// Systems, drivers and services to check; the name of a model selects the system that implements it
    #[arg(value_name = "SYSTEM")]
    pub(super) systems: Vec<String>,
    /// Check all systems and drivers, but no services
    #[arg(long, conflicts_with = "systems")]
    pub(super) all: bool,
    /// Links to run: the kinds of check that compare code with its model (default: all)
    #[arg(long, value_name = "LINK", value_parser = link::parser(), value_delimiter = ',', ignore_case = true)]
    pub(super) link: Vec<Link>,
    /// Number of simulated runs for trace validation and client histories (default: 200)
    #[arg(long, value_name = "N", conflicts_with = "seed")]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub(super) seeds: Option<u64>,
    /// Use coverage-guided simulation, in the systems that support it
    #[arg(long, conflicts_with_all = ["seed", "trace"])]
    pub(super) guided: bool,
    /// Simulate only this seed; its run need not cover every action and fault
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u64).range(..u64::MAX))]
    pub(super) seed: Option<u64>,
    /// Time for which a service runs as real processes, such as 10m
    #[arg(long, value_name = "DUR", value_parser = duration, conflicts_with = "trace")]
    pub(super) duration: Option<Duration>,
    /// Time limit for the whole run, such as 20m; what was not checked by then is reported as incomplete
    #[arg(long, value_name = "DUR", value_parser = duration, conflicts_with = "trace")]
    pub(super) timeout: Option<Duration>,
    /// Maximum number of threads of a driver
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024), conflicts_with = "trace")]
    pub(super) threads: Option<u16>,
    /// Change a constant; may be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = setting)]
    pub(super) set: Vec<(String, String)>,
    /// Write the trace of the run of --seed, as JSON lines
    #[arg(long, value_name = "FILE", requires = "seed")]
    pub(super) record: Option<PathBuf>,
    /// Plant a bug in the code; refinement then uses the mutant's bound
    #[arg(long, value_name = "NAME")]
    pub mutant: Option<String>,
    #[command(flatten)]
    pub(super) comparison: Comparison,
    /// Validate recorded traces instead; the first line of each names its system
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = [
        "link", "seeds", "seed", "set", "mutant", "all", "exact", "fingerprint",
    ])]
    pub(super) trace: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) gaps: Gaps,
}

/// The arguments of `trace`.
#[derive(Debug, Args)]
pub(super) struct Trace {
    /// Model
    #[arg(value_name = "MODEL")]
    pub(super) model: String,
    /// Files of JSON lines, plain or gzip: one for all nodes, or one for each; `-` is standard input
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<PathBuf>,
    #[command(flatten)]
    pub(super) variant: Variant,
    /// Maximum number of states to search for steps that the trace does not record
    #[arg(long, value_name = "N", default_value_t = MOST_STATES as u64, value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) max_states: u64,
    /// The trace records every step: do not assume any between its events
    #[arg(long)]
    pub(super) no_assumed_steps: bool,
    #[command(flatten)]
    pub(super) gaps: Gaps,
    /// Shrink a trace that diverges, and write the result to this file
    #[arg(long, value_name = "FILE")]
    pub(super) shrink: Option<PathBuf>,
    /// Write a page that shows the latest events beside the model; browsers open it without a server
    #[arg(long, value_name = "FILE")]
    pub(super) page: Option<PathBuf>,
}

/// Arguments of `explore`.
#[derive(Debug, Args)]
pub(super) struct Explore {
    /// Model, or SYSTEM.cluster for the code of a system (default: a start page with all models)
    #[arg(value_name = "MODEL")]
    pub(super) model: Option<String>,
    #[command(flatten)]
    pub(super) variant: Variant,
    /// Address to listen on, such as 127.0.0.1:8080
    #[arg(long, value_name = "ADDR", value_parser = address)]
    pub(super) listen: Option<SocketAddr>,
    /// Open a browser
    #[arg(long)]
    pub(super) open: bool,
    /// Start at a counterexample, given by its ID or file
    #[arg(long, value_name = "ID|FILE", conflicts_with_all = ["bound", "set", "mutant"])]
    pub at: Option<OsString>,
    /// Write a page that works without a server into this directory: the counterexample of --at, or the states near the
    /// initial ones
    #[arg(long, value_name = "DIR", conflicts_with_all = ["listen", "open"])]
    pub(super) export: Option<PathBuf>,
}

/// The gaps that a command accepts.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Gaps {
    /// Accept a gap: a promise that was not checked, by the name that the report prints; may be repeated
    #[arg(long, value_name = "NAME")]
    accept: Vec<String>,
}

impl Gaps {
    pub(super) fn accepted(&self) -> Accepted {
        accepting(&self.accept)
    }
}

/// A bound of a model, perhaps with changed constants or a bug planted.
#[derive(Clone, Debug, Args)]
pub(super) struct Variant {
    /// Bound: a named set of constants, as `list MODEL` shows (default: the mutant's, or the model's first)
    #[arg(long, value_name = "NAME")]
    pub(super) bound: Option<String>,
    /// Change a constant; may be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = setting)]
    pub(super) set: Vec<(String, String)>,
    /// Plant a bug
    #[arg(long, value_name = "NAME")]
    pub mutant: Option<String>,
}

/// Arguments of `check`.
#[derive(Debug, Args)]
#[command(mut_arg("exact", |exact| {
    exact.conflicts_with_all(["simulate", "spill", "checkpoint", "resume", "processes", "hosts"])
}))]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub(super) struct Check {
    /// Models to check
    #[arg(value_name = "MODEL")]
    pub(super) models: Vec<String>,
    /// Check all models
    #[arg(long, conflicts_with = "models")]
    pub(super) all: bool,
    #[command(flatten)]
    pub(super) variant: Variant,
    /// Check only this property; may be repeated
    #[arg(long, value_name = "NAME")]
    pub(super) property: Vec<String>,
    /// Do not check this property; may be repeated
    #[arg(long, value_name = "NAME")]
    pub(super) skip_property: Vec<String>,
    #[command(flatten)]
    pub(super) gaps: Gaps,
    /// Stop at a model's first violation
    #[arg(long)]
    pub(super) fail_fast: bool,
    /// Show which variables and actions make a model large, instead of checking it (default limits: 100000 states, 5s)
    #[arg(long, conflicts_with_all = [
        "property", "skip_property", "fail_fast", "depth_first", "engine", "exact", "fingerprint", "simulate", "spill",
        "checkpoint", "resume", "processes", "hosts",
    ])]
    pub(super) explain_size: bool,
    /// Search depth first: faster for states with maps or vectors, but the depth stays unknown
    #[arg(long, conflicts_with = "simulate")]
    pub(super) depth_first: bool,
    /// Search engine
    #[arg(long, value_enum, default_value_t)]
    engine: EngineArg,
    /// Number of search threads (default: one per processor)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Use symmetry reduction: count symmetric states as one
    #[arg(long)]
    pub(super) symmetry: bool,
    #[command(flatten)]
    pub(super) comparison: Comparison,
    /// Memory limit of the process, such as 512M or 4GiB (default: 80 % of what is available)
    #[arg(long, value_name = "SIZE", value_parser = size)]
    memory: Option<u64>,
    /// Maximum depth of the search, in states
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    max_depth: Option<u64>,
    /// Maximum number of distinct states of a model
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    max_states: Option<u64>,
    /// Time limit for each model, such as 90s or 1h30m
    #[arg(long, value_name = "DUR", value_parser = duration)]
    timeout: Option<Duration>,
    #[command(flatten)]
    pub(super) scale: Scale,
    #[command(flatten)]
    simulation: Simulation,
}

/// A search engine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum EngineArg {
    /// The built-in checker
    #[default]
    Native,
    /// Stateright's checker, for comparison; with several threads it may overstate the depth
    Stateright,
}

/// The way in which the searches of a command tell states apart.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct Comparison {
    /// Compare all states with ==, even if the bound keeps only fingerprints or the model's Hash omits variables
    #[arg(long, conflicts_with = "fingerprint")]
    exact: bool,
    /// Keep only a fingerprint of each state, with so many bits: faster and smaller, but a collision can hide a state
    #[arg(long, value_enum, value_name = "BITS")]
    fingerprint: Option<FingerprintArg>,
}

/// The width of a fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum FingerprintArg {
    #[value(name = "64")]
    Bits64,
    #[value(name = "128")]
    Bits128,
}

/// Options of all commands.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Output")]
pub(super) struct GlobalArgs {
    /// Output format
    #[arg(long, global = true, value_enum, default_value_t)]
    pub(super) format: Format,
    /// Write an HTML report into a directory
    #[arg(long, global = true, value_name = "DIR")]
    pub(super) report: Option<PathBuf>,
    /// File for the results as XML
    #[arg(long, global = true, value_name = "FILE", help = "Write the results as JUnit XML")]
    pub(super) junit: Option<PathBuf>,
    /// Write counterexamples as ITF traces into a directory
    #[arg(long, global = true, value_name = "DIR")]
    pub(super) itf: Option<PathBuf>,
    /// Write GitHub annotations and a job summary
    #[arg(long, global = true)]
    pub(super) github: bool,
    /// Print verdicts only, without progress
    #[arg(long, short, global = true)]
    pub(super) quiet: bool,
    /// When to use colours
    #[arg(long, global = true, value_enum, default_value_t = clap::ColorChoice::Auto)]
    pub(super) color: clap::ColorChoice,
}

/// Format of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// Text
    #[default]
    Human,
    /// One JSON object per line
    Json,
}

impl Comparison {
    /// Returns the options with this choice.
    pub(super) fn apply_to(self, options: Options) -> Options {
        let identity = match self.fingerprint {
            _ if self.exact => Identity::Exact,
            Some(_) => Identity::Fingerprints,
            None => Identity::Equality,
        };
        let is_wide = self.fingerprint == Some(FingerprintArg::Bits128);
        Options { identity, fingerprint: if is_wide { Fingerprint::Bits128 } else { Fingerprint::Bits64 }, ..options }
    }

    /// Returns the option that repeats this choice.
    pub(super) fn flag(self) -> Option<&'static str> {
        match self.fingerprint {
            _ if self.exact => Some("--exact"),
            Some(FingerprintArg::Bits64) => Some("--fingerprint 64"),
            Some(FingerprintArg::Bits128) => Some("--fingerprint 128"),
            None => None,
        }
    }
}

impl Conform {
    /// Returns the number of simulated runs.
    pub(super) fn seed_count(&self) -> u64 {
        self.seeds.unwrap_or(200)
    }
}

impl Check {
    /// Returns the options of the search.
    pub(super) fn options(&self) -> Options {
        let processes = self.scale.local_processes();
        Options {
            engine: match self.engine {
                EngineArg::Native => Engine::Native,
                EngineArg::Stateright => Engine::Stateright,
            },
            symmetry: self.symmetry,
            threads: self.threads.map_or((Options::default().threads / processes).max(1), usize::from),
            memory: self.memory.or_else(|| Some(memory::safe_share()? / processes as u64)),
            max_depth: self.max_depth,
            max_states: self.max_states,
            timeout: self.timeout,
            fail_fast: self.fail_fast,
            strategy: if self.depth_first { SearchStrategy::DepthFirst } else { SearchStrategy::BreadthFirst },
            ..self.comparison.apply_to(Options::default())
        }
    }

    /// Returns the walks of `--simulate`.
    pub(super) fn walks(&self) -> Option<Walks> {
        let mut walks = Walks::default();
        walks.seed = self.simulation.seed.unwrap_or(walks.seed);
        walks.count = self.simulation.walks.or(walks.count.filter(|_| self.timeout.is_none()));
        walks.length = self.max_depth.unwrap_or(walks.length);
        self.simulation.simulate.then_some(walks)
    }

    /// Returns the options that select properties, as they are typed.
    pub(super) fn selection(&self) -> Vec<String> {
        let selected = self.property.iter().map(|name| with_value("--property", name));
        selected.chain(self.skip_property.iter().map(|name| with_value("--skip-property", name))).collect()
    }

    /// Returns the other options that a report's commands repeat, such as limits.
    pub(super) fn limits(&self) -> Vec<String> {
        let mut limits = Vec::from_iter(self.comparison.flag().map(str::to_owned));
        limits.extend(self.depth_first.then(|| "--depth-first".to_owned()));
        limits.extend(self.walks().map(|walks| format!("--simulate --seed {}", walks.seed)));
        limits.extend(self.simulation.walks.map(|walks| format!("--walks {walks}")));
        // Any directory will do, and a checkpoint could not be written twice.
        let Scale { spill, checkpoint, resume, .. } = &self.scale;
        limits.extend([spill, checkpoint, resume].into_iter().find_map(Option::as_ref).map(|_| "--spill .".to_owned()));
        limits.extend(self.fail_fast.then(|| "--fail-fast".to_owned()));
        limits.extend(self.memory.map(|bytes| format!("--memory {bytes}B")));
        limits.extend(self.max_depth.map(|depth| format!("--max-depth {depth}")));
        limits.extend(self.max_states.map(|states| format!("--max-states {states}")));
        limits.extend(self.timeout.map(|time| format!("--timeout {}", humantime::format_duration(time))));
        limits
    }
}

/// Returns the options of a search where the command line gives none. A time limit of the run is one of the search.
pub(super) fn defaults() -> Options {
    Options { memory: memory::safe_share(), timeout: interrupt::left(), ..Options::default() }
}

/// Returns the gaps that the values of `--accept` name.
pub(super) fn accepting(names: &[String]) -> Accepted {
    let mut accepted = Accepted::new(Spelling::Flag);
    accepted.extend(names.iter().map(String::as_str));
    accepted
}

/// Returns an option with its value as it is typed in a shell.
pub(super) fn with_value(option: &str, value: &str) -> String {
    let separator = if value.starts_with('-') { '=' } else { ' ' };
    let word = shlex::Quoter::new().allow_nul(true).quote(value).expect("shlex refuses only NUL");
    format!("{option}{separator}{word}")
}

fn setting(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err("write KEY=VALUE, such as participants=5".to_owned()),
    }
}

fn address(text: &str) -> Result<SocketAddr, String> {
    let here = |port| SocketAddr::from(([127, 0, 0, 1], port));
    let message = text.parse().ok().or_else(|| text.strip_prefix("localhost:")?.parse().ok().map(here));
    message
        .or_else(|| text.parse().ok().map(here))
        .ok_or_else(|| "write an address with its port, such as 127.0.0.1:8080, or a port of this machine".to_owned())
}

/// No process fits into 1 MiB, so a smaller number without a unit cannot mean bytes.
pub(super) fn size(text: &str) -> Result<u64, InputError> {
    parse_size(text, (1 << 20) - 1)
}

const EXIT_CODES: &str = "\
Exit codes:
   0  ok: all properties hold within the bounds, and exactly the expected failures occurred
   2  usage or input error
  11  deadlock
  12  safety violation
  13  liveness violation
  20  incomplete: no violation was found, but a limit was reached or a gap is not accepted
  21  vacuous: something was not tested, such as an action that never fired or an unreached goal
  30  the code diverges from its model
  31  a mutant survived
  32  a count differs from the recorded one (`verify --check-counts`), or a benchmark has regressed
  70  internal error, a lost process, or an output could not be written
 130  interrupted";

#[cfg(test)]
mod tests {
    use super::{Cli, Command, Link, Parser};

    #[test]
    fn links_have_names_and_codes_in_any_case() {
        let typed = "proofmark conform --all --link Refinement,TRACE-VALIDATION,model-driven-tests,l5,interleavings,L2";
        let Some(Command::Conform(conform)) = Cli::parse_from(typed.split(' ')).command else {
            panic!("another command")
        };
        assert_eq!(conform.link, [&Link::OF_CODE[..], &[Link::TraceValidation]].concat());
    }

    #[test]
    fn suggested_commands_select_their_link() {
        for link in Link::OF_CODE {
            let line = format!("proofmark conform --all {}", crate::report::format::link_option(link));
            let Some(Command::Conform(conform)) = Cli::parse_from(line.split(' ')).command else { panic!("{line}") };
            assert_eq!(conform.link, [link]);
        }
    }
}
