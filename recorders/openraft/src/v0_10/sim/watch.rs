//! Watched values that wake their receivers in order. tokio wakes them in a random one, so a seed would not repeat.

use super::openraft;
use openraft::async_runtime::watch::{RecvError, SendError, Watch, WatchReceiver, WatchSender};
use openraft::{OptionalSend, OptionalSync};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::{Notify, watch};

/// Watched values.
pub struct Ordered;

/// Changes a value.
pub struct Sender<T> {
    /// There until it is dropped.
    inner: Option<watch::Sender<T>>,
    changed: Arc<Notify>,
}

/// Waits for changes of a value.
pub struct Receiver<T> {
    inner: watch::Receiver<T>,
    changed: Arc<Notify>,
}

impl<T> Sender<T> {
    fn inner(&self) -> &watch::Sender<T> {
        self.inner.as_ref().expect("only a dropped sender has none")
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self { inner: self.inner.clone(), changed: Arc::clone(&self.changed) }
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self { inner: self.inner.clone(), changed: Arc::clone(&self.changed) }
    }
}

impl<T> Drop for Sender<T> {
    /// Receivers learn that the last sender has gone.
    fn drop(&mut self) {
        drop(self.inner.take());
        self.changed.notify_waiters();
    }
}

impl Watch for Ordered {
    type Sender<T: OptionalSend + OptionalSync> = Sender<T>;
    type Receiver<T: OptionalSend + OptionalSync> = Receiver<T>;
    type Ref<'a, T: OptionalSend + 'a> = watch::Ref<'a, T>;

    fn channel<T: OptionalSend + OptionalSync>(init: T) -> (Sender<T>, Receiver<T>) {
        let ((sender, receiver), changed) = (watch::channel(init), Arc::<Notify>::default());
        (Sender { inner: Some(sender), changed: Arc::clone(&changed) }, Receiver { inner: receiver, changed })
    }
}

impl<T: OptionalSend + OptionalSync> WatchSender<Ordered, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.inner().send(value).map_err(|error| SendError(error.0))?;
        self.changed.notify_waiters();
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let modified = self.inner().send_if_modified(modify);
        if modified {
            self.changed.notify_waiters();
        }
        modified
    }

    fn borrow_watched(&self) -> watch::Ref<'_, T> {
        self.inner().borrow()
    }

    fn subscribe(&self) -> Receiver<T> {
        Receiver { inner: self.inner().subscribe(), changed: Arc::clone(&self.changed) }
    }
}

impl<T: OptionalSend + OptionalSync> WatchReceiver<Ordered, T> for Receiver<T> {
    async fn changed(&mut self) -> Result<(), RecvError> {
        loop {
            let mut woken = pin!(self.changed.notified());
            woken.as_mut().enable();
            // An error means that all senders have gone. There may be a last change.
            if self.inner.has_changed().unwrap_or(true) {
                break;
            }
            woken.await;
        }
        self.inner.changed().await.map_err(|_| RecvError(()))
    }

    fn borrow_watched(&self) -> watch::Ref<'_, T> {
        self.inner.borrow()
    }

    fn borrow_and_update(&mut self) -> watch::Ref<'_, T> {
        self.inner.borrow_and_update()
    }
}
