<!-- The variables that may decide a violated property, and the steps that changed them. It needs no session. -->
<script lang="ts">
  import type { Value } from "../api";
  import Inline from "../ui/Inline.svelte";
  import { fits } from "../value";
  import { count } from "../words";
  import { COLUMN_LETTERS, guessDeciding, reasonsOf, type FailedRun } from "./deciding";
  import { plain } from "./derive";

  let { run }: { run: FailedRun } = $props();

  const ROWS = 12;
  /** The width of a character, in pixels. */
  const LETTER_WIDTH = 6.9;
  const CELL_LETTERS = 3 * COLUMN_LETTERS;

  let width = $state(0);
  const guess = $derived(guessDeciding(run, { letters: width / LETTER_WIDTH, rows: ROWS }));
  const reasons = $derived(guess ? reasonsOf(guess) : []);
</script>

{#snippet shown(value: Value | undefined)}
  {#if value === undefined}<span class="soft">absent</span>{:else}{plain(value)}{/if}
{/snippet}

<section class="small" aria-label="deciding variables" bind:clientWidth={width}>
  {#if guess}
    {const { columns, start, rows, omitted } = $derived(guess)}
    <p>
      {#if reasons.length > 0}
        <strong>The shaded variables may decide “{run.property}”.</strong> This is a guess: {reasons.join("; ")}.
      {:else}
        <strong>Nothing shows which variables decide “{run.property}”.</strong> These changed last.
      {/if}
      {#if omitted > 0}<span class="soft">Not shown: {count(omitted, "more variable")}.</span>{/if}
    </p>
    <!-- It scrolls by itself, so that the keyboard must reach it. -->
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div role="group" aria-label="steps that changed them" tabindex="0">
      <table>
        <colgroup>
          <col />
          {#each columns as { reason }}<col class={{ suspected: reason !== null }} />{/each}
        </colgroup>
        <thead>
          <tr>
            <th scope="col">step</th>
            {#each columns as { path, reason }}
              <th scope="col" class={["path", { suspected: reason !== null }]}>
                {#each path.split(/(?=\.)/) as part}<wbr />{part}{/each}
              </th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#if rows.length > 0}
            <tr>
              <th scope="row" class="soft">{start.step === 0 ? "initially" : `after step ${start.step}`}</th>
              {#each start.values as value}<td>{@render shown(value)}</td>{/each}
            </tr>
          {/if}
          {#each rows as { step, action, changes }}
            <tr>
              <th scope="row"><span class="action" title={action}><span class="soft">{step}</span> {action}</span></th>
              {#each changes as change}
                <td>
                  {#if typeof change?.before === "object" && !fits(change.after ?? "", COLUMN_LETTERS)}
                    <Inline now={change.after} before={change.before} most={CELL_LETTERS} brief />
                  {:else if change}{@render shown(change.after)}{/if}
                </td>
              {/each}
            </tr>
          {/each}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row" class="bad">✕ {run.isEndless ? "at the end" : "at the violation"}</th>
            {#each columns as { last }}<td>{@render shown(last)}</td>{/each}
          </tr>
        </tfoot>
      </table>
    </div>
  {/if}
</section>

<style>
  /* The reversed direction starts at the end, where the violation is. */
  div {
    display: flex;
    flex-direction: column-reverse;
    align-items: flex-start;
    max-height: var(--deciding-height, none);
    margin-block: var(--s1) var(--s2);
    overflow: auto;
  }
  table {
    border-spacing: 0;
    background: var(--card);
    line-height: 1.3;
    overflow-wrap: normal;
  }
  thead {
    position: sticky;
    top: 0;
  }
  thead th {
    border-bottom-color: var(--edge);
    background: var(--card);
  }
  table .suspected {
    background: var(--open-wash);
  }
  th,
  td {
    padding: 1px 0.4rem;
    border: solid var(--line);
    border-width: 0 1px 1px 0;
    text-align: start;
  }
  th {
    font-weight: 400;
  }
  .path,
  td {
    font-family: var(--mono);
    font-size: 0.92em;
  }
  .action {
    display: -webkit-box;
    min-width: 8rem;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
    overflow: hidden;
  }
  tfoot :is(th, td) {
    border-block: 2px solid var(--bad);
    font-weight: 600;
  }
</style>
