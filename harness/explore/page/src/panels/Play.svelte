<!-- Plays the trail, a step at a time, up to its end. -->
<script lang="ts">
  import { useSession } from "../session.svelte";
  import Icon from "../ui/Icon.svelte";

  const STEP_MILLISECONDS = 1000;
  /** Time to read a new caption, by its length. */
  const LETTER_MILLISECONDS = 35;
  const MAX_CAPTION_MILLISECONDS = 4000;
  const session = useSession();
  const name = $derived(session.playing ? "pause" : "play");

  $effect(() => {
    if (!session.playing) return;
    if (session.at >= session.steps.length) {
      session.playing = false;
      return;
    }

    const letters = session.caption?.since === session.at ? session.caption.text.length : 0;
    const wait = Math.max(STEP_MILLISECONDS, Math.min(letters * LETTER_MILLISECONDS, MAX_CAPTION_MILLISECONDS));
    const timer = setTimeout(async () => {
      if (!(await session.along(1))) session.playing = false;
    }, wait);
    return () => clearTimeout(timer);
  });
</script>

<button
  id="play"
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
