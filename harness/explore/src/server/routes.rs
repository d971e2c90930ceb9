//! Routes and handlers of the HTTP API, version 1.

// Many types appear only in the description of the API.
#![cfg_attr(not(feature = "server"), allow(unused_imports))]

use super::requests::{
    JsonBody, MAX_BODY_BYTES, QueryParameters, Queue, budget, read_body, respond, respond_for_case, run_blocking,
};
use super::{ServerState, refuse};
use crate::export::FailureFile;
use crate::loaded::LoadedModel;
use crate::view::stepping::{DrawingView, RuledOutView, SearchOptions, StartPageView, StoriesView, StoryView};
use crate::view::{
    AskedCase, AskedCheck, AskedCompare, AskedExport, AskedFind, AskedPath, AskedRun, AskedWalk, CaseView, CheckView,
    ClustersView, ComparedView, CounterexampleView, DisabledView, FoundView, InitialMessagesView, KeptView, ModelsView,
    NeighbourhoodView, PathView, PointsView, RefusalView, RunView, StateView,
};
use crate::{RequestError, state};
use axum::extract::{DefaultBodyLimit, Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use proofmark_check::Options;
use proofmark_input as input;
use serde::Deserialize;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
#[cfg(feature = "server")]
use utoipa::OpenApi;

/// The `OpenAPI` 3.1 description of the API.
#[cfg(feature = "server")]
#[derive(OpenApi)]
#[openapi(
    info(
        title = "proofmark explorer",
        description = "Explores the states of models. A state is named by its fingerprint. The server knows only \
            states that it has visited: follow a path before you ask for its states. Every request needs the token \
            of the printed address as `Authorization: Bearer`.",
        license(name = "MIT OR Apache-2.0")
    ),
    paths(
        models,
        start_page,
        stories,
        story,
        open,
        initial_messages,
        state,
        disabled,
        path,
        drawing,
        ruled_out,
        wander,
        find,
        neighbourhood,
        clusters,
        points,
        check,
        begin_check,
        pause,
        resume,
        stop,
        events,
        run,
        counterexamples,
        counterexample,
        failure_file,
        read_counterexample,
        compare,
        export
    )
)]
struct Document;

/// The description of the API, as JSON.
#[cfg(feature = "server")]
pub fn document() -> String {
    Document::openapi().to_pretty_json().unwrap_or_default() + "\n"
}

pub(super) fn api() -> Router<Arc<ServerState>> {
    Router::new()
        .route("/openapi.json", get(async || description()))
        .route("/models", get(models))
        .route("/start-page", get(start_page))
        .route("/models/{model}/stories", get(stories))
        .route("/models/{model}/stories/{id}", get(story))
        .route("/cases", post(open))
        .route("/cases/{case}/initial-messages", get(initial_messages))
        .route("/cases/{case}/states/{state}", get(state))
        .route("/cases/{case}/states/{state}/disabled", get(disabled))
        .route("/cases/{case}/path", post(path))
        .route("/cases/{case}/drawing", post(drawing))
        .route("/cases/{case}/ruled-out", post(ruled_out))
        .route("/cases/{case}/walk", post(wander))
        .route("/cases/{case}/find", post(find))
        .route("/cases/{case}/neighbourhood", get(neighbourhood))
        .route("/cases/{case}/clusters", get(clusters))
        .route("/cases/{case}/points", get(points))
        .route("/cases/{case}/check", get(check).post(begin_check))
        .route("/cases/{case}/check/pause", post(pause))
        .route("/cases/{case}/check/resume", post(resume))
        .route("/cases/{case}/check/stop", post(stop))
        .route("/cases/{case}/check/events", get(events))
        .route("/cases/{case}/compare", post(compare))
        .route("/cases/{case}/export", post(export))
        .route("/runs", post(run))
        .route("/counterexamples", get(counterexamples).post(read_counterexample))
        .route("/counterexamples/{id}", get(counterexample))
        .route("/files", post(failure_file))
        .fallback(async || refuse(StatusCode::NOT_FOUND, format!("the API has no such path{SEE_DESCRIPTION}")))
        .method_not_allowed_fallback(async || {
            refuse(StatusCode::METHOD_NOT_ALLOWED, format!("method not allowed for this path{SEE_DESCRIPTION}"))
        })
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
}

