/** The server over HTTP. Each request carries the token. */

import type { CheckStatus, Path, Refusal } from "./api";
import { readJson, writeJson } from "./json";
import type { Server } from "./server";
import { currentToken } from "./token";

const base = "api/v1";

/** The server answered, and said no. */
class Refused extends Error {
  constructor(
    words: string,
    readonly status: number,
  ) {
    super(words);
  }
}

export function httpServer(): Server {
  const ask = async <T>(path: string, options: { body?: unknown; signal?: AbortSignal } = {}): Promise<T> =>
    readJson<T>(await (await respond(path, options)).text());
  const of = (model: string) => `cases/${encodeURIComponent(model)}`;

  /** A server that was started again, or that put the case away, has forgotten it: it is told of it once, and asked again. */
  const remind = async <T>(model: string, request: () => Promise<T>): Promise<T> => {
    try {
      return await request();
    } catch (error) {
      const forgotten = error instanceof Refused && error.status === 404;
      if (!forgotten || !(await server.meetAgain?.(model))) throw error;
      return request();
    }
  };
  const within = <T>(model: string, path: string, options: { body?: unknown; signal?: AbortSignal } = {}): Promise<T> =>
    remind(model, () => ask<T>(`${of(model)}/${path}`, options));

  const server: Server = {
    recorded: false,
    meetAgain: null,
    shows: () => true,

    models: (only) => ask(only === undefined ? "models" : `models?${new URLSearchParams({ only })}`),
    startPage: () => ask("start-page"),
    stories: (model) => ask(`models/${encodeURIComponent(model)}/stories`),
    story: (model, id, signal) =>
      ask(`models/${encodeURIComponent(model)}/stories/${encodeURIComponent(id)}`, { signal }),
    open: (asked) => ask("cases", { body: asked }),
    initialMessages: (model) => within(model, "initial-messages"),
    state: (model, id) => within(model, `states/${id}`),
    disabled: (model, id) => within(model, `states/${id}/disabled`),
    ruledOut: (model, asked, signal) => within(model, "ruled-out", { body: asked, signal }),
    drawing: (model, asked, signal) => within(model, "drawing", { body: asked, signal }),
    // By this the server is told again, so that it is not repeated itself.
    path: (model, asked) => ask(`${of(model)}/path`, { body: asked }),
    sample: async (model, from) => {
      const walks = [1, 2, 3].map((seed) => ask<Path>(`${of(model)}/walk`, { body: { from, steps: 50, seed } }));
      return (await Promise.allSettled(walks)).flatMap((walk) => (walk.status === "fulfilled" ? walk.value.steps : []));
    },
    walk: (model, asked) => within(model, "walk?progress=true", { body: asked }),
    find: (model, asked, { quick = false, resume = false } = {}, signal) =>
      within(model, `find?quick=${quick}&resume=${resume}&any_path=true`, { body: asked, signal }),

    neighbourhood: (model, around, layers, nodes) =>
      within(model, `neighbourhood?${new URLSearchParams({ around, layers: `${layers}`, nodes: `${nodes}` })}`),
    clusters: (model, by, states, signal) =>
      within(model, `clusters?${new URLSearchParams({ by, states: `${states}` })}`, { signal }),
    points: (model, states, signal) =>
      within(model, `points?${new URLSearchParams({ states: `${states}` })}`, { signal }),

    check: (model) => within(model, "check"),
    startCheck: (model, limits) => within(model, "check", { body: limits }),
    steerCheck: (model, how) => within(model, `check/${how}`, { body: {} }),
    async watchCheck(model, told, signal) {
      const response = await remind(model, () => respond(`${of(model)}/check/events`, { signal }));
      for await (const event of eventsOf(response)) {
        if (event.name === "status") told(JSON.parse(event.data) as CheckStatus);
      }
    },

    kept: () => ask("counterexamples"),
    counterexample: (id) => ask(`counterexamples/${encodeURIComponent(id)}`),
    file: (asked, format) => ask(`files?format=${format}`, { body: asked }),
    recordedFile: () => null,
    readCounterexample: async (file) => readJson(await (await respond("counterexamples", { file })).text()),
    compare: (model, asked) => within(model, "compare", { body: asked }),
    run: (asked, signal) => ask("runs", { body: asked, signal }),
    export: async (model, format, asked) =>
      (await remind(model, () => respond(`${of(model)}/export?format=${format}`, { body: asked }))).text(),
  };
  return server;
}

/** The text of a body goes as it is; any other body as JSON. */
async function respond(
  path: string,
  { body, file, signal }: { body?: unknown; file?: Blob; signal?: AbortSignal },
): Promise<Response> {
  const headers: Record<string, string> = {};
  const token = currentToken();
  if (token !== null) headers["authorization"] = `Bearer ${token}`;
  if (body !== undefined) headers["content-type"] = "application/json";
  if (file !== undefined) headers["content-type"] = "application/octet-stream";
  const sent = body !== undefined ? writeJson(body) : file;
  let response: Response;
  try {
    response = await fetch(`${base}/${path}`, {
      method: sent === undefined ? "GET" : "POST",
      headers,
      body: sent ?? null,
      signal: signal ?? null,
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Error("the server does not answer; if it was stopped, start it again");
  }
  if (!response.ok) throw new Refused(await refusalOf(response), response.status);
  return response;
}

async function refusalOf(response: Response): Promise<string> {
  const text = await response.text();
  try {
    const { error } = JSON.parse(text) as Refusal;
    if (typeof error === "string") return error;
  } catch {
    // Whoever refused is not the server of this page, so its words are all there is.
  }
  return text.trim() || `the server answers ${response.status}`;
}

/** The server-sent events of a response. `EventSource` would do, but it cannot send a token. */
async function* eventsOf(response: Response): AsyncGenerator<{ name: string; data: string }> {
  if (response.body === null) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let name = "message";
  let data: string[] = [];
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const lines = (rest + value).split(/\r\n|\n|\r(?!$)/);
    rest = lines.pop() ?? "";
    for (const line of lines) {
      if (line === "") {
        if (data.length > 0) yield { name, data: data.join("\n") };
        name = "message";
        data = [];
      } else if (line.startsWith("event:")) {
        name = line.slice("event:".length).trim();
      } else if (line.startsWith("data:")) {
        data.push(line.slice("data:".length).replace(/^ /, ""));
      }
    }
  }
}
