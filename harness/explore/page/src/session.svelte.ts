/** The one store of the page: the open model, the tree of what was visited, and where in it the reader stands. */

import { createContext } from "svelte";
import type {
  Asked,
  AskedFind,
  AskedPath,
  Case,
  Found,
  InitialMessages,
  Message,
  Path,
  SearchOptions,
  State,
  StateId,
  Step,
  Stories,
  Story,
  StoryPath,
  Truth,
} from "./api";
import { settings } from "./constants";
import { brokenInvariant, type Failure } from "./failure";
import { decode, encode, linkedTree, type Link } from "./link";
import { messageKey } from "./picture/compare";
import { linkedProperty } from "./renamed";
import { resolve } from "./resolve";
import { wordsOf, type Server } from "./server";
import { StorySearch } from "./stories/search.svelte";
import {
  askedPath,
  asPath,
  pathTo,
  trailThrough,
  treeOf,
  withPath,
  withRoot,
  withVisit,
  type Node,
  type Tree,
} from "./tree";

export const tabs = ["diagram", "steps", "graph", "branches", "code"] as const;
export type Tab = (typeof tabs)[number];

export interface Notice {
  kind: "bad" | "open" | "good";
  text: string;
}

/** A counterexample or a story that is open, along the nodes that it visits. */
export interface OpenCounterexample extends Omit<StoryPath, "case" | "path"> {
  story?: Story;
  id: string | null;
  nodes: readonly number[];
}

/** States kept in memory: more than a trail usually has, and not all of a long walk through large states. */
const KEPT_STATES = 256;
/** The number of times that a random walk is begun anew because it would deliver a withheld message. */
const WALK_ATTEMPTS = 50;

export const [useSession, provideSession] = createContext<Session>();

export class Session {
  /** What was asked for, as a link names it. */
  asked = $state.raw<Asked>({ model: "" });
  model = $state.raw<Case | null>(null);
  /** The stories of the open model, and its constants for stepping. */
  stories = $state.raw<Stories>({ stepping: {}, stories: [] });
  readonly search: StorySearch;
  tree = $state.raw<Tree>([]);
  cursor = $state(0);
  here = $state.raw<State | null>(null);
  /** The state before this one on the trail. */
  before = $state.raw<State | null>(null);
  /** The first state of the model that was opened; null while it is being opened. */
  start = $state.raw<State | null>(null);
  /** Some steps of the model, from which the picture learns which process changes which variable. */
  sample = $state.raw<readonly Step[]>([]);
  pin = $state<number | null>(null);
  pinned = $state.raw<State | null>(null);
  bookmarks = $state.raw<readonly { name: string; node: number }[]>([]);
  counterexample = $state.raw<OpenCounterexample | null>(null);
  /** The claim whose truth is shown at each step. */
  watched = $state<string | null>(null);
  truths = $state.raw<ReadonlyMap<StateId, readonly Truth[]>>(new Map());
  /** The messages whose delivery is left out of the list of actions and of random walks. */
  withheld = $state.raw<readonly Message[]>([]);
  tab = $state<Tab>("diagram");
  notice = $state.raw<Notice | null>(null);
  /** What a screen reader says after a step. */
  said = $state("");
  /** Whether the cursor moves along the trail by itself. */
  playing = $state(false);
  /** Whether an answer is awaited. */
  busy = $state(false);
  /** How often something else was opened, which the browser's way back leads away from. */
  opened = $state(0);

  #initialMessages = $state.raw<InitialMessages["messages"]>({});