/// The end of a refusal, which points to the description of the API if this build has it.
const SEE_DESCRIPTION: &str = if cfg!(feature = "server") { "; see /api/v1/openapi.json" } else { "" };

#[cfg(feature = "server")]
fn description() -> Response {
    ([(header::CONTENT_TYPE, "application/json")], document()).into_response()
}

#[cfg(not(feature = "server"))]
fn description() -> Response {
    refuse(StatusCode::NOT_FOUND, "this build omits the description of the API; `proofmark explore` serves it")
}

/// Query parameters for the list of models.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[cfg_attr(feature = "server", into_params(parameter_in = Query))]
struct Selection {
    /// Lists only the model of this name, and no systems. An empty name stands for the model of `start`.
    only: Option<String>,
}

/// Lists the models and systems.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/models", params(Selection),
    responses((status = 200, body = ModelsView))))]
async fn models(
    State(site): State<Arc<ServerState>>,
    QueryParameters(selection): QueryParameters<Selection>,
) -> Response {
    let mut models = site.explorer.models();
    if let Some(name) = selection.only {
        let name = if name.is_empty() { models.start.model.clone() } else { name };
        models = models.only(&name);
    }
    Json(models).into_response()
}

/// Lists the models, each with its first story.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/start-page",
    responses((status = 200, body = StartPageView))))]
async fn start_page(State(site): State<Arc<ServerState>>) -> Response {
    respond(site, Queue::Look, |explorer, _| Ok(explorer.start_page())).await
}

/// Lists the stories of a model, and its constants for stepping.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/models/{model}/stories",
    responses((status = 200, body = StoriesView), (status = 400, body = RefusalView))))]
async fn stories(State(site): State<Arc<ServerState>>, Path(model): Path<String>) -> Response {
    respond(site, Queue::Look, move |explorer, _| explorer.stories(&model)).await
}

/// Returns a story as a path through its model. Unless it is a script, this takes a search.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/models/{model}/stories/{id}",
    responses((status = 200, body = StoryView), (status = 404, body = RefusalView))))]
async fn story(State(site): State<Arc<ServerState>>, Path((model, id)): Path<(String, String)>) -> Response {
    respond(site, Queue::Search, move |explorer, cancelled| explorer.story(&model, &id, &budget(None, cancelled))).await
}

/// Opens a model at a bound, perhaps with changed constants or a bug planted.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases", request_body = AskedCase,
    responses((status = 200, body = CaseView), (status = 400, body = RefusalView))))]
async fn open(State(site): State<Arc<ServerState>>, JsonBody(request): JsonBody<AskedCase>) -> Response {
    respond(site, Queue::Look, move |explorer, _| Ok(explorer.open(&request)?.view.clone())).await
}

/// Lists the messages that are in flight in the initial states.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/initial-messages",
    responses((status = 200, body = InitialMessagesView), (status = 404, body = RefusalView))))]
async fn initial_messages(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| Ok(open.initial_messages())).await
}

/// Returns a state that was visited.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/states/{state}",
    responses((status = 200, body = StateView), (status = 404, body = RefusalView))))]
async fn state(State(site): State<Arc<ServerState>>, Path((case, state)): Path<(String, String)>) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| open.state(&state)).await
}

/// Lists the actions that are enabled in other states but not in this one, each with the guard that is false.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/states/{state}/disabled",
    responses((status = 200, body = DisabledView), (status = 404, body = RefusalView))))]
async fn disabled(State(site): State<Arc<ServerState>>, Path((case, state)): Path<(String, String)>) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| open.disabled(&state)).await
}

