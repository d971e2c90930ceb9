<!-- The graph around the state that is shown. It is fetched when it is opened. -->
<script lang="ts">
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { useUi } from "../ui.svelte";

  const session = useSession();
  const ui = useUi();
  const fetched = EXPORTED ? null : import("../graph/Graph.svelte");
  const trail = $derived(session.trail.map((n) => n.state));
</script>

{#if fetched && session.model && session.here}
  {#await fetched}
    <p class="note soft">loading</p>
  {:then { default: Graph }}
    <Graph
      server={session.server}
      case={session.model}
      at={session.here.id}
      {trail}
      onselect={(id) => void session.next(() => session.goToState(id))}
      bind:svg={ui.graph}
    />
  {:catch error}
    <p class="note bad">the graph does not load: {wordsOf(error)}</p>
  {/await}
{/if}
