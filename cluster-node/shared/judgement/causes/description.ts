/** What the catalog says about a cause, whoever has found it. */

export interface CauseDescription {
  readonly title: string;
  /** At most six words for the title of an incident. `nodes`: "node-1", or "3 nodes". */
  readonly brief: (nodes: string) => string;
}