/// Follows a path by its actions, as far as the model allows it.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/path", request_body = AskedPath,
    responses((status = 200, body = PathView), (status = 400, body = RefusalView))))]
async fn path(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    JsonBody(request): JsonBody<AskedPath>,
) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| open.path(&request)).await
}

/// Returns the drawing of a path by Stateright's `Model::as_svg`.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/drawing", request_body = AskedPath,
    responses((status = 200, body = DrawingView), (status = 400, body = RefusalView))))]
async fn drawing(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    JsonBody(request): JsonBody<AskedPath>,
) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| Ok(DrawingView { svg: open.drawing(&request)? })).await
}

/// Lists the changes of a single constant that enable further actions at the end of a path.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/ruled-out", request_body = AskedPath,
    responses((status = 200, body = RuledOutView), (status = 400, body = RefusalView))))]
async fn ruled_out(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    JsonBody(request): JsonBody<AskedPath>,
) -> Response {
    respond_for_case(site, Queue::Search, case, move |explorer, open, cancelled| {
        explorer.ruled_out(&open, &request, &budget(None, cancelled))
    })
    .await
}

/// Query parameters for a walk.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[cfg_attr(feature = "server", into_params(parameter_in = Query))]
struct Choice {
    /// Whether to skip steps that change nothing, and to prefer progress. By default, all steps are equally likely.
    #[serde(default)]
    progress: bool,
}

/// Takes a random walk.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/walk",
    params(Choice), request_body = AskedWalk,
    responses((status = 200, body = PathView), (status = 400, body = RefusalView))))]
async fn wander(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(choice): QueryParameters<Choice>,
    JsonBody(request): JsonBody<AskedWalk>,
) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| {
        if choice.progress { open.progressing_walk(&request) } else { open.random_walk(&request) }
    })
    .await
}

/// Finds a shortest path to a goal. If that is beyond the limits, the answer may have `path_from_walks` instead.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/find",
    params(SearchOptions), request_body = AskedFind,
    responses((status = 200, body = FoundView), (status = 400, body = RefusalView))))]
async fn find(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(options): QueryParameters<SearchOptions>,
    JsonBody(request): JsonBody<AskedFind>,
) -> Response {
    let states = request.states;
    respond_for_case(site, Queue::Search, case, move |_, open, cancelled| {
        open.search(&request, options, &budget(states, cancelled))
    })
    .await
}

/// Query parameters for a neighbourhood.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[serde(deny_unknown_fields)]
struct Near {
    /// The state.
    around: String,
    /// Maximum distance in steps (default: 2).
    #[serde(default = "two")]
    layers: u8,
    /// Maximum number of states (default: 200).
    #[serde(default = "two_hundred")]
    nodes: usize,
}

const fn two() -> u8 {
    2
}

const fn two_hundred() -> usize {
    200
}

/// Returns the states near a state.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/neighbourhood", params(Near),
    responses((status = 200, body = NeighbourhoodView), (status = 404, body = RefusalView))))]
async fn neighbourhood(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(near): QueryParameters<Near>,
) -> Response {
    respond_for_case(site, Queue::Look, case, move |_, open, _| {
        open.neighbourhood(&near.around, near.layers, near.nodes)
    })
    .await
}

/// Query parameters for clusters.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[serde(deny_unknown_fields)]
struct Whole {
    /// `depth`, or an expression in CEL after `field:` or `predicate:`.
    #[serde(default = "depth")]
    by: String,
    /// Maximum number of states to visit.
    states: Option<usize>,
}

fn depth() -> String {
    "depth".to_owned()
}

/// Returns the whole graph, with similar states merged.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/clusters", params(Whole),
    responses((status = 200, body = ClustersView), (status = 400, body = RefusalView))))]
async fn clusters(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(whole): QueryParameters<Whole>,
) -> Response {
    respond_for_case(site, Queue::Search, case, move |_, open, cancelled| {
        open.clusters(&whole.by, &budget(whole.states, cancelled))
    })
    .await
}

