//! Scenes of grants for diagrams, and the clauses of properties.

use super::properties::{CAN_BECOME_QUIESCENT, IDLE_OWNER_NOT_WOUNDED, NOTIFIED_OWNER_HOLDS, RESOLVED};
use super::{Action, LockTable, State, place};
use proofmark_model_parts::{each, each_two};
use proofmark_vocabulary::{Clause, Message, Scene};

/// The owners, then the table.
pub(super) fn processes(m: &LockTable) -> Vec<String> {
    (0..m.owners).map(|o| format!("owner {o}")).chain(["table".into()]).collect()
}

/// A step belongs to its owner, and the table sends the resulting grants to waiters. An owner that cancels receives its
/// grant and releases it.
pub(super) fn of(m: &LockTable, before: &State, action: Action, after: &State) -> Scene {
    let (owner, ..) = action.arguments();
    let told = if matches!(action, Action::Learn(_) | Action::Cancel(_)) { grant(m, before, owner) } else { None };
    Scene { sent: grants(m, before, after), received: told.into_iter().collect(), ..Scene::at(owner) }
}

/// Returns the grants that a step sends.
fn grants(m: &LockTable, before: &State, after: &State) -> Vec<Message> {
    let was_on_its_way = |o, message: &Message| grant(m, before, o).as_ref() == Some(message);
    (0..m.owners).filter_map(|o| grant(m, after, o).filter(|message| !was_on_its_way(o, message))).collect()
}

/// The grant that is on its way to an owner. The holding is the owner's already; only a mutant changes it meanwhile,
/// and then the table says so again.
fn grant(m: &LockTable, s: &State, o: usize) -> Option<Message> {
    let key = s.grant.get(o)?.key;
    let mode = s.mode(o, key).map_or_default(|mode| format!(" in {}", mode.name()));
    let sequencer = s.sequencer.get(place(o, key)).map(|sequencer| format!(", sequencer {sequencer}"));
    let text = format!("key {key} is granted{mode}{}", sequencer.unwrap_or_default());
    Some(Message { from: m.owners, to: Some(o), text })
}

/// The parts of the claims: of a key, an owner, or both.
pub(super) fn clauses(m: &LockTable, claim: &str, s: &State) -> Vec<Clause> {
    let of_each = |part: &dyn Fn(usize, usize) -> (String, bool)| {
        (0..m.keys).flat_map(|k| each(m.owners, |o| part(o, k))).collect()
    };
    let holds = |o, k| s.mode(o, k).is_some();
    match claim {
        "compatible modes only" => {
            let compatible =
                |o, p, k| s.mode(o, k).zip(s.mode(p, k)).is_none_or(|(mode, other)| mode.is_compatible(other));
            let part =
                |o, p, k| (format!("owners {o} and {p} do not hold key {k} in conflicting modes"), compatible(o, p, k));
            (0..m.keys).flat_map(|k| each_two(m.owners, |o, p| part(o, p, k))).collect()
        }
        "the head of the queue is incompatible" => each(m.keys, |k| {
            (format!("the first waiter of key {k} cannot have it yet, or is woken"), m.first_has_reason_to_wait(s, k))
        }),
        "upgraders come first" => each(m.keys, |k| {
            let behind = s.waiters[k].iter().skip_while(|&(o, _)| holds(o, k)).all(|(o, _)| !holds(o, k));
            (format!("upgraders of key {k} wait ahead of its queue"), behind)
        }),
        "a grant is never lost" => of_each(&|o, k| {
            let comes = s.asking.contains(o) && s.grant.get(o).is_some_and(|grant| grant.key == k);
            let name = format!("if owner {o} holds key {k}, it is or will be notified");
            (name, !holds(o, k) || s.known.contains(place(o, k)) || comes)
        }),
        NOTIFIED_OWNER_HOLDS => of_each(&|o, k| {
            let name = format!("owner {o} holds key {k} if it knows that it does");
            (name, holds(o, k) || !s.known.contains(place(o, k)))
        }),
        "no lost wakeup" => each(m.owners, |o| {
            let waiters = s.waiters.iter().take(m.keys).flat_map(|waiters| waiters.iter());
            let places = waiters.filter(|(other, _)| *other == o).count() + usize::from(s.grant.get(o).is_some());
            let name = format!("owner {o} is in one queue or has a grant in flight exactly if it has asked");
            (name, places == usize::from(s.asking.contains(o)))
        }),
        "no cycle of waits" | RESOLVED => each(m.owners, |o| {
            (format!("owner {o} is not the youngest on a cycle of waits"), !m.is_youngest_on_cycle(s, o))
        }),
        IDLE_OWNER_NOT_WOUNDED => each(m.owners, |o| {
            let is_party = (0..m.keys).any(|k| m.parties(s, k).contains(o));
            (format!("owner {o} holds or waits if it is wounded"), is_party || !s.wounded.contains(o))
        }),
        CAN_BECOME_QUIESCENT => {
            let at_rest = |o| !s.asking.contains(o) && (0..m.keys).all(|k| !holds(o, k));
            each(m.owners, |o| (format!("owner {o} holds nothing and has asked for nothing"), at_rest(o)))
        }
        _ => Vec::new(),
    }
}
