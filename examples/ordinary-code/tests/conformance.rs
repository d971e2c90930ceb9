//! Tests the outbox against its model.

mod model;

use model::{Action, OutboxModel, TIMEOUT_TICKS};
use outbox::{Options, Outbox};
use tokio::runtime::Builder;

#[test]
fn the_outbox_follows_its_model() {
    let options = Options { segment_size: 2, sync: false, ..Options::default() };
    proofmark_testing::drive!(OutboxModel)
        .runtime(|run| Builder::new_current_thread().enable_time().start_paused(true).build().unwrap().block_on(run))
        .create_async(async move |_initial| {
            let directory = tempfile::tempdir()?;
            Ok((Outbox::open(&directory, options).await?, directory))
        })
        .perform_async(async move |(outbox, directory), action, step| {
            match *action {
                Action::Push(text) => step.returns(outbox.push(text).await?, |model| model.before.next_id)?,
                Action::Deliver => step.returns(outbox.deliver(), |model| model.before.due())?,
                Action::Acknowledge(id) => outbox.acknowledge(id).await?,
                Action::Tick => tokio::time::advance(options.timeout / TIMEOUT_TICKS).await,
                Action::Restart => *outbox = Outbox::open(directory, options).await?,
            }
            Ok(())
        })
        .agree_async(async |(outbox, _), model| {
            model.equals("pending IDs", outbox.pending(), |state| state.pending.keys().copied().collect())?;
            model.allows("stored", outbox.stored().await?, |ids, state| state.pending.keys().all(|id| ids.contains(id)))
        })
        .walk_steps(2_000)
        .assert_ok();
}
