/** A source of journal lines: a node with its colour, or a host. */
export interface JournalLineSource {
  readonly sourceId: string;
  readonly name: string;
  /** null: a host, which has no colour. */
  readonly memberSlot: number | null;
}
