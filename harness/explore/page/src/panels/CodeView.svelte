<!-- A run of the code beside its model. It is fetched when it is opened. -->
<script lang="ts">
  import type { Asked } from "../api";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { useUi } from "../ui.svelte";

  const session = useSession();
  const ui = useUi();
  const fetched = EXPORTED ? null : import("../code/Beside.svelte");
  const failure = $derived(session.counterexample?.kind === "driver" ? session.counterexample.id : null);

  async function open(asked: Asked) {
    if (await session.open(asked)) session.tab = "diagram";
  }
</script>

{#if fetched}
  {#await fetched}
    <p class="note soft">loading</p>
  {:then { default: Beside }}
    <Beside server={session.server} systems={ui.models?.systems ?? []} {failure} onopen={open} />
  {:catch error}
    <p class="note bad">this view does not load: {wordsOf(error)}</p>
  {/await}
{/if}
