<!-- On a narrow page: what has no room in the bar above. -->
<script lang="ts">
  import { useSession } from "../session.svelte";
  import { useUi, type SheetName } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import type { IconName } from "../ui/icons";
  import ShareMenu from "./ShareMenu.svelte";
  import ThemeMenu from "./ThemeMenu.svelte";
  import Walk from "./Walk.svelte";

  const session = useSession();
  const ui = useUi();

  const ways: [SheetName, IconName, string][] = session.server.recorded
    ? [["help", "help", "help"]]
    : [
        ["open", "logo", "open a model"],
        ["stories", "book", "stories"],
        ["find", "search", "find a state"],
        ["check", "play", "check"],
        ["counterexamples", "folder", "counterexamples"],
        ["compare", "compare", "compare with a mutant"],
        ["help", "help", "help"],
      ];
  const model = $derived(session.model);
</script>

<section class="panel" aria-labelledby="more-title">
  <header><h2 id="more-title">more</h2></header>
  <div class="body">
    <p>{model?.model} at {model?.bound}{model?.mutant ? `, mutant ${model.mutant}` : ""}</p>
    <p class="soft small">{model?.about}</p>
    <ul>
      {#each ways as [sheet, icon, words] (sheet)}
        <li><button class="button" onclick={() => ui.show(sheet)}><Icon name={icon} />{words}</button></li>
      {/each}
    </ul>
    <div class="row"><Walk /><span class="grow"></span><ThemeMenu /><ShareMenu /></div>
  </div>
</section>

<style>
  .body {
    display: grid;
    gap: var(--s3);
    align-content: start;
    padding: var(--s3);
    overflow: auto;
  }
  ul {
    display: grid;
    gap: var(--s2);
  }
  li .button {
    width: 100%;
    justify-content: flex-start;
    gap: var(--s2);
  }
</style>