/// Query parameters for points.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[serde(deny_unknown_fields)]
struct Many {
    /// Maximum number of states (default and limit: 100,000).
    states: Option<usize>,
}

/// Returns states as points, laid out by depth.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/points", params(Many),
    responses((status = 200, body = PointsView), (status = 404, body = RefusalView))))]
async fn points(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(many): QueryParameters<Many>,
) -> Response {
    let states = many.states.unwrap_or(MAX_POINTS).min(MAX_POINTS);
    respond_for_case(site, Queue::Search, case, move |_, open, cancelled| {
        Ok(open.points(&budget(Some(states), cancelled)))
    })
    .await
}

/// Returns the progress of a case's check.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/check",
    responses((status = 200, body = CheckView), (status = 404, body = RefusalView))))]
async fn check(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Response {
    control_check(&site, &case, |_| {})
}

/// Starts the check of a case.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/check", request_body = AskedCheck,
    responses((status = 200, body = CheckView), (status = 409, body = RefusalView))))]
async fn begin_check(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    JsonBody(request): JsonBody<AskedCheck>,
) -> Result<Response, RequestError> {
    let open = site.explorer.case(&case)?;
    if !open.live.begin(&open.case) {
        return Ok(refuse(StatusCode::CONFLICT, "a check of this case is running; stop it first"));
    }
    let AskedCheck { max_states, max_depth, seconds } = request;
    let timeout = seconds.map(Duration::from_secs);
    let options = Options { max_depth, max_states, timeout, ..state::options() };
    let checked = Arc::clone(&site);
    let checking = Arc::clone(&open);
    tokio::task::spawn_blocking(move || checked.explorer.check(&checking, &options));
    Ok(Json(open.live.status()).into_response())
}

/// Pauses a check.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/check/pause",
    responses((status = 200, body = CheckView), (status = 404, body = RefusalView))))]
async fn pause(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Response {
    control_check(&site, &case, |open| open.live.pause(true))
}

/// Resumes a check.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/check/resume",
    responses((status = 200, body = CheckView), (status = 404, body = RefusalView))))]
async fn resume(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Response {
    control_check(&site, &case, |open| open.live.pause(false))
}

/// Stops a check. Its verdict covers the states that it has explored.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/check/stop",
    responses((status = 200, body = CheckView), (status = 404, body = RefusalView))))]
async fn stop(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Response {
    control_check(&site, &case, |open| open.live.stop())
}

/// Streams the progress of a check: server-sent events named `status`, each with a `CheckView`.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/cases/{case}/check/events",
    responses((status = 200, content_type = "text/event-stream", body = CheckView),
        (status = 404, body = RefusalView))))]
async fn events(State(site): State<Arc<ServerState>>, Path(case): Path<String>) -> Result<Response, RequestError> {
    let open = site.explorer.case(&case)?;
    let shared = (open.live.subscribe(), true);
    // The case stays open as long as somebody listens.
    let stream = futures_util::stream::unfold((shared, open), async |((mut shared, first), open)| {
        if !first {
            shared.changed().await.ok()?;
        }
        let event = Event::default().event("status").json_data(&*shared.borrow_and_update()).unwrap_or_default();
        Some((Ok::<_, Infallible>(event), ((shared, false), open)))
    });
    Ok(Sse::new(stream).keep_alive(KeepAlive::default()).into_response())
}

/// Lists the stored counterexamples.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/counterexamples",
    responses((status = 200, body = KeptView))))]
async fn counterexamples(State(site): State<Arc<ServerState>>) -> Response {
    respond(site, Queue::Look, |explorer, _| Ok(explorer.stored_counterexamples())).await
}

/// Returns a stored counterexample as a path through its model.
#[cfg_attr(feature = "server", utoipa::path(get, path = "/api/v1/counterexamples/{id}",
    responses((status = 200, body = CounterexampleView), (status = 404, body = RefusalView))))]
async fn counterexample(State(site): State<Arc<ServerState>>, Path(id): Path<String>) -> Response {
    respond(site, Queue::Look, move |explorer, _| explorer.counterexample(&id)).await
}

