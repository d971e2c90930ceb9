//! The threads of a search.
//!
//! The types of closures are erased, so that rayon's code is compiled once.

use proofmark_base::lock;
use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};
use std::sync::Mutex;

/// Starts the threads of a search, if it has more than one.
pub(crate) fn start(threads: usize) -> Result<Option<ThreadPool>, String> {
    (threads > 1).then(|| pool(threads)).transpose()
}

/// Starts a number of threads.
pub(crate) fn pool(threads: usize) -> Result<ThreadPool, String> {
    let pool = ThreadPoolBuilder::new().num_threads(threads).build();
    pool.map_err(|error| format!("cannot start {threads} threads: {error}"))
}

/// Runs `work` with `pool` as the current pool, or on this thread if there is none.
pub(crate) fn within<R: Send>(pool: Option<&ThreadPool>, work: &mut (dyn FnMut() -> R + Send)) -> R {
    let Some(pool) = pool else { return work() };
    let mut result = None;
    let job: &mut (dyn FnMut() + Send) = &mut || result = Some(work());
    pool.install(job);
    result.expect("the pool has run the job")
}

/// Calls `work` with each item and its index, spread over the threads of the current pool or on this thread alone.
pub(crate) fn each<T: Send>(spread: bool, items: &mut [T], work: &(dyn Fn(usize, &mut T) + Sync)) {
    if spread {
        let items: Vec<_> = items.iter_mut().map(Mutex::new).collect();
        each_index(items.len(), &|at| work(at, &mut lock(&items[at])));
    } else {
        items.iter_mut().enumerate().for_each(|(at, item)| work(at, item));
    }
}

/// Calls `work` with all items at the same time, so the calls may wait for each other. There must be one item, or one
/// for each thread of the current pool.
pub(crate) fn at_once<T: Send>(items: &mut [T], work: &(dyn Fn(&mut T) + Sync)) {
    if let [only] = items {
        return work(only);
    }
    let items: Vec<_> = items.iter_mut().map(Mutex::new).collect();
    rayon::broadcast(|thread| work(&mut lock(&items[thread.index()])));
}

/// Returns the results of `work` in the order of the items. It runs on the pool if there is one.
pub(crate) fn map<T: Send, R: Send>(pool: Option<&ThreadPool>, items: Vec<T>, work: impl Fn(T) -> R + Sync) -> Vec<R> {
    let mut slots: Vec<_> = items.into_iter().map(|item| (Some(item), None)).collect();
    let work = &work;
    run(pool, slots.iter_mut().map(|(item, result)| Box::new(move || *result = item.take().map(work)) as _).collect());
    slots.into_iter().filter_map(|(_, result)| result).collect()
}

fn run(pool: Option<&ThreadPool>, mut jobs: Vec<Box<dyn FnMut() + Send + '_>>) {
    within(pool, &mut || each(pool.is_some(), &mut jobs, &|_, job| job()));
}

fn each_index(count: usize, work: &(dyn Fn(usize) + Sync)) {
    // Otherwise a thread takes several items at once, and the others may wait for it.
    (0..count).into_par_iter().with_max_len(1).for_each(work);
}
