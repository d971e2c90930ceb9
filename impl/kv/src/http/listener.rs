//! Accepts the connections of the gateway, with the node's TLS, and limits their number and the time that they take.
//!
//! A connection is never closed while the gateway works on a request or streams an answer, since watches and waiting
//! locks can be silent for hours. A client that has gone or does not read is found by the settings of its socket.

mod browsers;
#[cfg(test)]
mod tests;

use super::body::Body;
use super::error::{Code, Error, PERMISSION_DENIED, TOO_LARGE};
use super::{Flags, MESSAGE_BYTES};
use crate::serve::descriptors::Budget;
use crate::{Exit, Failure, usage};
use browsers::Hosts;
pub(super) use browsers::{HostNames, host_names};
use http_body_util::{BodyExt, Either, Full, LengthLimitError, Limited};
use hyper::body::{Body as _, Bytes, Frame, Incoming, SizeHint};
use hyper::header::{CONNECTION, EXPECT, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use proofmark_impl::drive::Tls;
use proofmark_impl::drive::host::Stream;
use proofmark_impl::drive::pool::{Busy, Pool, Slot, Warnings};
use proofmark_impl::kv::{Permissions, Roles, ServeOptions};
use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpListener};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::timeout;

pub(super) struct Listener {
    socket: TcpListener,
    /// The URL that clients are told.
    pub(super) url: String,
    handshakes: Arc<Pool>,
    rules: Rules,
}

/// The settings that all connections share.
struct Rules {
    tls: Option<Tls>,
    roles: Option<Roles>,
    hosts: Hosts,
    clients: Arc<Pool>,
    /// The time for the head of a request, from the end of the last answer.
    idle_time: Duration,
    /// The time for the body of a request, or for the first message of a streamed one.
    body_time: Duration,
}

/// The body of a request: complete, or a stream of messages.
type Received = Either<Full<Bytes>, Incoming>;

/// The body of an answer, which keeps its connection from being evicted.
struct Sending {
    body: Body,
    _busy: Option<Busy>,
}

impl Listener {
    pub(super) fn bind(
        address: SocketAddr,
        flags: &Flags,
        node: &ServeOptions,
        budget: &Budget,
    ) -> crate::Result<Self> {
        let tls = node.network.tls.clone();
        if tls.is_none() && !crate::serve::exposure::is_loopback(&address) {
            assert!(flags.http_insecure, "`serve` refuses this address without the flag");
            tracing::warn!("--http-insecure: anyone who can connect to {address} can read and change all keys");
        }
        let own = &node.network.addresses[&node.id];
        if *node.listen.as_ref().unwrap_or(own) == address.to_string() {
            return Err(usage(format!("--http {address} is the node's address for peers; choose another port")));
        }
        let failed = |error| Failure(Exit::Io, format!("--http: cannot listen on {address}: {error}"));
        let socket = TcpListener::bind(address).map_err(failed)?;
        socket.set_nonblocking(true)?;
        let url = url(flags.http_url.as_deref(), socket.local_addr()?, own, tls.as_ref());
        let mut names = vec![own.as_str(), authority(&url)];
        names.extend(flags.http_hosts.iter().flatten().map(String::as_str));
        let rules = Rules {
            hosts: if tls.is_some() { Hosts::Any } else { Hosts::named(&names) },
            tls,
            roles: node.roles.clone(),
            clients: Pool::new("http", "HTTP clients", budget.http_clients, GRACE),
            idle_time: Duration::from_mins(1),
            body_time: Duration::from_secs(30),
        };
        let handshakes = Pool::for_handshakes("http_handshake", "unfinished HTTP handshakes", budget.http_handshakes);
        Ok(Self { socket, url, handshakes, rules })
    }

