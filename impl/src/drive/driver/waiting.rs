//! The ways in which the driver's task waits. A simulation can repeat both.

use std::pin::Pin;
use std::task::Poll;

/// Lets the tasks that are ready run first, so that their calls form one batch. Otherwise a multi-thread runtime runs
/// the driver right after the first of them. Unlike `yield_now`, this does not wait for a poll of the sockets.
pub(super) async fn requeue() {
    let mut is_queued = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut is_queued, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// Waits until one of the futures completes. It is as fair as `select!`, whose random numbers no simulation can seed
/// without a compiler flag.
pub(super) async fn any(futures: &mut [Pin<&mut (dyn Future<Output = ()> + Send + '_)>]) {
    std::future::poll_fn(|context| {
        let (before, after) = futures.split_at_mut(fastrand::usize(..futures.len()));
        let is_ready = after.iter_mut().chain(before).any(|future| future.as_mut().poll(context).is_ready());
        if is_ready { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}
