//! Random actor systems that use all of `ActorModel`. The `Hash` of their states, messages and histories omits a field.

use proofmark_check::actors::Actors;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, ActorModelState, Envelope, Id, LossyNetwork, Network, Out, model_timeout};
use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash, Hasher};

/// A value whose `Hash` omits the second field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Pair(u8, bool);

/// An actor that does what a hash of its seed and its input says.
#[derive(Clone, Copy, Debug)]
pub(super) struct System {
    pub(super) seed: u64,
    pub(super) actors: usize,
}

type State = ActorModelState<System, Pair>;

impl System {
    pub(super) fn model(self) -> Actors<Self, Self, Pair> {
        let initial = (0..self.draw("initial", 3)).map(|at| Envelope {
            src: Id::from(0),
            dst: Id::from(self.actors - 1),
            msg: self.pair(at),
        });
        let network = match self.draw("network", 3) {
            0 => Network::new_ordered(initial),
            1 => Network::new_unordered_duplicating(initial),
            _ => Network::new_unordered_nonduplicating(initial),
        };
        let model = ActorModel::new(self, Pair::default())
            .actors((0..self.actors).map(|_| self))
            .init_network(network)
            .lossy_network(if self.draw("loss", 3) == 0 { LossyNetwork::Yes } else { LossyNetwork::No })
            .max_crashes(self.draw("crashes", 3))
            .record_msg_in(|system, history, envelope| system.record("in", *history, envelope))
            .record_msg_out(|system, history, envelope| system.record("out", *history, envelope))
            .within_boundary(|system, state| state.network.len() <= 4 && system.judge("boundary", state, 30))
            .property(Expectation::Always, "whole", |model, state| model.cfg.judge("whole", state, 300))
            .property(Expectation::Sometimes, "rare", |model, state| !model.cfg.judge("rare", state, 300))
            .property(Expectation::Always, "history", |_, _| unreachable!("it is replaced"))
            .property(Expectation::Eventually, "live", |model, state| !model.cfg.judge("live", state, 3));
        let mut actors = Actors::new(model)
            .history_property(Expectation::Always, "history", |system, history| system.draw(history.key(), 5) > 0)
            .each_actor_property(Expectation::Always, "each", |system, id, own| system.draw((id, own.key()), 9) > 0)
            .some_actor_property(Expectation::Always, "some", |system, id, own| system.draw((own.key(), id), 3) > 0);
        if self.draw("forgets", 2) == 0 {
            actors = actors.forget_last_delivery();
        }
        if self.draw("fair", 2) == 0 { actors.fair_delivery().fair_timers() } else { actors }
    }

    fn draw(self, input: impl Hash, bound: usize) -> usize {
        let mut hasher = DefaultHasher::new();
        (self.seed, input).hash(&mut hasher);
        hasher.finish() as usize % bound
    }

    fn pair(self, input: impl Hash) -> Pair {
        let number = self.draw(input, 4);
        Pair(number as u8 / 2, number % 2 == 1)
    }

    /// Returns false for one in `rarity` states. The answer depends on every part of the state.
    fn judge(self, purpose: &str, state: &State, rarity: usize) -> bool {
        let hidden: Vec<_> = state.actor_states.iter().map(|own| own.1).collect();
        let messages = state.network.iter_deliverable().filter(|envelope| envelope.msg.1).count();
        self.draw((purpose, state, hidden, messages, state.history.1), rarity) > 0
    }

    fn record(self, direction: &str, history: Pair, envelope: Envelope<&Pair>) -> Option<Pair> {
        let input = (direction, history.key(), envelope.src, envelope.dst, envelope.msg.key());
        (self.draw(input, 8) == 0).then(|| self.pair((input, "history")))
    }

    fn react(self, input: impl Hash, state: &mut Cow<Pair>, out: &mut Out<Self>) {
        let input = (input, state.key());
        if self.draw((&input, "changes"), 2) == 0 {
            *state.to_mut() = self.pair(&input);
        }
        for at in 0..self.draw((&input, "commands"), 3) {
            let draw = |purpose: &str, bound| self.draw((&input, at, purpose), bound);
            let small = draw("small", 2) as u8;
            match draw("command", 10) {
                0 | 1 => out.set_timer(small, model_timeout()),
                2 => out.cancel_timer(small),
                3 => out.choose_random(small.to_string(), [2, 1, 2][..draw("values", 4)].to_vec()),
                4 => out.save(small),
                // One of the receivers does not exist.
                _ => out.send(draw("receiver", self.actors * 4 + 1).div_euclid(4).into(), self.pair((&input, at))),
            }
        }
    }
}

impl Actor for System {
    type Msg = Pair;
    type State = Pair;
    type Timer = u8;
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, id: Id, storage: &Option<u8>, out: &mut Out<Self>) -> Pair {
        let mut state = Cow::Owned(Pair::default());
        out.set_timer(0, model_timeout());
        self.react(("start", id, storage), &mut state, out);
        *state
    }

    fn on_msg(&self, id: Id, state: &mut Cow<Pair>, from: Id, message: Pair, out: &mut Out<Self>) {
        self.react(("message", id, from, message.key()), state, out);
    }

    fn on_timeout(&self, id: Id, state: &mut Cow<Pair>, timer: &u8, out: &mut Out<Self>) {
        self.react(("timeout", id, timer), state, out);
    }

    fn on_random(&self, id: Id, state: &mut Cow<Pair>, value: &u8, out: &mut Out<Self>) {
        self.react(("random", id, value), state, out);
    }
}

impl Pair {
    fn key(self) -> (u8, bool) {
        (self.0, self.1)
    }
}

impl Hash for Pair {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}