    /// Returns the future that passes requests to `handle`. It never ends, and needs the current runtime.
    pub(super) fn serve<H, F>(self, handle: H) -> io::Result<impl Future<Output = ()> + use<H, F>>
    where
        H: Fn(Request<Received>, Permissions) -> F + Send + Sync + 'static,
        F: Future<Output = Response<Body>> + Send + 'static,
    {
        let (socket, shared) = (tokio::net::TcpListener::from_std(self.socket)?, Arc::new((self.rules, handle)));
        let warnings = Arc::new(Warnings::default());
        Ok(self.handshakes.accept(Box::new(socket), move |stream, slot| {
            let (shared, warnings) = (shared.clone(), warnings.clone());
            async move {
                match shared.0.serve(stream, slot, &shared.1).await {
                    Err(error) if error.kind() == ErrorKind::InvalidData => {
                        warnings.log(format!("--http: closed: {error}"));
                    }
                    Err(error) => tracing::debug!("--http: closed: {error}"),
                    Ok(()) => {}
                }
            }
        }))
    }
}

impl Rules {
    async fn serve<H, F>(&self, stream: Box<dyn Stream>, handshake: Slot, handle: &H) -> io::Result<()>
    where
        H: Fn(Request<Received>, Permissions) -> F + Sync,
        F: Future<Output = Response<Body>> + Send,
    {
        let greet = async { timeout(HANDSHAKE_TIME, Box::pin(self.greet(stream))).await? };
        let Some((stream, permissions, slot)) = handshake.run(greet).await? else { return Ok(()) };
        drop(handshake);
        let service = service_fn(|request| async {
            Ok::<_, Infallible>(self.answer(request, &slot, |request| handle(request, permissions.clone())).await)
        });
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).header_read_timeout(self.idle_time).max_buf_size(HEAD_BYTES);
        let connection = builder.serve_connection(TokioIo::new(stream), service);
        slot.run(async { connection.await.map_err(io::Error::other) }).await
    }

    /// Admits a connection once it has sent something and has passed TLS, or tells it why not.
    async fn greet(&self, stream: Box<dyn Stream>) -> io::Result<Option<(Box<dyn Stream>, Permissions, Slot)>> {
        let mut stream = BufReader::with_capacity(1, stream);
        let Some(&first) = stream.fill_buf().await?.first() else { return Ok(None) };
        let (stream, certificate): (Box<dyn Stream>, _) = match (&self.tls, first == TLS_HANDSHAKE) {
            (Some(tls), true) => tls.accept(Box::new(stream)).await.map(|(stream, other)| (stream, Some(other)))?,
            (None, false) => (Box::new(stream), None),
            (Some(_), false) => {
                let error = Error::invalid("this port needs TLS; use https and a client certificate");
                return refuse_connection(Box::new(stream), error).await.map(|()| None);
            }
            (None, true) => {
                // TLS libraries report this as an answer that is not TLS.
                stream.write_all(b"HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\n").await?;
                return Err(io::Error::new(ErrorKind::InvalidData, "the other side uses TLS, and this side does not"));
            }
        };
        let Some(slot) = self.clients.try_enter().await else {
            // With this code, clients try another node.
            let error = Error::new(Code::Unavailable, self.clients.refuse());
            return refuse_connection(stream, error).await.map(|()| None);
        };
        let permissions = self.roles.as_ref().map(|roles| roles.permissions(certificate.as_ref()));
        Ok(Some((stream, permissions.unwrap_or_default(), slot)))
    }

    async fn answer<F: Future<Output = Response<Body>>>(
        &self,
        mut request: Request<Incoming>,
        slot: &Slot,
        handle: impl FnOnce(Request<Received>) -> F,
    ) -> Response<Sending> {
        slot.touch();
        let sending = |response: Response<Body>, busy| response.map(|body| Sending { body, _busy: busy });
        if let Err(problem) = self.hosts.check(&request) {
            return sending(refuse(request, &PERMISSION_DENIED.because(problem)).await, None);
        }
        if is_streamed(&request) {
            // The answer begins as soon as the first message is there.
            return match timeout(self.body_time, handle(request.map(Either::Right))).await {
                Ok(response) => sending(response, Some(slot.busy())),
                Err(_) => sending(self.too_slow(), None),
            };
        }
        match timeout(self.body_time, receive(request.body_mut())).await {
            Ok(Ok(body)) => {
                let busy = slot.busy();
                sending(handle(request.map(|_| Either::Left(Full::new(body)))).await, Some(busy))
            }
            Ok(Err(error)) => sending(refuse(request, &error).await, None),
            Err(_) => sending(self.too_slow(), None),
        }
    }

    fn too_slow(&self) -> Response<Body> {
        let limit = humantime::format_duration(self.body_time);
        let mut response = last(&Error::invalid(format!("the body of the request has not arrived within {limit}")));
        *response.status_mut() = StatusCode::REQUEST_TIMEOUT;
        response
    }
}

