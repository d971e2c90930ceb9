<!-- The states around one, layer by layer, and the steps between them. -->
<script lang="ts">
  import { onDestroy, untrack } from "svelte";
  import type { Case, Neighbourhood, StateId } from "../api";
  import type { Server } from "../server";
  import { measurer, wrap } from "../wrap";
  import { Asking } from "./asking.svelte";
  import Chart from "./Chart.svelte";
  import { count, type ChartEdge, type ChartNode } from "./chart";
  import { edgeCurve, Layers, sides } from "./layers";

  interface Props {
    server: Server;
    model: Case;
    at: StateId;
    trail: StateId[];
    onselect: (id: StateId) => void;
    svg?: SVGSVGElement | undefined;
  }
  let { server, model, at, trail, onselect, svg = $bindable() }: Props = $props();

  interface Node extends ChartNode {
    of: Neighbourhood["nodes"][number];
    label: string[];
  }
  interface Shown {
    around: StateId;
    layers: number;
    told: Neighbourhood;
    nodes: Node[];
    edges: ChartEdge[];
    width: number;
    height: number;
  }

  const MOST = 200;
  const WIDTH = 180;
  const LINE = 13;
  /** The number of states that fit on the screen and can still be read. */
  const READABLE = 24;
  const measure = measurer(11);
  const work = new Layers();
  const asking = new Asking<Shown>();
  onDestroy(() => {
    asking.end();
    work.close();
  });

  /** The number of layers that the reader chose. Until then there are two, or one if two would not fit. */
  let chosen = $state<number | null>(null);
  let most = $state(80);
  let listed = $state(false);
  let asked = "";

  const shown = $derived(asking.shown);
  const layers = $derived(chosen ?? shown?.layers ?? 2);
  const current = $derived(shown?.nodes.findIndex(({ of }) => of.id === at) ?? -1);
  const onTrail = $derived(new Set(trail));
  const steps = $derived(new Set(trail.slice(1).map((to, index) => `${trail[index]} ${to}`)));
  const edges = $derived(shown === null ? [] : marked(shown));
  const lists = $derived(listed && shown !== null ? byNode(shown.told) : []);

  // The picture stays while the reader moves within it, and is drawn anew where its outermost layer is reached.
  $effect(() => {
    const wanted = { around: at, what: `${model.case} ${chosen} ${most}` };
    untrack(() => {
      if (asked !== wanted.what || !inside(wanted.around)) void load(wanted.around);
    });
  });

  function inside(id: StateId): boolean {
    const levels = shown?.told.nodes.map(({ layer }) => layer) ?? [];
    const level = shown?.told.nodes.find((node) => node.id === id)?.layer;
    return level !== undefined && level < Math.max(1, ...levels);
  }

  function load(around: StateId): Promise<void> {
    asked = `${model.case} ${chosen} ${most}`;
    return asking.ask(async (signal) => {
      let layers = chosen ?? 2;
      let told = await server.neighbourhood(model.case, around, layers, most);
      if (chosen === null && told.nodes.length > READABLE) {
        layers = 1;
        told = await server.neighbourhood(model.case, around, layers, most);
      }
      signal.throwIfAborted();
      const nodes = told.nodes.map((node) => ({ ...node, label: labelOf(node, told) }));
      return draw(around, layers, { ...told, nodes });
    });
  }

  /** The server labels only the states after the centre. The others are named after a step to or from them. */
  function labelOf({ id, label, initial }: Neighbourhood["nodes"][number], { edges }: Neighbourhood): string {
    if (label || initial) return label;

    const moves = edges.filter(({ from, to }) => from !== to);
    const arrivals = moves.filter(({ to }) => to === id);
    const arrival = arrivals.find(({ from }) => steps.has(`${from} ${id}`)) ?? arrivals[0];
    return arrival?.action ?? `before: ${moves.find(({ from }) => from === id)?.action ?? "no step"}`;
  }

  async function draw(around: StateId, layers: number, told: Neighbourhood): Promise<Shown> {
    const indices = new Map(told.nodes.map(({ id }, index) => [id, index]));
    // Several steps between the same two states are one line.
    const between = new Map<string, { from: number; to: number; actions: string[]; violates: string[] }>();
    for (const { from, to, action, violates } of told.edges) {
      const [a, b] = [indices.get(from), indices.get(to)];
      if (a === undefined || b === undefined) continue;
      const found = between.get(`${a} ${b}`) ?? { from: a, to: b, actions: [], violates: [] };
      found.actions.push(action);
      found.violates.push(...violates);
      between.set(`${a} ${b}`, found);
    }
    const lines = [...between.values()];
    const levels = told.nodes.map(({ layer }) => layer);
    const { forward } = sides(
      levels,
      lines.map(({ from, to }) => [from, to]),
    );
    const labels = told.nodes.map(({ label }) => wrap(label || "initial state", WIDTH - 24, measure));
    const heightOf = (index: number) => (labels[index]?.length ?? 1) * LINE + 9;
    const placed = await work.place({
      nodes: levels.map((layer, index) => ({ layer, across: heightOf(index), along: WIDTH })),
      edges: forward,
      gap: [6, 56],
    });
    const nodes = told.nodes.map((of, index): Node => {
      const [x, y] = placed.at[index] ?? [0, 0];
      return {
        key: of.id,
        words: words(of),
        x,
        y,
        width: WIDTH,
        height: heightOf(index),
        of,
        label: labels[index] ?? [],
      };
    });
    const curves = lines.flatMap(({ from, to, actions, violates }): ChartEdge[] => {
      const [a, b] = [nodes[from], nodes[to]];
      if (a === undefined || b === undefined) return [];
      const back = a.of.layer >= b.of.layer;
      const title = actions.join("; ") + (violates.length > 0 ? `: violates ${[...new Set(violates)].join(", ")}` : "");
      return [
        {
          from,
          to,
          ...edgeCurve(a, b),
          look: violates.length > 0 ? "bad" : back ? "back" : "",
          weight: 1,
          title,
        },
      ];
    });
    return { around, layers, told, nodes, edges: curves, width: placed.width, height: placed.height };
  }

  function marked({ edges, nodes }: Shown): ChartEdge[] {
    return edges.map((edge) => {
      const taken = steps.has(`${nodes[edge.from]?.of.id} ${nodes[edge.to]?.of.id}`);
      return taken && edge.look !== "bad" ? { ...edge, look: "trail", weight: 2 } : edge;
    });
  }

  function words({ label, layer, initial, deadlock, violates }: Neighbourhood["nodes"][number]): string {
    const parts = [label || "initial state", layer === 0 ? "centre" : `layer ${layer}`];
    if (initial && label) parts.push("initial");
    if (deadlock) parts.push("deadlock");
    if (violates.length > 0) parts.push(`violates ${violates.join(", ")}`);
    return parts.join(", ");
  }

  function byNode({ nodes, edges }: Neighbourhood) {
    const out = new Map<StateId, Neighbourhood["edges"]>();
    for (const edge of edges) out.set(edge.from, [...(out.get(edge.from) ?? []), edge]);
    return nodes.map((node) => ({ node, steps: out.get(node.id) ?? [] }));
  }

  function said({ nodes, left_out }: Neighbourhood): string {
    const shown = count(nodes.length, "state");
    if (left_out === 0) return `${shown}; no step leads to others`;
    const left = `${left_out.toLocaleString("en")} more`;
    return nodes.length < most
      ? `${shown} within ${count(layers, "layer")}; ${left} in the next layer`
      : `${shown}, the limit; at least ${left} left out`;
  }
