<!-- Whether something holds: by sign, word and colour. -->
<script lang="ts">
  import Icon from "./Icon.svelte";

  let {
    holds,
    quiet = false,
    mild = false,
    words,
  }: {
    holds: boolean;
    /** Says its words to screen readers alone. */
    quiet?: boolean;
    /** Whether it is no failure to be false. */
    mild?: boolean;
    words?: string;
  } = $props();
  const said = $derived(words ?? (holds ? "true" : "false"));
</script>

<span class="truth {holds ? 'good' : mild ? 'soft' : 'bad'}">
  <Icon name={holds ? "check" : mild ? "dash" : "cross"} />
  <span class={{ unseen: quiet }}>{said}</span>
</span>

<style>
  .truth {
    display: inline-flex;
    align-items: center;
    gap: 0.25em;
    white-space: nowrap;
  }
</style>
