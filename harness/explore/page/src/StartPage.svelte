<!-- The start page: each model in a sentence, with its first story. -->
<script lang="ts">
  import type { StartPageRow } from "./api";
  import ThemeMenu from "./panels/ThemeMenu.svelte";
  import Icon from "./ui/Icon.svelte";
  import Words from "./ui/Words.svelte";
  import { summaryOf } from "./words";

  let { models }: { models: StartPageRow[] } = $props();

  /** The number of models that get a large card. */
  const MAIN = 6;
  const designs = $derived(models.filter(({ cluster }) => !cluster));
  const groups = $derived([
    { title: "Play a story, or open a model and take your own steps", rows: designs.slice(0, MAIN) },
    { title: "More models", rows: designs.slice(MAIN) },
    { title: "Production code, explored as a model", rows: models.filter(({ cluster }) => cluster) },
  ]);

  function linkToModel({ name, stepping }: StartPageRow): string {
    const settings = Object.entries(stepping).map(([constant, value]) => ["set", `${constant}=${value}`]);
    return `#${new URLSearchParams([["model", name], ...settings])}`;
  }
</script>

<header class="row">
  <h1 class="row grow"><span class="logo"><Icon name="logo" /></span>proofmark explorer</h1>
  <ThemeMenu />
</header>
<main>
  {#each groups.filter(({ rows }) => rows.length > 0) as { title, rows }, index (title)}
    <h2>{title}</h2>
    <ul class={{ large: index === 0 }}>
      {#each rows as row (row.name)}
        <li>
          <h3><a href={linkToModel(row)}>{row.name}</a></h3>
          <p class="soft" title={row.about}><Words text={summaryOf(row.about)} /></p>
          {#if row.story}
            {const { id, kind, title, about } = $derived(row.story)}
            <a class="story" href="#{new URLSearchParams({ model: row.name, story: id })}" title={about}>
              <Icon name="play" label="play" />{kind === "mutant" ? `Planted bug: ${title}` : title}
            </a>
          {/if}
        </li>
      {/each}
    </ul>
  {/each}
</main>

<style>
  header {
    min-height: 2.75rem;
    padding: 0 var(--s3);
    border-bottom: 1px solid var(--line);
    background: var(--card);
  }
  h1 {
    gap: var(--s1);
    font-size: var(--large);
  }
  .logo {
    display: inline-flex;
    color: var(--accent);
  }
  main {
    max-width: 80rem;
    margin: auto;
    padding: 0 var(--s4) var(--s6);
  }
  h2 {
    margin-block: var(--s4) var(--s2);
    font-size: var(--large);
  }
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(18rem, 100%), 1fr));
    gap: var(--s3);
  }
  .large {
    grid-template-columns: repeat(auto-fill, minmax(min(22rem, 100%), 1fr));
  }
  li {
    display: flex;
    flex-direction: column;
    align-items: start;
    gap: var(--s1);
    padding: var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--card);
  }
  .large h3 {
    font-size: 1.125rem;
  }
  h3 a {
    color: var(--ink);
    text-decoration-color: var(--edge);
    text-underline-offset: 0.2em;
  }
  h3 a:hover {
    color: var(--accent);
  }
  p {
    flex: 1;
  }
  .story {
    display: flex;
    align-items: center;
    gap: var(--s1);
    min-height: var(--control);
    padding-inline: var(--s2);
    border-radius: var(--radius);
    background: var(--accent-wash);
    font-weight: 600;
    text-decoration: none;
  }
  .story:hover {
    text-decoration: underline;
  }
</style>
