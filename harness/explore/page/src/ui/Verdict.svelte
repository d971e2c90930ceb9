<!-- What the check has found of a property: nothing, until it has. -->
<script lang="ts">
  import Icon from "./Icon.svelte";

  let { verdict, expected, checked = true }: { verdict: string; expected: boolean; checked?: boolean } = $props();
  const holds = $derived(["holds", "ok", "met", "proved"].includes(verdict));
  const open = $derived(verdict === "not-yet");
  const fails = $derived(["violated", "expected"].includes(verdict));
  const words = $derived.by(() => {
    if (open) return checked ? "not yet checked" : "not checked at this bound";
    return fails ? `violated${expected ? ", as expected" : ""}` : verdict.replaceAll("-", " ");
  });
</script>

<span class="verdict {open ? 'soft' : holds ? 'good' : fails && !expected ? 'bad' : 'open'}">
  <Icon name={open ? "ring" : holds ? "check" : "cross"} />
  {words}
</span>

<style>
  .verdict {
    display: inline-flex;
    align-items: center;
    gap: 0.25em;
    white-space: nowrap;
  }
</style>
