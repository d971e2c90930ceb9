<!-- The whole graph, summarised: states that have something in common as one circle. -->
<script lang="ts">
  import { onDestroy, untrack } from "svelte";
  import type { Case, Clusters, StateId } from "../api";
  import type { Server } from "../server";
  import { Asking } from "./asking.svelte";
  import Chart from "./Chart.svelte";
  import { count, elided, type ChartEdge, type ChartNode } from "./chart";
  import { distances, edgeCurve, Layers, sides } from "./layers";

  interface Props {
    server: Server;
    model: Case;
    onselect: (id: StateId) => void;
    svg?: SVGSVGElement | undefined;
  }
  let { server, model, onselect, svg = $bindable() }: Props = $props();

  interface Node extends ChartNode {
    of: Clusters["clusters"][number];
    radius: number;
  }
  interface Shown {
    told: Clusters;
    nodes: Node[];
    edges: ChartEdge[];
    width: number;
    height: number;
  }

  const RADIUS = 46;
  const KEY = 18;
  const work = new Layers();
  const asking = new Asking<Shown>();
  onDestroy(() => {
    asking.end();
    work.close();
  });

  let by = $state<"depth" | "field" | "predicate">("depth");
  let text = $state("");
  let most = $state(100_000);
  let listed = $state(false);
  const shown = $derived(asking.shown);

  $effect(() => {
    void [model.case, most];
    // A field or a predicate is asked for when it is written to its end.
    if (by === "depth") untrack(() => load("depth"));
    else if (untrack(() => text) !== "") untrack(() => load(`${by}:${text}`));
  });

  function load(what: string): Promise<void> {
    return asking.ask(async (signal) => {
      const told = await server.clusters(model.case, what, most, signal);
      signal.throwIfAborted();
      return draw(told);
    });
  }

  async function draw(told: Clusters): Promise<Shown> {
    const largest = Math.max(1, ...told.clusters.map(({ states }) => states));
    // By area, so that twice the states look twice as large.
    const radii = told.clusters.map(({ states }) => Math.max(4, RADIUS * Math.sqrt(states / largest)));
    const pairs = told.edges.map(({ from, to }): [number, number] => [from, to]);
    const first = told.clusters.flatMap(({ initial }, index) => (initial ? [index] : []));
    const levels = distances(told.clusters.length, pairs, first);
    const extent = (layer: number, index: number) => {
      const size = 2 * (radii[index] ?? 0);
      const letters = Math.min(KEY, told.clusters[index]?.key.length ?? 0);
      return { layer, across: size + 34, along: Math.max(size, letters * 7, 40) };
    };
    const placed = await work.place({
      nodes: levels.map(extent),
      edges: sides(levels, pairs).forward,
      gap: [10, 32],
    });
    const nodes = told.clusters.map((of, index): Node => {
      const [x, y] = placed.at[index] ?? [0, 0];
      const radius = radii[index] ?? 0;
      return { key: `${index}`, words: words(of), x, y: y - 12, width: 2 * radius, height: 2 * radius, of, radius };
    });
    const edges = told.edges.flatMap(({ from, to, steps }): ChartEdge[] => {
      const [a, b] = [nodes[from], nodes[to]];
      if (a === undefined || b === undefined) return [];
      const back = (levels[from] ?? 0) >= (levels[to] ?? 0);
      const title = `${count(steps, "step")} from ${a.of.key} to ${b.of.key}`;
      const weight = from === to ? 1 : 1 + Math.log10(Math.max(1, steps));
      return [
        {
          from,
          to,
          ...edgeCurve(a, b),
          look: back ? "back" : "",
          weight,
          title,
        },
      ];
    });
    return { told, nodes, edges, width: placed.width, height: placed.height };
  }

  function words({ key, states, initial, violating, deadlocks }: Clusters["clusters"][number]): string {
    const parts = [key, count(states, "state")];
    if (initial) parts.push("with an initial state");
    if (violating > 0) parts.push(`${violating.toLocaleString("en")} violating`);
    if (deadlocks > 0) parts.push(count(deadlocks, "deadlock"));
    return parts.join(", ");
  }

  function said({ states, exhaustive, clusters, merged }: Clusters): string {
    const of = exhaustive ? `all ${count(states, "state")}` : `the first ${count(states, "state")}; there are more`;
    const together = merged > 0 ? `; the ${count(merged, "smallest cluster")} shown as one, named …` : "";
    return `${count(clusters.length, "cluster")} of ${of}${together}`;
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    if (text !== "") void load(`${by}:${text}`);
  }
