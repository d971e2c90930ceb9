<!-- What can be taken away: the link, the command, files. -->
<script lang="ts">
  import type { Case } from "../api";
  import { copy } from "../copy";
  import { useSession } from "../session.svelte";
  import { wordsOf, type FailureFile } from "../server";
  import { asPath } from "../tree";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Menu from "../ui/Menu.svelte";

  const session = useSession();
  const ui = useUi();
  const counterexample = $derived(session.loop === null ? null : session.counterexample);

  async function copyLink() {
    session.say(await copy(`${location.href.split("#")[0]}#${await session.link()}`, "the link"));
  }
  async function copyCommand(command: string) {
    session.say(await copy(command, "the command"));
  }

  /** Returns the stored file of the open counterexample, unless the reader has left its steps. */
  async function storedFile(format: "itf" | "json"): Promise<FailureFile | null> {
    const { counterexample, server, trail } = session;
    if (server.recorded) return server.recordedFile(asPath(trail));
    if (!counterexample?.id) return null;

    const { id, nodes } = counterexample;
    const isSame = nodes.length === trail.length && nodes.every((key, at) => trail[at]?.key === key);
    return isSame ? server.file({ kind: "counterexample", id }, format) : null;
  }

  /** Returns the trail as a file for `replay`. */
  async function replayable(model: Case, format: "itf" | "json"): Promise<FailureFile> {
    const { trail, failure, server } = session;
    const stored = await storedFile(format);
    if (stored) return stored;

    const files = await import("../export");
    const states = await Promise.all(trail.map(({ state }) => session.load(state)));
    const behaviour = files.upToViolation(model, asPath(trail), states, failure);
    const steps = `${behaviour.path.steps.length} steps`;
    if (format === "json")
      return { name: files.fileName(model, steps, "json"), text: files.savedFile(model, behaviour) };

    const text = await files.written(server, model, "itf", behaviour.path, behaviour);
    return { name: files.fileName(model, steps, "itf.json"), text };
  }

  type Form = "itf" | "json" | "html" | "markdown" | "svg" | "png" | "graph svg" | "graph png";

  /** Writes the whole trace into a file. What it takes to do so is fetched when it is asked for. */
  async function take(form: Form) {
    const { model, trail, loop } = session;
    if (!model) return;
    try {
      const files = await import("../export");
      const path = asPath(trail);
      const about = { loop, property: counterexample?.property || null };
      const steps = `${path.steps.length} steps`;
      const drawn = ui.graph;
      const known = () => Promise.all(trail.map((n) => session.load(n.state)));
      const diagram = () =>
        files.diagramSvg({
          title: `${model.model} at ${model.bound}`,
          description: model.commands.explore,
          processes: model.processes,
          steps: path.steps,
          initial: session.initialMessages,
          loop,
          failure: session.failure,
          marks: session.marks,
        });
      const save = (what: string, extension: string, content: string | Blob) =>
        files.download(files.fileName(model, what, extension), content);
      switch (form) {
        case "itf":
        case "json": {
          const { name, text } = await replayable(model, form);
          return files.download(name, text);
        }
        case "html":
          return save(steps, "html", await files.written(session.server, model, "html", path, about));
        case "markdown":
          return save(steps, "md", files.markdown(model, path, await known(), about));
        case "svg":
          return save(steps, "svg", diagram());
        case "png":
          return save(steps, "png", await files.png(diagram()));
        case "graph svg":
          return drawn && save("graph", "svg", files.graphSvg(drawn));
        case "graph png":
          return drawn && save("graph", "png", await files.png(files.graphSvg(drawn)));
      }
    } catch (error) {
      session.notice = { kind: "bad", text: `cannot save the file: ${wordsOf(error)}` };
    }
  }
</script>

{#snippet choice(form: Form, words: string)}
  <button class="button" data-choice onclick={() => take(form)}><Icon name="download" />{words}</button>
{/snippet}

<Menu icon="download" label="link, command and files">
  {#if !session.server.recorded}
    <button class="button" data-choice onclick={copyLink}><Icon name="link" />copy the link to this view</button>
  {/if}
  {#if session.model}
    {const { explore, check } = $derived(session.model.commands)}
    <button class="button" data-choice onclick={() => copyCommand(explore)}>
      <Icon name="copy" />copy the command that opens it
    </button>
    <button class="button" data-choice onclick={() => copyCommand(check)}>
      <Icon name="copy" />copy the command that checks it
    </button>
  {/if}
  <h2 class="group">save the trace</h2>
  {@render choice("markdown", "Markdown")}
  {@render choice("json", "JSON, for replay and pin")}
  {#if !session.server.recorded}
    {@render choice("itf", "ITF, for TLA+ tools")}
    {@render choice("html", "HTML page, needs no server")}
  {/if}
  {@render choice("svg", "diagram as SVG")}
  {@render choice("png", "diagram as PNG")}
  {#if ui.graph && session.tab === "graph"}
    <h2 class="group">save the graph</h2>
    {@render choice("graph svg", "SVG")}
    {@render choice("graph png", "PNG")}
  {/if}
</Menu>
