//! Tests the outbox at every crash point, on a simulated disk.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod model;

use model::{Action, OutboxModel};
use outbox::{Options, Outbox};
use proofmark_testing::crash_points::Reopen;
use tokio::runtime::Builder;

#[test]
fn the_outbox_survives_crashes() {
    let open = async || Ok(Outbox::open("/", Options { segment_size: 2, ..Options::default() }).await?);
    proofmark_testing::drive!(OutboxModel)
        .runtime(|run| Builder::new_current_thread().build().unwrap().block_on(run))
        .create_async(async move |_initial| open().await)
        .perform_async(async |outbox, action, step| match *action {
            Action::Push(text) => step.returns(outbox.push(text).await?, |model| model.before.next_id),
            Action::Deliver => step.returns(outbox.deliver(), |model| model.before.due()),
            Action::Acknowledge(id) => Ok(outbox.acknowledge(id).await?),
            Action::Tick | Action::Restart => unreachable!(),
        })
        .agree(|outbox, model| {
            model.equals("pending IDs", outbox.pending(), |state| state.pending.keys().copied().collect())
        })
        .exclude(|action| matches!(action, Action::Tick | Action::Restart))
        .sample(40)
        .reopen_async(open)
        .restart(|action| *action == Action::Restart)
        .stop_after_errors()
        .assert_ok();
}
