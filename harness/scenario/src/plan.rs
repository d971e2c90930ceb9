//! Fault plans and their files.

use crate::kind::{Target, kind_name};
use crate::{Fault, FaultKind, Traffic};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZero;

/// The faults of one run, and the seed of all its other random decisions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "File", into = "File")]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each flag is a field of the file format")]
pub struct Plan {
    /// The seed of latencies and requests.
    pub seed: u64,
    /// The length of the phase with faults. A phase without faults follows it.
    pub duration_ms: u64,
    /// The faults. They may overlap.
    pub faults: Vec<Fault>,
    /// The way in which the clients use the workload.
    pub traffic: Traffic,
    /// Whether the simulator interrupts tasks and threads that could go on. The seed decides where.
    pub preemption: bool,
    /// Whether threads also switch at sockets and after starting or waking a thread, and can interrupt tasks. It has an
    /// effect only with `preemption`.
    pub fine_preemption: bool,
    /// Whether successive readings of a simulated monotonic clock differ.
    pub distinct_instants: bool,
    /// Whether unsynced writes, pages and lengths survive a crash independently of each other. It has an effect only
    /// with [`FaultKind::TornWrite`].
    pub reordering: bool,
    /// Whether the simulator skips the milliseconds in which a host has nothing to do. That can change the order of
    /// tasks that wake at the same time.
    pub skips_idle_time: bool,
    /// The number of unread bytes at which a write to a simulated connection waits. A size that the test sets takes
    /// precedence. With neither, a write never waits.
    pub socket_buffer: Option<NonZero<usize>>,
}

/// A plan as it is stored.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "each flag is a field of the file format")]
struct File {
    version: u64,
    seed: u64,
    duration_ms: u64,
    #[serde(default, skip_serializing_if = "Traffic::is_default")]
    traffic: Traffic,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    preemption: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    fine_preemption: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    distinct_instants: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    reordering: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    skips_idle_time: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    socket_buffer: Option<NonZero<usize>>,
    faults: Vec<Fault>,
}

/// Error for a plan that cannot be read or run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanError(String);

impl Plan {
    /// Returns a plan with these faults. [`validate`](Self::validate) tells whether it can be run.
    pub fn new(seed: u64, duration_ms: u64, faults: Vec<Fault>) -> Self {
        Self { seed, duration_ms, faults, ..Self::default() }
    }

    /// Returns the plan as JSON, with a line for each fault.
    pub fn to_json(&self) -> String {
        let Self {
            seed,
            duration_ms,
            faults,
            traffic,
            preemption,
            fine_preemption,
            distinct_instants,
            reordering,
            skips_idle_time,
            socket_buffer,
        } = self;
        let mut head = format!("\"version\":{},\"seed\":{seed},\"duration_ms\":{duration_ms}", self.version());
        for (name, is_set) in [
            ("preemption", preemption),
            ("fine_preemption", fine_preemption),
            ("distinct_instants", distinct_instants),
            ("reordering", reordering),
            ("skips_idle_time", skips_idle_time),
        ] {
            if *is_set {
                head = format!("{head},\"{name}\":true");
            }
        }
        if let Some(bytes) = socket_buffer {
            head = format!("{head},\"socket_buffer\":{bytes}");
        }
        if !traffic.is_default() {
            head = format!("{head},\n \"traffic\":{}", serde_json::to_string(traffic).unwrap_or_default());
        }
        let line = |fault| format!("\n  {}", serde_json::to_string(fault).unwrap_or_default());
        let faults = faults.iter().map(line).collect::<Vec<_>>().join(",");
        format!("{{{head},\"faults\":[{faults}\n]}}\n")
    }

