<!-- Plays the trail, a step at a time, up to its end. -->
<script lang="ts">
  import { useSession } from "../session.svelte";
  import Icon from "../ui/Icon.svelte";

  const STEP_MILLISECONDS = 1000;
  const session = useSession();
  const name = $derived(session.playing ? "pause" : "play");

  $effect(() => {
    if (!session.playing) return;
    if (session.at >= session.steps.length) {
      session.playing = false;
      return;
    }

    const timer = setTimeout(async () => {
      if (!(await session.along(1))) session.playing = false;
    }, STEP_MILLISECONDS);
    return () => clearTimeout(timer);
  });
</script>

<button
  class="button quiet"
  title="{name} (shift p)"
  aria-label={name}
  disabled={session.steps.length === 0}
  onclick={() => session.playOrPause()}
>
  <Icon {name} /><span>{name}</span>
</button>

<style>
  @media (max-width: 699px) {
    span {
      display: none;
    }
  }
</style>
