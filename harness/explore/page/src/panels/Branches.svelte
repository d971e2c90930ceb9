<!-- All that was visited: every branch, with its bookmarks. -->
<script lang="ts">
  import { branchRows, type BranchRow } from "../branches";
  import { useSession } from "../session.svelte";
  import Icon from "../ui/Icon.svelte";
  import { count, whole } from "../words";
  import Windowed from "../ui/Windowed.svelte";

  const session = useSession();
  let name = $state("");

  const rows = $derived(branchRows(session.tree));
  const at = $derived(rows.findIndex((r) => r.node.key === session.cursor));
  const onTrail = $derived(new Set(session.trail.map((n) => n.key)));
  const here = $derived(session.bookmarks.find((b) => b.node === session.cursor));
  const leaves = $derived(session.tree.filter((n) => n.children.length === 0).length);

  const markOf = (key: number) => session.bookmarks.find((b) => b.node === key)?.name;
  $effect(() => {
    name = here?.name ?? "";
  });

  function save(event: SubmitEvent) {
    event.preventDefault();
    session.setBookmark(session.cursor, name.trim() || null);
  }
</script>

<div class="branches">
  <form class="row wrap" onsubmit={save}>
    <span class="soft small grow">
      {whole(session.tree.length)} states visited, {count(leaves, "branch", "branches")}; the link contains them
    </span>
    <input
      id="bookmark"
      class="field"
      bind:value={name}
      maxlength="60"
      placeholder="name this state"
      aria-label="a name for this state"
    />
    <button class="button"><Icon name="bookmark" />{here ? "rename" : "bookmark"}</button>
    {#if here}<button class="button" type="button" onclick={() => session.setBookmark(session.cursor, null)}>
        remove
      </button>{/if}
  </form>
  {#if session.bookmarks.length > 0}
    <ul class="row wrap marks" aria-label="bookmarks">
      {#each session.bookmarks as { name, node } (node)}
        <li>
          <button class="button small" aria-pressed={node === session.cursor} onclick={() => session.go(node)}>
            <Icon name="bookmark" />{name}
          </button>
        </li>
      {/each}
    </ul>
  {/if}
  <Windowed
    items={rows}
    {at}
    role="tree"
    label="visited states"
    levelOf={(row) => row.level}
    onpick={(index) => session.next(() => session.go(rows[index]?.node.key ?? session.cursor))}
  >
    {#snippet row({ node, step, level }: BranchRow)}
      <span class="indent" style:width={`${Math.min(level - 1, 12)}rem`}></span>
      <span class="index soft">{step}</span>
      {#if node.parent !== null && (session.tree[node.parent]?.children.length ?? 0) > 1}<span class="soft">
          <Icon name="branch" />
        </span>{/if}
      <span class={["cut", { off: !onTrail.has(node.key) }]}>{node.step?.action ?? "initial state"}</span>
      {#if node.step?.violates.length}<span class="bad small row"><Icon name="warning" />violates</span>{/if}
      {#if session.pin === node.key}<Icon name="pin" label="pinned" />{/if}
      {#if markOf(node.key)}<span class="tag">{markOf(node.key)}</span>{/if}
      <code class="soft id">{node.state.slice(0, 8)}</code>
    {/snippet}
  </Windowed>
</div>

<style>
  .branches {
    position: relative;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  form {
    padding: var(--s2) var(--s3);
    border-bottom: 1px solid var(--line);
  }
  .field {
    width: 12rem;
  }
  .marks {
    padding: var(--s2) var(--s3);
    border-bottom: 1px solid var(--line);
  }
  .indent {
    flex: none;
  }
  .index {
    flex: none;
    min-width: 1.75rem;
    text-align: end;
  }
  .off {
    color: var(--soft);
  }
  .id {
    margin-inline-start: auto;
  }
</style>
