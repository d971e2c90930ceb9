//! An async task that uses the lock table, and runs only when the test polls it.

use proofmark_model_lock_table::MOST_KEYS;
use proofmark_protocols::locks::table::{Guard, LockTable, Mode, Owner, Refused};
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

pub(super) type Table = Arc<LockTable<usize>>;

/// An owner with its guards. A pending request borrows the owner and the guard of its key.
pub(super) struct Task {
    pub pending: Option<Request>,
    owner: Rc<RefCell<Owner<Table>>>,
    guards: [Rc<RefCell<Option<Guard<Table>>>>; MOST_KEYS],
}

/// A request for a key or an upgrade. Dropping it cancels it.
pub(super) struct Request {
    pub key: usize,
    pub mode: Mode,
    future: Pin<Box<dyn Future<Output = Result<(), Refused>>>>,
    wakeup: Arc<Wakeup>,
}

#[expect(clippy::await_holding_refcell_ref, reason = "the model never uses what a pending request has borrowed")]
impl Task {
    pub(super) fn new(table: &Table) -> Self {
        Self { pending: None, owner: Rc::new(Owner::of(Arc::clone(table)).into()), guards: Default::default() }
    }

    pub(super) fn acquire(&mut self, key: usize, mode: Mode) -> Result<(), Refused> {
        let owner = Rc::clone(&self.owner);
        let guard = Rc::clone(&self.guards[key]);
        self.start(key, mode, async move {
            guard.replace(Some(owner.borrow_mut().acquire_async(key, mode).await?));
            Ok(())
        })
    }

    pub(super) fn try_acquire(&self, key: usize, mode: Mode) -> Result<(), Refused> {
        self.guards[key].replace(Some(self.owner.borrow_mut().try_acquire(key, mode)?));
        Ok(())
    }

    pub(super) fn upgrade(&mut self, key: usize, mode: Mode) -> Result<(), Refused> {
        let owner = Rc::clone(&self.owner);
        let guard = Rc::clone(&self.guards[key]);
        self.start(key, mode, async move {
            let mut owner = owner.borrow_mut();
            let mut guard = guard.borrow_mut();
            let guard = guard.as_mut().expect("the key is held");

            // The model has no action for `try_upgrade`. One owner calls it first, which must make no difference.
            if owner.id().number() == 1 && owner.try_upgrade(guard, mode).is_ok() {
                return Ok(());
            }
            owner.upgrade_async(guard, mode).await
        })
    }

    pub(super) fn downgrade(&self, key: usize, mode: Mode) -> Result<(), Refused> {
        self.guards[key].borrow_mut().as_mut().expect("the key is held").downgrade(mode)
    }

    pub(super) fn release(&self, key: usize) {
        self.guards[key].take();
    }

    /// Returns the mode of the guard for a key.
    pub(super) fn mode(&self, key: usize) -> Option<Mode> {
        self.guards[key].borrow().as_ref().map(Guard::mode)
    }

    /// Polls the pending request, if there is one. Each poll has a new waker, and only the latest counts.
    pub(super) fn poll(&mut self) -> Result<(), Refused> {
        let Some(request) = &mut self.pending else { return Ok(()) };
        let previous = std::mem::take(&mut request.wakeup);
        let waker = Waker::from(Arc::clone(&request.wakeup));
        let Poll::Ready(result) = request.future.as_mut().poll(&mut Context::from_waker(&waker)) else { return Ok(()) };

        assert!(previous.0.load(Ordering::Relaxed), "a wait has ended without a wakeup");
        self.pending = None;
        result
    }

    fn start(
        &mut self,
        key: usize,
        mode: Mode,
        future: impl Future<Output = Result<(), Refused>> + 'static,
    ) -> Result<(), Refused> {
        self.pending = Some(Request { key, mode, future: Box::pin(future), wakeup: Arc::new(Wakeup(true.into())) });
        match self.poll() {
            // The request was accepted, and has made its own owner the victim.
            Err(Refused::Deadlock) => Ok(()),
            result => result,
        }
    }
}

/// A waker that records whether it was woken.
#[derive(Default)]
struct Wakeup(AtomicBool);

impl Wake for Wakeup {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}
