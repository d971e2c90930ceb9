<!-- On a narrow page: which panel is shown. -->
<script lang="ts">
  import { useUi, type Panel } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";

  const ui = useUi();
  const panels: Panel[] = ["actions", "state", "trace", "properties", "more"];
</script>

<nav aria-label="panels">
  {#each panels as panel (panel)}
    <button aria-current={ui.panel === panel ? "page" : undefined} onclick={() => (ui.panel = panel)}>
      <Icon name={panel} />
      <span>{panel}</span>
    </button>
  {/each}
</nav>

<style>
  nav {
    display: none;
  }
  @media (max-width: 699px) {
    nav {
      display: grid;
      grid-template-columns: repeat(5, 1fr);
      border-top: 1px solid var(--line);
      background: var(--card);
    }
    button {
      display: grid;
      justify-items: center;
      gap: 0.1rem;
      min-height: 3.25rem;
      padding: var(--s1) 0;
      border: 0;
      border-top: 2px solid transparent;
      background: none;
      color: var(--soft);
      font-size: 0.6875rem;
    }
    [aria-current] {
      border-color: var(--accent);
      color: var(--accent);
    }
    button:focus-visible {
      outline-offset: -2px;
    }
  }
</style>