</script>

<form class="bar" onsubmit={submit}>
  <label>
    by
    <select class="field" bind:value={by} onchange={() => (text = "")}>
      <option value="depth">depth</option>
      <option value="field">field</option>
      <option value="predicate">predicate</option>
    </select>
  </label>
  {#if by !== "depth"}
    <input
      class="field mono"
      bind:value={text}
      aria-label={by === "field" ? "path of a field" : "predicate in CEL"}
      placeholder={by === "field" ? "nodes[0].role" : "size(prepared) > 1"}
      spellcheck="false"
      autocapitalize="off"
    />
    <button class="button" type="submit" disabled={text === ""}>show</button>
  {/if}
  <label>
    at most
    <select class="field" bind:value={most}>
      {#each [1000, 10_000, 100_000, 1_000_000] as n (n)}<option value={n}>{n.toLocaleString("en")}</option>{/each}
    </select>
    states
  </label>
  <span class="soft grow" role="status">
    {#if asking.failed !== null}<span class="bad">{asking.failed}</span>
    {:else if asking.busy}loading
    {:else if shown !== null}{said(shown.told)}{/if}
  </span>
</form>
{#if shown !== null}
  <Chart
    bind:svg
    label="clusters of states"
    nodes={shown.nodes}
    edges={shown.edges}
    width={shown.width}
    height={shown.height}
    current={null}
    readable={false}
    onselect={({ of }) => onselect(of.sample)}
  >
    {#snippet node({ of, radius })}
      <circle class={["cluster", { initial: of.initial }]} r={radius} />
      {#if of.violating > 0}<path class="violates" d="M0 {-radius - 6}l6 6l-6 6l-6 -6Z" />{/if}
      {#if of.deadlocks > 0}<rect
          class="deadlock"
          x={radius * 0.7 - 4}
          y={-radius * 0.7 - 4}
          width="8"
          height="8"
        />{/if}
      <text class="key" y={radius + 13}>{elided(of.key, KEY)}</text>
      <text class="states" y={radius > 18 ? 4 : radius + 26}>{of.states.toLocaleString("en")}</text>
    {/snippet}
  </Chart>
  <details bind:open={listed}>
    <summary>as a list</summary>
    {#if listed}
      <ul>
        {#each shown.nodes as { key, of, words } (key)}
          <li><button class="link" type="button" onclick={() => onselect(of.sample)}>{words}</button></li>
        {/each}
      </ul>
    {/if}
  </details>
{:else}
  <div class="empty"></div>
{/if}

<style>
  .cluster {
    fill: var(--accent-wash);
    stroke: var(--accent);
  }
  .cluster.initial {
    stroke-width: 3;
  }
  .violates {
    fill: var(--bad);
    stroke: var(--card);
  }
  .deadlock {
    fill: var(--open);
    stroke: var(--card);
  }
  text {
    fill: var(--ink);
    font-size: 11px;
    text-anchor: middle;
  }
  .key {
    font-family: var(--mono);
    paint-order: stroke;
    stroke: var(--card);
    stroke-width: 3px;
    stroke-linejoin: round;
  }
  .states {
    fill: var(--soft);
  }
  .empty {
    flex: 1;
  }
</style>
