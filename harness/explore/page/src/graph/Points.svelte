<!-- Every state as a point. Without hardware that draws it, the page would stand still: then clusters are shown instead. -->
<script lang="ts">
  import { onDestroy, untrack } from "svelte";
  import type { Case, Points, StateId } from "../api";
  import type { Server } from "../server";
  import { Asking } from "./asking.svelte";
  import { count } from "./chart";
  import type { Colours, Drawn } from "./points";
  import type { Renderer } from "./renderer";

  interface Props {
    server: Server;
    model: Case;
    at: StateId;
    trail: StateId[];
    renderer: Renderer;
    onselect: (id: StateId) => void;
  }
  let { server, model, at, trail, renderer, onselect }: Props = $props();

  /** What software can draw without the page standing still for long. */
  const SOFTWARE = 2000;
  const choices = $derived(renderer.hardware ? [2000, 10_000, 50_000, 100_000] : [500, SOFTWARE]);
  // svelte-ignore state_referenced_locally
  let most = $state(renderer.hardware ? 10_000 : SOFTWARE);
  let container = $state<HTMLElement>();
  const asking = new Asking<{ told: Points; drawn: Drawn }>();
  const drawn = $derived(asking.shown?.drawn);
  onDestroy(() => {
    asking.end();
    asking.shown?.drawn.kill();
  });

  $effect(() => {
    const [id, states] = [model.case, most];
    const place = container;
    if (place !== undefined) untrack(() => load(place, id, states));
  });
  $effect(() => drawn?.mark(at, trail));

  function load(place: HTMLElement, id: string, states: number): Promise<void> {
    return asking.ask(async (signal) => {
      const [told, { drawPoints }] = await Promise.all([server.points(id, states, signal), import("./points")]);
      signal.throwIfAborted();
      asking.shown?.drawn.kill();
      return { told, drawn: drawPoints(place, told, colours(place), onselect) };
    });
  }

  function colours(place: HTMLElement): Colours {
    // The value of a colour's name is a choice of two still: what an element has is the one that is chosen.
    const probe = document.createElement("i");
    place.append(probe);
    const of = (name: string) => {
      probe.style.color = `var(${name})`;
      return getComputedStyle(probe).color;
    };
    const colours = {
      plain: of("--edge"),
      edge: of("--edge"),
      here: of("--accent"),
      trail: of("--accent"),
      violating: of("--bad"),
      deadlock: of("--open"),
    };
    probe.remove();
    return colours;
  }

  function said(points: Points, milliseconds: number): string {
    const of = points.exhaustive
      ? `all ${count(points.ids.length, "state")}`
      : `the first ${count(points.ids.length, "state")}; there are more`;
    const steps = points.edges.length / 2;
    const lines =
      points.left_out_edges === 0
        ? `all ${count(steps, "step")} between them`
        : `${steps.toLocaleString("en")} of ${count(steps + points.left_out_edges, "step")}`;
    const marked = `${points.violating.length.toLocaleString("en")} violating, ${count(points.deadlocks.length, "deadlock")}`;
    return `${of}, ${lines}, ${marked}; drawn in ${Math.round(milliseconds)} ms of the page's own time by ${renderer.name}`;
  }
</script>

<div class="bar">
  <label>
    at most
    <select class="field" bind:value={most}>
      {#each choices as n (n)}<option value={n}>{n.toLocaleString("en")}</option>{/each}
    </select>
    states
  </label>
  <span class="soft grow" role="status">
    {#if asking.failed !== null}<span class="bad">{asking.failed}</span>
    {:else if asking.busy}drawing
    {:else if asking.shown !== null}{said(asking.shown.told, asking.shown.drawn.milliseconds)}{/if}
  </span>
</div>
<div
  class="points"
  bind:this={container}
  role="img"
  aria-label="every state as a point; clusters show the same in words"
></div>
<p class="soft small">
  depth from left to right; <span class="accent">this state and the trace</span>, <span class="bad">violating</span>,
  <span class="open">deadlock</span>
</p>

<style>
  .points {
    position: relative;
    flex: 1;
    min-height: 12rem;
    overflow: hidden;
  }
  p {
    padding: var(--s1) var(--s2);
  }
  .accent {
    color: var(--accent);
  }
</style>