    /// Reads a plan from JSON.
    ///
    /// # Errors
    /// If the text is no plan, or has an unknown version.
    pub fn from_json(text: &str) -> Result<Self, PlanError> {
        #[derive(Deserialize)]
        struct Header {
            version: u64,
        }
        let text = &proofmark_input::text::normalize(text);
        let malformed = |error| PlanError(format!("this is not a fault plan: {error}"));
        let Header { version } = serde_json::from_str(text).map_err(malformed)?;
        if !(1..=VERSION).contains(&version) {
            let known = format!("this program reads only the versions 1 to {VERSION}");
            return Err(PlanError(format!("the plan has version {version}, but {known}")));
        }
        let plan: Self = serde_json::from_str(text).map_err(malformed)?;
        match plan.version() {
            needed if needed > version => Err(PlanError(format!(
                "the plan has version {version}, but uses kinds or fields of version {needed}; change its version"
            ))),
            _ => Ok(plan),
        }
    }

    /// Checks that the plan can be run on these hosts.
    ///
    /// # Errors
    /// If the plan lasts more than a day, or a fault or the traffic has impossible times or hosts.
    pub fn validate(&self, servers: &[String], clients: &[String]) -> Result<(), PlanError> {
        if self.duration_ms > LONGEST_MS {
            return Err(PlanError(format!("the plan lasts {} ms, which is more than a day", self.duration_ms)));
        }
        let mut problems = self.faults.iter().zip(1..).filter_map(|(fault, number)| {
            Some(format!("fault {number} of the plan ({fault}) {}", self.problem(fault, servers, clients)?))
        });
        let problem = problems.next().or_else(|| self.traffic.problem(clients, self.duration_ms));
        problem.map_or(Ok(()), |problem| Err(PlanError(problem)))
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

    /// Checks that no fault needs to know the leader, or waits for anything.
    ///
    /// # Errors
    /// If one does.
    pub fn validate_without_aims(&self) -> Result<(), PlanError> {
        if self.is_paced() {
            return Err(PlanError(
                "the plan has faults with `pace`, which only `proofmark faults` supports".to_owned(),
            ));
        }
        let Some((fault, number)) = self.faults.iter().zip(1..).find(|(fault, _)| fault.is_aimed()) else {
            return Ok(());
        };
        let problem = "has `leader`, `step` or `when_serving`, which only `proofmark faults` supports";
        Err(PlanError(format!("fault {number} of the plan ({fault}) {problem}")))
    }

    /// Checks that the plan has none of the fields that need the model of a disk.
    ///
    /// # Errors
    /// If it has one.
    pub fn validate_without_disk_model(&self) -> Result<(), PlanError> {
        if self.needs_disk_model() {
            let fields = "`reordering`, `free_bytes` or `failing_call`";
            return Err(PlanError(format!("the plan has {fields}, which this tool does not support; remove them")));
        }
        Ok(())
    }

    /// Returns whether the plan has a fault of a kind.
    pub(crate) fn has(&self, kind: FaultKind) -> bool {
        self.faults.iter().any(|fault| fault.kind == kind)
    }

    /// Returns a copy with this duration, which cuts off the faults and the traffic.
    pub(crate) fn ending_at(&self, end_ms: u64) -> Self {
        let mut plan = Self { duration_ms: end_ms, ..self.clone() };
        plan.faults.retain(|fault| fault.start_ms < end_ms);
        for fault in &mut plan.faults {
            fault.end_ms = fault.end_ms.min(end_ms);
        }
        plan.traffic.move_times(|time_ms| time_ms.min(end_ms));
        plan
    }

    fn needs_disk_model(&self) -> bool {
        self.reordering || self.faults.iter().any(|fault| fault.free_bytes.is_some() || fault.failing_call.is_some())
    }

    /// Returns the first version of the format that can hold the plan. A file must state at least this one.
    fn version(&self) -> u64 {
        let of_fault =
            |fault: &Fault| fault.kind.traits().version.max(if fault.is_aimed() || fault.background { 2 } else { 1 });
        let of_fields = [
            if self.traffic.is_default() { 1 } else { 2 },
            if self.preemption { 4 } else { 1 },
            if self.needs_disk_model() { 5 } else { 1 },
            if self.fine_preemption || self.distinct_instants { 6 } else { 1 },
            if self.skips_idle_time || self.traffic.backoff_until_ms > 0 { 6 } else { 1 },
            if self.is_paced() { 7 } else { 1 },
            if self.socket_buffer.is_some() { 8 } else { 1 },
        ];
        self.faults.iter().map(of_fault).chain(of_fields).fold(1, u64::max)
    }

    fn problem(&self, fault: &Fault, servers: &[String], clients: &[String]) -> Option<String> {
        let Fault { kind, name, start_ms, end_ms, hosts, peers, amount_ms, leader, background, backward, file, .. } =
            fault;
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
        if !leader.is_empty() && !servers.contains(leader) {
            return Some(format!("has the leader `{leader}`, but the test has no such server"));
        }
        let is_unplaced = hosts.is_empty() && peers.is_empty() && (*start_ms, *end_ms) == (0, 0);
        let problem = match target {
            Target::UserDefined if name.is_empty() => "must have a name",
            _ if target != Target::UserDefined && !name.is_empty() => "must have no name",
            _ if target != Target::UserDefined && *background => "is not a command, so it cannot run in the background",
            _ if *kind != FaultKind::WallClockJump && *backward => "is not a wall clock jump, so it cannot go backward",
            _ if *kind != FaultKind::Corruption && !file.is_empty() => "is not a corruption, so it must have no file",
            _ if *kind != FaultKind::FullDisk && fault.free_bytes.is_some() => {
                "is not a full disk, so it must have no free bytes"
            }
            _ if *kind != FaultKind::FailingDisk && fault.failing_call.is_some() => {
                "is not a failing disk, so it must have no failing call"
            }
            _ if fault.failing_call == Some(0) => "must count its failing call from 1",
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

impl From<File> for Plan {
    fn from(file: File) -> Self {
        Self {
            seed: file.seed,
            duration_ms: file.duration_ms,
            faults: file.faults,
            traffic: file.traffic,
            preemption: file.preemption,
            fine_preemption: file.fine_preemption,
            distinct_instants: file.distinct_instants,
            reordering: file.reordering,
            skips_idle_time: file.skips_idle_time,
            socket_buffer: file.socket_buffer,
        }
    }
}

impl From<Plan> for File {
    fn from(plan: Plan) -> Self {
        Self {
            version: plan.version(),
            seed: plan.seed,
            duration_ms: plan.duration_ms,
            traffic: plan.traffic,
            preemption: plan.preemption,
            fine_preemption: plan.fine_preemption,
            distinct_instants: plan.distinct_instants,
            reordering: plan.reordering,
            skips_idle_time: plan.skips_idle_time,
            socket_buffer: plan.socket_buffer,
            faults: plan.faults,
        }
    }
}

/// Writes a line for each fault, one for each setting that is not the default, and one for the end of the faults.
impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for fault in &self.faults {
            writeln!(f, "{fault}")?;
        }
        if !self.traffic.is_default() {
            writeln!(f, "{}", self.traffic)?;
        }
        if self.preemption {
            writeln!(f, "tasks and threads are preempted")?;
        }
        if self.reordering {
            writeln!(f, "unsynced writes reach the disk in any order")?;
        }
        if let Some(bytes) = self.socket_buffer {
            writeln!(f, "a write to a connection waits while {bytes} bytes are unread")?;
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

const VERSION: u64 = 8;
pub(crate) const LONGEST_MS: u64 = 24 * 60 * 60 * 1_000;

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

    const SECOND: &str = r#"{"version":2,"seed":7,"duration_ms":500,
 "traffic":{"one_key":true,"readers":["c"],"bursts":[[5,15],[25,35]]},"faults":[
  {"kind":"upgrade","start_ms":10,"end_ms":30,"hosts":["a"],"leader":"b","when_serving":true},
  {"kind":"kill","start_ms":30,"end_ms":40,"hosts":["b"],"step":"is ready"},
  {"kind":"command","name":"leave","start_ms":35,"end_ms":90,"hosts":["a"],"background":true}
]}
"#;

    const THIRD: &str = r#"{"version":3,"seed":7,"duration_ms":500,"faults":[
  {"kind":"corruption","start_ms":10,"end_ms":30,"hosts":["a"],"file":".wal"},
  {"kind":"wall-clock-jump","start_ms":30,"end_ms":40,"hosts":["b"],"amount_ms":900,"backward":true},
  {"kind":"crash","start_ms":50,"end_ms":60,"hosts":["b"],"step":"after a rename"}
]}
"#;

    const FOURTH: &str = r#"{"version":4,"seed":7,"duration_ms":500,"preemption":true,"faults":[
  {"kind":"discarding-sync","start_ms":0,"end_ms":0}
]}
"#;

    const FIFTH: &str = r#"{"version":5,"seed":7,"duration_ms":500,"reordering":true,"faults":[
  {"kind":"torn-write","start_ms":0,"end_ms":0},
  {"kind":"full-disk","start_ms":10,"end_ms":30,"hosts":["a"],"free_bytes":0},
  {"kind":"failing-disk","start_ms":40,"end_ms":50,"hosts":["b"],"failing_call":3}
]}
"#;

    const SEVENTH: &str = r#"{"version":7,"seed":7,"duration_ms":500,"faults":[
  {"kind":"pause","start_ms":10,"end_ms":30,"hosts":["a"],"pace":{"ready":true,"start_after":3,"end_after":6000}},
  {"kind":"kill","start_ms":30,"end_ms":31,"hosts":["a"],"step":"*","pace":{"step_within":8,"new_step":true}},
  {"kind":"kill","start_ms":90,"end_ms":91,"hosts":["b"],"pace":{"deadline_ms":400}}
]}
"#;

    fn read(text: &str) -> Result<Plan, String> {
        let plan = Plan::from_json(text).map_err(|error| error.to_string())?;
        plan.validate(&["a".into(), "b".into()], &["c".into()]).map_err(|error| error.to_string())?;
        Ok(plan)
    }

    /// Requires that a text is refused for a cause once a part of it is replaced.
    #[track_caller]
    fn assert_refused(text: &str, old: &str, new: &str, cause: &str) {
        let error = read(&text.replace(old, new)).unwrap_err();
        assert!(error.contains(cause), "{old} -> {new}: {error}");
    }

    #[test]
    fn a_file_of_each_version_is_read_and_written() {
        for text in [SAVED, SECOND, THIRD, FOURTH, FIFTH, SEVENTH] {
            let plan = read(text).unwrap();
            assert_eq!(plan.to_json(), text);
            assert_eq!(read(&serde_json::to_string(&plan).unwrap()).unwrap(), plan);
            assert_eq!(read(&format!("\u{feff}{}", text.replace('\n', "\r\n\r\n"))).unwrap(), plan);
        }
    }

    #[test]
    fn a_plan_is_printed_with_a_line_for_each_fault_and_setting() {
        let first = "torn writes at each crash\ncrash of a, b from 10 to 30 ms\n\
            message delay between a and c by up to 7 ms from 20 to 500 ms";
        let second = "upgrade of a (b leads) from 10 to 30 ms\nkill of b at `is ready` from 30 to 40 ms\n\
            `leave` of a from 35 to 90 ms\nthe clients use one key; c only reads; 2 bursts of requests";
        let third = "corruption of a from 10 to 30 ms\nwall clock jump of b back by 900 ms from 30 to 40 ms\n\
            crash of b just after a rename from 50 to 60 ms";
        let fourth = "each failed sync discards its data\ntasks and threads are preempted";
        let fifth = "torn writes at each crash\nfull disk of a with 0 free bytes from 10 to 30 ms\n\
            failing disk of b (only call 3) from 40 to 50 ms\nunsynced writes reach the disk in any order";
        for (text, printed) in [(SAVED, first), (SECOND, second), (THIRD, third), (FOURTH, fourth), (FIFTH, fifth)] {
            assert_eq!(read(text).unwrap().to_string(), format!("{printed}\nno faults from 500 ms on"));
        }
    }

    #[test]
    fn aims_and_paces_need_processes() {
        let error = |text| read(text).unwrap().validate_without_aims().unwrap_err().to_string();
        assert!(error(SECOND).starts_with("fault 1 of the plan"));
        assert!(error(SEVENTH).contains("`pace`"));
    }

    #[test]
    fn a_mistake_in_a_field_of_a_later_version_is_named() {
        for (text, old, new, cause) in [
            (SECOND, r#""leader":"b""#, r#""leader":"c""#, "has the leader `c`, but"),
            (SECOND, r#""leader":"b""#, r#""background":true"#, "is not a command"),
            (SECOND, r#"["c"]"#, r#"["a"]"#, "readers include `a`"),
            (SECOND, "[25,35]", "[10,35]", "follow each other"),
            (SECOND, "[25,35]", "[25,501]", "within its duration"),
            (SECOND, "one_key", "keys", "unknown field `keys`"),
            (THIRD, r#""version":3"#, r#""version":2"#, "uses kinds or fields of version 3"),
            (THIRD, "corruption", "kill", "must have no file"),
            (THIRD, "wall-clock-jump", "slow-disk", "cannot go backward"),
            (FIFTH, "full-disk", "kill", "must have no free bytes"),
            (FIFTH, "failing-disk", "full-disk", "must have no failing call"),
            (FIFTH, ":3}", ":0}", "from 1"),
            (SEVENTH, r#""version":7"#, r#""version":6"#, "uses kinds or fields of version 7"),
            (SAVED, r#""faults""#, r#""socket_buffer":0,"faults""#, "nonzero"),
        ] {
            assert_refused(text, old, new, cause);
        }
    }

    #[test]
    fn a_discarding_sync_and_preemption_each_need_version_4() {
        let text = FOURTH.replace(r#""version":4"#, r#""version":3"#);
        assert_refused(&text, "true", "false", "uses kinds or fields of version 4");
        assert_refused(&text, "discarding-sync", "torn-write", "uses kinds or fields of version 4");
    }

    #[test]
    fn each_field_of_the_disk_model_needs_version_5() {
        let fields = [r#","reordering":true"#, r#","free_bytes":0"#, r#","failing_call":3"#];
        for kept in fields {
            let others = fields.iter().filter(|&&field| field != kept);
            let text = others.fold(FIFTH.to_owned(), |text, field| text.replace(field, ""));
            assert!(read(&text).unwrap().validate_without_disk_model().is_err());
            assert_refused(&text, r#""version":5"#, r#""version":4"#, "uses kinds or fields of version 5");
        }
    }

    #[test]
    fn each_later_setting_needs_its_version() {
        for (field, version) in [
            (r#""fine_preemption":true"#, 6),
            (r#""distinct_instants":true"#, 6),
            (r#""skips_idle_time":true"#, 6),
            ("\n \"traffic\":{\"backoff_until_ms\":70}", 6),
            (r#""socket_buffer":64"#, 8),
        ] {
            let text = SAVED.replace(r#""faults""#, &format!(r#"{field},"faults""#));
            assert!(
                read(&text).unwrap_err().contains(&format!("uses kinds or fields of version {version}")),
                "{field}"
            );
            let text = text.replace(r#""version":1"#, &format!(r#""version":{version}"#));
            assert_eq!(read(&text).unwrap().to_json(), text);
        }
    }

    #[test]
    fn an_error_names_its_cause() {
        for (old, new, cause) in [
            ("\"version\":1", "\"version\":9,\"more\":0", "has version 9"),
            ("\"crash\"", "\"upgrade\"", "uses kinds or fields of version 2"),
            ("\"crash\"", "\"crash\",\"step\":\"*\"", "uses kinds or fields of version 2"),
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
            assert_refused(SAVED, old, new, cause);
        }
    }

    #[test]
    fn a_damaged_file_is_refused_or_survives_saving() {
        for seed in 0..2_000 {
            let mut rng = Rng::of(seed, &[]);
            let saved = *rng.pick(&[SAVED, SECOND, THIRD, FOURTH, FIFTH, SEVENTH]).unwrap();
            let mut bytes = saved.as_bytes().to_vec();
            let at = rng.below(bytes.len() as u64) as usize;
            bytes[at] = *rng.pick(saved.as_bytes()).unwrap();
            if let Ok(plan) = read(str::from_utf8(&bytes).unwrap()) {
                assert_eq!(read(&plan.to_json()), Ok(plan));
            }
        }
    }
}
