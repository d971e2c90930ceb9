//! Fault plans and their files.

use crate::kind::{Target, kind_name};
use crate::{Fault, FaultKind};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The faults of one run, and the seed of all its other random decisions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Plan {
    version: u64,
    /// The seed of latencies and requests.
    pub seed: u64,
    /// The length of the phase with faults. A phase without faults follows it.
    pub duration_ms: u64,
    /// The faults. They may overlap.
    pub faults: Vec<Fault>,
}

/// Error for a plan that cannot be read or run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanError(String);

impl Plan {
    /// Returns a plan with these faults. [`validate`](Self::validate) tells whether it can be run.
    pub fn new(seed: u64, duration_ms: u64, faults: Vec<Fault>) -> Self {
        Self { version: VERSION, seed, duration_ms, faults }
    }

    /// Returns the plan as JSON, with a line for each fault.
    pub fn to_json(&self) -> String {
        let Self { version, seed, duration_ms, faults } = self;
        let line = |fault| format!("\n  {}", serde_json::to_string(fault).unwrap_or_default());
        let faults = faults.iter().map(line).collect::<Vec<_>>().join(",");
        format!("{{\"version\":{version},\"seed\":{seed},\"duration_ms\":{duration_ms},\"faults\":[{faults}\n]}}\n")
    }

    /// Reads a plan from JSON.
    ///
    /// # Errors
    /// If the text is no plan, or has another version.
    pub fn from_json(text: &str) -> Result<Self, PlanError> {
        #[derive(Deserialize)]
        struct Header {
            version: u64,
        }
        let text = text.trim_start_matches('\u{feff}');
        let malformed = |error| PlanError(format!("this is no fault plan: {error}"));
        match serde_json::from_str(text).map_err(malformed)? {
            Header { version: VERSION } => serde_json::from_str(text).map_err(malformed),
            Header { version } => {
                Err(PlanError(format!("the plan has version {version}, but this program reads only version {VERSION}")))
            }
        }
    }

    /// Checks that the plan can be run on these hosts.
    ///
    /// # Errors
    /// If the plan lasts more than a day, or a fault has impossible times or hosts.
    pub fn validate(&self, servers: &[String], clients: &[String]) -> Result<(), PlanError> {
        if self.duration_ms > LONGEST_MS {
            return Err(PlanError(format!("the plan lasts {} ms, which is more than a day", self.duration_ms)));
        }
        let mut problems = self.faults.iter().zip(1..).filter_map(|(fault, number)| {
            Some(format!("fault {number} of the plan ({fault}) {}", self.problem(fault, servers, clients)?))
        });
        problems.next().map_or(Ok(()), |problem| Err(PlanError(problem)))
    }

    /// Checks that the plan has only the kinds of fault that a tool can inject.
    ///
    /// # Errors
    /// If it has another kind.
    pub fn validate_kinds(&self, supported: &[FaultKind]) -> Result<(), PlanError> {
        let Some((fault, number)) = self.faults.iter().zip(1..).find(|(fault, _)| !supported.contains(&fault.kind))
        else {
            return Ok(());
        };
        let name = kind_name(fault.kind);
        Err(PlanError(format!(
            "fault {number} of the plan ({fault}) is of a kind that this tool cannot inject: `{name}`"
        )))
    }

    fn problem(&self, fault: &Fault, servers: &[String], clients: &[String]) -> Option<String> {
        let Fault { kind, name, start_ms, end_ms, hosts, peers, amount_ms } = fault;
        let target = kind.traits().target;
        let (what, known) = match target {
            Target::Clients => ("client", [clients, &[]]),
            Target::Links | Target::OneWayLinks => ("host", [servers, clients]),
            Target::Servers | Target::UserDefined => ("server", [servers, &[]]),
        };
        let is_known = |name: &String| known.iter().any(|names| names.contains(name));
        if let Some(name) = hosts.iter().chain(peers).find(|name| !is_known(name)) {
            return Some(format!("names `{name}`, but the test has no such {what}"));
        }
        let is_unplaced = hosts.is_empty() && peers.is_empty() && (*start_ms, *end_ms) == (0, 0);
        let problem = match target {
            Target::UserDefined if name.is_empty() => "must have a name",
            _ if target != Target::UserDefined && !name.is_empty() => "must have no name",
            _ if kind.lasts_whole_run() && is_unplaced => return None,
            _ if kind.lasts_whole_run() => {
                "holds for all hosts and the whole run, so it must have no hosts and the times 0"
            }
            _ if hosts.is_empty() => "must have hosts",
            _ if kind.is_of_network() && peers.is_empty() => "must have peers",
            _ if !kind.is_of_network() && !peers.is_empty() => "must have no peers",
            _ if kind.has_duration() && start_ms >= end_ms => "must end after its start",
            _ if !kind.has_duration() && start_ms != end_ms => "must end at its start",
            _ if *start_ms >= self.duration_ms || *end_ms > self.duration_ms => "must lie within the plan's duration",
            _ if kind.has_amount() && !(1..=LONGEST_MS).contains(amount_ms) => "must have an amount of 1 ms to a day",
            _ if !kind.has_amount() && *amount_ms > 0 => "must have no amount",
            _ => return None,
        };
        Some(problem.to_owned())
    }
}

