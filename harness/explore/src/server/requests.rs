//! Reads requests, and runs their handlers in queues, on blocking threads.

use super::{SEARCH_STATES, SEARCH_TIME, ServerState, has_room, refuse};
use crate::loaded::LoadedModel;
use crate::{Budget, ExplorerState, RequestError};
use axum::Json;
use axum::body::Bytes;
use axum::extract::{FromRequest, Query, Request};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use proofmark_input as input;
use proofmark_input::text::check_parsed_size;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The queue in which a request waits. Look-ups have their own, so they never wait for searches.
#[derive(Clone, Copy)]
pub(super) enum Queue {
    Look,
    Search,
    Case,
}

/// Does something with an open case on a thread of its own.
pub(super) async fn respond_for_case<T: serde::Serialize + Send + 'static>(
    site: Arc<ServerState>,
    turn: Queue,
    case: String,
    handler: impl FnOnce(&ExplorerState, Arc<LoadedModel>, Arc<AtomicBool>) -> Result<T, RequestError> + Send + 'static,
) -> Response {
    respond(site, turn, move |explorer, cancelled| handler(explorer, explorer.case(&case)?, cancelled)).await
}

/// Runs a handler on a blocking thread, and responds with its result as JSON.
pub(super) async fn respond<T: serde::Serialize + Send + 'static>(
    site: Arc<ServerState>,
    turn: Queue,
    handler: impl FnOnce(&ExplorerState, Arc<AtomicBool>) -> Result<T, RequestError> + Send + 'static,
) -> Response {
    // It is written there too: a large answer takes a while.
    let written = run_blocking(site, turn, |explorer, cancelled| {
        let answer = handler(explorer, cancelled)?;
        serde_json::to_vec(&answer).map_err(|error| RequestError::Busy(format!("cannot write the response: {error}")))
    });
    written.await.map_or_else(IntoResponse::into_response, |json| {
        ([(header::CONTENT_TYPE, "application/json")], json).into_response()
    })
}

/// Waits for a turn in the queue, and runs a handler on a blocking thread. The handler's flag is set if the client
/// disconnects.
pub(super) async fn run_blocking<T: Send + 'static>(
    site: Arc<ServerState>,
    turn: Queue,
    handler: impl FnOnce(&ExplorerState, Arc<AtomicBool>) -> Result<T, RequestError> + Send + 'static,
) -> Result<T, RequestError> {
    let turns = match turn {
        Queue::Look => &site.looks,
        Queue::Search => &site.searches,
        Queue::Case => &site.cases,
    };
    let waiting = tokio::time::timeout(QUEUE_TIMEOUT, Arc::clone(turns).acquire_owned());
    let Ok(Ok(turn)) = waiting.await else {
        return Err(RequestError::Busy("too many requests are running; try again in a moment".to_owned()));
    };
    if !has_room() {
        return Err(RequestError::Busy("out of memory: restart the explorer, or choose a smaller bound".to_owned()));
    }
    let cancelled = CancelOnDrop(Arc::new(AtomicBool::new(false)));
    let shared = Arc::clone(&cancelled.0);
    let request = Arc::clone(&site);
    let working = tokio::task::spawn_blocking(move || {
        // The turn is over when the work is, also where nobody waits for it any more.
        let _turn = turn;
        proofmark_check::panics::catch(|| handler(&request.explorer, shared))
    });
    match working.await {
        Ok(Ok(answer)) => answer,
        Ok(Err(said)) => Err(RequestError::Broken(format!("internal error in the model: {said}"))),
        Err(error) => Err(RequestError::Broken(format!("internal error: {error}"))),
    }
}

/// Cancels a search when its request is dropped.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

pub(super) fn budget(states: Option<usize>, cancelled: Arc<AtomicBool>) -> Budget {
    Budget::new(states.unwrap_or(SEARCH_STATES).min(SEARCH_STATES), SEARCH_TIME, cancelled)
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        let status = match &self {
            RequestError::Wrong(_) => StatusCode::BAD_REQUEST,
            RequestError::Missing(_) => StatusCode::NOT_FOUND,
            RequestError::Busy(_) => StatusCode::SERVICE_UNAVAILABLE,
            RequestError::Broken(_) => StatusCode::INTERNAL_SERVER_ERROR,
        };
        refuse(status, self.to_string())
    }
}

/// Extracts a JSON body, and reports errors in the API's format.
pub(super) struct JsonBody<T>(pub(super) T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for JsonBody<T> {
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let (head, body) = request.into_parts();
        let body = read_body(Request::from_parts(head.clone(), body)).await?;

        // The parser of a tagged enum builds all values first, so they must fit into memory like those of a file.
        if let Err(why) = str::from_utf8(&body).map_err(|_| "is not UTF-8".to_owned()).and_then(check_parsed_size) {
            return Err(refuse(StatusCode::BAD_REQUEST, format!("cannot read the request: it {why}")));
        }

        match Json::<T>::from_request(Request::from_parts(head, body.into()), state).await {
            Ok(Json(request)) => Ok(Self(request)),
            Err(wrong) => Err(refuse_body(wrong.status(), wrong.body_text())),
        }
    }
}

/// Reads the body of a request, within the limits of size and time.
pub(super) async fn read_body(request: Request) -> Result<Bytes, Response> {
    match tokio::time::timeout(BODY_TIMEOUT, Bytes::from_request(request, &())).await {
        Ok(Ok(body)) => Ok(body),
        Ok(Err(wrong)) => Err(refuse_body(wrong.status(), wrong.body_text())),
        Err(_) => Err(refuse(StatusCode::REQUEST_TIMEOUT, "timeout while reading the request")),
    }
}

/// Rejects a body. If it is too large, the message names the limit.
fn refuse_body(status: StatusCode, why: String) -> Response {
    let is_too_large = status == StatusCode::PAYLOAD_TOO_LARGE;
    refuse(status, if is_too_large { format!("cannot read the request: {}", input::too_large()) } else { why })
}

/// Extracts query parameters, and reports errors in the API's format.
pub(super) struct QueryParameters<T>(pub(super) T);

impl<T: DeserializeOwned, S: Send + Sync> axum::extract::FromRequestParts<S> for QueryParameters<T> {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut axum::http::request::Parts, state: &S) -> Result<Self, Response> {
        match Query::<T>::from_request_parts(parts, state).await {
            Ok(Query(request)) => Ok(Self(request)),
            Err(wrong) => Err(refuse(wrong.status(), wrong.body_text())),
        }
    }
}

/// Time limit for reading a body.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// Bytes of a request: enough for the largest file in Base64, rounded up to whole MiB.
pub(super) const MAX_BODY_BYTES: usize = (input::LARGEST as usize * 4 / 3).next_multiple_of(1 << 20);
/// Maximum time that a request waits for its turn.
const QUEUE_TIMEOUT: Duration = Duration::from_mins(1);
