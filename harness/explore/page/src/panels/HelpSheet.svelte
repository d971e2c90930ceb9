<!-- Every key, and what the signs mean. -->
<script lang="ts">
  import { keys } from "../keys";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Sheet from "../ui/Sheet.svelte";

  const session = useSession();
  const ui = useUi();
</script>

<Sheet title="help" wide reading onclose={() => ui.show(null)}>
  <div class="parts">
    {#each keys as part (part.title)}
      <section>
        <h3>{part.title}</h3>
        <dl>
          {#each part.keys.filter((k) => !k.asks || !session.server.recorded) as { shown, what } (shown)}
            <div>
              <dt><kbd>{shown}</kbd></dt>
              <dd>{what}</dd>
            </div>
          {/each}
        </dl>
      </section>
    {/each}
    <section>
      <h3>symbols</h3>
      <dl>
        <div>
          <dt class="mono good">+</dt>
          <dd>field or member added</dd>
        </div>
        <div>
          <dt class="mono bad">−</dt>
          <dd>removed</dd>
        </div>
        <div>
          <dt class="mono open">~</dt>
          <dd>changed</dd>
        </div>
      </dl>
    </section>
    <section>
      <h3>in trees and lists</h3>
      <dl>
        <div>
          <dt><kbd>↑</kbd> <kbd>↓</kbd></dt>
          <dd>previous and next row</dd>
        </div>
        <div>
          <dt><kbd>←</kbd> <kbd>→</kbd></dt>
          <dd>close and open a row</dd>
        </div>
      </dl>
    </section>
  </div>
  <p class="soft small">
    {ui.models?.program}
    {ui.models?.version}; <code>proofmark explore</code> describes the API at <code>/api/v1/openapi.json</code>
  </p>
</Sheet>

<style>
  .parts {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(20rem, 100%), 1fr));
    gap: var(--s4) var(--s6);
    margin-block-end: var(--s4);
  }
  dl {
    margin-block-start: var(--s1);
  }
  dl div {
    display: grid;
    grid-template-columns: 8rem 1fr;
    padding-block: 0.15rem;
  }
</style>
