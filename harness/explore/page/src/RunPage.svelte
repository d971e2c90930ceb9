<!-- An exported page that shows one run of the code beside its model. -->
<script lang="ts">
  import type { Run } from "./api";
  import Beside from "./code/Beside.svelte";
  import ThemeMenu from "./panels/ThemeMenu.svelte";
  import type { FailureFile } from "./server";
  import Icon from "./ui/Icon.svelte";
  import { provideUi, Ui } from "./ui.svelte";

  let { run, file }: { run: Run; file?: FailureFile } = $props();

  const ui = provideUi(new Ui());
  $effect(() => {
    document.documentElement.dataset["theme"] = ui.theme;
  });
</script>

<div class="page">
  <header>
    <span class="logo"><Icon name="logo" /></span>
    <h1 class="cut">{run.model}</h1>
    <span class="tag">exported: no server</span>
    <span class="grow"></span>
    <ThemeMenu />
  </header>
  <main><Beside recorded={run} {file} /></main>
</div>

<style>
  .page {
    display: flex;
    flex-direction: column;
    height: 100dvh;
  }
  header {
    display: flex;
    align-items: center;
    gap: var(--s2);
    min-height: 2.75rem;
    padding: 0 var(--s3);
    border-bottom: 1px solid var(--line);
    background: var(--card);
  }
  .logo {
    display: inline-flex;
    color: var(--accent);
  }
  h1 {
    font-size: var(--large);
    font-weight: 600;
  }
  main {
    flex: 1;
    min-height: 0;
    background: var(--card);
  }
</style>
