<!-- Light, dark, or as the system asks. -->
<script lang="ts">
  import { useUi, type Theme } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";

  const ui = useUi();
  const next: { [theme in Theme]: Theme } = { auto: "light", light: "dark", dark: "auto" };
  const words: { [theme in Theme]: string } = { auto: "as in the system settings", light: "light", dark: "dark" };
</script>

<button
  class="button quiet sign"
  title="colours: {words[ui.theme]}; next: {words[next[ui.theme]]}"
  onclick={() => ui.setTheme(next[ui.theme])}
>
  <Icon name={ui.theme} label="colours: {words[ui.theme]}" />
</button>
