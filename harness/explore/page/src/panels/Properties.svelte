<!-- What the model claims: what is true here, and what the check has found. -->
<script lang="ts">
  import OpenModel from "./OpenModel.svelte";
  import { useCheck } from "../check.svelte";
  import { useSession } from "../session.svelte";
  import Property from "./Property.svelte";

  const session = useSession();
  const check = useCheck();

  /** The property that the trail violates comes first. */
  const claims = $derived.by(() => {
    const violated = session.failure?.property ?? session.steps.at(-1)?.violates[0]?.claim;
    return [...(session.model?.claims ?? [])].sort((a, b) => Number(b.name === violated) - Number(a.name === violated));
  });
  const found = $derived(new Map(check.status?.properties.map((p) => [p.name, p])));
</script>

<section class="panel" aria-labelledby="properties-title">
  <header class="row">
    <h2 id="properties-title" class="grow">properties <span class="soft">{claims.length}</span><OpenModel /></h2>
  </header>
  <ul>
    {#each claims as claim (claim.name)}
      <Property {claim} found={found.get(claim.name)} />
    {:else}
      {#if session.model}<li class="note soft">this model has no properties</li>{/if}
    {/each}
  </ul>
</section>

<style>
  ul {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
</style>
