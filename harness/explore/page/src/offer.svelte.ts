/** What can happen where the reader stands, and what cannot, as it is filtered and grouped. */

import { createContext } from "svelte";
import type { Case, DisabledSteps, RuledOut, Scene, State, Step } from "./api";
import { search, tellingWords, type Searched } from "./search";
import { wordsOf } from "./server";
import type { Session } from "./session.svelte";
import type { Ui } from "./ui.svelte";

export type Disabled = DisabledSteps["disabled"][number];

/** An action that would be enabled if a constant had this value. */
export type RuledOutAction = RuledOut["constants"][number]["actions"][number] & { constant: string; value: string };
type Item = Step | Disabled | RuledOutAction;

export interface Group<T> {
  name: string;
  faults: boolean;
  items: T[];
}

export const [useOffer, provideOffer] = createContext<Offer>();

export class Offer {
  readonly session: Session;
  readonly ui: Ui;

  /** What can happen and what cannot, searched together: the best match of all is what was meant. */
  #searched: Searched<Item> = $derived.by(() => {
    const { session, ui } = this;
    const enabled = (session.here?.steps ?? []).filter((step) => !session.isWithheld(step));
    const items = [...enabled, ...(this.#known?.disabled ?? []), ...(this.allRuledOut ?? [])];
    const some = ui.faults ? items.filter((i) => faultOf(i) !== null) : items;
    const names = session.model?.processes ?? [];
    return search(
      some,
      ui.filter,
      (i) => `${i.action} ${i.kind ?? ""} ${names[processOf(i) ?? -1] ?? ""} ${faultOf(i) ?? ""}`,
    );
  });
  #can: Step[] = $derived.by(() => this.#searched.found.filter((i): i is Step => "scene" in i));
  #cannot: Disabled[] = $derived.by(() => this.#searched.found.filter((i): i is Disabled => "guard" in i));
  ruledOut: RuledOutAction[] = $derived.by(() => this.#searched.found.filter((i) => "constant" in i));
  enabled: Group<Step>[] = $derived.by(() => this.#grouped(this.#can));
  disabled: Group<Disabled>[] = $derived.by(() => this.#grouped(this.#cannot));
  /** What can happen, in the order in which it is listed. */
  listed: Step[] = $derived.by(() => this.enabled.flatMap((g) => g.items));
  cannot: number = $derived.by(() => this.#cannot.length);
  /** The words that were asked for and that no action has. */
  missed: string[] = $derived.by(() => this.#searched.missed);
  /** Whether all that is known was searched and none of it has any of the words. */
  unheard: boolean = $derived.by(
    () => this.#known !== null && this.missed.length > 0 && this.#searched.found.length === 0,
  );
  /** The words in which the actions that are known here speak. */
  spoken: string[] = $derived.by(() => {
    if (!this.unheard) return [];
    const actions = [...(this.session.here?.steps ?? []), ...(this.#known?.disabled ?? [])].map((i) => i.action);
    return tellingWords(actions, this.session.model?.processes ?? []);
  });
  faults: number = $derived.by(() => (this.session.here?.steps ?? []).filter((s) => s.scene.fault !== null).length);
  /** Whether what cannot happen is to be told too. */
  wanted: boolean = $derived.by(() => this.ui.disabled || this.ui.filter.trim() !== "");

  problem = $state<string | null>(null);
  #answer = $state.raw<{ state: State; steps: DisabledSteps } | null>(null);
  #known: DisabledSteps | null = $derived.by(() =>
    this.wanted && this.#answer && this.#answer.state === this.session.here ? this.#answer.steps : null,
  );
  /** What is known of what cannot happen; null until it was told. */
  get known(): DisabledSteps | null {
    return this.#known;
  }

  #ruledOut = $state.raw<{ state: State; actions: RuledOutAction[] } | null>(null);
  /** The actions that constants rule out here, unfiltered; null until the server has answered. */
  allRuledOut: RuledOutAction[] | null = $derived.by(() =>
    this.#ruledOut?.state === this.session.here ? this.#ruledOut.actions : null,
  );

  constructor(session: Session, ui: Ui) {
    this.session = session;
    this.ui = ui;
  }

  /** Asks what cannot happen in the state that is shown. */
  async ask(): Promise<void> {
    const { model, here, server } = this.session;
    if (!model || !here) return;
    this.problem = null;
    if (this.#answer?.state === here) return;
    try {
      const steps = await server.disabled(model.case, here.id);
      if (this.session.here !== here) return;
      this.#answer = { state: here, steps };
    } catch (error) {
      if (this.session.here === here) this.problem = wordsOf(error);
    }
  }

  /** Asks which actions the constants rule out in the state that is shown. */
  async askRuledOut(signal: AbortSignal): Promise<void> {
    const { model, here, path, server } = this.session;
    if (!model || !here || this.allRuledOut !== null) return;
    const { constants } = await server.ruledOut(model.case, path, signal);

    // Of several constants that would enable an action, the model's first is named.
    const byWords = new Map<string, RuledOutAction>();
    for (const { name, value, actions } of constants) {
      for (const one of actions) {
        if (!byWords.has(one.action)) byWords.set(one.action, { ...one, constant: name, value });
      }
    }
    this.#ruledOut = { state: here, actions: [...byWords.values()] };
  }

  /** By process, in their order; what happens elsewhere and faults come last. Without processes, by kind. */
  #grouped<T extends Step | Disabled>(items: readonly T[]): Group<T>[] {
    const { processes, kinds }: Pick<Case, "processes" | "kinds"> = this.session.model ?? { processes: [], kinds: [] };
    const names = processes.length > 0 ? processes : kinds;
    const placeOf = (item: T) => (processes.length > 0 ? (processOf(item) ?? -1) : kinds.indexOf(item.kind ?? ""));
    const groups = new Map<number, Group<T>>();
    for (const item of items) {
      const faults = faultOf(item) !== null;
      const place = placeOf(item);
      const at = faults ? names.length + 1 : place in names ? place : names.length;
      const name = faults ? "faults" : (names[at] ?? (names.length > 0 ? "elsewhere" : ""));
      const group = groups.get(at);
      if (group) group.items.push(item);
      else groups.set(at, { name, faults, items: [item] });
    }
    return [...groups].sort(([a], [b]) => a - b).map(([, group]) => group);
  }
}

function faultOf(item: Item): Scene["fault"] {
  return "scene" in item ? item.scene.fault : item.fault;
}

function processOf(item: Item): number | null {
  return "scene" in item ? item.scene.process : item.process;
}
