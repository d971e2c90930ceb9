//! The process of a step, and its messages.

use proofmark_vocabulary::{Fault, Message, Scene};
use serde::Serialize;

/// The process of a step, and its messages. Processes are indices among those of the case.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SceneView {
    /// The acting process; null if the step belongs to none.
    pub process: Option<usize>,
    /// The messages sent.
    pub sent: Vec<MessageView>,
    /// The messages received.
    pub received: Vec<MessageView>,
    /// The messages lost.
    pub lost: Vec<MessageView>,
    /// The fault that it is, if it is one.
    pub fault: Option<&'static str>,
}

/// A message. Its receipt is matched with the sending of an equal message.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MessageView {
    /// The sender.
    pub from: usize,
    /// The receiver; null for a broadcast.
    pub to: Option<usize>,
    /// The content as text.
    pub text: String,
}

impl From<Scene> for SceneView {
    fn from(scene: Scene) -> Self {
        let Scene { process, sent, received, lost, fault } = scene;
        let all = |messages: Vec<Message>| messages.into_iter().map(MessageView::from).collect();
        Self { process, sent: all(sent), received: all(received), lost: all(lost), fault: fault.map(fault_name) }
    }
}

impl From<Message> for MessageView {
    fn from(message: Message) -> Self {
        let Message { from, to, text } = message;
        Self { from, to, text }
    }
}

/// Returns the name of a fault.
pub fn fault_name(fault: Fault) -> &'static str {
    match fault {
        Fault::Crash => "crash",
        Fault::Restart => "restart",
        Fault::Drop => "drop",
        Fault::Duplicate => "duplicate",
        Fault::Partition => "partition",
        Fault::Heal => "heal",
    }
}
