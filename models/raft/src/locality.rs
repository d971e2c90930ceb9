//! Every step of a server depends only on what that server holds and on the message that it receives.
//!
//! Links rely on it: they compare single steps of one server with the model. The exceptions are the network's steps,
//! and leases, which assume that the clocks of two servers agree.

use super::{Action, Kind, Message, Raft, State, scene};
use proofmark_vocabulary::{Catalogued, Constants, Model, Profile};

/// Number of random walks at a bound.
const WALKS: usize = 40;
/// Number of steps in a walk.
const STEPS: usize = 80;

/// Takes random walks, and visits each of their states with the actions that it lists.
pub(super) fn walk(m: &Raft, walks: usize, random: &mut u64, mut visit: impl FnMut(&State, &[Action])) {
    let mut actions = Vec::new();
    for _ in 0..walks {
        let mut next = m.init_states().pop();
        for _ in 0..STEPS {
            let Some(s) = next else { break };
            actions.clear();
            m.actions(&s, &mut actions);
            visit(&s, &actions);
            // Knuth's generator; its upper bits are the random ones.
            *random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let (before, after) = actions.split_at((*random >> 33) as usize % (actions.len() + 1));
            next = after.iter().chain(before).find_map(|&action| m.next_state(&s, action));
        }
    }
}

/// Returns the part of the state that a server sees: its own variables, the budgets, and a received message. All else
/// is as at the start.
fn seen_by(s: &State, i: usize, received: Option<Message>) -> State {
    let mut seen = State { spent: s.spent, ..State::default() };
    macro_rules! copy {
        ($($variable:ident),* $(,)?) => {
            $(seen.$variable.set(i, s.$variable.get(i));)*
        };
    }
    copy!(role, current_term, voted_for, votes, commit_index, active, applied, configuration, snapshot_configuration);
    copy!(transferee, reading, read_index, read_for, read_acks, leader, lease, proposals);
    (seen.log[i], seen.progress[i], seen.disk.log[i]) = (s.log[i], s.progress[i], s.disk.log[i]);
    seen.disk.current_term.set(i, s.disk.current_term.get(i));
    seen.disk.voted_for.set(i, s.disk.voted_for.get(i));
    seen.disk.snapshot_configuration.set(i, s.disk.snapshot_configuration.get(i));
    let only =
        |servers: super::Servers| if servers.contains(i) { super::Servers::one(i) } else { super::Servers::NONE };
    (seen.fresh, seen.ordered, seen.yielded) = (only(s.fresh), only(s.ordered), only(s.yielded));
    let waits = |message: &Message| message.is_held() && message.from() == i;
    seen.network = s.network.iter().filter(waits).chain(received).collect();
    seen
}

/// Whether links compare an action with a step of one server.
fn is_of_server(m: &Raft, action: Action) -> bool {
    match action {
        Action::Lose(_) | Action::Partition => false,
        Action::Expire(_) | Action::Timeout(_) | Action::ExpireLease(..) => !m.leases,
        Action::Receive(message, _) => !(m.leases && message.kind() == Kind::AppendResponse),
        _ => true,
    }
}

fn check(m: &Raft, s: &State, action: Action) {
    let after = m.next_state(s, action);
    let Some(i) = scene::of(m, s, action, after.as_ref().unwrap_or(s)).process else { return };
    let received = if let Action::Receive(message, _) = action { Some(message) } else { None };
    let seen = seen_by(s, i, received);
    let local = m.next_state(&seen, action);
    assert_eq!(after.is_some(), local.is_some(), "{action:?} in {s:?}");
    let (Some(after), Some(local)) = (after, local) else { return };
    let held = |s: &State| State { network: super::Network::default(), ..seen_by(s, i, None) };
    assert_eq!(held(&after), held(&local), "{action:?} in {s:?}");
    let sent = |before: &State, after: &State| {
        after.network.iter().filter(|&message| !before.network.contains(message)).collect::<Vec<_>>()
    };
    assert!(sent(s, &after).iter().all(|&message| local.network.contains(message)), "{action:?} in {s:?}");
    assert!(sent(&seen, &local).iter().all(|&message| after.network.contains(message)), "{action:?} in {s:?}");
}

#[test]
fn steps_depend_on_one_server() {
    let (mut checked, mut random) = (0, 1_u64);
    for bound in Raft::bounds().iter().filter(|bound| bound.profile == Profile::Ci) {
        let constants = Constants::choose(&Raft::constants(), &bound.constants, []).expect("the bound's constants fit");
        let m = Raft::new(&constants, None).expect("the bound's constants fit together");
        walk(&m, WALKS, &mut random, |s, actions| {
            for &action in actions.iter().filter(|&&action| is_of_server(&m, action)) {
                check(&m, s, action);
                checked += 1;
            }
        });
    }
    assert!(checked > 100_000, "{checked}");
}
