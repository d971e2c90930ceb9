//! Texts of actions, scenes for diagrams, and the clauses of properties.

use super::properties::{
    ACCURACY, ALIVE_AGAIN, CAN_CONSIDER_ALIVE, COMPLETENESS, CRASHED_IS_REMOVED, DEATH_SPREADS,
    INCARNATIONS_HAVE_CAUSES, LIVE_NODES_AGREE, NO_LATER_INCARNATION, PROBES_ALIVE,
};
use super::{Action, FailureDetector, Probe, Rumour, State};
use super::{CRASHES, DEATHS, DUPLICATES, LATE, RESTARTS, TIMEOUTS};
use proofmark_model_parts::{each, off_if};
use proofmark_vocabulary::{Clause, Fault, Scene, Value};

/// The budgets, and where they are counted.
const BUDGETS: [(&str, usize); 6] = [
    ("timeouts", TIMEOUTS),
    ("deaths", DEATHS),
    ("crashes", CRASHES),
    ("restarts", RESTARTS),
    ("late", LATE),
    ("duplicates", DUPLICATES),
];

/// Returns the kinds of action that the constants disable.
pub(super) fn switched_off(m: &FailureDetector) -> Vec<&'static str> {
    let no_probe = m.wrong_timeouts == 0 && m.crashes == 0;
    // A probe has a running target only after a wrong timeout, or if the target restarts meanwhile.
    let never_up = m.wrong_timeouts == 0 && m.restarts == 0;
    let never_reached = m.helpers == 0 || never_up;
    let reborn = m.restarts > 0 || m.wrong_timeouts > 0 && m.resurrection && m.false_deaths > 0;
    let all_removed = usize::from(m.crashes + m.false_deaths) + 1 >= m.nodes;
    off_if(&[
        (no_probe, &["Timeout", "Suspect", "Gossip"]),
        (never_up, &["Ack"]),
        (never_reached, &["Reach", "Relay"]),
        (no_probe || m.helpers == 0, &["Fail"]),
        (m.crashes == 0 && m.false_deaths == 0, &["Confirm"]),
        (!m.removal, &["Remove"]),
        (m.late == 0, &["Delay", "Deliver"]),
        (m.duplicates == 0, &["Duplicate"]),
        (m.restarts == 0 && !m.reconnects && !(m.removal && reborn && all_removed), &["Join"]),
        (m.crashes == 0, &["Crash"]),
        (m.restarts == 0, &["Restart"]),
    ])
}

pub(super) fn words(action: &Action) -> String {
    match action {
        Action::Timeout(i, k, helpers) => {
            let helpers: Vec<_> = helpers.iter().map(|helper| helper.to_string()).collect();
            match helpers.join(" and ") {
                helpers if helpers.is_empty() => format!("node {i} has no answer of node {k} in time"),
                helpers => format!("node {i} has no answer of node {k} in time, and asks {helpers} to ping it"),
            }
        }
        Action::Ack(i) => format!("node {i} is answered late by the one that it probes"),
        Action::Reach(i, helper) => format!("node {helper} reaches the one that node {i} probes"),
        Action::Relay(i, helper) => format!("node {helper} tells node {i} that it has reached the one that is probed"),
        Action::Fail(i, helper) => format!("node {i} hears nothing of its helper {helper} in time"),
        Action::Suspect(i) => format!("node {i} suspects the one that it probes"),
        Action::Confirm(i, k) => format!("node {i} finds node {k} dead: nothing was refuted in time"),
        Action::Remove(i, k) => format!("node {i} removes node {k}"),
        Action::Gossip(i, j, k) => format!("node {i} tells node {j} what it holds of node {k}"),
        Action::Delay(i, j, k) => format!("node {i} tells node {j} what it holds of node {k}, and that is late"),
        Action::Deliver(rumour) => {
            format!("it comes late from node {} to node {} that {rumour}", rumour.from(), rumour.to())
        }
        Action::Duplicate(rumour) => {
            format!("it comes late from node {} to node {}, and will again, that {rumour}", rumour.from(), rumour.to())
        }
        Action::Join(k, seed) => format!("node {k} joins by node {seed}"),
        Action::Crash(k) => format!("node {k} crashes"),
        Action::Restart(k) => format!("node {k} restarts"),
        Action::Stabilise => "the network becomes timely".into(),
    }
}

/// The nodes, then the network.
pub(super) fn processes(m: &FailureDetector) -> Vec<String> {
    m.all().map(|i| format!("node {i}")).chain(["network".into()]).collect()
}

