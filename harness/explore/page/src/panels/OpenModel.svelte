<!-- Beside a run of the code: what stands here is of the model that is open, not of the run. -->
<script lang="ts">
  import { useSession } from "../session.svelte";

  const session = useSession();
</script>

{#if session.tab === "code"}<span class="tag">open model</span>{/if}