/// Returns the file of a stored counterexample or of a simulated run that fails, which `replay` and `pin` read.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/files", params(Format), request_body = AskedRun,
    responses((status = 200, body = FailureFile), (status = 400, body = RefusalView))))]
async fn failure_file(
    State(site): State<Arc<ServerState>>,
    QueryParameters(Format { format }): QueryParameters<Format>,
    JsonBody(request): JsonBody<AskedRun>,
) -> Response {
    respond(site, Queue::Search, move |explorer, cancelled| explorer.failure_file(&request, &format, &cancelled)).await
}

/// Reads a counterexample or a script from the text of a file, which is the request's body.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/counterexamples",
    request_body(content = String, content_type = "application/json"),
    responses((status = 200, body = CounterexampleView), (status = 400, body = RefusalView))))]
async fn read_counterexample(State(site): State<Arc<ServerState>>, request: Request) -> Response {
    let body = match read_body(request).await {
        Ok(body) => body,
        Err(refusal) => return refusal,
    };
    let text = match input::decode(body.into()) {
        Ok(text) => text,
        Err(why) => return refuse(StatusCode::BAD_REQUEST, format!("cannot read the file: {why}")),
    };
    respond(site, Queue::Look, move |explorer, _| explorer.read_counterexample("the file", &text)).await
}

/// Compares a mutant with the model: returns the first state in which they differ.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/compare", request_body = AskedCompare,
    responses((status = 200, body = ComparedView), (status = 400, body = RefusalView))))]
async fn compare(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    JsonBody(request): JsonBody<AskedCompare>,
) -> Response {
    respond_for_case(site, Queue::Search, case, move |explorer, open, cancelled| {
        explorer.compare(&open, &request, &budget(request.states, cancelled))
    })
    .await
}

/// Runs the code and compares each event with its model.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/runs", request_body = AskedRun,
    responses((status = 200, body = RunView), (status = 400, body = RefusalView))))]
async fn run(State(site): State<Arc<ServerState>>, JsonBody(request): JsonBody<AskedRun>) -> Response {
    // A case may take minutes, and keeps nobody who searches waiting.
    let turn = if matches!(request, AskedRun::Case { .. }) { Queue::Case } else { Queue::Search };
    respond(site, turn, move |explorer, cancelled| explorer.run(&request, &cancelled)).await
}

/// Query parameters for an export.
#[derive(Deserialize)]
#[cfg_attr(feature = "server", derive(utoipa::IntoParams))]
#[serde(deny_unknown_fields)]
struct Format {
    /// `itf` or `json`, which `replay` reads; or, for a path, `html`, a page that needs no server.
    format: String,
}

/// Returns a path as the text of a file.
#[cfg_attr(feature = "server", utoipa::path(post, path = "/api/v1/cases/{case}/export",
    params(Format), request_body = AskedExport,
    responses((status = 200, body = String, content_type = "text/plain"), (status = 400, body = RefusalView))))]
async fn export(
    State(site): State<Arc<ServerState>>,
    Path(case): Path<String>,
    QueryParameters(Format { format }): QueryParameters<Format>,
    JsonBody(request): JsonBody<AskedExport>,
) -> Response {
    let exported = run_blocking(site, Queue::Search, move |explorer, _| {
        explorer.export(&*explorer.case(&case)?, &request, &format)
    })
    .await;
    exported.map_or_else(IntoResponse::into_response, |text| {
        // Whatever it is, it is a file to be kept: no browser is to open it here.
        ([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], text).into_response()
    })
}

/// Applies a command to a case's check, and responds with its status.
fn control_check(site: &ServerState, case: &str, command: impl FnOnce(&LoadedModel)) -> Response {
    site.explorer.case(case).inspect(|open| command(open)).map(|open| Json(open.live.status())).into_response()
}

/// Maximum number of points in a response.
const MAX_POINTS: usize = 100_000;
