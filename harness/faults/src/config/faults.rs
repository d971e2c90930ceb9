//! The tables `[faults]` and `[fault.NAME]`.

use super::item::Item;
use super::{MOST_NODES, OwnFault, SHORTEST_DURATION, Test};
use crate::machine::{CLOCK_KINDS, DISK_KINDS};
use crate::steps::Pattern;
use crate::template::Names;
use proofmark_input::excerpt::Wrong;
use proofmark_scenario::FaultKind;
use proofmark_scenario::disk::Durability;
use proofmark_scenario::run::kind_name;
use std::time::Duration;

impl Test {
    /// Returns the kinds of a file that names none. A key of the nodes asks for the kind that uses it.
    pub(super) fn default_kinds(&self) -> Vec<FaultKind> {
        let mut kinds = USUAL_KINDS.to_vec();
        kinds.extend(self.nodes.each.iter().any(|node| node.stop.is_some()).then_some(FaultKind::GracefulStop));
        kinds.extend(self.has_upgrade().then_some(FaultKind::Upgrade));
        kinds.push(FaultKind::Crash);
        kinds
    }

    pub(super) fn has_upgrade(&self) -> bool {
        self.nodes.each.iter().any(|node| node.upgrade.is_some())
    }

    pub(super) fn has_minority(&self) -> bool {
        self.nodes.each.len() > 2
    }

