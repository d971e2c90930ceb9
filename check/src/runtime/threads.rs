//! The threads of a search.

use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};
use std::sync::{Mutex, PoisonError};

/// Starts the threads of a search, if it has more than one.
pub(crate) fn start(threads: usize) -> Result<Option<ThreadPool>, String> {
    (threads > 1).then(|| pool(threads)).transpose()
}

/// Starts a number of threads.
pub(crate) fn pool(threads: usize) -> Result<ThreadPool, String> {
    let pool = ThreadPoolBuilder::new().num_threads(threads).build();
    pool.map_err(|error| format!("cannot start {threads} threads: {error}"))
}

/// Calls `work` with each item and its index, spread over the threads of the current pool or on this thread alone.
pub(crate) fn each<T: Send>(spread: bool, items: &mut [T], work: &(dyn Fn(usize, &mut T) + Sync)) {
    if spread {
        // Otherwise a thread takes several items at once, and the others may wait for it.
        items.par_iter_mut().with_max_len(1).enumerate().for_each(|(at, item)| work(at, item));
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
    rayon::broadcast(|thread| work(&mut items[thread.index()].lock().unwrap_or_else(PoisonError::into_inner)));
}

/// Returns the results of `work` in the order of the items. It runs on the pool if there is one.
pub(crate) fn map<T: Send, R: Send>(pool: Option<&ThreadPool>, items: Vec<T>, work: impl Fn(T) -> R + Sync) -> Vec<R> {
    let mut slots: Vec<_> = items.into_iter().map(|item| (Some(item), None)).collect();
    let work = &work;
    run(pool, slots.iter_mut().map(|(item, result)| Box::new(move || *result = item.take().map(work)) as _).collect());
    slots.into_iter().filter_map(|(_, result)| result).collect()
}

/// Runs jobs whose types are erased, so that rayon's iterators are compiled once.
fn run(pool: Option<&ThreadPool>, jobs: Vec<Box<dyn FnOnce() + Send + '_>>) {
    match pool {
        Some(pool) => pool.install(|| jobs.into_par_iter().for_each(|job| job())),
        None => jobs.into_iter().for_each(|job| job()),
    }
}