impl hyper::body::Body for Sending {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Returns the URL for clients, and warns if they cannot use it. `own` is the node's address among its peers.
fn url(given: Option<&str>, bound: SocketAddr, own: &str, tls: Option<&Tls>) -> String {
    let scheme = if tls.is_some() { "https" } else { "http" };
    let url = match given {
        Some(url) => url.to_owned(),
        None if bound.ip().is_unspecified() => {
            format!("{scheme}://{}:{}", own.rsplit_once(':').map_or(own, |(host, _)| host), bound.port())
        }
        None => format!("{scheme}://{bound}"),
    };
    if given.is_none() && tls.is_some_and(|tls| !tls.certificate().has_host(authority(&url))) {
        tracing::warn!("the certificate is not valid for {url}, which clients are told; give --http-url");
    }
    url
}

/// Returns the `host:port` of a URL.
fn authority(url: &str) -> &str {
    url.split_once("://").map_or(url, |(_, rest)| rest)
}

/// Returns whether the client may keep sending messages while it reads the answer.
fn is_streamed(request: &Request<Incoming>) -> bool {
    let path = request.uri().path();
    request.body().size_hint().exact().is_none() && (path.ends_with("/watch") || path.ends_with("/lease/keepalive"))
}

async fn receive(body: &mut Incoming) -> Result<Bytes, Error> {
    let too_large = || TOO_LARGE.because(format!("a body can have {MESSAGE_BYTES} bytes"));
    if body.size_hint().lower() > MESSAGE_BYTES as u64 {
        return Err(too_large());
    }
    match Limited::new(body, MESSAGE_BYTES).collect().await {
        Ok(parts) => Ok(parts.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(too_large()),
        Err(error) => Err(Error::invalid(format!("cannot read the body of the request: {error}"))),
    }
}

/// Answers the first request of a connection with an error.
async fn refuse_connection(stream: Box<dyn Stream>, error: Error) -> io::Result<()> {
    let service = service_fn(|request| async { Ok::<_, Infallible>(refuse(request, &error).await) });
    let connection = http1::Builder::new().max_buf_size(HEAD_BYTES).serve_connection(TokioIo::new(stream), service);
    connection.await.map_err(io::Error::other)
}

/// Discards the body for a moment, since closing a socket with unread data can destroy the answer.
async fn refuse(request: Request<Incoming>, error: &Error) -> Response<Body> {
    // A client with this header sends no body unless it is asked to.
    if !request.headers().contains_key(EXPECT) {
        let mut body = request.into_body();
        let _ = timeout(DISCARD_TIME, async { while let Some(Ok(_)) = body.frame().await {} }).await;
    }
    last(error)
}

/// Returns an answer after which the connection is closed.
fn last(error: &Error) -> Response<Body> {
    let mut response = error.response();
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

/// The time for the first byte and the TLS handshake.
const HANDSHAKE_TIME: Duration = Duration::from_secs(5);
/// The time after an answer, or after the head of an unfinished request, at which a connection gives way to a new one.
const GRACE: Duration = Duration::from_secs(1);
const DISCARD_TIME: Duration = Duration::from_secs(2);
/// The greatest size of the request line and the headers.
const HEAD_BYTES: usize = 64 << 10;
/// The first byte that a TLS client sends.
const TLS_HANDSHAKE: u8 = 22;
