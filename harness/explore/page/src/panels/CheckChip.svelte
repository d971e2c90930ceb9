<!-- The check in a word or two. -->
<script lang="ts">
  import type { CheckStatus } from "../api";
  import Icon from "../ui/Icon.svelte";

  interface Props {
    status: CheckStatus | null;
    problem: string | null;
    gone: boolean;
    onopen: () => void;
  }
  let { status, problem, gone, onopen }: Props = $props();

  const look = $derived.by(() => {
    if (gone) return { icon: "warning", colour: "bad", words: "server not reachable" } as const;
    if (problem) return { icon: "warning", colour: "bad", words: "no status of the check" } as const;
    switch (status?.state) {
      case "running":
        return { icon: "play", colour: "accent", words: `checking: ${count(status.progress?.distinct)}` } as const;
      case "paused":
        return { icon: "pause", colour: "open", words: `paused at ${count(status.progress?.distinct)}` } as const;
      case "failed":
        return { icon: "warning", colour: "bad", words: "no verdict" } as const;
      case "done":
        return status.verdict === "ok"
          ? ({ icon: "check", colour: "good", words: "ok" } as const)
          : status.verdict === "violated"
            ? ({ icon: "cross", colour: "bad", words: "violated" } as const)
            : ({ icon: "ring", colour: "open", words: status.verdict ?? "no verdict" } as const);
      default:
        return { icon: "ring", colour: "soft", words: "not yet checked" } as const;
    }
  });

  function count(states: number | undefined): string {
    return `${(states ?? 0).toLocaleString("en")} states`;
  }
</script>

<button class="button chip {look.colour}" onclick={onopen} title="state counts, coverage and verdict of the check (c)">
  <Icon name={look.icon} /><span class="cut">{look.words}</span>
</button>

<style>
  .chip {
    flex: none;
    max-width: 100%;
    border-radius: 1rem;
  }
  .accent {
    color: var(--accent);
  }
</style>
