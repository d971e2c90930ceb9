<!-- Names and values. A changed value is framed, and follows what it was if that is short. -->
<script lang="ts">
  import type { Compared } from "./compare";

  interface Props {
    fields: Compared[];
    inline?: boolean;
    /** The clauses that the step made false. A changed value that they name is marked. */
    broken?: readonly string[];
  }
  let { fields, inline = false, broken = [] }: Props = $props();

  const words = $derived(new Set(broken.flatMap((clause) => clause.split(/\W+/))));
  const SHORT = 12;
</script>

<dl class={{ inline }}>
  {#each fields as { name, text, changed, was }}
    {const involved = $derived(changed && (words.has(name) || words.has(name.replace(/s$/, ""))))}
    <div class={{ involved }}>
      <dt class="soft">
        {#each name.split(/(?<=[._])/) as part}{part}<wbr />{/each}
      </dt>
      <dd>
        {#if was !== undefined && was.length <= SHORT}<del class="soft">{was}</del>{/if}
        {#if changed}<ins>{text}</ins>{:else}{text}{/if}
        {#if involved}<span class="bad">✕ in the violation</span>{/if}
      </dd>
    </div>
  {/each}
</dl>

<style>
  div,
  .inline {
    display: flex;
    flex-wrap: wrap;
    column-gap: var(--s2);
  }
  .inline {
    align-items: baseline;
    gap: var(--s1) var(--s5);
  }
  .involved {
    padding: 2px var(--s2);
    border: 2px solid var(--bad);
    border-radius: var(--radius);
    background: var(--card);
  }
  dd {
    margin-inline-start: auto;
    text-wrap: balance;
  }
</style>