pub(super) fn of(m: &FailureDetector, before: &State, action: Action, _: &State) -> Scene {
    let target = |i: usize| before.probe[i].target().map_or_else(|| "nobody".to_owned(), |k| format!("node {k}"));
    let passes = |from: usize, to: usize, text: String| Scene::at(to).receives_at_once(from, text);
    let tells = |i: usize, j: usize, k: usize| m.told(before, i, k).map(|says| Rumour::new(i, j, k, says).to_string());
    match action {
        Action::Timeout(i, k, helpers) => {
            helpers.iter().fold(Scene::at(i), |scene, helper| scene.sends(helper, format!("ping node {k}")))
        }
        Action::Ack(i) | Action::Fail(i, _) | Action::Suspect(i) | Action::Confirm(i, _) | Action::Remove(i, _) => {
            Scene::at(i)
        }
        Action::Reach(i, helper) => Scene::at(helper).receives(i, format!("ping {}", target(i))),
        Action::Relay(i, helper) => passes(helper, i, format!("{} has answered", target(i))),
        Action::Gossip(i, j, k) => tells(i, j, k).map_or_else(|| Scene::at(j), |says| passes(i, j, says)),
        Action::Delay(i, j, k) => {
            tells(i, j, k).map_or_else(|| Scene::at(i), |says| Scene::at(i).sends(j, late(&says)))
        }
        Action::Deliver(rumour) => Scene::at(rumour.to()).receives(rumour.from(), late(&rumour.to_string())),
        Action::Duplicate(rumour) => {
            let scene = Scene::at(rumour.to()).receives(rumour.from(), late(&rumour.to_string()));
            scene.fault(Fault::Duplicate)
        }
        Action::Join(k, seed) => passes(k, seed, format!("node {k} joins")),
        Action::Crash(k) => Scene::at(k).fault(Fault::Crash),
        Action::Restart(k) => Scene::at(k).fault(Fault::Restart),
        Action::Stabilise => Scene::at(m.nodes).fault(Fault::Heal),
    }
}

fn late(says: &str) -> String {
    format!("late: {says}")
}

pub(super) fn clauses(m: &FailureDetector, claim: &str, s: &State) -> Vec<Clause> {
    let all = |what: &str, holds: &dyn Fn(usize) -> bool| each(m.nodes, |k| (format!("node {k} {what}"), holds(k)));
    let alike =
        || all("is down, or all running nodes consider it alive", &|k| !s.up.contains(k) || s.is_alive_everywhere(k));
    match claim {
        INCARNATIONS_HAVE_CAUSES => all("has raised its incarnation only for a restart or a refutation", &|k| {
            s.issued.get(k) <= FailureDetector::earned(s)
        }),
        NO_LATER_INCARNATION => {
            all("has reached every incarnation that is reported for it", &|k| FailureDetector::is_not_ahead(s, k))
        }
        PROBES_ALIVE => all("probes only members that it considers alive", &|i| FailureDetector::probes_alive(s, i)),
        ACCURACY => [vec![Clause::new("the network is timely", s.timely)], alike()].concat(),
        CAN_CONSIDER_ALIVE => alike(),
        LIVE_NODES_AGREE => {
            let agreed = all("has the same status at all live nodes", &|k| s.is_agreed_on(k));
            [vec![Clause::new("the network is timely", s.timely)], agreed].concat()
        }
        DEATH_SPREADS => {
            all("is up, or each node that knows of its death has informed its members", &|k| !s.is_unknown_death(k))
        }
        COMPLETENESS => {
            all("is up, or no running node considers it alive", &|k| s.up.contains(k) || s.is_alive_nowhere(k))
        }
        ALIVE_AGAIN => each(m.nodes, |i| {
            let down = !s.up.contains(0) || !s.up.contains(i);
            (format!("node {i} considers node 0 alive, or one of them is down"), down || s.holds(i, 0).is_alive())
        }),
        CRASHED_IS_REMOVED => {
            all("is up, or no running node lists it as a member", &|k| s.up.contains(k) || s.is_listed_nowhere(k))
        }
        _ => Vec::new(),
    }
}

pub(super) fn value(m: &FailureDetector, s: &State) -> Value {
    let row = |i: usize| Value::list(m.all().map(|k| s.holds(i, k).to_string()));
    let probe = |probe: Probe| match probe.target() {
        None => Value::from("none"),
        Some(target) => Value::record([
            ("of", target.into()),
            ("waits for", probe.waiting().into()),
            ("reached by", probe.reached().into()),
        ]),
    };
    let late = s.late.iter().filter(|rumour| !rumour.is_none());
    Value::record([
        ("up", s.up.into()),
        ("timely", s.timely.into()),
        ("table", Value::list(m.all().map(row))),
        ("probe", Value::list(m.all().map(|i| probe(s.probe[i])))),
        ("late", Value::list(late.map(|rumour| format!("{rumour:?}")))),
        ("timed", Value::list(m.all().map(|i| Value::from(s.timed[i])))),
        ("issued", Value::list(s.issued.values(m.nodes))),
        ("restarted", s.restarted.into()),
        ("spent", Value::record(BUDGETS.map(|(budget, at)| (budget, s.spent.get(at).into())))),
    ])
}