</script>

<div class="bar">
  <label>
    layers
    <select class="field" bind:value={() => layers, (value) => (chosen = value)}>
      {#each [1, 2, 3, 4, 5, 6, 8, 10] as n (n)}<option value={n}>{n}</option>{/each}
    </select>
  </label>
  <label>
    at most
    <select class="field" bind:value={most}>
      {#each [20, 40, 80, 120, MOST] as n (n)}<option value={n}>{n}</option>{/each}
    </select>
  </label>
  <button class="button" type="button" disabled={asking.busy || shown?.around === at} onclick={() => load(at)}>
    centre on this state
  </button>
  <span class="soft grow" role="status">
    {#if asking.failed !== null}<span class="bad">{asking.failed}</span>
    {:else if asking.busy}loading
    {:else if shown !== null}{said(shown.told)}{/if}
  </span>
</div>
{#if shown !== null}
  <Chart
    bind:svg
    label="states around {shown.around}"
    nodes={shown.nodes}
    {edges}
    width={shown.width}
    height={shown.height}
    current={current < 0 ? null : current}
    readable={true}
    onselect={({ of }) => onselect(of.id)}
  >
    {#snippet node({ of, label, height }, here)}
      <rect
        class={["node", { here, trail: onTrail.has(of.id), deadlock: of.deadlock }]}
        x={-WIDTH / 2}
        y={-height / 2}
        width={WIDTH}
        {height}
        rx={of.deadlock ? 0 : 4}
      />
      {#each label as line, index (index)}
        <text class={["label", { here }]} x={-WIDTH / 2 + 8} y={-height / 2 + 2 + (index + 1) * LINE}>{line}</text>
      {/each}
      {#if of.initial}<path class="initial" d="M{-WIDTH / 2 - 9} -5L{-WIDTH / 2 - 2} 0L{-WIDTH / 2 - 9} 5Z" />{/if}
      {#if of.violates.length > 0}<path class="violates" d="M{WIDTH / 2 - 10} -5l5 5l-5 5l-5 -5Z" />{/if}
    {/snippet}
  </Chart>
  <details bind:open={listed}>
    <summary>as a list</summary>
    <ul>
      {#each lists as { node, steps } (node.id)}
        <li>
          <button class="link" type="button" onclick={() => onselect(node.id)}>{words(node)}</button>
          <ul>
            {#each steps as { action, to }, index (index)}
              <li>{action}: <button class="link" type="button" onclick={() => onselect(to)}>{to}</button></li>
            {/each}
          </ul>
        </li>
      {/each}
    </ul>
  </details>
{:else}
  <div class="empty"></div>
{/if}

<style>
  .node {
    fill: var(--card);
    stroke: var(--edge);
  }
  .node.trail {
    stroke: var(--accent);
    stroke-width: 2;
  }
  .node.deadlock {
    stroke: var(--bad);
    stroke-width: 2;
  }
  .node.here {
    fill: var(--accent);
    stroke: var(--accent);
  }
  .label {
    fill: var(--ink);
    font-size: 11px;
  }
  .label.here {
    fill: var(--on-accent);
  }
  .initial {
    fill: var(--soft);
  }
  .violates {
    fill: var(--bad);
  }
  .empty {
    flex: 1;
  }
</style>
