//! Random calls on both file systems. The model must allow each state of the real one, and wrong models must not.

use crate::machine::{Call, Machine, Path, Tree, describe};
use crate::real::{self, Mount};
use fastrand::Rng;
use proofmark_scenario::disk::{Contents, Durability, FileOutcome, Id, Outcome, PAGE, Settings};
use std::error::Error;
use std::io;
use std::ops::Range;

/// A promise that ext4 does not make, and the sync that plants it in the model after a call.
type WrongRule = (&'static str, fn(&Call) -> Option<Call>);

const WRONG_RULES: [WrongRule; 7] = [
    ("a rename is durable at once", |call| matches!(call, Call::Rename(..)).then_some(Call::Fsync(""))),
    ("a resize is durable at once", |call| matches!(call, Call::Resize(..)).then_some(Call::Fsync(""))),
    ("O_DIRECT needs no commit", |call| matches!(call, Call::WriteDirect(..)).then_some(Call::Fsync(""))),
    ("fdatasync always commits", |call| matches!(call, Call::Fdatasync(_)).then_some(Call::Fsync(""))),
    ("fsync always commits", |call| matches!(call, Call::Fsync(_)).then_some(Call::Fsync(""))),
    ("a commit writes all data", |call| matches!(call, Call::Fsync("")).then_some(Call::Sync)),
    ("O_DSYNC covers the whole file", |call| match call {
        Call::WriteDsync(path, ..) => Some(Call::Fdatasync(path)),
        _ => None,
    }),
];

/// A kind of loss, and whether a file shows it.
type Symptom = (&'static str, fn(&Versions) -> bool);

const SYMPTOMS: [Symptom; 6] = [
    ("a shorter file", |it| it.found.len() < it.current.len()),
    ("a length within a write", |it| !it.lengths.contains(&it.found.len())),
    ("a tail of zeros", |it| {
        it.found.len() == it.current.len() && it.found.ends_with(&[0]) && !it.current.ends_with(&[0])
    }),
    ("a lost page before a surviving one", |it| {
        let mut changed = it.bytes().filter(|[durable, current, _]| durable != current);
        changed.any(|[durable, _, found]| found == durable)
            && changed.any(|[_, current, found]| found == current && found != 0)
    }),
    ("a version between the durable and the current one", |it| {
        it.bytes().any(|[durable, current, found]| ![0, durable, current].contains(&found))
    }),
    ("the zeros of a lost truncation", |it| {
        let cut = it.current.len();
        it.found.len() == it.durable.len() && it.found.get(cut) == Some(&0) && it.durable[cut] != 0
    }),
];

/// The contents of a file that has lost something.
struct Versions {
    durable: Vec<u8>,
    current: Vec<u8>,
    found: Vec<u8>,
    /// The lengths that it had between calls.
    lengths: Vec<usize>,
}

/// Numbers of cuts.
#[derive(Default)]
struct Counts {
    cuts: u64,
    forbidden: u64,
    refutations: [u64; WRONG_RULES.len()],
    symptoms: [u64; SYMPTOMS.len()],
}

pub(crate) fn run(seeds: Range<u64>) -> Result<(), Box<dyn Error>> {
    let empty = real::format()?;
    let mut counts = Counts::default();
    for seed in seeds {
        run_seed(seed, &empty, &mut counts).map_err(|error| format!("seed {seed}: {error}"))?;
    }

    println!("{:6} cuts", counts.cuts);
    for ((name, _), count) in SYMPTOMS.iter().zip(counts.symptoms) {
        println!("{count:6} left {name}");
    }
    for ((name, _), count) in WRONG_RULES.iter().zip(counts.refutations) {
        println!("{count:6} refuted that {name}");
    }

    if counts.forbidden > 0 {
        return Err(format!("{} cuts left a state that the model forbids", counts.forbidden).into());
    }
    if counts.refutations.contains(&0) {
        return Err("incomplete: a wrong rule was never refuted; use more seeds".into());
    }
    Ok(())
}

fn run_seed(seed: u64, empty: &[u8], counts: &mut Counts) -> io::Result<()> {
    let rng = &mut Rng::with_seed(seed);
    let unit = rng.choice([100, 1_024, PAGE]).expect("there are units");
    let real = Mount::new(empty)?;
    let mut model = Machine::new(SETTINGS);

    let mut calls =
        vec![Call::Create("a"), Call::Create("b"), Call::Write("a", 0..rng.u64(1..PAGES * PAGE), 1), Call::Sync];
    model.run(&calls);
    calls.iter().try_for_each(|call| real.call(call))?;
    let mut log = vec![format!("{calls:?}")];

    for _ in 0..CUTS_PER_SEED {
        for _ in 0..rng.u8(1..8) {
            let call = model.random_call(rng, unit, PAGES * PAGE);
            real.call(&call)?;
            log.push(format!("{call:?}"));
            calls.push(call);
            if let Some(path) = broken_promise(&model, &calls) {
                real.call(&Call::Fdatasync(path))?;
                log.push(format!("(fdatasync of {path})"));
            }

            // The kernel may do these at any time, so the model is not told.
            for path in ["a", "b"] {
                if model.file(path).is_some() && rng.u8(..4) == 0 {
                    let page = rng.u64(..=PAGES);
                    real.write_back(path, page)?;
                    log.push(format!("(writeback of page {page} of {path})"));
                }
            }
            if rng.u8(..8) == 0 {
                real.call(&Call::Fsync(""))?;
                log.push("(commit)".to_owned());
            }
        }

        let tree = Mount::new(&real.cut()?)?.tree()?;
        if !counts.add(&model, &calls, &tree) {
            let states = model.states();
            println!("seed {seed}: the model forbids what ext4 has left after\n  {}", log.join("\n  "));
            println!("durable: {}", describe(&model.tree(&states.outcome(&states.all_lost()))));
            println!("current: {}", describe(&model.tree(&Outcome::default())));
            println!("found:   {}\n", describe(&tree));
            break;
        }
    }

    if real.tree()? != model.tree(&Outcome::default()) {
        return Err(io::Error::other("the files differ even without a cut"));
    }
    Ok(())
}

impl Counts {
    /// Counts a cut, and returns whether the model allows its tree.
    fn add(&mut self, model: &Machine, calls: &[Call], tree: &Tree) -> bool {
        self.cuts += 1;
        let states = model.states();
        let Some(state) = model.explain(&states, tree).pop() else {
            self.forbidden += 1;
            return false;
        };

        let durable = states.outcome(&states.all_lost());
        let files = states.outcome(&state).files;
        let files: Vec<_> = files.iter().filter_map(|found| Versions::new(model, calls, &durable, found)).collect();
        for ((_, shows), count) in SYMPTOMS.iter().zip(&mut self.symptoms) {
            *count += u64::from(files.iter().any(shows));
        }

        for ((_, plant), count) in WRONG_RULES.iter().zip(&mut self.refutations) {
            let mut wrong = Machine::new(SETTINGS);
            wrong.run(&calls.iter().flat_map(|call| [Some(call.clone()), plant(call)]).flatten().collect::<Vec<_>>());
            *count += u64::from(wrong.explain(&wrong.states(), tree).is_empty());
        }
        true
    }
}

impl Versions {
    fn new(model: &Machine, calls: &[Call], durable: &Outcome, found: &FileOutcome) -> Option<Self> {
        let current = &model.files[found.file as usize];
        let apply = |outcome: &FileOutcome| {
            let mut bytes = current.clone();
            outcome.apply(&mut bytes);
            bytes
        };

        let lengths = lengths(calls, found.file);
        let durable = durable.files.iter().find(|file| file.file == found.file)?;
        Some(Self { durable: apply(durable), current: current.clone(), found: apply(found), lengths })
    }

    /// Returns the durable, the current and the found value of each byte.
    fn bytes(&self) -> impl Iterator<Item = [u8; 3]> {
        let versions = [&self.durable, &self.current, &self.found];
        (0..self.found.len()).map(move |offset| versions.map(|bytes| bytes.get(offset).copied().unwrap_or(0)))
    }
}

/// Returns the length of a file after each call.
fn lengths(calls: &[Call], file: Id) -> Vec<usize> {
    let mut replay = Machine::new(SETTINGS);
    let mut lengths = Vec::new();
    for call in calls.chunks(1) {
        replay.run(call);
        if file < replay.files.len() as u64 {
            lengths.push(replay.length(file) as usize);
        }
    }
    lengths
}

/// Returns the file of the last call, if ext4 may not have kept the promise of its `O_DSYNC`.
///
/// A write may end in the same block as the file on the disk, while a later page is unsynced. It then neither extends
/// the file nor allocates, so `ext4_da_do_write_end` leaves the length on the disk to the writeback of that page. A cut
/// loses the synced bytes beyond that length. The model follows open(2), and keeps them.
fn broken_promise(model: &Machine, calls: &[Call]) -> Option<Path> {
    let (Call::WriteDsync(path, range, _), earlier) = calls.split_last()? else { return None };
    let lengths = lengths(earlier, model.file(path)?);
    let end = range.end.next_multiple_of(PAGE) as usize;
    let last_block = end - PAGE as usize + 1..end;
    (*lengths.last()? > end && lengths.iter().any(|length| last_block.contains(length))).then_some(path)
}

const SETTINGS: Settings = Settings { durability: Durability::Ext4, atomic_sectors: true };
const CUTS_PER_SEED: u32 = 5;
/// The number of pages in which writes begin, unless they append.
const PAGES: u64 = 4;
