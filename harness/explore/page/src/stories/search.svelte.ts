/** Fetches the paths of stories, one at a time. The server may have to search for seconds. */

import type { Story, StoryPath } from "../api";
import { linkedStory } from "../renamed";
import type { Server } from "../server";

export interface FoundStory extends StoryPath {
  story: Story;
}

export class StorySearch {
  /** The story that the server is searching for. */
  running = $state.raw<Story | null>(null);

  #request: AbortController | null = null;
  #found = new Map<string, FoundStory>();

  constructor(readonly server: Server) {}

  /** Returns a story with its path, or null if the search was cancelled. */
  async find(model: string, id: string): Promise<FoundStory | null> {
    this.cancel();
    this.#request = new AbortController();
    const { signal } = this.#request;

    try {
      const story = linkedStory((await this.server.stories(model)).stories, id);
      signal.throwIfAborted();
      if (!story) throw new Error(`${model} has no story \`${id}\``);
      if (story.kind !== "script") this.running = story;

      const found = { ...(await this.server.story(model, story.id, signal)), story };
      this.#found.set(`${model} ${story.id}`, found);
      return found;
    } catch (error) {
      if (signal.aborted) return null;
      throw error;
    } finally {
      if (!signal.aborted) this.running = null;
    }
  }

  /** Returns what `find` returned last, and searches only if there is no such result. */
  async recall(model: string, id: string): Promise<FoundStory | null> {
    return this.#found.get(`${model} ${id}`) ?? this.find(model, id);
  }

  cancel(): void {
    this.#request?.abort();
    this.running = null;
  }
}
