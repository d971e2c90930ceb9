<!-- The rest of a long list: it comes when it is scrolled to, or asked for. -->
<script lang="ts">
  let { left, onmore }: { left: number; onmore: () => void } = $props();

  function watch(button: HTMLElement) {
    const observer = new IntersectionObserver((seen) => seen.some((s) => s.isIntersecting) && onmore(), {
      rootMargin: "200px",
    });
    observer.observe(button);
    return () => observer.disconnect();
  }
</script>

{#if left > 0}
  {#key left}
    <button class="button quiet small" {@attach watch} onclick={onmore}>{left.toLocaleString("en")} more</button>
  {/key}
{/if}