/// Writes a line for each fault, and one for the end of the faults.
impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for fault in &self.faults {
            writeln!(f, "{fault}")?;
        }
        write!(f, "no faults from {} ms on", self.duration_ms)
    }
}

impl fmt::Display for PlanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for PlanError {}

const VERSION: u64 = 1;
const LONGEST_MS: u64 = 24 * 60 * 60 * 1_000;

#[cfg(test)]
mod tests {
    use super::Plan;
    use crate::Rng;

    const SAVED: &str = r#"{"version":1,"seed":18446744073709551615,"duration_ms":500,"faults":[
  {"kind":"torn-write","start_ms":0,"end_ms":0},
  {"kind":"crash","start_ms":10,"end_ms":30,"hosts":["a","b"]},
  {"kind":"delay","start_ms":20,"end_ms":500,"hosts":["a"],"peers":["c"],"amount_ms":7}
]}
"#;

    fn read(text: &str) -> Result<Plan, String> {
        let plan = Plan::from_json(text).map_err(|error| error.to_string())?;
        plan.validate(&["a".into(), "b".into()], &["c".into()]).map_err(|error| error.to_string())?;
        Ok(plan)
    }

    #[test]
    fn a_file_of_version_1_is_read_written_and_printed() {
        let plan = read(SAVED).unwrap();
        assert_eq!(plan.to_json(), SAVED);
        assert_eq!(read(&format!("\u{feff}{}", SAVED.replace('\n', "\r\n\r\n"))).unwrap(), plan);
        let printed = "torn writes at each crash\ncrash of a, b from 10 to 30 ms\n\
                       message delay between a and c by up to 7 ms from 20 to 500 ms\nno faults from 500 ms on";
        assert_eq!(plan.to_string(), printed);
    }

    #[test]
    fn an_error_names_its_cause() {
        for (old, new, cause) in [
            ("\"version\":1", "\"version\":2,\"more\":0", "has version 2"),
            ("\"crash\"", "\"Crash\"", "unknown variant `Crash`"),
            ("\"peers\"", "\"pears\"", "unknown field `pears`"),
            ("\"b\"", "\"c\"", "fault 2 of the plan (crash of a, c from 10 to 30 ms) names `c`"),
            (",\"peers\":[\"c\"]", "", "must have peers"),
            ("\"end_ms\":30", "\"end_ms\":10", "must end after its start"),
            ("\"end_ms\":500", "\"end_ms\":501", "within the plan's duration"),
            ("\"crash\"", "\"command\"", "must have a name"),
            ("\"crash\"", "\"crash\",\"name\":\"x\"", "must have no name"),
            ("\"crash\"", "\"pause-client\"", "names `a`, but the test has no such client"),
            (",\"amount_ms\":7", "", "must have an amount"),
            ("\"duration_ms\":500", "\"duration_ms\":99999999999", "more than a day"),
        ] {
            let error = read(&SAVED.replace(old, new)).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn a_damaged_file_is_refused_or_survives_saving() {
        for seed in 0..2_000 {
            let (mut rng, mut bytes) = (Rng::of(seed, &[]), SAVED.as_bytes().to_vec());
            let at = rng.below(bytes.len() as u64) as usize;
            bytes[at] = *rng.pick(SAVED.as_bytes()).unwrap();
            if let Ok(plan) = read(str::from_utf8(&bytes).unwrap()) {
                assert_eq!(read(&plan.to_json()), Ok(plan));
            }
        }
    }
}
