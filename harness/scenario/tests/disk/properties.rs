//! Properties of the states after seeded random calls.

use crate::machine::{Call, describe};
use crate::{A, BYTEWISE, EXT4, STRICT, after};
use fastrand::Rng;
use proofmark_scenario::disk::{CrashStates, Outcome, PAGE, Settings, State};
use std::collections::HashSet;

#[test]
fn all_generators_stay_within_every_state() {
    let mut compared = 0;
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let shapes = [
            (EXT4, 1_300, 9_000),
            (STRICT, 200, 900),
            (BYTEWISE, 1, 4),
            (Settings { atomic_sectors: false, ..EXT4 }, 1, 4),
        ];
        let (settings, unit, end) = shapes[seed as usize % shapes.len()];
        let mut machine = after(settings, end / 2, &[]);
        let calls: Vec<_> = (0..5).map(|_| machine.random_call(rng, unit, end)).collect();

        let states = machine.states();
        let Some(every) = states.every(100) else { continue };
        let outcomes: HashSet<_> = every.iter().map(|state| states.outcome(state)).collect();
        assert_eq!(outcomes.len(), every.len());
        assert!(states.every(every.len() - 1).is_none());
        for outcome in sample(&states, rng).iter().map(|state| states.outcome(state)) {
            assert!(outcomes.contains(&outcome), "seed {seed}: {calls:?}: {}", describe(&machine.tree(&outcome)));
        }
        compared += 1;
    }
    assert!(compared > seeds() / 2, "only {compared} seeds have few states");
}

/// The oracle keeps a copy of each version, and knows only the promises of the manual pages.
#[test]
fn each_byte_has_a_value_that_it_had_since_its_last_sync() {
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let mut machine = after([EXT4, STRICT, BYTEWISE][seed as usize % 3], 5_000, &[]);
        let mut versions = vec![machine.files[A as usize].clone()];
        for _ in 0..12 {
            let call = machine.random_call(rng, 500, 3 * PAGE);
            let current = &machine.files[A as usize];
            match call {
                Call::Fsync(path) | Call::Fdatasync(path) if machine.file(path) == Some(A) => versions.clear(),
                Call::Rewrite(path, ..) if machine.file(path) == Some(A) => versions.push(Vec::new()),
                Call::WriteDsync(path, range, byte) if machine.file(path) == Some(A) => {
                    for version in &mut versions {
                        version.resize(version.len().max(range.end as usize), 0);
                        version[range.start as usize..range.end as usize].fill(byte);
                    }
                }
                _ => {}
            }
            versions.push(current.clone());
        }

        let states = machine.states();
        for file in sample(&states, rng).iter().flat_map(|state| states.outcome(state).files).filter(|it| it.file == A)
        {
            let mut bytes = machine.files[A as usize].clone();
            file.apply(&mut bytes);
            assert!(versions.iter().any(|version| version.len() <= bytes.len()), "seed {seed}");
            assert!(versions.iter().any(|version| version.len() >= bytes.len()), "seed {seed}");
            for (offset, byte) in bytes.iter().enumerate().step_by(97) {
                assert!(versions.iter().any(|it| it.get(offset).unwrap_or(&0) == byte), "seed {seed}, offset {offset}");
            }
        }
    }
}

#[test]
fn a_file_that_was_synced_with_its_directories_survives() {
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let mut machine = after(STRICT, 2, &[Call::Mkdir("d"), Call::Create("d/a")]);
        for _ in 0..30 {
            machine.random_call(rng, 1, 4);
        }
        let (directory, path) = if machine.file("d/a").is_some() { ("d", "d/a") } else { ("", "a") };
        if machine.file(path).is_some() {
            machine.run(&[Call::Fsync(path)]);
        }
        machine.run(&[Call::Fsync(directory), Call::Fsync("")]);

        let promised = machine.tree(&Outcome::default());
        let states = machine.states();
        for state in sample(&states, rng) {
            assert_eq!(machine.tree(&states.outcome(&state)).get(path), promised.get(path), "seed {seed}");
        }
    }
}

#[test]
fn strict_allows_all_that_ext4_does() {
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let mut ext4 = after(EXT4, 5_000, &[]);
        let calls: Vec<_> = (0..8).map(|_| ext4.random_call(rng, 700, 3 * PAGE)).collect();
        let strict = after(if rng.bool() { STRICT } else { BYTEWISE }, 5_000, &calls);

        let states = ext4.states();
        let strict_states = strict.states();
        for _ in 0..5 {
            let tree = ext4.tree(&states.outcome(&states.random(&mut |end| rng.u64(..end))));
            assert!(!strict.explain(&strict_states, &tree).is_empty(), "seed {seed}: {calls:?}: {}", describe(&tree));
        }
    }
}

#[test]
fn shrinking_ends_with_nothing_lost() {
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let mut machine = after([EXT4, STRICT, BYTEWISE][seed as usize % 3], 5_000, &[]);
        let calls: Vec<_> = (0..8).map(|_| machine.random_call(rng, 700, 3 * PAGE)).collect();

        let states = machine.states();
        assert_eq!(states.losses(&states.nothing_lost()), [], "seed {seed}: {calls:?}");
        let mut state = states.random(&mut |end| rng.u64(..end));
        for _ in 0..30 {
            let Some(smaller) = states.smaller(&state).last() else { break };
            state = smaller;
        }
        assert!(states.outcome(&state) == Outcome::default(), "seed {seed}: {calls:?}: {:?}", states.losses(&state));
    }
}

/// Saved plans depend on each draw.
#[test]
fn without_reordering_the_simulator_keeps_a_prefix_of_each_write() {
    for seed in 0..seeds() {
        let rng = &mut Rng::with_seed(seed);
        let mut random_call = || match rng.u64(..6_000) {
            length if rng.u8(..4) == 0 => Call::Resize("a", length),
            start => Call::Write("a", start..start + rng.u64(1..3_000), rng.u8(..3)),
        };
        let calls = [(); 6].map(|()| random_call());
        let machine = after(BYTEWISE, 3_000, &calls);
        let states = machine.states();
        let mut same = rng.clone();
        let state = states.random_prefix_of_each_write(&mut |end| same.u64(..end), |_| vec![A, A]);

        let mut replay = after(BYTEWISE, 3_000, &[]);
        assert_eq!(rng.u64(..1), 0, "the number of surviving names");
        for mut call in calls {
            if rng.u64(..2) == 0 {
                let Call::Write(_, range, _) = &mut call else { break };
                range.end = range.start + rng.u64(..range.end - range.start);
                if range.is_empty() {
                    continue;
                }
            }
            replay.run(&[call]);
        }
        assert_eq!(
            describe(&machine.tree(&states.outcome(&state))),
            describe(&replay.tree(&Outcome::default())),
            "seed {seed}"
        );
        assert_eq!(*rng, same);
    }
}

/// Returns some states of each generator.
fn sample(states: &CrashStates, rng: &mut Rng) -> Vec<State> {
    let below = &mut |end| rng.u64(..end);
    let mut sample = vec![states.nothing_lost(), states.all_lost(), states.random_prefix_of_changes(below)];
    sample.push(states.random_prefix_of_each_write(below, |_| (0..9).collect()));
    sample.extend(states.single_losses().chain(states.tears().take(10)));
    sample.extend(states.smaller(&states.random(below)));
    sample.extend((0..10).map(|_| states.random(below)));
    sample
}

fn seeds() -> u64 {
    if std::env::var_os("PROOFMARK_DEEP").is_some() { 10_000 } else { 200 }
}
