//! Runs every workload, at every level, against systems that are broken in simple ways.
//!
//! The expected verdicts are the table in the crate's README, which also explains each pair that passes.

use super::database::{Database, is_update};
use crate::run::{Answer, Ending, Evidence, Failure, Finding, Phase, Rule, Session, Settings};
use crate::workload::Selection;
use crate::{Request, Rng};
use proofmark_history::transactions::Consistency;
use proofmark_history::{Limits, Outcome, Value};
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flaw {
    None,
    /// It answers `ok` without a value.
    DoesNothing,
    /// It answers `ok` with the value of the request.
    Echoes,
    /// It restarts several times, and forgets everything.
    Forgets,
    /// It acknowledges one update in five without keeping it.
    Drops,
    /// It applies one update in five twice.
    Repeats,
    /// It answers reads from a replica that is a little behind.
    Lags,
    /// It answers reads from a replica that stops in the middle of the run.
    Freezes,
    /// Every update fails.
    Fails,
}

struct System {
    flaw: Flaw,
    empty: Database,
    database: Database,
    replica: Database,
    /// The updates that the replica lacks, each with its time and its client.
    backlog: VecDeque<(u64, usize, Request)>,
    rng: Rng,
}

impl System {
    fn execute(&mut self, now: u64, client: usize, request: &Request) -> Option<Value> {
        while self.backlog.front().is_some_and(|(time, ..)| *time + LAG <= now)
            && let Some((_, writer, update)) = self.backlog.pop_front()
        {
            self.replica.execute(writer, &update);
        }
        match (self.flaw, is_update(request)) {
            (Flaw::DoesNothing, _) => return Some(Value::NIL),
            (Flaw::Echoes, _) => return Some(request.value.clone()),
            (Flaw::Fails, true) => return None,
            (Flaw::Lags | Flaw::Freezes, false) => return self.replica.execute(client, request),
            (Flaw::Drops, true) if self.rng.one_in(5) => return self.database.clone().execute(client, request),
            (Flaw::Repeats, true) if self.rng.one_in(5) => {
                return self
                    .database
                    .execute(client, request)
                    .inspect(|_| drop(self.database.execute(client, request)));
            }
            (Flaw::Freezes, true) if now >= FAULTS / 2 => {}
            (_, true) => self.backlog.push_back((now, client, request.clone())),
            (_, false) => {}
        }
        self.database.execute(client, request)
    }
}

/// Runs a workload with three clients that take turns, and returns the verdict as the README writes it.
fn verdict(selection: &Selection, flaw: Flaw, seed: u64) -> &'static str {
    let (mut session, mut rng) = (Session::new(selection.build(), CLIENTS), Rng::of(seed, &[]));
    let empty = Database::new(selection.name());
    let (database, replica) = (empty.clone(), empty.clone());
    let mut system = System { flaw, empty, database, replica, backlog: VecDeque::new(), rng: Rng::of(seed, &[1]) };
    let mut stalled = None;
    for now in 0.. {
        if flaw == Flaw::Forgets && now <= FAULTS && now % (FAULTS / 6) == 0 {
            system.database = system.empty.clone();
        }
        if now == FAULTS {
            // The final reads come before the lagging replica has caught up.
            session.end_faults(Settings { recovery: Duration::from_millis(8 * LAG), ..Settings::default() });
        }
        let client = now as usize % CLIENTS;
        if let Some((_, request)) = session.invoke(client, &mut rng, Duration::from_millis(now)) {
            let result = system.execute(now, client, &request);
            let outcome = if result.is_some() { Outcome::Ok } else { Outcome::Fail };
            session.complete(client, Answer { outcome, value: result.into(), error: None }, Duration::from_millis(now));
        }
        session.pass(Duration::from_millis(1));
        stalled = session.next_phase().err();
        if stalled.is_some() || session.phase() == Phase::Over {
            break;
        }
    }
    let history = session.take_history();
    let Ok(checked) = session.workload().check(&history, &Limits::default()) else { return "error" };
    let ending = stalled.map_or(Ending::Complete, Ending::Stalled);
    let findings = Evidence { history: &history, checked: &checked, ending }.findings();
    match findings.first() {
        Some(Finding::Broken(Failure { rule: Rule::Recovery { .. }, .. })) => "stuck",
        Some(Finding::Broken(_)) => "violated",
        Some(Finding::Incomplete(_)) => "incomplete",
        Some(Finding::Vacuous(_)) => "vacuous",
        None => "**ok**",
    }
}

/// Returns each workload at each of its levels and with each of its flags, together with the name of that variant.
fn variants() -> Vec<(&'static str, Selection)> {
    let mut variants = Vec::new();
    for &name in Selection::NAMES {
        let selection = Selection::new(name).unwrap();
        let with = |option, value| {
            let mut selection = selection.clone();
            selection.set(option, value).ok().map(|()| selection)
        };
        if selection.options().contains(&"consistency") {
            let levels = Consistency::ALL.iter().map(|level| level.name());
            variants.extend(levels.map(|level| (level, with("consistency", level).unwrap())));
        } else {
            variants.push(("", selection.clone()));
        }
        variants.extend(FLAGS.into_iter().filter_map(|flag| Some((flag, with(flag, "true")?))));
    }
    variants
}

/// Returns the rows of the table, each with its name. The levels of a workload that have the verdicts of its default
/// level share one row.
fn rows() -> Vec<(String, [&'static str; FLAWS.len()])> {
    let verdicts = |selection: &Selection| FLAWS.map(|flaw| verdict(selection, flaw, 0));
    let mut rows = Vec::new();
    for variants in variants().chunk_by(|one, other| one.1.name() == other.1.name()) {
        let name = variants[0].1.name();
        let usual = verdicts(&Selection::new(name).unwrap());
        rows.push((format!("`{name}`"), usual));
        for (variant, selection) in variants.iter().filter(|(variant, _)| !variant.is_empty()) {
            let own = verdicts(selection);
            if own != usual || FLAGS.contains(variant) {
                rows.push((format!("`{name}`, {variant}"), own));
            }
        }
    }
    rows
}

#[test]
fn a_correct_system_passes_every_workload() {
    for (variant, selection) in variants() {
        let name = selection.name();
        assert_eq!([0, 1, 2].map(|seed| verdict(&selection, Flaw::None, seed)), ["**ok**"; 3], "{name} {variant}");
    }
}

#[test]
fn broken_systems_get_the_verdicts_that_the_manual_states() {
    let mut table = format!("| Workload | {} |\n", FLAWS.map(|flaw| format!("{flaw:?}")).join(" | "));
    table = table.replace("DoesNothing", "Does nothing") + &"| --- ".repeat(1 + FLAWS.len()) + "|\n";
    for (name, verdicts) in rows() {
        writeln!(table, "| {name} | {} |", verdicts.join(" | ")).unwrap();
    }
    let manual = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/README.md"));
    assert!(manual.unwrap().contains(&format!("\n{table}\n")), "the README has another table than this:\n{table}");
}

const FLAWS: [Flaw; 8] = [
    Flaw::DoesNothing,
    Flaw::Echoes,
    Flaw::Forgets,
    Flaw::Drops,
    Flaw::Repeats,
    Flaw::Lags,
    Flaw::Freezes,
    Flaw::Fails,
];
const FLAGS: [&str; 3] = ["linearizable", "linearizable_keys", "negative_balances"];
const CLIENTS: usize = 3;
/// The length of the phase with faults, and the delay of the replica. Each millisecond has one request.
const FAULTS: u64 = 900;
const LAG: u64 = 40;
