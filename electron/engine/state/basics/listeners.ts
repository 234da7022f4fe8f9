/** The functions that are called after each change of something. */
export class Listeners<News = void> {
  readonly #all = new Set<(news: News) => void>();

  /** Returns a function that unsubscribes. */
  readonly add = (listener: (news: News) => void): (() => void) => {
    this.#all.add(listener);
    return () => this.#all.delete(listener);
  };

  tell(news: News): void {
    for (const listener of this.#all) listener(news);
  }
}
