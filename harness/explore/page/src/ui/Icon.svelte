<!-- A sign. What it means is said beside it, or by the control that it stands in. -->
<script lang="ts">
  import { icons, type IconName } from "./icons";

  let { name, label }: { name: IconName; label?: string } = $props();
</script>

<svg
  viewBox="0 0 16 16"
  width="16"
  height="16"
  role={label ? "img" : undefined}
  aria-label={label}
  aria-hidden={label ? undefined : "true"}
>
  <path d={icons[name]} />
</svg>

<style>
  svg {
    flex: none;
    width: 1rem;
    height: 1rem;
    fill: none;
    stroke: currentColor;
    stroke-width: 1.4;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
</style>
