//! A mock of a node, whose answers a test decides. `tests/simulation` uses this file too.

use proofmark_impl::drive::host::{Listener, Stream};
use proofmark_impl::drive::{Answer, ClusterId, VERSIONS, Welcome};
use proofmark_impl::kv::{Call, Outcome, Request};
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Starts a node that answers as `script` says, or not at all after `None`.
pub(crate) fn start(
    listener: impl Listener + 'static,
    script: impl Fn(&Request) -> Option<Answer<Outcome>> + Send + Sync + 'static,
) {
    let script = Arc::new(script);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let script = script.clone();
            tokio::spawn(async move { serve(stream, &*script).await });
        }
    });
}

async fn serve(mut stream: Box<dyn Stream>, script: impl Fn(&Request) -> Option<Answer<Outcome>>) -> io::Result<()> {
    let welcome = Welcome {
        version: *VERSIONS.end(),
        cluster: ClusterId(1),
        addresses: Vec::new(),
        protocol: "raft".to_owned(),
        incarnation: None,
    };
    let mut is_handshake = true;
    loop {
        let mut body = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut body).await?;
        let answer = if std::mem::take(&mut is_handshake) {
            postcard::to_vec(&Ok::<_, String>(&welcome)).unwrap()
        } else {
            let (number, call): (u64, Call) = postcard::from_bytes(&body).unwrap();
            let Some(answer) = script(&call.request) else { continue };
            postcard::to_vec(&(number, answer)).unwrap()
        };
        stream.write_all(&[&u32::try_from(answer.len()).unwrap().to_be_bytes(), &answer[..]].concat()).await?;
    }
}