  /** From the start to where the reader stands, and on along what was visited last. */
  trail: readonly Node[] = $derived(trailThrough(this.tree, this.cursor));
  at: number = $derived(this.trail.findIndex((n) => n.key === this.cursor));
  steps: readonly Step[] = $derived(asPath(this.trail).steps);
  /** The trail up to the current state. */
  path: AskedPath = $derived(askedPath(this.trail.slice(0, this.at + 1)));
  /** The messages in flight at the start of the trail. */
  initialMessages: readonly Message[] | undefined = $derived(this.#initialMessages[this.trail[0]?.state ?? ""]);
  /** The index on the trail to which a lasso returns, while the trail is the lasso's. */
  loop: number | null = $derived.by(() => {
    const { counterexample, trail } = this;
    if (!counterexample || counterexample.loop === null) return null;
    const same = counterexample.nodes.every((key, i) => trail[i]?.key === key);
    return same && trail.length === counterexample.nodes.length ? counterexample.loop : null;
  });

  /** The step that breaks the property of the open counterexample, while the trail leads through it. */
  #counterexampleFailure: Failure | null = $derived.by(() => {
    const { counterexample, trail, tree, truths } = this;
    if (counterexample?.verdict !== "reproduced") return null;
    const { nodes, property, kind, loop } = counterexample;

    // A script may go on after the violation.
    const first = nodes.findIndex((key) => {
      const node = tree[key];
      if (node?.step?.violates.some(({ claim }) => claim === property)) return true;
      return kind === "always" && truths.get(node?.state ?? "")?.some((t) => t.claim === property && !t.holds);
    });
    const at = first < 0 ? nodes.length - 1 : first;
    return trail[at]?.key === nodes[at] ? { at, property, loop } : null;
  });

  /** The step to mark: that of the counterexample, or else one that breaks an invariant. */
  failure: Failure | null = $derived.by(() => {
    const { model, trail, truths } = this;
    return (
      this.#counterexampleFailure ??
      brokenInvariant(
        model?.claims ?? [],
        trail.map(({ state }) => truths.get(state)),
      )
    );
  });

  /** The text of the open story for the current step, and the step at which it appears. Null on another branch. */
  caption: { text: string; since: number } | null = $derived.by(() => {
    const { story, captions = {}, nodes } = this.counterexample ?? {};
    if (!story || nodes?.[this.at] !== this.cursor) return null;
    const since = Math.max(
      0,
      ...Object.keys(captions)
        .map(Number)
        .filter((at) => at <= this.at),
    );
    return { text: captions[since] ?? story.about, since };
  });

  /** What is written beside the states of the trail: their bookmarks, and which one is pinned. */
  marks: { [at: number]: string } = $derived.by(() => {
    const marks: { [at: number]: string } = {};
    for (const [at, { key }] of this.trail.entries()) {
      const words = this.bookmarks.filter((b) => b.node === key).map((b) => b.name);
      if (this.pin === key) words.push("pinned");
      if (words.length > 0) marks[at] = words.join(", ");
    }
    return marks;
  });

  /** Where the cursor was, and which of these it is at. */
  #moves = $state.raw<readonly number[]>([0]);
  #move = $state(0);
  canUndo: boolean = $derived(this.#move > 0);
  canRedo: boolean = $derived(this.#move < this.#moves.length - 1);

  #states = new Map<StateId, State>();
  #turn = 0;
  #queue: Promise<unknown> = Promise.resolve();

  #meeting: Promise<boolean> | null = null;

  constructor(readonly server: Server) {
    this.search = new StorySearch(server);
    server.meetAgain = (model) =>
      // Many requests may be refused at once, and one reminder is enough for them all.
      (this.#meeting ??= this.#meetAgain(model).finally(() => (this.#meeting = null)));
  }

  /** Moves that start from where the last one ended: keys may be pressed faster than states arrive. */
  next<T>(move: () => Promise<T> | T): Promise<T> {
    const moved = this.#queue.then(move);
    this.#queue = moved.catch(() => undefined);
    return moved;
  }

  /** Opens a model at its first initial state. */
  async open(asked: Asked): Promise<boolean> {
    return this.#guarded(async () => {
      const model = await this.server.open(asked);
      const first = model.initial[0];
      if (first === undefined) throw new Error(`${model.model} has no initial state at ${model.bound}`);
      this.notice = null;
      this.opened += 1;
      await this.#begin(model, asked, treeOf(first), 0);
    });
  }

  /** Opens the model with another value of a constant, and takes the same actions up to the current step. */
  async setConstant(name: string, value: string): Promise<boolean> {
    const { model: old, path: taken } = this;
    if (!old) return false;
    // The link to a stored counterexample leaves out the constants.
    const set = this.counterexample?.id ? settings(old) : this.asked.set;
    const asked = { ...this.asked, set: { ...set, [name]: value } };

    return this.#guarded(async () => {
      const model = await this.server.open(asked);
      // Fingerprints tell equal actions apart, but they may depend on the constant.
      let path = await this.server.path(model.case, taken);
      if (path.changed)
        path = await this.server.path(model.case, { steps: taken.steps.map(({ action }) => ({ action })) });

      await this.#beginAlong(model, asked, path, "end");
      this.say(`${name} is now ${value}`);
    });
  }

  /** Opens a story at its start. Returns false if it fails or is cancelled. */
  async openStory(model: string, id: string): Promise<boolean> {
    let opened = false;
    await this.#guarded(async () => {
      const found = await this.search.find(model, id);
      if (found) opened = await this.openCounterexample(async () => found, null, "start");
    });
    if (opened) this.tab = "diagram";
    return opened;
  }

  /** Opens what a link names, as far as the model still goes along. */
  async follow(link: Link): Promise<boolean> {
    return this.#guarded(async () => {
      const model = await this.server.open(link.asked);
      const found = await resolve(this.server, model, link);
      this.notice = found.changed ? { kind: "open", text: found.changed } : null;
      await this.#begin(model, link.asked, withVisit(found.tree, found.end), found.cursor);
      this.bookmarks = found.bookmarks;
      this.watched = linkedProperty(model.claims, link.watched)?.name ?? null;
      this.tab = tabs.find((t) => t === link.tab) ?? this.tab;
      if (found.pin !== null) await this.setPin(found.pin);
      if (found.changed) return;

      const { counterexample: id, story } = link;
      if (id) this.#recall(await this.server.counterexample(id), id);
      // The steps are in the link, so they stay open even if the story is gone.
      else if (story) await this.#guarded(async () => this.#recall(await this.search.recall(model.model, story), null));
    });
  }

  /** Opens what the address names, if anything; a broken link is refused in words. */
  async followHash(hash: string): Promise<boolean> {
    try {
      const link = await decode(hash);
      if (link === null) return false;
      const { counterexample: id, story } = link;
      if (story !== null && link.tree.length === 0) {
        // The model is shown during the search, and stays if that is cancelled.
        const followed = await this.follow({ ...link, story: null });
        if (followed) await this.openStory(link.asked.model, story);
        return followed;
      }
      if (id === null || link.tree.length > 0) return await this.follow(link);
      const opened = await this.openCounterexample(() => this.server.counterexample(id), id);
      if (opened) this.tab = tabs.find((t) => t === link.tab) ?? this.tab;
      return opened;
    } catch (error) {
      this.notice = { kind: "bad", text: wordsOf(error) };
      return false;
    }
  }

  /** Opens a counterexample, by default at its end, where it fails. */
  async openCounterexample(
    ask: () => Promise<StoryPath>,
    id: string | null,
    at: "start" | "end" = "end",
  ): Promise<boolean> {
    return this.#guarded(async () => {
      const { case: model, path, ...rest } = await ask();
      const asked = { model: model.model, bound: model.bound, set: settings(model), mutant: model.mutant };
      const nodes = await this.#beginAlong(model, id === null ? asked : { ...asked, set: {} }, path, at);
      this.#setCounterexample({ ...rest, id, nodes }, path);
      if (rest.kind === "driver" && id !== null) this.tab = "code";
      this.watched = model.claims.some((c) => c.name === rest.property) ? rest.property : null;
    });
  }

  /** Takes a step from where the reader stands. */
  take(step: Step): Promise<boolean> {
    if (step.to === null || !this.server.shows(step.to)) return Promise.resolve(false);
    return this.append({ states: [], steps: [step], changed: null });
  }

  /** Goes along a path that begins where the reader stands. */
  append(path: Path, from = this.cursor): Promise<boolean> {
    const [tree, along] = withPath(this.tree, from, path.steps);
    this.tree = tree;
    return this.go(along.at(-1) ?? from);
  }

  /** Goes to a node of the tree. */
  async go(key: number): Promise<boolean> {
    if (key === this.cursor) return true;
    const moved = await this.#show(key);
    if (moved) {
      this.#moves = [...this.#moves.slice(0, this.#move + 1), key];
      this.#move = this.#moves.length - 1;
    }
    return moved;
  }

  /** Goes so many steps along the trail. */
  along(by: number): Promise<boolean> {
    if (by < 0) this.playing = false;
    return this.next(() => {
      const to = this.trail[Math.max(0, Math.min(this.trail.length - 1, this.at + by))];
      return to ? this.go(to.key) : false;
    });
  }

  /** Starts or stops playing the trail. At its end, playing begins again from the start. */
  async playOrPause(): Promise<void> {
    if (!this.playing && this.at === this.steps.length) await this.along(-Infinity);
    this.playing = !this.playing;
  }

  /** Back to where the cursor was before, or forth again. */
  undo(by: 1 | -1 = 1): Promise<void> {
    return this.next(async () => {
      const to = this.#moves[this.#move - by];
      if (to !== undefined && (await this.#show(to))) this.#move -= by;
    });
  }

  async walk(steps: number): Promise<boolean> {
    const { model, here } = this;
    if (!model || !here) return false;
    return this.#guarded(async () => {
      const taken: Step[] = [];
      for (let attempt = 0; attempt < WALK_ATTEMPTS; attempt += 1) {
        const seed = Math.floor(Math.random() * 2 ** 31);
        const from = taken.at(-1)?.to ?? here.id;
        const path = await this.server.walk(model.case, { from, steps: steps - taken.length, seed });
        const delivery = path.steps.findIndex((step) => this.isWithheld(step));
        taken.push(...(delivery < 0 ? path.steps : path.steps.slice(0, delivery)));
        if (delivery < 0) break;
      }

      const except = this.withheld.length > 0 ? ", except by a withheld message" : "";
      if (taken.length === 0) this.notice = { kind: "open", text: `no enabled action changes the state${except}` };
      else await this.append({ states: [], steps: taken, changed: null });
    });
  }

  /** Withholds a message, or releases it. */
  withhold(message: Message, isWithheld: boolean): void {
    const others = this.withheld.filter((one) => messageKey(one) !== messageKey(message));
    this.withheld = isWithheld ? [...others, message] : others;
  }

  /** Whether a step receives a withheld message. */
  isWithheld({ scene }: Step): boolean {
    return this.withheld.some((one) => scene.received.some((message) => messageKey(message) === messageKey(one)));
  }

  /** Finds a path and goes along it. */
  async find(asked: Omit<AskedFind, "from">, options: SearchOptions, signal?: AbortSignal): Promise<Found> {
    const { model, here, cursor } = this;
    if (!model || !here) throw new Error("no model is open");
    const found = await this.server.find(model.case, { from: here.id, ...asked }, options, signal);
    if (found.path) await this.append(found.path, cursor);
    return found;
  }

  /** Goes to a state by its name: to where it was visited, by a step, or by a shortest path from here or from the start. */
  async goToState(id: StateId): Promise<boolean> {
    const { model, here, trail, tree } = this;
    if (!model || !here || id === here.id) return true;
    const step = here.steps.find((s) => s.to === id);
    const known = trail.find((n) => n.state === id) ?? (step ? undefined : tree.find((n) => n.state === id));
    if (known) return this.go(known.key);
    if (step) return this.take(step);
    return this.#guarded(async () => {
      for (const from of [here.id, ...model.initial]) {
        const { path } = await this.server.find(model.case, { from, goal: { kind: "state", id } });
        const [grown, root] = from === here.id ? [this.tree, this.cursor] : withRoot(this.tree, from);
        if (!path) continue;
        this.tree = grown;
        await this.append(path, root);
        return;
      }
      throw new Error("no path to this state was found");
    });
  }

  /** Begins again from another initial state. */
  begin(id: StateId): Promise<boolean> {
    const [tree, root] = withRoot(this.tree, id);
    this.tree = tree;
    return this.go(root);
  }

  async setPin(node: number | null): Promise<void> {
    const id = node === null ? undefined : this.tree[node]?.state;
    this.pinned = id === undefined ? null : await this.load(id);
    this.pin = id === undefined ? null : node;
  }

  setBookmark(node: number, name: string | null): void {
    const others = this.bookmarks.filter((b) => b.node !== node);
    this.bookmarks = name === null ? others : [...others, { name, node }];
  }

  /** Fetches the truths of states, a few at a time. */
  async needTruths(ids: readonly StateId[]): Promise<void> {
    const missing = [...new Set(ids)].filter((id) => !this.truths.has(id) && this.server.shows(id));
    for (let at = 0; at < missing.length; at += 8) {
      await Promise.all(missing.slice(at, at + 8).map((id) => this.load(id)));
    }
  }

  async load(id: StateId): Promise<State> {
    const known = this.#states.get(id);
    if (known) {
      this.#states.delete(id);
      this.#states.set(id, known);
      return known;
    }
    const { model } = this;
    if (!model) throw new Error("no model is open");
    const state = await this.server.state(model.case, id);
    if (this.model !== model) return state;
    this.#states.set(id, state);
    for (const oldest of this.#states.keys()) {
      if (this.#states.size <= KEPT_STATES) break;
      this.#states.delete(oldest);
    }
    this.truths = new Map(this.truths).set(id, state.truths);
    return state;
  }

  /** The link to what is shown now. */
  async link(): Promise<string> {
    const plain = this.tree.length === 1 && this.tree[0]?.state === this.model?.initial[0];
    return encode({
      asked: this.asked,
      tree: plain && this.bookmarks.length === 0 && this.pin === null ? [] : linkedTree(this.tree),
      cursor: this.cursor,
      end: this.trail.at(-1)?.key ?? this.cursor,
      pin: this.pin,
      bookmarks: [...this.bookmarks],
      tab: this.tab === "diagram" ? null : this.tab,
      watched: this.watched,
      counterexample: this.counterexample?.id ?? null,
      story: this.counterexample?.story?.id ?? null,
    });
  }

  say(words: string): void {
    this.said = words;
  }

  /** Opens a case with a path, and returns the nodes along it. */
  async #beginAlong(model: Case, asked: Asked, path: Path, at: "start" | "end"): Promise<number[]> {
    const first = path.states[0] ?? model.initial[0];
    if (first === undefined) throw new Error(`${model.model} has no initial state at ${model.bound}`);
    const [tree, nodes] = withPath(treeOf(first), 0, path.steps);

    this.notice = path.changed
      ? { kind: "open", text: `model changed at step ${path.changed.at}: ${path.changed.why}` }
      : null;
    this.opened += 1;
    await this.#begin(model, asked, tree, at === "start" ? 0 : (nodes.at(-1) ?? 0));
    return nodes;
  }

  #setCounterexample(shown: OpenCounterexample, { states }: Path): void {
    this.counterexample = shown;
    // These tell where a script first fails. Without them, its last step is marked.
    if (shown.kind === "always" && shown.id === null) this.needTruths(states).catch(() => undefined);
  }

  async #begin(model: Case, asked: Asked, tree: Tree, cursor: number): Promise<void> {
    this.search.cancel();
    const first = tree[0]?.state ?? "";
    const [start, { messages }, stories] = await Promise.all([
      this.server.state(model.case, first),
      this.server.initialMessages(model.case),
      model.model === this.model?.model ? this.stories : this.server.stories(model.model),
    ]);
    this.stories = stories;
    this.#initialMessages = messages;
    this.#states.clear();
    this.truths = new Map();
    this.playing = false;
    this.start = null;
    this.sample = [];
    this.model = model;
    this.asked = { ...asked, model: model.model, bound: model.bound, mutant: model.mutant };
    this.counterexample = null;
    this.watched = null;
    this.withheld = [];
    this.pin = null;
    this.pinned = null;
    this.bookmarks = [];
    this.tree = tree;
    this.#moves = [cursor];
    this.#move = 0;
    await this.#show(cursor);
    if (this.model !== model) return;
    this.start = start;
    if (model.processes.length === 0 || start.picture) return;

    void this.server.sample(model.case, first).then((steps) => {
      if (this.model === model) this.sample = steps;
    });
  }

  /** Opens the case again where the server has forgotten it, and goes all the ways of the tree, so that their states are met. */
  async #meetAgain(name: string): Promise<boolean> {
    const { model, asked, tree, trail, server } = this;
    if (model?.case !== name) return false;
    const again = await server.open(asked);
    if (again.case !== name && (await server.open({ ...asked, set: settings(model) })).case !== name) return false;
    const leaves = tree
      .filter((n) => n.children.length === 0 && n.key !== trail.at(-1)?.key)
      .map((n) => pathTo(tree, n.key));
    for (const nodes of [trail, ...leaves]) await server.path(name, askedPath(nodes));
    return true;
  }

  /** Shows the counterexample or story that a link names, if the link's tree still has its path. */
  #recall(found: StoryPath | null, id: string | null): void {
    if (found === null) return;
    const { case: model, path, ...rest } = found;
    if (model.case !== this.model?.case) return;
    const [tree, nodes] = withPath(this.tree, 0, path.steps);
    if (tree.length === this.tree.length) this.#setCounterexample({ ...rest, id, nodes }, path);
  }

  /** The cursor moves when the state is there, so that what is shown is always of one state. */
  async #show(key: number): Promise<boolean> {
    const turn = ++this.#turn;
    return this.#guarded(async () => {
      const node = this.tree[key];
      if (!node) throw new Error("this state is not among those visited");
      const parent = node.parent === null ? undefined : this.tree[node.parent];
      const [here, before] = await Promise.all([this.load(node.state), parent ? this.load(parent.state) : null]);
      if (turn !== this.#turn) return;
      this.tree = withVisit(this.tree, key);
      this.cursor = key;
      this.here = here;
      this.before = before;
      const step = pathTo(this.tree, key).length - 1;
      this.say(
        `${node.step?.action ?? "initial state"}. Step ${step}. ${here.steps.length} enabled${here.deadlock ? ": a deadlock" : ""}.`,
      );
    }).then((done) => done && turn === this.#turn);
  }

  /** Shows what went wrong in words, and tells whether nothing did. */
  async #guarded(work: () => Promise<void>): Promise<boolean> {
    this.busy = true;
    try {
      await work();
      return true;
    } catch (error) {
      this.notice = { kind: "bad", text: wordsOf(error) };
      return false;
    } finally {
      this.busy = false;
    }
  }
}