    pub(super) fn add_own_fault(&mut self, item: &Item<'_>, names: &Names) -> Result<(), Wrong> {
        let name = item.key_name()?;
        let table = item.table(&["nodes", "begin", "end", "overlap"])?;
        // Files that are older than the other kinds may use their names.
        if USUAL_KINDS.map(kind_name).contains(&name) {
            return Err(item.wrong_key(format!("the kind of fault `{name}` exists already"), "choose another name"));
        }
        let node = |item: &Item<'_>| Ok(names.nodes[item.choice(names, "node", &names.nodes)?].clone());
        let nodes = table.read("nodes", |item| {
            item.names(names, MOST_NODES)?;
            item.list("a list")?.iter().map(node).collect()
        })?;
        self.nemesis.commands.push((name.clone(), nodes.unwrap_or_else(|| names.nodes.clone())));
        if table.read("overlap", |item| item.flag(names))? == Some(true) {
            self.nemesis.abilities.overlapping_commands.push(name.clone());
        }
        let begin = table.require("begin", r#"begin = [["program", "{address}"]]"#)?.commands(names)?;
        let end = table.read("end", |item| item.commands(names))?.unwrap_or_default();
        self.own_faults.push(OwnFault { name, begin, end });
        Ok(())
    }

    pub(super) fn read_faults(&mut self, item: &Item<'_>, names: &Names) -> Result<(), Wrong> {
        let table = item.table(KEYS)?;
        let time = |key, least| table.read(key, |item| item.time(names, least));
        if let Some(kinds) = table.read("kinds", |item| self.read_kinds(item, names))? {
            self.nemesis.kinds.retain(|kind| *kind == FaultKind::Command);
            self.nemesis.kinds.splice(..0, kinds);
        }
        let timeout = time("timeout", Duration::from_millis(10))?.unwrap_or(Duration::from_secs(1));
        self.nemesis.timeout_ms = timeout.as_millis() as u64;
        self.duration = time("duration", SHORTEST_DURATION)?;
        self.recovery = time("recovery", Duration::from_millis(1))?.unwrap_or(self.recovery);
        self.quiet = time("quiet", Duration::ZERO)?.unwrap_or(timeout);
        self.nemesis.abilities.progress_ms = time("progress", timeout)?.map(|limit| limit.as_millis() as u64);
        if table.read("durability", |item| item.choice(names, "durability", &["ext4", "strict"]))? == Some(1) {
            self.disk.durability = Durability::Strict;
        }
        if let Some(is_atomic) = table.read("atomic_sectors", |item| item.flag(names))? {
            self.disk.atomic_sectors = is_atomic;
        }
        self.most_damaged =
            table.read("most_damaged", |item| item.number(names, 1..=MOST_NODES))?.unwrap_or(MOST_NODES);
        if let Some(item) = table.get("steps") {
            let items = item.list(r#"a list of texts, such as ["became leader"]"#)?;
            self.steps = items.iter().map(|item| read_step(item, names)).collect::<Result<_, _>>()?;
            self.nemesis.abilities.sees_steps = !self.steps.is_empty();
        }
        let Some(item) = table.get("plan") else { return Ok(()) };
        let file = item.text(names)?;
        // An empty name lets a variable choose between a plan and random faults.
        if !file.is_empty() {
            let plan = self.read_plan(&self.here.join(file));
            self.fixed_plan = Some(plan.map_err(|error| item.wrong("this plan cannot be used", error.to_string()))?);
        }
        Ok(())
    }

    fn read_kinds(&self, item: &Item<'_>, names: &Names) -> Result<Vec<FaultKind>, Wrong> {
        let mut known: Vec<_> = kinds().map(kind_name).collect();
        known.push(ALL.to_owned());
        let is_word = item.text(names).is_ok_and(|text| text == ALL);
        let items = if is_word { vec![item.clone()] } else { item.list(r#"a list, such as ["kill"], or "all""#)? };
        let mut wanted = Vec::new();
        for item in items {
            match kinds().nth(item.choice(names, "kind of fault", &known)?) {
                Some(FaultKind::Upgrade) if !self.has_upgrade() => {
                    return Err(item.wrong("no node has a command `upgrade`", "add it to [nodes]"));
                }
                Some(FaultKind::Corruption) if !self.has_minority() => {
                    return Err(item.wrong("a corruption hits only a minority", "use at least three nodes"));
                }
                Some(kind) => wanted.push(kind),
                None => wanted.extend(kinds().filter(|kind| match kind {
                    FaultKind::Upgrade => self.has_upgrade(),
                    FaultKind::Corruption => self.has_minority(),
                    _ => true,
                })),
            }
        }
        if wanted.contains(&FaultKind::TornWrite) && !wanted.contains(&FaultKind::Crash) {
            return Err(item.wrong("writes are torn only in a crash", r#"add "crash""#));
        }
        if wanted.contains(&FaultKind::DiscardingSync) && !wanted.contains(&FaultKind::FailingDisk) {
            return Err(item.wrong("only a failed sync discards data", r#"add "failing-disk""#));
        }
        Ok(kinds().filter(|kind| wanted.contains(kind)).collect())
    }
}

/// Returns the kinds of fault that this tool injects, besides the user's own.
pub(super) fn kinds() -> impl Iterator<Item = FaultKind> {
    USUAL_KINDS.into_iter().chain([FaultKind::GracefulStop, FaultKind::Upgrade]).chain(DISK_KINDS).chain(CLOCK_KINDS)
}

fn read_step(item: &Item<'_>, names: &Names) -> Result<Pattern, Wrong> {
    let text = item.text(names)?;
    if text.trim().is_empty() || text.contains('\n') {
        return Err(
            item.wrong("a step cannot be empty or have several lines", "write a part of a line that the nodes log")
        );
    }
    Ok(Pattern::new(&text))
}

const KEYS: &[&str] = &[
    "kinds",
    "timeout",
    "duration",
    "plan",
    "recovery",
    "quiet",
    "progress",
    "steps",
    "durability",
    "atomic_sectors",
    "most_damaged",
];
/// The kinds that every test has by default, and that need no tracer.
const USUAL_KINDS: [FaultKind; 7] = [
    FaultKind::Kill,
    FaultKind::Pause,
    FaultKind::PauseClient,
    FaultKind::Partition,
    FaultKind::OneWayPartition,
    FaultKind::Delay,
    FaultKind::Reset,
];
/// The word that asks for all kinds.
const ALL: &str = "all";
