use foca::*;
use rand::{SeedableRng, rngs::SmallRng};

use crate::foca::Id;

const PEER: Id = Id { node: 1, generation: 0 };

fn node_that_knows(members: &[Member<Id>]) -> Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast> {
    let mut config = Config { notify_down_members: true, ..Config::simple() };
    config.periodic_announce_to_down_members =
        Some(PeriodicParams { frequency: config.probe_period, num_members: 1.try_into().unwrap() });
    let mut foca = Foca::new(Id { node: 0, generation: 1 }, config, SmallRng::seed_from_u64(0), PostcardCodec);
    foca.apply_many(members.iter().cloned(), true, AccumulatingRuntime::new()).unwrap();
    foca
}

/// The timer of a suspicion sends `TurnUndead` even if the member has refuted it.
#[test]
fn false_notice() {
    let mut foca = node_that_knows(&[Member::new(PEER, 0, State::Suspect), Member::new(PEER, 1, State::Alive)]);
    let mut runtime = AccumulatingRuntime::new();
    foca.handle_timer(Timer::ChangeSuspectToDown { member_id: PEER, incarnation: 0, token: 0 }, &mut runtime).unwrap();
    let header: Header<Id> = PostcardCodec.decode_header(runtime.to_send().unwrap().1).unwrap();
    assert_eq!((foca.num_members(), header.dst, header.message), (1, PEER, Message::TurnUndead));
}

/// A node lists its own earlier identity as down, and so announces itself to its own address.
#[test]
fn announcement_to_itself() {
    let mut foca = node_that_knows(&[Member::alive(PEER), Member::down(Id { node: 0, generation: 0 })]);
    let mut runtime = AccumulatingRuntime::new();
    foca.handle_timer(Timer::PeriodicAnnounceDown(0), &mut runtime).unwrap();
    let (to, bytes) = runtime.to_send().unwrap();
    assert_eq!(to.node, 0);
    assert!(matches!(foca.handle_data(&bytes, &mut runtime), Err(Error::DataFromOurselves)));
}
