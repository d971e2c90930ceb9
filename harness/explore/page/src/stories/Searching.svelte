<!-- Shows that the server is searching for a story, and offers to cancel. -->
<script lang="ts">
  import type { Story } from "../api";

  let { story, oncancel }: { story: Story; oncancel: () => void } = $props();
</script>

<div class="note row">
  <progress aria-label="search"></progress>
  <p class="grow">searching for <strong>{story.title}</strong></p>
  <button class="button" title="cancel (escape)" onclick={oncancel}>cancel</button>
</div>

<style>
  div {
    border-bottom: 1px solid var(--line);
    background: var(--accent-wash);
  }
  progress {
    width: 4rem;
    accent-color: var(--accent);
  }
</style>
