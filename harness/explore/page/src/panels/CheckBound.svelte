<!-- Offers to check a bound of known size, in place of changed constants whose check may never end. -->
<script lang="ts">
  import type { Case } from "../api";
  import { useCheck } from "../check.svelte";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import { count } from "../words";

  let { model, stepping }: { model: Case; stepping: boolean } = $props();
  const session = useSession();
  const check = useCheck();
  const ui = useUi();

  const row = $derived(ui.models?.models.find(({ name }) => name === model.model));
  const bounds = $derived(row?.bounds.filter(({ profile }) => profile === "ci") ?? []);
  let bound = $derived.by(() => {
    const best = row?.mutants.find(({ name }) => name === model.mutant)?.bound ?? model.bound;
    return (bounds.find(({ name }) => name === best) ?? bounds[0])?.name;
  });

  async function start(event: SubmitEvent) {
    event.preventDefault();
    const opened = await session.open({ model: model.model, bound, mutant: model.mutant });
    if (!opened || !session.model) return ui.show(null);

    await check.of(session.model.case);
    if (check.status?.state !== "running" && check.status?.state !== "paused") await check.start();
  }
</script>

{#if bounds.length > 0}
  <form class="note row wrap" onsubmit={start}>
    <p>
      {stepping ? "With the constants for stepping" : "With changed constants"}, the check may not end. You can check a
      bound instead. Back in the browser returns to your steps.
    </p>
    <!-- svelte-ignore a11y_autofocus -->
    <button class={["button", { main: stepping }]} autofocus={stepping}><Icon name="play" />check the bound</button>
    <select class="field" aria-label="bound" bind:value={bound}>
      {#each bounds as { name, distinct } (name)}
        <option value={name}>{name}{distinct === null ? "" : `: ${count(distinct, "state")}`}</option>
      {/each}
    </select>
  </form>
{/if}

<style>
  form {
    margin-bottom: var(--s3);
    border-radius: var(--radius);
    background: var(--accent-wash);
  }
  p {
    width: 100%;
  }
  select {
    width: auto;
    max-width: 100%;
  }
</style>
